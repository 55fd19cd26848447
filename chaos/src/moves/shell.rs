//! A model of the crate `actors`: runs a node's machines and executes their outputs. It makes no decisions.

use tandem_sip::message::Message;
use tandem_state::{CallEpoch, CallId, Flow, NodeId, Quality};
use tandem_switching::call::{self, Chore};
use tandem_switching::endpoint::dialog::{Event, OwnsDialogs};
use tandem_switching::endpoint::{self, Input, Request};
use tandem_switching::requests::task::{self, Errand, WriteCdr};
use tandem_switching::requests::{self, NewCall};
use tandem_switching::{Call, Machine, features, routing};

use super::process::{Asked, Owned};
use super::wire::Tell;
use super::work::{Sim, ToNode, media};

impl Sim {
    /// Handles a message from a phone, received directly or relayed by another node.
    pub(super) fn incoming(&mut self, id: NodeId, flow: Flow, message: Message) {
        if self.process(id).serves {
            self.endpoint(id, Input::Received { flow, message });
        }
    }

    pub(super) fn endpoint(&mut self, id: NodeId, input: Input) {
        self.decide(id, |deciders, known| deciders.endpoint.handle_input(known, input));
    }

    fn endpoint_asks(&mut self, id: NodeId, output: endpoint::Output) {
        match output {
            endpoint::Output::Send { flow, bytes } => {
                if let Ok(message) = Message::parse(bytes) {
                    self.send(id, flow, message);
                }
            }
            endpoint::Output::PassOn { owner, flow, message } => {
                self.tell(id, owner, Tell::Received(flow, message));
            }
            endpoint::Output::Tell { dialog, event } => {
                match self.process(id).dialogs.get(&dialog).copied() {
                    Some(call) => self.input(id, call, Call::input_of(dialog, event)),
                    None => {
                        if let Event::Request { key, message, flow } = event {
                            self.endpoint(id, Input::NotTaken { key, message, flow });
                        }
                    }
                }
            }
            endpoint::Output::New(request) => self.receive(id, request),
            endpoint::Output::Leased(epoch) => {
                let calls: Vec<CallId> = self.process(id).calls.keys().copied().collect();
                calls.into_iter().for_each(|call| self.input(id, call, call::Input::Leased { epoch }));
            }
            endpoint::Output::Stray(_) | endpoint::Output::Count(_) => {}
        }
    }

    // ---- out-of-dialog requests ----

    fn receive(&mut self, id: NodeId, request: Request) {
        self.decide(id, |deciders, known| deciders.reception.receive(known, request));
    }

