//! A fall in registrations: extensions whose phones were lost without unregistering, and have not come back.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::{ClusterTime, Event, EventKind, NodeId, State, TenantId, Transport, UnbindReason};

use super::{age_ms, most_frequent};

/// A phone whose node has failed registers again within the first time. After the second, a loss is forgotten.
const COUNTED_MS: std::ops::Range<u64> = 45_000..1_800_000;

/// The last loss of each extension.
#[derive(Default)]
pub(super) struct Losses(BTreeMap<(TenantId, String), Loss>);

#[derive(Debug, Clone, Copy)]
struct Loss {
    at: ClusterTime,
    node: NodeId,
    cause: LossCause,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LossCause {
    Closed,
    Expired,
    NodeRemoved,
}

impl Losses {
    pub(super) fn follow(&mut self, event: &Event) {
        match &event.kind {
            EventKind::RegistrationAdded(binding) | EventKind::RegistrationChanged(binding)
                if !self.0.is_empty() =>
            {
                self.0.remove(&(binding.spec.tenant, binding.spec.number.clone()));
            }
            // Browsers leave without unregistering every evening.
            EventKind::RegistrationRemoved(
                binding,
                reason @ (UnbindReason::Expired | UnbindReason::ConnectionLost),
            ) if !matches!(binding.spec.flow.transport, Transport::Ws | Transport::Wss) => {
                let spec = &binding.spec;
                let cause =
                    if *reason == UnbindReason::Expired { LossCause::Expired } else { LossCause::Closed };
                self.0.insert(
                    (spec.tenant, spec.number.clone()),
                    Loss { at: event.at, node: spec.flow.node, cause },
                );
            }
            EventKind::NodeRemoved(node) => self.blame_removal(*node),
            _ => {}
        }
    }

    fn blame_removal(&mut self, node: NodeId) {
        self.0
            .values_mut()
            .filter(|loss| loss.node == node)
            .for_each(|loss| loss.cause = LossCause::NodeRemoved);
    }

    /// One alert for the cluster, or else one for each node that has lost its phones.
    pub(super) fn alerts(&mut self, state: &State, now: ClusterTime) -> Vec<Alert> {
        self.0.retain(|_, loss| age_ms(now, loss.at) < COUNTED_MS.end);
        let is_lost = |((tenant, number), loss): &(&(TenantId, String), &Loss)| {
            (loss.cause == LossCause::NodeRemoved || COUNTED_MS.contains(&age_ms(now, loss.at)))
                && state.registrations.bindings_of(*tenant, number).next().is_none()
        };
        let lost: Vec<(TenantId, Loss)> =
            self.0.iter().filter(is_lost).map(|((tenant, _), loss)| (*tenant, *loss)).collect();
        if is_fall(state, &lost, state.registrations.bindings().len()) {
            return vec![alert(state, "cluster", &lost)];
        }
        let of_node = |node: NodeId| {
            let own: Vec<_> = lost.iter().copied().filter(|(_, loss)| loss.node == node).collect();
            let left =
                usize::try_from(state.registrations.bindings_at(&state.nodes, node)).unwrap_or(usize::MAX);
            is_fall(state, &own, left).then(|| alert(state, &state.nodes.node_name(node), &own))
        };
        lost.iter()
            .map(|(_, loss)| loss.node)
            .collect::<BTreeSet<_>>()
            .into_iter()
            .filter_map(of_node)
            .collect()
    }
}

/// One tenant's office can lose its power, so the tenant with most losses is left out, unless its node was removed.
fn is_fall(state: &State, lost: &[(TenantId, Loss)], left: usize) -> bool {
    let has_one_tenant = state.index().by_name.len() == 1;
    let worst = most_frequent(lost.iter().map(|(tenant, _)| *tenant)).filter(|_| !has_one_tenant);
    let count = lost
        .iter()
        .filter(|(tenant, loss)| Some(*tenant) != worst || loss.cause == LossCause::NodeRemoved)
        .count();
    state.alert_log.threshold(AlertKind::RegistrationsFalling).is_reached(count, count + left)
}

fn alert(state: &State, subject: &str, lost: &[(TenantId, Loss)]) -> Alert {
    let node = most_frequent(lost.iter().map(|(_, loss)| loss.node)).map(|node| state.nodes.node_name(node));
    let cause = match most_frequent(lost.iter().map(|(_, loss)| loss.cause)) {
        Some(LossCause::Expired) => "their registrations have expired",
        Some(LossCause::NodeRemoved) => "that node was removed",
        Some(LossCause::Closed) | None => "their connections have closed",
    };
    let (count, node) = (lost.len(), node.unwrap_or_default());
    let message = format!(
        "{count} extensions have lost their phones within 30 minutes. Most were at node {node}, and {cause}."
    );
    Alert::critical(AlertKind::RegistrationsFalling, subject, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// These many extensions of each tenant have expired at the time 0.
    fn losses(by_tenant: &[u32]) -> Losses {
        let loss = Loss { at: ClusterTime(0), node: NodeId(1), cause: LossCause::Expired };
        let of_tenant = |(tenant, count): (u32, &u32)| {
            (0..*count).map(move |number| ((TenantId(tenant), number.to_string()), loss))
        };
        Losses((1..).zip(by_tenant).flat_map(of_tenant).collect())
    }

    fn kinds(losses: &mut Losses, at_s: u64) -> Vec<AlertKind> {
        losses
            .alerts(&State::default(), ClusterTime(at_s * 1_000))
            .into_iter()
            .map(|alert| alert.kind)
            .collect()
    }

    fn assert_raised(losses: &mut Losses, at_s: u64, kind: AlertKind) {
        assert_eq!(kinds(losses, at_s), [kind]);
    }

    fn assert_cleared(losses: &mut Losses, at_s: u64, kind: AlertKind) {
        assert!(!kinds(losses, at_s).contains(&kind));
    }

    #[test]
    fn a_fall_counts_once_the_phones_had_time_to_return() {
        let mut losses = losses(&[20, 6, 6]);
        assert_eq!(kinds(&mut losses, 30), []);
        assert_raised(&mut losses, 50, AlertKind::RegistrationsFalling);
        assert_cleared(&mut losses, 1_800, AlertKind::RegistrationsFalling);
    }

    #[test]
    fn the_phones_of_a_removed_node_count_even_if_one_tenant_has_them_all() {
        let mut losses = losses(&[30]);
        losses.blame_removal(NodeId(2));
        assert_eq!(kinds(&mut losses, 50), []);
        losses.blame_removal(NodeId(1));
        assert_raised(&mut losses, 1, AlertKind::RegistrationsFalling);
    }

    #[test]
    fn one_office_without_power_or_a_small_share_is_no_fall() {
        assert_eq!(kinds(&mut losses(&[500, 3]), 50), []);
        let lost: Vec<_> =
            losses(&[20, 20]).0.into_iter().map(|((tenant, _), loss)| (tenant, loss)).collect();
        assert!(is_fall(&State::default(), &lost, 60) && !is_fall(&State::default(), &lost, 61));
    }
}
