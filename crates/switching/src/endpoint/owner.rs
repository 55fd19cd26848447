//! Finds the node that owns a message and forwards it there. Adopts and abandons transactions when dialogs move between
//! nodes.

use std::collections::{BTreeMap, BTreeSet};

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::{self, Peer as _, ServerKey};
use tandem_state::{Flow, LegId, NodeId};

use super::{Abandoned, Endpoint, FlowPeer, Output, not_ready_response};
use crate::call;
use crate::context::NodeContext;
use crate::endpoint::dialog::{DialogId, Event};
use crate::failover::authority::{may_send_while_fenced, owner_of};
use crate::features::linked_calls;
use crate::metric::Count;
use crate::requests::response::Answer;
use crate::routing::feature_codes;

/// The node that must handle a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum MessageOwner {
    Here,
    /// Another node, which owns the dialog or call.
    At(NodeId),
    /// A retransmitted INVITE for this leg, which this node has taken over without its transaction.
    Leg(LegId),
    /// Drop the message, as a lossy link would: its call has just moved to this node and has no state machine yet.
    Drop,
}

/// A BYE that arrived on a connection and was forwarded. The sender does not retransmit it, and the owner may be
/// frozen, or fail before it commits the hangup. This node therefore forwards it again until the call has ended, as a
/// UDP sender would (RFC 3261, timers E and F).
#[derive(Debug)]
pub(super) struct ForwardedBye {
    flow: Flow,
    message: Message,
    pub(super) retry_ms: u64,
    wait_ms: u64,
    until_ms: u64,
}

const T1_MS: u64 = 500;
const T2_MS: u64 = 4_000;
/// The limit for forwarded BYEs, and for unsent ones.
const FORWARDED_MAX: usize = 10_000;

/// Whether the message is an INVITE or a CANCEL.
fn is_invite_or_cancel(message: &Message) -> bool {
    message.is_request() && matches!(message.method(), Method::Invite | Method::Cancel)
}

impl Endpoint {
    /// Reacts to changes of the lease.
    ///
    /// A new epoch means that this node lost all calls of the previous one, so their transactions are abandoned. This
    /// must happen before any request for a call of the new epoch is handled, even if it cannot be sent yet. Once the
    /// lease is held, waiting BYEs are sent, and BYEs received while fenced go to the current owners of their calls.
    pub(super) fn follow_lease(&mut self, ctx: &NodeContext<'_>) {
        let Some(epoch) = ctx.lease.epoch else { return };
        if self.epoch.is_some_and(|former| former != epoch) {
            let refused = self.refuse_orphaned_invites(ctx, |dialog| !dialog.outlasts_lease());
            let is_lost = |dialog: Option<DialogId>| dialog.is_some_and(|dialog| !dialog.outlasts_lease());
            self.table.abandon(|branch| is_lost(DialogId::of_branch(branch)));
            self.table
                .abandon_invites(|tag| is_lost(DialogId::of_tag(tag).filter(|id| !refused.contains(id))));
            let (kept, lost) = std::mem::take(&mut self.invites)
                .into_iter()
                .partition(|(_, dialog)| dialog.outlasts_lease());
            self.invites = kept;
            let lost: BTreeMap<ServerKey, DialogId> = lost;
            lost.keys().for_each(|key| self.table.forget(key));
            self.unsent_byes.clear();
            self.emit(Output::NewLease(epoch));
        }
        self.epoch = Some(epoch);
        if ctx.lease.is_valid {
            for (flow, message) in std::mem::take(&mut self.unsent_byes) {
                self.send_request(ctx.now.steady_ms, message, flow);
            }
            for (flow, message) in std::mem::take(&mut self.fenced_byes) {
                self.deliver_fenced_bye(ctx, flow, message);
            }
        }
    }

