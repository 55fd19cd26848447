//! Call routing: resolves a dialled extension, DID or feature code to phones or a call flow, from the replicated state.
//! Applies DND, call waiting, blocked callers and call forwarding. [`trunks`] routes calls to and from the PSTN.

pub(crate) mod caller_id;
mod dial_plan;
pub mod explain;
pub(crate) mod feature_codes;
pub(crate) mod on_net;
pub(crate) mod pbx;
mod phones;
pub mod rating;
pub mod trunks;

pub(crate) use dial_plan::{e164, is_for, outside, without_hash};
pub use phones::{Phone, sent_by, ways};
pub(crate) use phones::{instead, is_reached};

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_media::plan::EndId;
use tandem_sip::name_addr::NameAddr;
use tandem_state::config::{Extension, NumberTarget};
use tandem_state::{Call, CallDirection, CallId, Cause, Flow, LegId, NodeId, Party, State, TenantId};

use crate::call::{Place, SetupTarget, Sought, Wanted};
use crate::context::Known;
use crate::features::linked_calls;
use caller_id::Caller;
use dial_plan::own_number;
use feature_codes::Code;
use phones::targets_of;
use trunks::Line;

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
    pub place: Option<Place>,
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
    pub next: Vec<Target>,
    /// Set for an outbound call.
    pub line: Option<Arc<Line>>,
    /// The `Replaces` header: the target's dialog that the new one replaces (RFC 3891).
    pub replaces: Option<String>,
    pub srtp: bool,
    /// The target has a channel limit, so the INVITE waits until a channel is reserved through the Raft log.
    pub is_counted: bool,
    /// Ask the phone to auto-answer.
    pub is_intercom: bool,
}

impl Target {
    /// A target with no optional properties.
    pub fn by(flow: Flow, sent_by: String, contact: String) -> Target {
        Target {
            contact,
            path: Vec::new(),
            flow,
            sent_by,
            next: Vec::new(),
            line: None,
            replaces: None,
            srtp: false,
            is_counted: false,
            is_intercom: false,
        }
    }
}

/// The local node, which contacts phones directly when their flow node is down.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Here {
    pub node: NodeId,
    /// Its SIP addresses for UDP.
    pub udp: Vec<SocketAddr>,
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
    pub(crate) fn served(to: Party, place: Option<Place>) -> Route {
        Route { direction: CallDirection::Internal, to, targets: Vec::new(), place }
    }
}

