//! Plans the takeover of a call that Raft has assigned to this node: reads its record, restores its call flow position,
//! and finds the paths over which its phones are re-INVITEd.

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_sip::uri::Uri;
use tandem_state as state;
use tandem_state::config::ScheduledCall;
use tandem_state::{Binding, CallPhase, Cause, LegDirection, LegId, LegRecord, NodeId, TenantId, Transport};

use super::links;
use crate::call::{
    self, Call, EndId, FlowPosition, Input, InterruptedCall, Outage, Settings, Setup, SetupTarget,
    SignallingPath, Takeover, TakeoverLeg, invite_of, legs_of,
};
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::features::{linked_calls, monitoring, scheduled_call};
use crate::machine::Machine;
use crate::routing::feature_codes::{self, FeatureCode};
use crate::routing::reconnect::{path_of_binding, path_over, signalling_paths, source_flow};
use crate::routing::trunks::{self, TrunkLine};
use crate::routing::{self, Phone, Target, caller_id};

/// A takeover that can start once the call has a media session.
#[derive(Debug, Clone)]
pub struct TakeoverPlan {
    /// The call's record, with the new epoch.
    pub record: state::Call,
    /// The previous owner's process is known to have exited.
    exit_confirmed: bool,
    stage: TakeoverStage,
}

/// The stage in which the call is taken over.
#[derive(Debug, Clone)]
enum TakeoverStage {
    /// Two parties are connected, or the caller is in a call flow.
    Answered(Box<AnsweredCall>),
    Ringing(Box<RingingCall>),
}

#[derive(Debug, Clone)]
struct AnsweredCall {
    /// The bridged legs, with the caller first as in a call that began at this node.
    legs: Vec<LegWithPath<Vec<SignallingPath>>>,
    /// The call flow position, with the tenant's domain.
    flow_position: Option<(FlowPosition, String)>,
    /// The legs that the call flow was ringing.
    ringing_legs: Vec<LegWithPath<SignallingPath>>,
}

/// A leg, with the path or paths from this node to its phone.
type LegWithPath<W> = (LegRecord, W);

#[derive(Debug, Clone)]
struct RingingCall {
    invite: Message,
    domain: String,
    caller: LegWithPath<Option<SignallingPath>>,
    ringing_legs: Vec<LegWithPath<SignallingPath>>,
    targets: Vec<Target>,
    flow_position: Option<FlowPosition>,
    originate_to: Option<FlowPosition>,
}

impl TakeoverPlan {
    /// Returns `None` for a call that cannot be continued.
    pub fn new(ctx: &NodeContext<'_>, record: &state::Call, exit_confirmed: bool) -> Option<TakeoverPlan> {
        let mut record = record.clone();
        let stage = match record.phase {
            CallPhase::Answered | CallPhase::Held => {
                let link = links::complete_transfer(ctx.view, &mut record, ctx.now.cluster);
                TakeoverStage::Answered(Box::new(answered_call(ctx, &record, link.as_ref())?))
            }
            CallPhase::Trying | CallPhase::Ringing => {
                TakeoverStage::Ringing(Box::new(ringing_call(ctx, &record)?))
            }
        };
        Some(TakeoverPlan { record, exit_confirmed, stage })
    }

    pub fn is_answered(&self) -> bool {
        matches!(self.stage, TakeoverStage::Answered(_))
    }

    /// The number of media ends that the call needs.
    pub fn ends(&self) -> usize {
        match &self.stage {
            TakeoverStage::Answered(answered_call) => {
                let extra_streams =
                    |(leg, _): &LegWithPath<_>| call::extra_streams_of(&leg.media.local_sdp).len();
                answered_call.legs.len() + answered_call.legs.iter().map(extra_streams).sum::<usize>()
            }
            TakeoverStage::Ringing(ringing_call) => {
                (ringing_call.targets.len() + 1) * (1 + call::count_extra_streams(&ringing_call.invite))
            }
        }
    }

