//! Mandates and debits at the sandbox's Stripe.

use serde_json::{Value, json};
use tandem_sandbox::{Effect, Fault};

use super::{await_mail, customer, debit_of, invoice, open_amount, set_up};
use crate::commerce::payments::gateway::Gateway;
use crate::commerce::payments::payer::{PATIENCE, Payer, request, text};
use crate::support::demo::Demo;
use crate::support::eventually;

/// A gateway that debits as soon as the notice has left.
fn gateway(demo: &Demo, currency: &str) -> Gateway {
    let gateway = Gateway::start(demo, currency);
    let settings = json!({"schemes": ["sepa", "bacs", "ach"], "notice_days": 0});
    let config = json!({"payment_gateways": [{"name": currency.to_lowercase(), "direct_debit": settings}]});
    request(demo, 1, "POST", "/v1/config", &config.to_string()).ok();
    gateway
}

fn give_mandate(payer: &Payer<'_>) -> Value {
    let setup = payer.post("mandate-setups", &json!({}));
    payer.press_pay(&setup, "");
    payer.await_field(&setup, "state", "succeeded");
    payer.get("payment-settings")["mandate"].clone()
}

/// The IDs of the debits that the bank is working on.
fn processing(gateway: &Gateway) -> Vec<Value> {
    let all = gateway.objects("payment_intents").into_iter();
    all.filter(|one| one["status"] == "processing").map(|one| one["id"].clone()).collect()
}

/// Waits for a debit, and has the bank pay it, or refuse it with a code. Returns its PaymentIntent's ID.
fn end_debit(gateway: &Gateway, code: &str) -> Value {
    let intent = eventually(PATIENCE, "a submitted debit", || processing(gateway).pop());
    gateway.control("end-debit", &json!({"payment_intent": intent, "code": code}));
    intent
}

#[test]
fn each_scheme_collects_an_invoice_after_its_notice_and_a_return_reopens_it() {
    let demo = Demo::start();
    let server = set_up(&demo, "debit-schemes");
    for (scheme, currency) in [("sepa", "EUR"), ("bacs", "GBP"), ("ach", "USD")] {
        let (gateway, payer) = (gateway(&demo, currency), customer(&demo, 2, scheme, currency));
        let mandate = give_mandate(&payer);
        assert_eq!([&mandate["scheme"], &mandate["last4"]], [scheme, "3000"]);
        assert_eq!(mandate["reference"].is_string(), scheme != "ach");
        let number = invoice(&payer, "28.45");
        let (debit, intent) = (debit_of(&payer, &number), end_debit(&gateway, ""));
        await_mail(
            &server,
            &payer,
            &["Direct debit of", "28.45", &number, mandate["reference"].as_str().unwrap_or("")],
        );
        payer.await_field(&debit, "state", "succeeded");
        assert_eq!(open_amount(&payer, &number), "0.00");

        gateway.control("dispute", &json!({"payment_intent": intent}));
        payer.await_field(&debit, "disputed", "28.45");
        assert_eq!(open_amount(&payer, &number), "28.45");
        assert_eq!(payer.get("payment-settings")["mandate"], Value::Null);
        await_mail(&server, &payer, &["was returned", "Your mandate has ended"]);
        assert_eq!(gateway.amounts("charges"), [2845]);
    }
}

#[test]
fn a_mandate_waits_for_microdeposits_survives_a_lack_of_funds_and_ends_when_the_bank_revokes_it() {
    let demo = Demo::start();
    let _server = set_up(&demo, "debit-failures");
    let (gateway, payer) = (gateway(&demo, "USD"), customer(&demo, 2, "payer", "USD"));
    let setup = payer.post("mandate-setups", &json!({}));
    payer.press_pay(&setup, "microdeposits");
    let intent = gateway.objects("setup_intents").remove(0);
    payer.await_field(&setup, "gateway_reference", text(&intent, "id"));
    assert_eq!(payer.get("payment-settings")["mandate"], Value::Null);
    gateway.control("verify-account", &json!({"setup_intent": intent["id"]}));
    payer.await_field(&setup, "state", "succeeded");

    let first = debit_of(&payer, &invoice(&payer, "10.00"));
    end_debit(&gateway, "insufficient_funds");
    assert_eq!(payer.await_field(&first, "state", "failed")["debit"]["returned"], true);
    assert_eq!(payer.get("payment-settings")["mandate"]["usable"], true);

    gateway.control("revoke-mandate", &json!({"mandate": intent["mandate"]}));
    let second = debit_of(&payer, &invoice(&payer, "20.00"));
    assert_eq!(payer.await_field(&second, "state", "failed")["failure"], "The mandate was cancelled.");
    assert_eq!(payer.get("payment-settings")["mandate"], Value::Null);
    assert_eq!(gateway.amounts("payment_intents"), [1000]);
}

#[test]
fn an_invoice_is_debited_once_when_the_leader_dies_at_each_step() {
    let demo = Demo::start();
    let _server = set_up(&demo, "debit-failover");
    let holds = ["/payment_intents", "/confirm"]
        .map(|path| [Fault::before("POST", path, Effect::Hold), Fault::after("POST", path, Effect::Hold)]);
    for (round, hold) in holds.into_iter().flatten().enumerate() {
        let (gateway, name) = (gateway(&demo, "EUR"), format!("payer-{round}"));
        gateway.control("idempotency", &json!({"ignored": true}));
        let leader = eventually(PATIENCE, "a leader", || demo.leader(1));
        let payer = customer(&demo, leader % 3 + 1, &name, "EUR");
        give_mandate(&payer);
        gateway.hold_events();
        gateway.sandbox.inject(hold.clone());
        let debit = debit_of(&payer, &invoice(&payer, "28.45"));
        eventually(PATIENCE, "the held request", || (gateway.sandbox.held() > 0).then_some(()));
        demo.kill_watchdogs(&[leader]);
        eventually(PATIENCE, "a submitted debit", || processing(&gateway).pop());
        gateway.release_last(&hold);
        assert_eq!(processing(&gateway).len(), 1, "{hold:?}");
        end_debit(&gateway, "");
        gateway.repeat_and_reorder_events();
        payer.await_field(&debit, "state", "succeeded");
        assert_eq!(gateway.amounts("charges"), [2845], "{hold:?}");
        assert_eq!(payer.get("account")["balance"], "0.00", "{hold:?}");
        demo.restart(leader);
        eventually(PATIENCE, "the node is back", || {
            (demo.get(leader, "/readyz").ok()?.0 == 200).then_some(())
        });
    }
}
