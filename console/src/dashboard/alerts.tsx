// How an alert is named, and which page resolves it.

import { type Schemas, useGet } from "../api";
import { trunkPath } from "../carriers/paths";
import { t } from "../i18n";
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

/** The page of each type of integration, by the alert's `resource`. */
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

const integration: Target = (alert) => (INTEGRATIONS[alert.resource ?? ""] ?? ofTenant())(alert);

const KINDS: Record<Alert["kind"], [title: string, target: Target]> = {
  emergency_call_failed: [t("Emergency call failed"), ofTenant("emergency")],
  emergency_call_flood: [t("Many emergency calls"), ofTenant("emergency")],
  emergency_address_unregistered: [t("Emergency address not registered"), ofTenant("numbers")],
  no_quorum: [t("No quorum"), cluster],
  survival_mode: [t("Survival mode"), cluster],
  no_node_ready: [t("No node accepts calls"), cluster],
  node_down: [t("Node down"), cluster],
  public_address_unreachable: [t("Public address unreachable"), cluster],
  calls_failing: [t("Calls failing"), trunkOrCluster],
  calls_silent: [t("Calls without audio"), trunkOrCluster],
  registrations_falling: [t("Registrations falling"), trunkOrCluster],
  node_disk: [t("Disk problem"), cluster],
  disk_low: [t("Low disk space"), cluster],
  audio_at_risk: [t("Audio at risk"), cluster],
  kernel_relay_failed: [t("RTP is not in the kernel"), cluster],
  node_overloaded: [t("Node overloaded"), cluster],
  certificate_expiring: [t("Certificate"), certificate],
  clock_skew: [t("Clock or cluster time wrong"), cluster],
  data_damaged: [t("Damaged data"), cluster],
  books_differ: [t("Ledger does not reconcile"), cluster],
  bank_differs: [t("Bank account differs from its statement"), () => "/bank-transfers?tab=accounts"],
  cluster_forked: [t("Cluster forked"), cluster],
  lost_node_served: [t("Lost node needs a salvage"), cluster],
  restored_copy: [t("Restored copy beside its original"), cluster],
  state_diverged: [t("Replicas differ"), cluster],
  apply_failed: [t("Raft log entry failed"), cluster],
  job_failing: [t("Background job failing"), cluster],
  calls_lost: [t("Calls lost"), cluster],
  takeover_silent: [t("No audio after a takeover"), cluster],
  audio_lost: [t("Recording or prompt lost"), cluster],
  message_lost: [t("Message not delivered"), cluster],
  money_at_risk: [t("Charges may be wrong"), cluster],
  internal_error: [t("Internal error"), cluster],
  trunk_down: [t("Trunk down"), trunk],
  trunk_unregistered: [t("Trunk not registered"), trunk],
  trunk_demoted: [t("Poor trunk quality"), trunk],
  trunk_test_failed: [t("Trunk test failed"), trunk],
  fraud_block: [t("Suspected toll fraud"), ofTenant()],
  password_misused: [t("SIP password probably stolen"), (alert) => `${ofTenant("registrations")(alert)}?tab=failed`],
  spend_limit: [t("Spend limit reached"), ofTenant()],
  spend_cap: [t("Spend cap reached"), () => "/settings?tab=caps"],
  low_balance: [t("Low balance"), ofTenant()],
  invoice_overdue: [t("Invoice overdue"), (alert) => `${ofTenant()(alert)}?tab=invoices`],
  port_action_required: [t("Port order needs action"), subjectIn("port-orders")],
  customer_change_failed: [t("Bulk change failed"), ({ subject }) => `/customer-changes/${subject}`],
  task_failing: [t("Task failing"), () => "/tasks"],
  integration_failing: [t("Integration failing"), integration],
  deliveries_skipped: [
    t("Deliveries skipped"),
    ({ tenant }) => `${tenant ? tenantPath(tenant) : ""}/skipped-deliveries`,
  ],
  feed_backlog: [t("CDR feed backlog"), () => "/settings?tab=feeds"],
  stir_certificate_expiring: ["STIR/SHAKEN certificate", () => "/stir-shaken"],
  backup_too_old: [t("Backup too old"), () => "/object-stores"],
  erasure_stalled: [t("Erasure stalled"), cluster],
  move_stuck: [t("Tenant move stuck"), cluster],
  share_nearly_full: [t("Share nearly full"), (alert) => `${ofTenant()(alert)}${alert.tenant ? "?tab=shares" : ""}`],
};

/** During an upgrade, a newer node can report a kind that this console does not know. */
const kindOf = ({ kind }: { kind: string }) => KINDS[kind as Alert["kind"]] ?? [humanize(kind), ofTenant()];

export const titleOf = (alert: { kind: string }) => kindOf(alert)[0];
export const causePath = (alert: Alert) => kindOf(alert)[1](alert);
export const keyOf = (alert: Alert) =>
  [alert.kind, alert.tenant, alert.subject, "resource" in alert && alert.resource].join("/");

export const SEVERITY_FILTER = {
  field: "severity",
  label: t("Severity"),
  options: [
    { value: "critical", label: t("Critical") },
    { value: "warning", label: t("Warning") },
  ],
};

export function Severity({ alert }: { alert: Pick<Alert, "severity"> }) {
  return (
    <StatusBadge tone={alert.severity === "critical" ? "bad" : "warning"}>
      {alert.severity === "critical" ? t("Critical") : t("Warning")}
    </StatusBadge>
  );
}

/** The most urgent alerts, and the number of all. */
export const useTopAlerts = () => useGet("/v1/alerts", { query: { q: "", limit: 3 } });
