//! Invoice issuers: the provider's companies.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::address::check_line;
use super::money::Money;
use super::peppol::check_scheme_at;
use super::rate_deck::check_currency;
use super::{Treatment, check_peppol_id};
use crate::bounds::{DISPLAY_NAME_MAX, ISSUERS_MAX, excerpt};
use crate::commerce::debit::SepaCreditor;
use crate::config::{
    Common, PostalAddress, Resource, ResourceEnv, ValidationError, check_email, check_name, check_vat_id,
};
use crate::ids::TenantId;
use crate::tables::State;
use crate::tenants::brand::check_logo;

/// The company that issues invoices, as it appears in their header and footer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Issuer {
    /// Name. The name by which accounts refer to the issuer. Example: `"tandem-ltd"`.
    #[n(1)]
    pub name: String,
    /// Address. The company's name and postal address: 1 to 6 lines of up to 128 bytes each. Example: `["Provider
    /// Ltd.", "1 Exchange Street", "London"]`.
    #[n(2)]
    pub address: Vec<String>,
    /// Footer. Up to 256 bytes of text at the bottom of an invoice, such as the tax number and bank account. Example:
    /// `"VAT GB 123 4567 89"`.
    #[n(3)]
    pub foot: String,
    /// Postal address. The legal name and structured address, which replace `address`. E-invoices need it.
    #[n(4, since = 3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postal_address: Option<PostalAddress>,
    /// VAT ID. With its country prefix. E-invoices with tax or reverse charge need it. Example: `"GB123456789"`.
    #[n(5, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub vat_id: String,
    /// Registration number. The number in the company register. Example: `"01234567"`.
    #[n(6, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub registration_number: String,
    /// IBAN. The account for bank transfers. Example: `"GB33BUKB20201555555555"`.
    #[n(7, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub iban: String,
    /// BIC. The bank of that account. Example: `"BUKBGB22"`.
    #[n(8, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub bic: String,
    /// E-mail address. The contact for questions about invoices. Example: `"billing@provider.example"`.
    #[n(9, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub email: String,
    /// Logo. A PNG or JPEG image of at most 48 KiB, as a Base64 data URL. Example:
    /// `"data:image/png;base64,iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg=="`.
    #[n(10, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub logo: String,
    /// Currency. The issuer's national currency. An invoice in another also states its tax in this one, which needs an
    /// exchange rate. If omitted, the issuer keeps its currency; an empty string removes it. Example: `"GBP"`.
    #[n(11, since = 5)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// Number series. The issuer's own invoice numbers, in place of the common sequence. If omitted, the issuer keeps
    /// its series; an empty object removes it.
    #[n(12, since = 5)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub series: Option<NumberSeries>,
    /// Peppol ID. The issuer's address in the Peppol network: a scheme, a colon and the identifier. Without one, the
    /// VAT ID is the address. If omitted, the issuer keeps its ID; an empty string removes it. Example:
    /// `"0088:5790000435968"`.
    #[n(20, since = 5)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peppol_id: Option<String>,
    /// Telephone. The contact for questions about invoices, which Peppol requires within Germany. If omitted, the
    /// issuer keeps it; an empty string removes it. Example: `"(020) 7946 0000"`.
    #[n(21, since = 5)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub telephone: Option<String>,
    /// Reseller. The tenant that manages the issuer. Only its customers can have it. Once set, it stays. Example:
    /// `"partner"`.
    #[n(30, since = 5)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reseller: String,
    /// Time zone. The IANA zone in which documents and payments are dated. Without one, they are dated in each
    /// customer's. If omitted, the issuer keeps its zone; an empty string removes it. Example: `"Europe/London"`.
    #[n(31, since = 6)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timezone: Option<String>,
    /// SEPA direct debit. With it, the issuer collects invoices by file, to its IBAN. If omitted, the issuer keeps the
    /// setting; an empty object removes it.
    #[n(37, since = 7)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sepa: Option<SepaCreditor>,
}

