import { ShieldCheck } from "lucide-react";
import { DataTable, Page, formatRelative, useNow } from "../kit";
import { Severity, causePath, keyOf, titleOf } from "./alerts";

const SEVERITIES = [
  { value: "critical", label: "Critical" },
  { value: "warning", label: "Warning" },
];

export default function AlertList() {
  const now = useNow(10_000);
  return (
    <Page title="Alerts" description="Conditions that need attention now. An alert disappears when its cause is fixed.">
      <DataTable
        list="/v1/alerts"
        label="Alerts"
        filters={[{ field: "severity", label: "Severity", options: SEVERITIES }]}
        rowKey={keyOf}
        rowHref={causePath}
        columns={[
          { header: "Alert", cell: titleOf },
          { header: "Severity", cell: (alert) => <Severity alert={alert} /> },
          { header: "Details", cell: ({ message }) => message },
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
