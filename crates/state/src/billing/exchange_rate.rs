//! Exchange rates, with which reports compare revenue and cost in different currencies.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::money::Money;
use super::rate_deck::check_currency;
use crate::bounds::EXCHANGE_RATES_MAX;
use crate::config::{Common, Resource, ValidationError};
use crate::ids::TenantId;

/// The rate between two currencies. LCR and the margin in traffic reports use it, in both directions. It never changes
/// what a call costs a tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ExchangeRate {
    /// Currency pair. Two ISO 4217 codes, joined by a hyphen. Example: `"USD-EUR"`.
    #[n(1)]
    pub name: String,
    /// Rate. The price of one unit of the first currency in the second, with up to six decimal places.
    /// Example: `"0.92"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub rate: Money,
}

impl Resource for ExchangeRate {
    const NOUN: &'static str = "exchange rate";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = EXCHANGE_RATES_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        let is_pair = |(from, to)| from != to && check_currency(from).and(check_currency(to)).is_ok();
        if !self.name.split_once('-').is_some_and(is_pair) {
            return Err(ValidationError::new(
                "name",
                reason!(
                    BadCurrency as expects(example = "USD-EUR"),
                    "must be two different currencies, such as {example}"
                ),
            ));
        }
        if self.rate <= Money(0) {
            return Err(ValidationError::new(
                "rate",
                reason!(OutOfRange as not_positive, "must be greater than zero"),
            ));
        }
        Ok(())
    }
}

/// One currency unit in [`Money`].
const UNIT: i128 = 1_000_000;

impl Common {
    /// Converts an amount, rounded to the nearest millionth. `None` if the operator has set no rate for the pair.
    pub fn convert(&self, amount: Money, from: &str, to: &str) -> Option<Money> {
        let rate = |from, to| {
            let found = self.find::<ExchangeRate>(TenantId::PROVIDER, &format!("{from}-{to}"));
            found.map(|one| i128::from(one.rate.0))
        };
        let (times, over) = match from == to {
            true => (1, 1),
            false => rate(from, to).map(|rate| (rate, UNIT)).or_else(|| Some((UNIT, rate(to, from)?)))?,
        };
        let scaled = i128::from(amount.0) * times;
        (scaled + scaled.signum() * (over / 2)).checked_div(over)?.try_into().ok().map(Money)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::tables::State;

    fn rate(name: &str, rate: &str) -> ExchangeRate {
        ExchangeRate { name: name.into(), rate: rate.parse().unwrap() }
    }

    #[test]
    fn a_rate_converts_in_both_directions_and_no_other_pair() {
        let mut state = State::default();
        let key = (TenantId::PROVIDER, "USD-EUR".to_owned());
        state.common.edit().0.exchange_rates.insert(key, Arc::new(rate("USD-EUR", "0.75")));
        let convert =
            |amount: &str, from, to| Some(state.convert(amount.parse().unwrap(), from, to)?.to_string());
        assert_eq!(convert("2.00", "USD", "EUR").unwrap(), "1.50");
        assert_eq!(convert("2.00", "EUR", "USD").unwrap(), "2.666667");
        assert_eq!(convert("2.00", "GBP", "GBP").unwrap(), "2.00");
        assert_eq!(convert("2.00", "GBP", "EUR"), None);
    }

    #[test]
    fn a_rate_needs_two_currencies_and_a_positive_price() {
        assert!(rate("USD-EUR", "0.92").check().is_ok());
        for wrong in [rate("USD", "1"), rate("USD-USD", "1"), rate("usd-eur", "1"), rate("USD-EUR", "0")] {
            assert!(wrong.check().is_err(), "{wrong:?}");
        }
    }
}
