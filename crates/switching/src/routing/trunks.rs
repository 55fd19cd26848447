//! SIP trunks to PSTN carriers: selects the trunks and addresses for an outbound call, and its caller ID. Also builds
//! the OPTIONS pings for trunks.

mod inbound;
mod lcr;
pub mod lookup;
mod next_hop;
mod outbound;
mod redirect;
mod registration;
pub(crate) mod source;

pub(crate) use inbound::{CallerNumbers, called_did, caller_of, inbound_parties};
pub use inbound::{InboundCall, identify_inbound};
pub(crate) use lcr::{SkipReason, TrunkCandidate, candidates, is_full, makes_loss};
pub(crate) use next_hop::next_hop;
pub(crate) use outbound::reroute;
pub(crate) use redirect::redirect_targets;
pub use registration::{NO_RESPONSE, RegistrationStatus, TrunkRegistration, contested_interval_ms};

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::bounds::truncate;
use tandem_state::calls::{Provenance, legacy};
use tandem_state::config::{Asserts, CallOptions, DialogHosts, Login, Network, Number, Proxy, Trunk};
use tandem_state::numbers::barring;
use tandem_state::numbers::service;
use tandem_state::{CarrierRate, CarrierResponse, Cause, Charge, Flow, Party, State, TenantId, Transport};

use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::nat::DEFAULT_PORT;
use crate::endpoint::relay;
use crate::endpoint::transport::to_sip;
use crate::routing::caller_id::{self, Caller};
use crate::routing::fallback::Fallback;
use crate::routing::feature_codes;
use crate::routing::handling::Approach;
use crate::routing::numbering_plan::NumberingPlan;
use crate::routing::rating::{FORWARDED_ORIGIN_MAX, RatedCall};
use crate::routing::teams::TeamsLine;
use crate::routing::{self, NoRoute, Route, TARGETS_MAX, Target};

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
    /// The carrier's rate for this leg.
    pub(crate) carrier_rate: Option<Box<CarrierRate>>,
    /// The tenant's caller ID, by which an outbound leg is rated.
    pub(crate) rated_from: String,
    /// The first digits of a forwarded caller's number, if the carrier gets that number.
    pub(crate) forwarded_origin: String,
    /// The account code that the user has dialled, for the CDR.
    pub(crate) account_code: String,
    /// The allowed codecs; empty allows all.
    pub(crate) codecs: Vec<String>,
    /// Custom headers for the trunk's calls.
    pub(crate) headers: BTreeMap<String, String>,
    /// The carrier's networks, from which media is accepted at once.
    pub(crate) networks: Vec<Network>,
    /// How long the caller's audio passes before the answer.
    pub(crate) early_media_ms: Option<u64>,
    /// How many more of the carrier's redirects are followed.
    pub(crate) redirects_left: u8,
    /// Without RFC 4733 events, the carrier gets DTMF as tones.
    pub(crate) takes_tones: bool,
    pub(crate) dialog_hosts: DialogHosts,
    /// The replicated state knows [`Cause::TakeoverRefused`].
    pub(crate) names_refused_takeover: bool,
    pub stir: routing::stir::StirLine,
    pub(crate) emergency: Option<routing::emergency::EmergencyLine>,
    /// `None` until the replicated state knows it.
    pub(crate) provenance: Option<Box<Provenance>>,
}

impl TrunkLine {
    /// The caller's location, if the INVITE carries it.
    pub(crate) fn location(&self) -> Option<&routing::emergency::Geolocation> {
        self.emergency.as_ref()?.location.as_deref()
    }

    /// Notes for the CDR what the call costs at the carrier that has accepted it, and by which origin.
    pub(crate) fn record_rating(&self, carrier: &mut CarrierResponse) {
        carrier.rate.clone_from(&self.carrier_rate);
        carrier.caller_id.clone_from(&self.rated_from);
        carrier.forwarded_origin.clone_from(&self.forwarded_origin);
    }

    /// The carrier's rate, if the carrier has brought the call.
    pub(crate) fn inbound_rate(&self) -> Option<Box<CarrierRate>> {
        self.carrier_rate.clone().filter(|rate| rate.charge.is_inbound())
    }
}

/// The early media limit of a trunk that sets none. It is enough for the first choices in an IVR that does not answer.
const EARLY_MEDIA_MS: u64 = 30_000;

