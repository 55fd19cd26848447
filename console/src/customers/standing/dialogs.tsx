// The dialogs in which staff change a customer's standing.

import { Text } from "@mantine/core";
import { Suspense, lazy } from "react";
import { api } from "../../api";
import { t } from "../../i18n";
import { FormDialog, TextField, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { EFFECTS, FROZEN } from "./StandingBadge";

const ImmediateCharge = lazy(() => import("../contract/ImmediateCharge"));

export const HOLDS = {
  restrict: {
    verb: t("Restrict"),
    done: "restricted",
    effect: t("{restricted} A payment does not lift this.", { restricted: EFFECTS.restricted }),
  },
  suspend: {
    verb: t("Suspend"),
    done: "suspended",
    effect: t("{suspended} Monthly fees continue.", { suspended: EFFECTS.suspended }),
  },
  freeze: {
    verb: t("Freeze"),
    done: "frozen",
    effect: t("{frozen} Calls go on, unless you also suspend the customer.", { frozen: FROZEN }),
  },
  terminate: {
    verb: t("Terminate"),
    done: "terminated",
    effect:
      `${t("The customer's phone numbers are released, its plans and add-ons end, and only emergency calls work.")} ` +
      t("Resuming the account does not bring them back. Its invoices and call records stay. {frozen}", {
        frozen: FROZEN,
      }),
  },
};

interface Props {
  tenant: string;
  onClose: () => void;
}

export function HoldDialog({ tenant, action, onClose }: Props & { action: keyof typeof HOLDS }) {
  const who = useName("tenant", tenant);
  const { verb, done, effect } = HOLDS[action];
  const isFinal = action === "terminate";
  const form = useForm<{ reason?: string; confirmation?: string }>({
    initial: {},
    validate: ({ confirmation }) => ({
      confirmation: isFinal && confirmation?.trim() !== who && t("Type {who}.", { who }),
    }),
    onSubmit: ({ reason }) =>
      api.post(`/v1/tenants/{tenant}/standing/${action}`, { path: { tenant }, body: { reason } }),
    success: t(
      "Customer {done, select, restricted {restricted} suspended {suspended} frozen {frozen} other {terminated}}",
      { done },
    ),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`${verb} ${who}?`} submitLabel={verb} danger={isFinal} onClose={onClose}>
      <Text size="sm">{effect}</Text>
      <Suspense>{isFinal && <ImmediateCharge tenant={tenant} />}</Suspense>
      <TextField
        name="reason"
        label={t("Reason")}
        description={t("The customer's administrators can read it.")}
        data-autofocus
      />
      {isFinal && <TextField name="confirmation" label={t("Type the customer's name to confirm")} placeholder={who} />}
    </FormDialog>
  );
}

export const postponeDunning = (tenant: string, until: string | null) =>
  api.post("/v1/tenants/{tenant}/standing/postpone-dunning", { path: { tenant }, body: { until } });

export function PostponeDialog({ tenant, onClose }: Props) {
  const who = useName("tenant", tenant);
  const startOf = (day?: string) => new Date(`${day}T00:00`);
  const form = useForm<{ until?: string }>({
    initial: {},
    validate: ({ until }) => ({ until: !(startOf(until) > new Date()) && t("Choose a date in the future.") }),
    onSubmit: ({ until }) => postponeDunning(tenant, startOf(until).toISOString()),
    success: t("Dunning postponed"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={t("Postpone the dunning of {who}", { who })}
      submitLabel={t("Postpone")}
      onClose={onClose}
    >
      <Text size="sm">{t("A restriction for overdue invoices is lifted, and no step is taken before this date.")}</Text>
      <TextField name="until" label={t("Postpone until")} type="date" required data-autofocus />
    </FormDialog>
  );
}
