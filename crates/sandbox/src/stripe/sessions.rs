//! Checkout Sessions.

use serde_json::{Value, json};

use super::account::{Account, Answer, Error, number, text};
use super::cards::check_charge;
use super::debits::{check_currency, debit_type};
use super::form::check;

const SESSION: &str = "checkout.session";
const OPTIONAL: [&str; 9] = [
    "cancel_url",
    "client_reference_id",
    "currency",
    "customer",
    "line_items",
    "metadata",
    "payment_intent_data",
    "payment_method_types",
    "setup_intent_data",
];

pub(super) fn is_setup(session: &Value) -> bool {
    text(session, "/mode") == "setup"
}

pub(super) fn saves_card(session: &Value) -> bool {
    is_setup(session) || text(session, "/payment_intent_data/setup_future_usage") == "off_session"
}

impl Account {
    /// The session keeps all fields of its form, which is more than Stripe returns.
    pub(super) fn create_session(&mut self, form: &Value) -> Answer {
        check(form, &["mode", "success_url"], &OPTIONAL)?;
        check_currency(form)?;
        if saves_card(form) {
            self.get("customer", text(form, "/customer"))?;
        }
        let amount =
            number(form, "/line_items/0/price_data/unit_amount") * number(form, "/line_items/0/quantity");
        if !is_setup(form) && amount > 99_999_999 {
            return Err(Error::invalid("amount_too_large", "The amount must have at most eight digits."));
        }
        if !is_setup(form) {
            check_charge(amount, text(form, "/line_items/0/price_data/currency"))?;
        }
        let id = self.create("cs_test", SESSION, form.clone());
        let fields = json!({"url": format!("{}/checkout/{id}", self.base_url), "status": "open", "payment_intent": null,
            "payment_status": if is_setup(form) { "no_payment_required" } else { "unpaid" },
            "amount_total": (!is_setup(form)).then_some(amount)});
        Ok(self.update(&id, fields))
    }

    pub(super) fn open_session(&self, id: &str) -> Answer {
        let open = Some(self.get(SESSION, id)?).filter(|session| text(session, "/status") == "open");
        open.ok_or_else(|| Error::invalid("checkout_session_not_open", "This payment page is closed."))
    }

    pub(super) fn expire_session(&mut self, id: &str) -> Answer {
        self.open_session(id)?;
        let session = self.update(id, json!({"status": "expired", "url": null}));
        self.emit("checkout.session.expired", id);
        Ok(session)
    }

    /// The session's PaymentIntent, which the first attempt to pay creates.
    fn intent_of(&mut self, session: &Value) -> String {
        if let Some(known) = session.get("payment_intent").and_then(Value::as_str) {
            return known.to_owned();
        }
        let intent = json!({"amount": session.get("amount_total"), "currency": session.get("currency"),
            "customer": session.get("customer"), "metadata": session.pointer("/payment_intent_data/metadata")});
        let intent = self.create("pi", "payment_intent", intent);
        self.update(text(session, "/id"), json!({"payment_intent": intent}));
        intent
    }

    /// A failed attempt, after which the page stays open.
    pub(super) fn decline_session(&mut self, id: &str) -> Answer {
        let session = self.open_session(id)?;
        if !is_setup(&session) {
            let intent = self.intent_of(&session);
            self.decline(&intent, "card_declined", "Your card was declined.");
        }
        Ok(session)
    }

    /// The customer enters a card that has this behaviour in later charges.
    pub(super) fn complete_session(&mut self, id: &str, behaviour: &str) -> Answer {
        let session = self.open_session(id)?;
        let fields = if let Some(kind) = debit_type(&session) {
            self.give_mandate(&session, kind, behaviour)
        } else {
            let card = self.create_card(behaviour, session.get("customer").filter(|_| saves_card(&session)));
            if is_setup(&session) { self.set_up(&session, &card) } else { self.pay(&session, &card)? }
        };
        self.update(id, fields);
        let session = self.update(id, json!({"status": "complete", "url": null}));
        self.emit("checkout.session.completed", id);
        Ok(session)
    }

    fn set_up(&mut self, session: &Value, card: &str) -> Value {
        let intent = json!({"status": "succeeded", "payment_method": card, "customer": session.get("customer"),
            "metadata": session.pointer("/setup_intent_data/metadata")});
        let intent = self.create("seti", "setup_intent", intent);
        self.emit("setup_intent.succeeded", &intent);
        json!({"setup_intent": intent})
    }

    fn pay(&mut self, session: &Value, card: &str) -> Answer {
        let intent = self.intent_of(session);
        self.update(&intent, json!({"payment_method": card}));
        self.collect(&intent)?;
        Ok(json!({"payment_status": "paid"}))
    }
}
