//! Finds the path of a dialog whose flow is lost: at a takeover, at the loss of the flow's node, when a phone
//! registers, and when a connection has closed under a request. All of them use [`other_paths`].

mod missed_byes;

use std::cmp::Reverse;
use std::net::SocketAddr;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::config::Trunk;
use tandem_state::{Binding, BindingKey, Flow, NewBinding, State, TenantId, Transport};

use super::{sent_by, substitute_flow, teams, trunks};
use crate::call::SignallingPath;
use crate::context::NodeContext;
use crate::endpoint::nat::DEFAULT_PORT;
use crate::requests::authentication::addressed_extension;

pub use missed_byes::MissedByes;

/// The remote party of a dialog.
#[derive(Debug, Clone, Copy)]
pub struct Phone<'a> {
    /// The extension number.
    pub number: &'a str,
    pub contact: &'a str,
    /// The first entry of the route set.
    pub route: Option<&'a str>,
    /// The flow that the dialog used.
    pub flow: &'a Flow,
    /// The trunk's name, for a carrier's leg.
    pub trunk: &'a str,
}

/// The paths to a leg's peer when its call moves to this node, or its flow's node is lost, best first.
pub fn signalling_paths(ctx: &NodeContext<'_>, tenant: TenantId, phone: &Phone<'_>) -> Vec<SignallingPath> {
    // A connection that this node has lost fails at once, and the next path is tried.
    let (view, flow) = (ctx.view, phone.flow);
    let moves = view.nodes.is_at_service_address(flow);
    // A trunk test moves its call as if the former node were lost.
    let is_lost =
        !is_up(view, flow) || (tenant == TenantId::PROVIDER && !moves && flow.node != ctx.here.node);
    let lasts = (flow.node != ctx.here.node || flow.is_connection() || moves) && !is_lost;
    if let Some(source) = source_flow(view, phone) {
        // A dialog stays with a former holder that still runs, because the carrier may know it by that address.
        let former = Some(flow).filter(|flow| is_up(view, flow) && **flow != source);
        return former.into_iter().chain([&source]).map(|flow| path_over(view, flow)).collect();
    }
    let connect = || match phone.trunk {
        _ if lasts => None,
        "" => teams::reconnect(ctx, tenant, flow).or_else(|| connect_to_phone(ctx, Some(tenant), phone)),
        name => trunks::reconnect(ctx, |trunk| trunk.name == name, flow, listener(phone))
            .or_else(|| connect_to_phone(ctx, None, phone)),
    };
    let own = lasts.then(|| path_over(view, flow));
    let others = other_paths(ctx, Some(tenant), phone, connect).filter(|path| !(lasts && path.is_guess));
    let mut paths: Vec<SignallingPath> = Vec::new();
    for path in own.into_iter().chain(others) {
        if paths.iter().all(|known| known.flow != path.flow) {
            paths.push(path);
        }
    }
    paths
}

/// The flow from the source of a carrier's trunk, if it has one.
pub(crate) fn source_flow(view: &State, phone: &Phone<'_>) -> Option<Flow> {
    trunks::source::flow_in_place_of(view, view.find(TenantId::PROVIDER, phone.trunk)?, phone.flow)
}

/// The path that a new registration of the peer's extension gives. A phone that has reconnected has another port.
pub fn path_of_binding(view: &State, phone: &Phone<'_>, binding: &Binding) -> SignallingPath {
    let is_guess = likeness(view, phone, binding) < Likeness::Host;
    SignallingPath { is_guess, ..path_over(view, &binding.spec.flow) }
}

/// Whether the peer has left its dialog's flow for that of this new registration, as after a reconnection or a new NAT
/// mapping. A proxy's route set keeps a dialog where it is.
pub(crate) fn has_moved_to(view: &State, phone: &Phone<'_>, binding: &Binding) -> bool {
    let (spec, own) = (&binding.spec, likeness(view, phone, binding));
    let bound = view.registrations.bindings_of(spec.tenant, &spec.number);
    let mut others = bound.filter(|one| one.spec.key != spec.key && !succeeds(spec, &one.spec));
    own >= Likeness::Host
        && (phone.trunk.is_empty() && phone.route.is_none() && spec.path.is_empty())
        && spec.flow.transport == phone.flow.transport
        && spec.flow.remote != phone.flow.remote
        && !others.any(|one| one.spec.flow == *phone.flow || likeness(view, phone, one) > own)
}

