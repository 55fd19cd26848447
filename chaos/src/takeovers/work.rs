//! The call workload for the lease simulation, and its events.

use std::collections::BTreeMap;

use tandem_sip::message::Message;
use tandem_state::config::{ConfigChange, Tenant};
use tandem_state::{Applied, Batch, Command, Flow, Incarnation, NodeId, Outcome, State};
use tandem_switching::Now;

use super::observer::Observer;
use super::phone::{NUMBERS, Phone, extension};
use super::process::Process;
use super::wire::{Packet, PeerMessage};
use super::{Mutant, Report};
use crate::leases::{SimEvent, Work, World};
use crate::node::Event;

/// The workload's state: node processes, phones and the observer.
pub(crate) struct Calls {
    pub(super) mutant: Mutant,
    pub(super) processes: BTreeMap<NodeId, Process>,
    pub(super) phones: Vec<Phone>,
    pub(super) observer: Observer,
    pub(super) report: Report,
    pub(super) is_settling: bool,
}

/// The simulation with the call workload.
pub(super) type Sim = World<Calls>;

/// A scheduled event of the call workload.
pub(crate) enum CallEvent {
    /// Two new phones register.
    Dial,
    /// A phone calls its partner.
    Call(usize),
    /// A phone's timer fires.
    Phone(usize, u64),
    /// A node's message reaches a phone.
    ToPhone(usize, NodeId, Message),
    /// An event for a node's process, which may be paused or dead by then. `None` matches any incarnation.
    Node(NodeId, Option<Incarnation>, Box<NodeEvent>),
    /// Media timeouts are checked.
    CheckMedia,
    /// A node is undrained.
    Undrain(NodeId),
}

/// An event for a node's process.
pub(crate) enum NodeEvent {
    /// A message from a phone arrives.
    Datagram(Flow, Message),
    /// A message from another node arrives.
    Peer(PeerMessage),
    /// The first message in a flow's queue is sent.
    Transmit(Packet),
    /// The timer fires. Only the latest generation counts.
    Timer(u64),
    /// A proposal is resent if it is still unanswered.
    Retry(u64),
    /// A proposal times out.
    GiveUp(u64),
    /// A proposal's outcome arrives.
    Outcome(u64, Outcome),
    Own(Event),
    /// The node is drained or undrained.
    Drain(bool),
}

impl Calls {
    pub(super) fn new(mutant: Mutant) -> Calls {
        Calls {
            mutant,
            processes: BTreeMap::new(),
            phones: Vec::new(),
            observer: Observer::default(),
            report: Report::default(),
            is_settling: false,
        }
    }
}

impl Work for Calls {
    type Event = CallEvent;
    const SETTLE_MS: u64 = 75_000;

    fn genesis(&self) -> Vec<Command> {
        let tenant = Tenant {
            name: "acme".to_owned(),
            domain: "acme.example".to_owned(),
            timezone: "UTC".to_owned(),
            currency: "GBP".to_owned(),
            ..Default::default()
        };
        let extensions = NUMBERS.map(|number| ConfigChange::put("acme", extension(number)));
        let changes = std::iter::once(ConfigChange::tenant(tenant)).chain(extensions).collect();
        vec![Command::Configure { changes }]
    }

    fn begin(world: &mut World<Self>) {
        world.happens(1_500, 2_500, CallEvent::Dial);
        world.happens(1_000, 1_000, CallEvent::CheckMedia);
    }

    fn dispatch(world: &mut World<Self>, event: CallEvent) -> Result<(), String> {
        world.begin_settling();
        match event {
            CallEvent::Dial => world.dial(),
            CallEvent::Call(caller) => world.call(caller),
            CallEvent::Phone(nth, generation) => world.on_phone_timer(nth, generation),
            CallEvent::ToPhone(nth, from, message) => return world.deliver_to_phone(nth, from, &message),
            CallEvent::Node(id, incarnation, event) => return world.dispatch_to_node(id, incarnation, event),
            CallEvent::CheckMedia => world.check_media_timeouts(),
            CallEvent::Undrain(id) => world.schedule_for_node(0, 0, id, NodeEvent::Drain(false)),
        }
        Ok(())
    }

    fn mutate_entry(&self, state: &State, entry: &Batch) -> Batch {
        self.mutant.mutate_entry(state, entry)
    }

