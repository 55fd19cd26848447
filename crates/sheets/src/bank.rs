//! Bank statements: CAMT.053 (ISO 20022), OFX, MT940, or a table as banks export it.

mod amounts;
mod camt;
mod collector;
mod columns;
mod format;
mod mt940;
mod ofx;
mod running;
mod table;
mod texts;

use jiff::civil::Date;
use tandem_state::billing::money::Money;
use tandem_state::bounds::truncate;
use tandem_state::commerce::bank::{BankCredit, NAME_MAX, TEXT_MAX};

use self::collector::Collector;
use crate::errors::{ImportError, excerpt};
use crate::mapping::Mapping;
use crate::report::Report;
use crate::table::{self as tables, Limits, decode_text};

/// The most bytes of a statement.
pub const BYTES_MAX: usize = 32 * 1024 * 1024;

/// The endings of the files in an archive that have a standard format. A bank may offer the same statement in
/// several, so only one counts.
const ENDINGS: [&str; 7] = [".xml", ".ofx", ".qfx", ".sta", ".mt940", ".940", ".swi"];
/// The texts that banks write in place of a reference.
const NO_REFERENCE: [&str; 3] = ["NOTPROVIDED", "NONREF", "NOT PROVIDED"];

/// The contents of a statement.
#[derive(Debug, Default)]
pub struct Statement {
    /// In the order of the file, for each account and currency.
    pub credits: Vec<BankCredit>,
    /// The number of outgoing transactions.
    pub debits: usize,
    /// The outgoing transactions that the bank marks as a reversal or a return. Their amounts are positive.
    pub reversals: Vec<BankCredit>,
    /// The other ones that could be read.
    pub outgoing: Vec<BankCredit>,
    /// The number of outgoing transactions that are in neither list, because they are invalid or too many.
    pub unread_debits: usize,
    /// One for each statement in the file. A table has one for each account and currency.
    pub periods: Vec<Period>,
    /// The number of transactions that the bank has not booked.
    pub pending: usize,
    pub report: Report,
}

/// The transactions of one account between two balances. The periods of one file can overlap.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Period {
    /// The IBAN or the number, in the form of [`BankCredit::account`]. Empty if the file does not name it.
    pub account: String,
    pub currency: String,
    /// The balance before the first transaction. Its date is that transaction's, or an earlier one. OFX has none.
    pub opening: Option<Balance>,
    /// The balance after the last transaction. In OFX it is that of the download, which can be after the period.
    pub closing: Option<Balance>,
    /// The booked credits less the booked debits.
    pub movement: Money,
}

/// A booked balance of an account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Balance {
    /// Such as `2027-01-31`.
    pub date: String,
    /// Negative if the account is overdrawn.
    pub amount: Money,
}

impl Balance {
    fn of((date, amount): (Date, Money)) -> Balance {
        Balance { date: date.to_string(), amount }
    }
}

/// Reads a statement. `currency` applies to a file that states none, and may be empty.
pub fn read(bytes: &[u8], mapping: &Mapping, currency: &str) -> Result<Statement, ImportError> {
    let mut collector = Collector::default();
    let text = decode_text(bytes).ok();
    if let Some(read) = text.and_then(|text| read_standard(&text, currency, &mut collector)) {
        return Ok(read.map(|()| collector.finish())?);
    }
    let files = tables::files_ending_in(&ENDINGS, bytes, BYTES_MAX)?;
    if files.is_empty() || mapping.get("file").is_some_and(|name| files.iter().all(|(own, _)| own != name)) {
        return table::read(bytes, mapping, currency);
    }
    for (name, bytes) in
        files.iter().filter(|(name, _)| mapping.get("file").is_none_or(|wanted| wanted == name))
    {
        let read = decode_text(bytes).map_err(|why| why.text).and_then(|text| {
            read_standard(&text, currency, &mut collector).ok_or("the file is not CAMT, OFX or MT940")?
        });
        read.map_err(|why| format!("{}: {why}", excerpt(name)))?;
    }
    Ok(collector.finish())
}

/// `None` if the text is in no standard format.
fn read_standard(text: &str, currency: &str, collector: &mut Collector) -> Option<Result<(), String>> {
    let text = text.trim_start_matches('\u{feff}');
    if ofx::is_ofx(text) {
        Some(ofx::read(text, currency, collector))
    } else if text.trim_start().starts_with('<') {
        Some(camt::read(text, collector))
    } else {
        mt940::is_mt940(text).then(|| mt940::read(text, collector))
    }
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
        BankCredit {
            date: self.date.to_string(),
            value_date: self.value_date.unwrap_or(self.date).to_string(),
            amount: self.amount,
            currency: self.currency.to_ascii_uppercase(),
            reference: line(real_reference(self.reference), NAME_MAX),
            payer: line(self.payer, NAME_MAX),
            text: line(self.text, TEXT_MAX),
            account: account_number(self.account),
        }
    }
}

fn line(text: &str, bytes_max: usize) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
    truncate(&words.collect::<Vec<_>>().join(" "), bytes_max).to_owned()
}

fn account_number(text: &str) -> String {
    line(text, NAME_MAX).replace(' ', "").to_ascii_uppercase()
}

fn real_reference(text: &str) -> &str {
    if NO_REFERENCE.iter().any(|none| none.eq_ignore_ascii_case(text)) { "" } else { text }
}

fn is_currency(text: &str) -> bool {
    text.len() == 3 && text.bytes().all(|byte| byte.is_ascii_alphabetic())
}
