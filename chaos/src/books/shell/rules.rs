//! Rules that need no model. They read the ledger and the reports, as an auditor would.

use std::collections::BTreeMap;

use tandem_billing::accounting::journal::Books;
use tandem_billing::accounting::ledger::Ledger;
use tandem_billing::accounting::period::{Cut, Period};
use tandem_billing::accounting::reports::{Aged, TaxDetail, taxes};
use tandem_billing::accounting::transaction::{Subject, Transaction};
use tandem_state::billing::legacy::predates_books;
use tandem_state::billing::money::Money;
use tandem_state::billing::{Coverage, Creditor, Day};
use tandem_state::commerce::Action;
use tandem_state::config::Invoice;
use tandem_state::{EntryKind, LedgerEntry, TenantId};

use super::config::CURRENCY;
use super::{Acted, Shell};
use crate::books::scenario::{CENT, Step};

/// Begins the line of a tenant's aged receivables.
const RECEIVABLES: &str = "owed by";
pub(super) const ALWAYS: Period = Period { since: Cut::START, until: Cut::END, zone: None };

/// The facts that the auditor has seen outside the books.
#[derive(Default)]
pub(super) struct Records {
    /// The money in each seller's bank.
    banks: BTreeMap<TenantId, i64>,
    /// Each issuer and day of a closing, and the reports of that time.
    closings: Vec<(String, Day, Vec<String>)>,
}

/// A refund with the tax that its invoice adds.
fn gross(one: &LedgerEntry) -> Money {
    let booking = one.booking.as_deref();
    let tax =
        booking.and_then(|booking| Some(booking.treatment.added_tax(booking.product?, one.entry.amount)));
    one.entry.amount.plus(tax.unwrap_or_default())
}

/// Whether the provider's closing with an issuer, or with none, covers the creditor's books.
fn is_closed_with(issuer: &str, one: &Creditor) -> bool {
    if issuer.is_empty() { one.reseller.is_none() } else { one.issuer == issuer }
}

fn credit_of(one: &Transaction) -> Money {
    one.postings.iter().map(|(_, amount)| *amount).sum()
}

impl Shell {
    pub(super) fn books<'a>(&'a self, period: &'a Period) -> Books<'a> {
        Books { state: &self.state, source: &self.archive.ledger, period, now: self.now }
    }

    fn journal(&self, period: &Period, tenant: TenantId) -> Vec<Transaction> {
        let items = self.books(period).journal([tenant].into_iter(), None);
        items.flat_map(|item| item.expect("a ledger in memory").1).collect()
    }

    /// A customer never gains more than was charged or forgiven: no credit note or refund goes beyond what earlier ones
    /// and write-offs have left of its invoice.
    pub(in crate::books) fn gain(&self) -> Option<String> {
        self.state.all_of::<Invoice>(TenantId::PROVIDER).filter(|one| one.corrects.is_empty()).find_map(
            |invoice| {
                let (mut left, mut is_cancelled) = (invoice.total, false);
                let later = usize::try_from(invoice.coverage.as_ref()?.last).ok()?;
                for one in self.archive.ledger.entries(invoice.tenant).iter().skip(later) {
                    let Some(booking) = one.booking.as_deref() else { continue };
                    let note = self.state.find::<Invoice>(TenantId::PROVIDER, &booking.invoice);
                    let corrected = booking
                        .corrects
                        .as_ref()
                        .and_then(|charge| self.state.invoice_with(one.tenant, charge));
                    let returned = match (one.entry.kind, note) {
                        // It forgives only the debt that the invoice has carried.
                        (EntryKind::WriteOff, _) if invoice.total <= Money(0) => continue,
                        (EntryKind::WriteOff, _) if booking.invoice == invoice.number => {
                            let forgiven = self.state.billing.written_off().get(&invoice.number);
                            let forgiven = one.entry.amount.min(forgiven.copied().unwrap_or_default());
                            (left, is_cancelled) =
                                (left.minus(forgiven), is_cancelled || forgiven > Money(0));
                            continue;
                        }
                        (EntryKind::CreditNote, Some(note)) if note.corrects == invoice.number => {
                            is_cancelled = true;
                            note.total.negated()
                        }
                        _ if corrected == Some(invoice) && one.entry.amount > Money(0) => gross(one),
                        _ => continue,
                    };
                    if is_cancelled && returned > left.max(Money(0)).plus(Money(2 * CENT)) {
                        return Some(format!(
                            "entry {} returns {returned} of {}, which has {left} left",
                            one.number, invoice.number
                        ));
                    }
                    left = left.minus(returned);
                }
                None
            },
        )
    }

