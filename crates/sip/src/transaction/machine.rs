//! The inputs, outputs and timer values that the four transaction state machines share.

use crate::message::Message;

/// The base timers of RFC 3261 section 17.1.1.1, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timers {
    /// Round-trip estimate.
    pub t1_ms: u32,
    /// Longest interval between retransmissions.
    pub t2_ms: u32,
    /// How long a message may stay in the network.
    pub t4_ms: u32,
}

impl Default for Timers {
    fn default() -> Self {
        Self { t1_ms: 500, t2_ms: 4000, t4_ms: 5000 }
    }
}

impl Timers {
    /// T1, at least one millisecond so that timers always advance.
    pub(super) fn t1(self) -> u64 {
        u64::from(self.t1_ms).max(1)
    }

    pub(super) fn t2(self) -> u64 {
        u64::from(self.t2_ms).max(1)
    }

    pub(super) fn t4(self) -> u64 {
        u64::from(self.t4_ms)
    }

    /// 64 x T1: timers B, F, H, J, L and M.
    pub(super) fn timeout(self) -> u64 {
        self.t1().saturating_mul(64)
    }

    /// Timer D: at least 32 seconds.
    pub(super) fn timer_d(self) -> u64 {
        self.timeout().max(32_000)
    }
}

/// An input to a client transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientInput {
    /// A matching response arrived.
    Response(Message),
    /// The transaction user wants to cancel the INVITE with this CANCEL (RFC 3261 section 9.1). Other methods ignore
    /// it.
    Cancel(Message),
    /// The transaction user has sent the CANCEL itself.
    Cancelled,
    /// The deadline from `poll_timeout` has passed.
    Time,
    /// The transport could not send.
    TransportError,
}

/// An input to a server transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerInput {
    /// A retransmitted request, or the ACK for an INVITE.
    Request(Message),
    /// A response from the transaction user.
    Respond(Message),
    /// The deadline from `poll_timeout` has passed.
    Time,
    /// The transport could not send.
    TransportError,
}

/// An output of a transaction. Outputs must be handled in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send to the transaction's peer.
    Send(Message),
    /// Hand to the transaction user.
    Deliver(Message),
    /// Send the requested CANCEL (RFC 3261 section 9.1).
    SendCancel(Message),
    /// No response arrived (timers B and F), or no ACK (timer H).
    Timeout,
    /// The peer can't be reached.
    TransportError,
    /// The transaction is over; nothing follows.
    Terminated,
}

/// Holds the outputs of one input without allocating. No input produces more than three.
#[derive(Clone, Debug, Default)]
pub(super) struct Outbox {
    slots: [Option<Output>; 4],
}

impl Outbox {
    pub(super) fn push(&mut self, output: Output) {
        let free = self.slots.iter_mut().find(|slot| slot.is_none());
        debug_assert!(free.is_some(), "outputs must be polled after each input");
        if let Some(slot) = free {
            *slot = Some(output);
        }
    }

    pub(super) fn poll(&mut self) -> Option<Output> {
        let [first, second, third, fourth] = std::mem::take(&mut self.slots);
        self.slots = [second, third, fourth, None];
        first
    }
}