    fn applied(world: &mut World<Self>, id: NodeId, entry: &Batch, applied: &Applied) -> Result<(), String> {
        world.log_applied(id, entry, applied)
    }

    fn started(world: &mut World<Self>, id: NodeId) {
        world.start_process(id);
    }

    fn died(world: &mut World<Self>, id: NodeId) {
        world.work.processes.remove(&id);
    }

    fn fault(world: &mut World<Self>) -> bool {
        let ids: Vec<NodeId> = world.nodes.keys().copied().collect();
        let Some(id) = world.random.pick(&ids).copied() else { return false };
        let now_ms = world.scheduler.now_ms();
        match world.random.between(0, 9) {
            0..=1 => {
                let until_ms = now_ms + world.random.between(500, 8_000);
                world.partition(id, until_ms);
            }
            2..=4 => {
                world.schedule_for_node(0, 0, id, NodeEvent::Drain(true));
                world.happens(1_500, 6_000, CallEvent::Undrain(id));
            }
            // A power failure at all sites.
            5 if world.random.chance(900) => ids.into_iter().for_each(|id| world.crash(id)),
            _ => return false,
        }
        true
    }

    fn check_settled(world: &World<Self>) -> Result<(), String> {
        world.check_final_state()
    }
}

impl Sim {
    pub(super) fn happens(&mut self, low: u64, high: u64, happens: CallEvent) {
        self.schedule(low, high, SimEvent::Work(happens));
    }

    /// Schedules an event for the node's current incarnation.
    pub(super) fn schedule_for_node(&mut self, low: u64, high: u64, id: NodeId, event: NodeEvent) {
        let incarnation = self.node(id).incarnation;
        self.happens(low, high, CallEvent::Node(id, Some(incarnation), Box::new(event)));
    }

    pub(super) fn process(&mut self, id: NodeId) -> &mut Process {
        self.work.processes.get_mut(&id).expect("the node is not running")
    }

    pub(super) fn now(&self, id: NodeId) -> Now {
        let real_ms = self.scheduler.now_ms();
        let steady_ms = self.nodes.get(&id).map_or(0, |node| node.clock(real_ms));
        Now { steady_ms, cluster: tandem_state::ClusterTime(1_000_000 + real_ms), ..Now::default() }
    }

    pub(super) fn state(&self, id: NodeId) -> &State {
        &self.nodes.get(&id).expect("unknown node id").state
    }

    /// Whether the node's lease is valid now.
    pub(super) fn holds(&self, id: NodeId) -> bool {
        let real_ms = self.scheduler.now_ms();
        self.nodes.get(&id).is_some_and(|node| node.belief().is_valid(node.clock(real_ms)))
    }

    /// Handles a message from a phone, received directly or relayed by another node.
    pub(super) fn incoming(&mut self, id: NodeId, flow: Flow, message: Message) {
        if self.process(id).is_serving {
            self.handle(id, Event::Received(flow, message));
        }
    }

    fn dispatch_to_node(
        &mut self,
        id: NodeId,
        of: Option<Incarnation>,
        event: Box<NodeEvent>,
    ) -> Result<(), String> {
        let now_ms = self.scheduler.now_ms();
        let node = self.node(id);
        if !node.up || of.is_some_and(|incarnation| incarnation != node.incarnation) {
            return Ok(());
        }
        if node.paused_until_ms > now_ms {
            let left_ms = node.paused_until_ms - now_ms;
            self.happens(left_ms, left_ms, CallEvent::Node(id, of, event));
            return Ok(());
        }
        match *event {
            NodeEvent::Datagram(flow, message) => self.incoming(id, flow, message),
            NodeEvent::Peer(message) => self.on_peer_message(id, message),
            NodeEvent::Transmit(packet) => return self.transmit(id, packet),
            NodeEvent::Timer(generation) if generation != self.process(id).timer_generation => {}
            NodeEvent::Timer(_) => self.handle(id, Event::Timer),
            NodeEvent::Retry(seq) => self.retry(id, seq),
            NodeEvent::GiveUp(seq) => self.outcome(id, seq, None),
            NodeEvent::Outcome(seq, outcome) => self.outcome(id, seq, Some(outcome)),
            NodeEvent::Own(event) => self.handle(id, event),
            NodeEvent::Drain(on) => self.propose_drain(id, on),
        }
        Ok(())
    }
}
