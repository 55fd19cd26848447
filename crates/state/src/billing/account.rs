//! Prepaid accounts: balances, spend counters, fraud blocks and plan subscriptions.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Serialize;
use tandem_encoding::Record;

use crate::billing::Fee;
use crate::billing::money::Money;
use crate::calls::Initiator;
use crate::ids::*;
use crate::tables::OrdMap;

/// A tenant's balance and billing counters.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Account {
    /// Includes the credit that is reserved for active calls.
    #[n(1)]
    pub balance: Money,
    /// The number of ledger entries.
    #[n(2)]
    pub entries: u64,
    /// The cost of today's calls.
    #[n(3)]
    pub day: Period,
    /// The cost of this month's calls.
    #[n(4)]
    pub month: Period,
    /// Spend counters, fraud counters and blocks for the calls that extensions place themselves, by number.
    #[n(5)]
    pub callers: OrdMap<String, CallerCounters>,
    /// The countries that the tenant has called.
    #[n(6)]
    pub countries: OrdMap<String, ()>,
    /// Seconds used of this month's free minutes.
    #[n(7)]
    pub free_s: u32,
    /// The start of this month; 0 until the first month is opened.
    #[n(8)]
    pub month_start: ClusterTime,
    /// The plans that the tenant has had during this month.
    #[n(9)]
    pub subscriptions: Vec<PlanSubscription>,
    /// Closed months that are not yet invoiced.
    #[n(10)]
    pub closed_months: Vec<ClosedMonth>,
    /// The number of re-ratings so far. It detects a repeated or concurrent one.
    #[n(11)]
    pub reratings: u64,
    /// Like `callers`, for calls that another party triggers, such as forwarded calls, by paying number. These entries
    /// are never blocked.
    #[n(12)]
    pub forwarded: OrdMap<String, CallerCounters>,
    /// The part of unpaid invoices that refunds have settled before they became lines of a later invoice.
    #[n(13, since = 4)]
    pub settled_early: Money,
    #[n(15, since = 5)]
    pub calendar: super::BillingCalendar,
    #[n(16, since = 5)]
    pub books: super::Books,
    /// Set if the tenant has ordered a plan, or signed up, in this month.
    #[n(30, since = 5)]
    pub plan_start: Option<super::PlanStart>,
    /// While the tenant moves, the credit that this cluster's calls must leave to the other cluster.
    #[n(250, since = 5)]
    pub elsewhere: Money,
    /// `None` until the leader opens a day at version 6.
    #[n(251, since = 6)]
    pub days: Option<super::LocalDays>,
    #[n(252, since = 7)]
    pub contracts: super::Contracts,
}

impl Account {
    /// A number's counters as of `now`.
    pub(crate) fn caller(&self, number: &str, initiator: Initiator, now: ClusterTime) -> CallerCounters {
        let all = if initiator == Initiator::Payer { &self.callers } else { &self.forwarded };
        all.get(number).copied().unwrap_or_default().at(now)
    }

    /// A number's counters as of `now`, for updating.
    pub(crate) fn caller_mut(
        &mut self,
        number: &str,
        initiator: Initiator,
        now: ClusterTime,
    ) -> &mut CallerCounters {
        let all = if initiator == Initiator::Payer { &mut self.callers } else { &mut self.forwarded };
        let caller = all.entry(number.to_owned()).or_default();
        *caller = caller.at(now);
        caller
    }
}

/// The active charged calls of one paying number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Exposure {
    /// The number of attempts that are ringing or connected.
    pub calls: i64,
    /// The credit reserved for them.
    pub reserved: Money,
}

impl Exposure {
    /// Adds (`sign` 1) or subtracts (-1) another exposure.
    pub(crate) fn with(self, other: Exposure, sign: i64) -> Exposure {
        let sum = |own: i64, other: i64| own.saturating_add(other.saturating_mul(sign));
        Exposure {
            calls: sum(self.calls, other.calls),
            reserved: Money(sum(self.reserved.0, other.reserved.0)),
        }
    }
}

