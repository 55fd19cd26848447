//! Media timeout of one leg. A phone that sends no RTP gets an in-dialog OPTIONS ping. A muted phone responds;
//! otherwise the call ends, backdated to the phone's last packet.

use tandem_media::plan::EndId;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::{Cause, LegId};

use crate::call::Call;
use crate::call::leg::Stage;
use crate::machine::Now;

/// A pending OPTIONS ping.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) struct Question {
    cseq: u32,
    /// On the monotonic clock.
    asked_ms: u64,
    last_heard_ms: u64,
}

/// The minimum wait that counts as a timeout. Timer F (RFC 3261) is 32 s; an earlier failure means that the request
/// could not be sent, which says nothing about the phone.
const PATIENCE_MS: u64 = 30_000;

impl Call {
    /// Pings a leg that has sent no media for `since_ms`, unless the call is on hold, where silence is expected.
    pub(in crate::call) fn ask_if_there(&mut self, now: Now, end: EndId, since_ms: u64) {
        let is_asked = |id: LegId, call: &mut Call| call.leg(id).is_none_or(|leg| leg.question.is_some());
        let silent = std::iter::once(&self.caller).chain(&self.callees);
        let silent =
            silent.filter(|leg| leg.media.end == end && leg.stage == Stage::Confirmed && !leg.is_asked());
        let Some(id) = silent.map(|leg| leg.id).next() else { return };
        if !self.is_up() || self.is_held() || self.is_moving() || is_asked(id, self) {
            return;
        }
        let Some(cseq) = self.ask(id, &Method::Options, None) else { return };
        let (asked_ms, last_heard_ms) = (now.steady_ms, now.steady_ms.saturating_sub(since_ms));
        let question = Question { cseq, asked_ms, last_heard_ms };
        self.leg(id).into_iter().for_each(|leg| leg.question = Some(question));
    }

    /// Any final response shows that the phone is alive, except 408 and 481 (RFC 3261 section 12.2.1.2).
    pub(in crate::call) fn there_response(&mut self, now: Now, id: LegId, message: &Message) {
        let Some(status) = message.status().filter(|status| *status >= 200) else { return };
        let Some(question) = self.answered_question(id, message.cseq().number) else { return };
        if status == 481 {
            self.leg_over(id);
        }
        if matches!(status, 408 | 481) {
            self.vanished(now, question);
        }
    }

    pub(in crate::call) fn there_unanswered(&mut self, now: Now, id: LegId, cseq: u32) {
        let Some(question) = self.answered_question(id, cseq) else { return };
        let ago_ms = |then_ms: u64| now.steady_ms.saturating_sub(then_ms);
        // A silent peer that has closed its connection is gone, for example a closed browser tab.
        let has_closed = self.leg(id).is_some_and(|leg| leg.flow.is_connection());
        if ago_ms(question.asked_ms) >= PATIENCE_MS
            || has_closed && ago_ms(question.last_heard_ms) >= PATIENCE_MS
        {
            self.vanished(now, question);
        }
    }

    fn answered_question(&mut self, id: LegId, cseq: u32) -> Option<Question> {
        self.leg(id)?.question.take_if(|question| question.cseq == cseq)
    }

    fn vanished(&mut self, now: Now, question: Question) {
        if self.is_up() {
            let ago_ms = now.steady_ms.saturating_sub(question.last_heard_ms);
            self.finish_as_of(now, ago_ms, Cause::NoMedia);
        }
    }
}
