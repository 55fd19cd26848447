// The outbox: the work that waits for a supplier, a gateway, a mail relay or another system.

import { Text } from "@mantine/core";
import { CircleCheck } from "lucide-react";
import { type Schemas, errorText } from "../api";
import { DataTable, Page, StatusBadge, formatMac, formatPhone, formatRelative, tenantPath, useNow } from "../kit";
import { tenantName } from "../kit/names";
import { toOptions } from "./fields";

type Task = Schemas["TaskView"];

const KINDS: Record<Task["kind"], string> = {
  order: "Number order",
  port: "Port order",
  release: "Number release",
  payment: "Payment",
  card_removal: "Card removal",
  redirect: "Handset redirect",
  mail: "E-mail",
  voicemail_mail: "Voicemail or fax by e-mail",
  invoice_mail: "Invoice by e-mail",
  invitation: "Invitation by e-mail",
  transcript: "Transcript",
  redelivery: "Retry of a skipped delivery",
  missed_call: "Notice of a missed call",
};

function titleOf({ kind, subject }: Task): string {
  if (kind === "release") return `Release of ${formatPhone(subject)}`;
  return kind === "redirect" ? `Redirect of ${formatMac(subject)}` : KINDS[kind];
}

function pathOf({ kind, tenant, subject }: Task): string {
  return {
    order: tenantPath(tenant ?? "", "orders", subject),
    port: tenantPath(tenant ?? "", "port-orders", subject),
    release: "/number-suppliers",
    payment: `/payments?q=${subject}`,
    card_removal: "/payment-settings",
    redirect: "/handsets?tab=redirect",
    mail: "/settings",
    voicemail_mail: "/settings",
    invoice_mail: "/settings",
    invitation: "/settings",
    transcript: "/speech-services",
    redelivery: "/skipped-deliveries",
    missed_call: tenantPath(tenant ?? "", "missed-calls"),
  }[kind];
}

const statusOf = ({ error }: Task) => (
  <StatusBadge tone={error ? "bad" : "info"}>{error ? "Retrying" : "Waiting"}</StatusBadge>
);

const lastError = ({ error }: Task) =>
  error && (
    <Text component="code" size="xs" ff="monospace" style={{ overflowWrap: "anywhere", whiteSpace: "normal" }}>
      {errorText(error)}
    </Text>
  );

export default function Tasks() {
  const now = useNow(10_000);
  return (
    <Page
      title="Outbox"
      description="Tandem retries each task until the other system has done it, also after a failover."
    >
      <DataTable
        list="/v1/tasks"
        label="Tasks"
        search="Customer, destination or error"
        filters={[{ field: "kind", label: "Type", options: toOptions(KINDS) }]}
        rowKey={(task) => `${task.kind}/${task.subject}`}
        rowHref={pathOf}
        columns={[
          { header: "Task", cell: titleOf },
          { header: "Status", cell: statusOf },
          { header: "Customer", sort: "tenant", cell: (task) => tenantName(task.tenant) },
          { header: "Destination", sort: "destination", secondary: true, cell: (task) => task.destination },
          { header: "Queued", sort: "since", cell: (task) => formatRelative(task.since, now) },
          { header: "Last error", cell: lastError },
        ]}
        empty={{
          icon: CircleCheck,
          title: "Nothing is waiting",
          description: "Unfinished requests to suppliers, gateways, mail relays and other systems appear here.",
        }}
      />
    </Page>
  );
}