#[cfg(test)]
fn route_call(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    from: &Party,
    dialled: &str,
    is_private: bool,
) -> Result<Route, NoRoute> {
    route_for_caller(ctx, tenant, Caller { own: Some(from), is_private, ..Caller::default() }, dialled)
}

/// Routes a call within its tenant or to a carrier.
pub(crate) fn route_for_caller(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    caller: Caller<'_>,
    dialled: &str,
) -> Result<Route, NoRoute> {
    let placeholder = Party::default();
    let from = caller.own.unwrap_or(&placeholder);
    let (options, dialled) = feature_codes::with_options(ctx.view, tenant, &from.number, dialled);
    let has_options = options != CallOptions::default();
    // Otherwise an option would hide a code from those who check where a caller is sent.
    let hides_code = has_options && feature_codes::parse(ctx.view, tenant, dialled).is_some();
    if hides_code || (options.account_code.is_some() && legacy::predates_account_codes(ctx.view)) {
        let to = Party { number: dialled.to_owned(), name: String::new() };
        return Err(NoRoute { to, cause: Cause::UnknownNumber });
    }
    let caller = if has_options { Caller { options, ..caller } } else { caller };
    if let Some(slot) = feature_codes::dialled_slot(ctx.view, tenant, dialled) {
        return feature_codes::park(ctx.view, tenant, from, slot);
    }
    // A forward, a ring group or an IVR whose extension is gone must not send its callers to a public service.
    let service = || service::dialled(ctx.view, tenant, dialled).filter(|_| caller.is_dialled);
    match routing::dial_plan::external(ctx.view, tenant, dialled).or_else(service) {
        Some(external) => outbound::route_outbound(ctx, tenant, caller, &external),
        None if caller.is_dialled && is_barred_in_house(ctx.view, tenant, &from.number, dialled) => {
            Err(NoRoute {
                to: Party { number: dialled.to_owned(), name: String::new() },
                cause: Cause::Forbidden,
            })
        }
        None => {
            let Caller { is_private, diversions, own_calls, .. } = caller;
            let fallback = Fallback::of(ctx, tenant, caller);
            let call =
                Approach { is_private, diversions, own_calls, fallback, ..Approach::direct(&from.number) };
            routing::route_direct(ctx.view, ctx.here, tenant, call, dialled)
        }
    }
}

/// Whether the caller's `call_barring` denies an internal number, also behind the intercom code.
pub(super) fn is_barred_in_house(view: &State, tenant: TenantId, caller: &str, dialled: &str) -> bool {
    if view.extension(tenant, caller).is_none_or(|own| own.call_barring.is_none()) {
        return false;
    }
    let number = match feature_codes::parse(view, tenant, dialled) {
        Some(feature_codes::FeatureCode::Intercom(number)) => number,
        _ => dialled,
    };
    !number.starts_with('+') && barring::denial_for(view, tenant, caller, number).is_some()
}

/// One target whose addresses are tried in sequence.
pub(crate) fn in_sequence(hops: impl Iterator<Item = Target>) -> Option<Target> {
    let mut hops = hops.take(TARGETS_MAX);
    let first = hops.next()?;
    Some(Target { fallbacks: hops.collect(), ..first })
}

/// The DID with this key in the tenant's `caller_ids`, while the tenant has it.
pub(super) fn chosen_caller_id<'a>(view: &'a State, tenant: TenantId, key: &str) -> Option<&'a str> {
    let did = view.tenant(tenant)?.caller_ids.as_ref()?.get(key)?;
    Some(view.find::<Number>(tenant, did)?.number.as_str())
}

fn own_number(caller: Caller<'_>) -> &str {
    caller.own.map_or("", |own| own.number.as_str())
}

/// The call as a carrier rates it: by the number that it gets as the caller's.
pub(super) fn as_presented<'a>(trunk: &Trunk, caller: Caller<'a>, to: &'a str) -> RatedCall<'a> {
    let forwarded = caller_id::forwarded_caller(trunk, caller).map(|first| first.number.as_str());
    RatedCall { from: forwarded.unwrap_or(own_number(caller)), to }
}

/// The origin of a customer's call to a carrier or to another tenant.
pub(super) fn outbound_provenance(
    ctx: &NodeContext<'_>,
    trunk: &Trunk,
    caller: Caller<'_>,
) -> Option<Box<Provenance>> {
    let presented = as_presented(trunk, caller, "").from;
    (!legacy::predates_provenance(ctx.view)).then(|| {
        Box::new(Provenance {
            withheld_number: if caller.is_private { presented.to_owned() } else { String::new() },
            network_number: presented.to_owned(),
            source: caller.invite.map(|(invite, flow)| relay::origin(ctx.view, flow, invite).remote),
            ..Provenance::default()
        })
    })
}

