//! Linked calls: joins two Tandem calls for an attended or semi-attended transfer (RFC 5589 section 7). If the target's
//! phone supports `Replaces` (RFC 3891), the phone swaps the dialogs. Otherwise one call dials the other: the node
//! sends itself an INVITE with `Replaces`, which is routed to the other call's owner. Each call keeps its own CDR,
//! charge and owner, and fails over independently.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::calls::legacy;
use tandem_state::{
    Call, CallId, CallPhase, Command, Flow, LegId, LegRecord, Party, State, TenantId, Transport,
};

use crate::call::{FlowPosition, ResolveRequest};
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::failover::takeover;
use crate::requests::authentication::User;
use crate::routing::{self, Target, ThisNode};

/// The `Replaces` parameter that carries the ID of the requesting call.
const BY_PARAMETER: &str = ";by=";

/// This node's UDP flow to itself.
pub(crate) fn loopback_flow(here: &ThisNode) -> Option<Flow> {
    here.udp.first().map(|local| from(here, *local))
}

fn from(here: &ThisNode, local: SocketAddr) -> Flow {
    Flow { node: here.node, transport: Transport::Udp, local, remote: loopback_address(local), connection: 0 }
}

/// A loopback flow for messages that are never sent. It exists even on a node without a UDP listener.
pub(crate) fn placeholder_flow(here: &ThisNode) -> Flow {
    loopback_flow(here).unwrap_or_else(|| from(here, (Ipv4Addr::LOCALHOST, 5060).into()))
}

/// The address at which a node reaches its own listener `local`.
pub(crate) fn loopback_address(local: SocketAddr) -> SocketAddr {
    let ip = match local.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    SocketAddr::new(ip, local.port())
}

/// Whether this is a node's flow to itself. It cannot be spoofed, because external packets that have a local source
/// address are dropped: by the kernel for IPv4, and by the transport for IPv6.
pub(crate) fn is_loopback_flow(flow: &Flow) -> bool {
    flow.transport == Transport::Udp && flow.remote == loopback_address(flow.local)
}

/// The target through which the call `by` replaces `leg` and reaches its peer. Phones never see call IDs, so the ID
/// authenticates the request.
pub(crate) fn target(ctx: &NodeContext<'_>, leg: &LegRecord, other: &Party, by: CallId) -> Option<Target> {
    let flow = loopback_flow(ctx.here)?;
    let (call_id, tag) = (&leg.dialog.call_id, NameAddr::parse(&leg.dialog.remote).ok()?.tag()?.to_owned());
    let replaces = Some(format!("{call_id};to-tag={};from-tag={tag}{BY_PARAMETER}{by}", leg.id));
    let sent_by = routing::sent_by(ctx.view, &flow);
    let contact = format!("sip:{}@{sent_by}", other.number);
    Some(Target { replaces, ..Target::new(flow, sent_by, contact) })
}

/// The requesting call, and the leg whose place it takes. For a supervisor that is the agent's present leg, which a
/// call pull or a handover may have changed since the monitoring began.
pub(crate) fn leg_to_replace(view: &State, request: &ResolveRequest) -> Option<(CallId, LegId)> {
    let (by, named) = request.replaces_leg?;
    let present = || {
        let session = view.calls.active().get(&by)?.monitor.as_ref().filter(|_| request.is_supervisor)?;
        own_leg(view, view.calls.active().get(&session.call)?, &session.agent)
    };
    Some((by, present().map_or(named, |leg| leg.id)))
}

/// The command that gives the two calls of an attended transfer one interaction, so that their CDRs belong together.
pub fn join_interaction(view: &State, request: &ResolveRequest) -> Option<Command> {
    let (call, leg) = leg_to_replace(view, request).filter(|_| !legacy::predates_join_interaction(view))?;
    let is_foreign = view.calls.legs().get(&leg).is_some_and(|leg| !routing::may_join(request, leg));
    (!is_foreign).then_some(Command::JoinInteraction { call, leg })
}

