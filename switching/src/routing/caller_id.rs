//! Caller ID presentation and privacy (CLIP, CLIR).
//!
//! | Callee | Caller | `From` | Other headers |
//! |---|---|---|---|
//! | extension | extension | its name and number | |
//! | extension | external | the carrier's `P-Asserted-Identity`, or else the caller's `From` | |
//! | external | extension | its outbound caller ID | the same in `P-Asserted-Identity` |
//! | external | forwarded | the number of the forwarding extension or call flow | the same in `P-Asserted-Identity` |
//! | external | forwarded, [passed through](Shows) | the original caller | forwarder in `Diversion`, `History-Info` |
//! | any | withheld (`Privacy`) | anonymous | to a carrier, `P-Asserted-Identity` with `Privacy: id` |
//!
//! Extension numbers are never presented externally. A phone's own `P-Asserted-Identity`, `Diversion` and
//! `History-Info` headers are ignored.

use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::Party;
use tandem_state::config::Shows;

/// The identity in a `From` header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Identity {
    /// The display name; may be empty.
    pub(crate) name: String,
    pub(crate) uri: String,
}

/// The authenticated caller, or anonymous if the INVITE requests privacy (RFC 3323 section 4.1, RFC 3325 section 7).
/// CDRs show the caller either way.
pub(crate) fn of_caller(party: &Party, domain: &str, invite: &Message) -> Identity {
    if wants_no_name(invite) { nobody() } else { named(party, domain) }
}

/// The identity of a party without privacy.
pub(crate) fn named(party: &Party, domain: &str) -> Identity {
    Identity { name: party.name.clone(), uri: format!("sip:{}@{domain}", party.number) }
}

/// The caller ID headers of an outbound call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Outside {
    pub(crate) caller: Identity,
    /// `P-Asserted-Identity` (RFC 3325), which gives the carrier the number even if it is withheld.
    pub(crate) asserted: Option<String>,
    pub(crate) is_private: bool,
    /// `Diversion` (RFC 5806): the forwarding party.
    pub(crate) diversion: Option<String>,
    /// `History-Info` (RFC 7044), with the same information.
    pub(crate) history: Option<String>,
}

/// The calling side of a call that is being routed.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Caller<'a> {
    /// The party that makes or forwards the call.
    pub(crate) own: Option<&'a Party>,
    /// The original caller of a forwarded call.
    pub(crate) first: Option<&'a Party>,
    pub(crate) is_private: bool,
    /// The caller ID that a PBX asserts, which is one of its own numbers.
    pub(crate) says: Option<&'a str>,
    /// The extension's PIN, if it needs one, has been entered or will be requested.
    pub(crate) is_proved: bool,
}

/// Applies the module's table to a call to `called` at a carrier's `host`.
pub(crate) fn to_outside(host: &str, called: &str, shows: Shows, caller: Caller<'_>) -> Outside {
    let Caller { own, first, is_private, .. } = caller;
    let first = first.filter(|first| shows == Shows::Caller && first.number.starts_with('+'));
    let shown = first.or(own);
    let uri = |party: &Party| format!("<sip:{}@{host}>", party.number);
    let leads_on = own.filter(|_| first.is_some());
    Outside {
        caller: shown.filter(|_| !is_private).map_or_else(nobody, |shown| named(shown, host)),
        asserted: shown.map(uri),
        is_private,
        diversion: leads_on.map(|own| format!("{};reason=unconditional", uri(own))),
        history: leads_on.map(|own| format!("{};index=1, <sip:{called}@{host}>;index=1.1;mp=1", uri(own))),
    }
}

pub(crate) fn nobody() -> Identity {
    Identity { name: "Anonymous".to_owned(), uri: "sip:anonymous@anonymous.invalid".to_owned() }
}

/// Whether the INVITE requests privacy, with a `Privacy` header or an anonymous `From`.
pub(crate) fn wants_no_name(invite: &Message) -> bool {
    let asked: Vec<&str> =
        invite.headers("Privacy").flat_map(|value| value.split([';', ','])).map(str::trim).collect();
    let asks = |what: &str| asked.iter().any(|asked| asked.eq_ignore_ascii_case(what));
    if asks("none") {
        return false;
    }
    let from = Uri::parse(invite.from().uri).ok();
    let is_nobody = from.is_some_and(|uri| {
        uri.host.eq_ignore_ascii_case("anonymous.invalid")
            || uri.user.is_some_and(|user| user.eq_ignore_ascii_case("anonymous"))
    });
    asks("id") || asks("user") || is_nobody
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(headers: &str) -> String {
        let invite = format!(
            "INVITE sip:102@acme.example SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nTo: <sip:102@acme.example>\r\n\
             Call-ID: 1\r\nCSeq: 1 INVITE\r\n{headers}\r\n\r\n"
        );
        let party = Party { number: "101".into(), name: "Ann".into() };
        of_caller(&party, "acme.example", &Message::parse(invite.into()).unwrap()).uri
    }

    #[test]
    fn who_asks_for_it_is_not_named() {
        let own = "From: <sip:101@acme.example>;tag=1";
        for headers in [
            format!("{own}\r\nPrivacy: id"),
            format!("{own}\r\nPrivacy: header; USER ;critical"),
            "From: \"Anonymous\" <sip:anonymous@anonymous.invalid>;tag=1".to_owned(),
            "From: <sip:anonymous@acme.example>;tag=1".to_owned(),
        ] {
            assert_eq!(shown(&headers), "sip:anonymous@anonymous.invalid", "{headers}");
        }
        for headers in
            [own.to_owned(), format!("{own}\r\nPrivacy: none"), format!("{own}\r\nPrivacy: session")]
        {
            assert_eq!(shown(&headers), "sip:101@acme.example", "{headers}");
        }
    }

    #[test]
    fn who_is_led_on_is_shown_where_the_carrier_takes_that() {
        let party = |number: &str| Party { number: number.into(), name: String::new() };
        let (own, eve) = (party("+442079460000"), party("+49301"));
        let shown = |shows, first: &Party, is_private| {
            let caller = Caller { own: Some(&own), first: Some(first), is_private, ..Caller::default() };
            to_outside("c.example", "+33123", shows, caller)
        };
        let led = shown(Shows::Caller, &eve, false);
        assert_eq!(led.caller.uri, "sip:+49301@c.example");
        assert_eq!(led.diversion.as_deref(), Some("<sip:+442079460000@c.example>;reason=unconditional"));
        assert_eq!(
            led.history.as_deref(),
            Some("<sip:+442079460000@c.example>;index=1, <sip:+33123@c.example>;index=1.1;mp=1")
        );
        let plain = shown(Shows::Own, &eve, false);
        assert_eq!((plain.caller.uri.as_str(), plain.diversion), ("sip:+442079460000@c.example", None));
        assert_eq!(
            shown(Shows::Caller, &party("101"), false).caller.uri,
            "sip:+442079460000@c.example",
            "extension numbers are not presented"
        );
        let withheld = shown(Shows::Own, &eve, true);
        assert_eq!(
            (withheld.caller, withheld.asserted.as_deref()),
            (nobody(), Some("<sip:+442079460000@c.example>"))
        );
    }
}
