//! Monthly billing: plan subscriptions with pro rata fees, free minutes, and issuing each invoice exactly once.

use tandem_callflow::{Reason, reason};

use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::billing::period::Unbilled;
use crate::billing::{Billing, BillingPeriod, ClosedMonth, PlanSubscription, legacy};
use crate::commerce::{Commerce, OrderState, Standing};
use crate::config::{Common, Mail, Plan};
use crate::ids::*;
use crate::outcome::Refusal;
use crate::tables::State;

/// Before version 5, the most closed months that an account keeps until they are invoiced.
const CLOSED_MAX: usize = 24;

/// Whether a tenant pays monthly fees at present.
pub(super) fn has_fees(common: &Common, commerce: &Commerce, tenant: TenantId) -> bool {
    let is_terminated = commerce.customer(tenant).standing() == Standing::Terminated;
    !common.is_staged(tenant) && (!is_terminated || legacy::bills_terminated_tenants(common))
}

impl Billing {
    /// Starts and ends the tenant's subscriptions, as of now, to match its configured plans.
    pub(crate) fn sync_plan_subscriptions(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        step: &ApplyStep<'_>,
        tenant: TenantId,
    ) {
        let active = common.tenant(tenant).filter(|_| has_fees(common, commerce, tenant));
        let plans = active.and_then(|config| config.account.as_ref()).map(|terms| &terms.plans);
        let wanted: Vec<(String, Money)> = plans
            .into_iter()
            .flatten()
            .map(|name| (name.clone(), self.plan_fee(common, tenant, name)))
            .collect();
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        // After time was set back, a change must not reach into the time that the month's earlier plans have.
        let changes = account.subscriptions.iter().map(|had| had.until.unwrap_or(had.since));
        let now = changes.filter(|_| !legacy::overlaps_plans(common)).fold(step.now, ClusterTime::max);
        let (mut begun, mut ended) = (Vec::new(), Vec::new());
        for had in account.subscriptions.iter_mut().filter(|had| had.until.is_none()) {
            if !wanted.iter().any(|(plan, _)| *plan == had.plan) {
                had.until = Some(now);
                ended.push(had.plan.clone());
            }
        }
        for (plan, monthly) in wanted {
            let has = |had: &PlanSubscription| had.plan == plan && had.until.is_none();
            if !account.subscriptions.iter().any(has) {
                // After time was set back, the fees up to the last period's end are billed already.
                let since = now.max(account.books.since);
                begun.push(plan.clone());
                account.subscriptions.push(PlanSubscription { plan, monthly, since, until: None });
            }
        }
        self.follow_minimum_terms(common, tenant, (&begun, &ended));
    }

    /// Ends the fees that terminated tenants still have from an earlier version.
    pub(crate) fn end_fees_of_terminated(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        step: &ApplyStep<'_>,
    ) {
        let has_left = |tenant: &TenantId| commerce.customer(*tenant).standing() == Standing::Terminated;
        let all = self.accounts.keys().copied().filter(|_| !legacy::bills_terminated_tenants(common));
        for tenant in Vec::from_iter(all.filter(|tenant| has_left(tenant) && !common.is_moving(*tenant))) {
            self.sync_plan_subscriptions(common, commerce, step, tenant);
            self.sync_meters(common, commerce, tenant);
        }
    }

    /// Gives the plans that have begun just now the prices that later changes of the same command have set.
    pub(crate) fn reprice_new_plans(&mut self, common: &Common, tenant: TenantId, now: ClusterTime) {
        let Some(account) = self.accounts.get(&tenant).filter(|_| !legacy::prices_plans_in_order(common))
        else {
            return;
        };
        let mut all = account.subscriptions.clone();
        for one in all.iter_mut().filter(|one| one.since == now && one.until.is_none()) {
            one.monthly = self.plan_fee(common, tenant, &one.plan);
        }
        if let Some(account) = self.accounts.get_mut(&tenant) {
            account.subscriptions = all;
        }
    }

