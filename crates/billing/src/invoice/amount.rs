//! Payable amounts, and rounding that keeps sums exact.

use std::cmp::Reverse;
use std::fmt;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tandem_state::billing::money::Money;

/// The decimal places of [`Money`].
const EXACT_PLACES: u32 = 6;
/// A rate of 100 percent.
pub(super) const WHOLE: Money = Money(100_000_000);

/// An amount that is written with a fixed number of decimal places: `3.68`, or `554` for yen.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Amount {
    value: Money,
    places: u32,
}

impl Amount {
    pub(super) fn exact(value: Money) -> Amount {
        Amount { value, places: EXACT_PLACES }
    }

    /// Rounds halves away from zero.
    pub(super) fn rounded(value: Money, places: u32) -> Amount {
        Amount::share(value, (Money(1), Money(1)), places)
    }

    /// The rounded fraction `part / whole` of a value. `whole` is positive.
    pub(super) fn share(value: Money, (part, whole): (Money, Money), places: u32) -> Amount {
        let unit = i128::from(unit(places));
        let (exact, divisor) = (i128::from(value.0) * i128::from(part.0), i128::from(whole.0.max(1)) * unit);
        let rounded = (exact + exact.signum() * (divisor / 2)) / divisor * unit;
        Amount { value: Money(i64::try_from(rounded).unwrap_or(value.0)), places }
    }

    pub fn value(self) -> Money {
        self.value
    }

    pub(super) fn places(self) -> u32 {
        self.places
    }

    pub(super) fn plus(self, other: Amount) -> Amount {
        Amount { value: self.value.plus(other.value), ..self }
    }

    pub(super) fn minus(self, other: Amount) -> Amount {
        Amount { value: self.value.minus(other.value), ..self }
    }

    pub(super) fn negated(self) -> Amount {
        Amount { value: self.value.negated(), ..self }
    }

    /// Rounds `parts` so that they add up to this amount, by the largest remainder method.
    pub(super) fn apportion(self, parts: &[Money]) -> Vec<Amount> {
        let unit = unit(self.places);
        let mut units: Vec<(i64, i64)> =
            parts.iter().map(|part| (part.0.div_euclid(unit), part.0.rem_euclid(unit))).collect();
        let missing = units.iter().fold(self.value.0 / unit, |left, (whole, _)| left.saturating_sub(*whole));
        let count = i64::try_from(parts.len()).unwrap_or(i64::MAX).max(1);
        let mut by_remainder: Vec<&mut (i64, i64)> = units.iter_mut().collect();
        by_remainder.sort_by_key(|part| Reverse(part.1));
        for (rank, (whole, _)) in (0..).zip(by_remainder) {
            *whole += missing.div_euclid(count) + i64::from(rank < missing.rem_euclid(count));
        }
        units
            .into_iter()
            .map(|(whole, _)| Amount { value: Money(whole.saturating_mul(unit)), ..self })
            .collect()
    }
}

/// The value of the last decimal place, in millionths.
fn unit(places: u32) -> i64 {
    10_i64.pow(EXACT_PLACES.saturating_sub(places))
}

/// A rate or quantity without trailing zeros: `19`, `7.7`.
pub(super) fn trimmed(value: Money) -> String {
    value.to_string().trim_end_matches('0').trim_end_matches('.').to_owned()
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (sign, micros) = (if self.value.0 < 0 { "-" } else { "" }, self.value.0.unsigned_abs());
        let (whole, minor) = (micros / 1_000_000, micros % 1_000_000 / unit(self.places).unsigned_abs());
        match self.places as usize {
            0 => write!(f, "{sign}{whole}"),
            places => write!(f, "{sign}{whole}.{minor:0places$}"),
        }
    }
}

impl Serialize for Amount {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Amount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Amount, D::Error> {
        let text = String::deserialize(deserializer)?;
        let value = text.parse().map_err(D::Error::custom)?;
        let places = text.split_once('.').map_or(0, |(_, decimals)| decimals.len());
        Ok(Amount { value, places: u32::try_from(places).unwrap_or(EXACT_PLACES) })
    }
}
