//! A statement as a table: one row for each transaction, with a signed amount or columns for credit and debit.

use jiff::civil::Date;
use tandem_state::billing::money::Money;

use super::{Incoming, Statement, amount, is_currency, real_reference};
use crate::errors::{ImportError, RowErrors};
use crate::layout::{Layout, Role, Schema};
use crate::mapping::Mapping;
use crate::rates::date::{self, Order};
use crate::report::RowNotes;
use crate::table::{Limits, Row};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Field {
    Date,
    ValueDate,
    Amount,
    Credit,
    Debit,
    Direction,
    Currency,
    Payer,
    Text,
    Reference,
    Description,
    Id,
    Status,
    Account,
}

/// The currencies that a header such as `Amount (EUR)` can name, and their signs.
const CURRENCIES: [(&str, &str); 5] =
    [("EUR", "€"), ("GBP", "£"), ("USD", "US$"), ("CHF", "Fr."), ("CAD", "C$")];
/// Words in the status of a transaction that the bank has not booked.
const NOT_BOOKED: [&str; 8] =
    ["pending", "vorgemerkt", "declined", "reverted", "failed", "cancelled", "canceled", "pdng"];
/// The starts of the texts of rows that state a balance.
const BALANCES: [&str; 9] = [
    "opening balance",
    "closing balance",
    "beginning balance",
    "ending balance",
    "balance brought",
    "balance carried",
    "anfangssaldo",
    "endsaldo",
    "kontostand",
];

// Headers are compared without their letters outside ASCII, so `Währung` is `whrung`.
const SCHEMA: Schema<Field> = Schema {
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
            "amount betrag bedrag montant importe importo | umsatz transactionamount | value",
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
            "debitcredit creditdebit creditdebitindicator cdtdbtind drcr crdr sollhaben afbij | dc cd sh",
        ),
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
             partnername | name payee",
        ),
        (
            Field::Text,
            "text",
            "remittanceinformation remittanceinfo paymentreference verwendungszweck mededelingen communication \
             concepto causale | purpose message | memo",
        ),
        (
            Field::Reference,
            "reference",
            "reference referenz rfrence referencia | customerreference betalingskenmerk",
        ),
        (
            Field::Description,
            "description",
            "description transactiondescription narrative libell omschrijving omschrijving1 descripcin | \
             buchungstext transactiondetails | details",
        ),
        (Field::Id, "id", "transactionid bankreference acctsvcrref transaktionsid fitid | transferwiseid"),
        (Field::Status, "status", "status state | info"),
        (Field::Account, "account", "auftragskonto ibanauftragskonto"),
    ],
    keys: &[Field::Amount, Field::Credit],
    options: &["date_order", "decimal"],
    normalize: |header| {
        let name = header.split('(').next().unwrap_or_default().trim_end();
        let name = CURRENCIES.iter().find_map(|(code, _)| name.strip_suffix(code)).unwrap_or(name);
        name.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_lowercase()
    },
    is_data: |cell| day(cell, Order::DayFirst).or_else(|| day(cell, Order::MonthFirst)).is_some(),
};

/// The date in a cell, without any time that follows it.
fn day(cell: &str, order: Order) -> Option<Date> {
    let before_time = cell.split_once(':').and_then(|(start, _)| start.rsplit_once([' ', 'T']));
    date::day(before_time.map_or(cell, |(date, _)| date), order)
}

pub(super) fn read(bytes: &[u8], mapping: &Mapping, currency: &str) -> Result<Statement, ImportError> {
    let table = SCHEMA.read(bytes, mapping, Limits::of_tenant(bytes.len()))?;
    let mut layout = Layout::of(&table, &SCHEMA, mapping)?;
    if !layout.has(Field::Amount) && !layout.has(Field::Credit) {
        return Err(layout.missing("amount").into());
    }
    if !layout.has(Field::Date) && !layout.has(Field::ValueDate) {
        return Err(layout.missing("date").into());
    }
    find_direction(&mut layout);
    let format = Format::of(&layout, currency)?;
    let (mut statement, mut errors, mut notes) =
        (Statement::default(), RowErrors::default(), RowNotes::default());
    for row in &layout.rows {
        if let Some(note) = reason_to_omit(&layout, *row) {
            notes.add(note, || format!("line {}", row.line()));
        } else if let Err((field, cause)) = add_row(&layout, &format, *row, &mut statement) {
            errors.add(row.line(), &layout.label_of(field), layout.cell(*row, field), cause);
        }
    }
    errors.check()?;
    statement.report = layout.report();
    statement.report.notes.extend(notes.texts().chain(format.note));
    Ok(statement)
}

/// Finds a column that has only marks such as `CR` and `DR`, without which unsigned debits would count as credits.
fn find_direction(layout: &mut Layout<'_, Field>) {
    let is_direction = |column: &usize| {
        layout.values(*column).all(|cell| cell != "-" && amount::is_credit_mark(cell).is_some())
            && layout.values(*column).next().is_some()
    };
    let found = layout.unknown().find(is_direction);
    if let Some(column) = found.filter(|_| layout.has(Field::Amount) && !layout.has(Field::Direction)) {
        layout.assign(column, Role::Read(Field::Direction));
    }
}

/// How a file writes its values.
struct Format {
    /// `None` if no date shows it.
    order: Option<Order>,
    /// `None` if no amount shows it.
    mark: Option<char>,
    /// The currency of rows that state none.
    currency: String,
    note: Option<String>,
}