    /// Sends 503 to the callers of lost dialogs whose calls no other node continues. A caller that has had a
    /// provisional response does not retransmit, and would wait for ever. Returns the dialogs that got the 503.
    fn refuse_orphaned_invites(
        &mut self,
        ctx: &NodeContext<'_>,
        is_lost: impl Fn(DialogId) -> bool,
    ) -> BTreeSet<DialogId> {
        // Only a view that has the lease's end shows every call that went to a successor.
        let known = ctx.view.nodes.records().get(&ctx.node()).map(|node| node.epoch);
        let has_lease_ended = ctx.view.nodes.is_down(ctx.node()) || known > self.epoch;
        let is_orphaned = |dialog: DialogId| {
            has_lease_ended && is_lost(dialog) && ctx.view.calls.call_of(dialog.into()).is_none()
        };
        let orphaned: Vec<(ServerKey, DialogId, Message)> = (self.invites.iter())
            .filter(|(_, dialog)| is_orphaned(**dialog))
            .filter_map(|(key, dialog)| {
                Some((key.clone(), *dialog, self.table.unanswered_invite(key)?.clone()))
            })
            .collect();
        for (key, dialog, invite) in &orphaned {
            let answer = Answer { is_stateless: false, ..not_ready_response(ctx) };
            self.answer(ctx, key, invite, &answer.tagged(dialog.to_string()));
        }
        orphaned.into_iter().map(|(_, dialog, _)| dialog).collect()
    }

    /// Whether an outgoing request is a BYE that must wait for the lease, and there is room to queue it.
    pub(super) fn waits_for_lease(&self, ctx: &NodeContext<'_>, request: &Message) -> bool {
        let is_fenced = !ctx.lease.is_valid && !may_send_while_fenced(request.bytes());
        is_fenced && *request.method() == Method::Bye && self.unsent_byes.len() < FORWARDED_MAX
    }

    /// Delivers a BYE that was answered while this node was fenced.
    fn deliver_fenced_bye(&mut self, ctx: &NodeContext<'_>, flow: Flow, message: Message) {
        let Some(dialog) = DialogId::of_incoming(&message) else { return };
        // Trust the replicated state: a local state machine may not know yet that its call has moved.
        match owner_of(ctx.view, dialog, true) {
            Some(owner) if owner != ctx.node() => self.forward(ctx, owner, flow, message),
            Some(_) => {
                let key = ServerKey::of(&message);
                self.emit(Output::Deliver { dialog, event: Event::Request { key, message, flow } });
            }
            None => {}
        }
    }

    /// Whether this responds to a BYE that this node has relayed for a call that had moved. That call has ended, so
    /// nothing names the sender, which may have to answer a challenge.
    pub(super) fn answers_bye_of_another_node(
        &self,
        ctx: &NodeContext<'_>,
        flow: &Flow,
        message: &Message,
    ) -> bool {
        let has_ended = |dialog: DialogId| {
            !ctx.local.has_dialog(dialog) && ctx.view.calls.call_of(dialog.into()).is_none()
        };
        message.is_response()
            && *message.method() == Method::Bye
            && message.cseq().number / call::CSEQ_BLOCK > 1
            && ctx.view.nodes.holder_of(flow) == ctx.node()
            && DialogId::of_incoming(message).is_some_and(has_ended)
            && !self.table.awaits(message)
    }

    pub(super) fn message_owner(
        &self,
        ctx: &NodeContext<'_>,
        flow: &Flow,
        message: &Message,
    ) -> MessageOwner {
        match DialogId::of_incoming(message) {
            Some(dialog) if ctx.local.has_dialog(dialog) => MessageOwner::Here,
            // The BYE of a call that has ended: its leg's ID names only the node at which the call began.
            Some(dialog)
                if message.is_response()
                    && ctx.view.calls.call_of(dialog.into()).is_none()
                    && self.table.awaits(message) =>
            {
                MessageOwner::Here
            }
            Some(dialog) => {
                let owner = owner_of(ctx.view, dialog, message.is_request());
                owner.filter(|owner| *owner != ctx.node()).map_or(MessageOwner::Here, MessageOwner::At)
            }
            None if is_invite_or_cancel(message) => self.invite_owner(ctx, flow, message),
            None => MessageOwner::Here,
        }
    }

