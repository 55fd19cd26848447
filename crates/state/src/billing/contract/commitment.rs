//! Minimum terms, notice periods, and the charge for ending a contract before them.

use jiff::ToSpan;
use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::Month;
use super::discount::Span;
use crate::billing::money::Money;
use crate::billing::{Billing, Day, FeeKind};
use crate::commerce::PlanChange;
use crate::config::{Common, Extension, Plan, ValidationError};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::OrdMap;

const MONTHS_MAX: u32 = 120;
const NOTICE_DAYS_MAX: i64 = 366;
const TERMS_MAX: usize = 64;
const YEAR_MAX: i16 = 2099;

/// The end of one customer's minimum term for a plan, as for a contract that began elsewhere.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MinimumTerm {
    /// Plan. The name of the plan. Example: `"office"`.
    #[n(1)]
    pub plan: String,
    /// Last day. A day in the past releases the customer from the term. Example: `"2028-12-31"`.
    #[n(2)]
    #[schema(value_type = String, format = Date)]
    pub until: Day,
}

/// The cost of ending a tenant's service on a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TerminationQuote {
    pub last_day: Day,
    /// The end of the longest notice period. `None` if no plan states one, so only staff can end the service.
    pub earliest_day: Option<Day>,
    /// The first last day that costs nothing.
    pub free_day: Day,
    /// The fees of the plans and their extensions for the days after `last_day`, at the tenant's prices.
    pub charge: Money,
}

impl MinimumTerm {
    pub(crate) fn check_plan(plan: &Plan) -> Result<(), ValidationError> {
        if plan.notice_days.is_some_and(|days| days < -1) {
            let why = reason!(OutOfRange as too_small(least = -1), "must be at least -1");
            return Err(ValidationError::new("notice_days", why));
        }
        let limits = [
            ("minimum_months", plan.minimum_months.map(i64::from), MONTHS_MAX.into()),
            ("notice_days", plan.notice_days, NOTICE_DAYS_MAX),
        ];
        match limits.into_iter().find(|(_, value, most)| *value > Some(*most)) {
            Some((field, _, most)) => Err(ValidationError::new(
                field,
                reason!(OutOfRange as at_most(most), "must be at most {most}"),
            )),
            None => Ok(()),
        }
    }

    pub(crate) fn check(all: &[MinimumTerm]) -> Result<(), ValidationError> {
        let is_repeated = |one: &MinimumTerm| all.iter().filter(|other| other.plan == one.plan).count() > 1;
        let why = if all.len() > TERMS_MAX {
            reason!(OutOfRange, "has more than {TERMS_MAX} minimum terms")
        } else if all.iter().any(is_repeated) {
            reason!(Duplicate, "has two minimum terms for one plan")
        } else if all.iter().any(|one| one.until.date().year() > YEAR_MAX) {
            reason!(OutOfRange, "has a minimum term that ends after {YEAR_MAX}")
        } else {
            return Ok(());
        };
        Err(ValidationError::new("account", why))
    }

    fn agreed(common: &Common, tenant: TenantId, plan: &str) -> Option<Day> {
        let terms = common.tenant(tenant)?.account.as_deref()?.minimum_terms.as_ref()?;
        terms.iter().find(|one| one.plan == plan).map(|one| one.until)
    }
}

impl Billing {
    /// Today in the tenant's time zone.
    pub fn today(&self, common: &Common, tenant: TenantId) -> Day {
        let days = self.accounts.get(&tenant).and_then(|account| account.days);
        days.map_or(Day::in_utc(common.time), |days| days.tenant.day_from(common.time))
    }

    /// The last day of the minimum term of one of a tenant's plans, unless that has passed.
    pub fn minimum_until(&self, common: &Common, tenant: TenantId, plan: &str) -> Option<Day> {
        let begun = || self.accounts.get(&tenant)?.contracts.minimum_terms.get(plan).copied();
        MinimumTerm::agreed(common, tenant, plan)
            .or_else(begun)
            .filter(|day| *day >= self.today(common, tenant))
    }

    /// The last day of the term that has begun with each of a tenant's plans.
    pub(crate) fn minimum_terms(&self, tenant: TenantId) -> OrdMap<String, Day> {
        self.accounts.get(&tenant).map(|account| account.contracts.minimum_terms.clone()).unwrap_or_default()
    }

    pub(crate) fn set_minimum_terms(&mut self, tenant: TenantId, terms: OrdMap<String, Day>) {
        if let Some(account) = self.accounts.get_mut(&tenant) {
            account.contracts.minimum_terms = terms;
        }
    }

