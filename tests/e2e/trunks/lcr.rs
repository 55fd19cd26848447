//! LCR: imported rate decks take effect on all nodes, and the cheapest carrier gets the call.

use crate::support::carrier::talk_briefly;
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;
use tandem_state::billing::money::Money;

/// Imports these rows into a rate deck, from a CSV file like those that carriers send.
fn import(demo: &Demo, deck: &str, rows: &str, more: &[&str]) -> (i32, String, String) {
    let file = demo.dir.join(format!("{deck}.csv"));
    std::fs::write(&file, format!("Destination;Dial code;Rate\n{rows}")).expect("the demo's directory");
    let path = file.display().to_string();
    let arguments = [&["rates", "import", path.as_str(), "--deck", deck, "-o", "json"], more].concat();
    demo.cli(2, &arguments)
}

fn imported(demo: &Demo, deck: &str, rows: &str, more: &[&str]) -> Value {
    let (code, out, errors) = import(demo, deck, rows, more);
    assert_eq!(code, 0, "{errors}");
    serde_json::from_str(&out).expect("JSON")
}

/// Waits until these nodes route a call from 101 to Germany to the expected trunk, or refuse it with the expected
/// cause.
fn await_decision(demo: &Demo, nodes: &[u8], expected: &str) {
    let explain_args = ["explain", "call", "--tenant", "acme", "--from", "101", "--to", "004930123456"];
    for &node in nodes {
        eventually(SOON, &format!("n{node} to send it to {expected}"), || {
            let decision = demo.json(node, &explain_args)["decision"].clone();
            [&decision["target"], &decision["cause"]].contains(&&Value::from(expected)).then_some(())
        });
    }
}

