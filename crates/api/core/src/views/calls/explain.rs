//! JSON types for routing explanations and call flow simulations.

use serde::{Deserialize, Serialize};
use tandem_state::Message;
use utoipa::ToSchema;

/// How Tandem would route and rate a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ExplainedView)]
pub struct ExplanationView {
    /// Steps. The checks and lookups that led to the decision, in order.
    pub steps: Vec<StepView>,
    /// Decision. Where the call would go.
    pub decision: DecisionView,
    /// Members. The parties that the call would ring or pass over, in order, until one of them can answer.
    #[serde(default)]
    pub members: Vec<ExplainedMemberView>,
}

/// A party that an explained call would ring or pass over.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExplainedMemberView {
    /// Number. An extension or a phone number. Example: `"102"`.
    pub number: String,
    /// Result. `rings`, `skipped`, or `available` for an idle agent whom the queue's strategy may choose.
    /// Example: `"skipped"`.
    pub result: String,
    /// Reason. Why it is skipped: `dnd`, `busy`, `blocked`, `unreachable`, `logged_out`, `caller`, `refused`,
    /// `leads_elsewhere`, or for an agent `wrap_up` or `paused`. Example: `"dnd"`.
    pub reason: Option<String>,
    /// Forwarded by. The extension whose forward leads to this party, or `null`. Example: `"101"`.
    pub forwarded_by: Option<String>,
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
    /// Message. `found` with its code and parameters.
    #[serde(default)]
    #[schema(required = true)]
    pub message: Message,
}

impl StepView {
    pub fn new(step: String, message: Message) -> StepView {
        StepView { step, found: message.text.clone(), message }
    }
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
    /// Outcome. `trunk`, `extension`, `flow`, `call` for a pickup, or `refused`. Example: `"trunk"`.
    pub outcome: String,
    /// Target. The trunk, extension or call flow that would get the call, or the ID of the call that would be picked
    /// up. Example: `"carrier-a"`.
    pub target: Option<String>,
    /// Cause. Why the call would be refused. `null` if it would not be. Example: `"no_credit"`.
    pub cause: Option<String>,
    /// SIP status. The response code that a refused caller would get. Example: `402`.
    pub sip: Option<u16>,
}
