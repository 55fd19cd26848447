//! The changes that a proxy makes to a message (RFC 3261 sections 16.6 and 16.7).

use bytes::Bytes;
use tandem_sip::digest::ha1_md5;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::uri::Uri;
use tandem_sip::via::MAGIC_COOKIE;
use tandem_state::moves::{Ticket, sign_source};
use tandem_state::{Flow, State};

use crate::endpoint::nat::request_flow;
use crate::endpoint::transport::to_sip;
use crate::routing::{sent_by, teams};

/// The header with the signed source of a request.
pub(super) const SOURCE: &str = "Tandem-Source";
/// The `Via` parameter with the ticket for responses.
pub(super) const VIA_PARAMETER: &str = "back";

/// A request's way through this node.
pub(super) struct Hop<'a> {
    pub(super) from: &'a Flow,
    pub(super) to: &'a Flow,
    /// The ticket that leads where the request goes.
    pub(super) onward: &'a Ticket,
    /// How many of its first routes are this cluster's.
    pub(super) own_routes: usize,
}

/// The fields that the signature of a request's source covers.
pub(super) fn request_id(request: &Message) -> String {
    format!("{} {} {}", request.call_id(), request.cseq().number, request.request_uri())
}

pub(super) fn response(response: &Message) -> Bytes {
    let status = response.status().unwrap_or_default();
    finish(format!("SIP/2.0 {status} {}\r\n", response.reason()), response, 1, 0)
}

pub(super) fn request(view: &State, request: &Message, hop: &Hop<'_>) -> Option<Bytes> {
    let Hop { from, to, onward, own_routes } = *hop;
    let sign = |flow: Option<Flow>| Ticket { tenant: onward.tenant.clone(), flow }.sign(&view.moves);
    // Teams refuses an IP address. It has the SBC name in its Request-URI, and the new cluster in its Via.
    let names = [Uri::parse(request.request_uri()).map_or("", |uri| uri.host), request.via_top().host];
    let own_address = |facing: &Flow| {
        let name = names.iter().find_map(|host| teams::sent_by(view, facing, host));
        name.unwrap_or_else(|| sent_by(view, facing))
    };
    let uri = |ticket: &str, facing: &Flow, more: &str| {
        let transport = to_sip(facing.transport).uri_name();
        format!("<sip:{ticket}@{};transport={transport};lr{more}>", own_address(facing))
    };
    // A retransmission, a CANCEL and the ACK of an error get the branch of their request.
    let via = request.via_top();
    let sender = format!("{} {}", via.host, request.cseq().number);
    let branch = ha1_md5(via.branch.unwrap_or_default(), &sender, request.call_id());
    let mut lines = vec![
        format!("{} {} SIP/2.0", request.method(), request.request_uri()),
        format!(
            "Via: SIP/2.0/{} {};branch={MAGIC_COOKIE}f{branch};rport;{VIA_PARAMETER}={}",
            to_sip(to.transport).name(),
            own_address(to),
            sign(Some(from.clone()))?
        ),
        format!("Max-Forwards: {}", request.max_forwards().map_or(70, |left| left.saturating_sub(1))),
    ];
    let is_inward = onward.flow.is_none();
    let contact = request.contact().map_or("", |contact| contact.uri);
    let back = sign(is_inward.then(|| request_flow(from, request, contact)))?;
    if *request.method() == Method::Register {
        lines.extend([format!("Path: {}", uri(&back, to, ";ob")), "Supported: path".to_owned()]);
    } else if matches!(request.method(), Method::Invite | Method::Subscribe) && request.to().tag().is_none() {
        // One route for each side (RFC 5658), so that the first route of a later request names its direction.
        lines.push(format!("Record-Route: {}", uri(&back, to, "")));
        lines.push(format!("Record-Route: {}", uri(&onward.sign(&view.moves)?, from, "")));
    }
    if is_inward {
        let source = super::origin(view, from, request);
        let signed = sign_source(&view.moves, &onward.tenant, &request_id(request), &source)?;
        lines.push(format!("{SOURCE}: {signed}"));
    }
    Some(finish(lines.join("\r\n") + "\r\n", request, 0, own_routes))
}

/// Appends the message's other headers and its body. A stream needs the `Content-Length` that a datagram may lack.
fn finish(mut head: String, message: &Message, own_vias: usize, own_routes: usize) -> Bytes {
    let vias = message.values(Header::Via).skip(own_vias).map(|via| (Header::Via, via));
    let routes = message.values(Header::Route).skip(own_routes).map(|route| (Header::Route, route));
    let is_written = |name: &Header<'_>| {
        matches!(name, Header::Via | Header::Route | Header::MaxForwards | Header::ContentLength)
            || name.as_str().eq_ignore_ascii_case(SOURCE)
    };
    let others = message.all_headers().filter(|(name, _)| !is_written(name));
    for (name, value) in vias.chain(routes).chain(others) {
        head.extend([name.as_str(), ": ", value, "\r\n"]);
    }
    head += &format!("Content-Length: {}\r\n\r\n", message.body().len());
    [head.as_bytes(), message.body()].concat().into()
}
