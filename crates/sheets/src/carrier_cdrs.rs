//! A carrier's CDR file, and its [comparison](compare()) with Tandem's own CDRs.

mod cells;
mod columns;
mod compare;
mod matching;

use jiff::tz::TimeZone;
use tandem_state::billing::money::Money;
use tandem_state::{ClusterTime, message};

use self::cells::Formats;
pub use self::cells::{CallKey, Number};
use self::columns::{DIRECTIONS, Field, SCHEMA, Sheet};
pub use self::compare::{Basis, Comparison, Difference, Kind, OwnCall, Rules, Sums, compare};
pub use self::matching::MARGIN_MS;
use crate::errors::{ImportError, RowErrors};
use crate::mapping::Mapping;
use crate::report::{Report, RowNotes};
use crate::table::{Limits, Row};
use crate::{Answer, advise};

/// The trunk whose bill a file is.
#[derive(Debug, Clone, Copy)]
pub struct Context<'a> {
    /// That of the trunk's rate deck, or empty.
    pub currency: &'a str,
    /// Applies to times that have no offset.
    pub zone: &'a TimeZone,
    /// The calling code of national numbers, or empty.
    pub country: &'a str,
    /// Whether the inbound calls are compared, or the outbound ones. `None` for both.
    pub is_inbound: Option<bool>,
}

/// One call that the carrier bills.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BilledCall {
    pub line: usize,
    pub to: Number,
    /// When the call started or was answered.
    pub time: ClusterTime,
    /// In the hour that repeats at the end of daylight saving time, the time can also be this many minutes later.
    pub repeat_min: u8,
    pub seconds: u32,
    /// `None` if the file or the row has no price.
    pub price: Option<Money>,
    pub call_id: Option<CallKey>,
}

impl BilledCall {
    /// The call at the later of its two possible times.
    pub fn repeated(&self) -> Option<BilledCall> {
        let time = self.time.plus_ms(u64::from(self.repeat_min) * 60_000);
        (self.repeat_min > 0).then_some(BilledCall { time, repeat_min: 0, ..*self })
    }
}

/// The calls of a carrier's file.
#[derive(Debug)]
pub struct Bill {
    /// Never empty.
    pub calls: Vec<BilledCall>,
    pub has_prices: bool,
    pub report: Report,
}

/// Reads a carrier's CDRs. The file is freed as soon as its cells are read. Reading fails once `is_abandoned` returns
/// true.
pub fn read(
    bytes: Vec<u8>,
    mapping: &Mapping,
    context: Context<'_>,
    is_abandoned: &dyn Fn() -> bool,
) -> Result<Bill, ImportError> {
    let table = SCHEMA.read(&bytes, mapping, Limits::OPERATOR)?;
    drop(bytes);
    SCHEMA.ask_once((&table, mapping), columns::settle, |sheet| read_rows(sheet, context, is_abandoned))
}

fn read_rows(
    sheet: Sheet<'_>,
    context: Context<'_>,
    is_abandoned: &dyn Fn() -> bool,
) -> Result<Bill, ImportError> {
    let mut sheet = sheet;
    let dialling = cells::dialling(&mut sheet, context)?;
    sheet.refuse_doubts(|column| columns::doubt(&sheet, column, context.currency))?;
    let formats = Formats::of(&sheet, context, dialling)?;
    let direction = |row: Row<'_>| DIRECTIONS.read(sheet.mapping, row.cell(sheet.column(Field::Direction)?));
    // A carrier can name the direction from its own side, so only a file with both is divided.
    let has = |is_inbound: bool| sheet.rows.iter().any(|row| direction(*row) == Some(is_inbound));
    let left_out = context.is_inbound.filter(|is_inbound| has(*is_inbound)).map(|is_inbound| !is_inbound);
    let (mut errors, mut notes) = (RowErrors::default(), RowNotes::default());
    let mut calls = Vec::with_capacity(sheet.rows.len());
    for row in sheet.rows.iter().copied() {
        if is_abandoned() {
            return Err(ImportError::from("the file was not read to its end".to_owned()));
        }
        let line = || row.line().to_string();
        if is_total(&sheet, row) {
            notes.add("lines without a number and a time are left out", line);
            continue;
        }
        if left_out.is_some() && direction(row) == left_out {
            notes.add_message(message!(other_direction, "calls of the other direction are left out"), line);
            continue;
        }
        match formats.call(&sheet, row) {
            Ok(Some(call)) => {
                if call.price.is_none() && sheet.has(Field::Price) {
                    notes.add_message(
                        message!(unpriced_calls, "calls without a price are compared by their seconds"),
                        line,
                    );
                }
                calls.push(call);
            }
            Ok(None) => notes
                .add("free lines without seconds, or with such a status, are left out as unanswered", line),
            Err((field, cause)) => {
                errors.add(row.line(), &sheet.label_of(field), sheet.cell(row, field), cause)
            }
        }
    }
    errors.check()?;
    if calls.is_empty() {
        return Err(ImportError::from("the file has no answered calls".to_owned()));
    }
    let (mut report, has_prices) = (sheet.report(), sheet.has(Field::Price));
    report.notes.extend(notes.texts());
    if !has_prices {
        report.notes.push(advise!(
            message!(prices_not_compared, "prices are not compared"),
            "; name their column with {}",
            Answer::open("price", "COLUMN")
        ));
    }
    Ok(Bill { calls, has_prices, report })
}

fn is_total<'a>(sheet: &Sheet<'a>, row: Row<'a>) -> bool {
    let has_digit = |field: Field| sheet.cell(row, field).bytes().any(|byte| byte.is_ascii_digit());
    ![Field::To, Field::Start, Field::Date].into_iter().any(has_digit)
}

#[cfg(test)]
mod tests;
