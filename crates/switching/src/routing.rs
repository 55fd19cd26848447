//! Call routing: resolves a dialled extension, DID or feature code to phones or a call flow, from the replicated state.
//! `handling` applies DND, call waiting, blocked callers and call forwarding. [`trunks`] routes calls to and from the
//! PSTN.

pub(crate) mod caller_id;
mod consultation;
mod dial_plan;
pub mod diversion;
pub(crate) mod emergency;
pub mod explain;
pub(crate) mod fallback;
pub(crate) mod feature_codes;
pub(crate) mod handling;
pub mod impact;
pub(crate) mod label;
pub(crate) mod moved_tenant;
mod named_targets;
mod numbering_plan;
pub(crate) mod on_net;
pub(crate) mod pbx;
mod phones;
pub mod push;
pub mod rating;
pub mod reconnect;
pub mod screening;
pub mod stir;
mod targets;
pub mod teams;
pub mod trunks;

pub(crate) use consultation::may_join;
pub(crate) use dial_plan::{e164, external_number, is_tenant_host, without_hash};
pub use phones::sent_by;
pub(crate) use phones::{is_reachable, substitute_flow};
pub use reconnect::Phone;
pub use targets::resolve_targets;

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_state::config::{Conference, NumberTarget, Page, Queue, RingGroup, Rota, ScheduledCall};
use tandem_state::numbers::dial_plan::is_short;
use tandem_state::numbers::service;
use tandem_state::{CallDirection, Cause, Flow, NodeId, Party, State, TenantId};

use crate::call::FlowPosition;
use crate::context::NodeContext;
use crate::features::linked_calls;
use dial_plan::own_number;
use feature_codes::FeatureCode;
use handling::{Approach, Forward, Handling};
use trunks::TrunkLine;

/// The maximum number of an extension's phones that ring at once.
pub const TARGETS_MAX: usize = 10;

/// The result of routing a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Route {
    /// From the tenant's point of view.
    pub direction: CallDirection,
    pub to: Party,
    /// The phones to ring, at most [`TARGETS_MAX`], preferred first.
    pub targets: Vec<Target>,
    /// The start of the call flow that handles the call instead of `targets`.
    pub position: Option<FlowPosition>,
}

/// One phone or trunk address to ring.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Target {
    /// The contact URI, which becomes the Request-URI of the INVITE.
    pub contact: String,
    /// The `Path` of the registration, which becomes the INVITE's `Route` headers.
    pub path: Vec<String>,
    pub flow: Flow,
    /// The phone's own host, if `flow` leads to a proxy.
    pub rtp_host: Option<std::net::IpAddr>,
    /// The `host:port` by which the target knows the flow's node, for Via and Contact.
    pub sent_by: String,
    /// Fallbacks, tried in sequence if this target fails: other flows of the same phone (RFC 5626 section 5.3), or
    /// other trunk addresses.
    pub fallbacks: Vec<Target>,
    /// Set for an outbound call.
    pub trunk_line: Option<Arc<TrunkLine>>,
    /// The `Replaces` header: the target's dialog that the new one replaces (RFC 3891).
    pub replaces: Option<String>,
    pub srtp: bool,
    /// Without RFC 4733 events, the phone gets DTMF as tones.
    pub takes_tones: bool,
    /// The target has a channel limit, so the INVITE waits until a channel is reserved through the Raft log.
    pub has_channel_limit: bool,
    /// A customer's PBX, which is offered a session timer as a carrier is.
    pub is_pbx: bool,
    /// Ask the phone to auto-answer.
    pub is_intercom: bool,
    /// Set if a push notification can wake the phone.
    pub push: Option<Arc<push::PushTarget>>,
    /// Set if the phone is an extension's user in Microsoft Teams.
    pub teams: Option<Arc<teams::TeamsLine>>,
    /// Set if the call has a diversion history, or the phone forwards it when it is not answered.
    pub forwards: Option<Arc<diversion::Forwards>>,
}

impl Target {
    /// Opens the connections that the target lacks. Returns `None` if it can have none.
    pub(crate) fn connect(self, ctx: &NodeContext<'_>) -> Option<Target> {
        pbx::connect(ctx, teams::connect(ctx, self)?)
    }

