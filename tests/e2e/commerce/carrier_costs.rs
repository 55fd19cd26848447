//! Carrier costs: inbound calls have one, and a backdated rate sheet corrects those of past calls.

use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};

/// Imports a sheet that has applied for a long time.
fn backdate(demo: &Demo, deck: &str, sheet: &str) {
    let file = demo.dir.join(format!("{deck}.csv"));
    std::fs::write(&file, sheet).expect("the demo's directory");
    let path = file.display().to_string();
    demo.json(1, &["rates", "import", &path, "--deck", deck, "--since", "2020-01-01T00:00:00Z"]);
}

/// Waits for the costs of the outbound call, of the inbound call, and of both in the trunk's report.
fn await_costs(demo: &Demo, expected: [&str; 3]) {
    eventually(SOON, &format!("the costs {expected:?}"), || {
        let cost =
            |path: &str| demo.items(2, path).first().map_or(Value::Null, |row| row["carrier_cost"].clone());
        let paths =
            ["/v1/cdrs?direction=outbound", "/v1/cdrs?direction=inbound", "/v1/reports/traffic?by=trunk"];
        (paths.map(cost) == expected.map(Value::from)).then_some(())
    });
}

/// Checks that the last CDR of a direction has the Call-ID that the carrier saw, and reconciles a bill of 0.50 for it.
/// Returns the difference.
fn overcharge(demo: &Demo, direction: &str, to: &str, call_id: &str) -> Value {
    let cdr = demo.items(2, &format!("/v1/cdrs?direction={direction}")).remove(0);
    assert_eq!(json!([cdr["sip_call_id"], cdr["carrier_billed_s"]]), json!([call_id, 60]), "{cdr}");
    let (file, start) = (demo.dir.join("bill.csv"), cdr["start"].as_str().expect("a time"));
    std::fs::write(&file, format!("Called,Start,Billsec,Cost\n{to},{start},60,0.50\n"))
        .expect("the demo's directory");
    let path = file.display().to_string();
    let result = demo.json(2, &["trunks", "reconcile", "carrier", &path, "--direction", direction]);
    assert_eq!(json!([result["difference_count"], result["differences"][0]["cdr"]]), json!([1, cdr["id"]]));
    result["total"]["difference"].clone()
}

#[test]
fn a_backdated_sheet_corrects_the_costs_of_past_calls_until_it_is_withdrawn() {
    let demo = Demo::start();
    let config = json!({
        "rate_decks": [deck("out", "+49", "0.10", "60/60"), deck("in", "+44800", "0.02", "60/60"),
            {"name": "empty", "currency": "USD"}],
        "tenants": [{"name": "acme", "numbers": [{"number": "+44800123456", "to": {"extension": "101"}}]}],
    });
    let mut pstn = add_carrier(&demo, config);
    demo.apply(&json!({"trunks": [{"name": "carrier", "rate_deck": "out", "inbound_rate_deck": "in"}]}));
    demo.await_applied();
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut out = ann.call("+4930123");
    let inc = answer_next_call(&mut pstn);
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    pstn.await_bye(&inc);
    let sent_id = inc.leg.call_id.clone();
    let mut out = pstn.call_unauthenticated("sip:+44800123456@127.0.0.1");
    let inc = answer_next_call(&mut ann);
    pstn.expect(&mut out, 200);
    pstn.hang_up(&mut out);
    ann.await_bye(&inc);
    await_costs(&demo, ["0.10", "0.02", "0.12"]);

    backdate(&demo, "out", "code,origin,rate,pulse\n49,,0.50,60\n49,44,0.30,60\n");
    backdate(&demo, "in", "code,rate,pulse\n44800,0.05,60\n");
    await_costs(&demo, ["0.30", "0.05", "0.35"]);
    assert_eq!(overcharge(&demo, "outbound", "+4930123", &sent_id), "0.20");
    assert_eq!(overcharge(&demo, "inbound", "+44800123456", &out.leg.call_id), "0.45");
    assert_eq!(demo.cli(1, &["rates", "rollback", "--deck", "out"]).0, 0);
    await_costs(&demo, ["0.10", "0.05", "0.15"]);

    // The calls keep the decks that their trunk had.
    demo.apply(&json!({"trunks": [{"name": "carrier", "rate_deck": "empty", "inbound_rate_deck": "empty"}]}));
    backdate(&demo, "empty", "code,rate,pulse\n49,0.70,60\n44800,0.70,60\n");
    demo.await_applied();
    await_costs(&demo, ["0.10", "0.05", "0.15"]);
    let (code, _, errors) = demo.cli(1, &["rates", "rollback", "--deck", "empty"]);
    assert!(code == 1 && errors.contains("--force"), "{errors}");
    assert_eq!(demo.cli(1, &["rates", "rollback", "--deck", "empty", "--force"]).0, 0);
}
