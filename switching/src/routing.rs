//! Call routing: resolves a dialled extension, DID or feature code to phones or a call flow, from the replicated state.
//! Applies DND, call waiting, blocked callers and call forwarding. [`trunks`] routes calls to and from the PSTN.

pub(crate) mod caller_id;
mod consultation;
mod dial_plan;
pub(crate) mod emergency;
pub mod explain;
pub(crate) mod feature_codes;
mod named_targets;
mod numbering_plan;
pub(crate) mod on_net;
pub(crate) mod pbx;
mod phones;
pub mod push;
pub mod rating;
pub mod reconnect;
pub mod stir;
mod targets;
pub mod teams;
pub mod trunks;

pub(crate) use dial_plan::{e164, external_number, is_tenant_host, without_hash};
pub use phones::{Phone, sent_by, signalling_paths};
pub(crate) use phones::{is_reachable, substitute_flow};
pub use targets::resolve_targets;

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_state::config::{Extension, NumberTarget};
use tandem_state::{CallDirection, Cause, Flow, NodeId, Party, State, TenantId};

use crate::call::FlowPosition;
use crate::features::linked_calls;
use dial_plan::own_number;
use feature_codes::FeatureCode;
use phones::targets_of;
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
    /// The target has a channel limit, so the INVITE waits until a channel is reserved through the Raft log.
    pub has_channel_limit: bool,
    /// Ask the phone to auto-answer.
    pub is_intercom: bool,
    /// Set if a push notification can wake the phone.
    pub push: Option<Arc<push::PushTarget>>,
    /// Set if the phone is an extension's user in Microsoft Teams.
    pub teams: Option<Arc<teams::TeamsLine>>,
}

