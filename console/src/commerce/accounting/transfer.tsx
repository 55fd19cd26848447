import { Stack, Text } from "@mantine/core";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { type Column, StatusBadge, type Tone, formatAmount, formatDate } from "../../kit";
import { useTenantNames } from "../../kit/names";
import { Detail } from "../../shop/Detail";

export type Transfer = Schemas["BankTransferView"];

export const STATES: Record<Transfer["state"], string> = {
  unassigned: t("Unassigned"),
  booked: t("Booked"),
  refunded: t("Refunded"),
  ignored: t("Classified"),
};

const TONES: Record<Transfer["state"], Tone> = {
  unassigned: "warning",
  booked: "good",
  refunded: "neutral",
  ignored: "neutral",
};

const REASONS: Record<Schemas["UnmatchedReason"], string> = {
  no_invoice: t("It names no invoice."),
  other_amount: t("The invoice has another amount."),
  other_currency: t("The invoice has another currency."),
  already_paid: t("The invoice is paid already."),
  already_entered: t("An equal transfer was entered by hand."),
  possible_duplicate: t("The customer has an equal transfer of that day from an earlier file."),
  other_payer: t("The payer is not the invoice's customer."),
  other_payee: t("It went to the bank account of another issuer."),
  before_invoice: t("It is older than the invoice that it may name."),
  reversed: t("A debit of the statement takes it back."),
};

export const PURPOSES: Record<Schemas["LinePurpose"], string> = {
  payout: t("Gateway payout"),
  fee: t("Bank fee"),
  other: t("Other business"),
  entered: t("Entered by hand"),
  duplicate: t("Duplicate|line"),
  collection: t("Direct debit"),
  returned_debit: t("Returned|debit"),
};

const SIMILAR = t("An earlier transfer has the same date, amount and payer.");

export const amountOf = ({ amount, currency, outgoing }: Transfer) =>
  formatAmount(outgoing ? `-${amount}` : amount, currency);

function purposeOf({ purpose, gateway, fee, currency }: Transfer): string {
  const kept = Number(fee) > 0 && t("{amount} in fees", { amount: formatAmount(fee, currency) });
  return [purpose && PURPOSES[purpose], gateway, kept].filter(Boolean).join(", ");
}

/** What became of a transfer, or why it waits. */
export function Outcome({ transfer }: { transfer: Transfer }): string {
  const { payments, reason, similar_to, taken_back, suggested_tenant, suggested_invoice } = transfer;
  const nameOf = useTenantNames();
  const payee = (tenant: string, invoice?: string | null) =>
    nameOf(tenant) + (invoice ? t(", invoice {invoice}", { invoice }) : "");
  const settled = [...payments.map(({ tenant, invoice }) => payee(tenant, invoice)), purposeOf(transfer)];
  const notes = [
    taken_back ? REASONS.reversed : reason && REASONS[reason],
    similar_to && SIMILAR,
    suggested_tenant && t("Suggestion: {customer}", { customer: payee(suggested_tenant, suggested_invoice) }),
  ];
  return [...settled, notes.filter(Boolean).join(" ")].filter(Boolean).join(" · ");
}

function statusOf(transfer: Transfer) {
  return (
    <Stack gap={2} align="flex-start">
      <StatusBadge tone={TONES[transfer.state]}>{STATES[transfer.state]}</StatusBadge>
      <Text size="xs" c="dimmed">
        <Outcome transfer={transfer} />
      </Text>
    </Stack>
  );
}

const partyOf = ({ payer, outgoing, account }: Transfer) => (
  <>
    {payer ?? (outgoing ? t("Unknown payee") : t("Unknown payer"))}
    <Detail>{account && t("Account {account}", { account })}</Detail>
  </>
);

export const transferColumns = (outgoing = false): Column<Transfer>[] => [
  { header: outgoing ? t("Payee") : t("Payer"), sort: "payer", cell: partyOf },
  {
    header: t("Value date"),
    sort: "value_date",
    secondary: true,
    cell: (one) => <span className="no-wrap">{formatDate(`${one.value_date}T12:00`)}</span>,
  },
  { header: t("Text"), secondary: true, cell: (one) => one.text },
  { header: t("Status"), sort: "state", cell: statusOf },
  { header: t("Amount"), sort: "amount", align: "right", cell: amountOf },
];
