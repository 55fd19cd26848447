//! Speaks numbers, dates, times and amounts in English.

use super::grammar::{Grammar, Unit, Words, ordinal, unless_zero, words};

pub(super) static GRAMMAR: Grammar = Grammar { whole, date, time, money, before_cents: &[] };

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

fn date(day: u64, month: &str, in_year: u64) -> Words {
    let day = if day <= 20 || day == 30 {
        vec![ordinal(day)]
    } else {
        vec![(day / 10 * 10).to_string(), ordinal(day % 10)]
    };
    [words(&["the"]), day, words(&["of", month]), year(in_year)].concat()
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

fn time(hour: u64, minute: u64) -> Words {
    let mut spoken = whole((hour + 11) % 12 + 1);
    spoken.extend((1..10).contains(&minute).then(|| "oh".to_owned()));
    spoken.extend(unless_zero(minute, whole));
    spoken.push(if hour < 12 { "am" } else { "pm" }.to_owned());
    spoken
}

fn money(number: u64, unit: Unit) -> Words {
    [whole(number), words(&[unit.word(number == 1)])].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::prompt::shipped;
    use crate::speech::grammar::characters;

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
            assert_eq!(joined(GRAMMAR.number(text)), spoken, "{text}");
        }
        for invalid in ["", "-", "1,000", "+5", "1.", ".5", "1e3", "9999999999999", "1.2.3"] {
            assert_eq!(GRAMMAR.number(invalid), None, "{invalid}");
        }
        (0..=1_100).for_each(|number| drop(joined(Some(whole(number)))));
    }

    #[test]
    fn dates_and_times_are_spoken_in_english() {
        assert_eq!(joined(GRAMMAR.date("2026-12-21")), "the 20 1st of december 20 20 6");
        assert_eq!(joined(GRAMMAR.date("2001-01-30T10:00:00")), "the 30th of january 2 thousand and 1");
        assert_eq!(joined(GRAMMAR.date("1900-05-12")), "the 12th of may 19 hundred");
        assert_eq!(joined(GRAMMAR.date("1905-05-03")), "the 3rd of may 19 oh 5");
        for day in 1..=31 {
            joined(GRAMMAR.date(&format!("2026-{:02}-{day:02}", day % 2 * 2 + 1)));
        }
        for (text, spoken) in [
            ("14:05", "2 oh 5 pm"),
            ("00:30", "12 30 am"),
            ("12:00", "12 pm"),
            ("2026-12-21T09:41:00", "9 40 1 am"),
        ] {
            assert_eq!(joined(GRAMMAR.time(text)), spoken, "{text}");
        }
        assert_eq!((GRAMMAR.date("21.12.2026"), GRAMMAR.time("25:00"), GRAMMAR.date("")), (None, None, None));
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
            assert_eq!(joined(GRAMMAR.amount(text)), spoken, "{text}");
        }
        assert_eq!(
            (GRAMMAR.amount("12"), GRAMMAR.amount("1.234 EUR"), GRAMMAR.amount("x EUR")),
            (None, None, None)
        );
        assert_eq!(joined(Some(characters("A-7 é"))), "a 7");
    }
}
