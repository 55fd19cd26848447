//! Carries out those effects of a call that take a decision. A node and the simulations run this same code, and differ
//! only in the I/O behind [`Shell`].

use std::net::SocketAddr;

use tandem_state::{Command, Outcome};

use super::{Call, EndId, Input, Proposal, ResolveRequest};
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::{features, routing};

/// The reason for which a call awaits the outcome of a proposed command.
#[derive(Debug, Clone)]
pub enum Awaited {
    Outcome(Proposal),
    /// The inputs for success, and for a refusal or an unknown outcome.
    Reply(Box<(Option<Input>, Option<Input>)>),
}

impl Awaited {
    /// The input that tells the call of the outcome, which is `None` if it is unknown.
    pub fn input(self, outcome: Option<Outcome>) -> Option<Input> {
        match self {
            Awaited::Outcome(kind) => Some(Input::Proposed { kind, outcome }),
            Awaited::Reply(inputs) if matches!(outcome, Some(Ok(_))) => inputs.0,
            Awaited::Reply(inputs) => inputs.1,
        }
    }
}

/// A node, as one of its calls uses it.
pub trait Shell {
    fn decide<T>(&self, decide: impl FnOnce(&NodeContext<'_>) -> T) -> T;

    fn with_call<T>(&self, read: impl FnOnce(&Call) -> T) -> T;

    /// Queues an input for the call.
    fn answer(&self, input: Input);

    /// The same, before the inputs that wait already.
    fn answer_at_once(&self, input: Input);

    /// Opens another media end, if the node has a port for a call that dials these numbers.
    fn open_end(&self, dialled: &[String]) -> Option<(EndId, SocketAddr)>;

    /// Routes the messages of these dialogs to the call.
    fn register_legs(&self, dialogs: Vec<DialogId>);

    fn propose(&self, command: Box<Command>, awaited: Awaited);

    fn open_ends(&self, count: usize) {
        self.answer(Input::EndsOpened((0..count).map_while(|_| self.open_end(&[])).collect()));
    }

    /// Registers each new leg before a response can arrive for it.
    fn resolve_targets(&self, request: &ResolveRequest) {
        let (tenant, mut free) = (self.with_call(Call::tenant), request.ends.iter().copied());
        let open = || free.next().or_else(|| self.open_end(&request.to));
        let resolved = self.decide(|ctx| routing::resolve_targets(ctx, tenant, request, open));
        self.register_legs(resolved.iter().flat_map(|one| &one.phones).map(|one| one.leg.into()).collect());
        self.answer(Input::TargetsResolved(resolved));
    }

    fn run_feature(&self, request: features::Request) {
        let response = self.decide(|ctx| self.with_call(|call| features::handle(ctx, call, request)));
        if let Some(features::Commit { command, on_success, on_failure }) = response.commit {
            self.propose(Box::new(command), Awaited::Reply(Box::new((on_success, on_failure))));
        }
        response.input.into_iter().for_each(|input| self.answer_at_once(input));
    }
}
