//! Plans: what tenants pay each month beside their calls.

use serde::{Deserialize, Serialize};
use tandem_callflow::Step;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::rate_deck::{check_currency, check_currency_of_payers};
use crate::billing::money::Money;
use crate::bounds::{PLANS_MAX, shown};
use crate::config::{Kind, Reference, Resource, Unfit, check_name};
use crate::ids::TenantId;
use crate::numbers::class::NumberClass;
use crate::tables::State;

/// A monthly price, and the free minutes that come with it.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Plan {
    /// Such as `basic`.
    #[n(1)]
    pub name: String,
    /// ISO 4217: that of the tenants who have it.
    #[n(2)]
    pub currency: String,
    /// For a whole month, such as `"10.00"`. Who begins or ends in the middle of one pays his part of it.
    #[n(3)]
    #[schema(value_type = String)]
    pub monthly: Money,
    /// Talk in a month that costs nothing, with no fee for the connection.
    #[n(4)]
    pub free_minutes: u32,
    /// To which numbers; `domestic` when left out.
    #[n(5)]
    pub free_classes: Vec<NumberClass>,
    /// Kinds of callflow steps that come with it, such as `voicemail`. What stands in any plan can be used only by tenants who have one
    /// with it: in callflows, and by codes, forwards and numbers that lead to such a step.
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

/// Minutes of a month in which a thousand people talk all the time.
const FREE_MINUTES_MAX: u32 = 50_000_000;

impl Resource for Plan {
    const NOUN: &'static str = "plan";
    const KEY: &'static str = "name";
    const IS_OF_PROVIDER: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = PLANS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_granted(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("name", &self.name)?;
        check_currency(&self.currency)?;
        if self.monthly < Money(0) {
            return Err(Unfit::new("monthly", "is below zero"));
        }
        if self.free_minutes > FREE_MINUTES_MAX {
            return Err(Unfit::new("free_minutes", format!("are more than {FREE_MINUTES_MAX}")));
        }
        match self.features.iter().find(|feature| !Step::KINDS.contains(&feature.as_str())) {
            Some(odd) => {
                Err(Unfit::new("features", format!("has {:?}, which is no step of callflows", shown(odd))))
            }
            None => Ok(()),
        }
    }

    fn goes_with(&self, state: &State, _: TenantId) -> Result<(), Unfit> {
        let own = Reference { kind: Kind::Plan, key: self.name.clone() };
        check_currency_of_payers(state, &own, &self.currency)
    }
}
