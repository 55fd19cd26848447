//! Carries out the outputs of a node's machines, as `actors::sip::endpoint` and `actors::calls::ports` do.

use tandem_sip::message::Message;
use tandem_state::{CallEpoch, CallId, Cause, Flow, NodeId, Quality};
use tandem_switching::call::{self, Effect, Input, ResolveRequest};
use tandem_switching::context::NodeContext;
use tandem_switching::endpoint::dialog::{self, OwnsDialogs};
use tandem_switching::failover::authority;
use tandem_switching::features::{self, linked_calls};
use tandem_switching::requests::task::{self, WriteCdr};
use tandem_switching::requests::{self, JoinRequest, NewCall};
use tandem_switching::{Call, Machine, endpoint, routing};

use super::log::Requester;
use super::process::{Deciders, OwnedCall, Process};
use super::{Datagram, PEER_MS, Simulation};

/// The time in which a node catches up with the Raft log.
const CATCH_UP_MS: u64 = 3;

pub(super) enum Event {
    Received(Flow, Message),
    Timer,
    /// For a call, if it has this epoch.
    Input(CallId, Option<CallEpoch>, Box<Input>),
    Task(u64, task::Input),
    Resolve(CallId, Box<ResolveRequest>),
    /// A clip would end, unless the call plays another by then.
    ClipEnds(CallId, u32),
    Follow(Vec<tandem_state::Event>),
    HandOver,
}

impl Simulation {
    pub(super) fn process(&mut self, node: NodeId) -> &mut Process {
        self.processes.get_mut(&node).expect("the node runs")
    }

