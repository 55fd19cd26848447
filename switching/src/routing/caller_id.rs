//! Who is shown to whom.
//!
//! | Called | Caller | Shown as (`From`) | Besides |
//! |---|---|---|---|
//! | extension | extension | its name and number | |
//! | extension | somebody outside | as his carrier vouches (`P-Asserted-Identity`), or else as he says | |
//! | outside | extension | its number there | the same in `P-Asserted-Identity` |
//! | outside | somebody whom an extension or a flow leads on | the number of that one; if the trunk [shows the caller](Shows), his | `Diversion` and `History-Info` name who leads him on, where the caller is shown |
//! | anybody | who withholds his number (`Privacy`) | nobody | to a carrier `P-Asserted-Identity` with `Privacy: id` |
//!
//! Digits of the house are never shown outside, and a caller's own `P-Asserted-Identity`, `Diversion` and `History-Info` count for nothing.

use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::Party;
use tandem_state::config::Shows;

/// What goes into `From`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Identity {
    /// The display name; may be empty.
    pub(crate) name: String,
    /// The URI.
    pub(crate) uri: String,
}

/// The caller as admission knows it, or nobody in particular when it asks for that (RFC 3323 section 4.1, RFC 3325 section 7).
/// CDRs name it all the same.
pub(crate) fn of_caller(party: &Party, domain: &str, invite: &Message) -> Identity {
    if wants_no_name(invite) { nobody() } else { named(party, domain) }
}

/// Somebody who does not withhold his name.
pub(crate) fn named(party: &Party, domain: &str) -> Identity {
    Identity { name: party.name.clone(), uri: format!("sip:{}@{domain}", party.number) }
}

/// How a call is shown to a carrier.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Outside {
    pub(crate) caller: Identity,
    /// The caller's number, for the carrier alone where he withholds it (RFC 3325).
    pub(crate) asserted: Option<String>,
    pub(crate) is_private: bool,
    /// Who leads the caller on (RFC 5806).
    pub(crate) diversion: Option<String>,
    /// The same once more (RFC 7044).
    pub(crate) history: Option<String>,
}

/// Who calls somebody outside.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Caller<'a> {
    /// The number by which outside knows the one who makes the call, or leads it on.
    pub(crate) own: Option<&'a Party>,
    /// Who called first, where it is led on.
    pub(crate) first: Option<&'a Party>,
    pub(crate) is_private: bool,
    /// The number that a PBX says it is, which is one of its own.
    pub(crate) says: Option<&'a str>,
    /// He knows the PIN of who makes the call, where that wants one, or will be asked for it.
    pub(crate) is_proved: bool,
}

/// The row of the table for a call to this number at a carrier's host.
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

/// Nobody in particular.
pub(crate) fn nobody() -> Identity {
    Identity { name: "Anonymous".to_owned(), uri: "sip:anonymous@anonymous.invalid".to_owned() }
}

/// By its `Privacy`, or by the `From` that phones write when they are told to withhold the number.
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
            "no digits of the house"
        );
        let withheld = shown(Shows::Own, &eve, true);
        assert_eq!(
            (withheld.caller, withheld.asserted.as_deref()),
            (nobody(), Some("<sip:+442079460000@c.example>"))
        );
    }
}
