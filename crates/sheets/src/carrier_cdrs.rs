//! A carrier's CDR file, and its [comparison](compare()) with Tandem's own CDRs.

mod cells;
mod compare;
mod matching;

use jiff::tz::TimeZone;
use tandem_state::billing::money::Money;
use tandem_state::{ClusterTime, Message, message};

use self::cells::Formats;
pub use self::cells::{CallKey, Number};
pub use self::compare::{Basis, Comparison, Difference, Kind, OwnCall, Rules, Sums, compare};
pub use self::matching::MARGIN_MS;
use crate::errors::{ImportError, RowErrors};
use crate::layout::{Doubt, Layout, Schema, UNIT, Words, is_among};
use crate::mapping::Mapping;
use crate::rates::{amount, currency, is_hundredth, is_money};
use crate::report::{Report, RowNotes};
use crate::table::{Limits, Row};
use crate::{Answer, advise};

/// The units of a length, other than seconds.
const OTHER_UNITS: &str = "min mins minute minutes minuten ms msec millisecond milliseconds";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Field {
    To,
    Start,
    Date,
    Seconds,
    Minutes,
    Milliseconds,
    Price,
    Currency,
    Status,
    CallId,
}

const UTC: &str = "utc gmt";
const STATUSES: Words = Words([
    (
        "answered",
        "answered answer completed complete connected established success successful ok normalclearing 200",
    ),
    (
        "unanswered",
        "noanswer notanswered unanswered missed busy userbusy failed failure cancel cancelled canceled congestion \
         rejected callrejected originatorcancel unavailable chanunavail",
    ),
]);

const SCHEMA: Schema<Field> = Schema {
    fields: &[
        (
            Field::To,
            "to",
            "to tonumber called callednumber numbercalled calledparty callee dialed dialled dialednumber \
             diallednumber numberdialed numberdialled destinationnumber terminatingnumber dst bnumber cld dnis \
             zielrufnummer telephonenumberdialled telephonenumberdialed | destination number",
        ),
        (
            Field::Start,
            "start",
            "answer answertime answeredat answertimestamp connecttime connectedat | start starttime startedat \
             callstart setuptime datetime timestamp starttimestamp | time calltime uhrzeit",
        ),
        (Field::Date, "date", "date calldate startdate datum"),
        (
            Field::Seconds,
            "seconds",
            "billsec billeds billedseconds billableseconds billedduration billableduration billingduration \
             chargedseconds chargedduration billabletime | seconds secs duration durations durationsec durationsecs \
             durationseconds callduration dauer",
        ),
        (
            Field::Minutes,
            "minutes",
            "billedminutes billableminutes | minutes mins durationmin durationminutes",
        ),
        (Field::Milliseconds, "milliseconds", "billedms billmsec | durationms milliseconds"),
        (
            Field::Price,
            "price",
            "cost callcost totalcost charge callcharge totalcharge amount chargedamount betrag kosten | total \
             totalprice totalamount netamount salesprice | price",
        ),
        (Field::Currency, "currency", "currency priceunit"),
        (Field::Status, "status", "status callstatus disposition"),
        (Field::CallId, "call_id", "sipcallid | callid"),
    ],
    keys: &[Field::To],
    options: &["dates", "unit", "country", "strip", "decimal", "answered", "unanswered"],
    normalize: |header| {
        let words = header.split(|c: char| !c.is_ascii_alphanumeric());
        let is_kept = |word: &&str| (!is_money(word) || is_hundredth(word)) && !is_among(UTC, word);
        words.filter(is_kept).collect::<String>().to_ascii_lowercase()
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
    /// In the hour that repeats at the end of daylight saving time, the time can also be this many minutes later.
    pub repeat_min: u8,
    pub seconds: u32,
    /// Zero if the file has no prices.
    pub price: Money,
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
    sheet.refuse_doubts(|column| doubt(&sheet, column, currency))?;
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

fn check_columns(sheet: &Sheet<'_>) -> Result<(), Message> {
    let required: [(&str, &[Field]); 3] = [
        ("to", &[Field::To]),
        ("start", &[Field::Start, Field::Date]),
        ("seconds", &[Field::Seconds, Field::Minutes, Field::Milliseconds]),
    ];
    let missing = required.into_iter().find(|(_, fields)| !fields.iter().any(|field| sheet.has(*field)));
    missing.map_or(Ok(()), |(name, _)| Err(sheet.missing(name)))
}

fn doubt<'a>(sheet: &Sheet<'a>, column: usize, own_currency: &str) -> Option<Doubt<'a>> {
    let found = |(subject, field), test: &dyn Fn(&str) -> bool| {
        Some(Doubt { row: sheet.first_with(column, test)?, subject, field })
    };
    // The first cell settles it for most columns, which matters with a million rows.
    let first = sheet.values(column).next()?;
    if STATUSES.known(first).is_some() && !sheet.has(Field::Status) {
        return found(("whether a call counts", "status"), &|cell| STATUSES.known(cell) == Some(false));
    }
    if currency::meanings(first).is_some() && !sheet.has(Field::Currency) && !own_currency.is_empty() {
        let has_only_currencies = sheet.has_only(column, |cell| currency::meanings(cell).is_some());
        return found(("the currency", "currency"), &|cell| {
            has_only_currencies && !currency::means(cell, own_currency)
        });
    }
    let is_chosen =
        ["seconds", "minutes", "milliseconds"].iter().any(|name| sheet.mapping.get(name).is_some());
    if is_among(OTHER_UNITS, first) && sheet.has(Field::Seconds) && !is_chosen {
        return found(("a call's length", UNIT), &|_| true);
    }
    // `Price` heads both the price of a call and that of a minute.
    let is_vague = sheet.mapping.get("price").is_none() && is_among("price", &sheet.label_of(Field::Price));
    let is_amount =
        amount::is_number(first) && !sheet.header_has(column, "rate min minute minutes duration mos");
    (is_vague && is_amount).then(|| found(("a price", "price"), &amount::is_fraction)).flatten()
}

fn is_total<'a>(sheet: &Sheet<'a>, row: Row<'a>) -> bool {
    let has_digit = |field: Field| sheet.cell(row, field).bytes().any(|byte| byte.is_ascii_digit());
    ![Field::To, Field::Start, Field::Date].into_iter().any(has_digit)
}

#[cfg(test)]
mod tests;