    /// A target with no optional properties.
    pub fn new(flow: Flow, sent_by: String, contact: String) -> Target {
        Target {
            contact,
            path: Vec::new(),
            flow,
            rtp_host: None,
            sent_by,
            fallbacks: Vec::new(),
            trunk_line: None,
            replaces: None,
            srtp: false,
            takes_tones: false,
            has_channel_limit: false,
            is_pbx: false,
            is_intercom: false,
            push: None,
            teams: None,
            forwards: None,
        }
    }
}

/// The local node, which contacts phones directly when their flow node is down.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ThisNode {
    pub node: NodeId,
    /// Its SIP addresses for UDP.
    pub udp: Vec<SocketAddr>,
    /// The RTP address in its SDP.
    pub rtp: std::net::IpAddr,
    /// With dual stack, where `rtp` is IPv4: the address in its SDP for IPv6 parties.
    pub rtp_ipv6: Option<std::net::Ipv6Addr>,
}

/// A routing failure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NoRoute {
    /// The intended callee, as far as known.
    pub to: Party,
    pub cause: Cause,
}

impl Route {
    /// A route to a call flow, which Tandem answers itself.
    pub(crate) fn to_flow(to: Party, position: Option<FlowPosition>) -> Route {
        Route { direction: CallDirection::Internal, to, targets: Vec::new(), position }
    }
}

/// The direction of an extension's call that has no route.
pub(crate) fn direction_of(view: &State, tenant: TenantId, number: &str) -> CallDirection {
    let is_external =
        external_number(view, tenant, number).is_some() || service::dialled(view, tenant, number).is_some();
    if is_external { CallDirection::Outbound } else { CallDirection::Internal }
}

/// Whether Tandem offers SRTP to the phone of this extension on this flow.
pub(crate) fn wants_srtp(state: &State, tenant: TenantId, number: &str, flow: &tandem_state::Flow) -> bool {
    !crate::features::linked_calls::is_loopback_flow(flow)
        && state.extension(tenant, number).is_some_and(|own| own.srtp)
}

/// Whether this extension's phone on this flow gets DTMF as tones, unless it negotiates RFC 4733 events.
pub(crate) fn takes_tones(state: &State, tenant: TenantId, number: &str, flow: &tandem_state::Flow) -> bool {
    let fallback = state.extension(tenant, number).and_then(|own| own.dtmf_fallback);
    fallback == Some(tandem_state::calls::DtmfFallback::Inband)
        && !crate::features::linked_calls::is_loopback_flow(flow)
}

/// Routes `dialled` within the tenant.
pub fn route(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    from: &str,
    dialled: &str,
) -> Result<Route, NoRoute> {
    route_direct(state, here, tenant, Approach::direct(from), dialled)
}

/// Like [`route`], for a caller who may withhold the caller ID or has been diverted.
pub(crate) fn route_direct(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    call: Approach<'_>,
    dialled: &str,
) -> Result<Route, NoRoute> {
    let did = dial_plan::public_number(state, tenant, dialled);
    let entered = did.map(|did| diversion::entering(call.diversions, tenant, &did));
    let diversions = entered.as_deref().unwrap_or(call.diversions);
    let route = find_route(state, here, tenant, Approach { diversions, ..call }, dialled)?;
    Ok(Route { position: route.position.map(|position| position.following(diversions)), ..route })
}

/// Like [`route_direct`], for an inbound call. Only an extension's blocklist declines a call before any phone rings,
/// and the cause tells that from a phone's 603.
pub(crate) fn route_inbound(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    call: Approach<'_>,
    dialled: &str,
) -> Result<Route, NoRoute> {
    if fallback::is_unmoved(state, tenant, dialled) {
        let to = Party { number: dialled.to_owned(), name: String::new() };
        return call
            .fallback
            .and_then(|old| old.route(dialled))
            .ok_or(NoRoute { to, cause: Cause::Unreachable });
    }
    route_direct(state, here, tenant, call, dialled).map_err(|refused| match refused.cause {
        Cause::Declined if !tandem_state::calls::legacy::predates_caller_blocked(state) => {
            NoRoute { cause: Cause::CallerBlocked, ..refused }
        }
        _ => refused,
    })
}

