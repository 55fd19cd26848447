//! Line tests: expiring links with which a prospect measures a connection, and their results.

mod run;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use tandem_callflow::reason;
use tandem_encoding::Record;

use crate::IntegrationAction;
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{DAY_MS, DISPLAY_NAME_MAX, check_non_blank_len, invalid};
use crate::command::Command;
use crate::config::{Common, Kind};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use run::{Direction, Run, Sample};

subject_tables! {
    /// The replicated tables of line tests.
    pub struct LineTests {
        stored {
            /// The test links, with their results.
            72 by_id: OrdMap<String, Arc<LineTest>> =>
                Owner::Row(|link| Some(link.owner)),
                Bound::Rule("only staff add them, and a reseller has a quota"),
                Travel::Stays("it is the provider's");
        }
    }
}

impl Subject for LineTests {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

/// The most calls that a link can try.
pub const CALLS_MAX: u32 = 100;
/// The most links of the provider.
const PROVIDER_LINKS_MAX: usize = 1_000;
/// The most links of one reseller.
const RESELLER_LINKS_MAX: usize = 200;
/// Resellers can add no link once the cluster has this many.
const LINKS_MAX: usize = 5_000;
/// The most runs that one link can start.
pub const STARTS_MAX: u32 = 100;
/// The runs that a link keeps.
const RUNS_KEPT: usize = 10;
/// A link and its results stay at least this long after its expiry.
const KEPT_MS: u64 = 90 * DAY_MS;

/// A link and its results.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct LineTest {
    /// The provider or a reseller.
    #[n(1)]
    pub owner: TenantId,
    /// The prospect's name.
    #[n(2)]
    pub name: String,
    /// The SHA-256 of the link's secret.
    #[n(3)]
    pub hash: [u8; 32],
    #[n(4)]
    pub created: ClusterTime,
    /// The user or token that created the link.
    #[n(5)]
    pub created_by: String,
    #[n(6)]
    pub expires: ClusterTime,
    /// The most calls that a run tries.
    #[n(7)]
    pub calls: u32,
    /// The number of runs that were started.
    #[n(8)]
    pub starts: u32,
    /// Oldest first.
    #[n(9)]
    pub runs: Vec<Run>,
}

