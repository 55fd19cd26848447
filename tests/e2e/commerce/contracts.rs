//! A quarter in advance and a termination are invoiced once, although the leader fails at the month's end.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::invoices::until_the_month_ends;
use crate::support::demo::{self, Demo};
use crate::support::mails::MailServer;
use crate::support::{SOON, eventually, subnet};

/// The time left in the month at the start. The test skips what it does not need.
const LEFT: Duration = Duration::from_secs(600);

#[test]
fn a_contract_is_invoiced_at_once_in_advance_and_for_the_last_time() {
    let server = MailServer::start("contracts");
    let ahead = until_the_month_ends().as_secs() - i64::try_from(LEFT.as_secs()).expect("seconds");
    let begun = Instant::now();
    let demo = Demo::start_new_with_env(subnet(), &demo::clock_offset(&format!("{ahead:+}s")));
    let subscribe = |node: u8, plans: Value| {
        let config = json!({
            "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
                "from": "books@provider.example"}],
            "rate_decks": [{"name": "retail", "currency": "USD", "rates": []}],
            "plans": [{"name": "office", "currency": "USD", "monthly": "10.00", "charged": "in_advance",
                "period_months": 3, "prices": [{"from": "2100-01-01", "monthly": "12.00"}]}],
            "issuers": [{"name": "us", "address": ["Provider Ltd."]}],
            "tenants": [{"name": "acme", "account": {"rate_deck": "retail", "credit_limit": "500", "plans": plans,
                "discounts": [{"percent": "10"}], "invoices": {"issuer": "us", "email": "ann@acme.example"}}}],
        });
        let (code, text) = demo.request(node, "POST", "/v1/config", &config.to_string()).expect("an answer");
        assert_eq!(code, 200, "{text}");
    };
    subscribe(1, json!(["office"]));
    demo.json(1, &["invoice", "preview", "acme"]);
    demo.json(1, &["account", "charge", "acme", "89.00", "--text", "Handset"]);
    assert_eq!(demo.json(2, &["invoice", "issue", "acme"])["total"], "89.00");

    let leader = demo.leader(1).expect("a leader");
    demo.set_clocks_ahead(&[1, 2, 3], LEFT - Duration::from_secs(2) - begun.elapsed());
    demo.kill(leader);
    let survivor = if leader == 1 { 2 } else { 1 };
    eventually(3 * SOON, "the month's invoice", || demo.items(survivor, "/v1/invoices").get(1).cloned());
    let shown = demo.json(survivor, &["invoice", "show", "2"]);
    let lines = shown["document"]["lines"].as_array().expect("lines");
    let advance: Vec<&Value> = lines.iter().filter(|line| line["kind"] == "advance").collect();
    assert_eq!(Vec::from_iter(advance.iter().map(|line| &line["amount"])), ["27.00"], "{shown}");
    eventually(SOON, "the notice of the price", || {
        server.mails().into_iter().find(|mail| mail.contains("Your prices change on 2100-01-01"))
    });

    subscribe(survivor, json!([]));
    let last = demo.json(survivor, &["invoice", "issue", "acme"]);
    assert_eq!([&last["number"], &last["total"]], ["00000003", "-27.00"]);
}

#[test]
fn a_customer_gives_notice_and_its_last_invoice_is_issued_again() {
    let server = MailServer::start("notice");
    let ahead = until_the_month_ends().as_secs() - i64::try_from(LEFT.as_secs()).expect("seconds");
    let begun = Instant::now();
    let demo = Demo::start_new_with_env(subnet(), &demo::clock_offset(&format!("{ahead:+}s")));
    let apply = |node: u8, plans: Value, vat_id: &str| {
        let address = json!({"name": "Acme SA", "street": "1 Rue Haute", "city": "Paris", "country": "FR"});
        let config = json!({
            "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
                "from": "books@provider.example"}],
            "rate_decks": [{"name": "retail", "currency": "USD", "rates": []}],
            "plans": [{"name": "office", "currency": "USD", "monthly": "10.00", "minimum_months": 12, "notice_days": 0,
                "minute_bundles": [{"name": "eu", "minutes": 200, "prefixes": ["+33"]}]}],
            "issuers": [{"name": "us", "address": ["Provider Ltd."]}],
            "tax_rules": [{"name": "france", "general": true, "place": "FR", "rates": [{"percent": "20"}],
                "reverse_charge": true}],
            "tenants": [{"name": "acme", "account": {"rate_deck": "retail", "plans": plans, "invoices": {"issuer": "us",
                "email": "ann@acme.example", "pricing": "net", "postal_address": address, "vat_id": vat_id}}}],
        });
        let (code, text) = demo.request(node, "POST", "/v1/config", &config.to_string()).expect("an answer");
        assert_eq!(code, 200, "{text}");
    };
    apply(1, json!(["office"]), "");
    demo.json(1, &["invoice", "preview", "acme"]);
    let quote = demo.json(1, &["customer", "give-notice", "acme", "--dry-run"]);
    let today = quote["earliest_day"].as_str().expect("a notice period");
    let notice = ["customer", "give-notice", "acme", "--last-day", today];
    let (_, _, refusal) = demo.cli(2, &notice);
    assert!(refusal.contains("give `charge` to accept that"), "{refusal}");
    assert_eq!(demo.json(2, &[&notice[..], &["--charge", "100"]].concat())["notice"]["charge"], "100.00");
    eventually(SOON, "the confirmation", || {
        server.mails().into_iter().find(|mail| mail.contains(&format!("Your service ends on {today}")))
    });

    let leader = demo.leader(1).expect("a leader");
    demo.set_clocks_ahead(&[1, 2, 3], LEFT - Duration::from_secs(2) - begun.elapsed());
    demo.kill(leader);
    let survivor = if leader == 1 { 2 } else { 1 };
    let last = eventually(3 * SOON, "the last invoice", || demo.items(survivor, "/v1/invoices").pop());
    assert_eq!(last["total"], "120.00");
    assert_eq!(demo.json(survivor, &["customer", "show", "acme"])["standing"], "terminated");

    apply(survivor, json!([]), "FR12345678901");
    assert_eq!(demo.json(survivor, &["invoice", "reissue", "1", "--dry-run"])["total"], "100.00");
    let new = demo.json(survivor, &["invoice", "reissue", "1"]);
    assert_eq!([&new["number"], &new["replaces"], &new["open"]], ["00000003", "00000001", "100.00"]);
    let statement = demo.json(survivor, &["customer", "statement", "acme"]);
    let balances = statement["rows"].as_array().expect("rows").iter().map(|row| &row["balance"]);
    assert_eq!(Vec::from_iter(balances), ["120.00", "0.00", "100.00"], "{statement}");
}