fn find_route(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    call: Approach<'_>,
    dialled: &str,
) -> Result<Route, NoRoute> {
    let from = call.caller;
    let unknown = |cause| NoRoute { to: Party { number: dialled.to_owned(), name: String::new() }, cause };
    let direction = || match state.extension(tenant, from) {
        Some(_) => CallDirection::Internal,
        None => CallDirection::Inbound,
    };
    // Only an inbound call can be exempt, so the caller is looked up only for a suspended tenant.
    let is_suspended = |direction| {
        state.commerce.is_call_suspended(&state.common, &state.emergency, tenant, direction, dialled)
    };
    if is_suspended(CallDirection::Internal) && is_suspended(direction()) {
        return Err(unknown(Cause::AccountSuspended));
    }
    let served = |to: Party, position: Option<FlowPosition>| {
        let position = position.ok_or_else(|| unknown(Cause::UnknownNumber))?;
        let position = position.within_plans(state, tenant).ok_or_else(|| unknown(Cause::Forbidden))?;
        Ok(Route::to_flow(to, Some(position)))
    };
    let refuses = |mailbox: &str| {
        let extension = state.extension(tenant, mailbox);
        extension.is_some_and(|extension| call.rejection(state, tenant, extension) == Some(Cause::Declined))
    };
    // The call history recognises a feature code by these names.
    let own = match feature_codes::parse(state, tenant, dialled) {
        Some(FeatureCode::Voicemail) => Some(("Voicemail", FlowPosition::mailbox())),
        Some(FeatureCode::Set(setting)) => Some(("Settings", FlowPosition::change_setting(setting))),
        Some(FeatureCode::Switch(switch, on)) => Some(("Settings", switch.flow(state, tenant, from, on))),
        Some(FeatureCode::PhoneTest) => Some(("Phone test", FlowPosition::phone_test())),
        Some(FeatureCode::CallReturn) => Some(("Call return", FlowPosition::announcement("no-call"))),
        Some(FeatureCode::HotDesk(hot_desk_user)) => {
            Some(("Hot desk", FlowPosition::hot_desk(state, tenant, hot_desk_user)))
        }
        Some(FeatureCode::Monitor(of)) => Some(("Supervision", FlowPosition::monitor(of))),
        Some(FeatureCode::LeaveVoicemail(of)) => {
            state.mailbox(tenant, of).ok_or_else(|| unknown(Cause::UnknownNumber))?;
            if refuses(of) {
                return Err(unknown(Cause::Declined));
            }
            if let Some(to) = named_targets::shared_mailbox(state, tenant, of) {
                return served(to, FlowPosition::voicemail(of));
            }
            Some(("Voicemail", FlowPosition::voicemail(of)))
        }
        Some(FeatureCode::Intercom(to)) => return intercom(state, here, tenant, call, to),
        Some(FeatureCode::MailboxLogin(of)) => Some(("Voicemail", FlowPosition::mailbox_login(of))),
        Some(FeatureCode::RingGroup(number)) => {
            let setting = tandem_callflow::Setting::RingGroups(number.to_owned());
            Some(("Ring groups", FlowPosition::change_setting(setting)))
        }
        Some(FeatureCode::Directory) if tandem_state::callflows::legacy::predates_directory(state) => {
            Some(("Directory", FlowPosition::announcement("not-possible")))
        }
        Some(FeatureCode::Directory) => Some(("Directory", FlowPosition::directory())),
        Some(FeatureCode::PickUp(_) | FeatureCode::Park(_) | FeatureCode::CallPull) | None => None,
    };
    if let Some((name, position)) = own {
        return served(Party { number: dialled.to_owned(), name: name.to_owned() }, position);
    }
    let number = match dial_plan::public_number(state, tenant, dialled) {
        Some(number) => {
            Some(own_number(state, tenant, &number).ok_or_else(|| unknown(Cause::UnknownNumber))?)
        }
        None => own_number(state, tenant, dialled),
    };
    let number = match number.map(|number| (number, &number.to)) {
        Some((number, NumberTarget::Flow(name))) => {
            let flow = state.callflow(tenant, name);
            let title = flow.as_ref().map(|flow| flow.label().to_owned()).unwrap_or_default();
            let position =
                flow.zip(state.tenant(tenant)).and_then(|(flow, of)| FlowPosition::first(flow, &of.timezone));
            let position = position.ok_or_else(|| unknown(Cause::UnknownNumber))?;
            let to = Party { number: number.number.clone(), name: title };
            return Ok(Route::to_flow(to, Some(position)));
        }
        Some((number, NumberTarget::Queue(name))) => {
            let title = state.find::<Queue>(tenant, name).map_or(name.as_str(), Queue::label);
            let to = Party { number: number.number.clone(), name: title.to_owned() };
            return served(to, FlowPosition::queue(name));
        }
        Some((number, NumberTarget::Room(name))) => {
            let title = state.find::<Conference>(tenant, name).map_or(name.as_str(), Conference::label);
            let to = Party { number: number.number.clone(), name: title.to_owned() };
            return served(to, FlowPosition::conference(name));
        }
        Some((number, NumberTarget::RingGroup(name))) => {
            let title = state.find::<RingGroup>(tenant, name).map(RingGroup::title).unwrap_or_default();
            let to = Party { number: number.number.clone(), name: title.to_owned() };
            return served(to, FlowPosition::ring_group(name));
        }
        Some((number, NumberTarget::Rota(name))) => {
            let title = state.find::<Rota>(tenant, name).map(Rota::title).unwrap_or_default();
            let to = Party { number: number.number.clone(), name: title.to_owned() };
            return served(to, FlowPosition::rota(name));
        }
        Some((_, NumberTarget::Mailbox(mailbox))) if refuses(mailbox) => {
            return Err(unknown(Cause::Declined));
        }
        Some((number, NumberTarget::Mailbox(mailbox))) => {
            let to = Party { number: number.number.clone(), name: "Voicemail".to_owned() };
            return served(to, FlowPosition::voicemail(mailbox));
        }
        Some((_, NumberTarget::Extension(extension))) => extension,
        None => dialled,
    };
    if let Some(to) = named_targets::shared_mailbox(state, tenant, number) {
        return served(to, FlowPosition::voicemail(number));
    }
    let Some(extension) = state.extension(tenant, number) else {
        // The old system could take a longer number for a PSTN number, whose class nobody has checked.
        let there = call.fallback.filter(|_| is_short(number)).and_then(|fallback| fallback.route(number));
        return there.ok_or_else(|| unknown(Cause::UnknownNumber));
    };
    let to = Party { number: extension.number.clone(), name: extension.name.clone() };
    match handling::of(state, here, tenant, extension, call) {
        Handling { forward: Some(Forward::Flow(position)), .. } => {
            let to = if position.pbx().is_some() { Party { number: dialled.to_owned(), ..to } } else { to };
            Ok(Route::to_flow(to, Some(position)))
        }
        Handling { phones: Ok(targets), .. } => {
            Ok(Route { direction: CallDirection::Internal, to, targets, position: None })
        }
        Handling { phones: Err(cause), .. } => Err(NoRoute { to, cause }),
    }
}

