//! A tenant's free minutes in the running month. A plan that the tenant orders gives them as it is billed: pro rata.

use tandem_encoding::Record;

use crate::billing::money::Money;
use crate::billing::{Account, Billing, legacy};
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
    /// This month's free seconds, used or not. An account beyond its credit limit has none, and so has any at a
    /// node without a quorum.
    pub fn free_seconds(&self, common: &Common, tenant: TenantId) -> u32 {
        if common.lone().is_some() {
            return 0;
        }
        let seconds = whole_month_s(common, tenant);
        let account = self.accounts.get(&tenant).filter(|_| !legacy::grants_unpaid_minutes(common));
        let Some(account) = account else { return seconds };
        let is_unpaid = self.awaited_credit(tenant).is_some() || self.overdraft(common, tenant) > Money(0);
        if is_unpaid { 0 } else { account.free_seconds(seconds) }
    }

    /// Those that no call has used or reserved.
    pub(super) fn unused_free_seconds(&self, common: &Common, tenant: TenantId) -> u32 {
        let used = self.accounts.get(&tenant).map_or(0, |account| account.free_s);
        self.free_seconds(common, tenant).saturating_sub(used.saturating_add(self.reserved_by(tenant).free_s))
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
