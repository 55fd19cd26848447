//! A caller's queue status: position, estimated wait and callback option. The replicated state machine assigns callers
//! to agents.

use tandem_callflow::{QueueDecision, QueueStatus, Span};
use tandem_state::config::{Queue, QueueAgent};
use tandem_state::event::{QueueEvent, QueueEventKind};
use tandem_state::{AgentState, CallId, NumberClass, Party, QueueStage, Queued, State, TenantId};

use crate::context::NodeContext;
use crate::routing::caller_id::Caller;
use crate::routing::{rating, trunks};

/// The queue status of a call between `parties`, which may not be replicated yet. `None` if the queue no longer exists.
pub(crate) fn queue_status(
    ctx: &NodeContext<'_>,
    (tenant, call): (TenantId, CallId),
    parties: &(Party, Party),
    queue: &str,
    priority: u32,
) -> Option<QueueStatus> {
    let state = ctx.view;
    let settings = state.find::<Queue>(tenant, queue)?;
    let own = state
        .calls
        .active()
        .get(&call)
        .and_then(|call| call.queued.as_ref())
        .filter(|own| own.queue == queue);
    // A caller with a pending callback is about to resume its position.
    let kept = own.or_else(|| pending_callback(state, (tenant, call), &parties.0, queue));
    let position =
        kept.map_or_else(|| state.queues.next_position(&state.common, priority), |kept| kept.position);
    let position = state.queues.place_in_line(&state.common, tenant, queue, Some(position));
    Some(QueueStatus {
        music: settings.music.clone(),
        announce: settings.announce,
        position,
        minutes: minutes(state, tenant, settings, position),
        offers_callback: settings.calls_back && can_call_back(ctx, (tenant, call), parties),
        message: settings.message.clone(),
        survey: settings.survey.clone(),
        is_unstaffed: settings.is_unstaffed(state, tenant),
        exits: settings.exits(state, tenant),
        decision: match own {
            Some(own) => queue_event_of(own, settings.ring),
            // The caller has not joined the queue yet, and can be rejected without being answered.
            None => settings
                .places
                .filter(|places| {
                    kept.is_none() && state.queues.waiting_before(tenant, queue, None) >= *places
                })
                .map(|_| QueueDecision::Ended("full".to_owned())),
        },
    })
}

/// The queue entry of the callback that this call fulfils, whether Tandem called back or the caller called again.
fn pending_callback<'a>(
    state: &'a State,
    (tenant, call): (TenantId, CallId),
    from: &Party,
    queue: &str,
) -> Option<&'a Queued> {
    let own = state.callbacks(tenant).filter(|one| one.call == Some(call) || one.calls == from.number);
    own.filter_map(|one| Some(&one.callback.as_deref()?.queued)).find(|queued| queued.queue == queue)
}

/// Whether the caller can be offered a callback. A PSTN caller's caller ID may be a premium-rate number, so only the
/// usual number classes qualify.
fn can_call_back(
    ctx: &NodeContext<'_>,
    (tenant, call): (TenantId, CallId),
    (from, to): &(Party, Party),
) -> bool {
    let (view, call) = (ctx.view, ctx.view.calls.active().get(&call));
    let Some(config) = view.tenant(tenant).filter(|_| call.is_none_or(|call| call.scheduled_call.is_empty()))
    else {
        return false;
    };
    let number = &call.map_or(from, |call| view.calls.party_in_flow(call)).number;
    let is_usual = || NumberClass::ALLOWED_BY_DEFAULT.contains(&rating::class(config, None, number));
    let caller = Caller { own: Some(to), ..Caller::default() };
    let is_reachable = || is_usual() && trunks::route_for_caller(ctx, tenant, caller, number).is_ok();
    view.extension(tenant, number).is_some() || (number.starts_with('+') && is_reachable())
}

/// The estimated wait at this position, from the recent average handling time and the number of agents who are neither
/// paused nor away.
fn minutes(state: &State, tenant: TenantId, queue: &Queue, position: u32) -> Option<u32> {
    let recent = state.queues.queue_stats_since(&state.common, tenant, &queue.name, HANDLING_TIME_WINDOW_MS);
    let is_available = |agent: &&QueueAgent| {
        !matches!(queue.agent_state(state, tenant, &agent.extension).0, AgentState::Paused | AgentState::Away)
    };
    let agents =
        u64::try_from(queue.agents.iter().filter(is_available).count()).ok().filter(|agents| *agents > 0)?;
    let each_ms = recent.talked_ms.saturating_add(recent.wrap_up_ms).checked_div(recent.answered.into())?;
    let minutes = each_ms.saturating_mul(position.into()) / agents / 60_000;
    u32::try_from(minutes).ok().filter(|minutes| *minutes > 0)
}

/// The period over which the average handling time is measured.
const HANDLING_TIME_WINDOW_MS: u64 = 3 * 3_600_000;

fn queue_event_of(queued: &Queued, ring: Span) -> Option<QueueDecision> {
    match &queued.stage {
        QueueStage::Waiting | QueueStage::Served(..) => None,
        QueueStage::Offered(to) => {
            Some(QueueDecision::Offered { number: queued.unanswered_offers, to: to.clone(), ring })
        }
        QueueStage::TurnedAway(why) => Some(QueueDecision::Ended(why.clone())),
    }
}

/// The input for the queue step of the call that a queue event concerns.
pub(crate) fn queue_input(event: &QueueEvent) -> Option<QueueDecision> {
    match &event.kind {
        QueueEventKind::Offered { number, to, ring_ms } => {
            Some(QueueDecision::Offered { number: *number, to: to.clone(), ring: Span(*ring_ms) })
        }
        QueueEventKind::TurnedAway(why) => Some(QueueDecision::Ended(why.clone())),
        QueueEventKind::Joined
        | QueueEventKind::Missed(_)
        | QueueEventKind::Answered { .. }
        | QueueEventKind::Left
        | QueueEventKind::Abandoned
        | QueueEventKind::Served { .. }
        | QueueEventKind::CallbackRequested
        | QueueEventKind::Transferred(_)
        | QueueEventKind::CallbackAnswered => None,
    }
}
