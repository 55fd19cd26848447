//! The runs of `tandem trunks test`: which node runs one, its progress and results, and a day's calls and cost.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Trunks, legacy};
use crate::alerts::{Alert, AlertKind};
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::bounds::{excerpt, invalid, truncate};
use crate::calls::Call;
use crate::config::{Common, Tenant, TestSchedule, Trunk, ValidationError, check_e164};
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::nodes::Nodes;
use crate::numbers::calling_code::calling_code;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::Flow;
use crate::tables::State;

/// The runs that a trunk keeps. Only the newest has its SIP ladders.
pub const RUNS_MAX: usize = 5;
const CHECKS_MAX: usize = 20;
const TEXT_MAX: usize = 1_000;
/// The messages of one check's ladder, and the bytes of each.
pub const LADDER_MAX: usize = 24;
const MESSAGE_MAX: usize = 2_000;
/// The bytes of all ladders of a run.
const LADDERS_BYTES_MAX: usize = 100_000;
/// A run that reports nothing for this long has lost its node.
const SILENCE_MAX_MS: u64 = 90_000;
/// No emergency or service number has this many digits after its country code.
const DIGITS_MIN: usize = 7;
const DAY_MS: u64 = 86_400_000;
/// The check that moves a call to another node.
pub const MOVE: &str = "move";

/// A trunk's last tests.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct TestHistory {
    /// Newest first.
    #[n(1)]
    pub runs: Vec<TestRun>,
    /// The day since 1970 (UTC) that `spent` is for.
    #[n(2)]
    day: u64,
    #[n(3)]
    spent: Spent,
}

/// Test calls, and their cost at the carrier.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Spent {
    #[n(1)]
    pub calls: u32,
    #[n(2)]
    pub cost: Money,
}

/// The subject of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct TestOrder {
    #[n(1)]
    pub did: String,
    /// The number to dial, if it is not the DID.
    #[n(2)]
    pub via: String,
    #[n(3)]
    pub is_quick: bool,
    #[n(4)]
    pub is_scheduled: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TestRun {
    /// Counts the trunk's runs.
    #[n(1)]
    pub id: u64,
    #[n(2)]
    pub order: TestOrder,
    /// The node that conducts it.
    #[n(3)]
    pub node: NodeId,
    #[n(4)]
    pub started: ClusterTime,
    /// The time of the last report.
    #[n(5)]
    pub reported: ClusterTime,
    /// The check that is under way. Empty before the first report.
    #[n(6)]
    pub step: String,
    #[n(7)]
    pub is_done: bool,
    #[n(8)]
    pub checks: Vec<TestCheck>,
    #[n(9)]
    pub spent: Spent,
}

