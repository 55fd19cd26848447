//! The terms on which plans are sold: in advance, at dated or agreed prices, with discounts, bundles of minutes, a
//! minimum term and a notice period (decision 0177).

pub(super) mod bundles;
mod commitment;
mod credits;
mod discount;
mod notice;
mod prepaid;
mod price_notice;
mod prices;
mod revenue;

use jiff::ToSpan;
use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

pub use self::bundles::{BundleBalance, BundleUnit, BundleUse, Destination, MinuteBundle};
pub use self::commitment::{MinimumTerm, TerminationQuote};
pub use self::credits::Returned;
pub use self::discount::Discount;
pub use self::notice::{Notice, NoticeGiver};
pub use self::prepaid::{Settlement, TermKind, TermLine};
pub use self::price_notice::{CallPriceNotice, PriceNotice, Repricing};
pub use self::prices::{AgreedPrice, DatedPrice};
pub use self::revenue::{MonthEnd, RecurringAmounts, RecurringByCustomer, RecurringRevenue};
use super::{Account, Day, FeeItem, FeeKind};
use crate::bounds::DAY_MS;
use crate::config::{Common, Plan, Product, ValidationError};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::OrdMap;

const PERIODS: [u32; 4] = [1, 3, 6, 12];

/// The state of an account's contract.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Contracts {
    #[n(1)]
    prepaid: prepaid::Prepayments,
    /// The coming prices of which the tenant has been told.
    #[n(2)]
    announced: Vec<PriceNotice>,
    #[n(3)]
    returned: OrdMap<String, Vec<Returned>>,
    #[n(4)]
    pools: OrdMap<String, bundles::Pool>,
    /// The last day of each plan's minimum term.
    #[n(5)]
    minimum_terms: OrdMap<String, Day>,
    #[n(6)]
    notice: Option<Notice>,
    /// A port order has kept the service running after the notice's last day.
    #[n(7)]
    is_extended: bool,
    /// Like `announced`, for calls.
    #[n(400, since = 7)]
    announced_calls: Vec<CallPriceNotice>,
}

/// When a monthly fee is charged: `in_arrears` at the end of its month, or `in_advance` at the start of its period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Charged {
    #[n(1)]
    InArrears,
    #[n(2)]
    InAdvance,
}

impl Charged {
    /// The months that are paid in advance at a time, which are none for a fee in arrears.
    pub fn months(charged: Option<Charged>, period_months: Option<u32>) -> u32 {
        if charged == Some(Charged::InAdvance) { period_months.unwrap_or(1) } else { 0 }
    }

    /// A stated `in_arrears` overrides a period, which is kept when it is omitted.
    pub(crate) fn check(charged: Option<Charged>, period_months: Option<u32>) -> Result<(), ValidationError> {
        let why = match period_months {
            Some(months) if !PERIODS.contains(&months) => reason!(OutOfRange, "must be 1, 3, 6 or 12"),
            Some(2..) if charged.is_none() => reason!(NotApplicable, "needs `charged: in_advance`"),
            _ => return Ok(()),
        };
        Err(ValidationError::new("period_months", why))
    }
}

impl FeeItem {
    /// The months for which it is paid in advance at a time. A plan's terms hold for its extensions too.
    pub fn months_in_advance(&self, common: &Common) -> u32 {
        let plan = || common.find::<Plan>(TenantId::PROVIDER, &self.name);
        let product = || common.find::<Product>(TenantId::PROVIDER, &self.name);
        match self.kind {
            FeeKind::Plan | FeeKind::Extensions => {
                plan().map_or(0, |one| Charged::months(one.charged, one.period_months))
            }
            FeeKind::Number | FeeKind::Addon => {
                product().map_or(0, |one| Charged::months(one.charged, one.period_months))
            }
            FeeKind::Surcharge => 0,
        }
    }
}

/// A calendar month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Month {
    first: Day,
}

impl Month {
    fn of(day: Day) -> Month {
        Month { first: day.date().first_of_month().into() }
    }

    pub(crate) fn in_utc(time: ClusterTime) -> Month {
        Month::of(Day::in_utc(time))
    }

    /// The month that begins at this time. Its middle is in the same month in each time zone.
    fn beginning(from: ClusterTime) -> Month {
        Month::in_utc(from.plus_ms(14 * DAY_MS))
    }

    fn plus(self, months: usize) -> Month {
        let months = i32::try_from(months).unwrap_or(0).months();
        Month { first: self.first.date().saturating_add(months).into() }
    }

    /// The last days of a month of `whole` milliseconds in which `units` came to `unit_ms`, and those units. A use that
    /// does not fit that, as one that came and went, counts as one unit in the whole month.
    fn days_of_change(self, whole: u64, unit_ms: u64, units: u32) -> ((Day, Day), u32) {
        // The month can have lost an hour to summer time.
        const SLACK_MS: u64 = 3_600_000;
        let before = unit_ms.checked_div(units.into()).and_then(|lasted| whole.checked_sub(lasted));
        let first = |ms: u64| self.first.plus(((ms + SLACK_MS) / DAY_MS).cast_signed()).min(self.last());
        before.map_or(((self.first, self.last()), 1), |ms| ((first(ms), self.last()), units))
    }

    fn last(self) -> Day {
        self.first.date().last_of_month().into()
    }
}

impl Account {
    /// The running month, or that of `now` until the first is opened.
    pub(super) fn calendar_month(&self, now: ClusterTime) -> Month {
        if self.month_start > ClusterTime(0) {
            Month::beginning(self.month_start)
        } else {
            Month::in_utc(now)
        }
    }
}
