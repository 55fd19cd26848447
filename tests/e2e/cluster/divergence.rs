//! A node whose state differs from that of the others, and the steps of `deploy/runbooks/state-diverged.md`.

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::emergency::{assert_connects, caller_and_psap};
use crate::support::{SOON, eventually, subnet};

fn balance(demo: &Demo, node: u8) -> Option<Value> {
    let (200, body) = demo.get(node, "/v1/tenants/acme/account").ok()? else { return None };
    Some(serde_json::from_str::<Value>(&body).ok()?["balance"].clone())
}

fn restart_without_the_bug(demo: &Demo, node: u8) {
    let pid = demo.pid(node);
    demo.signal(node, "-TERM");
    demo.await_exit(pid);
    demo.restart(node);
}

fn enter(demo: &Demo, kind: &str, amount: &str, reason: &str) {
    let (code, _, error) = demo.cli(3, &["account", kind, "acme", amount, "--reason", reason]);
    assert_eq!(code, 0, "{error}");
}

#[test]
fn a_node_that_differs_from_the_others_takes_only_emergency_calls_and_its_payments_are_salvaged() {
    let bug = vec!["TANDEM_APPLY_IGNORES=reason: \"unseen".to_owned()];
    let demo = Demo::start_new_with_env(subnet(), &bug);
    restart_without_the_bug(&demo, 3);
    eventually(3 * SOON, "n3 is back", || (demo.get(3, "/readyz").ok()?.0 == 200).then_some(()));
    let (mut ann, mut psap) = caller_and_psap(&demo, 3);
    demo.apply(&json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": [{"prefix": "+44", "per_minute": "0.60"}]}],
        "tenants": [{"name": "acme", "currency": "GBP", "account": {"balance": "50.00", "rate_deck": "retail"}}],
    }));
    let compared = || demo.metric(3, "tandem_state_comparisons_total{result=\"equal\"}");
    eventually(3 * SOON, "the hashes are compared after a node's return", compared);
    enter(&demo, "top-up", "5", "seen by all");
    enter(&demo, "top-up", "100", "unseen");
    enter(&demo, "top-up", "20", "unseen, and entered again");
    enter(&demo, "adjust", "1", "unseen goodwill");
    // A peer's return starts a comparison of the hashes.
    let pid = demo.pid(2);
    demo.kill(2);
    demo.await_exit(pid);
    demo.restart_with_env(2, &bug);

    eventually(6 * SOON, "n3 halts", || demo.dir.join("n3/data/diverged").exists().then_some(()));
    let alert = await_raised(&demo, 3, AlertKind::StateDiverged);
    assert_eq!(alert["severity"], "critical", "{alert}");
    assert_eq!((balance(&demo, 1), balance(&demo, 3)), (Some(json!("55.00")), Some(json!("176.00"))));
    restart_without_the_bug(&demo, 3);
    eventually(3 * SOON, "n3 serves SIP again", || demo.metric(3, "tandem_sip_connections"));
    assert_eq!(demo.get(3, "/readyz").expect("the API answers").0, 503);
    assert_connects(&mut ann, &mut psap);

    let pid = demo.pid(3);
    demo.signal(3, "-TERM");
    demo.await_exit(pid);
    assert_eq!(demo.cli(1, &["cluster", "remove", "n3"]).0, 0);
    await_cleared(&demo, 1, AlertKind::StateDiverged);
    assert_eq!(demo.cli(1, &["account", "top-up", "acme", "20", "--reason", "by hand"]).0, 0);
    let data = demo.dir.join("n3/data").to_string_lossy().into_owned();
    for (imported, known) in [(1, 1), (0, 2)] {
        let (code, out, error) = demo.cli(1, &["salvage", &data, "-o", "json"]);
        let report: Value = serde_json::from_str(&out).unwrap_or_else(|_| panic!("{out}{error}"));
        assert_eq!(
            (&report["payments_imported"], &report["payments_known"]),
            (&json!(imported), &json!(known))
        );
        let left = report["payments_left"].to_string();
        assert!(code == 1 && left.contains("has the same amount") && left.contains("goodwill"), "{left}");
        assert_eq!(balance(&demo, 1), Some(json!("175.00")));
    }
}
