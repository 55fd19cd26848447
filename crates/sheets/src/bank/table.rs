//! A statement as a table: one row for each transaction, with a signed amount or columns for credit and debit.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::BankCredit;
use tandem_state::{Message, message};

use super::collector::{Collector, Way};
use super::columns::{self, Field, SCHEMA, STATUSES, Sheet};
use super::format::Format;
use super::running::{self, Step};
use super::{Incoming, Statement, texts};
use crate::cells::amount::DIRECTIONS;
use crate::cells::iban_in;
use crate::errors::{ImportError, RowErrors};
use crate::judge::Column;
use crate::layout::is_among;
use crate::mapping::Mapping;
use crate::report::{Report, RowNotes};
use crate::table::{Limits, Row};
use crate::{Answer, advise};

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
/// The texts of rows that sum up others.
const SUMS: &str = "turnover total totals subtotal summe apyvarta apgrozījums käive";

/// The field of an invalid cell, and why it is invalid.
type Fault = (Field, Message);

fn fault<E: Into<Message>>(field: Field) -> impl Fn(E) -> Fault {
    move |cause| (field, cause.into())
}

pub(super) fn read(bytes: &[u8], mapping: &Mapping, currency: &str) -> Result<Statement, ImportError> {
    let table = SCHEMA.read(bytes, mapping, Limits::of_tenant(bytes.len()))?;
    SCHEMA.ask_once((&table, mapping), columns::settle, |sheet| read_rows(&sheet, currency))
}

fn read_rows(sheet: &Sheet<'_>, currency: &str) -> Result<Statement, ImportError> {
    sheet.refuse_doubts(|column| columns::doubt(sheet, column))?;
    let (format, mapping) = (Format::of(sheet, currency)?, sheet.mapping);
    // On a card's statement, the balance is a debt.
    let checks_balance =
        !sheet.is_judged(Field::Balance) || (columns::is_unsigned(sheet) && !mapping.is_given());
    let is_credit = |cell: &str| DIRECTIONS.read(mapping, cell) == Some(true);
    let marks_credits =
        sheet.column(Field::Direction).is_some_and(|column| sheet.values(column).any(is_credit));
    let mut reader = RowReader {
        sheet,
        format: &format,
        pending: 0,
        unread_debits: 0,
        accounts: BTreeMap::new(),
        marks_credits,
        checks_balance,
        last: None,
    };
    let (mut errors, mut notes) = (RowErrors::default(), RowNotes::default());
    let sections = sections(sheet);
    for row in sheet.rows.iter().copied() {
        let line = || format!("line {}", row.line());
        if let Some(note) = reason_to_omit(sheet, row) {
            notes.add(note, line);
        } else if sections.range(..row.line()).next_back().is_some_and(|(_, is_pending)| *is_pending) {
            notes.add("rows under a heading for pending transactions are left out", line);
            reader.pending += 1;
        } else if let Err((field, cause)) = reader.add(row) {
            errors.add(row.line(), &sheet.label_of(field), sheet.cell(row, field), cause);
        }
    }
    errors.check()?;
    let mut report = sheet.report();
    report.notes.extend(notes.texts().chain(format.note(sheet)));
    let mut statement = reader.finish(report)?;
    if !statement.credits.is_empty() && statement.credits.iter().all(|credit| credit.text.is_empty()) {
        let note = message!(no_texts, "no transfer has a text, so none can match an invoice");
        statement.report.notes.push(advise!(
            note,
            "; name its column with {}",
            Answer::open("text", "COLUMN")
        ));
    }
    Ok(statement)
}

/// The lines of the headings below the header, and whether each heads pending transactions.
fn sections(sheet: &Sheet<'_>) -> BTreeMap<usize, bool> {
    let is_below = |row: &&Row<'_>| sheet.header.is_some_and(|header| header.line() < row.line());
    let rows = sheet.remarks.iter().chain(&sheet.rows).filter(is_below);
    rows.filter_map(|row| Some((row.line(), heads_pending_rows(*row)?))).collect()
}

