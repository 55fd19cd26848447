//! SIP trunks to PSTN carriers. Outbound: selects trunks and their addresses, and the caller ID. Inbound: identifies
//! the trunk by its source address, and routes the DID to its tenant. Also builds the OPTIONS pings for trunks.

mod lcr;
mod registration;

pub(crate) use lcr::{NotTaken, Offer, offers};
pub use registration::{Said, SignUp};

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::config::{Login, Number, NumberTarget, Proxy, Shows, Trunk};
use tandem_state::{CallDirection, Cause, Charge, Flow, Party, State, TenantId, Transport};

use crate::context::Known;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::nat::PORT;
use crate::endpoint::transport::in_sip;
use crate::requests::authentication::User;
use crate::routing::caller_id::{self, Caller};
use crate::routing::feature_codes::{self, Code};
use crate::routing::{self, NoRoute, Route, TARGETS_MAX, Target, on_net, rating};

/// A resolved address of a trunk's proxy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Hop {
    pub transport: Transport,
    pub address: SocketAddr,
}

/// The trunk settings and call details that a carrier leg needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    /// The trunk's name.
    pub trunk: String,
    /// The credentials for the carrier's digest challenges.
    pub auth: Option<Login>,
    pub(crate) shown: caller_id::Outside,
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
pub struct Brought {
    pub line: Arc<Line>,
    /// The caller, as a user of the tenant that owns the DID, and the extension or number to route to. `None` if no
    /// tenant has the DID.
    pub call: Option<(User, String)>,
}

/// Routes a call from an extension, within its tenant or to a carrier. `is_private` withholds the caller ID.
pub fn place(
    known: &Known<'_>,
    tenant: TenantId,
    from: &Party,
    dialled: &str,
    is_private: bool,
) -> Result<Route, NoRoute> {
    lead_on(known, tenant, Caller { own: Some(from), is_private, ..Caller::default() }, dialled)
}

/// Like [`route_call`], with full caller details, such as the original caller of a forwarded call.
pub(crate) fn lead_on(
    known: &Known<'_>,
    tenant: TenantId,
    caller: Caller<'_>,
    dialled: &str,
) -> Result<Route, NoRoute> {
    let nobody = Party::default();
    let from = caller.own.unwrap_or(&nobody);
    if let Some(Code::Park(place)) = feature_codes::read(dialled) {
        return feature_codes::park(known.view, tenant, from, place);
    }
    match routing::outside(known.view, tenant, dialled) {
        Some(number) => to_outside(known, tenant, caller, number),
        None => {
            routing::route_caller(known.view, known.here, tenant, (&from.number, caller.is_private), dialled)
        }
    }
}

