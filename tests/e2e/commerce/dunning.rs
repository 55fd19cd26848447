//! An overdue invoice suspends its tenant, and paying it restores the service without staff.

use std::time::Duration;

use jiff::{ToSpan, Zoned};
use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use crate::commerce::payments::gateway::Gateway;
use crate::commerce::payments::payer::{Payer, text};
use crate::support::alerts::{await_cleared, await_raised};
use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::{Demo, clock_offset};
use crate::support::phone::Phone;
use crate::support::subnet;

/// The time left in the month at the start, enough to boot a cluster. The test then skips it.
const LEFT: Duration = Duration::from_secs(600);

/// The nodes' clocks are far ahead of the gateway's, so they would refuse its events. They poll instead.
fn start_before_the_month_ends() -> Demo {
    let net = subnet();
    let now = Zoned::now().in_tz("Europe/London").expect("a zone");
    let next_month = now.last_of_month().and_then(|last| last.checked_add(1.day())?.start_of_day());
    let ahead = now.duration_until(&next_month.expect("midnight")).as_secs() - LEFT.as_secs().cast_signed();
    Demo::start_new_with_env(net, &clock_offset(&format!("{ahead:+}s")))
}

/// Tenants that pay in arrears, and are suspended as soon as an invoice is issued.
fn config(tenants: [&str; 3]) -> Value {
    let tenant = |name: &str| {
        json!({"name": name, "domain": format!("{name}.example"), "timezone": "Europe/London",
            "dial_rules": {"country": "44", "international": "00", "national": "0", "emergency": ["999"]},
            "account": {"credit_limit": "100.00", "rate_deck": "retail", "plans": ["basic"],
                "invoices": {"issuer": "us", "address": [name], "due_days": 0}}})
    };
    json!({
        "rate_decks": [deck("retail", "+44", "0.01", "60/60")],
        "plans": [{"name": "basic", "currency": "USD", "monthly": "10000.00"}],
        "issuers": [{"name": "us", "address": ["Provider Ltd."]}],
        "dunning_policies": [{"name": "default", "steps": [{"after_days": 0, "action": "suspend"}]}],
        "tenants": tenants.map(tenant),
    })
}

fn assert_call_connects(caller: &mut Phone, carrier: &mut Phone, number: &str) {
    let mut outbound = caller.call(number);
    let inbound = answer_next_call(carrier);
    caller.expect(&mut outbound, 200);
    caller.hang_up(&mut outbound);
    carrier.await_bye(&inbound);
}

/// Waits for the suspension, and returns the overdue invoice.
fn await_suspension(payer: &Payer<'_>) -> Value {
    payer.await_at("standing", "the suspension", |now| now["standing"] == "suspended");
    payer.list("invoices").remove(0)
}

#[track_caller]
fn assert_is_settled(payer: &Payer<'_>) {
    assert_eq!(payer.get("standing")["standing"], "active");
    assert_eq!(payer.list("invoices")[0]["status"], "paid");
}

#[test]
fn a_suspended_tenant_can_call_for_an_emergency_and_calls_out_as_soon_as_it_has_paid() {
    let demo = start_before_the_month_ends();
    let names = ["acme", "globex", "initech"];
    let mut carrier = add_carrier(&demo, config(names));
    let gateway = Gateway::without_webhooks(&demo, "USD");
    let [by_card, by_transfer, collected] = names.map(|name| Payer { demo: &demo, node: 1, name });
    collected.save_card("pays");
    // Only an open month is invoiced. The preview waits until the leader has opened the accounts' first one.
    by_card.get("invoice-preview");
    demo.set_clocks_ahead(&[1, 2, 3], LEFT);

    let invoice = await_suspension(&by_card);
    await_raised(&demo, 2, AlertKind::InvoiceOverdue);
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut refused = ann.call("02079460123");
    ann.expect(&mut refused, 403);
    assert_call_connects(&mut ann, &mut carrier, "999");
    assert_call_connects(&mut ann, &mut carrier, "116123");
    assert_eq!(by_card.pay(&json!({"invoice": invoice["number"]}))["amount"], invoice["total"]);
    assert_call_connects(&mut ann, &mut carrier, "02079460123");
    assert_is_settled(&by_card);

    let invoice = await_suspension(&by_transfer);
    let number = text(&invoice, "number").trim_start_matches('0');
    by_transfer.post("bank-transfers", &json!({"invoice": number, "amount": "0.01", "reference": "first"}));
    assert_eq!(by_transfer.get("standing")["standing"], "suspended");
    by_transfer.post("bank-transfers", &json!({"invoice": number, "reference": "rest"}));
    assert_is_settled(&by_transfer);

    collected.await_at("invoices", "the collection", |list| list["items"][0]["status"] == "paid");
    assert_is_settled(&collected);
    await_cleared(&demo, 2, AlertKind::InvoiceOverdue);
    assert_eq!(gateway.amounts("charges").len(), 2);
}