/// Why this node cannot use a trunk, or tries it last. The text is shown to users, after the trunk's name.
pub fn unavailable_reason(ctx: &NodeContext<'_>, trunk: &Trunk) -> Option<&'static str> {
    if !ctx.local.may_reach_carriers(false) {
        return Some("is not used, because this cluster is a restored copy that holds back");
    }
    let hops = hops(ctx, trunk);
    if hops.is_empty() {
        return Some("cannot be resolved in DNS");
    }
    hops.iter()
        .all(|(_, hop)| ctx.local.is_avoided(hop.address))
        .then_some("recently failed to accept a call")
}

pub(crate) fn targets(
    ctx: &NodeContext<'_>,
    is_emergency: bool,
    (tenant, trunk): (TenantId, &Trunk),
    to: &Party,
    caller: Caller<'_>,
    (charge, carrier_rate): (Option<&Charge>, Option<&CarrierRate>),
) -> Vec<Target> {
    let number = called_number(trunk, &to.number);
    let own_did = own_did(ctx.view, tenant, caller).filter(|_| trunk.dialect().asserts == Asserts::Own);
    // A verifier compares the signature with the asserted number.
    let signed = own_did.as_ref().map_or(caller, |own| Caller { own: Some(own), original: None, ..caller });
    let stir = routing::stir::outbound(ctx, tenant, trunk, &to.number, signed);
    let (caller, user_phone) =
        (Caller { own_did: own_did.as_ref(), ..caller }, caller_id::user_parameter(trunk));
    let forwarded = caller_id::forwarded_caller(trunk, caller).map_or("", |first| first.number.as_str());
    let provenance = outbound_provenance(ctx, trunk, caller);
    let portability = lookup::parameters(trunk, caller.routing_number);
    let target = |(proxy, flow): (Proxy<'_>, Flow)| {
        let (host, port) = (domain(trunk, &proxy), proxy.port.filter(|_| trunk.domain.is_empty()));
        let port = port.map(|port| format!(":{port}")).unwrap_or_default();
        let trunk_line = Arc::new(TrunkLine {
            caller_id: caller_id::outbound(&host, &number, trunk, caller),
            called: format!("sip:{number}@{host}{user_phone}"),
            charge: charge.cloned(),
            carrier_rate: carrier_rate.cloned().map(Box::new),
            rated_from: own_number(caller).to_owned(),
            forwarded_origin: truncate(forwarded, FORWARDED_ORIGIN_MAX).to_owned(),
            account_code: caller.options.account_code.unwrap_or_default().to_owned(),
            stir: stir.clone(),
            provenance: provenance.clone(),
            ..trunk_line(ctx.view, trunk)
        });
        let sent_by = routing::sent_by(ctx.view, &flow);
        let transport = transport_parameter(flow.transport);
        let uri = format!("sip:{number}{portability}@{host}{port}{transport}{user_phone}");
        Target { srtp: trunk.srtp, trunk_line: Some(trunk_line), ..Target::new(flow, sent_by, uri) }
    };
    ways(ctx, trunk, is_emergency).into_iter().map(target).collect()
}

/// The caller ID if it is a DID of the tenant, or else the tenant's main number.
fn own_did(view: &State, tenant: TenantId, caller: Caller<'_>) -> Option<Party> {
    let presented = view.find::<Number>(tenant, own_number(caller)).map(|did| did.number.as_str());
    let number = presented.or_else(|| tandem_state::numbers::caller_id::main_number(view, tenant))?;
    Some(Party { number: number.to_owned(), name: String::new() })
}

/// The flows to a trunk's addresses, in order. A carrier may take calls only at the server that has the registration.
/// An emergency call also tries this node's own socket, because the holder of the trunk's source may just have failed.
fn ways<'a>(ctx: &NodeContext<'_>, trunk: &'a Trunk, is_emergency: bool) -> Vec<(Proxy<'a>, Flow)> {
    let mut hops = hops(ctx, trunk);
    let registrar = ctx.view.trunks.registered_flow(trunk).map(|flow| flow.remote);
    hops.sort_by_key(|(_, hop)| Some(hop.address) != registrar);
    let own =
        |(proxy, hop): &(Proxy<'a>, Hop)| Some((*proxy, flow_for(ctx, *hop, proxy.host, is_emergency)?));
    let usual = |way: &(Proxy<'a>, Hop)| {
        let sourced =
            source::flow_to(ctx.view, trunk, way.1).filter(|_| ctx.local.may_reach_carriers(is_emergency));
        sourced.map(|flow| (way.0, flow)).or_else(|| own(way))
    };
    let mut ways: Vec<_> = hops.iter().filter_map(usual).collect();
    if is_emergency && trunk.source().is_some() {
        let is_new = |(_, flow): &(Proxy<'a>, Flow)| ways.iter().all(|(_, known)| known != flow);
        let direct: Vec<_> = hops.iter().filter_map(own).filter(is_new).collect();
        let at = if ctx.local.has_recent_quorum_contact() { ways.len() } else { 0 };
        ways.splice(at..at, direct);
    }
    ways
}

/// The called number as the carrier wants it in a URI. An emergency number has no format or prefix.
fn called_number(trunk: &Trunk, number: &str) -> String {
    let Some(digits) = number.strip_prefix('+') else { return number.to_owned() };
    let formatted = match trunk.dialect().called {
        Some(format) => NumberingPlan::of(&trunk.country).format(number, format),
        None if trunk.number_prefix.is_some() => digits.to_owned(),
        None => number.to_owned(),
    };
    // A `#` must be escaped in a URI.
    trunk.number_prefix.as_deref().unwrap_or_default().replace('#', "%23") + &formatted
}

/// The host in the URIs of requests that go to this proxy.
fn domain(trunk: &Trunk, proxy: &Proxy<'_>) -> String {
    if trunk.domain.is_empty() { proxy.uri_host() } else { trunk.domain.clone() }
}

fn transport_parameter(transport: Transport) -> String {
    match transport {
        Transport::Udp => String::new(),
        other => format!(";transport={}", to_sip(other).uri_name()),
    }
}

/// Builds an OPTIONS ping for each address of a trunk, with the dialog ID that identifies its response.
pub fn pings(ctx: &NodeContext<'_>, trunk: &Trunk, product: &str) -> Vec<(DialogId, Message, Flow)> {
    let ping = |(proxy, flow): (Proxy<'_>, Flow)| {
        let dialog = DialogId::from(ctx.generate_leg_id());
        let teams_name = TeamsLine::of(trunk).map(|line| line.sent_by(&flow));
        let sent_by = teams_name.unwrap_or_else(|| routing::sent_by(ctx.view, &flow));
        let uri = format!("sip:{}", proxy.uri_host());
        let message = RequestBuilder::new(Method::Options, &uri)
            .via(to_sip(flow.transport).name(), &sent_by, &dialog.branch(1, ""))
            .max_forwards(70)
            .dialog_headers(
                &format!("<sip:{sent_by}>;tag={dialog}"),
                &format!("<{uri}>"),
                &dialog.to_string(),
                1,
            )
            .header(Header::Contact, &format!("<sip:{sent_by}{}>", transport_parameter(flow.transport)))
            .header(Header::UserAgent, product);
        Some((dialog, message.build().ok()?, flow))
    };
    ways(ctx, trunk, false).into_iter().filter_map(ping).collect()
}

/// The addresses of all of a trunk's proxies, in order.
pub(crate) fn hops<'a>(ctx: &NodeContext<'_>, trunk: &'a Trunk) -> Vec<(Proxy<'a>, Hop)> {
    trunk.proxies().flat_map(|proxy| resolved(ctx, &proxy).into_iter().map(move |hop| (proxy, hop))).collect()
}

/// A proxy's addresses. An IP address needs no DNS lookup.
pub fn resolved(ctx: &NodeContext<'_>, proxy: &Proxy<'_>) -> Vec<Hop> {
    let Some(ip) = proxy.address() else { return ctx.local.hops(proxy) };
    let transport = proxy.transport.unwrap_or(Transport::Udp);
    let usual = if transport == Transport::Tls { SECURE_PORT } else { DEFAULT_PORT };
    vec![Hop { transport, address: SocketAddr::new(ip, proxy.port.unwrap_or(usual)) }]
}

/// The default port for SIP over TLS.
pub(super) const SECURE_PORT: u16 = 5061;

/// The flow to a trunk address. With TLS, the carrier's certificate must be valid for `host`.
pub(crate) fn flow(ctx: &NodeContext<'_>, hop: Hop, host: &str) -> Option<Flow> {
    flow_for(ctx, hop, host, false)
}

fn flow_for(ctx: &NodeContext<'_>, hop: Hop, host: &str, is_emergency: bool) -> Option<Flow> {
    if !ctx.local.may_reach_carriers(is_emergency) {
        return None;
    }
    if hop.transport != Transport::Udp {
        let name = Some(host).filter(|_| hop.transport == Transport::Tls);
        return ctx.local.connect(hop.address, name);
    }
    let reaches = |local: &&SocketAddr| local.is_ipv4() == hop.address.is_ipv4();
    let local = *ctx.here.udp.iter().find(reaches)?;
    Some(Flow { node: ctx.node(), transport: hop.transport, local, remote: hop.address, connection: 0 })
}

/// Whether the trunk has opened or admits this connection.
pub(super) fn has_peer(ctx: &NodeContext<'_>, trunk: &Trunk, flow: &Flow) -> bool {
    trunk.allows_source(flow.remote.ip())
        || hops(ctx, trunk).iter().any(|(_, hop)| hop.address == flow.remote)
}

/// Opens a connection to a carrier in place of one that has closed. If the carrier had opened that one, its `listener`
/// is used, or else the trunk's proxy.
pub(super) fn reconnect(
    ctx: &NodeContext<'_>,
    is_carrier: impl Fn(&Trunk) -> bool,
    closed: &Flow,
    listener: Option<SocketAddr>,
) -> Option<Flow> {
    let trunks = || ctx.view.all_of::<Trunk>(TenantId::PROVIDER).filter(|trunk| is_carrier(trunk));
    let ways =
        trunks().flat_map(|trunk| hops(ctx, trunk)).filter(|(_, hop)| hop.transport == closed.transport);
    let nearest =
        ways.min_by_key(|(_, hop)| (hop.address != closed.remote, hop.address.ip() != closed.remote.ip()));
    let listed = nearest.as_ref().map(|(_, hop)| hop.address);
    let address = listed.filter(|address| *address == closed.remote).or(listener).or(listed)?;
    let proxy = nearest.map(|(proxy, _)| proxy).or_else(|| trunks().next()?.proxies().next())?;
    flow(ctx, Hop { transport: closed.transport, address }, proxy.host)
}

/// Only an extension's own name is presented. That of a call flow or a scheduled call is internal.
fn outbound_caller_id(view: &State, tenant: TenantId, from: &Party) -> Option<Party> {
    let number = tandem_state::numbers::caller_id::presented(view, tenant, &from.number)?;
    let name = view.extension(tenant, &from.number).map(|own| own.name.clone()).unwrap_or_default();
    Some(Party { number: number.to_owned(), name })
}

/// The trunk settings for a leg that was taken over.
pub fn restored_trunk_line(view: &State, trunk: &str) -> Option<Arc<TrunkLine>> {
    view.find::<Trunk>(TenantId::PROVIDER, trunk).map(|trunk| Arc::new(trunk_line(view, trunk)))
}

fn trunk_line(view: &State, trunk: &Trunk) -> TrunkLine {
    TrunkLine {
        dialog_hosts: trunk.dialog_hosts.unwrap_or_default(),
        names_refused_takeover: !tandem_state::trunks::legacy::predates_takeover_refused(view),
        trunk: trunk.name.clone(),
        auth: trunk.auth.clone(),
        codecs: trunk.codecs.clone(),
        headers: trunk.headers.clone(),
        networks: trunk.from.clone(),
        takes_tones: trunk.dtmf_fallback == Some(tandem_state::calls::DtmfFallback::Inband),
        redirects_left: if trunk.follow_redirects == Some(false) { 0 } else { redirect::REDIRECTS_MAX },
        early_media_ms: Some(trunk.early_media.map_or(EARLY_MEDIA_MS, |limit| limit.0)),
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
            caller_id: caller_id::outbound("", "", &Trunk::default(), placeholder),
            called: String::new(),
            charge: None,
            carrier_rate: None,
            rated_from: String::new(),
            forwarded_origin: String::new(),
            account_code: String::new(),
            codecs: Vec::new(),
            headers: BTreeMap::new(),
            networks: Vec::new(),
            early_media_ms: None,
            redirects_left: 0,
            takes_tones: false,
            dialog_hosts: DialogHosts::default(),
            names_refused_takeover: false,
            stir: Default::default(),
            emergency: None,
            provenance: None,
        }
    }
}

#[cfg(test)]
mod tests;
