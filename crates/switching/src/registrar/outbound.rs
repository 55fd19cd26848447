//! The REGISTER extensions Path (RFC 3327) and SIP Outbound (RFC 5626).

use tandem_sip::header::Header;
use tandem_sip::message::{Contacts, Message};
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::Flow;

use super::{Plan, refused};

/// The option tags that a REGISTER may require.
const SUPPORTED: [&str; 2] = ["path", "outbound"];

/// The `Flow-Timer` for a phone on a connection (RFC 5626 section 4.4): its keep-alive interval in seconds. Well below
/// the transport's idle timeout.
const FLOW_TIMER_S: &str = "120";

/// Rejects unsupported required extensions, and flows that are ambiguous.
pub(super) fn refusal(request: &Message, contacts: &[NameAddr<'_>]) -> Option<Plan> {
    let unknown: Vec<&str> = request.values(Header::Require).filter(|tag| !is_supported(tag)).collect();
    if !unknown.is_empty() {
        return Some(Plan::Unsupported { tags: unknown.join(", ") });
    }
    (contacts.iter().filter(|contact| flow_of(request, contact).is_some()).count() > 1).then(|| refused(400))
}

fn is_supported(tag: &str) -> bool {
    SUPPORTED.iter().any(|known| known.eq_ignore_ascii_case(tag))
}

fn phone_supports(request: &Message, tag: &str) -> bool {
    request.has_token(Header::Supported, tag) || request.has_token(Header::Require, tag)
}

/// Whether the first hop maintains the flow: it is this node, or a proxy with `ob` in its Path.
fn keeps_flows(request: &Message) -> bool {
    let first_hop = request.routes(Header::Path).last();
    let ob_param = first_hop.and_then(|hop| Uri::parse(hop.uri).ok()?.param("ob"));
    request.via_count() == 1 || ob_param.is_some()
}

/// The instance and reg-id of an RFC 5626 contact; `None` for any other. A reg-id is ignored unless both the phone and
/// the first hop support `outbound`.
pub(super) fn flow_of<'a>(request: &Message, contact: &NameAddr<'a>) -> Option<(&'a str, u32)> {
    let reg_id =
        contact.param("reg-id")?.parse().ok().filter(|id| (1..super::second_site::REG_ID).contains(id))?;
    let instance = instance_of(contact)?;
    (phone_supports(request, "outbound") && keeps_flows(request)).then_some((instance, reg_id))
}

/// `+sip.instance` without its quotes and brackets.
pub(super) fn instance_of<'a>(contact: &NameAddr<'a>) -> Option<&'a str> {
    contact
        .param("+sip.instance")
        .map(|value| value.trim_matches(['"', '<', '>']))
        .filter(|urn| !urn.is_empty())
}

/// Extra headers of the 200: the Path (RFC 3327 section 5.3), the supported extensions, and the confirmation of SIP
/// Outbound (RFC 5626 section 6).
pub fn accepted_headers<'a>(request: &'a Message, flow: &Flow) -> Vec<(Header<'static>, &'a str)> {
    let mut headers = vec![(Header::Supported, "path, outbound")];
    let paths = request.headers(Header::Path).filter(|_| phone_supports(request, "path"));
    headers.extend(paths.map(|path| (Header::Path, path)));
    let Contacts::List(contacts) = request.contacts() else { return headers };
    if contacts.iter().any(|contact| flow_of(request, contact).is_some()) {
        headers.push((Header::Require, "outbound"));
        if request.via_count() == 1 && flow.is_connection() {
            headers.push((Header::Other("Flow-Timer"), FLOW_TIMER_S));
        }
    }
    headers
}
