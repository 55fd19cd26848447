//! Hourly queue and agent statistics. They are counted where the queue events are emitted, so the two always agree.

use std::collections::BTreeSet;

use super::Queues;
use super::log::{QueueRecord, QueueResult};
use crate::calls::Calls;
use crate::config::{Common, Queue};
use crate::event::QueueEventKind;
use crate::ids::*;
use crate::queues::{QueueStage, QueueStats, Queued, StatsSubject, legacy};

const HOUR_MS: u64 = 3_600_000;
/// How long statistics are kept.
const KEPT_MS: u64 = 40 * 24 * HOUR_MS;

fn hour_of(at: ClusterTime) -> ClusterTime {
    ClusterTime(at.0 - at.0 % HOUR_MS)
}

/// The first hour whose statistics are still kept.
fn oldest_hour(now: ClusterTime) -> ClusterTime {
    hour_of(ClusterTime(now.0.saturating_sub(KEPT_MS)))
}

/// Splits a time span at hour boundaries into (start, milliseconds) parts.
fn by_hour(from: ClusterTime, until: ClusterTime) -> impl Iterator<Item = (ClusterTime, u64)> {
    let first = Some(from).filter(|from| *from < until);
    let parts = std::iter::successors(first, move |from| {
        Some(hour_of(*from).plus_ms(HOUR_MS)).filter(|next| *next < until)
    });
    parts.map(move |from| (from, hour_of(from).plus_ms(HOUR_MS).min(until).since_ms(from)))
}

impl Queues {
    /// Sums a queue's statistics over the whole hours that overlap the last `ago_ms`.
    pub fn queue_stats_since(
        &self,
        common: &Common,
        tenant: TenantId,
        queue: &str,
        ago_ms: u64,
    ) -> QueueStats {
        let (first, queue) =
            (ClusterTime(common.time.0.saturating_sub(ago_ms)), StatsSubject::Queue(queue.to_owned()));
        let hours = by_hour(first, common.time)
            .filter_map(|(at, _)| self.statistics.get(&(tenant, hour_of(at), queue.clone())));
        hours.fold(QueueStats::default(), |sum, hour| sum.plus(*hour))
    }

    /// Adds a queue event to the statistics, so that summing the events gives the same totals.
    pub(crate) fn count_queue_event(
        &mut self,
        (tenant, queue): (TenantId, &str),
        since: ClusterTime,
        now: ClusterTime,
        what: &QueueEventKind,
    ) {
        let queue = StatsSubject::Queue(queue.to_owned());
        let agent = |number: &String| StatsSubject::Agent(number.clone());
        match what {
            QueueEventKind::Joined => self.update_stats(tenant, &queue, since, |all| all.offered += 1),
            QueueEventKind::Offered { to, .. } => {
                to.iter().for_each(|to| self.update_stats(tenant, &agent(to), now, |all| all.offered += 1));
            }
            QueueEventKind::Missed(by) => {
                by.iter().for_each(|by| self.update_stats(tenant, &agent(by), now, |all| all.missed += 1));
            }
            QueueEventKind::Answered { by, in_time } => {
                let waited_ms = now.since_ms(since);
                self.update_stats(tenant, &agent(by), now, |all| all.answered += 1);
                self.update_stats(tenant, &queue, since, |all| {
                    (all.answered, all.in_time) = (all.answered + 1, all.in_time + u32::from(*in_time));
                    all.waited_ms += waited_ms;
                });
            }
            QueueEventKind::Left => self.update_stats(tenant, &queue, since, |all| all.left += 1),
            QueueEventKind::Abandoned => self.update_stats(tenant, &queue, since, |all| all.missed += 1),
            QueueEventKind::Transferred(rang) => {
                let retract = |all: &mut QueueStats| all.offered = all.offered.saturating_sub(1);
                rang.iter().for_each(|one| self.update_stats(tenant, &agent(one), now, retract));
                self.update_stats(tenant, &queue, since, retract);
            }
            QueueEventKind::Served { by, answered, wrap_up_ms } => {
                for of in [agent(by), queue] {
                    self.count_span(tenant, &of, (*answered, now), |all| &mut all.talked_ms);
                    self.count_span(tenant, &of, (now, now.plus_ms(*wrap_up_ms)), |all| &mut all.wrap_up_ms);
                }
            }
            // The caller is counted later, on answer or on finally leaving the queue.
            QueueEventKind::TurnedAway(_)
            | QueueEventKind::CallbackRequested
            | QueueEventKind::CallbackAnswered => {}
        }
    }

