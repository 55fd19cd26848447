// The dialogs for one-off charges and write-offs.

import { Text } from "@mantine/core";
import { type Schemas, api, useGet } from "../../api";
import { t } from "../../i18n";
import { FormDialog, MoneyField, SelectField, TextField, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { amountError } from "../account";
import { CHARGE_KINDS } from "../fields/TaxFields";

interface Props {
  tenant: string;
  currency: string;
  onClose: () => void;
}

export function ChargeDialog({ tenant, currency, onClose }: Props) {
  const who = useName("tenant", tenant);
  const customer = useGet("/v1/tenants/{tenant}", { path: { tenant }, live: false }).data;
  const basis =
    customer?.account?.invoices?.pricing === "net"
      ? t("Net: the invoice adds tax to this amount.")
      : t("Gross: this amount includes any tax.");
  const form = useForm<Schemas["ChargeBody"]>({
    initial: { amount: "", text: "", product: "one_time" },
    validate: ({ amount }) => ({ amount: amountError(amount, { signed: true }) }),
    onSubmit: (body) => api.post("/v1/tenants/{tenant}/charges", { path: { tenant }, body }),
    success: t("Charge added"),
    onSuccess: onClose,
  });
  return (
    <FormDialog {...{ form, onClose }} title={t("Charge {tenant}", { tenant: who })} submitLabel={t("Add charge")}>
      <Text size="sm" c="dimmed">
        {t("The amount is debited at once, and becomes a line of the next invoice. A negative amount is a discount.")}
      </Text>
      <MoneyField
        name="amount"
        label={t("Amount")}
        description={customer && basis}
        currency={currency}
        required
        data-autofocus
      />
      <TextField name="text" label={t("Text on the invoice")} placeholder={t("Installation")} required />
      <SelectField name="product" label={t("Taxed as")} options={CHARGE_KINDS} />
    </FormDialog>
  );
}

/** Without an invoice, it writes off the account's debt. */
export function WriteOffDialog({ tenant, currency, invoice, onClose }: Props & { invoice?: string }) {
  const who = useName("tenant", tenant);
  const form = useForm<Schemas["WriteOffBody"]>({
    initial: { reason: "", invoice },
    validate: ({ amount }) => ({ amount: amountError(amount) }),
    onSubmit: (body) => api.post("/v1/tenants/{tenant}/write-offs", { path: { tenant }, body }),
    success: t("Debt written off"),
    onSuccess: onClose,
  });
  const title = invoice
    ? t("Write off invoice {invoice}", { invoice })
    : t("Write off the debt of {tenant}", { tenant: who });
  return (
    <FormDialog form={form} title={title} submitLabel={t("Write off")} onClose={onClose}>
      <Text size="sm" c="dimmed">
        {t("The customer no longer owes the amount. This cannot be undone, and reverses no tax.")}
      </Text>
      <MoneyField name="amount" label={t("Amount")} currency={currency} placeholder={t("All that is unpaid")} />
      <TextField
        name="reason"
        label={t("Reason")}
        description={t("The customer sees it in the ledger.")}
        required
        data-autofocus
      />
    </FormDialog>
  );
}