/// `None` unless the row is a heading: one cell, without digits.
fn heads_pending_rows(row: Row<'_>) -> Option<bool> {
    let mut cells = row.cells().filter(|cell| !cell.is_empty());
    let heading =
        cells.next().filter(|cell| cells.next().is_none() && !cell.contains(|c: char| c.is_ascii_digit()))?;
    Some(heading.split(' ').any(|word| STATUSES.known(word) == Some(false) || word.starts_with("Vorgemerkt")))
}

fn reason_to_omit<'a>(sheet: &Sheet<'a>, row: Row<'a>) -> Option<&'static str> {
    let dated = if sheet.has(Field::Date) { Field::Date } else { Field::ValueDate };
    let is_balance = |cell: &str| {
        let text = cell.to_lowercase();
        BALANCES.iter().any(|start| text.starts_with(start)) || is_among(SUMS, cell)
    };
    // A payer can write such words as the remittance information too.
    let has_payer = !sheet.cell(row, Field::Payer).is_empty();
    if !sheet.cell(row, dated).contains(|c: char| c.is_ascii_digit()) {
        Some("rows without a booking date are left out")
    } else if !has_payer && row.cells().any(is_balance) {
        Some("rows that state a balance are left out")
    } else if [Field::Amount, Field::Credit, Field::Debit]
        .iter()
        .all(|field| sheet.cell(row, *field).is_empty())
    {
        Some("rows without an amount are left out")
    } else {
        None
    }
}

struct RowReader<'a, 'b> {
    sheet: &'b Sheet<'a>,
    format: &'b Format,
    pending: usize,
    unread_debits: usize,
    /// The booked rows of each account and currency.
    accounts: BTreeMap<(String, String), Vec<(Step, BankCredit)>>,
    marks_credits: bool,
    checks_balance: bool,
    /// The amount and the balance of the preceding row.
    last: Option<(Money, Money)>,
}

