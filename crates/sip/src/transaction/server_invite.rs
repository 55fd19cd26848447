//! The INVITE server transaction (RFC 3261 section 17.2.1, RFC 6026 section 7.1).

use super::machine::{Outbox, Output, ServerInput, Timers};
use crate::build::ResponseBuilder;
use crate::message::Message;
use crate::method::Method;

/// The transaction sends 100 Trying itself if the transaction user has not responded within this time.
const TRYING_MS: u64 = 200;

/// Proceeding, then Completed and Confirmed (a non-2xx, retransmitted until its ACK) or Accepted (a 2xx, which the call
/// retransmits until its ACK).
#[derive(Clone, Debug)]
pub struct ServerInvite {
    state: State,
    /// Kept while it may be needed to build a 100 Trying.
    invite: Option<Message>,
    /// The response to retransmit: the last provisional one, or a non-2xx.
    response: Option<Message>,
    /// The To tag of the 2xx. The rest of it is not needed, because the call retransmits it.
    accepted_tag: Option<Box<str>>,
    timers: Timers,
    reliable: bool,
    /// The timer for 100 Trying, or timer G.
    resend_at: Option<u64>,
    interval: u64,
    /// Timers H, I, L.
    deadline: Option<u64>,
    outbox: Outbox,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Proceeding,
    Completed,
    Confirmed,
    Accepted,
    Terminated,
}

impl ServerInvite {
    /// Starts by delivering the INVITE to the transaction user.
    pub fn new(now_ms: u64, invite: Message, reliable: bool, timers: Timers) -> Self {
        let mut outbox = Outbox::default();
        outbox.push(Output::Deliver(invite.clone()));
        Self {
            state: State::Proceeding,
            invite: Some(invite),
            response: None,
            accepted_tag: None,
            timers,
            reliable,
            resend_at: Some(now_ms.saturating_add(TRYING_MS)),
            interval: timers.t1(),
            deadline: None,
            outbox,
        }
    }

    /// Handles one input. Poll the outputs afterwards.
    pub fn handle_input(&mut self, now_ms: u64, input: ServerInput) {
        match input {
            ServerInput::Request(request) if request.method() == &Method::Ack => self.on_ack(now_ms, request),
            ServerInput::Request(_) => self.on_retransmission(),
            ServerInput::Respond(response) => self.respond(now_ms, response),
            ServerInput::Time => self.on_timeout(now_ms),
            ServerInput::TransportError => self.on_transport_error(),
        }
    }

    /// The next output.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outbox.poll()
    }

    /// When [`ServerInput::Time`] is next due.
    pub fn poll_timeout(&self) -> Option<u64> {
        [self.resend_at, self.deadline].into_iter().flatten().min()
    }

    /// True until a final response: a CANCEL still has an effect.
    pub fn is_proceeding(&self) -> bool {
        self.state == State::Proceeding
    }

    /// True unless the INVITE has been rejected.
    pub fn is_proceeding_or_accepted(&self) -> bool {
        matches!(self.state, State::Proceeding | State::Accepted)
    }

    /// Until the final response: the last provisional response, or else the INVITE. Either has the headers that
    /// a response copies.
    pub fn unanswered(&self) -> Option<&Message> {
        self.response.as_ref().or(self.invite.as_ref()).filter(|_| self.is_proceeding())
    }

    /// The To tag of the last response that was sent.
    pub fn response_tag(&self) -> Option<&str> {
        self.accepted_tag.as_deref().or_else(|| self.response.as_ref()?.to().tag())
    }

    fn on_ack(&mut self, now_ms: u64, ack: Message) {
        match self.state {
            State::Completed => {
                self.state = State::Confirmed;
                self.resend_at = None;
                self.deadline = Some(now_ms.saturating_add(self.timers.t4()));
                if self.reliable {
                    self.terminate();
                }
            }
            State::Accepted => self.outbox.push(Output::Deliver(ack)),
            State::Proceeding | State::Confirmed | State::Terminated => {}
        }
    }

    /// The call, not the transaction, retransmits a 2xx (RFC 6026 section 7.1).
    fn on_retransmission(&mut self) {
        match self.state {
            State::Proceeding | State::Completed => self.resend(),
            State::Confirmed | State::Accepted | State::Terminated => {}
        }
    }

    fn resend(&mut self) {
        if let Some(response) = &self.response {
            self.outbox.push(Output::Send(response.clone()));
        }
    }

    fn respond(&mut self, now_ms: u64, response: Message) {
        match (self.state, response.status().unwrap_or(0)) {
            (State::Proceeding, ..200) => {
                self.resend_at = None;
                self.response = Some(response);
                self.resend();
            }
            (State::Proceeding, 200..300) => {
                self.invite = None;
                self.resend_at = None;
                self.state = State::Accepted;
                self.deadline = Some(now_ms.saturating_add(self.timers.timeout()));
                self.response = None;
                self.accepted_tag = response.to().tag().map(Box::from);
                self.outbox.push(Output::Send(response));
            }
            (State::Proceeding, 300..) => self.send_failure_response(now_ms, response),
            (State::Accepted, 200..300) => self.outbox.push(Output::Send(response)),
            (State::Completed | State::Confirmed | State::Accepted | State::Terminated, _) => {}
        }
    }

    fn send_failure_response(&mut self, now_ms: u64, response: Message) {
        self.invite = None;
        self.state = State::Completed;
        self.resend_at = (!self.reliable).then(|| now_ms.saturating_add(self.interval));
        self.deadline = Some(now_ms.saturating_add(self.timers.timeout()));
        self.response = Some(response);
        self.resend();
    }

    fn on_timeout(&mut self, now_ms: u64) {
        if self.deadline.is_some_and(|at| at <= now_ms) {
            if self.state == State::Completed {
                self.outbox.push(Output::Timeout);
            }
            self.terminate();
        } else if self.resend_at.is_some_and(|at| at <= now_ms) {
            match self.state {
                State::Proceeding => self.send_trying(),
                State::Completed => self.on_timer_g(now_ms),
                State::Confirmed | State::Accepted | State::Terminated => self.resend_at = None,
            }
        }
    }

    fn send_trying(&mut self) {
        self.resend_at = None;
        let trying =
            self.invite.as_ref().and_then(|invite| ResponseBuilder::to(invite, 100, "").build().ok());
        self.response = trying;
        self.resend();
    }

    fn on_timer_g(&mut self, now_ms: u64) {
        self.interval = self.interval.saturating_mul(2).min(self.timers.t2());
        self.resend_at = Some(now_ms.saturating_add(self.interval));
        self.resend();
    }

    fn on_transport_error(&mut self) {
        match self.state {
            State::Proceeding | State::Accepted => self.outbox.push(Output::TransportError),
            State::Completed => {
                self.outbox.push(Output::TransportError);
                self.terminate();
            }
            State::Confirmed | State::Terminated => {}
        }
    }

    fn terminate(&mut self) {
        self.state = State::Terminated;
        self.resend_at = None;
        self.deadline = None;
        self.outbox.push(Output::Terminated);
    }
}

#[cfg(test)]
mod tests;