    /// Whether the tenant's oldest closed month waits for its activation. A month that leaves nothing to book or to
    /// invoice does not, and neither does the last invoice of a tenant whose `invoices` an operator has removed.
    pub fn is_bill_held(&self, common: &Common, tenant: TenantId) -> bool {
        if common.is_moving(tenant) {
            return true;
        }
        let Some(account) = self.accounts.get(&tenant).filter(|_| common.is_staged(tenant)) else {
            return false;
        };
        let Some(month) = account.closed_months.first() else { return false };
        let is_last = common.invoice_settings(tenant).is_none()
            && month.period.as_ref().is_some_and(|period| period.treatment.is_invoiced());
        let has_charges =
            |one: &BillingPeriod| one.unbilled != Unbilled::default() || one.coverage.legacy.is_some();
        let is_blank = month.cost().is_zero() && !month.period.as_ref().is_some_and(has_charges);
        !is_last && (!is_blank || account.balance < Money(0))
    }

    /// The reason why a tenant's account cannot yet be deleted, alone or with the tenant, or change its currency: money
    /// or an invoice would be lost.
    pub(crate) fn unsettled_reason(
        &self,
        common: &Common,
        commerce: &Commerce,
        tenant: TenantId,
    ) -> Option<Reason> {
        if let Some(why) = commerce.open_business(tenant) {
            return Some(reason!(AccountUnsettled, "{why}"));
        }
        let account = self.accounts.get(&tenant)?;
        if account.balance != Money(0) {
            return Some(reason!(
                AccountUnsettled,
                "has {} in its account: bring the balance to zero first",
                was = "has {} in its account: put that to zero first",
                account.balance
            ));
        }
        if self.reserved.contains_key(&tenant) {
            return Some(reason!(
                AccountUnsettled,
                "has active paid calls: wait until they end",
                was = "pays for calls that are up: wait until they have ended"
            ));
        }
        if account.contracts.has_prepaid() {
            return Some(reason!(
                AccountUnsettled,
                "has fees that are paid in advance: end them, and wait for their credit at the month's end"
            ));
        }
        let gets_invoices = common.tenant(tenant)?.account.as_ref()?.invoices.is_some();
        let is_used =
            account.month.spent != Money(0) || account.free_s > 0 || !account.subscriptions.is_empty();
        let is_recent = |at: Option<ClusterTime>| at.is_some_and(|at| at >= account.month_start);
        let has_ordered = commerce.orders_of(tenant).any(|one| {
            one.state == OrderState::Completed && is_recent(one.finished) && !one.setup().is_zero()
        });
        let is_used = is_used || has_ordered || self.meters_of(tenant).next().is_some();
        let why = reason!(
            AccountUnsettled,
            "has calls or plans that are not invoiced yet: end its plans and wait for the month's end, or remove \
             `invoices`",
            was = "has calls or plans that are on no invoice yet: end its plans and wait for the month's end, or take \
                   `invoices` away"
        );
        // Only the archive knows whether entries without a booking await their invoice.
        let has_legacy = !legacy::predates_books(common) && account.entries > 1 && !self.knows_debt(tenant);
        let is_used = is_used || has_legacy || !account.closed_months.is_empty();
        ((gets_invoices && is_used) || account.awaits_invoice_of(|_| true)).then_some(why)
    }

