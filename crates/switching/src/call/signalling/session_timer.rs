//! Session timers (RFC 4028), offered to every carrier and used with any peer that asks for them. A session that is not
//! refreshed ends the call, even when no media is expected.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::{Cause, LegId};

use crate::call::failover::retarget::TargetRefresh;
use crate::call::leg::{Leg, Stage};
use crate::call::legs::Legs;
use crate::call::signalling::reinvite::OfferAnswer;
use crate::machine::Now;

/// Our `Min-SE`, in seconds.
pub(crate) const MIN_SE_S: u32 = 90;
/// The `Session-Expires` offered to carriers, in seconds.
const SESSION_EXPIRES_S: u32 = 1_800;
/// A call ends this long before its session expires, or a third of the interval if that is less (section 10).
const BEFORE_END_MS: u64 = 32_000;

/// A negotiated session timer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) struct SessionTimer {
    pub(in crate::call) seconds: u32,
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

/// The `Session-Expires` value for our 2xx, and whether the peer is the refresher.
pub(in crate::call) fn answer(request: &Message) -> Option<(String, bool)> {
    let session_expires = session_expires(request)?;
    let is_uac_refresher = is_uac_refresher(request, &session_expires);
    let refresher = if is_uac_refresher { "uac" } else { "uas" };
    Some((format!("{};refresher={refresher}", session_expires.seconds), is_uac_refresher))
}

/// The UAC refreshes, unless it does not support session timers or asks the UAS to refresh.
fn is_uac_refresher(request: &Message, session_expires: &SessionExpires<'_>) -> bool {
    supports_timer(request) && session_expires.refresher != Some("uas")
}

impl Leg {
    /// The `Session-Expires` value for our request. Carriers always get one; other peers do when Tandem is the
    /// refresher.
    pub(in crate::call) fn session_offer(&self) -> Option<String> {
        let ours =
            self.session_timer.filter(|session| session.refresh_ms.is_some()).map(|session| session.seconds);
        let offered = ours.or(self.min_se).or(self.trunk_line.as_ref().map(|_| SESSION_EXPIRES_S))?;
        let refresher = if ours.is_some() { ";refresher=uac" } else { "" };
        Some(format!("{offered}{refresher}"))
    }

    /// Starts or refreshes the session timer from the peer's request.
    pub(in crate::call) fn update_session_from_request(&mut self, now: Now, request: &Message) {
        let session_expires = session_expires(request);
        self.session_timer = session_expires.map(|session_expires| {
            SessionTimer::new(now, session_expires.seconds, !is_uac_refresher(request, &session_expires))
        });
    }

    /// Starts or refreshes the session timer from the peer's 2xx.
    pub(in crate::call) fn update_session_from_2xx(&mut self, now: Now, answer: &Message) {
        let session_expires = session_expires(answer);
        self.session_timer = session_expires.map(|session_expires| {
            SessionTimer::new(now, session_expires.seconds, session_expires.refresher != Some("uas"))
        });
    }

    /// When the session is next refreshed or expires.
    pub(in crate::call) fn session_timer_ms(&self) -> Option<u64> {
        let session = self.session_timer.filter(|_| self.stage == Stage::Confirmed)?;
        Some(session.refresh_ms.unwrap_or(session.until_ms).min(session.until_ms))
    }

    /// Adopts the `Min-SE` of a 422. Returns true if it exceeds our last offer, so that a retry makes sense.
    pub(in crate::call) fn adopt_min_se(&mut self, message: &Message) -> bool {
        let wanted = message.header(Header::MinSe).and_then(|min| min.split(';').next()?.trim().parse().ok());
        let is_new = wanted.is_some_and(|wanted: u32| wanted > self.min_se.unwrap_or(SESSION_EXPIRES_S));
        self.min_se = wanted.filter(|_| is_new).or(self.min_se);
        is_new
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
        let all = std::iter::once(&legs.caller).chain(&legs.callees);
        let due = all.filter(|leg| leg.session_timer_ms().is_some_and(|at| at <= now.steady_ms));
        let due: Vec<(LegId, bool)> = due
            .map(|leg| (leg.id, leg.session_timer.is_some_and(|session| session.until_ms <= now.steady_ms)))
            .collect();
        for (id, is_over) in due {
            if is_over {
                return legs.request_end(Cause::Unreachable);
            }
            let Some(leg) = legs.leg_mut(id) else { continue };
            if let Some(session) = &mut leg.session_timer {
                session.refresh_ms = Some(session.until_ms);
            }
            if leg.refresh == TargetRefresh::Done {
                leg.refresh = TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 };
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
            (
                "Supported: timer\r\nSession-Expires: 600;refresher=uas\r\n",
                Some(("600;refresher=uas", false)),
            ),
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
