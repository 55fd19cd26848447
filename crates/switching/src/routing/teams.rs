//! Microsoft Teams Direct Routing. A Teams user is one more phone of an extension: its legs are not trunk legs, so the
//! extension's features, limits and charges apply to them. The trunk supplies the addresses and Tandem's FQDN.

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::config::{DirectRouting, Extension, Proxy, Trunk};
use tandem_state::{Flow, LegRecord, Party, State, TenantId, Transport};

use super::trunks::{self, Hop};
use super::{TARGETS_MAX, Target, ThisNode};
use crate::context::NodeContext;
use crate::endpoint::{Request, relay};
use crate::requests::authentication::User;
use crate::requests::response::Answer;

/// The methods that Teams is offered. Without REFER, Teams transfers calls by itself, provided that NOTIFY is
/// listed.
pub(crate) const ALLOW: &str = "INVITE, ACK, CANCEL, BYE, OPTIONS, UPDATE, PRACK, INFO, NOTIFY";

/// The trunk settings that a leg to or from Teams needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TeamsLine {
    trunk: String,
    fqdn: String,
}

impl TeamsLine {
    pub(crate) fn of(trunk: &Trunk) -> Option<Arc<TeamsLine>> {
        Some(Arc::new(TeamsLine { trunk: trunk.name.clone(), fqdn: trunk.teams.as_ref()?.fqdn.clone() }))
    }

    /// Teams selects the organisation by the host in Contact, and refuses an IP address there.
    pub(crate) fn sent_by(&self, flow: &Flow) -> String {
        format!("{}:{}", self.fqdn, flow.local.port())
    }

    /// The caller's URI as Teams takes it. A withheld caller stays as it is.
    pub(crate) fn caller_uri(&self, uri: &str) -> String {
        let number = Uri::parse(uri).ok().and_then(|uri| uri.number());
        match number.filter(|number| number.bytes().all(|b| b.is_ascii_digit() || b == b'+')) {
            Some(number) => format!("sip:{number}@{};user=phone", self.fqdn),
            None => uri.to_owned(),
        }
    }
}

fn comes_from(trunk: &Trunk, flow: &Flow) -> bool {
    flow.transport == Transport::Tls && trunk.allows_source(flow.remote.ip())
}

/// The line of a tenant's leg on this flow, if the flow's peer is Teams.
fn line_of(view: &State, tenant: TenantId, flow: &Flow) -> Option<Arc<TeamsLine>> {
    if flow.transport != Transport::Tls {
        return None;
    }
    view.teams_trunks(tenant)
        .find(|(trunk, _)| comes_from(trunk, flow))
        .and_then(|(trunk, _)| TeamsLine::of(trunk))
}

/// The line of the leg that a request starts, if Teams has sent it here or to a former cluster of the tenant.
pub(crate) fn line_of_request(view: &State, tenant: TenantId, request: &Request) -> Option<Arc<TeamsLine>> {
    line_of(view, tenant, &relay::origin(view, &request.flow, &request.message))
}

/// The line of a stored leg, if its peer is Teams, also through a former cluster of the tenant.
pub(crate) fn line_of_leg(view: &State, tenant: TenantId, leg: &LegRecord) -> Option<Arc<TeamsLine>> {
    line_of(view, tenant, relay::flow_behind(&leg.dialog.route_set).as_ref().unwrap_or(&leg.flow))
}

/// The trunk that a request from Teams addresses. All organisations share Microsoft's addresses, so the FQDN in the
/// Request-URI tells them apart.
pub(crate) fn addressed<'a>(
    view: &'a State,
    flow: &Flow,
    request: &Message,
) -> Option<(&'a Trunk, &'a DirectRouting)> {
    let flow = relay::origin(view, flow, request);
    if flow.transport != Transport::Tls {
        return None;
    }
    named(view, &flow, Uri::parse(request.request_uri()).ok()?.host)
}

/// The trunk with the SBC name `host`, if the flow's peer is Teams.
fn named<'a>(view: &'a State, flow: &Flow, host: &str) -> Option<(&'a Trunk, &'a DirectRouting)> {
    let mut trunks = view.index().trunks.shared().filter_map(|one| Some((one, one.teams.as_deref()?)));
    trunks.find(|(trunk, teams)| teams.fqdn.eq_ignore_ascii_case(host) && comes_from(trunk, flow))
}

/// This node's address on a flow, if its peer is Teams and knows the node as `host`.
pub(crate) fn sent_by(view: &State, flow: &Flow, host: &str) -> Option<String> {
    if flow.transport != Transport::Tls {
        return None;
    }
    Some(TeamsLine::of(named(view, flow, host)?.0)?.sent_by(flow))
}

/// The tenant that a request from Teams addresses.
pub(crate) fn tenant_of(view: &State, flow: &Flow, request: &Message) -> Option<TenantId> {
    Some(view.tenant_by_name(&addressed(view, flow, request)?.1.tenant)?.0)
}

