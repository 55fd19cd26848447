//! A simulated cluster of three [nodes](crate::node), with the log and the network between them and the devices.
//!
//! All nodes read one replica, and no message is lost while its node runs. [`crate::takeovers`] covers lagging replicas,
//! partitions and leases. A scenario's transcript therefore determines its run.

mod api;
mod explain;
#[cfg(test)]
mod impact;
mod log;
mod media;
mod mutant;
mod node;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_state::config::StoredAudio;
use tandem_state::{CallId, Cause, Cdr, ClusterTime, Command, Flow, NodeId, State, TenantId};
use tandem_switching::Now;
use tandem_switching::call::Input;
use tandem_switching::presence::blf::BusyExtensions;
use tandem_switching::presence::mwi::Mailboxes;

pub use mutant::Mutant;

use self::node::Process;
use super::devices::{Datagram, Devices, Network};
use super::scenario::{Action, Fault, Setup, Step};
use super::system::{Observation, Remains, System};
use super::witness::Witness;
use crate::node::{Event as NodeEvent, Requester, address_of, node_at};
use crate::scheduler::Scheduler;

const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// Cluster time at the start.
const START: ClusterTime = ClusterTime(1_800_000_000_000);
/// The delay between a device and a node.
const ACCESS_MS: u64 = 6;
/// The delay between nodes, and from a node to itself.
const PEER_MS: u64 = 1;
/// A killed node's watchdog reports that after this time.
const DEATH_NOTICE_MS: u64 = 30;
const RESTART_MS: u64 = 1_000;
const TICK_MS: u64 = 1_000;
/// An observation waits for whatever happens within this time, so that no timeout races with the next action.
const QUIET_MS: u64 = 120;
/// Long enough for every transaction to time out.
const LINGER_MS: u64 = 40_000;

enum Event {
    ToDevice(Datagram),
    /// For whichever process has the node's address by then.
    ToNode(NodeId, SocketAddr, Message),
    /// A message that another node relays over this node's flow.
    Relay(NodeId, Flow, Message),
    /// For one process of a node.
    Process(NodeId, u64, Box<NodeEvent>),
    Commit(NodeId, u64, Box<Command>, Requester),
    /// A clip would end, unless the call plays another by then.
    ClipEnds(NodeId, CallId, u32),
    Fault(Fault),
    DeathNotice(NodeId),
    Start(NodeId),
    /// A program's request, and how often it has been refused for the moment.
    Api(Action, u32),
}

pub struct Simulation {
    mutant: Mutant,
    scheduler: Scheduler<Event>,
    next_tick_ms: u64,
    presence_checked_ms: u64,
    /// When the last prompt that has begun is over.
    prompts_end_ms: u64,
    devices: Devices,
    state: Arc<State>,
    processes: BTreeMap<NodeId, Process>,
    proposals: u64,
    /// The commands that nodes have committed for calls and phones, and their bytes.
    committed: (u64, u64),
    /// More than an idle tick has been applied since the invariants were checked.
    has_changed: bool,
    busy: BusyExtensions,
    mailboxes: Mailboxes,
    /// The voicemail messages that are being recorded.
    messages: BTreeMap<u128, (TenantId, StoredAudio)>,
    notifications: u32,
    cdrs: Vec<Cdr>,
    queue_log: Vec<tandem_state::queues::log::QueueRecord>,
    calls_begun: usize,
    errors: Vec<String>,
    /// The answer of `explain` for the call of the present step.
    prediction: Option<explain::Prediction>,
    asks_explain: bool,
    loses_proposals: bool,
    witness: Witness,
    /// Each SIP message, commit and media plan, if it is kept.
    trace: Option<Vec<String>>,
}

impl Simulation {
    /// A configured cluster, with all phones registered.
    pub fn new(setup: &Setup, mutant: Mutant) -> Simulation {
        let network =
            Network { nodes: NODES.map(address_of).into(), subnet: [198, 51, 100], has_variants: true };
        let mut simulation = Simulation {
            mutant,
            scheduler: Scheduler::new(),
            next_tick_ms: TICK_MS,
            presence_checked_ms: 0,
            prompts_end_ms: 0,
            devices: Devices::new(setup, &network),
            state: Arc::default(),
            processes: BTreeMap::new(),
            proposals: 0,
            committed: (0, 0),
            has_changed: true,
            busy: BusyExtensions::default(),
            mailboxes: Mailboxes::default(),
            messages: BTreeMap::new(),
            notifications: 0,
            cdrs: Vec::new(),
            queue_log: Vec::new(),
            calls_begun: 0,
            errors: Vec::new(),
            prediction: None,
            asks_explain: true,
            loses_proposals: false,
            witness: Witness::default(),
            trace: None,
        };
        NODES.into_iter().for_each(|node| simulation.start(node));
        simulation.configure(setup.apply_file(&network));
        for begin in [Devices::register, Devices::subscribe] {
            begin(&mut simulation.devices, simulation.scheduler.now_ms());
            simulation.flush_devices();
            simulation.run_until(simulation.scheduler.now_ms() + 200);
        }
        simulation
    }

