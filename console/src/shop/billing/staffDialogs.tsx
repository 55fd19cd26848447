// The dialogs with which staff book money: bank transfers and refunds.

import { Text } from "@mantine/core";
import { type Schemas, api } from "../../api";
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
    success: "Bank transfer booked",
    onSuccess: onClose,
  });
  const first = invoice ? `invoice ${invoice.number}` : "the oldest unpaid invoices";
  return (
    <FormDialog
      form={form}
      title={`Enter a bank transfer from ${who}`}
      submitLabel="Book transfer"
      onClose={onClose}
    >
      <Text size="sm">The transfer settles {first} first. Any surplus is added to the balance.</Text>
      <MoneyField name="amount" label="Amount received" currency={currency} required data-autofocus />
      <TextField
        name="reference"
        label="Bank reference"
        description="The reference on the bank statement. It prevents booking a transfer twice."
      />
      <TextField name="value_date" type="date" label="Value date" description="The day on which the money arrived." />
    </FormDialog>
  );
}

export function RefundDialog({ payment, onClose }: { payment: Payment; onClose: () => void }) {
  const { tenant, id, currency, refundable, method } = payment;
  const who = useName("tenant", tenant);
  const form = useForm({
    initial: { amount: refundable, reason: "" },
    validate: ({ amount }) => ({ amount: amountError(amount, currency, { max: refundable }) }),
    onSubmit: (body) => api.post("/v1/tenants/{tenant}/payments/{id}/refunds", { path: { tenant, id }, body }),
    success: method === "bank_transfer" ? "Refund booked" : "Refund started",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`Refund a payment of ${who}`} submitLabel="Refund" onClose={onClose}>
      <Text size="sm">
        The amount is taken from the balance
        {method === "bank_transfer" ? ". Transfer it back at your bank." : ", and goes back to the card."} This cannot
        be undone.
      </Text>
      <Text size="sm">
        If the balance no longer covers an invoice, it becomes unpaid again, and dunning can follow. To reduce what the
        customer owes, issue a credit note first.
      </Text>
      <MoneyField
        name="amount"
        label="Amount"
        currency={currency}
        description={`Up to ${formatAmount(refundable, currency)}.`}
        required
      />
      <TextField name="reason" label="Reason" description="The customer sees it." required data-autofocus />
    </FormDialog>
  );
}
