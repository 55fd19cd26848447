//! Interprets the rows of a sheet, each as one entry for each of its prefixes and prices.

use tandem_state::billing::money::{Increments, Money};
use tandem_state::billing::origin::Jurisdiction;
use tandem_state::billing::rates::RATE_NAME_MAX;
use tandem_state::bounds::truncate;
use tandem_state::config::Rate;
use tandem_state::{ClusterTime, Message, NumberClass, message};

use super::columns::{Field, MONEY_FIELDS, Sheet};
use super::origins::{OriginReader, Origins};
use super::plausible::National;
use super::versions::{Entry, FOREVER, Origin};
use super::{Target, amount, currency, prefix, prices, status};
use crate::cells::date::{self, Bound, Order};
use crate::errors::{RowErrors, excerpt};
use crate::layout::Role;
use crate::report::RowNotes;
use crate::table::{ROWS_MAX, Row};
use crate::{Answer, advise};

const INCREMENT_MAX_S: u32 = 3_600;

pub(super) fn unclear_date() -> Message {
    advise!(
        message!(unclear_date, "may have the day or the month first"),
        "; choose {} or {}",
        Answer::word("dates", "dmy"),
        Answer::word("dates", "mdy")
    )
}

/// The field that makes a row invalid, and why.
struct Fault(Field, Message);

type Parsed<T> = Result<T, Fault>;

fn fault<E: Into<Message>>(field: Field) -> impl Fn(E) -> Fault {
    move |cause| Fault(field, cause.into())
}

pub(super) fn read_all<'a>(
    sheet: &'a Sheet<'a>,
    (target, country): (Target<'a>, Option<National<'a>>),
    notes: &mut RowNotes,
) -> Result<(Vec<Entry<'a>>, RowErrors), Message> {
    let mut reader = RowReader { country, ..RowReader::new(sheet, target, notes)? };
    let (mut entries, mut errors) = (Vec::with_capacity(sheet.rows.len()), RowErrors::default());
    for &row in &sheet.rows {
        if let Some((column, cause)) = shape_fault(sheet, row) {
            errors.add(row.line(), &sheet.label(column), "", cause);
        } else if let Err(Fault(field, cause)) = reader.read(row, &mut entries) {
            errors.add(row.line(), &sheet.label_of(field), sheet.cell(row, field), cause);
        }
        if entries.len() > ROWS_MAX {
            return Err(format!("the file exceeds the limit of {ROWS_MAX} prefixes").into());
        }
    }
    Ok((entries, errors))
}

/// Detects a CSV record that is truncated, or that an unquoted decimal comma has split.
fn shape_fault(sheet: &Sheet<'_>, row: Row<'_>) -> Option<(usize, &'static str)> {
    let (fields, expected) = (row.fields()?, sheet.header.or(sheet.rows.first().copied())?.fields()?);
    let price = prices::first_column(sheet)?;
    let is_digits = |column: usize| row.cell(column).parse::<u64>().is_ok();
    if row.width() > expected || (fields > expected && is_digits(price) && is_digits(price + 1)) {
        return Some((price, "the row has more fields than the header (check for a decimal comma)"));
    }
    let mut lost = sheet.roles.iter().enumerate().skip(fields);
    let (column, _) = lost.find(|(_, role)| matches!(role, Role::Read(field) if *field != Field::Name))?;
    Some((column, "is missing because the row is too short; the file may be truncated"))
}

struct RowReader<'a, 'b> {
    sheet: &'a Sheet<'a>,
    format: amount::Format<'a>,
    /// `None` if neither the mapping nor the dates tell.
    order: Option<Order>,
    /// The digits with which the callers' numbers start, if the mapping gives them.
    callers: Option<String>,
    /// `None` unless the prefixes are national.
    country: Option<National<'a>>,
    origins: OriginReader<'a>,
    now: ClusterTime,
    notes: &'b mut RowNotes,
}

/// One of a row's prices.
struct Price {
    field: Field,
    jurisdiction: Option<Jurisdiction>,
    /// Without a prefix, a name and conditions. `None` if the row says that it has no such price.
    rate: Option<Rate>,
}

impl<'a, 'b> RowReader<'a, 'b> {
    fn new(sheet: &'a Sheet<'a>, target: Target<'a>, notes: &'b mut RowNotes) -> Result<Self, Message> {
        // `currency::check` has asked about the headers.
        let in_cents = currency::is_in_cents(sheet.mapping, "")?;
        let amounts =
            || MONEY_FIELDS.iter().filter_map(|field| sheet.column(*field)).flat_map(|at| sheet.values(at));
        let has_decimal_comma = amounts().any(amount::shows_decimal_comma);
        let has_marked_cents = in_cents && amounts().any(amount::shows_cents);
        let format =
            amount::Format { currency: target.currency, has_decimal_comma, in_cents, has_marked_cents };
        let callers = sheet.mapping.get("callers").map(prefix::single).transpose();
        let callers = callers.map_err(|_| "callers must be a prefix such as 44")?;
        let origins = OriginReader::new(sheet.mapping)?;
        Ok(RowReader {
            sheet,
            format,
            order: date_order(sheet)?,
            callers,
            country: None,
            origins,
            now: target.since,
            notes,
        })
    }

