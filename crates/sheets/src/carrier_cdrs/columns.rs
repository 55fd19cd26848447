//! The columns of a carrier's CDR file: their usual headers, and what shows them under any other.

use tandem_state::message;

use crate::cells::date::{self, Bound, Order};
use crate::cells::{self, duration};
use crate::errors::ImportError;
use crate::judge::{CALLEES, CALLERS, Clue, Column, IDENTIFIERS};
use crate::layout::{Doubt, Layout, Role, Schema, UNIT, Words, is_among};
use crate::rates::{amount, currency, is_hundredth, is_money};
use crate::table::{Row, SAMPLE_ROWS};
use crate::{Answer, advise};

/// The units of a length, other than seconds.
const OTHER_UNITS: &str = "min mins minute minutes minuten ms msec millisecond milliseconds";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    To,
    Start,
    Date,
    /// The call's end, in a file without lengths.
    End,
    Zone,
    Seconds,
    Minutes,
    Milliseconds,
    Price,
    Currency,
    Status,
    Direction,
    CallId,
}

const UTC: &str = "utc gmt";
pub(super) const STATUSES: Words = Words([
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

/// `V` and `I` are the call types of the British standard CDR format.
pub(super) const DIRECTIONS: Words = Words([
    ("inbound", "inbound incoming in i received origination trunkingoriginating eingehend entrant entrante"),
    (
        "outbound",
        "outbound outgoing out o v outboundapi outbounddial termination trunkingterminating ausgehend sortant saliente",
    ),
]);

pub(super) const SCHEMA: Schema<Field> = Schema {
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
        (Field::End, "end", ""),
        (Field::Zone, "zone", ""),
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
        (Field::Direction, "direction", "direction"),
        (Field::CallId, "call_id", "sipcallid | callid"),
    ],
    keys: &[Field::To],
    options: &[
        "dates",
        "unit",
        "country",
        "strip",
        "decimal",
        "answered",
        "unanswered",
        "inbound",
        "outbound",
    ],
    normalize: |header| {
        let words = header.split(|c: char| !c.is_ascii_alphanumeric());
        let is_kept = |word: &&str| (!is_money(word) || is_hundredth(word)) && !is_among(UTC, word);
        words.filter(is_kept).collect::<String>().to_ascii_lowercase()
    },
    is_data: |cell| cell.bytes().filter(u8::is_ascii_digit).count() >= 8,
    // `Destination` also heads the name of a place, and `zone` that of a tariff.
    fits: |field, cell| match field {
        Field::To => {
            cells::number::digits(cell, "").is_some()
                || (cells::has_digit(cell) && !cell.contains(' ') && !cell.starts_with(char::is_alphabetic))
        }
        Field::Start | Field::Date | Field::Seconds => cells::has_digit(cell),
        Field::End | Field::Zone => false,
        _ => true,
    },
    first_wins: &[Field::Start, Field::Direction],
};

pub(super) type Sheet<'a> = Layout<'a, Field>;

const ENDING: &str = "end* stop disconnect release hangup finish clear ende fin fine fim";
const NOT_A_LENGTH: &str = "ring wait hold setup pdd delay code cause cost price rate. charge. amount increment count \
    prefix ext channel port mos jitter packet bytes type status sip year month day";
const MINUTES: &str = "min mins minut";
const MILLISECONDS: &str = "ms msec millis";
const LENGTHS: &str = "bill charg rounded | dur durat duree duracao dauer duur length talk sec secs second segund \
    sekund quantity usage длит";

const TO: Clue = Clue { fits: cells::is_phone, hints: CALLEES, against: &[CALLERS, IDENTIFIERS, "lrn"] };
const START: Clue = Clue {
    fits: |cell| cells::is_time(cell) || cells::is_clock(cell),
    hints: "answer connect | start begin inicio inizio debut",
    against: &[ENDING, "dur durat duree dauer length talk ring billed billable updat modif"],
};
const END: Clue = Clue { hints: ENDING, against: &[], ..START };
const DATE: Clue =
    Clue { fits: cells::is_date, hints: "call start", against: &[ENDING, "invoice bill due updat"] };
const SECONDS: Clue = Clue {
    fits: cells::is_duration,
    hints: LENGTHS,
    against: &[IDENTIFIERS, CALLERS, NOT_A_LENGTH, MINUTES, MILLISECONDS],
};
const PRICE: Clue = Clue {
    fits: |cell| amount::is_number(cell.trim_start_matches('-')),
    hints: "total | cost charg amount debit price prei prix cout coste custo valor import betrag bedrag kwota стоим",
    against: &[
        IDENTIFIERS,
        MINUTES,
        "rate. per tarif tax vat balance dur durat sec secs second time mos jitter loss \
        lat lon lng latitude longitude code band connect setup surcharge version pdd delay ring quality score",
    ],
};

pub(super) fn settle(sheet: &mut Sheet<'_>) -> Result<(), ImportError> {
    sheet.recognize_headers();
    // Many calls come from few numbers.
    sheet.take_or_ask(Field::To, &sheet.candidates(&TO).varied());
    sheet.fall_back(&[Field::To]);
    find_price(sheet);
    find_times(sheet);
    find_length(sheet);
    for (field, words) in [(Field::Status, &STATUSES), (Field::Direction, &DIRECTIONS)] {
        sheet.take_first(field, |sheet, column| {
            let known = |cell: &str| words.read(sheet.mapping, cell);
            let has =
                |meaning: bool| sheet.first_with(column.at, |cell| known(cell) == Some(meaning)).is_some();
            column.holds(|cell| known(cell).is_some()) && has(true) && has(false)
        });
    }
    // Nothing is stored, and most shifted cells make their row invalid.
    sheet.notes.extend(sheet.shifted_rows().map(|(note, _)| note));
    let lengths = [Field::Seconds, Field::Minutes, Field::Milliseconds, Field::End];
    sheet.require(&[&[Field::To], &[Field::Start, Field::Date], &lengths])
}

fn find_times(sheet: &mut Sheet<'_>) {
    let has_time =
        |sheet: &Sheet<'_>, field| sheet.sample(field).is_some_and(|column| column.holds(cells::is_time));
    if !has_time(sheet, Field::Date) {
        // A number of ten digits is a time only under such a header.
        let is_time =
            |column: &Column<'_>| column.says("time date") || !column.holds(|cell| cell.len() == 10);
        let starts = sheet.candidates(&START).named_or(is_time);
        sheet.take(Field::Start, &starts.preferring(|column| column.holds(cells::is_time)).first());
    }
    if !has_time(sheet, Field::Start) {
        sheet.take(Field::Date, &sheet.candidates(&DATE).first());
    }
    sheet.fall_back(&[Field::Start, Field::Date]);
    let zones =
        Clue { fits: |cell| date::zone(cell).is_some(), hints: "zone tz", against: &[CALLERS, CALLEES] };
    let is_stated =
        [Field::Start, Field::Date].iter().any(|field| date::zone_in(&sheet.label_of(*field)).is_some());
    let found = sheet.candidates(&zones).named().only(|column| !is_stated && !column.holds(cells::is_digits));
    sheet.take(Field::Zone, &found);
}

fn find_length(sheet: &mut Sheet<'_>) {
    const FIELDS: [Field; 3] = [Field::Seconds, Field::Minutes, Field::Milliseconds];
    if FIELDS.iter().chain(&[Field::End]).any(|field| sheet.has(*field)) {
        return;
    }
    let others = Clue {
        fits: |cell| duration::seconds(cell, 1).is_some(),
        against: &[IDENTIFIERS, NOT_A_LENGTH],
        ..SECONDS
    };
    let in_unit =
        |stems: &str| sheet.candidates(&Clue { hints: "", ..others }).only(|column| column.says(stems));
    let seconds = sheet.candidates(&SECONDS).named_or(|column| !column.holds(amount::is_fraction));
    let seconds = seconds.preferring(|column| is_time_to_end(sheet, column)).varied();
    let (minutes, milliseconds, ends) =
        (in_unit(MINUTES), in_unit(MILLISECONDS), sheet.candidates(&END).named());
    let found = [(Field::Milliseconds, milliseconds), (Field::Minutes, minutes), (Field::End, ends)];
    let named = found.into_iter().find(|(_, found)| !found.columns.is_empty()).filter(|_| !seconds.are_named);
    let (field, found) = named.unwrap_or((Field::Seconds, seconds));
    sheet.take_or_ask(field, &found);
    sheet.fall_back(&FIELDS);
}

/// Whether a column has the seconds from the start to another time of its row.
fn is_time_to_end(sheet: &Sheet<'_>, column: &Column<'_>) -> bool {
    let time = |cell: &str| date::parse(cell, Order::DayFirst, Bound::Start);
    let agrees = |row: &&Row<'_>| {
        let start = sheet.column(Field::Start).and_then(|at| time(row.cell(at)));
        let end = start.zip(duration::seconds(row.cell(column.at), 1_000).filter(|seconds| *seconds > 0));
        end.is_some_and(|(start, seconds)| {
            row.cells().any(|cell| time(cell) == Some(start.plus_ms(u64::from(seconds) * 1_000)))
        })
    };
    2 * sheet.rows.iter().take(SAMPLE_ROWS).filter(agrees).count() > column.cells.len()
}

