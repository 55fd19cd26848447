//! JSON types for a customer's standing: staff's hold, dunning and probation.

use serde::{Deserialize, Serialize};
use tandem_state::commerce::{DunningAction, Standing, recipients};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::non_empty;

/// A tenant's standing as a customer, and its causes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StandingView {
    /// Standing. The most severe of the hold, the dunning and a restriction of the tenant's reseller.
    pub standing: Standing,
    /// Hold. The restriction, suspension or termination by staff, which a payment does not lift.
    pub hold: Option<HoldView>,
    /// Frozen. The tenant's users and tokens can only read and pay, because of a freeze or a termination.
    #[serde(default)]
    pub frozen: bool,
    /// Freeze. The freeze by staff.
    pub freeze: Option<FreezeView>,
    /// Dunning step. The most severe step taken for overdue invoices. Their payment undoes it.
    pub dunning: Option<DunningAction>,
    /// Dunning postponed until. No dunning step applies before this time.
    #[schema(format = DateTime)]
    pub dunning_postponed_until: Option<String>,
    /// Probation. The limits of a new account.
    pub probation: Option<ProbationView>,
    /// Unvetted. The probation has run out without a payment. E-mail goes only to confirmed users until the tenant
    /// pays, or staff lift the probation.
    #[serde(default)]
    pub unvetted: bool,
    /// Signed up. When the tenant signed up by itself. Null if staff created it.
    #[schema(format = DateTime)]
    pub signed_up: Option<String>,
}

/// A restriction, suspension or termination by staff.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HoldView {
    /// Standing. The standing that staff have set. Example: `"suspended"`.
    pub standing: Standing,
    /// Reason. The text that staff gave. The tenant's admins can read it. Example: `"Contract ended"`.
    pub reason: Option<String>,
    /// Since. When the hold began.
    #[schema(format = DateTime)]
    pub since: String,
    /// Set by the provider. The tenant's reseller cannot lift the hold.
    pub by_operator: bool,
}

/// A freeze by staff. It has no effect on calls.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FreezeView {
    /// Reason. The text that staff gave. The tenant's admins can read it. Example: `"Abuse report"`.
    pub reason: Option<String>,
    /// Since. When the freeze began.
    #[schema(format = DateTime)]
    pub since: String,
    /// Set by the provider. The tenant's reseller cannot lift the freeze.
    pub by_operator: bool,
}

/// The limits of a new account. It can call only fixed and mobile numbers of its own country.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProbationView {
    /// Until. When the probation ends. Null if only staff can lift it.
    #[schema(format = DateTime)]
    pub until: Option<String>,
    /// Daily spend cap. The most that calls may cost per day. Example: `"5.00"`.
    pub daily_spend: String,
    /// Currency. The ISO 4217 code of the cap. Example: `"GBP"`.
    pub currency: String,
    /// Numbers. The most DIDs that the tenant can have. Example: `2`.
    pub numbers: u32,
}

/// The reason for a change of standing. The body can be omitted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StandingBody {
    /// Reason. Free text, which the tenant's admins can read. Example: `"Contract ended"`.
    pub reason: String,
}

/// A postponement of dunning.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PostponementBody {
    /// Until. A date or an RFC 3339 time. Null ends the postponement. Example: `"2027-01-15"`.
    pub until: Option<String>,
}

impl StandingView {
    pub fn of(state: &State, tenant: TenantId) -> StandingView {
        let customer = state.commerce.customer(tenant);
        let currency = state.tenant(tenant).map_or("", |config| config.currency.as_str());
        StandingView {
            standing: state.commerce.standing(&state.common, tenant),
            hold: customer.hold.as_ref().map(|hold| HoldView {
                standing: hold.standing,
                reason: non_empty(&hold.reason),
                since: rfc3339(hold.since),
                by_operator: hold.by_operator,
            }),
            frozen: customer.is_frozen(),
            freeze: customer.freeze.as_ref().map(|freeze| FreezeView {
                reason: non_empty(&freeze.reason),
                since: rfc3339(freeze.since),
                by_operator: freeze.by_operator,
            }),
            dunning: customer.dunning.action,
            dunning_postponed_until: customer
                .postponed_until
                .filter(|until| state.time < *until)
                .map(rfc3339),
            probation: customer.probation.map(|probation| ProbationView {
                until: probation.until.map(rfc3339),
                daily_spend: probation.daily_spend.in_currency(currency),
                currency: currency.to_owned(),
                numbers: probation.numbers,
            }),
            unvetted: customer.probation.is_none() && recipients::needs_confirmation(state, tenant),
            signed_up: customer.signed_up.map(rfc3339),
        }
    }
}
