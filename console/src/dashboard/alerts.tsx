// How an alert is named, and which page resolves it.

import { type Schemas, useGet } from "../api";
import { trunkPath } from "../carriers/paths";
import { StatusBadge, humanize, tenantPath } from "../kit";

export type Alert = Schemas["AlertView"];

const TITLES: Record<Alert["kind"], string> = {
  no_quorum: "No quorum",
  no_node_ready: "No node accepts calls",
  node_down: "Node down",
  node_disk: "Disk problem",
  audio_at_risk: "Audio at risk",
  node_overloaded: "Node overloaded",
  trunk_down: "Trunk down",
  trunk_unregistered: "Trunk not registered",
  trunk_demoted: "Poor trunk quality",
  fraud_block: "Suspected toll fraud",
  spend_limit: "Spend limit reached",
  low_balance: "Low balance",
  task_failing: "Task failing",
  integration_failing: "Integration failing",
  stir_certificate_expiring: "STIR/SHAKEN certificate",
  backup_too_old: "Backup too old",
  invoice_overdue: "Invoice overdue",
  port_action_required: "Port order needs action",
};

export const titleOf = ({ kind }: Alert) => TITLES[kind] ?? humanize(kind);
export const keyOf = ({ kind, tenant, subject }: Alert) => `${kind}/${tenant}/${subject}`;

export function causePath({ kind, tenant, subject }: Alert): string {
  if (kind === "task_failing") return "/tasks";
  if (kind === "backup_too_old") return "/object-stores";
  if (kind === "stir_certificate_expiring") return "/stir-shaken";
  if (tenant && kind === "invoice_overdue") return `${tenantPath(tenant)}?tab=invoices`;
  if (tenant && kind === "port_action_required") return tenantPath(tenant, "port-orders", subject);
  if (tenant) return tenantPath(tenant);
  return kind.startsWith("trunk") ? trunkPath(subject) : "/cluster";
}

export function Severity({ alert }: { alert: Alert }) {
  return <StatusBadge tone={alert.severity === "critical" ? "bad" : "warning"}>{humanize(alert.severity)}</StatusBadge>;
}

/** The most urgent alerts, and the number of all. */
export const useTopAlerts = () => useGet("/v1/alerts", { query: { q: "", limit: 3 } });
