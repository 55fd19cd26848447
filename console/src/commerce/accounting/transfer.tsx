import { Stack, Text } from "@mantine/core";
import type { Schemas } from "../../api";
import { type Column, StatusBadge, type Tone, formatAmount, formatDate } from "../../kit";
import { useTenantNames } from "../../kit/names";

export type Transfer = Schemas["BankTransferView"];

export const STATES: Record<Transfer["state"], string> = {
  unassigned: "Unassigned",
  booked: "Booked",
  refunded: "Refunded",
  ignored: "Ignored",
};

const TONES: Record<Transfer["state"], Tone> = {
  unassigned: "warning",
  booked: "good",
  refunded: "neutral",
  ignored: "neutral",
};

const REASONS: Record<Schemas["UnmatchedReason"], string> = {
  no_invoice: "It names no invoice.",
  other_amount: "The invoice has another amount.",
  other_currency: "The invoice has another currency.",
  already_paid: "The invoice is paid already.",
  already_entered: "An equal transfer was entered by hand.",
  possible_duplicate: "The customer has an equal transfer of that day from an earlier file.",
  other_payer: "The payer is not the invoice's customer.",
  other_payee: "It went to the bank account of another issuer.",
  before_invoice: "It is older than the invoice that it may name.",
  reversed: "A debit of the statement takes it back.",
};

const SIMILAR = "An earlier transfer has the same date, amount and payer.";

/** What became of a transfer, or why it waits. */
export function Outcome({ transfer: { payments, reason, similar_to } }: { transfer: Transfer }): string {
  const nameOf = useTenantNames();
  const paid = payments.map(({ tenant, invoice }) => nameOf(tenant) + (invoice ? `, invoice ${invoice}` : ""));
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
  { header: "Payer", sort: "payer", cell: (one) => one.payer ?? "Unknown payer" },
  { header: "Value date", sort: "value_date", secondary: true, cell: (one) => formatDate(`${one.value_date}T12:00`) },
  { header: "Text", secondary: true, cell: (one) => one.text },
  { header: "Status", sort: "state", cell: statusOf },
  { header: "Amount", sort: "amount", align: "right", cell: (one) => formatAmount(one.amount, one.currency) },
];
