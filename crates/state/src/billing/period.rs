//! Billing periods: the ranges of ledger entries that invoices cover (decision 0100).

use std::borrow::Cow;
use std::sync::Arc;

use tandem_encoding::Record;

use super::money::Money;
use super::{
    Account, Billing, ChargeKind, Claims, ClosedMonth, Corrected, Creditor, Day, PlanSubscription,
    ReversedSubject, Treatment, UsageRest, legacy,
};
use crate::config::{Common, InvoiceSettings};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::OrdMap;

/// An account's running billing period, and what its invoices leave to the next.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Books {
    /// The treatment of new entries. `None` until the books are started.
    #[n(1)]
    pub(super) treatment: Option<Arc<Treatment>>,
    /// The treatment when the books were started. It stands in for that of earlier entries.
    #[n(2)]
    pub(super) first_treatment: Option<Arc<Treatment>>,
    /// The latest invoice settings. The last invoice needs them after their removal.
    #[n(3)]
    recipient: Option<Arc<InvoiceSettings>>,
    /// The end of the last period.
    #[n(4)]
    pub(super) since: ClusterTime,
    /// The last entry of the last period.
    #[n(5)]
    closed_entries: u64,
    /// The running period's charges, by issuer.
    #[n(6)]
    unbilled: OrdMap<String, Unbilled>,
    #[n(7)]
    legacy: Option<Arc<Legacy>>,
    /// The tax that invoices will add to the charges of the running and the closed periods.
    #[n(8)]
    pub(super) added_tax: Money,
    /// The number of periods that were billed.
    #[n(9)]
    pub(super) bills: u64,
    /// The invoiced cost of the entries that have no booking.
    #[n(10)]
    pub(super) billed_legacy: Money,
    /// The part of the account's credit that adjustments have given, and no payment.
    #[n(11)]
    pub(super) goodwill: Money,
    /// The amount that refunds of its charges have returned of each invoice, with tax.
    #[n(12)]
    pub(super) refunded: OrdMap<String, Money>,
    /// The months before this time were billed when the books were started.
    #[n(13)]
    pub(super) billed_before: ClusterTime,
    #[n(14)]
    pub(super) claims: Claims,
    /// The calls and SMS that can still be refunded, for each invoice that has a credit note.
    #[n(15, since = 6)]
    pub(super) usage_left: OrdMap<String, Vec<UsageRest>>,
    /// The part of each entry that is reversed.
    #[n(16, since = 7)]
    pub(super) reversed: OrdMap<u64, Money>,
    /// The part of an invoice that a write-off has given up, by the invoice and the write-off's entry.
    #[n(17, since = 7)]
    pub(super) bad_debts: OrdMap<(String, u64), Money>,
}

/// The sums of charges that await their invoice.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub(super) struct Unbilled {
    /// Includes the part of `credits` that the balance gets only with the invoice.
    #[n(1)]
    pub(super) debits: Money,
    /// Refunds and other negative charges, as a positive amount. From version 6 on, with their tax and rounded.
    #[n(2)]
    pub(super) credits: Money,
    #[n(3)]
    pub(super) added_tax: Money,
    #[n(4, since = 6)]
    refunds: Refunds,
}

/// The refunds of one period, which settle unpaid invoices with what their own invoice will return.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
struct Refunds {
    #[n(1)]
    prices: Money,
    #[n(2)]
    added_tax: Money,
    /// Both together, rounded as on an invoice. It never falls.
    #[n(3)]
    payable: Money,
}

impl Refunds {
    /// Returns the rise of the payable amount.
    fn add(&mut self, price: Money, added_tax: Money, currency: &str) -> Money {
        (self.prices, self.added_tax) = (self.prices.plus(price), self.added_tax.plus(added_tax));
        let prices = self.prices.rounded(currency);
        let payable = prices.plus(self.added_tax.share(prices, self.prices).rounded(currency));
        let rise = payable.minus(self.payable).max(Money(0));
        self.payable = self.payable.plus(rise);
        rise
    }
}

