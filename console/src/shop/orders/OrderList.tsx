import { ReceiptText } from "lucide-react";
import { useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, LinkButton, Page, formatAmount, formatDateTime, tenantPath } from "../../kit";
import { May } from "../../kit/rights";
import { ORDER_STATES, OrderBadge, stateOptions, summaryOf } from "../states";

export default function OrderList() {
  const tenant = useTenant();
  const shop = (
    <May to="POST /v1/tenants/{tenant}/orders">
      <LinkButton href={tenantPath(tenant, "shop")}>
        {t("Open the shop")}
      </LinkButton>
    </May>
  );
  return (
    <Page title={t("Orders")} description={t("Only a completed order costs money.")}>
      <DataTable
        list="/v1/tenants/{tenant}/orders"
        label={t("Orders")}
        rowKey={({ id }) => id}
        rowHref={({ id }) => tenantPath(tenant, "orders", id)}
        search={t("Number or product")}
        filters={[{ field: "state", label: t("Status"), options: stateOptions(ORDER_STATES) }]}
        csv={["id", "reference", "created", "state", "summary", "setup", "monthly", "currency", "failure"]}
        columns={[
          { header: t("Order"), cell: ({ reference }) => t("Order {id}", { id: reference }) },
          { header: t("Items"), cell: summaryOf },
          { header: t("Status"), cell: (order) => <OrderBadge order={order} /> },
          { header: t("Placed"), sort: "created", secondary: true, cell: ({ created }) => formatDateTime(created) },
          { header: t("One-time"), align: "right", cell: (one) => formatAmount(one.setup, one.currency) },
          { header: t("Monthly"), align: "right", cell: (one) => formatAmount(one.monthly, one.currency) },
        ]}
        empty={{
          icon: ReceiptText,
          title: t("No orders yet"),
          description: t("Your orders of numbers, plans, add-ons and desk phones are listed here."),
          action: shop,
        }}
      />
    </Page>
  );
}
