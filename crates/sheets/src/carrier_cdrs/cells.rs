//! Numbers, times, durations and prices as carriers write them in CDRs.

use std::fmt;
use std::num::NonZeroU64;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_state::billing::money::Money;
use tandem_state::{ClusterTime, Message, message};

use super::columns::{Field, STATUSES, Sheet};
use super::{BilledCall, Context};
use crate::cells::date::{self, Bound, Order};
use crate::cells::number::{self, Dialling, SHORT_CODE_MAX};
use crate::cells::{self, duration};
use crate::decimal;
use crate::errors::{excerpt, in_cell};
use crate::rates::{amount, currency};
use crate::table::Row;

const NOT_A_TIME: &str = "is not a date and time such as 2026-11-22 13:00:05";
/// The rows that show how a file writes its numbers.
const SAMPLED_MAX: usize = 2_000;

/// A called number. Its digits follow a 1, which keeps their leading zeros.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Number(u64);

impl Number {
    /// The digits of a text, up to the eighteenth.
    pub fn of(text: &str) -> Number {
        let digits = text.chars().filter_map(|c| c.to_digit(10)).take(18);
        Number(digits.fold(1, |number, digit| number * 10 + u64::from(digit)))
    }
}

impl fmt::Display for Number {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let places = self.0.ilog10();
        let digits = self.0 % 10_u64.pow(places);
        match usize::try_from(places).map_err(|_| fmt::Error)? {
            0 => Ok(()),
            width @ 1..=SHORT_CODE_MAX => write!(out, "{digits:0width$}"),
            width => write!(out, "+{digits:0width$}"),
        }
    }
}

/// The FNV-1a hash of a SIP Call-ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallKey(NonZeroU64);

impl CallKey {
    pub fn of(call_id: &str) -> Option<CallKey> {
        let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        let hash = call_id.bytes().fold(0xcbf2_9ce4_8422_2325, step);
        NonZeroU64::new(hash).filter(|_| !call_id.is_empty()).map(CallKey)
    }
}

/// How a file writes its numbers. National ones are in the country of the trunk, or else in that of the callers.
pub(super) fn dialling<'a>(sheet: &mut Sheet<'a>, context: Context<'a>) -> Result<Dialling<'a>, Message> {
    let of_callers =
        || sheet.unread().filter(|column| column.holds(cells::is_phone)).find_map(number::only_country);
    let home =
        Some(context.country).filter(|country| !country.is_empty()).or_else(of_callers).unwrap_or_default();
    let numbers: Vec<&str> =
        sheet.rows.iter().take(SAMPLED_MAX).map(|row| sheet.cell(*row, Field::To)).collect();
    let dialling = Dialling::of(&numbers, sheet.mapping, home)?;
    let mut unplaced = sheet.rows.iter().zip(&numbers).filter(|(_, cell)| dialling.is_unplaced(cell));
    if let Some((row, cell)) = unplaced.next() {
        let doubt = in_cell(row.line(), &sheet.label_of(Field::To), cell, number::national_number());
        match 4 * (1 + unplaced.count()) > numbers.len() {
            true => sheet.ask_or_note(doubt),
            false => sheet.notes.push(doubt),
        }
    }
    sheet.notes.extend(dialling.note(numbers.into_iter(), sheet.mapping));
    Ok(dialling)
}

/// How one file writes its values.
pub(super) struct Formats<'a> {
    zone: TimeZone,
    order: Order,
    amounts: amount::Format<'a>,
    /// Every price is written as a debit, with a minus sign.
    is_negated: bool,
    /// The field that has the calls' lengths, and its unit.
    length: (Field, u64),
    /// `None` if no price or length shows it.
    decimal_mark: Option<char>,
    dialling: Dialling<'a>,
}