/// The total cost of calls for all tenants that pay the provider directly in one currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Spend {
    /// The UTC day that the totals refer to, such as 20261224.
    #[n(1)]
    pub day: u32,
    /// The cost of the calls that ended on that day.
    #[n(2)]
    pub today: Money,
    /// The cost of the calls that ended in that day's month.
    #[n(3)]
    pub this_month: Money,
}

impl Spend {
    /// The totals as of `now`: those of a past day or month are reset.
    #[must_use]
    pub fn at(self, now: ClusterTime) -> Spend {
        let ms = i64::try_from(now.0).unwrap_or(i64::MAX);
        let date =
            TimeZone::UTC.to_datetime(Timestamp::from_millisecond(ms).unwrap_or(Timestamp::MAX)).date();
        let number = |part: i8| u32::try_from(part).unwrap_or(0);
        let day = u32::try_from(date.year()).unwrap_or(0) * 10_000
            + number(date.month()) * 100
            + number(date.day());
        let today = if day == self.day { self.today } else { Money(0) };
        let this_month = if day / 100 == self.day / 100 { self.this_month } else { Money(0) };
        Spend { day, today, this_month }
    }
}

/// A plan that a tenant has or had during a month.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PlanSubscription {
    /// The plan's name.
    #[n(1)]
    pub plan: String,
    /// The fee for a whole month.
    #[n(2)]
    pub monthly: Money,
    /// The start of the subscription within this month.
    #[n(3)]
    pub since: ClusterTime,
    /// The end of the subscription, if it has ended.
    #[n(4)]
    pub until: Option<ClusterTime>,
}

/// A closed billing month that awaits its invoice.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ClosedMonth {
    #[n(1)]
    pub from: ClusterTime,
    #[n(2)]
    pub until: ClusterTime,
    /// The plans that the tenant had during the month.
    #[n(3)]
    pub subscriptions: Vec<PlanSubscription>,
    /// The numbers, extensions and add-ons that the tenant pays for.
    #[n(4, since = 3)]
    pub fees: Vec<Fee>,
    /// The part of the month that is billed, and its ledger entries. `None` until the account's books are started.
    #[n(6, since = 5)]
    pub period: Option<super::BillingPeriod>,
    /// Fees in advance and discounts. A prepaid item is not in `subscriptions` or `fees`.
    #[n(7, since = 7)]
    pub settlement: Option<Box<super::Settlement>>,
}

impl ClosedMonth {
    /// A month that has no period yet.
    pub fn new(
        (from, until): (ClusterTime, ClusterTime),
        subscriptions: Vec<PlanSubscription>,
        fees: Vec<Fee>,
    ) -> ClosedMonth {
        ClosedMonth { from, until, subscriptions, fees, period: None, settlement: None }
    }

    /// A plan's pro rata fee for this month, rounded to the nearest 0.000001.
    pub fn cost_of(&self, subscription: &PlanSubscription) -> Money {
        let whole = i128::from(self.until.since_ms(self.from)).max(1);
        let until = subscription.until.unwrap_or(self.until).min(self.until);
        let part = i128::from(until.since_ms(subscription.since.max(self.from)));
        let cost = (i128::from(subscription.monthly.0) * part * 2 + whole).div_euclid(2 * whole);
        Money(i64::try_from(cost).unwrap_or(i64::MAX))
    }

    /// The sum of all monthly fees that its invoice charges.
    pub fn cost(&self) -> Money {
        let costs = self.subscriptions.iter().map(|subscription| self.cost_of(subscription).0);
        Money(costs.fold(0, i64::saturating_add))
            .plus(self.fees.iter().map(|fee| self.cost_of_fee(fee)).sum())
            .plus(self.settlement.iter().flat_map(|one| &one.lines).map(|line| line.amount).sum())
    }
}

