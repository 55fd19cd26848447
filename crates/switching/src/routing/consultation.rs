//! The target of an attended or semi-attended transfer: whatever the transferor's consultation call has reached.
//!
//! | The consultation call is | The transferee |
//! |---|---|
//! | connected to a tenant's phone | is offered to the phone with `Replaces`, or else joined by a linked call |
//! | connected to another party (see also [`keeps_leg`]), or ringing | is joined by a linked call ([`linked_calls`]) |
//! | answered by a call flow, queue, conference or voicemail | starts the same step, and the consultation call ends |

use tandem_sip::name_addr::NameAddr;
use tandem_state::{Call, CallId, CallPhase, Cause, LegRecord, Party, QueueStage, Queued, State};

use super::targets::{Destination, Resolver};
use super::{Target, sent_by};
use crate::call::{Consultation, FlowPosition, ResolveRequest};
use crate::context::NodeContext;
use crate::failover::takeover;
use crate::features::linked_calls;

/// `None` if the request names no consultation call, or one that the transferor has already ended.
pub(super) fn destination(resolver: &Resolver<'_>) -> Option<Destination> {
    let Resolver { ctx, tenant, request } = resolver;
    let (by, leg) = linked_calls::leg_to_replace(ctx.view, request)?;
    let failed = |cause| Destination::failed(Party::default(), cause);
    let Some((call, leg)) = ctx.view.calls.call_of(leg).zip(ctx.view.calls.legs().get(&leg)) else {
        // During a move, the consultation call may go on in the other cluster. Its target would then ring again.
        let must_exist = request.is_supervisor || ctx.view.moves.is_in_two_clusters(ctx.view, *tenant);
        return must_exist.then(|| failed(Cause::NotRegistered));
    };
    if call.tenant != *tenant || call.id == by || !may_join(request, leg) {
        return Some(failed(Cause::Forbidden));
    }
    let found = match call.phase {
        CallPhase::Trying | CallPhase::Ringing => ringing(ctx, call, leg, by),
        CallPhase::Answered | CallPhase::Held if call.is_in_flow() => Some(in_flow(resolver, call)),
        CallPhase::Answered | CallPhase::Held => connected(ctx, call, leg, by),
    };
    Some(found.unwrap_or_else(|| failed(Cause::NotRegistered)))
}

/// Whether the requester may take the place of this leg. BLF discloses leg IDs, so a phone that has consulted from
/// another of its lines proves that with its tag.
pub(crate) fn may_join(request: &ResolveRequest, leg: &LegRecord) -> bool {
    let has_tag = tag(&leg.dialog.remote).is_some_and(|tag| tag == request.consultation_tag);
    request.is_supervisor || (leg.trunk.is_empty() && (leg.party.number == request.from.number || has_tag))
}

fn ringing(ctx: &NodeContext<'_>, call: &Call, leg: &LegRecord, by: CallId) -> Option<Destination> {
    let link = linked_calls::target(ctx, leg, &call.to, by)?;
    let mut destination = Destination::new(call.to.clone(), vec![link], None);
    destination.resolved.consultation = Some(Consultation::Ringing);
    Some(destination)
}

/// A step that belongs to the transferor alone, such as a PIN prompt, is not handed on: its number is dialled again.
fn in_flow(resolver: &Resolver<'_>, call: &Call) -> Destination {
    let position = takeover::flow_position(resolver.ctx, call)
        .and_then(FlowPosition::for_transferee)
        .map(|position| position.following(&[]));
    let mut destination = match position {
        Some(position) => Destination::new(flow_party(resolver.ctx.view, call), Vec::new(), Some(position)),
        None => resolver.resolve(&call.to.number),
    };
    destination.resolved.consultation = Some(Consultation::InFlow(call.id));
    destination
}

/// The number that leads to the call's flow, and not a party that has answered and has yet to confirm.
fn flow_party(view: &State, call: &Call) -> Party {
    let has_leg = |to: &Party| {
        call.legs.iter().filter_map(|leg| view.calls.legs().get(leg)).any(|leg| leg.party.number == to.number)
    };
    let mut open = call.attempts.values().filter(|one| one.answer.is_some() && one.end.is_none());
    let to = open
        .rfind(|one| !one.is_stream() && !one.is_inbound_charge() && !has_leg(&one.to))
        .map(|one| &one.to);
    to.unwrap_or_else(|| view.calls.present_parties(call).1).clone()
}

fn connected(ctx: &NodeContext<'_>, call: &Call, leg: &LegRecord, by: CallId) -> Option<Destination> {
    let other = ctx.view.calls.legs().get(call.bridge.keys().find(|other| **other != leg.id)?)?;
    let link = linked_calls::target(ctx, leg, &other.party, by);
    let is_phone = other.trunk.is_empty() && !linked_calls::is_loopback_flow(&other.flow);
    // Teams takes no INVITE with `Replaces`.
    let is_phone = is_phone && super::teams::line_of_leg(ctx.view, call.tenant, other).is_none();
    let is_phone = is_phone && !(link.is_some() && keeps_leg(ctx.view, call, other));
    let target = match ctx.view.extension(call.tenant, &other.party.number).filter(|_| is_phone) {
        Some(extension) => {
            let takes_tones = super::takes_tones(ctx.view, call.tenant, &extension.number, &other.flow);
            Target {
                fallbacks: link.into_iter().collect(),
                srtp: extension.srtp,
                takes_tones,
                ..phone(ctx, other)?
            }
        }
        None => link?,
    };
    Some(Destination::new(other.party.clone(), vec![target], None))
}

/// Whether the party would lose something with its call: a mute, a supervisor, or an agent's talk time and wrap-up.
fn keeps_leg(view: &State, call: &Call, leg: &LegRecord) -> bool {
    let is_agents =
        |queued: &Queued| matches!(&queued.stage, QueueStage::Served(by, _) if leg.stands_for(by));
    leg.control().is_muted
        || call.queued.as_ref().is_some_and(is_agents)
        || view.calls.monitors_of(call.id).any(|(_, session)| session.agent == leg.party.number)
}

/// The target that replaces this leg's dialog at its phone (RFC 3891).
fn phone(ctx: &NodeContext<'_>, leg: &LegRecord) -> Option<Target> {
    let dialog = &leg.dialog;
    let replaces =
        format!("{};to-tag={};from-tag={}", dialog.call_id, tag(&dialog.remote)?, tag(&dialog.local)?);
    let target = Target::new(leg.flow.clone(), sent_by(ctx.view, &leg.flow), dialog.remote_target.clone());
    Some(Target { path: dialog.route_set.clone(), replaces: Some(replaces), ..target })
}

fn tag(address: &str) -> Option<String> {
    Some(NameAddr::parse(address).ok()?.tag()?.to_owned())
}
