// A customer's standing, and the actions of staff on it.

import { Button, Group } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { api, useSession } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DescriptionList, Section, formatAmount, formatDate, humanize } from "../../kit";
import { useName } from "../../kit/names";
import { May } from "../../kit/rights";
import { StandingBadge, type StandingView } from "./StandingBadge";
import { HOLDS, HoldDialog, PostponeDialog, postponeDunning } from "./dialogs";

interface Props {
  tenant: string;
  view: StandingView;
}

const STEPS = {
  remind: t("A reminder was sent"),
  restrict: t("Restricted for non-payment"),
  suspend: t("Suspended for non-payment"),
};
const SMALL = { size: "xs", variant: "default" } as const;

const Line = ({ text, children }: { text: string; children: ReactNode }) => (
  <Group justify="space-between" gap="xs">
    {text}
    {children}
  </Group>
);

function HoldButtons({ tenant, view: { hold } }: Props) {
  const who = useName("tenant", tenant);
  const [open, setOpen] = useState<keyof typeof HOLDS>();
  const actions = (["restrict", "suspend", "terminate"] as const).filter(
    (action) => hold?.standing !== "terminated" && HOLDS[action].done !== hold?.standing,
  );
  return (
    <>
      {hold && (
        <ConfirmButton
          size="xs"
          danger={false}
          title={t("Resume {who}?", { who })}
          message={t("Calls and orders work again, unless an overdue invoice restricts them.")}
          success={t("Customer resumed")}
          onConfirm={() => api.post("/v1/tenants/{tenant}/standing/resume", { path: { tenant } })}
        >
          {t("Resume|account")}
        </ConfirmButton>
      )}
      {actions.map((action) => (
        <Button
          key={action}
          {...SMALL}
          c={action === "terminate" ? "var(--tone-bad)" : undefined}
          onClick={() => setOpen(action)}
        >
          {HOLDS[action].verb}
        </Button>
      ))}
      {open && <HoldDialog tenant={tenant} action={open} onClose={() => setOpen(undefined)} />}
    </>
  );
}

function Freeze({ tenant, view: { freeze, frozen } }: Props) {
  const who = useName("tenant", tenant);
  const [isOpen, setOpen] = useState(false);
  const mayLift = useSession().role === "operator" || !freeze?.by_operator;
  if (!freeze) {
    return (
      <Line text={frozen ? t("Frozen by the termination") : t("Allowed")}>
        {!frozen && (
          <May to="POST /v1/tenants/{tenant}/standing/freeze">
            <Button {...SMALL} onClick={() => setOpen(true)}>
              {t("Freeze")}
            </Button>
          </May>
        )}
        {isOpen && <HoldDialog tenant={tenant} action="freeze" onClose={() => setOpen(false)} />}
      </Line>
    );
  }
  return (
    <Line
      text={t("Frozen on {since}{value}", {
        since: formatDate(freeze.since),
        value: freeze.reason ? `: ${freeze.reason}` : "",
      })}
    >
      {mayLift && (
        <ConfirmButton
          needs="POST /v1/tenants/{tenant}/standing/unfreeze"
          size="xs"
          danger={false}
          title={t("Unfreeze {who}?", { who })}
          message={t("The customer can change its settings again, unless it is terminated.")}
          success={t("Customer unfrozen")}
          onConfirm={() => api.post("/v1/tenants/{tenant}/standing/unfreeze", { path: { tenant } })}
        >
          {t("Unfreeze")}
        </ConfirmButton>
      )}
    </Line>
  );
}

function Dunning({ tenant, view: { dunning, dunning_postponed_until: until } }: Props) {
  const [isOpen, setOpen] = useState(false);
  const step = dunning ? STEPS[dunning] : t("No step has been taken");
  return (
    <Line text={until ? t("Postponed until {until}", { until: formatDate(until) }) : step}>
      {until ? (
        <ConfirmButton
          needs="POST /v1/tenants/{tenant}/standing/postpone-dunning"
          size="xs"
          danger={false}
          title={t("End the postponement?")}
          message={t("The steps that are due for overdue invoices are taken at once.")}
          success={t("Postponement ended")}
          onConfirm={() => postponeDunning(tenant, null)}
        >
          {t("End postponement")}
        </ConfirmButton>
      ) : (
        <May to="POST /v1/tenants/{tenant}/standing/postpone-dunning">
          <Button {...SMALL} onClick={() => setOpen(true)}>
            {t("Postpone dunning")}
          </Button>
        </May>
      )}
      {isOpen && <PostponeDialog tenant={tenant} onClose={() => setOpen(false)} />}
    </Line>
  );
}

function probationText({ probation }: StandingView): string {
  if (!probation) return t("Ended without a payment: e-mail goes only to confirmed users");
  const { until, daily_spend: cap, currency, numbers } = probation;
  const limits = t(
    "domestic calls for {cap} a day, and {count, plural, one {# phone number} other {# phone numbers}}",
    { cap: formatAmount(cap, currency), count: numbers },
  );
  return t("Until {value}: {limits}", { value: until ? formatDate(until) : t("you lift it"), limits });
}

function Probation({ tenant, view }: Props) {
  const who = useName("tenant", tenant);
  return (
    <Line text={probationText(view)}>
      <ConfirmButton
        needs="POST /v1/tenants/{tenant}/standing/lift-probation"
        size="xs"
        danger={false}
        title={t("Lift the probation of {who}?", { who })}
        message={t("Only the limits in the account settings apply from then on. This cannot be undone.")}
        success={t("Probation lifted")}
        onConfirm={() => api.post("/v1/tenants/{tenant}/standing/lift-probation", { path: { tenant } })}
      >
        {t("Lift probation")}
      </ConfirmButton>
    </Line>
  );
}

export function StandingCard({ isInvoiced, ...props }: Props & { isInvoiced: boolean }) {
  const { standing, hold, dunning, probation, unvetted, signed_up: signedUp } = props.view;
  const isLocked = useSession().role !== "operator" && hold?.by_operator;
  const holdText =
    hold &&
    t("{standing} on {since}{value}", {
      standing: humanize(hold.standing),
      since: formatDate(hold.since),
      value: hold.reason ? `: ${hold.reason}` : "",
    });
  return (
    <Section
      title={t("Standing")}
      description={isLocked && t("Your provider has set this standing, so only your provider can change it.")}
      actions={
        !isLocked && (
          <May to="POST /v1/tenants/{tenant}/standing/resume">
            <HoldButtons {...props} />
          </May>
        )
      }
    >
      <DescriptionList
        items={[
          { label: t("Status"), value: <StandingBadge standing={standing} /> },
          !!hold && { label: t("Set by staff"), value: holdText },
          { label: t("Own changes"), value: <Freeze key={String(!props.view.freeze)} {...props} /> },
          (isInvoiced || !!dunning) && { label: t("Dunning"), value: <Dunning {...props} /> },
          (!!probation || !!unvetted) && { label: t("Probation"), value: <Probation {...props} /> },
          !!signedUp && { label: t("Signed up"), value: formatDate(signedUp) },
        ]}
      />
    </Section>
  );
}
