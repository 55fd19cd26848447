import { Button, Group } from "@mantine/core";
import { Banknote } from "lucide-react";
import { useState } from "react";
import { type Schemas, errorText, useTenant } from "../../api";
import { useManages } from "../../customers/account";
import { DataTable, formatAmount, formatDateTime } from "../../kit";
import { Detail } from "../Detail";
import { isPositive } from "../money";
import { PAYMENT_STATES, StateBadge, stateOptions } from "../states";
import { type Payment, cardLabel } from "./payment";
import { CheckoutButtons } from "./PaymentResult";
import { RefundDialog } from "./staffDialogs";

function purpose({ method, invoice, automatic }: Payment): string {
  if (method === "card_setup") return "Saving a card";
  if (invoice) return `Invoice ${invoice}${automatic ? " (automatic)" : ""}`;
  return automatic ? "Automatic top-up" : "Top-up";
}

function source({ method, card, reference }: Payment): string {
  if (method === "bank_transfer") return reference ? `Bank transfer ${reference}` : "Bank transfer";
  return card ? cardLabel(card) : "Card";
}

const REFUNDS: Record<Schemas["PaymentState"], string> = {
  pending: "is being refunded",
  succeeded: "was refunded",
  failed: "could not be refunded",
  cancelled: "was not refunded",
};

function Status({ payment }: { payment: Payment }) {
  const { state, failure, error, refunds, disputes, currency, cancelling } = payment;
  const notes = [
    cancelling && "The payment is being cancelled",
    state === "failed" && failure,
    error,
    ...refunds.map(
      (one) => `${formatAmount(one.amount, currency)} ${REFUNDS[one.state]}${one.reason && `: ${one.reason}`}`,
    ),
    ...disputes.map(
      (one) =>
        `${formatAmount(one.amount, currency)} was disputed, and ${one.reinstated ? "credited again" : "withdrawn"}`,
    ),
  ];
  return (
    <>
      <StateBadge of={PAYMENT_STATES} state={state} />
      {notes.map((note, index) => note && <Detail key={index}>{errorText(note)}</Detail>)}
    </>
  );
}

export function Payments() {
  const manages = useManages(useTenant());
  const [refunding, setRefunding] = useState<Payment>();
  const actions = (payment: Payment) => (
    <Group gap="xs" justify="flex-end">
      <CheckoutButtons payment={payment} />
      {manages && isPositive(payment.refundable) && (
        <Button size="xs" variant="default" onClick={() => setRefunding(payment)}>
          Refund
        </Button>
      )}
    </Group>
  );
  return (
    <>
      <DataTable
        id="payments"
        list="/v1/tenants/{tenant}/payments"
        label="Payments"
        search={false}
        filters={[{ field: "state", label: "Status", options: stateOptions(PAYMENT_STATES) }]}
        csv={["id", "created", "state", "method", "invoice", "reference", "amount", "refunded", "disputed", "currency"]}
        rowKey={({ id }) => id}
        columns={[
          { header: "Date", sort: "created", cell: ({ created }) => formatDateTime(created) },
          { header: "Purpose", cell: purpose },
          { header: "Method", cell: source },
          { header: "Status", cell: (payment) => <Status payment={payment} /> },
          {
            header: "Amount",
            align: "right",
            cell: (one) => (isPositive(one.amount) ? formatAmount(one.amount, one.currency) : null),
          },
          { header: "", cell: actions },
        ]}
        empty={{
          icon: Banknote,
          title: "No payments yet",
          description: "Card payments and bank transfers are listed here.",
        }}
      />
      {refunding && <RefundDialog payment={refunding} onClose={() => setRefunding(undefined)} />}
    </>
  );
}
