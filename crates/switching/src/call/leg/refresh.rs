//! Tandem's own re-INVITE on a leg: a target refresh after a failover, a session refresh, or an offer of other media.
//! A leg has at most one, which is retried until it succeeds, unless it is optional.

use crate::machine::Now;

/// The first and the longest delay before a re-INVITE is retried.
pub(in crate::call) const RETRY_MS: u64 = 1_000;
const RETRY_MAX_MS: u64 = 30_000;
/// A phone on hold counts as gone after this many consecutive re-INVITEs have timed out.
const TIMEOUTS_MAX: u32 = 3;
/// Timer B (RFC 3261 section 17.1.1.2).
const TIMEOUT_MS: u64 = 32_000;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Refresh {
    stage: Stage,
    /// How often it has failed.
    tries: u32,
    /// If the peer rejects it, the call continues without it.
    is_optional: bool,
    media: MediaMove,
    /// The re-INVITEs in a row that got no response, and when the first of them was sent.
    timeouts: u32,
    unanswered_since_ms: Option<u64>,
    /// Since when the phone may have been sending its requests to a lost node.
    cut_off_at_ms: Option<u64>,
    /// The CSeq number of the last one that was sent.
    last_cseq: u32,
    /// A carrier has refused that of a takeover, and accepted none since.
    is_refused: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum Stage {
    #[default]
    Done,
    /// It follows the other leg's.
    Waiting,
    Due {
        at_ms: u64,
    },
    /// It awaits its final response.
    Sent {
        cseq: u32,
    },
}

/// The stages in which a leg's media moves to the call's new owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum MediaMove {
    /// The leg began at this node.
    #[default]
    None,
    /// The phone has not accepted this node's media address yet. The previous owner may still be relaying.
    Offered,
    /// The phone has accepted the address. From here on the relay sends it keep-alives.
    Accepted,
    /// The phone sent no RTP, and a re-INVITE with a new port is pending. That one is not retried if it fails.
    OfferedAgain,
}

impl Refresh {
    /// The state of a leg that this node has taken over.
    pub(in crate::call) fn after_takeover(cut_off_at_ms: Option<u64>) -> Refresh {
        Refresh { media: MediaMove::Offered, cut_off_at_ms, ..Refresh::default() }
    }

    pub(in crate::call) fn is_done(&self) -> bool {
        self.stage == Stage::Done
    }

    pub(in crate::call) fn is_sent(&self) -> bool {
        matches!(self.stage, Stage::Sent { .. })
    }

    pub(in crate::call) fn is_sent_as(&self, cseq: u32) -> bool {
        self.stage == Stage::Sent { cseq }
    }

    /// The CSeq number of the one that awaits its final response.
    pub(in crate::call) fn sent_cseq(&self) -> Option<u32> {
        if let Stage::Sent { cseq } = self.stage { Some(cseq) } else { None }
    }

    pub(in crate::call) fn due_at_ms(&self) -> Option<u64> {
        if let Stage::Due { at_ms } = self.stage { Some(at_ms) } else { None }
    }

    pub(in crate::call) fn tries(&self) -> u32 {
        self.tries
    }

    /// Whether it has failed, and waits for its next try.
    pub(in crate::call) fn is_retrying(&self) -> bool {
        self.due_at_ms().is_some() && self.tries > 0
    }

    pub(in crate::call) fn schedule(&mut self, at_ms: u64) {
        (self.stage, self.tries) = (Stage::Due { at_ms }, 0);
    }

    /// Schedules one that the peer may reject.
    pub(in crate::call) fn schedule_optional(&mut self, at_ms: u64) {
        self.schedule(at_ms);
        self.is_optional = true;
    }

    /// Takes back an optional one. A required one is still needed for its target refresh.
    pub(in crate::call) fn withdraw_optional(&mut self) {
        if std::mem::take(&mut self.is_optional) {
            self.cancel();
        }
    }

    pub(in crate::call) fn cancel(&mut self) {
        self.stage = Stage::Done;
    }

    pub(in crate::call) fn wait_for_peer(&mut self) {
        self.stage = Stage::Waiting;
    }

    pub(in crate::call) fn end_wait(&mut self, now: Now) {
        if self.stage == Stage::Waiting {
            self.schedule(now.steady_ms);
        }
    }

    /// Sends it then, as the same try.
    pub(in crate::call) fn defer(&mut self, at_ms: u64) {
        self.stage = Stage::Due { at_ms };
    }

    /// `None` if the request could not be built.
    pub(in crate::call) fn on_sent(&mut self, now: Now, cseq: Option<u32>) {
        self.unanswered_since_ms.get_or_insert(now.steady_ms);
        self.stage = cseq.map_or(self.stage, |cseq| Stage::Sent { cseq });
        self.last_cseq = cseq.unwrap_or(self.last_cseq);
    }

