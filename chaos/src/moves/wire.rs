//! Models a node's outgoing messages. A message waits briefly in its flow's queue, or longer on a slow connection.
//! Fencing is checked when it is sent, both at the node that created it and at the node that holds the phone's flow.
//! The rules are the real [`tandem_switching::failover::authority`]; their callers, `actors::gate` and `actors::peers`,
//! are modelled.

use tandem_sip::message::Message;
use tandem_state::{CallEpoch, CallId, Flow, NodeEpoch, NodeId};
use tandem_switching::call;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::failover::authority;

use super::Mutant;
use super::work::{Happens, Sim, ToNode, flow};

/// An outgoing message.
#[derive(Debug, Clone)]
pub(crate) struct Packet {
    pub(super) message: Message,
    pub(super) flow: Flow,
    /// The node that created the message.
    pub(super) by: NodeId,
    /// The message's call and epoch.
    pub(super) of: Option<(CallId, CallEpoch)>,
    /// For [`Mutant::FencingCheckedTooEarly`]: the result of the fencing check at creation.
    pub(super) allowed: bool,
    /// The lease epoch under which the message was created.
    pub(super) under: Option<NodeEpoch>,
    /// When fencing was last checked at the creating node.
    pub(super) asked_ms: u64,
}

/// A message between nodes.
pub(crate) enum Tell {
    /// Send this packet over a flow that the receiving node holds.
    Send(Packet),
    /// A phone sent this message to the relaying node.
    Received(Flow, Message),
    /// End this call.
    HangUp(CallId, tandem_state::Cause),
}

impl Sim {
    /// Sends a message from a call machine or the transaction layer.
    pub(super) fn send(&mut self, id: NodeId, flow: Flow, message: Message) {
        let of = self.made_for(id, &message);
        let asked_ms = self.agenda.now_ms();
        let mut packet =
            Packet { message, allowed: true, under: self.lease_epoch(id), by: id, of, flow, asked_ms };
        packet.allowed = self.has_authority(id, &packet);
        self.work.witness.made(id, &packet);
        if packet.flow.node == id {
            self.queue(id, packet);
        } else if self.may_leave(id, &packet) {
            self.tell(id, packet.flow.node, Tell::Send(packet));
        } else {
            self.work.report.fenced += 1;
        }
    }

    /// Whether the node's lease is valid and is the one under which the message was created, and the message's call is
    /// owned by the node according to its replica and is not frozen. The production gate checks less for responses,
    /// because it knows their call only when they are created.
    fn has_authority(&self, id: NodeId, packet: &Packet) -> bool {
        if self.work.mutant == Mutant::LeaseAloneAsked {
            return self.holds(id);
        }
        let Some((call, epoch)) = packet.of.filter(|_| packet.by == id) else {
            return self.holds(id) && self.may_ask(id, &packet.message);
        };
        let process = self.work.processes.get(&id);
        let is_own = match self.state(id).calls.active.get(&call) {
            Some(call) => call.owner == id && call.epoch == epoch,
            None => {
                process.and_then(|process| process.moved.get(&call)).is_none_or(|latest| *latest <= epoch)
            }
        };
        let held = process.and_then(|process| process.calls.get(&call));
        self.holds(id)
            && self.lease_epoch(id) == packet.under
            && is_own
            && held.is_none_or(|held| !held.machine.is_frozen())
    }

    /// Whether fencing lets a node send this packet now.
    fn may_leave(&self, id: NodeId, packet: &Packet) -> bool {
        let has_authority = match self.work.mutant {
            Mutant::AuthorityNotAsked => true,
            Mutant::AuthorityAskedTooEarly => packet.allowed,
            _ => self.has_authority(id, packet),
        };
        has_authority || authority::may_be_said_without(packet.message.bytes())
    }

    fn made_for(&mut self, id: NodeId, message: &Message) -> Option<(CallId, CallEpoch)> {
        let dialog = match message.is_request() {
            true => DialogId::of_branch(message.via_top().branch?)?,
            false => DialogId::of_tag(message.to().tag()?)?,
        };
        let process = self.process(id);
        // A 481 for an unknown dialog comes from the node itself, not from a call's owner.
        let own = message.status() != Some(481) || process.dialogs.contains_key(&dialog);
        process.had.get(&dialog.into()).copied().filter(|_| own)
    }

