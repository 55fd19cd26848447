//! A price list of any length. Its rows are packed, so that each node can have those of many carriers at hand.

use std::collections::BTreeMap;

use tandem_encoding::Record;

use crate::billing::money::{Money, Tariff};
use crate::config::Rate;
use crate::numbers::class::NumberClass;

/// Rates by the prefix of the number that is called.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Rates {
    /// Different prices; there are far fewer of them than prefixes.
    #[n(1)]
    prices: Vec<Price>,
    /// In the order of their keys.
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
    /// A 1 and then the digits of the prefix, as one number: so a shorter prefix is a tenth.
    #[n(1)]
    key: u64,
    #[n(2)]
    price: u32,
}

/// Digits of a number in E.164 form.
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
    /// Of two rows with the same prefix the later one counts.
    fn from_iter<T: IntoIterator<Item = Rate>>(rates: T) -> Rates {
        let (mut prices, mut rows): (BTreeMap<Price, u32>, BTreeMap<u64, u32>) = Default::default();
        for rate in rates {
            let Some(key) = key_of(&rate.prefix) else { continue };
            let price = Price { tariff: rate.tariff(), off_peak: rate.off_peak, class: rate.class };
            let next = u32::try_from(prices.len()).unwrap_or(u32::MAX);
            rows.insert(key, *prices.entry(price).or_insert(next));
        }
        let mut in_order: Vec<(Price, u32)> = prices.into_iter().collect();
        in_order.sort_by_key(|(_, place)| *place);
        Rates {
            prices: in_order.into_iter().map(|(price, _)| price).collect(),
            rows: rows.into_iter().map(|(key, price)| Row { key, price }).collect(),
        }
    }
}

impl Rates {
    /// How many rows there are.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether it has a price for nobody.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// The row of a number: the one with the longest prefix.
    pub fn rate(&self, number: &str) -> Option<Rate> {
        self.rate_by(key_of(number)?)
    }

    fn rate_by(&self, mut key: u64) -> Option<Rate> {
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

    /// What is another price than in a former list, by the prefixes of both: a number that had the price of a shorter prefix is
    /// compared with that.
    pub fn changes<'a>(&'a self, former: &'a Rates) -> impl Iterator<Item = PriceChange> + 'a {
        let mut keys: Vec<u64> = self.rows.iter().chain(&former.rows).map(|row| row.key).collect();
        keys.sort_unstable();
        keys.dedup();
        keys.into_iter().filter_map(|key| {
            let (before, after) = (former.rate_by(key), self.rate_by(key));
            let price = |rate: &Option<Rate>| rate.as_ref().map(|rate| (rate.tariff(), rate.off_peak));
            let prefix = prefix_of(key);
            (price(&before) != price(&after)).then_some(PriceChange { prefix, before, after })
        })
    }
}

/// What becomes of the price of numbers that begin so.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PriceChange {
    /// Such as `+44`.
    pub prefix: String,
    /// `None`: they are new.
    pub before: Option<Rate>,
    /// `None`: they can't be called any more.
    pub after: Option<Rate>,
}

/// So long a talk is taken to compare prices.
pub const USUAL_TALK_S: u32 = 180;

impl Rate {
    /// What three minutes cost: by that one price is compared with another.
    pub fn usual_price(&self) -> Money {
        self.tariff().price(USUAL_TALK_S).unwrap_or(Money(i64::MAX))
    }

    /// By three minutes; where these cost the same, by shorter talks, which other increments make dearer; then by the price off peak.
    pub fn is_dearer_than(&self, other: &Rate) -> bool {
        let prices = |rate: &Rate| {
            let talks =
                [USUAL_TALK_S, 1, 61].map(|seconds| rate.tariff().price(seconds).unwrap_or(Money(i64::MAX)));
            (talks, rate.off_peak.unwrap_or(rate.per_minute))
        };
        prices(self) > prices(other)
    }
}

#[cfg(test)]
mod tests {
    use tandem_encoding::{Rules, decode, encode};

    use super::*;

    fn rate(prefix: &str, per_minute: &str) -> Rate {
        serde_json::from_str(&format!(r#"{{"prefix":{prefix:?},"per_minute":{per_minute:?}}}"#)).unwrap()
    }

    fn rates(rows: &[(&str, &str)]) -> Rates {
        rows.iter().map(|(prefix, per_minute)| rate(prefix, per_minute)).collect()
    }

    #[test]
    fn the_longest_prefix_has_the_price_also_after_the_way_through_a_file() {
        let list = rates(&[("+1", "0.01"), ("+1234", "0.20"), ("+44", "0.02"), ("+007", "9")]);
        let list: Rates = decode(&encode(&list), Rules(2)).unwrap();
        let of = |number: &str| list.rate(number).map(|rate| (rate.prefix, rate.per_minute.to_string()));
        let some = |prefix: &str, price: &str| Some((prefix.to_owned(), price.to_owned()));
        assert_eq!([of("+12345678901"), of("+1999")], [some("+1234", "0.20"), some("+1", "0.01")]);
        assert_eq!([of("+49"), of("101"), of("+"), of("")], [None, None, None, None]);
        assert_eq!(of("+123456789012345678"), some("+1234", "0.20"));
        assert_eq!(of("+0071"), some("+007", "9.00"), "zeros count");
    }

    #[test]
    fn a_new_list_is_compared_by_what_numbers_cost() {
        let former = rates(&[("+1", "0.01"), ("+44", "0.02"), ("+49", "0.03")]);
        let now =
            rates(&[("+1", "0.01"), ("+1234", "0.01"), ("+4420", "0.01"), ("+44", "0.02"), ("+33", "1")]);
        let told: Vec<(String, bool, bool)> = now
            .changes(&former)
            .map(|change| (change.prefix, change.before.is_some(), change.after.is_some()))
            .collect();
        let expected = [("+33", false, true), ("+49", true, false), ("+4420", true, true)];
        assert_eq!(told, expected.map(|(prefix, before, after)| (prefix.to_owned(), before, after)));
    }

    #[test]
    fn longer_increments_at_the_same_price_are_dearer() {
        let rate = |increments: &str| {
            let row = format!(r#"{{"prefix":"+49","per_minute":"0.03","increments":"{increments}"}}"#);
            serde_json::from_str::<Rate>(&row).unwrap()
        };
        for (dearer, cheaper) in [("60/60", "1/1"), ("30/6", "1/1"), ("60/60", "60/1")] {
            assert!(
                rate(dearer).is_dearer_than(&rate(cheaper)) && !rate(cheaper).is_dearer_than(&rate(dearer))
            );
        }
    }
}
