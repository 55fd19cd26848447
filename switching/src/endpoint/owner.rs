//! Finds the node that owns a message and forwards it there. Adopts and abandons transactions when dialogs move between
//! nodes.

use std::collections::BTreeMap;

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::{self, Peer as _, ServerKey};
use tandem_state::{Flow, LegId, NodeId};

use super::{Abandoned, Endpoint, FlowPeer, Output};
use crate::call;
use crate::context::Known;
use crate::endpoint::dialog::{DialogId, Event};
use crate::failover::authority::{may_be_said_without, owner_of};
use crate::features::linked_calls;
use crate::metric::Count;
use crate::routing::feature_codes;

/// The node that must handle a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Taker {
    Here,
    /// Another node, which owns the dialog or call.
    At(NodeId),
    /// Drop the message, as a lossy link would: its call has just moved to this node and has no state machine yet.
    Nobody,
}

/// A BYE that arrived on a connection and was forwarded. The sender does not retransmit it, and the owner may be
/// frozen, or fail before it commits the hangup. This node therefore forwards it again until the call has ended, as a
/// UDP sender would (RFC 3261, timers E and F).
#[derive(Debug)]
pub(super) struct Passed {
    flow: Flow,
    message: Message,
    pub(super) again_ms: u64,
    wait_ms: u64,
    until_ms: u64,
}

const T1_MS: u64 = 500;
const T2_MS: u64 = 4_000;
/// The limit for forwarded BYEs, and for unsent ones.
const PASSED_MAX: usize = 10_000;

/// Whether the message is an INVITE or a CANCEL.
fn is_of_caller(message: &Message) -> bool {
    message.is_request() && matches!(message.method(), Method::Invite | Method::Cancel)
}

impl Endpoint {
    /// Reacts to changes of the lease.
    ///
    /// A new epoch means that this node lost all calls of the previous one, so their transactions are abandoned. This
    /// must happen before any request for a call of the new epoch is handled, even if it cannot be sent yet. Once the
    /// lease is held, waiting BYEs are sent, and BYEs received while fenced go to the current owners of their calls.
    pub(super) fn follow_lease(&mut self, known: &Known<'_>) {
        let Some(epoch) = known.lease.epoch else { return };
        if self.epoch.replace(epoch).is_some_and(|former| former != epoch) {
            let is_lost = |dialog: Option<DialogId>| dialog.is_some_and(|dialog| !dialog.is_alone());
            self.table.abandon(|branch| is_lost(DialogId::of_branch(branch)));
            self.table.abandon_invites(|tag| is_lost(DialogId::of_tag(tag)));
            let (kept, lost) =
                std::mem::take(&mut self.invites).into_iter().partition(|(_, dialog)| dialog.is_alone());
            self.invites = kept;
            let lost: BTreeMap<ServerKey, DialogId> = lost;
            lost.keys().for_each(|key| self.table.forget(key));
            self.unsent.clear();
            self.put(Output::Leased(epoch));
        }
        if known.lease.holds {
            for (flow, message) in std::mem::take(&mut self.unsent) {
                self.request(known.now.steady_ms, message, flow);
            }
            for (flow, message) in std::mem::take(&mut self.byes) {
                self.offer(known, flow, message);
            }
        }
    }

    /// Whether an outgoing request is a BYE that must wait for the lease, and there is room to queue it.
    pub(super) fn waits_for_lease(&self, known: &Known<'_>, request: &Message) -> bool {
        let is_fenced = !known.lease.holds && !may_be_said_without(request.bytes());
        is_fenced && *request.method() == Method::Bye && self.unsent.len() < PASSED_MAX
    }

    /// Delivers a BYE that was answered while this node was fenced.
    fn offer(&mut self, known: &Known<'_>, flow: Flow, message: Message) {
        let Some(dialog) = DialogId::named_by(&message) else { return };
        // Trust the replicated state: a local state machine may not know yet that its call has moved.
        match owner_of(known.view, dialog, true) {
            Some(owner) if owner != known.node() => self.pass_on(known, owner, flow, message),
            Some(_) => {
                let key = ServerKey::of(&message);
                self.put(Output::Tell { dialog, event: Event::Request { key, message, flow } });
            }
            None => {}
        }
    }

    pub(super) fn taker(&self, known: &Known<'_>, message: &Message) -> Taker {
        match DialogId::named_by(message) {
            Some(dialog) if known.around.has_dialog(dialog) => Taker::Here,
            Some(dialog) => {
                let owner = owner_of(known.view, dialog, message.is_request());
                owner.filter(|owner| *owner != known.node()).map_or(Taker::Here, Taker::At)
            }
            None if is_of_caller(message) => self.taker_of_invite(known, message),
            None => Taker::Here,
        }
    }