    fn queue(&mut self, id: NodeId, packet: Packet) {
        let now_ms = self.agenda.now_ms();
        // A relayed message passed its owner's fencing check at the other node, so it must not be delayed here.
        let slow = !self.work.calm && packet.by == id && self.random.chance(30);
        let wait_ms = if slow { self.random.between(20, 600) } else { self.random.between(0, 2) };
        let last_ms = self.process(id).leaves_ms.entry(packet.flow.remote).or_default();
        *last_ms = (*last_ms).max(now_ms + wait_ms);
        let wait_ms = *last_ms - now_ms;
        self.node_happens(wait_ms, wait_ms, id, ToNode::Leave(packet));
        if slow && self.random.chance(60) {
            let until_ms = now_ms + self.random.between(2_500, 5_000);
            self.pause(id, until_ms);
        }
    }

    /// Checks fencing at the last moment, and sends the packet.
    pub(super) fn leaves(&mut self, id: NodeId, mut packet: Packet) -> Result<(), String> {
        let now_ms = self.agenda.now_ms();
        if packet.by == id {
            packet.asked_ms = now_ms;
        }
        if !self.may_leave(id, &packet) {
            self.work.report.fenced += 1;
            return Ok(());
        }
        let lost = !self.work.calm && self.random.chance(20);
        let nth = self.work.phones.iter().position(|phone| phone.address == packet.flow.remote);
        let Some(nth) = nth.filter(|_| !lost) else { return Ok(()) };
        let acts = !authority::may_be_said_without(packet.message.bytes());
        let wait_ms = self.random.between(1, 40);
        self.work.witness.left(now_ms + wait_ms, id, &packet, acts)?;
        self.happens(wait_ms, wait_ms, Happens::ToPhone(nth, id, packet.message.clone()));
        if !self.work.calm && self.random.chance(10) {
            self.happens(1, 300, Happens::ToPhone(nth, id, packet.message));
        }
        Ok(())
    }

    // ---- between nodes ----

    pub(super) fn tell(&mut self, from: NodeId, to: NodeId, tell: Tell) {
        let now_ms = self.agenda.now_ms();
        let is_cut = self.node(from).cut_until_ms.max(self.node(to).cut_until_ms) > now_ms;
        if !self.node(to).up || is_cut {
            return;
        }
        let earliest_ms = now_ms + self.random.between(1, 25);
        let last_ms = self.process(from).told_ms.entry(to).or_default();
        *last_ms = (*last_ms).max(earliest_ms);
        let (wait_ms, incarnation) = (*last_ms - now_ms, Some(self.node(to).incarnation));
        self.happens(wait_ms, wait_ms, Happens::Node(to, incarnation, Box::new(ToNode::Tell(tell))));
    }

    pub(super) fn told_by_a_peer(&mut self, id: NodeId, tell: Tell) {
        match tell {
            Tell::Send(packet) if packet.flow.node != id => {}
            Tell::Send(packet) => {
                let allowed = self.has_authority(id, &packet);
                self.queue(id, Packet { allowed, ..packet });
            }
            Tell::Received(flow, message) => self.incoming(id, flow, message),
            Tell::HangUp(call, cause) => self.input(id, call, call::Input::HangUp(cause)),
        }
    }

    /// The checks that `actors::gate` applies to a request in addition to the lease.
    fn may_ask(&self, id: NodeId, message: &Message) -> bool {
        let Some(asked) = authority::asked(message.bytes()) else { return true };
        let process = self.work.processes.get(&id);
        let held = process.and_then(|process| process.calls.get(process.dialogs.get(&asked.leg.into())?));
        let is_held_back = held.is_some_and(|held| authority::is_held_back(&held.machine, &asked));
        !authority::is_outdated(self.state(id), &asked) && !is_held_back
    }

    /// Sends a phone's message to a node.
    pub(super) fn phone_says(&mut self, nth: usize, to: NodeId, message: Message) {
        if !self.work.calm && self.random.chance(20) {
            return;
        }
        let Some(phone) = self.work.phones.get(nth) else { return };
        let datagram = ToNode::Datagram(flow(to, phone.address), message);
        self.happens(1, 40, Happens::Node(to, None, Box::new(datagram)));
    }
}
