//! Forwards the SIP traffic of tenants that have moved to another cluster (decision 0120).
//!
//! The node is then an edge proxy without transactions (RFC 3261 section 16.11, RFC 5626 section 5). Digest
//! authentication and media go end to end. A signed [`Ticket`] in its `Via`, `Record-Route` and `Path` names the flow
//! of the way back, so requests from the new cluster pass the phone's NAT.

mod rewrite;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use tandem_sip::digest::ha1_md5;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::transaction::ServerKey;
use tandem_sip::uri::Uri;
use tandem_sip::via::Via;
use tandem_state::config::Trunk;
use tandem_state::moves::{SipAddress, Ticket, read_source};
use tandem_state::{Flow, State, TenantId, Transport};

use self::rewrite::{Hop, SOURCE, VIA_PARAMETER, request_id};
use super::{Endpoint, FlowPeer, Output, Request};
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::failover::authority::owner_of;
use crate::features::linked_calls::{is_loopback_flow, replaced_leg};
use crate::metric::Count;
use crate::requests::authentication::{Claim, has_wrong_credentials};
use crate::requests::response::Answer;
use crate::requests::{dials_emergency, is_emergency_invite};
use crate::routing::{self, moved_tenant, pbx, reconnect, teams, trunks};

/// An address that has left a request unanswered for this long is tried last. The sender's second retransmission then
/// goes to another one.
const SILENT_MS: u64 = 1_000;
/// After this time, such an address gets another chance.
const AVOIDED_MS: u64 = 30_000;
/// A response shows for this long that the new cluster is up.
const ALIVE_MS: u64 = 5_000;
/// The Call-IDs of one generation of [`Relay::invites`].
const INVITES_MAX: usize = 4_096;
/// With this many emergency calls in [`Relay::kept`], a further one on a connection is not put at risk.
const KEPT_MAX: usize = 64;

/// A forwarded emergency INVITE that its sender does not retransmit, because it came on a connection.
#[derive(Debug)]
struct KeptInvite {
    flow: Flow,
    message: Message,
    /// Without a response by then, this cluster connects the call.
    deadline_ms: u64,
}

/// One endpoint's forwarding state. Losing it breaks no dialog.
#[derive(Debug, Default)]
pub(super) struct Relay {
    /// When an address got the first request that it has not responded to.
    unanswered: BTreeMap<SocketAddr, u64>,
    /// The time of each address's last response.
    answered: BTreeMap<SocketAddr, u64>,
    /// The departures of recent INVITEs, by a hash of the Call-ID, in two generations. A CANCEL or an ACK has no
    /// credentials, and may not show its tenant otherwise.
    invites: [BTreeMap<String, String>; 2],
    kept: Vec<KeptInvite>,
}

/// The flow on which a request has entered the provider's network. It differs from `flow` if a former cluster of the
/// tenant has forwarded the request. It identifies the sender, and nothing can be sent on it.
pub(crate) fn origin(view: &State, flow: &Flow, request: &Message) -> Flow {
    let signed = if view.moves.arrivals().is_empty() { None } else { request.header(SOURCE) };
    match signed.and_then(|signed| read_source(&view.moves, &request_id(request), signed)) {
        Some((transport, remote)) => Flow { transport, remote, ..flow.clone() },
        None => flow.clone(),
    }
}

/// Whether a former cluster says that it has forwarded the request. The signature is not verified.
pub(crate) fn is_forwarded(view: &State, request: &Message) -> bool {
    !view.moves.arrivals().is_empty() && request.header(SOURCE).is_some()
}

/// The address of the request's [`origin`].
pub(crate) fn source(view: &State, request: &Request) -> SocketAddr {
    origin(view, &request.flow, &request.message).remote
}

/// The public address of a party whose dialog runs through a former cluster. Its RTP comes from there.
pub(crate) fn host_behind(route_set: &[String]) -> Option<IpAddr> {
    address_behind(route_set).map(|address| address.ip())
}

/// The address to which a former cluster's ticket in a route set or a `Path` leads.
pub(crate) fn address_behind(routes: &[String]) -> Option<SocketAddr> {
    flow_behind(routes).map(|flow| flow.remote)
}

/// The former cluster's flow in such a ticket. Nothing can be sent on it.
pub(crate) fn flow_behind(routes: &[String]) -> Option<Flow> {
    routes.iter().rev().find_map(|route| Ticket::peek(user_of(route)?)?.flow)
}

