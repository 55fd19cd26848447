//! Finds another connection for a request within a dialog, after the dialog's TCP or TLS connection has closed.

mod missed_byes;

use std::net::{IpAddr, SocketAddr};

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::{Binding, Flow, TenantId, Transport};

use super::trunks;
use crate::context::NodeContext;
use crate::endpoint::nat::DEFAULT_PORT;
use crate::requests::authentication::addressed_extension;

pub use missed_byes::MissedByes;

/// A new connection to the carrier, the phone's newest registration (RFC 5626 section 5.3), or a new connection to the
/// request's next hop (RFC 3261 section 18.1.1).
///
/// Returns `None` for a request outside a dialog, whose sender has other targets to try.
pub fn other_flow(ctx: &NodeContext<'_>, closed: &Flow, request: &Message) -> Option<Flow> {
    request.to().tag().filter(|_| request.is_request())?;
    let target = Uri::parse(request.request_uri()).ok()?;
    let found = registered_flow(ctx, closed, request, &target).or_else(|| {
        let listener = next_hop(request, target).filter(|hop| hop.ip() == closed.remote.ip());
        trunks::reconnect_to_host(ctx, closed, listener)
            .or_else(|| ctx.local.connect(listener.filter(|_| closed.transport == Transport::Tcp)?, None))
    });
    found.filter(|flow| flow != closed)
}

/// The flow of the binding that is most like the dialog's: by Contact, then by the Contact's host, then by source host.
fn registered_flow(
    ctx: &NodeContext<'_>,
    closed: &Flow,
    request: &Message,
    target: &Uri<'_>,
) -> Option<Flow> {
    let (tenant, number) = addressee(ctx, closed, request)?;
    let bindings = ctx
        .view
        .ringing_extensions(tenant, &number)
        .flat_map(|desk| ctx.view.registrations.bindings_of(tenant, desk));
    let likeness = |binding: &Binding| {
        let contact = Uri::parse(&binding.spec.contact).ok();
        (
            contact.as_ref().is_some_and(|contact| contact.is_same(target)),
            contact.is_some_and(|contact| contact.is_same_host(target)),
            binding.spec.flow.remote.ip() == closed.remote.ip(),
        )
    };
    let others =
        bindings.filter(|one| one.spec.flow.transport == closed.transport && one.spec.flow != *closed);
    let alike = others.filter(|one| likeness(one) != (false, false, false));
    alike.max_by_key(|one| (likeness(one), one.revision)).map(|one| one.spec.flow.clone())
}

/// The tenant and the extension in a request's `To`.
fn addressee(ctx: &NodeContext<'_>, closed: &Flow, request: &Message) -> Option<(TenantId, String)> {
    addressed_extension(ctx.view, &request.to().parse_uri().ok()?, closed.remote.ip())
}

/// The address of the first `Route`, or else of the Request-URI, if it is an IP address.
fn next_hop(request: &Message, target: Uri<'_>) -> Option<SocketAddr> {
    let route =
        request.values(Header::Route).next().and_then(|route| NameAddr::parse(route).ok()?.parse_uri().ok());
    let hop = route.unwrap_or(target);
    let is_tls = hop.transport().is_some_and(|transport| transport.eq_ignore_ascii_case("tls"));
    let ip: IpAddr = hop.ip()?;
    Some(SocketAddr::new(ip, hop.port.unwrap_or(if is_tls { trunks::SECURE_PORT } else { DEFAULT_PORT })))
}