    fn read(&mut self, row: Row<'a>, entries: &mut Vec<Entry<'a>>) -> Parsed<()> {
        let prefixes = self.prefixes(row)?;
        let prices = self.prices(row)?;
        let (since, is_since_unclear) = self.date(row, Field::Since, Bound::Start)?.unwrap_or_default();
        let until = self.date(row, Field::Until, Bound::End)?.map_or(FOREVER, |(until, _)| until);
        if until < since && !is_since_unclear {
            return Err(Fault(Field::Until, "is before the row's effective date".into()));
        }
        let old_price = if since > self.now { self.old_price(row)? } else { None };
        let (line, name) = (row.line(), truncate(self.sheet.cell(row, Field::Name), RATE_NAME_MAX));
        for Price { field, jurisdiction, rate } in prices {
            let cell = if field == Field::Eea { "EEA" } else { self.sheet.cell(row, Field::Origin) };
            let old_price = old_price.filter(|_| [Field::PerMinute, Field::NewRate].contains(&field));
            for digits in &prefixes {
                let (origin, origins) = self.origin(cell, digits);
                entries.push(Entry {
                    prefix: digits.parse().unwrap_or_default(),
                    origins,
                    jurisdiction,
                    name,
                    line,
                    origin,
                    since,
                    is_since_unclear,
                    until,
                    rate: rate.clone(),
                    old_price,
                });
            }
        }
        Ok(())
    }

    /// The row's prices. A blocked row has a barred rate in place of each.
    fn prices(&mut self, row: Row<'a>) -> Parsed<Vec<Price>> {
        let sheet = self.sheet;
        let flag = status::flag(sheet.cell(row, Field::Barred))
            .ok_or("is not yes or no")
            .map_err(fault(Field::Barred))?;
        let is_priced = self.is_priced(row)?;
        let is_barred = flag
            || [Field::Status, Field::Change]
                .into_iter()
                .any(|field| status::is_blocked(sheet.cell(row, field)));
        let own = jurisdiction(sheet.cell(row, Field::Jurisdiction)).map_err(fault(Field::Jurisdiction))?;
        let is_new = !sheet.cell(row, Field::NewRate).is_empty() || !sheet.has(Field::PerMinute);
        let general = if is_new { Field::NewRate } else { Field::PerMinute };
        let by_state = prices::JURISDICTIONS.map(|(field, jurisdiction)| (field, Some(jurisdiction)));
        let mut columns: Vec<(Field, Option<Jurisdiction>)> = [(general, own), (Field::Eea, own)]
            .into_iter()
            .chain(by_state)
            .filter(|(field, _)| sheet.has(*field))
            .collect();
        // An empty cell is an error only if no other price of the row applies to its calls.
        let is_filled = |field: Field| !sheet.cell(row, field).is_empty();
        let is_needed =
            |field: Field| !is_filled(general) && [Field::Interstate, Field::Intrastate].contains(&field);
        if !is_barred && columns.iter().any(|(field, _)| is_filled(*field)) {
            columns.retain(|(field, _)| is_filled(*field) || is_needed(*field));
        }
        let mut prices = Vec::with_capacity(columns.len());
        for (field, jurisdiction) in columns {
            let rate = match is_barred || status::is_blocked(sheet.cell(row, field)) {
                true => Some(Rate { barred: true, ..Rate::default() }),
                false if is_priced => self.rate(row, field)?,
                false => None,
            };
            prices.push(Price { field, jurisdiction, rate });
        }
        self.add_indeterminate(row, &mut prices);
        Ok(prices)
    }

    /// Carriers bill a call of unknown jurisdiction at the higher price, unless their sheet has one for it.
    fn add_indeterminate(&mut self, row: Row<'a>, prices: &mut Vec<Price>) {
        if !prices.iter().all(|price| [Field::Interstate, Field::Intrastate].contains(&price.field)) {
            return;
        }
        let rates = prices.iter().filter_map(|price| price.rate.as_ref());
        let Some(rate) = rates.max_by_key(|rate| (rate.barred, rate.per_minute)).cloned() else { return };
        let note =
            "calls of indeterminate jurisdiction get the higher of the interstate and intrastate prices";
        self.notes.add(note, || format!("line {}", row.line()));
        let jurisdiction = Some(Jurisdiction::Indeterminate);
        prices.push(Price { field: Field::Indeterminate, jurisdiction, rate: Some(rate) });
    }