    /// Builds the call, given the local RTP address of each media end. Returns `None` if it cannot be continued.
    pub fn begin(self, ctx: &NodeContext<'_>, media: &[SocketAddr], settings: &Settings) -> Option<Call> {
        match self.stage {
            TakeoverStage::Answered(answered_call) => resume_answered(
                ctx,
                self.record,
                self.exit_confirmed,
                *answered_call,
                media,
                settings.clone(),
            ),
            TakeoverStage::Ringing(ringing_call) => {
                resume_ringing(ctx, self.record, self.exit_confirmed, *ringing_call, media, settings.clone())
            }
        }
    }
}

/// Returns `None` if the call's flow no longer exists. `link` is the leg whose answer has ended the flow.
fn answered_call(
    ctx: &NodeContext<'_>,
    record: &state::Call,
    link: Option<&LegRecord>,
) -> Option<AnsweredCall> {
    let stored = legs_of(ctx.view, record).filter(|leg| link.is_none_or(|link| link.id != leg.id));
    let (joined, ringing_legs): (Vec<&LegRecord>, Vec<&LegRecord>) =
        stored.chain(link).partition(|leg| record.bridge.contains_key(&leg.id));
    let (callers, others): (Vec<&LegRecord>, Vec<&LegRecord>) =
        joined.into_iter().partition(|leg| leg.direction == LegDirection::In);
    let legs = callers.into_iter().chain(others);
    let flow_position = match record.is_in_flow() && link.is_none() {
        true => {
            let position = supervisors_target(ctx, record, &ringing_legs)
                .or_else(|| links::consulted_phone(record, &ringing_legs))
                .or_else(|| consulted_step(ctx, record, &ringing_legs))
                .or_else(|| flow_position(ctx, record))?;
            Some((position, ctx.view.calling_tenant(record.tenant)?.domain.clone()))
        }
        false => None,
    };
    Some(AnsweredCall {
        legs: legs.map(|leg| (leg.clone(), signalling_paths(ctx, record.tenant, &phone(leg)))).collect(),
        flow_position,
        ringing_legs: legs_with_paths(ctx, record, ringing_legs),
    })
}

/// The step that the consultation call of a semi-attended transfer has reached, such as a forward or a group's turn.
fn consulted_step(
    ctx: &NodeContext<'_>,
    record: &state::Call,
    ringing_legs: &[&LegRecord],
) -> Option<FlowPosition> {
    let other =
        links::ringing_consultation(ctx.view, record, ringing_legs).filter(|other| other.is_in_flow())?;
    let position = flow_position(ctx, other).filter(FlowPosition::is_open_to_transferee)?;
    let own = other.program.payer.as_deref().or(position.is_paid_by_callee().then_some(&other.to));
    Some(position.paid_by(own.or(record.program.payer.as_deref())))
}

/// A supervisor who takes a call over is at a step with its own number. The phone that it was joining rings instead.
fn supervisors_target(
    ctx: &NodeContext<'_>,
    record: &state::Call,
    ringing_legs: &[&LegRecord],
) -> Option<FlowPosition> {
    relieved_agent(ctx, record)?;
    let phone = ringing_legs.iter().find(|leg| !linked_calls::is_loopback_flow(&leg.flow))?;
    FlowPosition::transfer(&phone.party.number)
}

/// The agent whose place the call's supervisor is about to take.
fn relieved_agent<'a>(ctx: &NodeContext<'a>, record: &'a state::Call) -> Option<&'a str> {
    let FeatureCode::Monitor(agent) = feature_codes::parse(ctx.view, record.tenant, &record.to.number)?
    else {
        return None;
    };
    let is_own_step = record.program.path.last().is_some_and(|step| step.id == record.from.number);
    (is_own_step && record.program.payer.is_none()).then_some(agent)
}