/// The grade of a check. `skipped` means that it does not apply, or needs a check that has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CheckResult {
    #[n(1)]
    Pass,
    #[n(2)]
    Fail,
    #[n(3)]
    Skipped,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TestCheck {
    #[n(1)]
    pub name: String,
    #[n(2)]
    pub result: CheckResult,
    #[n(3)]
    pub detail: String,
    #[n(4)]
    pub remedy: String,
    /// The SIP messages of a failed check's calls.
    #[n(5)]
    pub ladder: Vec<LadderMessage>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct LadderMessage {
    #[n(1)]
    pub at: ClusterTime,
    #[n(2)]
    pub node: NodeId,
    #[n(3)]
    pub is_sent: bool,
    #[n(4)]
    pub flow: Flow,
    #[n(5)]
    pub text: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum TestAction {
    /// Starts a run. The reply has its ID.
    #[n(1)]
    Begin(#[n(1)] TestOrder),
    /// Adds the results since the run's last report.
    #[n(2)]
    Report {
        #[n(1)]
        run: u64,
        #[n(2)]
        checks: Vec<TestCheck>,
        /// Since the run's start.
        #[n(3)]
        spent: Spent,
        /// The next check, or none at the end.
        #[n(4)]
        step: Option<String>,
    },
}

/// A DID and the number that is dialled for it, which may be empty. Each comes with the name of its field.
pub(crate) fn check_numbers(
    did: (&'static str, &str),
    via: (&'static str, &str),
) -> Result<(), ValidationError> {
    for (field, number) in [Some(did), Some(via).filter(|(_, via)| !via.is_empty())].into_iter().flatten() {
        check_e164(field, number)?;
        // A DID of the cluster is no service number, and may be short in a small country.
        let prefix = if field == via.0 { calling_code(number) } else { "+" };
        if number.len() < prefix.len() + DIGITS_MIN {
            let reason = reason!(BadNumber, "is too short: a test dials no emergency or service number");
            return Err(ValidationError::new(field, reason));
        }
    }
    Ok(())
}

impl TestRun {
    pub fn is_running(&self, nodes: &Nodes, now: ClusterTime) -> bool {
        !self.is_done && !nodes.is_down(self.node) && now.since_ms(self.reported) < SILENCE_MAX_MS
    }

    pub fn failures(&self) -> impl Iterator<Item = &TestCheck> {
        self.checks.iter().filter(|check| check.result == CheckResult::Fail)
    }

    fn add(&mut self, check: &TestCheck) {
        let stored = self.checks.iter().flat_map(|check| &check.ladder).map(|one| one.text.len());
        let mut room = LADDERS_BYTES_MAX.saturating_sub(stored.sum());
        let fitting = check.ladder.iter().take(LADDER_MAX).map_while(|message| {
            let text = truncate(&message.text, MESSAGE_MAX).to_owned();
            room = room.checked_sub(text.len())?;
            Some(LadderMessage { text, flow: message.flow.clone(), ..*message })
        });
        let [name, detail, remedy] =
            [&check.name, &check.detail, &check.remedy].map(|text| truncate(text, TEXT_MAX).to_owned());
        let check = TestCheck { name, result: check.result, detail, remedy, ladder: fitting.collect() };
        self.checks.extend(Some(check).filter(|_| self.checks.len() < CHECKS_MAX));
    }
}

impl TestHistory {
    pub fn spent_today(&self, now: ClusterTime) -> Spent {
        if self.day == now.0 / DAY_MS { self.spent } else { Spent::default() }
    }

    /// Whether a further run stays within the day's limits, if it takes as much as the largest of the last ones.
    fn has_room(&self, schedule: &TestSchedule, now: ClusterTime) -> bool {
        let (today, runs) = (self.spent_today(now), || self.runs.iter().map(|run| run.spent));
        let calls = today.calls.saturating_add(runs().map(|run| run.calls).max().unwrap_or(0));
        let cost = today.cost.0.saturating_add(runs().map(|run| run.cost.0).max().unwrap_or(0));
        calls <= schedule.calls_max() && schedule.daily_cost.is_none_or(|most| cost <= most.0)
    }

    /// Whether the last run that got as far as the move has failed at it.
    pub fn has_failed_move(&self) -> bool {
        let mut checks = self.runs.iter().flat_map(|run| &run.checks);
        let last = checks.find(|check| check.name == MOVE && check.result != CheckResult::Skipped);
        last.is_some_and(|check| check.result == CheckResult::Fail)
    }
}

impl Call {
    /// The provider's only own calls are those of trunk tests. They count in no figures of quality.
    pub fn is_trunk_test(&self) -> bool {
        self.tenant == TenantId::PROVIDER
    }
}

impl Common {
    /// The settings of a call's tenant. A trunk test has the defaults.
    pub fn calling_tenant(&self, id: TenantId) -> Option<&Tenant> {
        static PROVIDER: LazyLock<Tenant> = LazyLock::new(Tenant::default);
        let is_test = id == TenantId::PROVIDER && !legacy::predates_trunk_tests(self);
        self.tenant(id).or_else(|| is_test.then(|| &*PROVIDER))
    }
}

impl Trunks {
    /// The trunks at which a takeover would end the calls, as far as their tests have shown.
    pub fn with_failed_move(&self) -> impl Iterator<Item = &str> {
        self.tests.iter().filter(|(_, history)| history.has_failed_move()).map(|(trunk, _)| trunk.as_str())
    }
}

impl State {
    /// The order for a trunk's scheduled test, if it is due and can begin.
    pub fn due_trunk_test(&self, trunk: &Trunk, now: ClusterTime) -> Option<TestOrder> {
        let schedule = trunk.test.as_deref().filter(|_| trunk.is_in_service(self))?;
        let order = TestOrder {
            did: schedule.did.clone(),
            via: schedule.via.clone(),
            is_quick: false,
            is_scheduled: true,
        };
        let last = self.trunks.tests.get(&trunk.name).and_then(|history| history.runs.first());
        let is_due = last.is_none_or(|last| now.since_ms(last.started) >= schedule.every_ms());
        let may_begin =
            || !self.is_trunk_test_paused(trunk, now) && self.check_test(trunk, &order, now).is_ok();
        (is_due && may_begin()).then_some(order)
    }

    /// Whether a trunk's scheduled test has reached one of its daily limits.
    pub fn is_trunk_test_paused(&self, trunk: &Trunk, now: ClusterTime) -> bool {
        let both = trunk.test.as_deref().zip(self.trunks.tests.get(&trunk.name));
        both.is_some_and(|(schedule, history)| !history.has_room(schedule, now))
    }

    pub(crate) fn trunk_test_alert(&self, name: &str) -> Option<Alert> {
        let trunk = self.find::<Trunk>(TenantId::PROVIDER, name)?;
        let (did, history) = (&trunk.test.as_deref()?.did, self.trunks.tests.get(name));
        let last = history.and_then(|history| history.runs.iter().find(|run| run.is_done));
        let message = match last.and_then(|run| run.failures().next()) {
            _ if self.find_did(did).is_none() => {
                format!("The test of trunk {name} cannot start, because {did} is not a DID of this cluster.")
            }
            Some(TestCheck { name: check, detail, remedy, .. }) => {
                format!("The test of trunk {name} fails at `{check}`. {detail} {remedy}")
            }
            None if history?.spent_today(self.time).calls == 0
                && self.is_trunk_test_paused(trunk, self.time) =>
            {
                format!("The test of trunk {name} cannot start, because one run exceeds its daily limit.")
            }
            None => return None,
        };
        Some(Alert::warning(AlertKind::TrunkTestFailed, name, message))
    }

    fn check_test(&self, trunk: &Trunk, order: &TestOrder, now: ClusterTime) -> Result<(), Refusal> {
        let TestOrder { did, via, .. } = order;
        check_numbers(("did", did), ("via", via)).map_err(|error| invalid(error.field, error.why))?;
        let Some((tenant, _)) = self.find_did(did) else {
            return Err(invalid("did", reason!(UnknownReference, "is not a DID of this cluster")));
        };
        if [did, via].into_iter().any(|number| self.is_emergency(tenant, number)) {
            return Err(invalid("via", reason!(NotAllowed, "is an emergency number")));
        }
        let is_rival = |(name, history): (&String, &TestHistory)| {
            let running = history.runs.first().filter(|run| run.is_running(&self.nodes, now));
            running.is_some_and(|run| *name == trunk.name || run.order.did == *did)
        };
        Err(Refusal::Conflict(match () {
            () if trunk.teams.is_some() => {
                reason!(NotApplicable, "a trunk to Microsoft Teams cannot be tested")
            }
            () if !self.emergency.calls().called_back_at(tenant, did).is_empty() => {
                reason!(NotAllowed, "{did} may get an emergency callback; use another DID, or wait an hour")
            }
            () if self.trunks.tests.iter().any(is_rival) => {
                reason!(NotAllowed, "a test of this trunk or to this DID is running; wait for its end")
            }
            () => return Ok(()),
        }))
    }

    pub(crate) fn trunk_test_action(
        &mut self,
        step: &ApplyStep<'_>,
        name: &str,
        action: &TestAction,
    ) -> Outcome {
        let trunk = self.find::<Trunk>(TenantId::PROVIDER, name);
        let trunk = trunk.ok_or_else(|| Refusal::NoSuch(format!("trunk {}", excerpt(name))))?;
        let (now, mut history) = (step.now, self.trunks.tests.get(name).cloned().unwrap_or_default());
        let reply = match action {
            TestAction::Begin(order) => {
                self.check_test(trunk, order, now)?;
                let mut nodes = [step.origin.node].into_iter().chain(self.nodes.records().keys().copied());
                let node = nodes.find(|node| self.nodes.takes_calls(*node));
                let node =
                    node.ok_or_else(|| Refusal::Conflict(reason!(NotAllowed, "no node takes calls")))?;
                let id = history.runs.first().map_or(1, |last| last.id.saturating_add(1));
                history.runs.truncate(RUNS_MAX - 1);
                history
                    .runs
                    .iter_mut()
                    .flat_map(|run| &mut run.checks)
                    .for_each(|check| check.ladder = Vec::new());
                let (order, step, checks, spent) =
                    (order.clone(), String::new(), Vec::new(), Spent::default());
                let run = TestRun {
                    id,
                    order,
                    node,
                    started: now,
                    reported: now,
                    step,
                    is_done: false,
                    checks,
                    spent,
                };
                history.runs.insert(0, run);
                Reply::Placed(id)
            }
            TestAction::Report { run: id, checks, spent, step } => {
                let today = history.spent_today(now);
                let run = history.runs.first_mut().filter(|run| run.id == *id && !run.is_done);
                let run = run.ok_or_else(|| Refusal::NoSuch(format!("running test {id}")))?;
                checks.iter().for_each(|check| run.add(check));
                let former = std::mem::replace(&mut run.spent, *spent);
                (run.reported, run.is_done) = (now, step.is_none());
                truncate(step.as_deref().unwrap_or_default(), TEXT_MAX).clone_into(&mut run.step);
                history.day = now.0 / DAY_MS;
                history.spent = Spent {
                    calls: today.calls.saturating_add(spent.calls.saturating_sub(former.calls)),
                    cost: Money(today.cost.0.saturating_add(spent.cost.0.saturating_sub(former.cost.0))),
                };
                Reply::Done
            }
        };
        self.trunks.tests.insert(name.to_owned(), history);
        Ok(reply)
    }
}

#[cfg(test)]
mod tests;
