//! SIP trunks to PSTN carriers. Outbound: selects trunks and their addresses, and the caller ID. Inbound: identifies
//! the trunk by its source address, and routes the DID to its tenant. Also builds the OPTIONS pings for trunks.

mod lcr;
mod registration;

pub(crate) use lcr::{SkipReason, TrunkCandidate, candidates};
pub use registration::{RegisterResult, TrunkRegistration};

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::config::{ForwardedCallerId, Login, Number, NumberTarget, Proxy, Trunk};
use tandem_state::{CallDirection, Cause, Charge, Flow, Party, State, TenantId, Transport};

use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::nat::DEFAULT_PORT;
use crate::endpoint::transport::to_sip;
use crate::requests::authentication::User;
use crate::routing::caller_id::{self, Caller};
use crate::routing::feature_codes::{self, FeatureCode};
use crate::routing::{self, NoRoute, Route, TARGETS_MAX, Target, on_net, rating};

/// A resolved address of a trunk's proxy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Hop {
    pub transport: Transport,
    pub address: SocketAddr,
}

/// The trunk settings and call details that a carrier leg needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrunkLine {
    /// The trunk's name.
    pub trunk: String,
    /// The credentials for the carrier's digest challenges.
    pub auth: Option<Login>,
    pub(crate) caller_id: caller_id::OutboundCallerId,
    /// Outbound: the called URI, in the carrier's format. Inbound: the DID.
    pub(crate) called: String,
    /// The tenant's charge for this leg.
    pub(crate) charge: Option<Charge>,
    /// The allowed codecs; empty allows all.
    pub(crate) codecs: Vec<String>,
    /// Custom headers for the trunk's calls.
    pub(crate) headers: BTreeMap<String, String>,
}

/// An inbound call from a carrier.
#[derive(Debug, Clone)]
pub struct InboundCall {
    pub trunk_line: Arc<TrunkLine>,
    /// The caller, as a user of the tenant that owns the DID, and the extension or number to route to. `None` if no
    /// tenant has the DID.
    pub call: Option<(User, String)>,
}

/// Routes a call from an extension, within its tenant or to a carrier. `is_private` withholds the caller ID.
pub fn route_call(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    from: &Party,
    dialled: &str,
    is_private: bool,
) -> Result<Route, NoRoute> {
    route_for_caller(ctx, tenant, Caller { own: Some(from), is_private, ..Caller::default() }, dialled)
}

/// Like [`route_call`], with full caller details, such as the original caller of a forwarded call.
pub(crate) fn route_for_caller(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    caller: Caller<'_>,
    dialled: &str,
) -> Result<Route, NoRoute> {
    let placeholder = Party::default();
    let from = caller.own.unwrap_or(&placeholder);
    if let Some(FeatureCode::Park(slot)) = feature_codes::parse(dialled) {
        return feature_codes::park(ctx.view, tenant, from, slot);
    }
    match routing::external_number(ctx.view, tenant, dialled) {
        Some(number) => route_outbound(ctx, tenant, caller, number),
        None => routing::route_with_privacy(
            ctx.view,
            ctx.here,
            tenant,
            (&from.number, caller.is_private),
            dialled,
        ),
    }
}