    /// Whether a later re-INVITE has replaced this one, which may still wait for its connection. It must not follow:
    /// Asterisk rejects it, but keeps its SDP, and offers no audio from then on.
    pub(in crate::call) fn has_overtaken(&self, cseq: u32) -> bool {
        cseq < self.last_cseq
    }

    /// Returns whether it was optional. It stays so while the same offer is sent again.
    pub(in crate::call) fn on_response(&mut self, status: u16) -> bool {
        (self.timeouts, self.unanswered_since_ms) = (0, None);
        let was_optional = self.is_optional;
        self.is_optional &= matches!(status, ..200 | 401 | 407 | 421 | 422 | 491);
        was_optional
    }

    pub(in crate::call) fn on_timeout(&mut self) {
        self.timeouts = self.timeouts.saturating_add(1);
    }

    pub(in crate::call) fn retry_at(&mut self, at_ms: u64) {
        (self.stage, self.tries) = (Stage::Due { at_ms }, self.tries.saturating_add(1));
    }

    /// Schedules the next try, after the peer's `Retry-After` if there is one.
    pub(in crate::call) fn retry(&mut self, now: Now, after_s: Option<u64>) {
        if self.media == MediaMove::OfferedAgain {
            // The media timeout detects whether the phone is gone.
            return self.complete();
        }
        let backoff_ms = RETRY_MS.saturating_mul(1 << self.tries.min(8));
        let wait_ms = after_s.map_or(backoff_ms, |s| s.saturating_mul(1_000)).clamp(RETRY_MS, RETRY_MAX_MS);
        self.retry_at(now.steady_ms + wait_ms);
    }

    /// The phone has accepted the offer.
    pub(in crate::call) fn complete(&mut self) {
        self.stage = Stage::Done;
        if self.media != MediaMove::None {
            self.media = MediaMove::Accepted;
        }
    }

    /// The phone has this node's Contact.
    pub(in crate::call) fn on_retargeted(&mut self) {
        (self.cut_off_at_ms, self.is_refused) = (None, false);
    }

    /// Whether the peer has yet to accept the media address of its call's new owner.
    pub(in crate::call) fn offers_new_media(&self) -> bool {
        self.media == MediaMove::Offered
    }

    pub(in crate::call) fn note_refusal(&mut self) {
        self.is_refused = true;
    }

    pub(in crate::call) fn is_refused(&self) -> bool {
        self.is_refused
    }

    pub(in crate::call) fn on_flow_lost(&mut self, now: Now, ago_ms: u64) {
        self.cut_off_at_ms.get_or_insert(now.steady_ms.saturating_sub(ago_ms));
        self.schedule(now.steady_ms);
        self.is_optional = false;
        if self.media == MediaMove::OfferedAgain {
            self.media = MediaMove::Accepted;
        }
    }

    /// Whether it is sent or due, so that a better path would be of use.
    pub(in crate::call) fn needs_path(&self) -> bool {
        !matches!(self.stage, Stage::Done | Stage::Waiting)
    }

    pub(in crate::call) fn on_new_path(&mut self, now: Now) {
        (self.timeouts, self.unanswered_since_ms) = (0, None);
        self.schedule(now.steady_ms);
    }

    /// Offers a new port to a phone that sends no RTP.
    pub(in crate::call) fn offer_again(&mut self, now: Now) {
        self.media = MediaMove::OfferedAgain;
        self.schedule(now.steady_ms);
    }

    /// Whether the phone has accepted the media address of its call's new owner.
    pub(in crate::call) fn has_moved(&self) -> bool {
        matches!(self.media, MediaMove::Accepted | MediaMove::OfferedAgain)
    }

    /// The same, with no re-INVITE pending.
    pub(in crate::call) fn has_settled(&self) -> bool {
        self.media == MediaMove::Accepted && self.is_done()
    }

    pub(in crate::call) fn cut_off_at_ms(&self) -> Option<u64> {
        self.cut_off_at_ms
    }

    pub(in crate::call) fn unanswered_since_ms(&self) -> Option<u64> {
        self.unanswered_since_ms
    }

    pub(in crate::call) fn is_unresponsive(&self) -> bool {
        self.timeouts >= TIMEOUTS_MAX
    }

    /// A re-INVITE for a phone without a connection fails at once. That phone gets as long to register again as another
    /// gets to respond.
    pub(in crate::call) fn is_phone_gone(&self, now: Now) -> bool {
        let waited_ms = self.unanswered_since_ms.map_or(0, |since_ms| now.steady_ms.saturating_sub(since_ms));
        !self.is_done() && self.is_unresponsive() && waited_ms >= u64::from(TIMEOUTS_MAX) * TIMEOUT_MS
    }
}
