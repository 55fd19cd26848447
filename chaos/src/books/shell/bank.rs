//! Imports of bank statements, and what staff do with their lines. The shell is the bank, so it knows each balance.

use std::collections::{BTreeMap, BTreeSet};

use tandem_billing::accounting::bank::Entered;
use tandem_billing::accounting::bank::journal::{BankJournal, BankSubject, BankTransaction};
use tandem_billing::accounting::period::Period;
use tandem_state::TenantId;
use tandem_state::billing::money::Money;
use tandem_state::billing::{Creditor, Day};
use tandem_state::commerce::Action;
use tandem_state::commerce::bank::{
    BankAction, BankCredit, Decider, NewTransfer, Purpose, StatementPart, TransferKey, TransferPart,
    differences, is_outgoing,
};
use tandem_state::commerce::legacy::predates_bank_books;

use super::config::CURRENCY;
use super::rules::ALWAYS;
use super::{Acted, Shell};
use crate::books::scenario::{CENT, DAY_MS, ONE, START_MS, Step};

/// Each account has this balance before its first line.
const OPENING: Money = Money(1_000 * ONE);
const BANK: &str = "assets:bank:";
const SUSPENSE: &str = "liabilities:suspense:";

/// Where the money of a line belongs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Place {
    Suspense,
    Payments,
    Elsewhere,
}

#[derive(Debug, Clone)]
struct Line {
    key: TransferKey,
    day: Day,
    /// Negative for an outgoing line.
    amount: Money,
    place: Place,
}

/// A seller's account, as its bank has it.
#[derive(Debug, Default)]
pub(super) struct Account {
    lines: Vec<Line>,
    stated: BTreeSet<Day>,
}

impl Account {
    fn sum(&self, counts: impl Fn(&Line) -> bool) -> Money {
        self.lines.iter().filter(|line| counts(line)).map(|line| line.amount).sum()
    }

    fn balance(&self, day: Day) -> Money {
        OPENING.plus(self.sum(|line| line.day <= day))
    }
}

impl Shell {
    fn seller_of(&self, tenant: TenantId) -> TenantId {
        self.state.reseller(tenant).unwrap_or(TenantId::PROVIDER)
    }

    /// A line of up to 40 days ago.
    fn new_line(&self, owner: TenantId, amount: Money) -> NewTransfer {
        let day = Day::in_utc(self.now).plus(-(amount.0 / CENT % 41).abs());
        self.line_on(owner, day, amount)
    }

    fn line_on(&self, owner: TenantId, day: Day, amount: Money) -> NewTransfer {
        let (date, value_date, currency) = (day.to_string(), day.to_string(), CURRENCY.to_owned());
        let credit = BankCredit {
            date,
            value_date,
            amount: amount.max(amount.negated()),
            currency,
            ..Default::default()
        };
        let line = NewTransfer { credit, is_outgoing: amount < Money(0), ..NewTransfer::default() };
        let stored = self.state.commerce.transfers_on(owner, &line.key(owner).1).next_back();
        NewTransfer { number: stored.map_or(1, |(last, _)| last + 1), ..line }
    }

    /// Imports a statement with one new line, and with the balances that the bank has from its day on. A repetition
    /// must book nothing.
    fn import(&mut self, owner: TenantId, new: NewTransfer, place: Place) -> Acted<TransferKey> {
        let (key, day) = (new.key(owner), new.credit.date.parse::<Day>()?);
        if predates_bank_books(&self.state) {
            let import = Action::Bank(owner, BankAction::Import(vec![new]));
            return self.commit(import.clone()).map(|_| drop(self.commit(import))).map(|()| key);
        }
        let amount = if new.is_outgoing { new.credit.amount.negated() } else { new.credit.amount };
        let account = self.banks.entry(owner).or_default();
        let first = Day::in_utc(tandem_state::ClusterTime(START_MS - 50 * DAY_MS));
        let days = BTreeSet::from_iter(account.stated.range(day..).copied().chain([first, day]));
        let balance = |of: Day| account.balance(of).plus(if of >= day { amount } else { Money(0) });
        let balances = days.iter().map(|day| (*day, Some(balance(*day)))).collect();
        let (account, _) = self.state.commerce.bank_account_for(&self.state, owner, ("", CURRENCY));
        let part = StatementPart { account, lines: vec![new], balances, unbooked: Vec::new() };
        let import = Action::Bank(owner, BankAction::Statement(Box::new(part)));
        self.commit(import.clone())?;
        drop(self.commit(import));
        let account = self.banks.entry(owner).or_default();
        account.stated.extend(days);
        account.lines.push(Line { key: key.clone(), day, amount, place });
        Ok(key)
    }

