//! Finds the amounts of a statement among its columns of numbers, by the arithmetic between them.

use tandem_state::billing::money::Money;
use tandem_state::message;

use super::columns::{Field, Sheet};
use crate::cells::{self, amount};
use crate::decimal::revealed_mark;
use crate::judge::{Candidates, Clue, Column, IDENTIFIERS};
use crate::layout::Role;
use crate::table::SAMPLE_ROWS;
use crate::{Answer, advise};

/// Stems in the headers of amounts that have not moved on the account.
pub(super) const SIDE_AMOUNTS: &str = "orig ursprung foreign fremd local exchange rate kurs fee fees charge gebuhr \
    commission tax vat limit check cheque code number nr no";
const BALANCES: &str = "balance bal saldo solde stand zustatek egyenleg остаток";
const INCOMING: &str = "credit cr deposit haben eingang gutschrift ingreso abono entrat avere. accredit insatt receiv \
    inflow приход";
const OUTGOING: &str =
    "debit dr out withdraw soll* ausgang belastung cargo uscit dare. addebit uttag spent outflow расход";
const AMOUNT: Clue = Clue {
    fits: cells::is_amount,
    hints: "gross brutto | amount amt betrag umsatz bedrag belop montant import monto valor kwota castka \
        sum summa suma сумма",
    against: &[IDENTIFIERS_ONLY, SIDE_AMOUNTS, BALANCES],
};
/// Fewer than the usual stems of identifiers, because an amount can be in the currency of the `account`.
const IDENTIFIERS_ONLY: &str = "id ref reference";
const BALANCE: Clue = Clue { hints: BALANCES, against: &[IDENTIFIERS_ONLY], ..AMOUNT };
/// The most columns that are compared with each other.
const COMPARED_MAX: usize = 10;

/// A column's amounts in the first rows. Zero stands for any other cell.
struct Series {
    at: usize,
    amounts: Vec<Money>,
}

fn series(sheet: &Sheet<'_>, at: usize) -> Series {
    let mark = sheet.values(at).take(SAMPLE_ROWS).find_map(revealed_mark).or(Some('.'));
    let amounts = sheet.rows.iter().take(SAMPLE_ROWS).map(|row| amount::parse(row.cell(at), mark, ""));
    Series { at, amounts: amounts.map(Result::unwrap_or_default).collect() }
}

fn size(amount: Money) -> Money {
    amount.max(amount.negated())
}

/// How many steps of a balance are these amounts, in either order of the rows. `None` unless most are.
fn explained(balance: &[Money], amounts: &[Money], shape: fn(Money) -> Money) -> Option<usize> {
    let steps = || balance.iter().zip(balance.iter().skip(1)).map(|(before, after)| after.minus(*before));
    let count = |steps: &mut dyn Iterator<Item = Money>, skipped: usize| {
        let pairs = steps.zip(amounts.iter().skip(skipped));
        pairs.filter(|(step, amount)| !step.is_zero() && shape(*step) == shape(**amount)).count()
    };
    let most = count(&mut steps(), 1).max(count(&mut steps().map(Money::negated), 0));
    (2 * most > steps().count()).then_some(most)
}

/// Whether a balance moves by these amounts, whatever their signs are.
fn follows(balance: &[Money], amounts: &[Money]) -> bool {
    explained(balance, amounts, size).is_some()
}

/// Whether the running balance has risen by each of the amounts.
pub(super) fn are_confirmed(sheet: &Sheet<'_>) -> bool {
    let Some((amounts, balance)) = sheet.column(Field::Amount).zip(sheet.column(Field::Balance)) else {
        return false;
    };
    let (amounts, balance) = (series(sheet, amounts).amounts, series(sheet, balance).amounts);
    let rises = balance.is_sorted() || balance.iter().rev().is_sorted();
    rises && balance.len() > 2 && explained(&balance, &amounts, |step| step).is_some()
}

