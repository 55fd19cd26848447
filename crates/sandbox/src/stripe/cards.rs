//! Customers, their saved cards, and charges.

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::account::{Account, Answer, Error, number, text};
use super::debits::{check_currency, debit_type};
use super::form::check;

/// The last digits of the cards that refuse off-session charges. They are those of Stripe's test cards.
const DECLINES: &str = "0341";
const AUTHENTICATES: &str = "3184";

/// Refuses thousandths in a currency with three decimals.
pub(super) fn check_step(amount: i64, currency: &str) -> Result<(), Error> {
    if ["bhd", "jod", "kwd", "omr", "tnd"].contains(&currency) && amount % 10 != 0 {
        return Err(Error::invalid("parameter_invalid_integer", "The amount must be a multiple of 10."));
    }
    Ok(())
}

/// Refuses an amount that cannot be charged. The higher minimums of some currencies are not modelled.
pub(super) fn check_charge(amount: i64, currency: &str) -> Result<(), Error> {
    let minimum = if currency == "gbp" { 30 } else { 50 };
    if ["gbp", "usd", "eur", "chf", "jpy"].contains(&currency) && amount < minimum {
        return Err(Error::invalid("amount_too_small", "The amount is below the minimum charge."));
    }
    check_step(amount, currency)
}

impl Account {
    pub(super) fn create_customer(&mut self, form: &Value) -> Answer {
        check(form, &[], &["name", "email", "metadata"])?;
        let id = self.create("cus", "customer", form.clone());
        self.get("customer", &id)
    }

    /// Creates a card that later `declines`, or `authenticates`, or else pays. `customer` is null unless it is saved.
    pub(super) fn create_card(&mut self, behaviour: &str, customer: Option<&Value>) -> String {
        let last4 = match behaviour {
            "declines" => DECLINES,
            "authenticates" => AUTHENTICATES,
            _ => "4242",
        };
        let card = json!({"brand": "visa", "last4": last4, "exp_month": 12, "exp_year": 2040});
        self.create("pm", "payment_method", json!({"type": "card", "card": card, "customer": customer}))
    }

    pub(super) fn detach_card(&mut self, id: &str) -> Answer {
        if text(&self.get("payment_method", id)?, "/customer").is_empty() {
            return Err(Error::invalid(
                "payment_method_unexpected_state",
                "The card is not attached to a customer.",
            ));
        }
        Ok(self.update(id, json!({"customer": null})))
    }

    /// The saved card of a PaymentIntent.
    fn card_of(&self, intent: &Value) -> Answer {
        let card = self.get("payment_method", text(intent, "/payment_method"))?;
        if card.get("customer") != intent.get("customer") {
            return Err(Error::invalid("payment_method_unexpected_state", "The card is not the customer's."));
        }
        Ok(card)
    }

    pub(super) fn create_intent(&mut self, form: &Value) -> Answer {
        check(
            form,
            &["amount", "currency", "customer", "payment_method"],
            &["payment_method_types", "metadata"],
        )?;
        check_charge(number(form, "/amount"), text(form, "/currency"))?;
        check_currency(form)?;
        if text(&self.card_of(form)?, "/type") != debit_type(form).unwrap_or("card") {
            return Err(Error::invalid(
                "payment_intent_incompatible_payment_method",
                "Its type is not allowed.",
            ));
        }
        let id = self.create("pi", "payment_intent", form.clone());
        self.update(&id, json!({"status": "requires_confirmation", "amount_received": 0}));
        self.emit("payment_intent.created", &id);
        self.get("payment_intent", &id)
    }

    pub(super) fn confirm_intent(&mut self, id: &str, form: &Value) -> Answer {
        check(form, &["off_session"], &["mandate"])?;
        let intent = self.get("payment_intent", id)?;
        if text(&intent, "/status") != "requires_confirmation" {
            return Err(Error::invalid(
                "payment_intent_unexpected_state",
                "This PaymentIntent cannot be confirmed.",
            ));
        }
        match text(&self.card_of(&intent)?, "/card/last4") {
            _ if debit_type(&intent).is_some() => self.submit_debit(id, &intent, form),
            DECLINES => Err(self.decline(id, "card_declined", "Your card was declined.")),
            AUTHENTICATES => {
                Err(self.decline(id, "authentication_required", "Your card requires authentication."))
            }
            _ => self.collect(id),
        }
    }

    pub(super) fn decline(&mut self, id: &str, code: &str, message: &str) -> Error {
        let error = json!({"type": "card_error", "code": code, "message": message});
        self.update(
            id,
            json!({"status": "requires_payment_method", "payment_method": null, "last_payment_error": error}),
        );
        self.emit("payment_intent.payment_failed", id);
        Error(StatusCode::PAYMENT_REQUIRED, error)
    }

    /// Takes the money of a PaymentIntent.
    pub(super) fn collect(&mut self, id: &str) -> Answer {
        let intent = self.get("payment_intent", id)?;
        let (amount, currency, metadata) =
            (intent.get("amount"), intent.get("currency"), intent.get("metadata"));
        let charge = json!({"payment_intent": id, "amount": amount, "currency": currency, "metadata": metadata,
            "amount_refunded": 0, "status": "succeeded", "paid": true});
        let charge = self.create("ch", "charge", charge);
        let paid = json!({"status": "succeeded", "amount_received": amount, "latest_charge": charge,
            "last_payment_error": null});
        let intent = self.update(id, paid);
        self.emit("charge.succeeded", &charge);
        self.emit("payment_intent.succeeded", id);
        Ok(intent)
    }
}