    /// Closes a month, which then awaits its invoice. The next month starts with the active plans at their current
    /// prices.
    pub(crate) fn close_month(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        tenant: TenantId,
        from: ClusterTime,
        until: ClusterTime,
    ) {
        let had = self.accounts.get(&tenant).map(|account| account.subscriptions.clone()).unwrap_or_default();
        let continuing = had.iter().filter(|one| one.until.is_none());
        let continuing: Vec<PlanSubscription> = continuing
            .map(|one| PlanSubscription {
                since: until,
                monthly: self.plan_fee(common, tenant, &one.plan),
                ..one.clone()
            })
            .collect();
        let fees = self.close_meters(common, commerce, tenant, until);
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        (account.subscriptions, account.free_s, account.plan_start) = (continuing, 0, None);
        account.renew_bundles();
        // A plan that starts with the next month gets no line in this one.
        let had =
            had.into_iter().filter(|one| one.since < until || legacy::lists_future_plans(common)).collect();
        let (mut month, next) = (ClosedMonth::new((from, until), had, fees), account.month_start);
        self.apply_terms(common, tenant, &mut month, Some(next));
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        if account.has_books() {
            account.close_period(month, until);
        } else if account.closed_months.len() < CLOSED_MAX {
            account.closed_months.push(month);
        }
    }

    fn plan_fee(&self, common: &Common, tenant: TenantId, name: &str) -> Money {
        let plan = common.find::<Plan>(TenantId::PROVIDER, name);
        plan.map_or(Money(0), |plan| common.plan_price_in(tenant, plan, self.month_of(common, tenant)).0)
    }

    pub(super) fn take_closed_month(
        &mut self,
        tenant: TenantId,
        until: ClusterTime,
    ) -> Result<ClosedMonth, Refusal> {
        let none = || Refusal::NoSuch(format!("month of tenant {tenant} that waits for its invoice"));
        let account = self.accounts.get_mut(&tenant).ok_or_else(none)?;
        // Periods are billed in order, and several can be parts of one month.
        let at = account.closed_months.iter().position(|month| month.until == until);
        let at = at.filter(|at| *at == 0 || !account.has_books()).ok_or_else(none)?;
        Ok(account.closed_months.remove(at))
    }
}

impl Common {
    /// The tenant's plan that includes free minutes, if any.
    pub(crate) fn free_plan(&self, tenant: TenantId) -> Option<&Plan> {
        let terms = self.tenant(tenant)?.account.as_deref()?;
        let mut plans = terms.plans.iter().filter_map(|name| self.find::<Plan>(TenantId::PROVIDER, name));
        plans.find(|plan| plan.free_minutes > 0)
    }
}