#[test]
fn lcr_picks_the_cheapest_carrier_from_the_imported_rate_decks() {
    let demo = Demo::start();
    let carriers = [91, 92].map(|host| SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060));
    let trunk = |name: &str, at: SocketAddrV4| {
        json!({"name": name, "proxy": format!("sip:{at}"), "prefixes": ["+"],
        "rate_deck": name})
    };
    let deck = |name: &str| json!({"name": name, "currency": "USD"});
    let config = json!({
        "rate_decks": [deck("retail"), deck("first"), deck("second")],
        "trunks": [trunk("first", carriers[0]), trunk("second", carriers[1])],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
                     "account": {"balance": "10.00", "rate_deck": "retail"}}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    await_decision(&demo, &[1, 2, 3], "no_rate");

    let output = imported(&demo, "retail", "Germany;49;0.05\nBritain;+44;0.02\n", &[]);
    assert_eq!((&output["rows"], &output["new"]), (&2.into(), &2.into()), "{output}");
    imported(&demo, "first", "Germany;0049;0.03\n", &[]);
    imported(&demo, "second", "Germany;49;0.02\nBerlin;4930;0.04\n", &[]);
    // Each deck is compared by its longest matching prefix, not by its cheapest row.
    await_decision(&demo, &[1, 2, 3], "first");

    let (ann, other) = (demo.account_of("acme", "101"), demo.account());
    let mut ann = Phone::registered(&demo, &ann, 2);
    let [mut first, mut second] = carriers.map(|at| Phone::at(&other, at, demo.sip(2)));
    let mut out = ann.call("004930123456");
    let mut inc = first.ring_incoming();
    first.answer(&mut inc, 503, "Service Unavailable");
    let mut inc = second.ring_incoming();
    let most_s = talk_briefly(&mut ann, &mut out, &mut second, &mut inc);
    let cdr = eventually(SOON, "the CDR", || demo.items(1, "/v1/tenants/acme/cdrs").into_iter().next());
    let seconds = cdr["billed_s"].as_u64().expect("seconds");
    assert!((1..=most_s).contains(&seconds), "{cdr}");
    let [sold, bought] = [50_000, 40_000].map(|per_minute| (per_minute * seconds + 30) / 60);
    let [cost, carrier_cost, margin] = [sold, bought, sold - bought]
        .map(|millionths| format!("0.{millionths:06}").parse::<Money>().expect("an amount").to_string());
    assert_eq!((&cdr["cost"], &cdr["trunk"]), (&cost.into(), &"second".into()), "{cdr}");
    let tried: Vec<Value> =
        (0..2).map(|at| json!([cdr["carriers"][at]["trunk"], cdr["carriers"][at]["sip_code"]])).collect();
    assert_eq!(tried, [json!(["first", 503]), json!(["second", 200])], "{cdr}");
    assert!(cdr["sip_code"] == 200 && cdr["pdd_ms"].is_u64() && cdr["carrier_cost"] == carrier_cost, "{cdr}");
    let columns =
        ["cdrs", "--number", "+49 30 123456", "--trunk", "second", "--columns", "sip_code,carrier_cost"];
    assert_eq!(
        demo.cli(1, &columns).1.replace('\r', ""),
        format!("sip_code,carrier_cost\n200,{carrier_cost}\n")
    );
    // Each node derives the report from its own archive.
    for node in 1..=3 {
        let report = demo.items(node, "/v1/reports/traffic?by=trunk&consistent=true");
        let rows: Vec<Value> =
            report.iter().map(|row| json!([row["key"], row["asr_percent"], row["margin"]])).collect();
        assert_eq!(rows, [json!(["first", 0.0, "0.00"]), json!(["second", 100.0, margin])]);
    }

    // After the 503, node 2 tries the first trunk last for a while. A dry run and an invalid file both change nothing.
    let rows = "Germany;49;0.01\nBerlin;4930;0.02\n";
    let output = imported(&demo, "second", rows, &["--dry-run"]);
    assert_eq!((&output["cheaper"], &output["dearer"]), (&2.into(), &0.into()), "{output}");
    await_decision(&demo, &[1, 3], "first");
    let (code, _, errors) = import(&demo, "second", "Germany;49;0.0l\nBerlin;4930;0.02\n", &[]);
    assert!(code == 1 && errors.contains("line 2, column Rate: \"0.0l\" is not an amount"), "{errors}");
    assert!(errors.contains("second.csv"), "{errors}");
    let (_, _, errors) = import(&demo, "second", "Germany;49;0.0l\nBerlin;4930 4931;0.02\n", &[]);
    assert_eq!(errors.lines().filter(|line| line.starts_with("  line ")).count(), 2, "{errors}");
    let huge = demo.dir.join("huge.csv");
    std::fs::File::create(&huge).and_then(|file| file.set_len(257 << 20)).expect("a sparse file");
    let (code, _, errors) =
        demo.cli(2, &["rates", "import", &huge.display().to_string(), "--deck", "second"]);
    assert!(code == 1 && errors.contains("huge.csv: the file exceeds the limit of 256 MiB"), "{errors}");
    std::fs::remove_file(huge).expect("the sparse file");
    imported(&demo, "second", rows, &[]);
    await_decision(&demo, &[1, 3], "second");
    imported(&demo, "retail", "Germany;49;0.005\n", &[]);
    await_decision(&demo, &[1, 3], "below_cost");
    let (code, _, errors) = demo.cli(1, &["rates", "rollback", "--deck", "retail"]);
    assert_eq!(code, 0, "{errors}");
    await_decision(&demo, &[1, 3], "second");
    // A rollback right after an import reverts that import.
    imported(&demo, "second", "Germany;49;9.00\n", &[]);
    assert_eq!(demo.cli(1, &["rates", "rollback", "--deck", "second"]).0, 0);
    assert_eq!(demo.json(1, &["rates", "versions", "--deck", "second"])[0]["rows"], 2);
    let versions = demo.json(1, &["rates", "versions", "--deck", "second"]);
    let states: Vec<&str> =
        versions.as_array().expect("a list").iter().filter_map(|one| one["state"].as_str()).collect();
    assert_eq!(states, ["in_force", "over"]);

    // A future version takes effect on its own, even after the importing node has failed.
    let until_then = Duration::from_secs(600);
    let soon = jiff::Timestamp::now() + until_then;
    imported(&demo, "first", "Germany;49;0.001\n", &["--since", &soon.to_string()]);
    demo.kill(2);
    let explain_args = ["explain", "call", "--tenant", "acme", "--from", "101", "--to", "004930123456"];
    assert_eq!(demo.json(1, &explain_args)["decision"]["target"], "second");
    demo.set_clocks_ahead(&[1, 3], until_then);
    eventually(3 * SOON, "the new rates take effect", || {
        [1, 3]
            .iter()
            .all(|node| demo.json(*node, &explain_args)["decision"]["target"] == "first")
            .then_some(())
    });

    // Tenants must not see the provider's costs.
    let (_, made) = demo.request(1, "POST", "/v1/tokens", r#"{"tenant": "acme"}"#).expect("the node answers");
    let made: Value = serde_json::from_str(&made).expect("JSON");
    let token = made["token"].as_str().expect("a token");
    let settings = [format!("TANDEM_API=http://{}:8080", demo.sip(1).ip()), format!("TANDEM_TOKEN={token}")];
    let (_, output, _) = demo.cli_with_env(&settings, &explain_args);
    assert!(output.contains("per minute") && !output.contains("three minutes"), "{output}");
    assert!(demo.json(1, &explain_args).to_string().contains("three minutes"));
}
