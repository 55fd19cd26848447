//! Decides which agents have missed an offer, and skips them for a while.

use super::{Absence, QueueStage, Queued, Queues, legacy};
use crate::apply::ApplyStep;
use crate::calls::{Attempt, Call, Calls, Cause};
use crate::config::{Common, Queue};
use crate::event::{EventKind, QueueEventKind};
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::dialled::e164;

/// How long an agent is skipped after a missed offer. The time doubles with each consecutive miss.
const MISSED_MS: u64 = 10_000;
/// The upper limit of that backoff.
const MISSED_MS_MAX: u64 = 320_000;
/// How long a caller passes over an agent who is in quiet hours.
const QUIET_MS: u64 = 60_000;
/// The most consecutive misses that are counted.
pub(super) const MISSES_MAX: u32 = 10;
/// The reason of a pause after `pause_after_misses`.
pub(super) const AUTOMATIC_PAUSE: &str = "missed calls";
/// How far the clock of a call's owner may lag behind the leader's. The backoff keeps earlier offers further away.
const CLOCK_LAG_MS: u64 = 1_000;

impl Queues {
    /// Records a missed offer, and skips the agent for the backoff time, or pauses the agent if the queue says so.
    pub(super) fn record_missed_offer(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        (tenant, queue): (TenantId, &str),
        number: &str,
    ) {
        let agent = self.agents.entry((tenant, number.to_owned())).or_default();
        let backoff_ms =
            MISSED_MS.checked_shl(agent.missed).map_or(MISSED_MS_MAX, |rest| rest.min(MISSED_MS_MAX));
        agent.missed = agent.missed.saturating_add(1).min(MISSES_MAX);
        let limit = common.find::<Queue>(tenant, queue).and_then(|queue| queue.pause_after_misses);
        if agent.absence.is_some() || limit.is_none_or(|limit| agent.missed < limit) {
            return agent.wrap_up_until = agent.wrap_up_until.max(step.now.plus_ms(backoff_ms));
        }
        self.set_absence(common, step, (tenant, number), &Some(Absence::Paused(AUTOMATIC_PAUSE.to_owned())));
    }

    /// Pauses an agent, or logs the agent out or in. Each of these forgets the misses.
    pub(super) fn set_absence(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        (tenant, number): (TenantId, &str),
        absence: &Option<Absence>,
    ) {
        self.count_available_time(common, tenant, number);
        let agent = self.agents.entry((tenant, number.to_owned())).or_default();
        if !legacy::counts_only_absences(common) {
            // The reports follow the agent's state, which a call in progress keeps.
            agent.presence = Some(agent.counted_as());
            // An agent who is back gets calls at once.
            if agent.missed > 0 {
                agent.wrap_up_until = agent.wrap_up_until.min(step.now);
            }
        } else if agent.absence != *absence {
            self.end_span(tenant, number, step.now);
        }
        let agent = self.agents.entry((tenant, number.to_owned())).or_default();
        agent.missed = 0;
        if agent.absence != *absence {
            (agent.absence, agent.since) = (absence.clone(), step.now);
            step.event(Some(tenant), EventKind::Agent(number.to_owned(), absence.clone()));
        }
    }

    /// Records a miss for the agents who rejected an offer that went on ringing for others, when that offer ends.
    pub(super) fn record_rejections(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        call: &Call,
        queued: &Queued,
    ) {
        let QueueStage::Offered(to) = &queued.stage else { return };
        if legacy::ignores_rejections(common) {
            return;
        }
        let by: Vec<String> =
            to.iter().filter(|agent| self.has_rejected(common, call, agent)).cloned().collect();
        if !by.is_empty() {
            by.iter().for_each(|agent| {
                self.record_missed_offer(common, step, (call.tenant, &queued.queue), agent)
            });
            self.emit_queue_event(step, call, queued, QueueEventKind::Missed(by));
        }
    }

    fn has_rejected(&self, common: &Common, call: &Call, agent: &str) -> bool {
        let offered = self.agents.get(&(call.tenant, agent.to_owned())).map(|agent| agent.last_offered);
        let is_rejection =
            last_attempt(call, agent).and_then(|attempt| attempt.end.as_ref()).is_some_and(|end| {
                matches!(end.cause, Cause::Busy | Cause::Declined | Cause::NoAnswer)
                    && Some(end.at.plus_ms(CLOCK_LAG_MS)) >= offered
            });
        is_rejection
            && !is_blocked_as_anonymous(common, call, agent)
            && found_quiet(common, call, agent).is_none()
    }
}

/// Whether the agent's blocklist rejects this caller, so that the agent's phones would not ring.
pub(super) fn is_blocked(common: &Common, calls: &Calls, call: &Call, agent: &str) -> bool {
    if legacy::ignores_blocklists(common) {
        return false;
    }
    let Some(extension) = common.extension(call.tenant, agent).filter(|one| !one.refuses.is_empty()) else {
        return false;
    };
    let from = &calls.party_in_flow(call).number;
    let rules = common.tenant(call.tenant).and_then(|tenant| tenant.dial_rules.as_ref());
    // Users enter blocked numbers as they would dial them.
    extension.refuses(from)
        || extension.refuses.iter().any(|refused| e164(rules, refused).as_ref() == Some(from))
        || is_blocked_as_anonymous(common, call, agent)
}

/// Only the call's owner knows that a caller withholds a number. It shows as an attempt that was declined without
/// ringing, for an agent who blocks anonymous callers.
fn is_blocked_as_anonymous(common: &Common, call: &Call, agent: &str) -> bool {
    common.extension(call.tenant, agent).is_some_and(|extension| extension.refuses(""))
        && refused_unrung(call, agent, Cause::Declined).is_some()
}

/// The time of the caller's last offer to the agent, if quiet hours have refused it. Only the call's owner reads the
/// calendar, so the state sees quiet hours as an attempt that was busy without ringing.
pub(super) fn found_quiet(common: &Common, call: &Call, agent: &str) -> Option<ClusterTime> {
    common.extension(call.tenant, agent)?.quiet_hours.as_ref()?;
    refused_unrung(call, agent, Cause::Busy)
}

/// Whether the caller has met the agent's quiet hours so recently that another offer is useless.
pub(super) fn is_still_quiet(common: &Common, call: &Call, agent: &str) -> bool {
    found_quiet(common, call, agent).is_some_and(|at| common.time.since_ms(at) < QUIET_MS)
}

fn refused_unrung(call: &Call, agent: &str, cause: Cause) -> Option<ClusterTime> {
    let attempt = last_attempt(call, agent)?;
    attempt.end.as_ref().filter(|end| end.cause == cause && end.at == attempt.start).map(|end| end.at)
}

fn last_attempt<'a>(call: &'a Call, agent: &str) -> Option<&'a Attempt> {
    call.attempts.values().rev().find(|attempt| attempt.to.number == agent)
}
