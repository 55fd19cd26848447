//! Spend caps: the provider's limits on the total cost of all tenants' calls.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::rate_deck::check_currency;
use crate::billing::money::Money;
use crate::bounds::SPEND_CAPS_MAX;
use crate::config::{Resource, ValidationError};

/// A limit on the total cost of calls for all tenants that pay in one currency, regardless of their own limits. It uses
/// UTC days and months.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SpendCap {
    /// Currency. The ISO 4217 code of the tenants that the cap applies to. Example: `"GBP"`.
    #[n(1)]
    pub currency: String,
    /// Daily cap. The most that calls may cost in a UTC day, including reserved credit. If omitted, there is no daily
    /// cap. Example: `"2000.00"`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub daily: Option<Money>,
    /// Monthly cap. The most that calls may cost in a UTC month, including reserved credit. If omitted, there is no
    /// monthly cap. Example: `"30000.00"`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub monthly: Option<Money>,
}

impl Resource for SpendCap {
    const NOUN: &'static str = "spend cap";
    const KEY: &'static str = "currency";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = SPEND_CAPS_MAX;

    fn key(&self) -> &str {
        &self.currency
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_currency(&self.currency)?;
        for (field, limit) in [("daily", self.daily), ("monthly", self.monthly)] {
            if limit.is_some_and(|limit| limit < Money(0)) {
                return Err(ValidationError::new(field, reason!(OutOfRange as negative, "is below zero")));
            }
        }
        Ok(())
    }
}
