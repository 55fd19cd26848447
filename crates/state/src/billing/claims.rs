//! Records to whom a tenant owes its balance, and what was unpaid when.
//!
//! An account has one balance, but each issuer and each reseller keeps books of its own. A former creditor's share is
//! its unpaid invoices, and the charges that it will invoice. Transfers move the rest to the present creditor.

use std::sync::Arc;

use tandem_encoding::Record;

use super::dating::first_open_day;
use super::ledger::Facts;
use super::money::Money;
use super::{Billing, DatedLink, Day, EntryKind, NewEntry, Receivable, Treatment, legacy};
use crate::apply::ApplyStep;
use crate::config::{Common, Invoice};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::OrdMap;

const TRANSFER_REASON: &str = "moved between issuers or resellers";

/// The books that have a ledger entry.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Creditor {
    /// Empty for a tenant without invoices.
    #[n(1)]
    pub issuer: String,
    /// `None` for the provider.
    #[n(2)]
    pub reseller: Option<TenantId>,
}

/// A creditor's share of an account's balance.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CreditorBalance {
    #[n(1)]
    pub creditor: Creditor,
    #[n(2)]
    pub balance: Money,
}

/// The start of the time in which a creditor gets an account's new charges.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
struct Tenure {
    #[n(1)]
    since: ClusterTime,
    #[n(2)]
    creditor: Creditor,
}

/// The unpaid part of an invoice from a time on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct UnpaidSince {
    #[n(1)]
    pub since: ClusterTime,
    #[n(2)]
    pub open: Money,
    #[n(3)]
    pub due: ClusterTime,
    /// The accounting date of the change. `None` before version 6.
    #[n(4, since = 6)]
    pub date: Option<Day>,
}

/// The history of an account's creditors and unpaid invoices, since its books were started.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Claims {
    /// Oldest first.
    #[n(1)]
    tenures: Vec<Tenure>,
    /// They add up to the account's balance, and none is zero.
    #[n(2)]
    balances: Vec<CreditorBalance>,
    /// By invoice number, oldest first.
    #[n(3)]
    unpaid: OrdMap<String, Vec<UnpaidSince>>,
    #[n(4, since = 6)]
    pub(super) last_dated: Option<DatedLink>,
}

impl Claims {
    /// The creditor of the entries and invoices from before the books were started.
    pub fn first_creditor(&self) -> Option<&Creditor> {
        self.tenures.first().map(|one| &one.creditor)
    }

    /// The creditor just before a time.
    pub fn creditor_before(&self, time: ClusterTime) -> Option<&Creditor> {
        let latest = self.tenures.iter().rfind(|one| one.since < time);
        latest.map(|one| &one.creditor).or_else(|| self.first_creditor())
    }

    /// Whether the tenant was ever a customer of this reseller, or with `None` of the provider.
    pub fn has_seller(&self, seller: Option<TenantId>) -> bool {
        self.tenures.iter().any(|one| one.creditor.reseller == seller)
    }

    /// The creditors that the tenant has had, oldest first.
    pub fn creditors(&self) -> impl DoubleEndedIterator<Item = &Creditor> {
        self.tenures.iter().map(|one| &one.creditor)
    }

    /// Each invoice that was ever unpaid, by its number, with its changes.
    pub fn unpaid(&self) -> impl Iterator<Item = (&str, &[UnpaidSince])> {
        self.unpaid.iter().map(|(number, changes)| (number.as_str(), changes.as_slice()))
    }

    /// The books for a payment: those of the invoice that it settles, unless another of the tenant's sellers has the
    /// money.
    pub(super) fn receiver(&self, settled: Option<Creditor>, payee: Option<TenantId>) -> Option<Creditor> {
        let usual = settled.or_else(|| self.present_creditor().cloned())?;
        let is_payee =
            |one: &&Creditor| payee.is_none_or(|id| one.reseller.unwrap_or(TenantId::PROVIDER) == id);
        let receiver = self.creditors().chain([&usual]).rfind(is_payee);
        Some(receiver.unwrap_or(&usual).clone())
    }

    pub(super) fn changes_of(&self, invoice: &str) -> &[UnpaidSince] {
        self.unpaid.get(invoice).map_or(&[], Vec::as_slice)
    }

    pub(super) fn forget(&mut self, invoice: &str) {
        self.unpaid.remove(invoice);
    }

    /// The reseller that has issued an invoice, and keeps the claim; `None` for the provider.
    pub fn owed_to(&self, invoice: &Invoice) -> Option<TenantId> {
        let first = self.first_creditor().filter(|_| invoice.coverage.is_none());
        first.map_or(invoice.reseller, |first| first.reseller)
    }

