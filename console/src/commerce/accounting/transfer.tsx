import { Stack, Text } from "@mantine/core";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { type Column, StatusBadge, type Tone, formatAmount, formatDate } from "../../kit";
import { useTenantNames } from "../../kit/names";

export type Transfer = Schemas["BankTransferView"];

export const STATES: Record<Transfer["state"], string> = {
  unassigned: t("Unassigned"),
  booked: t("Booked"),
  refunded: t("Refunded"),
  ignored: t("Ignored"),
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

const SIMILAR = t("An earlier transfer has the same date, amount and payer.");

/** What became of a transfer, or why it waits. */
export function Outcome({ transfer: { payments, reason, similar_to } }: { transfer: Transfer }): string {
  const nameOf = useTenantNames();
  const paid = payments.map(
    ({ tenant, invoice }) => nameOf(tenant) + (invoice ? t(", invoice {invoice}", { invoice }) : ""),
  );
  return [paid.join("; "), reason && REASONS[reason], similar_to && SIMILAR].filter(Boolean).join(" ");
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

export const TRANSFER_COLUMNS: Column<Transfer>[] = [
  { header: t("Payer"), sort: "payer", cell: (one) => one.payer ?? t("Unknown payer") },
  {
    header: t("Value date"),
    sort: "value_date",
    secondary: true,
    cell: (one) => formatDate(`${one.value_date}T12:00`),
  },
  { header: t("Text"), secondary: true, cell: (one) => one.text },
  { header: t("Status"), sort: "state", cell: statusOf },
  { header: t("Amount"), sort: "amount", align: "right", cell: (one) => formatAmount(one.amount, one.currency) },
];
