//! Hourly queue and agent statistics. They are counted where the queue events are emitted, so the two always agree.

use crate::event::QueueStep;
use crate::ids::*;
use crate::queues::{QueueFigures, Subject};
use crate::tables::State;

const HOUR_MS: u64 = 3_600_000;
/// How long statistics are kept.
const KEPT_MS: u64 = 40 * 24 * HOUR_MS;

fn hour_of(at: ClusterTime) -> ClusterTime {
    ClusterTime(at.0 - at.0 % HOUR_MS)
}

/// Splits a time span at hour boundaries into (start, milliseconds) parts.
fn by_hour(from: ClusterTime, until: ClusterTime) -> impl Iterator<Item = (ClusterTime, u64)> {
    let first = Some(from).filter(|from| *from < until);
    let parts = std::iter::successors(first, move |from| {
        Some(hour_of(*from).plus_ms(HOUR_MS)).filter(|next| *next < until)
    });
    parts.map(move |from| (from, hour_of(from).plus_ms(HOUR_MS).min(until).since_ms(from)))
}

impl State {
    /// Sums a queue's statistics over the whole hours that overlap the last `ago_ms`.
    pub fn queue_figures_since(&self, tenant: TenantId, queue: &str, ago_ms: u64) -> QueueFigures {
        let (first, queue) =
            (ClusterTime(self.time.0.saturating_sub(ago_ms)), Subject::Queue(queue.to_owned()));
        let hours = by_hour(first, self.time)
            .filter_map(|(at, _)| self.queues.statistics.get(&(tenant, hour_of(at), queue.clone())));
        hours.fold(QueueFigures::default(), |sum, hour| sum.plus(*hour))
    }

    /// Adds a queue event to the statistics, so that summing the events gives the same totals.
    pub(crate) fn count_news(
        &mut self,
        (tenant, queue): (TenantId, &str),
        since: ClusterTime,
        now: ClusterTime,
        what: &QueueStep,
    ) {
        let queue = Subject::Queue(queue.to_owned());
        let agent = |number: &String| Subject::Agent(number.clone());
        match what {
            QueueStep::Joined => self.count(tenant, &queue, since, |all| all.offered += 1),
            QueueStep::Offered { to, .. } => {
                to.iter().for_each(|to| self.count(tenant, &agent(to), now, |all| all.offered += 1));
            }
            QueueStep::Missed(by) => {
                by.iter().for_each(|by| self.count(tenant, &agent(by), now, |all| all.missed += 1));
            }
            QueueStep::Answered { by, in_time } => {
                let waited_ms = now.since_ms(since);
                self.count(tenant, &agent(by), now, |all| all.answered += 1);
                self.count(tenant, &queue, since, |all| {
                    (all.answered, all.in_time) = (all.answered + 1, all.in_time + u32::from(*in_time));
                    (all.waited_ms, all.longest_ms) =
                        (all.waited_ms + waited_ms, all.longest_ms.max(waited_ms));
                });
            }
            QueueStep::Left => self.count(tenant, &queue, since, |all| all.left += 1),
            QueueStep::Abandoned => self.count(tenant, &queue, since, |all| all.missed += 1),
            QueueStep::Served { by, answered, rests_ms } => {
                for of in [agent(by), queue] {
                    self.count_span(tenant, &of, (*answered, now), |all| &mut all.talked_ms);
                    self.count_span(tenant, &of, (now, now.plus_ms(*rests_ms)), |all| &mut all.rested_ms);
                }
            }
            // The caller is counted later, on answer or on finally leaving the queue.
            QueueStep::TurnedAway(_) | QueueStep::Postponed | QueueStep::Returned => {}
        }
    }

    /// Updates the row of a queue or agent for the hour that contains `at`.
    fn count(
        &mut self,
        tenant: TenantId,
        of: &Subject,
        at: ClusterTime,
        what: impl FnOnce(&mut QueueFigures),
    ) {
        let row = (tenant, hour_of(at), of.clone());
        if !self.queues.statistics.contains_key(&row) {
            self.forget_figures(tenant, ClusterTime(at.0.saturating_sub(KEPT_MS)));
        }
        what(self.queues.statistics.entry(row).or_default());
    }

    /// Adds a time span to a counter, split over the hours that it covers.
    fn count_span(
        &mut self,
        tenant: TenantId,
        of: &Subject,
        (from, until): (ClusterTime, ClusterTime),
        what: fn(&mut QueueFigures) -> &mut u64,
    ) {
        for (at, ms) in by_hour(from, until) {
            self.count(tenant, of, at, |figures| {
                let sum = what(figures);
                *sum = sum.saturating_add(ms);
            });
        }
    }

    fn forget_figures(&mut self, tenant: TenantId, before: ClusterTime) {
        let first = (tenant, ClusterTime(0), Subject::Agent(String::new()));
        let old =
            |state: &State| state.queues.statistics.range(first.clone()..).next().map(|(row, _)| row.clone());
        while let Some(row) = old(self).filter(|(of, hour, _)| *of == tenant && *hour < before) {
            self.queues.statistics.remove(&row);
        }
    }

    /// Adds the time since the last count to the agent's available time, unless the agent is paused or logged out.
    pub(crate) fn count_presence(&mut self, tenant: TenantId, number: &str, now: ClusterTime) {
        let agent = self.queues.agents.entry((tenant, number.to_owned())).or_default();
        let counted = std::mem::replace(&mut agent.counted, now);
        if agent.absence.is_none() && counted > ClusterTime(0) {
            let of = Subject::Agent(number.to_owned());
            self.count_span(tenant, &of, (counted, now), |figures| &mut figures.present_ms);
        }
    }

    /// The tenant's queue and agent statistics for the hours that start in this range, up to the present.
    pub fn figures_of(
        &self,
        tenant: TenantId,
        (from, until): (ClusterTime, ClusterTime),
    ) -> Vec<(ClusterTime, Subject, QueueFigures)> {
        // Include the agents' available time since they were last counted.
        let mut now = self.clone();
        let agents =
            self.queues.agents.range((tenant, String::new())..).take_while(|((of, _), _)| *of == tenant);
        agents.for_each(|((_, number), _)| now.count_presence(tenant, number, self.time));
        let first = (tenant, from, Subject::Agent(String::new()));
        let rows = now
            .queues
            .statistics
            .range(first..)
            .take_while(|((of, hour, _), _)| *of == tenant && *hour < until);
        rows.map(|((_, hour, subject), figures)| (*hour, subject.clone(), *figures)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_over_the_hour_counts_in_both() {
        let span = |from, until| by_hour(ClusterTime(from), ClusterTime(until)).collect::<Vec<_>>();
        assert_eq!(
            span(HOUR_MS - 10, HOUR_MS + 5),
            [(ClusterTime(HOUR_MS - 10), 10), (ClusterTime(HOUR_MS), 5)]
        );
        assert_eq!(span(5, 5), []);
        assert_eq!(span(0, 2 * HOUR_MS).iter().map(|(_, ms)| ms).sum::<u64>(), 2 * HOUR_MS);
    }
}
