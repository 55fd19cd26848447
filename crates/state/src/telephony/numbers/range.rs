//! The provider's own blocks of phone numbers.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::address::check_line;
use crate::billing::money::Money;
use crate::billing::rate_deck::check_currency;
use crate::bounds::NUMBER_RANGES_MAX;
use crate::config::{Common, Kind, Reference, Resource, ValidationError, check_e164, check_name};
use crate::ids::TenantId;
use crate::tables::State;

/// The default ageing period of a released number.
pub(crate) const AGING_DAYS: u32 = 30;

/// A block of consecutive numbers that the provider holds and that tenants can order.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NumberRange {
    /// Name. Identifies the range. Example: `"london"`.
    #[n(1)]
    pub name: String,
    /// First number. In E.164 form. Ranges cannot overlap. Example: `"+442079460100"`.
    #[n(2)]
    pub first: String,
    /// Last number. In E.164 form, with as many digits as the first. Example: `"+442079460199"`.
    #[n(3)]
    pub last: String,
    /// Locality. The place that customers see next to the numbers. Example: `"London"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub locality: String,
    /// Supplier. The number supplier that hosts the range, for reports. Emergency calls that present one of the
    /// numbers take its trunk first. Example: `"wholesale"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub supplier: String,
    /// Monthly cost. The provider's cost of each number, for reports. Example: `"0.10"`.
    #[n(6)]
    #[serde(skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub monthly_cost: Money,
    /// Currency. The ISO 4217 code of the monthly cost. Example: `"GBP"`.
    #[n(7)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub currency: String,
    /// Ageing period. The days after its release in which only the former tenant can order a number, up to 3,650.
    /// Example: `30`.
    #[n(8)]
    pub aging_days: u32,
}

impl Default for NumberRange {
    fn default() -> NumberRange {
        let [name, first, last, locality, supplier, currency] = Default::default();
        NumberRange {
            name,
            first,
            last,
            locality,
            supplier,
            monthly_cost: Money(0),
            currency,
            aging_days: AGING_DAYS,
        }
    }
}

impl NumberRange {
    /// Whether the range contains a number in E.164 form.
    pub fn contains(&self, number: &str) -> bool {
        number.len() == self.first.len() && (self.first.as_str()..=self.last.as_str()).contains(&number)
    }

    /// The number of numbers in the range.
    pub fn size(&self) -> u64 {
        digits(&self.last).saturating_sub(digits(&self.first)) + 1
    }
}

/// The value of a number's digits.
pub(crate) fn digits(number: &str) -> u64 {
    number.parse().unwrap_or(0)
}

pub(crate) fn check_aging_days(days: u32) -> Result<(), ValidationError> {
    if days <= 3_650 {
        Ok(())
    } else {
        Err(ValidationError::new(
            "aging_days",
            reason!(OutOfRange as at_most(most = 3650), "must be at most {most}"),
        ))
    }
}

impl Resource for NumberRange {
    const NOUN: &'static str = "number range";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = NUMBER_RANGES_MAX;
    const CLAIM: &'static str = "the range from";

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_e164("first", &self.first)?;
        check_e164("last", &self.last)?;
        if self.first.starts_with("+0") {
            return Err(ValidationError::new("first", reason!(BadNumber, "must start with a country code")));
        }
        if self.last.len() != self.first.len() || self.last < self.first {
            return Err(ValidationError::new(
                "last",
                reason!(BadNumber, "must have as many digits as `first`, and not be lower"),
            ));
        }
        if self.monthly_cost < Money(0) {
            return Err(ValidationError::new(
                "monthly_cost",
                reason!(OutOfRange as negative, "is below zero"),
            ));
        }
        if !self.monthly_cost.is_zero() || !self.currency.is_empty() {
            check_currency(&self.currency)?;
        }
        check_line("locality", &self.locality)?;
        check_aging_days(self.aging_days)
    }

    /// The index of claims orders the ranges by their first number.
    fn claim(&self) -> Option<&str> {
        Some(&self.first)
    }

    fn refers_to(&self) -> Vec<Reference> {
        Reference::unless_empty(Kind::NumberSupplier, &self.supplier).collect()
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        let before = ranges_up_to(&state.common, &self.last).find(|other| other.name != self.name);
        match before.filter(|other| other.last >= self.first) {
            Some(other) => {
                Err(ValidationError::new("first", reason!(Duplicate, "overlaps the range {}", other.name)))
            }
            None => Ok(()),
        }
    }
}

impl Common {
    /// The provider's range that contains a number.
    pub fn range_of(&self, number: &str) -> Option<&NumberRange> {
        let is_e164 = check_e164("number", number).is_ok();
        ranges_up_to(self, number).next().filter(|range| is_e164 && range.contains(number))
    }

    /// All ranges, ordered by their first number.
    pub fn number_ranges(&self) -> impl Iterator<Item = &NumberRange> {
        let claims = self.index().claims.range((Kind::NumberRange, String::new())..);
        let claims = claims.take_while(|((kind, _), _)| *kind == Kind::NumberRange);
        claims.filter_map(|(_, (owner, name))| self.find(*owner, name))
    }
}

/// The ranges of numbers of this length that start at or before `number`, nearest first.
fn ranges_up_to<'a>(common: &'a Common, number: &str) -> impl Iterator<Item = &'a NumberRange> + use<'a> {
    let length = number.len();
    let claims =
        common.index().claims.range((Kind::NumberRange, String::new())..=(Kind::NumberRange, number.into()));
    let claims = claims.rev().filter(move |((_, first), _)| first.len() == length);
    claims.filter_map(|(_, (owner, name))| common.find(*owner, name))
}
