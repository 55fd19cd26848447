//! The alerts that follow from the cluster's status: quorum, members and clocks.

use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::nodes::clock::span;
use tandem_state::{Role, State};

use crate::diagnostics::status::{MemberState, NodeStatus, Status, StorageState};

/// A clock or cluster time that is further off raises an alert.
const SKEW_MAX_MS: u64 = 3_000;
/// Beyond this, carriers reject the time in a STIR/SHAKEN signature.
const CRITICAL_SKEW_MS: u64 = 60_000;

pub(super) fn of_members(view: &State, status: &Status, own_name: &str) -> Vec<Alert> {
    let is_ready = |node: &NodeStatus| node.role == Role::Full && node.state == MemberState::Up;
    // A node that is still fetching the state knows nothing of the cluster's health, or of its time.
    let is_joining =
        status.nodes.iter().any(|node| node.name == own_name && node.state == MemberState::Joining);
    let mut alerts = Vec::new();
    if !status.quorum {
        // The other nodes can have a quorum without this one.
        let survives = status.nodes.iter().any(|node| node.name == own_name && node.survival);
        let calls = if survives { "" } else { ", and new calls except emergency calls" };
        let message = format!("Node {own_name} reaches no quorum. It refuses changes{calls}.");
        alerts.extend((!is_joining).then(|| Alert::critical(AlertKind::NoQuorum, "cluster", message)));
    } else if !status.nodes.iter().any(is_ready) {
        let message = "Every full node is down or draining, so no node accepts calls or registrations.";
        alerts.push(Alert::critical(AlertKind::NoNodeReady, "cluster", message));
    }
    alerts.extend(status.nodes.iter().flat_map(|node| of_node(view, node)).flatten());
    if let Some(diverged) = stands_alone(status, own_name) {
        // Their advice is to replace nodes that may be taking calls and payments.
        alerts.retain(|alert| alert.kind != AlertKind::NodeDown);
        alerts.push(diverged);
    }
    // Without a quorum this node's lease ends too, but it runs.
    alerts.retain(|alert| status.quorum || alert.kind != AlertKind::NodeDown || alert.subject != own_name);
    // Without a quorum, a restarted node's cluster time lacks the downtime.
    if status.quorum && !is_joining {
        let clocks = status.nodes.iter().filter_map(|node| Some((node.name.as_str(), node.clock_ahead_ms?)));
        alerts.extend(of_clocks(clocks.collect()));
        alerts.extend(unconfirmed_downtime(view));
    }
    alerts
}

/// Whether the nodes that this one refuses are enough for a quorum of their own.
fn stands_alone(status: &Status, own_name: &str) -> Option<Alert> {
    let refused = status
        .nodes
        .iter()
        .filter(|node| node.refused.is_some() && node.state == MemberState::Down && node.name != own_name);
    let refused: Vec<&str> = refused.map(|node| node.name.as_str()).collect();
    let message = format!(
        "Node {own_name} has the newest changes, and refuses {}, whose disks are older copies. They may have formed \
         a quorum, and be taking calls and payments. Keep every data directory.",
        refused.join(" and ")
    );
    (!status.quorum && refused.len() > status.nodes.len() / 2)
        .then(|| Alert::critical(AlertKind::StateDiverged, own_name, message))
}

fn of_node(view: &State, node: &NodeStatus) -> [Option<Alert>; 4] {
    let name = &node.name;
    let down = (node.state == MemberState::Down).then(|| {
        // A new node's first fetch can fill a slow link.
        if node.non_voting && node.refused.is_none() && !view.nodes.records().contains_key(&node.id) {
            let message = format!("Node {name} has yet to join, and does not answer.");
            return Alert::warning(AlertKind::JobFailing, &format!("join of {name}"), message);
        }
        let since = view.nodes.leases().get(&node.id).map(|lease| lease.renewed);
        let why =
            node.refused.as_ref().map(|why| format!(" The cluster refuses it: {why}")).unwrap_or_default();
        Alert { since, ..Alert::critical(AlertKind::NodeDown, name, format!("Node {name} is down.{why}")) }
    });
    let slow = (node.storage == StorageState::Slow).then_some("it is slow, and its flushes delay commits");
    let disk = node.storage_error.as_deref().or(slow).map(|error| {
        Alert::warning(AlertKind::NodeDisk, name, format!("Node {name} has a disk problem: {error}"))
    });
    let audio = node.audio_alarm.as_ref().map(|cause| {
        Alert::warning(
            AlertKind::AudioAtRisk,
            name,
            format!("Calls on node {name} may have choppy audio: {cause}."),
        )
    });
    let overload = node.overload.as_ref().map(|refused| {
        Alert::critical(AlertKind::NodeOverloaded, name, format!("Node {name} is overloaded ({refused})."))
    });
    [down, disk, audio, overload]
}

