//! Everything that a run observed externally: SIP and RTP at the phones, API responses, each node's cluster status, and
//! the final state. Invariants check only this history. Times are milliseconds on the runner's clock.

use crate::script::{Bounds, RouteBy};
use serde_json::Value;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use tandem_test_phones::monitor::{Call, Observations, Silence};

/// The observations of one run.
#[derive(Debug, Clone, Default)]
pub(crate) struct History {
    /// Thresholds for the invariants.
    pub(crate) bounds: Bounds,
    /// The RTP/RTCP port pairs of each node.
    pub(crate) rtp_pairs: u16,
    /// When all long calls were up.
    pub(crate) from_ms: u64,
    /// When the workload was stopped.
    pub(crate) until_ms: u64,
    /// The addresses of nodes 0 to 2.
    pub(crate) hosts: Vec<Ipv4Addr>,
    /// The faults that were injected.
    pub(crate) faults: Vec<FaultRecord>,
    pub(crate) recoveries: Vec<Recovery>,
    pub(crate) phones: Vec<PhoneGroup>,
    /// All registration attempts.
    pub(crate) registrations: Vec<Registration>,
    /// All API writes.
    pub(crate) writes: Vec<Write>,
    /// All top-ups and reads of the shop's balance.
    pub(crate) balance_ops: Vec<BalanceOp>,
    /// The cluster status as polled from each node.
    pub(crate) views: Vec<ClusterView>,
    /// The alerts as polled from each node, in time order.
    pub(crate) alerts: Vec<AlertList>,
    /// Events from all event streams, deduplicated.
    pub(crate) events: Vec<ObservedEvent>,
    /// Each node's memory use before the first fault.
    pub(crate) memory_before_kb: Vec<u64>,
    /// Each node's state at the end, when all nodes were up and idle.
    pub(crate) final_states: Vec<FinalNodeState>,
    /// The result of `cluster hash` at the end. `Err` holds its error output.
    pub(crate) hash: Option<Result<String, String>>,
    /// Errors of the run itself. Any such error fails the run.
    pub(crate) run_errors: Vec<String>,
}

/// One injected fault.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct FaultRecord {
    /// The label for the report.
    pub(crate) label: String,
    /// The affected nodes.
    pub(crate) nodes: Vec<usize>,
    /// When the fault was injected.
    pub(crate) from_ms: u64,
    /// When the fault was undone.
    pub(crate) until_ms: u64,
    /// The fault ended the node's process.
    pub(crate) kills_process: bool,
    /// The repair removes the node from the cluster, and joins a new one.
    pub(crate) replaces_node: bool,
}

/// The end of a split into two sides.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Recovery {
    /// The nodes of the side that was given up.
    pub(crate) shut_out: Vec<usize>,
    /// From the meeting of the sides until those nodes were wiped.
    pub(crate) during_ms: std::ops::Range<u64>,
    /// The output of the commands that an operator has run.
    pub(crate) report: String,
}

/// One group of test phones and their observations.
#[derive(Debug, Clone, Default)]
pub(crate) struct PhoneGroup {
    /// The label for the report.
    pub(crate) label: String,
    /// The phones' tenant.
    pub(crate) tenant: String,
    /// The group's calls last for the whole workload.
    pub(crate) has_long_calls: bool,
    /// How callers reach callees.
    pub(crate) by: RouteBy,
    /// The calls must be recorded.
    pub(crate) are_recorded: bool,
    /// The phones' observations.
    pub(crate) observed: Observations,
}

/// One registration attempt.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Registration {
    /// The extension.
    pub(crate) number: String,
    /// The user part of the Contact.
    pub(crate) contact: String,
    /// When a node answered 200.
    pub(crate) acknowledged_ms: Option<u64>,
}

/// One attempt to create an API token, with a unique idempotency key.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Write {
    /// The idempotency key.
    pub(crate) key: String,
    /// The token's id.
    pub(crate) token: String,
    /// When a node acknowledged the write.
    pub(crate) acknowledged_ms: Option<u64>,
    /// That node.
    pub(crate) node: usize,
    /// The response when the request was sent again after the acknowledgement.
    pub(crate) retry_response: Option<WriteResponse>,
}

/// A top-up or a linearizable read of the shop's balance.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct BalanceOp {
    /// When the request was first sent.
    pub(crate) requested_ms: u64,
    /// The top-up's unique reason. Empty for a read.
    pub(crate) reason: String,
    /// The response time and the balance in millionths. `None`: the outcome is unknown.
    pub(crate) response: Option<(u64, i64)>,
}

/// The response to a request with an idempotency key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WriteResponse {
    /// An earlier request with this key was already applied.
    Replayed,
    /// Any other response, by status code.
    Other(u16),
}

/// The cluster status according to one node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ClusterView {
    /// When the status was polled.
    pub(crate) at_ms: u64,
    /// The node that was polled.
    pub(crate) polled_node: usize,
    /// The Raft leader.
    pub(crate) leader: Option<String>,
    /// The highest Raft term.
    pub(crate) term: u64,
    /// Each member's name, state and number of calls.
    pub(crate) nodes: Vec<(String, String, u64)>,
}

/// Ends the name of an alert about something that has happened. A node lists it for a fixed time.
pub(crate) const INCIDENT_MARK: &str = " (incident)";

/// The alerts that are up according to one node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct AlertList {
    /// When the node answered.
    pub(crate) at_ms: u64,
    /// Each alert's kind and subject.
    pub(crate) alerts: Vec<String>,
}

