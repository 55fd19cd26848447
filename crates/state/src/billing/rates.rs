//! A compact longest-prefix table for rate decks of any size, so that each node can keep many carriers' rates in
//! memory.

mod browse;

use std::collections::BTreeMap;

use tandem_encoding::Record;

use crate::billing::money::{Money, Tariff};
use crate::billing::origin::{CallOrigin, Jurisdiction};
pub use crate::billing::rate::{ORIGINS_MAX, RATE_NAME_MAX};
use crate::config::Rate;
use crate::numbers::class::NumberClass;

/// Rates by the prefix of the called number.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Rates {
    /// The distinct prices, of which there are far fewer than prefixes.
    #[n(1)]
    prices: Vec<Price>,
    /// Sorted by key. Rows with the same key have different conditions.
    #[n(2)]
    rows: Vec<Row>,
    /// The distinct conditions.
    #[n(83, since = 5)]
    conditions: Vec<Condition>,
    /// The distinct names of destinations.
    #[n(84, since = 5)]
    names: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
struct Condition {
    #[n(1)]
    origins: Vec<String>,
    #[n(2)]
    jurisdiction: Option<Jurisdiction>,
}

static UNCONDITIONAL: Condition = Condition { origins: Vec::new(), jurisdiction: None };

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
struct Price {
    #[n(1)]
    tariff: Tariff,
    #[n(2)]
    off_peak: Option<Money>,
    #[n(3)]
    class: Option<NumberClass>,
    /// The position in `conditions`, from 1; 0 for none.
    #[n(83, since = 5)]
    condition: u32,
    #[n(84, since = 5)]
    barred: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
struct Row {
    /// The prefix's digits after a leading 1, as one integer. Dividing by 10 drops the last digit.
    #[n(1)]
    key: u64,
    #[n(2)]
    price: u32,
    /// The position in `names`, from 1; 0 for none.
    #[n(83, since = 5)]
    name: u32,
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

/// Numbers distinct values from 0, in the order in which they come.
struct Distinct<T>(BTreeMap<T, u32>);

impl<T: Ord> Distinct<T> {
    fn new() -> Distinct<T> {
        Distinct(BTreeMap::new())
    }

    fn position(&mut self, value: T) -> u32 {
        let next = u32::try_from(self.0.len()).unwrap_or(u32::MAX);
        *self.0.entry(value).or_insert(next)
    }

    fn into_list(self) -> Vec<T> {
        let mut in_order: Vec<(T, u32)> = self.0.into_iter().collect();
        in_order.sort_by_key(|(_, position)| *position);
        in_order.into_iter().map(|(value, _)| value).collect()
    }
}

/// The element at a position that counts from 1.
fn nth<T>(list: &[T], position: u32) -> Option<&T> {
    list.get(usize::try_from(position.checked_sub(1)?).ok()?)
}

impl FromIterator<Rate> for Rates {
    /// If two rates have the same prefix and conditions, the later one wins.
    fn from_iter<T: IntoIterator<Item = Rate>>(rates: T) -> Rates {
        let (mut prices, mut conditions, mut names) = (Distinct::new(), Distinct::new(), Distinct::new());
        let mut rows: BTreeMap<(u64, u32), (u32, u32)> = BTreeMap::new();
        for rate in rates {
            let Some(key) = key_of(&rate.prefix) else { continue };
            let tariff = rate.tariff();
            let Rate { off_peak, class, name, origins, jurisdiction, barred, .. } = rate;
            let condition = Condition { origins, jurisdiction };
            let condition = if condition == UNCONDITIONAL { 0 } else { conditions.position(condition) + 1 };
            let name = if name.is_empty() { 0 } else { names.position(name) + 1 };
            let price = prices.position(Price { tariff, off_peak, class, condition, barred });
            rows.insert((key, condition), (price, name));
        }
        Rates {
            prices: prices.into_list(),
            rows: rows.into_iter().map(|((key, _), (price, name))| Row { key, price, name }).collect(),
            conditions: conditions.into_list(),
            names: names.into_list(),
        }
    }
}

/// The rows of each prefix.
fn by_prefix(rows: &[Row]) -> impl Iterator<Item = &[Row]> {
    rows.chunk_by(|one, other| one.key == other.key)
}

/// The key of a number, and those of its prefixes, longest first.
fn keys_from(key: u64) -> impl Iterator<Item = u64> {
    std::iter::successors(Some(key), |key| Some(key / 10)).take_while(|key| *key > 1)
}

impl Rates {
    /// The number of prefixes.
    pub fn len(&self) -> usize {
        self.count_prefixes(&self.rows)
    }

