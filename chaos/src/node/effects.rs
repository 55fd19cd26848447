//! Carries out the outputs of a call, as `actors::calls::ports` does.

use std::cell::RefCell;
use std::net::SocketAddr;

use tandem_state::{CallId, Cause, Command, Quality};
use tandem_switching::Call;
use tandem_switching::call::{self, Awaited, Effect, EndId, Input, ResolveRequest, Shell};
use tandem_switching::context::NodeContext;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::features::linked_calls;

use super::{Environment, Event, Node, Output, OwnedCall, Requester, Wait};

/// Collects what an effect does, because its decision borrows the node.
struct CallShell<'a> {
    ctx: NodeContext<'a>,
    call: &'a OwnedCall,
    done: RefCell<Done>,
}

#[derive(Default)]
struct Done {
    ends: usize,
    dialogs: Vec<DialogId>,
    outputs: Vec<Output>,
}

impl OwnedCall {
    fn reply(&self, wait: Wait, input: Input) -> Output {
        Output::Later(wait, Event::Input(self.machine.id(), Some(self.epoch), Box::new(input)))
    }
}

impl Shell for CallShell<'_> {
    fn decide<T>(&self, decide: impl FnOnce(&NodeContext<'_>) -> T) -> T {
        decide(&self.ctx)
    }

    fn with_call<T>(&self, read: impl FnOnce(&Call) -> T) -> T {
        read(&self.call.machine)
    }

    fn answer(&self, input: Input) {
        self.done.borrow_mut().outputs.push(self.call.reply(Wait::Nothing, input));
    }

    fn answer_at_once(&self, input: Input) {
        self.answer(input);
    }

    fn open_end(&self, _: &[String]) -> Option<(EndId, SocketAddr)> {
        let ends = &mut self.done.borrow_mut().ends;
        self.call.media.end_after(*ends).inspect(|_| *ends += 1)
    }

    fn register_legs(&self, dialogs: Vec<DialogId>) {
        self.done.borrow_mut().dialogs.extend(dialogs);
    }

    fn propose(&self, command: Box<Command>, awaited: Awaited) {
        let requester = Requester::Call(self.call.machine.id(), self.call.epoch, awaited);
        self.done.borrow_mut().outputs.push(Output::Propose(command, requester));
    }
}

impl Node {
    fn with_shell(&mut self, at: Environment<'_>, id: CallId, run: impl FnOnce(&CallShell<'_>)) {
        let Some(call) = self.calls.get(&id) else { return };
        let shell = CallShell { ctx: self.context(at), call, done: RefCell::default() };
        run(&shell);
        let Done { ends, dialogs, outputs } = shell.done.into_inner();
        self.media_mut(id).into_iter().for_each(|media| media.ends += ends);
        self.dialogs.extend(dialogs.into_iter().map(|dialog| (dialog, id)));
        self.outputs.extend(outputs);
    }

    pub(super) fn resolve_targets(&mut self, at: Environment<'_>, call: CallId, request: &ResolveRequest) {
        self.with_shell(at, call, |shell| shell.resolve_targets(request));
    }

    pub(super) fn on_call_output(&mut self, at: Environment<'_>, call: CallId, output: call::Output) {
        let Some(OwnedCall { machine, epoch, .. }) = self.calls.get(&call) else { return };
        if let call::Output::RegisterLeg(leg) = output {
            self.dialogs.insert(leg.into(), call);
            return;
        }
        let lease = at.lease.epoch.filter(|_| self.plant.skips_fencing()).unwrap_or(machine.node_epoch());
        match machine.to_endpoint_inputs(lease, output) {
            Ok(inputs) => inputs.into_iter().for_each(|input| self.endpoint(at, input)),
            Err(Effect::Send { .. }) if !at.lease.is_current(lease) => {}
            Err(mut effect) => {
                if self.plant.passes_effect(*epoch, &mut effect) {
                    self.run_effect(at, call, effect);
                }
            }
        }
    }

    fn run_effect(&mut self, at: Environment<'_>, call: CallId, effect: Effect) {
        let Some(owned) = self.calls.get_mut(&call) else { return };
        let output = match effect {
            Effect::Send { message, flow } => Output::Send(flow, message),
            Effect::Propose { kind, command } => {
                Output::Propose(command, Requester::Call(call, owned.epoch, Awaited::Outcome(kind)))
            }
            Effect::OpenEnds(count) => return self.with_shell(at, call, |shell| shell.open_ends(count)),
            Effect::OpenPort(end) => owned.reply(Wait::Nothing, Input::PortOpened { end, address: None }),
            Effect::ResolveTargets(request) if request.replaces_leg.is_some() => {
                let joining = linked_calls::join_interaction(at.view, &request);
                self.outputs
                    .extend(joining.map(|command| Output::Propose(Box::new(command), Requester::Nobody)));
                Output::Later(Wait::CommitAndCatchUp, Event::Resolve(call, request))
            }
            Effect::ResolveTargets(request) => return self.resolve_targets(at, call, &request),
            Effect::Feature(request) => return self.with_shell(at, call, |shell| shell.run_feature(request)),
            Effect::SetMedia(plan) => Output::Plan(call, plan),
            // A party that answers sends RTP.
            Effect::CountPackets(_) => owned.reply(Wait::MediaWorker, Input::PacketCount(u64::MAX)),
            Effect::CloseMedia => {
                owned.media.close();
                owned.reply(Wait::MediaWorker, Input::MediaStats(Quality::default()))
            }
            Effect::ForwardHangUp(cause) => Output::HangUp(call, cause),
            Effect::HangUpConsultation(other) => Output::HangUp(other, Cause::NormalClearing),
            Effect::EndMonitoring(by) => {
                let ended = Input::FlowEvent(tandem_callflow::Event::MonitoredCallEnded);
                Output::Later(Wait::Nothing, Event::Input(by, None, Box::new(ended)))
            }
            Effect::Emergency(report) => {
                Output::Propose(Box::new(Command::Emergency(report)), Requester::Nobody)
            }
            Effect::UnregisterLeg(leg) => {
                self.dialogs.remove(&leg.into());
                return;
            }
            Effect::CloseMediaAfterHandover
            | Effect::AvoidAddress(_)
            | Effect::MoveElsewhere
            | Effect::TakeoverRefused(_)
            | Effect::TestDigit(_)
            | Effect::RecordName => return,
            Effect::Record { .. }
            | Effect::RecordingEnded(_)
            | Effect::RecordingAbandoned(_)
            | Effect::Fax(_)
            | Effect::StreamDigit(_)
            | Effect::Webhook { .. }
            | Effect::Push(_) => Output::Effect(call, effect),
        };
        self.emit(output);
    }
}
