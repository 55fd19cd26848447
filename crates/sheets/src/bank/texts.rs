//! Finds the columns in which a payer can have written an invoice's number, and joins a row's text from them.
//!
//! Overlapping files are compared by their texts. So a row's text depends on that row and the header alone.

use tandem_state::Message;

use super::columns::{self, Field, SCHEMA, Sheet};
use super::real_reference;
use crate::cells;
use crate::judge::{Clue, Column};
use crate::layout::{Role, is_among};
use crate::table::Row;

const MAIN: [Field; 3] = [Field::Text, Field::Reference, Field::Description];
/// The headers of texts that some banks spread over numbered columns.
const NUMBERED: &str = "vwz verwendungszweck omschrijving mededeling reference description details memo text \
    narrative remittanceinformation";
const MESSAGES: &str = "purpose narrat message memo note comment remark remit invoice zweck mitteil nachricht mededel \
    kenmerk communic motif observ causal tytul zprava viesti viite meddel melding kid ocr kozlemeny назначение";
/// Stems in the headers of columns whose digits a payer has not written.
const BANKS_OWN: &str = "id uid iban bic swift blz bank account acct konto rekening compte cuenta card karte address \
    adres street city zip postal mail phone category kategor categor balance saldo mandat creditor glaubiger url \
    time original";
const PAYER: Clue = Clue {
    fits: cells::is_text,
    hints: "payer sender debtor remitter absender auftraggeber avsandare nadawca maksaja | counterpart partner \
        contrepartie tegenpartij gegenkonto kontrahent | name naam namn navn nom nombre nome nazwa nazev",
    against: &["id iban bic bank own card file category product"],
};

pub(super) fn find(sheet: &mut Sheet<'_>) -> Result<(), Message> {
    for wanted in sheet.mapping.all("more_text") {
        sheet.assign(sheet.only(wanted)?, Role::Read(Field::MoreText));
    }
    let is_numbered = |column: &usize| {
        let header = (SCHEMA.normalize)(sheet.header_of(*column));
        let name = header.trim_end_matches(|c: char| c.is_ascii_digit());
        let has_prose =
            || sheet.values(*column).any(|cell| cell.chars().filter(|c| c.is_alphabetic()).count() > 3);
        (name.len() < header.len() && is_among(NUMBERED, name)) || (sheet.header.is_none() && has_prose())
    };
    let is_harmless = |sheet: &Sheet<'_>, column: usize| columns::doubt(sheet, column).is_none();
    let whole: Vec<usize> =
        sheet.unknown().filter(is_numbered).filter(|at| is_harmless(sheet, *at)).collect();
    whole.into_iter().for_each(|column| sheet.assign(column, Role::Read(Field::MoreText)));
    // The account's holder is the same in each row.
    let payers =
        sheet.candidates(&PAYER).named().only(|column| column.cells.len() < 3 || column.distinct() > 1);
    sheet.take(Field::Payer, &payers.only(|column| is_harmless(sheet, column.at)));
    let adds = |column: &&Column<'_>| {
        let mut rows = sheet.rows.iter();
        rows.any(|row| adds_to(sheet, &stated(sheet, *row), column, row.cell(column.at)))
            && is_harmless(sheet, column.at)
    };
    let width = sheet.header.and_then(Row::fields).unwrap_or(usize::MAX);
    let open = sheet
        .unread()
        .filter(|column| column.at < width && (column.says(MESSAGES) || !column.says(BANKS_OWN)));
    let others: Vec<usize> = open.filter(adds).map(|column| column.at).collect();
    others.into_iter().for_each(|column| sheet.judge(column, Field::MoreText));
    Ok(())
}

/// Whether a cell says more than the known columns. Beside their text, only a number can: that of an invoice.
fn adds_to(sheet: &Sheet<'_>, stated: &str, column: &Column<'_>, cell: &str) -> bool {
    // A text that is only a number counts as that of an invoice, and must stay so.
    let is_news = stated.is_empty() || (cells::has_digit(cell) && !cells::is_digits(stated));
    let is_written = || match column.says(MESSAGES) {
        true => !cells::is_date(cell),
        false if MAIN.iter().any(|field| sheet.has(*field)) => {
            cells::has_digit(cell) && (is_reference(cell) || (cells::is_text(cell) && cell.contains(' ')))
        }
        false => is_reference(cell) || cells::is_text(cell),
    };
    is_news && !cells::is_blank(real_reference(cell)) && !stated.contains(cell) && is_written()
}

/// Whether a cell is like `INV-1001`.
fn is_reference(cell: &str) -> bool {
    let is_series = |series: &str| !series.is_empty() && series.chars().all(char::is_alphabetic);
    cell.len() < 20
        && cell.split_once('-').is_some_and(|(series, _)| is_series(series))
        && !cells::is_amount(cell)
}

/// The text in the columns that a header or the mapping names.
fn stated<'a>(sheet: &Sheet<'a>, row: Row<'a>) -> String {
    let main = MAIN.map(|field| sheet.cell(row, field));
    let more = more_columns(sheet).filter(|at| !sheet.judged.contains(at)).map(|at| row.cell(at));
    let parts = main.into_iter().chain(more).map(real_reference).filter(|part| !part.is_empty());
    parts.collect::<Vec<_>>().join(" ")
}

fn more_columns(sheet: &Sheet<'_>) -> impl Iterator<Item = usize> {
    (0..).zip(&sheet.roles).filter(|(_, role)| **role == Role::Read(Field::MoreText)).map(|(at, _)| at)
}

pub(super) fn of<'a>(sheet: &Sheet<'a>, row: Row<'a>) -> String {
    let stated = stated(sheet, row);
    let judged =
        more_columns(sheet).filter(|at| sheet.judged.contains(at)).filter_map(|at| sheet.columns.get(at));
    let more = judged.filter(|column| adds_to(sheet, &stated, column, row.cell(column.at)));
    let surplus = row.cells().skip(sheet.header.and_then(Row::fields).unwrap_or(usize::MAX));
    more.map(|column| row.cell(column.at))
        .chain(surplus)
        .fold(stated.clone(), |all, part| format!("{all} {part}"))
}

/// Whether the cells beyond the header continue its last column, which some banks do not quote. They do not if they may
/// come from a comma in an amount.
pub(super) fn has_surplus_text<'a>(sheet: &Sheet<'a>, row: Row<'a>) -> bool {
    let last = sheet.header.and_then(Row::fields).unwrap_or_default().saturating_sub(1);
    let texts = [Field::Text, Field::Reference, Field::Description, Field::MoreText].map(Role::Read);
    let is_split = |at: usize| {
        let next = row.cell(at + 1);
        !row.cell(at).contains(['.', ',']) && cells::has_digit(row.cell(at)) && cells::is_amount(next)
    };
    sheet.roles.get(last).is_some_and(|role| texts.contains(role))
        && ![Field::Amount, Field::Credit, Field::Debit]
            .into_iter()
            .filter_map(|field| sheet.column(field))
            .any(is_split)
}
