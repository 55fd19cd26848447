//! JSON types for routing explanations and call flow simulations.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// How Tandem would route and rate a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ExplainedView)]
pub struct ExplanationView {
    /// Steps. The checks and lookups that led to the decision, in order.
    pub steps: Vec<StepView>,
    /// Decision. Where the call would go.
    pub decision: DecisionView,
}

/// One step of a routing explanation or a call flow simulation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StepView {
    /// Step. The name of a routing step, such as `caller`, `number`, `class`, `price`, `credit` or `carrier`. In a
    /// simulation, the name of the call flow's step. Example: `"class"`.
    pub step: String,
    /// Result. A description of what the step found or did, for people to read.
    /// Example: `"domestic: allowed"`.
    pub found: String,
}

/// The result of a call flow simulation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = RehearsalView)]
pub struct SimulationView {
    /// Steps. The result of each step that the caller reaches, in order.
    pub steps: Vec<StepView>,
}

/// The routing decision for a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DecisionView {
    /// Outcome. `trunk`, `extension`, `flow` or `refused`. Example: `"trunk"`.
    pub outcome: String,
    /// Target. The trunk, extension or call flow that would get the call. Example: `"carrier-a"`.
    pub target: Option<String>,
    /// Cause. Why the call would be refused. `null` if it would not be. Example: `"no_credit"`.
    pub cause: Option<String>,
    /// SIP status. The response code that a refused caller would get. Example: `402`.
    pub sip: Option<u16>,
}
