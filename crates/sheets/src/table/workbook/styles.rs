//! The number formats of a workbook's cells. A format makes a number a date, or gives it a currency.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use jiff::civil::{DateTime, Time, date};

use tandem_state::Message;

use super::xml::{self, Node};
use crate::rates::{is_hundredth, is_money};
use crate::table::archive::Archive;

/// Each style evaluates its format code, and may copy it. Excel's own limits are lower.
const STYLES_MAX: usize = 100_000;
const CODE_BYTES_MAX: usize = 1_024;

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) enum Format {
    #[default]
    Plain,
    Date,
    /// A currency, or a hundredth such as `p`.
    Currency(String),
    Percent,
    /// A whole number with thousands separators.
    Grouped,
    /// A whole number with leading zeros up to this width.
    Padded(usize),
}

/// How a cell is shown.
pub(super) struct Style {
    pub(super) format: Format,
    pub(super) is_struck: bool,
}

/// The cell styles, by their index.
pub(super) fn read(archive: &mut Archive<'_>) -> Result<Vec<Style>, Message> {
    let (mut codes, mut formats, mut is_in_cell_styles) = (BTreeMap::new(), Vec::new(), false);
    let mut struck_fonts = Vec::new();
    let (mut is_in_fonts, mut is_too_large) = (false, false);
    xml::read(archive, "xl/styles.xml", |node| match node {
        Node::Open("numFmt", format) => match format.get("formatCode") {
            Some(code) if code.len() > CODE_BYTES_MAX => is_too_large = true,
            code => codes.extend(format.number("numFmtId").zip(code)),
        },
        Node::Open("fonts", _) => is_in_fonts = true,
        Node::Close("fonts") => is_in_fonts = false,
        Node::Open("font", _) if is_in_fonts => struck_fonts.push(false),
        Node::Open("strike", strike) if is_in_fonts => {
            struck_fonts.pop();
            struck_fonts.push(strike.get("val").is_none() || strike.is_set("val"));
        }
        Node::Open("cellXfs", _) => is_in_cell_styles = true,
        Node::Close("cellXfs") => is_in_cell_styles = false,
        Node::Open("xf", _) if formats.len() >= STYLES_MAX => is_too_large |= is_in_cell_styles,
        Node::Open("xf", style) if is_in_cell_styles => {
            let id = style.number("numFmtId").unwrap_or(0);
            let is_struck = struck_fonts.get(style.number("fontId").unwrap_or(0)) == Some(&true);
            formats.push(Style { format: Format::of(id, codes.get(&id).map(String::as_str)), is_struck });
        }
        _ => {}
    })?;
    if is_too_large {
        return Err(format!(
            "the workbook exceeds the limit of {STYLES_MAX} cell styles, or {CODE_BYTES_MAX} bytes for a number format"
        ).into());
    }
    Ok(formats)
}

impl Format {
    fn of(id: usize, code: Option<&str>) -> Format {
        match code {
            Some(code) if is_date(code) => Format::Date,
            Some(code) => unit(id, code).map_or_else(|| Format::of_number(code), Format::Currency),
            None if matches!(id, 9 | 10) => Format::Percent,
            None if matches!(id, 3 | 37 | 38 | 41) => Format::Grouped,
            None if matches!(id, 14..=22 | 27..=36 | 45..=47 | 50..=58) => Format::Date,
            None => Format::Plain,
        }
    }

    fn of_number(code: &str) -> Format {
        let digits: String =
            code.split(';').next().unwrap_or_default().matches(['0', '#', '.', ',']).collect();
        match digits.as_str() {
            _ if code.contains('%') && !code.contains("\"%") && !code.contains("\\%") => Format::Percent,
            _ if digits.contains(',') && !digits.contains('.') => Format::Grouped,
            _ if (2..=20).contains(&digits.len()) && digits.bytes().all(|byte| byte == b'0') => {
                Format::Padded(digits.len())
            }
            _ => Format::Plain,
        }
    }

    /// The text of a number in this format. `is_1904` selects the date system of old Macs.
    pub(super) fn show(&self, number: f64, is_1904: bool) -> String {
        // Spreadsheets show 15 significant digits. Further digits are the error of binary fractions.
        let round = |number: f64| format!("{number:.14e}").parse().unwrap_or(number).to_string();
        let plain = || round(number);
        match self {
            Format::Padded(width) if number >= 0.0 && number.fract() == 0.0 => {
                format!("{:0>width$}", plain())
            }
            Format::Plain | Format::Grouped | Format::Padded(_) => plain(),
            Format::Percent => format!("{}%", round(number * 100.0)),
            Format::Currency(sign) => format!("{} {sign}", plain()),
            Format::Date => match date_time(number, is_1904) {
                Some(at) if number < 1.0 => at.strftime("%H:%M:%S").to_string(),
                Some(at) if at.time() == Time::midnight() => at.strftime("%Y-%m-%d").to_string(),
                Some(at) => at.strftime("%Y-%m-%d %H:%M:%S").to_string(),
                None => plain(),
            },
        }
    }
}

