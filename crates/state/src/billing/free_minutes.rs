//! A tenant's free minutes in the running month, and their allocation to calls. A plan that the tenant orders gives
//! them as it is billed: pro rata.

use std::collections::BTreeMap;

use tandem_encoding::Record;

use crate::billing::money::Money;
use crate::billing::{Account, Billing, Charge, Destination, MinuteBundle, legacy};
use crate::calls::{Call, Cdr};
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};

/// The last change of plan that the tenant itself has made in the running month.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct PlanStart {
    #[n(1)]
    at: ClusterTime,
    /// The free seconds of the month's earlier plans.
    #[n(2)]
    earned_s: u32,
    /// The plan came with a sign-up, and has no free minutes until the account has this much credit.
    #[n(3)]
    awaited: Money,
}

impl Account {
    /// The part of a whole month's seconds that falls after `at`.
    fn rest_of_month(&self, seconds: u32, at: ClusterTime) -> u32 {
        let whole = u128::from(self.month.ends.since_ms(self.month_start));
        let rest = u128::from(self.month.ends.since_ms(at.max(self.month_start)));
        u32::try_from((u128::from(seconds) * rest).checked_div(whole).unwrap_or(0)).unwrap_or(seconds)
    }

    /// This month's free seconds, if the present plan has `seconds` for a whole month.
    fn free_seconds(&self, seconds: u32) -> u32 {
        let since_start =
            |start: PlanStart| self.rest_of_month(seconds, start.at).saturating_add(start.earned_s);
        self.plan_start.map_or(seconds, since_start)
    }
}

impl Billing {
    /// An account beyond its credit limit has no free minutes, and neither has any at a node without a quorum.
    fn withholds_minutes(&self, common: &Common, tenant: TenantId) -> bool {
        let is_unpaid = || self.awaited_credit(tenant).is_some() || self.overdraft(common, tenant) > Money(0);
        common.lone().is_some() || (!legacy::grants_unpaid_minutes(common) && is_unpaid())
    }

    /// This month's seconds of the plan's `free_minutes`, used or not.
    pub fn free_seconds(&self, common: &Common, tenant: TenantId) -> u32 {
        let seconds =
            if self.withholds_minutes(common, tenant) { return 0 } else { whole_month_s(common, tenant) };
        let account = self.accounts.get(&tenant).filter(|_| !legacy::grants_unpaid_minutes(common));
        account.map_or(seconds, |account| account.free_seconds(seconds))
    }

