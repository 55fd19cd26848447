//! The columns of a statement: their usual headers, and the decisions that need the values of a whole column.

use std::collections::BTreeSet;

use jiff::civil::Date;

use tandem_state::Message;

use crate::cells::amount::{self, DIRECTIONS};
use crate::cells::date::{self, Order};
use crate::layout::{Doubt, Layout, Role, SKIP, Schema, Words, is_among};
use crate::rates::currency;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Date,
    ValueDate,
    Amount,
    Credit,
    Debit,
    Direction,
    Balance,
    Currency,
    Payer,
    Text,
    /// Continues the text. Any number of columns can have it.
    MoreText,
    Reference,
    Description,
    Id,
    Status,
    Account,
}

pub(super) type Sheet<'a> = Layout<'a, Field>;

pub(super) const STATUSES: Words = Words([
    (
        "booked",
        "booked book posted completed complete settled cleared processed executed done ok success successful \
         succeeded paid received confirmed reconciled gebucht umsatzgebucht ausgeführt",
    ),
    (
        "unbooked",
        "pending pdng processing scheduled reserved authorised authorized hold onhold declined denied rejected \
         returned bounced refused recalled unpaid reversed reverted failed cancelled canceled void voided expired \
         vorgemerkt umsatzvorgemerkt storniert abgelehnt",
    ),
]);
const STATUS_HEADERS: &str = "status statut estado stato result outcome ergebnis";
const YES: &str = "y yes true 1 x ja wahr oui";
const NO: &str = "n no false 0 nein falsch non";
/// Words in the headers of columns that classify a transaction.
const KINDS: &str = "type typ art kind code sens sign direction tipo soort indicator";
/// The headers of texts that some banks spread over numbered columns.
const NUMBERED_TEXTS: &str = "vwz verwendungszweck omschrijving mededeling reference description details memo text \
    narrative remittanceinformation";

// Headers are compared without their letters outside ASCII, so `Währung` is `whrung`.
pub(super) const SCHEMA: Schema<Field> = Schema {
    fields: &[
        (
            Field::Date,
            "date",
            "bookingdate buchungstag buchungsdatum boekdatum postingdate postdate datecomptable fechacontable | date \
             datum fecha buchung entrydate completeddate datecompleted | transactiondate dateopration datedopration \
             fechaoperacin",
        ),
        (
            Field::ValueDate,
            "value_date",
            "valuedate valutadatum wertstellung wertstellungstag rentedatum datevaleur datedevaleur fechavalor | \
             valuta wert",
        ),
        (
            Field::Amount,
            "amount",
            "amount amountin betrag betragin bedrag montant montanten importe importo | umsatz transactionamount | \
             value",
        ),
        (
            Field::Credit,
            "credit",
            "credit creditamount credits crdit haben paidin moneyin deposit deposits abono",
        ),
        (
            Field::Debit,
            "debit",
            "debit debitamount debits dbit soll paidout moneyout withdrawal withdrawals cargo",
        ),
        (
            Field::Direction,
            "direction",
            "debitcredit creditdebit creditdebitindicator cdtdbtind drcr crdr sollhaben afbij | dc cd sh dk",
        ),
        (Field::Balance, "balance", "balance runningbalance saldo kontostand saldonachbuchung solde"),
        (
            Field::Currency,
            "currency",
            "currency whrung waehrung devise moneda divisa munt ccy | paymentcurrency",
        ),
        (
            Field::Payer,
            "payer",
            "payer payername debtor debtorname auftraggeber zahlungspflichtiger auftraggeberempfnger \
             begnstigterzahlungspflichtiger beguenstigterzahlungspflichtiger begnstigterauftraggeber \
             namezahlungsbeteiligter naamtegenpartij naamomschrijving ordenante | counterparty counterpartyname \
             partnername | name payee beneficiary",
        ),
        (
            Field::Text,
            "text",
            "remittanceinformation remittanceinfo paymentreference verwendungszweck mededelingen communication \
             concepto causale | purpose message | memo",
        ),
        (Field::MoreText, "more_text", ""),
        (
            Field::Reference,
            "reference",
            "reference referenz rfrence referencia | customerreference betalingskenmerk",
        ),
        (
            Field::Description,
            "description",
            "description transactiondescription narrative libell omschrijving omschrijving1 descripcin | \
             buchungstext transactiondetails | details text",
        ),
        (Field::Id, "id", "transactionid bankreference acctsvcrref transaktionsid fitid | transferwiseid"),
        (Field::Status, "status", "status state | info"),
        (Field::Account, "account", "auftragskonto ibanauftragskonto"),
    ],
    keys: &[Field::Amount, Field::Credit],
    options: &["date_order", "decimal", "unit", "incoming", "outgoing", "booked", "unbooked"],
    normalize: |header| {
        let name = header.split('(').next().unwrap_or_default().trim_end();
        let name = ["EUR", "GBP", "USD", "CHF", "CAD"]
            .iter()
            .find_map(|code| name.strip_suffix(code))
            .unwrap_or(name);
        let words = name.split([' ', '_', '[', ']']).filter(|word| currency::meanings(word).is_none());
        words
            .flat_map(str::chars)
            .filter(char::is_ascii_alphanumeric)
            .collect::<String>()
            .to_ascii_lowercase()
    },
    is_data: |cell| day(cell, Order::DayFirst).or_else(|| day(cell, Order::MonthFirst)).is_some(),
};

/// The date in a cell, without any time that follows it.
pub(super) fn day(cell: &str, order: Order) -> Option<Date> {
    let before_time = cell.split_once(':').and_then(|(start, _)| start.rsplit_once([' ', 'T']));
    date::day(before_time.map_or(cell, |(date, _)| date), order)
}

