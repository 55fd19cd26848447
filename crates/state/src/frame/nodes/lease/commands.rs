//! Applies the lease commands. A lease is acquired, renewed, and ended by expiry, shutdown, confirmed exit or restart.
//!
//! These commands are compare-and-set operations, so they bypass the deduplication window: a repeated renewal attempt
//! is refused, and so is ending a lease twice. The machines in [`crate::nodes::lease`] decide how long the holder
//! trusts a lease, and when other nodes expire it.

use tandem_callflow::reason;

use crate::apply::ApplyStep;
use crate::bounds::{LEASE_MS_MAX, invalid};
use crate::event::EventKind;
use crate::ids::*;
use crate::nodes::lifecycle::on_node_lost;
use crate::nodes::{DiskProgress, LeaseEnd, LeaseRecord, NodeRecord, Nodes};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

impl State {
    pub(crate) fn renew(
        &mut self,
        step: &mut ApplyStep<'_>,
        epoch: NodeEpoch,
        attempt: u64,
        lease_ms: u64,
        reported: DiskProgress,
    ) -> Outcome {
        let node = self.nodes.announced_node(step, epoch)?.clone();
        if !(1..=LEASE_MS_MAX).contains(&lease_ms) {
            return Err(invalid("lease_ms", reason!(OutOfRange, "is not from 1 to {LEASE_MS_MAX}")));
        }
        let former = self.nodes.lease_of(node.id);
        if attempt <= former.attempt {
            return Err(Refusal::StaleAttempt { last: former.attempt });
        }
        let (last_renewal, renewed) = (step.position, step.now);
        let mark = merge_mark(&former.mark, step, reported);
        let lease = LeaseRecord { is_active: true, last_renewal, attempt, renewed, lease_ms, mark };
        self.nodes.leases.insert(node.id, lease);
        if !former.is_active {
            on_lease_acquired(self, step, node, &former);
        }
        Ok(Reply::Done)
    }

    pub(crate) fn expire_lease(
        &mut self,
        step: &mut ApplyStep<'_>,
        node: NodeId,
        epoch: NodeEpoch,
        last_renewal: u64,
    ) -> Outcome {
        self.nodes.proposing_node(step)?;
        let lease = self.nodes.active_lease(node, epoch)?;
        if lease.last_renewal != last_renewal {
            return Err(Refusal::LeaseRenewed { last_renewal: lease.last_renewal });
        }
        lease_ended(self, step, node, LeaseEnd::Expired);
        Ok(Reply::Done)
    }

    pub(crate) fn end_lease(
        &mut self,
        step: &mut ApplyStep<'_>,
        node: NodeId,
        epoch: NodeEpoch,
        incarnation: Incarnation,
    ) -> Outcome {
        self.nodes.proposing_node(step)?;
        self.nodes.active_lease(node, epoch)?;
        if self.nodes.records.get(&node).is_none_or(|record| record.incarnation != incarnation) {
            return Err(Refusal::StaleIncarnation);
        }
        let why = if step.origin.node == node { LeaseEnd::Goodbye } else { LeaseEnd::Died };
        lease_ended(self, step, node, why);
        Ok(Reply::Done)
    }
}

impl Nodes {
    /// The time at which a node counts as lost: no later than the end of its lease, however late the loss is detected.
    pub(crate) fn lost_at(&self, step: &ApplyStep<'_>, node: NodeId) -> ClusterTime {
        let lease = self.leases.get(&node).filter(|lease| lease.is_active);
        lease.map_or(step.now, |lease| lease.end().min(step.now))
    }

    fn lease_of(&self, node: NodeId) -> LeaseRecord {
        self.leases.get(&node).copied().unwrap_or_default()
    }

    fn active_lease(&self, node: NodeId, epoch: NodeEpoch) -> Result<LeaseRecord, Refusal> {
        let current = self
            .records
            .get(&node)
            .ok_or_else(|| invalid("node", reason!(UnknownReference, "no such node")))?
            .epoch;
        if current != epoch {
            return Err(Refusal::StaleNodeEpoch { current });
        }
        self.leases.get(&node).copied().filter(|lease| lease.is_active).ok_or(Refusal::NoLease { epoch })
    }
}

/// Handles a newly acquired lease. A node in epoch 1 has never lost one, so it emits no `node.returned`.
fn on_lease_acquired(state: &mut State, step: &mut ApplyStep<'_>, node: NodeRecord, former: &LeaseRecord) {
    state.registrations.drop_lost_at(&state.common, step, node.id);
    step.event(None, EventKind::NodeUp(Box::new(node.clone())));
    if node.epoch > NodeEpoch(1) {
        let is_restarted = former.last_renewal == 0;
        step.event(None, EventKind::NodeReturned(Box::new(node.clone()), is_restarted));
    }
    state.take_over_waiting_calls(step, &node, former);
}

/// Handles a new process of the node: ends the former process's lease, and resets the attempt counter.
pub(crate) fn on_node_restarted(state: &mut State, step: &mut ApplyStep<'_>, node: NodeId) {
    if state.nodes.lease_of(node).is_active {
        lease_ended(state, step, node, LeaseEnd::Restarted);
    }
    // Keep the time at which the former process was lost, for its calls that await a takeover.
    let LeaseRecord { renewed, lease_ms, mark, .. } = state.nodes.lease_of(node);
    state.nodes.leases.insert(node, LeaseRecord { renewed, lease_ms, mark, ..LeaseRecord::default() });
}

/// Ends a lease and raises the epoch, so that anything the node proposed under that lease is refused.
fn lease_ended(state: &mut State, step: &mut ApplyStep<'_>, node: NodeId, why: LeaseEnd) {
    let at = state.nodes.lost_at(step, node);
    let Some(record) = state.nodes.records.get_mut(&node) else { return };
    if why == LeaseEnd::Expired {
        step.event(None, EventKind::NodeFenced(Box::new(record.clone()), why));
    }
    record.epoch = NodeEpoch(record.epoch.0.saturating_add(1));
    step.event(None, EventKind::NodeDown(Box::new(record.clone()), why));
    if let Some(lease) = state.nodes.leases.get_mut(&node) {
        lease.is_active = false;
    }
    let lost = state.registrations.rows_lost_with(&state.common, &state.calls, node);
    on_node_lost(state, step, node, at, why != LeaseEnd::Expired, &lost);
}

/// Merges a reported disk mark into the stored one. Term and position never decrease.
fn merge_mark(former: &DiskProgress, step: &ApplyStep<'_>, reported: DiskProgress) -> DiskProgress {
    DiskProgress {
        incarnation: step.origin.incarnation,
        process: reported.process,
        term: former.term.max(reported.term),
        position: former.position.max(reported.position.min(step.position)),
    }
}

#[cfg(test)]
mod tests;