impl Target {
    /// A target with no optional properties.
    pub fn new(flow: Flow, sent_by: String, contact: String) -> Target {
        Target {
            contact,
            path: Vec::new(),
            flow,
            sent_by,
            fallbacks: Vec::new(),
            trunk_line: None,
            replaces: None,
            srtp: false,
            has_channel_limit: false,
            is_intercom: false,
            push: None,
            teams: None,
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

/// Like [`route`], for a caller who may withhold the caller ID. Such a call is declined if the callee blocks either the
/// number or anonymous calls.
pub(crate) fn route_with_privacy(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    (from, is_private): (&str, bool),
    dialled: &str,
) -> Result<Route, NoRoute> {
    match is_private.then(|| route(state, here, tenant, "", dialled)) {
        Some(Err(refused)) if refused.cause == Cause::Declined => Err(refused),
        Some(_) | None => route(state, here, tenant, from, dialled),
    }
}

/// The cause, if the extension rejects this caller: blocked caller, DND, or busy with call waiting off.
fn rejection_cause(state: &State, tenant: TenantId, extension: &Extension, from: &str) -> Option<Cause> {
    let rules = state.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
    // Users enter blocked numbers as they would dial them.
    let is_written = |refused: &String| e164(rules, refused).is_some_and(|refused| refused == from);
    if extension.refuses(from) || extension.refuses.iter().any(is_written) {
        return Some(Cause::Declined);
    }
    let talks = || state.calls.legs_per_number().contains_key(&(tenant, extension.number.as_str().into()));
    // A call that Tandem originates for the extension itself was requested, so it overrides DND.
    let is_dnd = from != extension.number && extension.is_dnd(state.time, from);
    (is_dnd || (extension.one_call && talks())).then_some(Cause::Busy)
}

/// Whether the extension's call forwarding applies. It does not if the caller is a forwarding target, or if a target is
/// an emergency number.
fn forwarding_applies(state: &State, tenant: TenantId, extension: &Extension, from: &str) -> bool {
    let mut to = extension.forward.iter().flat_map(|forward| forward.targets());
    to.all(|to| to != from && !state.is_emergency(tenant, to))
}

/// Routes `dialled` within the tenant.
pub fn route(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    from: &str,
    dialled: &str,
) -> Result<Route, NoRoute> {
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
    let own = match feature_codes::parse(dialled) {
        Some(FeatureCode::Voicemail) => Some(("Voicemail", FlowPosition::mailbox())),
        Some(FeatureCode::Set(setting)) => Some(("Settings", FlowPosition::change_setting(setting))),
        Some(FeatureCode::HotDesk(hot_desk_user)) => {
            Some(("Hot desk", FlowPosition::hot_desk(state, tenant, hot_desk_user)))
        }
        Some(FeatureCode::Monitor(of)) => Some(("Supervision", FlowPosition::monitor(of))),
        Some(FeatureCode::LeaveVoicemail(of)) => {
            let extension = state.extension(tenant, of).ok_or_else(|| unknown(Cause::UnknownNumber))?;
            if rejection_cause(state, tenant, extension, from) == Some(Cause::Declined) {
                return Err(unknown(Cause::Declined));
            }
            Some(("Voicemail", FlowPosition::voicemail(of)))
        }
        Some(FeatureCode::Intercom(to)) => return intercom(state, here, tenant, from, to),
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
            let position =
                flow.zip(state.tenant(tenant)).and_then(|(flow, of)| FlowPosition::first(flow, &of.timezone));
            let position = position.ok_or_else(|| unknown(Cause::UnknownNumber))?;
            let to = Party { number: number.number.clone(), name: name.clone() };
            return Ok(Route::to_flow(to, Some(position)));
        }
        Some((number, target @ (NumberTarget::Queue(name) | NumberTarget::Room(name)))) => {
            let to = Party { number: number.number.clone(), name: name.clone() };
            let is_conference = matches!(target, NumberTarget::Room(_));
            return served(
                to,
                if is_conference { FlowPosition::conference(name) } else { FlowPosition::queue(name) },
            );
        }
        Some((_, NumberTarget::Extension(extension))) => extension,
        None => dialled,
    };
    let extension = state.extension(tenant, number).ok_or_else(|| unknown(Cause::UnknownNumber))?;
    if let Some(position) = extension.pbx.as_deref().and_then(|pbx| FlowPosition::of_pbx(number, pbx)) {
        let to = Party { number: dialled.to_owned(), name: extension.name.clone() };
        return Ok(Route::to_flow(to, Some(position)));
    }
    let to = Party { number: extension.number.clone(), name: extension.name.clone() };
    let rejection_cause = rejection_cause(state, tenant, extension, from);
    if rejection_cause == Some(Cause::Declined) {
        return Err(NoRoute { to, cause: Cause::Declined });
    }
    let is_busy = rejection_cause.is_some();
    let forwarding = FlowPosition::forwarding(extension, is_busy)
        .filter(|_| forwarding_applies(state, tenant, extension, from));
    if let Some(position) = forwarding.and_then(|position| position.within_plans(state, tenant)) {
        return Ok(Route::to_flow(to, Some(position)));
    }
    if is_busy {
        return Err(NoRoute { to, cause: Cause::Busy });
    }
    let targets = targets_of(state, here, (tenant, extension), dialled);
    if targets.is_empty()
        && tandem_state::trunks::is_pbx_full(&state.common, &state.calls, tenant, extension, None)
    {
        return Err(NoRoute { to, cause: Cause::LimitReached });
    }
    if targets.is_empty() {
        return Err(NoRoute { to, cause: Cause::NotRegistered });
    }
    Ok(Route { direction: CallDirection::Internal, to, targets, position: None })
}

/// Routes an auto-answer call. An extension that is on a call, or whose calls go to a call flow or are forwarded,
/// counts as busy.
fn intercom(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    from: &str,
    to: &str,
) -> Result<Route, NoRoute> {
    let mut route = route(state, here, tenant, from, to)?;
    let talks = linked_calls::bridged_legs(state, tenant, &route.to.number).next().is_some();
    if route.position.is_some() || talks {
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
        state.apply_version = 2;
        let mut own = state.extension(TenantId(1), "101").unwrap().clone();
        (own.refuses, own.one_call) = (vec!["+441".into(), "anonymous".into()], true);
        let changes = vec![tandem_state::config::ConfigChange::put("acme", own)];
        apply(&mut state, 1_000, Command::Configure { changes });
        let why =
            |state: &State, from| route(state, &here(), TenantId(1), from, "101").err().map(|no| no.cause);
        assert_eq!(["+441", "", "anonymous"].map(|from| why(&state, from)), [Some(Cause::Declined); 3]);
        assert_ne!(why(&state, "+442"), Some(Cause::Declined));
        let withheld = route_with_privacy(&state, &here(), TenantId(1), ("+442", true), "101");
        assert_eq!(withheld.unwrap_err().cause, Cause::Declined);
        state.calls.edit().legs_per_number.insert((TenantId(1), "101".into()), 1);
        assert_eq!(why(&state, "+442"), Some(Cause::Busy));
    }
}
