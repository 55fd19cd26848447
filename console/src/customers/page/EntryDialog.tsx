// A top-up, refund or adjustment of an account.

import { Text } from "@mantine/core";
import { type Schemas, api, useGet } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, FormDialog, MoneyField, TextField, formatAmount, toast, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { amountError } from "../account";

export const ENTRY_KINDS = {
  top_up: {
    verb: t("Top up"),
    help: t("Records a payment that the customer has made."),
    example: t("Bank transfer 4711"),
  },
  refund: {
    verb: t("Refund|verb"),
    help: t("Credits a charge back to the customer's balance."),
    example: t("Poor audio quality"),
  },
  adjustment: {
    verb: t("Adjust"),
    help: t("Corrects the balance. A negative amount reduces it."),
    example: t("Payment recorded twice"),
  },
};

export type EntryKind = keyof typeof ENTRY_KINDS;

interface Props {
  tenant: string;
  currency: string;
  entry: Partial<Schemas["EntryBody"]> & { kind: EntryKind };
  onClose: () => void;
}

export function EntryDialog({ tenant, currency, entry, onClose }: Props) {
  const who = useName("tenant", tenant);
  const { verb, help, example } = ENTRY_KINDS[entry.kind];
  const account = useGet("/v1/tenants/{tenant}/account", { path: { tenant } }).data;
  const errorOf = (amount: string) =>
    amountError(amount, { signed: entry.kind === "adjustment" }) ||
    (Number(amount) === 0 && t("The amount cannot be zero."));
  const form = useForm({
    initial: { amount: "", reason: "", ...entry },
    validate: ({ amount }) => ({ amount: errorOf(amount) }),
    onSubmit: (body) => api.post("/v1/tenants/{tenant}/ledger", { path: { tenant }, body }),
    onSuccess: ({ balance }) => {
      toast.success(t("The balance of {who} is {balance}", { who, balance: formatAmount(balance, currency) }));
      onClose();
    },
  });
  const { amount } = form.values;
  const after = account && amount && !errorOf(amount) ? Number(account.balance) + Number(amount) : undefined;
  return (
    <FormDialog form={form} title={`${verb} ${who}`} submitLabel={verb} onClose={onClose}>
      <Text size="sm" c="dimmed">
        {t("{help} A ledger entry cannot be changed afterwards.", { help })}
      </Text>
      <MoneyField name="amount" label={t("Amount")} currency={currency} required data-autofocus />
      <TextField
        name="reason"
        label={t("Reason")}
        description={t("The customer sees it in the ledger.")}
        placeholder={example}
        required
      />
      <DescriptionList
        items={[
          { label: t("Current balance"), value: formatAmount(account?.balance, currency) },
          { label: t("New balance"), value: formatAmount(after, currency) },
        ]}
      />
    </FormDialog>
  );
}
