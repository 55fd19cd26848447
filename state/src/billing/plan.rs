//! Plans: monthly fees, free minutes and paid features.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::address::check_line;
use super::rate_deck::{check_currency, check_currency_of_payers};
use super::terms::is_default;
use crate::billing::money::Money;
use crate::bounds::{PLANS_MAX, excerpt};
use crate::commerce::catalog::product::check_prices;
use crate::config::{Kind, Reference, ResaleItem, Resource, ValidationError, check_name};
use crate::ids::TenantId;
use crate::numbers::class::NumberClass;
use crate::tables::{NEWEST_APPLY_VERSION, State};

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
    /// Title. The name in the shop and on invoices. If omitted, it is `name`. Example: `"Office"`.
    #[n(7, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// Description. One line for the shop. Example: `"For teams of up to 20"`.
    #[n(8, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// Public. Customers can choose the plan themselves. It then replaces their other public plan.
    #[n(9, since = 3)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub public: bool,
    /// Price per extension. The monthly fee of each extension beyond `included_extensions`. Example: `"3.00"`.
    #[n(10, since = 3)]
    #[serde(default, skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub per_extension: Money,
    /// Included extensions. The extensions that the monthly fee covers. Example: `5`.
    #[n(11, since = 3)]
    #[serde(default, skip_serializing_if = "is_default")]
    pub included_extensions: u32,
    /// Reseller's monthly fee. The amount that a reseller pays for each customer with the plan. Example: `"6.00"`.
    #[n(12, since = 3)]
    #[serde(default, skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub reseller_monthly: Money,
    /// Reseller's price per extension. The amount that a reseller pays for each such extension of a customer. Example:
    /// `"2.00"`.
    #[n(13, since = 3)]
    #[serde(default, skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub reseller_per_extension: Money,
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
            title: String::new(),
            description: String::new(),
            public: false,
            per_extension: Money(0),
            included_extensions: 0,
            reseller_monthly: Money(0),
            reseller_per_extension: Money(0),
        }
    }
}

impl Plan {
    pub(crate) fn removal_blocker(&self, state: &State) -> Option<String> {
        let reseller = state.reseller_with_price(ResaleItem::Plan, &self.name)?;
        Some(format!("has a price at the reseller {}", state.tenant_name(reseller)))
    }

    /// The name for customers.
    pub fn label(&self) -> &str {
        if self.title.is_empty() { &self.name } else { &self.title }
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
        self.check_at(NEWEST_APPLY_VERSION)
    }

    fn check_at(&self, apply_version: u16) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_currency(&self.currency)?;
        if self.monthly < Money(0) {
            return Err(ValidationError::new("monthly", reason!(OutOfRange, "is below zero")));
        }
        check_line("title", &self.title)?;
        check_line("description", &self.description)?;
        check_prices(&[
            ("per_extension", self.per_extension),
            ("reseller_monthly", self.reseller_monthly),
            ("reseller_per_extension", self.reseller_per_extension),
        ])?;
        if self.free_minutes > FREE_MINUTES_MAX {
            return Err(ValidationError::new(
                "free_minutes",
                reason!(OutOfRange, "are more than {FREE_MINUTES_MAX}"),
            ));
        }
        let known = super::features::known_at(apply_version);
        match self.features.iter().find(|feature| !known.contains(&feature.as_str())) {
            Some(odd) => Err(ValidationError::new(
                "features",
                reason!(
                    UnknownStep,
                    "has {:?}, which is not a call flow step",
                    was = "has {:?}, which is no step of callflows",
                    excerpt(odd)
                ),
            )),
            None => Ok(()),
        }
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        state.check_features_in_force(&self.features)?;
        let own = Reference { kind: Kind::Plan, key: self.name.clone() };
        check_currency_of_payers(state, &own, &self.currency)
    }
}
