//! Media timeout of one leg. A phone that sends no RTP gets an in-dialog OPTIONS ping. A muted phone responds;
//! otherwise the call ends, backdated to the phone's last packet.

use tandem_media::plan::EndId;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::{Cause, LegId};

use crate::call::legs::{Due, Legs};
use crate::machine::Now;

/// A pending OPTIONS ping.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) struct MediaPing {
    cseq: u32,
    /// On the monotonic clock.
    sent_ms: u64,
    last_media_ms: u64,
}

/// The minimum wait that counts as a timeout. Timer F (RFC 3261) is 32 s; an earlier failure means that the request
/// could not be sent, which says nothing about the phone.
const PING_TIMEOUT_MIN_MS: u64 = 30_000;

impl Legs {
    /// Pings a leg that has sent no media for `since_ms`, unless the call is on hold, where silence is expected.
    pub(in crate::call) fn ping_silent_leg(&mut self, now: Now, end: EndId, since_ms: u64) {
        let silent = self
            .all()
            .filter(|leg| leg.media.end == end && leg.dialog.is_confirmed() && !leg.awaits_confirmation());
        let Some(id) = silent.map(|leg| leg.id).next() else { return };
        if !self.is_answered()
            || self.is_held()
            || self.is_moving()
            || self.find_leg(id).is_none_or(|leg| leg.pending_ping.is_some())
        {
            return;
        }
        let Some(cseq) = self.send_request(id, &Method::Options, None) else { return };
        let (sent_ms, last_media_ms) = (now.steady_ms, now.steady_ms.saturating_sub(since_ms));
        let ping = MediaPing { cseq, sent_ms, last_media_ms };
        self.leg_mut(id).into_iter().for_each(|leg| leg.pending_ping = Some(ping));
    }

    /// Any final response shows that the phone is alive, except 408 and 481 (RFC 3261 section 12.2.1.2).
    pub(in crate::call) fn on_ping_response(&mut self, now: Now, id: LegId, message: &Message) {
        let Some(status) = message.status().filter(|status| *status >= 200) else { return };
        let Some(ping) = self.take_pending_ping(id, message.cseq().number) else { return };
        if status == 481 {
            self.terminate_leg(id);
        }
        if matches!(status, 408 | 481) {
            self.end_by_media_timeout(now, ping);
        }
    }

    pub(in crate::call) fn on_ping_timeout(&mut self, now: Now, id: LegId, cseq: u32) {
        let Some(ping) = self.take_pending_ping(id, cseq) else { return };
        let ago_ms = |then_ms: u64| now.steady_ms.saturating_sub(then_ms);
        // A silent peer that has closed its connection is gone, for example a closed browser tab.
        let has_closed = self.leg_mut(id).is_some_and(|leg| leg.path.flow().is_connection());
        if ago_ms(ping.sent_ms) >= PING_TIMEOUT_MIN_MS
            || has_closed && ago_ms(ping.last_media_ms) >= PING_TIMEOUT_MIN_MS
        {
            self.end_by_media_timeout(now, ping);
        }
    }

    fn take_pending_ping(&mut self, id: LegId, cseq: u32) -> Option<MediaPing> {
        self.leg_mut(id)?.pending_ping.take_if(|ping| ping.cseq == cseq)
    }

    fn end_by_media_timeout(&mut self, now: Now, ping: MediaPing) {
        if self.is_answered() {
            let ago_ms = now.steady_ms.saturating_sub(ping.last_media_ms);
            self.request(Due::End { cause: Cause::NoMedia, ago_ms });
        }
    }
}