    /// Keeps a trace from here on.
    pub fn with_trace(self) -> Simulation {
        Simulation { trace: Some(Vec::new()), ..self }
    }

    /// Leaves out the leader's periodic job, whose cost is no call's.
    #[cfg(test)]
    pub(super) fn without_jobs(self) -> Simulation {
        Simulation { presence_checked_ms: u64::MAX - TICK_MS, ..self }
    }

    /// From here on, a node's uncommitted proposals die with it, as those of a leader do.
    pub fn losing_proposals(self) -> Simulation {
        Simulation { loses_proposals: true, ..self }
    }

    /// The number and the bytes of the commands so far, without ticks, leases and configuration.
    pub fn committed(&self) -> (u64, u64) {
        self.committed
    }

    pub fn trace(&self) -> String {
        self.trace.as_deref().unwrap_or_default().join("\n")
    }

    fn note(&mut self, line: impl FnOnce() -> String) {
        let now_ms = self.scheduler.now_ms();
        self.trace
            .iter_mut()
            .zip([line])
            .for_each(|(trace, line)| trace.push(format!("{now_ms:>6} {}", line())));
    }

    fn note_datagram(&mut self, Datagram { from, to, message }: &Datagram) {
        self.note(|| {
            format!(
                "{} > {} {}",
                from.ip(),
                to.ip(),
                String::from_utf8_lossy(message.bytes()).replace("\r\n", " | ")
            )
        });
    }

    pub(super) fn now(&self) -> Now {
        let steady_ms = self.scheduler.now_ms();
        Now { steady_ms, cluster: START.plus_ms(steady_ms), ..Now::default() }
    }

    /// Puts a message on the network.
    fn transmit(&mut self, datagram: Datagram) {
        self.note_datagram(&datagram);
        match node_at(datagram.to) {
            Some(node) => {
                let delay_ms = if node_at(datagram.from).is_some() { PEER_MS } else { ACCESS_MS };
                self.scheduler.schedule(delay_ms, Event::ToNode(node, datagram.from, datagram.message));
            }
            None => self.scheduler.schedule(ACCESS_MS, Event::ToDevice(datagram)),
        }
    }

    fn flush_devices(&mut self) {
        self.devices.take_datagrams().into_iter().for_each(|datagram| self.transmit(datagram));
        self.devices.take_digits().into_iter().for_each(|digits| self.send_digits(&digits));
    }

    fn next_timeout_ms(&self) -> u64 {
        let nodes = self.processes.values().filter_map(|process| process.node.due_ms());
        nodes
            .chain(self.devices.poll_timeout())
            .fold(self.next_tick_ms, u64::min)
            .max(self.scheduler.now_ms())
    }

    /// Returns when the last message, commit or call timer was.
    fn run_until(&mut self, end_ms: u64) -> u64 {
        let mut active_ms = 0;
        loop {
            let due_ms = self.next_timeout_ms();
            match self.scheduler.next(due_ms.min(end_ms)) {
                Some(event) => {
                    active_ms = self.scheduler.now_ms();
                    self.dispatch(event);
                }
                None if due_ms <= end_ms => self.fire_timers(due_ms),
                None => return active_ms,
            }
        }
    }

    fn has_timeout_soon(&self) -> bool {
        let soon_ms = self.scheduler.now_ms() + QUIET_MS;
        self.prompts_end_ms > self.scheduler.now_ms()
            || self
                .processes
                .values()
                .any(|process| process.node.call_timeout_ms().is_some_and(|at| at <= soon_ms))
    }

    fn fire_timers(&mut self, now_ms: u64) {
        if self.next_tick_ms <= now_ms {
            self.next_tick_ms = now_ms + TICK_MS;
            self.commit_now(Command::Tick);
        }
        // The leader's job. An observation adds ticks, but does not hasten it.
        if self.presence_checked_ms + TICK_MS <= now_ms {
            self.presence_checked_ms = now_ms;
            for tenant in tandem_state::queues::presence::outdated_tenants(&self.state) {
                self.commit_now(Command::OfferCalls { tenant });
            }
        }
        self.devices.handle_timeout(now_ms);
        self.flush_devices();
        for node in NODES {
            if self
                .processes
                .get(&node)
                .and_then(|process| process.node.due_ms())
                .is_some_and(|at| at <= now_ms)
            {
                self.on_node_event(node, NodeEvent::Timer);
            }
        }
    }

