//! Session timers (RFC 4028): a far end that wants them, and every carrier, says now and then that it is still there, or is told so. Who
//! does not is gone, also while nobody hears anything.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::{Cause, LegId};

use crate::call::Call;
use crate::call::failover::retarget::Refresh;
use crate::call::leg::{Leg, Stage};
use crate::machine::Now;

/// The shortest that is agreed to, in seconds.
pub(crate) const SESSION_MIN: u32 = 90;
/// What a carrier is offered.
const SESSION: u32 = 1_800;
/// A call ends so long before its session does (section 10), or a third of it.
const BEFORE_END_MS: u64 = 32_000;

/// What was agreed on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) struct Session {
    pub(in crate::call) seconds: u32,
    /// Without a word from the far end it is gone then, by the steady clock.
    until_ms: u64,
    /// It is this switch's turn to say something, then.
    ours_ms: Option<u64>,
}

/// `Session-Expires`: seconds, and who refreshes.
struct Asked<'a> {
    seconds: u32,
    refresher: Option<&'a str>,
}

fn asked(message: &Message) -> Option<Asked<'_>> {
    let mut parts = message.header(Header::SessionExpires)?.split(';').map(str::trim);
    let seconds = parts.next()?.parse().ok()?;
    let refresher = parts.find_map(|part| part.strip_prefix("refresher="));
    Some(Asked { seconds, refresher })
}

fn has_timers(message: &Message) -> bool {
    message.values(Header::Supported).any(|option| option.eq_ignore_ascii_case("timer"))
}

/// Whether a request wants to be refreshed more often than is agreed to.
pub(crate) fn is_too_short(request: &Message) -> bool {
    asked(request).is_some_and(|asked| asked.seconds < SESSION_MIN)
}

/// What a request for a session is answered: `Session-Expires`, and whether the asker has to do something for it.
pub(in crate::call) fn answer(request: &Message) -> Option<(String, bool)> {
    let asked = asked(request)?;
    let is_theirs = is_theirs(request, &asked);
    let refresher = if is_theirs { "uac" } else { "uas" };
    Some((format!("{};refresher={refresher}", asked.seconds), is_theirs))
}

/// Who asks refreshes, unless he can't or does not want to.
fn is_theirs(request: &Message, asked: &Asked<'_>) -> bool {
    has_timers(request) && asked.refresher != Some("uas")
}

impl Leg {
    /// What this leg's far end is offered, as a header's value: carriers always, others when we have to speak for the session.
    pub(in crate::call) fn session_offer(&self) -> Option<String> {
        let ours = self.session.filter(|session| session.ours_ms.is_some()).map(|session| session.seconds);
        let offered = ours.or(self.session_min).or(self.line.as_ref().map(|_| SESSION))?;
        let refresher = if ours.is_some() { ";refresher=uac" } else { "" };
        Some(format!("{offered}{refresher}"))
    }

    /// A request of the far end asks for a session, or goes on with it.
    pub(in crate::call) fn session_by_request(&mut self, now: Now, request: &Message) {
        let asked = asked(request);
        self.session = asked.map(|asked| Session::new(now, asked.seconds, !is_theirs(request, &asked)));
    }

    /// The far end's 2xx says what has become of our offer.
    pub(in crate::call) fn session_by_answer(&mut self, now: Now, answer: &Message) {
        let asked = asked(answer);
        self.session = asked.map(|asked| Session::new(now, asked.seconds, asked.refresher != Some("uas")));
    }

    /// When something is due for its session.
    pub(in crate::call) fn session_at(&self) -> Option<u64> {
        let session = self.session.filter(|_| self.stage == Stage::Confirmed)?;
        Some(session.ours_ms.unwrap_or(session.until_ms).min(session.until_ms))
    }

    /// A carrier wants longer sessions: it is asked again with what it wants.
    pub(in crate::call) fn takes_longer(&mut self, message: &Message) -> bool {
        let wanted = message.header(Header::MinSe).and_then(|min| min.split(';').next()?.trim().parse().ok());
        let is_new = wanted.is_some_and(|wanted: u32| wanted > self.session_min.unwrap_or(SESSION));
        self.session_min = wanted.filter(|_| is_new).or(self.session_min);
        is_new
    }
}

impl Session {
    fn new(now: Now, seconds: u32, is_ours: bool) -> Session {
        let length_ms = u64::from(seconds.max(SESSION_MIN)) * 1_000;
        let until_ms = now.steady_ms + length_ms - BEFORE_END_MS.min(length_ms / 3);
        Session { seconds, until_ms, ours_ms: is_ours.then_some(now.steady_ms + length_ms / 2) }
    }
}

impl Call {
    /// Says that this switch is still there where that is its turn; a far end that has said nothing is gone.
    pub(in crate::call) fn sessions_due(&mut self, now: Now) {
        let legs = std::iter::once(&self.caller).chain(&self.callees);
        let due = legs.filter(|leg| leg.session_at().is_some_and(|at| at <= now.steady_ms));
        let due: Vec<(LegId, bool)> = due
            .map(|leg| (leg.id, leg.session.is_some_and(|session| session.until_ms <= now.steady_ms)))
            .collect();
        for (id, is_over) in due {
            if is_over {
                return self.finish(now, Cause::Unreachable);
            }
            let Some(leg) = self.leg(id) else { continue };
            if let Some(session) = &mut leg.session {
                session.ours_ms = Some(session.until_ms);
            }
            if leg.refresh == Refresh::Done {
                leg.refresh = Refresh::Due { at_ms: now.steady_ms, tries: 0 };
            }
        }
        self.refresh_due(now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(headers: &str) -> Message {
        let text = format!(
            "INVITE sip:1@h SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nFrom: <sip:101@h>;tag=1\r\nTo: <sip:102@h>\r\n\
             Call-ID: 1\r\nCSeq: 2 INVITE\r\n{headers}\r\n"
        );
        Message::parse(text.into()).unwrap()
    }

    #[test]
    fn who_can_refresh_does_unless_he_wants_us_to() {
        for (headers, said) in [
            ("Supported: replaces, timer\r\nSession-Expires: 600\r\n", Some(("600;refresher=uac", true))),
            (
                "Supported: timer\r\nSession-Expires: 600;refresher=uas\r\n",
                Some(("600;refresher=uas", false)),
            ),
            ("x: 600\r\n", Some(("600;refresher=uas", false))),
            ("Supported: timer\r\n", None),
            ("Session-Expires: soon\r\n", None),
        ] {
            let said = said.map(|(value, required)| (value.to_owned(), required));
            assert_eq!(answer(&request(headers)), said, "{headers}");
        }
        assert!(is_too_short(&request("Session-Expires: 60\r\n")));
        assert!(!is_too_short(&request("Session-Expires: 90\r\n")));
    }
}