/// `Info` and `State` head other texts than statuses too, and `Balance` other things than amounts.
pub(super) fn fits(field: Field, cell: &str) -> bool {
    match field {
        Field::Status => cell.split(' ').chain([cell]).any(|word| STATUSES.known(word).is_some()),
        Field::Balance => amount::is_negative(cell).is_some(),
        _ => true,
    }
}

/// Completes the roles of the columns, and checks that a date and an amount can be read.
pub(super) fn settle(sheet: &mut Sheet<'_>) -> Result<(), Message> {
    if sheet.header.is_none() {
        sheet.infer(Field::Date, |all, at| all.has_only(at, SCHEMA.is_data));
        if !sheet.has(Field::Credit) {
            let is_amount = |cell: &str| cell.contains(['.', ',']) && amount::is_negative(cell).is_some();
            sheet.infer(Field::Amount, |all, at| all.has_only(at, is_amount));
        }
    }
    if !sheet.has(Field::Amount) && !sheet.has(Field::Credit) {
        return Err(sheet.missing("amount"));
    }
    if !sheet.has(Field::Date) && !sheet.has(Field::ValueDate) {
        return Err(sheet.missing("date"));
    }
    find_direction(sheet);
    find_texts(sheet)
}

/// Whether the amounts say nothing about their direction.
fn is_unsigned(sheet: &Sheet<'_>) -> bool {
    let has_no_minus = |at: usize| sheet.values(at).all(|cell| amount::is_negative(cell) != Some(true));
    !sheet.has(Field::Credit)
        && !sheet.has(Field::Direction)
        && sheet.column(Field::Amount).is_some_and(has_no_minus)
}

/// Finds a column that has only marks such as `CR` and `DR`, without which unsigned debits would count as credits.
fn find_direction(sheet: &mut Sheet<'_>) {
    if !is_unsigned(sheet) {
        return;
    }
    let has_marks =
        |all: &Sheet<'_>, at: usize| all.has_only(at, |cell| DIRECTIONS.read(all.mapping, cell).is_some());
    sheet.infer(Field::Direction, has_marks);
    let description = sheet.column(Field::Description).filter(|_| sheet.mapping.get("description").is_none());
    if let Some(column) = description.filter(|at| !sheet.has(Field::Direction) && has_marks(sheet, *at)) {
        sheet.assign(column, Role::Read(Field::Direction));
    }
}

fn find_texts(sheet: &mut Sheet<'_>) -> Result<(), Message> {
    let is_text = |column: &usize| {
        let header = (SCHEMA.normalize)(sheet.header_of(*column));
        let name = header.trim_end_matches(|c: char| c.is_ascii_digit());
        let has_prose =
            || sheet.values(*column).any(|cell| cell.chars().filter(|c| c.is_alphabetic()).count() > 3);
        (name.len() < header.len() && is_among(NUMBERED_TEXTS, name))
            || (sheet.header.is_none() && has_prose())
    };
    let guessed = sheet.unknown().filter(is_text).filter(|column| doubt(sheet, *column).is_none());
    let mut columns: Vec<usize> = guessed.collect();
    for wanted in sheet.mapping.all("more_text") {
        columns.push(sheet.only(wanted)?);
    }
    columns.into_iter().for_each(|column| sheet.assign(column, Role::Read(Field::MoreText)));
    Ok(())
}

/// The reason why an unread column needs the user's decision, if there is one.
pub(super) fn doubt<'a>(sheet: &Sheet<'a>, column: usize) -> Option<Doubt<'a>> {
    let found = |(subject, field), test: &dyn Fn(&str) -> bool| {
        Some(Doubt { row: sheet.first_with(column, test)?, subject, field })
    };
    let subject = "whether a transfer is booked";
    let is_status = !sheet.has(Field::Status) && sheet.header_has(column, STATUS_HEADERS);
    // A column such as `Pending` or `Cleared` answers with yes or no.
    let answers = sheet.header_of(column).split([' ', '_', '?']).find_map(|word| STATUSES.known(word));
    let status = answers.and_then(|is_booked| {
        found((subject, SKIP), &|cell| is_among(if is_booked { NO } else { YES }, cell))
    });
    let status = status.or_else(|| {
        found((subject, "status"), &|cell| STATUSES.known(cell).map_or(is_status, |is_booked| !is_booked))
    });
    let is_named =
        !sheet.has(Field::Currency) && sheet.has_only(column, |cell| currency::meanings(cell).is_some());
    status.or_else(|| found(("the currency", "currency"), &|_| is_named)).or_else(|| {
        found(("an amount's sign", "direction"), &|_| true)
            .filter(|_| is_unsigned(sheet) && may_be_marks(sheet, column))
    })
}

/// Whether a column has a few short words, as one of marks would.
fn may_be_marks(sheet: &Sheet<'_>, column: usize) -> bool {
    let is_short = |cell: &str| cell.split(' ').count() <= 3 && !cell.contains(|c: char| c.is_ascii_digit());
    let (words, rows) = (BTreeSet::from_iter(sheet.values(column)), sheet.values(column).count());
    let is_repeated =
        words.len() > 1 && (2 * words.len() <= rows || words.iter().all(|word| word.len() <= 3));
    let has_debit =
        words.iter().any(|word| word.split(' ').any(|part| DIRECTIONS.known(part) == Some(false)));
    sheet.has_only(column, is_short) && (is_repeated || has_debit || sheet.header_has(column, KINDS))
}
