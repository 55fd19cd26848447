//! Call failover and draining. When a node is lost, another node takes over its connected calls, and the ringing calls
//! whose INVITE is replicated. The other calls end.
//!
//! The successor is a node that has the address families of the call's media. Among those, a node at the same site is
//! preferred, and then the one with the fewest calls.
//! The call's epoch rises with each new owner, so any later proposal from the previous owner is refused.
//!
//! If no node has a lease, as after a power cut at both sites, the movable calls wait under their lost owner. The first
//! node that gets a lease takes them over, unless they have waited too long.

use std::collections::BTreeMap;

use tandem_callflow::reason;

use super::cdr::finish_call_at;
use super::lifecycle::{call_info, validate_change};
use super::steps::store_changed;
use crate::apply::ApplyStep;
use crate::bounds::invalid;
use crate::calls::{Attempt, Call, CallChange, CallPhase, Calls, Cause, legacy};
use crate::conferences::Conferences;
use crate::event::{CallMove, EventKind};
use crate::ids::*;
use crate::nodes::{LeaseRecord, NodeRecord, Nodes, Role};
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

/// The nodes that can take over calls, each with its number of calls.
type Successors = BTreeMap<NodeId, usize>;

/// How long after its owner was lost a call is still taken over. By then its phones have hung up, and the silence must
/// not be billed.
const TAKEOVER_WINDOW_MS: u64 = 60_000;

impl State {
    /// Moves the movable calls off a node that was lost at `at`, and ends the others as of their last evidence. If the
    /// loss is detected late, as after a long power cut, and the process is known to be dead, the calls past the
    /// takeover window end too.
    pub(crate) fn fail_over_calls(
        &mut self,
        step: &mut ApplyStep<'_>,
        node: NodeId,
        at: ClusterTime,
        exit_confirmed: bool,
    ) {
        let mut candidates = self.calls.failover_candidates(&self.nodes, node);
        let can_wait = candidates.is_empty();
        let lease = self.nodes.leases().get(&node).copied().unwrap_or_default();
        for id in self.calls.calls_of(|owner| owner == node) {
            let seen = last_evidence(self, id, &lease, at);
            let is_late = exit_confirmed && self.calls.is_takeover_too_late(id, at, step.now);
            let is_movable =
                !is_late && self.calls.active.get(&id).is_some_and(|call| self.calls.is_movable(call));
            // Keep the participants of a conference on one node.
            let others = self
                .conferences
                .node_of_other_participant(&self.calls, id, |other| candidates.contains_key(&other));
            let is_unfit = |record: &NodeRecord| self.calls.needs_missing_family(id, record);
            match others
                .or_else(|| least_loaded(&self.nodes, &candidates, node, is_unfit))
                .filter(|_| is_movable)
            {
                Some(to) => {
                    *candidates.entry(to).or_default() += 1;
                    move_call(self, step, id, to, Some(seen), exit_confirmed);
                }
                None if is_movable && can_wait => {}
                None => {
                    finish_call_at(self, step, id, Some(Cause::NodeLost), seen);
                }
            }
        }
    }

    /// Gives the waiting calls, its own and other nodes', to a node that has a lease again. `former` is its previous
    /// lease.
    pub(crate) fn take_over_waiting_calls(
        &mut self,
        step: &mut ApplyStep<'_>,
        node: &NodeRecord,
        former: &LeaseRecord,
    ) {
        if node.role != Role::Full {
            return;
        }
        for id in self.calls.calls_of(|owner| owner == node.id || self.nodes.is_down(owner)) {
            let Some(owner) = self.calls.active.get(&id).map(|call| call.owner) else { continue };
            let lease = if owner == node.id { Some(former) } else { self.nodes.leases().get(&owner) };
            let lease = lease.copied().unwrap_or_default();
            let lost = lease.end().min(step.now);
            let seen = last_evidence(self, id, &lease, lost);
            if self.calls.is_takeover_too_late(id, lost, step.now) {
                finish_call_at(self, step, id, Some(Cause::NodeLost), seen);
            } else {
                // A lease that was reset by a restart shows that the previous process is dead.
                move_call(self, step, id, node.id, Some(seen), lease.last_renewal == 0);
            }
        }
    }

