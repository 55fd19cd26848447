//! Runs a year on the shell and on the model, and compares them after each step.

use std::fmt::{self, Write};

use tandem_state::tables::NEWEST_APPLY_VERSION;

use super::coverage::Coverage;
use super::facts::Fact;
use super::generate::round_trip;
use super::model::{Checked, Model, Violation};
use super::scenario::{CLOSING_LAG_MS, Scenario, Step, Verb};
use super::shell::{Mutant, Shell};

/// A year in which Tandem and the model differ. It ends with the step that shows the difference.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    pub violation: Violation,
    pub scenario: Scenario,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "# {}\n{}", self.violation, self.scenario)
    }
}

/// Runs a year. After its last step, the running months end and are invoiced.
pub fn simulate(scenario: &Scenario, mutant: Mutant) -> Result<Coverage, Failure> {
    let mut run = Run::new(scenario, mutant);
    run.year(scenario).map(|()| run.coverage)
}

/// Runs the scenario of a seed in which each charge is corrected in full, and finds an account that is not zero then.
pub fn simulate_round_trip(seed: u64, mutant: Mutant) -> Result<(), Failure> {
    let (scenario, rounding) = round_trip(seed);
    let mut run = Run::new(&scenario, mutant);
    run.year(&scenario)?;
    none("zero", run.shell.uncorrected(rounding)).map_err(|violation| Failure { violation, scenario })
}

/// The steps of a year with their refusals, facts, documents and balances.
pub fn trace(scenario: &Scenario) -> String {
    let mut run = Run { trace: Some(String::new()), ..Run::new(scenario, Mutant::None) };
    let _ = run.year(scenario);
    run.trace.unwrap_or_default()
}

struct Run {
    shell: Shell,
    model: Model,
    /// Only the rules without a model judge the year.
    ignores_model: bool,
    coverage: Coverage,
    trace: Option<String>,
}

fn none(check: &'static str, found: Option<String>) -> Checked {
    found.map_or(Ok(()), |text| Err(Violation { check, text }))
}

impl Run {
    fn new(scenario: &Scenario, mutant: Mutant) -> Run {
        let model = Model::new(scenario.starts_at_version_4);
        let ignores_model = mutant == Mutant::StaysAtVersion5;
        let version = match model.is_version_4 {
            _ if ignores_model => 5,
            true => 4,
            false => NEWEST_APPLY_VERSION,
        };
        let shell = Shell::new(version, &model.settings, mutant);
        Run { shell, model, ignores_model, coverage: Coverage::default(), trace: None }
    }

    fn year(&mut self, scenario: &Scenario) -> Result<(), Failure> {
        let failure = |steps: usize, violation| {
            let steps = scenario.steps.iter().take(steps).cloned().collect();
            Failure { violation, scenario: Scenario { steps, ..*scenario } }
        };
        for (done, step) in scenario.steps.iter().enumerate() {
            self.step(step).map_err(|violation| failure(done + 1, violation))?;
        }
        self.finish().map_err(|violation| failure(usize::MAX, violation))?;
        self.coverage.note_commands(&self.shell.commands);
        Ok(())
    }

    fn finish(&mut self) -> Checked {
        while let Some(end) = self.shell.next_hang_up() {
            self.wait_until(end)?;
        }
        let end = self.model.month_ends().max().unwrap_or(0);
        self.step(&Step::at(end + CLOSING_LAG_MS))?;
        self.step(&Step::new(Verb::Bill, "", "", 0))?;
        none("gain", self.shell.gain())?;
        none("bank", self.shell.unreconciled_bank())?;
        none("statement", self.shell.unreconciled_statement())?;
        none("closed", self.shell.changed_report())?;
        none("journal", self.shell.inconsistent_journal())?;
        none("issuers", self.shell.unbalanced_issuer())?;
        none("invariants", self.shell.broken_invariant())
    }

    fn log(&mut self, line: fmt::Arguments<'_>) {
        if let Some(trace) = &mut self.trace {
            let _ = writeln!(trace, "{line}");
        }
    }

    fn step(&mut self, step: &Step) -> Checked {
        self.log(format_args!("{step}"));
        if step.verb == Verb::At {
            return self.wait_until(step.time().unwrap_or(0));
        }
        let settings = self.model.settings.after(step);
        match self.shell.act(step, settings.as_ref().unwrap_or(&self.model.settings)) {
            Ok(()) => {
                self.coverage.note_step(step, &self.model);
                self.model.follow(step, settings);
            }
            Err(why) => self.log(format_args!("    refused: {why}")),
        }
        self.compare(&step.subject)?;
        if matches!(step.verb, Verb::Join | Verb::SignUp) {
            self.open_periods()?;
            self.compare("")?;
        }
        if step.verb == Verb::Zone && self.model.is_version_4 {
            self.step(&Step::new(Verb::Upgrade, "", "", 0))?;
        }
        Ok(())
    }

    /// Ends the calls and closes the months that are due on the way.
    fn wait_until(&mut self, time: u64) -> Checked {
        loop {
            let (hang_up, closing) = (self.shell.next_hang_up(), self.model.next_closing());
            let Some(next) = hang_up.into_iter().chain(closing).min().filter(|next| *next <= time) else {
                break;
            };
            self.set_time(next);
            if hang_up == Some(next) {
                self.shell.hang_up();
            } else {
                self.open_periods()?;
            }
            self.compare("")?;
        }
        self.set_time(time);
        if self.model.month_ends().all(|end| end > self.model.now) {
            self.shell.open_periods();
        }
        self.shell.review();
        self.compare("")
    }

    fn open_periods(&mut self) -> Checked {
        self.shell.open_periods();
        self.model
            .close_months(&self.shell.accounts())
            .or_else(|wrong| if self.ignores_model { Ok(()) } else { Err(wrong) })
    }

    fn set_time(&mut self, time: u64) {
        self.model.now = self.model.now.max(time);
        self.shell.set_time(self.model.now);
    }

    /// To save time, only the invoices of the actor and its reseller are listed, except after a month's run or a change
    /// that concerns all tenants.
    fn compare(&mut self, actor: &str) -> Checked {
        none("refused", self.shell.take_error())?;
        let (facts, accounts) = (self.shell.take_facts(), self.shell.accounts());
        facts.iter().for_each(|fact| self.log(format_args!("    {fact:?}")));
        none("dunned", self.shell.dunned_without_debt())?;
        if self.ignores_model {
            return Ok(());
        }
        let concerns_all = |fact: &Fact| {
            matches!(
                fact,
                Fact::Billed(_) | Fact::Deleted { .. } | Fact::OrderUndone { .. } | Fact::SmsFailed { .. }
            )
        };
        let tenants = match facts.iter().any(concerns_all) {
            true => self.model.tenants(),
            false => {
                [actor].into_iter().chain(self.model.settings.reseller_of(actor)).map(str::to_owned).collect()
            }
        };
        self.model.observe(facts, &accounts)?;
        self.model.check_balances(&accounts, actor)?;
        for tenant in tenants.iter().filter(|tenant| !tenant.is_empty()) {
            let listed = self.shell.list(tenant);
            if self.trace.is_some() {
                let balance = accounts.iter().find(|one| one.tenant == *tenant).map(|one| one.balance);
                let rows: Vec<_> =
                    listed.iter().map(|one| (&one.number, one.total, one.open, one.written_off)).collect();
                self.log(format_args!(
                    "    {tenant}: balance {balance:?}; total, unpaid, written off {rows:?}"
                ));
            }
            self.model.check_list(tenant, listed)?;
        }
        none("doctor", self.shell.audit())
    }
}