    /// The bundles that cover a number and then the plan's `free_minutes`, which have no name. Each has the seconds that
    /// no call has used or reserved.
    fn unused<'a>(&self, common: &'a Common, tenant: TenantId, to: Destination<'_>) -> Vec<(&'a str, u32)> {
        let mut all = self.unused_bundles(common, tenant, to);
        all.retain(|_| !self.withholds_minutes(common, tenant));
        if common.free_plan(tenant).is_some_and(|plan| plan.free_classes.contains(&to.class)) {
            let bundles = self
                .reserved_bundles
                .range((tenant, String::new())..)
                .take_while(|((of, _), _)| *of == tenant);
            let reserved =
                bundles.fold(self.reserved_by(tenant).free_s, |rest, (_, part)| rest.saturating_sub(*part));
            let used = self.accounts.get(&tenant).map_or(0, |account| account.free_s);
            all.push(("", self.free_seconds(common, tenant).saturating_sub(used.saturating_add(reserved))));
        }
        all
    }

    /// The free seconds left this month for calls to a number.
    pub fn free_seconds_left(&self, common: &Common, tenant: TenantId, to: Destination<'_>) -> u32 {
        self.unused(common, tenant, to).into_iter().fold(0, |sum, (_, left)| sum.saturating_add(left))
    }

    /// Makes up to `seconds` of a charge free. `taken` has what the same command has given to other attempts.
    fn give_free_seconds<'a>(
        &self,
        common: &'a Common,
        (tenant, number): (TenantId, &str),
        (charge, seconds): (&mut Charge, u32),
        taken: &mut BTreeMap<&'a str, u32>,
    ) {
        let to = Destination { number, class: charge.class, is_mobile: charge.bundles.is_mobile };
        for (name, unused) in self.unused(common, tenant, to) {
            let taken = taken.entry(name).or_default();
            let more = seconds.saturating_sub(charge.free_s).min(unused.saturating_sub(*taken));
            (charge.free_s, *taken) = (charge.free_s + more, *taken + more);
            if more > 0 && !name.is_empty() {
                charge.bundles.add(name, more);
            }
        }
    }

    /// Allocates the remaining free minutes to open attempts, up to each one's paid duration.
    pub(super) fn allocate_free_minutes(&self, common: &Common, former: &Call, call: &mut Call) {
        if common.free_plan(call.tenant).is_none() && MinuteBundle::of(common, call.tenant).next().is_none() {
            return;
        }
        let mut taken = BTreeMap::new();
        for attempt in call.attempts.values_mut() {
            let is_open = attempt.end.is_none() || !former.attempts.contains_key(&attempt.number);
            let Some(charge) = attempt.charge.as_mut() else { continue };
            if common.is_own_trunk(&attempt.trunk) {
                charge.keep_free_time_of(None);
            } else if is_open {
                let paid_s = charge.paid_s;
                self.give_free_seconds(
                    common,
                    (call.tenant, &attempt.to.number),
                    (charge, paid_s),
                    &mut taken,
                );
            }
        }
    }

    /// Gives free minutes to a call that a node has carried alone.
    pub(super) fn use_free_minutes(&self, common: &Common, cdr: &mut Cdr) {
        let charge = cdr.charge.as_mut().filter(|_| !common.is_own_trunk(&cdr.trunk));
        let Some((charge, answer)) = charge.zip(cdr.answer) else { return };
        let seconds = cdr.billed_s.min(charge.paid_s);
        let to =
            Destination { number: &cdr.to.number, class: charge.class, is_mobile: charge.bundles.is_mobile };
        if !self.unused(common, cdr.tenant, to).is_empty() {
            charge.keep_free_time_of(None);
            self.give_free_seconds(
                common,
                (cdr.tenant, &cdr.to.number),
                (charge, seconds),
                &mut BTreeMap::new(),
            );
            cdr.cost = cdr.cost.min(charge.price(answer, seconds));
        }
    }

    /// How far the balance is beyond the credit limit.
    pub fn overdraft(&self, common: &Common, tenant: TenantId) -> Money {
        let terms = common.tenant(tenant).and_then(|config| config.account.as_deref());
        let Some((terms, account)) = terms.zip(self.accounts.get(&tenant)) else { return Money(0) };
        account.balance.plus(terms.credit_limit).negated().max(Money(0))
    }

    /// Ends the free minutes of the present plan. Call it before the plan is replaced.
    pub(crate) fn prorate_free_minutes(&mut self, common: &Common, tenant: TenantId) {
        let seconds = whole_month_s(common, tenant);
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        let earned_s =
            account.free_seconds(seconds).saturating_sub(account.rest_of_month(seconds, common.time));
        let earned_s = if account.month_start > ClusterTime(0) { earned_s } else { 0 };
        let awaited = account.plan_start.map_or(Money(0), |start| start.awaited);
        account.plan_start = Some(PlanStart { at: common.time, earned_s, awaited });
    }

    /// Starts a new customer's free minutes now, and withholds them unless `awaited` is zero.
    pub(crate) fn start_free_minutes(&mut self, tenant: TenantId, at: ClusterTime, awaited: Money) {
        if let Some(account) = self.accounts.get_mut(&tenant) {
            account.plan_start = Some(PlanStart { at, earned_s: 0, awaited });
        }
    }

    /// The credit that a new customer needs before it gets free minutes.
    pub(crate) fn awaited_credit(&self, tenant: TenantId) -> Option<Money> {
        Some(self.accounts.get(&tenant)?.plan_start?.awaited).filter(|awaited| !awaited.is_zero())
    }

    pub(crate) fn release_free_minutes(&mut self, tenant: TenantId) {
        if let Some(start) = self.accounts.get_mut(&tenant).and_then(|account| account.plan_start.as_mut()) {
            start.awaited = Money(0);
        }
    }
}

fn whole_month_s(common: &Common, tenant: TenantId) -> u32 {
    common.free_plan(tenant).map_or(0, |plan| plan.free_minutes.saturating_mul(60))
}
