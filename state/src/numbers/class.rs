//! What kind of number is called: by the price list, by what is known of the numbers of the world, and else by its country.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::Rate;
use crate::numbers::calling_code::calling_code;

/// A kind of number outside. A tenant calls those kinds that it is allowed to.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum NumberClass {
    /// In the country that the tenant's dial rules name.
    #[n(1)]
    Domestic,
    /// In another one.
    #[default]
    #[n(2)]
    International,
    /// What a price list calls so.
    #[n(3)]
    Mobile,
    /// Premium rate, personal numbers and pagers: their owners earn by the call.
    #[n(4)]
    Premium,
    /// A phone that speaks to a satellite.
    #[n(5)]
    Satellite,
    /// In a country to which calls are mostly fraud.
    #[n(6)]
    HighRisk,
    /// One of the tenant's own, whose callers from outside it pays for, such as a toll-free number.
    #[n(7)]
    Inbound,
}

impl NumberClass {
    /// What a tenant may call unless its account says otherwise.
    pub const USUAL: [NumberClass; 3] =
        [NumberClass::Domestic, NumberClass::International, NumberClass::Mobile];

    /// The class of a number in E.164 form, for somebody who pays by this rate and is at home in this country.
    pub fn of(number: &str, rate: Option<&Rate>, home: &str) -> NumberClass {
        let said = rate.and_then(|rate| Some((rate.prefix.len(), rate.class?)));
        // Some dial the zero of their country's own numbers behind its code, and some carriers leave it out.
        let without_zero = without_zero(number);
        let dear =
            without_zero.as_deref().and_then(listed).filter(|(_, class)| !NumberClass::USUAL.contains(class));
        let listed = dear.or_else(|| listed(number)).map(|(prefix, class)| (prefix.len(), class));
        let listed = directory(without_zero.as_deref().unwrap_or(number)).or(listed);
        // Of two that are as long the last one counts.
        let known = listed.into_iter().chain(said).max_by_key(|(length, _)| *length);
        let is_domestic = || !home.is_empty() && number.trim_start_matches('+').starts_with(home);
        match known {
            Some((_, class)) => class,
            None if is_domestic() => NumberClass::Domestic,
            None => NumberClass::International,
        }
    }
}

impl fmt::Display for NumberClass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            NumberClass::Domestic => "domestic",
            NumberClass::International => "international",
            NumberClass::Mobile => "mobile",
            NumberClass::Premium => "premium",
            NumberClass::Satellite => "satellite",
            NumberClass::HighRisk => "high_risk",
            NumberClass::Inbound => "inbound",
        })
    }
}

static LISTED: LazyLock<BTreeMap<&'static str, NumberClass>> = LazyLock::new(|| {
    let rows = |text: &'static str| text.lines().filter(|line| line.starts_with('+'));
    let premium = rows(include_str!("../../data/premium.txt")).map(|prefix| (prefix, NumberClass::Premium));
    let others = rows(include_str!("../../data/classes.txt")).filter_map(|row| {
        let (prefix, class) = row.split_once(' ')?;
        Some((prefix, serde_json::from_value(class.into()).ok()?))
    });
    premium.chain(others).collect()
});

fn listed(number: &str) -> Option<(&'static str, NumberClass)> {
    let mut prefixes = (2..=number.len()).rev().filter_map(|length| number.get(..length));
    prefixes.find_map(|prefix| LISTED.get_key_value(prefix)).map(|(prefix, class)| (*prefix, *class))
}

/// Directory enquiries in Europe: 118 and up to three digits. Their length alone tells them from numbers in Reading.
fn directory(number: &str) -> Option<(usize, NumberClass)> {
    let rest = number.strip_prefix(country(number))?.strip_prefix("118")?;
    (rest.len() <= 3).then_some((number.len(), NumberClass::Premium))
}

/// `+44` for `+440`. Italian numbers have their zero for good.
fn without_zero(number: &str) -> Option<String> {
    let code = country(number);
    let rest = number.strip_prefix(code)?;
    let shorter = rest.trim_start_matches('0');
    (shorter.len() < rest.len() && code != "+39").then(|| format!("{code}{shorter}"))
}

/// How the numbers of a number's country begin.
pub(crate) fn country(number: &str) -> &str {
    // Behind +1 there are many.
    let island =
        listed(number).filter(|(prefix, _)| number.starts_with("+1") && prefix.len() == "+1242".len());
    match island {
        Some((prefix, NumberClass::International)) => prefix,
        _ => calling_code(number),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_row_of_the_lists_is_read() {
        let rows = [include_str!("../../data/premium.txt"), include_str!("../../data/classes.txt")];
        let written = rows.iter().flat_map(|text| text.lines()).filter(|line| line.starts_with('+')).count();
        assert_eq!(LISTED.len(), written);
        assert!(LISTED.keys().all(|prefix| prefix[1..].bytes().all(|b| b.is_ascii_digit())));
    }

    #[test]
    fn numbers_of_the_world_are_known_by_what_they_are() {
        use NumberClass::*;
        for (number, class) in [
            ("+442079460123", Domestic),
            ("+44118118", Premium),
            ("+441184960123", Domestic),
            ("+449098790123", Premium),
            ("+4409098790123", Premium),
            ("+4402079460123", Domestic),
            ("+390899123456", International),
            ("+447012345678", Premium),
            ("+4917012345678", International),
            ("+499001234567", Premium),
            ("+870776123456", Satellite),
            ("+8821651234567", Satellite),
            ("+8835100123456", Premium),
            ("+25261234567", HighRisk),
            ("+12125550123", International),
            ("+19005550123", Premium),
            ("+19765551234", Premium),
            ("+491371234567", Premium),
            ("+19175550123", International),
        ] {
            assert_eq!(NumberClass::of(number, None, "44"), class, "{number}");
        }
        assert_eq!(NumberClass::of("+19175550123", None, "1"), Domestic);
        assert_eq!(NumberClass::of("+18765550123", None, "1"), International);
        assert_eq!(NumberClass::of("+442079460123", None, ""), International);
    }

    #[test]
    fn a_price_list_says_otherwise_by_a_prefix_that_is_as_long() {
        let rate = |prefix: &str, class: &str| {
            let row = format!(r#"{{"prefix":{prefix:?},"per_minute":"1","class":{class:?}}}"#);
            serde_json::from_str::<Rate>(&row).unwrap()
        };
        let of = |rate: &Rate| NumberClass::of("+447012345678", Some(rate), "44");
        assert_eq!(of(&rate("+44", "domestic")), NumberClass::Premium);
        assert_eq!(of(&rate("+4470", "mobile")), NumberClass::Mobile);
    }

    #[test]
    fn a_number_is_in_one_country() {
        let of = ["+4420", "+12125550123", "+18765550123", "+35312345", "+79161234567", "+3"].map(country);
        assert_eq!(of, ["+44", "+1", "+1876", "+353", "+7", "+3"]);
    }
}
