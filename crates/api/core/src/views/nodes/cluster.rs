//! JSON types for cluster status, `doctor` findings, state hashes, join tokens and salvage results.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_cluster::{Finding, HashReport, NodeStatus, Status};
use tandem_state::{NodeId, State};
use utoipa::ToSchema;

use crate::views::variant_name;

/// The drain state of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DrainView {
    /// Node. The node's name. Example: `"n2"`.
    pub node: String,
    /// Draining. The node accepts no new calls or registrations, and moves its calls to other nodes.
    pub draining: bool,
    /// Trunks at risk. The trunks whose last test has shown that a call does not survive a move to another node.
    /// Example: `["carrier-a"]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub trunks_at_risk: Vec<String>,
}

/// The cluster's new certificate authority (CA).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterCaView {
    /// Fingerprint. The SHA-256 of the CA's certificate, in hexadecimal.
    /// Example: `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    pub fingerprint: String,
}

/// The new cluster key after a rotation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterKeyView {
    /// Key ID. Identifies the key without revealing it. Example: `"3a4b49c8a7d6e5f4"`.
    pub key_id: String,
}

/// The cluster's status, as seen by the responding node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct StatusView {
    /// Cluster ID. The random ID that `tandem cluster init` generated. Example: `"c1d2e3a4b5f049c8a7d6e5f403122130"`.
    pub cluster_id: String,
    /// Generation. A counter that each `force-quorum` increases. Example: `1`.
    pub generation: u64,
    /// Fork ID. A random ID from `force-quorum`, which distinguishes clusters of the same generation. `null` if there
    /// is none. Example: `"a7d6e5f4"`.
    #[serde(default)]
    pub fork: Option<String>,
    /// Leader. The name of the Raft leader. `null` if no leader has a quorum. Example: `"n1"`.
    pub leader: Option<String>,
    /// Quorum. A majority of the voters responds.
    pub quorum: bool,
    /// Fault tolerance. The failures that the current membership survives without intervention.
    pub survives: FaultToleranceView,
    /// Copies of the history. The number of reachable nodes that have all CDRs, events and other records. Example: `3`.
    #[serde(default)]
    pub history_copies: Option<u64>,
    /// Nodes. All members, ordered by name.
    pub nodes: Vec<MemberView>,
    /// Alerts. The first 20 alerts on which an operator has to act. `/v1/alerts` lists all.
    #[serde(default)]
    pub alerts: Vec<StatusAlertView>,
    /// Recovery. The consequences of forced quorums and restores. `null` from a node of release 1.0.
    #[serde(default)]
    pub recovery: Option<super::recovery::RecoveryView>,
}

/// An alert in the cluster's status.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatusAlertView {
    /// Kind. The condition. Example: `"disk_low"`.
    pub kind: String,
    /// Severity. How urgent the alert is. Example: `"critical"`.
    pub severity: crate::views::AlertSeverity,
    /// Message. The condition and its effect, in words. Example: `"Node n2 is down."`.
    pub message: String,
    /// Runbook. The argument of `tandem runbook`. Example: `"disk-full"`.
    pub runbook: String,
}

const STATUS_ALERTS_MAX: usize = 20;

/// The results of a node's health checks of itself and its peers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = CheckupView)]
pub struct DoctorView {
    /// Node. The node that ran the checks. Example: `"n1"`.
    pub node: String,
    /// Findings. The result of each check.
    pub findings: Vec<FindingView>,
    /// Other nodes. The other members, whose checks you can request at their own API URLs.
    pub others: Vec<PeerView>,
}

/// The result of one health check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FindingView {
    /// Check. The name of the check, such as `clock`, `disk flush` or `quorum`. Example: `"clock"`.
    pub check: String,
    /// Level. `ok`, `warning` or `failure`. Example: `"ok"`.
    pub level: String,
    /// Result. A description of what the check found.
    /// Example: `"this node accepts calls"`.
    pub what: String,
    /// Remedy. The recommended action. Empty if none is needed. Example: `""`.
    pub todo: String,
}

/// Another member of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = OtherView)]
pub struct PeerView {
    /// Name. The node's name. Example: `"n2"`.
    pub name: String,
    /// API URL. The base URL of the node's API. Example: `"https://n2.example.com:8080"`.
    pub api: String,
}

impl DoctorView {
    pub fn of(view: &State, node: NodeId, findings: Vec<Finding>) -> DoctorView {
        let name = |id: NodeId| view.nodes.node_name(id);
        let others = view.nodes.records().values().filter(|record| record.id != node);
        DoctorView {
            node: name(node),
            findings: findings.into_iter().map(FindingView::from).collect(),
            others: others.map(|one| PeerView { name: one.name.clone(), api: one.api_url.clone() }).collect(),
        }
    }
}

impl From<Finding> for FindingView {
    fn from(finding: Finding) -> FindingView {
        let Finding { check, level, what, todo } = finding;
        FindingView { check, level: variant_name(level), what, todo }
    }
}

