// How an alert is named, and which page resolves it.

import { type Schemas, useGet } from "../api";
import { trunkPath } from "../carriers/paths";
import { StatusBadge, humanize, tenantPath } from "../kit";

export type Alert = Schemas["AlertView"];

type Target = (alert: Alert) => string;

const cluster: Target = () => "/cluster";
const trunk: Target = ({ subject }) => trunkPath(subject);
const trunkOrCluster: Target = (alert) => (alert.resource === "trunk" ? trunk : cluster)(alert);

/** A page of the alert's tenant. */
const ofTenant =
  (...parts: string[]): Target =>
  ({ tenant }) =>
    tenant ? tenantPath(tenant, ...parts) : "/cluster";

/** The subject is a DNS name for a certificate by ACME, and otherwise starts with the name of a node. */
const certificate: Target = ({ tenant, subject }) => {
  if (tenant) return tenantPath(tenant, "certificates");
  return /^[^ ]+\.[^ ]+$/.test(subject) ? "/certificates" : "/cluster";
};

/** The subject's page, below a list of its tenant or of the provider. */
const subjectIn =
  (list: string): Target =>
  ({ tenant, subject }) =>
    `${tenant ? tenantPath(tenant) : ""}/${list}/${encodeURIComponent(subject)}`;

/** The page of each type of integration, by the noun in the alert's message. */
const INTEGRATIONS: Record<string, Target> = {
  "CDR feed": () => "/settings?tab=feeds",
  CRM: subjectIn("crms"),
  "HEP collector": () => "/hep-collectors",
  flow: subjectIn("flows"),
  "identity provider": subjectIn("single-sign-on"),
  "Microsoft app": ofTenant("microsoft"),
  "object store": () => "/object-stores",
  "push service": () => "/push-services",
  "SMS gateway": () => "/sms-gateways",
  "speech service": () => "/speech-services",
  "STIR/SHAKEN profile": () => "/stir-shaken",
  trunk,
  webhook: subjectIn("webhooks"),
};

const integration: Target = (alert) => {
  const found = Object.entries(INTEGRATIONS).find(([noun]) => alert.message.startsWith(`The ${noun} `));
  return (found?.[1] ?? ofTenant())(alert);
};

const KINDS: Record<Alert["kind"], [title: string, target: Target]> = {
  emergency_call_failed: ["Emergency call failed", ofTenant("emergency")],
  emergency_call_flood: ["Many emergency calls", ofTenant("emergency")],
  emergency_address_unregistered: ["Emergency address not registered", ofTenant("numbers")],
  no_quorum: ["No quorum", cluster],
  survival_mode: ["Survival mode", cluster],
  no_node_ready: ["No node accepts calls", cluster],
  node_down: ["Node down", cluster],
  public_address_unreachable: ["Public address unreachable", cluster],
  calls_failing: ["Calls failing", trunkOrCluster],
  calls_silent: ["Calls without audio", trunkOrCluster],
  registrations_falling: ["Registrations falling", trunkOrCluster],
  node_disk: ["Disk problem", cluster],
  disk_low: ["Low disk space", cluster],
  audio_at_risk: ["Audio at risk", cluster],
  node_overloaded: ["Node overloaded", cluster],
  certificate_expiring: ["Certificate", certificate],
  clock_skew: ["Clock or cluster time wrong", cluster],
  data_damaged: ["Damaged data", cluster],
  books_differ: ["Ledger does not reconcile", cluster],
  cluster_forked: ["Cluster forked", cluster],
  state_diverged: ["Replicas differ", cluster],
  apply_failed: ["Raft log entry failed", cluster],
  job_failing: ["Background job failing", cluster],
  calls_lost: ["Calls lost", cluster],
  takeover_silent: ["No audio after a takeover", cluster],
  audio_lost: ["Recording or prompt lost", cluster],
  message_lost: ["Message not delivered", cluster],
  money_at_risk: ["Charges may be wrong", cluster],
  internal_error: ["Internal error", cluster],
  trunk_down: ["Trunk down", trunk],
  trunk_unregistered: ["Trunk not registered", trunk],
  trunk_demoted: ["Poor trunk quality", trunk],
  fraud_block: ["Suspected toll fraud", ofTenant()],
  spend_limit: ["Spend limit reached", ofTenant()],
  spend_cap: ["Spend cap reached", () => "/settings?tab=caps"],
  low_balance: ["Low balance", ofTenant()],
  invoice_overdue: ["Invoice overdue", (alert) => `${ofTenant()(alert)}?tab=invoices`],
  port_action_required: ["Port order needs action", subjectIn("port-orders")],
  task_failing: ["Task failing", () => "/tasks"],
  integration_failing: ["Integration failing", integration],
  deliveries_skipped: ["Deliveries skipped", ({ tenant }) => `${tenant ? tenantPath(tenant) : ""}/skipped-deliveries`],
  feed_backlog: ["CDR feed backlog", () => "/settings?tab=feeds"],
  stir_certificate_expiring: ["STIR/SHAKEN certificate", () => "/stir-shaken"],
  backup_too_old: ["Backup too old", () => "/object-stores"],
  erasure_stalled: ["Erasure stalled", cluster],
  move_stuck: ["Tenant move stuck", cluster],
  share_nearly_full: ["Share nearly full", (alert) => `${ofTenant()(alert)}${alert.tenant ? "?tab=shares" : ""}`],
};

/** During an upgrade, a newer node can report a kind that this console does not know. */
const kindOf = ({ kind }: { kind: string }) => KINDS[kind as Alert["kind"]] ?? [humanize(kind), ofTenant()];

export const titleOf = (alert: { kind: string }) => kindOf(alert)[0];
export const causePath = (alert: Alert) => kindOf(alert)[1](alert);
export const keyOf = (alert: Alert) =>
  [alert.kind, alert.tenant, alert.subject, "resource" in alert && alert.resource].join("/");

export const SEVERITY_FILTER = {
  field: "severity",
  label: "Severity",
  options: [
    { value: "critical", label: "Critical" },
    { value: "warning", label: "Warning" },
  ],
};

export function Severity({ alert }: { alert: Pick<Alert, "severity"> }) {
  return <StatusBadge tone={alert.severity === "critical" ? "bad" : "warning"}>{humanize(alert.severity)}</StatusBadge>;
}

/** The most urgent alerts, and the number of all. */
export const useTopAlerts = () => useGet("/v1/alerts", { query: { q: "", limit: 3 } });