    fn present_creditor(&self) -> Option<&Creditor> {
        self.tenures.last().map(|one| &one.creditor)
    }

    /// An issuer, with the reseller that the tenant had when it last had that issuer.
    pub(super) fn creditor_of(&self, issuer: &str) -> Creditor {
        let latest = self.tenures.iter().map(|one| &one.creditor).rfind(|one| one.issuer == issuer);
        let reseller = latest.or_else(|| self.first_creditor()).and_then(|one| one.reseller);
        Creditor { issuer: issuer.to_owned(), reseller }
    }

    /// The creditor in whose books an invoice is.
    pub fn creditor_of_invoice(&self, invoice: &Invoice) -> Creditor {
        let first = self.first_creditor().filter(|_| invoice.coverage.is_none());
        first
            .cloned()
            .unwrap_or_else(|| Creditor { issuer: invoice.issuer.clone(), reseller: invoice.reseller })
    }

    pub(super) fn follow(&mut self, since: ClusterTime, creditor: Creditor) {
        if self.present_creditor() != Some(&creditor) {
            self.tenures.push(Tenure { since, creditor });
        }
    }

    /// Gives a seller that has received the tenant's money a place among its creditors. One from before the books were
    /// started has none.
    pub(super) fn admit_payee(&mut self, now: ClusterTime, payee: TenantId) {
        let reseller = Some(payee).filter(|id| *id != TenantId::PROVIDER);
        if let Some(present) = self.present_creditor().filter(|_| !self.has_seller(reseller)).cloned() {
            self.follow(now, Creditor { reseller, ..present.clone() });
            self.follow(now, present);
        }
    }

    /// Adds to a creditor's share, and returns the shares of the others.
    pub(super) fn add(&mut self, creditor: &Creditor, amount: Money) -> Vec<CreditorBalance> {
        match self.balances.iter_mut().find(|one| one.creditor == *creditor) {
            Some(own) => own.balance = own.balance.plus(amount),
            None => self.balances.push(CreditorBalance { creditor: creditor.clone(), balance: amount }),
        }
        self.balances.retain(|one| !one.balance.is_zero());
        self.balances.iter().filter(|one| one.creditor != *creditor).cloned().collect()
    }

    fn balance_of(&self, creditor: &Creditor) -> Money {
        self.balances.iter().filter(|one| one.creditor == *creditor).map(|one| one.balance).sum()
    }

    /// The changes since the last ones that were noted. `open` has all unpaid invoices.
    fn changes(&self, common: &Common, open: &[(String, Receivable)]) -> Vec<(String, UnpaidSince)> {
        let mut changed = Vec::new();
        for (number, changes) in &self.unpaid {
            let was_open = changes.last().filter(|last| !last.open.is_zero());
            if let Some(last) = was_open.filter(|_| open.iter().all(|(other, _)| other != number)) {
                changed.push((number.clone(), UnpaidSince { since: common.time, open: Money(0), ..*last }));
            }
        }
        for (number, Receivable { open, due, .. }) in open {
            let last = self.unpaid.get(number).and_then(|changes| changes.last());
            if last.is_none_or(|last| (last.open, last.due) != (*open, *due)) {
                changed.push((
                    number.clone(),
                    UnpaidSince { since: common.time, open: *open, due: *due, date: None },
                ));
            }
        }
        changed
    }
}

impl Billing {
    /// The claims on a tenant, also on a deleted one. `None` until its books are started.
    pub fn claims_on(&self, tenant: TenantId) -> Option<&Claims> {
        let own = self.accounts.get(&tenant).map(|account| &account.books.claims);
        let claims = own.or_else(|| self.former_tenants.get(&tenant).map(|former| &former.claims));
        claims.filter(|claims| !claims.tenures.is_empty())
    }