/// Another flow for a request whose connection has closed. Outside a dialog, only the CANCEL for a carrier gets
/// one: the sender of any other request has other targets to try.
pub fn other_flow(ctx: &NodeContext<'_>, closed: &Flow, request: &Message) -> Option<Flow> {
    if request.is_request() && *request.method() == Method::Cancel {
        return to_same_carrier_host(ctx, closed);
    }
    other_flow_or(ctx, closed, request, |tenant, phone| connect_again(ctx, tenant, phone))
}

/// The connection that has replaced `former`, for a response (RFC 3261 section 18.2.2). Returns `None` while the peer
/// is registered over `former`, or has no other.
pub(crate) fn flow_for_response(ctx: &NodeContext<'_>, former: &Flow, response: &Message) -> Option<Flow> {
    let from = response.from().parse_uri().ok()?;
    let (tenant, number) = addressed_extension(ctx.view, &from, former.remote.ip()).unzip();
    let (number, via, is_lost) = (number.unwrap_or_default(), response.via_top(), !is_up(ctx.view, former));
    let mut bound = tenant.into_iter().flat_map(|tenant| ctx.view.registrations.bindings_of(tenant, &number));
    if !is_lost && bound.any(|binding| binding.spec.flow == *former) {
        return None;
    }
    let contact = format!("sip:{}{}", via.host, via.port.map(|port| format!(":{port}")).unwrap_or_default());
    let phone = Phone { number: &number, contact: &contact, route: None, flow: former, trunk: "" };
    let connect = || is_lost.then(|| connect_again(ctx, tenant, &phone)).flatten();
    other_paths(ctx, tenant, &phone, connect)
        .map(|path| path.flow)
        .find(|flow| flow.transport == former.transport)
}

/// A new connection to the carrier's host whose connection has closed, if a trunk names that host as a proxy.
pub(crate) fn to_same_carrier_host(ctx: &NodeContext<'_>, closed: &Flow) -> Option<Flow> {
    let is_proxy = |trunk: &Trunk| {
        trunks::hops(ctx, trunk)
            .iter()
            .any(|(_, hop)| hop.transport == closed.transport && hop.address.ip() == closed.remote.ip())
    };
    closed.is_connection().then(|| trunks::reconnect(ctx, is_proxy, closed, None)).flatten()
}

fn connect_again(ctx: &NodeContext<'_>, tenant: Option<TenantId>, phone: &Phone<'_>) -> Option<Flow> {
    trunks::reconnect(ctx, |trunk| trunks::has_peer(ctx, trunk, phone.flow), phone.flow, listener(phone))
        .or_else(|| connect_to_phone(ctx, tenant, phone))
}

