//! Bank accounts, their mandates, and debits, which stay `processing` until a control route ends them.

use serde_json::{Value, json};

use super::account::{Account, Answer, Error, text};

/// The types of payment method, each with its only currency.
const TYPES: [(&str, &str); 3] = [("sepa_debit", "eur"), ("bacs_debit", "gbp"), ("us_bank_account", "usd")];

/// The type of bank account that a session or a PaymentIntent is for.
pub(super) fn debit_type(object: &Value) -> Option<&'static str> {
    TYPES.iter().map(|(kind, _)| *kind).find(|kind| *kind == text(object, "/payment_method_types/0"))
}

pub(super) fn check_currency(form: &Value) -> Result<(), Error> {
    match debit_type(form) {
        Some(kind) if !TYPES.contains(&(kind, text(form, "/currency"))) => {
            Err(Error::invalid("payment_method_invalid_parameter", "The currency is not that of the scheme."))
        }
        _ => Ok(()),
    }
}

impl Account {
    /// Creates a bank account with its mandate, and returns the session's new fields. With the behaviour
    /// `microdeposits`, the SetupIntent waits for `verify-account`.
    pub(super) fn give_mandate(&mut self, session: &Value, kind: &str, behaviour: &str) -> Value {
        let customer = session.get("customer");
        let method = json!({"type": kind, kind: {"last4": "3000"}, "customer": customer,
            "billing_details": {"name": "Jenny Rosen"}});
        let method = self.create("pm", "payment_method", method);
        let details = match kind {
            "us_bank_account" => json!({}),
            _ => json!({"reference": method.replace("pm_", "REF")}),
        };
        let mandate = json!({"status": if kind == "bacs_debit" { "pending" } else { "active" }, "type": "multi_use",
            "payment_method": method, "payment_method_details": {"type": kind, kind: details}});
        let mandate = self.create("mandate", "mandate", mandate);
        let intent = json!({"status": "requires_action", "payment_method": method, "mandate": mandate,
            "customer": customer, "metadata": session.pointer("/setup_intent_data/metadata")});
        let intent = self.create("seti", "setup_intent", intent);
        if behaviour != "microdeposits" {
            self.verify_account(&intent);
        }
        json!({"setup_intent": intent})
    }

    pub(super) fn verify_account(&mut self, intent: &str) -> Value {
        let verified = self.update(intent, json!({"status": "succeeded"}));
        self.emit("setup_intent.succeeded", intent);
        verified
    }

    /// The customer cancels the mandate at the bank.
    pub(super) fn revoke_mandate(&mut self, id: &str) -> Answer {
        self.get("mandate", id)?;
        let mandate = self.update(id, json!({"status": "inactive"}));
        self.emit("mandate.updated", id);
        Ok(mandate)
    }

    pub(super) fn submit_debit(&mut self, id: &str, intent: &Value, form: &Value) -> Answer {
        let mandate = self.get("mandate", text(form, "/mandate"))?;
        if text(&mandate, "/status") == "inactive"
            || mandate.get("payment_method") != intent.get("payment_method")
        {
            return Err(Error::invalid("payment_intent_mandate_invalid", "The mandate is not valid."));
        }
        let intent = self.update(id, json!({"status": "processing"}));
        self.emit("payment_intent.processing", id);
        Ok(intent)
    }

    /// The bank pays a debit, or refuses it if there is a `code`.
    pub(super) fn end_debit(&mut self, id: &str, code: &str) -> Answer {
        if text(&self.get("payment_intent", id)?, "/status") != "processing" {
            return Err(Error::invalid("payment_intent_unexpected_state", "The debit is not processing."));
        }
        if code.is_empty() {
            return self.collect(id);
        }
        self.decline(id, code, "The bank refused the debit.");
        self.get("payment_intent", id)
    }
}
