//! The kinds of values that cells hold. Each test is strict enough for the [judge](crate::judge) to tell columns apart.

pub(crate) mod amount;
pub(crate) mod date;
pub(crate) mod duration;
pub(crate) mod number;
pub(crate) mod plans;

use self::date::{Bound, Order};
use crate::layout::is_among;
use crate::rates::{currency, is_money};

const ORDERS: [Order; 2] = [Order::DayFirst, Order::MonthFirst];

/// Whether a cell is empty, or says that it is.
pub(crate) fn is_blank(cell: &str) -> bool {
    ["", "-", "--", "–", "n/a", "null", "none", "\\N"].iter().any(|blank| blank.eq_ignore_ascii_case(cell))
}

pub(crate) fn has_digit(cell: &str) -> bool {
    cell.bytes().any(|byte| byte.is_ascii_digit())
}

pub(crate) fn is_digits(cell: &str) -> bool {
    !cell.is_empty() && cell.bytes().all(|byte| byte.is_ascii_digit())
}

/// A day, with or without a time.
pub(crate) fn is_date(cell: &str) -> bool {
    // `1.012,30` is no day in December.
    let is_amount = cell.contains(',') && !cell.contains(|c: char| c == ':' || c.is_alphabetic());
    let mut days = ORDERS.into_iter().filter_map(|order| date::day_of(cell, order));
    !is_amount && days.any(|day| day.year() >= 1970 && (day.year() < 2100 || !is_digits(cell)))
}

/// A day with its time, in any form that CDRs have.
pub(crate) fn is_time(cell: &str) -> bool {
    let is_recent = |time: tandem_state::ClusterTime| (946_000_000_000..2_000_000_000_000).contains(&time.0);
    match cell.contains(':') {
        true => ORDERS.into_iter().any(|order| date::parse(cell, order, Bound::Start).is_some()),
        false => {
            !cell.starts_with(['+', '0'])
                && date::without_colons(cell).is_some_and(|(time, _)| is_recent(time))
        }
    }
}

/// A time of day.
pub(crate) fn is_clock(cell: &str) -> bool {
    cell.contains(':') && date::time_of_day(cell).is_some()
}

/// A call's length of up to a day, in seconds.
pub(crate) fn is_duration(cell: &str) -> bool {
    let is_padded = cell.len() > 1 && cell.starts_with('0') && is_digits(cell);
    !is_padded
        && !cell.starts_with('+')
        && duration::seconds(cell, 1_000).is_some_and(|seconds| seconds <= 86_400)
}

/// A number with nothing but a sign, a currency, or a mark such as `CR`.
pub(crate) fn is_amount(cell: &str) -> bool {
    let is_mark = |word: &str| word.is_empty() || is_money(word) || amount::DIRECTIONS.known(word).is_some();
    let mark = crate::decimal::revealed_mark(cell).or(Some('.'));
    cell.split(|c: char| !c.is_alphabetic()).all(is_mark)
        && amount::parse(cell, mark, "").is_ok()
        && !is_date(cell)
}

/// Whether an amount has what an identifier or a count lacks.
pub(crate) fn shows_money(cell: &str) -> bool {
    cell.contains(['.', ',', '-', '−', '(']) || currency::named_in(cell).next().is_some()
}

pub(crate) fn is_currency(cell: &str) -> bool {
    currency::meanings(cell).is_some()
}

/// A number that is longer than an extension.
pub(crate) fn is_phone(cell: &str) -> bool {
    let is_long = number::digits(cell, "").is_some_and(|(digits, _)| (7..=18).contains(&digits.len()));
    let is_decimal_or_ip = !cell.contains(['@', '+']) && [1, 3].contains(&cell.matches('.').count());
    is_long && !is_decimal_or_ip && !is_date(cell) && !is_time(cell)
}

pub(crate) fn is_extension(cell: &str) -> bool {
    (2..=6).contains(&cell.len()) && is_digits(cell)
}

/// `201@device` is a mailbox.
pub(crate) fn is_email(cell: &str) -> bool {
    cell.rsplit_once('@').is_some_and(|(_, domain)| domain.contains('.'))
}

/// The name of a person, a company or a place.
pub(crate) fn is_name(cell: &str) -> bool {
    let letters = cell.chars().filter(|c| c.is_alphabetic()).count();
    letters > 1
        && !has_digit(cell)
        && !cell.contains(['@', '_'])
        && yes_or_no(cell).is_none()
        && !is_currency(cell)
}

/// Words that a person has written, rather than a date, an amount or an account.
pub(crate) fn is_text(cell: &str) -> bool {
    let has_word = cell.chars().filter(|c| c.is_alphabetic()).count() > 3;
    has_word && !is_date(cell) && !is_amount(cell) && !is_iban(&cell.replace(' ', ""))
}

pub(crate) fn yes_or_no(cell: &str) -> Option<bool> {
    let is_yes = is_among("y yes true 1 x ja wahr oui", cell);
    (is_yes || is_among("n no false 0 nein falsch non", cell)).then_some(is_yes)
}

/// The first IBAN in a text, without the spaces that may group it.
pub(crate) fn iban_in(text: &str) -> Option<String> {
    let words: Vec<&str> = text.split(|c: char| !c.is_ascii_alphanumeric()).take(64).collect();
    let spans = (0..words.len()).flat_map(|start| (1..=9).map(move |length| start..start + length));
    spans.filter_map(|span| Some(words.get(span)?.concat())).find(|joined| is_iban(joined))
}

/// Checks the form and the check digits (ISO 13616).
fn is_iban(text: &str) -> bool {
    let Some((head, rest)) = text.split_at_checked(4).filter(|_| (15..=34).contains(&text.len())) else {
        return false;
    };
    let append = |sum: u32, digit: u32| (sum * if digit < 10 { 10 } else { 100 } + digit) % 97;
    matches!(head.as_bytes(), [b'A'..=b'Z', b'A'..=b'Z', b'0'..=b'9', b'0'..=b'9'])
        && !rest.contains(char::is_lowercase)
        && rest.chars().chain(head.chars()).filter_map(|c| c.to_digit(36)).fold(0, append) == 1
}
