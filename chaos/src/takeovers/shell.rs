//! A model of the crate `actors`: runs a node's machines and executes their outputs. It makes no decisions.

use tandem_sip::message::Message;
use tandem_state::{CallEpoch, CallId, Flow, NodeId, Quality};
use tandem_switching::call::{self, Effect};
use tandem_switching::endpoint::dialog::{Event, OwnsDialogs};
use tandem_switching::endpoint::{self, Input, Request};
use tandem_switching::requests::task::{self, RequestTask, WriteCdr};
use tandem_switching::requests::{self, NewCall};
use tandem_switching::{Call, Machine, features, routing};

use super::process::{OutcomeRecipient, OwnedCall};
use super::wire::PeerMessage;
use super::work::{NodeEvent, Sim, media};

impl Sim {
    /// Handles a message from a phone, received directly or relayed by another node.
    pub(super) fn incoming(&mut self, id: NodeId, flow: Flow, message: Message) {
        if self.process(id).is_serving {
            self.endpoint(id, Input::Received { flow, message });
        }
    }

    pub(super) fn endpoint(&mut self, id: NodeId, input: Input) {
        self.decide(id, |deciders, ctx| deciders.endpoint.handle_input(ctx, input));
    }

    fn on_endpoint_output(&mut self, id: NodeId, output: endpoint::Output) {
        match output {
            endpoint::Output::Send { flow, bytes } => {
                if let Ok(message) = Message::parse(bytes) {
                    self.send(id, flow, message);
                }
            }
            endpoint::Output::Forward { owner, flow, message } => {
                self.send_to_peer(id, owner, PeerMessage::Received(flow, message));
            }
            endpoint::Output::Deliver { dialog, event } => {
                match self.process(id).dialogs.get(&dialog).copied() {
                    Some(call) => self.input(id, call, Call::input_of(dialog, event)),
                    None => {
                        if let Event::Request { key, message, flow } = event {
                            self.endpoint(id, Input::Undelivered { key, message, flow });
                        }
                    }
                }
            }
            endpoint::Output::New(request) => self.receive(id, request),
            // No simulated node takes the call.
            endpoint::Output::Offer { invite, .. } => {
                self.endpoint(id, Input::OfferClosed { invite, taker: None })
            }
            endpoint::Output::NewLease(epoch) => {
                let calls: Vec<CallId> = self.process(id).calls.keys().copied().collect();
                calls.into_iter().for_each(|call| self.input(id, call, call::Input::NewLease { epoch }));
            }
            endpoint::Output::Stray(_) | endpoint::Output::Count(_) => {}
        }
    }

    // ---- out-of-dialog requests ----

    fn receive(&mut self, id: NodeId, request: Request) {
        self.decide(id, |deciders, ctx| deciders.request_handler.receive(ctx, request));
    }

    fn on_requests_output(&mut self, id: NodeId, output: requests::Output) {
        match output {
            requests::Output::Answer(request, answer) => {
                self.endpoint(id, Input::Answer { request, answer });
            }
            requests::Output::Begin(new) => self.begin(id, *new),
            requests::Output::Emergency(_) => {}
            requests::Output::Refused(refused) => {
                let task = self.decide(id, |_, ctx| WriteCdr::of_refused(ctx, *refused));
                self.start_task(id, Box::new(task));
            }
            // Tasks never queue in this simulation.
            requests::Output::QueueTask(mut task) => {
                self.decide(id, |_, ctx| task.handle_input(ctx, task::Input::Start));
                self.start_task(id, task);
            }
            requests::Output::Drop(request) => self.endpoint(id, Input::Drop(request)),
            // No phone dials feature codes in this simulation.
            requests::Output::Join(_)
            | requests::Output::Refreshed(..)
            | requests::Output::Propose(_)
            | requests::Output::Count(_) => {}
        }
    }

