import { Code } from "@mantine/core";
import { ShieldCheck } from "lucide-react";
import { useSession } from "../api";
import { DataTable, Page, formatRelative, useNow, withCode } from "../kit";
import { type Alert, Severity, causePath, keyOf, titleOf } from "./alerts";

const SEVERITIES = [
  { value: "critical", label: "Critical" },
  { value: "warning", label: "Warning" },
];

const runbookCommand = ({ runbook }: Alert) =>
  runbook && <Code style={{ whiteSpace: "nowrap" }}>tandem runbook {runbook}</Code>;

export default function AlertList() {
  const now = useNow(10_000);
  const isOperator = useSession().role === "operator";
  return (
    <Page
      title="Alerts"
      description="An alert disappears when its cause is fixed. One that reports a past event stays for up to an hour."
    >
      <DataTable
        list="/v1/alerts"
        label="Alerts"
        filters={[{ field: "severity", label: "Severity", options: SEVERITIES }]}
        rowKey={keyOf}
        rowHref={causePath}
        columns={[
          { header: "Alert", cell: titleOf },
          { header: "Severity", cell: (alert) => <Severity alert={alert} /> },
          { header: "Details", cell: ({ message }) => withCode(message) },
          isOperator && { header: "Runbook", cell: runbookCommand },
          { header: "Since", sort: "since", cell: ({ since }) => formatRelative(since, now) },
        ]}
        empty={{
          icon: ShieldCheck,
          title: "No alerts",
          description: "Outages, suspected toll fraud, low balances and overdue invoices appear here.",
        }}
      />
    </Page>
  );
}