/// Whether only one of a request and its dialog runs through a former cluster.
pub(crate) fn has_other_path(request: &Message, route_set: &[String]) -> bool {
    request.header(SOURCE).is_some() != flow_behind(route_set).is_some()
}

fn user_of(route: &str) -> Option<&str> {
    Uri::parse(NameAddr::parse(route).ok()?.uri).ok()?.user
}

fn ticket_in(view: &State, via: &Via<'_>) -> Option<Ticket> {
    Ticket::verify(&view.moves, via.params.get(VIA_PARAMETER)?)
}

fn short(call_id: &str) -> String {
    ha1_md5(call_id, "", "")
}

/// Whether this INVITE replaces, takes or joins a call that has begun before the tenant's move.
fn takes_call_here(view: &State, tenant: TenantId, flow: &Flow, request: &Message) -> bool {
    let by_number = || {
        let dialled = Uri::parse(request.request_uri()).ok()?.number()?;
        let claim = Claim::of(view, request).sent_over(view, flow);
        let by = pbx::caller(view, flow, request).map(|user| user.party.number);
        let by = by.as_deref().or(claim.account().map(|(_, number)| number)).unwrap_or_default();
        moved_tenant::dials_call_here(view, tenant, by, &dialled).then_some(())
    };
    let by_did = || {
        let senders = view.index().trunks.at_source(origin(view, flow, request).remote.ip());
        let mut dids = senders.into_iter().filter_map(|trunk| trunks::called_did(view, trunk, request));
        dids.any(|(owner, did)| moved_tenant::leads_to_conference_here(view, owner, did))
    };
    *request.method() == Method::Invite
        && view.calls.of_tenant(tenant).next().is_some()
        && (replaced_leg(view, request).is_some() || by_number().is_some() || by_did())
}

/// The tenant that an out-of-dialog request is for, found in the order in which [`crate::requests`] looks.
fn tenant_of(view: &State, flow: &Flow, request: &Message) -> Option<TenantId> {
    let source = origin(view, flow, request).remote.ip();
    let is_call = matches!(request.method(), Method::Invite | Method::Cancel | Method::Ack);
    let mut senders: Vec<&Trunk> = if is_call { view.index().trunks.at_source(source) } else { Vec::new() };
    senders.retain(|trunk| trunk.teams.is_none());
    let by_did = senders.iter().find_map(|trunk| Some(trunks::called_did(view, trunk, request)?.0));
    let by_pbx = || Some(pbx::caller(view, flow, request).filter(|_| is_call)?.tenant);
    let by_claim = || {
        let claim = Claim::of(view, request).sent_over(view, flow);
        let named = claim.account().map(|(tenant, _)| tenant).filter(|tenant| *tenant != TenantId::PROVIDER);
        claim.moved_candidate(view).or(named)
    };
    // The tenant's old system calls an internal number.
    let by_owner = || {
        let owner = senders.first()?.tenant.as_deref()?;
        let (tenant, _) = view.tenant_by_name(owner)?;
        senders.iter().all(|other| other.tenant.as_deref() == Some(owner)).then_some(tenant)
    };
    teams::tenant_of(view, flow, request).or(by_did).or_else(by_pbx).or_else(by_claim).or_else(by_owner)
}

impl Relay {
    /// When to call [`Endpoint::connect_unanswered_emergency_calls`].
    pub(super) fn poll_timeout(&self) -> Option<u64> {
        self.kept.iter().map(|kept| kept.deadline_ms).min()
    }

    /// Forgets the INVITE that a response or a CANCEL belongs to.
    fn release_invite(&mut self, message: &Message) {
        self.kept.retain(|kept| {
            kept.message.call_id() != message.call_id() || kept.message.cseq().number != message.cseq().number
        });
    }

    fn is_silent(&self, address: SocketAddr, now_ms: u64) -> bool {
        let waited_ms = self.unanswered.get(&address).map(|since| now_ms.saturating_sub(*since));
        waited_ms.is_some_and(|waited_ms| (SILENT_MS..AVOIDED_MS).contains(&waited_ms))
    }

    fn note_request(&mut self, address: SocketAddr, now_ms: u64) {
        let since = self.unanswered.entry(address).or_insert(now_ms);
        if now_ms.saturating_sub(*since) >= AVOIDED_MS {
            *since = now_ms;
        }
    }

