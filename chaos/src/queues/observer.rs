//! Checks the queue events. It knows only what a consumer of the event stream would know.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::event::{QueueNews, QueueStep};
use tandem_state::*;

use super::Report;
use super::records::TENANT;

/// A caller's state according to the events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Caller {
    Waits,
    Offered(Vec<String>),
    TurnedAway,
    Answered(String),
}

#[derive(Default)]
pub(super) struct Witness {
    pub(super) report: Report,
    /// The waiting callers of each queue, in arrival order.
    lines: BTreeMap<String, Vec<CallId>>,
    /// When each caller joined.
    since: BTreeMap<CallId, ClusterTime>,
    /// The join times of callers who requested a callback, by scheduled call id.
    kept: BTreeMap<String, ClusterTime>,
    pub(super) callers: BTreeMap<CallId, (Caller, u32)>,
    /// Agents who are on a call of their own.
    pub(super) busy: BTreeMap<CallId, String>,
    pub(super) paused: BTreeSet<String>,
    rests_until: BTreeMap<String, u64>,
    added: BTreeMap<Subject, QueueFigures>,
}

impl Witness {
    pub(super) fn hear(&mut self, now: u64, news: &QueueNews) -> Result<(), String> {
        let id = news.call.id;
        let queue = Subject::Queue(news.queue.clone());
        let line = self.lines.entry(news.queue.clone()).or_default();
        match &news.what {
            QueueStep::Joined => {
                line.push(id);
                self.since.insert(id, news.since);
                self.callers.insert(id, (Caller::Waits, 0));
                self.report.joined += 1;
                self.add(queue, |all| all.offered += 1);
            }
            QueueStep::Postponed => line_without(&mut self.lines, &news.queue, id),
            QueueStep::Returned => {
                // A called-back caller resumes the original position, although the waiting time restarts.
                let own = self.since.get(&id).copied().unwrap_or(news.since);
                let before = |one: &CallId| self.since.get(one).is_some_and(|since| *since < own);
                let at = line.partition_point(before);
                line.insert(at, id);
                self.callers.insert(id, (Caller::Waits, 0));
                self.report.returned += 1;
            }
            QueueStep::Offered { to, .. } => {
                let first = line
                    .iter()
                    .find(|one| self.callers.get(one).is_some_and(|(one, _)| *one == Caller::Waits));
                if first != Some(&id) {
                    return Err(format!("{id} is offered in {}, but {first:?} is first", news.queue));
                }
                for agent in to {
                    self.has_time(now, agent)?;
                    self.add(Subject::Agent(agent.clone()), |all| all.offered += 1);
                }
                self.report.offers += 1;
                self.becomes(id, Caller::Offered(to.clone()));
            }
            QueueStep::Missed(by) => {
                by.iter().for_each(|by| self.add(Subject::Agent(by.clone()), |all| all.missed += 1));
                self.rests_until.extend(by.iter().map(|by| (by.clone(), now + 10_000)));
                self.becomes(id, Caller::Waits);
            }
            QueueStep::Answered { by, in_time } => {
                let waited_ms = now - news.since.0;
                self.add(Subject::Agent(by.clone()), |all| all.answered += 1);
                self.add(queue, |all| {
                    all.answered += 1;
                    all.in_time += u32::from(*in_time);
                    all.waited_ms += waited_ms;
                    all.longest_ms = all.longest_ms.max(waited_ms);
                });
                line_without(&mut self.lines, &news.queue, id);
                self.report.answered += 1;
                self.becomes(id, Caller::Answered(by.clone()));
            }
            QueueStep::TurnedAway(_) => {
                line_without(&mut self.lines, &news.queue, id);
                self.becomes(id, Caller::TurnedAway);
            }
            QueueStep::Left => self.add(queue, |all| all.left += 1),
            QueueStep::Abandoned => {
                line_without(&mut self.lines, &news.queue, id);
                self.add(queue, |all| all.missed += 1);
            }
            QueueStep::Served { by, answered, rests_ms } => {
                for of in [Subject::Agent(by.clone()), queue] {
                    self.add(of, |all| {
                        all.talked_ms += now - answered.0;
                        all.rested_ms += rests_ms;
                    });
                }
                self.rests_until.insert(by.clone(), now + rests_ms);
            }
        }
        self.report.most = self.report.most.max(self.waiting());
        Ok(())
    }

    fn add(&mut self, of: Subject, what: impl FnOnce(&mut QueueFigures)) {
        what(self.added.entry(of).or_default());
    }

    fn becomes(&mut self, id: CallId, now: Caller) {
        if let Some((caller, _)) = self.callers.get_mut(&id) {
            *caller = now;
        }
    }

    pub(super) fn has_time(&self, now: u64, agent: &str) -> Result<(), String> {
        let has_caller = self.callers.iter().find(|(_, (caller, _))| match caller {
            Caller::Offered(to) => to.iter().any(|one| one == agent),
            Caller::Answered(by) => by == agent,
            Caller::Waits | Caller::TurnedAway => false,
        });
        if let Some((id, _)) = has_caller {
            return Err(format!("{agent} is offered a call but already has {id}"));
        }
        if self.busy.values().any(|one| one == agent) || self.paused.contains(agent) {
            return Err(format!("{agent} is offered a call while busy or paused"));
        }
        match self.rests_until.get(agent) {
            Some(until) if *until > now => {
                Err(format!("{agent} is offered a call while in wrap-up until {until}"))
            }
            _ => Ok(()),
        }
    }

    /// Records that this caller requested a callback.
    pub(super) fn leaves(&mut self, id: CallId, appointment: String) {
        if let Some(since) = self.since.get(&id) {
            self.kept.insert(appointment, *since);
        }
    }

    /// Records that call `id` is the callback.
    pub(super) fn is_called(&mut self, appointment: &str, id: CallId) {
        if let Some(since) = self.kept.get(appointment) {
            self.since.insert(id, *since);
        }
    }

    /// The number of waiting callers.
    pub(super) fn waiting(&self) -> usize {
        self.lines.values().map(Vec::len).sum()
    }

    pub(super) fn check_figures(&self, state: &State) -> Result<(), String> {
        let mut kept: BTreeMap<Subject, QueueFigures> = BTreeMap::new();
        for (_, subject, figures) in state.figures_of(TENANT, (ClusterTime(0), ClusterTime(u64::MAX))) {
            let sum = kept.entry(subject).or_default();
            *sum = sum.plus(QueueFigures { present_ms: 0, ..figures });
        }
        kept.retain(|_, figures| *figures != QueueFigures::default());
        if kept == self.added {
            Ok(())
        } else {
            Err(format!("figures are {kept:?}, and events add up to {:?}", self.added))
        }
    }
}

fn line_without(lines: &mut BTreeMap<String, Vec<CallId>>, queue: &str, id: CallId) {
    lines.entry(queue.to_owned()).or_default().retain(|one| *one != id);
}
