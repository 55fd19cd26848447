//! Routes emergency calls and their callbacks. The call presents the number of the phone's location, whatever its caller
//! ID settings are, and tries every trunk.

mod geolocation;

use std::collections::VecDeque;
use std::sync::Arc;

use tandem_callflow::{ResourceRef, RingCursor, RingTurn, TurnRequest, WantedTurn};
use tandem_sip::message::Message;
use tandem_state::calls::ROTA_TARGET;
use tandem_state::config::{Device, EmergencyLocation, Number, NumberTarget, Queue, Trunk};
use tandem_state::emergency::{CallingPhone, EmergencyCall, numbers, setup};
use tandem_state::{AgentState, CallDirection, Cause, Flow, Party, State, TenantId};

pub(crate) use self::geolocation::Geolocation;
use super::caller_id::Caller;
use super::targets::Destination;
use super::{NoRoute, Route, Target, pbx, phones, trunks};
use crate::call::{FlowPosition, offers_other_family};
use crate::context::NodeContext;
use crate::features::linked_calls;
use crate::machine::Now;
use crate::requests::authentication::credentials;

/// The prefix of a target that rings an extension's own phones, whatever its settings are.
pub(super) const CALLED_BACK: &str = "called-back:";
/// The most agents of a queue that a callback rings.
const AGENTS_MAX: usize = 10;

/// The data that the trunk leg of an emergency call carries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct EmergencyLine {
    pub(crate) call: Arc<EmergencyCall>,
    /// `None` if the trunk takes no location, or has rejected it.
    pub(crate) location: Option<Arc<Geolocation>>,
    /// The trunks of the whole route, in the order in which the call first tries them.
    trunks: Vec<String>,
}

impl EmergencyLine {
    /// The trunks that a call has tried when it is at the trunk `current`, and has these fallbacks left.
    pub(crate) fn tried(&self, current: &str, left: &VecDeque<Target>) -> Vec<String> {
        let is_left =
            |name: &String| left.iter().flat_map(|hop| &hop.trunk_line).any(|line| line.trunk == *name);
        let reached = self.trunks.iter().position(|name| name == current).unwrap_or(usize::MAX);
        let tried =
            self.trunks.iter().enumerate().filter(|(index, name)| *index <= reached || !is_left(name));
        tried.map(|(_, name)| name.clone()).collect()
    }
}

/// The report of a call to an emergency number, without its IDs and time.
pub(crate) fn describe(view: &State, tenant: TenantId, caller: Caller<'_>, dialled: &str) -> EmergencyCall {
    // After a transfer, the party that stays in the call is the one who needs help.
    let is_extension = |party: &&Party| view.extension(tenant, &party.number).is_some();
    let number = caller.original.filter(is_extension).or(caller.own).map_or("", |party| &party.number);
    let asserted =
        caller.invite.and_then(|(invite, _)| pbx::screened_caller_id(view, tenant, number, invite));
    let phone = match caller.invite {
        Some((invite, flow)) => phone_of_invite(view, tenant, number, invite, flow),
        None => phone_in_call(view, tenant, number),
    };
    EmergencyCall::of(view, tenant, CallingPhone { asserted: asserted.as_deref(), ..phone }, dialled)
}

fn phone_of_invite<'a>(
    view: &'a State,
    tenant: TenantId,
    extension: &'a str,
    invite: &Message,
    flow: &Flow,
) -> CallingPhone<'a> {
    let device = match credentials(invite) {
        Some(credentials) => {
            let device = view.find::<Device>(tenant, credentials.username);
            device.filter(|device| device.all_lines().any(|line| line == extension)).map(|device| &device.mac)
        }
        // A replicated INVITE may lack its credentials.
        None => view
            .registrations
            .bindings_of(tenant, extension)
            .find(|one| one.spec.flow.remote == flow.remote)
            .map(|one| &one.spec.device),
    };
    CallingPhone {
        extension,
        device: device.map_or("", String::as_str),
        source: crate::endpoint::sender::Sender::of(view, flow, invite).phone().map(|address| address.ip()),
        asserted: None,
    }
}

/// The phone at which an extension has a call, which may be a hot desk.
fn phone_in_call<'a>(view: &'a State, tenant: TenantId, extension: &'a str) -> CallingPhone<'a> {
    let calls = view.calls.of_tenant(tenant);
    let legs = calls.flat_map(|call| &call.legs).filter_map(|leg| view.calls.legs().get(leg));
    let own = legs.filter(|leg| leg.party.number == extension && !linked_calls::is_loopback_flow(&leg.flow));
    let remotes: Vec<_> = own.map(|leg| leg.flow.remote).collect();
    let mut bindings = view
        .ringing_extensions(tenant, extension)
        .flat_map(|desk| view.registrations.bindings_of(tenant, desk));
    let talking = bindings.find(|binding| remotes.contains(&binding.spec.flow.remote));
    talking.map_or_else(|| CallingPhone::of_extension(view, tenant, extension), CallingPhone::of_binding)
}

