//! A phone number in the formats that CRMs store.

use tandem_state::config::DialRules;
use tandem_state::crm::ContactNumber;
use tandem_state::e164;

use super::Variables;

/// Shorter numbers are service codes, and would match too many records.
const DIGITS_MIN: usize = 6;
const DIGITS_MAX: usize = 20;
/// The least digits of a stored number without a country code that identify a caller.
const SUFFIX_DIGITS_MIN: usize = 8;

pub(super) const NUMBER_VARIABLES: [&str; 5] =
    ["number", "number_digits", "number_international", "number_national", "number_significant"];

/// A number as a CRM is asked for it: in E.164 if the dial rules allow that. `None` for a withheld or short number.
pub fn searchable_number(written: &str, rules: Option<&DialRules>) -> Option<String> {
    let plain = ContactNumber::plain(written);
    let digits = plain.strip_prefix('+').unwrap_or(&plain);
    let is_number =
        (DIGITS_MIN..=DIGITS_MAX).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit());
    is_number.then(|| e164(rules, &plain).unwrap_or(plain))
}

/// The formats of a searchable number. A foreign number's national form is its international one.
pub(super) fn variables(number: &str, rules: Option<&DialRules>) -> Variables {
    let digits = number.trim_start_matches('+');
    let rules = rules.filter(|_| number.starts_with('+'));
    let international = rules.map_or(number.to_owned(), |rules| format!("{}{digits}", rules.international));
    let home = rules.and_then(|rules| Some((&rules.national, digits.strip_prefix(&rules.country)?)));
    let national = home.map_or(international.clone(), |(prefix, rest)| format!("{prefix}{rest}"));
    let significant = home.map_or(digits, |(_, rest)| rest);
    let formats = [number.to_owned(), digits.to_owned(), international, national, significant.to_owned()];
    NUMBER_VARIABLES.map(str::to_owned).into_iter().zip(formats).collect()
}

/// Whether a CRM's phone field holds the number. People type these fields freely, and may add an extension or a note.
pub(super) fn is_same(stored: &str, number: &str) -> bool {
    let start = stored.trim_start_matches(|c: char| !c.is_ascii_digit() && c != '+' && c != '(');
    let written = start.split(|c: char| c.is_alphabetic() || ",;#".contains(c)).next().unwrap_or_default();
    let stored = ContactNumber::plain(written);
    if stored.starts_with('+') && number.starts_with('+') {
        return e164(None, &stored).is_some_and(|stored| stored == number);
    }
    let [stored, number] = [stored.as_str(), number].map(|one| one.trim_start_matches(['+', '0']));
    let (short, long) = if stored.len() < number.len() { (stored, number) } else { (number, stored) };
    // The longer one may have a country code, or an international prefix such as 011.
    let is_suffix =
        short.len() >= SUFFIX_DIGITS_MIN && long.len() - short.len() <= 3 && long.ends_with(short);
    is_suffix || (!short.is_empty() && short == long)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn britain() -> DialRules {
        serde_json::from_str(r#"{"country": "44", "international": "00", "national": "0"}"#).unwrap()
    }

    #[test]
    fn a_number_has_each_format() {
        let formats = |number| Vec::from_iter(variables(number, Some(&britain())).into_values()).join(" ");
        assert_eq!(
            formats("+442079460321"),
            "+442079460321 442079460321 00442079460321 02079460321 2079460321"
        );
        assert_eq!(formats("+4930123456"), "+4930123456 4930123456 004930123456 004930123456 4930123456");
    }

    #[test]
    fn only_phone_numbers_are_searched() {
        assert_eq!(searchable_number("020 7946 0321", Some(&britain())).unwrap(), "+442079460321");
        for written in ["anonymous", "", "999", "+44*", "123456' OR 1"] {
            assert_eq!(searchable_number(written, Some(&britain())), None, "{written}");
        }
    }

    #[test]
    fn a_field_matches_in_any_spelling_but_not_in_part() {
        for stored in
            ["+44 (0)20 7946 0321", "Tel. (020) 7946-0321 ext. 4", "0044 20 7946 0321", "011442079460321"]
        {
            assert!(is_same(stored, "+442079460321"), "{stored}");
        }
        for stored in ["+1 207 946 0321", "0321", "7946 0321", "", "020 7946 0322", "n/a"] {
            assert!(!is_same(stored, "+442079460321"), "{stored}");
        }
    }
}
