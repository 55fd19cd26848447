//! Checks the queue events. It knows only what a consumer of the event stream would know.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::event::{QueueEvent, QueueEventKind};
use tandem_state::*;

use super::Report;
use super::records::TENANT;

/// A caller's state according to the events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Caller {
    Waiting,
    Offered(Vec<String>),
    Rejected,
    Answered(String),
}

#[derive(Default)]
pub(super) struct Observer {
    pub(super) report: Report,
    /// The waiting callers of each queue, in arrival order.
    waiting_by_queue: BTreeMap<String, Vec<CallId>>,
    /// When each caller joined.
    since: BTreeMap<CallId, ClusterTime>,
    /// The join times of callers who requested a callback, by scheduled call id.
    callback_since: BTreeMap<String, ClusterTime>,
    pub(super) callers: BTreeMap<CallId, (Caller, u32)>,
    /// Agents who are on a call of their own.
    pub(super) busy: BTreeMap<CallId, String>,
    pub(super) paused: BTreeSet<String>,
    wrap_up_until: BTreeMap<String, u64>,
    expected_stats: BTreeMap<StatsSubject, QueueStats>,
}

impl Observer {
    pub(super) fn on_event(&mut self, now: u64, event: &QueueEvent) -> Result<(), String> {
        let id = event.call.id;
        let queue = StatsSubject::Queue(event.queue.clone());
        let line = self.waiting_by_queue.entry(event.queue.clone()).or_default();
        match &event.kind {
            QueueEventKind::Joined => {
                line.push(id);
                self.since.insert(id, event.since);
                self.callers.insert(id, (Caller::Waiting, 0));
                self.report.joined += 1;
                self.add(queue, |all| all.offered += 1);
            }
            QueueEventKind::CallbackRequested => {
                remove_from_queue(&mut self.waiting_by_queue, &event.queue, id)
            }
            QueueEventKind::CallbackAnswered => {
                // A called-back caller resumes the original position, although the waiting time restarts.
                let own = self.since.get(&id).copied().unwrap_or(event.since);
                let before = |one: &CallId| self.since.get(one).is_some_and(|since| *since < own);
                let at = line.partition_point(before);
                line.insert(at, id);
                self.callers.insert(id, (Caller::Waiting, 0));
                self.report.returned += 1;
            }
            QueueEventKind::Offered { to, .. } => {
                let first = line
                    .iter()
                    .find(|one| self.callers.get(one).is_some_and(|(one, _)| *one == Caller::Waiting));
                if first != Some(&id) {
                    return Err(format!("{id} is offered in {}, but {first:?} is first", event.queue));
                }
                for agent in to {
                    self.check_available(now, agent)?;
                    self.add(StatsSubject::Agent(agent.clone()), |all| all.offered += 1);
                }
                self.report.offers += 1;
                self.set_state(id, Caller::Offered(to.clone()));
            }
            QueueEventKind::Missed(by) => {
                by.iter().for_each(|by| self.add(StatsSubject::Agent(by.clone()), |all| all.missed += 1));
                self.wrap_up_until.extend(by.iter().map(|by| (by.clone(), now + 10_000)));
                self.set_state(id, Caller::Waiting);
            }
            QueueEventKind::Answered { by, in_time } => {
                let waited_ms = now - event.since.0;
                self.add(StatsSubject::Agent(by.clone()), |all| all.answered += 1);
                self.add(queue, |all| {
                    all.answered += 1;
                    all.in_time += u32::from(*in_time);
                    all.waited_ms += waited_ms;
                    all.longest_ms = all.longest_ms.max(waited_ms);
                });
                remove_from_queue(&mut self.waiting_by_queue, &event.queue, id);
                self.report.answered += 1;
                self.set_state(id, Caller::Answered(by.clone()));
            }
            QueueEventKind::TurnedAway(_) => {
                remove_from_queue(&mut self.waiting_by_queue, &event.queue, id);
                self.set_state(id, Caller::Rejected);
            }
            QueueEventKind::Transferred(_) => return Err(format!("{id} is no consultation")),
            QueueEventKind::Left => self.add(queue, |all| all.left += 1),
            QueueEventKind::Abandoned => {
                remove_from_queue(&mut self.waiting_by_queue, &event.queue, id);
                self.add(queue, |all| all.missed += 1);
            }
            QueueEventKind::Served { by, answered, wrap_up_ms } => {
                for of in [StatsSubject::Agent(by.clone()), queue] {
                    self.add(of, |all| {
                        all.talked_ms += now - answered.0;
                        all.wrap_up_ms += wrap_up_ms;
                    });
                }
                self.wrap_up_until.insert(by.clone(), now + wrap_up_ms);
            }
        }
        self.report.peak_waiting = self.report.peak_waiting.max(self.waiting());
        Ok(())
    }

    fn add(&mut self, of: StatsSubject, what: impl FnOnce(&mut QueueStats)) {
        what(self.expected_stats.entry(of).or_default());
    }

    fn set_state(&mut self, id: CallId, now: Caller) {
        if let Some((caller, _)) = self.callers.get_mut(&id) {
            *caller = now;
        }
    }

    pub(super) fn check_available(&self, now: u64, agent: &str) -> Result<(), String> {
        let has_caller = self.callers.iter().find(|(_, (caller, _))| match caller {
            Caller::Offered(to) => to.iter().any(|one| one == agent),
            Caller::Answered(by) => by == agent,
            Caller::Waiting | Caller::Rejected => false,
        });
        if let Some((id, _)) = has_caller {
            return Err(format!("{agent} is offered a call but already has {id}"));
        }
        if self.busy.values().any(|one| one == agent) || self.paused.contains(agent) {
            return Err(format!("{agent} is offered a call while busy or paused"));
        }
        match self.wrap_up_until.get(agent) {
            Some(until) if *until > now => {
                Err(format!("{agent} is offered a call while in wrap-up until {until}"))
            }
            _ => Ok(()),
        }
    }

    /// Records that this caller requested a callback.
    pub(super) fn on_callback_requested(&mut self, id: CallId, scheduled_call: String) {
        if let Some(since) = self.since.get(&id) {
            self.callback_since.insert(scheduled_call, *since);
        }
    }

    /// Records that call `id` is the callback.
    pub(super) fn on_callback(&mut self, scheduled_call: &str, id: CallId) {
        if let Some(since) = self.callback_since.get(scheduled_call) {
            self.since.insert(id, *since);
        }
    }

    /// The number of waiting callers.
    pub(super) fn waiting(&self) -> usize {
        self.waiting_by_queue.values().map(Vec::len).sum()
    }

    pub(super) fn check_stats(&self, state: &State) -> Result<(), String> {
        let mut kept: BTreeMap<StatsSubject, QueueStats> = BTreeMap::new();
        for (_, subject, stats) in state.queues.stats_of(
            &state.common,
            &state.calls,
            TENANT,
            (ClusterTime(0), ClusterTime(u64::MAX)),
        ) {
            let sum = kept.entry(subject).or_default();
            *sum = sum.plus(QueueStats { available_ms: 0, ..stats });
        }
        kept.retain(|_, stats| *stats != QueueStats::default());
        if kept == self.expected_stats {
            Ok(())
        } else {
            Err(format!("figures are {kept:?}, and events add up to {:?}", self.expected_stats))
        }
    }
}

fn remove_from_queue(lines: &mut BTreeMap<String, Vec<CallId>>, queue: &str, id: CallId) {
    lines.entry(queue.to_owned()).or_default().retain(|one| *one != id);
}