    fn note_response(&mut self, address: SocketAddr, now_ms: u64) {
        if self.unanswered.remove(&address).is_some() {
            self.answered.insert(address, now_ms);
        }
    }

    fn note_invite(&mut self, call_id: &str, departure: &str) {
        let [recent, older] = &mut self.invites;
        if recent.len() >= INVITES_MAX {
            *older = std::mem::take(recent);
        }
        recent.insert(short(call_id), departure.to_owned());
    }

    /// The flow to a node of the new cluster. It has the sender's transport if possible, so that retransmissions and
    /// encryption stay as they are. One source keeps to one node, which knows its nonces.
    fn flow_to(&self, ctx: &NodeContext<'_>, departure: &str, from: &Flow) -> Option<Flow> {
        let wanted = match from.transport {
            Transport::Wss => Transport::Tls,
            Transport::Ws => Transport::Tcp,
            other => other,
        };
        let mut addresses: Vec<&SipAddress> =
            ctx.view.moves.departures().get(departure)?.to.sip.iter().collect();
        addresses.sort_by_cached_key(|one| {
            let spread = ha1_md5(&from.remote.ip().to_string(), &one.address.to_string(), "");
            (one.transport != wanted, self.is_silent(one.address, ctx.now.steady_ms), spread)
        });
        let hop = |one: &SipAddress| trunks::Hop { transport: one.transport, address: one.address };
        addresses.into_iter().find_map(|one| trunks::flow(ctx, hop(one), &one.host))
    }

    /// The new cluster has the current passwords and locations, but an emergency call must not be lost on its way
    /// there. This cluster connects it when a sender on UDP retransmits it, or when a [`KeptInvite`] is due.
    fn takes_emergency_call(&self, ctx: &NodeContext<'_>, departure: &str, from: &Flow) -> bool {
        let now_ms = ctx.now.steady_ms;
        let addresses = ctx.view.moves.departures().get(departure).map(|one| one.to.sip.as_slice());
        let is_failing = addresses.unwrap_or_default().iter().any(|one| self.is_silent(one.address, now_ms));
        let is_alive = |to: SocketAddr| {
            !self.is_silent(to, now_ms) && self.answered.get(&to).is_some_and(|at| now_ms < at + ALIVE_MS)
        };
        let may_try = !is_failing && (!from.is_connection() || self.kept.len() < KEPT_MAX);
        self.flow_to(ctx, departure, from).is_some_and(|to| may_try || is_alive(to.remote))
    }
}

impl Endpoint {
    /// Forwards the message if it is a moved tenant's. Returns false if this cluster has to handle it.
    pub(super) fn relay(&mut self, ctx: &NodeContext<'_>, flow: &Flow, message: &Message) -> bool {
        let may_relay = ctx.lease.is_valid && ctx.view.lone().is_none();
        if ctx.view.moves.departures().is_empty() || !may_relay || is_loopback_flow(flow) {
            return false;
        }
        if message.is_response() {
            let Some(Ticket { flow: Some(back), .. }) = ticket_in(ctx.view, &message.via_top()) else {
                return false;
            };
            self.relay.note_response(flow.remote, ctx.now.steady_ms);
            self.relay.release_invite(message);
            self.emit(Output::Send { flow: back, bytes: rewrite::response(message) });
            return true;
        }
        let own = |route: &str| Ticket::verify(&ctx.view.moves, user_of(route)?);
        let routes: Vec<Ticket> = message.values(Header::Route).map_while(own).collect();
        let unrouted = || Some(Ticket { tenant: self.departure_of(ctx, flow, message)?, flow: None });
        let Some(onward) = routes.first().cloned().or_else(unrouted) else { return false };
        let has_passed = |via: &str| Via::parse(via).is_ok_and(|via| ticket_in(ctx.view, &via).is_some());
        let status = if message.max_forwards() == Some(0) {
            483
        } else if routes.is_empty() && message.values(Header::Via).any(has_passed) {
            482
        } else if self.send_on(ctx, flow, message, onward, routes.len()).is_none() {
            480
        } else {
            if routes.is_empty() {
                self.keep_emergency_invite(ctx, flow, message);
            }
            return true;
        };
        let refusal = Answer::of(status).response(message, "forwarder", &self.product);
        if let Some(refusal) = refusal.filter(|_| *message.method() != Method::Ack) {
            self.emit(Output::Send { flow: flow.clone(), bytes: refusal.bytes().clone() });
        }
        true
    }

