import { ArrowRightLeft } from "lucide-react";
import { type Schemas, useAllows, useSession } from "../../api";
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

const DIRECTIONS = { in: "Port in", out: "Port out" };

const numbersOf = ({ numbers: [first, ...others] }: Port) =>
  formatPhone(first?.number) + (others.length > 0 ? ` and ${others.length} more` : "");

const stateOf = ({ state, cancelling }: Port) =>
  cancelling ? <StatusBadge tone="warning">Cancelling</StatusBadge> : <StateBadge of={PORT_STATES} state={state} />;

export default function PortOrders() {
  const mayOpen = useAllows("GET /v1/tenants/{tenant}/port-orders");
  const [now, isOperator] = [useNow(10_000), useSession().role === "operator"];
  return (
    <Page title="Port orders" description="The numbers that your customers move from or to another provider.">
      <DataTable
        list="/v1/port-orders"
        label="Port orders"
        search="Order, customer or number"
        defaultSort="-changed"
        filters={[
          { field: "state", label: "Status", options: stateOptions(PORT_STATES) },
          { field: "direction", label: "Direction", options: toOptions(DIRECTIONS) },
        ]}
        csv={["id", "reference", "created", "tenant", "direction", "state", "numbers", "foc", "supplier"]}
        rowKey={(port) => port.id}
        rowHref={mayOpen ? (port) => tenantPath(port.tenant, "port-orders", port.id) : undefined}
        columns={[
          { header: "Numbers", cell: numbersOf },
          { header: "Order", cell: (port) => port.reference },
          { header: "Customer", sort: "tenant", cell: (port) => tenantName(port.tenant) },
          { header: "Direction", secondary: true, cell: (port) => DIRECTIONS[port.direction] },
          { header: "Status", sort: "state", cell: stateOf },
          isOperator && { header: "Supplier", sort: "supplier", secondary: true, cell: (port) => port.supplier },
          { header: "FOC date", sort: "foc", cell: (port) => formatDateTime(port.foc) },
          {
            header: "Last change",
            sort: "changed",
            secondary: true,
            cell: (port) => formatRelative(port.changed, now),
          },
        ]}
        empty={{
          icon: ArrowRightLeft,
          title: "No port orders yet",
          description: "A customer starts a port on its own pages. To port for a customer, open that customer.",
        }}
      />
    </Page>
  );
}
