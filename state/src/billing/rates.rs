//! A compact longest-prefix table for rate decks of any size, so that each node can keep many carriers' rates in
//! memory.

mod browse;

use std::collections::BTreeMap;

use tandem_encoding::Record;

use crate::billing::money::{Money, Tariff};
use crate::config::Rate;
use crate::numbers::class::NumberClass;

/// Rates by the prefix of the called number.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Rates {
    /// The distinct prices, of which there are far fewer than prefixes.
    #[n(1)]
    prices: Vec<Price>,
    /// Sorted by key.
    #[n(2)]
    rows: Vec<Row>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
struct Price {
    #[n(1)]
    tariff: Tariff,
    #[n(2)]
    off_peak: Option<Money>,
    #[n(3)]
    class: Option<NumberClass>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
struct Row {
    /// The prefix's digits after a leading 1, as one integer. Dividing by 10 drops the last digit.
    #[n(1)]
    key: u64,
    #[n(2)]
    price: u32,
}

/// The maximum number of digits in an E.164 number.
const DIGITS_MAX: usize = 15;

fn key_of(number: &str) -> Option<u64> {
    let digits = number.strip_prefix('+')?.bytes().take(DIGITS_MAX);
    let digit = |b: u8| b.is_ascii_digit().then(|| u64::from(b - b'0'));
    digits.map(digit).try_fold(1, |key, digit| Some(key * 10 + digit?))
}

fn prefix_of(key: u64) -> String {
    format!("+{}", key.to_string().get(1..).unwrap_or_default())
}

impl FromIterator<Rate> for Rates {
    /// If two rates have the same prefix, the later one wins.
    fn from_iter<T: IntoIterator<Item = Rate>>(rates: T) -> Rates {
        let (mut prices, mut rows): (BTreeMap<Price, u32>, BTreeMap<u64, u32>) = Default::default();
        for rate in rates {
            let Some(key) = key_of(&rate.prefix) else { continue };
            let price = Price { tariff: rate.tariff(), off_peak: rate.off_peak, class: rate.class };
            let next = u32::try_from(prices.len()).unwrap_or(u32::MAX);
            rows.insert(key, *prices.entry(price).or_insert(next));
        }
        let mut in_order: Vec<(Price, u32)> = prices.into_iter().collect();
        in_order.sort_by_key(|(_, rank)| *rank);
        Rates {
            prices: in_order.into_iter().map(|(price, _)| price).collect(),
            rows: rows.into_iter().map(|(key, price)| Row { key, price }).collect(),
        }
    }
}

impl Rates {
    /// The number of prefixes.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// The rate with the longest prefix that matches the number.
    pub fn rate(&self, number: &str) -> Option<Rate> {
        self.rate_by_key(key_of(number)?)
    }

    fn rate_by_key(&self, mut key: u64) -> Option<Rate> {
        while key > 1 {
            if let Ok(at) = self.rows.binary_search_by_key(&key, |row| row.key) {
                let price = self.prices.get(usize::try_from(self.rows.get(at)?.price).ok()?)?;
                let Tariff { per_minute, connect, increments, minimum } = price.tariff;
                let (off_peak, class) = (price.off_peak, price.class);
                let prefix = prefix_of(key);
                return Some(Rate { prefix, per_minute, connect, increments, minimum, off_peak, class });
            }
            key /= 10;
        }
        None
    }

    /// The price differences from a former version, over the prefixes of both. A prefix that one version lacks is
    /// compared with its longest match there.
    pub fn changes<'a>(&'a self, former: &'a Rates) -> impl Iterator<Item = PriceChange> + 'a {
        let mut keys: Vec<u64> = self.rows.iter().chain(&former.rows).map(|row| row.key).collect();
        keys.sort_unstable();
        keys.dedup();
        keys.into_iter().filter_map(|key| {
            let (before, after) = (former.rate_by_key(key), self.rate_by_key(key));
            let price = |rate: &Option<Rate>| rate.as_ref().map(|rate| (rate.tariff(), rate.off_peak));
            let prefix = prefix_of(key);
            (price(&before) != price(&after)).then_some(PriceChange { prefix, before, after })
        })
    }
}

/// The change in price for one prefix between two versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PriceChange {
    pub prefix: String,
    /// `None` if the prefix had no rate.
    pub before: Option<Rate>,
    /// `None` if the new version has no rate for the prefix.
    pub after: Option<Rate>,
}