/// The call's position in the current version of its call flow.
pub(crate) fn flow_position(ctx: &NodeContext<'_>, record: &state::Call) -> Option<FlowPosition> {
    let origin = record.trail.as_deref().and_then(|trail| {
        let origin = trail.origin.as_ref()?;
        Some(step(ctx, record, origin)?.paid_by(origin.payer.as_deref()).following(&trail.origin_diversions))
    });
    let position = step(ctx, record, &record.program)?.paid_by(record.program.payer.as_deref());
    Some(position.following(diversions(record)).returning_to(origin))
}

fn diversions(record: &state::Call) -> &[state::calls::Diversion] {
    record.trail.as_ref().map(|trail| trail.diversions.as_slice()).unwrap_or_default()
}

fn step(ctx: &NodeContext<'_>, record: &state::Call, program: &state::Program) -> Option<FlowPosition> {
    let zone = &ctx.view.calling_tenant(record.tenant)?.timezone;
    if program.scheduled_call().is_some() {
        let one = ctx.view.find::<ScheduledCall>(record.tenant, &record.scheduled_call)?;
        return FlowPosition::scheduled_call(one).map(|flow_position| flow_position.at_step_of(program));
    }
    if let Some(flow_position) = FlowPosition::restore_at_pin(ctx.view, record.tenant, program) {
        return Some(flow_position);
    }
    if let Some(did) = FlowPosition::called_back_did(program) {
        let position = routing::emergency::callback(ctx.view, record.tenant, did);
        return position.map(|position| position.at_step_of(program)).or_else(|| FlowPosition::transfer(did));
    }
    if let Some(number) = FlowPosition::forwarding_extension(program) {
        let transferor = &links::last_transferor(ctx.view, record).unwrap_or_default().number;
        let call = routing::handling::Approach::direct(&ctx.view.calls.party_in_flow(record).number);
        let call = routing::handling::Approach { transferor, ..call };
        let own = ctx.view.extension(record.tenant, number);
        let own = own.map(|own| call.with_its_forwards(ctx.view, record.tenant, own));
        let flow_position = own.and_then(|own| FlowPosition::forwarding(&own, false));
        let flow_position =
            flow_position.and_then(|flow_position| flow_position.within_plans(ctx.view, record.tenant));
        return flow_position
            .or_else(|| FlowPosition::transfer(number))
            .map(|flow_position| flow_position.at_step_of(program));
    }
    let flow = ctx.view.callflow(record.tenant, &program.flow);
    FlowPosition::restore(flow, zone, program)
}

/// The legs that the lost node was ringing, each with its best path. Legs without a path are left out.
fn legs_with_paths(
    ctx: &NodeContext<'_>,
    record: &state::Call,
    ringing_legs: Vec<&LegRecord>,
) -> Vec<LegWithPath<SignallingPath>> {
    let best = |leg: &LegRecord| {
        let path = signalling_paths(ctx, record.tenant, &phone(leg)).into_iter().next()?;
        let line = trunks::restored_trunk_line(ctx.view, &leg.trunk);
        let hop = line.and_then(|line| crate::call::hop_of_answered_leg(leg, &line, &path.flow));
        Some(SignallingPath { flow: hop.unwrap_or(path.flow), ..path })
    };
    ringing_legs.into_iter().filter_map(|leg| Some((leg.clone(), best(leg)?))).collect()
}