fn other_flow_or(
    ctx: &NodeContext<'_>,
    closed: &Flow,
    request: &Message,
    connect: impl FnOnce(Option<TenantId>, &Phone<'_>) -> Option<Flow>,
) -> Option<Flow> {
    request.to().tag().filter(|_| request.is_request())?;
    let (tenant, number) = addressee(ctx, closed, request).unzip();
    let (number, route) = (number.unwrap_or_default(), request.values(Header::Route).next());
    let phone = Phone { number: &number, contact: request.request_uri(), route, flow: closed, trunk: "" };
    let mut flows = other_paths(ctx, tenant, &phone, || connect(tenant, &phone)).map(|path| path.flow);
    let same_transport = flows.find(|flow| flow.transport == closed.transport && flow != closed);
    same_transport.or_else(|| registered_over_udp(ctx.view, tenant?, &phone))
}

/// The flow of a phone that is registered over UDP, and has used TCP only for a large request (RFC 3261 section 18.1.1).
fn registered_over_udp(view: &State, tenant: TenantId, phone: &Phone<'_>) -> Option<Flow> {
    let bound = view.registrations.bindings_of(tenant, phone.number).filter(|Binding { spec, .. }| {
        (phone.flow.transport, spec.flow.transport) == (Transport::Tcp, Transport::Udp)
            && is_up(view, &spec.flow)
    });
    let bound = bound.map(|binding| (likeness(view, phone, binding), binding.revision, &binding.spec.flow));
    let (likeness, _, flow) = bound.max_by_key(|(likeness, revision, _)| (*likeness, *revision))?;
    (likeness >= Likeness::Host).then(|| flow.clone())
}

/// The request as it goes over the flow from [`other_flow`]: its Via names that flow's transport.
pub fn for_flow(request: &Message, flow: &Flow) -> Message {
    let rest = request.via_top_text().strip_prefix("SIP/2.0/TCP").filter(|_| !flow.is_connection());
    let over_udp = rest.and_then(|rest| request.with_top_via(&format!("SIP/2.0/UDP{rest}")).ok());
    over_udp.unwrap_or_else(|| request.clone())
}

/// The paths beside a dialog's own flow, best first:
/// 1. The flows on which the same phone is registered (RFC 5626 section 5.3).
/// 2. For UDP, a flow from this node to the peer's address.
/// 3. For a connection, if 1 gives none: the flows of the extension's phones that may be the same, and then a new
///    connection (RFC 3261 section 18.1.1). That is opened only when the iterator reaches it.
fn other_paths<'a>(
    ctx: &'a NodeContext<'a>,
    tenant: Option<TenantId>,
    phone: &Phone<'_>,
    connect: impl FnOnce() -> Option<Flow> + 'a,
) -> impl Iterator<Item = SignallingPath> + 'a {
    let (view, lost) = (ctx.view, phone.flow);
    let desks = |tenant| view.ringing_extensions(tenant, phone.number).map(move |desk| (tenant, desk));
    let bound = tenant.into_iter().flat_map(desks);
    let bound = bound.flat_map(|(tenant, desk)| view.registrations.bindings_of(tenant, desk));
    let mut bound: Vec<_> = bound.map(|binding| (likeness(view, phone, binding), binding)).collect();
    bound.sort_by_key(|(likeness, binding)| Reverse((*likeness, binding.revision)));
    // A phone behind another NAT may have the same private Contact.
    let best = bound.first().map(|(likeness, _)| *likeness);
    let needed = if best >= Some(Likeness::Socket) { Likeness::Socket } else { Likeness::Contact };
    let is_same = |binding| bound.iter().any(|(like, known)| *like >= needed && known.is_same_phone(binding));
    let usable = || bound.iter().filter(|(_, one)| is_up(view, &one.spec.flow) && one.spec.flow != *lost);
    let same = usable().filter(|(_, binding)| is_same(binding)).map(|(_, binding)| binding.spec.flow.clone());
    let flows = same.chain(substitute_flow(ctx.here, lost));
    let mut paths: Vec<SignallingPath> = flows.map(|flow| path_over(view, &flow)).collect();
    let has_none = lost.is_connection() && paths.iter().all(|path| path.flow.transport != lost.transport);
    let alike = usable().filter(|(likeness, binding)| {
        has_none && *likeness > Likeness::None && binding.spec.flow.transport == lost.transport
    });
    paths.extend(alike.map(|(_, one)| SignallingPath { is_guess: true, ..path_over(view, &one.spec.flow) }));
    let connected = std::iter::once_with(move || has_none.then(connect).flatten()).flatten();
    paths.into_iter().chain(connected.map(move |flow| path_over(view, &flow)))
}

/// The likeness of a binding and a dialog's peer. From `Contact` on, they are the same phone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likeness {
    None,
    /// The source host, or the Contact's host.
    OneHost,
    /// Both hosts.
    Host,
    /// The Contact, from another source host.
    Contact,
    /// The flow, the successor of its registration, or the source host and the Contact's address. Asterisk has another
    /// user part in each dialog.
    Socket,
}