/// A spreadsheet counts days. It takes 1900 for a leap year, so this epoch is right from March 1900.
fn date_time(days: f64, is_1904: bool) -> Option<DateTime> {
    let epoch = if is_1904 { date(1904, 1, 1) } else { date(1899, 12, 30) };
    let since = SignedDuration::try_from_secs_f64((days * 86_400.0).round()).ok()?;
    epoch.at(0, 0, 0, 0).checked_add(since).ok()
}

/// Whether a format code has a letter of a date or time, outside its literal text and its brackets.
fn is_date(code: &str) -> bool {
    let mut characters = code.chars();
    while let Some(character) = characters.next() {
        match character.to_ascii_lowercase() {
            '"' => drop(characters.find(|other| *other == '"')),
            '[' => drop(characters.find(|other| *other == ']')),
            '\\' | '_' | '*' => drop(characters.next()),
            'y' | 'm' | 'd' | 'h' | 's' => return true,
            // Letters after a digit placeholder are a unit, as in `0.00 USD`.
            '0' | '#' => return false,
            _ => {}
        }
    }
    false
}

/// A whole number with its thousands separators, if its groups could be the prefixes of a list.
pub(super) fn as_list(digits: &str) -> Option<String> {
    if digits.len() < 4 || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let groups: Vec<_> = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy).collect();
    let are_alike = groups.iter().all(|group| group.get(..1) == digits.get(..1));
    (are_alike || digits.len().is_multiple_of(3)).then(|| groups.join(","))
}

/// The currency or the hundredth that a format shows, as a sign or as literal text such as `0.00"p"`.
fn unit(id: usize, code: &str) -> Option<String> {
    let outside_brackets = code.split('[').map(|part| part.split_once(']').map_or(part, |(_, rest)| rest));
    let text = outside_brackets.collect::<String>().replace(['\\', '"'], "");
    let words = || text.split(|c: char| !c.is_alphabetic() && c != '¢');
    let named = words().find(|word| is_money(word) && !is_hundredth(word)).map(str::to_owned);
    let whole = named.or_else(|| currency(id, code)).filter(|sign| !is_hundredth(sign));
    let hundredth = words().find(|word| is_hundredth(word)).map(str::to_owned);
    match (whole, hundredth) {
        (Some(whole), Some(hundredth)) => Some(format!("{whole} {hundredth}")),
        (whole, hundredth) => whole.or(hundredth).or_else(|| currency(id, code)),
    }
}

/// The currency that a format shows, as in `0.00 [$€-407]` or `"$"0.00`. The built-in formats are written with `$` but
/// show the reader's own currency, so they name none.
fn currency(id: usize, code: &str) -> Option<String> {
    const FIRST_CUSTOM_FORMAT: usize = 164;
    let sign = match code.split_once("[$") {
        Some((_, rest)) => rest.split(['-', ']']).next()?.trim(),
        None => code.matches(['$', '€', '£', '¥', '₹', '¢']).next()?,
    };
    let is_built_in = sign == "$" && id < FIRST_CUSTOM_FORMAT;
    (!sign.is_empty() && !is_built_in).then(|| sign.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_format_code_makes_a_number_a_date_or_an_amount() {
        let shown = |code, number| Format::of(164, Some(code)).show(number, false);
        assert_eq!(shown("[$-409]d\\-mmm\\-yy;@", 46_023.0), "2026-01-01");
        assert_eq!(shown("dd/mm/yyyy hh:mm", 46_023.5), "2026-01-01 12:00:00");
        assert_eq!(shown("h:mm", 0.25), "06:00:00");
        assert_eq!(shown("\"days\" 0;[Red]0", 3.0), "3");
        assert_eq!(shown("General", 0.1 + 0.2), "0.3");
        assert_eq!(shown("_-[$£-809]* #,##0.0000_-", 0.0125), "0.0125 £");
        assert_eq!(shown("0.00\\ \\c\\t", 1.4), "1.4 ct");
        assert_eq!(shown("\"USD \"0.00;[Red]0.00", 1.4), "1.4 USD");
        assert_eq!(shown("0.0¢", 1.4), "1.4 ¢");
        assert_eq!(shown("0.0%", 0.014), "1.4%");
        assert_eq!(shown("000000000000", 1_565_123_456.0), "001565123456");
        assert_eq!(Format::of(14, None).show(44_561.0, true), "2026-01-01");
    }
}
