//! The parsing of numbers, dates, times and amounts, which all languages share. Each word that a grammar returns is a
//! prompt named `say-WORD`.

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

/// ISO 4217 codes, with their major and minor unit.
const CURRENCIES: [(&[&str], Unit, Unit); 3] = [
    (&["GBP"], Unit::Pound, Unit::Penny),
    (&["EUR"], Unit::Euro, Unit::EuroCent),
    (&["USD", "CAD", "AUD", "NZD"], Unit::Dollar, Unit::DollarCent),
];

/// Larger numbers are spelled digit by digit.
const NUMBER_MAX: u64 = 999_999_999_999;
/// The most characters that are spelled.
const CHARACTERS_MAX: usize = 50;

pub(super) type Words = Vec<String>;

/// A unit of money.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unit {
    Pound,
    Penny,
    Euro,
    EuroCent,
    Dollar,
    DollarCent,
}

impl Unit {
    pub(super) fn word(self, is_singular: bool) -> &'static str {
        let (one, many) = match self {
            Unit::Pound => ("pound", "pounds"),
            Unit::Penny => ("penny", "pence"),
            Unit::Euro => ("euro", "euros"),
            Unit::Dollar => ("dollar", "dollars"),
            Unit::EuroCent | Unit::DollarCent => ("cent", "cents"),
        };
        if is_singular { one } else { many }
    }
}

/// The rules of one language.
pub(super) struct Grammar {
    pub(super) whole: fn(u64) -> Words,
    /// Takes the day, the month's word and the year.
    pub(super) date: fn(u64, &str, u64) -> Words,
    /// Takes the hour, 0 to 23, and the minute.
    pub(super) time: fn(u64, u64) -> Words,
    pub(super) money: fn(u64, Unit) -> Words,
    /// The words between the major and the minor unit.
    pub(super) before_cents: &'static [&'static str],
}

impl Grammar {
    /// `342`, `-7.5`
    pub(super) fn number(&self, text: &str) -> Option<Words> {
        let (whole, rest) = text.split_once('.').map_or((text, None), |(whole, rest)| (whole, Some(rest)));
        let (mut words, whole) = signed(whole);
        words.extend((self.whole)(parsed(whole)?));
        if let Some(rest) = rest {
            parsed(rest)?;
            words.push("point".to_owned());
            words.extend(characters(rest));
        }
        Some(words)
    }

    /// `2026-12-21`. Any text after the date is ignored.
    pub(super) fn date(&self, text: &str) -> Option<Words> {
        let date: Date = text.get(..10)?.parse().ok()?;
        let month = MONTHS.get(usize::from(date.month().unsigned_abs()).checked_sub(1)?)?;
        Some((self.date)(date.day().unsigned_abs().into(), month, date.year().unsigned_abs().into()))
    }

    /// `14:05`, alone or as part of a date and time.
    pub(super) fn time(&self, text: &str) -> Option<Words> {
        let at = text.parse::<DateTime>().map(DateTime::time).or_else(|_| text.parse::<Time>()).ok()?;
        Some((self.time)(at.hour().unsigned_abs().into(), at.minute().unsigned_abs().into()))
    }

    /// `12.50 GBP`
    pub(super) fn amount(&self, text: &str) -> Option<Words> {
        let (value, code) = text.split_once(' ')?;
        let (mut spoken, value) = signed(value);
        let (units, cents) = value.split_once('.').unwrap_or((value, "0"));
        let (units, cents) = (parsed(units)?, parsed(&format!("{cents:0<2}")).filter(|cents| *cents < 100)?);
        let Some((_, major, minor)) = CURRENCIES.into_iter().find(|(codes, ..)| codes.contains(&code)) else {
            return Some([spoken, self.number(&format!("{units}.{cents:02}"))?, characters(code)].concat());
        };
        if units > 0 || cents == 0 {
            spoken.extend((self.money)(units, major));
        }
        if cents > 0 {
            spoken.extend(words(if units > 0 { self.before_cents } else { &[] }));
            spoken.extend((self.money)(cents, minor));
        }
        Some(spoken)
    }
}

pub(super) fn words(words: &[&str]) -> Words {
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// The words of a remainder, which is silent if it is zero.
pub(super) fn unless_zero(rest: u64, speak: impl FnOnce(u64) -> Words) -> Words {
    if rest == 0 { Vec::new() } else { speak(rest) }
}

/// The word for `1st` to `20th`, and for `30th`.
pub(super) fn ordinal(day: u64) -> String {
    let ending = match day {
        1 => "st",
        2 => "nd",
        3 => "rd",
        _ => "th",
    };
    format!("{day}{ending}")
}

fn signed(text: &str) -> (Words, &str) {
    text.strip_prefix('-').map_or((Vec::new(), text), |rest| (vec!["minus".to_owned()], rest))
}

fn parsed(digits: &str) -> Option<u64> {
    let is_number = !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit());
    digits.parse().ok().filter(|number| is_number && *number <= NUMBER_MAX)
}

/// Spells the ASCII letters and digits, and skips other characters.
pub(super) fn characters(text: &str) -> Words {
    let spoken = text.chars().filter(char::is_ascii_alphanumeric).take(CHARACTERS_MAX);
    spoken.map(|one| one.to_ascii_lowercase().to_string()).collect()
}