/// Routes an outbound call. The addresses of all eligible trunks form one target, and are tried in sequence.
fn to_outside(
    known: &Known<'_>,
    tenant: TenantId,
    caller: Caller<'_>,
    number: String,
) -> Result<Route, NoRoute> {
    let to = Party { number, name: String::new() };
    let is_odd = to.number.strip_prefix('+').is_some_and(|digits| {
        !(SHORTEST..=LONGEST).contains(&digits.len()) || !digits.bytes().all(|b| b.is_ascii_digit())
    });
    // No North American area code starts with 0 or 1. Those digits are dialling prefixes, as in 011.
    let has_prefix = ["+10", "+11"].iter().any(|start| to.number.starts_with(start));
    // A downstream switch could read such a number as a different one.
    if is_odd || has_prefix {
        return Err(NoRoute { to, cause: Cause::UnknownNumber });
    }
    let payer = caller.own.map_or("", |own| own.number.as_str());
    // If the original caller is an extension, it presents its own caller ID even when forwarded.
    let of_house = caller.first.filter(|first| known.view.extension(tenant, &first.number).is_some());
    let own = of_house.or(caller.own);
    let says = |number: &str| {
        let name = own.map_or_else(String::new, |own| own.name.clone());
        Party { number: number.to_owned(), name }
    };
    let own = caller.says.map(says).or_else(|| shown_outside(known.view, tenant, own?));
    let caller = Caller { own: own.as_ref(), ..caller };
    let is_emergency = known.view.is_emergency(tenant, &to.number);
    let is_guarded = known.view.extension(tenant, payer).is_some_and(|own| own.asks_pin) && !caller.is_proved;
    if !is_emergency && (is_guarded || !rating::may_call(known, tenant, payer, &to.number)) {
        return Err(NoRoute { to, cause: Cause::ClassNotAllowed });
    }
    // A DID that is hosted here stays on-net: a carrier would only send the call back.
    if known.view.outside_number(&to.number).is_some() {
        let target = on_net::target(known, &to, caller).into_iter();
        return Ok(Route { direction: CallDirection::Outbound, to, targets: target.collect(), place: None });
    }
    if lcr::fitting(known, tenant, &to.number).next().is_none() {
        return Err(NoRoute { to, cause: Cause::UnknownNumber });
    }
    let charge = match is_emergency {
        true => Ok(None),
        false => rating::charge(known, tenant, payer, &to.number),
    };
    let charge = match charge {
        Ok(charge) => charge,
        Err(cause) => return Err(NoRoute { to, cause }),
    };
    let offers = offers(known, tenant, &to.number, charge.as_ref());
    let refused = offers.iter().filter_map(|offer| offer.refused).min();
    let taken: Vec<Offer<'_>> = offers.into_iter().filter(|offer| offer.refused.is_none()).collect();
    if taken.is_empty() {
        return Err(NoRoute { to, cause: refused.map_or(Cause::UnknownNumber, NotTaken::cause) });
    }
    let hops = taken.iter().flat_map(|offer| {
        // An emergency call does not wait for a channel reservation.
        let is_counted = offer.trunk.channels.is_some() && !is_emergency;
        let hops = targets(known, offer.trunk, &to, caller, charge.as_ref()).into_iter();
        hops.map(move |hop| Target { is_counted, ..hop })
    });
    let mut hops: Vec<Target> = hops.collect();
    hops.sort_by_key(|hop| known.around.is_avoided(hop.flow.remote));
    let mut hops = hops.into_iter().take(TARGETS_MAX);
    let Some(first) = hops.next() else { return Err(NoRoute { to, cause: Cause::Unreachable }) };
    let target = Target { next: hops.collect(), ..first };
    Ok(Route { direction: CallDirection::Outbound, to, targets: vec![target], place: None })
}

/// The minimum number of digits: a country code and two more.
const SHORTEST: usize = "1112".len();
/// The maximum number of digits (E.164).
const LONGEST: usize = 15;

/// Why this node cannot use a trunk, or tries it last. The text is shown to users, after the trunk's name.
pub fn trouble(known: &Known<'_>, trunk: &Trunk) -> Option<&'static str> {
    let hops = hops(known, trunk);
    if hops.is_empty() {
        return Some("cannot be resolved in DNS");
    }
    hops.iter()
        .all(|(_, hop)| known.around.is_avoided(hop.address))
        .then_some("recently failed to accept a call")
}

fn targets(
    known: &Known<'_>,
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
        let line = Arc::new(Line {
            shown: caller_id::to_outside(&host, &number, trunk.shows, caller),
            called: format!("sip:{number}@{host}"),
            charge: charge.cloned(),
            ..line(trunk)
        });
        let flow = flow(known, hop, proxy.host)?;
        let transport = match hop.transport {
            Transport::Udp => String::new(),
            other => format!(";transport={}", in_sip(other).uri_name()),
        };
        let sent_by = routing::sent_by(known.view, &flow);
        let target = Target::by(flow, sent_by, format!("sip:{number}@{host}{port}{transport}"));
        Some(Target { srtp: trunk.srtp, line: Some(line), ..target })
    };
    hops(known, trunk).into_iter().filter_map(target).collect()
}

