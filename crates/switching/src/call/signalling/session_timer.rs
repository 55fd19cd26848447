//! Session timers (RFC 4028), offered to every carrier and PBX, and used with any peer that asks for them. A session
//! that is not refreshed ends the call, even when no media is expected.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::{Cause, LegId};

use crate::call::leg::Leg;
use crate::call::legs::Legs;
use crate::call::signalling::reinvite::OfferAnswer;
use crate::machine::Now;

/// Our `Min-SE`, in seconds.
pub(crate) const MIN_SE_S: u32 = 90;
/// The `Session-Expires` offered to carriers and PBXs, in seconds.
const SESSION_EXPIRES_S: u32 = 1_800;
/// A call ends this long before its session expires, or a third of the interval if that is less (section 10).
const BEFORE_END_MS: u64 = 32_000;

/// A leg's session timer, and what its peer demands of one.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct SessionTimers {
    running: Option<SessionTimer>,
    /// The largest `Min-SE` of the peer, in seconds.
    min_se: Option<u32>,
    /// The peer has refused a request without a timer.
    is_required: bool,
    /// The initial INVITE offers one.
    is_offered: bool,
    /// A previous owner may have had one running, so our requests offer one until the peer has responded.
    is_unknown: bool,
}

/// A negotiated session timer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct SessionTimer {
    seconds: u32,
    /// When the call ends unless the session is refreshed, on the monotonic clock.
    until_ms: u64,
    /// When Tandem sends the refresh, if it is the refresher.
    refresh_ms: Option<u64>,
}

/// A parsed `Session-Expires` header.
struct SessionExpires<'a> {
    seconds: u32,
    refresher: Option<&'a str>,
}

fn session_expires(message: &Message) -> Option<SessionExpires<'_>> {
    let mut parts = message.header(Header::SessionExpires)?.split(';').map(str::trim);
    let seconds = parts.next()?.parse().ok()?;
    let refresher = parts.find_map(|part| part.strip_prefix("refresher="));
    Some(SessionExpires { seconds, refresher })
}

fn supports_timer(message: &Message) -> bool {
    message.values(Header::Supported).any(|option| option.eq_ignore_ascii_case("timer"))
}

/// Whether the request's session interval is below our `Min-SE`.
pub(crate) fn is_session_interval_too_small(request: &Message) -> bool {
    session_expires(request).is_some_and(|session_expires| session_expires.seconds < MIN_SE_S)
}

/// The `Session-Expires` value for our 2xx, and whether that 2xx requires timers (section 9).
pub(in crate::call) fn answer(request: &Message) -> Option<(String, bool)> {
    let session_expires = session_expires(request)?;
    let refresher = if is_uac_refresher(request, &session_expires) { "uac" } else { "uas" };
    Some((format!("{};refresher={refresher}", session_expires.seconds), supports_timer(request)))
}

/// The UAC refreshes, unless it does not support session timers or asks the UAS to refresh.
fn is_uac_refresher(request: &Message, session_expires: &SessionExpires<'_>) -> bool {
    supports_timer(request) && session_expires.refresher != Some("uas")
}

fn min_se(message: &Message) -> Option<u32> {
    message.header(Header::MinSe)?.split(';').next()?.trim().parse().ok()
}

impl SessionTimers {
    /// Makes the initial INVITE offer a timer.
    pub(in crate::call) fn offer(&mut self) {
        self.is_offered = true;
    }

    /// Makes the next request ask for this interval, with Tandem as the refresher.
    pub(in crate::call) fn ask_for(&mut self, now: Now, seconds: u32) {
        self.running = Some(SessionTimer::new(now, seconds, true));
    }

    /// Makes the re-INVITE of a takeover offer a timer.
    pub(in crate::call) fn offer_again(&mut self) {
        self.is_unknown = true;
    }

    /// The `Session-Expires` and `Min-SE` of our INVITE or UPDATE. Within a dialog they keep the interval and the
    /// refresher, and repeat the peer's minimum (section 7.4).
    pub(in crate::call) fn headers(&self, is_initial: bool) -> (Option<String>, Option<String>) {
        let is_wanted =
            self.is_required || self.min_se.is_some() || self.is_unknown || (is_initial && self.is_offered);
        let expires = match self.running {
            Some(timer) => {
                let refresher = if timer.refresh_ms.is_some() { "uac" } else { "uas" };
                Some(format!("{};refresher={refresher}", self.seconds()))
            }
            None => is_wanted.then(|| self.seconds().to_string()),
        };
        (expires, self.min_se.map(|seconds| seconds.to_string()))
    }

