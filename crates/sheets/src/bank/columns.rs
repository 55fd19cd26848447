//! The columns of a statement: their usual headers, and the decisions that need the values of a whole column.

use std::collections::BTreeSet;

use super::{amounts, texts};
use crate::cells::amount::{self, DIRECTIONS};
use crate::cells::date::{self, Order};
use crate::cells::{self, yes_or_no};
use crate::errors::ImportError;
use crate::judge::{Clue, Column};
use crate::layout::{Doubt, Layout, Role, SKIP, Schema, Words};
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
/// Words in the headers of columns that classify a transaction.
const KINDS: &str = "type typ art kind code sens sign direction tipo soort indicator";
const VALUE_DATES: &str = "value valut valeur valor wert rente interest walut";
const DATE: Clue = Clue {
    fits: cells::is_date,
    hints: "book buchung boek bokf post complet compta contab ksieg zauct",
    against: &[VALUE_DATES, "due"],
};
const VALUE_DATE: Clue = Clue { hints: VALUE_DATES, against: &[], ..DATE };
const CURRENCY: Clue =
    Clue { fits: cells::is_currency, hints: "account konto счета", against: &[amounts::SIDE_AMOUNTS] };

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
    is_data: |cell| {
        date::day_of(cell, Order::DayFirst).or_else(|| date::day_of(cell, Order::MonthFirst)).is_some()
    },
    fits,
    first_wins: &[
        Field::Date,
        Field::ValueDate,
        Field::Payer,
        Field::Text,
        Field::Reference,
        Field::Description,
    ],
};

/// `Info` and `State` head other texts than statuses too, and `Valuta` a date or a currency.
fn fits(field: Field, cell: &str) -> bool {
    match field {
        Field::Status => cell.split(' ').chain([cell]).any(|word| STATUSES.known(word).is_some()),
        Field::Balance => amount::is_negative(cell).is_some(),
        Field::Date | Field::ValueDate => (SCHEMA.is_data)(cell),
        Field::Amount | Field::Credit | Field::Debit => cells::has_digit(cell) || cells::is_blank(cell),
        Field::Direction => cell.len() < 3 || !cells::is_amount(cell),
        _ => true,
    }
}

/// Gives the columns their roles, and checks that a date and an amount can be read.
pub(super) fn settle(sheet: &mut Sheet<'_>) -> Result<(), ImportError> {
    sheet.recognize_headers();
    sheet.take_named(Field::ValueDate, &VALUE_DATE);
    // Banks put the booking date, or one close to it, before the value date.
    sheet.take(
        Field::Date,
        &sheet
            .candidates(&DATE)
            .named_or(|_| !sheet.has(Field::ValueDate) || sheet.is_judged(Field::ValueDate))
            .first(),
    );
    sheet.fall_back(&[Field::Date, Field::ValueDate]);
    amounts::find(sheet);
    find_direction(sheet);
    if is_unsigned(sheet) {
        amounts::check_unsigned(sheet);
    }
    if !has_currency_in_header(sheet) {
        let follows_amount =
            |column: &Column<'_>| sheet.column(Field::Amount).is_some_and(|at| at + 1 == column.at);
        sheet.take(Field::Currency, &sheet.candidates(&CURRENCY).preferring(follows_amount));
    }
    let is_code = |cell: &str| super::is_currency(cell) && !cell.contains(char::is_lowercase);
    let codes =
        Clue { fits: is_code, hints: "currenc ccy valut valiut walut wahrung devis moned moeda", ..CURRENCY };
    sheet.take(Field::Currency, &sheet.candidates(&codes).named().only(|_| !has_currency_in_header(sheet)));
    sheet.take_first(Field::Status, |sheet, column| {
        sheet.has_only(column.at, |cell| STATUSES.known(cell).is_some())
            && sheet.first_with(column.at, |cell| STATUSES.known(cell) == Some(false)).is_some()
    });
    texts::find(sheet)?;
    sheet.require(&[&[Field::Amount, Field::Credit, Field::Debit], &[Field::Date, Field::ValueDate]])
}

fn has_currency_in_header(sheet: &Sheet<'_>) -> bool {
    let headers = [Field::Amount, Field::Credit].map(|field| sheet.label_of(field));
    headers.iter().any(|header| currency::named_in(header).next().is_some())
}

/// Whether the amounts say nothing about their direction.
pub(super) fn is_unsigned(sheet: &Sheet<'_>) -> bool {
    let has_no_minus = |at: usize| sheet.values(at).all(|cell| amount::is_negative(cell) != Some(true));
    !sheet.has(Field::Credit)
        && !sheet.has(Field::Direction)
        && sheet.column(Field::Amount).is_some_and(has_no_minus)
        && !amounts::are_confirmed(sheet)
}

/// Finds a column that has only marks such as `CR` and `DR`, without which unsigned debits would count as credits.
fn find_direction(sheet: &mut Sheet<'_>) {
    if !is_unsigned(sheet) {
        return;
    }
    let has_marks = |at: &usize| {
        sheet.has_only(*at, |cell| cell == "-" || DIRECTIONS.read(sheet.mapping, cell).is_some())
    };
    let has_words = |at: &usize| sheet.values(*at).any(|cell| cell != "-");
    let description = sheet.column(Field::Description).filter(|_| sheet.mapping.get("description").is_none());
    let found: Vec<usize> = sheet.unknown().filter(has_marks).filter(has_words).collect();
    match (found.as_slice(), description.filter(has_marks)) {
        ([only], _) => sheet.judge(*only, Field::Direction),
        (_, Some(column)) => sheet.assign(column, Role::Read(Field::Direction)),
        _ => {}
    }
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
    let status =
        answers.and_then(|is_booked| found((subject, SKIP), &|cell| yes_or_no(cell) == Some(!is_booked)));
    let status = status.or_else(|| {
        found((subject, "status"), &|cell| STATUSES.known(cell).map_or(is_status, |is_booked| !is_booked))
    });
    let is_named = !sheet.has(Field::Currency)
        && !has_currency_in_header(sheet)
        && sheet.has_only(column, cells::is_currency)
        && sheet.columns.get(column).is_some_and(|column| !column.speaks_against(&CURRENCY));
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