impl<'a> RowReader<'a, '_> {
    /// Counts a row, or adds its transaction.
    fn add(&mut self, row: Row<'a>) -> Result<(), Fault> {
        let (sheet, format) = (self.sheet, self.format);
        if sheet.is_long(row) && !texts::has_surplus_text(sheet, row) {
            return Err(fault(Field::Amount)("is in a row that has more columns than the header"));
        }
        let status = sheet.cell(row, Field::Status);
        let is_booked = if status.is_empty() { Some(true) } else { STATUSES.read(sheet.mapping, status) };
        if is_booked == Some(false) {
            self.pending += 1;
            return Ok(());
        }
        let currency = format.currency(sheet.cell(row, Field::Currency)).map_err(fault(Field::Currency));
        let amount = self.signed_amount(row, currency.clone().unwrap_or_default())?;
        self.check_balance(row, amount)?;
        if amount > Money(0) {
            is_booked.ok_or_else(|| (Field::Status, STATUSES.question(status)))?;
        }
        match currency.and_then(|currency| self.transaction(row, amount, currency)) {
            Ok((step, one)) => {
                self.accounts
                    .entry((one.account.clone(), one.currency.clone()))
                    .or_default()
                    .push((step, one));
            }
            Err(fault) if amount > Money(0) => return Err(fault),
            // No payment is booked from a debit, so its faults refuse no file.
            Err(_) => self.unread_debits += usize::from(amount < Money(0)),
        }
        Ok(())
    }

    fn finish(self, report: Report) -> Result<Statement, String> {
        let RowReader { sheet, pending, unread_debits, accounts, .. } = self;
        let mut collector = Collector::default();
        collector.result =
            Statement { pending, unread_debits, debits: unread_debits, report, ..Statement::default() };
        let is_constant =
            |column: &&Column<'_>| column.is_dense && column.cells.len() > 2 && column.distinct() == 1;
        let of_rows = || sheet.unread().filter(is_constant).find_map(|column| iban_in(column.cells.first()?));
        let titled =
            sheet.remarks.iter().find_map(|row| iban_in(&row.text())).or_else(of_rows).unwrap_or_default();
        for ((account, currency), rows) in accounts {
            let balances = running::balances(rows.iter().map(|(step, _)| *step).collect());
            for (step, one) in rows {
                collector.result.debits += usize::from(step.amount < Money(0));
                collector
                    .add(if step.amount < Money(0) { Way::of_debit(&one.text) } else { Way::In }, one)?;
            }
            collector
                .end_period((if account.is_empty() { &titled } else { &account }, &currency), balances)?;
        }
        Ok(collector.finish())
    }

    fn transaction(&self, row: Row<'a>, amount: Money, currency: &str) -> Result<(Step, BankCredit), Fault> {
        let cell = |field: Field| self.sheet.cell(row, field);
        let date_of = |field: Field| self.format.date(cell(field)).map_err(fault(field));
        let value_date = date_of(Field::ValueDate)?;
        let date = date_of(Field::Date)?.or(value_date).ok_or("is empty").map_err(fault(Field::Date))?;
        let text = &texts::of(self.sheet, row);
        let (reference, payer, account) = (cell(Field::Id), cell(Field::Payer), cell(Field::Account));
        let balance = self.format.amount(cell(Field::Balance), currency).ok();
        let step = Step {
            date,
            amount,
            balance: balance.filter(|_| cell(Field::Balance).contains(char::is_numeric)),
        };
        let amount = amount.max(amount.negated());
        Ok((
            step,
            Incoming { date, value_date, amount, currency, reference, payer, text, account }.into_credit(),
        ))
    }

    /// Negative for an outgoing transaction.
    fn signed_amount(&self, row: Row<'a>, currency: &str) -> Result<Money, Fault> {
        let sheet = self.sheet;
        let read = |field: Field| self.format.amount(sheet.cell(row, field), currency).map_err(fault(field));
        let outgoing = |amount: Money| amount.min(amount.negated());
        if sheet.has(Field::Credit) || !sheet.has(Field::Amount) {
            let credit = read(Field::Credit)?;
            let debit =
                if sheet.has(Field::Debit) || !credit.is_zero() { Field::Debit } else { Field::Amount };
            return Ok(credit.plus(outgoing(read(debit)?)));
        }
        let (amount, mark) = (read(Field::Amount)?, sheet.cell(row, Field::Direction));
        match DIRECTIONS.read(sheet.mapping, mark) {
            Some(true) => Ok(amount),
            Some(false) => Ok(outgoing(amount)),
            None if mark == "-" || amount <= Money(0) => Ok(outgoing(amount)),
            None if !mark.is_empty() => Err((Field::Direction, DIRECTIONS.question(mark))),
            // Some banks mark only their credits, and others only their debits.
            None if self.marks_credits => Err(fault(Field::Direction)(advise!(
                message!(required, "is empty"),
                "; say what that means, as in {}",
                Answer::text("outgoing", "")
            ))),
            None => Ok(amount),
        }
    }

    /// Refuses a row whose balance has moved by its amount, but the other way. Rows may be in either order.
    fn check_balance(&mut self, row: Row<'a>, amount: Money) -> Result<(), Fault> {
        let cell = self.sheet.cell(row, Field::Balance);
        let balance = self.format.amount(cell, "").ok().filter(|_| !cell.is_empty() && !amount.is_zero());
        let last = std::mem::replace(&mut self.last, balance.map(|balance| (amount, balance)));
        let Some(((earlier, before), after)) = last.zip(balance) else { return Ok(()) };
        let explains = |step: Money| step == amount || step == earlier.negated();
        if self.checks_balance && explains(before.minus(after)) && !explains(after.minus(before)) {
            let cause = advise!(
                message!(signs_contradicted, "contradicts the sign of the amounts"),
                "; map the column of marks with {}, or skip this one with {}",
                Answer::open("direction", "COLUMN"),
                Answer::open("ignore", "")
            );
            return Err(fault(Field::Balance)(cause));
        }
        Ok(())
    }
}
