//! A trunk call's provenance and its readers, disclosures, and legal holds that outlast an erasure and retention.

use std::time::Duration;

use serde_json::{Value, json};

use crate::support::carrier::add_carrier;
use crate::support::demo::Demo;
use crate::support::disk_search::files_with;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

const LONG: Duration = Duration::from_secs(120);
const DID: &str = "+442079460100";
const WITHHELD: &str = "+447700900123";
const OTHER: &str = "+447700900456";

fn with_did(tenant: &str, city: &str) -> Value {
    let address = json!({"name": tenant, "street": "2 Main Street", "city": city, "country": "GB"});
    json!({"name": tenant, "numbers": [{"number": DID, "to": {"extension": "101"}, "emergency_address": address}]})
}

/// A call to the DID, whose extension has no phone.
fn call(demo: &Demo, pstn: &mut Phone, caller: &str) {
    let before = demo.items(1, "/v1/cdrs").len();
    let asserted = [("P-Asserted-Identity", format!("<sip:{caller}@h>")), ("Privacy", "id".into())];
    pstn.invite_headers = if caller == WITHHELD { asserted.into() } else { Vec::new() };
    let mut out =
        pstn.call_as(if caller == WITHHELD { "anonymous" } else { caller }, &format!("sip:{DID}@h"));
    if pstn.await_response(&mut out, 200).status() == Some(200) {
        pstn.hang_up(&mut out);
    }
    eventually(SOON, "the CDR", || (demo.items(1, "/v1/cdrs").len() > before).then_some(()));
}

/// The text of the ZIP file, which is not compressed.
fn disclosed(demo: &Demo, number: &str) -> String {
    let file = demo.dir.join("disclosure.zip");
    let _ = std::fs::remove_file(&file);
    let period = ["--since", "2020-01-01", "--until", "2090-01-01T00:00:00Z"];
    let (code, _, error) =
        demo.cli(2, &[&["disclose", "--number", number, file.to_str().unwrap()], &period[..]].concat());
    assert_eq!(code, 0, "{error}");
    String::from_utf8_lossy(&std::fs::read(file).unwrap()).into_owned()
}

fn calls_in(disclosure: &str) -> Vec<&str> {
    disclosure.lines().filter(|line| line.contains(",inbound,")).collect()
}

fn read_as(demo: &Demo, token: &[&str], arguments: &[&str]) -> String {
    let created = demo.json(1, &[&["token", "create"], token].concat());
    let settings = [
        format!("TANDEM_TOKEN={}", created["token"].as_str().unwrap()),
        format!("TANDEM_API=http://127.0.{}.1:8080", demo.net),
    ];
    let (_, out, error) = demo.cli_with_env(&settings, &[arguments, &["-o", "json"]].concat());
    out + &error
}

fn is_on_disk(demo: &Demo, number: &str) -> [bool; 3] {
    [1, 2, 3]
        .map(|node| !files_with(&demo.dir.join(format!("n{node}/data/archive/cdrs")), &[number]).is_empty())
}

#[test]
fn a_disclosure_has_a_numbers_calls_in_all_tenants_with_withheld_callers_that_no_tenant_sees() {
    let demo = Demo::start();
    let mut pstn = add_carrier(&demo, json!({"tenants": [with_did("acme", "Leeds")]}));
    call(&demo, &mut pstn, WITHHELD);
    let cdr = demo.items(1, "/v1/cdrs").remove(0);
    assert_eq!([&cdr["from"], &cdr["withheld_number"]], ["anonymous", WITHHELD]);
    assert!(cdr["source_address"] == pstn.local.to_string() && cdr["sip_call_id"].is_string(), "{cdr}");
    for (token, sees) in
        [(["--role", "compliance"], true), (["--role", "support"], false), (["--tenant", "acme"], false)]
    {
        let shown = read_as(&demo, &token, &["cdrs", "--tenant", "acme"]);
        assert!(shown.contains("anonymous") && shown.contains(WITHHELD) == sees, "{token:?} {shown}");
    }
    let preview = demo.json(1, &["erase", "--tenant", "acme", "--number", WITHHELD]);
    assert_eq!(preview["cdrs"], 0, "the tenant must not learn who has called");

    assert_eq!(demo.request(1, "DELETE", &format!("/v1/tenants/acme/numbers/{DID}"), "").unwrap().0, 204);
    demo.apply(&json!({"tenants": [with_did("globex", "York")]}));
    call(&demo, &mut pstn, OTHER);
    let disclosure = disclosed(&demo, DID);
    let [first, second] = calls_in(&disclosure)[..] else { panic!("{disclosure}") };
    assert!([WITHHELD, ",carrier,", ",acme,", "Leeds"].iter().all(|part| first.contains(part)), "{first}");
    assert!([OTHER, ",globex,", "York"].iter().all(|part| second.contains(part)), "{second}");
    assert_eq!(calls_in(&disclosed(&demo, WITHHELD)).len(), 1);
    let audit = demo.items(1, "/v1/audit");
    assert!(audit[0]["action"].as_str().unwrap().starts_with(&format!("disclose the calls of {WITHHELD}")));

    let holder = demo.items(1, &format!("/v1/number-holders?since={}", cdr["end"].as_str().unwrap()));
    assert_eq!([&holder[0]["tenant"], &holder[0]["service_address"]["city"]], ["globex", "York"]);
    assert!(holder.len() == 1 && demo.items(1, "/v1/number-holders?since=2090-01-01").is_empty());
}

