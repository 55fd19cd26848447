//! One simulated node, for every simulation of calls. It runs the production machines and
//! [effects](tandem_switching::call::Shell), and decides nothing. Its simulation supplies the log, the clock and the
//! network: it passes an [`Event`] to [`Node::handle`], and then carries out what [`Node::poll`] returns.

mod effects;
mod media;
mod orders;

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use tandem_media::plan::MediaPlan;
use tandem_sip::digest::NonceKey;
use tandem_sip::message::Message;
use tandem_state::config::{Proxy, Subscription};
use tandem_state::{
    CallEpoch, CallId, Cause, ClusterTime, Command, FileHash, Flow, NodeId, Outcome, State, TenantId,
    Transport,
};
use tandem_switching::call::{Awaited, Effect, Input, PRODUCT, ResolveRequest, Settings};
use tandem_switching::context::{DecisionContext, Lease, Load, NodeContext};
use tandem_switching::endpoint::dialog::{self, DialogId, OwnsDialogs};
use tandem_switching::endpoint::{self, Endpoint};
use tandem_switching::registrar::registration::BindingId;
use tandem_switching::requests::task::{self, RequestTask, WriteCdr};
use tandem_switching::requests::{self, HandlerConfig, JoinRequest, NewCall, RequestHandler};
use tandem_switching::routing::ThisNode;
use tandem_switching::routing::rating::LoadedRates;
use tandem_switching::routing::trunks::Hop;
use tandem_switching::{Call, Machine, Now};

pub(crate) use self::media::Session;
use self::orders::Work;
use crate::calls::devices::ipv6_of;
use crate::world::Random;

pub(crate) fn address_of(node: NodeId) -> SocketAddr {
    ([192, 0, 2, u8::try_from(node.0).unwrap_or(0)], 5060).into()
}

pub(crate) fn node_at(address: SocketAddr) -> Option<NodeId> {
    (1..=9).map(NodeId).find(|node| ipv6_of(address_of(*node)).ip() == ipv6_of(address).ip())
}

pub(crate) fn rtp_ipv6(node: NodeId) -> Ipv6Addr {
    match ipv6_of(address_of(node)).ip() {
        IpAddr::V6(own) => own,
        IpAddr::V4(own) => own.to_ipv6_mapped(),
    }
}

pub(crate) fn udp_flow(node: NodeId, remote: SocketAddr) -> Flow {
    let local = if remote.is_ipv6() { ipv6_of(address_of(node)) } else { address_of(node) };
    Flow { node, transport: Transport::Udp, local, remote, connection: 0 }
}

/// The node's replica, clock and lease at this moment.
#[derive(Clone, Copy)]
pub(crate) struct Environment<'a> {
    pub(crate) view: &'a State,
    pub(crate) now: Now,
    pub(crate) lease: Lease,
}

pub(crate) enum Event {
    Received(Flow, Message),
    /// A message could not be sent, because its connection has closed.
    Closed(Flow),
    Timer,
    /// For a call, if it has this epoch.
    Input(CallId, Option<CallEpoch>, Box<Input>),
    /// `None` if the outcome is unknown.
    Proposed(Requester, Option<Outcome>),
    Task(u64, task::Input),
    Resolve(CallId, Box<ResolveRequest>),
    Follow(Vec<tandem_state::Event>),
    /// The node begins to follow the log.
    Reconcile,
    HandOver,
}

/// The receiver of a proposal's outcome.
#[derive(Debug, Clone)]
pub(crate) enum Requester {
    Call(CallId, CallEpoch, Awaited),
    Task(u64),
    Nobody,
}

pub(crate) enum Output {
    Send(Flow, Message),
    /// A phone's message for the owner of its call.
    Forward(NodeId, Flow, Message),
    /// For the owner of this call.
    HangUp(CallId, Cause),
    Propose(Box<Command>, Requester),
    Later(Wait, Event),
    /// A subscription needs a NOTIFY on this flow.
    Notify(TenantId, Box<Subscription>, Flow),
    /// The node has begun this call, or has taken it over.
    Owns(CallId),
    Plan(CallId, MediaPlan),
    /// An effect that needs more than a node and its ports.
    Effect(CallId, Effect),
}

