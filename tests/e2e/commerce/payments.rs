//! Card payments against the sandbox's Stripe. The tests share a cluster, and each has its own currency and gateway.

mod failover;
pub(crate) mod gateway;
mod http;
mod localstripe;
pub(crate) mod payer;

use std::sync::LazyLock;

use serde_json::{Value, json};
use tandem_sandbox::stripe::WEBHOOK_SECRET;
use tandem_sandbox::{Effect, Fault};
use tandem_state::alerts::AlertKind;

use self::gateway::{Gateway, call_api, send_event, webhook_url};
use self::http::send;
use self::payer::{PATIENCE, Payer, node_url, text};
use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::eventually;

fn shared_demo() -> &'static Demo {
    static DEMO: LazyLock<Demo> = LazyLock::new(Demo::start);
    &DEMO
}

fn start(tenant: &'static str, currency: &str) -> (Gateway, Payer<'static>) {
    (Gateway::start(shared_demo(), currency), Payer::create(shared_demo(), 2, tenant, currency))
}

/// Keeps Tandem from learning of a Checkout payment by polling.
fn block_polling(gateway: &Gateway) {
    gateway
        .sandbox
        .inject(Fault::before("GET", "/v1/checkout/sessions/", Effect::Status(503)).times(u32::MAX));
}

#[test]
fn a_webhook_that_comes_three_times_to_three_nodes_raises_the_balance_once() {
    let (gateway, payer) = start("thrice", "GBP");
    block_polling(&gateway);
    gateway.hold_events();
    let payment = payer.post("payments", &json!({"amount": "20.00"}));
    let back = format!("/t/thrice/billing?payment={}", text(&payment, "id"));
    assert_eq!(payer.press_pay(&payment, "pays"), node_url(payer.demo, 2, &back));
    payer.assert_books("0.00", &[]);

    let event = &gateway.objects("events")[0];
    assert_eq!(event["type"], "checkout.session.completed");
    let deliver = |node| send_event(&webhook_url(shared_demo(), node, "GBP"), WEBHOOK_SECRET, event);
    let statuses = std::thread::scope(|scope| {
        [1, 2, 3].map(|node| scope.spawn(move || deliver(node))).map(|sent| sent.join().expect("a status"))
    });
    assert_eq!(statuses, [200; 3]);
    payer.assert_books("20.00", &["20.00"]);
    gateway.repeat_and_reorder_events();
    payer.assert_books("20.00", &["20.00"]);
}

#[test]
fn only_the_payments_own_gateway_can_credit_it_and_only_with_its_amount() {
    let (gateway, payer) = start("wary", "NOK");
    let _other = Gateway::without_webhooks(payer.demo, "DKK");
    let payment = payer.post("payments", &json!({"amount": "20.00"}));
    payer.page_of(&payment);
    let deliver = |currency: &str, secret: &str, change: Value| {
        let mut session = gateway.objects("checkout/sessions").remove(0);
        (session["status"], session["payment_status"]) = ("complete".into(), "paid".into());
        session.as_object_mut().expect("an object").extend(change.as_object().expect("an object").clone());
        let event = json!({"type": "checkout.session.completed", "data": {"object": session}});
        send_event(&webhook_url(payer.demo, 3, currency), secret, &event)
    };
    assert_eq!(deliver("NOK", "whsec_wrong", json!({})), 400);
    assert_eq!(deliver("DKK", WEBHOOK_SECRET, json!({})), 200);
    assert_eq!(deliver("NOK", WEBHOOK_SECRET, json!({"amount_total": 20})), 200);
    assert_eq!(deliver("NOK", WEBHOOK_SECRET, json!({"id": "cs_duplicate"})), 200);
    assert_eq!(deliver("NOK", WEBHOOK_SECRET, json!({"id": "cs_foreign", "metadata": {}})), 200);
    payer.assert_books("0.00", &[]);
    assert_eq!(deliver("NOK", WEBHOOK_SECRET, json!({})), 200);
    payer.assert_books("20.00", &["20.00"]);
}

