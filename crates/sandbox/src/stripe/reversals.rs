//! Refunds and disputes.

use serde_json::{Value, json};

use super::account::{Account, Answer, Error, number, text};
use super::cards::check_step;
use super::form::check;

impl Account {
    fn charge_of(&self, intent: &str) -> Answer {
        self.get("charge", text(&self.get("payment_intent", intent)?, "/latest_charge"))
    }

    pub(super) fn create_refund(&mut self, form: &Value) -> Answer {
        check(form, &["payment_intent"], &["amount", "metadata", "reason"])?;
        let charge = self.charge_of(text(form, "/payment_intent"))?;
        let (charge_id, refunded) = (text(&charge, "/id"), number(&charge, "/amount_refunded"));
        let left = number(&charge, "/amount") - refunded;
        let amount = form.get("amount").and_then(Value::as_i64).unwrap_or(left);
        if !(1..=left).contains(&amount) {
            return Err(Error::invalid(
                "amount_too_large",
                "The refund is greater than the unrefunded amount.",
            ));
        }
        check_step(amount, text(&charge, "/currency"))?;
        let id = self.create("re", "refund", form.clone());
        let fields = json!({"amount": amount, "currency": charge.get("currency"), "charge": charge_id,
            "status": "succeeded"});
        let refund = self.update(&id, fields);
        self.update(charge_id, json!({"amount_refunded": refunded + amount}));
        self.emit("refund.created", &id);
        self.emit("charge.refunded", charge_id);
        Ok(refund)
    }

    /// The customer's bank sends a refund back.
    pub(super) fn fail_refund(&mut self, id: &str) -> Answer {
        let refund = self.get("refund", id)?;
        if text(&refund, "/status") == "succeeded" {
            let charge = self.get("charge", text(&refund, "/charge"))?;
            let refunded = number(&charge, "/amount_refunded") - number(&refund, "/amount");
            self.update(text(&charge, "/id"), json!({"amount_refunded": refunded}));
            self.update(id, json!({"status": "failed", "failure_reason": "expired_or_canceled_card"}));
            self.emit("refund.updated", id);
            self.emit("refund.failed", id);
        }
        self.get("refund", id)
    }

    /// The customer's bank takes a payment back.
    pub(super) fn open_dispute(&mut self, intent: &str) -> Answer {
        let charge = self.charge_of(intent)?;
        let amount = number(&charge, "/amount");
        let dispute = json!({"payment_intent": intent, "charge": charge.get("id"), "amount": amount,
            "currency": charge.get("currency"), "status": "needs_response",
            "balance_transactions": [{"amount": -amount}]});
        let id = self.create("dp", "dispute", dispute);
        self.emit("charge.dispute.created", &id);
        self.emit("charge.dispute.funds_withdrawn", &id);
        self.get("dispute", &id)
    }

    /// The part of the charge that had been refunded comes back, so that the customer does not get it twice.
    pub(super) fn lose_dispute(&mut self, id: &str) -> Answer {
        let dispute = self.get("dispute", id)?;
        let refunded = number(&self.get("charge", text(&dispute, "/charge"))?, "/amount_refunded");
        let mut transactions = vec![json!({"amount": -number(&dispute, "/amount")})];
        transactions.extend((refunded > 0).then(|| json!({"amount": refunded})));
        let dispute = self.update(id, json!({"status": "lost", "balance_transactions": transactions}));
        self.emit("charge.dispute.closed", id);
        if refunded > 0 {
            self.emit("charge.dispute.funds_reinstated", id);
        }
        Ok(dispute)
    }

    pub(super) fn win_dispute(&mut self, id: &str) -> Answer {
        let amount = number(&self.get("dispute", id)?, "/amount");
        let transactions = json!([{"amount": -amount}, {"amount": amount}]);
        let dispute = self.update(id, json!({"status": "won", "balance_transactions": transactions}));
        self.emit("charge.dispute.closed", id);
        self.emit("charge.dispute.funds_reinstated", id);
        Ok(dispute)
    }
}
