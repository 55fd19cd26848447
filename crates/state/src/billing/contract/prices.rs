//! A plan's dated prices, and the prices that are agreed with one customer.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::Month;
use crate::billing::money::Money;
use crate::billing::{Billing, Day};
use crate::config::{Common, Kind, Plan, Reference, ValidationError};
use crate::ids::TenantId;

const PRICES_MAX: usize = 64;

/// A plan's prices from a date on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DatedPrice {
    /// First day. It is the first of a month. Example: `"2028-04-01"`.
    #[n(1)]
    #[schema(value_type = String, format = Date)]
    pub from: Day,
    /// Monthly fee. If omitted, it stays as it is. Example: `"22.00"`.
    #[n(2)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub monthly: Option<Money>,
    /// Price per extension. If omitted, it stays as it is. Example: `"3.30"`.
    #[n(3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub per_extension: Option<Money>,
}

/// One customer's price of a plan or a product. It replaces the list price, the dated ones and the reseller's.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AgreedPrice {
    /// Plan. The name of the plan, unless this is the price of a product. Example: `"office"`.
    #[n(1)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub plan: String,
    /// Product. The name of the number product or add-on. Example: `"uk-did"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub product: String,
    /// Monthly fee. If omitted, the usual one applies. Example: `"15.00"`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub monthly: Option<Money>,
    /// Price per extension. For a plan. If omitted, the usual one applies. Example: `"2.50"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub per_extension: Option<Money>,
}

fn is_priced(prices: [Option<Money>; 2]) -> bool {
    prices != [None; 2] && prices.iter().flatten().all(|price| *price >= Money(0))
}

impl DatedPrice {
    pub(crate) fn check(all: &[DatedPrice]) -> Result<(), ValidationError> {
        let why = if all.len() > PRICES_MAX {
            reason!(OutOfRange, "are more than {PRICES_MAX}")
        } else if let Some(one) = all.iter().find(|one| Month::of(one.from).first != one.from) {
            reason!(OutOfRange, "have the date {}, but a price begins on the first of a month", one.from)
        } else if !all.is_sorted_by(|one, next| one.from < next.from) {
            reason!(OutOfRange, "must be in the order of their dates, each with another")
        } else if !all.iter().all(|one| is_priced([one.monthly, one.per_extension])) {
            reason!(OutOfRange, "each need `monthly` or `per_extension`, and neither may be below zero")
        } else {
            return Ok(());
        };
        Err(ValidationError::new("prices", why))
    }
}

impl AgreedPrice {
    pub(crate) fn of(common: &Common, tenant: TenantId) -> impl Iterator<Item = &AgreedPrice> {
        let terms = common.tenant(tenant).and_then(|config| config.account.as_deref());
        terms.into_iter().flat_map(|terms| terms.prices.iter().flatten())
    }

    pub(crate) fn reference(&self) -> Reference {
        let (kind, key) =
            if self.plan.is_empty() { (Kind::Product, &self.product) } else { (Kind::Plan, &self.plan) };
        Reference { kind, key: key.clone() }
    }

    pub(crate) fn check(all: &[AgreedPrice]) -> Result<(), ValidationError> {
        let count =
            |one: &AgreedPrice| all.iter().filter(|other| other.reference() == one.reference()).count();
        let why = if all.len() > PRICES_MAX {
            reason!(OutOfRange, "has more than {PRICES_MAX} prices")
        } else if all.iter().any(|one| one.plan.is_empty() == one.product.is_empty()) {
            reason!(NotApplicable, "has a price that does not name either a `plan` or a `product`")
        } else if all.iter().any(|one| one.plan.is_empty() && one.per_extension.is_some()) {
            reason!(NotApplicable, "has a price of a product with `per_extension`, which only a plan has")
        } else if !all.iter().all(|one| is_priced([one.monthly, one.per_extension])) {
            reason!(OutOfRange, "has a price without `monthly` or `per_extension`, or one below zero")
        } else if all.iter().any(|one| count(one) > 1) {
            reason!(Duplicate, "has two prices for one plan or product")
        } else {
            return Ok(());
        };
        Err(ValidationError::new("account", why))
    }
}

impl Plan {
    /// The monthly fee and the price per extension in a month.
    pub(crate) fn list_price(&self, month: Month) -> (Money, Money) {
        let begun = self.prices.iter().flatten().filter(|one| one.from <= month.first);
        begun.fold((self.monthly, self.per_extension), |(monthly, each), one| {
            (one.monthly.unwrap_or(monthly), one.per_extension.unwrap_or(each))
        })
    }
}

impl Billing {
    /// The month whose prices a tenant pays now.
    pub(crate) fn month_of(&self, common: &Common, tenant: TenantId) -> Month {
        self.accounts
            .get(&tenant)
            .map_or(Month::in_utc(common.time), |account| account.calendar_month(common.time))
    }
}
