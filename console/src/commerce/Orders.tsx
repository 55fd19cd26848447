import { ShoppingCart } from "lucide-react";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { DataTable, Page, StatusBadge, formatAmount, formatDateTime, formatMoney, tenantPath } from "../kit";
import { tenantName } from "../kit/names";
import { ORDER_STATES, OrderBadge, stateOptions, summaryOf } from "../shop/states";

type Order = Schemas["OrderView"];

const stateOf = (order: Order) =>
  order.state === "pending" && order.awaits_payment_until ? (
    <StatusBadge tone="warning">{t("Awaiting payment")}</StatusBadge>
  ) : (
    <OrderBadge order={order} />
  );

export default function Orders() {
  return (
    <Page
      title={t("Orders")}
      description={t("The numbers, handsets, add-ons and plans that your customers have ordered.")}
    >
      <DataTable
        list="/v1/orders"
        label={t("Orders")}
        search={t("Order, customer, number or product")}
        filters={[{ field: "state", label: t("Status"), options: stateOptions(ORDER_STATES) }]}
        csv={["id", "reference", "created", "tenant", "state", "summary", "setup", "monthly", "currency", "failure"]}
        rowKey={(order) => order.id}
        rowHref={(order) => tenantPath(order.tenant, "orders", order.id)}
        columns={[
          { header: t("Items"), cell: summaryOf },
          { header: t("Order"), cell: (order) => order.reference },
          { header: t("Customer"), sort: "tenant", cell: (order) => tenantName(order.tenant) },
          { header: t("Status"), sort: "state", cell: stateOf },
          { header: t("Placed|order"), sort: "created", cell: (order) => formatDateTime(order.created) },
          { header: t("Once"), align: "right", secondary: true, cell: (one) => formatAmount(one.setup, one.currency) },
          {
            header: t("Monthly"),
            align: "right",
            secondary: true,
            cell: (one) => formatMoney(one.monthly, one.currency),
          },
        ]}
        empty={{
          icon: ShoppingCart,
          title: t("No orders yet"),
          description: t("Customers order in their shop. To order for a customer, open that customer's shop."),
        }}
      />
    </Page>
  );
}