/// The failures that the current membership survives without intervention.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = SurvivesView)]
pub struct FaultToleranceView {
    /// Any one node. The cluster keeps its quorum if any one voter fails.
    pub any_one_node: bool,
    /// Sites. For each site, whether the cluster keeps its quorum if that whole site fails.
    /// Example: `{"london":true,"leeds":true}`.
    pub site: BTreeMap<String, bool>,
}

/// A member of the cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct MemberView {
    /// Name. The node's name. Example: `"n1"`.
    pub name: String,
    /// Node ID. The node's permanent ID, which is also its Raft ID. Example: `"49c8a7d6e5f40312"`.
    pub id: String,
    /// Site. The data centre that the node is in. Example: `"london"`.
    pub site: String,
    /// Role. `full` handles calls, and `witness` only replicates and votes. Example: `"full"`.
    pub role: String,
    /// Non-voting. The node does not count towards the quorum: it was invited as non-voting, or is still joining.
    #[serde(default)]
    pub non_voting: bool,
    /// State. `joining`, `up`, `draining` or `down`. Example: `"up"`.
    pub state: String,
    /// Raft role. `leader`, `follower`, `candidate`, `learner` or `unreachable`. Example: `"follower"`.
    pub raft: String,
    /// Raft term. The node's current term. Example: `3`.
    pub term: u64,
    /// Last log position. The position of the last entry in the node's Raft log. Example: `12045`.
    pub last_log: u64,
    /// Applied position. The last Raft log position that the node has applied. Example: `12045`.
    pub applied: u64,
    /// Epoch. A counter of the node's leases. Example: `2`.
    pub epoch: u64,
    /// Lease remaining. The time left on the node's lease, in milliseconds. 0 if it has none. Example: `1500`.
    pub lease_ms: u64,
    /// Calls. The number of active calls that the node owns. Example: `42`.
    pub calls: u64,
    /// Registrations. The number of registrations whose connection or UDP flow the node holds. Example: `310`.
    pub registrations: u64,
    /// Disk state. `ok`, `slow`, `full` or `failing`, or `unknown` if the node is unreachable. Example: `"ok"`.
    #[serde(default)]
    pub storage: String,
    /// Disk error. A description of the disk problem, if there is one.
    /// Example: `"No space left on device"`.
    #[serde(default)]
    pub storage_error: Option<String>,
    /// Audio alarm. Why the audio of the node's calls is at risk: late timers or CPU steal. Normally `null`.
    /// Example: `"7 % of the media timers were late by 20 ms or more"`.
    #[serde(default)]
    pub audio_alarm: Option<String>,
    /// Survival mode. The node has no quorum, and connects calls by itself. Example: `false`.
    #[serde(default)]
    pub survival: bool,
    /// Join progress. How far the node has caught up. `null` unless it is joining.
    #[serde(default)]
    pub joining: Option<JoiningView>,
    /// Refusal reason. Why the cluster refuses the node, as the node itself reports it. Normally `null`.
    /// Example: `"its certificate has expired"`.
    #[serde(default)]
    pub refused: Option<String>,
    /// Drain reason. The text that the operator gave when draining the node, or empty.
    /// Example: `"kernel update"`.
    #[serde(default)]
    pub drain_reason: String,
    /// Service addresses. The floating SIP addresses that the node holds: its own, and those of failed nodes in its
    /// site. Example: `["192.0.2.21"]`.
    #[serde(default)]
    pub addresses: Vec<String>,
    /// Index rebuild progress. The percentage done while the node rebuilds its archive index, and otherwise `null`.
    /// Meanwhile, its requests for CDRs, events and audit records get 503. Example: `40`.
    #[serde(default)]
    pub index_rebuild_percent: Option<u8>,
    /// Missing records. The records of the history that the node has yet to fetch from its peers. Meanwhile it takes
    /// calls, and requests that need those records get 503. Example: `0`.
    #[serde(default)]
    pub missing_records: u64,
    /// Version. The Tandem release that the node runs. Example: `"1.0.0"`.
    pub version: String,
    /// Round-trip time. Measured from the responding node, in milliseconds. `null` if the node is unreachable.
    /// Example: `0.8`.
    pub rtt_ms: Option<f64>,
}

/// The progress of a joining node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoiningView {
    /// Step. The data that the node is fetching: first `state`, then `archive`, then `log`. Example: `"archive"`.
    pub step: String,
    /// Progress. The percentage of this step that is done. Example: `60`.
    pub percent: u8,
}

/// Every node's state hash at one Raft log position.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HashView {
    /// Position. The Raft log position at which the hashes were computed. Example: `12045`.
    pub position: u64,
    /// Replicas agree. Every member was reached, and all hashes are equal.
    pub equal: bool,
    /// Nodes. Each member's hash, ordered by name.
    pub nodes: Vec<NodeHashView>,
}

/// One node's state hash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeHashView {
    /// Name. The node's name. Example: `"n1"`.
    pub name: String,
    /// Node ID. The node's permanent ID. Example: `"49c8a7d6e5f40312"`.
    pub id: String,
    /// Hash. The SHA-256 hash of the state and the archive. `null` if it is unavailable.
    /// Example: `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    pub hash: Option<String>,
    /// Error. Why the hash is unavailable, and otherwise `null`. Example: `"timed out"`.
    pub error: Option<String>,
}