/// A month, or the part of it that one issuer invoices.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct BillingPeriod {
    #[n(1)]
    pub from: ClusterTime,
    #[n(2)]
    pub until: ClusterTime,
    /// The issuer, and the taxes on the monthly fees.
    #[n(3)]
    pub treatment: Arc<Treatment>,
    #[n(4)]
    pub coverage: Coverage,
    #[n(5)]
    pub(super) unbilled: Unbilled,
    /// The amount that refunds in later periods have returned of its charges, with tax.
    #[n(6)]
    pub(super) refunded: Money,
}

/// The ledger entries from which an invoice takes the charges of its issuer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Coverage {
    #[n(1)]
    pub first: u64,
    #[n(2)]
    pub last: u64,
    /// Selects further entries, from before `first`.
    #[n(3)]
    pub legacy: Option<Arc<Legacy>>,
}

/// A month's entries from before the account's books were started. They have no booking, so time selects them: a call
/// by its start, and any other entry by its own time.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Legacy {
    #[n(1)]
    pub since: ClusterTime,
    #[n(2)]
    pub until: ClusterTime,
    /// When the books were started.
    #[n(3)]
    pub ended: ClusterTime,
    #[n(4)]
    pub treatment: Arc<Treatment>,
    /// The cost of its calls and SMS, as far as the state knows it.
    #[n(5)]
    pub(super) spent: Money,
}

impl Legacy {
    pub fn contains(&self, at: ClusterTime) -> bool {
        (self.since..self.until).contains(&at)
    }
}

impl Coverage {
    /// Whether the invoice of `issuer` for these entries has a charge.
    pub(super) fn has(&self, issuer: &str, charge: &Corrected) -> bool {
        if charge.entry < self.first {
            return self.legacy.as_ref().is_some_and(|legacy| legacy.contains(charge.at));
        }
        charge.entry <= self.last
            && charge.treatment.as_ref().is_none_or(|treatment| treatment.issuer == issuer)
    }
}

impl Unbilled {
    pub(super) fn cost(self) -> Money {
        self.debits.minus(self.credits)
    }

    fn plus(self, other: Unbilled) -> Unbilled {
        Unbilled {
            debits: self.debits.plus(other.debits),
            credits: self.credits.plus(other.credits),
            added_tax: self.added_tax.plus(other.added_tax),
            refunds: self.refunds,
        }
    }
}

impl Books {
    /// The `nth` of the account's next [`super::MonthBill`].
    pub fn next_bill(&self) -> u64 {
        self.bills.saturating_add(1)
    }

    pub(super) fn add_charge(
        &mut self,
        common: &Common,
        tenant: TenantId,
        treatment: &Treatment,
        kind: ChargeKind,
        cost: Money,
    ) {
        let (added_tax, mut credits) = (treatment.added_tax(kind, cost), cost.negated().max(Money(0)));
        let sums = self.unbilled.entry(treatment.issuer.clone()).or_default();
        if credits > Money(0) && !legacy::defers_tax_of_refunds(common) {
            let currency = common.tenant(tenant).map_or("", |config| &config.currency);
            credits = sums.refunds.add(credits, added_tax.negated(), currency);
        }
        *sums = sums.plus(Unbilled { debits: cost.plus(credits), credits, added_tax, ..Unbilled::default() });
        self.added_tax = self.added_tax.plus(added_tax);
    }

    /// Takes a charge out of the running period. Unlike a refund, that settles no invoice.
    pub(super) fn remove_charge(&mut self, treatment: &Treatment, kind: ChargeKind, cost: Money) {
        let (debits, added_tax) = (cost.negated(), treatment.added_tax(kind, cost).negated());
        let sums = self.unbilled.entry(treatment.issuer.clone()).or_default();
        *sums = sums.plus(Unbilled { debits, added_tax, ..Unbilled::default() });
        self.added_tax = self.added_tax.plus(added_tax);
    }

