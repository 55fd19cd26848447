//! Money, billing increments and tariffs. Amounts are integers in millionths of a currency unit, never floats.

use std::fmt;
use std::str::FromStr;

use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tandem_encoding::Record;

/// An amount in millionths of the currency's unit. Its text form is a decimal such as `1.25`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub struct Money(pub i64);

/// Millionths in one currency unit.
const MICROS: u64 = 1_000_000;
/// The maximum number of decimal places in the text form.
const PLACES: usize = 6;

impl fmt::Display for Money {
    /// Writes at least two decimal places: `-0.000005`, `1.50`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (sign, micros) = (if self.0 < 0 { "-" } else { "" }, self.0.unsigned_abs());
        let decimals = format!("{:06}", micros % MICROS);
        let kept = decimals.trim_end_matches('0').len().max(2);
        write!(f, "{sign}{}.{}", micros / MICROS, decimals.get(..kept).unwrap_or("00"))
    }
}

/// The text is not a valid amount.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not an amount such as \"12.50\", with at most {PLACES} decimal places")]
pub struct ParseMoneyError(String);

impl FromStr for Money {
    type Err = ParseMoneyError;

    fn from_str(text: &str) -> Result<Money, ParseMoneyError> {
        let read = || {
            let (sign, amount) = text.strip_prefix('-').map_or((1, text), |amount| (-1, amount));
            let (units, decimals) = amount.split_once('.').unwrap_or((amount, "0"));
            let is_plain = |digits: &str| !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit());
            if !is_plain(units) || !is_plain(decimals) || decimals.len() > PLACES {
                return None;
            }
            let micros: i64 = format!("{units}{decimals:0<PLACES$}").parse().ok()?;
            Some(Money(sign * micros))
        };
        read().ok_or_else(|| ParseMoneyError(crate::bounds::excerpt(text)))
    }
}

impl Serialize for Money {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Money {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Money, D::Error> {
        deserializer.deserialize_any(MoneyVisitor)
    }
}

struct MoneyVisitor;

impl Visitor<'_> for MoneyVisitor {
    type Value = Money;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an amount in quotes, such as \"12.50\"")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Money, E> {
        text.parse().map_err(E::custom)
    }
}

/// Billing increments. `60/1` bills the first 60 seconds in full, and then each second.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Increments {
    /// The first increment, which is the minimum billed duration.
    #[n(1)]
    pub first_s: u32,
    /// Each subsequent increment.
    #[n(2)]
    pub subsequent_s: u32,
}

/// The longest increment, in seconds.
const INCREMENT_MAX: u32 = 3_600;

impl Default for Increments {
    /// Per-second billing.
    fn default() -> Increments {
        Increments { first_s: 1, subsequent_s: 1 }
    }
}

impl Increments {
    /// Rounds a duration up to the increments.
    pub fn round_up(self, seconds: u32) -> u64 {
        let (first, then) = (u64::from(self.first_s), u64::from(self.subsequent_s.max(1)));
        first + u64::from(seconds).saturating_sub(first).div_ceil(then) * then
    }
}

impl fmt::Display for Increments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.first_s, self.subsequent_s)
    }
}

impl Serialize for Increments {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Increments {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Increments, D::Error> {
        let text = String::deserialize(deserializer)?;
        let seconds = |text: &str| text.parse().ok().filter(|seconds| (1..=INCREMENT_MAX).contains(seconds));
        let read = text.split_once('/').and_then(|(first, then)| Some((seconds(first)?, seconds(then)?)));
        let (first_s, subsequent_s) = read.ok_or_else(|| {
            D::Error::custom(format!(
                "{text:?} is not a pair of increments such as \"60/1\", each 1 to {INCREMENT_MAX} seconds"
            ))
        })?;
        Ok(Increments { first_s, subsequent_s })
    }
}

/// The prices and increments that determine a call's cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub struct Tariff {
    #[n(1)]
    pub per_minute: Money,
    /// The connection fee.
    #[n(2)]
    pub connect: Money,
    #[n(3)]
    pub increments: Increments,
    /// The minimum charge for an answered call.
    #[n(4)]
    pub minimum: Money,
}

impl Tariff {
    /// The cost of an answered call of this duration, rounded half up to 0.000001. `None` on overflow.
    pub fn price(&self, seconds: u32) -> Option<Money> {
        self.price_from_sum(i128::from(self.per_minute.0) * i128::from(self.increments.round_up(seconds)))
    }

