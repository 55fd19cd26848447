//! Prepaid credit control: reserves credit for active calls within the balance, spend limits and spend caps, and
//! settles their cost when they end.

use std::collections::BTreeMap;

use tandem_callflow::reason;

use super::ledger::Facts;
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::billing::origin::Jurisdiction;
use crate::billing::{
    Account, Billing, CallUsage, Charge, ChargeKind, EntryKind, Exposure, NewEntry, Period, ResellerCharge,
    Spend, WHOLE_TENANT, legacy,
};
use crate::bounds::invalid;
use crate::calls::{Attempt, Call, Cdr, Initiator};
use crate::commerce::{Commerce, Standing};
use crate::config::{AccountSettings, Common, SpendCap, SpendLimits};
use crate::ids::*;
use crate::numbers::class::NumberClass;
use crate::outcome::Refusal;

/// The suffix that marks a refusal as caused by the provider's spend cap.
pub(crate) const SPEND_CAP_SUFFIX: &str = "of all tenants";
/// The reservation interval: a call is paid this far ahead if the funds allow it.
pub const RESERVATION_S: u32 = 60;

impl Billing {
    /// The amount that one number of a tenant can still spend, under all limits.
    pub fn spendable(&self, common: &Common, commerce: &Commerce, tenant: TenantId, caller: &str) -> Money {
        let terms = common.tenant(tenant).and_then(|config| config.account.as_deref());
        let Some(terms) = terms else { return Money(i64::MAX) };
        let all = self
            .tenant_budgets(common, commerce, tenant, terms)
            .into_iter()
            .chain([self.caller_budget(common, tenant, terms, caller)]);
        all.map(|(left, _)| left).min().unwrap_or_default().max(Money(0))
    }

    /// The refusal that `apply` would give now for a call with this charge, if any.
    pub fn credit_refusal(
        &self,
        common: &Common,
        commerce: &Commerce,
        tenant: TenantId,
        caller: &str,
        charge: &Charge,
        now: ClusterTime,
    ) -> Option<Refusal> {
        let cost = |charge: &Charge, paid_s| charge.price(now, paid_s).unwrap_or(Money(i64::MAX));
        let own = common.tenant(tenant)?.account.as_deref()?;
        let (caller, all) = (
            self.caller_budget(common, tenant, own, caller),
            self.tenant_budgets(common, commerce, tenant, own),
        );
        let own = std::iter::once(caller).chain(all).map(|purse| (cost(charge, charge.paid_s), purse));
        let above = charge.reseller_charges().flat_map(|level| {
            let terms =
                common.tenant(level.reseller).and_then(|config| config.account.clone()).unwrap_or_default();
            self.tenant_budgets(common, commerce, level.reseller, &terms)
                .map(|purse| (cost(&level.charge, charge.paid_s), purse))
        });
        own.chain(above).find_map(|(cost, purse)| check_budget(cost, purse).err())
    }

    /// Checks that a tenant, and its number `caller`, can pay `cost` at once under all limits.
    pub(crate) fn check_spending(
        &self,
        common: &Common,
        commerce: &Commerce,
        tenant: TenantId,
        terms: &AccountSettings,
        caller: &str,
        cost: Money,
    ) -> Result<(), Refusal> {
        let mut all = self
            .tenant_budgets(common, commerce, tenant, terms)
            .into_iter()
            .chain([self.caller_budget(common, tenant, terms, caller)]);
        all.try_for_each(|purse| check_budget(cost, purse))
    }

    /// Counts a cost, or a refund, towards the spend limits. The refund of an earlier day's cost leaves today's as is.
    pub(crate) fn count_spending(
        &mut self,
        common: &Common,
        tenant: TenantId,
        caller: &str,
        cost: Money,
        incurred: ClusterTime,
    ) {
        self.start_books(common, tenant);
        let now = common.time;
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        account.month.spent = account.month.spent.plus(cost);
        if cost < Money(0) && account.day.ends.since_ms(incurred) > crate::bounds::DAY_MS {
            return;
        }
        account.day.spent = account.day.spent.plus(cost);
        if caller != WHOLE_TENANT {
            let counters = account.caller_mut(caller, Initiator::Payer, now);
            counters.spent = counters.spent.plus(cost);
        }
        self.add_provider_spend(common, tenant, cost);
    }