/// Routes a call to an emergency number. No limit, credit or standing applies.
pub(super) fn route(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    caller: Caller<'_>,
    to: Party,
) -> Result<Route, NoRoute> {
    let lacks_audio = caller.invite.is_some_and(|(invite, _)| offers_other_family(invite, ctx.here));
    let call = Arc::new(EmergencyCall { lacks_audio, ..describe(ctx.view, tenant, caller, &to.number) });
    let location = Geolocation::of(ctx, &call, caller.invite.map(|(invite, _)| invite)).map(Arc::new);
    let number = numbers::resolve(ctx.view, tenant, &to.number).unwrap_or(&to.number);
    let called = Party { number: number.to_owned(), name: String::new() };
    let external = super::dial_plan::emergency_number(ctx.view, tenant, &to.number);
    let callback = Party { number: call.callback.clone(), name: String::new() };
    let candidates = trunks::candidates(
        ctx,
        tenant,
        &external,
        Caller { own: Some(&callback), ..Caller::default() },
        None,
    );
    let hops = candidates.iter().flat_map(|candidate| {
        let presented = presented(ctx.view, &call, candidate.trunk);
        let caller = Caller { own: presented.as_ref(), ..Caller::default() };
        let takes_location = candidate.trunk.emergency_location == Some(EmergencyLocation::PidfLo);
        let location = location.clone().filter(|_| takes_location);
        let line = EmergencyLine { call: Arc::clone(&call), location, trunks: Vec::new() };
        let rated = trunks::as_presented(candidate.trunk, caller, &to.number);
        let rate = super::rating::carrier_rate(ctx, tenant, candidate.trunk, rated);
        let hops =
            trunks::targets(ctx, true, (tenant, candidate.trunk), &called, caller, (None, rate.as_ref()));
        hops.into_iter().map(move |hop| with_line(hop, line.clone()))
    });
    let mut hops: Vec<Target> = hops.collect();
    hops.sort_by_key(|hop| ctx.local.is_avoided(hop.flow.remote));
    // A location makes the INVITE too large for one UDP datagram, and some networks drop fragments.
    let has_location = |hop: &&Target| hop.trunk_line.as_ref().is_some_and(|line| line.location().is_some());
    let plain = EmergencyLine { call: Arc::clone(&call), location: None, trunks: Vec::new() };
    let small = |hop: &Target| with_line(hop.clone(), plain.clone());
    hops.extend(hops.iter().filter(has_location).map(small).collect::<Vec<_>>());
    list_trunks(&mut hops);
    let mut hops = hops.into_iter();
    let Some(first) = hops.next() else { return Err(NoRoute { to, cause: Cause::Unreachable }) };
    let targets = vec![Target { fallbacks: hops.collect(), ..first }];
    Ok(Route { direction: CallDirection::Outbound, to, targets, position: None })
}

/// Whether a call that is refused with this cause may work at another node: this one lacks RTP ports, or the addresses
/// of the tenant's trunks.
pub(crate) fn fails_only_here(view: &State, tenant: TenantId, cause: Cause) -> bool {
    matches!(cause, Cause::Internal | Cause::Unreachable) && setup::missing_route(view, tenant).is_none()
}

/// Gives each hop the same list of the route's trunks.
fn list_trunks(hops: &mut [Target]) {
    let names = hops.iter().filter_map(|hop| Some(hop.trunk_line.as_ref()?.trunk.as_str()));
    let trunks = EmergencyCall::list_trunks(names);
    let lines = hops.iter_mut().filter_map(|hop| Arc::make_mut(hop.trunk_line.as_mut()?).emergency.as_mut());
    lines.for_each(|line| line.trunks.clone_from(&trunks));
}

/// The call's callback number. A tenant without a DID presents the trunk's number, and its own name and extension, so
/// that the carrier and the provider can trace the call.
fn presented(view: &State, call: &EmergencyCall, trunk: &Trunk) -> Option<Party> {
    if !call.callback.is_empty() {
        return Some(Party { number: call.callback.clone(), name: call.from.name.clone() });
    }
    let name = format!("{} {}", view.tenant_name(call.tenant), call.from.number);
    trunk.emergency_caller_id.clone().map(|number| Party { number, name })
}

fn with_line(mut hop: Target, line: EmergencyLine) -> Target {
    if let Some(trunk_line) = &mut hop.trunk_line {
        Arc::make_mut(trunk_line).emergency = Some(line);
    }
    hop
}