    fn seconds(&self) -> u32 {
        self.running.map_or(SESSION_EXPIRES_S, |timer| timer.seconds).max(self.min_se.unwrap_or(0))
    }

    /// Starts or refreshes the timer from the peer's request.
    pub(in crate::call) fn on_request(&mut self, now: Now, request: &Message) {
        self.running = session_expires(request).map(|session_expires| {
            SessionTimer::new(now, session_expires.seconds, !is_uac_refresher(request, &session_expires))
        });
    }

    /// Starts or refreshes the timer from the peer's 2xx.
    pub(in crate::call) fn on_2xx(&mut self, now: Now, answer: &Message) {
        self.is_unknown = false;
        self.running = session_expires(answer).map(|session_expires| {
            SessionTimer::new(now, session_expires.seconds, session_expires.refresher != Some("uas"))
        });
    }

    /// Adopts the `Min-SE` of a 422, or the demand of a 421. Returns whether the request would now be another.
    pub(in crate::call) fn on_refusal(&mut self, response: &Message) -> bool {
        match response.status() {
            Some(421) if response.has_token(Header::Require, "timer") => {
                !std::mem::replace(&mut self.is_required, true)
            }
            Some(422) => {
                let wanted = min_se(response).filter(|wanted| *wanted > self.seconds());
                self.min_se = wanted.or(self.min_se);
                wanted.is_some()
            }
            _ => false,
        }
    }
}

impl Leg {
    /// When the session is next refreshed or expires.
    pub(in crate::call) fn session_timer_ms(&self) -> Option<u64> {
        let timer = self.session.running.filter(|_| self.dialog.is_confirmed())?;
        Some(timer.refresh_ms.unwrap_or(timer.until_ms).min(timer.until_ms))
    }

    /// Whether this response asks for something that the same request can bring if it is sent again: credentials, or
    /// another session timer.
    pub(in crate::call) fn meets_demand(&mut self, response: &Message) -> bool {
        match response.status() {
            Some(401 | 407) => self.route.accept_challenge(response),
            _ => self.session.on_refusal(response),
        }
    }
}

impl SessionTimer {
    fn new(now: Now, seconds: u32, is_refresher: bool) -> SessionTimer {
        let length_ms = u64::from(seconds.max(MIN_SE_S)) * 1_000;
        let until_ms = now.steady_ms + length_ms - BEFORE_END_MS.min(length_ms / 3);
        SessionTimer { seconds, until_ms, refresh_ms: is_refresher.then_some(now.steady_ms + length_ms / 2) }
    }
}

impl OfferAnswer {
    /// Sends the session refreshes that are due, and ends the call if a session has expired.
    pub(in crate::call) fn on_session_timer(&mut self, legs: &mut Legs, now: Now) {
        let due = legs.all().filter(|leg| leg.session_timer_ms().is_some_and(|at| at <= now.steady_ms));
        let due: Vec<(LegId, bool)> = due
            .map(|leg| (leg.id, leg.session.running.is_some_and(|session| session.until_ms <= now.steady_ms)))
            .collect();
        for (id, is_over) in due {
            if is_over {
                return legs.request_end(Cause::Unreachable);
            }
            let Some(leg) = legs.leg_mut(id) else { continue };
            if let Some(session) = &mut leg.session.running {
                session.refresh_ms = Some(session.until_ms);
            }
            if leg.refresh.is_done() {
                leg.refresh.schedule(now.steady_ms);
            }
        }
        self.send_due_refreshes(legs, now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(headers: &str) -> Message {
        let text = format!(
            "INVITE sip:1@h SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nFrom: <sip:101@h>;tag=1\r\n\
             To: <sip:102@h>\r\n\
             Call-ID: 1\r\nCSeq: 2 INVITE\r\n{headers}\r\n"
        );
        Message::parse(text.into()).unwrap()
    }

    #[test]
    fn a_uac_that_supports_timers_refreshes_unless_it_asks_the_uas_to() {
        for (headers, expected) in [
            ("Supported: replaces, timer\r\nSession-Expires: 600\r\n", Some(("600;refresher=uac", true))),
            ("Supported: timer\r\nSession-Expires: 600;refresher=uas\r\n", Some(("600;refresher=uas", true))),
            ("x: 600\r\n", Some(("600;refresher=uas", false))),
            ("Supported: timer\r\n", None),
            ("Session-Expires: soon\r\n", None),
        ] {
            let expected = expected.map(|(value, required)| (value.to_owned(), required));
            assert_eq!(answer(&request(headers)), expected, "{headers}");
        }
        assert!(is_session_interval_too_small(&request("Session-Expires: 60\r\n")));
        assert!(!is_session_interval_too_small(&request("Session-Expires: 90\r\n")));
    }
}
