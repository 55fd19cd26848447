use serde_json::{Value, json};
use tandem_state::ClusterTime;
use tandem_state::billing::money::Money;
use tandem_state::commerce::{GatewayReport, NewPayment, Payment, PaymentMethod, PaymentState};

use super::event::report_of;
use super::*;

/// A pending payment of 20.00 GBP.
fn payment(method: PaymentMethod) -> Payment {
    Payment {
        id: 7,
        request: NewPayment { method, amount: Money(20_000_000), ..NewPayment::default() },
        state: PaymentState::Pending,
        currency: "GBP".into(),
        gateway: "card".into(),
        is_automatic: false,
        created: ClusterTime(0),
        finished: None,
        session: String::new(),
        checkout_url: String::new(),
        intent: String::new(),
        failure: String::new(),
        is_cancelling: false,
        refunds: Vec::new(),
        reported_refunds: Money(0),
        disputes: Vec::new(),
        saved_card: String::new(),
        creditor: None,
        booked_on: None,
        statement_line: String::new(),
        refunds_on_statement: Money(0),
        returned_twice: Money(0),
        debit: None,
    }
}

fn at_checkout(kind: &str, object: &Value) -> Option<GatewayReport> {
    report_of(&payment(PaymentMethod::Checkout), kind, object)
}

fn completed(payment_status: &str, amount: i64, currency: &str) -> Option<GatewayReport> {
    let session = json!({"id": "cs_1", "status": "complete", "payment_status": payment_status,
        "amount_total": amount, "currency": currency, "payment_intent": "pi_1"});
    at_checkout("checkout.session.completed", &session)
}

#[test]
fn a_session_is_credited_only_when_it_is_paid_with_our_amount_and_currency() {
    let report = completed("paid", 2000, "gbp").unwrap();
    assert_eq!((report.state, report.intent.as_str()), (Some(PaymentState::Succeeded), "pi_1"));
    assert_eq!(completed("unpaid", 2000, "gbp"), None);
    let only_recheck = Some(GatewayReport { recheck: true, ..GatewayReport::default() });
    assert_eq!(completed("paid", 20, "gbp"), only_recheck);
    assert_eq!(completed("paid", 2000, "jpy"), only_recheck);
}

#[test]
fn a_decline_fails_a_saved_cards_payment_but_not_a_checkout() {
    let intent = json!({"id": "pi_1", "status": "requires_payment_method",
        "last_payment_error": {"code": "card_declined", "message": "Your card has insufficient funds."}});
    assert_eq!(at_checkout("payment_intent.payment_failed", &intent), None);
    let report = read_intent(&payment(PaymentMethod::SavedCard), &intent).unwrap().unwrap();
    assert_eq!((report.state, report.needs_customer), (Some(PaymentState::Failed), false));
    assert_eq!(report.failure, "Your card has insufficient funds.");
}

#[test]
fn both_forms_of_a_demand_for_authentication_need_the_customer() {
    let refused = json!({"status": "requires_payment_method",
        "last_payment_error": {"code": "authentication_required"}});
    for intent in [refused, json!({"status": "requires_action"})] {
        let report = read_intent(&payment(PaymentMethod::SavedCard), &intent).unwrap().unwrap();
        assert_eq!((report.state, report.needs_customer), (Some(PaymentState::Failed), true));
    }
}

#[test]
fn an_inquiry_withdraws_nothing_and_a_won_dispute_is_reinstated() {
    let read = |transactions: Value| {
        let dispute =
            json!({"id": "dp_1", "amount": 2000, "currency": "gbp", "balance_transactions": transactions});
        read_dispute(&payment(PaymentMethod::Checkout), &dispute).map(|one| one.is_reinstated)
    };
    assert_eq!(read(json!([])), None);
    assert_eq!(read(json!([{"amount": -2000}])), Some(false));
    assert_eq!(read(json!([{"amount": -2000}, {"amount": 2000}])), Some(true));
}

#[test]
fn a_failed_refund_has_our_id_and_a_readable_reason() {
    let refund = json!({"id": "re_1", "amount": 500, "currency": "gbp", "status": "failed",
        "failure_reason": "lost_or_stolen_card", "metadata": {REFUND_KEY: "9"}});
    let read = at_checkout("refund.failed", &refund).unwrap().refunds.remove(0);
    assert_eq!((read.id, read.amount, read.state), (9, Money(5_000_000), PaymentState::Failed));
    assert_eq!(read.reason, "lost or stolen card");
}

#[test]
fn a_lost_dispute_returns_only_its_share_of_the_withdrawal() {
    let read = |status: &str| {
        let dispute = json!({"id": "dp_1", "amount": 2000, "currency": "gbp", "status": status,
            "balance_transactions": [{"amount": -2500}, {"amount": 750}]});
        let read = at_checkout("charge.dispute.funds_reinstated", &dispute).unwrap().disputes.remove(0);
        (read.amount, read.is_reinstated)
    };
    assert_eq!([read("lost"), read("won")], [(Money(14_000_000), false), (Money(20_000_000), true)]);
}

#[test]
fn a_final_decline_needs_the_customer() {
    let is_final = |error: Value| decline(&json!({"last_payment_error": error})).needs_customer;
    assert!(is_final(json!({"code": "card_declined", "decline_code": "stolen_card"})));
    assert!(is_final(json!({"decline_code": "do_not_honor", "advice_code": "do_not_try_again"})));
    assert!(!is_final(json!({"decline_code": "insufficient_funds", "advice_code": "try_again_later"})));
}
