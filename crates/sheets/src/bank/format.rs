//! How one statement writes its dates and amounts, and in which currency.

use std::collections::BTreeSet;

use jiff::civil::Date;
use tandem_state::billing::money::Money;
use tandem_state::{Message, message};

use super::columns::{Field, Sheet};
use super::is_currency;
use crate::cells::amount;
use crate::cells::date::{self, Order};
use crate::decimal;
use crate::rates::currency;
use crate::{Answer, advise};

/// The signs that leave no doubt, although a part of them does.
const SIGNS: [(&str, &str); 3] = [("Fr.", "CHF"), ("C$", "CAD"), ("A$", "AUD")];
const AMOUNTS: [Field; 3] = [Field::Amount, Field::Credit, Field::Debit];

pub(super) struct Format {
    /// `None` if no date shows it.
    order: Option<Order>,
    /// The order that a question proposes.
    likelier: Order,
    /// `None` if no amount shows it.
    mark: Option<char>,
    in_cents: bool,
    /// The currency of rows that state none.
    currency: String,
    /// The amounts or their headers name that currency.
    is_stated: bool,
}

impl Format {
    /// `given` is the currency that the user expects, or empty.
    pub(super) fn of(sheet: &Sheet<'_>, given: &str) -> Result<Format, Message> {
        let cells = |fields: &[Field]| -> Vec<&str> {
            fields.iter().filter_map(|field| sheet.column(*field)).flat_map(|at| sheet.values(at)).collect()
        };
        let (amounts, headers) = (cells(&AMOUNTS), AMOUNTS.map(|field| sheet.label_of(field)));
        let mark = decimal::mark_of(sheet.mapping, amounts.iter().chain(&cells(&[Field::Balance])).copied())?;
        let order = match sheet.mapping.get("date_order") {
            Some("dmy") => Some(Order::DayFirst),
            Some("mdy") => Some(Order::MonthFirst),
            Some(_) => return Err("date_order must be dmy or mdy".into()),
            None => sheet.date_order(&[Field::Date, Field::ValueDate], mark),
        };
        let in_cents = currency::is_in_cents(sheet.mapping, headers.join(" ").trim())?;
        let of_headers = || headers.iter().flat_map(|header| names_in(header));
        let names: BTreeSet<&str> = match sheet.has(Field::Currency) {
            true => of_headers().collect(),
            false => of_headers().chain(amounts.iter().flat_map(|cell| names_in(cell))).collect(),
        };
        let titles: Vec<String> = sheet.remarks.iter().map(|row| row.text()).collect();
        let titled =
            titles.iter().flat_map(|text| names_in(text)).filter(|name| !name.contains(char::is_lowercase));
        let titled: BTreeSet<&str> = titled.collect();
        let currency = match (names.is_empty(), titled.is_empty()) {
            (false, _) => only_currency(&names, given)?,
            _ if sheet.has(Field::Currency) => given,
            (true, false) if titled.iter().any(|name| currency::means(name, given)) && !given.is_empty() => {
                given
            }
            (true, false) => only_currency(&titled, given)?,
            (true, true) if given.is_empty() => {
                return Err("the file states no currency; give it, as in --currency EUR".into());
            }
            (true, true) => given,
        };
        let is_stated = !names.is_empty() || (!titled.is_empty() && !sheet.has(Field::Currency));
        let likelier = sheet.likelier_order(&[Field::Date, Field::ValueDate]);
        Ok(Format { order, likelier, mark, in_cents, currency: currency.to_owned(), is_stated })
    }

    pub(super) fn note(&self, sheet: &Sheet<'_>) -> Option<Message> {
        let is_assumed = !self.is_stated && !sheet.has(Field::Currency);
        is_assumed.then(|| {
            message!(
                currency_assumed,
                "the file states no currency, so its amounts are read as {}",
                self.currency
            )
        })
    }

    /// The currency of a row that has this cell in the column of currencies.
    pub(super) fn currency<'a>(&'a self, cell: &'a str) -> Result<&'a str, Message> {
        let names = BTreeSet::from_iter(names_in(cell).chain(is_currency(cell).then_some(cell)));
        match only_currency(&names, &self.currency).ok().filter(|_| !names.is_empty()) {
            _ if cell.is_empty() && !self.currency.is_empty() => Ok(&self.currency),
            None => Err("is not a currency code such as EUR".into()),
            Some(own) if self.is_stated && !own.eq_ignore_ascii_case(&self.currency) => Err(advise!(
                message!(currency_differs, "differs from the currency in the amount's header"),
                "; if that is right, skip this column with {}",
                Answer::open("ignore", "")
            )),
            Some(own) => Ok(own),
        }
    }

    /// Zero for an empty cell.
    pub(super) fn amount(&self, cell: &str, currency: &str) -> Result<Money, Message> {
        let written =
            if ["", "-"].contains(&cell) { Money(0) } else { amount::parse(cell, self.mark, currency)? };
        Ok(if self.in_cents { Money(written.0 / 100) } else { written })
    }

    /// `None` for an empty cell.
    pub(super) fn date(&self, cell: &str) -> Result<Option<Date>, Message> {
        let found = date::day_of(cell, self.order.unwrap_or(Order::DayFirst));
        match found {
            _ if cell.is_empty() => Ok(None),
            None => Err("is not a date such as 2026-01-15".into()),
            Some(_) if self.order.is_none() && date::day_of(cell, Order::MonthFirst) != found => Err(self
                .likelier
                .offer(message!(unclear_date, "may have the day or the month first"), "date_order")),
            Some(_) => Ok(found),
        }
    }
}

/// The signs, names and codes of currencies in a text. In parentheses, any three capitals are a code.
fn names_in(text: &str) -> impl Iterator<Item = &str> {
    let signs = SIGNS.into_iter().filter(|(sign, _)| text.contains(sign)).map(|(_, code)| code);
    let enclosed = text.split_once('(').and_then(|(_, rest)| Some(rest.split_once(')')?.0));
    let code = enclosed.filter(|code| is_currency(code) && !code.contains(char::is_lowercase));
    currency::named_in(text).chain(signs).chain(code)
}

/// The currency that all these names can mean. The user's decides between several, as for `$` and `kr`.
fn only_currency<'a>(names: &BTreeSet<&'a str>, given: &'a str) -> Result<&'a str, Message> {
    let meanings = |name: &&'a str| currency::meanings(name).unwrap_or(name).split(' ');
    let is_meant =
        |code: &&str| names.iter().all(|name| meanings(name).any(|one| one.eq_ignore_ascii_case(code)));
    let possible: Vec<&str> = names.first().into_iter().flat_map(meanings).filter(is_meant).collect();
    match possible.as_slice() {
        [] => Err("the amounts have several currencies; import one at a time".into()),
        [only] => Ok(only),
        several if several.iter().any(|one| one.eq_ignore_ascii_case(given)) => Ok(given),
        [first, ..] => {
            let sign = names.first().unwrap_or(&"");
            Err(format!("{sign:?} can mean several currencies; give the right one, as in --currency {first}")
                .into())
        }
    }
}