/// The reason for a delay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wait {
    Nothing,
    MediaWorker,
    CatchUp,
    CommitAndCatchUp,
    /// A draining node tries again to hand over the calls that could not move.
    NextHandover,
}

/// The places at which a simulation can plant a bug.
pub(crate) trait Plant {
    /// Changes an effect of a call with this epoch. False if it is dropped.
    fn passes_effect(&self, epoch: CallEpoch, effect: &mut Effect) -> bool;

    fn passes_input(&self, _: &Input) -> bool {
        true
    }

    /// The epoch that the machine of a new owner is told.
    fn told_epoch(&self, epoch: CallEpoch) -> CallEpoch {
        epoch
    }

    fn skips_freeze(&self) -> bool {
        false
    }

    fn skips_fencing(&self) -> bool {
        false
    }
}

pub(crate) struct OwnedCall {
    pub(crate) machine: Call,
    pub(crate) media: Session,
    /// It differs from the machine's only with a planted bug.
    pub(crate) epoch: CallEpoch,
}

/// The machines that take a context.
struct Deciders {
    endpoint: Endpoint,
    handler: RequestHandler,
    tasks: BTreeMap<u64, Box<dyn RequestTask>>,
}

/// The memory of one process.
pub(crate) struct Node {
    here: ThisNode,
    settings: Settings,
    plant: Box<dyn Plant>,
    seed: u64,
    random: RefCell<Random>,
    deciders: RefCell<Deciders>,
    calls: BTreeMap<CallId, OwnedCall>,
    dialogs: BTreeMap<DialogId, CallId>,
    is_draining: bool,
    /// Each is begun when the machines have no output left.
    work: VecDeque<Work>,
    outputs: VecDeque<Output>,
    due_ms: Option<u64>,
    /// Counts the tasks and media sessions.
    last_number: u64,
}

impl Node {
    pub(crate) fn new(
        node: NodeId,
        seed: u64,
        now: ClusterTime,
        settings: Settings,
        plant: Box<dyn Plant>,
    ) -> Node {
        let config = HandlerConfig {
            nonces: NonceKey::new([7; 32]),
            settings: settings.clone(),
            registrar_limits: Default::default(),
            pacer_limits: Default::default(),
            calls_max: 1_000,
        };
        let endpoint = Endpoint::new(PRODUCT.to_owned(), seed, 1);
        let handler = RequestHandler::new(config, now);
        let (own, rtp_ipv6) = (address_of(node), settings.rtp_ipv6);
        let udp = std::iter::once(own).chain(rtp_ipv6.map(|_| ipv6_of(own))).collect();
        Node {
            here: ThisNode { node, udp, rtp: own.ip(), rtp_ipv6 },
            settings,
            plant,
            seed,
            random: RefCell::new(Random::new(seed)),
            deciders: RefCell::new(Deciders { endpoint, handler, tasks: BTreeMap::new() }),
            calls: BTreeMap::new(),
            dialogs: BTreeMap::new(),
            is_draining: false,
            work: VecDeque::new(),
            outputs: VecDeque::new(),
            due_ms: None,
            last_number: 0,
        }
    }

