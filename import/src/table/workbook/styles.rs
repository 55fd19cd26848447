//! The number formats of a workbook's cells. A format makes a number a date, or gives it a currency.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use jiff::civil::{DateTime, Time, date};

use super::xml::{self, Node};
use crate::table::archive::Archive;

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) enum Format {
    #[default]
    Plain,
    Date,
    Currency(String),
}

/// The format of each cell style, by its index.
pub(super) fn read(archive: &mut Archive<'_>) -> Result<Vec<Format>, String> {
    let (mut codes, mut formats, mut is_in_cell_styles) = (BTreeMap::new(), Vec::new(), false);
    xml::read(archive, "xl/styles.xml", |node| match node {
        Node::Open("numFmt", format) => codes.extend(format.number("numFmtId").zip(format.get("formatCode"))),
        Node::Open("cellXfs", _) => is_in_cell_styles = true,
        Node::Close("cellXfs") => is_in_cell_styles = false,
        Node::Open("xf", style) if is_in_cell_styles => {
            let id = style.number("numFmtId").unwrap_or(0);
            formats.push(Format::of(id, codes.get(&id).map(String::as_str)));
        }
        _ => {}
    })?;
    Ok(formats)
}

impl Format {
    fn of(id: usize, code: Option<&str>) -> Format {
        match code {
            Some(code) if is_date(code) => Format::Date,
            Some(code) => currency(id, code).map_or(Format::Plain, Format::Currency),
            None if matches!(id, 14..=22 | 27..=36 | 45..=47 | 50..=58) => Format::Date,
            None => Format::Plain,
        }
    }

    /// The text of a number in this format. `is_1904` selects the date system of old Macs.
    pub(super) fn show(&self, number: f64, is_1904: bool) -> String {
        // Spreadsheets show 15 significant digits. Further digits are the error of binary fractions.
        let plain = || format!("{number:.14e}").parse().unwrap_or(number).to_string();
        match self {
            Format::Plain => plain(),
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
        assert_eq!(Format::of(14, None).show(44_561.0, true), "2026-01-01");
    }
}
