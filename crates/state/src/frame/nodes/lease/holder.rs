//! The holder's side of a lease: when a node renews its own lease, and until when the lease is valid.

use std::collections::BTreeMap;

use super::AUTHORITY_EARLY_MS;
use super::undertaking::{Beat, Renewal, Undertaking};
use crate::command::Command;
use crate::ids::{Incarnation, NodeEpoch, NodeId};
use crate::nodes::DiskProgress;
use crate::tables::State;

/// This node's lease, according to the replicated state that it has applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AppliedLease {
    /// This process has not been announced.
    Unknown,
    /// This process has been announced; its lease may or may not be active.
    Leased {
        /// The epoch of the active lease, or of the next one.
        epoch: NodeEpoch,
        is_active: bool,
        /// The attempt that last renewed the lease.
        attempt: u64,
    },
}

impl AppliedLease {
    /// Reads the lease of one incarnation of a node from the state.
    pub fn of(state: &State, node: NodeId, incarnation: Incarnation) -> AppliedLease {
        let record = state.nodes.records.get(&node).filter(|record| record.incarnation == incarnation);
        let Some(epoch) = record.map(|record| record.epoch) else { return AppliedLease::Unknown };
        let lease = state.nodes.leases.get(&node).copied().unwrap_or_default();
        AppliedLease::Leased { epoch, is_active: lease.is_active, attempt: lease.attempt }
    }
}

/// The validity of a node's own lease, by its local clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum LeaseValidity {
    /// The node has no lease.
    #[default]
    None,
    /// The node has a lease, valid until a deadline.
    Until {
        epoch: NodeEpoch,
        /// The end of the lease, without [`AUTHORITY_EARLY_MS`] deducted.
        until_ms: u64,
    },
}

impl LeaseValidity {
    /// Whether the node may act at `now_ms`. It stops [`AUTHORITY_EARLY_MS`] before the lease ends.
    pub fn is_valid(&self, now_ms: u64) -> bool {
        match self {
            LeaseValidity::None => false,
            LeaseValidity::Until { until_ms, .. } => now_ms.saturating_add(AUTHORITY_EARLY_MS) < *until_ms,
        }
    }

    /// The time from `now_ms` to the end of the lease, without [`AUTHORITY_EARLY_MS`] deducted.
    pub fn remaining_ms(&self, now_ms: u64) -> u64 {
        match self {
            LeaseValidity::None => 0,
            LeaseValidity::Until { until_ms, .. } => until_ms.saturating_sub(now_ms),
        }
    }
}

/// The limit on pending renewal attempts. The oldest is dropped first, and then cannot extend the lease.
const ATTEMPTS_MAX: usize = 64;
/// The delay before the next attempt, if one could not be sent.
const RETRY_MS: u64 = 50;

/// A renewal attempt that this node has sent but not applied.
#[derive(Debug, Clone, Copy)]
struct PendingRenewal {
    /// The time just before it was sent.
    at_ms: u64,
    /// The leader reported it as committed.
    committed: bool,
}

/// The machine that renews a node's own lease.
#[derive(Debug, Clone)]
pub struct LeaseHolder {
    lease_ms: u64,
    renew_ms: u64,
    applied_lease: AppliedLease,
    until_ms: Option<u64>,
    sent: BTreeMap<u64, PendingRenewal>,
    last_attempt: u64,
    due_ms: Option<u64>,
    has_left: bool,
    undertaking: Undertaking,
    renewed: u64,
    missed: u64,
}

impl LeaseHolder {
    /// Creates the holder of a process that has just started, and has no lease.
    pub fn new(lease_ms: u64, renew_ms: u64) -> LeaseHolder {
        LeaseHolder {
            lease_ms,
            renew_ms,
            applied_lease: AppliedLease::Unknown,
            until_ms: None,
            sent: BTreeMap::new(),
            last_attempt: 0,
            due_ms: None,
            has_left: false,
            undertaking: Undertaking::default(),
            renewed: 0,
            missed: 0,
        }
    }

    /// Updates the holder after this node has applied a log entry.
    pub fn applied(&mut self, now_ms: u64, applied_lease: AppliedLease) {
        let former = std::mem::replace(&mut self.applied_lease, applied_lease);
        let AppliedLease::Leased { epoch, is_active, attempt } = applied_lease else {
            (self.until_ms, self.due_ms) = (None, None);
            self.sent.clear();
            return;
        };
        if !matches!(former, AppliedLease::Leased { epoch: before, .. } if before == epoch) {
            // Any former lease has ended, and attempts sent under its epoch will be refused.
            self.until_ms = None;
            self.sent.clear();
            self.due_ms = Some(now_ms);
        }
        if !is_active {
            self.until_ms = None;
            return;
        }
        if let Some(sent) = self.sent.get(&attempt) {
            self.renewed += 1;
            self.until_ms = self.until_ms.max(Some(sent.at_ms.saturating_add(self.lease_ms)));
        }
        self.sent = self.sent.split_off(&attempt.saturating_add(1));
    }