    fn note_place(&mut self, key: &TransferKey, place: Place) {
        let lines = self.banks.get_mut(&key.0).into_iter().flat_map(|account| &mut account.lines);
        lines.filter(|line| line.key == *key).for_each(|line| line.place = place);
    }

    fn note_payment(&mut self, tenant: TenantId, owner: TenantId, amount: Money) {
        let id = self.state.commerce.payments_of(tenant).next_back().map_or(0, |payment| payment.id);
        self.receive((tenant, id), amount.0, false, Some(owner));
    }

    /// A repetition must book nothing.
    fn assign_line(&mut self, key: &TransferKey, part: TransferPart) -> Acted {
        let (tenant, amount) = (part.tenant, part.amount);
        let assign = Action::Bank(key.0, BankAction::Assign(key.1.clone(), key.2, vec![part]));
        self.commit(assign.clone())?;
        self.note_place(key, Place::Payments);
        self.note_payment(tenant, key.0, amount);
        drop(self.commit(assign));
        Ok(())
    }

    /// Staff assign a transfer that names no invoice.
    pub(super) fn import_statement(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let ((invoice, amount), owner) = (self.transfer_of(tenant, step), self.seller_of(tenant));
        if amount <= Money(0) {
            return Err("nothing is to be paid".to_owned());
        }
        let (line, part) = (self.new_line(owner, amount), TransferPart { tenant, invoice, amount });
        if part.invoice.is_empty() {
            let key = self.import(owner, line, Place::Suspense)?;
            return self.assign_line(&key, part);
        }
        self.import(owner, NewTransfer { parts: vec![part], ..line }, Place::Payments)?;
        self.note_payment(tenant, owner, amount);
        Ok(())
    }

    pub(super) fn import_line(&mut self, tenant: TenantId, amount: i64) -> Acted {
        let owner = self.seller_of(tenant);
        self.import(owner, self.new_line(owner, Money(amount)), Place::Suspense).map(drop)
    }

    /// The bank shows the tenant's entered payments and refunds, and Tandem must find which is which.
    pub(super) fn show_entered(&mut self, tenant: TenantId) -> Acted {
        let (owner, today) = (self.seller_of(tenant), Day::in_utc(self.now));
        let payment = self
            .state
            .commerce
            .payments_of(tenant)
            .rfind(|one| one.lacks_line() || one.refunds_without_line() > Money(0));
        let amount =
            match payment.filter(|_| !predates_bank_books(&self.state)).ok_or("nothing awaits a line")? {
                one if one.lacks_line() => one.request.amount,
                one => one.refunds.last().map_or(Money(0), |refund| refund.amount.negated()),
            };
        let mut line = self.line_on(owner, today, amount);
        line.credit.payer = self.name_of(tenant);
        self.import(owner, line, Place::Suspense)?;
        for (key, purpose) in Entered::of(&self.state, owner, Some(tenant)).links() {
            self.must_commit(Action::Bank(
                owner,
                BankAction::Classify(key.1.clone(), key.2, purpose, Decider::Match),
            ));
            self.note_place(&key, Place::Payments);
        }
        Ok(())
    }