    /// A tenant's available credit: its balance plus its credit limit, less reservations for calls and orders, and
    /// less the tax that invoices will add to them and to its charges.
    pub fn available_credit(&self, common: &Common, commerce: &Commerce, tenant: TenantId) -> Money {
        let credit = common.tenant(tenant).and_then(|config| config.account.as_ref());
        let credit = credit.map_or(0, |account| account.credit_limit.0);
        let funds = self
            .accounts
            .get(&tenant)
            .map(|one| one.balance.minus(one.books.added_tax.max(Money(0))).minus(one.elsewhere));
        let reserved = self.with_added_tax(tenant, ChargeKind::Calls, self.reserved_for_calls(tenant));
        let ordered =
            commerce.holds().get(&tenant).map(|held| self.with_added_tax(tenant, ChargeKind::OneTime, *held));
        funds.unwrap_or_default().plus(Money(credit)).minus(reserved).minus(ordered.unwrap_or_default())
    }

    /// The credit that active calls have reserved, and that nodes hold for calls without a quorum.
    fn reserved_for_calls(&self, tenant: TenantId) -> Money {
        self.reserved_by(tenant).credit.plus(self.held_by_nodes(tenant))
    }

    /// The least amount that any of the tenant's own spend limits leaves.
    pub(crate) fn left_under_limits(&self, common: &Common, commerce: &Commerce, tenant: TenantId) -> Money {
        let Some(terms) = common.tenant(tenant).and_then(|config| config.account.as_deref()) else {
            return Money(0);
        };
        let [_, (daily, _), (monthly, _), ..] = self.tenant_budgets(common, commerce, tenant, terms);
        daily.min(monthly)
    }

    /// The amount left under each tenant-wide limit, with the refusal for exceeding it.
    fn tenant_budgets(
        &self,
        common: &Common,
        commerce: &Commerce,
        tenant: TenantId,
        terms: &AccountSettings,
    ) -> [(Money, Refusal); 5] {
        // A node's allowance was reserved under all of these limits.
        if let Some(lone) = common.lone() {
            let left = lone.budget(tenant).minus(self.reserved_by(tenant).credit);
            return std::array::from_fn(|_| (left, Refusal::NoCredit));
        }
        // In a tenant's old cluster, its part of the credit is within the limits already.
        let is_shared = !common.is_moving(tenant) && !crate::moves::legacy::divides_only_credit(common);
        let elsewhere = self.accounts.get(&tenant).filter(|_| is_shared).map(|account| account.elsewhere);
        let reserved = self.reserved_for_calls(tenant).plus(elsewhere.unwrap_or_default());
        let spent = |of: fn(&Account) -> Period| self.accounts.get(&tenant).map(|account| of(account).spent);
        let (day, month) = (spent(|account| account.day), spent(|account| account.month));
        let SpendLimits { daily, monthly, .. } = terms.spend_limits;
        let daily =
            daily.into_iter().chain(commerce.customer(tenant).probation.map(|one| one.daily_spend)).min();
        let [today, this_month] = self.spend_cap_budgets(common, tenant);
        let credit = self.available_credit(common, commerce, tenant);
        [
            (self.treatment_of(tenant).map_or(credit, |own| own.usage_within(credit)), Refusal::NoCredit),
            (left(daily, day, reserved), Refusal::SpendLimit("daily".to_owned())),
            (left(monthly, month, reserved), Refusal::SpendLimit("monthly".to_owned())),
            (today, Refusal::SpendLimit(format!("daily, {SPEND_CAP_SUFFIX}"))),
            (this_month, Refusal::SpendLimit(format!("monthly, {SPEND_CAP_SUFFIX}"))),
        ]
    }

