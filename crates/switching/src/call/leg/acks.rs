//! The ACKs of a leg's INVITE transactions: the one that Tandem waits for, and the one that it owes (RFC 3261 sections
//! 13.2.2.4 and 13.3.1.4).

use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;

/// T1, the round-trip estimate.
const T1_MS: u64 = 500;
/// T2, the maximum retransmission interval.
const T2_MS: u64 = 4_000;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Acks {
    awaited: Option<Awaited>,
    /// The CSeq of the peer's 2xx whose ACK is still to be sent.
    owed: Option<u32>,
    /// That ACK waits for our response to the peer's UPDATE, and not for an SDP answer.
    is_held: bool,
    /// Our ACK for the peer's last 2xx, for its retransmissions.
    sent: Option<(u32, Message)>,
}

/// Our 2xx, which is retransmitted until its ACK arrives.
#[derive(Debug, Clone)]
struct Awaited {
    key: ServerKey,
    response: Message,
    next_ms: u64,
    wait_ms: u64,
    until_ms: u64,
    origin: Origin,
}

/// The owner that has sent a 2xx first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) enum Origin {
    /// The call ends if no ACK arrives.
    ThisOwner,
    /// A previous owner may have sent it, and received the ACK. Or the ACK may be lost with a connection.
    Perhaps,
    /// A previous owner ran long enough to send it twice, so the peer very probably has it.
    PreviousOwner,
}

/// The action that is due for an awaited ACK.
pub(in crate::call) enum AckTimer {
    Retransmit(ServerKey, Message),
    /// No ACK came. It was required, unless a previous owner may have got it.
    Expired {
        was_required: bool,
    },
}

impl Acks {
    /// Starts to retransmit our 2xx until its ACK arrives.
    pub(in crate::call) fn wait(&mut self, now_ms: u64, key: ServerKey, response: Message, origin: Origin) {
        let (next_ms, until_ms) = (now_ms + T1_MS, now_ms + 64 * T1_MS);
        self.awaited = Some(Awaited { key, response, next_ms, wait_ms: T1_MS, until_ms, origin });
    }

    /// The sender of the 2xx that waits for its ACK.
    pub(in crate::call) fn awaited(&self) -> Option<Origin> {
        self.awaited.as_ref().map(|wait| wait.origin)
    }

    /// Whether a 2xx of ours is pending that ends the call if it gets no ACK.
    pub(in crate::call) fn is_required(&self) -> bool {
        self.awaited() == Some(Origin::ThisOwner)
    }

    /// Returns whether this is the awaited ACK.
    pub(in crate::call) fn receive(&mut self, ack: &Message) -> bool {
        self.awaited.take_if(|wait| wait.response.cseq().number == ack.cseq().number).is_some()
    }

    /// The connection is lost on which the ACK would come, so the call must not depend on it. Returns the 2xx, which
    /// may be lost too.
    pub(in crate::call) fn doubt(&mut self) -> Option<Message> {
        let wait = self.awaited.as_mut().filter(|wait| wait.origin == Origin::ThisOwner)?;
        wait.origin = Origin::Perhaps;
        Some(wait.response.clone())
    }

    pub(in crate::call) fn stop_waiting(&mut self) {
        self.awaited = None;
    }

    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        self.awaited.as_ref().map(|wait| wait.next_ms.min(wait.until_ms))
    }

    pub(in crate::call) fn on_timer(&mut self, now_ms: u64) -> Option<AckTimer> {
        if let Some(wait) = self.awaited.take_if(|wait| now_ms >= wait.until_ms) {
            return Some(AckTimer::Expired { was_required: wait.origin == Origin::ThisOwner });
        }
        let wait = self.awaited.as_mut().filter(|wait| now_ms >= wait.next_ms)?;
        wait.wait_ms = (wait.wait_ms * 2).min(T2_MS);
        wait.next_ms = now_ms + wait.wait_ms;
        Some(AckTimer::Retransmit(wait.key.clone(), wait.response.clone()))
    }

    /// Notes the peer's 2xx to our INVITE.
    pub(in crate::call) fn owe(&mut self, cseq: u32) {
        (self.owed, self.is_held) = (Some(cseq), false);
    }

    pub(in crate::call) fn owed(&self) -> Option<u32> {
        self.owed
    }

    /// Whether an ACK is owed that must bring the answer to an offer in the 2xx.
    pub(in crate::call) fn owes_answer(&self) -> bool {
        self.owed.is_some() && !self.is_held
    }

    /// Keeps the owed ACK back until the peer's UPDATE has its response.
    pub(in crate::call) fn hold(&mut self) {
        self.is_held = self.owed.is_some();
    }

    pub(in crate::call) fn is_held(&self) -> bool {
        self.is_held
    }

    /// Notes our ACK, which settles the one that was owed.
    pub(in crate::call) fn note_sent(&mut self, cseq: u32, ack: Option<Message>) {
        (self.owed, self.is_held) = (None, false);
        self.sent = ack.map(|ack| (cseq, ack)).or(self.sent.take());
    }

    pub(in crate::call) fn last_sent(&self) -> Option<Message> {
        self.sent.as_ref().map(|(_, ack)| ack.clone())
    }

    pub(in crate::call) fn sent_for(&self, cseq: u32) -> Option<Message> {
        self.sent.as_ref().filter(|(acked, _)| *acked == cseq).map(|(_, ack)| ack.clone())
    }

    /// Whether no INVITE transaction lacks its ACK, in either direction.
    pub(in crate::call) fn are_settled(&self) -> bool {
        self.awaited.is_none() && self.owed.is_none()
    }
}