    /// Counts a call that no queue of this cluster has seen towards its queue, in the hour of its arrival.
    pub(super) fn count_archived(&mut self, common: &Common, tenant: TenantId, record: &QueueRecord) {
        let Some(call) = record.call().filter(|_| !legacy::skips_archived_calls(common)) else { return };
        let (arrival, is_answered) = (record.counted_at(), call.result.is_answered());
        if !(oldest_hour(common.time)..=common.time).contains(&arrival) {
            return;
        }
        let waited_ms = if is_answered { call.waited_ms } else { 0 };
        let own = QueueStats {
            offered: 1,
            answered: is_answered.into(),
            in_time: (call.result == QueueResult::InTime).into(),
            missed: (call.result == QueueResult::Abandoned).into(),
            left: (call.result == QueueResult::Overflowed).into(),
            waited_ms,
            longest_ms: waited_ms,
            talked_ms: call.talked_ms,
            wrap_up_ms: call.wrap_up_ms,
            available_ms: 0,
        };
        self.update_stats(tenant, &StatsSubject::Queue(call.queue.clone()), arrival, |all| {
            *all = all.plus(own)
        });
    }

    /// Takes back the counts of an answer, because the agent dropped the call at once.
    pub(super) fn retract_answer(
        &mut self,
        tenant: TenantId,
        queued: &Queued,
        (by, answered): (&str, ClusterTime),
        in_time: bool,
    ) {
        let agent = StatsSubject::Agent(by.to_owned());
        self.update_stats(tenant, &agent, answered, |all| all.answered = all.answered.saturating_sub(1));
        self.update_stats(tenant, &StatsSubject::Queue(queued.queue.clone()), queued.arrival(), |all| {
            all.answered = all.answered.saturating_sub(1);
            all.in_time = all.in_time.saturating_sub(u32::from(in_time));
            all.waited_ms = all.waited_ms.saturating_sub(answered.since_ms(queued.arrival()));
        });
    }

    /// Counts an answered caller's wait towards the queue's longest one.
    pub(super) fn count_longest_wait(&mut self, tenant: TenantId, queued: &Queued, answered: ClusterTime) {
        self.update_stats(tenant, &StatsSubject::Queue(queued.queue.clone()), queued.arrival(), |all| {
            all.longest_ms = all.longest_ms.max(answered.since_ms(queued.arrival()));
        });
    }

    /// The tenant's queue and agent statistics for the hours that start in this range, up to the present.
    pub fn stats_of(
        &self,
        common: &Common,
        calls: &Calls,
        tenant: TenantId,
        (from, until): (ClusterTime, ClusterTime),
    ) -> Vec<(ClusterTime, StatsSubject, QueueStats)> {
        // Include the agents' available time since they were last counted.
        let mut now = self.clone();
        let (start, end) = (from.max(oldest_hour(common.time)), common.time.min(until.plus_ms(HOUR_MS)));
        for (number, agent) in self.agents_of(tenant).filter(|(_, agent)| agent.is_counted_as_available()) {
            let of = StatsSubject::Agent(number.clone());
            now.count_span(tenant, &of, (agent.counted_until.max(start), end), |stats| {
                &mut stats.available_ms
            });
        }
        // The wait of a caller who is still talking is not stored as the longest yet.
        let own = calls.of_tenant(tenant);
        for queued in own.filter_map(|call| call.queued.as_ref()) {
            if let QueueStage::Served(_, answered) = &queued.stage {
                now.count_longest_wait(tenant, queued, *answered);
            }
        }
        let first = (tenant, from, StatsSubject::FIRST);
        let rows =
            now.statistics.range(first..).take_while(|((of, hour, _), _)| *of == tenant && *hour < until);
        rows.map(|((_, hour, subject), stats)| (*hour, subject.clone(), *stats)).collect()
    }
}

impl Queues {
    /// Updates the row of a queue or agent for the hour that contains `at`.
    fn update_stats(
        &mut self,
        tenant: TenantId,
        of: &StatsSubject,
        at: ClusterTime,
        what: impl FnOnce(&mut QueueStats),
    ) {
        let row = (tenant, hour_of(at), of.clone());
        if !self.statistics.contains_key(&row) {
            self.expire_stats(tenant, ClusterTime(at.0.saturating_sub(KEPT_MS)));
        }
        what(self.statistics.entry(row).or_default());
    }

    /// Adds a time span to a counter, split over the hours that it covers.
    fn count_span(
        &mut self,
        tenant: TenantId,
        of: &StatsSubject,
        (from, until): (ClusterTime, ClusterTime),
        what: fn(&mut QueueStats) -> &mut u64,
    ) {
        for (at, ms) in by_hour(from, until) {
            self.update_stats(tenant, of, at, |stats| {
                let sum = what(stats);
                *sum = sum.saturating_add(ms);
            });
        }
    }