    /// Takes a refund or a discount of this price out of the running period.
    pub(super) fn remove_credit(
        &mut self,
        treatment: &Treatment,
        kind: ChargeKind,
        price: Money,
        currency: &str,
    ) {
        let added_tax = treatment.added_tax(kind, price);
        let sums = self.unbilled.entry(treatment.issuer.clone()).or_default();
        let former = std::mem::take(&mut sums.refunds);
        sums.refunds.add(former.prices.minus(price), former.added_tax.minus(added_tax), currency);
        let credits = sums.refunds.payable.minus(former.payable);
        *sums =
            sums.plus(Unbilled { debits: price.plus(credits), credits, added_tax, ..Unbilled::default() });
        self.added_tax = self.added_tax.plus(added_tax);
    }

    /// Whether an entry is in the running period.
    pub(super) fn is_running(&self, entry: u64) -> bool {
        entry > self.closed_entries
    }

    /// Whether all of an entry is reversed.
    pub fn is_reversed(&self, entry: &super::LedgerEntry) -> bool {
        self.reversed.get(&entry.number) == Some(&entry.entry.amount)
    }

    /// An issuer's debits in the running period.
    pub(super) fn debits_of(&self, issuer: &str) -> Money {
        self.unbilled.get(issuer).map_or(Money(0), |sums| sums.debits)
    }

    /// The treatment on a day, while the issuer stays. It is the present one unless a tax rule says otherwise.
    pub(super) fn treatment_on(&self, common: &Common, tenant: TenantId, day: Day) -> Option<Arc<Treatment>> {
        let present = self.treatment.as_ref()?;
        let dated = Treatment::on_day(common, common.invoice_settings(tenant), day);
        let differs =
            dated.issuer == present.issuer && dated != **present && !legacy::shares_no_terms(common);
        Some(if differs { Arc::new(dated) } else { Arc::clone(present) })
    }

    fn follow(&mut self, common: &Common, tenant: TenantId, day: Day) {
        let settings = common.invoice_settings(tenant);
        let issuer = settings.map(|settings| settings.issuer.clone()).unwrap_or_default();
        self.claims.follow(common.time, Creditor { issuer, reseller: common.reseller(tenant) });
        self.treatment = Some(Arc::new(Treatment::on_day(common, settings, day)));
        self.recipient = settings.cloned().map(Arc::new).or(self.recipient.take());
    }
}

impl ClosedMonth {
    /// The end of its period.
    pub fn ends(&self) -> ClusterTime {
        self.period.as_ref().map_or(self.until, |period| period.until)
    }

    /// The rest of a month that lies ahead after time was set back: its charges are due now, and it has no fees.
    pub(super) fn without_fees(self, now: ClusterTime) -> Option<ClosedMonth> {
        let has_charges =
            |one: &BillingPeriod| one.unbilled != Unbilled::default() || one.coverage.legacy.is_some();
        let period = self.period.filter(|one| one.treatment.is_invoiced() && has_charges(one))?;
        let period = Some(BillingPeriod { from: now, until: now, ..period });
        Some(ClosedMonth { period, ..ClosedMonth::new((now, now), Vec::new(), Vec::new()) })
    }
}

impl Account {
    pub(super) fn has_books(&self) -> bool {
        self.books.treatment.is_some()
    }

    pub(super) fn closed_periods(&self) -> impl Iterator<Item = &BillingPeriod> {
        self.closed_months.iter().filter_map(|month| month.period.as_ref())
    }

    /// The booked charges of the running and the closed periods.
    pub(super) fn unbilled(&self) -> Unbilled {
        let closed = self.closed_periods().map(|period| period.unbilled);
        self.books.unbilled.values().copied().chain(closed).fold(Unbilled::default(), Unbilled::plus)
    }

    /// The months that have entries without a booking, and are not billed yet.
    pub(super) fn legacies(&self) -> impl Iterator<Item = &Legacy> {
        let closed = self.closed_periods().filter_map(|period| period.coverage.legacy.as_deref());
        closed.chain(self.books.legacy.as_deref())
    }

