//! The call workload for the lease simulation, and its events.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tandem_sip::message::Message;
use tandem_state::config::{ConfigChange, Limits, Tenant};
use tandem_state::{
    Applied, Batch, CallEpoch, CallId, Command, Event, Flow, Incarnation, NodeId, Outcome, State, Transport,
};
use tandem_switching::Now;
use tandem_switching::call::Input;
use tandem_switching::requests::task;

use super::callers::PHONES_MAX;
use super::observer::Witness;
use super::phone::{Phone, extension};
use super::process::Process;
use super::wire::{Packet, Tell};
use super::{Mutant, Report};
use crate::leases::{Happening, Work, World};

/// The workload's state: node processes, phones and the observer.
pub(crate) struct Calls {
    pub(super) mutant: Mutant,
    pub(super) processes: BTreeMap<NodeId, Process>,
    pub(super) phones: Vec<Phone>,
    pub(super) witness: Witness,
    pub(super) report: Report,
    pub(super) calm: bool,
}

/// The simulation with the call workload.
pub(super) type Sim = World<Calls>;

/// A scheduled event of the call workload.
pub(crate) enum Happens {
    /// Two new phones register.
    Dial,
    /// A phone calls its partner.
    Call(usize),
    /// A phone's timer fires.
    Phone(usize, u64),
    /// A node's message reaches a phone.
    ToPhone(usize, NodeId, Message),
    /// An event for a node's process, which may be paused or dead by then. `None` matches any incarnation.
    Node(NodeId, Option<Incarnation>, Box<ToNode>),
    /// Media timeouts are checked.
    Listen,
    /// A node is undrained.
    Undrain(NodeId),
}

/// An event for a node's process.
pub(crate) enum ToNode {
    /// A message from a phone arrives.
    Datagram(Flow, Message),
    /// A message from another node arrives.
    Tell(Tell),
    /// The first message in a flow's queue is sent.
    Leave(Packet),
    /// The timer fires. Only the latest generation counts.
    Timer(u64),
    /// A proposal is resent if it is still unanswered.
    Retry(u64),
    /// A proposal times out.
    GiveUp(u64),
    /// A proposal's outcome arrives.
    Told(u64, Outcome),
    /// Applied events arrive.
    Follow(Vec<Event>),
    /// An input arrives for a call that the node owned under this epoch.
    Input(CallId, CallEpoch, Input),
    /// The replica has caught up with the commit index that a task waits for.
    CaughtUp(u64),
    /// A draining node hands over its calls.
    HandOver,
    /// The node is drained or undrained.
    Drain(bool),
}

impl Calls {
    pub(super) fn new(mutant: Mutant) -> Calls {
        Calls {
            mutant,
            processes: BTreeMap::new(),
            phones: Vec::new(),
            witness: Witness::default(),
            report: Report::default(),
            calm: false,
        }
    }
}

impl Work for Calls {
    type Happening = Happens;
    const PEACE_MS: u64 = 75_000;

    fn genesis(&self) -> Vec<Command> {
        let tenant = Tenant {
            name: "acme".to_owned(),
            domain: "acme.example".to_owned(),
            timezone: "UTC".to_owned(),
            currency: "GBP".to_owned(),
            limits: Limits { calls: None, calls_per_second: None, registrations: None, storage_mb: None },
            dial_rules: None,
            account: None,
            reseller: String::new(),
            recording: None,
        };
        let extensions = (1..=PHONES_MAX).map(|nth| {
            let extension = extension((100 + nth).to_string());
            ConfigChange::put("acme", extension)
        });
        let changes = std::iter::once(ConfigChange::tenant(tenant)).chain(extensions).collect();
        vec![Command::Configure { changes }]
    }

    fn begin(world: &mut World<Self>) {
        world.happens(1_500, 2_500, Happens::Dial);
        world.happens(1_000, 1_000, Happens::Listen);
    }

    fn happen(world: &mut World<Self>, happening: Happens) -> Result<(), String> {
        world.keep_peace();
        match happening {
            Happens::Dial => world.dial(),
            Happens::Call(caller) => world.call(caller),
            Happens::Phone(nth, armed) => world.phone_wakes(nth, armed),
            Happens::ToPhone(nth, from, message) => return world.phone_hears(nth, from, &message),
            Happens::Node(id, incarnation, what) => return world.reach(id, incarnation, what),
            Happens::Listen => world.listen(),
            Happens::Undrain(id) => world.node_happens(0, 0, id, ToNode::Drain(false)),
        }
        Ok(())
    }

    fn read(&self, state: &State, entry: &Batch) -> Batch {
        self.mutant.read(state, entry)
    }

    fn applied(world: &mut World<Self>, id: NodeId, entry: &Batch, applied: &Applied) -> Result<(), String> {
        world.log_applied(id, entry, applied)
    }

