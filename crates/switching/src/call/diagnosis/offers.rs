//! Explains a failed offer/answer exchange as a mismatch of codecs or of SRTP.

use tandem_sip::message::Message;
use tandem_sip::sdp::own::Preference;
use tandem_sip::sdp::{Media, Sdp, relay};
use tandem_state::{Cause, FaultFinding, MediaFault};

use crate::call::leg::Leg;

/// The names of the audio codecs in an SDP, as a list in words.
pub(super) fn codec_names(sdp: Option<&str>) -> String {
    let sdp = sdp.and_then(|sdp| Sdp::parse(sdp).ok());
    let codecs = sdp.as_ref().and_then(Sdp::audio).map(Media::codecs).unwrap_or_default();
    let mut names: Vec<String> =
        codecs.into_iter().filter(|codec| !codec.is_auxiliary()).map(|codec| codec.name).collect();
    names.dedup();
    names.join(", ")
}

/// The fault behind a 415, 488 or 606 to our offer. `is_plain_rejected`: the leg has also rejected plain RTP.
pub(super) fn of_rejection(leg: &Leg, response: &Message, is_plain_rejected: bool) -> Option<MediaFault> {
    let offer = leg.media.local.text()?;
    let finding = rejection_finding(response, leg.is_encrypted(), is_plain_rejected);
    let fault = MediaFault::new(finding, response.status()?.into(), 0);
    Some(match finding {
        FaultFinding::CodecsRejected => fault.with_text(&codec_names(Some(offer))),
        _ => fault,
    })
}

/// The reason phrase, a `Warning` (RFC 3261 section 20.43) or an SDP with the party's capabilities may give the reason.
fn rejection_finding(response: &Message, is_encrypted: bool, is_plain_rejected: bool) -> FaultFinding {
    let parts = response.headers("Warning").chain(response.headers("Reason")).chain([response.reason()]);
    let reasons = parts.collect::<Vec<_>>().join("\n").to_ascii_lowercase();
    let mentions = |words: &[&str]| words.iter().any(|word| reasons.contains(word));
    let wants_srtp = response.body_text().is_some_and(|sdp| sdp.contains("RTP/SAVP"));
    let blames_srtp = mentions(&["srtp", "savp", "crypto", "encrypt", "secur", "transport"]);
    match is_encrypted {
        true if blames_srtp => FaultFinding::SrtpRejected,
        false if blames_srtp || wants_srtp => FaultFinding::SrtpRequired,
        true if !is_plain_rejected && !wants_srtp && !mentions(&["codec", "media format"]) => {
            FaultFinding::SrtpRejected
        }
        true | false => FaultFinding::CodecsRejected,
    }
}

/// The fault in a callee's SDP answer.
pub(super) fn of_answer(leg: &Leg) -> Option<MediaFault> {
    let answer = leg.media.remote.parsed()?;
    let offered = || codec_names(leg.media.local.text());
    if leg.is_answered_without_srtp() && answer.audio().is_some() {
        return Some(MediaFault::new(FaultFinding::SrtpNotAnswered, 0, 0));
    }
    let has_no_codec = leg.is_useless_answer(leg.media.remote.current().as_ref());
    has_no_codec.then(|| MediaFault::new(FaultFinding::CodecsNotAnswered, 0, 0).with_text(&offered()))
}

/// The fault of a caller whose offer Tandem itself had to answer.
pub(super) fn of_caller(leg: &Leg) -> Option<MediaFault> {
    let offered = codec_names(leg.media.remote.text());
    let is_unsupported = !offered.is_empty() && leg.clone().own_sdp(Preference::Theirs).is_none();
    is_unsupported.then(|| MediaFault::new(FaultFinding::CodecsUnsupported, 0, 0).with_text(&offered))
}