/// Whether the header or a cell shows that a column of numbers is money.
fn is_money(column: &Column<'_>) -> bool {
    let is_named = column.says(AMOUNT.hints) || column.says(INCOMING) || column.says(OUTGOING);
    is_named || (column.has_any(cells::shows_money) && !column.says(IDENTIFIERS))
}

/// The unread columns of numbers that pass a test.
fn unread(sheet: &Sheet<'_>, test: fn(&Column<'_>) -> bool) -> Vec<Series> {
    let numbers =
        sheet.unread().filter(|column| column.holds(cells::is_amount) && !column.speaks_against(&AMOUNT));
    numbers.filter(|column| test(column)).take(COMPARED_MAX).map(|column| series(sheet, column.at)).collect()
}

pub(super) fn find(sheet: &mut Sheet<'_>) {
    sheet.take_named(Field::Balance, &BALANCE);
    // A column that is named as the amount, and that has signs, has all transactions.
    let is_signed = |column: &Column<'_>| {
        let has = |is_negative| column.has_any(|cell| amount::is_negative(cell) == Some(is_negative));
        column.is_dense && has(true) && has(false) && !column.says(INCOMING) && !column.says(OUTGOING)
    };
    sheet.take(
        Field::Amount,
        &sheet.candidates(&AMOUNT).named().only(is_signed).only(|_| !sheet.has(Field::Credit)),
    );
    // `Amount In` beside `Amount Out` has only the credits.
    let has_debits = sheet.unread().any(|column| column.says("out") && column.holds(cells::is_amount));
    let credits = sheet.sample(Field::Amount).filter(|column| has_debits && column.says("in"));
    if let Some(column) = credits.map(|column| column.at).filter(|_| sheet.mapping.get("amount").is_none()) {
        sheet.assign(column, Role::Read(Field::Credit));
    }
    if !sheet.has(Field::Amount) {
        let only = |hints, others: &'static [&'static str]| Clue { hints, against: others, ..AMOUNT };
        sheet.take_named(Field::Credit, &only(INCOMING, &[OUTGOING, IDENTIFIERS_ONLY, SIDE_AMOUNTS]));
        sheet.take_named(Field::Debit, &only(OUTGOING, &[INCOMING, IDENTIFIERS_ONLY, SIDE_AMOUNTS]));
        find_pair(sheet);
    }
    if !sheet.has(Field::Amount) && !sheet.has(Field::Credit) && !sheet.has(Field::Debit) {
        find_signed(sheet);
    }
    if let Some(amounts) = sheet.column(Field::Amount).filter(|_| !sheet.has(Field::Balance)) {
        let amounts = series(sheet, amounts).amounts;
        let found = unread(sheet, is_money).into_iter().find(|other| follows(&other.amounts, &amounts));
        found.into_iter().for_each(|balance| sheet.judge(balance.at, Field::Balance));
    }
    if !sheet.has(Field::Debit) || !unread(sheet, is_money).is_empty() {
        sheet.fall_back(&[Field::Amount, Field::Credit]);
    }
}

fn find_signed(sheet: &mut Sheet<'_>) {
    let all = unread(sheet, is_money);
    let is_balance =
        |one: &Series| all.iter().any(|other| other.at != one.at && follows(&one.amounts, &other.amounts));
    let is_amount = |column: &&Column<'_>| all.iter().any(|one| one.at == column.at && !is_balance(one));
    let balance = sheet.column(Field::Balance).map(|at| series(sheet, at).amounts).unwrap_or_default();
    let found = Candidates::among(sheet.unread().filter(is_amount), &AMOUNT);
    let found = found.preferring(|column| follows(&balance, &series(sheet, column.at).amounts));
    let found = found.preferring(|column| column.has_any(|cell| amount::is_negative(cell) == Some(true)));
    sheet.take_or_ask(Field::Amount, &found);
}