/// A command about the link with an ID.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum LineTestAction {
    #[n(1)]
    Create(#[n(1)] String, #[n(2)] LineTest),
    #[n(2)]
    Remove(#[n(1)] String),
    /// Adds a run without samples.
    #[n(3)]
    Start(#[n(1)] String, #[n(2)] Run),
    /// Adds a sample to a run.
    #[n(4)]
    Measure {
        #[n(1)]
        id: String,
        #[n(2)]
        run: String,
        #[n(3)]
        sample: Sample,
        /// The time without a session before this sample.
        #[n(4)]
        interrupted_ms: u64,
        /// The client stops after this sample.
        #[n(5)]
        is_last: bool,
    },
}

impl From<LineTestAction> for Command {
    fn from(action: LineTestAction) -> Command {
        IntegrationAction::LineTest(Box::new(action)).into()
    }
}

impl LineTest {
    /// The run with this ID.
    pub fn run(&self, id: &str) -> Option<&Run> {
        self.runs.iter().find(|run| run.id == id)
    }

    /// Adds a run. To make room it drops the oldest one: first a run without a result, and last a long probe.
    fn start(&mut self, run: Run) -> Result<(), Refusal> {
        if self.starts >= STARTS_MAX {
            return Err(Refusal::LimitReached { name: "runs of one link".to_owned(), limit: STARTS_MAX });
        }
        if !(1..=self.calls).contains(&run.calls_max) || run.steady_calls > run.calls_max {
            return Err(invalid(
                "calls",
                reason!(OutOfRange as out_of_range(least = 1, most = self.calls), "must be {least} to {most}"),
            ));
        }
        let worth = |run: &Run| (!run.steps.is_empty(), !run.periods.is_empty(), run.updated);
        let least = self.runs.iter().enumerate().min_by_key(|(_, run)| worth(run)).map(|(at, _)| at);
        if let Some(at) = least.filter(|_| self.runs.len() >= RUNS_KEPT) {
            self.runs.remove(at);
        }
        self.starts += 1;
        self.runs.push(run);
        Ok(())
    }
}

impl LineTests {
    pub(crate) fn line_test_action(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        action: &LineTestAction,
    ) -> Outcome {
        let now = step.now;
        match action {
            LineTestAction::Create(id, link) => {
                self.create_line_test(common, now, id, link)?;
                step.effects.push(Publication::Audit(format!("create line test {id}")));
            }
            LineTestAction::Remove(id) => {
                self.by_id.remove(id).ok_or_else(no_link)?;
                step.effects.push(Publication::Audit(format!("remove line test {id}")));
            }
            LineTestAction::Start(id, run) => {
                self.open_line_test(now, id)?.start(Run { started: now, updated: now, ..run.clone() })?;
            }
            LineTestAction::Measure { id, run, sample, interrupted_ms, is_last } => {
                let run = self.open_line_test(now, id)?.runs.iter_mut().find(|known| known.id == *run);
                let run = run.ok_or_else(|| Refusal::NoSuch("such run".to_owned()))?;
                run.add(Sample { at: now, ..*sample }, *interrupted_ms, *is_last)?;
            }
        }
        Ok(Reply::Done)
    }

    fn create_line_test(
        &mut self,
        common: &Common,
        now: ClusterTime,
        id: &str,
        link: &LineTest,
    ) -> Result<(), Refusal> {
        check_non_blank_len("name", &link.name, DISPLAY_NAME_MAX)?;
        if !(1..=CALLS_MAX).contains(&link.calls) {
            return Err(invalid(
                "calls",
                reason!(OutOfRange as out_of_range(least = 1, most = CALLS_MAX), "must be {least} to {CALLS_MAX}"),
            ));
        }
        if link.owner != TenantId::PROVIDER {
            common.known_tenant(link.owner)?;
        }
        self.remove_line_tests(&|old| old.expires.plus_ms(KEPT_MS) < now);
        self.check_line_test_quota(link.owner)?;
        let link = LineTest { created: now, ..link.clone() };
        match self.by_id.insert(id.to_owned(), Arc::new(link)) {
            Some(_) => Err(Refusal::Exists(format!("line test {id}"))),
            None => Ok(()),
        }
    }

    fn check_line_test_quota(&self, owner: TenantId) -> Result<(), Refusal> {
        let links = &self.by_id;
        let own = links.values().filter(|link| link.owner == owner).count();
        let (used, limit) = match owner == TenantId::PROVIDER {
            true => (own, PROVIDER_LINKS_MAX),
            false if links.len() >= LINKS_MAX => (links.len(), LINKS_MAX),
            false => (own, RESELLER_LINKS_MAX),
        };
        if used < limit {
            return Ok(());
        }
        Err(Refusal::LimitReached { name: "line tests".to_owned(), limit: u32::try_from(limit).unwrap_or(0) })
    }

    /// A link that has not expired.
    fn open_line_test(&mut self, now: ClusterTime, id: &str) -> Result<&mut LineTest, Refusal> {
        let link = self.by_id.get_mut(id).filter(|link| link.expires > now);
        link.map(Arc::make_mut).ok_or_else(no_link)
    }

    fn remove_line_tests(&mut self, is_obsolete: &dyn Fn(&LineTest) -> bool) {
        let links = &mut self.by_id;
        let ids: Vec<String> =
            links.iter().filter(|(_, link)| is_obsolete(link)).map(|(id, _)| id.clone()).collect();
        ids.iter().for_each(|id| drop(links.remove(id)));
    }
}

fn no_link() -> Refusal {
    Refusal::NoSuch("such line test".to_owned())
}
