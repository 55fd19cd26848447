//! `tandem trunks test`. One node conducts a run: it has the nodes place calls through the trunk to a DID of this
//! cluster, orders both ends about, and grades what the nodes have seen (decision 0192).
//!
//! | File | Contents |
//! |---|---|
//! | `probe` | Each node's part: it places calls, takes those that come back, and notes what it sees |
//! | `line` | The conductor's view of the calls on all nodes |
//! | `setup_checks`, `call_checks` | The checks of calls that only ring, and of answered ones |
//! | `advice` | The remedies that follow from a carrier's messages |

mod advice;
mod call_checks;
mod line;
pub(crate) mod probe;
mod setup_checks;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::command::IntegrationAction;
use tandem_state::config::Trunk;
use tandem_state::trunks::test_runs::{CheckResult, MOVE, TestAction, TestCheck, TestRun};
use tandem_state::{Command, TenantId};

use self::line::{Line, Pair};
use crate::calls::Calls;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The polls between two looks at the schedules.
const SCHEDULE_POLLS: u32 = 20;
/// The scheduled tests that run at a time in the cluster.
const SCHEDULED_MAX: usize = 4;
/// All checks, in their order.
const CHECKS: [&str; 13] = [
    "connect",
    "cancel",
    "caller_id",
    "privacy",
    "forwarding",
    "rate",
    "post_dial_delay",
    "audio",
    "dtmf",
    "hold",
    "session_timer",
    "bye",
    MOVE,
];

fn command(trunk: &str, action: TestAction) -> Command {
    IntegrationAction::TrunkTest(trunk.to_owned(), Box::new(action)).into()
}

/// The service that conducts this node's runs. At the leader, it also begins the scheduled ones.
pub(crate) async fn serve(calls: Arc<Calls>) {
    let (node, mut begun) = (&calls.node, BTreeSet::new());
    for poll in (0..SCHEDULE_POLLS).cycle() {
        tokio::time::sleep(POLL_INTERVAL).await;
        let (view, now) = (node.cluster.view(), node.cluster.now());
        let newest =
            view.trunks.tests().iter().filter_map(|(trunk, history)| Some((trunk, history.runs.first()?)));
        let running: Vec<(&String, &TestRun)> =
            newest.filter(|(_, run)| run.is_running(&view.nodes, now)).collect();
        begun.retain(|(name, id)| running.iter().any(|(trunk, run)| (*trunk, run.id) == (name, *id)));
        for (name, run) in running.iter().filter(|(_, run)| run.node == node.id && run.step.is_empty()) {
            let trunk = view.find::<Trunk>(TenantId::PROVIDER, name);
            if let Some(trunk) = trunk.filter(|_| begun.insert(((*name).clone(), run.id))) {
                tokio::spawn(Box::pin(conduct(Line::new(Arc::clone(&calls), trunk.clone(), run))));
            }
        }
        if poll > 0 {
            continue;
        }
        let failed = view.trunks.with_failed_move().map(|trunk| format!("{trunk} loses calls at a takeover"));
        node.cluster.warn(
            "trunk tests",
            failed,
            "follow the remedy of the check `move`, and run `tandem trunks test` again",
        );
        let may_begin = running.len() < SCHEDULED_MAX
            && node.cluster.is_leader()
            && node.cluster.reach() == tandem_cluster::Reach::Everything;
        let mut trunks = view.all_of::<Trunk>(TenantId::PROVIDER).filter(|_| may_begin);
        let due = trunks.find_map(|trunk| {
            Some(command(&trunk.name, TestAction::Begin(view.due_trunk_test(trunk, now)?)))
        });
        if let Some(begin) = due {
            node.propose(begin).await;
        }
    }
}

/// A check's result, without its name.
enum Grade {
    Pass(String),
    Fail { detail: String, remedy: String, calls: Vec<Pair> },
    Skipped(&'static str),
}

impl Grade {
    fn fail(detail: impl Into<String>, remedy: impl Into<String>, pair: &Pair) -> Grade {
        Grade::Fail { detail: detail.into(), remedy: remedy.into(), calls: vec![pair.clone()] }
    }
}

/// A run in progress.
struct Run {
    line: Line,
    /// The checks that have been reported.
    graded: usize,
}

impl Run {
    /// Reports the next check of [`CHECKS`].
    async fn grade(&mut self, grade: Grade) {
        let name = CHECKS.get(self.graded).copied().unwrap_or_default().to_owned();
        let (result, detail, remedy, ladder) = match grade {
            Grade::Pass(detail) => (CheckResult::Pass, detail, String::new(), Vec::new()),
            Grade::Skipped(why) => (CheckResult::Skipped, why.to_owned(), String::new(), Vec::new()),
            Grade::Fail { detail, remedy, calls } => {
                (CheckResult::Fail, detail, remedy, self.line.ladder(&calls))
            }
        };
        self.graded += 1;
        self.report(vec![TestCheck { name, result, detail, remedy, ladder }]).await;
    }

    async fn report(&mut self, checks: Vec<TestCheck>) {
        let step = CHECKS.get(self.graded).map(|step| (*step).to_owned());
        let report = TestAction::Report { run: self.line.run, checks, spent: self.line.spent(), step };
        let outcome = self.line.calls.node.propose(command(&self.line.trunk.name, report)).await;
        self.line.is_dropped |= !matches!(outcome, Some(Ok(_)));
    }
}

async fn conduct(line: Line) {
    let mut run = Run { line, graded: 0 };
    run.report(Vec::new()).await;
    let why = match setup_checks::run(&mut run).await {
        Ok(nodes) => call_checks::run(&mut run, &nodes).await,
        Err(why) => why,
    };
    while run.graded < CHECKS.len() && !run.line.is_dropped {
        run.grade(Grade::Skipped(why)).await;
    }
    run.line.close().await;
    let view = run.line.calls.node.cluster.view();
    let own = view.trunks.tests().get(&run.line.trunk.name).and_then(|history| history.runs.first());
    let result = if run.line.is_dropped || own.is_some_and(|own| own.failures().next().is_some()) {
        "fail"
    } else {
        "pass"
    };
    tracing::info!(trunk = run.line.trunk.name, result, "a trunk test has ended");
    metrics::counter!("tandem_trunk_tests_total", "trunk" => run.line.trunk.name, "result" => result)
        .increment(1);
}