/// Builds an OPTIONS ping for each address of a trunk, with the dialog ID that identifies its response.
pub fn pings(known: &Known<'_>, trunk: &Trunk, product: &str) -> Vec<(DialogId, Message, Flow)> {
    let ping = |(proxy, hop): (Proxy<'_>, Hop)| {
        let (flow, dialog) = (flow(known, hop, proxy.host)?, DialogId::from(known.draw_leg()));
        let (sent_by, uri) = (routing::sent_by(known.view, &flow), format!("sip:{}", proxy.uri_host()));
        let message = RequestBuilder::new(Method::Options, &uri)
            .via(in_sip(flow.transport).name(), &sent_by, &dialog.branch(1, ""))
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
    hops(known, trunk).into_iter().filter_map(ping).collect()
}

/// The addresses of all of a trunk's proxies, in order.
fn hops<'a>(known: &Known<'_>, trunk: &'a Trunk) -> Vec<(Proxy<'a>, Hop)> {
    trunk
        .proxies()
        .flat_map(|proxy| resolved(known, &proxy).into_iter().map(move |hop| (proxy, hop)))
        .collect()
}

/// A proxy's addresses. An IP address needs no DNS lookup.
fn resolved(known: &Known<'_>, proxy: &Proxy<'_>) -> Vec<Hop> {
    let Some(ip) = proxy.address() else { return known.around.hops(proxy) };
    let transport = proxy.transport.unwrap_or(Transport::Udp);
    let usual = if transport == Transport::Tls { SECURE_PORT } else { PORT };
    vec![Hop { transport, address: SocketAddr::new(ip, proxy.port.unwrap_or(usual)) }]
}

/// The default port for SIP over TLS.
const SECURE_PORT: u16 = 5061;

/// The flow to a trunk address. With TLS, the carrier's certificate must be valid for `host`.
fn flow(known: &Known<'_>, hop: Hop, host: &str) -> Option<Flow> {
    if hop.transport != Transport::Udp {
        let name = Some(host).filter(|_| hop.transport == Transport::Tls);
        return known.around.connect(hop.address, name);
    }
    let reaches = |local: &&SocketAddr| local.is_ipv4() == hop.address.is_ipv4();
    let local = *known.here.udp.iter().find(reaches)?;
    Some(Flow { node: known.node(), transport: hop.transport, local, remote: hop.address, connection: 0 })
}

/// Opens a new connection to a carrier, to replace one that another node had.
pub(crate) fn connected(known: &Known<'_>, trunk: &str, lost: &Flow) -> Option<Flow> {
    let trunk = known.view.find::<Trunk>(TenantId::PROVIDER, trunk)?;
    let found = hops(known, trunk).into_iter().find(|(_, hop)| hop.address == lost.remote);
    let proxy = found.map(|(proxy, _)| proxy).or_else(|| trunk.proxies().next())?;
    flow(known, Hop { transport: lost.transport, address: lost.remote }, proxy.host)
}

/// An extension's outbound caller ID: its `caller_id`, else the first DID that routes to it, else the tenant's first
/// DID. Extension numbers are never presented.
fn shown_outside(view: &State, tenant: TenantId, from: &Party) -> Option<Party> {
    // A tenant must not present another tenant's DID.
    let is_free = |number: &&str| view.outside_number(number).is_none_or(|(owner, _)| owner == tenant);
    let own = view.extension(tenant, &from.number).map(|extension| extension.caller_id.as_str());
    let own = own.filter(is_free);
    let leads_there =
        |number: &&Number| matches!(&number.to, NumberTarget::Extension(to) if *to == from.number);
    let numbers = || view.all_of::<Number>(tenant).filter(|number| number.number.starts_with('+'));
    let first =
        || numbers().find(leads_there).or_else(|| numbers().next()).map(|number| number.number.as_str());
    // A call flow that was reached through a DID presents that DID.
    let itself =
        || numbers().find(|number| number.number == from.number).map(|number| number.number.as_str());
    let number = own.filter(|own| !own.is_empty()).or_else(itself).or_else(first)?;
    Some(Party { number: number.to_owned(), name: from.name.clone() })
}

