//! Bank statements: CAMT.053 (ISO 20022), or a table as banks export it.

mod camt;
mod columns;
mod format;
mod table;

use jiff::civil::Date;
use tandem_state::billing::money::Money;
use tandem_state::bounds::truncate;
use tandem_state::commerce::bank::{BankCredit, NAME_MAX, TEXT_MAX};

use crate::errors::{ImportError, excerpt};
use crate::mapping::Mapping;
use crate::report::Report;
use crate::table::{self as tables, Limits, decode_text};

/// The most bytes of a statement.
pub const BYTES_MAX: usize = 32 * 1024 * 1024;

/// The texts that banks write in place of a reference.
const NO_REFERENCE: [&str; 3] = ["NOTPROVIDED", "NONREF", "NOT PROVIDED"];

/// The contents of a statement.
#[derive(Debug, Default)]
pub struct Statement {
    /// In the order of the file.
    pub credits: Vec<BankCredit>,
    /// The number of outgoing transactions.
    pub debits: usize,
    /// The outgoing transactions that the bank marks as a reversal or a return. Their amounts are positive.
    pub reversals: Vec<BankCredit>,
    /// The other ones that could be read.
    pub outgoing: Vec<BankCredit>,
    /// The number of transactions that the bank has not booked.
    pub pending: usize,
    pub report: Report,
}

/// Reads a statement. `currency` applies to a table that states none, and may be empty.
pub fn read(bytes: &[u8], mapping: &Mapping, currency: &str) -> Result<Statement, ImportError> {
    let is_xml = |text: &str| text.trim_start_matches('\u{feff}').trim_start().starts_with('<');
    if let Some(text) = decode_text(bytes).ok().filter(|text| is_xml(text)) {
        return Ok(camt::Parser::default().read(&text)?.finish());
    }
    let files = tables::xml_files(bytes, BYTES_MAX)?;
    if files.is_empty() || mapping.get("file").is_some_and(|name| files.iter().all(|(own, _)| own != name)) {
        return table::read(bytes, mapping, currency);
    }
    let add = |parser: camt::Parser, (name, bytes): &(String, Vec<u8>)| {
        decode_text(bytes)
            .and_then(|text| Ok(parser.read(&text)?))
            .map_err(|why| format!("{}: {why}", excerpt(name)))
    };
    let mut chosen = files.iter().filter(|(name, _)| mapping.get("file").is_none_or(|wanted| wanted == name));
    Ok(chosen.try_fold(camt::Parser::default(), add)?.finish())
}

/// Names the layout of a table by its header, so that a saved mapping finds the same bank's next statement. `None` for
/// CAMT, and for a file with several tables.
pub fn layout_name(bytes: &[u8]) -> Option<String> {
    let is_header = |row: &tables::Row<'_>| !row.cells().any(columns::SCHEMA.is_data);
    let widest = |table: &tables::Table| table.rows().take(tables::SAMPLE_ROWS).map(tables::Row::width).max();
    let fit = |table: &tables::Table| widest(table).unwrap_or(0);
    let table =
        tables::Reader::read(bytes, &Mapping::default(), Limits::of_tenant(bytes.len()), &fit).ok()?;
    let first = table.rows().position(|row| !is_header(&row) && row.filled_cells().count() > 2)?;
    let header = table.rows().take(first).filter(is_header).max_by_key(|row| row.width());
    let name = match header.filter(|row| row.width() > 1) {
        Some(header) => header.cells().collect::<Vec<_>>().join("|").to_lowercase(),
        None => format!("{} columns", table.row(first).map(|row| row.fields().unwrap_or(row.width()))?),
    };
    Some(truncate(&name, TEXT_MAX).to_owned())
}

/// A transaction as a file has it.
struct Incoming<'a> {
    date: Date,
    value_date: Option<Date>,
    amount: Money,
    currency: &'a str,
    reference: &'a str,
    payer: &'a str,
    text: &'a str,
    account: &'a str,
}

impl Incoming<'_> {
    /// The form in which it is stored and compared.
    fn into_credit(self) -> BankCredit {
        let line = |text: &str, max: usize| {
            let words: Vec<&str> = text
                .split(|c: char| c.is_whitespace() || c.is_control())
                .filter(|word| !word.is_empty())
                .collect();
            truncate(&words.join(" "), max).to_owned()
        };
        BankCredit {
            date: self.date.to_string(),
            value_date: self.value_date.unwrap_or(self.date).to_string(),
            amount: self.amount,
            currency: self.currency.to_ascii_uppercase(),
            reference: line(real_reference(self.reference), NAME_MAX),
            payer: line(self.payer, NAME_MAX),
            text: line(self.text, TEXT_MAX),
            account: line(self.account, NAME_MAX).replace(' ', "").to_ascii_uppercase(),
        }
    }
}

fn real_reference(text: &str) -> &str {
    if NO_REFERENCE.iter().any(|none| none.eq_ignore_ascii_case(text)) { "" } else { text }
}

fn is_currency(text: &str) -> bool {
    text.len() == 3 && text.bytes().all(|byte| byte.is_ascii_alphabetic())
}