    fn dispatch(&mut self, event: Event) {
        match event {
            Event::ToDevice(datagram) => {
                self.devices.receive(self.scheduler.now_ms(), &datagram);
                self.flush_devices();
            }
            Event::ToNode(node, from, message) => {
                if let Some(flow) = self.flow_from(node, from) {
                    self.on_node_event(node, NodeEvent::Received(flow, message));
                }
            }
            Event::Relay(node, flow, message) if self.processes.contains_key(&node) => {
                self.send(node, &flow, message)
            }
            Event::Process(node, incarnation, event) if self.incarnation(node) == Some(incarnation) => {
                self.on_node_event(node, *event);
            }
            Event::Relay(..) | Event::Process(..) => {}
            Event::Commit(node, incarnation, ..)
                if self.loses_proposals && self.incarnation(node) != Some(incarnation) => {}
            Event::Commit(node, incarnation, command, requester) => {
                self.commit(node, incarnation, *command, requester)
            }
            Event::ClipEnds(node, call, clip) => {
                if self.call(node, call).is_some_and(|owned| owned.media.plays(clip)) {
                    self.on_node_event(node, NodeEvent::Input(call, None, Box::new(Input::Played(clip))));
                }
            }
            Event::Fault(fault) => self.strike(&fault),
            Event::DeathNotice(node) => self.end_lease(node),
            Event::Start(node) => self.start(node),
            Event::Api(action, tries) => self.request(action, tries),
        }
    }

    fn strike(&mut self, fault: &Fault) {
        self.note(|| format!("{fault:?}"));
        let drained = NODES
            .into_iter()
            .filter(|node| self.state.nodes.records().get(node).is_some_and(|record| record.draining));
        for node in drained.collect::<Vec<NodeId>>() {
            self.commit_now(Command::Drain { node, on: false, reason: String::new(), is_repeat: false });
        }
        match *fault {
            Fault::Kill { node, .. } => {
                let node = NodeId(node.into());
                self.renew(node);
                self.processes.remove(&node);
                self.devices.on_node_lost(self.scheduler.now_ms(), address_of(node));
                self.flush_devices();
                self.scheduler.schedule(DEATH_NOTICE_MS, Event::DeathNotice(node));
                self.scheduler.schedule(RESTART_MS, Event::Start(node));
            }
            Fault::Drain { node, .. } => {
                self.commit_now(Command::Drain {
                    node: NodeId(node.into()),
                    on: true,
                    reason: String::new(),
                    is_repeat: false,
                });
            }
        }
    }

    fn incarnation(&self, node: NodeId) -> Option<u64> {
        self.processes.get(&node).map(|process| process.incarnation)
    }

    /// Schedules an event for the node's present process.
    fn later(&mut self, delay_ms: u64, node: NodeId, event: NodeEvent) {
        if let Some(incarnation) = self.incarnation(node) {
            self.scheduler.schedule(delay_ms, Event::Process(node, incarnation, Box::new(event)));
        }
    }

    /// Sends an input to a call's owner.
    fn send_to_owner(&mut self, call: CallId, input: Input) {
        if let Some(owner) = self.state.calls.active().get(&call).map(|call| call.owner) {
            self.later(PEER_MS, owner, NodeEvent::Input(call, None, Box::new(input)));
        }
    }
}

impl System for Simulation {
    fn begin(&mut self, step: &Step) -> Result<(), String> {
        self.note(|| format!("=== {step}"));
        self.prediction = self.asks_explain.then(|| self.predict(step)).flatten();
        self.witness.begin(self.now().cluster, step);
        self.devices.act(self.scheduler.now_ms(), &step.action);
        self.flush_devices();
        self.request(step.action.clone(), 0);
        if let Some(fault @ (Fault::Kill { after_ms, .. } | Fault::Drain { after_ms, .. })) = &step.fault {
            self.scheduler.schedule((*after_ms).into(), Event::Fault(fault.clone()));
        }
        Ok(())
    }

    fn pass(&mut self, ms: u64) -> u64 {
        self.run_until(self.scheduler.now_ms() + ms.saturating_sub(QUIET_MS));
        // Agents whose wrap-up has ended get their offers before anybody looks.
        self.next_tick_ms = self.scheduler.now_ms();
        for _ in 0..20 {
            let was_due = self.has_timeout_soon();
            let active_ms = self.run_until(self.scheduler.now_ms() + QUIET_MS);
            if active_ms + 3 * ACCESS_MS < self.scheduler.now_ms() && !was_due && !self.has_timeout_soon() {
                break;
            }
        }
        self.scheduler.now_ms()
    }

    fn observe(&mut self) -> Observation {
        let mut seen = self.devices.observe();
        self.observe_media(&mut seen);
        self.observe_api(&mut seen);
        seen.unexplained = Vec::from_iter(self.prediction.take().and_then(|said| said.compare(&seen)));
        self.witness.observe(self.now().cluster, &seen);
        seen
    }

    fn hang_up_all(&mut self) {
        for call in self.state.calls.active().keys().copied().collect::<Vec<CallId>>() {
            self.send_to_owner(call, Input::HangUp(Cause::AdminHangup));
        }
    }

    fn remains(&mut self) -> Remains {
        self.pass(TICK_MS);
        if !self.leftovers().is_empty() {
            self.pass(LINGER_MS);
        }
        Remains {
            leftovers: self.leftovers(),
            carried: self.devices.carried(),
            charges: self.charges(),
            spent: self.spent(),
            misrecorded: self.misrecorded(),
        }
    }
}