    /// Notes that an attempt committed. The other nodes count the lease from it, so this node must apply it too.
    pub fn committed(&mut self, attempt: u64) {
        if let Some(sent) = self.sent.get_mut(&attempt) {
            sent.committed = true;
        }
    }

    /// Notes that an attempt did not reach a leader, and schedules an early retry.
    pub fn failed(&mut self, now_ms: u64, attempt: u64) {
        if attempt == self.last_attempt {
            self.retry_by(now_ms.saturating_add(RETRY_MS));
        }
    }

    /// Schedules an early retry after a leader change, because pending attempts may be lost with the former leader.
    pub fn leader_changed(&mut self, now_ms: u64) {
        let last_sent_ms = self.sent.last_key_value().map(|(_, sent)| sent.at_ms);
        if let Some(last_sent_ms) = last_sent_ms {
            self.retry_by(now_ms.max(last_sent_ms.saturating_add(RETRY_MS)));
        }
    }

    fn retry_by(&mut self, at_ms: u64) {
        self.due_ms = self.due_ms.map(|due_ms| due_ms.min(at_ms));
    }

    /// Gives up the lease at shutdown, and stops renewing. Returns the command that ends the lease, if it is active.
    pub fn leave(&mut self, node: NodeId, incarnation: Incarnation) -> Option<Command> {
        self.has_left = true;
        let AppliedLease::Leased { epoch, is_active: true, .. } = self.applied_lease else { return None };
        Some(Command::EndLease { node, epoch, incarnation })
    }

    /// The time at which to call [`LeaseHolder::handle_timeout`].
    pub fn poll_timeout(&self) -> Option<u64> {
        self.due_ms.filter(|_| !self.has_left)
    }

    /// Returns the renewal that is due, if any: a new attempt each time, counted from `now_ms`. The caller fills in the
    /// disk mark.
    pub fn handle_timeout(&mut self, now_ms: u64) -> Option<Command> {
        let AppliedLease::Leased { epoch, .. } = self.applied_lease else { return None };
        self.poll_timeout().filter(|due_ms| *due_ms <= now_ms)?;
        if self.is_stuck(now_ms) {
            self.due_ms = Some(now_ms.saturating_add(RETRY_MS));
            return None;
        }
        if self.sent.contains_key(&self.last_attempt) {
            self.missed += 1;
        }
        self.sent.retain(|_, sent| sent.at_ms.saturating_add(self.lease_ms) > now_ms);
        if self.sent.len() >= ATTEMPTS_MAX {
            self.sent.pop_first();
        }
        self.last_attempt += 1;
        self.sent.insert(self.last_attempt, PendingRenewal { at_ms: now_ms, committed: false });
        self.due_ms = Some(now_ms.saturating_add(self.renew_ms));
        let (attempt, lease_ms, mark) = (self.last_attempt, self.lease_ms, DiskProgress::default());
        Some(Command::Renew { node_epoch: epoch, attempt, lease_ms, mark })
    }

    /// Whether a committed attempt is still unapplied a whole lease after it was sent. Such a node cannot obtain a
    /// valid lease, so it must stop renewing and let the others expire it.
    fn is_stuck(&self, now_ms: u64) -> bool {
        self.sent.values().any(|sent| sent.committed && sent.at_ms.saturating_add(self.lease_ms) <= now_ms)
    }

    fn renewal(&self) -> Renewal {
        let attempt = if let AppliedLease::Leased { attempt, .. } = self.applied_lease { attempt } else { 0 };
        Renewal { attempt, sent_ms: self.until_ms.unwrap_or(0).saturating_sub(self.lease_ms) }
    }

    /// Returns the next beat of fast detection, which counts from `now_ms`. `wanted` are the observers that the node
    /// should have, if any.
    pub fn beat(
        &mut self,
        now_ms: u64,
        incarnation: Incarnation,
        wanted: Option<[NodeId; 2]>,
    ) -> Option<Beat> {
        let (renewal, next) = (self.renewal(), self.last_attempt + 1);
        let is_kept = self.undertaking.extend(now_ms, wanted, renewal, next);
        // The first renewal beyond the undertaking frees the holder from it.
        if !is_kept
            && let Some(last) = self.undertaking.binds_until(renewal.attempt).filter(|last| *last >= next)
        {
            self.last_attempt = last;
            self.retry_by(now_ms);
        }
        self.undertaking.beat(incarnation)
    }

