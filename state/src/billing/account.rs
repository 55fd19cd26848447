//! Accounts: what tenants have, and how it came to that.

use imbl::OrdMap;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use crate::billing::money::Money;
use crate::calls::Initiator;
use crate::command::Principal;
use crate::ids::*;

/// The money of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Account {
    /// What it has, with what is set aside for calls that are up.
    #[n(1)]
    pub balance: Money,
    /// How many entries its ledger has.
    #[n(2)]
    pub entries: u64,
    /// What calls have cost today.
    #[n(3)]
    pub day: Period,
    /// And this month.
    #[n(4)]
    pub month: Period,
    /// What extensions did today, and which of them are blocked.
    #[n(5)]
    pub callers: OrdMap<String, Caller>,
    /// Countries that somebody has called.
    #[n(6)]
    pub countries: OrdMap<String, ()>,
    /// Seconds of this month's free minutes that are used.
    #[n(7)]
    pub free_s: u32,
    /// When this month began; 0: none was opened yet.
    #[n(8)]
    pub month_begins: ClusterTime,
    /// What is paid by the month, as it was had in this one.
    #[n(9)]
    pub subscriptions: Vec<Subscription>,
    /// Months that are over and wait for their invoices.
    #[n(10)]
    pub closed: Vec<Month>,
    /// How often its calls were rated anew.
    #[n(11)]
    pub corrected: u64,
    /// As `callers`, for calls that others set off, by the number that pays. None of these is ever blocked.
    #[n(12)]
    pub led_on: OrdMap<String, Caller>,
}

impl Account {
    /// The counts of a number as they are then.
    pub(crate) fn caller(&self, number: &str, initiator: Initiator, now: ClusterTime) -> Caller {
        let all = if initiator == Initiator::Payer { &self.callers } else { &self.led_on };
        all.get(number).copied().unwrap_or_default().at(now)
    }

    /// The same, to count on.
    pub(crate) fn caller_mut(&mut self, number: &str, initiator: Initiator, now: ClusterTime) -> &mut Caller {
        let all = if initiator == Initiator::Payer { &mut self.callers } else { &mut self.led_on };
        let caller = all.entry(number.to_owned()).or_default();
        *caller = caller.at(now);
        caller
    }
}

/// The paid calls that one number has up.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Exposure {
    /// How many ring or talk.
    pub calls: i64,
    /// What is set aside for them.
    pub reserved: Money,
}

impl Exposure {
    /// With another one added (1) or taken away (-1).
    pub(crate) fn with(self, other: Exposure, sign: i64) -> Exposure {
        let sum = |own: i64, other: i64| own.saturating_add(other.saturating_mul(sign));
        Exposure {
            calls: sum(self.calls, other.calls),
            reserved: Money(sum(self.reserved.0, other.reserved.0)),
        }
    }
}

/// What calls have cost all tenants together that pay the provider in one currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Outlay {
    /// The day of UTC that counts, such as 20261224.
    #[n(1)]
    pub day: u32,
    /// What calls have cost that ended in it.
    #[n(2)]
    pub today: Money,
    /// And in its month.
    #[n(3)]
    pub this_month: Money,
}

impl Outlay {
    /// As it is then: a day or a month that is over counts no more.
    #[must_use]
    pub fn at(self, now: ClusterTime) -> Outlay {
        let ms = i64::try_from(now.0).unwrap_or(i64::MAX);
        let date =
            TimeZone::UTC.to_datetime(Timestamp::from_millisecond(ms).unwrap_or(Timestamp::MAX)).date();
        let number = |part: i8| u32::try_from(part).unwrap_or(0);
        let day = u32::try_from(date.year()).unwrap_or(0) * 10_000
            + number(date.month()) * 100
            + number(date.day());
        let today = if day == self.day { self.today } else { Money(0) };
        let this_month = if day / 100 == self.day / 100 { self.this_month } else { Money(0) };
        Outlay { day, today, this_month }
    }
}

/// A call has another price now.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Correction {
    /// Whose account gets or pays the difference: the tenant's, or his reseller's.
    #[n(1)]
    pub payer: TenantId,
    /// The CDR's id.
    #[n(2)]
    pub cdr: String,
    /// The difference; below zero when it was too cheap.
    #[n(3)]
    pub amount: Money,
}

/// A plan that a tenant has or had.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Subscription {
    /// Which.
    #[n(1)]
    pub plan: String,
    /// What a whole month of it costs.
    #[n(2)]
    pub monthly: Money,
    /// Since when in this month.
    #[n(3)]
    pub since: ClusterTime,
    /// Until when, if it is over.
    #[n(4)]
    pub until: Option<ClusterTime>,
}

/// A month that is over.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Month {
    /// Its beginning.
    #[n(1)]
    pub from: ClusterTime,
    /// Its end.
    #[n(2)]
    pub until: ClusterTime,
    /// What was paid by the month in it.
    #[n(3)]
    pub subscriptions: Vec<Subscription>,
}

impl Month {
    /// What a plan cost in it: its part of the month, to the nearest 1/1,000,000.
    pub fn cost_of(&self, had: &Subscription) -> Money {
        let whole = i128::from(self.until.since_ms(self.from)).max(1);
        let until = had.until.unwrap_or(self.until).min(self.until);
        let part = i128::from(until.since_ms(had.since.max(self.from)));
        let cost = (i128::from(had.monthly.0) * part * 2 + whole).div_euclid(2 * whole);
        Money(i64::try_from(cost).unwrap_or(i64::MAX))
    }

    /// What all of them cost.
    pub fn cost(&self) -> Money {
        let costs = self.subscriptions.iter().map(|had| self.cost_of(had).0);
        Money(costs.fold(0, i64::saturating_add))
    }
}

