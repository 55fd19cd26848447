//! Plans the takeover of a call that Raft has assigned to this node: reads its record, restores its call flow position,
//! and finds the paths over which its phones are re-INVITEd.

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_state as state;
use tandem_state::config::Appointment;
use tandem_state::{Binding, CallPhase, Flow, LegDirection, LegRecord, NodeId, TenantId, Transport};

use crate::call::{
    self, Call, EndId, Input, Interrupted, Place, Settings, Setup, SetupTarget, TakenLeg, Takeover, Way,
    invite_of, legs_of,
};
use crate::context::Known;
use crate::endpoint::nat::address_of;
use crate::features::{linked_calls, monitoring, scheduled_call};
use crate::routing::trunks::{self, Line};
use crate::routing::{self, Phone, Target, caller_id};

/// A takeover that can start once the call has a media session.
#[derive(Debug, Clone)]
pub struct Succession {
    /// The call's record, with the new epoch.
    pub record: state::Call,
    /// The previous owner's process is known to have exited.
    is_proven: bool,
    from: From,
}

/// The stage in which the call is taken over.
#[derive(Debug, Clone)]
enum From {
    /// Two parties are connected, or the caller is in a call flow.
    Up(Box<Up>),
    Ringing(Box<Rang>),
}

#[derive(Debug, Clone)]
struct Up {
    /// The bridged legs, with the caller first as in a call that began at this node.
    legs: Vec<Reached<Vec<Way>>>,
    /// The call flow position, with the tenant's domain.
    place: Option<(Place, String)>,
    /// The legs that the call flow was ringing.
    rang: Vec<Reached<Way>>,
}

/// A leg, with the path or paths from this node to its phone.
type Reached<W> = (LegRecord, W);

#[derive(Debug, Clone)]
struct Rang {
    invite: Message,
    domain: String,
    caller: Reached<Option<Way>>,
    rang: Vec<Reached<Way>>,
    targets: Vec<Target>,
    place: Option<Place>,
    summons: Option<Place>,
}

impl Succession {
    /// Returns `None` for a call that cannot be continued.
    pub fn new(known: &Known<'_>, record: &state::Call, is_proven: bool) -> Option<Succession> {
        let from = match record.phase {
            CallPhase::Answered | CallPhase::Held => From::Up(Box::new(up(known, record)?)),
            CallPhase::Trying | CallPhase::Ringing => From::Ringing(Box::new(ringing(known, record)?)),
        };
        Some(Succession { record: record.clone(), is_proven, from })
    }

    pub fn is_up(&self) -> bool {
        matches!(self.from, From::Up(_))
    }

    /// The number of media ends that the call needs.
    pub fn ends(&self) -> usize {
        match &self.from {
            From::Up(up) => {
                let beside = |(leg, _): &Reached<_>| call::beside(&leg.media.local_sdp).len();
                up.legs.len() + up.legs.iter().map(beside).sum::<usize>()
            }
            From::Ringing(rang) => (rang.targets.len() + 1) * (1 + call::lines_beside(&rang.invite)),
        }
    }

    /// Builds the call, given the local RTP address of each media end. Returns `None` if it cannot be continued.
    pub fn begin(self, known: &Known<'_>, media: &[SocketAddr], settings: &Settings) -> Option<Call> {
        match self.from {
            From::Up(up) => go_on(known, self.record, self.is_proven, *up, media, settings.clone()),
            From::Ringing(rang) => ring_anew(known, self.record, *rang, media, settings.clone()),
        }
    }
}

/// Returns `None` if the call's flow no longer exists.
fn up(known: &Known<'_>, record: &state::Call) -> Option<Up> {
    let (joined, rang): (Vec<&LegRecord>, Vec<&LegRecord>) =
        legs_of(known.view, record).partition(|leg| record.bridge.contains_key(&leg.id));
    let (callers, others): (Vec<&LegRecord>, Vec<&LegRecord>) =
        joined.into_iter().partition(|leg| leg.direction == LegDirection::In);
    let legs = callers.into_iter().chain(others);
    let place = match record.is_in_flow() {
        true => Some((place(known, record)?, known.view.tenant(record.tenant)?.domain.clone())),
        false => None,
    };
    Some(Up {
        legs: legs.map(|leg| (leg.clone(), ways(known, record.tenant, &phone(leg)))).collect(),
        place,
        rang: reached(known, record, rang),
    })
}