    /// The amounts left under the provider's spend cap, today and this month. The cap applies only to tenants without a
    /// reseller.
    fn spend_cap_budgets(&self, common: &Common, tenant: TenantId) -> [Money; 2] {
        let everything = [Money(i64::MAX); 2];
        let Some(config) = common.tenant(tenant).filter(|config| config.reseller.is_empty()) else {
            return everything;
        };
        let Some(cap) = common.find::<SpendCap>(TenantId::PROVIDER, &config.currency) else {
            return everything;
        };
        let pays = |id: &TenantId| {
            let other = common.tenant(*id);
            other.is_some_and(|other| other.reseller.is_empty() && other.currency == config.currency)
        };
        let used = self.reserved.iter().filter(|(_, usage)| usage.credit != Money(0));
        let reserved = used.filter(|(id, _)| pays(id)).map(|(_, usage)| usage.credit.0);
        let reserved =
            Money(reserved.fold(0, i64::saturating_add)).plus(self.held_under_cap(&config.currency));
        let spent = self.provider_spend.get(&config.currency).copied().unwrap_or_default().at(common.time);
        [left(cap.daily, Some(spent.today), reserved), left(cap.monthly, Some(spent.this_month), reserved)]
    }

    /// The amount left under the provider's spend cap; `None` if no cap applies to the tenant.
    pub fn spend_cap_left(&self, common: &Common, tenant: TenantId) -> Option<Money> {
        self.spend_cap_budgets(common, tenant).into_iter().min().filter(|left| *left < Money(i64::MAX))
    }

    /// Counts a call's cost towards the provider's spend cap, unless the tenant pays a reseller.
    fn add_provider_spend(&mut self, common: &Common, tenant: TenantId, cost: Money) {
        let Some(config) = common.tenant(tenant).filter(|config| config.reseller.is_empty()) else { return };
        let currency = config.currency.clone();
        let spent = self.provider_spend.get(&currency).copied().unwrap_or_default().at(common.time);
        let more = |sum: Money| Money(sum.0.saturating_add(cost.0));
        let spent = Spend { today: more(spent.today), this_month: more(spent.this_month), ..spent };
        self.provider_spend.insert(currency, spent);
    }

    /// The amount left under one number's daily limit, with the refusal for exceeding it.
    fn caller_budget(
        &self,
        common: &Common,
        tenant: TenantId,
        terms: &AccountSettings,
        caller: &str,
    ) -> (Money, Refusal) {
        let Some(limit) = terms.spend_limits.extension_daily.filter(|_| caller != WHOLE_TENANT) else {
            return (Money(i64::MAX), Refusal::NoCredit);
        };
        let left = [Initiator::Payer, Initiator::Other].into_iter().fold(limit, |limit, initiator| {
            let spent = self
                .accounts
                .get(&tenant)
                .map(|account| account.caller(caller, initiator, common.time).spent);
            left(Some(limit), spent, self.exposure(tenant, caller, initiator).reserved)
        });
        (left, Refusal::SpendLimit(format!("daily (extension {caller})")))
    }

    pub(crate) fn exposure(&self, tenant: TenantId, payer: &str, initiator: Initiator) -> Exposure {
        self.reservations.get(&(tenant, payer.to_owned(), initiator)).copied().unwrap_or_default()
    }

