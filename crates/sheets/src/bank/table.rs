//! A statement as a table: one row for each transaction, with a signed amount or columns for credit and debit.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::BankCredit;
use tandem_state::{Message, message};

use super::collector::{Collector, Way};
use super::columns::{self, Field, SCHEMA, STATUSES, Sheet};
use super::format::Format;
use super::running::{self, Step};
use super::texts::{self, Texts};
use super::{Balance, Incoming, Statement};
use crate::cells::amount::DIRECTIONS;
use crate::cells::{self, iban_in};
use crate::errors::{ImportError, RowErrors, excerpt, in_cell};
use crate::judge::Column;
use crate::layout::is_among;
use crate::mapping::Mapping;
use crate::report::RowNotes;
use crate::table::{Limits, Row, SAMPLE_ROWS};
use crate::{Answer, advise};

/// The starts of the texts of rows that state a balance.
const BALANCES: &str = "opening balance,closing balance,beginning balance,ending balance,balance brought,\
    balance carried,anfangssaldo,endsaldo,kontostand,beginsaldo,eindsaldo,saldo anterior,saldo inicial,saldo iniziale,\
    saldo final,ancien solde,nouveau solde,likutis,algsaldo,lõppsaldo,sākuma atlikums,beigu atlikums";
const LACKS_AN_AMOUNT: &str = "rows without an amount are left out";
const STATES_A_BALANCE: &str = "rows that state a balance are left out";
/// The texts of rows that sum up others.
const SUMS: &str = "turnover total totals subtotal summe apyvarta apgrozījums käive";

/// The field of an invalid cell, and why it is invalid.
type Fault = (Field, Message);

fn fault<E: Into<Message>>(field: Field) -> impl Fn(E) -> Fault {
    move |cause| (field, cause.into())
}

pub(super) fn read(bytes: &[u8], mapping: &Mapping, currency: &str) -> Result<Statement, ImportError> {
    let table = SCHEMA.read(bytes, mapping, Limits::of_tenant(bytes.len()))?;
    SCHEMA.ask_once((&table, mapping), columns::settle, |sheet| read_rows(sheet, currency))
}

fn read_rows(mut sheet: Sheet<'_>, currency: &str) -> Result<Statement, ImportError> {
    let continuations = texts::continuations(&mut sheet);
    let sheet = &sheet;
    sheet.refuse_doubts(|column| columns::doubt(sheet, column))?;
    let (format, mapping) = (Format::of(sheet, currency)?, sheet.mapping);
    // On a card's statement, the balance is a debt.
    let checks_balance =
        !sheet.is_judged(Field::Balance) || (columns::is_unsigned(sheet) && !mapping.is_given());
    let marks = [true, false].map(|is_credit| {
        let has = |column| sheet.values(column).any(|cell| DIRECTIONS.read(mapping, cell) == Some(is_credit));
        sheet.column(Field::Direction).is_some_and(has)
    });
    let mut reader = RowReader {
        sheet,
        format: &format,
        pending: 0,
        unread_debits: 0,
        accounts: BTreeMap::new(),
        marks,
        texts: Texts::of(sheet),
        continuations,
        first_unread: None,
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
    let is_short = |row: &&Row<'_>| {
        row.fields() < sheet.header.and_then(Row::fields) && row.cells().any(cells::is_amount)
    };
    let is_empty = reader.accounts.is_empty() && reader.pending + reader.unread_debits == 0;
    let lacks_amount = |row: &&Row<'_>| reason_to_omit(sheet, **row) == Some(LACKS_AN_AMOUNT);
    if let Some(row) = sheet.rows.iter().filter(|_| is_empty).filter(is_short).find(lacks_amount) {
        let cause = message!(
            missing_column(field = "amount"),
            "the rows are shorter than the header, and have no {field}"
        );
        let cause = advise!(cause, "; give its column's number with {}", Answer::open("amount", "COLUMN"));
        return Err(in_cell(row.line(), "", "", cause).into());
    }
    let mut statement = reader.finish(notes)?;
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
        BALANCES.split(',').any(|start| text.starts_with(start)) || is_among(SUMS, cell)
    };
    // A payer can write such words as the remittance information too.
    let has_payer = !sheet.cell(row, Field::Payer).is_empty();
    if !sheet.cell(row, dated).contains(|c: char| c.is_ascii_digit()) {
        Some("rows without a booking date are left out")
    } else if !has_payer && row.cells().any(is_balance) {
        Some(STATES_A_BALANCE)
    } else if [Field::Amount, Field::Credit, Field::Debit]
        .iter()
        .all(|field| sheet.cell(row, *field).is_empty())
    {
        Some(LACKS_AN_AMOUNT)
    } else {
        None
    }
}

