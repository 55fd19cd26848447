//! Caller screening by the provider's rules and lists, and by a redirect server that Kamailio plays.

use std::net::{Ipv4Addr, SocketAddrV4, TcpStream};

use serde_json::{Value, json};

use crate::support::demo::Demo;
use crate::support::phone::{Message, Phone};
use crate::support::proxy::kamailio;
use crate::support::{SOON, eventually};

const DID: &str = "+12125550100";

fn address(demo: &Demo, host: u8) -> SocketAddrV4 {
    SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060)
}

fn trunk(demo: &Demo, name: &str, host: u8) -> Value {
    let at = address(demo, host);
    json!({"name": name, "proxy": format!("sip:{at}"), "from": [at.ip()], "prefixes": ["+"], "country": "1"})
}

fn carrier(demo: &Demo, host: u8) -> Phone {
    Phone::at(&demo.account(), address(demo, host), demo.sip(1))
}

fn tenants() -> Value {
    json!([{"name": "acme", "numbers": [{"number": DID, "to": {"extension": "101"}}],
        "dial_rules": {"country": "1", "international": "011", "national": "1"}}])
}

/// Calls the DID, and returns the INVITE that reaches the phone.
#[track_caller]
fn rings(pstn: &mut Phone, phone: &mut Phone, caller: &str) -> Message {
    let mut out = pstn.call_as(caller, &format!("sip:{DID}@127.0.0.1"));
    let mut inc = phone.ring_incoming();
    phone.answer(&mut inc, 486, "Busy Here");
    pstn.expect(&mut out, 486);
    inc.invite
}

#[track_caller]
fn is_blocked(pstn: &mut Phone, caller: &str) -> Message {
    let mut out = pstn.call_as(caller, &format!("sip:{DID}@127.0.0.1"));
    pstn.expect(&mut out, 603)
}

/// The rules in the CDRs that have one, each with the CDR's cause.
fn screened(demo: &Demo, count: usize) -> Vec<String> {
    eventually(SOON, "the CDRs", || {
        let named =
            |cdr: &Value| Some(format!("{} {}", cdr["screened_by"].as_str()?, cdr["cause"].as_str()?));
        let mut found = Vec::from_iter(demo.items(1, "/v1/cdrs").iter().filter_map(named));
        found.reverse();
        (found.len() == count).then_some(found)
    })
}

#[test]
fn rules_block_withhold_and_report_the_callers_of_carriers_and_never_an_emergency_callback() {
    let demo = Demo::start();
    demo.apply(&json!({
        "trunks": [trunk(&demo, "carrier", 91), trunk(&demo, "abroad", 92)], "tenants": tenants(),
        "number_ranges": [{"name": "own", "first": "+12125550180", "last": "+12125550189"}],
        "caller_screening": [
            {"name": "dno", "numbers": ["+18005550123"], "redress": "https://provider.example/blocked"},
            {"name": "rules", "invalid": true, "unassigned": true},
            {"name": "trial", "numbers": ["+1310*"], "action": "report"},
            {"name": "spoofed", "numbers": ["+1*"], "except": ["+1917*"], "trunks": ["abroad"], "action": "withhold"}],
    }));
    let (mut pstn, mut abroad) = (carrier(&demo, 91), carrier(&demo, 92));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 2);

    let response = is_blocked(&mut pstn, "8005550123");
    assert!(response.start.ends_with("603 Network Blocked"), "{}", response.start);
    let reason = "SIP;cause=603;text=\"v=analytics1;url=https://provider.example/blocked\";location=RLN";
    assert_eq!(response.get("Reason"), Some(reason));
    let explained =
        demo.json(1, &["explain", "call", "--tenant", "acme", "--from", "+18005550123", "--to", DID]);
    assert_eq!(explained["decision"]["cause"], "screened");
    pstn.invite_headers =
        vec![("P-Asserted-Identity", "<sip:+18005550123@h>".into()), ("Privacy", "id".into())];
    is_blocked(&mut pstn, "anonymous");
    pstn.invite_headers.clear();
    for caller in ["+10125550100", "12345", "+12125550181"] {
        assert_eq!(is_blocked(&mut pstn, caller).get("Reason"), None);
    }
    for caller in ["anonymous", "911", "+442079460321", "+13105550100"] {
        rings(&mut pstn, &mut ann, caller);
    }
    let shown = format!("{:?}", rings(&mut abroad, &mut ann, "+12025550100"));
    assert!(shown.contains("anonymous") && !shown.contains("2025550100"), "{shown}");
    assert!(rings(&mut abroad, &mut ann, "+19175550100").get("From").unwrap().contains("+19175550100"));
    let rules = ["dno", "dno", "rules", "rules", "rules"].map(|rule| format!("{rule} screened"));
    assert_eq!(screened(&demo, 7), [&rules[..], &["trial busy".into(), "spoofed busy".into()]].concat());
    assert_eq!(demo.metric(1, "tandem_calls_screened_total{rule=\"rules\",action=\"block\"}"), Some(3.0));

    demo.apply(&json!({"trunks": [{"name": "abroad", "prefixes": [], "proxy": format!("sip:{}", address(&demo, 92))}],
        "caller_screening": [{"name": "own", "numbers": [DID]}]}));
    let mut out = ann.call("12025550100");
    ann.expect(&mut out, 603);
    let events = demo.events(1);
    let mut out = ann.call("911");
    let mut inc = pstn.ring_incoming();
    pstn.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    pstn.await_bye(&inc);
    let is_emergency = |event: &Value| event["event"] == "call.emergency";
    eventually(SOON, "the emergency call's commit", || events.received().into_iter().find(is_emergency));
    let _callback = pstn.call_as("+18005550123", &format!("sip:{DID}@127.0.0.1"));
    ann.ring_incoming();
}