    /// Checks that the tenant may make the call's new attempts, and can pay for the additional reservation. Also
    /// allocates free minutes. A tenant without an account is not charged.
    pub(crate) fn check_credit(
        &self,
        common: &Common,
        commerce: &Commerce,
        former: &Call,
        call: &mut Call,
    ) -> Result<(), Refusal> {
        let terms = common.tenant(call.tenant).and_then(|config| config.account.as_deref());
        let (tenant, direction) = (call.tenant, call.direction);
        let is_new = |attempt: &Attempt| !former.attempts.contains_key(&attempt.number);
        for attempt in call.attempts.values_mut().filter(|attempt| is_new(attempt)) {
            let is_refused = attempt.end.is_some() && attempt.answer.is_none();
            let is_relayed =
                || common.fallback_trunk(tenant).is_some_and(|trunk| trunk.name == attempt.trunk);
            let is_free = is_refused || !attempt.is_outbound(direction) || is_relayed();
            match (terms, &attempt.charge) {
                (None, _) => attempt.charge = None,
                (Some(_), Some(charge))
                    if !charge.is_inbound() && commerce.standing(common, tenant) != Standing::Active =>
                {
                    return Err(Refusal::Suspended);
                }
                (Some(terms), Some(charge))
                    if !charge.is_tenant_wide()
                        && (!terms.allow.contains(&charge.class)
                            || commerce.probation_bars(common, tenant, charge.class, &attempt.to.number)) =>
                {
                    return Err(Refusal::ClassNotAllowed(attempt.to.number.clone()));
                }
                (Some(_), Some(charge))
                    if charge.reseller_charges().next().map(|level| level.reseller)
                        != common.reseller(tenant) =>
                {
                    return Err(invalid(
                        "change.attempts",
                        reason!(Mismatch, "are not charged to the tenant's reseller"),
                    ));
                }
                (Some(_), None) if !is_free && !common.is_emergency(tenant, &attempt.to.number) => {
                    let why = reason!(
                        NotAllowed,
                        "go to {} without a price, and the tenant pays",
                        attempt.to.number
                    );
                    return Err(invalid("change.attempts", why));
                }
                (Some(_), _) => {}
            }
        }
        // A tenant whose account was removed must still pay for the attempts that it began.
        let none = AccountSettings::default();
        let terms = terms.unwrap_or(&none);
        self.allocate_free_minutes(common, former, call);
        self.check_forwarded_fraud_limits(common, former, call)?;
        let more = exposure_change_by_payer(Some(former), call);
        for (payer, more) in more.iter().filter(|(_, more)| more.reserved > Money(0) || more.calls > 0) {
            if self.fraud_block(tenant, payer).is_some() {
                return Err(Refusal::ExtensionBlocked((*payer).to_owned()));
            }
            check_budget(more.reserved, self.caller_budget(common, tenant, terms, payer))?;
        }
        let more = more.values().fold(Money(0), |sum, more| Money(sum.0.saturating_add(more.reserved.0)));
        if more > Money(0) {
            self.tenant_budgets(common, commerce, tenant, terms)
                .into_iter()
                .try_for_each(|purse| check_budget(more, purse))?;
        }
        self.check_reseller_credit(common, commerce, former, call)
    }

    fn check_reseller_credit(
        &self,
        common: &Common,
        commerce: &Commerce,
        former: &Call,
        call: &Call,
    ) -> Result<(), Refusal> {
        let mut more: BTreeMap<TenantId, i64> = BTreeMap::new();
        let mut add = |by: TenantId, amount: i64| {
            let sum = more.entry(by).or_default();
            *sum = sum.saturating_add(amount);
        };
        call.reseller_reservations().for_each(|(by, amount)| add(by, amount.0));
        former.reseller_reservations().for_each(|(by, amount)| add(by, amount.0.saturating_neg()));
        for (by, more) in more.into_iter().filter(|(_, more)| *more > 0) {
            let terms = common.tenant(by).and_then(|config| config.account.clone()).unwrap_or_default();
            self.tenant_budgets(common, commerce, by, &terms)
                .into_iter()
                .try_for_each(|purse| check_budget(Money(more), purse))?;
        }
        Ok(())
    }

    /// Debits an attempt's cost. Clears the CDR's cost if the tenant has no account.
    pub(crate) fn settle(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        cdr: &mut Cdr,
        initiator: Initiator,
    ) {
        // The cluster in which the tenant ends up books the CDR.
        if common.is_moving(cdr.tenant) {
            return;
        }
        self.settle_resale(common, step, cdr);
        self.start_books(common, cdr.tenant);
        let Some((cost, account)) = cdr.cost.zip(self.accounts.get_mut(&cdr.tenant)) else {
            cdr.cost = None;
            return;
        };
        let free_s = cdr.charge.as_ref().map_or(0, |charge| charge.free_s.min(cdr.billed_s));
        let unbundled = cdr.charge.as_ref().map_or(0, |charge| account.use_bundles(&charge.bundles, free_s));
        account.free_s = account.free_s.saturating_add(unbundled);
        let of_call =
            |charge: &Charge| account.facts_of_call(common, charge.jurisdiction, charge.class, cdr.billed_s);
        let facts = cdr.charge.as_ref().map(of_call).unwrap_or_default();
        if cost == Money(0) {
            // The invoice counts the calls that free minutes have covered.
            if free_s > 0 && !legacy::omits_free_calls(common) {
                self.post(common, step, cdr.tenant, call_entry(cost, &cdr.id), facts);
            }
            return;
        }
        let add = |sum: &mut Money| *sum = Money(sum.0.saturating_add(cost.0));
        add(&mut account.day.spent);
        add(&mut account.month.spent);
        if !cdr.charge.as_ref().is_some_and(Charge::is_tenant_wide) {
            let payer = account.caller_mut(&cdr.from.number, initiator, step.now);
            add(&mut payer.spent);
            add(&mut payer.hour.spent);
        }
        self.add_provider_spend(common, cdr.tenant, cost);
        self.post(common, step, cdr.tenant, call_entry(cost, &cdr.id), facts);
    }