fn likeness(view: &State, phone: &Phone<'_>, Binding { spec, .. }: &Binding) -> Likeness {
    let uris = Uri::parse(&spec.contact).ok().zip(Uri::parse(phone.contact).ok());
    let holds = |test: fn(&Uri<'_>, &Uri<'_>) -> bool| uris.as_ref().is_some_and(|(a, b)| test(a, b));
    // In a dialog, a phone adds parameters such as `ob` (RFC 5626) to the Contact that it has registered.
    let has_contact = spec.contact == phone.contact || holds(|a, b| a.is_same(b));
    let has_host = holds(|a, b| a.is_same_host(b));
    let has_socket = has_host && holds(|a, b| a.ip().is_some() && a.port == b.port);
    let is_pbx = view.extension(spec.tenant, &spec.number).is_some_and(|extension| extension.pbx.is_some());
    // A proxy's flow carries many phones, so it identifies none.
    let is_direct = spec.path.is_empty();
    let mut bound = view.registrations.bindings_of(spec.tenant, &spec.number);
    match spec.flow.remote.ip() == phone.flow.remote.ip() {
        _ if bound.any(|one| one.spec.flow == *phone.flow && succeeds(spec, &one.spec)) => Likeness::Socket,
        true if has_contact || (is_direct && (spec.flow == *phone.flow || has_socket)) => Likeness::Socket,
        true if is_pbx && has_host => Likeness::Socket,
        false if has_contact => Likeness::Contact,
        true if has_host => Likeness::Host,
        has_source if has_source || has_host => Likeness::OneHost,
        _ => Likeness::None,
    }
}

/// Whether a phone without an instance ID has registered again with another Contact. Its former binding stays until it
/// expires, and only the Call-ID relates the two (RFC 3261 section 10.2).
fn succeeds(new: &NewBinding, former: &NewBinding) -> bool {
    matches!(former.key, BindingKey::Contact(_))
        && (new.path.is_empty() && former.path.is_empty())
        && (new.call_id == former.call_id && new.cseq > former.cseq)
}

fn is_up(view: &State, flow: &Flow) -> bool {
    !view.nodes.is_down(view.nodes.holder_of(flow))
}

/// The path over a flow that is known to reach the peer.
pub fn path_over(view: &State, flow: &Flow) -> SignallingPath {
    SignallingPath { sent_by: sent_by(view, flow), flow: flow.clone(), is_guess: false }
}

/// A phone on TLS has no certificate that Tandem could check, but a PBX may have one.
fn connect_to_phone(ctx: &NodeContext<'_>, tenant: Option<TenantId>, phone: &Phone<'_>) -> Option<Flow> {
    let extension = tenant.and_then(|tenant| ctx.view.extension(tenant, phone.number));
    let can_listen = phone.flow.transport == Transport::Tcp || extension.is_some_and(|one| one.pbx.is_some());
    connect_to_host(ctx, listener(phone).filter(|_| can_listen)?, phone.flow.transport)
}

/// A connection to a peer that has no name. With TLS, its certificate must name its address.
pub(super) fn connect_to_host(ctx: &NodeContext<'_>, to: SocketAddr, transport: Transport) -> Option<Flow> {
    match transport {
        Transport::Tcp => ctx.local.connect(to, None),
        Transport::Tls => ctx.local.connect(to, Some(&to.ip().to_string())),
        _ => None,
    }
}

/// The tenant and the extension in a request's `To`.
fn addressee(ctx: &NodeContext<'_>, closed: &Flow, request: &Message) -> Option<(TenantId, String)> {
    addressed_extension(ctx.view, &request.to().parse_uri().ok()?, closed.remote.ip())
}

/// The address of the first route, or else of the Contact, if it is on the host that the dialog came from.
fn listener(phone: &Phone<'_>) -> Option<SocketAddr> {
    let route = phone.route.and_then(|route| NameAddr::parse(route).ok()?.parse_uri().ok());
    listener_at(&route.or_else(|| Uri::parse(phone.contact).ok())?, phone.flow)
}

/// The address of a URI, if it is on the host that the flow came from.
pub(super) fn listener_at(hop: &Uri<'_>, flow: &Flow) -> Option<SocketAddr> {
    let usual = if flow.transport == Transport::Tls { trunks::SECURE_PORT } else { DEFAULT_PORT };
    let ip = hop.ip().filter(|ip| *ip == flow.remote.ip())?;
    Some(SocketAddr::new(ip, hop.port.unwrap_or(usual)))
}

#[cfg(test)]
mod tests;
