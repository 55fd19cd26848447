//! The demo's sample data: its history is consistent, and its carriers work.

use serde_json::Value;
use tandem_state::billing::money::Money;

use crate::support::demo::Demo;
use crate::support::{SOON, eventually};

fn micros(amount: &Value) -> i64 {
    amount.as_str().map_or(0, |text| text.parse::<Money>().expect("an amount").0)
}

fn text<'a>(item: &'a Value, field: &str) -> &'a str {
    item[field].as_str().unwrap_or_else(|| panic!("no {field} in {item}"))
}

#[test]
fn the_sample_data_has_a_billed_history_audio_and_working_carriers() {
    let demo = Demo::start_with_sample_data();
    // n3 has joined after the history was written, so it shows that the history is replicated.
    let cdrs = demo.items(3, "/v1/cdrs?limit=1000");
    let answered = cdrs.iter().filter(|cdr| !cdr["answer"].is_null()).count();
    assert!(cdrs.len() > 1_500, "{} CDRs", cdrs.len());
    assert!((55..85).contains(&(answered * 100 / cdrs.len())), "{answered} of {} answered", cdrs.len());
    for trunk in ["northwire-sample", "transocean-sample"] {
        assert!(cdrs.iter().any(|cdr| cdr["trunk"] == trunk && micros(&cdr["carrier_cost"]) > 0), "{trunk}");
    }
    assert!(
        cdrs.iter().any(|cdr| cdr["carriers"][0]["sip_code"] == 503 && cdr["sip_code"] == 200),
        "no failover"
    );

    check_billing(&demo, &cdrs);
    for (list, count) in [("messages", 2), ("recordings", 1)] {
        let items = demo.items(3, &format!("/v1/tenants/acme/{list}"));
        assert_eq!(items.len(), count, "{list}");
        let audio = demo.download(3, &format!("/v1/tenants/acme/{list}/{}/sound", text(&items[0], "id")));
        assert!(audio.starts_with(b"RIFF") && audio.len() > 16_000, "{list}: {} bytes", audio.len());
    }
    eventually(SOON * 3, "the trunk registers at its simulated carrier", || {
        demo.items(1, "/v1/trunks").into_iter().find(|trunk| trunk["registration"] == "registered")
    });
    let alerts = demo.items(1, "/v1/alerts");
    let low: Vec<&Value> = alerts.iter().filter(|alert| alert["kind"] == "low_balance").collect();
    assert!(low.len() == 1 && low[0]["tenant"] == "harbour-dental-sample", "{alerts:?}");
    let overdue: Vec<&Value> = alerts.iter().filter(|alert| alert["kind"] == "invoice_overdue").collect();
    assert!(overdue.len() == 1 && overdue[0]["tenant"] == "fern-florists-sample", "{alerts:?}");
    assert!(alerts.iter().all(|alert| alert["kind"] != "emergency_address_unregistered"), "{alerts:?}");
    eventually(SOON, "the reminder", || {
        let standing = demo.get(1, "/v1/tenants/fern-florists-sample/standing").ok();
        standing.filter(|(_, body)| body.contains(r#""dunning":"remind""#))
    });
}

/// The ledger has every call and some top-ups, and last month's invoice is the plan plus that month's calls.
fn check_billing(demo: &Demo, cdrs: &[Value]) {
    let invoice =
        eventually(SOON, "the invoice", || demo.items(3, "/v1/tenants/acme/invoices").into_iter().next());
    let own = || cdrs.iter().filter(|cdr| cdr["tenant"] == "acme");
    let month = text(&invoice, "from")..text(&invoice, "until");
    let invoiced: i64 =
        own().filter(|cdr| month.contains(&text(cdr, "start"))).map(|cdr| micros(&cdr["cost"])).sum();
    assert!(invoiced > 0, "{invoice}");
    assert_eq!(micros(&invoice["total"]), Money(49_000_000 + invoiced).rounded("GBP").0, "{invoice}");

    let ledger = demo.items(3, "/v1/tenants/acme/ledger?limit=1000");
    let sum = |kind: &str| -> i64 {
        ledger.iter().filter(|entry| entry["kind"] == kind).map(|entry| micros(&entry["amount"])).sum()
    };
    assert_eq!(-sum("call"), own().map(|cdr| micros(&cdr["cost"])).sum::<i64>());
    assert!(sum("top_up") > 0);
    assert!(ledger.iter().any(|entry| entry["kind"] == "call" && month.contains(&text(entry, "time"))));
}
