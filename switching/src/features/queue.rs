//! A caller's queue status: position, estimated wait and callback option. The replicated state machine assigns callers
//! to agents.

use tandem_callflow::{Span, Standing, Turn};
use tandem_state::config::{Queue, QueueAgent};
use tandem_state::event::{QueueNews, QueueStep};
use tandem_state::{AgentState, CallId, NumberClass, Party, QueueStage, Queued, State, TenantId};

use crate::context::Known;
use crate::routing::caller_id::Caller;
use crate::routing::{rating, trunks};

/// The queue status of a call between `parties`, which may not be replicated yet. `None` if the queue no longer exists.
pub(crate) fn standing(
    known: &Known<'_>,
    (tenant, call): (TenantId, CallId),
    parties: &(Party, Party),
    queue: &str,
) -> Option<Standing> {
    let state = known.view;
    let settings = state.find::<Queue>(tenant, queue)?;
    let own =
        state.calls.active.get(&call).and_then(|call| call.queued.as_ref()).filter(|own| own.queue == queue);
    let before = state.waiting_before(tenant, queue, own.map(|own| own.place));
    Some(Standing {
        music: settings.music.clone(),
        announce: settings.announce,
        place: before.saturating_add(1),
        minutes: minutes(state, tenant, settings, before.saturating_add(1)),
        calls_back: settings.calls_back && can_be_called(known, (tenant, call), parties),
        turn: match own {
            Some(own) => turn_of(own, settings.ring),
            // The caller has not joined the queue yet, and can be rejected without being answered.
            None => settings.places.filter(|places| before >= *places).map(|_| Turn::Over("full".to_owned())),
        },
    })
}

/// Whether the caller can be offered a callback. A PSTN caller's caller ID may be a premium-rate number, so only the
/// usual number classes qualify.
fn can_be_called(known: &Known<'_>, (tenant, call): (TenantId, CallId), (from, to): &(Party, Party)) -> bool {
    let (view, call) = (known.view, known.view.calls.active.get(&call));
    let Some(config) = view.tenant(tenant).filter(|_| call.is_none_or(|call| call.appointment.is_empty()))
    else {
        return false;
    };
    let number = &call.map_or(from, |call| view.who_is_served(call)).number;
    let is_usual = || NumberClass::USUAL.contains(&rating::class(config, None, number));
    let caller = Caller { own: Some(to), ..Caller::default() };
    let is_reached = || is_usual() && trunks::lead_on(known, tenant, caller, number).is_ok();
    view.extension(tenant, number).is_some() || (number.starts_with('+') && is_reached())
}

/// The estimated wait at this position, from the recent average handling time and the number of agents who are neither
/// paused nor away.
fn minutes(state: &State, tenant: TenantId, queue: &Queue, place: u32) -> Option<u32> {
    let lately = state.queue_figures_since(tenant, &queue.name, LATELY_MS);
    let is_there = |agent: &&QueueAgent| {
        !matches!(state.agent(tenant, &agent.extension).0, AgentState::Paused | AgentState::Away)
    };
    let agents =
        u64::try_from(queue.agents.iter().filter(is_there).count()).ok().filter(|agents| *agents > 0)?;
    let each_ms = lately.talked_ms.saturating_add(lately.rested_ms).checked_div(lately.answered.into())?;
    let minutes = each_ms.saturating_mul(place.into()) / agents / 60_000;
    u32::try_from(minutes).ok().filter(|minutes| *minutes > 0)
}

/// The period over which the average handling time is measured.
const LATELY_MS: u64 = 3 * 3_600_000;

fn turn_of(queued: &Queued, ring: Span) -> Option<Turn> {
    match &queued.stage {
        QueueStage::Waits | QueueStage::Served(..) => None,
        QueueStage::Offered(to) => Some(Turn::Offered { number: queued.in_vain, to: to.clone(), ring }),
        QueueStage::Over(why) => Some(Turn::Over(why.clone())),
    }
}

/// The input for the queue step of the call that a queue event concerns.
pub(crate) fn turned(news: &QueueNews) -> Option<Turn> {
    match &news.what {
        QueueStep::Offered { number, to, ring_ms } => {
            Some(Turn::Offered { number: *number, to: to.clone(), ring: Span(*ring_ms) })
        }
        QueueStep::TurnedAway(why) => Some(Turn::Over(why.clone())),
        QueueStep::Joined
        | QueueStep::Missed(_)
        | QueueStep::Answered { .. }
        | QueueStep::Left
        | QueueStep::Abandoned
        | QueueStep::Served { .. }
        | QueueStep::Postponed
        | QueueStep::Returned => None,
    }
}