fn resume_answered(
    ctx: &NodeContext<'_>,
    record: state::Call,
    exit_confirmed: bool,
    AnsweredCall { legs, flow_position, ringing_legs }: AnsweredCall,
    media: &[SocketAddr],
    settings: Settings,
) -> Option<Call> {
    let spare_ends = (0..).map(EndId).zip(media.iter().copied()).skip(legs.len()).collect();
    let is_abandoned = links::is_abandoned(ctx.view, &record);
    let (legs, tenant) = (legs.into_iter().zip(media), record.tenant);
    let takeover = Takeover {
        legs: legs
            .map(|((record, signalling_paths), media)| {
                let trunk_line = trunk_line(ctx, &record);
                let teams = routing::teams::line_of_leg(ctx.view, tenant, &record);
                let takes_tones = routing::takes_tones(ctx.view, tenant, &record.party.number, &record.flow);
                TakeoverLeg { record, media: *media, paths: signalling_paths, trunk_line, teams, takes_tones }
            })
            .collect(),
        node: ctx.node(),
        node_epoch: ctx.epoch(),
        exit_confirmed,
        settings,
        invite: invite_of(&record),
        position: flow_position,
        ringing_legs,
        is_at_limit: is_at_limit(ctx.view, tenant),
        consultation: links::pending_consultation(ctx.view, &record, relieved_agent(ctx, &record)),
        last_transferor: links::last_transferor(ctx.view, &record),
        monitoring: monitoring::monitoring_of(ctx.view, record.id),
        spare_ends,
        call: record,
    };
    let mut call = Call::take_over(ctx.now, takeover)?;
    if is_abandoned {
        call.handle_input(ctx.now, Input::HangUp(Cause::NormalClearing));
    }
    Some(call)
}

/// Returns `None` if the caller's INVITE was not replicated.
fn ringing_call(ctx: &NodeContext<'_>, record: &state::Call) -> Option<RingingCall> {
    let (callers, ringing_legs): (Vec<&LegRecord>, Vec<&LegRecord>) =
        legs_of(ctx.view, record).partition(|leg| leg.direction == LegDirection::In);
    let caller = callers.into_iter().next()?;
    let is_link = linked_calls::is_loopback_flow(&caller.flow);
    let awaited = is_link.then(|| links::awaited_invite(ctx.view, record, caller)).flatten();
    let is_reachable = !is_link || awaited.is_some();
    let invite = awaited.or_else(|| invite_of(record))?;
    let flow_position = match record.is_in_flow() {
        true => Some(flow_position(ctx, record)?),
        false => None,
    };
    let is_private = caller_id::requests_privacy(&invite);
    let (own, request) = (Some(&record.from), Some((&invite, &caller.flow)));
    // The record has only the number, and a withheld call must stay withheld.
    let dialled = Uri::parse(invite.request_uri()).ok().and_then(|uri| uri.number()).unwrap_or_default();
    let (options, _) = feature_codes::with_options(
        ctx.view,
        record.tenant,
        &record.from.number,
        routing::without_hash(&dialled),
    );
    let calling = caller_id::Caller {
        options,
        own,
        is_private,
        invite: request,
        diversions: diversions(record),
        own_calls: &[record.id],
        source: (!caller.trunk.is_empty()).then(|| caller.flow.remote.ip()),
        ..Default::default()
    };
    let routed = || trunks::reroute(ctx, record, calling, routing::without_hash(&dialled));
    let targets = if flow_position.is_none() { routed() } else { None };
    let by = signalling_paths(ctx, record.tenant, &phone(caller)).into_iter().next();
    let originate_to =
        record.program.scheduled_call().and_then(|_| scheduled_call::originate_to(ctx.view, record));
    let to_itself = || path_over(ctx.view, &linked_calls::placeholder_flow(ctx.here));
    Some(RingingCall {
        domain: ctx.view.tenant(record.tenant)?.domain.clone(),
        caller: match originate_to {
            // An originated call has no real caller.
            Some(_) => (caller.clone(), Some(to_itself())),
            None => (caller.clone(), by.filter(|_| is_reachable)),
        },
        ringing_legs: legs_with_paths(ctx, record, ringing_legs),
        targets: targets.unwrap_or_default(),
        flow_position,
        originate_to,
        invite,
    })
}

