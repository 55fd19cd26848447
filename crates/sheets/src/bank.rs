//! Bank statements: CAMT.053 (ISO 20022), or a table as banks export it. Only incoming transfers are kept.

mod amount;
mod camt;
mod table;

use jiff::civil::Date;
use tandem_state::billing::money::Money;
use tandem_state::bounds::truncate;
use tandem_state::commerce::bank::{BankCredit, NAME_MAX, TEXT_MAX};

use crate::errors::ImportError;
use crate::mapping::Mapping;
use crate::report::Report;
use crate::table::decode_text;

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
    /// The number of transactions that the bank has not booked.
    pub pending: usize,
    pub report: Report,
}

/// Reads a statement. `currency` applies to a table that states none, and may be empty.
pub fn read(bytes: &[u8], mapping: &Mapping, currency: &str) -> Result<Statement, ImportError> {
    match decode_text(bytes) {
        Ok(text) if text.trim_start_matches('\u{feff}').trim_start().starts_with('<') => {
            Ok(camt::read(&text)?)
        }
        _ => table::read(bytes, mapping, currency),
    }
}

/// An incoming transfer as a file has it.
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
