//! The effect of a change on recent calls, and the destinations that are sold below cost.

use serde::{Deserialize, Serialize};
use tandem_state::Message;
use tandem_state::config::Rate;
use utoipa::ToSchema;

/// The effect of a change. Tandem routes and rates the calls of the last four weeks with and without the change, as if
/// they came again in the four weeks after it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImpactView {
    /// Calls tried. The number of calls that were replayed. Example: `18250`.
    pub calls_tried: u64,
    /// Refused. The calls that connect now, and would be refused. Example: `412`.
    pub refused: u64,
    /// Rerouted. The calls that would take another trunk, or end at another destination. Example: `95`.
    pub rerouted: u64,
    /// Admitted. The calls that are refused now, and would connect. Example: `0`.
    pub admitted: u64,
    /// Repriced. The calls that would take the same route at another price or cost. Example: `1200`.
    pub repriced: u64,
    /// Revenue change. The change in what the seller charges for these calls, without fees. Omitted for a tenant.
    /// Example: `"-52.40"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revenue_change: Option<String>,
    /// Margin change. The change in revenue, less that in the seller's cost. Omitted for a tenant. Example: `"-31.00"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub margin_change: Option<String>,
    /// Currency. That of the two sums. Omitted for a tenant, and if no call is affected. Example: `"GBP"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// Tenants. Each tenant that has an affected call, by the number of refused calls.
    pub tenants: Vec<TenantImpactView>,
    /// Calls. Up to 100 affected calls for each effect.
    pub calls: Vec<AffectedCallView>,
    /// Below cost. Up to 100 destinations that the change puts below cost, also those that nobody has called. Only
    /// operators get it. Omitted if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub below_cost: Vec<BelowCostView>,
    /// Notes. The limits of this result. Example: `["only the latest 100000 CDRs were read"]`.
    pub notes: Vec<String>,
    /// Note messages. `notes`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub note_messages: Vec<Message>,
}

/// The effect of a change on one tenant's calls.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TenantImpactView {
    /// Tenant. The tenant's name. Example: `"acme"`.
    pub tenant: String,
    /// Refused. The calls that connect now, and would be refused. Example: `40`.
    pub refused: u64,
    /// Rerouted. The calls that would take another trunk, or end at another destination. Example: `3`.
    pub rerouted: u64,
    /// Admitted. The calls that are refused now, and would connect. Example: `0`.
    pub admitted: u64,
    /// Repriced. The calls that would take the same route at another price or cost. Example: `120`.
    pub repriced: u64,
    /// Revenue change. In the tenant's currency. Omitted for a tenant. Example: `"-5.20"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revenue_change: Option<String>,
    /// Margin change. In the tenant's currency. Omitted for a tenant. Example: `"-3.10"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub margin_change: Option<String>,
    /// Currency. The tenant's currency. Example: `"GBP"`.
    pub currency: String,
}

/// How a change affects a call.
///
/// - `refused`: the call connects now, and would be refused.
/// - `rerouted`: it would take another trunk, or end at another destination.
/// - `admitted`: it is refused now, and would connect.
/// - `repriced`: only its price or cost would change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CallEffect {
    Refused,
    Rerouted,
    Admitted,
    Repriced,
}

/// A past call that a change affects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AffectedCallView {
    /// Tenant. The tenant's name. Example: `"acme"`.
    pub tenant: String,
    /// Interaction. The call's ID in the call history. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub interaction: String,
    /// Start. When the call was made.
    #[schema(format = DateTime)]
    pub start: String,
    /// Direction. `inbound`, `outbound` or `internal`. Example: `"outbound"`.
    pub direction: String,
    /// From. The caller's number. Example: `"101"`.
    pub from: String,
    /// To. The dialled number. Example: `"02079460123"`.
    pub to: String,
    /// Effect. How the change affects the call.
    pub effect: CallEffect,
    /// Before. The call's route without the change. If a forward to the PSTN is affected, it is the forward's.
    pub before: CallFateView,
    /// After. The same with the change.
    pub after: CallFateView,
}

/// The route of a replayed call.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CallFateView {
    /// Cause. Set if the call is refused. Example: `"below_cost"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// Trunk. The first trunk of an outbound call. Only operators see it. Example: `"carrier-a"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trunk: Option<String>,
    /// Numbers. The parties that the call goes to, also those whose phones are offline. Example: `["101", "102"]`.
    pub numbers: Vec<String>,
    /// Steps. Where the call flows send the call, such as to a queue or a mailbox.
    pub steps: Vec<Message>,
}

/// A destination that a rate deck sells for less than every trunk costs, in a call of 1, 3 or 60 minutes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BelowCostView {
    /// Rate deck. The customers' deck. Example: `"retail"`.
    pub deck: String,
    /// Prefix. The destination. Longer prefixes may have other rates. Example: `"+447"`.
    pub prefix: String,
    /// Price. The rate that the customers pay.
    pub price: Rate,
    /// Currency. That of `price`. Example: `"GBP"`.
    pub currency: String,
    /// Trunk. The cheapest trunk. Example: `"carrier-a"`.
    pub trunk: String,
    /// Cost. That trunk's rate.
    pub cost: Rate,
    /// Cost currency. That of `cost`. Example: `"EUR"`.
    pub cost_currency: String,
    /// Customers. The number of direct customers that have the deck. Example: `9`.
    pub tenant_count: usize,
    /// Tenants. The names of the first ten. Example: `["acme"]`.
    pub tenants: Vec<String>,
    /// Refused. Calls are refused. Otherwise the deck has `below_cost`, and they connect at a loss.
    pub refused: bool,
}