/// Identifies the trunk and DID of an inbound INVITE. `None` if `source` is not a trunk's address.
pub fn brought(view: &State, source: IpAddr, invite: &Message) -> Option<Brought> {
    let trunks = || view.all_of::<Trunk>(TenantId::PROVIDER).filter(|trunk| trunk.sends_from(source));
    // Trunks that share an address are distinguished by the username that Tandem registered with.
    let user = Uri::parse(invite.request_uri()).ok().and_then(|uri| uri.user);
    let is_named = |trunk: &&Trunk| {
        trunk.auth.as_ref().is_some_and(|auth| auth.register && Some(auth.username.as_str()) == user)
    };
    // Failing that, by the called DID.
    let called = number_here(view, "", invite).map(|(_, number)| number.number.as_str());
    let by_number = trunks().filter_map(|trunk| Some((trunk.brings(called?)?, trunk)));
    let by_number = by_number.max_by_key(|(length, _)| *length).map(|(_, trunk)| trunk);
    let trunk = trunks().find(is_named).or(by_number).or_else(|| trunks().next())?;
    let called = number_here(view, &trunk.country, invite)
        .map(|(_, number)| number.number.clone())
        .unwrap_or_default();
    Some(Brought {
        line: Arc::new(Line { called, ..line(trunk) }),
        call: wanted(view, &trunk.country, invite),
    })
}

/// The DID that an inbound INVITE calls, and its tenant.
fn number_here<'a>(view: &'a State, country: &str, invite: &Message) -> Option<(TenantId, &'a Number)> {
    called(invite).find_map(|dialled| {
        // Carriers send the number with `+`, with `00`, with neither, or in national format.
        let bare = dialled.trim_start_matches('+').trim_start_matches("00");
        let inland = || view.outside_number(&format!("+{country}{}", bare.trim_start_matches('0')));
        view.outside_number(&format!("+{bare}")).or_else(|| inland().filter(|_| !country.is_empty()))
    })
}

/// The caller and the destination of an inbound INVITE. Numbers in national format belong to `country`.
pub(crate) fn wanted(view: &State, country: &str, invite: &Message) -> Option<(User, String)> {
    let (tenant, number) = number_here(view, country, invite)?;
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
pub fn known_line(view: &State, trunk: &str) -> Option<Arc<Line>> {
    view.find::<Trunk>(TenantId::PROVIDER, trunk).map(|trunk| Arc::new(line(trunk)))
}

fn line(trunk: &Trunk) -> Line {
    Line {
        trunk: trunk.name.clone(),
        auth: trunk.auth.clone(),
        codecs: trunk.codecs.clone(),
        headers: trunk.headers.clone(),
        ..Line::of_nobody()
    }
}

impl Line {
    /// No trunk, no restrictions, and no parties.
    pub(crate) fn of_nobody() -> Line {
        let nobody = Caller::default();
        Line {
            trunk: String::new(),
            auth: None,
            shown: caller_id::to_outside("", "", Shows::Own, nobody),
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
    if caller_id::wants_no_name(invite) {
        return Party { number: "anonymous".to_owned(), name: String::new() };
    }
    let vouched = invite.values(Header::PAssertedIdentity).find_map(|value| NameAddr::parse(value).ok());
    let from = vouched.unwrap_or_else(|| invite.from());
    let number = Uri::parse(from.uri).ok().and_then(|uri| Some(uri.number()?.into_owned()));
    let number = number.filter(|number| number.bytes().all(is_dialled)).filter(|number| !number.is_empty());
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
fn is_dialled(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"+-_.*".contains(&byte)
}

/// The maximum length of a caller's name, in characters.
const NAME_MAX: usize = 80;

/// Normalises a caller's number to E.164. Some carriers omit the `+`; a long number without a prefix must be
/// international.
fn with_plus(country: &str, number: String) -> String {
    let is_number = number.len() >= SHORTEST && number.bytes().all(|b| b.is_ascii_digit());
    match (number.strip_prefix("00"), number.strip_prefix('0')) {
        (Some(rest), _) if is_number => return format!("+{rest}"),
        (None, Some(rest)) if is_number && !country.is_empty() => return format!("+{country}{rest}"),
        _ => {}
    }
    let is_whole =
        number.len() >= WHOLE_MIN && !number.starts_with('0') && number.bytes().all(|b| b.is_ascii_digit());
    if is_whole { format!("+{number}") } else { number }
}

/// The minimum length at which a number must include a country code. North American national numbers have ten digits.
const WHOLE_MIN: usize = 11;

#[cfg(test)]
mod tests;
