//! Speaks numbers, dates, times and amounts in German.

use super::grammar::{Grammar, Unit, Words, ordinal, unless_zero, words};

pub(super) static GRAMMAR: Grammar = Grammar { whole, date, time, money, before_cents: &["and"] };

fn whole(number: u64) -> Words {
    counted(number, "1")
}

/// `one` is the word for a final 1: eins (`1`), `ein` or `eine`.
fn counted(number: u64, one: &str) -> Words {
    const GROUPS: [(u64, &str, &str, &str); 4] = [
        (1_000_000_000, "eine", "billion", "billions"),
        (1_000_000, "eine", "million", "millions"),
        (1_000, "ein", "thousand", "thousand"),
        (100, "ein", "hundred", "hundred"),
    ];
    let Some((size, article, singular, plural)) = GROUPS.into_iter().find(|(size, ..)| number >= *size)
    else {
        return if number == 1 { words(&[one]) } else { below_hundred(number, |last| last.to_string()) };
    };
    let name = if number / size == 1 { singular } else { plural };
    [counted(number / size, article), words(&[name]), unless_zero(number % size, |rest| counted(rest, one))]
        .concat()
}

/// The units come before the tens, and `last` gives the final word: ein-und-zwanzig, ein-und-zwanzigste.
fn below_hundred(number: u64, last: fn(u64) -> String) -> Words {
    match number % 10 {
        units if number <= 20 || units == 0 => vec![last(number)],
        units => [counted(units, "ein"), words(&["and"]), vec![last(number - units)]].concat(),
    }
}

fn date(day: u64, month: &str, year: u64) -> Words {
    let year = match year {
        1_100..2_000 => [whole(year / 100), words(&["hundred"]), unless_zero(year % 100, whole)].concat(),
        _ => whole(year),
    };
    [words(&["the"]), below_hundred(day, ordinal), words(&[month]), year].concat()
}

fn time(hour: u64, minute: u64) -> Words {
    [counted(hour, "ein"), words(&["uhr"]), unless_zero(minute, whole)].concat()
}

/// Of the units, only the penny has a plural.
fn money(number: u64, unit: Unit) -> Words {
    [counted(number, "ein"), words(&[unit.word(unit != Unit::Penny || number == 1)])].concat()
}