    fn prefixes(&mut self, row: Row<'a>) -> Parsed<Vec<String>> {
        let cell = |field| self.sheet.cell(row, field);
        match cell(Field::Prefix) {
            "" if self.sheet.has(Field::Npa) => Ok(vec![
                prefix::north_american(cell(Field::Npa), cell(Field::Nxx)).map_err(fault(Field::Npa))?,
            ]),
            "" if self.sheet.has(Field::Country) => self.joined_prefixes(row),
            "" => Err(Fault(Field::Prefix, "is empty".into())),
            whole => match self.country.filter(|_| !National::is_international(whole)) {
                Some(national) => national.prefixes(whole).map_err(fault(Field::Prefix)),
                None => prefix::list(whole).map_err(fault(Field::Prefix)),
            },
        }
    }

    fn joined_prefixes(&mut self, row: Row<'a>) -> Parsed<Vec<String>> {
        let country = match self.sheet.cell(row, Field::Country) {
            "" => return Err(Fault(Field::Country, "is empty".into())),
            cell => prefix::single(cell).map_err(fault(Field::Country))?,
        };
        let areas = prefix::area_codes(self.sheet.cell(row, Field::Area)).map_err(fault(Field::Area))?;
        let join = |area: &String| {
            let (joined, dropped_zero) = prefix::join(&country, area).map_err(fault(Field::Area))?;
            if dropped_zero {
                let example = || format!("{area} as +{joined} (line {})", row.line());
                self.notes.add("area codes are read without their leading zero", example);
            }
            Ok(joined)
        };
        areas.iter().map(join).collect()
    }

    fn is_priced(&self, row: Row<'a>) -> Parsed<bool> {
        [Field::Status, Field::Change].into_iter().try_fold(true, |all, field| {
            let cell = self.sheet.cell(row, field);
            let is_difference = || (field == Field::Change && status::is_difference(cell)).then_some(true);
            let cause = || {
                advise!(
                    message!(unknown_word, "is not a status such as increase or blocked"),
                    "; correct it, or skip the column with {}",
                    Answer::open("ignore", "")
                )
            };
            let is_priced =
                status::is_priced(cell).or_else(is_difference).ok_or_else(cause).map_err(fault(field))?;
            Ok(all && is_priced)
        })
    }

    /// The rate with the price of this field. `None` if the cell says that there is no price.
    fn rate(&mut self, row: Row<'a>, price: Field) -> Parsed<Option<Rate>> {
        if status::is_no_price(self.sheet.cell(row, price)) {
            return Ok(None);
        }
        let (named, own) = (self.sheet.cell(row, Field::Currency), self.format.currency);
        if !named.is_empty() && !currency::means(named, own) {
            return Err(Fault(Field::Currency, format!("differs from the deck's currency, {own}").into()));
        }
        Ok(Some(Rate {
            per_minute: self.money(row, price)?.ok_or("is empty").map_err(fault(price))?,
            connect: self.money(row, Field::Connect)?.unwrap_or_default(),
            increments: self.increments(row)?,
            minimum: self.money(row, Field::Minimum)?.unwrap_or_default(),
            off_peak: self.money(row, Field::OffPeak)?,
            class: class(self.sheet.cell(row, Field::Class)).map_err(fault(Field::Class))?,
            ..Rate::default()
        }))
    }

    /// The price before the row's effective date. Zero is how sheets fill this column for a new prefix.
    fn old_price(&mut self, row: Row<'a>) -> Parsed<Option<Money>> {
        let has_both = self.sheet.has(Field::NewRate) && self.sheet.has(Field::PerMinute);
        let field = if has_both { Field::PerMinute } else { Field::OldRate };
        if status::is_no_price(self.sheet.cell(row, field)) {
            return Ok(None);
        }
        Ok(self.money(row, field)?.filter(|price| *price > Money(0)))
    }

    fn money(&mut self, row: Row<'a>, field: Field) -> Parsed<Option<Money>> {
        let cell = self.sheet.cell(row, field);
        if ["", "-", "n/a", "N/A"].contains(&cell) {
            return Ok(None);
        }
        let (amount, is_rounded) = amount::parse(cell, self.format).map_err(fault(field))?;
        if is_rounded {
            let example = || format!("{} to {amount} (line {})", excerpt(cell), row.line());
            self.notes.add("amounts are rounded to six decimal places", example);
        }
        Ok(Some(amount))
    }