    /// Starts the minimum terms of the plans that have `begun`. They take over the term of a plan that has `ended` with
    /// the same change, so that no change of plan shortens a term.
    pub(in crate::billing) fn follow_minimum_terms(
        &mut self,
        common: &Common,
        tenant: TenantId,
        (begun, ended): (&[String], &[String]),
    ) {
        let Some(account) = self.accounts.get(&tenant) else { return };
        let is_kept = |name: &&String| common.plans_of(tenant).any(|plan| plan.name == **name);
        let replaced = ended.iter().filter(|name| !is_kept(name));
        let carried = replaced.filter_map(|name| self.minimum_until(common, tenant, name)).max();
        let today = self.today(common, tenant).date();
        let mut terms = account.contracts.minimum_terms.clone();
        for plan in common.plans_of(tenant).filter(|plan| begun.contains(&plan.name)) {
            let months =
                plan.minimum_months.filter(|months| *months > 0).map(|months| i64::from(months).months());
            let own = months.map(|months| Day::from(today.saturating_add(months)).plus(-1));
            // A tenant that was staged, or has moved, continues its term.
            let until = terms.get(&plan.name).copied().or(own.max(carried));
            terms.extend(until.map(|day| (plan.name.clone(), day)));
        }
        let terms = terms.into_iter().filter(|(name, _)| is_kept(&name)).collect();
        if terms != account.contracts.minimum_terms
            && let Some(account) = self.accounts.get_mut(&tenant)
        {
            account.contracts.minimum_terms = terms;
        }
    }

    /// Refuses a downgrade that would start within a minimum term.
    pub(crate) fn check_plan_order(
        &self,
        common: &Common,
        tenant: TenantId,
        name: &str,
    ) -> Result<(), Refusal> {
        let wanted = common.find::<Plan>(TenantId::PROVIDER, name).filter(|plan| plan.public);
        let is_cheaper =
            wanted.is_some_and(|plan| PlanChange::of(common, self, tenant, plan) == PlanChange::NextMonth);
        let present = common.plans_of(tenant).filter(|plan| is_cheaper && plan.public);
        match present.filter_map(|plan| self.minimum_until(common, tenant, &plan.name)).max() {
            Some(until) if until > self.month_of(common, tenant).last() => Err(Refusal::Conflict(reason!(
                NotAllowed as minimum_term(day = until.to_string()),
                "the minimum term lasts until {day}; a cheaper plan can be ordered in its last month"
            ))),
            _ => Ok(()),
        }
    }

    /// Quotes a termination. Without a `last_day`, it is the first that costs nothing.
    pub fn termination_quote(
        &self,
        common: &Common,
        tenant: TenantId,
        last_day: Option<Day>,
    ) -> TerminationQuote {
        let today = self.today(common, tenant);
        let given = self.notice(tenant).map_or(today, |notice| notice.given);
        let noticed = |plan: &Plan| plan.notice_days.map(|days| given.plus(days).max(today));
        let bound =
            |plan: &Plan| noticed(plan).max(self.minimum_until(common, tenant, &plan.name)).unwrap_or(today);
        let free_day = common.plans_of(tenant).map(bound).max().unwrap_or(today);
        let last_day = last_day.unwrap_or(free_day);
        let fees = common
            .plans_of(tenant)
            .map(|plan| fees_of(common, tenant, plan, (last_day.plus(1), bound(plan))));
        let charge = fees.sum::<Money>().rounded(self.account_currency(common, tenant));
        let earliest_day = common.plans_of(tenant).filter_map(noticed).max();
        TerminationQuote { last_day, earliest_day, free_day, charge }
    }
}

/// The fees of a plan and its present extensions for these days, less discounts.
fn fees_of(common: &Common, tenant: TenantId, plan: &Plan, (first, last): (Day, Day)) -> Money {
    let terms = common.tenant(tenant).and_then(|config| config.account.as_deref());
    let discounts = terms.and_then(|terms| terms.discounts.as_deref()).unwrap_or_default();
    let extensions = i64::try_from(common.all_of::<Extension>(tenant).count()).unwrap_or(0);
    let beyond = (extensions - i64::from(plan.included_extensions)).max(0);
    let months =
        (0..).map(|nth| Month::of(first).plus(nth)).take_while(|month| month.first.max(first) <= last);
    let of_month = |month: Month| {
        let (monthly, each) = common.plan_price_in(tenant, plan, month);
        [(FeeKind::Plan, monthly), (FeeKind::Extensions, Money(each.0.saturating_mul(beyond)))].map(
            |(kind, price)| {
                let span = Span::whole(kind, price, month).within(first, last);
                span.cost.minus(span.less(discounts).sum())
            },
        )
    };
    months.flat_map(of_month).sum()
}
