//! The runs of a trunk's test.

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::trunks::test_runs::{LadderMessage, TestCheck, TestRun};
use tandem_state::{ClusterTime, State};
use utoipa::ToSchema;

pub use tandem_state::trunks::test_runs::CheckResult;

use super::SipMessageView;
use crate::switch::TracedMessage;
use crate::time::rfc3339;

/// A request to test a trunk.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTrunkTestView {
    /// DID. The DID of this cluster that the test calls, and presents as its caller ID. Example: `"+442079460199"`.
    pub did: String,
    /// Dialled number. The number to dial, if another one leads to the DID. Example: `"+448081570199"`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub via: String,
    /// Quick. Skips the checks that take over 20 s.
    #[serde(default)]
    pub quick: bool,
}

/// The state of a trunk test. It is `interrupted` if its node was lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TrunkTestState {
    Running,
    Passed,
    Failed,
    Interrupted,
}

/// One run of a trunk's test.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrunkTestView {
    /// ID. Counts the trunk's tests. Example: `7`.
    pub id: u64,
    /// Trunk. The trunk's name. Example: `"carrier-a"`.
    pub trunk: String,
    /// DID. The DID that the test calls. Example: `"+442079460199"`.
    pub did: String,
    /// Dialled number. The number that leads to the DID, or null. Example: `"+448081570199"`.
    pub via: Option<String>,
    /// Scheduled. The trunk's `test` has started this run.
    pub scheduled: bool,
    /// State. Whether the test runs, or how it has ended.
    pub state: TrunkTestState,
    /// Start. When the test began.
    #[schema(format = DateTime)]
    pub started: String,
    /// Current check. The check that is under way, or null. Example: `"audio"`.
    pub step: Option<String>,
    /// Checks. The results so far, in order.
    pub checks: Vec<TrunkCheckView>,
    /// Calls. The calls that the test has placed. Example: `11`.
    pub calls: u32,
    /// Cost. Their cost at the carrier, by the trunk's rate decks and in their currency. Example: `"0.04"`.
    #[schema(value_type = String)]
    pub cost: Money,
    /// Paused. In the newest test: the trunk's `test` has reached a daily limit, and repeats only tomorrow (UTC).
    pub paused: bool,
}

/// One check of a trunk test.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrunkCheckView {
    /// Name. `connect`, `cancel`, `caller_id`, `privacy`, `forwarding`, `rate`, `post_dial_delay`, `audio`, `dtmf`,
    /// `hold`, `session_timer`, `bye` or `move`. Example: `"move"`.
    pub name: String,
    /// Result. The check's grade.
    pub result: CheckResult,
    /// Detail. The test's observation. Example: `"The callee sees +442079460199."`.
    pub detail: String,
    /// Remedy. The setting that fixes a failure. Empty for any other result. Example: `"Set user_phone."`.
    pub remedy: String,
    /// SIP ladder. The messages of a failed check's calls. Only a trunk's newest test keeps them.
    pub ladder: Vec<SipMessageView>,
}

impl TrunkTestView {
    pub fn of(state: &State, trunk: &str, run: &TestRun, now: ClusterTime) -> TrunkTestView {
        let is_running = run.is_running(&state.nodes, now);
        let message = |LadderMessage { at, node, is_sent, flow, text }| {
            SipMessageView::of(state, &TracedMessage { at, node, is_sent, flow, text })
        };
        let check = |TestCheck { name, result, detail, remedy, ladder }| TrunkCheckView {
            name,
            result,
            detail,
            remedy,
            ladder: ladder.into_iter().map(message).collect(),
        };
        TrunkTestView {
            id: run.id,
            trunk: trunk.to_owned(),
            did: run.order.did.clone(),
            via: Some(run.order.via.clone()).filter(|via| !via.is_empty()),
            scheduled: run.order.is_scheduled,
            state: match run.failures().next() {
                _ if is_running => TrunkTestState::Running,
                _ if !run.is_done => TrunkTestState::Interrupted,
                Some(_) => TrunkTestState::Failed,
                None => TrunkTestState::Passed,
            },
            started: rfc3339(run.started),
            step: Some(run.step.clone()).filter(|step| is_running && !step.is_empty()),
            checks: run.checks.iter().cloned().map(check).collect(),
            calls: run.spent.calls,
            cost: run.spent.cost,
            paused: false,
        }
    }
}
