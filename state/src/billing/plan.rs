//! Plans: monthly fees, free minutes and paid features.

use serde::{Deserialize, Serialize};
use tandem_callflow::Step;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::rate_deck::{check_currency, check_currency_of_payers};
use crate::billing::money::Money;
use crate::bounds::{PLANS_MAX, excerpt};
use crate::config::{Kind, Reference, Resource, ValidationError, check_name};
use crate::ids::TenantId;
use crate::numbers::class::NumberClass;
use crate::tables::State;

/// A subscription with a monthly fee, which can include free minutes and paid features.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Plan {
    /// Name. The name by which accounts refer to the plan. Example: `"basic"`.
    #[n(1)]
    pub name: String,
    /// Currency. An ISO 4217 code. It must be the currency of every tenant on the plan. Example: `"GBP"`.
    #[n(2)]
    pub currency: String,
    /// Monthly fee. The price of a whole month. A part of a month is charged pro rata. Example: `"10.00"`.
    #[n(3)]
    #[schema(value_type = String)]
    pub monthly: Money,
    /// Free minutes. Minutes of talk time per month that cost nothing and have no connection fee, up to 50,000,000.
    /// Example: `100`.
    #[n(4)]
    pub free_minutes: u32,
    /// Free number classes. The classes of destination that the free minutes apply to.
    #[n(5)]
    pub free_classes: Vec<NumberClass>,
    /// Paid features. The kinds of call-flow step that the plan includes. Once any plan lists a step, only tenants with
    /// such a plan can use it, whether in a call flow or through a feature code, forward or number that leads to it.
    /// Example: `["voicemail", "follow"]`.
    #[n(6)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
}

impl Default for Plan {
    fn default() -> Plan {
        Plan {
            name: String::new(),
            currency: String::new(),
            monthly: Money::default(),
            free_minutes: 0,
            free_classes: vec![NumberClass::Domestic],
            features: Vec::new(),
        }
    }
}

/// Enough for a thousand calls that last the whole month.
const FREE_MINUTES_MAX: u32 = 50_000_000;

impl Resource for Plan {
    const NOUN: &'static str = "plan";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = PLANS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_currency(&self.currency)?;
        if self.monthly < Money(0) {
            return Err(ValidationError::new("monthly", "is below zero"));
        }
        if self.free_minutes > FREE_MINUTES_MAX {
            return Err(ValidationError::new("free_minutes", format!("are more than {FREE_MINUTES_MAX}")));
        }
        match self.features.iter().find(|feature| !Step::KINDS.contains(&feature.as_str())) {
            Some(odd) => Err(ValidationError::new(
                "features",
                format!("has {:?}, which is no step of callflows", excerpt(odd)),
            )),
            None => Ok(()),
        }
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        let own = Reference { kind: Kind::Plan, key: self.name.clone() };
        check_currency_of_payers(state, &own, &self.currency)
    }
}
