//! Number classes for call barring. The class of a destination comes from the rate deck, from the built-in prefix
//! tables, or else from its country.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{AccountSettings, Rate};
use crate::numbers::calling_code::calling_code;

/// The class of a PSTN number. A tenant can call only the classes that its account allows; by default these are
/// `domestic`, `international` and `mobile`.
///
/// - `domestic`: in the country of the tenant's dial rules.
/// - `international`: in any other country.
/// - `mobile`: a number whose rate has this class in the rate deck.
/// - `premium`: premium-rate and personal numbers, pagers and directory enquiries.
/// - `satellite`: satellite phones.
/// - `high_risk`: countries that are common toll-fraud destinations; with `strict_classes`, also the Caribbean ones.
/// - `inbound`: one of the tenant's own DIDs whose inbound calls it pays for, such as a toll-free number.
/// - `stream`: no number, but the minutes of an audio stream to a voice agent or a listener.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum NumberClass {
    /// In the country of the tenant's dial rules.
    #[n(1)]
    Domestic,
    /// In any other country.
    #[default]
    #[n(2)]
    International,
    /// Assigned by a rate deck.
    #[n(3)]
    Mobile,
    /// Premium-rate numbers, personal numbers and pagers, whose owners earn from each call.
    #[n(4)]
    Premium,
    #[n(5)]
    Satellite,
    /// In a country that is a common toll-fraud destination.
    #[n(6)]
    HighRisk,
    /// A DID whose inbound calls the tenant pays for, such as a toll-free number.
    #[n(7)]
    Inbound,
    /// An audio stream.
    #[n(8, since = 4)]
    Stream,
}

impl NumberClass {
    /// The classes that a tenant may call unless its account says otherwise.
    pub const ALLOWED_BY_DEFAULT: [NumberClass; 3] =
        [NumberClass::Domestic, NumberClass::International, NumberClass::Mobile];

    /// Classifies an E.164 number, given the caller's rate for it and the calling code of the caller's country.
    pub fn of(number: &str, rate: Option<&Rate>, home: &str) -> NumberClass {
        NumberClass::for_account(None, number, rate, home)
    }

    /// Like [`NumberClass::for_account`], for a number that may be a calling code with a service number. The lists of
    /// prefixes are about longer numbers, so only its rate gives that one another class.
    pub fn for_call(
        account: Option<&AccountSettings>,
        number: &str,
        rate: Option<&Rate>,
        home: &str,
    ) -> NumberClass {
        let is_at_home = calling_code(number).strip_prefix('+') == Some(home);
        if is_at_home && super::region::Region::is_charged(number) && directory_enquiries(number).is_none() {
            return rate.and_then(|rate| rate.class).unwrap_or(NumberClass::Domestic);
        }
        NumberClass::for_account(account, number, rate, home)
    }

    /// Like [`NumberClass::of`], with the further rules of an account that has `strict_classes`.
    pub fn for_account(
        account: Option<&AccountSettings>,
        number: &str,
        rate: Option<&Rate>,
        home: &str,
    ) -> NumberClass {
        let from_deck = rate.and_then(|rate| Some((rate.prefix.len(), rate.class?)));
        // Some callers dial the national zero after the calling code, and some carriers strip it.
        let without_zero = without_zero(number);
        let premium_rate = without_zero
            .as_deref()
            .and_then(listed)
            .filter(|(_, class)| !NumberClass::ALLOWED_BY_DEFAULT.contains(class));
        let listed = premium_rate.or_else(|| listed(number)).map(|(prefix, class)| (prefix.len(), class));
        let listed = directory_enquiries(without_zero.as_deref().unwrap_or(number)).or(listed);
        let strict = account
            .filter(|account| account.strict_classes == Some(true))
            .and_then(|_| strictly_listed(without_zero.as_deref().unwrap_or(number), home));
        // Of two prefixes of equal length the last wins, which is the rate's.
        let known = listed.into_iter().chain(strict).chain(from_deck).max_by_key(|(length, _)| *length);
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
            NumberClass::Stream => "stream",
        })
    }
}

static LISTED: LazyLock<BTreeMap<&'static str, NumberClass>> = LazyLock::new(|| {
    let rows = |text: &'static str| text.lines().filter(|line| line.starts_with('+'));
    let premium =
        rows(include_str!("../../../data/premium.txt")).map(|prefix| (prefix, NumberClass::Premium));
    let others = rows(include_str!("../../../data/classes.txt")).filter_map(|row| {
        let (prefix, class) = row.split_once(' ')?;
        Some((prefix, serde_json::from_value(class.into()).ok()?))
    });
    premium.chain(others).collect()
});

fn listed(number: &str) -> Option<(&'static str, NumberClass)> {
    let mut prefixes = (2..=number.len()).rev().filter_map(|length| number.get(..length));
    prefixes.find_map(|prefix| LISTED.get_key_value(prefix)).map(|(prefix, class)| (*prefix, *class))
}