/// The leg that an INVITE's `Replaces` header names, with its call. This does not authorise the request.
pub(crate) fn replaced_leg<'a>(view: &'a State, invite: &Message) -> Option<(&'a Call, &'a LegRecord)> {
    let mut parts = invite.header(Header::Replaces)?.split(';').map(str::trim);
    let call_id = parts.next()?;
    // Phones differ in which tag of a BLF dialog they send as `to-tag`.
    let tags =
        parts.filter_map(|part| part.strip_prefix("to-tag=").or_else(|| part.strip_prefix("from-tag=")));
    let mut legs = tags.filter_map(|tag| view.calls.legs().get(&LegId::from(DialogId::of_tag(tag)?)));
    let leg = legs.find(|leg| leg.dialog.call_id == call_id)?;
    Some((view.calls.active().get(&leg.call)?, leg))
}

/// Whether the INVITE's `Replaces` header names another active call of the same tenant as the requester.
pub(crate) fn is_requested_by_call(view: &State, call: &Call, invite: &Message) -> bool {
    let named = || {
        invite.header(Header::Replaces)?.split_once(BY_PARAMETER)?.1.split(';').next()?.trim().parse().ok()
    };
    let by = named().and_then(|by: CallId| view.calls.active().get(&by));
    by.is_some_and(|by| by.tenant == call.tenant && by.id != call.id)
}

/// The far ends of a call's links.
#[derive(Debug, Clone, Default)]
pub struct BehindLinks {
    /// The parties that are extensions.
    pub(crate) extensions: Vec<String>,
    /// The step of the call flow in which a linked call keeps this call's party.
    pub(crate) step: Option<FlowPosition>,
}

/// Looks behind the links of the call `id`, which have the parties `numbers`.
pub(crate) fn inspect(ctx: &NodeContext<'_>, id: CallId, mut numbers: Vec<String>) -> BehindLinks {
    let Some(call) = ctx.view.calls.active().get(&id) else { return BehindLinks::default() };
    numbers.retain(|number| ctx.view.extension(call.tenant, number).is_some());
    let conversation = ctx.view.calls.conversation(call);
    let in_flow = conversation.calls().iter().find(|other| other.id != id && other.is_in_flow());
    BehindLinks { extensions: numbers, step: in_flow.and_then(|other| takeover::flow_position(ctx, other)) }
}

/// An extension's legs in connected two-party calls, each with its call.
pub(crate) fn bridged_legs<'a>(
    view: &'a State,
    tenant: TenantId,
    number: &str,
) -> impl Iterator<Item = (&'a Call, &'a LegRecord)> {
    let is_bridged =
        move |call: &&Call| call.tenant == tenant && call.phase >= CallPhase::Answered && !call.is_in_flow();
    view.calls
        .active()
        .values()
        .filter(is_bridged)
        .filter_map(move |call| Some((call, own_leg(view, call, number)?)))
}

/// The extension's leg among the two that the call connects.
pub(crate) fn own_leg<'a>(view: &'a State, call: &Call, number: &str) -> Option<&'a LegRecord> {
    let mut legs = call.bridge.keys().filter_map(|leg| view.calls.legs().get(leg));
    legs.find(|leg| leg.is_own_party() && leg.party.number == number && !is_loopback_flow(&leg.flow))
}

/// Whether this is the user's own leg. A user may continue the call on another phone, or on the same one after a
/// restart.
pub(crate) fn is_own_leg(user: &User, call: &Call, leg: &LegRecord) -> bool {
    user.tenant == call.tenant && user.party.number == leg.party.number && leg.trunk.is_empty()
}

/// The party that the linked call brings into this one, from the INVITE's From header.
pub(crate) fn party(invite: &Message) -> Option<Party> {
    let from = NameAddr::parse(invite.header(Header::From)?).ok()?;
    let number = from.parse_uri().ok()?.number()?.into_owned();
    Some(Party { number, name: from.display_text().into_owned() })
}

/// That party as a user of the call's tenant.
pub(crate) fn user(view: &State, call: &Call, invite: &Message) -> Option<User> {
    let party = party(invite)?;
    Some(User { tenant: call.tenant, domain: view.tenant(call.tenant)?.domain.clone(), party })
}
