//! Takes a cluster and the model through the same steps, and compares them after each.

use std::cmp::Reverse;
use std::fmt;

use super::checks::{self, Violation};
use super::coverage::Coverage;
use super::model::{Model, Search};
use super::scenario::{Action, Fault, Party, Scenario, Setup, Step};
use super::system::System;

/// The time for an action. It is longer than the second in which an agent's hang-up counts as a missed call.
const STEP_MS: u64 = 1_300;
/// The time for DTMF, with the pauses that an in-call code needs around it.
const DTMF_STEP_MS: u64 = 2_400;
/// The time for a takeover, and for the devices' retransmissions.
const FAULT_STEP_MS: u64 = 5_000;
/// While a timeout may come, the run looks this often.
const WATCH_MS: u64 = 3_000;
/// The most states of the model that a run keeps.
const MODELS_MAX: usize = 48;
/// The most steps that end the calls of a scenario.
const CLOSING_STEPS_MAX: usize = 40;
/// The most steps in which an action waits for timeouts.
const TIMEOUT_STEPS_MAX: usize = 20;

/// A scenario up to the step in which it failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    pub scenario: Scenario,
    pub violation: Violation,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "# {}: {}\n{}", self.violation.check, self.violation.detail, self.scenario)
    }
}

/// A scenario that passed, with the steps that ended its calls.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Passed {
    pub scenario: Scenario,
    pub coverage: Coverage,
}

pub(super) struct Run<'a, S> {
    system: &'a mut S,
    scenario: Scenario,
    /// The states of the model that agree with all observations so far.
    models: Vec<Model>,
    now_ms: u64,
}

impl<'a, S: System> Run<'a, S> {
    pub(super) fn new(system: &'a mut S, setup: &Setup) -> Run<'a, S> {
        let (scenario, now_ms) = (Scenario { setup: setup.clone(), steps: Vec::new() }, system.pass(0));
        Run { system, scenario, models: vec![Model::new(setup, now_ms)], now_ms }
    }

    #[cfg(test)]
    pub(super) fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    pub(super) fn model(&self) -> &Model {
        self.models.first().expect("a run without a model has failed")
    }

    pub(super) fn allows(&self, action: &Action) -> bool {
        self.models.iter().all(|model| model.allows(action))
    }

    fn failure(&self, violation: Violation) -> Failure {
        Failure { scenario: self.scenario.clone(), violation }
    }

    /// Takes a step that the model allows.
    pub(super) fn take(&mut self, step: &Step) -> Result<(), Failure> {
        self.scenario.steps.push(step.clone());
        let until_ms = match step.action {
            Action::Wait { seconds } => self.now_ms + u64::from(seconds) * 1_000,
            _ => 0,
        };
        self.system.begin(step).map_err(|detail| self.failure(Violation { check: "api", detail }))?;
        let ms = match step.action {
            _ if step.fault.is_some() => FAULT_STEP_MS,
            Action::DtmfTransfer { .. }
            | Action::ToggleRecording { .. }
            | Action::Press { .. }
            | Action::DirectDial { .. } => DTMF_STEP_MS,
            _ => STEP_MS,
        };
        self.compare(step, ms)?;
        while self.now_ms < until_ms {
            let quiet_ms = self.models.iter().filter_map(Model::quiet_ms).min().unwrap_or(u64::MAX);
            let ms = quiet_ms.saturating_add(STEP_MS).max(WATCH_MS).min(until_ms - self.now_ms).max(STEP_MS);
            self.compare(&Action::Wait { seconds: 0 }.into(), ms)?;
        }
        Ok(())
    }

    fn compare(&mut self, step: &Step, ms: u64) -> Result<(), Failure> {
        self.now_ms = self.system.pass(ms);
        let (mut seen, has_kill) = (self.system.observe(), is_kill(step));
        if !has_kill {
            seen.errors.append(&mut seen.rejections);
        }
        let (mut agreeing, mut violations) = (Vec::<Model>::new(), Vec::new());
        for search in [Search::Deep, Search::Wide] {
            for next in self.models.iter().flat_map(|model| model.successors(step, self.now_ms, search)) {
                if agreeing.len() == MODELS_MAX || agreeing.iter().any(|known| known.is_like(&next)) {
                    continue;
                }
                match checks::check(&next.expectation(), &seen, has_kill) {
                    Ok(()) => agreeing.push(next),
                    Err(found) => violations.push(found),
                }
            }
            if !agreeing.is_empty() {
                break;
            }
        }
        let nearest =
            violations.into_iter().min_by_key(|(passed, found)| (Reverse(*passed), found.detail.len()));
        match nearest.filter(|_| agreeing.is_empty()) {
            Some((_, violation)) if self.system.may_be_late(&violation) => {
                return self.compare(step, STEP_MS);
            }
            Some((_, violation)) => return Err(self.failure(violation)),
            None => self.models = agreeing,
        }
        Ok(())
    }

    /// Waits for the timeouts that could race with the next action.
    fn await_timeouts(&mut self) -> Result<(), Failure> {
        for _ in 0..TIMEOUT_STEPS_MAX {
            if self.models.iter().filter_map(Model::quiet_ms).all(|ms| ms >= self.system.reaction_ms()) {
                break;
            }
            self.take(&Action::Wait { seconds: 0 }.into())?;
        }
        Ok(())
    }

    /// Everybody hangs up, and then the books are checked.
    pub(super) fn finish(mut self) -> Result<Passed, Failure> {
        let parties = Party::all();
        let hang_ups = parties.iter().map(|by| Action::HangUp { by: *by });
        let closing: Vec<Action> =
            hang_ups.chain(parties.iter().map(|by| Action::Reject { by: *by })).collect();
        for _ in 0..CLOSING_STEPS_MAX {
            self.await_timeouts()?;
            let Some(action) = closing.iter().find(|action| self.allows(action)) else { break };
            self.take(&action.clone().into())?;
        }
        if self.models.iter().any(|model| model.call_count() > 0) {
            self.system.hang_up_all();
        }
        let (remains, has_kill) = (self.system.remains(), self.scenario.steps.iter().any(is_kill));
        let mut results = self.models.iter().map(|model| checks::check_end(model, &remains, has_kill));
        if let Some(Err(violation)) = results.next().filter(|_| results.all(|result| result.is_err())) {
            return Err(self.failure(violation));
        }
        let mut coverage = Coverage::default();
        self.model().combinations.iter().for_each(|call| coverage.add(*call));
        Ok(Passed { scenario: self.scenario, coverage })
    }
}

fn is_kill(step: &Step) -> bool {
    matches!(step.fault, Some(Fault::Kill { .. }))
}

/// Runs a scenario on a cluster that has its setup. Steps that make no sense at their moment are left out.
pub fn replay(system: &mut impl System, scenario: &Scenario) -> Result<Passed, Failure> {
    let mut run = Run::new(system, &scenario.setup);
    for step in &scenario.steps {
        if !matches!(step.action, Action::Wait { .. }) {
            run.await_timeouts()?;
        }
        if run.allows(&step.action) {
            run.take(step)?;
        }
    }
    run.finish()
}