/// Calling code, international prefix, national prefix and lengths, in a line for each country.
pub const NUMBERING_PLANS: &str = include_str!("../../../data/numbering_plans.txt");

static MOBILE: LazyLock<BTreeSet<&'static str>> = LazyLock::new(|| {
    include_str!("../../../data/mobile.txt").lines().filter(|line| line.starts_with('+')).collect()
});

/// Whether its numbering plan has a number as mobile. Those plans change between releases, so `apply` must not call this.
pub fn is_mobile(number: &str) -> bool {
    (2..=number.len()).filter_map(|length| number.get(..length)).any(|prefix| MOBILE.contains(prefix))
}

static STRICT: LazyLock<BTreeSet<&'static str>> = LazyLock::new(|| {
    include_str!("../../../data/strict.txt").lines().filter(|line| line.starts_with('+')).collect()
});

/// The class that `strict_classes` gives a number, and the length of the prefix that decides it. A tenant's own
/// country is no risk.
fn strictly_listed(number: &str, home: &str) -> Option<(usize, NumberClass)> {
    // French short numbers have four digits, 3BPQ or 10XY. Only 30PQ and 31PQ are free.
    if matches!(
        number.strip_prefix("+33").map(str::as_bytes),
        Some([b'3', b'2'..=b'9', _, _] | [b'1', b'0', _, _])
    ) {
        return Some((number.len(), NumberClass::Premium));
    }
    let code = country(number);
    (STRICT.contains(code) && code.strip_prefix('+') != Some(home))
        .then_some((code.len(), NumberClass::HighRisk))
}

/// Recognises European directory enquiries: 118 and up to three digits. Only the length distinguishes them from numbers
/// in Reading (+44 118).
fn directory_enquiries(number: &str) -> Option<(usize, NumberClass)> {
    let rest = number.strip_prefix(country(number))?.strip_prefix("118")?;
    (rest.len() <= 3).then_some((number.len(), NumberClass::Premium))
}

/// Strips zeros after the calling code: `+440` becomes `+44`. In Italy the zero is part of the number.
fn without_zero(number: &str) -> Option<String> {
    let code = country(number);
    let rest = number.strip_prefix(code)?;
    let shorter = rest.trim_start_matches('0');
    (shorter.len() < rest.len() && code != "+39").then(|| format!("{code}{shorter}"))
}

/// The prefix that identifies a number's country.
pub fn country(number: &str) -> &str {
    // Many countries share +1, and differ by area code.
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
        let rows = [include_str!("../../../data/premium.txt"), include_str!("../../../data/classes.txt")];
        let written = rows.iter().flat_map(|text| text.lines()).filter(|line| line.starts_with('+')).count();
        assert_eq!(LISTED.len(), written);
        assert!(LISTED.keys().all(|prefix| prefix[1..].bytes().all(|b| b.is_ascii_digit())));
    }

    #[test]
    fn known_numbers_get_the_right_class() {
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
    fn a_rate_deck_overrides_the_class_with_a_prefix_at_least_as_long() {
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

    #[test]
    fn strict_classes_add_the_caribbean_and_french_short_numbers() {
        use NumberClass::*;
        let strict = AccountSettings { strict_classes: Some(true), ..AccountSettings::default() };
        for (number, home, classes) in [
            ("+18765550123", "1", [International, HighRisk]),
            ("+17875550123", "1", [Domestic, Domestic]),
            ("+50934101234", "44", [International, HighRisk]),
            ("+50934101234", "509", [Domestic, Domestic]),
            ("+333200", "33", [Domestic, Premium]),
            ("+333000", "33", [Domestic, Domestic]),
            ("+33320012345", "33", [Domestic, Domestic]),
        ] {
            let found =
                [None, Some(&strict)].map(|account| NumberClass::for_account(account, number, None, home));
            assert_eq!(found, classes, "{number}");
        }
        assert!(STRICT.iter().all(|code| country(&format!("{code}5550123")) == *code));
    }

    #[test]
    fn only_accounts_that_are_opened_under_version_5_have_strict_classes() {
        use crate::config::{ConfigChange, Tenant};
        use crate::fixture::{configure, propose, run, tenant, with_account};
        let mut state = with_account("1");
        state.common.apply_version = 5;
        let account = state.tenant_by_name("acme").unwrap().1.account.clone();
        let put = |name: &str| ConfigChange::tenant(Tenant { account: account.clone(), ..tenant(name) });
        for seq in [70, 71] {
            run(&mut state, propose(1, seq, configure(vec![put("acme"), put("fresh")]))).outcomes[0]
                .clone()
                .unwrap();
            let of =
                |name: &str| state.tenant_by_name(name).unwrap().1.account.as_ref().unwrap().strict_classes;
            assert_eq!([of("acme"), of("fresh")], [None, Some(true)]);
        }
    }
}