/// Invoice numbers that consist of a prefix and eight digits.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NumberSeries {
    /// Prefix. Up to 16 letters, digits, hyphens and underscores. It begins with a letter, and does not end with a
    /// digit. Example: `"INV-"`.
    #[n(1)]
    pub prefix: String,
    /// First number. The lowest number of a new document, up to 90,000,000. If omitted, it is 1. Example: `1001`.
    #[n(2)]
    pub first: u32,
}

const PREFIX_MAX: usize = 16;
/// Leaves room for more documents than a cluster can hold.
const FIRST_NUMBER_MAX: u32 = 90_000_000;

impl NumberSeries {
    /// The padding makes the numbers of a series sort in numeric order.
    pub fn number(&self, nth: u64) -> String {
        format!("{}{nth:08}", self.prefix)
    }

    /// The whole number for one that is typed without its leading zeros, such as `17` or `INV-1001`.
    pub fn padded(typed: &str) -> String {
        let prefix = typed.trim_end_matches(|c: char| c.is_ascii_digit());
        match typed.strip_prefix(prefix).unwrap_or_default() {
            "" => typed.to_owned(),
            digits => format!("{prefix}{digits:0>8}"),
        }
    }

    /// The digits at the end of a number.
    pub(crate) fn nth_of(number: &str) -> Option<u64> {
        number.rsplit(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
    }

    /// A number is a part of URLs and file names, and must split into its prefix and its digits in one way only.
    fn check(&self) -> Result<(), ValidationError> {
        let prefix = &self.prefix;
        let is_plain = prefix.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_');
        let is_delimited = prefix.starts_with(|c: char| c.is_ascii_alphabetic())
            && !prefix.ends_with(|c: char| c.is_ascii_digit());
        if !is_plain || !is_delimited || prefix.len() > PREFIX_MAX {
            let why = reason!(
                BadFormat,
                "needs a prefix of up to {PREFIX_MAX} letters, digits, - and _ that begins with a letter and does not \
                 end with a digit"
            );
            return Err(ValidationError::new("series", why));
        }
        if self.first > FIRST_NUMBER_MAX {
            let why = reason!(OutOfRange, "has a first number above {FIRST_NUMBER_MAX}");
            return Err(ValidationError::new("series", why));
        }
        Ok(())
    }
}

impl Common {
    /// An issuer's own series, or else the common one, which has no prefix.
    pub fn series_of(&self, issuer: &str) -> NumberSeries {
        self.find::<Issuer>(TenantId::PROVIDER, issuer).and_then(|one| one.series.clone()).unwrap_or_default()
    }

