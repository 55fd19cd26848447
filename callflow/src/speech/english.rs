//! Speaks numbers, dates, times and amounts in English. Each word is a shipped prompt named `say-WORD`.

use jiff::civil::{Date, DateTime, Time};

const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];

/// ISO 4217 codes, with the singular and plural of the major and the minor unit.
const CURRENCIES: [(&[&str], [&str; 4]); 3] = [
    (&["GBP"], ["pound", "pounds", "penny", "pence"]),
    (&["EUR"], ["euro", "euros", "cent", "cents"]),
    (&["USD", "CAD", "AUD", "NZD"], ["dollar", "dollars", "cent", "cents"]),
];

/// Larger numbers are spelled digit by digit.
const NUMBER_MAX: u64 = 999_999_999_999;
/// The most characters that are spelled.
const CHARACTERS_MAX: usize = 50;

type Words = Vec<String>;

/// `342`, `-7.5`
pub(super) fn number(text: &str) -> Option<Words> {
    let (whole_part, rest) = text.split_once('.').map_or((text, None), |(whole, rest)| (whole, Some(rest)));
    let (mut words, whole_part) = signed(whole_part);
    words.extend(whole(parsed(whole_part)?));
    if let Some(rest) = rest {
        parsed(rest)?;
        words.push("point".to_owned());
        words.extend(characters(rest));
    }
    Some(words)
}

fn signed(text: &str) -> (Words, &str) {
    text.strip_prefix('-').map_or((Vec::new(), text), |rest| (vec!["minus".to_owned()], rest))
}

fn parsed(digits: &str) -> Option<u64> {
    let is_number = !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit());
    digits.parse().ok().filter(|number| is_number && *number <= NUMBER_MAX)
}

fn whole(number: u64) -> Words {
    const GROUPS: [(u64, &str); 4] =
        [(1_000_000_000, "billion"), (1_000_000, "million"), (1_000, "thousand"), (100, "hundred")];
    let group = GROUPS.into_iter().find(|(size, _)| number >= *size);
    let (mut words, rest) = match group {
        Some((size, name)) => ([whole(number / size), vec![name.to_owned()]].concat(), number % size),
        None if number <= 20 => return vec![number.to_string()],
        None => (vec![(number / 10 * 10).to_string()], number % 10),
    };
    if rest > 0 {
        words.extend((group.is_some() && rest < 100).then(|| "and".to_owned()));
        words.extend(whole(rest));
    }
    words
}

/// `2026-12-21`. Any text after the date is ignored.
pub(super) fn date(text: &str) -> Option<Words> {
    let date: Date = text.get(..10)?.parse().ok()?;
    let day = u64::from(date.day().unsigned_abs());
    let (tens, ordinal) =
        if day <= 20 || day % 10 == 0 { (None, day) } else { (Some(day / 10 * 10), day % 10) };
    let ending = match ordinal {
        1 => "st",
        2 => "nd",
        3 => "rd",
        _ => "th",
    };
    let month = MONTHS.get(usize::from(date.month().unsigned_abs()).checked_sub(1)?)?;
    let mut words = vec!["the".to_owned()];
    words.extend(tens.map(|tens| tens.to_string()));
    words.extend([format!("{ordinal}{ending}"), "of".to_owned(), (*month).to_owned()]);
    words.extend(year(date.year().unsigned_abs().into()));
    Some(words)
}

/// Nineteen eighty four; two thousand and one; twenty twenty six.
fn year(year: u64) -> Words {
    let (century, rest) = (year / 100, year % 100);
    if year < 1_000 || century % 10 == 0 && rest < 10 {
        return whole(year);
    }
    let rest = match rest {
        0 => vec!["hundred".to_owned()],
        1..10 => [vec!["oh".to_owned()], whole(rest)].concat(),
        _ => whole(rest),
    };
    [whole(century), rest].concat()
}

/// `14:05`, alone or as part of a date and time.
pub(super) fn time(text: &str) -> Option<Words> {
    let at = text.parse::<DateTime>().map(DateTime::time).or_else(|_| text.parse::<Time>()).ok()?;
    let (hour, minute) = (at.hour().unsigned_abs(), at.minute().unsigned_abs());
    let mut words = whole(if hour % 12 == 0 { 12 } else { (hour % 12).into() });
    words.extend((1..10).contains(&minute).then(|| "oh".to_owned()));
    words.extend((minute > 0).then(|| whole(minute.into())).into_iter().flatten());
    words.push(if hour < 12 { "am" } else { "pm" }.to_owned());
    Some(words)
}

