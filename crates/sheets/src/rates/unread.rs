//! Finds the columns that are not read but could change a price, by their headers and by their values.

use tandem_state::{Message, message};

use super::columns::{Field, Sheet, words};
use super::{amount, currency, judged, prefix, status};
use crate::cells::date::{self, Bound, Order};
use crate::layout::{Doubt, is_among};
use crate::table::Row;
use crate::{Answer, advise};

/// Words in the headers of columns whose numbers describe a row without changing its price.
const DESCRIPTIVE: &str = "id lata ocn mcc mnc asr acd pdd difference diff delta variance old previous prev updated \
    modified created issued version";
/// Starts of words in the headers of columns whose numbers are prices, durations or dates.
const PRICING: &str = "rate price cost fee charge surcharge tariff tarif preis prix discount tax vat peak weekend \
    night evening connect setup min max incr init first next subseq interval dur puls round bill period sec grace \
    free unit per eff valid expir start end date time day hour origin caller";
/// Words in the headers of columns in which any value can restrict a row.
const RESTRICTING: &str =
    "blocked barred deleted disabled inactive exact currency unit timeband jurisdiction";
/// Words in the headers of columns whose digits may be part of the prefix.
const NUMBERING: &str = "country area city prefix cc npa nxx block ndc";
/// Words in the headers of columns in which "no" withdraws a row.
const ENABLING: &str = "active enabled available allowed supported";
/// Words in the headers of columns in which "yes" only describes a row.
const CLASSIFYING: &str = "mobile fixed landline geographic new changed change cli ncli fax sms";
const COMMENTING: &str = "comment comments note notes remark remarks info bemerkung hinweis";
/// Phrases with which a comment changes its row's price, or withdraws it.
const TERMS: [&str; 7] =
    ["per call", "per sec", "surcharge", "in cents", "do not ", "not routed", "no longer"];

/// One refusal for each such column.
pub(super) fn check(sheet: &Sheet<'_>, own_currency: &str) -> impl Iterator<Item = Message> {
    sheet.questions(move |column| {
        let row =
            first_relevant_row(sheet, column).or_else(|| first_with_terms(sheet, column, own_currency))?;
        Some(Doubt { row, subject: "a price", field: judged::fields_for(sheet, column) })
    })
}

/// The first row with another currency in a column of currencies, or with a comment that has terms of its own.
fn first_with_terms<'a>(sheet: &Sheet<'a>, column: usize, own_currency: &str) -> Option<Row<'a>> {
    let is_other = |name: &str| !currency::means(name, own_currency);
    if sheet.has_only(column, |cell| currency::meanings(cell).is_some()) {
        return sheet.first_with(column, is_other);
    }
    let has_terms = |cell: &str| {
        let text = cell.to_lowercase();
        TERMS.iter().any(|term| text.contains(term))
            || currency::named_in(cell).any(|name| !name.contains(char::is_lowercase) && is_other(name))
    };
    sheet.header_has(column, COMMENTING).then(|| sheet.first_with(column, has_terms)).flatten()
}

fn first_relevant_row<'a>(sheet: &Sheet<'a>, column: usize) -> Option<Row<'a>> {
    let header: Vec<String> = words(sheet.header_of(column)).collect();
    let has = |list: &str| list.split(' ').any(|key| header.iter().any(|word| word == key));
    let (is_descriptive, is_restricting) = (has(DESCRIPTIVE), has(RESTRICTING));
    let (is_numbering, is_enabling, is_classifying) = (has(NUMBERING), has(ENABLING), has(CLASSIFYING));
    let is_pricing =
        header.is_empty() || PRICING.split(' ').any(|key| header.iter().any(|word| word.starts_with(key)));
    let is_relevant = |row: &&Row<'a>| match row.cell(column) {
        "" => false,
        cell if status::is_withdrawn(cell) => true,
        cell if is_nothing(cell) => is_enabling,
        _ if is_descriptive => false,
        cell if is_among("y yes true x", cell) => !is_enabling && !is_classifying,
        cell if is_restricting => {
            !words(cell).all(|word| ["per", "min", "minute", "minutes"].contains(&word.as_str()))
        }
        cell if !cell.bytes().take(6).any(|byte| byte.is_ascii_digit()) => is_time_band(cell),
        cell if is_numbering && prefix::is_prefix(cell) => !is_part_of_prefix(sheet, **row, cell),
        cell => {
            (is_pricing && !is_name(cell))
                || amount::is_fraction(cell)
                || cell.ends_with('%')
                || is_timing(cell)
        }
    };
    let row = sheet.rows.iter().find(is_relevant).copied();
    row.or_else(|| sheet.rows.first().copied().filter(|_| !is_descriptive && holds_increments(sheet, column)))
}

/// One note for each column that marks a minority of the rows with a 1, and the others with a 0.
pub(super) fn flags(sheet: &Sheet<'_>) -> impl Iterator<Item = Message> {
    let is_flag = |column: &usize| {
        let marked = || sheet.values(*column).filter(|cell| *cell == "1").count();
        sheet.has_only(*column, |cell| ["0", "1"].contains(&cell))
            && (1..sheet.values(*column).count().div_ceil(2)).contains(&marked())
            && ![DESCRIPTIVE, ENABLING, CLASSIFYING].iter().any(|list| sheet.header_has(*column, list))
    };
    sheet.unknown().filter(is_flag).map(|column| sheet.label(column)).map(|label| {
        let note = message!(unclear_column(label), "the column {label:?} marks some rows, and is not read");
        advise!(note, "; if it bars them, use {}", Answer::text("barred", &label))
    })
}

/// Whether a cell is zero or says "no".
fn is_nothing(cell: &str) -> bool {
    cell.chars().all(|c| "0.,-% $€£".contains(c))
        || ["no", "n", "false", "none", "n/a"].iter().any(|word| word.eq_ignore_ascii_case(cell))
}

/// Whether a cell is a name with digits, such as `Zone 1`.
fn is_name(cell: &str) -> bool {
    cell.starts_with(char::is_alphabetic) && !amount::is_number(cell)
}

fn is_time_band(cell: &str) -> bool {
    ["off-peak", "off peak", "offpeak", "weekend"].iter().any(|band| band.eq_ignore_ascii_case(cell))
}

fn is_part_of_prefix<'a>(sheet: &Sheet<'a>, row: Row<'a>, cell: &str) -> bool {
    let parts = [Field::Prefix, Field::Country, Field::Area, Field::Npa, Field::Nxx]
        .map(|field| sheet.cell(row, field));
    let (whole, part) = (prefix::digits(&parts.concat()), prefix::digits(cell));
    whole.contains(&part) || (sheet.has(Field::Npa) && part == "1")
}

/// Whether a cell is a date, or increments such as `60/1`.
fn is_timing(cell: &str) -> bool {
    let is_date = |order| cell.contains(['-', '/', '.']) && date::parse(cell, order, Bound::Start).is_some();
    cell.split_once('/').is_some_and(|(first, next)| is_increment(first) && is_increment(next))
        || is_date(Order::DayFirst)
        || is_date(Order::MonthFirst)
}

fn is_increment(cell: &str) -> bool {
    ["1", "6", "30", "60"].contains(&cell)
}

fn holds_increments(sheet: &Sheet<'_>, column: usize) -> bool {
    sheet.values(column).all(is_increment) && sheet.values(column).any(|cell| cell.len() > 1)
}