/// Routes an outbound call. The addresses of all eligible trunks form one target, and are tried in sequence.
fn route_outbound(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    caller: Caller<'_>,
    number: String,
) -> Result<Route, NoRoute> {
    let to = Party { number, name: String::new() };
    let is_odd = to.number.strip_prefix('+').is_some_and(|digits| {
        !(DIGITS_MIN..=DIGITS_MAX).contains(&digits.len()) || !digits.bytes().all(|b| b.is_ascii_digit())
    });
    // No North American area code starts with 0 or 1. Those digits are dialling prefixes, as in 011.
    let has_prefix = ["+10", "+11"].iter().any(|start| to.number.starts_with(start));
    // A downstream switch could read such a number as a different one.
    if is_odd || has_prefix {
        return Err(NoRoute { to, cause: Cause::UnknownNumber });
    }
    let payer = caller.own.map_or("", |own| own.number.as_str());
    // If the original caller is an extension, it presents its own caller ID even when forwarded.
    let internal_caller = caller.original.filter(|first| ctx.view.extension(tenant, &first.number).is_some());
    let own = internal_caller.or(caller.own);
    let asserted_caller = |number: &str| {
        let name = own.map_or_else(String::new, |own| own.name.clone());
        Party { number: number.to_owned(), name }
    };
    let own =
        caller.asserted_number.map(asserted_caller).or_else(|| outbound_caller_id(ctx.view, tenant, own?));
    let caller = Caller { own: own.as_ref(), ..caller };
    let is_emergency = ctx.view.is_emergency(tenant, &to.number);
    let needs_pin =
        ctx.view.extension(tenant, payer).is_some_and(|own| own.asks_pin) && !caller.is_pin_verified;
    if !is_emergency && (needs_pin || !rating::may_call(ctx, tenant, payer, &to.number)) {
        return Err(NoRoute { to, cause: Cause::ClassNotAllowed });
    }
    // A DID that is hosted here stays on-net: a carrier would only send the call back.
    if ctx.view.find_did(&to.number).is_some() {
        let target = on_net::target(ctx, &to, caller).into_iter();
        return Ok(Route {
            direction: CallDirection::Outbound,
            to,
            targets: target.collect(),
            position: None,
        });
    }
    if lcr::matching_trunks(ctx, tenant, &to.number).next().is_none() {
        return Err(NoRoute { to, cause: Cause::UnknownNumber });
    }
    let charge = match is_emergency {
        true => Ok(None),
        false => rating::charge(ctx, tenant, payer, &to.number),
    };
    let charge = match charge {
        Ok(charge) => charge,
        Err(cause) => return Err(NoRoute { to, cause }),
    };
    let offers = candidates(ctx, tenant, &to.number, charge.as_ref());
    let refused = offers.iter().filter_map(|offer| offer.skip_reason).min();
    let taken: Vec<TrunkCandidate<'_>> =
        offers.into_iter().filter(|offer| offer.skip_reason.is_none()).collect();
    if taken.is_empty() {
        return Err(NoRoute { to, cause: refused.map_or(Cause::UnknownNumber, SkipReason::cause) });
    }
    let hops = taken.iter().flat_map(|offer| {
        // An emergency call does not wait for a channel reservation.
        let has_channel_limit = offer.trunk.channels.is_some() && !is_emergency;
        let hops = targets(ctx, offer.trunk, &to, caller, charge.as_ref()).into_iter();
        hops.map(move |hop| Target { has_channel_limit, ..hop })
    });
    let mut hops: Vec<Target> = hops.collect();
    hops.sort_by_key(|hop| ctx.local.is_avoided(hop.flow.remote));
    let mut hops = hops.into_iter().take(TARGETS_MAX);
    let Some(first) = hops.next() else { return Err(NoRoute { to, cause: Cause::Unreachable }) };
    let target = Target { fallbacks: hops.collect(), ..first };
    Ok(Route { direction: CallDirection::Outbound, to, targets: vec![target], position: None })
}

/// The minimum number of digits: a country code and two more.
const DIGITS_MIN: usize = "1112".len();
/// The maximum number of digits (E.164).
const DIGITS_MAX: usize = 15;