    /// Combines the increment columns. A single `60` means `60/60`.
    fn increments(&self, row: Row<'a>) -> Parsed<Increments> {
        let seconds = |field, text: &str| {
            let number = text.trim_end_matches(char::is_alphabetic);
            let is_seconds =
                text.get(number.len()..).is_some_and(|unit| unit.is_empty() || currency::is_seconds(unit));
            let number = number.trim().parse().ok().filter(|number| (1..=INCREMENT_MAX_S).contains(number));
            let cause =
                || format!("is not an increment such as 60 or 60/1, of 1 to {INCREMENT_MAX_S} seconds");
            number.filter(|_| is_seconds).ok_or_else(|| Fault(field, cause().into()))
        };
        let both = self.sheet.cell(row, Field::Increments);
        if let Some((first, next)) = both.split_once(['/', '-', '+']).or_else(|| both.split_once(' ')) {
            let (first_s, subsequent_s) =
                (seconds(Field::Increments, first)?, seconds(Field::Increments, next)?);
            return Ok(Increments { first_s, subsequent_s });
        }
        let first_of = |fields: [Field; 3]| {
            let mut cells = fields.into_iter().map(|field| (field, self.sheet.cell(row, field)));
            cells.find(|(_, cell)| !cell.is_empty()).map_or(Ok(1), |(field, cell)| seconds(field, cell))
        };
        Ok(Increments {
            first_s: first_of([Field::FirstIncrement, Field::Increments, Field::NextIncrement])?,
            subsequent_s: first_of([Field::NextIncrement, Field::Increments, Field::FirstIncrement])?,
        })
    }

    /// A date, and whether it could be another one. That is acceptable only if both are in the past.
    fn date(&self, row: Row<'a>, field: Field, bound: Bound) -> Parsed<Option<(ClusterTime, bool)>> {
        let cell = self.sheet.cell(row, field);
        if ["", "-", "n/a", "immediate", "immediately"].iter().any(|word| word.eq_ignore_ascii_case(cell)) {
            return Ok(None);
        }
        let orders = self.order.map_or([Order::DayFirst, Order::MonthFirst], |order| [order; 2]);
        match orders.map(|order| date::parse(cell, order, bound)) {
            [Some(one), Some(other)] if one == other || one.max(other) <= self.now => {
                Ok(Some((one, one != other)))
            }
            [None, None] => Err(Fault(field, "is not a date such as 2027-01-31 or 2027-01-31 14:00".into())),
            _ => Err(Fault(field, unclear_date())),
        }
    }

    /// How well a cell of origins suits the deck's callers, and the origins of its rate. If the mapping names the
    /// callers, the deck gets their prices alone, without conditions.
    fn origin(&mut self, cell: &'a str, destination: &str) -> (Origin, Origins) {
        let (callers, written): (&String, Vec<String>) =
            match (&self.callers, self.origins.read(cell, destination)) {
                (None, None) => return (Origin::Unknown, Origins::default()),
                (Some(callers), None) => {
                    (callers, cell.split([',', ';', '|', ' ', '\n']).map(prefix::digits).collect())
                }
                (Some(callers), Some(origins)) if !origins.is_empty() => {
                    (callers, origins.iter().map(|origin| prefix::digits(origin)).collect())
                }
                (_, Some(origins)) => return (Origin::Any, origins),
            };
        let matching =
            written.iter().filter(|digits| !digits.is_empty() && callers.starts_with(digits.as_str()));
        (matching.map(String::len).max().map_or(Origin::Other, Origin::Own), Origins::default())
    }
}

fn date_order(sheet: &Sheet<'_>) -> Result<Option<Order>, Message> {
    let columns = [Field::Since, Field::Until].into_iter().filter_map(|field| sheet.column(field));
    match sheet.mapping.get("dates") {
        Some("dmy") => Ok(Some(Order::DayFirst)),
        Some("mdy") => Ok(Some(Order::MonthFirst)),
        Some(other) => Err(format!("dates must be dmy or mdy, not {:?}", excerpt(other)).into()),
        None => Ok(columns
            .flat_map(|column| sheet.values(column))
            .chain(sheet.default_of(Field::Since))
            .find_map(date::revealed_order)),
    }
}

fn jurisdiction(cell: &str) -> Result<Option<Jurisdiction>, &'static str> {
    match cell.to_ascii_lowercase().as_str() {
        "" | "all" | "any" => Ok(None),
        "interstate" | "inter" => Ok(Some(Jurisdiction::Interstate)),
        "intrastate" | "intra" => Ok(Some(Jurisdiction::Intrastate)),
        "indeterminate" | "ij" => Ok(Some(Jurisdiction::Indeterminate)),
        _ => Err("is not interstate, intrastate or indeterminate"),
    }
}

fn class(cell: &str) -> Result<Option<NumberClass>, &'static str> {
    if cell.is_empty() {
        return Ok(None);
    }
    serde_json::from_value(cell.to_ascii_lowercase().into())
        .map_err(|_| "is not a number class such as mobile")
}