    /// Ends the remaining calls of a node that is removed from the cluster.
    pub(crate) fn end_calls(&mut self, step: &mut ApplyStep<'_>, node: NodeId, at: ClusterTime) {
        let lease = self.nodes.leases().get(&node).copied().unwrap_or_default();
        for id in self.calls.calls_of(|owner| owner == node) {
            let seen = last_evidence(self, id, &lease, at);
            finish_call_at(self, step, id, Some(Cause::NodeLost), seen);
        }
    }

    pub(crate) fn hand_over(
        &mut self,
        step: &mut ApplyStep<'_>,
        id: CallId,
        epoch: CallEpoch,
        to: NodeId,
        change: &CallChange,
    ) -> Outcome {
        let call = self.calls.owned_call(step, id, epoch)?;
        if to == call.owner || !self.nodes.takes_calls(to) {
            return Err(invalid("to", reason!(WrongState, "is not a node that takes calls")));
        }
        let mut changed = validate_change(self, call, change, step.now)?;
        if changed.call.phase < CallPhase::Answered || !changed.call.is_bridged() {
            return Err(invalid("call", reason!(NotConnected, "is not connected", was = "does not talk")));
        }
        if !legacy::resends_answer(self) && !changed.call.is_in_flow() {
            // In a planned move the caller is known to have the answer, so the successor need not send it again.
            changed.call.invite = None;
        }
        store_changed(self, step, changed, change.event);
        move_call(self, step, id, to, None, true);
        Ok(Reply::Done)
    }
}

impl Calls {
    fn calls_of(&self, filter: impl Fn(NodeId) -> bool) -> Vec<CallId> {
        self.active.values().filter(|call| filter(call.owner)).map(|call| call.id).collect()
    }

    /// The nodes that can take over a lost node's calls. Draining nodes qualify only if there are no others.
    fn failover_candidates(&self, nodes: &Nodes, lost: NodeId) -> Successors {
        let successors = self.successors(nodes, lost);
        if !successors.is_empty() {
            return successors;
        }
        self.with_loads(nodes, |node| node != lost && nodes.is_live(node))
    }

    fn successors(&self, nodes: &Nodes, lost: NodeId) -> Successors {
        self.with_loads(nodes, |node| node != lost && nodes.takes_calls(node))
    }

    fn with_loads(&self, nodes: &Nodes, filter: impl Fn(NodeId) -> bool) -> Successors {
        let selected = nodes.records().keys().filter(|node| filter(**node));
        let mut successors: Successors = selected.map(|node| (*node, 0)).collect();
        for call in self.active.values() {
            if let Some(load) = successors.get_mut(&call.owner) {
                *load += 1;
            }
        }
        successors
    }

    /// The node with the fewest calls among those that take calls.
    pub(crate) fn least_busy(&self, nodes: &Nodes) -> Option<NodeId> {
        self.with_loads(nodes, |node| nodes.takes_calls(node))
            .into_iter()
            .min_by_key(|(id, load)| (*load, *id))
            .map(|(id, _)| id)
    }

    /// Whether another node can take over the call. An answered call, also on hold or in a call flow, needs its dialogs
    /// replicated. A ringing call needs its INVITE replicated.
    pub fn is_movable(&self, call: &Call) -> bool {
        let is_known = || call.bridge.keys().all(|leg| self.legs.contains_key(leg));
        match call.phase {
            CallPhase::Answered | CallPhase::Held => call.is_bridged() && is_known(),
            CallPhase::Trying | CallPhase::Ringing => call.invite.is_some(),
        }
    }

