//! The terms on which monthly fees are sold: in advance, at dated or agreed prices, and with discounts (decision 0177).

mod credits;
mod discount;
mod prepaid;
mod prices;

use jiff::ToSpan;
use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

pub use self::credits::Returned;
pub use self::discount::Discount;
pub use self::prepaid::{Contracts, Settlement, TermKind, TermLine};
pub use self::prices::{AgreedPrice, DatedPrice, PriceNotice};
use super::{Account, Day, FeeItem, FeeKind};
use crate::bounds::DAY_MS;
use crate::config::{Common, Plan, Product, ValidationError};
use crate::ids::{ClusterTime, TenantId};

const PERIODS: [u32; 4] = [1, 3, 6, 12];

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

impl Common {
    /// The months for which an item is paid in advance at a time. A plan's terms hold for its extensions too.
    pub fn months_in_advance(&self, item: &FeeItem) -> u32 {
        let plan = || self.find::<Plan>(TenantId::PROVIDER, &item.name);
        let product = || self.find::<Product>(TenantId::PROVIDER, &item.name);
        match item.kind {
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