impl<'a> Formats<'a> {
    pub(super) fn of(
        sheet: &Sheet<'a>,
        context: Context<'a>,
        dialling: Dialling<'a>,
    ) -> Result<Formats<'a>, Message> {
        let (mapping, currency) = (sheet.mapping, context.currency);
        let header = sheet.label_of(Field::Price);
        let in_cents = currency::is_in_cents(mapping, &header)?;
        if let Some(other) = currency::named_in(&header).find(|name| !currency::means(name, currency)) {
            return Err(
                format!("the prices are in {other}, but the trunk's rate deck is in {currency}").into()
            );
        }
        let prices = || sheet.rows.iter().map(|row| sheet.cell(*row, Field::Price));
        let has_decimal_comma = prices().any(amount::shows_decimal_comma);
        // A file that has several is read by the seconds, unless the mapping names another.
        let lengths = [(Field::Minutes, "minutes", 60_000), (Field::Milliseconds, "milliseconds", 1)];
        let is_chosen = |(field, name, _): &(Field, &str, u64)| {
            mapping.get(name).is_some() || (sheet.has(*field) && !sheet.has(Field::Seconds))
        };
        let length =
            lengths.into_iter().rfind(is_chosen).map_or((Field::Seconds, 1_000), |(of, _, ms)| (of, ms));
        let numbers = prices().chain(sheet.rows.iter().map(|row| sheet.cell(*row, length.0)));
        let decimal_mark = decimal::mark_of(mapping, numbers)?;
        let in_header =
            [Field::Start, Field::Date].into_iter().find_map(|field| date::zone_in(&sheet.label_of(field)));
        // A zone that the user has chosen overrules a header, unless that says UTC.
        let in_header = in_header.filter(|zone| *context.zone == TimeZone::UTC || *zone == TimeZone::UTC);
        Ok(Formats {
            zone: in_header.unwrap_or_else(|| context.zone.clone()),
            order: date_order(sheet, decimal_mark, context.country)?,
            amounts: amount::Format { currency, has_decimal_comma, in_cents, has_marked_cents: false },
            is_negated: prices()
                .all(|cell| cell.starts_with('-') || !cell.contains(|c| matches!(c, '1'..='9'))),
            length,
            decimal_mark,
            dialling,
        })
    }

    /// The call of a row, or `None` if it is free and was not answered.
    pub(super) fn call(
        &self,
        sheet: &Sheet<'a>,
        row: Row<'a>,
    ) -> Result<Option<BilledCall>, (Field, Message)> {
        let cell = |field: Field| sheet.cell(row, field);
        let fault = |field: Field, cause: &str| (field, Message::from(cause));
        let seconds = self.seconds(sheet, row)?;
        let price = self.price(cell(Field::Price)).map_err(|cause| (Field::Price, cause))?;
        let is_answered = || match cell(Field::Status) {
            "" => Ok(true),
            word => {
                STATUSES.read(sheet.mapping, word).ok_or_else(|| (Field::Status, STATUSES.question(word)))
            }
        };
        if price.unwrap_or_default() == Money(0) && (seconds == 0 || !is_answered()?) {
            return Ok(None);
        }
        let (named, own) = (cell(Field::Currency), self.amounts.currency);
        if !named.is_empty() && !own.is_empty() && !currency::means(named, own) {
            return Err((
                Field::Currency,
                format!("differs from the currency of the trunk's rate deck, {own}").into(),
            ));
        }
        let (digits, _) = self.dialling.read(cell(Field::To)).map_err(|cause| (Field::To, cause))?;
        let when = if sheet.has(Field::Start) { Field::Start } else { Field::Date };
        let (time, repeat_min) =
            self.time(sheet, row, Field::Start).ok_or_else(|| fault(when, NOT_A_TIME))?;
        let to = Number::of(&digits);
        let call_id = CallKey::of(cell(Field::CallId));
        Ok(Some(BilledCall { line: row.line(), to, time, repeat_min, seconds, price, call_id }))
    }

    fn seconds(&self, sheet: &Sheet<'a>, row: Row<'a>) -> Result<u32, (Field, Message)> {
        let (length, unit_ms) = self.length;
        if sheet.has(length) {
            let cell =
                Some(sheet.cell(row, length)).filter(|cell| !cells::is_blank(cell)).unwrap_or_default();
            let written =
                decimal::without_groups(cell, self.decimal_mark).map_err(|cause| (length, cause))?;
            return duration::seconds(&written, unit_ms)
                .ok_or_else(|| (length, "is not a duration such as 65 or 0:01:05".into()));
        }
        if sheet.has(Field::Start) && cells::is_blank(sheet.cell(row, Field::Start)) {
            return Ok(0);
        }
        let time =
            |field: Field| self.time(sheet, row, field).ok_or_else(|| (field, Message::from(NOT_A_TIME)));
        let ((start, _), (end, _)) = (time(Field::Start)?, time(Field::End)?);
        // A time of day that is before the start is on the next day.
        let end = if end < start && cells::is_clock(sheet.cell(row, Field::End)) {
            end.plus_ms(86_400_000)
        } else {
            end
        };
        let seconds = end.0.checked_sub(start.0).and_then(|ms| u32::try_from(ms / 1_000).ok());
        seconds.ok_or_else(|| (Field::End, "is before the call's start".into()))
    }

    fn price(&self, cell: &str) -> Result<Option<Money>, Message> {
        match cell.strip_prefix('-').filter(|_| self.is_negated).unwrap_or(cell) {
            cell if cells::is_blank(cell) => Ok(None),
            cell => amount::parse(cell, self.amounts).map(|(price, _)| Some(price)),
        }
    }

    /// The field or the date can hold the whole time, or they hold the time of day and the date.
    fn time(&self, sheet: &Sheet<'a>, row: Row<'a>, field: Field) -> Option<(ClusterTime, u8)> {
        let own = date::zone(sheet.cell(row, Field::Zone));
        let whole = |text: &str| self.whole_time(text, own.as_ref().unwrap_or(&self.zone));
        let (day, time) = (sheet.cell(row, Field::Date), sheet.cell(row, field));
        whole(time)
            .or_else(|| whole(&format!("{day} {time}")))
            .or_else(|| whole(day).filter(|_| field == Field::Start))
    }

    /// The time, and the minutes after which the clock shows it again.
    fn whole_time(&self, text: &str, zone: &TimeZone) -> Option<(ClusterTime, u8)> {
        let (time, has_offset) = match text.contains(':') {
            true => (date::parse(text, self.order, Bound::Start)?, date::has_offset(text)),
            false => date::without_colons(text)?,
        };
        if has_offset || *zone == TimeZone::UTC {
            return Some((time, 0));
        }
        let clock = TimeZone::UTC.to_datetime(Timestamp::from_millisecond(i64::try_from(time.0).ok()?).ok()?);
        let times = zone.to_ambiguous_timestamp(clock);
        let (first, last) = (times.compatible().ok()?, times.later().ok()?);
        Some((
            ClusterTime(first.as_millisecond().try_into().ok()?),
            last.duration_since(first).as_mins().try_into().ok()?,
        ))
    }
}

fn date_order(sheet: &Sheet<'_>, decimal_mark: Option<char>, country: &str) -> Result<Order, Message> {
    const FIELDS: [Field; 2] = [Field::Date, Field::Start];
    let is_ambiguous = |cell: &str| {
        cell.bytes().take(3).any(|byte| b"/-".contains(&byte))
            && date::day_of(cell, Order::DayFirst) != date::day_of(cell, Order::MonthFirst)
    };
    let mut cells =
        FIELDS.into_iter().filter_map(|field| sheet.column(field)).flat_map(|at| sheet.values(at));
    match sheet.mapping.get("dates") {
        Some("dmy") => Ok(Order::DayFirst),
        Some("mdy") => Ok(Order::MonthFirst),
        Some(other) => Err(format!("dates must be dmy or mdy, not {:?}", excerpt(other)).into()),
        None => match sheet.date_order(&FIELDS, decimal_mark) {
            // Only North America puts the month first.
            None if matches!(country, "" | "1") && cells.any(is_ambiguous) => {
                let question = message!(unclear_date, "the dates can be read in two ways");
                Err(sheet.likelier_order(&FIELDS).offer(question, "dates"))
            }
            order => Ok(order.unwrap_or(Order::DayFirst)),
        },
    }
}
