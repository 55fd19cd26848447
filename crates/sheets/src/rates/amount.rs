//! Amounts as sheets write them: `0,014`, `£ 0.014`, `.014`, `1.4E-02`. Parsing is exact and uses no floats.

use tandem_state::billing::money::Money;
use tandem_state::{Message, message};

use super::currency;
use crate::{Answer, advise};

pub(super) const NOT_AN_AMOUNT: &str = "is not an amount such as 0.012";

/// How a sheet writes its amounts.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Format<'a> {
    pub(crate) currency: &'a str,
    /// Some amount shows that a comma is the decimal mark.
    pub(crate) has_decimal_comma: bool,
    pub(crate) in_cents: bool,
    /// Some amount has a unit such as `p`, so one with a currency sign is not in that unit.
    pub(crate) has_marked_cents: bool,
}

/// Splits a cell into its number and the text before and after it.
fn split(cell: &str) -> Option<(&str, [&str; 2])> {
    let start = cell.find(|c: char| c.is_ascii_digit() || ".,-".contains(c))?;
    let end = cell.rfind(|c: char| c.is_ascii_digit())? + 1;
    Some((cell.get(start..end)?, [cell.get(..start)?.trim(), cell.get(end..)?.trim()]))
}

/// The number in a cell that has nothing else but a currency.
fn bare_number(cell: &str) -> Option<&str> {
    let (number, units) = split(cell)?;
    let is_plain = units.iter().all(|unit| unit.is_empty() || currency::is_money(unit));
    (is_plain && millionths(number.trim_start_matches('-'), true, 0).is_ok()).then_some(number)
}

pub(crate) fn is_number(cell: &str) -> bool {
    bare_number(cell).is_some()
}

/// Whether a cell is a number with decimal places.
pub(crate) fn is_fraction(cell: &str) -> bool {
    bare_number(cell).is_some_and(|number| number.contains(['.', ',', 'e', 'E']))
}

/// Whether a cell has a comma that cannot be a thousands separator.
pub(crate) fn shows_decimal_comma(cell: &str) -> bool {
    cell.contains(',')
        && split(cell).is_some_and(|(number, _)| !number.contains('.') && !may_be_thousands(number))
}

pub(super) fn shows_cents(cell: &str) -> bool {
    split(cell).is_some_and(|(_, units)| units.into_iter().any(currency::is_hundredth))
}

fn may_be_thousands(number: &str) -> bool {
    let is_lead = |lead: &str| (1..=3).contains(&lead.len()) && !lead.starts_with('0');
    number.split_once(',').is_some_and(|(lead, rest)| is_lead(lead) && rest.len() == 3)
}

/// Parses an amount, and tells whether it was rounded to six decimal places.
pub(crate) fn parse(cell: &str, format: Format<'_>) -> Result<(Money, bool), Message> {
    let (number, units) = split(cell).ok_or(NOT_AN_AMOUNT)?;
    for unit in units.into_iter().filter(|unit| !unit.is_empty() && !currency::means(unit, format.currency)) {
        match currency::meanings(unit) {
            Some(_) => return Err(format!("differs from the deck's currency, {}", format.currency).into()),
            None if unit == "%" => return Err("is a percentage; write or format it as an amount".into()),
            None if !currency::is_hundredth(unit) => return Err(NOT_AN_AMOUNT.into()),
            None if format.in_cents => {}
            None => {
                return Err(advise!(
                    message!(unclear_unit, "is in cents or pence"),
                    "; if all prices are, use {}",
                    Answer::word("unit", "cents")
                ));
            }
        }
    }
    if number.starts_with('-') {
        return Err("is negative".into());
    }
    let is_whole = format.has_marked_cents && !shows_cents(cell) && units.iter().any(|unit| !unit.is_empty());
    Ok(millionths(number, format.has_decimal_comma, if format.in_cents && !is_whole { -2 } else { 0 })?)
}

/// Converts a number times `10^shift`, rounding half up.
fn millionths(number: &str, has_decimal_comma: bool, shift: i64) -> Result<(Money, bool), &'static str> {
    let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    if !has_decimal_comma && may_be_thousands(mantissa) {
        return Err("may have a decimal comma or a thousands separator; write it with a decimal point");
    }
    let convert = || {
        let (digits, places) = digits_and_places(mantissa)?;
        let power = i64::from(exponent.parse::<i16>().ok()?) + shift + 6 - i64::try_from(places).ok()?;
        let factor = 10_i128.checked_pow(u32::try_from(power.abs()).ok()?)?;
        let (value, is_rounded) = match power >= 0 {
            true => (digits.checked_mul(factor)?, false),
            false => (digits.checked_add(factor / 2)? / factor, digits % factor != 0),
        };
        Some((Money(i64::try_from(value).ok()?), is_rounded))
    };
    convert().ok_or(NOT_AN_AMOUNT)
}

/// The digits as one integer, and the number of decimal places. The last mark is the decimal mark, and only the other
/// mark may group thousands.
fn digits_and_places(mantissa: &str) -> Option<(i128, usize)> {
    let (whole, places) = mantissa.rsplit_once(['.', ',']).unwrap_or((mantissa, ""));
    let group_mark = if mantissa.get(whole.len()..)?.starts_with(',') { '.' } else { ',' };
    if whole.split(group_mark).skip(1).any(|group| group.len() != 3) || whole.len() + places.len() == 0 {
        return None;
    }
    let mut digits = whole.chars().filter(|c| *c != group_mark).chain(places.chars());
    let value =
        digits.try_fold(0_i128, |value, c| value.checked_mul(10)?.checked_add(c.to_digit(10)?.into()))?;
    Some((value, places.len()))
}
