//! The schemes, and the settings with which a gateway or an issuer collects.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::issuer::remainder_of_97;
use crate::config::{Issuer, PaymentGateway, ValidationError};

const NOTICE_DAYS_MAX: u32 = 30;
/// The SEPA Core rulebook's period, unless the creditor and the debtor have agreed on another.
const SEPA_NOTICE_DAYS: u32 = 14;

/// A direct debit scheme: `sepa` for EUR, `bacs` for GBP, or `ach` for USD.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DebitScheme {
    #[n(1)]
    Sepa,
    #[n(2)]
    Bacs,
    #[n(3)]
    Ach,
}

/// The direct debits that a gateway collects.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct GatewayDebits {
    /// Schemes. Those that are activated in the gateway's account. A customer gets the one of its currency.
    /// Example: `["sepa"]`.
    #[n(1)]
    pub schemes: Vec<DebitScheme>,
    /// Notice period. The days from Tandem's e-mail to the debit, up to 30. If omitted, it is 2 for SEPA, 3 for Bacs
    /// and 10 for ACH. Example: `5`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notice_days: Option<u32>,
}

/// An issuer's agreement with its bank to collect SEPA Core direct debits by file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SepaCreditor {
    /// Creditor identifier. In capitals, without spaces. Example: `"DE98ZZZ09999999999"`.
    #[n(1)]
    pub creditor_id: String,
    /// Notice period. The days from Tandem's e-mail to the debit, from 1 to 30. If omitted, it is 14. A shorter one
    /// must be agreed with the customers. Example: `5`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notice_days: Option<u32>,
}

impl DebitScheme {
    pub fn currency(self) -> &'static str {
        match self {
            DebitScheme::Sepa => "EUR",
            DebitScheme::Bacs => "GBP",
            DebitScheme::Ach => "USD",
        }
    }
}

fn check_notice(field: &'static str, days: Option<u32>, least: u32) -> Result<(), ValidationError> {
    if days.is_none_or(|days| (least..=NOTICE_DAYS_MAX).contains(&days)) {
        return Ok(());
    }
    Err(ValidationError::new(
        field,
        reason!(OutOfRange, "needs notice_days from {least} to {NOTICE_DAYS_MAX}"),
    ))
}

impl GatewayDebits {
    pub(crate) fn check(&self) -> Result<(), ValidationError> {
        let is_repeated = |scheme| self.schemes.iter().filter(|other| *other == scheme).nth(1).is_some();
        if self.schemes.is_empty() || self.schemes.iter().any(is_repeated) {
            let why = reason!(BadList, "needs one or more different schemes");
            return Err(ValidationError::new("direct_debit", why));
        }
        check_notice("direct_debit", self.notice_days, 0)
    }
}

impl PaymentGateway {
    /// The scheme by which the gateway debits in a currency.
    pub fn debit_scheme(&self, currency: &str) -> Option<DebitScheme> {
        self.direct_debit.as_ref()?.schemes.iter().copied().find(|scheme| scheme.currency() == currency)
    }

    /// Stripe's SEPA mandate agrees on two days. Regulation E asks for ten before a varying amount is debited.
    pub(super) fn notice_days(&self, scheme: DebitScheme) -> u32 {
        self.direct_debit.as_ref().and_then(|settings| settings.notice_days).unwrap_or(match scheme {
            DebitScheme::Sepa => 2,
            DebitScheme::Bacs => 3,
            DebitScheme::Ach => 10,
        })
    }
}

/// Whether a text is a BIC of 8 or 11 characters (ISO 9362).
pub(super) fn is_bic(text: &str) -> bool {
    let is_country = text.get(4..6).is_some_and(|code| code.bytes().all(|b| b.is_ascii_uppercase()));
    matches!(text.len(), 8 | 11) && is_country && is_capitals_and_digits(text)
}

fn is_capitals_and_digits(text: &str) -> bool {
    text.bytes().all(|b| b.is_ascii_uppercase() || b.is_ascii_digit())
}

/// The check digits cover the country and the national identifier, but not the business code between them.
fn is_creditor_id(text: &str) -> bool {
    let rotated = || text.chars().skip(7).chain(text.chars().take(4));
    (8..=35).contains(&text.len()) && is_capitals_and_digits(text) && remainder_of_97(rotated()) == Some(1)
}

/// An IBAN or a BIC in capitals and without spaces.
pub(super) fn compact(text: &str) -> String {
    text.replace(' ', "").to_ascii_uppercase()
}

impl SepaCreditor {
    pub(crate) fn check(&self, issuer: &Issuer) -> Result<(), ValidationError> {
        let why = if !is_creditor_id(&self.creditor_id) {
            reason!(BadFormat, "needs a creditor_id with the right check digits, such as DE98ZZZ09999999999")
        } else if issuer.iban.is_empty() {
            reason!(Required, "needs the issuer's iban, to which the debits are paid")
        } else if !issuer.bic.is_empty() && !is_bic(&compact(&issuer.bic)) {
            reason!(BadFormat, "needs a bic of 8 or 11 characters, or none")
        } else {
            return check_notice("sepa", self.notice_days, 1);
        };
        Err(ValidationError::new("sepa", why))
    }

    pub(super) fn notice_days(&self) -> u32 {
        self.notice_days.unwrap_or(SEPA_NOTICE_DAYS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_check_digits_of_a_creditor_identifier_ignore_its_business_code() {
        assert!(is_creditor_id("DE98ZZZ09999999999") && is_creditor_id("DE98AB109999999999"));
        assert!(!is_creditor_id("DE97ZZZ09999999999") && !is_creditor_id("DE98 ZZZ 09999999999"));
    }
}
