//! Speaks numbers, dates, times and amounts in French. Plurals that sound like their singular have no prompt.

use super::grammar::{Grammar, Unit, Words, unless_zero, words};

pub(super) static GRAMMAR: Grammar = Grammar { whole, date, time, money, before_cents: &["and"] };

fn whole(number: u64) -> Words {
    counted(number, false)
}

fn counted(number: u64, is_feminine: bool) -> Words {
    const GROUPS: [(u64, &str); 4] =
        [(1_000_000_000, "billion"), (1_000_000, "million"), (1_000, "thousand"), (100, "hundred")];
    let Some((size, name)) = GROUPS.into_iter().find(|(size, _)| number >= *size) else {
        return below_hundred(number, is_feminine);
    };
    // Cent and mille, but un million.
    let count = if number / size == 1 && size <= 1_000 { Vec::new() } else { whole(number / size) };
    [count, words(&[name]), unless_zero(number % size, |rest| counted(rest, is_feminine))].concat()
}

fn below_hundred(number: u64, is_feminine: bool) -> Words {
    let tens = if number >= 60 { number / 20 * 20 } else { number / 10 * 10 };
    match number {
        1 if is_feminine => words(&["une"]),
        21 | 31 | 41 | 51 | 61 if is_feminine => words(&[&tens.to_string(), "and", "une"]),
        ..=21 | 31 | 41 | 51 | 61 | 71 => vec![number.to_string()],
        _ => [vec![tens.to_string()], unless_zero(number - tens, |rest| below_hundred(rest, is_feminine))]
            .concat(),
    }
}

fn date(day: u64, month: &str, year: u64) -> Words {
    let day = if day == 1 { words(&["1st"]) } else { whole(day) };
    [words(&["the"]), day, words(&[month]), whole(year)].concat()
}

/// Each hour is one prompt, because of the liaison in "deux heures".
fn time(hour: u64, minute: u64) -> Words {
    [vec![format!("{hour}h")], unless_zero(minute, |minute| counted(minute, true))].concat()
}

fn money(number: u64, unit: Unit) -> Words {
    let noun = match unit {
        _ if number == 0 || !number.is_multiple_of(1_000_000) => {
            words(&[unit.word(unit != Unit::Penny || number == 1)])
        }
        Unit::Euro => words(&["d-euros"]),
        _ => words(&["of", unit.word(true)]),
    };
    [counted(number, unit == Unit::Pound), noun].concat()
}
