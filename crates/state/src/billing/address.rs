//! Structured postal addresses, for invoices, emergency services and port orders.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::DISPLAY_NAME_MAX;
use crate::config::ValidationError;

/// A postal address. Each part has up to 128 bytes and no line breaks. Example: `{"name": "Acme Ltd", "street": "2 Main
/// Street", "postcode": "EC1A 1BB", "city": "London", "country": "GB"}`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PostalAddress {
    /// Name. The legal name of the company or person. Required. Example: `"Acme Ltd"`.
    #[n(1)]
    pub name: String,
    /// Street. The street and house number. Required. Example: `"2 Main Street"`.
    #[n(2)]
    pub street: String,
    /// Second line. The floor, suite or building. Example: `"3rd floor"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub street_2: String,
    /// Postcode. The postal or ZIP code. Example: `"EC1A 1BB"`.
    #[n(4)]
    pub postcode: String,
    /// City. The city or town. Required. Example: `"London"`.
    #[n(5)]
    pub city: String,
    /// Region. The state or province, where addresses have one. Example: `"Greater London"`.
    #[n(6)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub region: String,
    /// Country. The ISO 3166-1 alpha-2 code. Required. Example: `"GB"`.
    #[n(7)]
    pub country: String,
}

impl PostalAddress {
    /// Validates the address as the value of `field`.
    pub fn check(&self, field: &'static str) -> Result<(), ValidationError> {
        let PostalAddress { name, street, street_2, postcode, city, region, country } = self;
        for (part, text) in [("name", name), ("street", street), ("city", city)] {
            if text.trim().is_empty() {
                return Err(ValidationError::new(field, reason!(Required, "needs a {part}")));
            }
        }
        if country.len() != 2 || !country.bytes().all(|b| b.is_ascii_uppercase()) {
            return Err(ValidationError::new(
                field,
                reason!(
                    BadCountry as expects(example = "GB"),
                    "needs a country code of two capitals, such as {example}"
                ),
            ));
        }
        [name, street, street_2, postcode, city, region]
            .into_iter()
            .try_for_each(|part| check_line(field, part))
    }

    /// The address as lines for a letter.
    pub fn lines(&self) -> Vec<String> {
        let PostalAddress { name, street, street_2, postcode, city, region, country } = self;
        let (town, next) = match country.as_str() {
            "US" | "PR" | "CA" | "AU" if region.is_empty() => (format!("{city} {postcode}"), String::new()),
            "US" | "PR" => (format!("{city}, {region} {postcode}"), String::new()),
            "CA" | "AU" => (format!("{city} {region} {postcode}"), String::new()),
            "GB" | "GG" | "IE" | "IM" | "JE" => (city.clone(), format!("{region} {postcode}")),
            "IN" | "NZ" | "SG" | "ZA" => (format!("{city} {postcode}"), region.clone()),
            _ => (format!("{postcode} {city}"), region.clone()),
        };
        let lines: [&str; 6] = [name, street, street_2, &town, &next, country];
        lines.into_iter().map(|line| line.trim().to_owned()).filter(|line| !line.is_empty()).collect()
    }
}

/// Validates one line of text, which may be empty.
pub(crate) fn check_line(field: &'static str, text: &str) -> Result<(), ValidationError> {
    if text.len() > DISPLAY_NAME_MAX || text.chars().any(char::is_control) {
        let why = reason!(
            BadFormat as too_long(most = DISPLAY_NAME_MAX),
            "must have at most {DISPLAY_NAME_MAX} bytes per line, and no line breaks"
        );
        return Err(ValidationError::new(field, why));
    }
    Ok(())
}

/// Validates the form of a VAT ID, which may be empty. EN 16931 requires the country prefix.
pub fn check_vat_id(field: &'static str, id: &str) -> Result<(), ValidationError> {
    let has_prefix = id.bytes().take(2).all(|b| b.is_ascii_uppercase());
    let is_plain = id.bytes().all(|b| b.is_ascii_alphanumeric() || b" .-+*".contains(&b));
    if id.is_empty() || (has_prefix && is_plain && (4..=32).contains(&id.len())) {
        return Ok(());
    }
    Err(ValidationError::new(
        field,
        reason!(BadFormat as expects(example = "GB123456789"), "must start with its country code, such as {example}"),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_postcode_is_where_its_country_puts_it() {
        for ([postcode, city, region, country], expected) in [
            (["78701", "Austin", "TX", "US"], "Austin, TX 78701/US"),
            (["K1A 0B1", "Ottawa", "ON", "CA"], "Ottawa ON K1A 0B1/CA"),
            (["10115", "Berlin", "", "DE"], "10115 Berlin/DE"),
            (["LS1 4AP", "Leeds", "", "GB"], "Leeds/LS1 4AP/GB"),
        ] {
            let [postcode, city, region, country] = [postcode, city, region, country].map(str::to_owned);
            let address = PostalAddress { postcode, city, region, country, ..PostalAddress::default() };
            assert_eq!(address.lines().join("/"), expected);
        }
    }
}
