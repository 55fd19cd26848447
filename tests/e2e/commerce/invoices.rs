//! At the end of a month exactly one invoice is issued and emailed, even if the leader fails at that moment.

use crate::support::carrier::talk_briefly;
use crate::support::demo::{self, Demo};
use crate::support::mails::{MailServer, header};
use crate::support::phone::Phone;
use crate::support::subnet;
use crate::support::{SOON, eventually};
use jiff::civil::Time;
use jiff::{SignedDuration, ToSpan, Zoned};
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::{Duration, Instant};
use tandem_state::billing::money::Money;

/// The time left in the month at the start, enough to boot a cluster and make a call. The test then skips the rest.
const LEFT: Duration = Duration::from_secs(600);

/// The time until the month ends in the tenants' time zone.
pub(crate) fn until_the_month_ends() -> SignedDuration {
    let now = Zoned::now().in_tz("Europe/London").expect("a zone");
    let next = now.last_of_month().and_then(|last| last.checked_add(1.day())).expect("a day");
    let midnight = next.with().time(Time::midnight()).build().expect("midnight");
    now.duration_until(&midnight)
}

#[test]
fn a_month_has_one_invoice_with_its_calls_and_plans() {
    let net = subnet();
    let server = MailServer::start("invoices");
    let ahead = until_the_month_ends().as_secs() - i64::try_from(LEFT.as_secs()).expect("seconds");
    let begun = Instant::now();
    let demo = Demo::start_new_with_env(net, &demo::clock_offset(&format!("{ahead:+}s")));
    let carrier = SocketAddrV4::new(Ipv4Addr::new(127, 0, net, 91), 5060);
    let address =
        |name| json!({"name": name, "street": "1 Exchange Street", "city": "London", "country": "GB"});
    let config = json!({
        "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
            "from": "books@provider.example"}],
        "rate_decks": [{"name": "retail", "currency": "USD",
            "rates": [{"prefix": "+44", "per_minute": "0.60", "connect": "0.05"}]}],
        "plans": [{"name": "basic", "currency": "USD", "monthly": "1000.00"}],
        "issuers": [{"name": "us", "postal_address": address("Provider Ltd."), "vat_id": "GB123456789"}],
        "trunks": [{"name": "carrier", "proxy": format!("sip:{carrier}"), "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
                     "account": {"balance": "50.00", "rate_deck": "retail", "plans": ["basic"],
                                 "invoices": {"issuer": "us", "postal_address": address("Acme Ltd."),
                                     "email": "ann@acme.example", "tax_percent": "20"}}}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");

    let account = demo.account_of("acme", "101");
    let mut ann = Phone::registered(&demo, &account, 1);
    let mut pstn = Phone::at(&demo.account(), carrier, demo.sip(1));
    let mut out = ann.call("02079460123");
    let mut inc = pstn.ring_incoming();
    let most_s = talk_briefly(&mut ann, &mut out, &mut pstn, &mut inc);
    demo.await_no_calls(&account);
    let cdr = eventually(SOON, "the CDR", || demo.items(1, "/v1/tenants/acme/cdrs").pop());
    let seconds = cdr["billed_s"].as_u64().expect("seconds");
    assert!((1..=most_s).contains(&seconds), "{cdr}");
    let cost = format!("0.{:02}", 5 + seconds);
    demo.json(1, &["account", "refund", "acme", &cost, "--reason", "a bad line"]);
    assert!(demo.items(2, "/v1/invoices").is_empty());

    let leader = demo.leader(1).expect("a leader");
    demo.set_clocks_ahead(&[1, 2, 3], LEFT - Duration::from_secs(2) - begun.elapsed());
    demo.kill(leader);
    let survivor = if leader == 1 { 2 } else { 1 };
    let invoices = eventually(3 * SOON, "an invoice", || {
        Some(demo.items(survivor, "/v1/invoices")).filter(|invoices| !invoices.is_empty())
    });
    assert_eq!((&invoices[0]["number"], &invoices[0]["tenant"]), (&"00000001".into(), &"acme".into()));

    let shown = demo.json(survivor, &["invoice", "show", "1"]);
    let document = &shown["document"];
    let usage = json!([{"class": "domestic", "calls": 1, "seconds": seconds, "cost": cost}]);
    assert_eq!((&document["usage"], &document["plans"][0]["plan"]), (&usage, &"basic".into()), "{document}");
    let entries = demo.items(survivor, "/v1/tenants/acme/ledger");
    // The plan's exact fee can happen to be a whole cent, which leaves nothing to round.
    let (rounding, entries): (Vec<Value>, Vec<Value>) =
        entries.into_iter().partition(|one| one["kind"] == "rounding");
    let kinds: Vec<&Value> = entries.iter().map(|entry| &entry["kind"]).collect();
    assert_eq!(kinds, ["tax", "included_tax", "invoice", "refund", "call", "opening"]);
    let others: Vec<&Value> = entries.iter().map(|entry| &entry["contra_account"]).collect();
    assert_eq!(
        others,
        ["tax", "included_tax", "plan_revenue", "refunds", "call_revenue", "opening_balances"]
    );
    assert_eq!(
        (&document["refunds"], &invoices[0]["total"]),
        (&format!("-{cost}").into(), &document["plans"][0]["cost"])
    );
    let money =
        |amount: &Value| amount.as_str().and_then(|text| text.parse::<Money>().ok()).expect("an amount");
    let debits = rounding.iter().chain(&entries[..5]).map(|entry| money(&entry["amount"]).negated());
    assert_eq!(debits.sum::<Money>(), money(&invoices[0]["total"]));
    assert_eq!(money(&entries[0]["amount"]).negated(), money(&document["tax"]));
    let (_, calls) =
        demo.get(survivor, "/v1/tenants/acme/invoices/00000001/calls").expect("the node answers");
    let rows: Vec<&str> = calls.lines().collect();
    let charge = format!(",{seconds},{cost},USD,");
    assert!(rows.len() == 2 && rows[1].contains(",domestic,") && rows[1].contains(&charge), "{calls}");

    let file = demo.dir.join("invoice.pdf").display().to_string();
    assert_eq!(demo.cli(survivor, &["invoice", "show", "1", "--pdf", &file]).0, 0);
    let read =
        std::process::Command::new("pdftotext").args(["-layout", &file, "-"]).output().expect("pdftotext");
    let text = String::from_utf8_lossy(&read.stdout).into_owned();
    for expected in [
        "Provider Ltd.",
        "Acme Ltd.",
        "Invoice 00000001",
        "Domestic calls",
        &format!("0 min {seconds} s"),
        "Refunds",
        "Included VAT, 20 %",
    ] {
        assert!(text.contains(expected), "{expected} in {text}");
    }
    let mail = eventually(3 * SOON, "the mail", || server.mails().into_iter().next());
    assert_eq!((header(&mail, "To"), header(&mail, "Subject")), ("<ann@acme.example>", "Invoice 00000001"));
    assert!(mail.contains("Content-Type: application/pdf") && mail.contains("JVBER"), "{mail}");
    assert!(mail.contains("invoice-00000001.xml"), "{mail}");
    assert_eq!(demo.items(survivor, "/v1/invoices").len(), 1);
}