    /// The debits that are not due before they are invoiced. A refund counts at once.
    pub(super) fn undue_debits(&self) -> Money {
        match self.has_books() {
            true => self.unbilled().debits.plus(self.legacies().map(|legacy| legacy.spent).sum()),
            false => self.month.spent,
        }
    }

    /// Counts a refund against the invoice of its charge, unless both will be on the same invoice.
    pub(super) fn note_refund(
        &mut self,
        invoice: Option<String>,
        charge: &Corrected,
        subject: &ReversedSubject,
        amount: Money,
    ) {
        if let Some(rests) = invoice.as_ref().and_then(|number| self.books.usage_left.get_mut(number)) {
            UsageRest::take(rests, subject, amount);
        }
        let sum = match invoice {
            Some(number) => Some(self.books.refunded.entry(number).or_default()),
            None => {
                let mut periods = self.closed_months.iter_mut().filter_map(|month| month.period.as_mut());
                periods
                    .find(|one| one.coverage.has(&one.treatment.issuer, charge))
                    .map(|one| &mut one.refunded)
            }
        };
        if let Some(sum) = sum {
            *sum = sum.plus(amount);
        }
    }

    /// Whether the issuer has a closed period or a charge to invoice.
    pub(super) fn awaits_invoice_of(&self, is_issuer: impl Fn(&str) -> bool) -> bool {
        let running = self.books.unbilled.iter().filter(|(_, sums)| **sums != Unbilled::default());
        let closed = self.closed_periods().map(|period| &period.treatment.issuer);
        running.map(|(issuer, _)| issuer).chain(closed).any(|issuer| !issuer.is_empty() && is_issuer(issuer))
    }

    /// Gives the uninvoiced months the current treatment, and windows of time that do not overlap.
    fn start_books(&mut self, common: &Common, tenant: TenantId) {
        self.books.follow(common, tenant, self.tenants_day(common.time));
        let treatment = self.books.treatment.clone().unwrap_or_default();
        let creditor = self.books.claims.creditor_of(&treatment.issuer);
        self.books.claims.add(&creditor, self.balance);
        let invoiced = common.invoices_of(tenant).map(|invoice| invoice.until).max().unwrap_or_default();
        let legacy = |since: ClusterTime, until: ClusterTime, spent: Money| {
            let (since, treatment) = (since.max(invoiced), Arc::clone(&treatment));
            Some(Arc::new(Legacy { since, until, ended: common.time, treatment, spent }))
        };
        let (first, last, mut previous) = (self.entries.saturating_add(1), self.entries, None);
        for month in &mut self.closed_months {
            let since = previous.replace(month.until).unwrap_or(month.from);
            month.period = Some(BillingPeriod {
                from: month.from.max(since).max(invoiced).min(month.until),
                until: month.until,
                treatment: Arc::clone(&treatment),
                coverage: Coverage { first, last, legacy: legacy(since, month.until, Money(0)) },
                unbilled: Unbilled::default(),
                refunded: Money(0),
            });
        }
        if self.entries > 0 {
            let spent = if treatment.is_invoiced() { self.month.spent } else { Money(0) };
            self.books.legacy = legacy(previous.unwrap_or(self.month_start), ClusterTime(u64::MAX), spent);
            self.books.unbilled.insert(treatment.issuer.clone(), Unbilled::default());
        }
        self.books.billed_before = self.closed_months.first().map_or(self.month_start, |month| month.from);
        self.books.since = previous.unwrap_or_default().max(invoiced);
        (self.books.closed_entries, self.books.first_treatment) = (last, Some(treatment));
    }

    /// The running period of an issuer, if it ends at `until`.
    fn running_period(
        &self,
        treatment: Arc<Treatment>,
        month: &ClosedMonth,
        until: ClusterTime,
    ) -> BillingPeriod {
        let books = &self.books;
        let legacy = books.legacy.clone().filter(|legacy| legacy.treatment.issuer == treatment.issuer);
        BillingPeriod {
            from: month.from.max(books.since).min(until),
            until,
            coverage: Coverage { first: books.closed_entries.saturating_add(1), last: self.entries, legacy },
            unbilled: books.unbilled.get(&treatment.issuer).copied().unwrap_or_default(),
            treatment,
            refunded: Money(0),
        }
    }

