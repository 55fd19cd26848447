//! Why a call goes where it goes.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What would become of a call, and what that was decided by.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExplainedView {
    /// What was looked at, in its order.
    pub steps: Vec<StepView>,
    /// Where it goes.
    pub decision: DecisionView,
}

/// One thing that was looked at.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StepView {
    /// `caller`, `number`, `class`, `price`, `credit`, `carrier`, ...
    pub step: String,
    /// What was found.
    pub found: String,
}

/// What a caller would go through in a callflow.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RehearsalView {
    /// By the name of the step, what happens in it, in this order.
    pub steps: Vec<StepView>,
}

/// Where a call goes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DecisionView {
    /// `trunk`, `extension`, `flow` or `refused`.
    pub outcome: String,
    /// Which trunk, extension or flow.
    pub target: Option<String>,
    /// Why it is refused.
    pub cause: Option<String>,
    /// What the caller is answered then.
    pub sip: Option<u16>,
}
