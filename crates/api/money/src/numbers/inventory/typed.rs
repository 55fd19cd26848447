//! Reads numbers and prefixes as people type them.

use tandem_api_core::problem::Problem;
use tandem_state::bounds::PORT_NUMBERS_MAX;
use tandem_state::config::DialRules;
use tandem_state::{e164, message, without_national_prefix};

const DIGITS_MAX: usize = 15;

fn without_separators(typed: &str) -> String {
    typed.chars().filter(|letter| !letter.is_whitespace() && !"-()./".contains(*letter)).collect()
}

/// The digits of a search parameter.
pub(crate) fn digits(parameter: &str, typed: &str) -> Result<String, Problem> {
    let plain = without_separators(typed);
    let digits = plain.strip_prefix('+').unwrap_or(&plain);
    if digits.len() <= DIGITS_MAX && digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(digits.to_owned());
    }
    Err(Problem::bad_parameter(
        parameter,
        format!("{parameter} must have up to {DIGITS_MAX} digits, and no letters"),
    ))
}

/// The start of a number in E.164 form; `+` if nothing was typed. An unescaped `+` arrives in a query as a space.
pub(crate) fn prefix(parameter: &str, typed: &str, rules: Option<&DialRules>) -> Result<String, Problem> {
    let digits = digits(parameter, typed)?;
    let has_plus = typed.contains('+') || (typed.starts_with(' ') && !digits.starts_with('0'));
    let dialled =
        rules.filter(|_| !has_plus && !digits.is_empty()).and_then(|rules| with_country(&digits, rules));
    let prefix = format!("+{}", dialled.as_deref().unwrap_or(digits.strip_prefix("00").unwrap_or(&digits)));
    if prefix.starts_with("+0") || prefix.len() > DIGITS_MAX + 1 {
        let why = message!(
            expects(example = "+44"),
            "{parameter} must start with a country code, such as {example}, and have up to {DIGITS_MAX} digits"
        );
        return Err(Problem::bad_parameter(parameter, why));
    }
    Ok(without_national_prefix(&prefix).unwrap_or(prefix))
}

fn with_country(digits: &str, rules: &DialRules) -> Option<String> {
    let after = |prefix: &str| digits.strip_prefix(prefix).filter(|_| !prefix.is_empty());
    let bare = (rules.national.is_empty() && !digits.starts_with(&rules.country)).then_some(digits);
    let national = after(&rules.national).or(bare).map(|rest| format!("{}{rest}", rules.country));
    after(&rules.international).map(str::to_owned).or(national)
}

/// A whole number in E.164 form. Text that is not a number stays as it is, so that its refusal can quote it.
pub(crate) fn number(typed: &str, rules: Option<&DialRules>) -> String {
    e164(rules, &without_separators(typed)).unwrap_or_else(|| typed.to_owned())
}

/// The numbers from one whole number to another, with `..`, `to` or a dash between them. It ends just after the most
/// that a port order takes. `None` for any other text.
pub(crate) fn range(typed: &str, rules: Option<&DialRules>) -> Option<Vec<String>> {
    let whole = |text: &str| e164(rules, &without_separators(text))?.strip_prefix('+')?.parse::<u64>().ok();
    let cuts = ["..", "to", "-", "–"].into_iter().flat_map(|mark| typed.match_indices(mark));
    let halves =
        cuts.filter_map(|(at, mark)| Some((whole(typed.get(..at)?)?, whole(typed.get(at + mark.len()..)?)?)));
    // Both ends of a block have the same beginning, which two parts of one number have not.
    let mut blocks =
        halves.filter(|(first, last)| first < last && *first >= 1_000_000 && last - first < 100_000);
    let (first, last) = blocks.next()?;
    Some((first..=last).take(PORT_NUMBERS_MAX + 1).map(|digits| format!("+{digits}")).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules(country: &str, national: &str) -> DialRules {
        let (country, national) = (country.to_owned(), national.to_owned());
        DialRules {
            country,
            national,
            international: "00".to_owned(),
            emergency: Vec::new(),
            service_numbers: None,
        }
    }

    #[test]
    fn a_range_has_two_whole_numbers() {
        let count = |typed| range(typed, Some(&rules("44", "0"))).map(|all| (all.len(), all[0].clone()));
        for typed in
            ["+441134960100-+441134960109", "0113 496 0100 to 0113 496 0109", "0113-496-0100 - 0113-496-0109"]
        {
            assert_eq!(count(typed), Some((10, "+441134960100".to_owned())), "{typed}");
        }
        assert_eq!(
            ["0113-496-0100", "0113 496-0100", "+441134960109..+441134960100"].map(count),
            [None, None, None]
        );
    }

    #[test]
    fn a_prefix_can_be_typed_in_any_usual_form() {
        for typed in ["+4420", " 4420", "4420", "+44 (0)20", "020", " 020", "0044 20"] {
            assert_eq!(prefix("prefix", typed, Some(&rules("44", "0"))).unwrap(), "+4420", "{typed:?}");
        }
        assert_eq!(prefix("prefix", "212", Some(&rules("1", ""))).unwrap(), "+1212");
        assert_eq!(prefix("prefix", "", Some(&rules("1", ""))).unwrap(), "+");
        for typed in ["020", "London", "+1234567890123456"] {
            assert_eq!(
                prefix("prefix", typed, None).unwrap_err().field.as_deref(),
                Some("prefix"),
                "{typed}"
            );
        }
    }

    #[test]
    fn a_whole_number_is_normalised_or_left_for_its_refusal() {
        assert_eq!(number("020 7946-0100", Some(&rules("44", "0"))), "+442079460100");
        assert_eq!(number("7946 0100", Some(&rules("44", "0"))), "7946 0100");
    }
}