/// Whether the request is an INVITE from Teams to an emergency number.
pub(crate) fn is_emergency_invite(view: &State, flow: &Flow, request: &Message) -> bool {
    let dials = |tenant: TenantId| {
        let number = Uri::parse(request.request_uri()).ok().and_then(|uri| uri.number());
        number.is_some_and(|number| view.is_emergency(tenant, dialled(view, tenant, &number)))
    };
    *request.method() == Method::Invite && tenant_of(view, flow, request).is_some_and(dials)
}

/// The response to an OPTIONS ping, if it comes from Teams.
pub(crate) fn options_response(view: &State, request: &Request) -> Option<Answer> {
    let line = TeamsLine::of(addressed(view, &request.flow, &request.message)?.0)?;
    let contact = format!("<sip:{};transport=tls>", line.sent_by(&request.flow));
    Some(Answer::of(200).with(Header::Contact, contact).with(Header::Allow, ALLOW).stateless())
}

/// The extension that pays for an INVITE from Teams: the caller, or else the user who transfers or forwards the call.
pub(crate) fn caller(view: &State, teams: &DirectRouting, invite: &Message) -> Option<User> {
    let (tenant, config) = view.tenant_by_name(&teams.tenant)?;
    let headers = [Header::From, Header::PAssertedIdentity, Header::ReferredBy, Header::HistoryInfo];
    let user = |header| {
        let address = NameAddr::parse(invite.values(header).next()?).ok()?;
        view.teams_user(tenant, &Uri::parse(address.uri).ok()?.number()?)
    };
    let extension = headers.into_iter().find_map(user)?;
    let party = Party { number: extension.number.clone(), name: extension.name.clone() };
    Some(User { tenant, domain: config.domain.clone(), party })
}

/// The number that a Teams user means. Teams puts a `+`, and often the country code, before a short number.
pub(crate) fn dialled<'a>(view: &'a State, tenant: TenantId, number: &'a str) -> &'a str {
    let Some(digits) = number.strip_prefix('+') else { return number };
    if let Some(colleague) = view.teams_user(tenant, number).filter(|_| view.find_did(number).is_none()) {
        return &colleague.number;
    }
    let country =
        view.tenant(tenant).and_then(|config| config.dial_rules.as_ref()).map(|rules| &rules.country);
    let national = country.and_then(|country| digits.strip_prefix(country.as_str()));
    let is_short = |short: &&str| view.extension(tenant, short).is_some() || view.is_emergency(tenant, short);
    std::iter::once(digits).chain(national).find(is_short).unwrap_or(number)
}

/// The target for an extension's Teams user. It has no flow until [`connect`] gives it one.
pub(super) fn target(
    view: &State,
    here: &ThisNode,
    tenant: TenantId,
    extension: &Extension,
) -> Option<Target> {
    if extension.teams_number.is_empty() {
        return None;
    }
    let teams = TeamsLine::of(view.teams_trunks(tenant).next()?.0);
    let nowhere = SocketAddr::from(([0, 0, 0, 0], 0));
    let flow =
        Flow { node: here.node, transport: Transport::Tls, local: nowhere, remote: nowhere, connection: 0 };
    Some(Target { teams, srtp: true, ..Target::new(flow, String::new(), extension.teams_number.clone()) })
}

/// Gives a Teams target its connections: one for each of Microsoft's addresses, in order. Returns `None` if no address
/// is known. Any other target stays as it is.
pub(super) fn connect(ctx: &NodeContext<'_>, target: Target) -> Option<Target> {
    let Some(line) = &target.teams else { return Some(target) };
    let connected = |(proxy, hop): (Proxy<'_>, Hop)| {
        let flow = trunks::flow(ctx, hop, proxy.host)?;
        let (number, host, port) = (&target.contact, proxy.uri_host(), hop.address.port());
        let contact = format!("sip:{number}@{host}:{port};user=phone;transport=tls");
        Some(Target { contact, sent_by: line.sent_by(&flow), flow, ..target.clone() })
    };
    let mut targets = hops(ctx, line).into_iter().take(TARGETS_MAX).filter_map(connected);
    let first = targets.next()?;
    Some(Target { fallbacks: targets.collect(), ..first })
}

/// A new connection to Teams in place of one that another node had, to the same host if it is one of the proxies.
pub(crate) fn reconnect(ctx: &NodeContext<'_>, tenant: TenantId, lost: &Flow) -> Option<Flow> {
    let line = line_of(ctx.view, tenant, lost)?;
    let (proxy, hop) =
        hops(ctx, &line).into_iter().min_by_key(|(_, hop)| hop.address.ip() != lost.remote.ip())?;
    trunks::flow(ctx, hop, proxy.host)
}

/// The addresses of the line's trunk. Those that have failed recently come last.
fn hops<'a>(ctx: &NodeContext<'a>, line: &TeamsLine) -> Vec<(Proxy<'a>, Hop)> {
    let trunk = ctx.view.find::<Trunk>(TenantId::PROVIDER, &line.trunk);
    let mut hops = trunk.map(|trunk| trunks::hops(ctx, trunk)).unwrap_or_default();
    hops.sort_by_key(|(_, hop)| ctx.local.is_avoided(hop.address));
    hops
}

#[cfg(test)]
mod tests;