    fn started(world: &mut World<Self>, id: NodeId) {
        let (seed, now) = (world.random.number(), world.now(id).cluster);
        world.work.processes.insert(id, Process::new(seed, now));
    }

    fn died(world: &mut World<Self>, id: NodeId) {
        world.work.processes.remove(&id);
    }

    fn fault(world: &mut World<Self>) -> bool {
        let ids: Vec<NodeId> = world.nodes.keys().copied().collect();
        let Some(id) = world.random.pick(&ids).copied() else { return false };
        let now_ms = world.agenda.now_ms();
        match world.random.between(0, 9) {
            0..=1 => {
                let until_ms = now_ms + world.random.between(500, 8_000);
                world.cut_off(id, until_ms);
            }
            2..=4 => {
                world.node_happens(0, 0, id, ToNode::Drain(true));
                world.happens(1_500, 6_000, Happens::Undrain(id));
            }
            // A power failure at all sites.
            5 if world.random.chance(900) => ids.into_iter().for_each(|id| world.crash(id)),
            _ => return false,
        }
        true
    }

    fn settled(world: &World<Self>) -> Result<(), String> {
        world.all_is_over()
    }
}

impl Sim {
    pub(super) fn happens(&mut self, low: u64, high: u64, happens: Happens) {
        self.after(low, high, Happening::Work(happens));
    }

    /// Schedules an event for the node's current incarnation.
    pub(super) fn node_happens(&mut self, low: u64, high: u64, id: NodeId, what: ToNode) {
        let incarnation = self.node(id).incarnation;
        self.happens(low, high, Happens::Node(id, Some(incarnation), Box::new(what)));
    }

    pub(super) fn process(&mut self, id: NodeId) -> &mut Process {
        self.work.processes.get_mut(&id).expect("the node is not running")
    }

    pub(super) fn now(&self, id: NodeId) -> Now {
        let real_ms = self.agenda.now_ms();
        let steady_ms = self.nodes.get(&id).map_or(0, |node| node.clock(real_ms));
        Now { steady_ms, cluster: tandem_state::ClusterTime(1_000_000 + real_ms), stalled_ms: 0 }
    }

    pub(super) fn state(&self, id: NodeId) -> &State {
        &self.nodes.get(&id).expect("unknown node id").state
    }

    /// Whether the node's lease is valid now.
    pub(super) fn holds(&self, id: NodeId) -> bool {
        let real_ms = self.agenda.now_ms();
        self.nodes.get(&id).is_some_and(|node| node.belief().holds(node.clock(real_ms)))
    }

    fn reach(&mut self, id: NodeId, of: Option<Incarnation>, what: Box<ToNode>) -> Result<(), String> {
        let now_ms = self.agenda.now_ms();
        let node = self.node(id);
        if !node.up || of.is_some_and(|incarnation| incarnation != node.incarnation) {
            return Ok(());
        }
        if node.paused_until_ms > now_ms {
            let left_ms = node.paused_until_ms - now_ms;
            self.happens(left_ms, left_ms, Happens::Node(id, of, what));
            return Ok(());
        }
        match *what {
            ToNode::Datagram(flow, message) => self.incoming(id, flow, message),
            ToNode::Tell(tell) => self.told_by_a_peer(id, tell),
            ToNode::Leave(packet) => return self.leaves(id, packet),
            ToNode::Timer(armed) => self.timer(id, armed),
            ToNode::Retry(seq) => self.retry(id, seq),
            ToNode::GiveUp(seq) => self.outcome(id, seq, None),
            ToNode::Told(seq, outcome) => self.outcome(id, seq, Some(outcome)),
            ToNode::Follow(events) => self.follow(id, &events),
            ToNode::Input(call, had, input) => self.input_of(id, call, had, input),
            ToNode::CaughtUp(nth) => self.errand(id, nth, task::Input::CaughtUp(true)),
            ToNode::HandOver => self.hand_over(id),
            ToNode::Drain(on) => self.order_drain(id, on),
        }
        self.settle(id);
        Ok(())
    }
}

/// A node's RTP addresses, for the SDP sent to phones.
pub(super) fn media(id: NodeId, ends: usize) -> Vec<SocketAddr> {
    let last = u8::try_from(id.0).unwrap_or(0);
    (0..).map(|end| ([127, 0, 0, last], 40_000 + 2 * end).into()).take(ends).collect()
}

/// The UDP flow from a node to a phone.
pub(super) fn flow(node: NodeId, remote: SocketAddr) -> Flow {
    let last = u8::try_from(node.0).unwrap_or(0);
    Flow { node, transport: Transport::Udp, local: ([127, 0, 0, last], 5060).into(), remote, connection: 0 }
}