struct RowReader<'a, 'b> {
    sheet: &'b Sheet<'a>,
    format: &'b Format,
    pending: usize,
    unread_debits: usize,
    /// Why the first of them cannot be read.
    first_unread: Option<Message>,
    texts: Texts,
    continuations: BTreeMap<usize, &'a str>,
    /// The booked rows of each account and currency.
    accounts: BTreeMap<(String, String), Vec<(Step, BankCredit)>>,
    /// Whether any credit has a mark, and whether any debit has.
    marks: [bool; 2],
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
            Err((field, cause)) if amount < Money(0) => {
                self.unread_debits += 1;
                self.first_unread.get_or_insert(in_cell(
                    row.line(),
                    &sheet.label_of(field),
                    excerpt(sheet.cell(row, field)),
                    cause,
                ));
            }
            Err(_) => {}
        }
        Ok(())
    }

    fn finish(self, mut notes: RowNotes) -> Result<Statement, String> {
        let RowReader { sheet, format, pending, unread_debits, first_unread, accounts, .. } = self;
        let report = sheet.report();
        let mut collector = Collector::default();
        collector.result =
            Statement { pending, unread_debits, debits: unread_debits, report, ..Statement::default() };
        let is_constant =
            |column: &&Column<'_>| column.is_dense && column.cells.len() > 2 && column.distinct() == 1;
        let of_rows = || sheet.unread().filter(is_constant).find_map(|column| iban_in(column.cells.first()?));
        let titled = sheet
            .remarks
            .iter()
            .take(SAMPLE_ROWS)
            .find_map(|row| iban_in(&row.text()))
            .or_else(of_rows)
            .unwrap_or_default();
        for ((account, currency), mut rows) in accounts {
            let steps: Vec<Step> = rows.iter().map(|(step, _)| *step).collect();
            let balances = if !sheet.has(Field::Balance) && running::is_framed(&steps) {
                let frame = [rows.remove(0).0].into_iter().chain(rows.pop().map(|(step, _)| step));
                let mut frame =
                    frame.inspect(|step| notes.add(STATES_A_BALANCE, || format!("line {}", step.line)));
                [frame.next(), frame.next()]
                    .map(|step| step.map(|step| Balance::of((step.date, step.amount))))
            } else {
                running::balances(steps)
            };
            for (step, one) in rows {
                collector.result.debits += usize::from(step.amount < Money(0));
                collector
                    .add(if step.amount < Money(0) { Way::of_debit(&one.text) } else { Way::In }, one)?;
            }
            collector
                .end_period((if account.is_empty() { &titled } else { &account }, &currency), balances)?;
        }
        collector.result.report.notes.extend(notes.texts().chain(format.note(sheet)).chain(first_unread));
        Ok(collector.finish())
    }

    fn transaction(&self, row: Row<'a>, amount: Money, currency: &str) -> Result<(Step, BankCredit), Fault> {
        let cell = |field: Field| self.sheet.cell(row, field);
        let date_of = |field: Field| self.format.date(cell(field)).map_err(fault(field));
        let value_date = date_of(Field::ValueDate)?;
        let date = date_of(Field::Date)?.or(value_date).ok_or("is empty").map_err(fault(Field::Date))?;
        let more = (row.line() + 1..).map_while(|line| self.continuations.get(&line));
        let text = &more.fold(self.texts.of_row(row), |text, more| text + " " + more);
        let (reference, payer, account) = (cell(Field::Id), cell(Field::Payer), cell(Field::Account));
        let balance = self.format.amount(cell(Field::Balance), currency).ok();
        let balance = balance.filter(|_| cell(Field::Balance).contains(char::is_numeric));
        let filled =
            (0..64).zip(row.cells()).fold(0, |all, (at, cell)| all | (u64::from(!cell.is_empty()) << at));
        let step = Step { date, amount, balance, line: row.line(), filled };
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
            None if self.marks == [true, false] => Ok(outgoing(amount)),
            None if self.marks == [true, true] => Err(fault(Field::Direction)(advise!(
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