/// Why this node cannot use a trunk, or tries it last. The text is shown to users, after the trunk's name.
pub fn unavailable_reason(ctx: &NodeContext<'_>, trunk: &Trunk) -> Option<&'static str> {
    let hops = hops(ctx, trunk);
    if hops.is_empty() {
        return Some("cannot be resolved in DNS");
    }
    hops.iter()
        .all(|(_, hop)| ctx.local.is_avoided(hop.address))
        .then_some("recently failed to accept a call")
}

fn targets(
    ctx: &NodeContext<'_>,
    trunk: &Trunk,
    to: &Party,
    caller: Caller<'_>,
    charge: Option<&Charge>,
) -> Vec<Target> {
    let number = match (&trunk.number_prefix, to.number.strip_prefix('+')) {
        // A `#` must be escaped in a URI.
        (Some(prefix), Some(digits)) => format!("{}{digits}", prefix.replace('#', "%23")),
        _ => to.number.clone(),
    };
    let target = |(proxy, hop): (Proxy<'_>, Hop)| {
        let (host, port) = (proxy.uri_host(), proxy.port.map(|port| format!(":{port}")).unwrap_or_default());
        let trunk_line = Arc::new(TrunkLine {
            caller_id: caller_id::outbound(&host, &number, trunk.shows, caller),
            called: format!("sip:{number}@{host}"),
            charge: charge.cloned(),
            ..trunk_line(trunk)
        });
        let flow = flow(ctx, hop, proxy.host)?;
        let transport = match hop.transport {
            Transport::Udp => String::new(),
            other => format!(";transport={}", to_sip(other).uri_name()),
        };
        let sent_by = routing::sent_by(ctx.view, &flow);
        let target = Target::new(flow, sent_by, format!("sip:{number}@{host}{port}{transport}"));
        Some(Target { srtp: trunk.srtp, trunk_line: Some(trunk_line), ..target })
    };
    hops(ctx, trunk).into_iter().filter_map(target).collect()
}

/// Builds an OPTIONS ping for each address of a trunk, with the dialog ID that identifies its response.
pub fn pings(ctx: &NodeContext<'_>, trunk: &Trunk, product: &str) -> Vec<(DialogId, Message, Flow)> {
    let ping = |(proxy, hop): (Proxy<'_>, Hop)| {
        let (flow, dialog) = (flow(ctx, hop, proxy.host)?, DialogId::from(ctx.generate_leg_id()));
        let (sent_by, uri) = (routing::sent_by(ctx.view, &flow), format!("sip:{}", proxy.uri_host()));
        let message = RequestBuilder::new(Method::Options, &uri)
            .via(to_sip(flow.transport).name(), &sent_by, &dialog.branch(1, ""))
            .max_forwards(70)
            .dialog_headers(
                &format!("<sip:{sent_by}>;tag={dialog}"),
                &format!("<{uri}>"),
                &dialog.to_string(),
                1,
            )
            .header(Header::Contact, &format!("<sip:{sent_by}>"))
            .header(Header::UserAgent, product);
        Some((dialog, message.build().ok()?, flow))
    };
    hops(ctx, trunk).into_iter().filter_map(ping).collect()
}

/// The addresses of all of a trunk's proxies, in order.
fn hops<'a>(ctx: &NodeContext<'_>, trunk: &'a Trunk) -> Vec<(Proxy<'a>, Hop)> {
    trunk.proxies().flat_map(|proxy| resolved(ctx, &proxy).into_iter().map(move |hop| (proxy, hop))).collect()
}

/// A proxy's addresses. An IP address needs no DNS lookup.
fn resolved(ctx: &NodeContext<'_>, proxy: &Proxy<'_>) -> Vec<Hop> {
    let Some(ip) = proxy.address() else { return ctx.local.hops(proxy) };
    let transport = proxy.transport.unwrap_or(Transport::Udp);
    let usual = if transport == Transport::Tls { SECURE_PORT } else { DEFAULT_PORT };
    vec![Hop { transport, address: SocketAddr::new(ip, proxy.port.unwrap_or(usual)) }]
}

/// The default port for SIP over TLS.
const SECURE_PORT: u16 = 5061;

/// The flow to a trunk address. With TLS, the carrier's certificate must be valid for `host`.
fn flow(ctx: &NodeContext<'_>, hop: Hop, host: &str) -> Option<Flow> {
    if hop.transport != Transport::Udp {
        let name = Some(host).filter(|_| hop.transport == Transport::Tls);
        return ctx.local.connect(hop.address, name);
    }
    let reaches = |local: &&SocketAddr| local.is_ipv4() == hop.address.is_ipv4();
    let local = *ctx.here.udp.iter().find(reaches)?;
    Some(Flow { node: ctx.node(), transport: hop.transport, local, remote: hop.address, connection: 0 })
}