/// A sign of a currency or the header shows the prices. Any other column of fractions is a doubt.
fn find_price(sheet: &mut Sheet<'_>) {
    let has_fraction =
        |column: &Column<'_>| column.has_any(|cell| amount::is_fraction(cell.trim_start_matches('-')));
    let found = sheet.candidates(&PRICE).only(|column| !column.holds(cells::is_time)).named_or(has_fraction);
    let found = found.preferring(has_fraction);
    let Some(first) = found.columns.first().filter(|_| !sheet.has(Field::Price)) else { return };
    let has_currency = |text: &str| currency::named_in(text).next().is_some();
    let is_evident = found.are_named || first.holds(has_currency) || has_currency(sheet.header_of(first.at));
    if found.sole().is_some() && (is_evident || sheet.header.is_none()) {
        sheet.judge(first.at, Field::Price);
    } else if !sheet.mapping.is_given() {
        let (column, label) = (first.at, sheet.label(first.at));
        let doubt = message!(unclear_column(label), "the column {label:?} may hold the calls' prices");
        sheet.open.push(advise!(
            doubt,
            "; choose {} or {}",
            Answer::text("price", &label),
            Answer::text("ignore", &label)
        ));
        sheet.assign(column, Role::Read(Field::Price));
    }
}

pub(super) fn doubt<'a>(sheet: &Sheet<'a>, column: usize, own_currency: &str) -> Option<Doubt<'a>> {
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
    let is_amount = amount::is_number(first)
        && sheet.columns.get(column).is_some_and(|column| !column.speaks_against(&PRICE));
    (is_vague && is_amount).then(|| found(("a price", "price"), &amount::is_fraction)).flatten()
}