    /// Closes the running period with the fees of `month`. A former issuer whose charges were corrected gets a period
    /// of its own.
    pub(super) fn close_period(&mut self, month: ClosedMonth, until: ClusterTime) {
        let treatment = self.books.treatment.clone().unwrap_or_default();
        let of_former = |issuer: &String| {
            let treatment = Arc::new(Treatment { issuer: issuer.clone(), ..Treatment::default() });
            let period = Some(self.running_period(treatment, &month, until));
            ClosedMonth { period, ..ClosedMonth::new((month.from, month.until), Vec::new(), Vec::new()) }
        };
        let former = self.books.unbilled.keys().filter(|issuer| **issuer != treatment.issuer);
        let former: Vec<ClosedMonth> = former.map(of_former).collect();
        let period = Some(self.running_period(treatment, &month, until));
        self.closed_months.push(ClosedMonth { period, ..month });
        self.closed_months.extend(former);
        (self.books.unbilled, self.books.legacy) = (OrdMap::new(), None);
        (self.books.closed_entries, self.books.since) = (self.entries, until);
    }

    /// Returns the subscriptions up to `at`, and lets those that continue begin then.
    pub(super) fn split_subscriptions(&mut self, at: ClusterTime) -> Vec<PlanSubscription> {
        let mut ended = self.subscriptions.clone();
        ended.iter_mut().for_each(|one| one.until = Some(one.until.unwrap_or(at).min(at)));
        self.subscriptions.retain(|one| one.until.is_none_or(|until| until > at));
        self.subscriptions.iter_mut().for_each(|one| one.since = one.since.max(at));
        ended
    }
}

impl Common {
    pub(super) fn invoice_settings(&self, tenant: TenantId) -> Option<&InvoiceSettings> {
        self.tenant(tenant)?.account.as_ref()?.invoices.as_ref()
    }
}

impl Billing {
    /// Starts an account's books if version 5 is active. This must precede each change of its ledger, its months or its
    /// tenant's settings.
    pub(crate) fn start_books(&mut self, common: &Common, tenant: TenantId) {
        let is_due = !legacy::predates_books(common)
            && self.accounts.get(&tenant).is_some_and(|account| !account.has_books())
            && common.tenant(tenant).is_some();
        if is_due && let Some(account) = self.accounts.get_mut(&tenant) {
            account.start_books(common, tenant);
            self.start_unpaid_history(common, tenant);
        }
    }