    /// Debits each reseller at its own rate.
    fn settle_resale(&mut self, common: &Common, step: &mut ApplyStep<'_>, cdr: &mut Cdr) {
        let Some((charge, answer)) = cdr.charge.as_mut().zip(cdr.answer) else { return };
        let (seconds, jurisdiction) = (cdr.billed_s.min(charge.paid_s), charge.jurisdiction);
        let mut level = charge.reseller_charge.as_deref_mut();
        while let Some(ResellerCharge { reseller, charge, cost }) = level {
            self.start_books(common, *reseller);
            let price = charge.price(answer, seconds).filter(|_| self.takes_entries(common, *reseller));
            let paid = price.zip(self.accounts.get_mut(reseller));
            *cost = paid.map(|(paid, account)| {
                account.day.spent = Money(account.day.spent.0.saturating_add(paid.0));
                account.month.spent = Money(account.month.spent.0.saturating_add(paid.0));
                paid
            });
            if let Some(paid) = cost.filter(|paid| *paid > Money(0)) {
                self.add_provider_spend(common, *reseller, paid);
                let account = self.accounts.get(reseller);
                let facts =
                    account.map(|one| one.facts_of_call(common, jurisdiction, charge.class, cdr.billed_s));
                let facts = Facts { customer: common.tenant_name(cdr.tenant), ..facts.unwrap_or_default() };
                self.post(common, step, *reseller, call_entry(paid, &cdr.id), facts);
            }
            level = charge.reseller_charge.as_deref_mut();
        }
    }
}

impl Common {
    /// The tenant's reseller, if it has one.
    pub fn reseller(&self, tenant: TenantId) -> Option<TenantId> {
        self.index().by_name.get(&self.tenant(tenant)?.reseller).copied()
    }
}

impl Account {
    fn facts_of_call(
        &self,
        common: &Common,
        jurisdiction: Option<Jurisdiction>,
        class: NumberClass,
        billed_s: u32,
    ) -> Facts {
        let treatment = self.books.treatment.as_ref().filter(|_| !legacy::predates_kinds_of_calls(common));
        let product = treatment.map(|one| one.kind_of_call(jurisdiction, class));
        Facts { product, call: Some(CallUsage { class, billed_s }), ..Facts::default() }
    }
}

fn call_entry(cost: Money, cdr: &str) -> NewEntry {
    let amount = Money(cost.0.saturating_neg());
    NewEntry { kind: EntryKind::Call, amount, cdr: cdr.to_owned(), reason: String::new() }
}

/// The amount left under a limit; the maximum amount if there is no limit.
fn left(limit: Option<Money>, spent: Option<Money>, reserved: Money) -> Money {
    let spent = spent.unwrap_or_default().0.saturating_add(reserved.0);
    limit.map_or(Money(i64::MAX), |limit| Money(limit.0.saturating_sub(spent)))
}

fn check_budget(more: Money, (left, refusal): (Money, Refusal)) -> Result<(), Refusal> {
    if more > left.max(Money(0)) { Err(refusal) } else { Ok(()) }
}

/// The change in a call's reservations, positive or negative, by paying number.
pub(crate) fn exposure_change_by_payer<'a>(
    former: Option<&'a Call>,
    call: &'a Call,
) -> BTreeMap<&'a str, Exposure> {
    let mut more: BTreeMap<&str, Exposure> = BTreeMap::new();
    for (call, sign) in [(Some(call), 1), (former, -1)] {
        for (payer, one) in call.into_iter().flat_map(Call::reservations) {
            let sum = more.entry(payer).or_default();
            *sum = sum.with(one, sign);
        }
    }
    more
}

#[cfg(test)]
mod tests;