/// The call duration at which prices are compared.
pub const TYPICAL_CALL_S: u32 = 180;

impl Rate {
    /// The cost of a three-minute call, by which rates are compared.
    pub fn typical_cost(&self) -> Money {
        self.tariff().price(TYPICAL_CALL_S).unwrap_or(Money(i64::MAX))
    }

    /// Compares the cost of a three-minute call, then that of shorter calls, where increments matter, and then the
    /// off-peak price.
    pub fn costs_more_than(&self, other: &Rate) -> bool {
        let prices = |rate: &Rate| {
            let talks = [TYPICAL_CALL_S, 1, 61]
                .map(|seconds| rate.tariff().price(seconds).unwrap_or(Money(i64::MAX)));
            (talks, rate.off_peak.unwrap_or(rate.per_minute))
        };
        prices(self) > prices(other)
    }
}

#[cfg(test)]
mod tests {
    use tandem_encoding::{ApplyVersion, decode, encode};

    use super::*;

    fn rate(prefix: &str, per_minute: &str) -> Rate {
        serde_json::from_str(&format!(r#"{{"prefix":{prefix:?},"per_minute":{per_minute:?}}}"#)).unwrap()
    }

    fn rates(rows: &[(&str, &str)]) -> Rates {
        rows.iter().map(|(prefix, per_minute)| rate(prefix, per_minute)).collect()
    }

    #[test]
    fn the_longest_prefix_selects_the_rate_after_encoding_and_decoding() {
        let list = rates(&[("+1", "0.01"), ("+1234", "0.20"), ("+44", "0.02"), ("+007", "9")]);
        let list: Rates = decode(&encode(&list), ApplyVersion(2)).unwrap();
        let of = |number: &str| list.rate(number).map(|rate| (rate.prefix, rate.per_minute.to_string()));
        let some = |prefix: &str, price: &str| Some((prefix.to_owned(), price.to_owned()));
        assert_eq!([of("+12345678901"), of("+1999")], [some("+1234", "0.20"), some("+1", "0.01")]);
        assert_eq!([of("+49"), of("101"), of("+"), of("")], [None, None, None, None]);
        assert_eq!(of("+123456789012345678"), some("+1234", "0.20"));
        assert_eq!(of("+0071"), some("+007", "9.00"), "leading zeros are significant");
    }

    #[test]
    fn versions_are_compared_by_the_effective_price_of_each_prefix() {
        let former = rates(&[("+1", "0.01"), ("+44", "0.02"), ("+49", "0.03")]);
        let now =
            rates(&[("+1", "0.01"), ("+1234", "0.01"), ("+4420", "0.01"), ("+44", "0.02"), ("+33", "1")]);
        let summary: Vec<(String, bool, bool)> = now
            .changes(&former)
            .map(|change| (change.prefix, change.before.is_some(), change.after.is_some()))
            .collect();
        let expected = [("+33", false, true), ("+49", true, false), ("+4420", true, true)];
        assert_eq!(summary, expected.map(|(prefix, before, after)| (prefix.to_owned(), before, after)));
    }

    #[test]
    fn longer_increments_at_the_same_price_cost_more() {
        let rate = |increments: &str| {
            let row = format!(r#"{{"prefix":"+49","per_minute":"0.03","increments":"{increments}"}}"#);
            serde_json::from_str::<Rate>(&row).unwrap()
        };
        for (dearer, cheaper) in [("60/60", "1/1"), ("30/6", "1/1"), ("60/60", "60/1")] {
            assert!(
                rate(dearer).costs_more_than(&rate(cheaper)) && !rate(cheaper).costs_more_than(&rate(dearer))
            );
        }
    }
}
