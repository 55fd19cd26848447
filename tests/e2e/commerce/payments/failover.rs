//! The leader dies in the middle of a request to the gateway, which also loses responses, repeats requests, forgets
//! idempotency keys, and repeats and reorders its events.

use serde_json::json;
use tandem_sandbox::{Effect, Fault};

use super::gateway::Gateway;
use super::payer::{PATIENCE, Payer, text};
use crate::support::demo::Demo;
use crate::support::eventually;

/// The requests of [`pay_charge_and_refund`], in order.
const STEPS: [(&str, &str); 8] = [
    ("POST", "/customers"),
    ("POST", "/checkout/sessions"),
    ("GET", "/checkout/sessions"),
    ("GET", "/payment_methods"),
    ("POST", "/payment_intents"),
    ("GET", "/payment_intents"),
    ("POST", "/confirm"),
    ("POST", "/refunds"),
];

fn pay_charge_and_refund(payer: &Payer<'_>) {
    payer.pay(&json!({"amount": "20.00", "save_card": true}));
    let settings = payer.await_at("payment-settings", "a card", |now| now["cards"][0].is_object());
    let charge =
        payer.post("payments", &json!({"amount": "10.00", "card": text(&settings["cards"][0], "id")}));
    payer.await_field(&charge, "state", "succeeded");
    payer.refund(&charge, "4.00");
    payer.await_field(&charge, "refunded", "4.00");
}

fn unreliable_gateway(demo: &Demo, hold: Fault) -> Gateway {
    let gateway = Gateway::start(demo, "GBP");
    // Only the key can stop a refund that arrives after the next leader has looked for it.
    let needs_keys = hold.path == "/refunds" && !hold.after;
    gateway.control("idempotency", &json!({"ignored": !needs_keys}));
    gateway.hold_events();
    let lost_response = Fault::after(&hold.method, &hold.path, Effect::Drop);
    let repetitions =
        ["/checkout/sessions", "/confirm"].map(|path| Fault::before("POST", path, Effect::Repeat));
    [hold, lost_response].into_iter().chain(repetitions).for_each(|fault| gateway.sandbox.inject(fault));
    gateway
}

/// Kills the leader while the gateway holds its request. Returns the killed node.
fn kill_leader_at(demo: &Demo, tenant: &str, hold: Fault) -> u8 {
    let step = format!("{hold:?}");
    let gateway = unreliable_gateway(demo, hold.clone());
    let leader = eventually(PATIENCE, "a leader", || demo.leader(1));
    let payer = Payer::create(demo, leader % 3 + 1, tenant, "GBP");
    std::thread::scope(|scope| {
        scope.spawn(|| pay_charge_and_refund(&payer));
        eventually(PATIENCE, &step, || (gateway.sandbox.held() > 0).then_some(()));
        demo.kill_watchdogs(&[leader]);
    });
    gateway.release_last(&hold);
    gateway.repeat_and_reorder_events();
    assert_eq!(gateway.amounts("charges"), [2000, 1000], "{step}");
    assert_eq!(gateway.amounts("refunds"), [400], "{step}");
    payer.assert_books("26.00", &["20.00", "10.00", "-4.00"]);
    leader
}

#[test]
fn a_card_is_charged_once_when_the_leader_dies_before_it_learns_of_the_charge() {
    kill_leader_at(&Demo::start(), "payer", Fault::after("POST", "/confirm", Effect::Hold));
}

#[test]
fn the_ledger_reconciles_when_the_leader_dies_at_each_step() {
    let demo = Demo::start();
    let holds = STEPS.into_iter().flat_map(|(method, path)| {
        let unsent = (method == "POST").then(|| Fault::before(method, path, Effect::Hold));
        unsent.into_iter().chain([Fault::after(method, path, Effect::Hold)])
    });
    for (round, hold) in holds.enumerate() {
        let killed = kill_leader_at(&demo, &format!("payer-{round}"), hold);
        demo.restart(killed);
        eventually(PATIENCE, "the node is back", || {
            (demo.get(killed, "/readyz").ok()?.0 == 200).then_some(())
        });
    }
}