    /// An INVITE without a local transaction may be a retransmission from a caller that failed over from a lost node.
    /// Its call then already has an owner.
    fn taker_of_invite(&self, known: &Known<'_>, message: &Message) -> Taker {
        if self.table.knows(&ServerKey::of_invite(message)) {
            return Taker::Here;
        }
        let has_leg = |leg: &LegId| known.around.has_dialog((*leg).into());
        match call::begun_by(known.view, message) {
            None => match feature_codes::wanted_by(known.view, message)
                .or_else(|| Some(linked_calls::replaced(known.view, message)?.0))
            {
                Some(call) if call.owner != known.node() => Taker::At(call.owner),
                _ => Taker::Here,
            },
            Some(call) if call.owner != known.node() => Taker::At(call.owner),
            // The CANCEL is too late, and gets a response that says so.
            Some(call) if *message.method() == Method::Cancel && call.legs.iter().any(has_leg) => Taker::Here,
            Some(_) => Taker::Nobody,
        }
    }

    /// Forwards a message if the replicated state names another owner. A remaining local state machine is about to end.
    pub(super) fn pass_on_to_owner(&mut self, known: &Known<'_>, flow: Flow, message: Message) {
        let owner = DialogId::named_by(&message).and_then(|dialog| owner_of(known.view, dialog, true));
        if let Some(owner) = owner.filter(|owner| *owner != known.node()) {
            self.pass_on(known, owner, flow, message);
        }
    }

    /// Keeps a BYE for retransmission, if it needs that. See [`ForwardedBye`].
    pub(super) fn keep_goodbye(&mut self, known: &Known<'_>, flow: &Flow, message: &Message) {
        let is_repeated = !FlowPeer(flow.clone()).is_reliable();
        if *message.method() != Method::Bye || !message.is_request() || is_repeated {
            return;
        }
        if self.passed.len() < PASSED_MAX && known.view.holder_of(flow) == known.node() {
            let (flow, message, now_ms) = (flow.clone(), message.clone(), known.now.steady_ms);
            let (again_ms, until_ms) = (now_ms + T1_MS, now_ms + 64 * T1_MS);
            self.passed.push(Passed { flow, message, again_ms, wait_ms: T1_MS, until_ms });
        }
    }

    pub(super) fn pass_on_again(&mut self, known: &Known<'_>) {
        let now_ms = known.now.steady_ms;
        let due: Vec<Passed> = self.passed.extract_if(.., |passed| passed.again_ms <= now_ms).collect();
        for passed in due {
            let Some(dialog) = DialogId::named_by(&passed.message) else { continue };
            let (flow, message) = (passed.flow.clone(), passed.message.clone());
            match known.view.call_of(dialog.into()).map(|call| call.owner) {
                // The call has ended.
                None => continue,
                Some(owner) if owner != known.node() => self.pass_on(known, owner, flow, message),
                Some(_) if known.around.has_dialog(dialog) => {
                    self.table.receive(now_ms, FlowPeer(flow), message);
                    continue;
                }
                // The call has just moved here and has no state machine yet.
                Some(_) => {}
            }
            let wait_ms = (2 * passed.wait_ms).min(T2_MS);
            if now_ms < passed.until_ms {
                self.passed.push(Passed { again_ms: now_ms + wait_ms, wait_ms, ..passed });
            }
        }
    }

    pub(super) fn pass_on(&mut self, known: &Known<'_>, owner: NodeId, flow: Flow, message: Message) {
        self.count(Count::of("tandem_sip_passed_on_total"));
        // Never forward twice: two nodes that each take the other for the owner would loop.
        if known.view.holder_of(&flow) == known.node() {
            self.put(Output::PassOn { owner, flow, message });
        }
    }

    /// Creates the INVITE's server transaction as if it had arrived here. Its dialog already exists.
    pub(super) fn adopt(&mut self, known: &Known<'_>, dialog: DialogId, invite: Message, flow: Flow) {
        let adopted = ServerKey::of(&invite);
        self.invites.insert(adopted.clone(), dialog);
        self.table.receive(known.now.steady_ms, FlowPeer(flow), invite);
        while let Some(output) = self.table.poll_output() {
            match output {
                transaction::Output::Request { key, .. } if key == adopted => {}
                other => self.carry_out(known, other),
            }
        }
    }

    pub(super) fn abandon(&mut self, abandoned: &Abandoned) {
        let Abandoned { dialogs, requests } = abandoned;
        let is_gone = |dialog: Option<DialogId>| dialog.is_some_and(|dialog| dialogs.contains(&dialog));
        self.table.abandon(|branch| is_gone(DialogId::of_branch(branch)));
        self.unsent.retain(|(_, bye)| !is_gone(DialogId::spoken_in(bye)));
        // An error response to an INVITE would otherwise be retransmitted until its ACK arrives.
        self.table.abandon_invites(|tag| is_gone(DialogId::of_tag(tag)));
        for (key, _) in self.invites.iter().filter(|(_, dialog)| dialogs.contains(dialog)) {
            self.table.forget(key);
        }
        self.invites.retain(|_, dialog| !dialogs.contains(dialog));
        requests.iter().for_each(|key| self.table.forget(key));
    }

    /// Whether the message's call is assigned to this node, which has not resumed it yet. A 481 would make the phone
    /// end the call.
    pub(super) fn is_on_its_way(&self, known: &Known<'_>, message: &Message) -> bool {
        let call = DialogId::named_by(message).and_then(|dialog| known.view.call_of(dialog.into()));
        call.is_some_and(|call| call.owner == known.node())
    }
}
