//! Receives SIP MESSAGE (RFC 3428): chat with an extension or a group of the same tenant, or an SMS to an outside
//! number. The message is accepted once it is committed; [`crate::presence::instant_message`] then delivers it.

mod command;

use std::collections::VecDeque;

use tandem_callflow::ReasonCode;
use tandem_sip::header::Header;
use tandem_state::{Command, Outcome, Refusal};

use super::{Output as HandlerOutput, RequestHandler};
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::requests::response::Answer;
use crate::requests::task::{Input, Output, RequestTask};

impl RequestHandler {
    pub(super) fn on_message(&mut self, ctx: &NodeContext<'_>, request: Request) {
        let Some((user, request)) = self.admit(ctx, request) else { return };
        let command = match command::command_for(ctx, user.tenant, &user.party.number, &request.message) {
            Ok(command) => command,
            Err(415) => {
                return self
                    .answer(request, Answer::of(415).with(Header::Accept, "text/plain, message/cpim"));
            }
            Err(status) => return self.answer(request, Answer::of(status)),
        };
        self.commit_and_answer(ctx, request, command, answer_to);
    }

    /// Proposes a command if the pacer has room, and responds according to its outcome.
    pub(super) fn commit_and_answer(
        &mut self,
        ctx: &NodeContext<'_>,
        request: Request,
        command: Command,
        answer_to: fn(Option<Outcome>) -> Answer,
    ) {
        match self.ask_pacer(|intake| intake.acquire(ctx.now.steady_ms, ctx.local.random())) {
            Ok(()) => {
                let task = MessageTask {
                    request: Some(request),
                    command: Some(command),
                    answer_to,
                    outputs: VecDeque::new(),
                };
                self.emit(HandlerOutput::QueueTask(Box::new(task)));
            }
            Err(retry_after_s) => self.answer(request, Answer::retry_later(retry_after_s)),
        }
    }
}

/// The task that commits an instant message or a quality report.
#[derive(Debug)]
struct MessageTask {
    request: Option<Request>,
    command: Option<Command>,
    answer_to: fn(Option<Outcome>) -> Answer,
    outputs: VecDeque<Output>,
}

fn answer_to(outcome: Option<Outcome>) -> Answer {
    match outcome {
        // Accepted, but not yet delivered (RFC 3428 section 7).
        Some(Ok(_)) => Answer::of(202),
        Some(Err(Refusal::NoSuch(_) | Refusal::NoExtension(_) | Refusal::NoTenant(_))) => Answer::of(404),
        Some(Err(Refusal::Invalid { why, .. })) if why.code() == Some(ReasonCode::OptedOut) => {
            Answer { reason: Some("Recipient Has Opted Out"), ..Answer::of(403) }
        }
        Some(Err(Refusal::Invalid { .. })) => Answer::of(400),
        // Not 503, which makes a phone leave the node.
        Some(Err(Refusal::LimitReached { .. })) => Answer::of(486).with(Header::RetryAfter, "60"),
        Some(Err(
            Refusal::NoCredit
            | Refusal::SpendLimit(_)
            | Refusal::ClassNotAllowed(_)
            | Refusal::ExtensionBlocked(_)
            | Refusal::PaymentRequired(_)
            | Refusal::Conflict(_)
            | Refusal::Suspended,
        )) => Answer::of(403),
        Some(Err(_)) | None => Answer::retry_later(5),
    }
}

impl RequestTask for MessageTask {
    fn handle_input(&mut self, _: &NodeContext<'_>, input: Input) {
        let output = match input {
            Input::Start => self.command.take().map(|command| Output::Propose(Box::new(command))),
            Input::Proposed(outcome) => self
                .request
                .take()
                .map(|request| Output::Answer(Box::new(request), (self.answer_to)(outcome))),
            Input::CaughtUp(_) | Input::Phones(_) => None,
        };
        self.outputs.extend(output);
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn is_finished(&self) -> bool {
        self.request.is_none() && self.outputs.is_empty()
    }
}