    fn begin(&mut self, id: NodeId, new: NewCall) {
        let (key, media) = (new.request.key.clone(), media(id, new.ends()));
        let call = self.decide(id, |deciders, ctx| deciders.request_handler.begin(ctx, new, &media));
        let Some(machine) = call else { return };
        let dialog = machine.dialogs().next().expect("a new call must have the caller's leg");
        self.process(id).endpoint.link_invite(key, dialog);
        self.own(id, OwnedCall { machine, epoch: CallEpoch(1) });
    }

    pub(super) fn own(&mut self, id: NodeId, call: OwnedCall) {
        if call.epoch == CallEpoch(1) {
            let now_ms = self.scheduler.now_ms();
            self.work.observer.record_take(call.machine.id(), id, call.epoch, now_ms, None);
        }
        self.work.observer.register_legs(&call.machine);
        self.process(id).own(call);
    }

    // ---- tasks ----

    pub(super) fn start_task(&mut self, id: NodeId, task: Box<dyn RequestTask>) {
        let process = self.process(id);
        process.tasks_started += 1;
        process.tasks.insert(process.tasks_started, task);
    }

    pub(super) fn task(&mut self, id: NodeId, nth: u64, input: task::Input) {
        self.decide(id, |deciders, ctx| {
            if let Some(task) = deciders.tasks.get_mut(&nth) {
                task.handle_input(ctx, input);
            }
        });
    }

    fn on_task_output(&mut self, id: NodeId, nth: u64, output: task::Output) {
        match output {
            task::Output::Propose(command) => self.propose(id, *command, OutcomeRecipient::Task(nth)),
            task::Output::CatchUp => self.schedule_for_node(1, 40, id, NodeEvent::CaughtUp(nth)),
            task::Output::QueryPhones(bindings) => {
                self.task(id, nth, task::Input::Phones(vec![None; bindings.len()]));
            }
            task::Output::Answer(request, answer) => {
                self.endpoint(id, Input::Answer { request: *request, answer });
            }
            // This simulation has no registration machines: phones never unregister or become unreachable.
            task::Output::Bound(..) | task::Output::Refreshed(..) | task::Output::Notify(..) => {}
        }
    }

    // ---- calls ----

    /// Passes an input to a call, if the node still owns it under this epoch.
    pub(super) fn input_for_epoch(&mut self, id: NodeId, call: CallId, epoch: CallEpoch, input: call::Input) {
        if self.process(id).calls.get(&call).is_some_and(|owned| owned.epoch == epoch) {
            self.input(id, call, input);
        }
    }

    pub(super) fn input(&mut self, id: NodeId, call: CallId, input: call::Input) {
        let now = self.now(id);
        if let Some(owned) = self.process(id).calls.get_mut(&call) {
            owned.machine.handle_input(now, input);
        }
    }

