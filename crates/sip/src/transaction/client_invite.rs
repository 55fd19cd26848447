//! The INVITE client transaction (RFC 3261 section 17.1.1, RFC 6026 section 7.2).

use super::machine::{ClientInput, Outbox, Output, Timers};
use crate::build::ack_for;
use crate::message::Message;

/// Calling, Proceeding, then Completed (a non-2xx, which the transaction acknowledges) or Accepted (a 2xx, which the
/// call acknowledges).
#[derive(Clone, Debug)]
pub struct ClientInvite {
    state: State,
    /// Kept until the final response.
    invite: Option<Message>,
    ack: Option<Message>,
    cancel: Cancel,
    timers: Timers,
    reliable: bool,
    /// Timer A.
    retransmit_at: Option<u64>,
    interval: u64,
    /// Timer B, D or M, or the timeout for a final response after CANCEL.
    deadline: Option<u64>,
    outbox: Outbox,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Calling,
    Proceeding,
    Completed,
    Accepted,
    Terminated,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Cancel {
    No,
    Pending(Message),
    Sent,
}

impl ClientInvite {
    /// Starts by sending the INVITE.
    pub fn new(now_ms: u64, invite: Message, reliable: bool, timers: Timers) -> Self {
        let mut outbox = Outbox::default();
        outbox.push(Output::Send(invite.clone()));
        Self {
            state: State::Calling,
            invite: Some(invite),
            ack: None,
            cancel: Cancel::No,
            timers,
            reliable,
            retransmit_at: (!reliable).then(|| now_ms.saturating_add(timers.t1())),
            interval: timers.t1(),
            deadline: Some(now_ms.saturating_add(timers.timeout())),
            outbox,
        }
    }

    /// Handles one input. Poll the outputs afterwards.
    pub fn handle_input(&mut self, now_ms: u64, input: ClientInput) {
        match input {
            ClientInput::Response(response) => self.on_response(now_ms, response),
            ClientInput::Cancel(cancel) => self.request_cancel(now_ms, cancel),
            ClientInput::Cancelled if self.state == State::Proceeding => self.on_cancel_sent(now_ms),
            // An INVITE that arrived after its CANCEL would ring. The transaction is over, or ends by its own timers.
            ClientInput::Cancelled => self.retransmit_at = None,
            ClientInput::Time => self.on_timeout(now_ms),
            ClientInput::TransportError => self.on_transport_error(),
        }
    }

    /// The next output.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outbox.poll()
    }

    /// When [`ClientInput::Time`] is next due.
    pub fn poll_timeout(&self) -> Option<u64> {
        [self.retransmit_at, self.deadline].into_iter().flatten().min()
    }

    /// The INVITE, until it has a final response.
    pub fn request(&self) -> Option<&Message> {
        self.invite.as_ref()
    }

    /// Whether it begins a dialog, and has had only provisional responses.
    pub fn is_ringing(&self) -> bool {
        self.state == State::Proceeding && self.request().is_some_and(|invite| invite.to().tag().is_none())
    }

    fn on_response(&mut self, now_ms: u64, response: Message) {
        let status = response.status().unwrap_or(0);
        match (self.state, status) {
            (State::Calling | State::Proceeding, ..200) => self.on_provisional(now_ms, response),
            (State::Calling | State::Proceeding, 200..300) => {
                self.enter(State::Accepted, now_ms.saturating_add(self.timers.timeout()));
                self.outbox.push(Output::Deliver(response));
            }
            (State::Calling | State::Proceeding, 300..) => self.on_failure_response(now_ms, response),
            (State::Completed, 300..) => self.send_ack(),
            (State::Accepted, 200..300) => self.outbox.push(Output::Deliver(response)),
            (State::Completed | State::Accepted | State::Terminated, _) => {}
        }
    }

    fn on_provisional(&mut self, now_ms: u64, response: Message) {
        if self.state == State::Calling {
            self.state = State::Proceeding;
            self.retransmit_at = None;
            self.deadline = None;
        }
        self.outbox.push(Output::Deliver(response));
        match std::mem::replace(&mut self.cancel, Cancel::Sent) {
            Cancel::Pending(cancel) => self.send_cancel(now_ms, cancel),
            other => self.cancel = other,
        }
    }

    fn on_failure_response(&mut self, now_ms: u64, response: Message) {
        self.ack = self.invite.as_ref().and_then(|invite| ack_for(invite, &response).ok());
        self.send_ack();
        self.outbox.push(Output::Deliver(response));
        if self.reliable {
            self.terminate();
        } else {
            self.enter(State::Completed, now_ms.saturating_add(self.timers.timer_d()));
        }
    }

    fn send_ack(&mut self) {
        if let Some(ack) = &self.ack {
            self.outbox.push(Output::Send(ack.clone()));
        }
    }

    /// A CANCEL waits for the first provisional response, because the peer may not have the INVITE yet.
    fn request_cancel(&mut self, now_ms: u64, cancel: Message) {
        match (self.state, &self.cancel) {
            (State::Calling, Cancel::No) => self.cancel = Cancel::Pending(cancel),
            (State::Proceeding, Cancel::No) => self.send_cancel(now_ms, cancel),
            _ => {}
        }
    }

    fn send_cancel(&mut self, now_ms: u64, cancel: Message) {
        self.on_cancel_sent(now_ms);
        self.outbox.push(Output::SendCancel(cancel));
    }

    /// Without a final response within 64 x T1 the INVITE counts as cancelled (RFC 3261 section 9.1).
    fn on_cancel_sent(&mut self, now_ms: u64) {
        self.cancel = Cancel::Sent;
        self.deadline = Some(now_ms.saturating_add(self.timers.timeout()));
    }

    fn on_timeout(&mut self, now_ms: u64) {
        if self.deadline.is_some_and(|at| at <= now_ms) {
            if matches!(self.state, State::Calling | State::Proceeding) {
                self.outbox.push(Output::Timeout);
            }
            self.terminate();
        } else if self.retransmit_at.is_some_and(|at| at <= now_ms) {
            self.interval = self.interval.saturating_mul(2);
            self.retransmit_at = Some(now_ms.saturating_add(self.interval));
            if let Some(invite) = &self.invite {
                self.outbox.push(Output::Send(invite.clone()));
            }
        }
    }

    fn on_transport_error(&mut self) {
        if matches!(self.state, State::Calling | State::Proceeding | State::Completed) {
            self.outbox.push(Output::TransportError);
            self.terminate();
        }
    }

    fn enter(&mut self, state: State, deadline: u64) {
        self.state = state;
        self.invite = None;
        self.retransmit_at = None;
        self.deadline = Some(deadline);
    }

    fn terminate(&mut self) {
        self.state = State::Terminated;
        self.retransmit_at = None;
        self.deadline = None;
        self.outbox.push(Output::Terminated);
    }
}

#[cfg(test)]
mod tests;