#[test]
fn an_outbound_call_has_its_call_id_and_origin_even_if_the_carrier_never_responds() {
    let demo = Demo::start();
    let mut pstn = add_carrier(&demo, json!({"tenants": [with_did("acme", "Leeds")]}));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut out = ann.call(OTHER);
    let invite = pstn.await_request("INVITE");
    ann.cancel(&out);
    ann.expect(&mut out, 487);
    let cdr = eventually(LONG, "the CDR", || demo.items(1, "/v1/cdrs").pop());
    let expected = [invite.get("Call-ID").unwrap(), DID, &ann.local.to_string()];
    assert_eq!([&cdr["sip_call_id"], &cdr["network_number"], &cdr["source_address"]], expected);
}

#[test]
fn a_scheduled_call_to_the_pstn_has_its_network_number() {
    let demo = Demo::start();
    let mut pstn = add_carrier(&demo, json!({"tenants": [with_did("acme", "Leeds")]}));
    let call =
        json!({"calls": OTHER, "by": "101", "at": jiff::Timestamp::now().to_string(), "to": "wake_up"});
    assert_eq!(demo.request(1, "PUT", "/v1/tenants/acme/appointments/a", &call.to_string()).unwrap().0, 200);
    let mut leg = pstn.incoming();
    pstn.answer(&mut leg, 486, "Busy Here");
    let cdr = eventually(LONG, "the CDR", || demo.items(1, "/v1/cdrs").pop());
    assert_eq!(cdr["network_number"], DID, "{cdr}");
}

#[test]
fn both_numbers_of_a_carriers_caller_and_a_withheld_caller_in_another_tenant_are_disclosed() {
    let (demo, own) = (Demo::start(), "+442079460200");
    let globex = json!({"name": "globex", "numbers": [{"number": own, "to": {"extension": "101"}}]});
    let mut pstn = add_carrier(&demo, json!({"tenants": [with_did("acme", "Leeds"), globex]}));
    pstn.invite_headers = vec![("P-Asserted-Identity", format!("<sip:{WITHHELD}@h>"))];
    let mut out = pstn.call_as(OTHER, &format!("sip:{DID}@h"));
    if pstn.await_response(&mut out, 200).status() == Some(200) {
        pstn.hang_up(&mut out);
    }
    let cdr = eventually(LONG, "the CDR", || demo.items(1, "/v1/cdrs").pop());
    assert_eq!([&cdr["network_number"], &cdr["presentation_number"]], [WITHHELD, OTHER]);
    assert_eq!(calls_in(&disclosed(&demo, OTHER)).len(), 1);

    let mut bob = Phone::registered(&demo, &demo.account_of("globex", "101"), 1);
    let mut out = bob.call(&format!("*67{DID}"));
    if bob.await_response(&mut out, 200).status() == Some(200) {
        bob.hang_up(&mut out);
    }
    eventually(LONG, "the CDRs", || (demo.items(1, "/v1/cdrs").len() == 3).then_some(()));
    for number in [DID, own] {
        let disclosure = disclosed(&demo, number);
        let is_on_net = |line: &str| [",outbound,", DID, own].iter().all(|part| line.contains(part));
        assert!(disclosure.lines().any(is_on_net), "{disclosure}");
    }
}

#[test]
fn held_calls_are_hidden_by_an_erasure_and_by_retention_and_leave_the_disks_when_the_hold_ends() {
    let demo = Demo::start();
    let holds = json!([{"name": "case-17", "number": WITHHELD}]);
    let mut pstn = add_carrier(&demo, json!({"tenants": [with_did("acme", "Leeds")], "legal_holds": holds}));
    call(&demo, &mut pstn, WITHHELD);
    call(&demo, &mut pstn, OTHER);
    for arguments in [&["list", "legal_holds"][..], &["changes"]] {
        let shown = read_as(&demo, &["--role", "viewer"], arguments);
        assert!(!shown.contains("case-17") && demo.cli(1, arguments).1.contains("case-17"), "{shown}");
    }

    let (code, out, error) =
        demo.cli(1, &["erase", "--tenant", "acme", "--number", WITHHELD, "--yes", "--wait"]);
    assert!(code == 0 && out.contains("Records that the law requires may be kept."), "{out}{error}");
    assert!(!demo.get(1, "/v1/cdrs").unwrap().1.contains(WITHHELD));
    assert_eq!(calls_in(&disclosed(&demo, WITHHELD)).len(), 1);

    demo.apply(&json!({"retention": [{"name": "cdrs", "keep": "2s", "allow_short": true}]}));
    eventually(LONG, "the call behind the held one goes", || {
        (is_on_disk(&demo, OTHER) == [false; 3]).then_some(())
    });
    assert!(!demo.get(1, "/v1/cdrs").unwrap().1.contains("+44"));
    assert_eq!((calls_in(&disclosed(&demo, WITHHELD)).len(), is_on_disk(&demo, WITHHELD)), (1, [true; 3]));

    assert_eq!(demo.request(1, "DELETE", "/v1/retention/cdrs", "").unwrap().0, 204);
    assert_eq!(demo.request(1, "DELETE", "/v1/legal-holds/case-17", "").unwrap().0, 204);
    eventually(LONG, "the held call goes", || (is_on_disk(&demo, WITHHELD) == [false; 3]).then_some(()));
    assert!(calls_in(&disclosed(&demo, WITHHELD)).is_empty());
    eventually(LONG, "equal hashes", || (demo.cli(1, &["cluster", "hash"]).0 == 0).then_some(()));
}