impl Format {
    fn of(layout: &Layout<'_, Field>, currency: &str) -> Result<Format, String> {
        let cells = |fields: &[Field]| -> Vec<&str> {
            fields.iter().filter_map(|field| layout.column(*field)).flat_map(|at| layout.values(at)).collect()
        };
        let order = match layout.mapping.get("date_order") {
            Some("dmy") => Some(Order::DayFirst),
            Some("mdy") => Some(Order::MonthFirst),
            Some(_) => return Err("date_order must be dmy or mdy".to_owned()),
            None => cells(&[Field::Date, Field::ValueDate]).into_iter().find_map(date::revealed_order),
        };
        let amounts = cells(&[Field::Amount, Field::Credit, Field::Debit]);
        let mark = match layout.mapping.get("decimal") {
            Some("point") => Some('.'),
            Some("comma") => Some(','),
            Some(_) => return Err("decimal must be point or comma".to_owned()),
            None => amounts.iter().copied().find_map(amount::revealed_mark),
        };
        let texts =
            [layout.label_of(Field::Amount), layout.label_of(Field::Credit), amounts.concat()].concat();
        let mut named = CURRENCIES.iter().filter(|(code, sign)| texts.contains(code) || texts.contains(sign));
        let (currency, note) = match (named.next(), named.next()) {
            _ if layout.has(Field::Currency) => (currency, None),
            (Some((code, _)), None) => (*code, None),
            (Some(_), Some(_)) => {
                return Err("the amounts have several currencies; import one at a time".to_owned());
            }
            (None, _) if currency.is_empty() => {
                return Err("the file states no currency; give it, as in --currency EUR".to_owned());
            }
            (None, _) => (
                currency,
                Some(format!("the file states no currency, so its amounts are read as {currency}")),
            ),
        };
        Ok(Format { order, mark, currency: currency.to_owned(), note })
    }

    /// `None` for an empty cell.
    fn date(&self, cell: &str) -> Result<Option<Date>, &'static str> {
        let found = day(cell, self.order.unwrap_or(Order::DayFirst));
        match found {
            _ if cell.is_empty() => Ok(None),
            None => Err("is not a date such as 2026-01-15"),
            Some(_) if self.order.is_none() && day(cell, Order::MonthFirst) != found => {
                Err("may have the day or the month first; use --map date_order=dmy or --map date_order=mdy")
            }
            Some(_) => Ok(found),
        }
    }
}

fn reason_to_omit<'a>(layout: &Layout<'a, Field>, row: Row<'a>) -> Option<&'static str> {
    let dated = if layout.has(Field::Date) { Field::Date } else { Field::ValueDate };
    let is_balance = |cell: &str| {
        let text = cell.to_lowercase();
        BALANCES.iter().any(|start| text.starts_with(start))
    };
    // A payer can write such words as the remittance information too.
    let has_payer = !layout.cell(row, Field::Payer).is_empty();
    if !layout.cell(row, dated).contains(|c: char| c.is_ascii_digit()) {
        Some("rows without a booking date are left out")
    } else if !has_payer && row.cells().any(is_balance) {
        Some("rows that state a balance are left out")
    } else {
        None
    }
}

/// Counts a row, or adds its transfer. An error has the field of the invalid cell.
fn add_row<'a>(
    layout: &Layout<'a, Field>,
    format: &Format,
    row: Row<'a>,
    statement: &mut Statement,
) -> Result<(), (Field, &'static str)> {
    let cell = |field: Field| layout.cell(row, field);
    if layout.header.and_then(Row::fields).is_some_and(|fields| row.width() > fields) {
        return Err((Field::Amount, "is in a row that has more columns than the header"));
    }
    let status = cell(Field::Status).to_lowercase();
    if NOT_BOOKED.iter().any(|word| status.contains(word)) {
        statement.pending += 1;
        return Ok(());
    }
    let currency = match cell(Field::Currency) {
        "" => format.currency.as_str(),
        own => CURRENCIES.iter().find(|(_, sign)| *sign == own).map_or(own, |(code, _)| *code),
    };
    let amount = signed_amount(layout, row, (format.mark, currency))?;
    if amount <= Money(0) {
        statement.debits += usize::from(amount < Money(0));
        return Ok(());
    }
    if !is_currency(currency) {
        return Err((Field::Currency, "is not a currency code such as EUR"));
    }
    let date_of = |field: Field| format.date(cell(field)).map_err(|cause| (field, cause));
    let value_date = date_of(Field::ValueDate)?;
    let date = date_of(Field::Date)?.or(value_date).ok_or((Field::Date, "is empty"))?;
    let text = [Field::Text, Field::Reference, Field::Description]
        .map(|field| real_reference(cell(field)))
        .join(" ");
    let (reference, payer, account) = (cell(Field::Id), cell(Field::Payer), cell(Field::Account));
    let incoming = Incoming { date, value_date, amount, currency, reference, payer, text: &text, account };
    statement.credits.push(incoming.into_credit());
    Ok(())
}

/// Negative for an outgoing transaction.
fn signed_amount<'a>(
    layout: &Layout<'a, Field>,
    row: Row<'a>,
    (mark, currency): (Option<char>, &str),
) -> Result<Money, (Field, &'static str)> {
    let read = |field: Field| match layout.cell(row, field) {
        "" | "-" => Ok(Money(0)),
        cell => amount::parse(cell, mark, currency).map_err(|cause| (field, cause)),
    };
    let outgoing = |amount: Money| amount.min(amount.negated());
    if layout.has(Field::Credit) {
        return Ok(read(Field::Credit)?.plus(outgoing(read(Field::Debit)?)));
    }
    let (amount, direction) = (read(Field::Amount)?, layout.cell(row, Field::Direction));
    match amount::is_credit_mark(direction) {
        Some(false) => Ok(outgoing(amount)),
        None if !direction.is_empty() => Err((Field::Direction, "is not a mark such as CR or DR")),
        _ => Ok(amount),
    }
}