fn resume_ringing(
    ctx: &NodeContext<'_>,
    record: state::Call,
    exit_confirmed: bool,
    ringing_call: RingingCall,
    media: &[SocketAddr],
    settings: Settings,
) -> Option<Call> {
    let RingingCall {
        invite,
        domain,
        caller: (caller, signalling_path),
        ringing_legs,
        targets,
        flow_position,
        originate_to,
    } = ringing_call;
    let (towards_caller, towards_targets) = media.split_first()?;
    let (mut targets, spare_ends) = SetupTarget::allocate(ctx, targets, towards_targets);
    let is_emergency = ctx.view.is_emergency(record.tenant, &record.to.number);
    let marked = |leg: LegId| LegId::from(DialogId::from(leg).emergency());
    targets.iter_mut().filter(|_| is_emergency).for_each(|target| target.leg = marked(target.leg));
    // A previous owner that is still running may connect an emergency call too. With a new To tag, the caller sees two
    // forks of its INVITE and keeps the first that answers (RFC 3261 section 13.2.2.4).
    let leg = if is_emergency && !exit_confirmed { marked(ctx.generate_leg_id()) } else { caller.id };
    let is_caller_lost = signalling_path.is_none();
    // A lost caller's leg needs an address too, or the call could not be built to cancel its ringing legs.
    let signalling_path = signalling_path.unwrap_or_else(|| path_over(ctx.view, &caller.flow));
    let setup = Setup {
        takes_tones: routing::takes_tones(ctx.view, record.tenant, &caller.party.number, &caller.flow),
        wants_srtp: caller.trunk.is_empty()
            && routing::wants_srtp(ctx.view, record.tenant, &caller.party.number, &caller.flow),
        id: record.id,
        interaction: record.interaction,
        tenant: record.tenant,
        domain,
        node: ctx.node(),
        node_epoch: ctx.epoch(),
        direction: record.direction,
        from: record.from.clone(),
        to: record.to.clone(),
        key: ServerKey::of(&invite),
        invite,
        flow: signalling_path.flow,
        trunk_line: trunk_line(ctx, &caller),
        teams: routing::teams::line_of_leg(ctx.view, record.tenant, &caller),
        sent_by: signalling_path.sent_by,
        leg,
        media: *towards_caller,
        targets,
        spare_ends,
        label: caller.control().label,
        position: flow_position,
        settings,
        is_emergency,
        replicates_invite: true,
        originate_to,
    };
    let is_at_limit = is_at_limit(ctx.view, record.tenant);
    let interrupted = InterruptedCall { call: record, ringing_legs, is_caller_lost, is_at_limit };
    Call::take_over_ringing(ctx.now, setup, interrupted).ok()
}

fn is_at_limit(view: &state::State, tenant: TenantId) -> bool {
    let limit = view.tenant(tenant).and_then(|config| config.limits.calls);
    limit.is_some_and(|limit| view.calls.slots_of(&view.common, tenant) >= limit)
}

/// The leg's trunk, if its peer is a carrier.
fn trunk_line(ctx: &NodeContext<'_>, leg: &LegRecord) -> Option<Arc<TrunkLine>> {
    let mut line = trunks::restored_trunk_line(ctx.view, &leg.trunk).filter(|_| !leg.trunk.is_empty())?;
    if let Some(stir) = routing::stir::restored(ctx.view, leg) {
        Arc::make_mut(&mut line).stir = stir;
    }
    Some(line)
}

fn phone(record: &LegRecord) -> Phone<'_> {
    Phone {
        number: record.mobile().unwrap_or(&record.party.number),
        contact: &record.dialog.remote_target,
        route: record.dialog.route_set.first().map(String::as_str),
        flow: &record.flow,
        trunk: &record.trunk,
    }
}

/// The inputs for a call when a node is lost: each leg whose flow was on that node gets other paths.
pub fn on_flow_node_lost(ctx: &NodeContext<'_>, call: &Call, node: NodeId) -> Vec<Input> {
    let legs = call.legs_with_signalling();
    let legs = legs.filter(|leg| ctx.view.nodes.holder_of(leg.phone().flow) == node);
    let consultation = call.consultation().filter(|id| ctx.view.calls.active().contains_key(id));
    legs.map(|leg| {
        let phone = with_other_flow(ctx.view, leg.id, leg.phone());
        let ago_ms = Outage::since_renewal_ms(ctx.view, ctx.now, node);
        Input::FlowLost { leg: leg.id, paths: signalling_paths(ctx, call.tenant(), &phone), ago_ms }
    })
    .chain(consultation.map(Input::ConsultationRemains))
    .collect()
}

