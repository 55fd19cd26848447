//! Reads Stripe's objects for direct debits.

use serde_json::Value;
use tandem_state::billing::Day;
use tandem_state::commerce::GatewayReport;
use tandem_state::commerce::debit::{DebitScheme, GatewayMandate, Mandate, MandateSource};

use super::{failure, text};

const SCHEMES: [DebitScheme; 3] = [DebitScheme::Sepa, DebitScheme::Bacs, DebitScheme::Ach];
const REFUSED: &str = "The bank refused the debit.";
/// The error and decline codes after which no debit under the same mandate can succeed.
const FINAL_CODES: [&str; 14] = [
    "account_closed",
    "authorization_revoked",
    "bank_account_closed",
    "bank_account_invalid_details",
    "bank_account_restricted",
    "bank_account_unusable",
    "bank_ownership_changed",
    "debit_authorization_not_match",
    "debit_disputed",
    "debit_not_authorized",
    "invalid_account_number",
    "no_account",
    "payment_intent_mandate_invalid",
    "recipient_deceased",
];

/// Stripe's type of payment method for a scheme.
pub fn method_type(scheme: DebitScheme) -> &'static str {
    match scheme {
        DebitScheme::Sepa => "sepa_debit",
        DebitScheme::Bacs => "bacs_debit",
        DebitScheme::Ach => "us_bank_account",
    }
}

/// Reads a Mandate and its PaymentMethod. `None` unless that is a bank account that is attached to a customer.
pub fn read_mandate(mandate: &Value, method: &Value) -> Option<Mandate> {
    let kind = text(method, "/type");
    let scheme = SCHEMES.into_iter().find(|scheme| method_type(*scheme) == kind)?;
    method.get("customer")?.as_str().filter(|_| !is_revoked(mandate))?;
    Some(Mandate {
        scheme,
        reference: text(mandate, &format!("/payment_method_details/{kind}/reference")).to_owned(),
        holder: text(method, "/billing_details/name").chars().take(64).collect(),
        last4: text(method, &format!("/{kind}/last4")).to_owned(),
        signed: Day::default(),
        source: MandateSource::Gateway(GatewayMandate {
            gateway: String::new(),
            method: text(method, "/id").to_owned(),
            id: mandate.get("id")?.as_str()?.to_owned(),
        }),
    })
}

/// A Bacs mandate is `pending` for some days, and can be debited meanwhile.
pub fn is_revoked(mandate: &Value) -> bool {
    text(mandate, "/status") == "inactive"
}

/// A report that a debit has failed because its mandate is no longer valid.
pub fn revoked() -> GatewayReport {
    GatewayReport { needs_customer: true, ..failure("The mandate was cancelled.") }
}

/// The failure of a debit's PaymentIntent.
pub(super) fn refusal(intent: &Value) -> GatewayReport {
    let field = |name: &str| text(intent, &format!("/last_payment_error/{name}"));
    let is_final = [field("code"), field("decline_code")].iter().any(|code| FINAL_CODES.contains(code));
    let message = Some(field("message")).filter(|message| !message.is_empty()).unwrap_or(REFUSED);
    GatewayReport { needs_customer: is_final, ..failure(message) }
}