    /// An INVITE without a local transaction may be a retransmission from a caller that failed over from a lost node.
    /// Its call then already has an owner.
    fn invite_owner(&self, ctx: &NodeContext<'_>, flow: &Flow, message: &Message) -> MessageOwner {
        if self.table.contains(&ServerKey::of_invite(message)) {
            return MessageOwner::Here;
        }
        if let Some(node) = self.offers.taker_of(message) {
            return MessageOwner::At(node);
        }
        let has_leg = |leg: &LegId| ctx.local.has_dialog((*leg).into());
        let is_cancel = *message.method() == Method::Cancel;
        let picked_up = call::leg_of_pickup(ctx.view, message).filter(|_| !is_cancel);
        match (call::call_of_invite(ctx.view, message), picked_up) {
            (None, Some((call, _))) if call.owner != ctx.node() => MessageOwner::At(call.owner),
            // A link that still rings has no answer to repeat.
            (None, Some((call, leg)))
                if linked_calls::is_loopback_flow(flow) && !call.bridge.contains_key(&leg) =>
            {
                MessageOwner::Drop
            }
            (None, Some((_, leg))) if has_leg(&leg) => MessageOwner::Leg(leg),
            (None, None) => match feature_codes::pickup_call_of(ctx.view, flow, message)
                .or_else(|| Some(linked_calls::replaced_leg(ctx.view, message)?.0))
                // The CANCEL of a link that has joined a ringing call.
                .or_else(|| {
                    ctx.view.calls.calls_by_sip_call_id(message.call_id()).next().filter(|_| is_cancel)
                }) {
                Some(call) if call.owner != ctx.node() => MessageOwner::At(call.owner),
                _ => MessageOwner::Here,
            },
            (Some(call), _) if call.owner != ctx.node() => MessageOwner::At(call.owner),
            // The CANCEL is too late, and gets a response that says so.
            (Some(call), _) if is_cancel && call.legs.iter().any(has_leg) => MessageOwner::Here,
            _ => MessageOwner::Drop,
        }
    }

    /// Forwards a message if the replicated state names another owner. A remaining local state machine is about to end.
    pub(super) fn forward_to_owner(&mut self, ctx: &NodeContext<'_>, flow: Flow, message: Message) {
        if message.to().tag().is_none() {
            // A pickup's INVITE has had its 100 Trying and is not retransmitted, so it goes on even from another node's
            // flow.
            if let MessageOwner::At(owner) = self.invite_owner(ctx, &flow, &message) {
                self.emit(Output::Forward { owner, flow, message });
            }
            return;
        }
        let owner = DialogId::of_incoming(&message).and_then(|dialog| owner_of(ctx.view, dialog, true));
        if let Some(owner) = owner.filter(|owner| *owner != ctx.node()) {
            self.forward(ctx, owner, flow, message);
        }
    }

    /// Keeps a BYE for retransmission, if it needs that. See [`ForwardedBye`].
    pub(super) fn keep_forwarded_bye(&mut self, ctx: &NodeContext<'_>, flow: &Flow, message: &Message) {
        let is_repeated = !FlowPeer(flow.clone()).is_reliable();
        if *message.method() != Method::Bye || !message.is_request() || is_repeated {
            return;
        }
        if self.forwarded_byes.len() < FORWARDED_MAX && ctx.view.nodes.holder_of(flow) == ctx.node() {
            let (flow, message, now_ms) = (flow.clone(), message.clone(), ctx.now.steady_ms);
            let (retry_ms, until_ms) = (now_ms + T1_MS, now_ms + 64 * T1_MS);
            self.forwarded_byes.push(ForwardedBye { flow, message, retry_ms, wait_ms: T1_MS, until_ms });
        }
    }

