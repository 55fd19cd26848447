//! The numbering plan of a tenant's country.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::ValidationError;

/// A tenant's rules for normalising dialled numbers to E.164, and its emergency numbers.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DialRules {
    /// Country code. The calling code of the tenant's country: 1 to 3 digits without `+`. Example: `"44"`.
    #[n(1)]
    pub country: String,
    /// International prefix. Up to 8 digits that users dial before a country code. If empty, international numbers must
    /// start with `+`. Example: `"00"`.
    #[n(2)]
    #[serde(default)]
    pub international: String,
    /// National prefix. Up to 8 digits that users dial before a national number. Leave it empty if the country has
    /// none. Example: `"0"`.
    #[n(3)]
    #[serde(default)]
    pub national: String,
    /// Emergency numbers. Up to 16 numbers of 1 to 8 digits. Calls to them are free, and bypass credit, limits, number
    /// classes, PINs and fraud blocks. If the list is empty, the country's numbers apply, except those that are
    /// internal numbers. Example: `["999","112"]`.
    #[n(4)]
    #[serde(default)]
    pub emergency: Vec<String>,
    /// Service numbers. Up to 200 public short numbers of 2 to 6 digits, which reach the carrier as dialled. Internal
    /// numbers come first. If omitted, those of the country apply, without its premium-rate ones, unless the
    /// tenant has a fallback trunk. Example: `["101","111","116123"]`.
    #[n(5, since = 6)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_numbers: Option<Vec<String>>,
}

const SERVICE_NUMBERS_MAX: usize = 200;

impl DialRules {
    pub(super) fn check(&self) -> Result<(), ValidationError> {
        let error = |why: Reason| Err(ValidationError::new("dial_rules", why));
        let digits = |text: &str, max: usize| text.len() <= max && text.bytes().all(|b| b.is_ascii_digit());
        let dialled =
            |text: &str| text.len() <= 8 && text.bytes().all(|b| b.is_ascii_digit() || b"*#".contains(&b));
        if self.country.is_empty() || !digits(&self.country, 3) {
            return error(reason!(
                BadCountry as digits_between(least = 1, most = 3),
                "country is not a country code of {least} to {most} digits, without '+'",
                was = "country is no country code of 1 to 3 digits, without '+'"
            ));
        }
        if !dialled(&self.international) {
            return error(reason!(
                BadNumber as digits_at_most(most = 8),
                "international is not a prefix of at most {most} digits",
                was = "international is no prefix of at most 8 digits"
            ));
        }
        if !dialled(&self.national) {
            return error(reason!(
                BadNumber as digits_at_most(most = 8),
                "national is not a prefix of at most {most} digits",
                was = "national is no prefix of at most 8 digits"
            ));
        }
        let fits = |number: &String| !number.is_empty() && digits(number, 8);
        if self.emergency.len() > 16 || !self.emergency.iter().all(fits) {
            return error(reason!(
                BadList as bad_short_numbers(most = 16, shortest = 1, longest = 8),
                "emergency is not a list of at most {most} numbers of {shortest} to {longest} digits",
                was = "emergency is no list of at most 16 numbers of 1 to 8 digits"
            ));
        }
        let is_short = |number: &String| number.len() >= 2 && digits(number, 6);
        let services = self.service_numbers.as_deref().unwrap_or_default();
        if services.len() > SERVICE_NUMBERS_MAX || !services.iter().all(is_short) {
            return error(reason!(
                BadList as bad_short_numbers(most = SERVICE_NUMBERS_MAX, shortest = 2, longest = 6),
                "service_numbers is not a list of at most {SERVICE_NUMBERS_MAX} numbers of {shortest} to \
                 {longest} digits"
            ));
        }
        Ok(())
    }
}