/// An event from an event stream.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ObservedEvent {
    /// When the event was first received.
    pub(crate) at_ms: u64,
    /// The event type, such as `call.moved`.
    pub(crate) name: String,
    /// The whole event.
    pub(crate) body: Value,
}

/// A node's state at the end of the run.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct FinalNodeState {
    /// The node's name.
    pub(crate) name: String,
    /// A witness has no call and RTP metrics.
    pub(crate) is_witness: bool,
    /// Extension and Contact of each registration.
    pub(crate) registrations: Vec<Value>,
    /// The ids of all tokens.
    pub(crate) tokens: Vec<String>,
    /// The actions in the audit log.
    pub(crate) audit: Vec<String>,
    /// All CDRs.
    pub(crate) cdrs: Vec<Value>,
    /// All recordings.
    pub(crate) recordings: Vec<Value>,
    /// All entries of the shop's ledger, newest first.
    pub(crate) ledger: Vec<Value>,
    /// The shop's account.
    pub(crate) account: Value,
    /// All active calls.
    pub(crate) calls: Vec<Value>,
    /// Metric values by name with labels.
    pub(crate) metrics: BTreeMap<String, f64>,
    /// The worker's resident memory.
    pub(crate) memory_kb: u64,
}

impl PhoneGroup {
    /// The part of a silence in which the phones were sending. A virtual machine can stall as a whole for 100 ms.
    pub(crate) fn unexcused_ms(&self, silence: &Silence) -> u64 {
        let overlaps =
            self.observed.stalls.iter().map(|stall| {
                stall.end.min(silence.until_ms).saturating_sub(stall.start.max(silence.from_ms))
            });
        silence.length_ms().saturating_sub(overlaps.sum())
    }
}

impl History {
    /// The phone groups with long calls.
    pub(crate) fn long_call_groups(&self) -> impl Iterator<Item = &PhoneGroup> {
        self.phones.iter().filter(|phones| phones.has_long_calls)
    }

    /// All calls, with their tenant.
    pub(crate) fn calls(&self) -> impl Iterator<Item = (&str, &Call)> {
        self.phones
            .iter()
            .flat_map(|phones| phones.observed.calls.iter().map(|call| (phones.tenant.as_str(), call)))
    }

    /// The index of the node with this address.
    pub(crate) fn node_at(&self, host: Ipv4Addr) -> Option<usize> {
        self.hosts.iter().position(|one| *one == host)
    }

    /// The intervals between a node's `node.down` and `node.up` events. An open interval ends at `u64::MAX`.
    pub(crate) fn down_intervals(&self, index: usize) -> Vec<(u64, u64)> {
        let mut spans = Vec::new();
        let mut since = None;
        for event in self.events.iter().filter(|event| event.is_of_node(index)) {
            match event.name.as_str() {
                "node.down" => since = since.or(Some(event.at_ms)),
                "node.up" => spans.extend(since.take().map(|from| (from, event.at_ms))),
                _ => {}
            }
        }
        spans.extend(since.map(|from| (from, u64::MAX)));
        spans
    }

    /// A phone's longest audio gap between the start of the workload and its hangup.
    pub(crate) fn longest_silence(&self, phones: &PhoneGroup, call: &Call, caller: bool) -> Option<Silence> {
        let end = call.hung_up_ms.unwrap_or(u64::MAX);
        let silences = phones.observed.silences.iter().filter(|silence| {
            silence.pair == call.pair
                && silence.caller == caller
                && silence.until_ms >= self.from_ms
                && silence.from_ms <= end
        });
        silences.max_by_key(|silence| phones.unexcused_ms(silence)).copied()
    }

    /// Lists the observers that recorded nothing. Invariants that depend on them would hold vacuously.
    pub(crate) fn missing_observations(&self) -> Vec<String> {
        let seen = [
            (self.views.is_empty(), "no node ever returned a cluster status"),
            (self.alerts.is_empty(), "no node ever returned its alerts"),
            (self.events.is_empty(), "no event was ever received"),
        ];
        seen.into_iter().filter(|(is_unseen, _)| *is_unseen).map(|(_, what)| what.to_owned()).collect()
    }

    /// Formats a time as seconds after all long calls were up.
    pub(crate) fn format_time(&self, ms: u64) -> String {
        let from = i64::try_from(self.from_ms).unwrap_or(0);
        let at = i64::try_from(ms).unwrap_or(i64::MAX).saturating_sub(from);
        format!("{}{}.{:03} s", if at < 0 { "-" } else { "" }, at.abs() / 1000, at.abs() % 1000)
    }
}

impl ObservedEvent {
    fn is_of_node(&self, index: usize) -> bool {
        self.body.get("node").and_then(Value::as_str).and_then(node_of) == Some(index)
    }
}

/// The index of the node with this name. A replacement node's name starts with the name of the node it replaced.
pub(crate) fn node_of(name: &str) -> Option<usize> {
    (0..3).find(|index| name.starts_with(&format!("n{}", index + 1)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_run_without_cluster_views_or_events_reports_missing_observations() {
        let mut history = fixture::history();
        assert_eq!(history.missing_observations(), [""; 0]);
        history.views.clear();
        assert_eq!(history.missing_observations(), ["no node ever returned a cluster status"]);
        history.events.clear();
        assert_eq!(history.missing_observations().len(), 2);
    }

    #[test]
    fn a_replacement_node_has_the_index_of_the_node_it_replaced() {
        assert_eq!(["n1", "n3", "n2bb", "x"].map(node_of), [Some(0), Some(2), Some(1), None]);
    }
}