#[test]
fn eighty_yen_are_eighty_at_stripe_and_in_the_ledger_even_without_webhooks() {
    let gateway = Gateway::without_webhooks(shared_demo(), "JPY");
    let payer = Payer::create(shared_demo(), 3, "tokyo", "JPY");
    assert_eq!(payer.pay(&json!({"amount": "80"}))["amount"], "80");
    assert_eq!(gateway.amounts("charges"), [80]);
    payer.assert_books("80.00", &["80.00"]);
}

#[test]
fn a_gateway_that_is_down_raises_an_alert_until_the_payment_has_its_page() {
    // Other tests leave failing tasks on the shared cluster.
    let demo = Demo::start();
    let gateway = Gateway::without_webhooks(&demo, "USD");
    let payer = Payer::create(&demo, 2, "patient", "USD");
    gateway
        .sandbox
        .inject(Fault::before("POST", "/v1/checkout/sessions", Effect::Status(503)).times(u32::MAX));
    let payment = payer.post("payments", &json!({"amount": "20.00"}));
    await_raised(&demo, 3, AlertKind::TaskFailing);
    gateway.sandbox.clear_faults();
    payer.page_of(&payment);
    await_cleared(&demo, 3, AlertKind::TaskFailing);
}

#[test]
fn a_declined_attempt_leaves_the_page_open_and_cancelling_closes_it() {
    let (gateway, payer) = start("undecided", "EUR");
    let payment = payer.post("payments", &json!({"amount": "5.00"}));
    let page = payer.page_of(&payment);
    assert!(send("POST", &format!("{page}/decline"), &[], "").text.contains("Your card was declined."));
    gateway.repeat_and_reorder_events();
    assert_eq!(payer.list("payments")[0]["state"], "pending");

    payer.post(&format!("payments/{}/cancel", text(&payment, "id")), &Value::Null);
    payer.await_field(&payment, "state", "cancelled");
    assert_eq!(send("POST", &format!("{page}/pay"), &[], "").status, 400);

    let refused =
        payer.await_field(&payer.post("payments", &json!({"amount": "1000000.00"})), "state", "failed");
    assert_eq!(refused["failure"], "The amount must have at most eight digits.");
    payer.assert_books("0.00", &[]);
}

#[test]
fn automatic_top_ups_stop_at_the_daily_limit_and_when_the_bank_wants_the_customer() {
    let (gateway, payer) = start("automatic", "USD");
    let settings = json!({"auto_top_up": {"below": "100.00", "amount": "20.00", "daily_limit": "50.00"}});
    let card = payer.save_card("pays");
    payer.send("PUT", "payment-settings", &settings).ok();
    payer.await_at("account", "two top-ups", |account| account["balance"] == "40.00");

    // This tenant's top-up also shows that the accounts were reviewed again.
    let challenged = Payer::create(payer.demo, 1, "challenged", "USD");
    challenged.save_card("authenticates");
    challenged.send("PUT", "payment-settings", &settings).ok();
    let paused = challenged.await_at("payment-settings", "a pause", |now| now["paused"] == true);
    assert_eq!(paused["paused_until"], Value::Null, "only the customer ends this pause");
    assert_eq!(payer.list("payments").iter().filter(|one| one["automatic"] == true).count(), 2);
    assert_eq!(gateway.amounts("charges"), [2000, 2000]);

    payer.send("DELETE", &format!("cards/{card}"), &Value::Null).ok();
    let at_gateway =
        || call_api("GET", &gateway.sandbox.url(&format!("/stripe/v1/payment_methods/{card}")), "");
    eventually(PATIENCE, "the card is detached", || at_gateway()["customer"].is_null().then_some(()));
}

