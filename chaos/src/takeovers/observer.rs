//! Checks the messages that reach the phones. Violations are two nodes acting under one epoch, a former owner acting
//! after its successor, and a CSeq that repeats or decreases.

use std::collections::{BTreeMap, BTreeSet};

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::{CallEpoch, CallId, LegId, NodeId};
use tandem_switching::Call;
use tandem_switching::call::epoch_of_cseq;

use super::wire::Packet;
use crate::oracle::{Operation, OwnershipOp, OwnershipResponse};

/// The ownership operations on one call.
pub(super) type History = Vec<Operation<OwnershipOp, OwnershipResponse>>;

/// The requests that nodes sent in one dialog, by CSeq.
type RequestsByCseq = BTreeMap<u32, Message>;

/// The global observer of a run.
#[derive(Debug, Default)]
pub(super) struct Observer {
    legs: BTreeMap<LegId, CallId>,
    /// For each call and epoch, the node that acted and when it first did.
    acted: BTreeMap<CallId, BTreeMap<CallEpoch, (NodeId, u64)>>,
    sent_requests: BTreeMap<String, RequestsByCseq>,
    /// The requests that each node created per dialog and epoch. `cseq_violation` is the first that had a lower CSeq.
    created_requests: BTreeMap<(String, NodeId, Option<CallEpoch>), RequestsByCseq>,
    cseq_violation: Option<String>,
    /// How often each node created a response to a request, keyed by the top Via.
    response_counts: BTreeMap<(String, NodeId), u32>,
    pub(super) histories: BTreeMap<CallId, History>,
    /// The highest log position that any replica has applied.
    pub(super) applied_position: u64,
    pub(super) created: BTreeSet<CallId>,
    /// Legs that the log has bridged. A leg that answered while its node was lost may never reach the log.
    pub(super) bridged_legs: BTreeSet<LegId>,
    pub(super) cdrs: BTreeMap<CallId, Vec<bool>>,
    /// Calls in which both phones were connected.
    pub(super) connected_calls: BTreeSet<CallId>,
    pub(super) owner_messages: usize,
}

impl Observer {
    pub(super) fn register_legs(&mut self, call: &Call) {
        self.legs.extend(call.leg_ids().map(|leg| (leg, call.id())));
    }

    pub(super) fn call_of(&self, leg: LegId) -> Option<CallId> {
        self.legs.get(&leg).copied()
    }

    /// Records that a node took a call between two instants. Without `completed`, the outcome is unknown.
    pub(super) fn record_take(
        &mut self,
        call: CallId,
        node: NodeId,
        epoch: CallEpoch,
        invoked_at: u64,
        completed: Option<u64>,
    ) {
        let response = completed.map(|at| (at, OwnershipResponse::Done));
        let op = OwnershipOp::Take(node, epoch);
        let history = self.histories.entry(call).or_default();
        match history.iter_mut().find(|known| known.op == op) {
            Some(known) => known.response = known.response.take().or(response),
            None => history.push(Operation { invoked_at, response, op }),
        }
    }

    /// Checks a message that will reach a phone. A relayed message counts from when its originating node released it.
    pub(super) fn on_sent(
        &mut self,
        arrival_ms: u64,
        via_node: NodeId,
        packet: &Packet,
        acts: bool,
    ) -> Result<(), String> {
        let (message, by, checked_at_ms) = (&packet.message, packet.origin, packet.checked_ms);
        if increments_cseq(message) {
            self.check_cseq(packet, via_node)?;
        }
        // A retransmitted request gets the cached response.
        let made = self.response_counts.get(&(message.via_top_text().to_owned(), by));
        let is_copy = is_non_invite_response(message) && made.is_some_and(|made| *made > 1);
        let Some((call, epoch)) = packet.call.filter(|_| acts && !is_copy) else { return Ok(()) };
        self.owner_messages += 1;
        let spoke = self.acted.entry(call).or_default();
        let rival = spoke.get(&epoch).filter(|(node, _)| *node != by).map(|spoke| (epoch, *spoke));
        let later = spoke.iter().rev().map(|(epoch, spoke)| (*epoch, *spoke));
        let later = later
            .take_while(|(other, _)| *other > epoch)
            .find(|(_, (_, since_ms))| *since_ms < checked_at_ms);
        if let Some((other, (node, since_ms))) = rival.or(later) {
            return Err(format!(
                "at {checked_at_ms} ms n{by} acts for call {call} under epoch {epoch} ({}, via n{via_node}), \
                 but n{node} has acted under epoch {other} since {since_ms} ms",
                name_of(message)
            ));
        }
        spoke.entry(epoch).or_insert((by, checked_at_ms));
        let op = OwnershipOp::Act(by, epoch);
        let response = Some((arrival_ms, OwnershipResponse::Done));
        self.histories.entry(call).or_default().push(Operation { invoked_at: checked_at_ms, response, op });
        Ok(())
    }

    /// Records a created message, and checks that an owner creates its requests in CSeq order.
    pub(super) fn created_requests(&mut self, by: NodeId, packet: &Packet) {
        let message = &packet.message;
        if is_non_invite_response(message) {
            *self.response_counts.entry((message.via_top_text().to_owned(), by)).or_default() += 1;
        }
        if !increments_cseq(message) {
            return;
        }
        let epoch = packet.call.map(|(_, epoch)| epoch);
        let made = self.created_requests.entry((message.call_id().to_owned(), by, epoch)).or_default();
        let number = message.cseq().number;
        let decreases = made.last_key_value().is_some_and(|(last, _)| *last > number);
        if made.insert(number, message.clone()).is_none() && decreases {
            self.cseq_violation = Some(format!("n{by} creates {} after a higher CSeq", name_of(message)));
        }
    }

    /// Checks that only retransmissions repeat a CSeq, and that no former owner's CSeq follows a later owner's.
    fn check_cseq(&mut self, packet: &Packet, via_node: NodeId) -> Result<(), String> {
        let (message, now_ms) = (&packet.message, packet.checked_ms);
        if let Some(fell) = self.cseq_violation.take() {
            return Err(fell);
        }
        let number = message.cseq().number;
        let earlier_requests = self.sent_requests.entry(message.call_id().to_owned()).or_default();
        let copied = earlier_requests.get(&number);
        if let Some(before) = copied.filter(|before| before.bytes() != message.bytes()) {
            let (before, now) = (name_of(before), name_of(message));
            return Err(format!(
                "at {now_ms} ms a CSeq is reused in {}: {before} and {now}",
                message.call_id()
            ));
        }
        if let Some((last, _)) = earlier_requests.last_key_value()
            && via_node == packet.origin
            && epoch_of_cseq(*last) > epoch_of_cseq(number)
        {
            return Err(format!("at {now_ms} ms CSeq {number} comes after {last} in {}", message.call_id()));
        }
        earlier_requests.insert(number, message.clone());
        Ok(())
    }
}

/// Whether this is a non-INVITE response, which its server transaction caches and resends.
fn is_non_invite_response(message: &Message) -> bool {
    message.is_response() && *message.method() != Method::Invite
}

fn increments_cseq(message: &Message) -> bool {
    message.is_request() && !matches!(message.method(), Method::Ack | Method::Cancel)
}

pub(super) fn name_of(message: &Message) -> String {
    let status = message.status().map(|status| format!("{status} to ")).unwrap_or_default();
    format!("{status}{} {}", message.method().as_str(), message.cseq().number)
}
