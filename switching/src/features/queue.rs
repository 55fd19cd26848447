//! How a caller stands in a queue, for his call. Who is offered to whom is decided where the log is applied.

use tandem_callflow::{Span, Standing, Turn};
use tandem_state::config::{Queue, QueueAgent};
use tandem_state::event::{QueueNews, QueueStep};
use tandem_state::{AgentState, CallId, NumberClass, Party, QueueStage, Queued, State, TenantId};

use crate::context::Known;
use crate::routing::caller_id::Caller;
use crate::routing::{rating, trunks};

/// Of a call of these two, of which the log may not know yet. `None`: there is no such queue any more.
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
            // He is not in the log yet, and need not be answered for that.
            None => settings.places.filter(|places| before >= *places).map(|_| Turn::Over("full".to_owned())),
        },
    })
}

/// Whether the switch can call him later. What a stranger shows as his number may be one that earns by each call.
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

/// So long somebody at this place will wait, if all goes on as in the last hours: each call took so long, and so many agents are there.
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

/// What calls of a queue took is judged by so much of the past.
const LATELY_MS: u64 = 3 * 3_600_000;

fn turn_of(queued: &Queued, ring: Span) -> Option<Turn> {
    match &queued.stage {
        QueueStage::Waits | QueueStage::Served(..) => None,
        QueueStage::Offered(to) => Some(Turn::Offered { number: queued.in_vain, to: to.clone(), ring }),
        QueueStage::Over(why) => Some(Turn::Over(why.clone())),
    }
}

/// What an event says to the call that it is about.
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