/// The call's position in the current version of its call flow.
fn place(known: &Known<'_>, record: &state::Call) -> Option<Place> {
    Some(step(known, record)?.paid_by(record.program.payer.as_deref()))
}

fn step(known: &Known<'_>, record: &state::Call) -> Option<Place> {
    let zone = &known.view.tenant(record.tenant)?.timezone;
    if record.program.appointment().is_some() {
        let one = known.view.find::<Appointment>(record.tenant, &record.appointment)?;
        return Place::appointment(&one.id, &one.calls).map(|place| place.at_step_of(&record.program));
    }
    if let Some(place) = Place::at_pin(known.view, record.tenant, &record.program) {
        return Some(place);
    }
    if let Some(number) = Place::diverted_by(&record.program) {
        let place = known.view.extension(record.tenant, number).and_then(|own| Place::diverted(own, false));
        let place = place.and_then(|place| place.within_plans(known.view, record.tenant));
        return place.or_else(|| Place::put_through(number)).map(|place| place.at_step_of(&record.program));
    }
    let flow = known.view.callflow(record.tenant, &record.program.flow);
    Place::recorded(flow, zone, &record.program)
}

/// The legs that the lost node was ringing, each with its best path. Legs without a path are left out.
fn reached(known: &Known<'_>, record: &state::Call, rang: Vec<&LegRecord>) -> Vec<Reached<Way>> {
    let best = |leg: &LegRecord| ways(known, record.tenant, &phone(leg)).into_iter().next();
    rang.into_iter().filter_map(|leg| Some((leg.clone(), best(leg)?))).collect()
}

fn go_on(
    known: &Known<'_>,
    record: state::Call,
    is_proven: bool,
    Up { legs, place, rang }: Up,
    media: &[SocketAddr],
    settings: Settings,
) -> Option<Call> {
    let spare = (0..).map(EndId).zip(media.iter().copied()).skip(legs.len()).collect();
    let legs = legs.into_iter().zip(media);
    let takeover = Takeover {
        legs: legs
            .map(|((record, ways), media)| {
                let line = line(known, &record);
                TakenLeg { record, media: *media, ways, line }
            })
            .collect(),
        node: known.node(),
        node_epoch: known.epoch(),
        is_proven,
        settings,
        invite: invite_of(&record),
        place,
        rang,
        heard: monitoring::heard(known.view, record.id),
        spare,
        call: record,
    };
    Call::take_over(known.now, takeover)
}

/// Returns `None` if the caller's INVITE was not replicated.
fn ringing(known: &Known<'_>, record: &state::Call) -> Option<Rang> {
    let (callers, rang): (Vec<&LegRecord>, Vec<&LegRecord>) =
        legs_of(known.view, record).partition(|leg| leg.direction == LegDirection::In);
    let caller = callers.into_iter().next()?;
    let invite = invite_of(record)?;
    let place = match record.is_in_flow() {
        true => Some(place(known, record)?),
        false => None,
    };
    let is_private = caller_id::wants_no_name(&invite);
    let routed = || trunks::place(known, record.tenant, &record.from, &record.to.number, is_private).ok();
    let targets = if place.is_none() { routed().map(|route| route.targets) } else { None };
    let by = ways(known, record.tenant, &phone(caller)).into_iter().next();
    let summons = record.program.appointment().and_then(|_| scheduled_call::summons(known.view, record));
    let to_itself = || way(known, &linked_calls::way_to_itself(known.here));
    Some(Rang {
        domain: known.view.tenant(record.tenant)?.domain.clone(),
        // A caller on a link leg is another Tandem call, which redials by itself.
        caller: match summons {
            // An originated call has no real caller.
            Some(_) => (caller.clone(), Some(to_itself())),
            None => (caller.clone(), by.filter(|_| !linked_calls::is_to_itself(&caller.flow))),
        },
        rang: reached(known, record, rang),
        targets: targets.unwrap_or_default(),
        place,
        summons,
        invite,
    })
}

