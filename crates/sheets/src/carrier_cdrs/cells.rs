//! Numbers, times, durations and prices as carriers write them in CDRs.

use std::borrow::Cow;
use std::fmt;
use std::num::NonZeroU64;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_state::billing::money::Money;
use tandem_state::{ClusterTime, Message, message};

use super::{BilledCall, Field, STATUSES, Sheet, UTC};
use crate::cells::date::{self, Bound, Order};
use crate::decimal;
use crate::errors::excerpt;
use crate::rates::{amount, currency};
use crate::table::Row;
use crate::{Answer, advise};

/// The most digits of a short code, such as an emergency number. It has no country.
const SHORT_CODE_MAX: usize = 6;
const NOT_A_TIME: &str = "is not a date and time such as 2026-11-22 13:00:05";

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

/// How one file writes its values.
pub(super) struct Formats<'a> {
    zone: &'a TimeZone,
    /// Saves the conversion of each row's time.
    is_utc: bool,
    order: Order,
    amounts: amount::Format<'a>,
    /// Every price is written as a debit, with a minus sign.
    is_negated: bool,
    /// The field that has the calls' lengths, and its unit.
    length: (Field, u64),
    /// `None` if no price or length shows it.
    decimal_mark: Option<char>,
    /// The calling code of national numbers.
    country: &'a str,
    /// The tech prefix in front of each number.
    strip: &'a str,
}

impl<'a> Formats<'a> {
    pub(super) fn of(
        sheet: &Sheet<'a>,
        currency: &'a str,
        zone: &'a TimeZone,
    ) -> Result<Formats<'a>, Message> {
        let mapping = sheet.mapping;
        let country = mapping.get("country").unwrap_or_default().trim_start_matches('+');
        if country.len() > 3 || !country.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(
                format!("country must be a calling code such as 44, not {:?}", excerpt(country)).into()
            );
        }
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
        let is_in_utc = |field| sheet.column(field).is_some_and(|column| sheet.header_has(column, UTC));
        Ok(Formats {
            zone,
            is_utc: *zone == TimeZone::UTC || is_in_utc(Field::Start) || is_in_utc(Field::Date),
            order: date_order(sheet)?,
            amounts: amount::Format { currency, has_decimal_comma, in_cents, has_marked_cents: false },
            is_negated: prices()
                .all(|cell| cell.starts_with('-') || !cell.contains(|c| matches!(c, '1'..='9'))),
            length,
            decimal_mark,
            country,
            strip: mapping.get("strip").unwrap_or_default(),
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
        let (length, unit_ms) = self.length;
        let written =
            decimal::without_groups(cell(length), self.decimal_mark).map_err(|cause| (length, cause))?;
        let seconds = duration(&written, unit_ms)
            .ok_or_else(|| fault(length, "is not a duration such as 65 or 0:01:05"))?;
        let price = self.price(cell(Field::Price)).map_err(|cause| (Field::Price, cause))?;
        let is_answered = || match cell(Field::Status) {
            "" => Ok(true),
            word => {
                STATUSES.read(sheet.mapping, word).ok_or_else(|| (Field::Status, STATUSES.question(word)))
            }
        };
        if price == Money(0) && (seconds == 0 || !is_answered()?) {
            return Ok(None);
        }
        let (named, own) = (cell(Field::Currency), self.amounts.currency);
        if !named.is_empty() && !own.is_empty() && !currency::means(named, own) {
            return Err((
                Field::Currency,
                format!("differs from the currency of the trunk's rate deck, {own}").into(),
            ));
        }
        let to = self.number(cell(Field::To)).map_err(|cause| (Field::To, cause))?;
        let when = if sheet.has(Field::Start) { Field::Start } else { Field::Date };
        let (time, repeat_min) =
            self.time(cell(Field::Date), cell(Field::Start)).ok_or_else(|| fault(when, NOT_A_TIME))?;
        let call_id = CallKey::of(cell(Field::CallId));
        Ok(Some(BilledCall { line: row.line(), to, time, repeat_min, seconds, price, call_id }))
    }

    fn price(&self, cell: &str) -> Result<Money, Message> {
        match cell.strip_prefix('-').filter(|_| self.is_negated).unwrap_or(cell) {
            "" => Ok(Money(0)),
            cell => amount::parse(cell, self.amounts).map(|(price, _)| price),
        }
    }

    fn number(&self, cell: &str) -> Result<Number, Message> {
        let user = cell.split_once(':').map_or(cell, |(_, rest)| rest);
        let user = user.split(['@', ';']).next().unwrap_or(user);
        let user = user.strip_prefix(self.strip).unwrap_or(user);
        let digits: Cow<'_, str> = match user.trim_start_matches('+') {
            plain if plain.bytes().all(|byte| byte.is_ascii_digit()) => Cow::Borrowed(plain),
            other => Cow::Owned(other.chars().filter(char::is_ascii_digit).collect()),
        };
        if digits.is_empty() || !user.chars().all(|c| c.is_ascii_digit() || "+-()./' ".contains(c)) {
            return Err("is not a phone number; a spreadsheet must keep numbers as text".into());
        }
        if user.contains('+') || digits.len() <= SHORT_CODE_MAX {
            return Ok(Number::of(&digits));
        }
        // Elsewhere 011 starts a national number, as in Leeds.
        let exit = if matches!(self.country, "" | "1") && digits.starts_with("011") { "011" } else { "00" };
        if let Some(international) = digits.strip_prefix(exit) {
            return Ok(Number::of(international));
        }
        match (self.country, digits.strip_prefix('0')) {
            ("", Some(_)) => Err(advise!(
                message!(national_number, "is a national number"),
                "; give its calling code, as in {}",
                Answer::open("country", "44")
            )),
            // Italian numbers keep their zero.
            ("39", Some(_)) => Ok(Number::of(&format!("39{digits}"))),
            (country, Some(national)) => Ok(Number::of(&format!("{country}{national}"))),
            ("1", None) if digits.len() == 10 => Ok(Number::of(&format!("1{digits}"))),
            (_, None) => Ok(Number::of(&digits)),
        }
    }

    /// Either cell can hold the whole time, or they hold the date and the time of day.
    fn time(&self, day: &str, start: &str) -> Option<(ClusterTime, u8)> {
        let joined = || self.whole_time(&format!("{day} {start}"));
        self.whole_time(start).or_else(joined).or_else(|| self.whole_time(day))
    }

    /// The time, and the minutes after which the clock shows it again.
    fn whole_time(&self, text: &str) -> Option<(ClusterTime, u8)> {
        let Some((_, after_hour)) = text.split_once(':') else {
            return with_separators(text)
                .map_or_else(|| Some((unix_time(text)?, 0)), |text| self.whole_time(&text));
        };
        let time = date::parse(text, self.order, Bound::Start)?;
        // Only UTC and GMT have a T.
        if self.is_utc || after_hour.contains(['+', '-', 'Z', 'z', 'T', 't']) {
            return Some((time, 0));
        }
        let clock = TimeZone::UTC.to_datetime(Timestamp::from_millisecond(i64::try_from(time.0).ok()?).ok()?);
        let times = self.zone.to_ambiguous_timestamp(clock);
        let (first, last) = (times.compatible().ok()?, times.later().ok()?);
        Some((
            ClusterTime(first.as_millisecond().try_into().ok()?),
            last.duration_since(first).as_mins().try_into().ok()?,
        ))
    }
}

