//! Recurring discounts on monthly fees.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::Month;
use crate::billing::money::Money;
use crate::billing::{ChargeKind, Day, FeeKind};
use crate::config::ValidationError;

const DISCOUNTS_MAX: usize = 16;
const WHOLE: Money = Money(100_000_000);
const FEES: [ChargeKind; 4] =
    [ChargeKind::Plan, ChargeKind::Extensions, ChargeKind::Number, ChargeKind::Addon];

/// A percentage off monthly fees.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Discount {
    /// Percentage. Above 0, and up to 100, which makes the fees free. Example: `"10"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub percent: Money,
    /// Fees. Any of `plan`, `extensions`, `number` and `addon`. If omitted, it is all four. Example: `["plan"]`.
    #[n(2)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub on: Vec<ChargeKind>,
    /// First day. If omitted, the discount applies from the start of the running month. Example: `"2028-01-01"`.
    #[n(3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = Date)]
    pub from: Option<Day>,
    /// Last day. If omitted, the discount has no end. Example: `"2028-12-31"`.
    #[n(4)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = Date)]
    pub until: Option<Day>,
}

/// A fee for a part of a month, whose times count from the month's start.
pub(super) struct Span {
    pub(super) kind: FeeKind,
    pub(super) cost: Money,
    pub(super) month: Month,
    pub(super) part: Range<u64>,
    pub(super) whole: u64,
}

impl Span {
    pub(super) fn whole(kind: FeeKind, cost: Money, month: Month) -> Span {
        // Each length of a month divides this.
        const WHOLE: u64 = 28 * 29 * 30 * 31;
        Span { kind, cost, month, part: 0..WHOLE, whole: WHOLE }
    }

    /// The part of a whole month that falls on these days.
    pub(super) fn within(self, first: Day, last: Day) -> Span {
        let part = self.start_of(first)..self.start_of(last.plus(1));
        let time = |ms: u64| Money(ms.try_into().unwrap_or(0));
        Span { cost: self.cost.share(time(part.end - part.start), time(self.whole)), part, ..self }
    }

    /// The time at which a day begins, if all days are equally long.
    fn start_of(&self, day: Day) -> u64 {
        let days_before = |day: Day| u64::from(day.0.saturating_sub(self.month.first.0));
        let days = days_before(self.month.last()) + 1;
        self.whole * days_before(day).min(days) / days
    }

    /// The amount that each discount takes off. Together they take no more than the fee.
    pub(super) fn less<'a>(&'a self, discounts: &'a [Discount]) -> impl Iterator<Item = Money> + 'a {
        discounts.iter().scan(self.cost, |rest, discount| {
            let off = discount.of(self).min(*rest);
            *rest = rest.minus(off);
            Some(off)
        })
    }
}

impl Discount {
    fn of(&self, fee: &Span) -> Money {
        let product = fee.kind.product();
        let kinds = if self.on.is_empty() { &FEES[..] } else { &self.on };
        let from = self.from.map_or(0, |day| fee.start_of(day)).max(fee.part.start);
        let until = self.until.map_or(fee.whole, |day| fee.start_of(day.plus(1))).min(fee.part.end);
        if !kinds.contains(&product) || from >= until {
            return Money(0);
        }
        let time = |ms: u64| Money(ms.try_into().unwrap_or(0));
        fee.cost.share(self.percent, WHOLE).share(time(until - from), time(fee.part.end - fee.part.start))
    }

    /// The first and the last day on which it applies in a month.
    pub(super) fn days_in(&self, month: Month) -> (Day, Day) {
        (self.from.unwrap_or_default().max(month.first), self.until.unwrap_or(month.last()).min(month.last()))
    }

    pub(crate) fn check(all: &[Discount]) -> Result<(), ValidationError> {
        let has = |is_wrong: fn(&Discount) -> bool| all.iter().any(is_wrong);
        let why = if all.len() > DISCOUNTS_MAX {
            reason!(OutOfRange, "has more than {DISCOUNTS_MAX} discounts")
        } else if has(|one| one.percent <= Money(0) || one.percent > WHOLE) {
            reason!(OutOfRange, "has a discount that is not above 0 and up to 100 percent")
        } else if has(|one| one.on.len() > FEES.len() || one.on.iter().any(|kind| !FEES.contains(kind))) {
            reason!(
                NotApplicable,
                "has a discount on other than `plan`, `extensions`, `number` and `addon`: for cheaper calls, give it \
                 another rate deck"
            )
        } else if has(|one| one.from.zip(one.until).is_some_and(|(from, until)| until < from)) {
            reason!(OutOfRange, "has a discount that ends before it begins")
        } else {
            return Ok(());
        };
        Err(ValidationError::new("account", why))
    }
}