    pub(super) fn on_call_output(&mut self, id: NodeId, call: CallId, output: call::Output) {
        let process = self.work.processes.get(&id);
        let Some(owned) = process.and_then(|process| process.calls.get(&call)) else { return };
        let (lease_epoch, epoch) = (self.lease_of(id, &owned.machine), owned.epoch);
        match owned.machine.to_endpoint_inputs(lease_epoch, output) {
            Ok(inputs) => inputs.into_iter().for_each(|input| self.endpoint(id, input)),
            Err(Effect::Send { message, flow }) => {
                if self.lease(id).is_current(lease_epoch) {
                    self.send(id, flow, message);
                }
            }
            Err(Effect::Propose { kind, command }) => {
                let command = self.work.mutant.restore_epoch(epoch, *command);
                self.propose(id, command, OutcomeRecipient::Call(call, epoch, kind));
            }
            Err(Effect::ResolveTargets(wanted)) => {
                let (tenant, mut ends) = (owned.machine.tenant(), wanted.ends.iter().copied());
                let open = || ends.next();
                let targets = self.decide(id, |_, ctx| routing::resolve_targets(ctx, tenant, &wanted, open));
                self.input(id, call, call::Input::TargetsResolved(targets));
            }
            Err(Effect::Feature(request)) => self.feature(id, call, epoch, request),
            // The simulated phones send no RTP, and every answered call counts as a conversation.
            Err(Effect::CountPackets(_)) => self.input(id, call, call::Input::PacketCount(u64::MAX)),
            Err(Effect::CloseMedia) => {
                let stats = call::Input::MediaStats(Quality::default());
                self.schedule_for_node(1, 30, id, NodeEvent::Input(call, epoch, stats));
            }
            Err(Effect::ForwardHangUp(cause)) => {
                let owner = self.state(id).calls.active().get(&call).map(|call| call.owner);
                if let Some(owner) = owner.filter(|owner| *owner != id) {
                    self.send_to_peer(id, owner, PeerMessage::HangUp(call, cause));
                }
            }
            Err(Effect::UnregisterLeg(leg)) => drop(self.process(id).dialogs.remove(&leg.into())),
            Err(
                Effect::OpenEnds(_)
                | Effect::OpenPort(_)
                | Effect::Fax(_)
                | Effect::RecordName
                | Effect::Push(_)
                | Effect::StreamDigit(_)
                | Effect::Webhook { .. }
                | Effect::HangUpConsultation(_)
                | Effect::CloseMediaAfterHandover
                | Effect::SetMedia(_)
                | Effect::Record { .. }
                | Effect::RecordingEnded(_)
                | Effect::RecordingAbandoned(_)
                | Effect::Emergency(_)
                | Effect::AvoidAddress(_),
            ) => {}
        }
    }

    fn feature(&mut self, id: NodeId, call: CallId, epoch: CallEpoch, request: features::Request) {
        let Some(machine) = self.process(id).calls.get(&call).map(|owned| owned.machine.clone()) else {
            return;
        };
        let response = self.decide(id, |_, ctx| features::handle(ctx, &machine, request));
        if let Some(features::Commit { command, on_success, on_failure }) = response.commit {
            self.propose(
                id,
                command,
                OutcomeRecipient::Feature(call, epoch, Box::new((on_success, on_failure))),
            );
        }
        response.input.into_iter().for_each(|input| self.input(id, call, input));
    }

    // ---- the loop ----

    /// Executes outputs until none remain, then sets the timer.
    pub(super) fn settle(&mut self, id: NodeId) {
        if !self.work.processes.contains_key(&id) {
            return;
        }
        loop {
            let process = self.process(id);
            if let Some(output) = process.endpoint.poll_output() {
                self.on_endpoint_output(id, output);
            } else if let Some(output) = process.request_handler.poll_output() {
                self.on_requests_output(id, output);
            } else if let Some((nth, output)) = process.next_task_output() {
                self.on_task_output(id, nth, output);
            } else if let Some((call, output)) = process.next_call_output() {
                self.on_call_output(id, call, output);
            } else {
                break;
            }
        }
        let now_ms = self.now(id).steady_ms;
        let process = self.process(id);
        process.forget_finished();
        process.timer_generation += 1;
        let (generation, due_ms) = (process.timer_generation, process.poll_timeout(now_ms));
        if let (Some(due_ms), Some(node)) = (due_ms, self.nodes.get(&id)) {
            let wait_ms = node.real_span(due_ms.saturating_sub(now_ms));
            self.schedule_for_node(wait_ms, wait_ms + 2, id, NodeEvent::Timer(generation));
        }
    }

    pub(super) fn timer(&mut self, id: NodeId, generation: u64) {
        let now = self.now(id);
        if self.process(id).timer_generation != generation {
            return;
        }
        self.decide(id, |deciders, ctx| {
            deciders.endpoint.handle_timeout(ctx);
            let tasks = deciders.tasks.values_mut();
            tasks.for_each(|task| task.handle_timeout(ctx));
        });
        let is_due =
            |owned: &&mut OwnedCall| owned.machine.poll_timeout().is_some_and(|at| at <= now.steady_ms);
        let calls = self.process(id).calls.values_mut();
        calls.filter(is_due).for_each(|owned| owned.machine.handle_timeout(now));
    }
}