    pub(super) fn decide<T>(
        &self,
        node: NodeId,
        decide: impl FnOnce(&mut Deciders, &NodeContext<'_>) -> T,
    ) -> T {
        let process = self.processes.get(&node).expect("the node runs");
        decide(&mut process.deciders.borrow_mut(), &process.context(&self.state, self.now()))
    }

    pub(super) fn call(&self, node: NodeId, call: CallId) -> Option<&OwnedCall> {
        self.processes.get(&node)?.calls.get(&call)
    }

    pub(super) fn input(&mut self, node: NodeId, call: CallId, input: Input) {
        let (now, mutant) = (self.now(), self.mutant);
        if let Some(owned) = self.process(node).calls.get_mut(&call).filter(|_| mutant.passes_input(&input)) {
            owned.machine.handle_input(now, input);
        }
    }

    /// Gives a call the result of an effect, after the outputs that it has made so far.
    fn reply(&mut self, node: NodeId, call: CallId, delay_ms: u64, input: Input) {
        let epoch = self.call(node, call).map(|owned| owned.machine.epoch());
        self.later(delay_ms, node, Event::Input(call, epoch, Box::new(input)));
    }

    pub(super) fn endpoint(&mut self, node: NodeId, input: endpoint::Input) {
        self.decide(node, |deciders, ctx| deciders.endpoint.handle_input(ctx, input));
    }

    pub(super) fn on_node_event(&mut self, node: NodeId, event: Event) {
        if !self.processes.contains_key(&node) {
            return;
        }
        match event {
            Event::Received(flow, message) => {
                self.endpoint(node, endpoint::Input::Received { flow, message })
            }
            Event::Timer => self.on_timer(node),
            Event::Input(call, epoch, input) => {
                if epoch.is_none() || self.call(node, call).map(|owned| owned.machine.epoch()) == epoch {
                    self.input(node, call, *input);
                }
            }
            Event::Task(task, input) => self.decide(node, |deciders, ctx| {
                deciders
                    .tasks
                    .get_mut(&task)
                    .into_iter()
                    .zip([input])
                    .for_each(|(task, input)| task.handle_input(ctx, input));
            }),
            Event::Resolve(call, request) => self.resolve_targets(node, call, &request),
            Event::ClipEnds(call, clip) => {
                if self.call(node, call).is_some_and(|owned| owned.media.plays(clip)) {
                    self.input(node, call, Input::Played(clip));
                }
            }
            Event::Follow(events) => self.follow(node, &events),
            Event::HandOver => self.hand_over(node),
        }
        self.settle(node);
    }

    fn on_timer(&mut self, node: NodeId) {
        let now = self.now();
        self.decide(node, |deciders, ctx| {
            deciders.endpoint.handle_timeout(ctx);
            let is_due = |at: Option<u64>| at.is_some_and(|at| at <= now.steady_ms);
            deciders
                .tasks
                .values_mut()
                .filter(|task| is_due(task.poll_timeout()))
                .for_each(|task| task.handle_timeout(ctx));
        });
        let calls = self.process(node).calls.values_mut().map(|owned| &mut owned.machine);
        calls
            .filter(|call| call.poll_timeout().is_some_and(|at| at <= now.steady_ms))
            .for_each(|call| call.handle_timeout(now));
    }

    /// Carries out outputs until none remains.
    pub(super) fn settle(&mut self, node: NodeId) {
        loop {
            let Process { deciders, calls, .. } = self.process(node);
            let Deciders { endpoint, handler, tasks } = deciders.get_mut();
            if let Some(output) = endpoint.poll_output() {
                self.on_endpoint_output(node, output);
            } else if let Some(output) = handler.poll_output() {
                self.on_request_output(node, output);
            } else if let Some((task, output)) =
                tasks.iter_mut().find_map(|(id, task)| Some((*id, task.poll_output()?)))
            {
                self.on_task_output(node, task, output);
            } else if let Some((call, output)) =
                calls.iter_mut().find_map(|(id, call)| Some((*id, call.machine.poll_output()?)))
            {
                self.on_call_output(node, call, output);
            } else {
                let now_ms = self.scheduler.now_ms();
                return self.process(node).tidy(now_ms);
            }
        }
    }

    /// Sends a message through the node that holds its flow.
    pub(super) fn send(&mut self, node: NodeId, flow: &Flow, message: Message) {
        let holder = self.state.nodes.holder_of(flow);
        if holder != node {
            return self.scheduler.schedule(PEER_MS, super::Event::Relay(holder, flow.clone(), message));
        }
        let is_fenced = authority::request_origin(message.bytes()).is_some_and(|request| {
            let call = self.processes.get(&node).and_then(|process| process.dialogs.get(&request.leg.into()));
            let owned = call.and_then(|call| self.call(node, *call));
            authority::is_outdated(&self.state, &request)
                || owned.is_some_and(|owned| owned.machine.blocks_request(&request))
        });
        if !is_fenced {
            self.transmit(Datagram { from: flow.local, to: flow.remote, message });
        }
    }

    fn on_endpoint_output(&mut self, node: NodeId, output: endpoint::Output) {
        match output {
            endpoint::Output::Send { flow, bytes } => {
                self.send(node, &flow, Message::parse(bytes).expect("Tandem sends valid SIP"));
            }
            endpoint::Output::Forward { owner, flow, message } => {
                self.later(PEER_MS, owner, Event::Received(flow, message))
            }
            endpoint::Output::Deliver { dialog, event } => {
                match (self.process(node).dialogs.get(&dialog).copied(), event) {
                    (Some(call), event) => self.input(node, call, Call::input_of(dialog, event)),
                    (None, dialog::Event::Request { key, message, flow }) => {
                        self.endpoint(node, endpoint::Input::Undelivered { key, message, flow });
                    }
                    (None, _) => {}
                }
            }
            endpoint::Output::New(request) => {
                self.decide(node, |deciders, ctx| deciders.handler.receive(ctx, request))
            }
            // No simulated node takes the call.
            endpoint::Output::Offer { invite, .. } => {
                self.endpoint(node, endpoint::Input::OfferClosed { invite, taker: None })
            }
            // A process keeps its lease until it dies.
            endpoint::Output::NewLease(_) | endpoint::Output::Stray(_) | endpoint::Output::Count(_) => {}
        }
    }

    fn on_request_output(&mut self, node: NodeId, output: requests::Output) {
        match output {
            requests::Output::Answer(request, answer) => {
                self.endpoint(node, endpoint::Input::Answer { request, answer })
            }
            requests::Output::Begin(new) => self.begin_call(node, *new),
            requests::Output::Join(join) => self.join_call(node, *join),
            requests::Output::Refused(refused) => {
                let task = self.decide(node, |_, ctx| WriteCdr::of_refused(ctx, *refused));
                self.process(node).add_task(Box::new(task));
            }
            requests::Output::QueueTask(mut task) => {
                self.decide(node, |deciders, ctx| {
                    task.handle_input(ctx, task::Input::Start);
                    deciders.handler.pacer.release(ctx.now.steady_ms);
                });
                self.process(node).add_task(task);
            }
            requests::Output::Propose(command) => self.propose(node, *command, Requester::Nobody),
            requests::Output::Drop(request) => self.endpoint(node, endpoint::Input::Drop(request)),
            requests::Output::Emergency(_) | requests::Output::Refreshed(..) | requests::Output::Count(_) => {
            }
        }
    }

    pub(super) fn begin_call(&mut self, node: NodeId, new: NewCall) {
        let (key, is_received) = (new.request.key.clone(), new.originate.is_none());
        let media = self.process(node).open_session(new.ends());
        let call = self.decide(node, |deciders, ctx| {
            let call = deciders.handler.begin(ctx, new, &media.addresses())?;
            let dialog = call.dialogs().next().filter(|_| is_received);
            dialog.into_iter().for_each(|dialog| deciders.endpoint.link_invite(key.clone(), dialog));
            Some(call)
        });
        if let Some(call) = call {
            self.calls_begun += 1;
            self.process(node).own(call, media);
        }
    }

    fn join_call(&mut self, node: NodeId, join: JoinRequest) {
        let call = join.call;
        let media = self.process(node).calls.get_mut(&call).and_then(|owned| owned.media.open_end());
        let Some(pickup) = self.decide(node, |deciders, ctx| deciders.handler.join(ctx, join, media)) else {
            return;
        };
        let process = self.process(node);
        if pickup.may_ring() {
            process.deciders.get_mut().endpoint.link_invite(pickup.key.clone(), pickup.leg.into());
        }
        process.dialogs.insert(pickup.leg.into(), call);
        self.input(node, call, Input::Pickup(Box::new(pickup)));
    }

    fn on_task_output(&mut self, node: NodeId, task: u64, output: task::Output) {
        match output {
            task::Output::Propose(command) => self.propose(node, *command, Requester::Task(task)),
            task::Output::CatchUp => {
                self.later(CATCH_UP_MS, node, Event::Task(task, task::Input::CaughtUp(true)))
            }
            task::Output::QueryPhones(bindings) => {
                self.later(0, node, Event::Task(task, task::Input::Phones(vec![None; bindings.len()])));
            }
            task::Output::Answer(request, answer) => {
                self.endpoint(node, endpoint::Input::Answer { request: *request, answer })
            }
            task::Output::Notify(tenant, subscription, flow, _) => {
                self.notify(node, tenant, &subscription, Some(&flow))
            }
            // Registrations outlast a scenario.
            task::Output::Bound(..) | task::Output::Refreshed(..) => {}
        }
    }

    fn on_call_output(&mut self, node: NodeId, call: CallId, output: call::Output) {
        let Some(OwnedCall { machine, .. }) = self.call(node, call) else { return };
        if let call::Output::RegisterLeg(leg) = output {
            self.process(node).dialogs.insert(leg.into(), call);
            return;
        }
        match machine.to_endpoint_inputs(machine.node_epoch(), output) {
            Ok(inputs) => inputs.into_iter().for_each(|input| self.endpoint(node, input)),
            Err(mut effect) => {
                if self.mutant.passes_effect(&mut effect) {
                    self.run_effect(node, call, effect);
                }
            }
        }
    }

    fn run_effect(&mut self, node: NodeId, call: CallId, effect: Effect) {
        let Some(OwnedCall { machine, media }) = self.process(node).calls.get_mut(&call) else { return };
        let epoch = machine.epoch();
        match effect {
            Effect::Send { message, flow } => self.send(node, &flow, message),
            Effect::Propose { kind, command } => {
                self.propose(node, *command, Requester::Call(call, epoch, kind))
            }
            Effect::OpenEnds(count) => {
                let ends = (0..count).map_while(|_| media.open_end()).collect();
                self.reply(node, call, 0, Input::EndsOpened(ends));
            }
            Effect::OpenPort(end) => self.reply(node, call, 0, Input::PortOpened { end, address: None }),
            Effect::ResolveTargets(request) if request.replaces_leg.is_some() => {
                let command = linked_calls::join_interaction(&self.state, &request);
                command.into_iter().for_each(|command| self.propose(node, command, Requester::Nobody));
                self.later(super::log::COMMIT_MS + CATCH_UP_MS, node, Event::Resolve(call, request));
            }
            Effect::ResolveTargets(request) => self.resolve_targets(node, call, &request),
            Effect::Feature(request) => self.run_feature(node, call, request),
            Effect::SetMedia(plan) => self.set_media(node, call, plan),
            Effect::Record { recording, .. } => media.begin_recording(recording),
            Effect::RecordingEnded(recording) | Effect::RecordingAbandoned(recording) => {
                media.end_recording(recording)
            }
            // A party that answers sends RTP.
            Effect::CountPackets(_) => self.reply(node, call, 1, Input::PacketCount(u64::MAX)),
            Effect::CloseMedia => {
                media.close();
                self.reply(node, call, 1, Input::MediaStats(Quality::default()));
            }
            Effect::ForwardHangUp(cause) => self.send_to_owner(call, Input::HangUp(cause)),
            Effect::HangUpConsultation(other) => {
                self.send_to_owner(other, Input::HangUp(Cause::NormalClearing))
            }
            Effect::UnregisterLeg(leg) => drop(self.process(node).dialogs.remove(&leg.into())),
            Effect::CloseMediaAfterHandover | Effect::AvoidAddress(_) | Effect::RecordName => {}
            Effect::Emergency(_)
            | Effect::Fax(_)
            | Effect::StreamDigit(_)
            | Effect::Webhook { .. }
            | Effect::Push(_) => {
                self.errors.push(format!("no scenario has the effect {effect:?}"));
            }
        }
    }

    fn resolve_targets(&mut self, node: NodeId, call: CallId, request: &ResolveRequest) {
        let Some(OwnedCall { machine, media }) = self.call(node, call) else { return };
        let (tenant, mut media, mut free) = (machine.tenant(), media.clone(), request.ends.iter().copied());
        let open = || free.next().or_else(|| media.open_end());
        let resolved = self.decide(node, |_, ctx| routing::resolve_targets(ctx, tenant, request, open));
        let process = self.process(node);
        process.calls.entry(call).and_modify(|owned| owned.media = media);
        process
            .dialogs
            .extend(resolved.iter().flat_map(|target| &target.phones).map(|phone| (phone.leg.into(), call)));
        self.reply(node, call, 0, Input::TargetsResolved(resolved));
    }

    fn run_feature(&mut self, node: NodeId, call: CallId, request: features::Request) {
        let Some(OwnedCall { machine, .. }) = self.call(node, call) else { return };
        let epoch = machine.epoch();
        let response = self.decide(node, |_, ctx| features::handle(ctx, machine, request));
        if let Some(features::Commit { command, on_success, on_failure }) = response.commit {
            self.propose(node, command, Requester::Feature(call, epoch, Box::new([on_failure, on_success])));
        }
        response.input.into_iter().for_each(|input| self.reply(node, call, 0, input));
    }
}
