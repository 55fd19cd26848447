import { Headset } from "lucide-react";
import { useTenant } from "../../api";
import { DataTable, Page, durationMs, formatDuration, tenantPath } from "../../kit";
import { FeatureHint } from "../../shop/features";
import { numbersOf, useNumbers } from "../routing/numbers";
import { AddButton } from "../routing/RoutedPage";
import { QUEUE, STRATEGIES } from "./queue";

export default function QueueList() {
  const tenant = useTenant();
  const numbers = useNumbers().data;
  return (
    <Page
      title="Queues"
      description="Callers wait in line for the next available agent."
      actions={<AddButton type={QUEUE} />}
    >
      <FeatureHint feature="queue" subject="Queues" />
      <DataTable
        list="/v1/tenants/{tenant}/queues"
        label="Queues"
        rowKey={({ name }) => name}
        rowHref={({ name }) => tenantPath(tenant, "queues", name)}
        search="Name"
        columns={[
          { header: "Name", sort: "name", cell: ({ name }) => name },
          { header: "Numbers", cell: ({ name = "" }) => numbersOf(numbers, { queue: name }).join(", ") },
          {
            header: "Strategy",
            sort: "strategy",
            secondary: true,
            cell: ({ strategy = "longest_idle" }) => STRATEGIES[strategy],
          },
          { header: "Agents", align: "right", cell: ({ agents = [] }) => agents.length },
          {
            header: "Maximum wait",
            align: "right",
            secondary: true,
            cell: ({ longest_wait }) => longest_wait && formatDuration(durationMs(longest_wait) / 1000),
          },
        ]}
        empty={{
          icon: Headset,
          title: "No queues yet",
          description: "A queue holds callers with music, and offers each call to an agent who is free.",
        }}
      />
    </Page>
  );
}