/// The usual form of `20261014130005` or `20261014T130005Z`.
fn with_separators(text: &str) -> Option<String> {
    let (date, time) = text.split_at_checked(8)?;
    let (time, zone) = time.trim_start_matches(['T', ' ']).split_at_checked(6)?;
    let is_digits = date.bytes().chain(time.bytes()).all(|byte| byte.is_ascii_digit());
    let (hour, minute, second) = (time.get(..2)?, time.get(2..4)?, time.get(4..)?);
    is_digits.then(|| format!("{date} {hour}:{minute}:{second}{zone}"))
}

/// Seconds or milliseconds since 1970.
fn unix_time(text: &str) -> Option<ClusterTime> {
    let whole = text.split('.').next()?;
    match (whole.len(), whole.parse::<u64>().ok()?) {
        (10, seconds) => Some(ClusterTime(seconds * 1_000)),
        (13, ms) => Some(ClusterTime(ms)),
        _ => None,
    }
}

fn date_order(sheet: &Sheet<'_>) -> Result<Order, Message> {
    let columns = [Field::Date, Field::Start].into_iter().filter_map(|field| sheet.column(field));
    let mut cells = columns.flat_map(|column| sheet.values(column));
    let is_ambiguous = |cell: &str| {
        let read = |order: Order| date::parse(cell, order, Bound::Start);
        cell.bytes().take(3).any(|byte| b"/-".contains(&byte))
            && read(Order::DayFirst) != read(Order::MonthFirst)
    };
    let mut has_ambiguous = false;
    let revealed = match sheet.mapping.get("dates") {
        Some("dmy") => Some(Order::DayFirst),
        Some("mdy") => Some(Order::MonthFirst),
        Some(other) => return Err(format!("dates must be dmy or mdy, not {:?}", excerpt(other)).into()),
        None => cells.find_map(|cell| {
            has_ambiguous = has_ambiguous || is_ambiguous(cell);
            date::revealed_order(cell)
        }),
    };
    match revealed {
        None if has_ambiguous => Err(advise!(
            message!(unclear_date, "the dates can be read in two ways"),
            "; use {} or {}",
            Answer::word("dates", "dmy"),
            Answer::word("dates", "mdy")
        )),
        order => Ok(order.unwrap_or(Order::DayFirst)),
    }
}

/// Parses `1:05`, `0:01:05`, or a decimal number of units, to the nearest second. An empty cell is zero.
fn duration(cell: &str, unit_ms: u64) -> Option<u32> {
    if cell.is_empty() {
        return Some(0);
    }
    let (whole, fraction) = cell.split_once(['.', ',']).unwrap_or((cell, ""));
    let add = |sum: u64, part: &str| sum.checked_mul(60)?.checked_add(part.parse().ok()?);
    let units = whole.split(':').try_fold(0, add)?;
    let mut places = fraction.chars().chain(std::iter::repeat('0')).take(3);
    let thousandths = places.try_fold(0_u64, |sum, c| Some(sum * 10 + u64::from(c.to_digit(10)?)))?;
    let unit_ms = if whole.contains(':') { 1_000 } else { unit_ms };
    let us = units.checked_mul(1_000)?.checked_add(thousandths)?.checked_mul(unit_ms)?;
    u32::try_from(us.checked_add(500_000)? / 1_000_000).ok()
}