/// A billing day or month in the tenant's time zone. It lasts until a committed command opens the next one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Period {
    /// When the next period is due; 0 until the first one is opened.
    #[n(1)]
    pub ends: ClusterTime,
    /// The cost of the calls that ended in the period.
    #[n(2)]
    pub spent: Money,
}

/// The bounds of a tenant's current day and month. The proposer computes them, so `apply` needs no time zone data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct PeriodBounds {
    #[n(1)]
    pub tenant: TenantId,
    /// The next midnight.
    #[n(2)]
    pub day_ends: ClusterTime,
    /// The midnight at which the next month begins.
    #[n(3)]
    pub month_ends: ClusterTime,
    /// The midnight at which this month began.
    #[n(4)]
    pub month_begins: ClusterTime,
    #[n(5, since = 6)]
    pub days: Option<super::LocalDays>,
}

/// The spend and fraud counters of a number that pays for outbound calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct CallerCounters {
    /// The cost of its calls today.
    #[n(1)]
    pub spent: Money,
    /// Outbound attempts in the minute that starts at `since`.
    #[n(2)]
    pub calls: u32,
    /// Attempts to barred numbers in the same minute.
    #[n(3)]
    pub barred: u32,
    /// The start of the current one-minute window.
    #[n(4)]
    pub since: ClusterTime,
    /// The number of countries that it called today and that the tenant had never called before.
    #[n(5)]
    pub countries: u32,
    /// While set, the extension cannot make outbound calls.
    #[n(6)]
    pub blocked: Option<FraudBlock>,
    /// The cost of its calls in the hour that began with the first of them.
    #[n(7)]
    pub hour: Period,
}

impl CallerCounters {
    /// Starts a new minute or hour window where the current one has expired.
    fn at(mut self, now: ClusterTime) -> CallerCounters {
        if now.since_ms(self.since) >= 60_000 {
            (self.since, self.calls, self.barred) = (now, 0, 0);
        }
        if self.hour.ends <= now {
            self.hour = Period { ends: now.plus_ms(3_600_000), spent: Money(0) };
        }
        self
    }
}

/// A fraud block on an extension's outbound calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct FraudBlock {
    #[n(1)]
    pub since: ClusterTime,
    #[n(2)]
    pub why: FraudReason,
}

/// A calling pattern that suggests toll fraud with stolen credentials.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum FraudReason {
    /// Too many outbound calls in a minute.
    #[n(1)]
    ManyCalls,
    /// Too many countries in a day that the tenant has never called before.
    #[n(2)]
    NewCountries,
    /// Too many attempts in a minute to barred numbers.
    #[n(3)]
    BarredNumbers,
    /// Too many concurrent outbound calls.
    #[n(4)]
    CallsAtOnce,
    /// Too high a cost in an hour.
    #[n(5)]
    HighCost,
}

impl FraudReason {
    /// A readable description. It is part of stored refusals, so the texts must not change.
    pub fn as_text(self) -> &'static str {
        match self {
            FraudReason::ManyCalls => "many calls in a minute",
            FraudReason::NewCountries => "many countries that nobody called before",
            FraudReason::BarredNumbers => "many calls to numbers that it may not call",
            FraudReason::CallsAtOnce => "many calls at once",
            FraudReason::HighCost => "high cost in an hour",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spend_resets_with_each_day_and_month() {
        let spent = Spend { day: 20_261_231, today: Money(5), this_month: Money(9) };
        let at = |ms| {
            let Spend { day, today, this_month } = spent.at(ClusterTime(ms));
            (day, today.0, this_month.0)
        };
        // The last millisecond of 2026, and the first of 2027.
        assert_eq!(at(1_798_761_599_999), (20_261_231, 5, 9));
        assert_eq!(at(1_798_761_600_000), (20_270_101, 0, 0));
        assert_eq!(at(1_798_761_599_999 - 86_400_000), (20_261_230, 0, 9));
    }
}