/// Like [`route`], for a caller who may withhold the caller ID. Such a call is declined if the callee blocks either the
/// number or anonymous calls.
pub(crate) fn route_caller(
    state: &State,
    here: &Here,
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
fn unwilling(state: &State, tenant: TenantId, extension: &Extension, from: &str) -> Option<Cause> {
    let rules = state.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
    // Users enter blocked numbers as they would dial them.
    let is_written = |refused: &String| e164(rules, refused).is_some_and(|refused| refused == from);
    if extension.refuses(from) || extension.refuses.iter().any(is_written) {
        return Some(Cause::Declined);
    }
    let talks = || state.calls.legs_per_number.contains_key(&(tenant, extension.number.clone()));
    // A call that Tandem originates for the extension itself was requested, so it overrides DND.
    let is_quiet = from != extension.number && extension.is_quiet(state.time, from);
    (is_quiet || (extension.one_call && talks())).then_some(Cause::Busy)
}

/// Whether the extension's call forwarding applies. It does not if the caller is a forwarding target, or if a target is
/// an emergency number.
fn diverts(state: &State, tenant: TenantId, extension: &Extension, from: &str) -> bool {
    let mut to = extension.forward.iter().flat_map(|forward| forward.targets());
    to.all(|to| to != from && !state.is_emergency(tenant, to))
}

/// Routes `dialled` within the tenant.
pub fn route(
    state: &State,
    here: &Here,
    tenant: TenantId,
    from: &str,
    dialled: &str,
) -> Result<Route, NoRoute> {
    let unknown = |cause| NoRoute { to: Party { number: dialled.to_owned(), name: String::new() }, cause };
    let served = |to: Party, place: Option<Place>| {
        let place = place.ok_or_else(|| unknown(Cause::UnknownNumber))?;
        let place = place.within_plans(state, tenant).ok_or_else(|| unknown(Cause::Forbidden))?;
        Ok(Route::served(to, Some(place)))
    };
    let own = match feature_codes::read(dialled) {
        Some(Code::Messages) => Some(("Voicemail", Place::mailbox())),
        Some(Code::Set(setting)) => Some(("Settings", Place::set(setting))),
        Some(Code::Sit(as_whom)) => Some(("Hot desk", Place::sit(state, tenant, as_whom))),
        Some(Code::Supervise(of)) => Some(("Supervision", Place::supervise(of))),
        Some(Code::Intercom(to)) => return intercom(state, here, tenant, from, to),
        Some(Code::PickUp(_) | Code::Park(_) | Code::Move) | None => None,
    };
    if let Some((name, place)) = own {
        return served(Party { number: dialled.to_owned(), name: name.to_owned() }, place);
    }
    let rules = state.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
    let number = match e164(rules, dialled) {
        Some(number) => {
            Some(own_number(state, tenant, &number).ok_or_else(|| unknown(Cause::UnknownNumber))?)
        }
        None => own_number(state, tenant, dialled),
    };
    let number = match number.map(|number| (number, &number.to)) {
        Some((number, NumberTarget::Flow(name))) => {
            let flow = state.callflow(tenant, name);
            let place =
                flow.zip(state.tenant(tenant)).and_then(|(flow, of)| Place::first(flow, &of.timezone));
            let place = place.ok_or_else(|| unknown(Cause::UnknownNumber))?;
            let to = Party { number: number.number.clone(), name: name.clone() };
            return Ok(Route::served(to, Some(place)));
        }
        Some((number, target @ (NumberTarget::Queue(name) | NumberTarget::Room(name)))) => {
            let to = Party { number: number.number.clone(), name: name.clone() };
            let is_room = matches!(target, NumberTarget::Room(_));
            return served(to, if is_room { Place::room(name) } else { Place::queue(name) });
        }
        Some((_, NumberTarget::Extension(extension))) => extension,
        None => dialled,
    };
    let extension = state.extension(tenant, number).ok_or_else(|| unknown(Cause::UnknownNumber))?;
    if let Some(place) = extension.pbx.as_deref().and_then(|pbx| Place::of_pbx(number, pbx)) {
        let to = Party { number: dialled.to_owned(), name: extension.name.clone() };
        return Ok(Route::served(to, Some(place)));
    }
    let to = Party { number: extension.number.clone(), name: extension.name.clone() };
    let unwilling = unwilling(state, tenant, extension, from);
    if unwilling == Some(Cause::Declined) {
        return Err(NoRoute { to, cause: Cause::Declined });
    }
    let is_busy = unwilling.is_some();
    let diverted = Place::diverted(extension, is_busy).filter(|_| diverts(state, tenant, extension, from));
    if let Some(place) = diverted.and_then(|place| place.within_plans(state, tenant)) {
        return Ok(Route::served(to, Some(place)));
    }
    if is_busy {
        return Err(NoRoute { to, cause: Cause::Busy });
    }
    let targets = targets_of(state, here, (tenant, extension), dialled);
    if targets.is_empty() && state.is_full(tenant, extension, None) {
        return Err(NoRoute { to, cause: Cause::LimitReached });
    }
    if targets.is_empty() {
        return Err(NoRoute { to, cause: Cause::NotRegistered });
    }
    Ok(Route { direction: CallDirection::Internal, to, targets, place: None })
}

/// Routes an auto-answer call. An extension that is on a call, or whose calls go to a call flow or are forwarded,
/// counts as busy.
fn intercom(state: &State, here: &Here, tenant: TenantId, from: &str, to: &str) -> Result<Route, NoRoute> {
    let mut route = route(state, here, tenant, from, to)?;
    let talks = linked_calls::talks(state, tenant, &route.to.number).next().is_some();
    if route.place.is_some() || talks {
        return Err(NoRoute { to: route.to, cause: Cause::Busy });
    }
    route.targets.iter_mut().for_each(|target| target.is_intercom = true);
    Ok(route)
}

/// The maximum number of phones that a call flow rings at once, across all extensions.
const SOUGHT_MAX: usize = 20;

/// Resolves the targets that an existing call rings, for a call flow or a transfer. `open` allocates an end of the
/// call's media session, while any are left.
pub fn seek(
    known: &Known<'_>,
    tenant: TenantId,
    Wanted { from, first, to, is_proved, is_own_call, instead_of, .. }: &Wanted,
    mut open: impl FnMut() -> Option<(EndId, SocketAddr)>,
) -> Vec<Sought> {
    let mut left = SOUGHT_MAX;
    let mut draw = |targets: Vec<Target>| {
        let drawn = targets.into_iter().take(left).map_while(|target| {
            let (end, media) = open()?;
            Some(SetupTarget { leg: known.draw_leg(), end, media, target })
        });
        let phones: Vec<SetupTarget> = drawn.collect();
        left -= phones.len();
        phones
    };
    let other = instead_of.and_then(|(_, leg)| known.view.call_of(leg)).filter(|call| call.tenant == tenant);
    // If the other call is in a call flow, dial its number again instead of replacing a leg.
    let flow = other.filter(|call| call.is_in_flow()).map(|call| vec![call.to.number.clone()]);
    if let Some((by, leg)) = instead_of.filter(|_| flow.is_none()) {
        let found = other.and_then(|call| talks_to(known, call, leg, by));
        let (to, target) = found.map_or_else(Default::default, |(to, target)| (to, Some(target)));
        let (phones, cause) = (draw(target.into_iter().collect()), Cause::NotRegistered);
        return vec![Sought { to, phones, place: None, cause }];
    }
    // Transfers to external numbers count towards the extension's call limit.
    let (made, limit) = known.view.calls_made(tenant, &from.number);
    let caller =
        Caller { own: Some(from), first: first.as_ref(), is_proved: *is_proved, ..Caller::default() };
    let others = made.saturating_sub((*is_own_call).into());
    let may_call = |number: &str| others < limit || known.view.is_emergency(tenant, number);
    // These feature codes act on the caller's own extension, so another party must not transfer the caller to them.
    let is_own_wish = first.as_ref().is_some_and(|caller| caller.number == from.number);
    let is_forced = |number: &str| {
        !is_own_wish && matches!(feature_codes::read(number), Some(Code::Set(_) | Code::Sit(_)))
    };
    let sought = flow.as_ref().unwrap_or(to).iter().map(|number| {
        let number = feature_codes::speed_dial(known.view, tenant, &from.number, number).unwrap_or(number);
        let nobody = || Party { number: number.to_owned(), name: String::new() };
        let mut cause = Cause::NotRegistered;
        let (to, targets, place) = match known.view.extension(tenant, number) {
            Some(extension) => {
                let to = Party { number: extension.number.clone(), name: extension.name.clone() };
                let phones = || targets_of(known.view, known.here, (tenant, extension), &from.number);
                let caller = first.as_ref().unwrap_or(from);
                let unwilling = unwilling(known.view, tenant, extension, &caller.number);
                cause = unwilling.unwrap_or(cause);
                (to, if unwilling.is_some() { Vec::new() } else { phones() }, None)
            }
            None if is_forced(number) => {
                cause = Cause::Forbidden;
                (nobody(), Vec::new(), None)
            }
            None if !may_call(number) => {
                cause = Cause::LimitReached;
                (nobody(), Vec::new(), None)
            }
            None => match trunks::lead_on(known, tenant, caller, number) {
                Ok(route) => (route.to, route.targets, route.place),
                Err(refused) => {
                    if outside(known.view, tenant, number).is_some() {
                        cause = refused.cause;
                    }
                    (refused.to, Vec::new(), None)
                }
            },
        };
        Sought { to, phones: draw(targets), place, cause }
    });
    sought.collect()
}

/// For an attended transfer: the party that is bridged to `leg`, and the target that replaces its dialog. A tenant's
/// phone gets INVITE with Replaces, with a linked call as the fallback. Any other party is reached through a linked
/// call.
fn talks_to(known: &Known<'_>, call: &Call, leg: LegId, by: CallId) -> Option<(Party, Target)> {
    let other = call.bridge.keys().find(|other| **other != leg)?;
    let other = known.view.calls.legs.get(other)?;
    let by_call = linked_calls::target(known, known.view.calls.legs.get(&leg)?, &other.party, by);
    if !other.trunk.is_empty() || known.view.extension(call.tenant, &other.party.number).is_none() {
        return Some((other.party.clone(), by_call?));
    }
    let dialog = &other.dialog;
    let tag = |of: &str| Some(NameAddr::parse(of).ok()?.tag()?.to_owned());
    let replaces =
        format!("{};to-tag={};from-tag={}", dialog.call_id, tag(&dialog.remote)?, tag(&dialog.local)?);
    let (flow, sent_by) = (other.flow.clone(), sent_by(known.view, &other.flow));
    let target = Target {
        path: dialog.route_set.clone(),
        next: by_call.into_iter().collect(),
        replaces: Some(replaces),
        srtp: known.view.extension(call.tenant, &other.party.number).is_some_and(|extension| extension.srtp),
        ..Target::by(flow, sent_by, dialog.remote_target.clone())
    };
    Some((other.party.clone(), target))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{self, apply, here};
    use tandem_state::Command;

    #[test]
    fn an_unknown_number_is_told_from_an_absent_phone() {
        let state = State::default();
        let refused = route(&state, &here(), TenantId(1), "", "555").expect_err("nothing is configured");
        assert_eq!(refused.cause, Cause::UnknownNumber);
    }

    #[test]
    fn who_is_refused_does_not_reach_it_and_a_second_caller_may_find_it_busy() {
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
        let withheld = route_caller(&state, &here(), TenantId(1), ("+442", true), "101");
        assert_eq!(withheld.unwrap_err().cause, Cause::Declined);
        state.calls.legs_per_number.insert((TenantId(1), "101".into()), 1);
        assert_eq!(why(&state, "+442"), Some(Cause::Busy));
    }
}
