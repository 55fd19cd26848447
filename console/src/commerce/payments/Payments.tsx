import { Group, Text } from "@mantine/core";
import { CreditCard } from "lucide-react";
import { type Schemas, useMay } from "../../api";
import { DataTable, Page, StatusBadge, TextLink, formatAmount, formatDateTime, tenantPath } from "../../kit";
import { tenantName } from "../../kit/names";
import { PAYMENT_STATES, StateBadge, stateOptions } from "../../shop/states";
import { toOptions } from "../fields";

type Payment = Schemas["PaymentView"];

const METHODS: Record<Payment["method"], string> = {
  checkout: "Checkout",
  saved_card: "Saved card",
  card_setup: "Card set-up",
  bank_transfer: "Bank transfer",
};

function stateOf({ state, refunded, disputed, currency, failure }: Payment) {
  return (
    <Group gap={4}>
      <StateBadge of={PAYMENT_STATES} state={state} />
      {Number(refunded) > 0 && <StatusBadge>{formatAmount(refunded, currency)} refunded</StatusBadge>}
      {Number(disputed) > 0 && <StatusBadge tone="bad">{formatAmount(disputed, currency)} disputed</StatusBadge>}
      {failure && (
        <Text size="xs" c="dimmed">
          {failure}
        </Text>
      )}
    </Group>
  );
}

function purposeOf({ method, invoice, automatic }: Payment): string {
  if (method === "card_setup") return "Saving a card";
  return (invoice ? `Invoice ${invoice}` : "Top-up") + (automatic ? ", automatic" : "");
}

export default function Payments() {
  const setUp = useMay()("GET /v1/payment-gateways") && <TextLink href="/payment-settings">Set up a gateway</TextLink>;
  return (
    <Page title="Payments" description="Your customers' card payments and bank transfers. Open one to refund it.">
      <DataTable
        list="/v1/payments"
        label="Payments"
        search="Customer, invoice or reference"
        filters={[
          { field: "state", label: "Status", options: stateOptions(PAYMENT_STATES) },
          { field: "method", label: "Method", options: toOptions(METHODS) },
        ]}
        rowKey={(payment) => payment.id}
        rowHref={(payment) => `${tenantPath(payment.tenant, "billing")}?tab=payments`}
        columns={[
          { header: "Customer", sort: "tenant", cell: (payment) => tenantName(payment.tenant) },
          { header: "Time", sort: "created", cell: (payment) => formatDateTime(payment.created) },
          { header: "For", secondary: true, cell: purposeOf },
          { header: "Method", secondary: true, cell: (payment) => METHODS[payment.method] },
          { header: "Status", sort: "state", cell: stateOf },
          { header: "Amount", sort: "amount", align: "right", cell: (one) => formatAmount(one.amount, one.currency) },
        ]}
        empty={{
          icon: CreditCard,
          title: "No payments yet",
          description: "Card payments and the bank transfers that staff enter appear here.",
          action: setUp,
        }}
      />
    </Page>
  );
}
