//! The short numbers that a provider adds to those of a country.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::dial_plan::is_short;
use crate::config::{Common, Resource, Tenant, ValidationError};
use crate::ids::TenantId;

const NUMBERS_MAX: usize = 64;

/// Further emergency and free numbers for all tenants of a country. A tenant's internal number with the same digits
/// comes first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CountryNumbers {
    /// Country code. The `country` of the tenants' dial rules, without `+`. Example: `"41"`.
    #[n(1)]
    pub country: String,
    /// Emergency numbers. Up to 64 of 2 to 6 digits. For a tenant that lists its own emergency numbers, they are free
    /// service numbers. Example: `["1414"]`.
    #[n(2)]
    pub emergency: Vec<String>,
    /// Free numbers. Up to 64 service numbers of 2 to 6 digits, which need no rate or credit. Example: `["140"]`.
    #[n(3)]
    pub free: Vec<String>,
}

impl CountryNumbers {
    pub(crate) fn of<'a>(common: &'a Common, tenant: &Tenant) -> Option<&'a CountryNumbers> {
        common.find(TenantId::PROVIDER, &tenant.dial_rules.as_ref()?.country)
    }
}

impl Resource for CountryNumbers {
    const NOUN: &'static str = "country";
    const KEY: &'static str = "country";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = 250;

    fn key(&self) -> &str {
        &self.country
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        let code = format!("+{}", self.country);
        if !is_short(&self.country)
            || self.country.starts_with('0')
            || super::calling_code::calling_code(&code) != code
        {
            let why =
                reason!(BadCountry as expects(example = "41"), "is not a calling code such as {example}");
            return Err(ValidationError::new("country", why));
        }
        let fits = |all: &[String]| {
            all.len() <= NUMBERS_MAX && all.iter().all(|one| one.len() >= 2 && is_short(one))
        };
        match [("emergency", &self.emergency), ("free", &self.free)].into_iter().find(|(_, all)| !fits(all)) {
            Some((field, _)) => Err(ValidationError::new(
                field,
                reason!(
                    BadList as bad_short_numbers(most = NUMBERS_MAX, shortest = 2, longest = 6),
                    "is not a list of at most {NUMBERS_MAX} numbers of {shortest} to {longest} digits"
                ),
            )),
            None => Ok(()),
        }
    }
}