    /// An account as it is once its books are started.
    pub(super) fn with_books(&self, common: &Common, tenant: TenantId) -> Option<Cow<'_, Account>> {
        let mut account = Cow::Borrowed(self.accounts.get(&tenant)?);
        if !account.has_books() {
            account.to_mut().start_books(common, tenant);
        }
        Some(account)
    }

    /// Gives later entries the treatment of the tenant's new settings. Another issuer ends the period.
    pub(crate) fn follow_invoice_settings(&mut self, common: &Common, tenant: TenantId) {
        self.former_tenants.remove(&tenant);
        self.start_books(common, tenant);
        let Some(former) = self.accounts.get(&tenant).and_then(|one| one.books.treatment.clone()) else {
            return;
        };
        let settings = common.invoice_settings(tenant);
        if former.issuer != settings.map_or("", |settings| settings.issuer.as_str()) {
            self.end_period_early(common, tenant);
        }
        if let Some(account) = self.accounts.get_mut(&tenant) {
            account.books.follow(common, tenant, account.tenants_day(common.time));
        }
    }

    /// Gives later entries the rates that the tax rules have today.
    pub(super) fn follow_tax_rules(&mut self, common: &Common, tenant: TenantId) {
        let Some(account) = self.accounts.get(&tenant) else { return };
        let treatment = account.books.treatment_on(common, tenant, account.tenants_day(common.time));
        if treatment != account.books.treatment
            && let Some(account) = self.accounts.get_mut(&tenant)
        {
            account.books.treatment = treatment;
        }
    }

    /// Closes the period now. The month goes on, with its prices and its free minutes.
    fn end_period_early(&mut self, common: &Common, tenant: TenantId) {
        let Some(account) = self.accounts.get(&tenant).filter(|one| one.month_start > ClusterTime(0)) else {
            return;
        };
        let (from, until) = (account.month_start, account.month.ends);
        let at = common.time.max(from).max(account.books.since).min(until);
        let fees = self.split_meters(tenant, at);
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        let mut month = ClosedMonth::new((from, until), account.split_subscriptions(at), fees);
        self.apply_terms(common, tenant, &mut month, None);
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        let has_fees =
            !month.fees.is_empty() || !month.subscriptions.is_empty() || month.settlement.is_some();
        let is_empty = !has_fees && account.books.unbilled.is_empty();
        account.close_period(month, at);
        if is_empty {
            account.closed_months.pop();
        }
    }

    /// Closes a period with the charges so far. It has the monthly fees too if all of them have ended. Returns `None` if
    /// there is nothing to invoice.
    pub(super) fn close_for_invoice(&mut self, common: &Common, tenant: TenantId) -> Option<&Account> {
        let is_metered = self.meters_of(tenant).any(|(_, meter)| meter.quantity > 0);
        let account = self.accounts.get_mut(&tenant).filter(|one| one.month_start > ClusterTime(0))?;
        let (waiting, since) = (account.closed_months.len(), account.books.since);
        if !is_metered && account.subscriptions.iter().all(|one| one.until.is_some()) {
            self.end_period_early(common, tenant);
        } else if account.books.unbilled.values().any(|sums| *sums != Unbilled::default()) {
            let (from, until) = (account.month_start, account.month.ends);
            let at = common.time.max(from).max(since).min(until);
            account.close_period(ClosedMonth::new((from, until), Vec::new(), Vec::new()), at);
            // The month's own invoice still has the fees of this time.
            account.books.since = since;
        }
        self.accounts.get(&tenant).filter(|account| account.closed_months.len() > waiting)
    }

    /// The running month as it would close if nothing changed. `None` until the account's first month is opened.
    pub fn running_month(&self, common: &Common, tenant: TenantId) -> Option<ClosedMonth> {
        let account = self.with_books(common, tenant).filter(|one| one.month_start > ClusterTime(0))?;
        let (from, until) = (account.month_start, account.month.ends);
        let (subscriptions, fees) = (account.subscriptions.clone(), self.fees_until(tenant, until));
        let mut month = ClosedMonth::new((from, until), subscriptions, fees);
        self.terms_after(common, tenant, &mut month, Some(until));
        let period = Some(account.running_period(account.books.treatment.clone()?, &month, until));
        Some(ClosedMonth { period, ..month })
    }

    /// The month that is billed next. It has a period, also before version 5.
    pub fn oldest_closed_month(&self, common: &Common, tenant: TenantId) -> Option<ClosedMonth> {
        self.with_books(common, tenant)?.closed_months.first().cloned()
    }

    /// The settings with the address of a tenant's invoices: the current ones, or the last that it had.
    pub fn recipient<'a>(&'a self, common: &'a Common, tenant: TenantId) -> Option<&'a InvoiceSettings> {
        common.invoice_settings(tenant).or_else(|| self.accounts.get(&tenant)?.books.recipient.as_deref())
    }

    pub(super) fn treatment_of(&self, tenant: TenantId) -> Option<&Treatment> {
        self.accounts.get(&tenant)?.books.treatment.as_deref()
    }

    /// A price together with the tax that the tenant's invoice adds to it. For calls, that is the highest tax of any.
    pub fn with_added_tax(&self, tenant: TenantId, kind: ChargeKind, amount: Money) -> Money {
        self.treatment_of(tenant)
            .map_or(amount, |treatment| amount.plus(treatment.most_added_tax(kind, amount)))
    }
}