/// The call flow of a call to a DID that an emergency call has presented within the last hour. It rings the phones that
/// called, together with the people whom the DID's route leads to. If nobody answers, the DID's normal route follows.
///
/// The route itself has to wait: a menu or a queue answers at once, which would end the ringing.
pub(crate) fn callback(view: &State, tenant: TenantId, did: &str) -> Option<FlowPosition> {
    let callers = view.emergency.calls().called_back_at(tenant, did);
    let callers = callers.into_iter().filter(|number| view.extension(tenant, number).is_some());
    let mut to: Vec<String> = callers.map(|number| format!("{CALLED_BACK}{number}")).collect();
    if to.is_empty() {
        return None;
    }
    match &view.find::<Number>(tenant, did)?.to {
        NumberTarget::Extension(_) => to.push(did.to_owned()),
        NumberTarget::Flow(name) => to.extend(first_in_flow(view, tenant, name).unwrap_or_default()),
        NumberTarget::RingGroup(name) => to.extend(first_members(view, tenant, name)),
        NumberTarget::Rota(name) => to.extend(first_members(view, tenant, &format!("{ROTA_TARGET}{name}"))),
        NumberTarget::Queue(name) => to.extend(available_agents(view, tenant, name)),
        NumberTarget::Room(_) | NumberTarget::Mailbox(_) => {}
    }
    FlowPosition::emergency_callback(did, to)
}

/// The extensions of the first `dial` or `queue` step that a caller who sends no DTMF reaches at this time.
fn first_in_flow(view: &State, tenant: TenantId, name: &str) -> Option<Vec<String>> {
    let flow = view.callflow(tenant, name)?;
    let position = FlowPosition::first(Arc::clone(&flow), &view.tenant(tenant)?.timezone)?;
    let call = tandem_state::hours::Circumstances { state: view, tenant, now: view.time, caller: "" };
    let transcript = position.dry_run(
        (Now { cluster: view.time, ..Now::default() }, ""),
        &|_, _| None,
        &|_| RingTurn::default(),
        &|lookup| call.look_up(lookup),
    );
    let mut steps = transcript.iter().filter_map(|line| flow.steps.get(&line.step));
    let step = steps.find(|step| ["dial", "queue"].contains(&step.kind()))?;
    let people = step.references().into_iter().flat_map(|named| match named {
        ResourceRef::Extension(number) if view.extension(tenant, number).is_some() => vec![number.to_owned()],
        ResourceRef::RingGroup(group) => first_members(view, tenant, group),
        ResourceRef::Rota(rota) => first_members(view, tenant, &format!("{ROTA_TARGET}{rota}")),
        ResourceRef::Queue(queue) => available_agents(view, tenant, queue),
        _ => Vec::new(),
    });
    Some(people.collect())
}

/// The extensions that a ring group rings first.
fn first_members(view: &State, tenant: TenantId, group: &str) -> Vec<String> {
    let request =
        TurnRequest { group: group.to_owned(), cursor: RingCursor::default(), wanted: WantedTurn::Next };
    let members = view.ring_groups.next_turn(view, tenant, &request).to.into_iter();
    members.filter(|number| view.extension(tenant, number).is_some()).take(AGENTS_MAX).collect()
}

/// The available agents of the lowest tier that has any.
fn available_agents(view: &State, tenant: TenantId, queue: &str) -> Vec<String> {
    let Some(queue) = view.find::<Queue>(tenant, queue) else { return Vec::new() };
    let idle: Vec<_> = queue
        .agents
        .iter()
        .filter(|one| queue.agent_state(view, tenant, &one.extension).0 == AgentState::Idle)
        .collect();
    let tier = idle.iter().map(|one| one.tier).min();
    let first = idle.into_iter().filter(|one| Some(one.tier) == tier);
    first.take(AGENTS_MAX).map(|one| one.extension.clone()).collect()
}

/// The phones of a [`CALLED_BACK`] target. `None` for any other target, or if the extension has made no emergency call.
pub(super) fn called_back(ctx: &NodeContext<'_>, tenant: TenantId, target: &str) -> Option<Destination> {
    let extension = ctx.view.extension(tenant, target.strip_prefix(CALLED_BACK)?)?;
    let calls =
        ctx.view.emergency.calls().of_tenant(tenant).filter(|call| call.from.number == extension.number);
    let did = &calls.max_by_key(|call| call.at)?.callback;
    let to = Party { number: extension.number.clone(), name: extension.name.clone() };
    Some(Destination::new(to, phones::targets_of(ctx.view, ctx.here, (tenant, extension), did), None))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_call_without_a_callback_number_presents_the_trunks_number() {
        let trunk = Trunk { emergency_caller_id: Some("+442079460999".into()), ..Trunk::default() };
        let from = Party { number: "101".into(), name: "Ann".into() };
        let call = EmergencyCall { tenant: TenantId(7), from, ..EmergencyCall::default() };
        let shown = |call: &EmergencyCall, trunk: &Trunk| {
            presented(&State::default(), call, trunk).map(|party| format!("{} {}", party.number, party.name))
        };
        assert_eq!(shown(&call, &trunk).as_deref(), Some("+442079460999 #7 101"));
        assert_eq!(shown(&call, &Trunk::default()), None);
        let call = EmergencyCall { callback: "+442079460100".into(), ..call };
        assert_eq!(shown(&call, &trunk).as_deref(), Some("+442079460100 Ann"));
    }
}
