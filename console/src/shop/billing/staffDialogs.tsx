// The dialogs with which staff book money: bank transfers and refunds.

import { Text } from "@mantine/core";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { FormDialog, MoneyField, TextField, formatAmount, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { amountError } from "../money";
import type { Invoice, Payment } from "./payment";

interface TransferProps {
  tenant: string;
  currency: string;
  invoice?: Invoice;
  onClose: () => void;
}

export function TransferDialog({ tenant, currency, invoice, onClose }: TransferProps) {
  const who = useName("tenant", tenant);
  const form = useForm<Schemas["BankTransferBody"]>({
    initial: { amount: invoice?.open, invoice: invoice?.number },
    validate: ({ amount }) => ({ amount: amountError(amount ?? undefined, currency) }),
    onSubmit: (body) => api.post("/v1/tenants/{tenant}/bank-transfers", { path: { tenant }, body }),
    success: t("Bank transfer booked"),
    onSuccess: onClose,
  });
  const first = invoice ? t("invoice {number}", { number: invoice.number }) : t("the oldest unpaid invoices");
  return (
    <FormDialog
      form={form}
      title={t("Enter a bank transfer from {who}", { who })}
      submitLabel={t("Book transfer")}
      onClose={onClose}
    >
      <Text size="sm">{t("The transfer settles {first} first. Any surplus is added to the balance.", { first })}</Text>
      <MoneyField name="amount" label={t("Amount received")} currency={currency} required data-autofocus />
      <TextField
        name="reference"
        label={t("Bank reference")}
        description={t("The reference on the bank statement. It prevents booking a transfer twice.")}
      />
      <TextField
        name="value_date"
        type="date"
        label={t("Value date")}
        description={t("The day on which the money arrived.")}
      />
    </FormDialog>
  );
}

export function RefundDialog({ payment, onClose }: { payment: Payment; onClose: () => void }) {
  const { tenant, id, currency, refundable, method, debit } = payment;
  const isManual = method === "bank_transfer" || Boolean(debit?.collection);
  const back = debit ? t(", and goes back to the bank account.") : t(", and goes back to the card.");
  const who = useName("tenant", tenant);
  const form = useForm({
    initial: { amount: refundable, reason: "" },
    validate: ({ amount }) => ({ amount: amountError(amount, currency, { max: refundable }) }),
    onSubmit: (body) => api.post("/v1/tenants/{tenant}/payments/{id}/refunds", { path: { tenant, id }, body }),
    success: isManual ? t("Refund booked") : t("Refund started"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={t("Refund a payment of {who}", { who })}
      submitLabel={t("Refund|verb")}
      onClose={onClose}
    >
      <Text size="sm">
        {t("The amount is taken from the balance{value} This cannot be undone.", {
          value: isManual ? t(". Transfer it back at your bank.") : back,
        })}
      </Text>
      <Text size="sm">
        {t(
          "If the balance no longer covers an invoice, it becomes unpaid again, and dunning can follow. To " +
            "reduce what the customer owes, issue a credit note first.",
        )}
      </Text>
      <MoneyField
        name="amount"
        label={t("Amount")}
        currency={currency}
        description={t("Up to {refundable}.", { refundable: formatAmount(refundable, currency) })}
        required
      />
      <TextField name="reason" label={t("Reason")} description={t("The customer sees it.")} required data-autofocus />
    </FormDialog>
  );
}