/// When a connection is lost with its node, the replicated leg moves to the phone's other flow, if there is one.
fn with_other_flow<'a>(view: &'a state::State, leg: LegId, phone: Phone<'a>) -> Phone<'a> {
    let replicated = view.calls.legs().get(&leg).map(|record| &record.flow);
    let other = replicated.filter(|flow| phone.flow.is_connection() && view.nodes.is_flow_up(flow));
    Phone { flow: other.unwrap_or(phone.flow), ..phone }
}

/// The inputs for a call when a lost node's sockets are open again. A NAT admits only packets from the address that the
/// phone knows, so an outstanding target refresh is sent over the old UDP flow at once.
pub fn on_flow_node_back(ctx: &NodeContext<'_>, call: &Call, node: NodeId) -> Vec<Input> {
    let leg_flows = call
        .legs_awaiting_refresh()
        .filter_map(|leg| Some((leg.id, &ctx.view.calls.legs().get(&leg.id)?.flow)));
    let by_it = leg_flows
        .filter(|(_, flow)| flow.transport == Transport::Udp && ctx.view.nodes.holder_of(flow) == node);
    by_it.map(|(leg, flow)| Input::Reachable { leg, path: path_over(ctx.view, flow) }).collect()
}

/// The inputs for a call when a trunk's registration has moved to another socket. For a dialog whose own flow is up,
/// the new one is only a guess.
pub fn on_trunk_source_moved(ctx: &NodeContext<'_>, call: &Call, trunk: &str) -> Vec<Input> {
    let moved = |leg: &call::Leg| {
        let phone = leg.phone();
        let source =
            source_flow(ctx.view, &phone).filter(|source| phone.trunk == trunk && source != phone.flow)?;
        let replicated = ctx.view.calls.legs().get(&leg.id).map(|record| &record.flow);
        let is_guess = replicated == Some(phone.flow) && ctx.view.nodes.is_flow_up(phone.flow);
        Some(Input::Reachable {
            leg: leg.id,
            path: SignallingPath { is_guess, ..path_over(ctx.view, &source) },
        })
    };
    call.legs_in_use().filter_map(moved).collect()
}

/// The inputs for a call when a phone has registered: its legs that await a target refresh use the new flow, and so
/// does a leg whose phone has moved there.
pub fn on_phone_registered(ctx: &NodeContext<'_>, call: &Call, binding: &Binding) -> Vec<Input> {
    let spec = &binding.spec;
    let user = ctx.view.effective_extension(spec.tenant, &spec.number);
    let is_awaiting = |leg: &call::Leg| call.legs_awaiting_refresh().any(|other| other.id == leg.id);
    let settled = call.legs_in_use().filter(|leg| !is_awaiting(leg));
    let moved = settled.filter(|leg| routing::reconnect::has_moved_to(ctx.view, &leg.phone(), binding));
    let legs = call.legs_awaiting_refresh().chain(moved);
    let legs =
        legs.filter(|leg| call.tenant() == spec.tenant && [&spec.number, user].contains(&leg.phone().number));
    legs.map(|leg| Input::Reachable { leg: leg.id, path: path_of_binding(ctx.view, &leg.phone(), binding) })
        .collect()
}

/// The calls in which the phone of a new registration may be.
pub fn calls_of_phone(
    view: &tandem_state::State,
    Binding { spec, .. }: &Binding,
) -> Vec<tandem_state::CallId> {
    let user = view.effective_extension(spec.tenant, &spec.number);
    if !view.calls.is_on_call(&view.common, spec.tenant, user) {
        return Vec::new();
    }
    let has_phone = |call: &&state::Call| call::legs_of(view, call).any(|leg| leg.party.number == user);
    view.calls.of_tenant(spec.tenant).filter(has_phone).map(|call| call.id).collect()
}