    /// Notes an observer's answer to the beat that was sent at `sent_ms`.
    pub fn promised(&mut self, now_ms: u64, observer: NodeId, sent_ms: u64) {
        let ends_gap = self.undertaking.promised(now_ms, observer, sent_ms);
        if ends_gap && self.undertaking.binds_until(self.renewal().attempt).is_some() {
            self.retry_by(now_ms);
        }
    }

    pub fn validity(&self) -> LeaseValidity {
        match (self.applied_lease, self.until_ms) {
            _ if self.has_left => LeaseValidity::None,
            (AppliedLease::Leased { epoch, .. }, Some(until_ms)) => LeaseValidity::Until {
                epoch,
                until_ms: until_ms.min(self.undertaking.limit_ms(self.renewal())),
            },
            (AppliedLease::Leased { .. }, None) | (AppliedLease::Unknown, _) => LeaseValidity::None,
        }
    }

    /// The numbers of applied renewals, and of attempts that were still unapplied when the next was due.
    pub fn counts(&self) -> (u64, u64) {
        (self.renewed, self.missed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn leased(epoch: u64, is_active: bool, attempt: u64) -> AppliedLease {
        AppliedLease::Leased { epoch: NodeEpoch(epoch), is_active, attempt }
    }

    fn renew(epoch: u64, attempt: u64) -> Option<Command> {
        Some(Command::Renew {
            node_epoch: NodeEpoch(epoch),
            attempt,
            lease_ms: 1_800,
            mark: DiskProgress::default(),
        })
    }

    fn until(epoch: u64, until_ms: u64) -> LeaseValidity {
        LeaseValidity::Until { epoch: NodeEpoch(epoch), until_ms }
    }

    /// A holder with a lease of epoch 1, from an attempt sent at 1,000.
    fn holding() -> LeaseHolder {
        let mut holder = LeaseHolder::new(1_800, 400);
        holder.applied(1_000, leased(1, false, 0));
        assert_eq!(holder.handle_timeout(1_000), renew(1, 1));
        holder.applied(1_030, leased(1, true, 1));
        holder
    }

    #[test]
    fn an_unannounced_process_has_no_lease_and_does_not_renew() {
        let mut holder = LeaseHolder::new(1_800, 400);
        assert_eq!(holder.validity(), LeaseValidity::None);
        holder.applied(6, AppliedLease::Unknown);
        assert_eq!((holder.validity(), holder.poll_timeout()), (LeaseValidity::None, None));
    }

    #[test]
    fn a_lease_counts_from_before_its_attempt_was_sent_and_only_once_it_is_applied() {
        let mut holder = LeaseHolder::new(1_800, 400);
        holder.applied(1_000, leased(1, false, 0));
        assert_eq!(holder.handle_timeout(1_000), renew(1, 1));
        assert_eq!(holder.validity(), LeaseValidity::None);
        holder.applied(1_900, leased(1, true, 1));
        assert_eq!(holder.validity(), until(1, 2_800));
        assert!(holder.validity().is_valid(2_599) && !holder.validity().is_valid(2_600));
        assert_eq!(holder.validity().remaining_ms(2_600), 200);
    }

    #[test]
    fn each_renewal_is_a_new_attempt_even_while_others_are_pending() {
        let mut holder = holding();
        assert_eq!(holder.handle_timeout(1_399), None);
        assert_eq!(holder.handle_timeout(1_400), renew(1, 2));
        assert_eq!(holder.handle_timeout(1_800), renew(1, 3));
        holder.applied(1_900, leased(1, true, 2));
        assert_eq!((holder.validity(), holder.counts()), (until(1, 3_200), (2, 1)));
        holder.applied(1_901, leased(1, true, 3));
        assert_eq!((holder.validity(), holder.counts()), (until(1, 3_600), (3, 1)));
    }

    #[test]
    fn an_older_attempt_does_not_shorten_the_lease() {
        let mut holder = holding();
        holder.handle_timeout(1_400);
        holder.applied(1_450, leased(1, true, 2));
        holder.applied(1_460, leased(1, true, 1));
        assert_eq!(holder.validity(), until(1, 3_200));
    }

    #[test]
    fn an_attempt_that_commits_too_late_gives_no_valid_lease() {
        let mut holder = holding();
        holder.handle_timeout(1_400);
        holder.applied(3_300, leased(1, true, 2));
        assert!(!holder.validity().is_valid(3_300));
    }

    #[test]
    fn an_attempt_that_this_holder_did_not_send_gives_no_lease() {
        let mut holder = LeaseHolder::new(1_800, 400);
        holder.applied(1_000, leased(1, true, 0));
        holder.applied(1_010, leased(1, true, 7));
        assert_eq!(holder.validity(), LeaseValidity::None);
    }

    #[test]
    fn a_new_epoch_ends_the_lease_at_once_and_triggers_a_renewal() {
        let mut holder = holding();
        holder.handle_timeout(1_400);
        holder.applied(1_500, leased(2, false, 1));
        assert_eq!((holder.validity(), holder.poll_timeout()), (LeaseValidity::None, Some(1_500)));
        assert_eq!(holder.handle_timeout(1_500), renew(2, 3));
        holder.applied(1_510, leased(2, true, 2));
        assert_eq!(holder.validity(), LeaseValidity::None, "attempt 2 belongs to the former epoch");
        holder.applied(1_520, leased(2, true, 3));
        assert_eq!(holder.validity(), until(2, 3_300));
    }

    #[test]
    fn a_renewal_is_retried_soon_without_a_leader_and_at_once_with_a_new_one() {
        let mut holder = holding();
        holder.handle_timeout(1_400);
        holder.failed(1_410, 1);
        assert_eq!(holder.poll_timeout(), Some(1_800), "the failure was not of the latest attempt");
        holder.failed(1_410, 2);
        assert_eq!(holder.poll_timeout(), Some(1_460));
        assert_eq!(holder.handle_timeout(1_460), renew(1, 3));
        holder.leader_changed(1_470);
        assert_eq!(holder.poll_timeout(), Some(1_510));
        holder.applied(1_480, leased(1, true, 3));
        assert_eq!(holder.handle_timeout(1_510), renew(1, 4));
        holder.applied(1_520, leased(1, true, 4));
        holder.leader_changed(1_530);
        assert_eq!(holder.poll_timeout(), Some(1_910), "no attempt was pending");
    }

    #[test]
    fn a_node_stops_renewing_while_a_committed_attempt_is_unapplied() {
        let mut holder = holding();
        assert_eq!(holder.handle_timeout(1_400), renew(1, 2));
        holder.committed(2);
        for (now_ms, attempt) in [(1_800, 3), (2_200, 4), (2_600, 5), (3_000, 6)] {
            assert_eq!(
                holder.handle_timeout(now_ms),
                renew(1, attempt),
                "a slow apply does not count as stuck"
            );
            holder.committed(attempt);
        }
        assert_eq!((holder.handle_timeout(3_400), holder.poll_timeout()), (None, Some(3_450)));
        holder.applied(3_440, leased(1, true, 2));
        assert_eq!(
            holder.handle_timeout(3_450),
            renew(1, 7),
            "renewals resume, with 350 ms to apply the next"
        );
        assert_eq!(holder.handle_timeout(3_850), None);
        holder.applied(3_860, leased(1, true, 7));
        assert_eq!(holder.handle_timeout(3_900), renew(1, 8));
        assert_eq!(holder.validity(), until(1, 5_250));
    }

    #[test]
    fn a_stuck_node_renews_as_soon_as_it_applies_its_lease_expiry() {
        let mut holder = holding();
        holder.handle_timeout(1_400);
        holder.committed(2);
        assert_eq!(holder.handle_timeout(9_000), None);
        holder.applied(9_020, leased(1, true, 2));
        holder.applied(9_021, leased(2, false, 2));
        assert_eq!(holder.handle_timeout(9_021), renew(2, 3));
    }

    #[test]
    fn attempts_with_an_unknown_outcome_do_not_block_renewal() {
        let mut holder = holding();
        for (now_ms, attempt) in [(1_400, 2), (3_300, 3), (5_200, 4)] {
            assert_eq!(holder.handle_timeout(now_ms), renew(1, attempt));
        }
    }

    #[test]
    fn pending_attempts_are_bounded_and_old_ones_are_dropped() {
        let mut holder = LeaseHolder::new(60_000, 10);
        holder.applied(0, leased(1, false, 0));
        for now_ms in 0..1_000 {
            holder.handle_timeout(now_ms * 10);
        }
        assert_eq!(holder.sent.len(), ATTEMPTS_MAX);
        let mut holder = LeaseHolder::new(1_800, 400);
        holder.applied(0, leased(1, false, 0));
        for now_ms in 0..100 {
            holder.handle_timeout(now_ms * 400);
        }
        assert_eq!(holder.sent.len(), 5);
    }

    #[test]
    fn a_node_that_leaves_ends_its_lease_and_stops_acting() {
        let mut holder = holding();
        let (node, epoch, incarnation) = (NodeId(1), NodeEpoch(1), Incarnation(3));
        let goodbye = Command::EndLease { node, epoch, incarnation };
        assert_eq!(holder.leave(node, incarnation), Some(goodbye));
        assert_eq!((holder.validity(), holder.poll_timeout()), (LeaseValidity::None, None));
        assert_eq!(holder.handle_timeout(9_000), None);
        holder.applied(9_001, leased(1, true, 1));
        assert_eq!(holder.validity(), LeaseValidity::None);
        let mut none = LeaseHolder::new(1_800, 400);
        assert_eq!(none.leave(node, incarnation), None);
    }
}
