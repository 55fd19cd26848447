//! Finds the columns in which a payer can have written an invoice's number, and joins a row's text from them.
//!
//! Overlapping files are compared by their texts. So a row's text depends on that row and the header alone.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::Message;
use tandem_state::commerce::bank::TEXT_MAX;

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
const COUNTERPARTS: &str = "payer sender counter gegen tegen contre";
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
    let payers =
        payers.only(|column| column.says(COUNTERPARTS) || !column.says("konto account acct compte cuenta"));
    sheet.take(Field::Payer, &payers.only(|column| is_harmless(sheet, column.at)));
    let (texts, width) = (Texts::of(sheet), sheet.header.and_then(Row::fields).unwrap_or(usize::MAX));
    let stated: Vec<String> = sheet.rows.iter().map(|row| texts.stated(*row)).collect();
    let adds = |column: &&Column<'_>| {
        let (is_message, mut rows) = (column.says(MESSAGES), sheet.rows.iter().zip(&stated));
        (is_message || !column.says(BANKS_OWN))
            && rows.any(|(row, stated)| texts.is_news(stated, is_message, row.cell(column.at)))
    };
    let others = sheet.unread().filter(adds).map(|column| column.at);
    let others: Vec<usize> = others.filter(|at| *at < width && is_harmless(sheet, *at)).collect();
    others.into_iter().for_each(|column| sheet.judge(column, Field::MoreText));
    Ok(())
}

/// The columns of a row's text.
pub(super) struct Texts {
    /// Those that a header or the mapping names, in order.
    named: Vec<usize>,
    has_main: bool,
    /// The others, and whether each one's header speaks of a message.
    judged: Vec<(usize, bool)>,
    /// The number of the header's columns.
    width: usize,
}

impl Texts {
    pub(super) fn of(sheet: &Sheet<'_>) -> Texts {
        let more =
            sheet.columns.iter().zip(&sheet.roles).filter(|(_, role)| **role == Role::Read(Field::MoreText));
        let (judged, more): (Vec<&Column<'_>>, Vec<&Column<'_>>) =
            more.map(|(column, _)| column).partition(|column| sheet.judged.contains(&column.at));
        let main = MAIN.iter().filter_map(|field| sheet.column(*field));
        Texts {
            has_main: main.clone().next().is_some(),
            named: main.chain(more.iter().map(|column| column.at)).collect(),
            judged: judged.iter().map(|column| (column.at, column.says(MESSAGES))).collect(),
            width: sheet.header.and_then(Row::fields).unwrap_or(usize::MAX),
        }
    }

    pub(super) fn of_row(&self, row: Row<'_>) -> String {
        let stated = self.stated(row);
        let judged =
            self.judged.iter().filter(|(at, is_message)| self.is_news(&stated, *is_message, row.cell(*at)));
        let more = judged.map(|(at, _)| row.cell(*at)).chain(row.cells().skip(self.width));
        more.fold(stated.clone(), |all, part| all + " " + part)
    }

    fn stated(&self, row: Row<'_>) -> String {
        let parts = self.named.iter().map(|at| real_reference(row.cell(*at))).filter(|part| !part.is_empty());
        parts.collect::<Vec<_>>().join(" ")
    }

    /// Whether a cell says more than the named columns. Beside their text, only a number can: that of an invoice.
    fn is_news(&self, stated: &str, is_message: bool, cell: &str) -> bool {
        // A text that is only a number counts as that of an invoice, and must stay so.
        let has_room = stated.is_empty()
            || (cells::has_digit(cell) && stated.len() < TEXT_MAX && !cells::is_digits(stated));
        let is_written = || match (is_message, self.has_main) {
            (true, _) => !cells::is_date(cell),
            (false, true) => {
                cells::has_digit(cell) && (is_reference(cell) || (cells::is_text(cell) && cell.contains(' ')))
            }
            (false, false) => is_reference(cell) || cells::is_text(cell),
        };
        has_room && !cells::is_blank(real_reference(cell)) && !stated.contains(cell) && is_written()
    }
}

/// Whether a cell is like `INV-1001`.
fn is_reference(cell: &str) -> bool {
    let is_series = |series: &str| !series.is_empty() && series.chars().all(char::is_alphabetic);
    cell.len() < 20
        && cell.split_once('-').is_some_and(|(series, _)| is_series(series))
        && !cells::is_amount(cell)
}

/// Takes out the rows that only continue the text above them, and returns those texts by their lines.
pub(super) fn continuations<'a>(sheet: &mut Sheet<'a>) -> BTreeMap<usize, &'a str> {
    let columns: Vec<usize> =
        MAIN.iter().filter_map(|field| sheet.column(*field)).filter(|at| *at > 0).collect();
    let text = |row: Row<'a>| {
        let is_alone = row.filled_cells().nth(1).is_none();
        columns.iter().map(|at| row.cell(*at)).find(|cell| is_alone && !cell.is_empty())
    };
    let mut above: BTreeSet<usize> =
        sheet.rows.iter().filter(|row| text(**row).is_none()).map(|row| row.line()).collect();
    let alone = sheet.rows.iter().chain(&sheet.remarks).filter_map(|row| Some((row.line(), text(*row)?)));
    let mut found: BTreeMap<usize, &str> = alone.collect();
    found.retain(|line, _| above.contains(&(line - 1)) && above.insert(*line));
    sheet.rows.retain(|row| !found.contains_key(&row.line()));
    sheet.remarks.retain(|row| !found.contains_key(&row.line()));
    found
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
