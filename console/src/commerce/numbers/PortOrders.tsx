import { ArrowRightLeft } from "lucide-react";
import { type Schemas, useAllows, useSession } from "../../api";
import { t } from "../../i18n";
import {
  DataTable,
  Page,
  StatusBadge,
  formatDateTime,
  formatPhone,
  formatRelative,
  tenantPath,
  useNow,
} from "../../kit";
import { tenantName } from "../../kit/names";
import { PORT_STATES, StateBadge, stateOptions } from "../../shop/states";
import { toOptions } from "../fields";

type Port = Schemas["PortOrderView"];

const DIRECTIONS = { in: t("Port in"), out: t("Port out") };

const numbersOf = ({ numbers: [first, ...others] }: Port) =>
  formatPhone(first?.number) + (others.length > 0 ? ` ${t("and {count} more", { count: others.length })}` : "");

const stateOf = ({ state, cancelling }: Port) =>
  cancelling ? (
    <StatusBadge tone="warning">{t("Cancelling")}</StatusBadge>
  ) : (
    <StateBadge of={PORT_STATES} state={state} />
  );

export default function PortOrders() {
  const mayOpen = useAllows("GET /v1/tenants/{tenant}/port-orders");
  const [now, isOperator] = [useNow(10_000), useSession().role === "operator"];
  return (
    <Page title={t("Port orders")} description={t("The numbers that your customers move from or to another provider.")}>
      <DataTable
        list="/v1/port-orders"
        label={t("Port orders")}
        search={t("Order, customer or number")}
        defaultSort="-changed"
        filters={[
          { field: "state", label: t("Status"), options: stateOptions(PORT_STATES) },
          { field: "direction", label: t("Direction"), options: toOptions(DIRECTIONS) },
        ]}
        csv={["id", "reference", "created", "tenant", "direction", "state", "numbers", "foc", "supplier"]}
        rowKey={(port) => port.id}
        rowHref={mayOpen ? (port) => tenantPath(port.tenant, "port-orders", port.id) : undefined}
        columns={[
          { header: t("Numbers"), cell: numbersOf },
          { header: t("Order"), cell: (port) => port.reference },
          { header: t("Customer"), sort: "tenant", cell: (port) => tenantName(port.tenant) },
          { header: t("Direction"), secondary: true, cell: (port) => DIRECTIONS[port.direction] },
          { header: t("Status"), sort: "state", cell: stateOf },
          isOperator && { header: t("Supplier"), sort: "supplier", secondary: true, cell: (port) => port.supplier },
          { header: t("FOC date"), sort: "foc", cell: (port) => formatDateTime(port.foc) },
          {
            header: t("Last change"),
            sort: "changed",
            secondary: true,
            cell: (port) => formatRelative(port.changed, now),
          },
        ]}
        empty={{
          icon: ArrowRightLeft,
          title: t("No port orders yet"),
          description: t("A customer starts a port on its own pages. To port for a customer, open that customer."),
        }}
      />
    </Page>
  );
}
