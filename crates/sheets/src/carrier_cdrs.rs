//! A carrier's CDR file, and its [comparison](compare()) with Tandem's own CDRs.

mod cells;
mod compare;
mod matching;

use jiff::tz::TimeZone;
use tandem_state::ClusterTime;
use tandem_state::billing::money::Money;

use self::cells::Formats;
pub use self::cells::{CallKey, Number};
pub use self::compare::{Basis, Comparison, Difference, Kind, OwnCall, Rules, Sums, compare};
pub use self::matching::MARGIN_MS;
use crate::errors::{ImportError, RowErrors};
use crate::layout::{Layout, Schema};
use crate::mapping::Mapping;
use crate::rates::{is_hundredth, is_money};
use crate::report::{Report, RowNotes};
use crate::table::{Limits, Row};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Field {
    To,
    Start,
    Date,
    Seconds,
    Minutes,
    Price,
    Currency,
    CallId,
}

const SCHEMA: Schema<Field> = Schema {
    fields: &[
        (
            Field::To,
            "to",
            "to tonumber called callednumber numbercalled calledparty callee dialed dialled dialednumber \
             diallednumber numberdialed numberdialled destinationnumber terminatingnumber dst bnumber cld dnis \
             zielrufnummer | destination number",
        ),
        (
            Field::Start,
            "start",
            "answer answertime answeredat connecttime connectedat | start starttime startedat callstart \
             setuptime datetime timestamp startutc starttimeutc | time calltime uhrzeit",
        ),
        (Field::Date, "date", "date calldate startdate datum"),
        (
            Field::Seconds,
            "seconds",
            "billsec billeds billedseconds billableseconds billedduration billableduration billingduration \
             chargedseconds chargedduration | seconds secs duration durations durationsec durationsecs \
             durationseconds callduration dauer",
        ),
        (
            Field::Minutes,
            "minutes",
            "billedminutes billableminutes | minutes mins durationmin durationminutes",
        ),
        (
            Field::Price,
            "price",
            "cost callcost totalcost charge callcharge totalcharge amount chargedamount betrag kosten | price",
        ),
        (Field::Currency, "currency", "currency priceunit"),
        (Field::CallId, "call_id", "sipcallid | callid"),
    ],
    keys: &[Field::To],
    options: &["dates", "unit", "country", "strip"],
    normalize: |header| {
        let words = header.split(|c: char| !c.is_ascii_alphanumeric());
        words.filter(|word| !is_money(word) || is_hundredth(word)).collect::<String>().to_ascii_lowercase()
    },
    is_data: |cell| cell.bytes().filter(u8::is_ascii_digit).count() >= 8,
};

type Sheet<'a> = Layout<'a, Field>;

/// One call that the carrier bills.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BilledCall {
    pub line: usize,
    pub to: Number,
    /// When the call started or was answered.
    pub time: ClusterTime,
    pub seconds: u32,
    /// Zero if the file has no prices.
    pub price: Money,
    pub call_id: Option<CallKey>,
}

/// The calls of a carrier's file.
#[derive(Debug)]
pub struct Bill {
    /// Never empty.
    pub calls: Vec<BilledCall>,
    pub has_prices: bool,
    pub report: Report,
}

/// Reads a carrier's CDRs. `currency` is that of the trunk's rate deck, or empty. `zone` applies to times that have no
/// offset. The file is freed as soon as its cells are read. Reading fails once `is_abandoned` returns true.
pub fn read(
    bytes: Vec<u8>,
    mapping: &Mapping,
    currency: &str,
    zone: &TimeZone,
    is_abandoned: &dyn Fn() -> bool,
) -> Result<Bill, ImportError> {
    let table = SCHEMA.read(&bytes, mapping, Limits::OPERATOR)?;
    drop(bytes);
    let sheet = Layout::of(&table, &SCHEMA, mapping)?;
    check_columns(&sheet)?;
    let formats = Formats::of(&sheet, currency, zone)?;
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
        match formats.call(&sheet, row) {
            Ok(Some(call)) => calls.push(call),
            Ok(None) => notes.add("lines without seconds and price are left out as unanswered", line),
            Err((field, cause)) => {
                errors.add(row.line(), &sheet.label_of(field), sheet.cell(row, field), &cause)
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
        report.notes.push("prices are not compared; name their column with --map price=COLUMN".to_owned());
    }
    Ok(Bill { calls, has_prices, report })
}

fn check_columns(sheet: &Sheet<'_>) -> Result<(), String> {
    let required: [(&str, &[Field]); 3] = [
        ("to", &[Field::To]),
        ("start", &[Field::Start, Field::Date]),
        ("seconds", &[Field::Seconds, Field::Minutes]),
    ];
    let missing = required.into_iter().find(|(_, fields)| !fields.iter().any(|field| sheet.has(*field)));
    missing.map_or(Ok(()), |(name, _)| Err(sheet.missing(name)))
}

fn is_total<'a>(sheet: &Sheet<'a>, row: Row<'a>) -> bool {
    let has_digit = |field: Field| sheet.cell(row, field).bytes().any(|byte| byte.is_ascii_digit());
    ![Field::To, Field::Start, Field::Date].into_iter().any(has_digit)
}

#[cfg(test)]
mod tests;