    /// No tenant is dunned for more than it owes. A refund counts with its tax before its invoice is issued.
    pub(in crate::books) fn dunned_without_debt(&self) -> Option<String> {
        let (state, billing) = (&self.state, &self.state.billing);
        let dunned = billing
            .accounts()
            .iter()
            .filter(|(tenant, _)| state.commerce.customer(**tenant).dunning.steps > 0);
        dunned.into_iter().find_map(|(tenant, account)| {
            let running = billing.running_month(state, *tenant)?.period?.coverage;
            let closed = account
                .closed_months
                .iter()
                .map(|month| month.period.as_ref())
                .collect::<Option<Vec<_>>>()?;
            let is_known = |coverage: &Coverage| coverage.legacy.is_none();
            if predates_books(state)
                || !is_known(&running)
                || !closed.iter().all(|one| is_known(&one.coverage))
            {
                return None;
            }
            let is_pending = |one: &&LedgerEntry| {
                let mut own = closed.iter().filter(|period| period.treatment.issuer == one.issuer());
                let has = |coverage: &Coverage| (coverage.first..=coverage.last).contains(&one.number);
                one.is_charge()
                    && !one.issuer().is_empty()
                    && (has(&running) || own.any(|period| has(&period.coverage)))
            };
            let pending = || self.archive.ledger.entries(*tenant).iter().filter(is_pending);
            let refunds = || pending().filter(|one| one.entry.amount > Money(0));
            let invoiced = pending().map(|one| one.entry.amount).sum::<Money>().minus(account.balance);
            let owed = invoiced.minus(refunds().map(gross).sum()).max(Money(0)).rounded_up(CURRENCY);
            let (open, rounding) = (billing.total_open(*tenant), Money(refunds().map(|_| 2 * CENT).sum()));
            (open.is_zero() || open > owed.plus(rounding))
                .then(|| format!("{} is dunned for {open}, and owes {owed}", self.name_of(*tenant)))
        })
    }

    /// Notes money that has just been booked, and returns its bank. Staff name no bank, so then the books decide.
    pub(super) fn note_in_bank(
        &mut self,
        tenant: TenantId,
        bank: Option<TenantId>,
        amount: i64,
    ) -> Option<TenantId> {
        let is_money = |one: &&LedgerEntry| one.entry.kind.contra_account() == "payments";
        let booking = self.archive.ledger.entries(tenant).iter().rfind(is_money)?.booking.as_ref()?;
        let bank = bank.or(booking.reseller).unwrap_or(TenantId::PROVIDER);
        *self.records.banks.entry(bank).or_default() += amount;
        Some(bank)
    }

    /// Each seller's journal agrees with its own bank. An entry of version 4 names no seller.
    pub(in crate::books) fn unreconciled_bank(&self) -> Option<String> {
        let mut rests = self.records.banks.clone();
        for tenant in self.names.keys() {
            let older = self.archive.ledger.entries(*tenant).iter().filter(|one| one.booking.is_none());
            let older: Vec<String> = older.map(|one| format!("{tenant}-{}", one.number)).collect();
            for one in self.journal(&ALWAYS, *tenant).into_iter().filter(|one| !older.contains(&one.id)) {
                let paid = one.postings.iter().filter(|(account, _)| {
                    account == "assets:payments" || account.starts_with("assets:gateways:")
                });
                *rests.entry(one.creditor.reseller.unwrap_or(TenantId::PROVIDER)).or_default() -=
                    paid.map(|(_, amount)| amount.0).sum::<i64>();
            }
        }
        let (seller, rest) = rests.into_iter().find(|(_, rest)| *rest != 0)?;
        Some(format!("the bank of seller {seller} has {} more than its journal", Money(rest)))
    }

    pub(super) fn close(&mut self, step: &Step) -> Acted {
        let (issuer, until) = (step.subject.clone(), Day::in_utc(self.now).plus(-i64::from(step.count())));
        self.commit(Action::CloseBooks(TenantId::PROVIDER, issuer.clone(), until))?;
        let reports = self.reports(&issuer, until);
        self.records.closings.push((issuer, until, reports));
        Ok(())
    }