fn ring_anew(
    known: &Known<'_>,
    record: state::Call,
    rang: Rang,
    media: &[SocketAddr],
    settings: Settings,
) -> Option<Call> {
    let Rang { invite, domain, caller: (caller, way), rang, targets, place, summons } = rang;
    let (towards_caller, towards_targets) = media.split_first()?;
    let (targets, spare) = SetupTarget::drawn(known, targets, towards_targets);
    let is_caller_lost = way.is_none();
    let way = way.unwrap_or_else(|| Way { flow: caller.flow.clone(), sent_by: String::new() });
    let setup = Setup {
        id: record.id,
        interaction: record.interaction,
        tenant: record.tenant,
        domain,
        node: known.node(),
        node_epoch: known.epoch(),
        direction: record.direction,
        from: record.from.clone(),
        to: record.to.clone(),
        key: ServerKey::of(&invite),
        invite,
        flow: way.flow,
        line: line(known, &caller),
        sent_by: way.sent_by,
        leg: caller.id,
        media: *towards_caller,
        targets,
        spare,
        place,
        settings,
        is_help: known.view.is_emergency(record.tenant, &record.to.number),
        keeps_invite: true,
        summons,
    };
    Call::dial_again(known.now, setup, Interrupted { call: record, rang, is_caller_lost }).ok()
}

/// The leg's trunk, if its peer is a carrier.
fn line(known: &Known<'_>, leg: &LegRecord) -> Option<Arc<Line>> {
    trunks::known_line(known.view, &leg.trunk).filter(|_| !leg.trunk.is_empty())
}

fn phone(record: &LegRecord) -> Phone<'_> {
    Phone {
        number: &record.party.number,
        contact: &record.dialog.remote_target,
        flow: &record.flow,
        trunk: &record.trunk,
    }
}

/// The paths to a phone, best first. If the replicated state has none, a phone that used TCP may be listening at its
/// Contact address.
fn ways(known: &Known<'_>, tenant: TenantId, phone: &Phone<'_>) -> Vec<Way> {
    let ways = routing::ways(known.view, known.here, tenant, phone);
    if !ways.is_empty() || !phone.flow.is_connection() {
        return ways;
    }
    let listens = || address_of(phone.contact).filter(|_| phone.flow.transport == Transport::Tcp);
    let flow = match phone.trunk {
        "" => listens().and_then(|address| known.around.connect(address, None)),
        trunk => trunks::connected(known, trunk, phone.flow),
    };
    flow.iter().map(|flow| way(known, flow)).collect()
}

/// The inputs for a call when a node is lost: each leg whose flow was on that node gets other paths.
pub fn flow_node_lost(known: &Known<'_>, call: &Call, node: NodeId) -> Vec<Input> {
    let legs = call.legs_in_use().filter(|leg| known.view.holder_of(leg.phone().flow) == node);
    legs.map(|leg| Input::FlowLost { leg: leg.id, ways: ways(known, call.tenant(), &leg.phone()) }).collect()
}

/// The inputs for a call when a lost node's sockets are open again. A NAT admits only packets from the address that the
/// phone knows, so an outstanding target refresh is sent over the old UDP flow at once.
pub fn flow_node_back(known: &Known<'_>, call: &Call, node: NodeId) -> Vec<Input> {
    let reached =
        call.legs_adrift().filter_map(|leg| Some((leg.id, &known.view.calls.legs.get(&leg.id)?.flow)));
    let by_it =
        reached.filter(|(_, flow)| flow.transport == Transport::Udp && known.view.holder_of(flow) == node);
    by_it.map(|(leg, flow)| Input::Reachable { leg, way: way(known, flow) }).collect()
}

fn way(known: &Known<'_>, flow: &Flow) -> Way {
    Way { sent_by: routing::sent_by(known.view, flow), flow: flow.clone() }
}

/// The inputs for a call when a phone has registered: its legs that await a target refresh use the new flow.
pub fn came_back(known: &Known<'_>, call: &Call, binding: &Binding) -> Vec<Input> {
    let spec = &binding.spec;
    let user = known.view.user_at(spec.tenant, &spec.number);
    let legs = call.legs_adrift().filter(|leg| [&spec.number, user].contains(&leg.phone().number));
    let legs = legs.filter(|_| call.tenant() == spec.tenant);
    let way = way(known, &spec.flow);
    legs.map(|leg| Input::Reachable { leg: leg.id, way: way.clone() }).collect()
}

/// Whether, according to the replicated state, a party of this call was last offered media at this address. The new
/// owner commits the new SDP once every party has accepted it.
pub fn has_media_at(view: &tandem_state::State, id: tandem_state::CallId, address: std::net::IpAddr) -> bool {
    let connection = format!("c=IN {} {address}", if address.is_ipv4() { "IP4" } else { "IP6" });
    let mut legs =
        view.calls.active.get(&id).into_iter().flat_map(|record| crate::call::legs_of(view, record));
    legs.any(|leg| leg.media.local_sdp.lines().any(|line| line == connection))
}