/// Opens a new connection to a carrier, to replace one that another node had.
pub(crate) fn reconnect(ctx: &NodeContext<'_>, trunk: &str, lost: &Flow) -> Option<Flow> {
    let trunk = ctx.view.find::<Trunk>(TenantId::PROVIDER, trunk)?;
    let found = hops(ctx, trunk).into_iter().find(|(_, hop)| hop.address == lost.remote);
    let proxy = found.map(|(proxy, _)| proxy).or_else(|| trunk.proxies().next())?;
    flow(ctx, Hop { transport: lost.transport, address: lost.remote }, proxy.host)
}

/// An extension's outbound caller ID: its `caller_id`, else the first DID that routes to it, else the tenant's first
/// DID. Extension numbers are never presented.
fn outbound_caller_id(view: &State, tenant: TenantId, from: &Party) -> Option<Party> {
    // A tenant must not present another tenant's DID.
    let is_free = |number: &&str| view.find_did(number).is_none_or(|(owner, _)| owner == tenant);
    let own = view.extension(tenant, &from.number).map(|extension| extension.caller_id.as_str());
    let own = own.filter(is_free);
    let routes_to_extension =
        |number: &&Number| matches!(&number.to, NumberTarget::Extension(to) if *to == from.number);
    let numbers = || view.all_of::<Number>(tenant).filter(|number| number.number.starts_with('+'));
    let first = || {
        numbers().find(routes_to_extension).or_else(|| numbers().next()).map(|number| number.number.as_str())
    };
    // A call flow that was reached through a DID presents that DID.
    let itself =
        || numbers().find(|number| number.number == from.number).map(|number| number.number.as_str());
    let number = own.filter(|own| !own.is_empty()).or_else(itself).or_else(first)?;
    Some(Party { number: number.to_owned(), name: from.name.clone() })
}

/// Identifies the trunk and DID of an inbound INVITE. `None` if `source` is not a trunk's address.
pub fn identify_inbound(view: &State, source: IpAddr, invite: &Message) -> Option<InboundCall> {
    let trunks = || view.all_of::<Trunk>(TenantId::PROVIDER).filter(|trunk| trunk.allows_source(source));
    // Trunks that share an address are distinguished by the username that Tandem registered with.
    let user = Uri::parse(invite.request_uri()).ok().and_then(|uri| uri.user);
    let is_named = |trunk: &&Trunk| {
        trunk.auth.as_ref().is_some_and(|auth| auth.register && Some(auth.username.as_str()) == user)
    };
    // Failing that, by the called DID.
    let called = called_did(view, "", invite).map(|(_, number)| number.number.as_str());
    let by_number = trunks().filter_map(|trunk| Some((trunk.brings(called?)?, trunk)));
    let by_number = by_number.max_by_key(|(length, _)| *length).map(|(_, trunk)| trunk);
    let trunk = trunks().find(is_named).or(by_number).or_else(|| trunks().next())?;
    let called =
        called_did(view, &trunk.country, invite).map(|(_, number)| number.number.clone()).unwrap_or_default();
    Some(InboundCall {
        trunk_line: Arc::new(TrunkLine { called, ..trunk_line(trunk) }),
        call: inbound_parties(view, &trunk.country, invite),
    })
}

/// The DID that an inbound INVITE calls, and its tenant.
fn called_did<'a>(view: &'a State, country: &str, invite: &Message) -> Option<(TenantId, &'a Number)> {
    called(invite).find_map(|dialled| {
        // Carriers send the number with `+`, with `00`, with neither, or in national format.
        let bare = dialled.trim_start_matches('+').trim_start_matches("00");
        let national = || view.find_did(&format!("+{country}{}", bare.trim_start_matches('0')));
        view.find_did(&format!("+{bare}")).or_else(|| national().filter(|_| !country.is_empty()))
    })
}

/// The caller and the destination of an inbound INVITE. Numbers in national format belong to `country`.
pub(crate) fn inbound_parties(view: &State, country: &str, invite: &Message) -> Option<(User, String)> {
    let (tenant, number) = called_did(view, country, invite)?;
    let called = match &number.to {
        // A PBX needs the DID, not its extension number.
        NumberTarget::Extension(extension)
            if view.extension(tenant, extension).is_some_and(|extension| extension.pbx.is_none()) =>
        {
            extension
        }
        NumberTarget::Extension(_)
        | NumberTarget::Flow(_)
        | NumberTarget::Queue(_)
        | NumberTarget::Room(_) => &number.number,
    };
    let (domain, mut party) = (view.tenant(tenant)?.domain.clone(), caller_of(country, invite));
    // An external caller must not appear to be an extension.
    if view.extension(tenant, &party.number).is_some() {
        party.number = "anonymous".to_owned();
    }
    Some((User { tenant, domain, party }, called.clone()))
}