    pub(crate) fn context<'a>(
        &'a self,
        Environment { view, now, lease }: Environment<'a>,
    ) -> NodeContext<'a> {
        NodeContext { now, view, here: &self.here, lease, local: self }
    }

    /// A connection lasts as long as the process.
    pub(crate) fn flow_to(&self, remote: SocketAddr, transport: Transport) -> Flow {
        let connection = if transport == Transport::Udp { 0 } else { self.seed };
        Flow { transport, connection, ..udp_flow(self.here.node, remote) }
    }

    pub(crate) fn owned(&self) -> &BTreeMap<CallId, OwnedCall> {
        &self.calls
    }

    pub(crate) fn owner_of(&self, dialog: DialogId) -> Option<&OwnedCall> {
        self.calls.get(self.dialogs.get(&dialog)?)
    }

    pub(crate) fn media_mut(&mut self, call: CallId) -> Option<&mut Session> {
        Some(&mut self.calls.get_mut(&call)?.media)
    }

    /// The number of calls, dialogs and tasks.
    pub(crate) fn machines(&self) -> usize {
        self.calls.len() + self.dialogs.len() + self.deciders.borrow().tasks.len()
    }

    /// The next timeout of any machine, as of the last [`Node::poll`].
    pub(crate) fn due_ms(&self) -> Option<u64> {
        self.due_ms
    }

    pub(crate) fn call_timeout_ms(&self) -> Option<u64> {
        self.calls.values().filter_map(|call| call.machine.poll_timeout()).min()
    }

    pub(crate) fn handle(&mut self, at: Environment<'_>, event: Event) {
        match event {
            Event::Received(flow, message) => self.endpoint(at, endpoint::Input::Received { flow, message }),
            Event::Closed(flow) => self.endpoint(at, endpoint::Input::FlowLost { flow }),
            Event::Timer => self.on_timer(at),
            Event::Input(call, epoch, input) => {
                if epoch.is_none() || self.calls.get(&call).map(|owned| owned.epoch) == epoch {
                    self.input(at, call, *input);
                }
            }
            Event::Proposed(Requester::Call(call, epoch, awaited), outcome) => {
                if let Some(input) = awaited.input(outcome) {
                    self.handle(at, Event::Input(call, Some(epoch), Box::new(input)));
                }
            }
            Event::Proposed(Requester::Task(task), outcome) => {
                self.handle(at, Event::Task(task, task::Input::Proposed(outcome)))
            }
            Event::Proposed(Requester::Nobody, _) => {}
            Event::Task(task, input) => self.decide(at, |deciders, ctx| {
                if let Some(task) = deciders.tasks.get_mut(&task) {
                    task.handle_input(ctx, input);
                }
            }),
            Event::Resolve(call, request) => self.resolve_targets(at, call, &request),
            Event::Follow(events) => self.follow(at, &events),
            Event::Reconcile => self.reconcile(at),
            Event::HandOver => self.hand_over(),
        }
    }

    /// Runs the machines until one needs the world outside.
    pub(crate) fn poll(&mut self, at: Environment<'_>) -> Option<Output> {
        while self.outputs.is_empty() {
            let Deciders { endpoint, handler, tasks } = self.deciders.get_mut();
            if let Some(output) = endpoint.poll_output() {
                self.on_endpoint_output(at, output);
            } else if let Some(output) = handler.poll_output() {
                self.on_request_output(at, output);
            } else if let Some((task, output)) =
                tasks.iter_mut().find_map(|(id, task)| Some((*id, task.poll_output()?)))
            {
                self.on_task_output(at, task, output);
            } else if let Some((call, output)) =
                self.calls.iter_mut().find_map(|(id, call)| Some((*id, call.machine.poll_output()?)))
            {
                self.on_call_output(at, call, output);
            } else {
                self.tidy(at.now.steady_ms);
                let work = self.work.pop_front()?;
                self.begin_work(at, work);
            }
        }
        self.outputs.pop_front()
    }

    fn decide<T>(&self, at: Environment<'_>, decide: impl FnOnce(&mut Deciders, &NodeContext<'_>) -> T) -> T {
        decide(&mut self.deciders.borrow_mut(), &self.context(at))
    }

    fn endpoint(&mut self, at: Environment<'_>, input: endpoint::Input) {
        self.decide(at, |deciders, ctx| deciders.endpoint.handle_input(ctx, input));
    }

    fn input(&mut self, at: Environment<'_>, call: CallId, input: Input) {
        if let Some(owned) = self.calls.get_mut(&call).filter(|_| self.plant.passes_input(&input)) {
            owned.machine.handle_input(at.now, input);
        }
    }

    fn emit(&mut self, output: Output) {
        self.outputs.push_back(output);
    }

    fn on_timer(&mut self, at: Environment<'_>) {
        let is_due = |due_ms: Option<u64>| due_ms.is_some_and(|due_ms| due_ms <= at.now.steady_ms);
        self.decide(at, |deciders, ctx| {
            deciders.endpoint.handle_timeout(ctx);
            let due = deciders.tasks.values_mut().filter(|task| is_due(task.poll_timeout()));
            due.for_each(|task| task.handle_timeout(ctx));
        });
        let calls = self.calls.values_mut().map(|owned| &mut owned.machine);
        calls.filter(|call| is_due(call.poll_timeout())).for_each(|call| call.handle_timeout(at.now));
    }

    /// Drops the machines that have finished, and sets the timer.
    fn tidy(&mut self, now_ms: u64) {
        let finished = self.calls.iter().filter(|(_, call)| call.machine.is_finished()).map(|(id, _)| *id);
        finished.collect::<Vec<CallId>>().into_iter().for_each(|call| self.forget(call));
        let calls_ms = self.call_timeout_ms();
        let Deciders { endpoint, tasks, .. } = self.deciders.get_mut();
        tasks.retain(|_, task| !task.is_finished());
        let due = tasks.values().filter_map(|task| task.poll_timeout()).chain(calls_ms);
        // Like the real timer, that of transactions has a coarse grain.
        let transactions_ms = endpoint.poll_timeout(now_ms).map(|at| at.next_multiple_of(20));
        self.due_ms = due.chain(transactions_ms).min().map(|at| at.max(now_ms + 1));
    }

    fn add_task(&mut self, task: Box<dyn RequestTask>) {
        self.last_number += 1;
        self.deciders.get_mut().tasks.insert(self.last_number, task);
    }

    /// A restarted process has other ports than the former one, as it would at random.
    fn open_session(&mut self, ends: usize) -> Session {
        self.last_number += 1;
        let block = (self.last_number + 97 * (self.seed % 480)) % 480;
        Session::new(SocketAddr::new(self.here.rtp, 2_000 + 128 * u16::try_from(block).unwrap_or(0)), ends)
    }

    fn own(&mut self, call: OwnedCall) {
        let id = call.machine.id();
        self.dialogs.extend(call.machine.dialogs().map(|dialog| (dialog, id)));
        self.calls.insert(id, call);
        self.emit(Output::Owns(id));
    }

    fn forget(&mut self, call: CallId) {
        self.calls.remove(&call);
        self.dialogs.retain(|_, owner| *owner != call);
    }

    fn on_endpoint_output(&mut self, at: Environment<'_>, output: endpoint::Output) {
        match output {
            endpoint::Output::Send { flow, bytes } => {
                self.emit(Output::Send(flow, Message::parse(bytes).expect("Tandem sends valid SIP")));
            }
            endpoint::Output::Forward { owner, flow, message } => {
                self.emit(Output::Forward(owner, flow, message))
            }
            endpoint::Output::Deliver { dialog, event } => {
                match (self.dialogs.get(&dialog).copied(), event) {
                    (Some(call), event) => self.input(at, call, Call::input_of(dialog, event)),
                    (None, dialog::Event::Request { key, message, flow }) => {
                        self.endpoint(at, endpoint::Input::Undelivered { key, message, flow });
                    }
                    (None, _) => {}
                }
            }
            endpoint::Output::New(request) => {
                self.decide(at, |deciders, ctx| deciders.handler.receive(ctx, request))
            }
            // No simulated node takes the call.
            endpoint::Output::Offer { invite, .. } => {
                self.endpoint(at, endpoint::Input::OfferClosed { invite, taker: None })
            }
            endpoint::Output::NewLease(epoch) => self.tell_calls(at, |_, _| vec![Input::NewLease { epoch }]),
            endpoint::Output::Stray(_) | endpoint::Output::Count(_) => {}
        }
    }

    fn on_request_output(&mut self, at: Environment<'_>, output: requests::Output) {
        match output {
            requests::Output::Answer(request, answer) => {
                self.endpoint(at, endpoint::Input::Answer { request, answer })
            }
            requests::Output::Begin(new) => self.begin_call(at, *new),
            // No simulated phone changes its node between a challenge and its response.
            requests::Output::AskIssuer(request, _) => self.decide(at, |deciders, ctx| {
                deciders.handler.receive_confirmed(
                    ctx,
                    request,
                    requests::authentication::IssuerSays::Nothing,
                )
            }),
            requests::Output::Join(join) => self.join_call(at, *join),
            requests::Output::Refused(refused) => {
                let task = WriteCdr::of_refused(&self.context(at), *refused);
                self.add_task(Box::new(task));
            }
            requests::Output::QueueTask(mut task) => {
                self.decide(at, |deciders, ctx| {
                    task.handle_input(ctx, task::Input::Start);
                    deciders.handler.pacer.release(ctx.now.steady_ms);
                });
                self.add_task(task);
            }
            requests::Output::Propose(command) => self.emit(Output::Propose(command, Requester::Nobody)),
            requests::Output::Drop(request) => self.endpoint(at, endpoint::Input::Drop(request)),
            requests::Output::Emergency(call) => {
                self.emit(Output::Propose(Box::new(Command::Emergency(call)), Requester::Nobody))
            }
            requests::Output::Refreshed(..) | requests::Output::Count(_) => {}
        }
    }

    fn begin_call(&mut self, at: Environment<'_>, new: NewCall) {
        let (key, is_received) = (new.request.key.clone(), new.originate.is_none());
        let media = self.open_session(new.ends());
        let begun = self.decide(at, |deciders, ctx| deciders.handler.begin(ctx, new, &media.addresses()));
        let Some(mut machine) = begun else { return };
        machine.follow_tenant(at.view);
        if let Some(dialog) = machine.dialogs().next().filter(|_| is_received) {
            self.deciders.get_mut().endpoint.link_invite(key, dialog);
        }
        self.own(OwnedCall { epoch: machine.epoch(), machine, media });
    }

    fn join_call(&mut self, at: Environment<'_>, join: JoinRequest) {
        let call = join.call;
        let media = self.media_mut(call).and_then(Session::open_end);
        let Some(pickup) = self.decide(at, |deciders, ctx| deciders.handler.join(ctx, join, media)) else {
            return;
        };
        if pickup.may_ring() {
            self.deciders.get_mut().endpoint.link_invite(pickup.key.clone(), pickup.leg.into());
        }
        self.dialogs.insert(pickup.leg.into(), call);
        self.input(at, call, Input::Pickup(Box::new(pickup)));
    }

    fn on_task_output(&mut self, at: Environment<'_>, task: u64, output: task::Output) {
        match output {
            task::Output::Propose(command) => self.emit(Output::Propose(command, Requester::Task(task))),
            task::Output::CatchUp => {
                self.emit(Output::Later(Wait::CatchUp, Event::Task(task, task::Input::CaughtUp(true))))
            }
            task::Output::QueryPhones(bindings) => {
                self.handle(at, Event::Task(task, task::Input::Phones(vec![None; bindings.len()])));
            }
            task::Output::Answer(request, answer) => {
                self.endpoint(at, endpoint::Input::Answer { request: *request, answer })
            }
            task::Output::Notify(tenant, subscription, flow, _) => {
                self.emit(Output::Notify(tenant, subscription, flow))
            }
            // No registration expires in a simulation.
            task::Output::Bound(..) | task::Output::Refreshed(..) => {}
        }
    }
}

