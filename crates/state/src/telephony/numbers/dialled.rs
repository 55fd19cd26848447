//! Normalises dialled digits to E.164 by a tenant's dial rules.

use super::calling_code::without_national_prefix;
use crate::config::DialRules;

/// The minimum length of a national number that is dialled without a prefix.
const UNPREFIXED_DIGITS_MIN: usize = 8;

/// The E.164 form of `dialled`. `None` for an extension, a feature code or an invalid number.
pub fn e164(rules: Option<&DialRules>, dialled: &str) -> Option<String> {
    without_national_prefix(&with_calling_code(rules, dialled)?)
}

fn with_calling_code(rules: Option<&DialRules>, dialled: &str) -> Option<String> {
    if dialled.starts_with('+') {
        return Some(dialled.to_owned());
    }
    let rules = rules?;
    let prefixed = |prefix: &str| {
        let rest = dialled.strip_prefix(prefix)?;
        (!prefix.is_empty() && rest.len() >= 5).then_some(rest)
    };
    if let Some(rest) = prefixed(&rules.international) {
        return Some(format!("+{rest}"));
    }
    if let Some(national) = north_american(rules, dialled) {
        return Some(format!("+1{national}"));
    }
    // Where a country has no national prefix, such as Denmark, anything longer than an extension is a national number.
    let bare = || {
        let is_long = dialled.len() >= UNPREFIXED_DIGITS_MIN && dialled.bytes().all(|b| b.is_ascii_digit());
        (rules.national.is_empty() && !rules.country.is_empty() && is_long).then_some(dialled)
    };
    prefixed(&rules.national).or_else(bare).map(|rest| format!("+{}{rest}", rules.country))
}

/// North Americans dial ten digits with or without the prefix 1. No area code starts with 0 or 1.
fn north_american<'a>(rules: &DialRules, dialled: &'a str) -> Option<&'a str> {
    let national = dialled.strip_prefix('1').unwrap_or(dialled);
    let applies = rules.country == "1" && matches!(rules.national.as_str(), "" | "1");
    let is_number = national.len() == 10 && national.bytes().all(|b| b.is_ascii_digit());
    (applies && is_number && !national.starts_with(['0', '1'])).then_some(national)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn british() -> DialRules {
        DialRules {
            country: "44".into(),
            international: "00".into(),
            national: "0".into(),
            emergency: vec!["999".into()],
            service_numbers: None,
        }
    }

    #[test]
    fn dialled_digits_become_e164_by_the_tenants_rules() {
        let rules = british();
        let rules = Some(&rules);
        assert_eq!(e164(rules, "02075866660").as_deref(), Some("+442075866660"));
        assert_eq!(e164(rules, "0049301234567").as_deref(), Some("+49301234567"));
        assert_eq!(e164(rules, "+33123456789").as_deref(), Some("+33123456789"));
        assert_eq!(e164(rules, "0049015112345678").as_deref(), Some("+4915112345678"));
        assert_eq!(e164(rules, "+44007400123456"), None);
        assert_eq!(e164(rules, "101"), None);
        assert_eq!(e164(None, "02075866660"), None);
        let russian = DialRules { country: "7".into(), national: "8".into(), ..british() };
        assert_eq!(e164(Some(&russian), "+78121234567").as_deref(), Some("+78121234567"));
        let danish = DialRules { country: "45".into(), national: String::new(), ..british() };
        assert_eq!(e164(Some(&danish), "33123456").as_deref(), Some("+4533123456"));
        assert_eq!(e164(Some(&danish), "1001"), None);
    }

    #[test]
    fn north_americans_dial_ten_digits_with_or_without_a_one() {
        let rules = |national: &str| DialRules {
            country: "1".into(),
            international: "011".into(),
            national: national.into(),
            ..british()
        };
        for (national, dialled) in
            [("1", "4155550123"), ("1", "14155550123"), ("", "4155550123"), ("", "14155550123")]
        {
            assert_eq!(e164(Some(&rules(national)), dialled).as_deref(), Some("+14155550123"), "{dialled}");
        }
        for (national, dialled) in [("1", "5550123"), ("1", "0155550123"), ("91", "4155550123")] {
            assert_eq!(e164(Some(&rules(national)), dialled), None, "{dialled}");
        }
    }
}
