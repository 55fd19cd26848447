// Prices past calls again after a rate deck was corrected. A preview comes first.

import { Alert, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api } from "../../api";
import { FormDialog, SwitchField, TextField, formatMoney, plural, toast, useAction, useForm } from "../../kit";
import { useTenantNames } from "../../kit/names";

function effect(account: Schemas["RerateAccountView"], who: string): string {
  const { currency, difference, balance, over_credit_limit } = account;
  const amount = formatMoney(Math.abs(Number(difference)), currency, 6);
  const sum = `${who} is ${Number(difference) < 0 ? "charged" : "credited"} ${amount}.`;
  const warning = ` Its balance falls to ${formatMoney(balance, currency)}, beyond its credit limit.`;
  return over_credit_limit ? sum + warning : sum;
}

function summary(result: Schemas["RerateView"], nameOf: (key: string) => string) {
  const { calls, changed, accounts = [], unpriced = 0, reduced = 0 } = result;
  return [
    changed === 0
      ? `No price changes among ${plural(calls, "charged call")}.`
      : `The price of ${changed} of ${plural(calls, "call")} changes.`,
    ...accounts.map((account) => effect(account, nameOf(account.tenant))),
    unpriced > 0 && `The rate decks have no price for ${plural(unpriced, "call")}.`,
    reduced > 0 && `Credit notes or write-offs reduce ${plural(reduced, "credit")}.`,
  ]
    .filter(Boolean)
    .join(" ");
}

interface Values {
  day: string;
  reason: string;
  isCurrent: boolean;
}

export function RerateDialog({ tenant, onClose }: { tenant: string; onClose: () => void }) {
  const nameOf = useTenantNames();
  const [preview, setPreview] = useState<{ of: Values; result: Schemas["RerateView"] }>();
  const send = ({ day, reason, isCurrent }: Values, isDryRun: boolean) => {
    const prices: Schemas["RerateBasis"] = isCurrent ? "current" : "at_call";
    const body = { since: new Date(`${day}T00:00`).toISOString(), reason, prices, dry_run: isDryRun };
    return api.post("/v1/tenants/{tenant}/rerate", { path: { tenant }, body });
  };
  const form = useForm({
    initial: { day: "", reason: "", isCurrent: false },
    onSubmit: (values) => send(values, false),
    onSuccess: (result) => {
      toast.success(`${plural(result.changed, "call")} re-rated`);
      onClose();
    },
  });
  const previewing = useAction(async () => ({ of: form.values, result: await send(form.values, true) }), {
    onSuccess: setPreview,
  });
  const { day, isCurrent } = form.values;
  const shown = preview?.of.day === day && preview.of.isCurrent === isCurrent ? preview.result : undefined;
  const showPreview = async () => (form.check() ? previewing.run() : undefined);
  return (
    <FormDialog
      form={shown?.changed ? form : { ...form, submit: showPreview, isSubmitting: previewing.isPending }}
      title="Re-rate calls"
      submitLabel={shown?.changed ? "Post the difference" : "Preview"}
      onClose={onClose}
    >
      <Text size="sm" c="dimmed">
        Each call is priced again with the rates for its own time, for the customer and any reseller. Backdate a
        corrected rate sheet first. The call records do not change, and refunded calls are skipped.
      </Text>
      <TextField name="day" type="date" label="Calls since" max="9999-12-31" required data-autofocus />
      <TextField name="reason" label="Reason" placeholder="Wrong mobile rate" required />
      <SwitchField name="isCurrent" label="Use today's prices for all calls" />
      {shown && <Alert role="status">{summary(shown, nameOf)}</Alert>}
    </FormDialog>
  );
}