#[test]
fn after_a_change_of_the_stripe_account_old_cards_fail_clearly_and_new_ones_work() {
    let (_former, payer) = start("moved", "NZD");
    let lost = payer.save_card("pays");
    let gateway = Gateway::start(payer.demo, "NZD");
    let charge = |card: &str| payer.post("payments", &json!({"amount": "5.00", "card": card}));
    let failed = payer.await_field(&charge(&lost), "state", "failed");
    assert_eq!(failed["failure"], "The payment gateway no longer has this card. Save it again.");
    payer.await_field(&charge(&payer.save_card("pays")), "state", "succeeded");
    assert_eq!(gateway.amounts("charges"), [500]);
}

#[test]
fn refunds_are_booked_once_whoever_makes_them_and_are_undone_if_they_fail() {
    let (gateway, payer) = start("refunded", "CHF");
    let payment = payer.pay(&json!({"amount": "20.00"}));
    gateway.hold_events();
    payer.refund(&payment, "5.00");
    payer.await_field(&payment, "refunded", "5.00");
    let in_dashboard = format!("payment_intent={}&amount=300", text(&payment, "gateway_reference"));
    let second = call_api("POST", &gateway.sandbox.url("/stripe/v1/refunds"), &in_dashboard);
    gateway.repeat_and_reorder_events();
    payer.assert_books("12.00", &["20.00", "-5.00", "-3.00"]);

    gateway.control("fail-refund", &json!({"refund": second["id"]}));
    assert_eq!(payer.await_field(&payment, "refunded", "5.00")["refundable"], "15.00");
    payer.assert_books("15.00", &["20.00", "-5.00", "-3.00", "3.00"]);
}

#[test]
fn a_replayed_server_error_neither_blocks_a_payment_nor_repeats_a_refund() {
    let (gateway, payer) = start("unlucky", "SEK");
    gateway.control("server-errors", &json!({"times": 1}));
    let payment = payer.pay(&json!({"amount": "20.00"}));
    gateway.hold_events();
    gateway.control("server-errors", &json!({"times": 1}));
    payer.refund(&payment, "5.00");
    payer.await_field(&payment, "refunded", "5.00");
    assert_eq!((gateway.amounts("charges"), gateway.amounts("refunds")), (vec![2000], vec![500]));
}

#[test]
fn a_dispute_is_booked_even_if_its_events_come_before_the_payments_and_winning_it_undoes_it() {
    let (gateway, payer) = start("disputed", "AUD");
    block_polling(&gateway);
    gateway.hold_events();
    let payment = payer.post("payments", &json!({"amount": "20.00"}));
    payer.press_pay(&payment, "pays");
    let dispute =
        gateway.control("dispute", &json!({"payment_intent": gateway.objects("payment_intents")[0]["id"]}));
    gateway.control("release-events", &json!({"reversed": true}));
    payer.await_field(&payment, "disputed", "20.00");
    payer.assert_books("0.00", &["20.00", "-20.00"]);
    assert_eq!(payer.get("payment-settings")["paused"], true);

    gateway.hold_events();
    gateway.control("win-dispute", &json!({"dispute": dispute["id"]}));
    gateway.repeat_and_reorder_events();
    payer.assert_books("20.00", &["20.00", "-20.00", "20.00"]);
}

#[test]
fn a_lost_dispute_of_a_partly_refunded_payment_leaves_no_credit() {
    let (gateway, payer) = start("lost", "SGD");
    let payment = payer.pay(&json!({"amount": "100.00"}));
    payer.refund(&payment, "30.00");
    payer.await_field(&payment, "refunded", "30.00");
    let dispute = gateway.control("dispute", &json!({"payment_intent": text(&payment, "gateway_reference")}));
    payer.await_field(&payment, "disputed", "100.00");
    payer.assert_books("-30.00", &["100.00", "-30.00", "-100.00"]);
    // The gateway returns the refunded part.
    gateway.control("lose-dispute", &json!({"dispute": dispute["id"]}));
    payer.await_field(&payment, "disputed", "70.00");
    payer.assert_books("0.00", &["100.00", "-30.00", "-100.00", "30.00"]);
}