#[test]
fn a_rule_reports_the_forwarded_call_that_it_would_block() {
    let demo = Demo::start();
    let mut acme = tenants();
    let forward = json!({"always": "+12025550100"});
    acme[0]["extensions"] = json!([{"number": "900", "password": "plum-kettle-900", "forward": forward}]);
    let rules = json!([{"name": "trial", "numbers": [DID], "action": "report"}]);
    demo.apply(&json!({"trunks": [trunk(&demo, "carrier", 91)], "tenants": acme, "caller_screening": rules}));
    let mut pstn = carrier(&demo, 91);
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut out = ann.call("900");
    let mut inc = pstn.ring_incoming();
    pstn.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);
    assert_eq!(screened(&demo, 1), ["trial busy"]);
    assert_eq!(demo.items(1, "/v1/cdrs")[0]["network_number"], DID);
}

#[test]
fn an_imported_list_blocks_on_each_node_also_a_pbx_until_it_is_rolled_back() {
    let demo = Demo::start();
    let office =
        json!({"number": "900", "password": "a-system-of-theirs", "pbx": {"address": address(&demo, 93)}});
    let mut acme = tenants();
    acme[0]["extensions"] = json!([office]);
    demo.apply(&json!({"trunks": [trunk(&demo, "carrier", 91)], "tenants": acme, "caller_screening": [{"name": "dno"}]}));
    let file = demo.dir.join("dno.csv");
    let rows: String = (0..5_000).map(|nth| format!("800555{:04},spare\n", nth * 2)).collect();
    std::fs::write(&file, format!("TN,Status\n{rows}999*,unallocated\n")).unwrap();
    let import = ["screening", "import", file.to_str().unwrap(), "--rule", "dno", "--map", "country=1"];
    let (code, out, error) = demo.cli(2, &import);
    assert!(code == 0 && out.contains("5001 entries replace the 0"), "{out}{error}");
    let loaded = || (demo.logs().matches("screening list loaded").count() == 3).then_some(());
    eventually(SOON, "all nodes load the list", loaded);

    let (mut pstn, mut ann) =
        (carrier(&demo, 91), Phone::registered(&demo, &demo.account_of("acme", "101"), 1));
    for (node, caller) in [(1, "+18005550124"), (2, "+18005559998"), (3, "+19995550100")] {
        pstn.set_server(demo.sip(node));
        is_blocked(&mut pstn, caller);
    }
    rings(&mut pstn, &mut ann, "+18005550125");
    let mut pbx = carrier(&demo, 93);
    let mut out = pbx.call_as("8005550124", "sip:12025550100@acme.example");
    pbx.expect(&mut out, 603);

    assert_eq!(demo.cli(1, &["screening", "rollback", "--rule", "dno"]).0, 0);
    demo.await_applied();
    rings(&mut pstn, &mut ann, "+18005550124");
}

#[test]
fn a_redirect_server_gives_a_name_a_verdict_and_a_routing_number_and_its_silence_stops_no_call() {
    let demo = Demo::start();
    let (server, dir) = (address(&demo, 95), demo.dir.join("lookup"));
    std::fs::create_dir_all(&dir).unwrap();
    let running =
        kamailio(&dir, &include_str!("../../data/lookup.cfg").replace("@LISTEN@", &server.to_string()));
    eventually(SOON, "the server listens", || TcpStream::connect(server).ok());
    let asking = |name: &str, host: u8| {
        let mut trunk = trunk(&demo, name, host);
        trunk["lookup"] =
            json!({"inbound": format!("sip:{server}"), "outbound": format!("sip:{server};transport=tcp")});
        trunk["rate_deck"] = json!(name);
        trunk
    };
    let deck = |name: &str, ported: &str, other: &str| {
        json!({"name": name, "currency": "USD",
            "rates": [{"prefix": "+1", "per_minute": other}, {"prefix": "+1267", "per_minute": ported}]})
    };
    demo.apply(&json!({"rate_decks": [deck("carrier", "0.05", "0.01"), deck("other", "0.01", "0.02")],
        "trunks": [asking("carrier", 91), asking("other", 92)], "tenants": tenants()}));
    let (mut pstn, mut other) = (carrier(&demo, 91), carrier(&demo, 92));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);

    assert!(rings(&mut pstn, &mut ann, "+12125550101").get("From").unwrap().contains("DANA SCULLY"));
    pstn.invite_headers = vec![("Privacy", "id".into())];
    assert!(!format!("{:?}", rings(&mut pstn, &mut ann, "+12125550101")).contains("DANA"));
    pstn.invite_headers.clear();
    let response = is_blocked(&mut pstn, "+12125550166");
    assert!(response.get("Reason").unwrap().contains("url=https://lookup.example"));
    rings(&mut pstn, &mut ann, "+12125550104");
    let count = |result| {
        demo.metric(1, &format!("tandem_trunk_lookups_total{{trunk=\"carrier\",result=\"{result}\"}}"))
    };
    assert_eq!(["answered", "blocked", "silent"].map(count), [Some(2.0), Some(1.0), Some(1.0)]);

    let mut dial = |number: &str, carrier: &mut Phone| {
        let mut out = ann.call(number);
        let mut inc = carrier.ring_incoming();
        carrier.answer(&mut inc, 486, "Busy Here");
        ann.expect(&mut out, 486);
        inc.invite.uri().unwrap().split('@').next().unwrap().to_owned()
    };
    assert_eq!(dial("12155550199", &mut other), "sip:+12155550199;npdi;rn=+12675559999");
    assert_eq!(dial("12155550198", &mut pstn), "sip:+12155550198");
    drop(running);
    assert_eq!(dial("12155550199", &mut pstn), "sip:+12155550199");
}