/// A node always reports a quorum: one that loses the quorum loses its lease soon after.
impl DecisionContext for Node {
    fn has_dialog(&self, dialog: DialogId) -> bool {
        self.dialogs.contains_key(&dialog)
    }

    fn has_call(&self, call: CallId) -> bool {
        self.calls.contains_key(&call)
    }

    fn exact_expiry(&self, _: &BindingId) -> Option<ClusterTime> {
        None
    }

    fn calls(&self) -> usize {
        self.calls.len()
    }

    fn load(&self) -> Load {
        Load::Normal
    }

    fn is_draining(&self) -> bool {
        self.is_draining
    }

    fn has_quorum(&self) -> bool {
        true
    }

    fn has_recent_quorum_contact(&self) -> bool {
        true
    }

    fn random(&self) -> u64 {
        self.random.borrow_mut().number()
    }

    fn connect(&self, to: SocketAddr, name: Option<&str>) -> Option<Flow> {
        name.is_none().then(|| self.flow_to(to, Transport::Tcp))
    }

    fn hops(&self, proxy: &Proxy<'_>) -> Vec<Hop> {
        let address = proxy.host.parse().map(|host| SocketAddr::new(host, proxy.port.unwrap_or(5060)));
        address.into_iter().map(|address| Hop { transport: Transport::Udp, address }).collect()
    }

    fn rate_deck(&self, _: FileHash) -> Option<LoadedRates> {
        None
    }

    fn is_avoided(&self, _: SocketAddr) -> bool {
        false
    }
}