/// `clocks` has how far each node's clock is ahead of cluster time. While one clock agrees with cluster time, the others
/// are the odd ones, even if they are the majority.
fn of_clocks(mut clocks: Vec<(&str, i64)>) -> Vec<Alert> {
    clocks.sort_by_key(|(_, ahead_ms)| *ahead_ms);
    let is_confirmed = clocks.iter().any(|(_, ahead_ms)| ahead_ms.unsigned_abs() <= SKEW_MAX_MS);
    let median_ms = clocks.get(clocks.len() / 2).map_or(0, |(_, ahead_ms)| *ahead_ms);
    let reference_ms = if is_confirmed { 0 } else { median_ms };
    let off = |ms: i64| format!("{} {}", span(ms.unsigned_abs()), if ms > 0 { "ahead of" } else { "behind" });
    let odd = clocks.iter().filter(|(_, ahead_ms)| ahead_ms.abs_diff(reference_ms) > SKEW_MAX_MS);
    let odd = odd.map(|(name, ahead_ms)| {
        let message = format!("The clock of node {name} is {} cluster time.", off(*ahead_ms));
        Alert::warning(AlertKind::ClockSkew, name, message)
    });
    let all = (reference_ms != 0).then(|| {
        let message = format!(
            "The nodes' clocks are {} cluster time. Correct the clocks, or if they are right, run `tandem cluster time \
             --set`.",
            off(reference_ms)
        );
        let is_far = reference_ms.unsigned_abs() > CRITICAL_SKEW_MS;
        Alert::warning(AlertKind::ClockSkew, "cluster", message).critical_if(is_far)
    });
    odd.chain(all).collect()
}

/// Without a quorum, only the time of the last log entry can show that a clock is wrong.
pub(super) fn clock_before_log(name: &str, logged_ms: u64, wall_ms: u64) -> Option<Alert> {
    let behind_ms = Some(logged_ms.saturating_sub(wall_ms)).filter(|ms| *ms > CRITICAL_SKEW_MS)?;
    let message =
        format!("The clock of node {name} is {} before its last log entry. Correct it.", span(behind_ms));
    Some(Alert::critical(AlertKind::ClockSkew, name, message))
}

fn unconfirmed_downtime(view: &State) -> Option<Alert> {
    let skipped_ms = Some(view.clock.unconfirmed_ms()).filter(|ms| *ms > 0)?;
    let message = format!(
        "Cluster time has skipped a downtime of {}. Invoices and retention are late by that time. If the clocks are \
         right, run `tandem cluster time --set`.",
        span(skipped_ms)
    );
    Some(Alert::warning(AlertKind::ClockSkew, "cluster", message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_alert_names_the_clocks_that_differ_from_cluster_time_or_else_the_cluster() {
        let named = |ahead_ms: [i64; 3]| {
            let clocks = ["n1", "n2", "w1"].into_iter().zip(ahead_ms).collect();
            of_clocks(clocks).into_iter().map(|alert| alert.subject).collect::<Vec<_>>()
        };
        assert_eq!(named([0, 900, -900]), [""; 0]);
        assert_eq!(named([0, -600_000, 20]), ["n2"]);
        assert_eq!(named([600_000, 600_000, 20]), ["n1", "n2"]);
        assert_eq!(named([600_000; 3]), ["cluster"]);
        assert_eq!(named([600_000, 600_000, 9_000]), ["w1", "cluster"]);
    }

    #[test]
    fn a_clock_that_is_before_the_last_log_entry_is_wrong() {
        let kinds = [0, 999_000, 5_000_000]
            .map(|wall_ms| clock_before_log("n1", 1_000_000, wall_ms).map(|one| one.kind));
        assert_eq!(kinds, [Some(AlertKind::ClockSkew), None, None]);
    }
}