    /// The node to move a draining node's calls to: preferably at the same site, and with the fewest calls.
    pub fn successor(&self, nodes: &Nodes, of: NodeId) -> Option<NodeId> {
        least_loaded(nodes, &self.successors(nodes, of), of, |_| false)
    }

    /// Like [`crate::calls::Calls::successor`], for one call. It keeps the participants of a conference on one node.
    pub fn successor_for(
        &self,
        conferences: &Conferences,
        nodes: &Nodes,
        call: CallId,
        of: NodeId,
    ) -> Option<NodeId> {
        let others =
            conferences.node_of_other_participant(self, call, |node| node != of && nodes.takes_calls(node));
        let is_unfit = |record: &NodeRecord| self.needs_missing_family(call, record);
        others.or_else(|| least_loaded(nodes, &self.successors(nodes, of), of, is_unfit))
    }

    /// Whether a party of the call has its media in an address family that the node lacks.
    fn needs_missing_family(&self, id: CallId, node: &NodeRecord) -> bool {
        let uses = |connection: &str| {
            let legs = self.active.get(&id).into_iter().flat_map(|call| &call.legs);
            legs.filter_map(|leg| self.legs.get(leg)).any(|leg| leg.media.local_sdp.contains(connection))
        };
        (node.lacks_family(true) && uses("\nc=IN IP6 ")) || (node.lacks_family(false) && uses("\nc=IN IP4 "))
    }

    /// Whether the takeover window has passed. It never does for a connected, charged call, whose successor must send
    /// the carrier a BYE.
    fn is_takeover_too_late(&self, id: CallId, lost: ClusterTime, now: ClusterTime) -> bool {
        let is_paid = |one: &Attempt| one.charge.is_some() && one.answer.is_some() && one.end.is_none();
        now.since_ms(lost) > TAKEOVER_WINDOW_MS
            && !self.active.get(&id).is_some_and(|call| call.attempts.values().any(is_paid))
    }
}

/// The last time at which a call is known to have been up: its owner's last lease renewal, or a later change to an
/// attempt. A party may have hung up at any time from then until the owner counted as `lost`.
fn last_evidence(state: &State, id: CallId, lease: &LeaseRecord, lost: ClusterTime) -> ClusterTime {
    let call = state.calls.active.get(&id).filter(|_| !legacy::bills_until_loss(state));
    let Some(call) = call else { return lost };
    let times = |one: &Attempt| [Some(one.start), one.answer, one.end.as_ref().map(|end| end.at)];
    let changes = call.attempts.values().flat_map(times).flatten();
    changes.fold(lease.renewed.max(call.start), ClusterTime::max).min(lost)
}

fn least_loaded(
    nodes: &Nodes,
    successors: &Successors,
    lost: NodeId,
    is_unfit: impl Fn(&NodeRecord) -> bool,
) -> Option<NodeId> {
    let site = |id: NodeId| nodes.records().get(&id).map(|node| node.site.as_str());
    let rank = |id: NodeId| (nodes.records().get(&id).is_some_and(&is_unfit), site(id) != site(lost));
    successors.iter().min_by_key(|(id, load)| (rank(**id), **load, **id)).map(|(id, _)| *id)
}

fn move_call(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: CallId,
    to: NodeId,
    lost: Option<ClusterTime>,
    exit_confirmed: bool,
) {
    let Some(mut call) = state.calls.active.get(&id).cloned() else { return };
    let from = std::mem::replace(&mut call.owner, to);
    call.epoch = CallEpoch(call.epoch.0.saturating_add(1));
    call.owner_lost_at = lost.filter(|_| !legacy::omits_loss_time(state));
    let moved = CallMove { from, epoch: call.epoch, exit_confirmed };
    let tenant = call.tenant;
    step.event(Some(tenant), EventKind::CallMoved(call_info(&call), moved));
    call.withdraw_offer();
    state.put_call(call);
    state.distribute_calls(step, tenant);
}

#[cfg(test)]
mod tests;
