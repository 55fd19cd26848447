//! NAT keep-alive: the OPTIONS ping (RFC 3261 section 11) that keeps a phone's NAT mapping open and checks that the
//! phone is reachable, like Asterisk's `qualify`.
//!
//! A ping has no transaction and is sent once. [`crate::registrar::registration`] schedules pings and retries, and any
//! response counts. The branch consists of a prefix and the ping's token; unlike a leg's branch, it has no dash.

use bytes::Bytes;
use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::via::MAGIC_COOKIE;
use tandem_state::Binding;

use crate::endpoint::transport::to_sip;

/// Comes between the magic cookie and the token.
const BRANCH_PREFIX: &str = "q";

/// Builds the ping. `None` if the binding's Contact is not valid in a request. The token must be random and secret, so
/// that only the ping's recipient can respond.
pub fn ping(binding: &Binding, sent_by: &str, product: &str, token: u64) -> Option<Message> {
    request(Method::Options, binding, sent_by, BRANCH_PREFIX, token)
        .header(Header::Accept, "application/sdp")
        .header(Header::UserAgent, product)
        .build()
        .ok()
}

/// The bytes of [`ping`]. The usual ping, which has no Path and only plain values, is written without being parsed.
pub fn ping_bytes(binding: &Binding, sent_by: &str, product: &str, token: u64) -> Option<Bytes> {
    let (spec, contact) = (&binding.spec, binding.spec.contact.as_str());
    let has_control = product.bytes().any(|byte| byte.is_ascii_control());
    if !spec.path.is_empty() || !is_plain(contact) || !is_plain(sent_by) || has_control {
        return ping(binding, sent_by, product, token).map(|ping| ping.bytes().clone());
    }
    let (transport, token) = (to_sip(spec.flow.transport).name(), format!("{token:016x}"));
    let lines: [&[&str]; 7] = [
        &["OPTIONS ", contact, " SIP/2.0\r\n"],
        &["Via: SIP/2.0/", transport, " ", sent_by, ";branch=", MAGIC_COOKIE, BRANCH_PREFIX, &token],
        &[";rport\r\nMax-Forwards: 70\r\n"],
        &["From: <sip:", sent_by, ">;tag=", token.get(..8)?, "\r\nTo: <", contact, ">\r\n"],
        &["Call-ID: ", &token, "@", sent_by, "\r\nCSeq: 1 OPTIONS\r\n"],
        &["Accept: application/sdp\r\nUser-Agent: ", product, "\r\n"],
        &["Content-Length: 0\r\n\r\n"],
    ];
    Some(Bytes::from(lines.concat().concat()))
}

/// Whether a URI or host is short, and has no character that could end a line or an address.
fn is_plain(value: &str) -> bool {
    (1..=256).contains(&value.len())
        && value.bytes().all(|byte| byte.is_ascii_graphic() && !matches!(byte, b'<' | b'>' | b'"' | b','))
}

/// Starts a stateless out-of-dialog request to a binding. `mark` and `token` form its branch.
pub(crate) fn request(
    method: Method,
    binding: &Binding,
    sent_by: &str,
    mark: &str,
    token: u64,
) -> RequestBuilder {
    let spec = &binding.spec;
    let transport = to_sip(spec.flow.transport).name();
    let (branch, tag) = (format!("{MAGIC_COOKIE}{mark}{token:016x}"), format!("{:08x}", token >> 32));
    let (from, to) = (format!("<sip:{sent_by}>;tag={tag}"), format!("<{}>", spec.contact));
    let request = RequestBuilder::new(method, &spec.contact).via(transport, sent_by, &branch);
    let request = spec.path.iter().fold(request, |request, hop| request.header(Header::Route, hop));
    request.max_forwards(70).dialog_headers(&from, &to, &format!("{token:016x}@{sent_by}"), 1)
}

/// The token of the ping that this response belongs to.
pub fn token_of(answer: &Message) -> Option<u64> {
    let token = answer.via_top().branch?.strip_prefix(MAGIC_COOKIE)?.strip_prefix(BRANCH_PREFIX)?;
    u64::from_str_radix(token, 16).ok().filter(|_| token.len() == 16)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use tandem_sip::build::ResponseBuilder;
    use tandem_state::*;

    fn binding() -> Binding {
        let spec = NewBinding { path: vec!["<sip:edge.example;lr>".into()], ..fixture::binding() };
        Binding { spec, revision: Revision(1), since: ClusterTime(1) }
    }

    #[test]
    fn a_ping_follows_the_path_and_its_response_carries_the_token() {
        let ping = ping(&binding(), "sip.example:5060", "Tandem", 0xabc).unwrap();
        let expected = "OPTIONS sip:101@192.0.2.1 SIP/2.0\r\n\
            Via: SIP/2.0/UDP sip.example:5060;branch=z9hG4bKq0000000000000abc;rport\r\n\
            Route: <sip:edge.example;lr>\r\nMax-Forwards: 70\r\n\
            From: <sip:sip.example:5060>;tag=00000000\r\nTo: <sip:101@192.0.2.1>\r\n\
            Call-ID: 0000000000000abc@sip.example:5060\r\nCSeq: 1 OPTIONS\r\n\
            Accept: application/sdp\r\nUser-Agent: Tandem\r\nContent-Length: 0\r\n\r\n";
        assert_eq!(std::str::from_utf8(ping.bytes()).unwrap(), expected);
        let answer = ResponseBuilder::to(&ping, 200, "t").build().unwrap();
        assert_eq!(token_of(&answer), Some(0xabc));
    }

    #[test]
    fn ping_branches_and_leg_branches_are_distinct() {
        let leg = format!("{MAGIC_COOKIE}{}-1", LegId(7));
        let ping = ping(&binding(), "sip.example:5060", "Tandem", u64::MAX).unwrap();
        let ping_branch = ping.via_top().branch.unwrap().to_owned();
        assert_eq!(crate::endpoint::dialog::DialogId::of_branch(&ping_branch), None);
        let invite = ping.with_top_via(&format!("SIP/2.0/UDP h;branch={leg}")).unwrap();
        assert_eq!(token_of(&invite), None);
    }

    #[test]
    fn a_ping_written_directly_equals_the_built_one() {
        let direct = Binding { spec: fixture::binding(), ..binding() };
        for mut binding in [direct, binding()] {
            for contact in ["sip:101@192.0.2.1", "sip:a@[2001:db8::1]:5062;ob", "sip:a b", "sip:a\r\nX:y", ""]
            {
                binding.spec.contact = contact.into();
                let (sent_by, token) = ("sip.example:5060", 0x0123_4567_89ab_cdef);
                let built = ping(&binding, sent_by, "Tandem 1", token).map(|ping| ping.bytes().clone());
                assert_eq!(ping_bytes(&binding, sent_by, "Tandem 1", token), built, "{contact}");
            }
        }
    }

    #[test]
    fn an_invalid_contact_is_not_pinged() {
        let mut odd = binding();
        odd.spec.contact = "sip:a b".into();
        assert_eq!(ping(&odd, "sip.example:5060", "Tandem", 1), None);
    }
}
