//! The initial INVITE that Tandem has sent on a leg, and what the peer's responses have shown so far.

use tandem_sip::build::cancel_for;
use tandem_sip::message::Message;
use tandem_state::Cause;

use crate::call::signalling::messages::{reason, sdp_body};
use crate::machine::Now;
use crate::refusal;

/// The timeout for any response to an INVITE, even 100 Trying. It allows four transmissions over UDP.
const RESPONSE_TIMEOUT_MS: u64 = 5_000;
/// The most forks whose responses are acknowledged. Further ones are left to time out.
const FORKS_MAX: usize = 8;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct OwnInvite {
    /// Kept after its transaction, for a 2xx that crosses our CANCEL or comes from another fork.
    message: Option<Message>,
    cseq: u32,
    sent_at_ms: u64,
    /// When a target that has not responded counts as unreachable.
    deadline_ms: u64,
    /// It has got a provisional response above 100 Trying.
    is_ringing: bool,
    /// One of those was a 180, so the callee's phone has rung.
    has_alerted: bool,
    /// The last of them was a 180 without SDP, which leaves the ringback to us (RFC 3960 section 3.2).
    wants_local_ringback: bool,
    /// Any of them was such a 180.
    has_rung_without_media: bool,
    /// The last `RSeq` for which we sent a PRACK, by the To tag of each fork.
    last_rseqs: Vec<(String, u32)>,
    /// The To tags of other forks that also answered and were sent BYE.
    forks: Vec<String>,
}

impl OwnInvite {
    /// Notes the CSeq with which the next INVITE is built. Its branch and its CANCEL derive from it.
    pub(in crate::call) fn number(&mut self, cseq: u32) {
        self.cseq = cseq;
    }

    /// Begins the transaction of a new INVITE, and forgets the responses to the former one. Returns whether it is the
    /// leg's first.
    pub(in crate::call) fn begin(&mut self, now: Now, invite: Message) -> bool {
        self.start_timer(now);
        (self.is_ringing, self.has_alerted, self.wants_local_ringback) = (false, false, false);
        self.has_rung_without_media = false;
        self.last_rseqs.clear();
        self.message.replace(invite).is_none()
    }

    pub(in crate::call) fn message(&self) -> Option<&Message> {
        self.message.as_ref()
    }

    /// Builds its CANCEL, with a `Reason` header (RFC 3326).
    pub(in crate::call) fn cancel(&self, cause: Cause) -> Option<Message> {
        cancel_for(self.message()?, Some(&reason(cause))).ok()
    }

    pub(in crate::call) fn cseq(&self) -> u32 {
        self.cseq
    }

    /// The INVITE leaves now.
    pub(in crate::call) fn start_timer(&mut self, now: Now) {
        self.sent_at_ms = now.steady_ms;
        self.reset_deadline();
    }

    /// The INVITE is held back, so no response can be late.
    pub(in crate::call) fn suspend_timer(&mut self) {
        self.deadline_ms = u64::MAX;
    }

    pub(in crate::call) fn reset_deadline(&mut self) {
        self.deadline_ms = self.sent_at_ms.saturating_add(RESPONSE_TIMEOUT_MS);
    }

    pub(in crate::call) fn wait_until(&mut self, deadline_ms: u64) {
        self.deadline_ms = deadline_ms;
    }

    pub(in crate::call) fn deadline_ms(&self) -> u64 {
        self.deadline_ms
    }

    pub(in crate::call) fn sent_at_ms(&self) -> u64 {
        self.sent_at_ms
    }

    pub(in crate::call) fn note_provisional(&mut self, response: &Message) {
        self.is_ringing |= response.status() > Some(100);
        self.has_alerted |= response.status() == Some(180);
        self.wants_local_ringback = response.status() == Some(180) && sdp_body(response).is_none();
        self.has_rung_without_media |= self.wants_local_ringback;
    }

    pub(in crate::call) fn has_rung_without_media(&self) -> bool {
        self.has_rung_without_media
    }

    pub(in crate::call) fn wants_local_ringback(&self) -> bool {
        self.wants_local_ringback
    }

    /// The cause of a failure with which the callee, and not the carrier, has ended a call that was ringing. Another
    /// route would only call that person again.
    pub(in crate::call) fn refusal_by_callee(&self, response: &Message) -> Option<Cause> {
        let lacks_reason = refusal::q850_causes(response).next().is_none();
        let cause = refusal::callees_cause(response).or(match response.status() {
            Some(403) if self.has_alerted && lacks_reason => Some(Cause::Declined),
            Some(408) => Some(Cause::NoAnswer),
            _ => None,
        });
        cause.filter(|_| self.is_ringing)
    }

    pub(in crate::call) fn is_ringing(&self) -> bool {
        self.is_ringing
    }

    /// Whether this reliable response of a fork is the next in its order, and so needs a PRACK (RFC 3262 section 4).
    pub(in crate::call) fn accept_rseq(&mut self, tag: &str, rseq: u32) -> bool {
        let has_room = self.last_rseqs.len() < FORKS_MAX;
        match self.last_rseqs.iter_mut().find(|(known, _)| known == tag) {
            Some((_, last)) if last.checked_add(1) == Some(rseq) => *last = rseq,
            None if has_room => self.last_rseqs.push((tag.to_owned(), rseq)),
            Some(_) | None => return false,
        }
        true
    }

    /// Notes a 2xx of another fork. Returns the fork's number, and whether it is new.
    pub(in crate::call) fn note_fork(&mut self, tag: &str) -> Option<(usize, bool)> {
        let known = self.forks.iter().position(|fork| fork == tag).map(|nth| (nth, false));
        known.or_else(|| {
            let nth = Some(self.forks.len()).filter(|count| *count < FORKS_MAX)?;
            self.forks.push(tag.to_owned());
            Some((nth, true))
        })
    }
}
