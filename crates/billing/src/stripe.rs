//! Stripe's amounts, objects and webhook events, as reports for the state's payments.

mod amount;
mod debit;
mod event;
mod object;
mod signature;
#[cfg(test)]
mod tests;

use serde_json::Value;

pub use amount::to_units;
pub use debit::{is_revoked, method_type, read_mandate, revoked};
pub use event::{read_event, sealed_payment_of};
pub use object::{
    Reading, WrongAmount, decline, ended, failure, read_card, read_dispute, read_intent, read_refund,
    read_session,
};
pub use signature::{SignatureError, verify};

/// The metadata key of the tenant's ID.
pub const TENANT_KEY: &str = "tandem_tenant";
/// The metadata key of the payment's ID.
pub const PAYMENT_KEY: &str = "tandem_payment";
/// The metadata key of a refund's ID.
pub const REFUND_KEY: &str = "tandem_refund";

/// The string at a JSON pointer. It is empty if the field is missing or null.
pub fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}
