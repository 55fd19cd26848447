//! A change of many customers and an announcement take effect once, although the leader fails.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::invoices::until_the_month_ends;
use crate::support::demo::{self, Demo};
use crate::support::mails::MailServer;
use crate::support::{SOON, eventually, subnet};

/// The time left in the month at the start. The test skips what it does not need.
const LEFT: Duration = Duration::from_secs(600);

fn config(server: &MailServer) -> Value {
    let tenant = |name: &str| {
        json!({"name": name, "domain": format!("{name}.example"), "currency": "USD", "timezone": "Europe/London",
            "account": {"rate_deck": "retail", "credit_limit": "500", "plans": ["small"],
                "invoices": {"issuer": "us", "email": format!("books@{name}.example")}}})
    };
    json!({
        "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
            "from": "books@provider.example"}],
        "rate_decks": [{"name": "retail", "currency": "USD", "rates": []}],
        "plans": [{"name": "small", "currency": "USD", "monthly": "10.00"},
            {"name": "large", "currency": "USD", "monthly": "25.00"}],
        "issuers": [{"name": "us", "address": ["Provider Ltd."]}],
        "tenants": [tenant("north"), tenant("south")],
    })
}

fn mails_with(server: &MailServer, text: &str) -> usize {
    server.mails().iter().filter(|mail| mail.contains(text)).count()
}

#[test]
fn a_change_of_many_customers_is_mailed_started_and_undone_across_a_failover() {
    let server = MailServer::start("many-customers");
    let left = until_the_month_ends();
    let first = (jiff::Timestamp::now() + left + jiff::SignedDuration::from_hours(12))
        .strftime("%Y-%m-%d")
        .to_string();
    let ahead = left.as_secs() - i64::try_from(LEFT.as_secs()).expect("seconds");
    let begun = Instant::now();
    let demo = Demo::start_new_with_env(subnet(), &demo::clock_offset(&format!("{ahead:+}s")));
    let (code, text) =
        demo.request(1, "POST", "/v1/config", &config(&server).to_string()).expect("an answer");
    assert_eq!(code, 200, "{text}");
    demo.json(1, &["invoice", "preview", "south"]);

    let made = demo.json(2, &["customer", "change", "north", "south", "--plan", "large", "--start", &first]);
    let (id, subject) = (made["id"].as_str().expect("an ID"), format!("Your account changes on {first}"));
    eventually(SOON, "both notices", || (mails_with(&server, &subject) == 2).then_some(()));
    assert_eq!(mails_with(&server, "Plan small ends"), 2);

    let leader = demo.leader(1).expect("a leader");
    demo.set_clocks_ahead(&[1, 2, 3], LEFT - Duration::from_secs(2) - begun.elapsed());
    demo.kill(leader);
    let survivor = if leader == 1 { 2 } else { 1 };
    let state = || demo.items(survivor, "/v1/customer-changes").pop().map(|change| change["state"].clone());
    eventually(3 * SOON, "the start", || state().filter(|state| state == "started"));
    assert_eq!(demo.items(survivor, "/v1/tenants/south/subscriptions")[0]["name"], "large");

    let months = eventually(SOON, "the month's end", || {
        Some(demo.json(survivor, &["accounting", "revenue"]))
            .filter(|months| months[1]["recurring"] == "50.00")
    });
    assert_eq!([&months[0]["recurring"], &months[1]["changed_recurring"]], ["20.00", "30.00"]);
    assert_eq!(demo.json(survivor, &["accounting", "margins"])[0]["margin"], "25.00");
    assert_eq!(demo.json(survivor, &["accounting", "lost-customers"]), json!([]));

    let undone = demo.json(survivor, &["customer", "undo-change", id]);
    assert_eq!([&undone["customers"][0]["state"], &undone["customers"][1]["state"]], ["reverted"; 2]);
    eventually(SOON, "the notices of the undo", || (mails_with(&server, "is withdrawn") == 2).then_some(()));
}

#[test]
fn an_announcement_is_mailed_by_the_next_leader_in_the_tenants_time_zone() {
    let server = MailServer::start("announcement");
    let demo = Demo::start_new_with_env(subnet(), &Vec::new());
    let mut file = config(&server);
    file["announcements"] = json!([{"name": "works", "title": "Switch upgrade", "tenants": ["north"], "mail": true,
        "starts": "2099-07-01T01:00:00Z", "ends": "2099-07-01T03:00:00Z"}]);
    let (code, text) = demo.request(1, "POST", "/v1/config", &file.to_string()).expect("an answer");
    assert_eq!(code, 200, "{text}");
    let leader = demo.leader(1).expect("a leader");
    demo.kill(leader);

    let mail = eventually(3 * SOON, "the e-mail", || {
        server.mails().into_iter().find(|mail| mail.contains("Subject: Switch upgrade"))
    });
    assert!(mail.contains("books@north.example") && mail.contains("1 July 2099, 02:00 BST"), "{mail}");
    let survivor = if leader == 1 { 2 } else { 1 };
    let works = eventually(3 * SOON, "the announcement", || {
        demo.items(survivor, "/v1/announcements").pop().filter(|works| works["mailed"] == 1)
    });
    assert_eq!(works["audience"], 1);
}