    /// Like [`Tariff::price`], given the sum of each billed second's per-minute price.
    pub(crate) fn price_from_sum(&self, by_60: i128) -> Option<Money> {
        let talk = i64::try_from((by_60 + 30).div_euclid(60)).ok()?;
        Some(Money(self.connect.0.checked_add(talk)?).max(self.minimum))
    }

    /// The seconds that `funds` pay for, up to `wanted` or the first increment, whichever is longer. `None` if they do
    /// not cover the first increment.
    pub fn affordable_seconds(&self, funds: Money, wanted: u32) -> Option<u32> {
        let first = self.increments.first_s;
        let pays = |seconds: &u32| self.price(*seconds).is_some_and(|price| price <= funds);
        (first..=wanted.max(first)).rev().find(pays)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tariff(per_minute: &str, connect: &str, increments: &str, minimum: &str) -> Tariff {
        let amount = |text: &str| text.parse().unwrap();
        let increments = serde_json::from_str(&format!("{increments:?}")).unwrap();
        let (per_minute, connect, minimum) = (amount(per_minute), amount(connect), amount(minimum));
        Tariff { per_minute, connect, increments, minimum }
    }

    #[test]
    fn an_amount_is_parsed_and_formatted_as_a_decimal() {
        for (text, micros) in [
            ("0.00", 0),
            ("1234.567891", 1_234_567_891),
            ("-0.000005", -5),
            ("25.00", 25_000_000),
            ("0.012", 12_000),
        ] {
            assert_eq!((text.parse(), Money(micros).to_string().as_str()), (Ok(Money(micros)), text));
        }
        assert_eq!("7".parse(), Ok(Money(7_000_000)));
        for odd in ["", "-", ".5", "5.", "1,5", "1.0000001", "1e3", " 1", "+1", "9223372036854.775808", "--1"]
        {
            assert!(odd.parse::<Money>().is_err(), "{odd}");
        }
    }

    #[test]
    fn a_number_without_quotes_may_have_lost_digits_and_is_refused() {
        let message = serde_json::from_str::<Money>("12.5").unwrap_err().to_string();
        assert!(message.contains("in quotes, such as \"12.50\""), "{message}");
    }

    #[test]
    fn worked_examples() {
        let minute = tariff("0.10", "0", "60/60", "0");
        let second = tariff("0.012", "0.05", "1/1", "0");
        let odd = tariff("1", "0", "30/6", "0.75");
        for (tariff, seconds, price) in [
            (minute, 1, "0.10"),
            (minute, 60, "0.10"),
            (minute, 61, "0.20"),
            (second, 1, "0.0502"),
            (second, 125, "0.075"),
            // The minimum charge of 0.75 exceeds the price of the billed seconds.
            (odd, 31, "0.75"),
            (odd, 49, "0.90"),
            // A third of a cent, rounded.
            (tariff("0.01", "0", "1/1", "0"), 20, "0.003333"),
            (tariff("0.01", "0", "1/1", "0"), 40, "0.006667"),
        ] {
            assert_eq!(
                tariff.price(seconds).map(|price| price.to_string()).as_deref(),
                Some(price),
                "{seconds} s"
            );
        }
        assert_eq!(tariff("9000000000000", "0", "60/60", "0").price(61), None);
    }

    #[test]
    fn affordable_seconds_never_exceed_the_funds() {
        let (minute, second) = (tariff("0.10", "0", "60/60", "0"), tariff("0.60", "0.05", "1/1", "0"));
        let lasts = |tariff: Tariff, funds: &str| tariff.affordable_seconds(funds.parse().unwrap(), 60);
        assert_eq!([lasts(minute, "0.10"), lasts(minute, "0.099999")], [Some(60), None]);
        assert_eq!(
            [lasts(second, "9"), lasts(second, "0.12"), lasts(second, "0.05")],
            [Some(60), Some(7), None]
        );
    }

    #[test]
    fn invalid_increments_are_refused() {
        for odd in ["", "60", "0/1", "60/0", "60/1/1", "-1/1", "3601/1", "a/b"] {
            assert!(serde_json::from_str::<Increments>(&format!("{odd:?}")).is_err(), "{odd}");
        }
    }
}