    /// Staff take a line back. An incoming one then goes to the tenant, unless the step gives it a purpose.
    pub(super) fn correct_line(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let owner = self.seller_of(tenant);
        let line = step
            .pick(self.banks.get(&owner).into_iter().flat_map(|account| &account.lines))
            .ok_or("no line")?;
        let Line { key, amount, .. } = line.clone();
        let payments =
            self.state.commerce.transfers().get(&key).map(|one| one.payments.clone()).unwrap_or_default();
        self.commit(Action::Bank(owner, BankAction::Unassign(key.1.clone(), key.2)))?;
        self.note_place(&key, Place::Suspense);
        payments.into_iter().for_each(|payment| self.note_cancelled(payment));
        let purpose = match step.count() {
            0 if is_outgoing(&key) => return Ok(()),
            0 => return self.assign_line(&key, TransferPart { tenant, invoice: String::new(), amount }),
            1 if owner == TenantId::PROVIDER => Purpose::Payout("card".to_owned(), Money(35 * CENT)),
            2 => Purpose::Fee,
            _ => Purpose::Other,
        };
        self.commit(Action::Bank(
            owner,
            BankAction::Classify(key.1.clone(), key.2, purpose, Decider::Staff),
        ))?;
        self.note_place(&key, Place::Elsewhere);
        Ok(())
    }

    pub(super) fn bank_journal(&self, period: &Period, owner: TenantId) -> Vec<BankTransaction> {
        let journal = BankJournal::of(self.books(period), |seller| seller == owner);
        let items = journal.brought_forward(None).into_iter().chain(journal.items(None));
        let items = items.chain(journal.stated_balances(None).map(Ok));
        items.flat_map(|item| item.expect("a ledger in memory").1).collect()
    }

    /// On each open day, a bank's account in the journal equals its statement. Suspense has the unassigned lines, and
    /// each other line has gone to its place once.
    pub(in crate::books) fn unreconciled_statement(&self) -> Option<String> {
        let wrong = self.banks.iter().find_map(|(owner, account)| {
            self.compare_account(*owner, account).map(|text| format!("seller {owner}: {text}"))
        });
        wrong.or_else(|| differences(&self.state).pop())
    }

    fn compare_account(&self, owner: TenantId, account: &Account) -> Option<String> {
        let reseller = Some(owner).filter(|owner| *owner != TenantId::PROVIDER);
        let open = self.state.billing.open_from(&Creditor { issuer: String::new(), reseller });
        let (stated, booked): (Vec<_>, Vec<_>) = self
            .bank_journal(&ALWAYS, owner)
            .into_iter()
            .partition(|one| one.subject == BankSubject::BankBalance);
        let on = |day: Day| balance(booked.iter().filter(|one| one.date <= day), BANK);
        let days = account.lines.iter().flat_map(|line| [line.day.plus(-1), line.day]).chain([open]);
        let mut days =
            days.filter(|day| *day >= open && account.stated.first().is_some_and(|first| first <= day));
        if let Some(day) = days.find(|day| on(*day) != account.balance(*day)) {
            return Some(format!(
                "on {day} the journal has {}, and the bank {}",
                on(day),
                account.balance(day)
            ));
        }
        if let Some(one) = stated.iter().find(|one| on(one.date) != one.amount) {
            return Some(format!(
                "on {} the journal has {}, and asserts {}",
                one.date,
                on(one.date),
                one.amount
            ));
        }
        let later = Period {
            since: tandem_billing::accounting::period::Cut::before_day(open.plus(9), None),
            ..ALWAYS
        };
        let mut later = self.bank_journal(&later, owner);
        later.retain(|one| one.subject != BankSubject::BankBalance);
        let placed = |place: Place| account.sum(|line| line.place == place).negated();
        let wanted = BTreeMap::from([
            ("suspense", (balance(&booked, SUSPENSE), placed(Place::Suspense))),
            ("payments", (balance(&booked, "assets:payments"), placed(Place::Payments))),
            ("a later period's bank", (balance(&later, BANK), balance(&booked, BANK))),
            ("a later period's suspense", (balance(&later, SUSPENSE), balance(&booked, SUSPENSE))),
        ]);
        let (name, (found, wanted)) = wanted.into_iter().find(|(_, (found, wanted))| found != wanted)?;
        Some(format!("{name} has {found} instead of {wanted}"))
    }
}

/// The debits less the credits of the accounts whose names begin so.
fn balance<'a>(all: impl IntoIterator<Item = &'a BankTransaction>, account: &str) -> Money {
    let change = |one: &BankTransaction| {
        one.amount.0
            * (i64::from(one.debit.starts_with(account)) - i64::from(one.credit.starts_with(account)))
    };
    Money(all.into_iter().map(change).sum())
}
