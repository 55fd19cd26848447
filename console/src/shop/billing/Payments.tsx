import { Button, Group } from "@mantine/core";
import { Banknote } from "lucide-react";
import { useState } from "react";
import { type Schemas, errorText, useTenant } from "../../api";
import { useManages } from "../../customers/account";
import { t } from "../../i18n";
import { DataTable, formatAmount, formatDateTime } from "../../kit";
import { May } from "../../kit/rights";
import { Detail } from "../Detail";
import { isPositive } from "../money";
import { PAYMENT_STATES, PaymentBadge, stateOptions } from "../states";
import { DebitButtons } from "./DirectDebit";
import { type Payment, cardLabel, debitLabel } from "./payment";
import { CheckoutButtons } from "./PaymentResult";
import { RefundDialog } from "./staffDialogs";

function purpose({ method, invoice, automatic }: Payment): string {
  if (method === "card_setup") return t("Saving a card");
  if (method === "mandate_setup") return t("Set up direct debit");
  if (invoice) return automatic ? t("Invoice {invoice} (automatic)", { invoice }) : t("Invoice {invoice}", { invoice });
  return automatic ? t("Automatic top-up") : t("Top-up");
}

function source({ method, card, reference, debit }: Payment): string {
  if (debit) return debitLabel(debit);
  if (method === "mandate_setup") return t("Bank account");
  if (method === "bank_transfer") return reference ? t("Bank transfer {reference}", { reference }) : t("Bank transfer");
  return card ? cardLabel(card) : t("Card");
}

const refundTexts = (amount: string): Record<Schemas["PaymentState"], string> => ({
  pending: t("{amount} is being refunded", { amount }),
  succeeded: t("{amount} was refunded", { amount }),
  failed: t("{amount} could not be refunded", { amount }),
  cancelled: t("{amount} was not refunded", { amount }),
});

function Status({ payment }: { payment: Payment }) {
  const { failure, error, refunds, currency, cancelling, debit } = payment;
  // The server records the return of a booked debit as a dispute.
  const disputes = debit?.returned ? [] : payment.disputes;
  const notes = [
    cancelling && t("The payment is being cancelled"),
    failure,
    error,
    ...refunds.map(
      (one) => `${refundTexts(formatAmount(one.amount, currency))[one.state]}${one.reason && `: ${one.reason}`}`,
    ),
    ...disputes.map((one) =>
      one.reinstated
        ? t("{amount} was disputed, and credited again", { amount: formatAmount(one.amount, currency) })
        : t("{amount} was disputed, and withdrawn", { amount: formatAmount(one.amount, currency) }),
    ),
  ];
  return (
    <>
      <PaymentBadge payment={payment} />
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
      {payment.debit && <DebitButtons payment={payment} />}
      {manages && isPositive(payment.refundable) && (
        <May to="POST /v1/tenants/{tenant}/payments/{id}/refunds">
          <Button size="xs" variant="default" onClick={() => setRefunding(payment)}>
            {t("Refund|verb")}
          </Button>
        </May>
      )}
    </Group>
  );
  return (
    <>
      <DataTable
        id="payments"
        list="/v1/tenants/{tenant}/payments"
        label={t("Payments")}
        search={false}
        filters={[{ field: "state", label: t("Status"), options: stateOptions(PAYMENT_STATES) }]}
        csv={["id", "created", "state", "method", "invoice", "reference", "amount", "refunded", "disputed", "currency"]}
        rowKey={({ id }) => id}
        columns={[
          { header: t("Date"), sort: "created", cell: ({ created }) => formatDateTime(created) },
          { header: t("Purpose"), cell: purpose },
          { header: t("Method"), cell: source },
          { header: t("Status"), cell: (payment) => <Status payment={payment} /> },
          {
            header: t("Amount"),
            align: "right",
            cell: (one) => (isPositive(one.amount) ? formatAmount(one.amount, one.currency) : null),
          },
          { header: "", cell: actions },
        ]}
        empty={{
          icon: Banknote,
          title: t("No payments yet"),
          description: t("Card payments and bank transfers are listed here."),
        }}
      />
      {refunding && <RefundDialog payment={refunding} onClose={() => setRefunding(undefined)} />}
    </>
  );
}