/// `12.50 GBP`
pub(super) fn amount(text: &str) -> Option<Words> {
    let (value, code) = text.split_once(' ')?;
    let (mut words, value) = signed(value);
    let (units, cents) = value.split_once('.').unwrap_or((value, "0"));
    let (units, cents) = (parsed(units)?, parsed(&format!("{cents:0<2}")).filter(|cents| *cents < 100)?);
    let Some((_, names)) = CURRENCIES.into_iter().find(|(codes, _)| codes.contains(&code)) else {
        return Some([number(&format!("{units}.{cents:02}"))?, characters(code)].concat());
    };
    let [unit, many_units, cent, many_cents] = names;
    let mut say = |number: u64, one: &str, many: &str| {
        words.extend(whole(number));
        words.push(if number == 1 { one } else { many }.to_owned());
    };
    if units > 0 || cents == 0 {
        say(units, unit, many_units);
    }
    if cents > 0 {
        say(cents, cent, many_cents);
    }
    Some(words)
}

/// Spells the ASCII letters and digits, and skips other characters.
pub(super) fn characters(text: &str) -> Words {
    let spoken = text.chars().filter(char::is_ascii_alphanumeric).take(CHARACTERS_MAX);
    spoken.map(|one| one.to_ascii_lowercase().to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::prompt::shipped;

    /// Joins the words, and asserts that each has a shipped prompt.
    fn joined(words: Option<Words>) -> String {
        let words = words.unwrap();
        for word in &words {
            assert!(shipped(&format!("say-{word}")).is_some(), "{word}");
        }
        words.join(" ")
    }

    #[test]
    fn numbers_are_spoken_in_english() {
        for (text, spoken) in [
            ("0", "0"),
            ("7", "7"),
            ("20", "20"),
            ("42", "40 2"),
            ("100", "1 hundred"),
            ("342", "3 hundred and 40 2"),
            ("1005", "1 thousand and 5"),
            ("12340", "12 thousand 3 hundred and 40"),
            ("2000001", "2 million and 1"),
            ("999000000000", "9 hundred and 90 9 billion"),
            ("-7.05", "minus 7 point 0 5"),
        ] {
            assert_eq!(joined(number(text)), spoken, "{text}");
        }
        for invalid in ["", "-", "1,000", "+5", "1.", ".5", "1e3", "9999999999999", "1.2.3"] {
            assert_eq!(number(invalid), None, "{invalid}");
        }
        (0..=1_100).for_each(|number| drop(joined(Some(whole(number)))));
    }

    #[test]
    fn dates_and_times_are_spoken_in_english() {
        assert_eq!(joined(date("2026-12-21")), "the 20 1st of december 20 20 6");
        assert_eq!(joined(date("2001-01-30T10:00:00")), "the 30th of january 2 thousand and 1");
        assert_eq!(joined(date("1900-05-12")), "the 12th of may 19 hundred");
        assert_eq!(joined(date("1905-05-03")), "the 3rd of may 19 oh 5");
        for day in 1..=31 {
            joined(date(&format!("2026-{:02}-{day:02}", day % 2 * 2 + 1)));
        }
        for (text, spoken) in [
            ("14:05", "2 oh 5 pm"),
            ("00:30", "12 30 am"),
            ("12:00", "12 pm"),
            ("2026-12-21T09:41:00", "9 40 1 am"),
        ] {
            assert_eq!(joined(time(text)), spoken, "{text}");
        }
        assert_eq!((date("21.12.2026"), time("25:00"), date("")), (None, None, None));
    }

    #[test]
    fn amounts_have_their_currency() {
        for (text, spoken) in [
            ("12.50 GBP", "12 pounds 50 pence"),
            ("1.01 GBP", "1 pound 1 penny"),
            ("0.5 EUR", "50 cents"),
            ("0 USD", "0 dollars"),
            ("-3 EUR", "minus 3 euros"),
            ("9.90 CHF", "9 point 9 0 c h f"),
        ] {
            assert_eq!(joined(amount(text)), spoken, "{text}");
        }
        assert_eq!((amount("12"), amount("1.234 EUR"), amount("x EUR")), (None, None, None));
        assert_eq!(joined(Some(characters("A-7 é"))), "a 7");
    }
}