    fn expire_stats(&mut self, tenant: TenantId, before: ClusterTime) {
        let first = (tenant, ClusterTime(0), StatsSubject::FIRST);
        let rows = self.statistics.range(first..).map(|(row, _)| row.clone());
        for row in rows.take_while(|(of, hour, _)| *of == tenant && *hour < before).collect::<Vec<_>>() {
            self.statistics.remove(&row);
        }
    }

    /// Adds the time since the last count to the agent's available time, unless the agent is paused or logged out.
    pub(super) fn count_available_time(&mut self, common: &Common, tenant: TenantId, number: &str) {
        let agent = self.agents.entry((tenant, number.to_owned())).or_default();
        let is_available = agent.is_counted_as_available();
        if !legacy::predates_log(common) {
            agent.logged_until.get_or_insert(common.time);
        }
        let mut from = std::mem::replace(&mut agent.counted_until, common.time);
        if !legacy::counts_time_without_bounds(common) {
            from = from.max(oldest_hour(common.time));
        }
        if is_available {
            let of = StatsSubject::Agent(number.to_owned());
            self.count_span(tenant, &of, (from, common.time), |stats| &mut stats.available_ms);
        }
    }

    /// Starts to count the available time of the tenant's new agents, and stops for those who are in no queue any more.
    pub(super) fn sync_available_time(&mut self, common: &Common, tenant: TenantId) {
        if legacy::counts_time_without_bounds(common) {
            return;
        }
        let members = common.all_of::<Queue>(tenant).flat_map(|queue| &queue.agents);
        let members: BTreeSet<String> = members.map(|agent| agent.extension.clone()).collect();
        let counted = self.agents_of(tenant).filter(|(_, agent)| agent.counted_until > ClusterTime(0));
        let counted: BTreeSet<String> = counted.map(|(number, _)| number.clone()).collect();
        for number in members.difference(&counted) {
            self.count_available_time(common, tenant, number);
        }
        for number in counted.difference(&members) {
            self.count_available_time(common, tenant, number);
            self.end_span(tenant, number, common.time);
            let agent = self.agents.entry((tenant, number.clone())).or_default();
            (agent.counted_until, agent.logged_until) = (ClusterTime(0), None);
        }
        // An agent who returns to a queue is logged in to it.
        for number in counted {
            let is_member = |name: &String| {
                common.find::<Queue>(tenant, name).is_some_and(|queue| queue.has_agent(&number))
            };
            self.agents.entry((tenant, number.clone())).or_default().logged_out_of.retain(is_member);
        }
    }

    /// Starts to count the available time of the agents that earlier state machine versions have left out.
    pub(crate) fn start_available_time(&mut self, common: &Common) {
        let tenants: BTreeSet<TenantId> = common.config().queues.keys().map(|(tenant, _)| *tenant).collect();
        tenants.into_iter().for_each(|tenant| self.sync_available_time(common, tenant));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_across_an_hour_boundary_counts_in_both_hours() {
        let span = |from, until| by_hour(ClusterTime(from), ClusterTime(until)).collect::<Vec<_>>();
        assert_eq!(
            span(HOUR_MS - 10, HOUR_MS + 5),
            [(ClusterTime(HOUR_MS - 10), 10), (ClusterTime(HOUR_MS), 5)]
        );
        assert_eq!(span(5, 5), []);
        assert_eq!(span(0, 2 * HOUR_MS).iter().map(|(_, ms)| ms).sum::<u64>(), 2 * HOUR_MS);
    }

    #[test]
    fn archived_calls_count_in_the_hourly_statistics_from_version_7() {
        use crate::fixture::{propose, run, started};
        use crate::queues::QueueAction;
        use crate::queues::log::{QueueCall, QueueEntry};
        for (version, expected) in [(6, (0, 0, 0, 0)), (7, (2, 1, 1, 5))] {
            let (mut state, tenant) = (started().at_version(version), TenantId(1));
            let at = state.time;
            let record = |result| {
                let call = QueueCall { queue: "desk".into(), result, waited_ms: 5, ..QueueCall::default() };
                QueueRecord { tenant, at, agent: String::new(), entry: QueueEntry::Call(Box::new(call)) }
            };
            let archive =
                QueueAction::Archive(vec![record(QueueResult::Late), record(QueueResult::Abandoned)]);
            assert!(run(&mut state, propose(1, 90, archive.of(tenant))).outcomes[0].is_ok());
            let all = state.queues.queue_stats_since(&state.common, tenant, "desk", HOUR_MS);
            assert_eq!((all.offered, all.answered, all.missed, all.waited_ms), expected);
        }
    }
}
