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
use super::work::{CallEvent, NodeEvent, Sim};
use crate::node::{Event, udp_flow};

/// An outgoing message.
#[derive(Debug, Clone)]
pub(crate) struct Packet {
    pub(super) message: Message,
    pub(super) flow: Flow,
    /// The node that created the message.
    pub(super) origin: NodeId,
    /// The message's call and epoch.
    pub(super) call: Option<(CallId, CallEpoch)>,
    /// For [`Mutant::FencingCheckedTooEarly`]: the result of the fencing check at creation.
    pub(super) allowed: bool,
    /// The lease epoch under which the message was created.
    pub(super) lease_epoch: Option<NodeEpoch>,
    /// When fencing was last checked at the creating node.
    pub(super) checked_ms: u64,
}

/// A message between nodes.
pub(crate) enum PeerMessage {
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
        let call = self.call_of_message(id, &message);
        let checked_ms = self.scheduler.now_ms();
        let mut packet = Packet {
            message,
            allowed: true,
            lease_epoch: self.lease_epoch(id),
            origin: id,
            call,
            flow,
            checked_ms,
        };
        packet.allowed = self.has_authority(id, &packet);
        self.work.observer.created_requests(id, &packet);
        if packet.flow.node == id {
            self.queue(id, packet);
        } else if self.may_send(id, &packet) {
            self.send_to_peer(id, packet.flow.node, PeerMessage::Send(packet));
        } else {
            self.work.report.fenced += 1;
        }
    }

    /// Whether the node's lease is valid and is the one under which the message was created, and the message's call is
    /// owned by the node according to its replica and is not frozen. The production gate checks less for responses,
    /// because it knows their call only when they are created.
    fn has_authority(&self, id: NodeId, packet: &Packet) -> bool {
        if self.work.mutant == Mutant::OwnershipNotChecked {
            return self.holds(id);
        }
        let Some((call, epoch)) = packet.call.filter(|_| packet.origin == id) else {
            return self.holds(id) && self.may_send_request(id, &packet.message);
        };
        let process = self.work.processes.get(&id);
        let is_own = match self.state(id).calls.active().get(&call) {
            Some(call) => call.owner == id && call.epoch == epoch,
            None => {
                process.and_then(|process| process.moved.get(&call)).is_none_or(|latest| *latest <= epoch)
            }
        };
        let held = process.and_then(|process| process.node.owned().get(&call));
        self.holds(id)
            && self.lease_epoch(id) == packet.lease_epoch
            && is_own
            && held.is_none_or(|held| !held.machine.is_frozen())
    }

    /// Whether fencing lets a node send this packet now.
    fn may_send(&self, id: NodeId, packet: &Packet) -> bool {
        let has_authority = match self.work.mutant {
            Mutant::FencingSkipped => true,
            Mutant::FencingCheckedTooEarly => packet.allowed,
            _ => self.has_authority(id, packet),
        };
        has_authority || authority::may_send_while_fenced(packet.message.bytes())
    }

    fn call_of_message(&mut self, id: NodeId, message: &Message) -> Option<(CallId, CallEpoch)> {
        let dialog = match message.is_request() {
            true => DialogId::of_branch(message.via_top().branch?)?,
            false => DialogId::of_tag(message.to().tag()?)?,
        };
        let process = self.process(id);
        // A 481 for an unknown dialog comes from the node itself, not from a call's owner.
        let own = message.status() != Some(481) || process.node.owner_of(dialog).is_some();
        process.leg_owners.get(&dialog.into()).copied().filter(|_| own)
    }

    fn queue(&mut self, id: NodeId, packet: Packet) {
        let now_ms = self.scheduler.now_ms();
        // A relayed message passed its owner's fencing check at the other node, so it must not be delayed here.
        let slow = !self.work.is_settling && packet.origin == id && self.random.chance(30);
        let wait_ms = if slow { self.random.between(20, 600) } else { self.random.between(0, 2) };
        let last_ms = self.process(id).last_send_ms.entry(packet.flow.remote).or_default();
        *last_ms = (*last_ms).max(now_ms + wait_ms);
        let wait_ms = *last_ms - now_ms;
        self.schedule_for_node(wait_ms, wait_ms, id, NodeEvent::Transmit(packet));
        if slow && self.random.chance(60) {
            let until_ms = now_ms + self.random.between(2_500, 5_000);
            self.pause(id, until_ms);
        }
    }

    /// Checks fencing at the last moment, and sends the packet.
    pub(super) fn transmit(&mut self, id: NodeId, mut packet: Packet) -> Result<(), String> {
        let now_ms = self.scheduler.now_ms();
        if packet.origin == id {
            packet.checked_ms = now_ms;
        }
        if !self.may_send(id, &packet) {
            self.work.report.fenced += 1;
            return Ok(());
        }
        let lost = !self.work.is_settling && self.random.chance(20);
        let nth = self.work.phones.iter().position(|phone| phone.address == packet.flow.remote);
        let Some(nth) = nth.filter(|_| !lost) else { return Ok(()) };
        let needs_lease = !authority::may_send_while_fenced(packet.message.bytes());
        let wait_ms = self.random.between(1, 40);
        self.work.observer.on_sent(now_ms + wait_ms, id, &packet, needs_lease)?;
        self.happens(wait_ms, wait_ms, CallEvent::ToPhone(nth, id, packet.message.clone()));
        if !self.work.is_settling && self.random.chance(10) {
            self.happens(1, 300, CallEvent::ToPhone(nth, id, packet.message));
        }
        Ok(())
    }

    // ---- between nodes ----

    pub(super) fn send_to_peer(&mut self, from: NodeId, to: NodeId, peer_message: PeerMessage) {
        let now_ms = self.scheduler.now_ms();
        let is_cut = self.node(from).partitioned_until_ms.max(self.node(to).partitioned_until_ms) > now_ms;
        if !self.node(to).up || is_cut {
            return;
        }
        let earliest_ms = now_ms + self.random.between(1, 25);
        let last_ms = self.process(from).last_peer_send_ms.entry(to).or_default();
        *last_ms = (*last_ms).max(earliest_ms);
        let (wait_ms, incarnation) = (*last_ms - now_ms, Some(self.node(to).incarnation));
        self.happens(
            wait_ms,
            wait_ms,
            CallEvent::Node(to, incarnation, Box::new(NodeEvent::Peer(peer_message))),
        );
    }

    pub(super) fn on_peer_message(&mut self, id: NodeId, peer_message: PeerMessage) {
        match peer_message {
            PeerMessage::Send(packet) if packet.flow.node != id => {}
            PeerMessage::Send(packet) => {
                let allowed = self.has_authority(id, &packet);
                self.queue(id, Packet { allowed, ..packet });
            }
            PeerMessage::Received(flow, message) => self.incoming(id, flow, message),
            PeerMessage::HangUp(call, cause) => {
                self.handle(id, Event::Input(call, None, Box::new(call::Input::HangUp(cause))))
            }
        }
    }

    /// The checks that `actors::gate` applies to a request in addition to the lease.
    fn may_send_request(&self, id: NodeId, message: &Message) -> bool {
        let Some(request) = authority::request_origin(message.bytes()) else { return true };
        let process = self.work.processes.get(&id);
        let held = process.and_then(|process| process.node.owner_of(request.leg.into()));
        let is_held_back =
            held.is_some_and(|held| authority::is_blocked_by_handover(&held.machine, &request));
        !authority::is_outdated(self.state(id), &request) && !is_held_back
    }

    /// Sends a phone's message to a node.
    pub(super) fn send_from_phone(&mut self, nth: usize, to: NodeId, message: Message) {
        if !self.work.is_settling && self.random.chance(20) {
            return;
        }
        let Some(phone) = self.work.phones.get(nth) else { return };
        let datagram = NodeEvent::Datagram(udp_flow(to, phone.address), message);
        self.happens(1, 40, CallEvent::Node(to, None, Box::new(datagram)));
    }
}
