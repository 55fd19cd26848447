//! Two calls of this switch that are joined: somebody talks to one party in each, and leaves them to each other (RFC 5589 section 7). Where
//! a party has a phone that can take one dialog for another, that does it. Else the one call calls the other: a node sends itself an INVITE
//! with `Replaces` (RFC 3891), as any phone would, and whoever owns the other call gets it. Each call keeps its record, its price and its
//! owner, and goes on elsewhere without the other one's help.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::{Call, CallId, CallPhase, Flow, LegId, LegRecord, Party, State, TenantId, Transport};

use crate::context::Known;
use crate::endpoint::dialog::DialogId;
use crate::requests::authentication::User;
use crate::routing::{self, Here, Target};

/// Stands before the id of the call that asks.
const BY: &str = ";by=";

/// This node's way to itself.
pub(crate) fn way(here: &Here) -> Option<Flow> {
    here.udp.first().map(|local| from(here, *local))
}

fn from(here: &Here, local: SocketAddr) -> Flow {
    Flow { node: here.node, transport: Transport::Udp, local, remote: heard_at(local), connection: 0 }
}

/// The same for what is never sent: a node that speaks no UDP has one too.
pub(crate) fn way_to_itself(here: &Here) -> Flow {
    way(here).unwrap_or_else(|| from(here, (Ipv4Addr::LOCALHOST, 5060).into()))
}

/// Where a node that listens there hears itself.
pub(crate) fn heard_at(local: SocketAddr) -> SocketAddr {
    let ip = match local.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    SocketAddr::new(ip, local.port())
}

/// Whether a node reaches itself by this. Nobody else can send from there: a kernel takes nothing from outside that has its own address.
pub(crate) fn is_to_itself(flow: &Flow) -> bool {
    flow.transport == Transport::Udp && flow.remote == heard_at(flow.local)
}

/// What reaches whoever talks to this leg, in its place and for this call. No phone is ever told a call's id: that proves who asks.
pub(crate) fn target(known: &Known<'_>, leg: &LegRecord, other: &Party, by: CallId) -> Option<Target> {
    let flow = way(known.here)?;
    let (call_id, tag) = (&leg.dialog.call_id, NameAddr::parse(&leg.dialog.remote).ok()?.tag()?.to_owned());
    let replaces = Some(format!("{call_id};to-tag={};from-tag={tag}{BY}{by}", leg.id));
    let sent_by = routing::sent_by(known.view, &flow);
    let contact = format!("sip:{}@{sent_by}", other.number);
    Some(Target { replaces, ..Target::by(flow, sent_by, contact) })
}

/// The leg whose place an INVITE wants, with its call. Whether it may have that, others say.
pub(crate) fn replaced<'a>(view: &'a State, invite: &Message) -> Option<(&'a Call, &'a LegRecord)> {
    let mut parts = invite.header(Header::Replaces)?.split(';').map(str::trim);
    let call_id = parts.next()?;
    let id: LegId = parts.find_map(|part| DialogId::of_tag(part.strip_prefix("to-tag=")?))?.into();
    let leg = view.calls.legs.get(&id).filter(|leg| leg.dialog.call_id == call_id)?;
    Some((view.calls.active.get(&leg.call)?, leg))
}

/// Whether the INVITE names another call of the same tenant, which asks for this one.
pub(crate) fn is_by_call(view: &State, call: &Call, invite: &Message) -> bool {
    let named = || invite.header(Header::Replaces)?.split_once(BY)?.1.split(';').next()?.trim().parse().ok();
    let by = named().and_then(|by: CallId| view.calls.active.get(&by));
    by.is_some_and(|by| by.tenant == call.tenant && by.id != call.id)
}

/// Where an extension talks to somebody: its legs, each with its call.
pub(crate) fn talks<'a>(
    view: &'a State,
    tenant: TenantId,
    number: &str,
) -> impl Iterator<Item = (&'a Call, &'a LegRecord)> {
    let is_talk =
        move |call: &&Call| call.tenant == tenant && call.phase >= CallPhase::Answered && !call.is_in_flow();
    view.calls.active.values().filter(is_talk).filter_map(move |call| {
        let mut legs = call.bridge.keys().filter_map(|leg| view.calls.legs.get(leg));
        Some((call, legs.find(|leg| leg.trunk.is_empty() && leg.party.number == number)?))
    })
}

/// Whether a user talks there himself: from one of his phones he may go on at another, or at the same one when that has begun anew.
pub(crate) fn is_own(user: &User, call: &Call, leg: &LegRecord) -> bool {
    user.tenant == call.tenant && user.party.number == leg.party.number && leg.trunk.is_empty()
}

/// Whom the other call joins to this one.
pub(crate) fn user(view: &State, call: &Call, invite: &Message) -> Option<User> {
    let from = NameAddr::parse(invite.header(Header::From)?).ok()?;
    let number = from.parse_uri().ok()?.number()?.into_owned();
    let party = Party { number, name: from.display_text().into_owned() };
    Some(User { tenant: call.tenant, domain: view.tenant(call.tenant)?.domain.clone(), party })
}