/// The trunk settings for a leg that was taken over.
pub fn restored_trunk_line(view: &State, trunk: &str) -> Option<Arc<TrunkLine>> {
    view.find::<Trunk>(TenantId::PROVIDER, trunk).map(|trunk| Arc::new(trunk_line(trunk)))
}

fn trunk_line(trunk: &Trunk) -> TrunkLine {
    TrunkLine {
        trunk: trunk.name.clone(),
        auth: trunk.auth.clone(),
        codecs: trunk.codecs.clone(),
        headers: trunk.headers.clone(),
        ..TrunkLine::empty()
    }
}

impl TrunkLine {
    /// No trunk, no restrictions, and no parties.
    pub(crate) fn empty() -> TrunkLine {
        let placeholder = Caller::default();
        TrunkLine {
            trunk: String::new(),
            auth: None,
            caller_id: caller_id::outbound("", "", ForwardedCallerId::Own, placeholder),
            called: String::new(),
            charge: None,
            codecs: Vec::new(),
            headers: BTreeMap::new(),
        }
    }
}

/// The caller of an inbound call, from `P-Asserted-Identity` (RFC 3325) or else `From`. A withheld number is hidden
/// from the tenant too.
fn caller_of(country: &str, invite: &Message) -> Party {
    if caller_id::requests_privacy(invite) {
        return Party { number: "anonymous".to_owned(), name: String::new() };
    }
    let asserted = invite.values(Header::PAssertedIdentity).find_map(|value| NameAddr::parse(value).ok());
    let from = asserted.unwrap_or_else(|| invite.from());
    let number = Uri::parse(from.uri).ok().and_then(|uri| Some(uri.number()?.into_owned()));
    let number =
        number.filter(|number| number.bytes().all(is_valid_user_byte)).filter(|number| !number.is_empty());
    let name = from.display_text().chars().take(NAME_MAX).collect();
    Party { number: with_plus(country, number.unwrap_or_else(|| "anonymous".to_owned())), name }
}

/// The candidates for the called number. On a registered trunk, the Request-URI may contain only the username.
fn called(invite: &Message) -> impl Iterator<Item = String> {
    let others = invite.headers("P-Called-Party-ID").chain(invite.header(Header::To));
    let others = others.filter_map(|value| NameAddr::parse(value).ok()).map(|value| value.uri);
    let uris = std::iter::once(invite.request_uri()).chain(others);
    uris.filter_map(|uri| Some(Uri::parse(uri).ok()?.number()?.into_owned()))
}

/// Whether the byte is allowed in a caller's number or username. Other bytes could not be sent to phones.
fn is_valid_user_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"+-_.*".contains(&byte)
}

/// The maximum length of a caller's name, in characters.
const NAME_MAX: usize = 80;

/// Normalises a caller's number to E.164. Some carriers omit the `+`; a long number without a prefix must be
/// international.
fn with_plus(country: &str, number: String) -> String {
    let is_number = number.len() >= DIGITS_MIN && number.bytes().all(|b| b.is_ascii_digit());
    match (number.strip_prefix("00"), number.strip_prefix('0')) {
        (Some(rest), _) if is_number => return format!("+{rest}"),
        (None, Some(rest)) if is_number && !country.is_empty() => return format!("+{country}{rest}"),
        _ => {}
    }
    let is_whole = number.len() >= INTERNATIONAL_DIGITS_MIN
        && !number.starts_with('0')
        && number.bytes().all(|b| b.is_ascii_digit());
    if is_whole { format!("+{number}") } else { number }
}

/// The minimum length at which a number must include a country code. North American national numbers have ten digits.
const INTERNATIONAL_DIGITS_MIN: usize = 11;

#[cfg(test)]
mod tests;