    /// Each prefix, shortest first.
    pub fn prefixes(&self) -> impl Iterator<Item = String> {
        by_prefix(&self.rows).filter_map(|rows| Some(prefix_of(rows.first()?.key)))
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Whether a rate is barred or has conditions, so that a release without them would price calls wrongly.
    pub fn restricts_calls(&self) -> bool {
        !self.conditions.is_empty() || self.prices.iter().any(|price| price.barred)
    }

    /// Removes the names of the destinations, and tells whether there were any.
    pub fn remove_names(&mut self) -> bool {
        self.rows.iter_mut().for_each(|row| row.name = 0);
        !std::mem::take(&mut self.names).is_empty()
    }

    /// The rate for a call without a caller ID.
    pub fn rate(&self, number: &str) -> Option<Rate> {
        self.rate_from(number, CallOrigin::default())
    }

    /// Of the rates that apply to a call, the one with the longest prefix, and then with the closest conditions.
    pub fn rate_from(&self, number: &str, origin: CallOrigin<'_>) -> Option<Rate> {
        self.rate_of(self.best_row(key_of(number)?, origin)?)
    }

    /// The rate with the longest prefix among those that state a class, whatever its conditions.
    pub fn classed_rate(&self, number: &str) -> Option<Rate> {
        let mut rows = keys_from(key_of(number)?).flat_map(|key| self.rows_of(key));
        self.rate_of(rows.find(|row| self.price_of(row).is_some_and(|price| price.class.is_some()))?)
    }

    /// The rates of the longest prefix that matches the number, whatever their conditions.
    pub fn rates_for(&self, number: &str) -> Vec<Rate> {
        let mut keys = key_of(number).into_iter().flat_map(keys_from);
        let found = keys.find(|key| self.rows_of(*key).next().is_some());
        found.into_iter().flat_map(|key| self.rows_of(key)).filter_map(|row| self.rate_of(row)).collect()
    }

    fn count_prefixes(&self, rows: &[Row]) -> usize {
        if self.conditions.is_empty() { rows.len() } else { by_prefix(rows).count() }
    }

    fn rows_of(&self, key: u64) -> impl Iterator<Item = &Row> {
        let first = self.rows.partition_point(|row| row.key < key);
        self.rows.get(first..).unwrap_or_default().iter().take_while(move |row| row.key == key)
    }

    fn price_of(&self, row: &Row) -> Option<&Price> {
        self.prices.get(usize::try_from(row.price).ok()?)
    }

    fn condition_of(&self, row: &Row) -> &Condition {
        self.price_of(row).and_then(|price| nth(&self.conditions, price.condition)).unwrap_or(&UNCONDITIONAL)
    }

    fn best_row(&self, key: u64, origin: CallOrigin<'_>) -> Option<&Row> {
        keys_from(key).find_map(|key| {
            let fitting = self.rows_of(key).filter_map(|row| {
                let Condition { origins, jurisdiction } = self.condition_of(row);
                Some((origin.fit(origins, *jurisdiction)?, row))
            });
            fitting.max_by_key(|(fit, _)| *fit).map(|(_, row)| row)
        })
    }

    fn rate_of(&self, row: &Row) -> Option<Rate> {
        let Price { tariff, off_peak, class, barred, .. } = *self.price_of(row)?;
        let Tariff { per_minute, connect, increments, minimum } = tariff;
        let Condition { origins, jurisdiction } = self.condition_of(row).clone();
        Some(Rate {
            prefix: prefix_of(row.key),
            per_minute,
            connect,
            increments,
            minimum,
            off_peak,
            class,
            name: nth(&self.names, row.name).cloned().unwrap_or_default(),
            origins,
            jurisdiction,
            barred,
        })
    }

    /// The row with this key and condition, or else the one that prices a call that meets the condition.
    fn counterpart(&self, key: u64, condition: &Condition) -> Option<&Row> {
        let number = condition.origins.first().map_or("", String::as_str);
        let origin = CallOrigin { number, jurisdiction: condition.jurisdiction.unwrap_or_default() };
        self.rows_of(key)
            .find(|row| self.condition_of(row) == condition)
            .or_else(|| self.best_row(key, origin))
    }

    /// The price differences from a former version, over the prefixes and conditions of both. A rate that one version
    /// lacks is compared with the one that prices its calls there.
    pub fn changes<'a>(&'a self, former: &'a Rates) -> impl Iterator<Item = PriceChange> + 'a {
        let of = |rates: &'a Rates| rates.rows.iter().map(move |row| (row.key, rates.condition_of(row)));
        let mut keys: Vec<(u64, &Condition)> = of(self).chain(of(former)).collect();
        keys.sort_unstable();
        keys.dedup();
        keys.into_iter().filter_map(move |(key, condition)| {
            let price = |rates: &Rates| {
                let price = rates.price_of(rates.counterpart(key, condition)?)?;
                Some((price.tariff, price.off_peak, price.barred))
            };
            let rate = |rates: &Rates| rates.rate_of(rates.counterpart(key, condition)?);
            let change = || PriceChange { prefix: prefix_of(key), before: rate(former), after: rate(self) };
            (price(former) != price(self)).then(change)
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

    fn conditional() -> Vec<Rate> {
        let rates = serde_json::json!([
            {"prefix": "+1", "per_minute": "1", "name": "North America"},
            {"prefix": "+1212", "per_minute": "2", "jurisdiction": "intrastate"},
            {"prefix": "+1212", "per_minute": "3", "origins": ["+3", "+49"]},
            {"prefix": "+1212", "per_minute": "4", "origins": ["+33"]},
            {"prefix": "+1900", "barred": true},
        ]);
        serde_json::from_value(rates).unwrap()
    }

    #[test]
    fn configured_and_imported_rates_choose_by_prefix_and_then_by_origin() {
        let deck = crate::config::RateDeck { rates: conditional(), ..Default::default() };
        let list: Rates =
            decode(&encode(&conditional().into_iter().collect::<Rates>()), ApplyVersion(5)).unwrap();
        for (called, number, jurisdiction, position) in [
            ("+12125550100", "+17165550100", Jurisdiction::Intrastate, 1),
            ("+12125550100", "+12015550100", Jurisdiction::Interstate, 0),
            ("+12125550100", "+34911234567", Jurisdiction::Indeterminate, 2),
            ("+12125550100", "+33123456789", Jurisdiction::Indeterminate, 3),
            ("+19005550100", "", Jurisdiction::Indeterminate, 4),
        ] {
            let origin = CallOrigin { number, jurisdiction };
            assert_eq!(deck.rate_from(called, origin), Some(&deck.rates[position]), "{number}");
            assert_eq!(list.rate_from(called, origin).as_ref(), Some(&deck.rates[position]), "{number}");
        }
        assert_eq!((list.len(), list.rates_for("+1212555").len()), (3, 3));
    }

    #[test]
    fn a_change_of_one_condition_is_one_change() {
        let mut later = conditional();
        later[3].per_minute = Money(1);
        let (former, later): (Rates, Rates) =
            (conditional().into_iter().collect(), later.into_iter().collect());
        let changed: Vec<String> =
            later.changes(&former).map(|change| change.after.unwrap().conditions()).collect();
        assert_eq!(changed, ["from +33"]);
    }

    #[test]
    fn rates_without_names_and_conditions_have_the_first_format() {
        let mut list: Rates = conditional().into_iter().take(1).collect();
        assert!(!list.restricts_calls() && list.remove_names());
        assert_eq!(decode::<Rates>(&encode(&list), ApplyVersion(1)).unwrap(), rates(&[("+1", "1")]));
    }
}
