import { History } from "lucide-react";
import { DataTable, StatusBadge, formatDateTime, withCode } from "../kit";
import { Author } from "../system/access/Author";
import { SEVERITY_FILTER, Severity, titleOf } from "./alerts";

const moment = (time: string) => <span className="no-wrap">{formatDateTime(time)}</span>;

export function AlertHistory() {
  return (
    <DataTable
      list="/v1/alerts/history"
      id="history"
      label="Alert history"
      filters={[SEVERITY_FILTER]}
      rowKey={({ id }) => id}
      columns={[
        { header: "Alert", cell: titleOf },
        { header: "Severity", cell: (alert) => <Severity alert={alert} /> },
        { header: "Details", cell: ({ message }) => withCode(message) },
        { header: "Raised", sort: "raised", cell: ({ raised }) => moment(raised) },
        {
          header: "Cleared",
          cell: ({ cleared }) => (cleared ? moment(cleared) : <StatusBadge tone="warning">Active</StatusBadge>),
        },
        { header: "Acknowledged by", cell: ({ acknowledged_by: by }) => by && <Author principal={by} /> },
      ]}
      empty={{
        icon: History,
        title: "No past alerts",
        description: "The last 2,000 alerts appear here, except brief ones and those about customers' accounts.",
      }}
    />
  );
}
