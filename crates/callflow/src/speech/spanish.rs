//! Speaks numbers, dates, times and amounts in Spanish.

use super::grammar::{Grammar, Unit, Words, unless_zero, words};

pub(super) static GRAMMAR: Grammar = Grammar { whole, date, time, money, before_cents: &["con"] };

const MILLION: u64 = 1_000_000;

/// The noun after a number, which selects between uno, un and una.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Noun {
    None,
    Masculine,
    Feminine,
}

fn whole(number: u64) -> Words {
    counted(number, Noun::None)
}

fn counted(number: u64, noun: Noun) -> Words {
    let thousands = if noun == Noun::Feminine { noun } else { Noun::Masculine };
    let (first, size) = match number {
        2_000_000.. => ([counted(number / MILLION, Noun::Masculine), words(&["millions"])].concat(), MILLION),
        MILLION.. => (words(&["un", "million"]), MILLION),
        2_000.. => ([counted(number / 1_000, thousands), words(&["thousand"])].concat(), 1_000),
        1_000.. => (words(&["thousand"]), 1_000),
        200.. if noun == Noun::Feminine => (vec![format!("{}00f", number / 100)], 100),
        101..200 => (words(&["hundred"]), 100),
        100.. => (vec![format!("{}00", number / 100)], 100),
        _ => return below_hundred(number, noun),
    };
    [first, unless_zero(number % size, |rest| counted(rest, noun))].concat()
}

fn below_hundred(number: u64, noun: Noun) -> Words {
    match (number, noun) {
        (1, Noun::Masculine) => words(&["un"]),
        (1, Noun::Feminine) => words(&["una"]),
        (21, Noun::Masculine) => words(&["veintiun"]),
        (21, Noun::Feminine) => words(&["veintiuna"]),
        (..30, _) => vec![number.to_string()],
        _ => {
            let units =
                unless_zero(number % 10, |units| [words(&["and"]), below_hundred(units, noun)].concat());
            [vec![(number / 10 * 10).to_string()], units].concat()
        }
    }
}

fn date(day: u64, month: &str, year: u64) -> Words {
    [words(&["the"]), whole(day), words(&["of", month, "of"]), whole(year)].concat()
}

fn time(hour: u64, minute: u64) -> Words {
    let minutes = if minute == 0 { words(&["en-punto"]) } else { [words(&["and"]), whole(minute)].concat() };
    [words(&[if hour == 1 { "la" } else { "las" }]), counted(hour, Noun::Feminine), minutes].concat()
}

fn money(number: u64, unit: Unit) -> Words {
    let mut spoken = counted(number, if unit == Unit::Pound { Noun::Feminine } else { Noun::Masculine });
    spoken.extend((number > 0 && number.is_multiple_of(MILLION)).then(|| "of".to_owned()));
    let word = match (unit, number) {
        (Unit::DollarCent, 1) => "centavo",
        (Unit::DollarCent, _) => "centavos",
        _ => unit.word(number == 1),
    };
    [spoken, words(&[word])].concat()
}
