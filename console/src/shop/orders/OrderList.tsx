import { Button } from "@mantine/core";
import { ReceiptText } from "lucide-react";
import { Link } from "wouter";
import { useTenant } from "../../api";
import { DataTable, Page, formatAmount, formatDateTime, tenantPath } from "../../kit";
import { ORDER_STATES, StateBadge, stateOptions } from "../states";

export default function OrderList() {
  const tenant = useTenant();
  const shop = (
    <Button component={Link} href={tenantPath(tenant, "shop")}>
      Open the shop
    </Button>
  );
  return (
    <Page title="Orders" description="Only a completed order costs money.">
      <DataTable
        list="/v1/tenants/{tenant}/orders"
        label="Orders"
        rowKey={({ id }) => id}
        rowHref={({ id }) => tenantPath(tenant, "orders", id)}
        search="Number or product"
        filters={[{ field: "state", label: "Status", options: stateOptions(ORDER_STATES) }]}
        csv={["id", "created", "state", "summary", "setup", "monthly", "currency", "failure"]}
        columns={[
          { header: "Order", cell: ({ id }) => `Order ${id}` },
          { header: "Items", cell: ({ summary }) => summary },
          { header: "Status", cell: ({ state }) => <StateBadge of={ORDER_STATES} state={state} /> },
          { header: "Placed", sort: "created", secondary: true, cell: ({ created }) => formatDateTime(created) },
          { header: "One-time", align: "right", cell: (one) => formatAmount(one.setup, one.currency) },
          { header: "Monthly", align: "right", cell: (one) => formatAmount(one.monthly, one.currency) },
        ]}
        empty={{
          icon: ReceiptText,
          title: "No orders yet",
          description: "Your orders of numbers, plans, add-ons and desk phones are listed here.",
          action: shop,
        }}
      />
    </Page>
  );
}
