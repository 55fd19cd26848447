//! Matches a search term against names, phone numbers and MAC addresses, however it is typed.

use tandem_state::CallId;
use tandem_state::names::fold;

/// How well a value matches. The best rank sorts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    Exact,
    Start,
    Within,
}

/// The shortest part of a MAC address that matches one. Shorter terms are more likely extension numbers.
const MAC_DIGITS_MIN: usize = 4;
/// The fewest digits that must follow a national or international dialling prefix.
const DIALLED_DIGITS_MIN: usize = 3;
/// The length of an order number.
const ORDER_DIGITS_MIN: usize = 6;

/// A search term in the forms in which it is compared.
#[derive(Debug)]
pub(super) struct Term {
    text: String,
    /// The digits with and without a dialling prefix. Empty unless the term looks like a phone number.
    digits: Vec<String>,
    mac: Option<String>,
}

impl Term {
    pub(super) fn new(typed: &str) -> Term {
        let text = fold(typed.trim());
        let hex = without(&text, " :-.");
        let is_mac = hex.len() >= MAC_DIGITS_MIN && hex.bytes().all(|byte| byte.is_ascii_hexdigit());
        Term { digits: digit_forms(&text), mac: is_mac.then_some(hex), text }
    }

    /// The best match among these texts, ignoring case and accents.
    pub(super) fn in_texts(&self, texts: &[&str]) -> Option<Rank> {
        texts.iter().filter_map(|text| rank(&fold(text), &self.text)).min()
    }

    /// The match with an extension or E.164 number.
    pub(super) fn in_number(&self, number: &str) -> Option<Rank> {
        self.digits.iter().filter_map(|digits| rank(number.trim_start_matches('+'), digits)).min()
    }

    /// The match with a MAC address in its stored form.
    pub(super) fn in_mac(&self, mac: &str) -> Option<Rank> {
        rank(mac, self.mac.as_ref()?)
    }

    /// The term as an order number or an order's ID.
    pub(super) fn order(&self) -> Option<u64> {
        let digits = without(&self.text, " #-");
        digits.parse().ok().filter(|_| digits.len() >= ORDER_DIGITS_MIN)
    }

    /// The call that the term names, by its ID or by the ID of one of its CDRs.
    pub(super) fn call_id(&self) -> Option<CallId> {
        self.text.split('-').next()?.parse().ok()
    }
}

fn rank(value: &str, term: &str) -> Option<Rank> {
    match value.find(term).filter(|_| !term.is_empty())? {
        0 if value.len() == term.len() => Some(Rank::Exact),
        0 => Some(Rank::Start),
        _ => Some(Rank::Within),
    }
}

fn without(text: &str, separators: &str) -> String {
    text.chars().filter(|one| !separators.contains(*one)).collect()
}

fn digit_forms(text: &str) -> Vec<String> {
    let digits = without(&text.replace("(0)", ""), " \u{a0}+-./()");
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Vec::new();
    }
    let dialled = ["0", "00", "011", "0011"].into_iter().filter_map(|prefix| digits.strip_prefix(prefix));
    let dialled = dialled.filter(|rest| rest.len() >= DIALLED_DIGITS_MIN);
    dialled.chain([digits.as_str()]).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_matches_in_international_national_and_partial_form() {
        for typed in ["+44 20 7946 0123", "+44 (0)20 7946-0123", "0044 2079460123", "011442079460123"] {
            assert_eq!(Term::new(typed).in_number("+442079460123"), Some(Rank::Exact), "{typed}");
        }
        for typed in ["(020) 7946 0123", "7946.0123"] {
            assert_eq!(Term::new(typed).in_number("+442079460123"), Some(Rank::Within), "{typed}");
        }
        for typed in ["", "+", "--", "7946 0124", "ann 44"] {
            assert_eq!(Term::new(typed).in_number("+442079460123"), None, "{typed}");
        }
    }

    #[test]
    fn a_mac_address_matches_with_any_separators() {
        for typed in ["00:15:65:AA:BB:CC", "00-15-65-aa-bb-cc", "0015.65aa.bbcc"] {
            assert_eq!(Term::new(typed).in_mac("001565aabbcc"), Some(Rank::Exact), "{typed}");
        }
        assert_eq!(Term::new("BB:CC").in_mac("001565aabbcc"), Some(Rank::Within));
        assert_eq!(Term::new("156").in_mac("001565aabbcc"), None);
    }
}
