import { Button } from "@mantine/core";
import { ArrowRightLeft, Plus } from "lucide-react";
import { Link } from "wouter";
import { useSession, useTenant } from "../../api";
import { DataTable, Page, formatDate, formatDateTime, formatPhone, tenantPath } from "../../kit";
import { PORT_STATES, StateBadge, stateOptions } from "../states";
import type { Port } from "./portForm";

const summary = ({ numbers: [first, ...others] }: Port) =>
  `${formatPhone(first?.number)}${others.length > 0 ? ` and ${others.length} more` : ""}`;

export default function PortList() {
  const tenant = useTenant();
  const form = tenantPath(tenant, "port-orders", "new");
  const actions = (
    <>
      {useSession().role === "operator" && (
        <Button component={Link} href={`${form}?direction=out`} variant="default">
          Port numbers out
        </Button>
      )}
      <Button component={Link} href={form} leftSection={<Plus size={16} />}>
        Port numbers in
      </Button>
    </>
  );
  return (
    <Page title="Port orders" description="Numbers that move from or to another carrier." actions={actions}>
      <DataTable
        list="/v1/tenants/{tenant}/port-orders"
        label="Port orders"
        rowKey={({ id }) => id}
        rowHref={({ id }) => tenantPath(tenant, "port-orders", id)}
        search="Number or carrier"
        filters={[{ field: "state", label: "Status", options: stateOptions(PORT_STATES) }]}
        csv={false}
        columns={[
          { header: "Order", cell: ({ id, direction }) => `Port-${direction} ${id}` },
          { header: "Numbers", cell: summary },
          { header: "Status", cell: ({ state }) => <StateBadge of={PORT_STATES} state={state} /> },
          { header: "FOC date", sort: "foc", cell: ({ foc }) => formatDateTime(foc) },
          { header: "Other carrier", secondary: true, cell: ({ holder }) => holder.carrier },
          { header: "Created", sort: "created", secondary: true, cell: ({ created }) => formatDate(created) },
        ]}
        empty={{
          icon: ArrowRightLeft,
          title: "No port orders yet",
          description:
            "To keep your existing numbers, you need a signed letter of authorisation (LOA) and a recent bill.",
        }}
      />
    </Page>
  );
}