    /// The pair of currencies for which an invoice with this treatment needs an exchange rate, if there is none.
    pub fn missing_exchange_rate(&self, tenant: TenantId, treatment: &Treatment) -> Option<String> {
        let own = self.find::<Issuer>(TenantId::PROVIDER, &treatment.issuer)?.currency.as_ref()?;
        let invoiced = &self.tenant(tenant)?.currency;
        let is_missing = !treatment.taxes.is_empty() && self.convert(Money(0), invoiced, own).is_none();
        is_missing.then(|| format!("{invoiced}-{own}"))
    }
}

/// The maximum number of lines in an address.
const LINES_MAX: usize = 6;

/// Checks that an address fits into an envelope's window.
pub(crate) fn check_address(field: &'static str, lines: &[String]) -> Result<(), ValidationError> {
    if lines.len() > LINES_MAX || lines.iter().any(|line| line.len() > DISPLAY_NAME_MAX) {
        return Err(ValidationError::new(
            field,
            reason!(
                BadList as bad_entries(most = LINES_MAX, longest = DISPLAY_NAME_MAX),
                "is more than {LINES_MAX} lines of {DISPLAY_NAME_MAX} bytes"
            ),
        ));
    }
    Ok(())
}

/// The remainder of ISO 7064 MOD 97-10, in which a letter counts as two digits.
pub(crate) fn remainder_of_97(text: impl Iterator<Item = char>) -> Option<u32> {
    let mut digits = text.map(|c| c.to_digit(36));
    digits.try_fold(0, |rest, digit| digit.map(|d| (rest * if d < 10 { 10 } else { 100 } + d) % 97))
}

/// Checks an IBAN's length and check digits (ISO 13616).
pub(crate) fn is_iban(text: &str) -> bool {
    let plain: Vec<char> = text.chars().filter(|c| *c != ' ').collect();
    let rest = remainder_of_97(plain.iter().skip(4).chain(plain.iter().take(4)).copied());
    (15..=34).contains(&plain.len()) && text.len() <= 42 && rest == Some(1)
}

impl Issuer {
    fn check_details(&self) -> Result<(), ValidationError> {
        self.postal_address.as_ref().map_or(Ok(()), |address| address.check("postal_address"))?;
        check_vat_id("vat_id", &self.vat_id)?;
        check_line("registration_number", &self.registration_number)?;
        check_line("bic", &self.bic)?;
        check_line("timezone", self.timezone.as_deref().unwrap_or_default())?;
        self.currency.as_deref().map_or(Ok(()), check_currency)?;
        self.series.as_ref().map_or(Ok(()), NumberSeries::check)?;
        self.peppol_id.as_deref().map_or(Ok(()), |id| check_peppol_id("peppol_id", id))?;
        check_line("telephone", self.telephone.as_deref().unwrap_or_default())?;
        if !self.iban.is_empty() && !is_iban(&self.iban) {
            return Err(ValidationError::new(
                "iban",
                reason!(BadFormat as bad_check_digits, "has a wrong length or wrong check digits"),
            ));
        }
        self.sepa.as_ref().map_or(Ok(()), |sepa| sepa.check(self))?;
        if !self.email.is_empty() {
            check_email("email", &self.email)?;
        }
        match self.logo.split_once(';') {
            _ if self.logo.is_empty() => Ok(()),
            Some(("data:image/png" | "data:image/jpeg", _)) => check_logo(&self.logo),
            _ => Err(reason!(BadFormat, "must be a PNG or JPEG image, as a data URL")),
        }
        .map_err(|why| ValidationError::new("logo", why))
    }
}

impl Resource for Issuer {
    const NOUN: &'static str = "issuer";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = ISSUERS_MAX;
    const CLAIM: &'static str = "invoice number prefix";

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn prepare(
        &mut self,
        _: Option<&Issuer>,
        _domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let Some(unknown) = self.timezone.as_deref().filter(|zone| !edge.is_time_zone(zone)) else {
            return Ok(());
        };
        let why = reason!(
            BadTimeZone as expects(example = "Europe/London"),
            "cannot be {}: give an IANA name such as {example}",
            excerpt(unknown)
        );
        Err(ValidationError::new("timezone", why))
    }

    fn check_at(&self, apply_version: u16) -> Result<(), ValidationError> {
        self.check()?;
        check_scheme_at("peppol_id", self.peppol_id.as_deref(), apply_version)
    }

    fn claim(&self) -> Option<&str> {
        self.series.as_ref().map(|series| series.prefix.as_str())
    }

    fn keep_runtime_fields(&mut self, former: &Self) {
        if self.reseller.is_empty() {
            self.reseller.clone_from(&former.reseller);
        }
    }

    fn is_ordered(&self, _: &State, _: TenantId) -> bool {
        !self.reseller.is_empty()
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if !self.reseller.is_empty() {
            check_name("reseller", &self.reseller)?;
        }
        check_address("address", &self.address)?;
        self.check_details()?;
        if self.address.is_empty() && self.postal_address.is_none() {
            return Err(ValidationError::new("address", reason!(Required as required, "is missing")));
        }
        if self.foot.len() > 2 * DISPLAY_NAME_MAX {
            return Err(ValidationError::new(
                "foot",
                reason!(TooLong as too_long(most = 2 * DISPLAY_NAME_MAX), "is longer than {most} bytes"),
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_number_needs_no_leading_zeros() {
        let typed = ["17", "INV-1001", "INV-2028-7", "INV-00001001", ""];
        let expected = ["00000017", "INV-00001001", "INV-2028-00000007", "INV-00001001", ""];
        assert_eq!(typed.map(NumberSeries::padded), expected);
    }
}