    pub(super) fn retransmit_forwarded_byes(&mut self, ctx: &NodeContext<'_>) {
        let now_ms = ctx.now.steady_ms;
        let due: Vec<ForwardedBye> =
            self.forwarded_byes.extract_if(.., |forwarded| forwarded.retry_ms <= now_ms).collect();
        for forwarded in due {
            let Some(dialog) = DialogId::of_incoming(&forwarded.message) else { continue };
            let (flow, message) = (forwarded.flow.clone(), forwarded.message.clone());
            match ctx.view.calls.call_of(dialog.into()).map(|call| call.owner) {
                // The call has ended.
                None => continue,
                Some(owner) if owner != ctx.node() => self.forward(ctx, owner, flow, message),
                Some(_) if ctx.local.has_dialog(dialog) => {
                    self.table.receive(now_ms, FlowPeer(flow), message);
                    continue;
                }
                // The call has just moved here and has no state machine yet.
                Some(_) => {}
            }
            let wait_ms = (2 * forwarded.wait_ms).min(T2_MS);
            if now_ms < forwarded.until_ms {
                self.forwarded_byes.push(ForwardedBye { retry_ms: now_ms + wait_ms, wait_ms, ..forwarded });
            }
        }
    }

    pub(super) fn forward(&mut self, ctx: &NodeContext<'_>, owner: NodeId, flow: Flow, message: Message) {
        self.count(Count::of("tandem_sip_passed_on_total"));
        // Never forward twice: two nodes that each take the other for the owner would loop.
        if ctx.view.nodes.holder_of(&flow) == ctx.node() {
            self.emit(Output::Forward { owner, flow, message });
        }
    }

    /// Creates the INVITE's server transaction as if it had arrived here. Its dialog already exists. An unanswered
    /// transaction on a lost flow is replaced.
    pub(super) fn adopt(&mut self, ctx: &NodeContext<'_>, dialog: DialogId, invite: Message, flow: Flow) {
        let adopted = ServerKey::of(&invite);
        if self.invites.insert(adopted.clone(), dialog).is_some() {
            self.table.forget(&adopted);
        }
        self.table.receive(ctx.now.steady_ms, FlowPeer(flow), invite);
        while let Some(output) = self.table.poll_output() {
            match output {
                transaction::Output::Request { key, .. } if key == adopted => {}
                other => self.on_table_output(ctx, other),
            }
        }
    }

    pub(super) fn abandon(&mut self, ctx: &NodeContext<'_>, abandoned: &Abandoned) {
        let Abandoned { dialogs, requests } = abandoned;
        let refused = self.refuse_orphaned_invites(ctx, |dialog| dialogs.contains(&dialog));
        let is_gone = |dialog: Option<DialogId>| dialog.is_some_and(|dialog| dialogs.contains(&dialog));
        self.table.abandon(|branch| is_gone(DialogId::of_branch(branch)));
        self.unsent_byes.retain(|(_, bye)| !is_gone(DialogId::of_outgoing(bye)));
        // An error response to an INVITE would otherwise be retransmitted until its ACK arrives.
        self.table.abandon_invites(|tag| is_gone(DialogId::of_tag(tag).filter(|id| !refused.contains(id))));
        for (key, _) in self.invites.iter().filter(|(_, dialog)| dialogs.contains(dialog)) {
            self.table.forget(key);
        }
        self.invites.retain(|_, dialog| !dialogs.contains(dialog));
        requests.iter().for_each(|key| self.table.forget(key));
    }

    /// Whether the message's call is assigned to this node, which has not resumed it yet. A 481 would make the phone
    /// end the call.
    pub(super) fn is_takeover_pending(&self, ctx: &NodeContext<'_>, message: &Message) -> bool {
        let call = DialogId::of_incoming(message).and_then(|dialog| ctx.view.calls.call_of(dialog.into()));
        call.is_some_and(|call| call.owner == ctx.node())
    }
}