/// A day or a month in the tenant's time zone. It is over when another one is opened by the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Period {
    /// When the next one is to be opened; 0: none was yet.
    #[n(1)]
    pub ends: ClusterTime,
    /// What calls have cost that ended in it.
    #[n(2)]
    pub spent: Money,
}

/// Until when a tenant's day and month last. Time zones are a matter of whoever proposes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Periods {
    /// Whose.
    #[n(1)]
    pub tenant: TenantId,
    /// The next midnight.
    #[n(2)]
    pub day_ends: ClusterTime,
    /// The one with which the next month begins.
    #[n(3)]
    pub month_ends: ClusterTime,
    /// The one with which this month began.
    #[n(4)]
    pub month_begins: ClusterTime,
}

/// An extension that calls outside.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Caller {
    /// What its calls have cost today.
    #[n(1)]
    pub spent: Money,
    /// Calls that it began in the minute from `since` on.
    #[n(2)]
    pub calls: u32,
    /// Those of them that it may not make.
    #[n(3)]
    pub barred: u32,
    /// See `calls`.
    #[n(4)]
    pub since: ClusterTime,
    /// Countries that it called today, and nobody of its tenant before.
    #[n(5)]
    pub countries: u32,
    /// It calls nobody outside until somebody lifts this.
    #[n(6)]
    pub blocked: Option<Block>,
    /// What its calls have cost in the hour that began with the first of them.
    #[n(7)]
    pub hour: Period,
}

impl Caller {
    /// A minute or an hour that is over counts no more, and the next one begins.
    fn at(mut self, now: ClusterTime) -> Caller {
        if now.since_ms(self.since) >= 60_000 {
            (self.since, self.calls, self.barred) = (now, 0, 0);
        }
        if self.hour.ends <= now {
            self.hour = Period { ends: now.plus_ms(3_600_000), spent: Money(0) };
        }
        self
    }
}

/// Since when an extension is blocked, and why.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Block {
    /// Since when.
    #[n(1)]
    pub since: ClusterTime,
    /// Why.
    #[n(2)]
    pub why: Suspicion,
}

/// What a person hardly does, and a stolen password does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Suspicion {
    /// Many calls to outside in a minute.
    #[n(1)]
    ManyCalls,
    /// Many countries in a day that nobody of the tenant has called before.
    #[n(2)]
    NewCountries,
    /// Many calls in a minute to numbers that are not allowed.
    #[n(3)]
    BarredNumbers,
    /// Many calls to outside at once.
    #[n(4)]
    CallsAtOnce,
    /// Much money in an hour.
    #[n(5)]
    HighCost,
}

impl Suspicion {
    /// For people.
    pub fn words(self) -> &'static str {
        match self {
            Suspicion::ManyCalls => "many calls in a minute",
            Suspicion::NewCountries => "many countries that nobody called before",
            Suspicion::BarredNumbers => "many calls to numbers that it may not call",
            Suspicion::CallsAtOnce => "many calls at once",
            Suspicion::HighCost => "high cost in an hour",
        }
    }
}

/// A change of an account's balance as somebody asks for it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewEntry {
    /// What it is.
    #[n(1)]
    pub kind: EntryKind,
    /// Below zero when it is taken.
    #[n(2)]
    pub amount: Money,
    /// The id of the CDR that it is about, if any.
    #[n(3)]
    pub cdr: String,
    /// Why, in somebody's words.
    #[n(4)]
    pub reason: String,
}

/// What changes a balance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryKind {
    /// The account was opened with it.
    #[n(1)]
    Opening,
    /// A call has cost it; with a reason: it was rated anew, and this is the difference.
    #[n(2)]
    Call,
    /// The tenant paid it in.
    #[n(3)]
    TopUp,
    /// The provider gave it back.
    #[n(4)]
    Refund,
    /// The provider put something right.
    #[n(5)]
    Adjustment,
    /// An invoice took it.
    #[n(6)]
    Invoice,
}

impl EntryKind {
    /// The provider's side of such an entry. One record holds both sides, so they can't differ.
    pub fn contra_account(self) -> &'static str {
        match self {
            EntryKind::Opening => "opening_balances",
            EntryKind::Call => "call_revenue",
            EntryKind::TopUp => "payments",
            EntryKind::Refund => "refunds",
            EntryKind::Adjustment => "adjustments",
            EntryKind::Invoice => "plan_revenue",
        }
    }
}

/// One change of an account's balance. None is ever changed: another one makes it good.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct LedgerEntry {
    /// Whose account.
    #[n(1)]
    pub tenant: TenantId,
    /// Counts up from 1 in each account.
    #[n(2)]
    pub number: u64,
    /// When.
    #[n(3)]
    pub at: ClusterTime,
    /// What was asked.
    #[n(4)]
    pub entry: NewEntry,
    /// What there is since then.
    #[n(5)]
    pub balance: Money,
    /// Who did it.
    #[n(6)]
    pub author: Principal,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outlay_counts_in_its_day_and_month() {
        let spent = Outlay { day: 20_261_231, today: Money(5), this_month: Money(9) };
        let at = |ms| {
            let Outlay { day, today, this_month } = spent.at(ClusterTime(ms));
            (day, today.0, this_month.0)
        };
        // The last millisecond of 2026, and the first of 2027.
        assert_eq!(at(1_798_761_599_999), (20_261_231, 5, 9));
        assert_eq!(at(1_798_761_600_000), (20_270_101, 0, 0));
        assert_eq!(at(1_798_761_599_999 - 86_400_000), (20_261_230, 0, 9));
    }
}
