//! Writes the CDR of a call without a state machine: one that was refused before it started, or whose machine was lost.
//! The command is retried until its outcome is known.

use tandem_state::{CallId, Command, NodeEpoch, Outcome, Refusal, RefusedCall};

use super::{Input, Output, RequestTask};
use crate::context::NodeContext;
use crate::refusal;

const RETRY_MS: u64 = 2_000;
/// The maximum number of proposals for a refused call.
const REFUSED_TRIES_MAX: u32 = 30;
/// The maximum number of proposals to end a call, which stays in the replicated state until one succeeds.
const END_TRIES_MAX: u32 = 1_000;

/// The task that writes the CDR.
#[derive(Debug)]
pub struct WriteCdr {
    subject: CdrSubject,
    stage: Stage,
    tries_left: u32,
    output: Option<Output>,
}

#[derive(Debug)]
enum CdrSubject {
    Refused { refused: Box<RefusedCall>, node_epoch: NodeEpoch },
    Ended(CallId),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    Proposed,
    Retry { at_ms: u64 },
    Over,
}

impl WriteCdr {
    /// For a call that has just been refused.
    pub fn of_refused(ctx: &NodeContext<'_>, refused: RefusedCall) -> WriteCdr {
        let subject = CdrSubject::Refused { refused: Box::new(refused), node_epoch: ctx.epoch() };
        WriteCdr::new(ctx, subject, REFUSED_TRIES_MAX)
    }

    /// For a replicated call that has no state machine on this node.
    pub fn of_ended(ctx: &NodeContext<'_>, call: CallId) -> WriteCdr {
        WriteCdr::new(ctx, CdrSubject::Ended(call), END_TRIES_MAX)
    }

    fn new(ctx: &NodeContext<'_>, subject: CdrSubject, tries_left: u32) -> WriteCdr {
        let mut task = WriteCdr { subject, stage: Stage::Over, tries_left, output: None };
        task.propose(ctx);
        task
    }

    fn propose(&mut self, ctx: &NodeContext<'_>) {
        let command = self.command(ctx).filter(|_| self.tries_left > 0);
        self.tries_left = self.tries_left.saturating_sub(1);
        self.stage = if command.is_some() { Stage::Proposed } else { Stage::Over };
        self.output = command.map(|command| Output::Propose(Box::new(command)));
    }

    /// `None` if the call is already gone from the replicated state.
    fn command(&self, ctx: &NodeContext<'_>) -> Option<Command> {
        match &self.subject {
            CdrSubject::Refused { refused, node_epoch } => {
                Some(Command::RefuseCall { node_epoch: *node_epoch, refused: RefusedCall::clone(refused) })
            }
            CdrSubject::Ended(call) => {
                let epoch = ctx.view.calls.active().get(call)?.epoch;
                Some(Command::EndCall { call: *call, epoch, change: Default::default() })
            }
        }
    }

    fn proposed(&mut self, now_ms: u64, outcome: Option<Outcome>) {
        let is_known = !matches!(outcome, None | Some(Err(Refusal::OutcomeForgotten)));
        let next = outcome.and_then(Result::err).as_ref().and_then(refusal::next_epoch);
        self.stage = match (&mut self.subject, next) {
            // The command was refused only because the lease had ended.
            (CdrSubject::Refused { node_epoch, .. }, Some(next)) => {
                *node_epoch = next;
                Stage::Retry { at_ms: now_ms + RETRY_MS }
            }
            _ if is_known => Stage::Over,
            _ => Stage::Retry { at_ms: now_ms + RETRY_MS },
        };
    }
}

impl RequestTask for WriteCdr {
    fn handle_input(&mut self, ctx: &NodeContext<'_>, input: Input) {
        match input {
            Input::Proposed(outcome) => self.proposed(ctx.now.steady_ms, outcome),
            Input::Start | Input::CaughtUp(_) | Input::Phones(_) => {}
        }
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.output.take()
    }

    fn poll_timeout(&self) -> Option<u64> {
        match self.stage {
            Stage::Retry { at_ms } => Some(at_ms),
            Stage::Proposed | Stage::Over => None,
        }
    }

    fn handle_timeout(&mut self, ctx: &NodeContext<'_>) {
        if self.poll_timeout().is_some_and(|at_ms| ctx.now.steady_ms >= at_ms) {
            self.propose(ctx);
        }
    }

    fn is_finished(&self) -> bool {
        self.stage == Stage::Over
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{self, Node, refused_call};

    fn proposal(node_epoch: u64) -> Option<Output> {
        let command = Command::RefuseCall { node_epoch: NodeEpoch(node_epoch), refused: refused_call(1) };
        Some(Output::Propose(Box::new(command)))
    }

    #[test]
    fn a_refused_call_is_proposed_again_while_its_outcome_is_unknown_and_under_the_next_lease() {
        let (node, state) = (Node::default(), fixture::state());
        let mut task = WriteCdr::of_refused(&node.context(&state, 0), refused_call(1));
        assert_eq!(task.poll_output(), proposal(1));
        task.handle_input(&node.context(&state, 10), Input::Proposed(None));
        assert_eq!((task.poll_timeout(), task.is_finished()), (Some(2_010), false));
        task.handle_timeout(&node.context(&state, 2_010));
        assert_eq!(task.poll_output(), proposal(1));
        let stale = Refusal::StaleNodeEpoch { current: NodeEpoch(2) };
        task.handle_input(&node.context(&state, 3_000), Input::Proposed(Some(Err(stale))));
        task.handle_timeout(&node.context(&state, 5_000));
        assert_eq!(task.poll_output(), proposal(2));
        task.handle_input(&node.context(&state, 5_010), Input::Proposed(Some(Err(Refusal::NoCall))));
        assert!(task.is_finished());
    }

    #[test]
    fn a_call_that_is_no_longer_replicated_needs_no_end() {
        let (node, state) = (Node::default(), fixture::state());
        let mut task = WriteCdr::of_ended(&node.context(&state, 0), CallId(1));
        assert_eq!((task.poll_output(), task.is_finished()), (None, true));
    }
}