    fn keep_emergency_invite(&mut self, ctx: &NodeContext<'_>, flow: &Flow, request: &Message) {
        if *request.method() == Method::Cancel {
            self.relay.release_invite(request);
        } else if flow.is_connection()
            && self.relay.kept.len() < KEPT_MAX
            && is_emergency_invite(ctx, request, flow)
            && !has_wrong_credentials(&Claim::of(ctx.view, request))
        {
            let deadline_ms = ctx.now.steady_ms.saturating_add(SILENT_MS);
            self.relay.kept.push(KeptInvite { flow: flow.clone(), message: request.clone(), deadline_ms });
        }
    }

    /// Handles the forwarded emergency calls here to which the new cluster has not responded in time.
    pub(super) fn connect_unanswered_emergency_calls(&mut self, now_ms: u64) {
        let due: Vec<KeptInvite> =
            self.relay.kept.extract_if(.., |kept| kept.deadline_ms <= now_ms).collect();
        for KeptInvite { flow, message, .. } in due {
            self.table.receive(now_ms, FlowPeer(flow), message);
        }
    }

    /// The departure to which a request without a ticket goes. Transactions and calls that have begun here stay.
    fn departure_of(&self, ctx: &NodeContext<'_>, flow: &Flow, request: &Message) -> Option<String> {
        let (view, method) = (ctx.view, request.method());
        let is_of_invite = matches!(method, Method::Invite | Method::Cancel | Method::Ack);
        let key = if is_of_invite { ServerKey::of_invite(request) } else { ServerKey::of(request) };
        let is_local_dialog =
            |dialog| ctx.local.has_dialog(dialog) || owner_of(view, dialog, false).is_some();
        // The ACK of an error has no route. The new cluster's 481 to a refresh makes the phone subscribe again.
        let may_have_tag = matches!(method, Method::Ack | Method::Subscribe);
        // Teams sends the requests of a dialog to the SBC name, also if the new cluster has called it directly.
        let is_from_teams = || teams::addressed(view, flow, request).is_some();
        if (request.to().tag().is_some() && !may_have_tag && !is_from_teams())
            || *method == Method::Options
            || self.table.contains(&key)
            || DialogId::of_incoming(request).is_some_and(is_local_dialog)
            || (is_of_invite && crate::call::call_of_invite(view, request).is_some())
        {
            return None;
        }
        if matches!(method, Method::Cancel | Method::Ack) {
            let call_id = short(request.call_id());
            if let Some(known) = self.relay.invites.iter().find_map(|generation| generation.get(&call_id)) {
                return Some(known.clone());
            }
        }
        let tenant = tenant_of(view, flow, request).filter(|tenant| view.has_moved(*tenant))?;
        let (departure, _) = view.moves.departure_of(view.tenant(tenant)?)?;
        // A login that this cluster refuses may have been added or changed in the new one.
        let stays = (dials_emergency(ctx, tenant, request)
            || teams::is_emergency_invite(view, flow, request))
            && !self.relay.takes_emergency_call(ctx, departure, flow)
            && !has_wrong_credentials(&Claim::of(view, request));
        (!stays && !takes_call_here(view, tenant, flow, request)).then(|| departure.to_owned())
    }

    fn send_on(
        &mut self,
        ctx: &NodeContext<'_>,
        from: &Flow,
        request: &Message,
        onward: Ticket,
        own_routes: usize,
    ) -> Option<()> {
        let to = match &onward.flow {
            Some(phone) if ctx.view.nodes.is_flow_up(phone) => phone.clone(),
            Some(lost) if lost.is_connection() => reconnect::other_flow(ctx, lost, request)?,
            Some(lost) => routing::substitute_flow(ctx.here, lost)?,
            None => self.relay.flow_to(ctx, &onward.tenant, from)?,
        };
        let bytes = rewrite::request(ctx.view, request, &Hop { from, to: &to, onward: &onward, own_routes })?;
        if onward.flow.is_none() && *request.method() != Method::Ack {
            self.relay.note_request(to.remote, ctx.now.steady_ms);
        }
        if onward.flow.is_none() && own_routes == 0 {
            self.count(Count::of("tandem_sip_moved_requests_total"));
            if *request.method() == Method::Invite {
                self.relay.note_invite(request.call_id(), &onward.tenant);
            }
        }
        self.emit(Output::Send { flow: to, bytes });
        Some(())
    }
}