    fn unpaid_invoices<'a>(&self, common: &'a Common, tenant: TenantId) -> Vec<(&'a Invoice, Receivable)> {
        let with_invoice = |(number, one): (&str, &Receivable)| {
            Some((common.find::<Invoice>(TenantId::PROVIDER, number)?, *one))
        };
        self.receivables_of(tenant).filter_map(with_invoice).collect()
    }

    /// Takes the invoices that are unpaid when the books are started as unpaid since their issue.
    pub(super) fn start_unpaid_history(&mut self, common: &Common, tenant: TenantId) {
        for (invoice, Receivable { open, due, .. }) in self.unpaid_invoices(common, tenant) {
            let Some(account) = self.accounts.get_mut(&tenant) else { return };
            let first = UnpaidSince { since: invoice.made, open, due, date: None };
            account.books.claims.unpaid.insert(invoice.number.clone(), vec![first]);
        }
    }

    /// Puts a credit into the books that have the invoice `first`, or else the oldest unpaid one.
    pub(super) fn facts_of_credit(&self, common: &Common, tenant: TenantId, first: &str) -> Facts {
        let creditor = self.claims_on(tenant).and_then(|claims| {
            let unpaid = self.unpaid_invoices(common, tenant).into_iter().map(|(invoice, _)| invoice);
            let settled = unpaid.min_by_key(|invoice| (invoice.number != first, invoice.made))?;
            Some(claims.creditor_of_invoice(settled)).filter(|one| Some(one) != claims.present_creditor())
        });
        let treatment = creditor.as_ref().map(|former| treatment_by(&former.issuer));
        Facts { treatment, creditor, ..Facts::default() }
    }

    /// Puts an entry into a creditor's books.
    pub(super) fn facts_in(&self, tenant: TenantId, creditor: &Creditor) -> Facts {
        if self.claims_on(tenant).and_then(Claims::present_creditor) == Some(creditor) {
            return Facts::default();
        }
        Facts {
            treatment: Some(treatment_by(&creditor.issuer)),
            creditor: Some(creditor.clone()),
            ..Facts::default()
        }
    }

    /// Brings the claims up to date. This must follow each change of the unpaid invoices or of the creditor. `date` is
    /// that of the change's cause, if it is not today.
    pub(crate) fn follow_receivables(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        date: Option<Day>,
    ) {
        if self.claims_on(tenant).is_none() {
            return;
        }
        let open: Vec<_> =
            self.receivables_of(tenant).map(|(number, one)| (number.to_owned(), *one)).collect();
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        let (cause, claims) =
            (date.unwrap_or_else(|| account.issuers_day(step.now)), &mut account.books.claims);
        for (number, change) in claims.changes(common, &open) {
            let invoice = common.find::<Invoice>(TenantId::PROVIDER, &number);
            let earliest = |one: &Invoice| {
                first_open_day(&self.closed_books, &claims.creditor_of_invoice(one))
                    .max(one.date.unwrap_or_default())
            };
            let date = (!legacy::predates_dates(common))
                .then(|| invoice.map_or(cause, |one| cause.max(earliest(one))));
            claims.unpaid.entry(number).or_default().push(UnpaidSince { date, ..change });
        }
        let Some(present) = account.books.claims.present_creditor().cloned() else { return };
        for (former, amount) in self.due_transfers(common, tenant, &present) {
            for (creditor, amount) in [(former, amount), (present.clone(), amount.negated())] {
                let entry = NewEntry::of(EntryKind::IssuerTransfer, amount, TRANSFER_REASON.to_owned());
                let treatment = Some(treatment_by(&creditor.issuer));
                let facts = Facts { treatment, creditor: Some(creditor), ..Facts::default() };
                self.append(common, step, tenant, entry, facts);
            }
        }
    }

    /// The amount that each former creditor's share lacks. One with a closed period waits for that period's invoice.
    fn due_transfers(&self, common: &Common, tenant: TenantId, present: &Creditor) -> Vec<(Creditor, Money)> {
        let Some(account) = self.accounts.get(&tenant).filter(|_| self.knows_debt(tenant)) else {
            return Vec::new();
        };
        let (claims, unpaid) = (&account.books.claims, self.unpaid_invoices(common, tenant));
        let unpaid: Vec<(Creditor, Money)> =
            unpaid.iter().map(|(invoice, one)| (claims.creditor_of_invoice(invoice), one.open)).collect();
        let all = claims.tenures.iter().map(|one| &one.creditor);
        let mut transfers: Vec<(Creditor, Money)> = Vec::new();
        let all = all.chain(claims.balances.iter().map(|one| &one.creditor));
        for former in all.chain(unpaid.iter().map(|(to, _)| to)) {
            let waits = account.closed_periods().any(|period| period.treatment.issuer == former.issuer);
            if former == present || waits || transfers.iter().any(|(known, _)| known == former) {
                continue;
            }
            let mut owed: Money = unpaid.iter().filter(|(to, _)| to == former).map(|(_, open)| *open).sum();
            if claims.creditor_of(&former.issuer) == *former {
                owed = owed.plus(account.books.debits_of(&former.issuer));
            }
            transfers.push((former.clone(), owed.plus(claims.balance_of(former)).negated()));
        }
        transfers.retain(|(_, amount)| !amount.is_zero());
        transfers
    }
}

fn treatment_by(issuer: &str) -> Arc<Treatment> {
    Arc::new(Treatment { issuer: issuer.to_owned(), ..Treatment::default() })
}
