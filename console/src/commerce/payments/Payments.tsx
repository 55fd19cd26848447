import { Group, Text } from "@mantine/core";
import { CreditCard } from "lucide-react";
import { type Schemas, useMay } from "../../api";
import { t } from "../../i18n";
import { DataTable, Page, StatusBadge, TextLink, formatAmount, formatDateTime, tenantPath } from "../../kit";
import { tenantName } from "../../kit/names";
import { PAYMENT_STATES, PaymentBadge, stateOptions } from "../../shop/states";
import { toOptions } from "../fields";

type Payment = Schemas["PaymentView"];

const METHODS: Record<Payment["method"], string> = {
  checkout: t("Checkout"),
  saved_card: t("Saved card"),
  card_setup: t("Card set-up"),
  bank_transfer: t("Bank transfer"),
  direct_debit: t("Direct debit"),
  mandate_setup: t("Set up direct debit"),
};

function stateOf(payment: Payment) {
  const { refunded, disputed, currency, failure, debit } = payment;
  return (
    <Group gap={4}>
      <PaymentBadge payment={payment} />
      {Number(refunded) > 0 && (
        <StatusBadge>{t("{refunded} refunded", { refunded: formatAmount(refunded, currency) })}</StatusBadge>
      )}
      {Number(disputed) > 0 && !debit?.returned && (
        <StatusBadge tone="bad">{t("{disputed} disputed", { disputed: formatAmount(disputed, currency) })}</StatusBadge>
      )}
      {failure && (
        <Text size="xs" c="dimmed">
          {failure}
        </Text>
      )}
    </Group>
  );
}

function purposeOf({ method, invoice, automatic }: Payment): string {
  if (method === "card_setup") return t("Saving a card");
  if (method === "mandate_setup") return t("Set up direct debit");
  return (invoice ? t("Invoice {invoice}", { invoice }) : t("Top-up")) + (automatic ? t(", automatic") : "");
}

export default function Payments() {
  const setUp = useMay()("GET /v1/payment-gateways") && (
    <TextLink href="/payment-settings">{t("Set up a gateway")}</TextLink>
  );
  return (
    <Page
      title={t("Payments")}
      description={t("Your customers' card payments and bank transfers. Open one to refund it.")}
    >
      <DataTable
        list="/v1/payments"
        label={t("Payments")}
        search={t("Customer, invoice or reference")}
        filters={[
          { field: "state", label: t("Status"), options: stateOptions(PAYMENT_STATES) },
          { field: "method", label: t("Method"), options: toOptions(METHODS) },
        ]}
        rowKey={(payment) => payment.id}
        rowHref={(payment) => `${tenantPath(payment.tenant, "billing")}?tab=payments`}
        columns={[
          { header: t("Customer"), sort: "tenant", cell: (payment) => tenantName(payment.tenant) },
          { header: t("Time"), sort: "created", cell: (payment) => formatDateTime(payment.created) },
          { header: t("For"), secondary: true, cell: purposeOf },
          { header: t("Method"), secondary: true, cell: (payment) => METHODS[payment.method] },
          { header: t("Status"), sort: "state", cell: stateOf },
          {
            header: t("Amount"),
            sort: "amount",
            align: "right",
            cell: (one) => formatAmount(one.amount, one.currency),
          },
        ]}
        empty={{
          icon: CreditCard,
          title: t("No payments yet"),
          description: t("Card payments and the bank transfers that staff enter appear here."),
          action: setUp,
        }}
      />
    </Page>
  );
}