/// The faults of an INVITE that is refused before it becomes a call.
pub(crate) fn faults_of_refused_invite(invite: &Message, cause: Cause, is_carrier: bool) -> Vec<MediaFault> {
    let body = invite.body_of("application/sdp").filter(|_| cause == Cause::MediaNotAcceptable);
    let sdp = body.and_then(|body| Sdp::parse(std::str::from_utf8(body).ok()?).ok());
    let line = sdp.as_ref().and_then(Sdp::audio);
    let Some(line) = line.filter(|line| !relay::is_relayable(line) && line.protocol.contains("SAVP")) else {
        return Vec::new();
    };
    // The second word of a crypto attribute is the suite; the third is the key.
    let cryptos = line.attributes.iter().filter(|attribute| attribute.name == "crypto");
    let suites = cryptos.filter_map(|attribute| attribute.value.as_deref()?.split(' ').nth(1));
    let suites: Vec<&str> = suites.filter(|suite| !suite.contains(':')).collect();
    let text =
        if suites.is_empty() { format!("{} and no SDES key", line.protocol) } else { suites.join(", ") };
    vec![MediaFault { is_carrier, ..MediaFault::new(FaultFinding::SrtpUnsupported, 0, 0).with_text(&text) }]
}

#[cfg(test)]
mod tests {
    use super::FaultFinding::*;
    use super::*;

    fn message(first_line: &str, header: &str, body: &str) -> Message {
        let text = format!(
            "{first_line}\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK1\r\nFrom: <sip:a@x>;tag=1\r\n\
             To: <sip:b@x>\r\nCall-ID: 1\r\nCSeq: 1 INVITE\r\nContent-Type: application/sdp\r\n{header}\
             Content-Length: {}\r\n\r\n{body}",
            body.len()
        );
        Message::parse(text.into()).unwrap()
    }

    fn sdp(lines: &str) -> String {
        format!("v=0\r\no=- 1 1 IN IP4 192.0.2.1\r\ns=-\r\nc=IN IP4 192.0.2.1\r\nt=0 0\r\n{lines}\r\n")
    }

    #[test]
    fn a_rejection_is_blamed_on_srtp_if_it_says_so_or_only_srtp_was_offered() {
        let finding = |header, is_encrypted, is_plain_rejected| {
            let response = message("SIP/2.0 488 Not Acceptable Here", header, "");
            rejection_finding(&response, is_encrypted, is_plain_rejected)
        };
        assert_eq!(finding("", false, false), CodecsRejected);
        assert_eq!(finding("", true, false), SrtpRejected);
        assert_eq!(finding("", true, true), CodecsRejected);
        assert_eq!(
            finding("Warning: 305 phone \"Incompatible media format\"\r\n", true, false),
            CodecsRejected
        );
        assert_eq!(
            finding("Warning: 302 phone \"Incompatible transport protocol\"\r\n", false, false),
            SrtpRequired
        );
        assert_eq!(finding("Warning: 399 phone \"No suitable SRTP suite\"\r\n", true, true), SrtpRejected);
        let capabilities = message("SIP/2.0 488 Not Acceptable Here", "", &sdp("m=audio 0 RTP/SAVP 8"));
        assert_eq!(rejection_finding(&capabilities, false, false), SrtpRequired);
    }

    #[test]
    fn an_unsupported_suite_is_named_without_its_key() {
        let faults = |lines, cause| {
            let invite = message("INVITE sip:b@x SIP/2.0", "Max-Forwards: 70\r\n", &sdp(lines));
            let faults = faults_of_refused_invite(&invite, cause, false);
            faults.into_iter().map(|fault| (fault.finding, fault.text)).collect::<Vec<_>>()
        };
        let f8 = "m=audio 4000 RTP/SAVP 8\r\na=crypto:1 F8_128_HMAC_SHA1_80 inline:c2VjcmV0";
        assert_eq!(faults(f8, Cause::MediaNotAcceptable), [(SrtpUnsupported, "F8_128_HMAC_SHA1_80".into())]);
        assert_eq!(faults(f8, Cause::LimitReached), []);
        assert_eq!(faults("m=video 4000 RTP/AVP 96", Cause::MediaNotAcceptable), []);
    }
}