pub(super) fn mail_invoice(state: &mut State, tenant: TenantId, number: &str) {
    let to = state.billing.recipient(&state.common, tenant).map(|invoices| invoices.email.clone());
    let allowed =
        |to: String| crate::commerce::recipients::or_admin(state, tenant, Some(&to)).map(str::to_owned);
    if let Some(to) = to.filter(|to| !to.is_empty()).and_then(allowed) {
        crate::outbox::queue_mail(state, tenant, Mail { message: Mail::of_invoice(number), to });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::billing::{Destination, EntryKind, NewEntry, PeriodBounds};
    use crate::calls::Attempt;
    use crate::calls::CallChange;
    use crate::command::{Command, Proposal};
    use crate::config::{ConfigChange, Invoice, InvoiceSettings, Issuer};
    use crate::fixture::*;

    const ACME: TenantId = TenantId(1);
    const DAY: u64 = 24 * 3_600_000;

    fn plan(name: &str, monthly: &str, free_minutes: u32) -> ConfigChange {
        let (name, currency, monthly) = (name.into(), "GBP".into(), monthly.parse().unwrap());
        let free_classes = vec![crate::NumberClass::International];
        ConfigChange::put("", Plan { name, currency, monthly, free_minutes, free_classes, ..Plan::default() })
    }

    fn with_plans(state: &mut State, stamp: u64, plans: &[&str]) {
        let mut config = state.tenant(ACME).unwrap().clone();
        let terms = config.account.as_mut().unwrap();
        terms.plans = plans.iter().map(|plan| (*plan).to_owned()).collect();
        let (issuer, email) = ("us".into(), "books@acme.example".into());
        terms.invoices = Some(InvoiceSettings { issuer, email, ..InvoiceSettings::default() });
        let seq = state.position + 500;
        let changed = run_at(state, stamp, propose(1, seq, configure(vec![ConfigChange::tenant(config)])));
        changed.outcomes[0].clone().unwrap();
    }

    fn open(state: &mut State, begins: u64, ends: u64) {
        let periods = vec![PeriodBounds {
            tenant: ACME,
            day_ends: ClusterTime(state.time.0.max(begins) + DAY),
            month_ends: ClusterTime(ends),
            month_begins: ClusterTime(begins),
            days: None,
        }];
        let seq = state.position + 500;
        let opened = run_at(state, begins, propose(1, seq, Command::OpenPeriods { periods }));
        opened.outcomes[0].clone().unwrap();
    }

    /// An account on the plan `basic`, at the start of a month of ten days. The plan `fax` exists too.
    fn state() -> State {
        let mut state = with_account("100.00");
        let issuer = Issuer { name: "us".into(), address: vec!["We".into()], ..Issuer::default() };
        let changes = vec![plan("basic", "10.00", 1), plan("fax", "3.00", 0), ConfigChange::put("", issuer)];
        run(&mut state, propose(1, 61, configure(changes))).outcomes[0].clone().unwrap();
        with_plans(&mut state, 0, &["basic"]);
        open(&mut state, 1_000, 1_000 + 10 * DAY);
        state
    }

    fn invoice(seq: u64, until: u64, usage: i64) -> Proposal {
        let (until, document) = (ClusterTime(until), Some(FileHash([7; 32])));
        propose(1, seq, Command::Invoice { tenant: ACME, until, document, usage: Money(usage) })
    }

    #[test]
    fn each_plan_is_billed_once_pro_rata_and_invoice_numbers_have_no_gaps() {
        let mut state = state();
        let day = |day: u64| 1_000 + day * DAY;
        with_plans(&mut state, day(5), &["basic", "fax"]);
        with_plans(&mut state, day(8), &["fax"]);
        assert!(run(&mut state, invoice(900, day(10), 0)).outcomes[0].is_err(), "the month is still open");
        open(&mut state, day(10), day(20));
        let applied = run(&mut state, invoice(901, day(10), 500_000));
        // 8 of 10 days at 10.00, and 5 of 10 days at 3.00.
        assert_eq!(ledger(&applied)[0].entry.amount.to_string(), "-9.50");
        assert!(
            run(&mut state, invoice(902, day(10), 0)).outcomes[0].is_err(),
            "a month is invoiced only once"
        );
        open(&mut state, day(20), day(30));
        run(&mut state, invoice(903, day(20), 0));
        let written: Vec<(String, String)> = (state.all_of::<Invoice>(TenantId::PROVIDER))
            .map(|invoice| (invoice.number.clone(), invoice.total.to_string()))
            .collect();
        let expected = [("00000001", "10.00"), ("00000002", "3.00")];
        assert_eq!(written, expected.map(|(number, total)| (number.to_owned(), total.to_owned())));
        assert_eq!(state.billing.accounts[&ACME].balance.to_string(), "87.50");
        assert_eq!(state.outbox.mails().count(), 2);
    }

    fn refusal(state: &mut State, change: ConfigChange) -> Option<String> {
        let seq = state.position + 500;
        let outcome = run(state, propose(1, seq, configure(vec![change]))).outcomes.remove(0);
        outcome.err().map(|refusal| refusal.to_string())
    }

    #[test]
    fn a_plan_keeps_the_currency_of_its_tenants() {
        let mut state = state();
        let in_yen = |name: &str| {
            ConfigChange::put("", Plan { name: name.into(), currency: "JPY".into(), ..Plan::default() })
        };
        assert!(refusal(&mut state, in_yen("basic")).unwrap().contains("tenant acme, who pays by it"));
        assert_eq!(refusal(&mut state, in_yen("fax")), None, "no tenant has this plan");
    }

    #[test]
    fn the_currency_stays_while_a_plan_waits_for_its_invoice() {
        let mut state = state();
        state.billing.accounts.get_mut(&ACME).unwrap().balance = Money(0);
        let deck =
            crate::config::RateDeck { name: "yen".into(), currency: "JPY".into(), ..Default::default() };
        assert_eq!(refusal(&mut state, ConfigChange::put("", deck)), None);
        let mut config = state.tenant(ACME).unwrap().clone();
        config.currency = "JPY".into();
        let terms = config.account.as_mut().unwrap();
        (terms.rate_deck, terms.plans) = ("yen".into(), Vec::new());
        let message = refusal(&mut state, ConfigChange::tenant(config)).unwrap();
        assert!(message.contains("currency") && message.contains("on no invoice yet"), "{message}");
    }

    #[test]
    fn a_tenant_or_account_cannot_be_deleted_before_it_is_settled_and_invoiced() {
        let mut state = state();
        let without = crate::config::Tenant { account: None, ..state.tenant(ACME).unwrap().clone() };
        let removals =
            [ConfigChange::tenant(without), ConfigChange::remove::<crate::config::Tenant>("", "acme")];
        for (balance, message) in [(1, "put that to zero first"), (0, "on no invoice yet")] {
            state.billing.accounts.get_mut(&ACME).unwrap().balance = Money(balance);
            for change in removals.clone() {
                assert!(refusal(&mut state, change).unwrap().contains(message), "{message}");
            }
        }
        with_plans(&mut state, 1_000, &[]);
        open(&mut state, 1_000 + 10 * DAY, 1_000 + 20 * DAY);
        run(&mut state, invoice(900, 1_000 + 10 * DAY, 0));
        assert_eq!(state.billing.unsettled_reason(&state.common, &state.commerce, ACME), None);
    }

    #[test]
    fn free_minutes_are_used_first_and_a_call_without_credit_ends_with_them() {
        let mut state = state();
        let adjust = NewEntry {
            kind: EntryKind::Adjustment,
            amount: "-100".parse().unwrap(),
            cdr: String::new(),
            reason: "none".into(),
        };
        run(&mut state, propose(1, 70, Command::PostEntry { tenant: ACME, entry: adjust }));
        assert_eq!(
            (
                state.billing.available_credit(&state.common, &state.commerce, ACME),
                state.billing.free_seconds_left(&state.common, ACME, Destination::default())
            ),
            (Money(0), 60)
        );
        let talk = |state: &mut State, id: u64, paid_s, seconds: Option<u64>| {
            let now = state.time;
            let attempt = Attempt { start: now, ..paid_attempt(state, "+4930", paid_s) };
            let created = run(state, propose(1, 800 + id, create_paid(id, attempt.clone())));
            created.outcomes[0].clone()?;
            let change = CallChange {
                attempts: vec![Attempt { answer: seconds.map(|_| now), ..attempt }],
                ..CallChange::default()
            };
            let end = now.0 + seconds.unwrap_or(9) * 1_000;
            Ok::<_, Refusal>(
                cdrs(&run_at(state, end, propose(1, 850 + id, end_call(id.into(), change))))[0].cost,
            )
        };
        assert_eq!(talk(&mut state, 10, 61, Some(1)), Err(Refusal::NoCredit));
        assert_eq!(talk(&mut state, 11, 60, None), Ok(None), "an unanswered call has no cost");
        assert_eq!(talk(&mut state, 12, 60, Some(45)), Ok(Some(Money(0))));
        assert_eq!(state.billing.free_seconds_left(&state.common, ACME, Destination::default()), 15);
        assert_eq!(talk(&mut state, 13, 16, Some(1)), Err(Refusal::NoCredit));
        assert_eq!(talk(&mut state, 14, 15, Some(15)), Ok(Some(Money(0))));
        assert_eq!(state.billing.accounts[&ACME].balance, Money(0));
    }
}