/// Finds two columns of which each row fills one, and tells the credits by a header, a sign or the balance.
fn find_pair(sheet: &mut Sheet<'_>) {
    let known: Vec<usize> =
        [Field::Credit, Field::Debit].iter().filter_map(|field| sheet.column(*field)).collect();
    let all: Vec<Series> = known.iter().map(|at| series(sheet, *at)).chain(unread(sheet, |_| true)).collect();
    let alternate = |(one, other): &(&Series, &Series)| {
        let filled =
            || one.amounts.iter().zip(&other.amounts).map(|(a, b)| [a, b].map(|amount| !amount.is_zero()));
        let has = |side: [bool; 2]| filled().filter(|row| *row == side).count();
        has([true, true]) == 0
            && has([true, false]) > 0
            && has([false, true]) > 0
            && 3 * has([false; 2]) <= one.amounts.len()
    };
    let pairs =
        all.iter().enumerate().flat_map(|(at, one)| all.iter().skip(at + 1).map(move |other| (one, other)));
    let is_money = |series: &Series| sheet.columns.get(series.at).is_some_and(is_money);
    let pairs = pairs.filter(|(one, _)| known.iter().all(|at| *at == one.at)).filter(alternate);
    // Whole amounts look like the numbers of cheques, so the more columns show money the better.
    let plain =
        |(one, other): &(&Series, &Series)| [one, other].iter().filter(|series| !is_money(series)).count();
    let Some((one, other)) = pairs.filter(|pair| plain(pair) < 2).min_by_key(plain) else { return };
    let balances: Vec<Series> =
        sheet.column(Field::Balance).map(|at| series(sheet, at)).into_iter().collect();
    let balance_of = |credit: &Series, debit: &Series| {
        let net: Vec<Money> =
            credit.amounts.iter().zip(&debit.amounts).map(|(a, b)| a.minus(size(*b))).collect();
        let others = balances.iter().chain(&all).filter(|balance| ![one.at, other.at].contains(&balance.at));
        others.filter_map(|balance| Some((explained(&balance.amounts, &net, |step| step)?, balance.at))).max()
    };
    let says =
        |series: &Series, stems: &str| sheet.columns.get(series.at).is_some_and(|column| column.says(stems));
    let evidence = |credit: &Series, debit: &Series| {
        let is_known =
            sheet.column(Field::Credit) == Some(credit.at) || sheet.column(Field::Debit) == Some(debit.at);
        let is_negative = debit.amounts.iter().all(|amount| *amount <= Money(0));
        (is_known, is_negative, balance_of(credit, debit), says(credit, "in inn ind") || says(debit, "ut ud"))
    };
    let order = evidence(one, other).cmp(&evidence(other, one));
    let (credit, debit) = if order.is_ge() { (one, other) } else { (other, one) };
    let balance = balance_of(credit, debit).map(|(_, column)| column);
    if order.is_eq() {
        let (label, other) = (sheet.label(credit.at), sheet.label(debit.at));
        let both =
            |credit: &str, debit: &str| Answer::text("credit", credit).and(Answer::text("debit", debit));
        let question =
            message!(unclear_column(label), "cannot tell whether {label:?} or {other:?} has the credits");
        sheet.open.push(advise!(question, "; use {}, or {}", both(&label, &other), both(&other, &label)));
    }
    for (column, field) in
        [(Some(credit.at), Field::Credit), (Some(debit.at), Field::Debit), (balance, Field::Balance)]
    {
        column.filter(|_| !sheet.has(field)).into_iter().for_each(|column| sheet.judge(column, field));
    }
}

/// Asks about amounts without a sign whose header is unknown, because it may mean "withdrawal".
pub(super) fn check_unsigned(sheet: &mut Sheet<'_>) {
    let is_unnamed =
        |column: &&Column<'_>| !sheet.header_of(column.at).is_empty() && !column.says(AMOUNT.hints);
    let Some(column) = sheet.sample(Field::Amount).filter(is_unnamed).map(|column| column.at) else { return };
    if sheet.judged.contains(&column) && !sheet.has(Field::Balance) {
        let label = sheet.label(column);
        let question = message!(unclear_column(label), "cannot tell whether {label:?} has credits or debits");
        sheet.open.push(advise!(
            question,
            "; use {} or {}",
            Answer::text("amount", &label),
            Answer::text("debit", &label)
        ));
    }
}