    /// The lines of all reports on the books that the provider closes with an issuer, or with none.
    fn reports(&self, issuer: &str, until: Day) -> Vec<String> {
        let (state, cut) = (&self.state, Cut::before_day(until, None));
        let (period, mut lines) = (Period { until: cut, ..ALWAYS }, Vec::new());
        let is_closed = |one: &Creditor| is_closed_with(issuer, one);
        for tenant in self.names.keys().copied() {
            let summary = self.books(&period).summary(tenant, &[]).expect("a ledger in memory");
            let own = self
                .journal(&period, tenant)
                .into_iter()
                .chain(summary)
                .filter(|one| is_closed(&one.creditor));
            lines.extend(own.map(|one| format!("{one:?}")));
            let ledger = Ledger { source: &self.archive.ledger, tenant, now: self.now };
            let position = ledger.position(cut).expect("a ledger in memory");
            let mut shares = position.shares(state);
            shares.retain(|one| is_closed(&one.creditor) && !one.balance.is_zero());
            let mut shares: Vec<String> = shares.iter().map(|one| format!("{tenant} {one:?}")).collect();
            shares.sort();
            lines.extend(shares);
            let aged = Aged::before(state, tenant, (cut, &position), &|_| true);
            let is_listed = !self.owes_others(tenant, issuer) && !aged.total().is_zero();
            lines.extend(is_listed.then(|| format!("{RECEIVABLES} {tenant}: {aged:?}")));
        }
        lines.extend(self.bank_journal(&period, TenantId::PROVIDER).iter().map(|one| format!("{one:?}")));
        let documents = state.all_of::<Invoice>(TenantId::PROVIDER);
        let own =
            documents.filter(|one| period.has_document(one) && one.issuer == issuer && !issuer.is_empty());
        lines.extend(
            taxes(own, TaxDetail { calls: true, countries: true }).into_iter().map(|row| format!("{row:?}")),
        );
        lines
    }

    fn owes_others(&self, tenant: TenantId, issuer: &str) -> bool {
        let claims = self.state.billing.claims_on(tenant);
        claims.is_some_and(|claims| !claims.creditors().all(|one| is_closed_with(issuer, one)))
    }

    /// A closed period's reports stay the same. The receivables of a tenant span its issuers, so they are compared only
    /// while it has had no other.
    pub(in crate::books) fn changed_report(&self) -> Option<String> {
        self.records.closings.iter().find_map(|(issuer, until, then)| {
            let now = self.reports(issuer, *until);
            let is_mixed = |line: &str| {
                let id = line
                    .strip_prefix(RECEIVABLES)
                    .and_then(|rest| rest.split_once(':')?.0.trim().parse().ok());
                id.is_some_and(|id| {
                    self.state.billing.claims_on(TenantId(id)).is_none()
                        || self.owes_others(TenantId(id), issuer)
                })
            };
            let gone = then.iter().find(|line| !now.contains(line) && !is_mixed(line));
            let new = now.iter().find(|line| !then.contains(line));
            (gone.is_some() || new.is_some()).then(|| format!("before {until}, {gone:?} has become {new:?}"))
        })
    }

    /// The journals before and after each closing have each entry once, and agree with the balances.
    pub(in crate::books) fn inconsistent_journal(&self) -> Option<String> {
        let cuts = self.records.closings.iter().map(|(_, until, _)| *until);
        cuts.flat_map(|until| self.sums.iter().map(move |(tenant, (sum, _))| (until, *tenant, Money(*sum))))
            .find_map(|(until, tenant, balance)| {
                let cut = Cut::before_day(until, None);
                let (forward, later): (Vec<_>, Vec<_>) = self
                    .journal(&Period { since: cut, ..ALWAYS }, tenant)
                    .into_iter()
                    .partition(|one| one.subject == Subject::BroughtForward);
                let sums = [self.journal(&Period { until: cut, ..ALWAYS }, tenant), forward, later];
                let [earlier, forward, later] = sums.map(|all| all.iter().map(credit_of).sum::<Money>());
                (earlier != forward || earlier.plus(later) != balance).then(|| {
                    format!(
                        "at {until}, {} has {earlier} booked, {forward} brought forward and {later} later",
                        self.name_of(tenant)
                    )
                })
            })
    }

    /// An account of the summary journal, or a balance, that is further from zero than `rounding`.
    pub(in crate::books) fn uncorrected(&self, rounding: i64) -> Option<String> {
        let mut rests = BTreeMap::<String, i64>::new();
        for (tenant, (balance, _)) in &self.sums {
            rests.insert(format!("the balance of {}", self.name_of(*tenant)), *balance);
            for one in self.books(&ALWAYS).summary(*tenant, &[]).expect("a ledger in memory") {
                one.postings
                    .into_iter()
                    .for_each(|(account, amount)| *rests.entry(account).or_default() += amount.0);
            }
        }
        let (account, rest) = rests.into_iter().find(|(_, rest)| rest.abs() > rounding)?;
        Some(format!("{account} keeps {}", Money(rest)))
    }
}