/// A join token, which lets one node join the cluster once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = InvitationView)]
pub struct JoinTokenView {
    /// Join token. The secret to pass to `tandem cluster join`. The example is a placeholder. Example: `"JOIN-TOKEN"`.
    pub token: String,
    /// Role. The new node's role: `full` or `witness`. Example: `"full"`.
    pub role: String,
    /// Validity. Seconds until the token expires. Example: `3600`.
    pub valid_s: u64,
}

impl From<Status> for StatusView {
    fn from(status: Status) -> StatusView {
        let alerts =
            status.alerts.into_iter().filter(|alert| alert.is_for_operators()).map(|alert| StatusAlertView {
                kind: alert.kind.name().to_owned(),
                severity: alert.severity,
                message: alert.message,
                runbook: alert.kind.declaration().runbook.to_owned(),
            });
        StatusView {
            recovery: Some(status.recovery.into()),
            cluster_id: status.cluster_id.to_string(),
            generation: status.generation,
            fork: status.fork,
            leader: status.leader,
            quorum: status.quorum,
            survives: FaultToleranceView {
                any_one_node: status.survives.any_one_node,
                site: status.survives.site,
            },
            history_copies: Some(status.history_copies),
            nodes: status.nodes.into_iter().map(MemberView::from).collect(),
            alerts: alerts.take(STATUS_ALERTS_MAX).collect(),
        }
    }
}

impl From<NodeStatus> for MemberView {
    fn from(node: NodeStatus) -> MemberView {
        MemberView {
            name: node.name,
            id: node.id.to_string(),
            site: node.site,
            role: variant_name(node.role),
            non_voting: node.non_voting,
            state: variant_name(node.state),
            raft: variant_name(node.raft),
            term: node.term,
            last_log: node.last_log,
            applied: node.applied,
            epoch: node.epoch,
            lease_ms: node.lease_ms,
            calls: node.calls,
            registrations: node.registrations,
            storage: variant_name(node.storage),
            storage_error: node.storage_error,
            audio_alarm: node.audio_alarm,
            survival: node.survival,
            joining: node.joining.map(|at| JoiningView { step: variant_name(at.step), percent: at.percent }),
            refused: node.refused,
            drain_reason: node.drain_reason,
            addresses: node.addresses.iter().map(ToString::to_string).collect(),
            index_rebuild_percent: node.index_rebuild_percent,
            missing_records: node.missing_records,
            version: node.version,
            rtt_ms: node.rtt_ms,
        }
    }
}

impl From<HashReport> for HashView {
    fn from(report: HashReport) -> HashView {
        let nodes = report.nodes.into_iter().map(|node| NodeHashView {
            name: node.name,
            id: node.id.to_string(),
            hash: node.hash,
            error: node.error,
        });
        HashView { position: report.position, equal: report.equal, nodes: nodes.collect() }
    }
}

/// The result of importing salvaged CDRs and payments.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
pub struct SalvageView {
    /// Imported. The number of CDRs that were added to the archive. Example: `12`.
    pub imported: u64,
    /// Already present. The number of CDRs that the archive already had, with the same content. Example: `244`.
    pub known: u64,
    /// Conflicting CDRs. The IDs of CDRs that differ from the archived ones, or whose call is still active. They were
    /// not imported; compare them manually. Example: `["5f0c1d2e3a4b49c8a7d6e5f403122130-1"]`.
    pub different: Vec<String>,
    /// CDRs without a tenant. The IDs of CDRs that were not imported because their tenant does not exist.
    /// Example: `["9b8a7c6d5e4f40318273645546372819-1"]`.
    pub of_no_tenant: Vec<String>,
    /// Payments booked. The number of payments that were added to the ledger. Example: `1`.
    #[serde(default)]
    pub payments_imported: u64,
    /// Payments already present. The number of payments, refunds and adjustments that the ledger already had.
    /// Example: `31`.
    #[serde(default)]
    pub payments_known: u64,
    /// Payments left to staff. The entries that the ledger lacks and that were not booked, each with the reason.
    /// Example: `["acme: -20.00 at 2026-03-02T09:00:00Z (goodwill): it is a refund or a correction"]`.
    #[serde(default)]
    pub payments_left: Vec<String>,
    /// Changes left to staff. The audit records that only the salvaged node has, newest first. No change is repeated,
    /// except the payments that are booked. Example: `["2026-03-02T09:00:00Z put extension acme/101"]`.
    #[serde(default)]
    pub changes_left: Vec<String>,
    /// Audio brought over. The number of recordings, voicemail messages and faxes that were added. Example: `3`.
    #[serde(default)]
    pub audio_imported: u64,
    /// Audio left to staff. Those that the cluster lacks and has refused, each with the reason. Example: `[]`.
    #[serde(default)]
    pub audio_left: Vec<String>,
    /// Lost files. The SHA-256 of up to 1,000 referenced files that no reachable node has. Example: `[]`.
    #[serde(default)]
    pub lost_files: Vec<String>,
}