    fn reception_asks(&mut self, id: NodeId, output: requests::Output) {
        match output {
            requests::Output::Answer(request, answer) => {
                self.endpoint(id, Input::Answer { request, answer });
            }
            requests::Output::Begin(new) => self.begin(id, *new),
            requests::Output::Refused(refused) => {
                let errand = self.decide(id, |_, known| WriteCdr::of_refused(known, *refused));
                self.run_errand(id, Box::new(errand));
            }
            // Tasks never queue in this simulation.
            requests::Output::Enlist(mut errand) => {
                self.decide(id, |_, known| errand.handle_input(known, task::Input::Turn));
                self.run_errand(id, errand);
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
        let call = self.decide(id, |deciders, known| deciders.reception.begin(known, new, &media));
        let Some(machine) = call else { return };
        let dialog = machine.dialogs().next().expect("a new call must have the caller's leg");
        self.process(id).endpoint.begins(key, dialog);
        self.own(id, Owned { machine, epoch: CallEpoch(1) });
    }

    pub(super) fn own(&mut self, id: NodeId, call: Owned) {
        if call.epoch == CallEpoch(1) {
            let now_ms = self.agenda.now_ms();
            self.work.witness.takes(call.machine.id(), id, call.epoch, now_ms, None);
        }
        self.work.witness.knows(&call.machine);
        self.process(id).own(call);
    }

    // ---- tasks ----

    pub(super) fn run_errand(&mut self, id: NodeId, errand: Box<dyn Errand>) {
        let process = self.process(id);
        process.errands_run += 1;
        process.errands.insert(process.errands_run, errand);
    }

    pub(super) fn errand(&mut self, id: NodeId, nth: u64, input: task::Input) {
        self.decide(id, |deciders, known| {
            if let Some(errand) = deciders.errands.get_mut(&nth) {
                errand.handle_input(known, input);
            }
        });
    }

    fn errand_asks(&mut self, id: NodeId, nth: u64, output: task::Output) {
        match output {
            task::Output::Propose(command) => self.propose(id, *command, Asked::Errand(nth)),
            task::Output::CatchUp => self.node_happens(1, 40, id, ToNode::CaughtUp(nth)),
            task::Output::AskPhones(bindings) => {
                self.errand(id, nth, task::Input::Phones(vec![None; bindings.len()]));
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
    pub(super) fn input_of(&mut self, id: NodeId, call: CallId, had: CallEpoch, input: call::Input) {
        if self.process(id).calls.get(&call).is_some_and(|owned| owned.epoch == had) {
            self.input(id, call, input);
        }
    }

    pub(super) fn input(&mut self, id: NodeId, call: CallId, input: call::Input) {
        let now = self.now(id);
        if let Some(owned) = self.process(id).calls.get_mut(&call) {
            owned.machine.handle_input(now, input);
        }
    }

    pub(super) fn call_asks(&mut self, id: NodeId, call: CallId, output: call::Output) {
        let process = self.work.processes.get(&id);
        let Some(owned) = process.and_then(|process| process.calls.get(&call)) else { return };
        let (under, had) = (self.lease_of(id, &owned.machine), owned.epoch);
        match owned.machine.sort(under, output) {
            Ok(inputs) => inputs.into_iter().for_each(|input| self.endpoint(id, input)),
            Err(Chore::Send { message, flow }) => {
                if self.lease(id).is_of(under) {
                    self.send(id, flow, message);
                }
            }
            Err(Chore::Propose { what, command }) => {
                let command = self.work.mutant.proposed(had, *command);
                self.propose(id, command, Asked::Call(call, had, what));
            }
            Err(Chore::Seek(wanted)) => {
                let (tenant, mut ends) = (owned.machine.tenant(), wanted.ends.iter().copied());
                let open = || ends.next();
                let sought = self.decide(id, |_, known| routing::seek(known, tenant, &wanted, open));
                self.input(id, call, call::Input::Found(sought));
            }
            Err(Chore::Feature(request)) => self.feature(id, call, had, request),
            Err(Chore::CloseMedia) => {
                let figures = call::Input::MediaFigures(Quality::default());
                self.node_happens(1, 30, id, ToNode::Input(call, had, figures));
            }
            Err(Chore::PassOnHangUp(cause)) => {
                let owner = self.state(id).calls.active.get(&call).map(|call| call.owner);
                if let Some(owner) = owner.filter(|owner| *owner != id) {
                    self.tell(id, owner, Tell::HangUp(call, cause));
                }
            }
            Err(Chore::Forget(leg)) => drop(self.process(id).dialogs.remove(&leg.into())),
            Err(
                Chore::OpenEnds(_)
                | Chore::Fax(_)
                | Chore::RecordName
                | Chore::Question { .. }
                | Chore::LeaveMedia
                | Chore::SetMedia(_)
                | Chore::Record { .. }
                | Chore::Recorded(_)
                | Chore::Avoid(_),
            ) => {}
        }
    }

    fn feature(&mut self, id: NodeId, call: CallId, had: CallEpoch, request: features::Request) {
        let Some(machine) = self.process(id).calls.get(&call).map(|owned| owned.machine.clone()) else {
            return;
        };
        let response = self.decide(id, |_, known| features::handle(known, &machine, request));
        if let Some(features::Commit { command, on_success, on_failure }) = response.commit {
            self.propose(id, command, Asked::Feature(call, had, Box::new((on_success, on_failure))));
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
                self.endpoint_asks(id, output);
            } else if let Some(output) = process.reception.poll_output() {
                self.reception_asks(id, output);
            } else if let Some((nth, output)) = process.next_of_errands() {
                self.errand_asks(id, nth, output);
            } else if let Some((call, output)) = process.next_of_calls() {
                self.call_asks(id, call, output);
            } else {
                break;
            }
        }
        let now_ms = self.now(id).steady_ms;
        let process = self.process(id);
        process.forget_finished();
        process.armed += 1;
        let (armed, due_ms) = (process.armed, process.poll_timeout(now_ms));
        if let (Some(due_ms), Some(node)) = (due_ms, self.nodes.get(&id)) {
            let wait_ms = node.real_span(due_ms.saturating_sub(now_ms));
            self.node_happens(wait_ms, wait_ms + 2, id, ToNode::Timer(armed));
        }
    }

    pub(super) fn timer(&mut self, id: NodeId, armed: u64) {
        let now = self.now(id);
        if self.process(id).armed != armed {
            return;
        }
        self.decide(id, |deciders, known| {
            deciders.endpoint.handle_timeout(known);
            let errands = deciders.errands.values_mut();
            errands.for_each(|errand| errand.handle_timeout(known));
        });
        let is_due = |owned: &&mut Owned| owned.machine.poll_timeout().is_some_and(|at| at <= now.steady_ms);
        let calls = self.process(id).calls.values_mut();
        calls.filter(is_due).for_each(|owned| owned.machine.handle_timeout(now));
    }
}