/// Routes an auto-answer call. An extension that is on a call or hears an emergency page counts as busy, and so does
/// a call flow.
fn intercom(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    call: Approach<'_>,
    to: &str,
) -> Result<Route, NoRoute> {
    let mut route = find_route(state, here, tenant, Approach { path: handling::Path::Intercom, ..call }, to)?;
    let talks = linked_calls::bridged_legs(state, tenant, &route.to.number).next().is_some();
    let is_alarm = |one: &ScheduledCall| one.page == Some(Page::Emergency) && one.calls == route.to.number;
    if route.position.is_some() || talks || state.all_of::<ScheduledCall>(tenant).any(is_alarm) {
        return Err(NoRoute { to: route.to, cause: Cause::Busy });
    }
    route.targets.iter_mut().for_each(|target| target.is_intercom = true);
    Ok(route)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{self, apply, here};
    use tandem_state::Command;

    #[test]
    fn an_unknown_number_and_an_unregistered_extension_have_different_causes() {
        let state = State::default();
        let refused = route(&state, &here(), TenantId(1), "", "555").expect_err("nothing is configured");
        assert_eq!(refused.cause, Cause::UnknownNumber);
    }

    #[test]
    fn a_blocked_caller_is_declined_and_a_second_call_is_busy_without_call_waiting() {
        let mut state = fixture::state();
        state.common.apply_version = 2;
        let mut own = state.extension(TenantId(1), "101").unwrap().clone();
        (own.refuses, own.one_call) = (vec!["+441".into(), "anonymous".into()], true);
        let changes = vec![tandem_state::config::ConfigChange::put("acme", own)];
        apply(&mut state, 1_000, Command::Configure { changes });
        let why =
            |state: &State, from| route(state, &here(), TenantId(1), from, "101").err().map(|no| no.cause);
        assert_eq!(["+441", "", "anonymous"].map(|from| why(&state, from)), [Some(Cause::Declined); 3]);
        assert_ne!(why(&state, "+442"), Some(Cause::Declined));
        let withheld = route_direct(
            &state,
            &here(),
            TenantId(1),
            Approach { is_private: true, ..Approach::direct("+442") },
            "101",
        );
        assert_eq!(withheld.unwrap_err().cause, Cause::Declined);
        for (version, cause) in [(4, Cause::Declined), (5, Cause::CallerBlocked)] {
            let state = state.clone().at_version(version);
            let inbound = route_inbound(&state, &here(), TenantId(1), Approach::direct("+441"), "101");
            assert_eq!(inbound.unwrap_err().cause, cause);
        }
        state.calls.edit().legs_per_number.insert((TenantId(1), "101".into()), 1);
        assert_eq!(why(&state, "+442"), Some(Cause::Busy));
    }

    #[test]
    fn quiet_hours_make_an_extension_busy_but_for_pages_and_exempt_colleagues() {
        let (mut state, acme) = (fixture::state().at_version(7), TenantId(1));
        // The fixture's time is on a Thursday.
        for (days, except_internal, from, path, is_quiet) in [
            ("Wed-Fri", false, "102", handling::Path::Direct, true),
            ("Wed-Fri", false, "102", handling::Path::Intercom, false),
            ("Wed-Fri", true, "102", handling::Path::Direct, false),
            ("Wed-Fri", true, "+441", handling::Path::Direct, true),
            ("Sat-Sun", false, "+441", handling::Path::Direct, false),
        ] {
            let hours = serde_json::json!({"open": [format!("{days} 00:00-24:00")]});
            let quiet = serde_json::json!({"hours": hours, "except_internal": except_internal});
            let mut own = state.extension(acme, "101").unwrap().clone();
            own.quiet_hours = serde_json::from_value(quiet).unwrap();
            let changes = vec![tandem_state::config::ConfigChange::put("acme", own.clone())];
            apply(&mut state, 1_000, Command::Configure { changes });
            let cause = Approach { path, ..Approach::direct(from) }.rejection(&state, acme, &own);
            assert_eq!(cause, is_quiet.then_some(Cause::Busy), "{days} {from} {path:?}");
        }
    }

    #[test]
    fn a_callee_has_its_display_name_and_explain_has_its_key() {
        use tandem_state::config::{Callflow, ConfigChange, Number, ScheduledCall, ScheduledTarget};
        let (mut state, acme, node) = (fixture::state().at_version(5), TenantId(1), fixture::Node::default());
        let steps = serde_json::json!({"bye": {"hangup": {}}});
        let flow =
            serde_json::json!({"name": "main", "display_name": "Main menu", "start": "bye", "steps": steps});
        let room = Conference {
            name: "board".into(),
            display_name: Some("Board room".into()),
            ..Default::default()
        };
        let queue =
            Queue { name: "sales".into(), display_name: Some("Sales team".into()), ..Default::default() };
        let number = |number: &str, to| {
            ConfigChange::put("acme", Number { number: number.into(), to, ..Number::default() })
        };
        let weekly = ScheduledCall {
            id: "weekly".into(),
            calls: "101".into(),
            to: ScheduledTarget::Room("board".into()),
            ..Default::default()
        };
        let changes = vec![
            ConfigChange::put("acme", serde_json::from_value::<Callflow>(flow).unwrap()),
            ConfigChange::put("acme", room),
            ConfigChange::put("acme", queue),
            ConfigChange::put("acme", weekly),
            number("601", NumberTarget::Flow("main".into())),
            number("602", NumberTarget::Room("board".into())),
            number("603", NumberTarget::Queue("sales".into())),
        ];
        apply(&mut state, 1_000, Command::Configure { changes });
        let ctx = node.context(&state, 2_000);
        for (dialled, target, title) in [
            ("601", "flow:main", "Main menu"),
            ("602", "room:board", "Board room"),
            ("603", "queue:sales", "Sales team"),
        ] {
            let key = target.split_once(':').unwrap().1;
            assert_eq!(route(&state, &here(), acme, "101", dialled).unwrap().to.name, title);
            let named = named_targets::destination(&state, acme, target).unwrap().resolved.to;
            assert_eq!(named, Party { number: key.into(), name: title.into() });
            assert_eq!(
                explain::explain(&ctx, acme, "101", dialled).outcome,
                explain::Outcome::Flow(key.into())
            );
        }
        let call = crate::features::scheduled_call::call(&ctx, acme, "weekly").unwrap();
        assert_eq!(linked_calls::party(&call.request.message).unwrap().name, "Board room");
        assert_eq!(call.user.party.name, "board");
    }
}
