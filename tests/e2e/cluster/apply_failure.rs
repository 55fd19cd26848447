//! An entry of the Raft log that panics on every node, and the steps of `deploy/runbooks/apply-failed.md`.

use serde_json::json;
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::emergency::{assert_connects, caller_and_psap};
use crate::support::{SOON, eventually, scratch, subnet};

const BUG: &str = "TANDEM_APPLY_PANICS=poisoned";

fn config(demo: &Demo, node: u8) -> String {
    demo.dir.join(format!("n{node}/tandem.toml")).to_string_lossy().into_owned()
}

/// Runs an offline command of the release that has the bug.
fn offline(demo: &Demo, node: u8, arguments: &[&str]) -> (i32, String, String) {
    let settings = [BUG, "TANDEM_PASSPHRASE=open sesame, please"].map(str::to_owned);
    demo.cli_with_env(&settings, &[arguments, &["--config", &config(demo, node)]].concat())
}

fn tenants(demo: &Demo, node: u8) -> Vec<String> {
    let name = |tenant: &serde_json::Value| tenant["name"].as_str().expect("a name").to_owned();
    demo.items(node, "/v1/tenants").iter().map(name).collect()
}

#[test]
fn nodes_take_emergency_calls_after_an_entry_panics_and_recover_when_it_is_refused() {
    let settings = vec![BUG.to_owned()];
    let demo = Demo::start_new_with_env(subnet(), &settings);
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    let (mut ann, mut psap) = caller_and_psap(&demo, leader);
    let poison = json!({"tenants": [{"name": "poisoned", "domain": "poisoned.example"}]}).to_string();
    let response = demo.request(leader, "POST", "/v1/config", &poison);
    assert!(
        response.as_ref().is_err() || response.as_ref().is_ok_and(|(status, _)| *status >= 500),
        "{response:?}"
    );

    let alert = await_raised(&demo, leader, AlertKind::ApplyFailed);
    let message = alert["message"].as_str().expect("a message");
    assert!(message.contains("(Configure) panics: a planted bug"), "{message}");
    let position = message.split(' ').skip_while(|word| *word != "entry").nth(1).expect("a position");
    assert_connects(&mut ann, &mut psap);

    demo.stop();
    let backup = demo.dir.join("last.backup").to_string_lossy().into_owned();
    let (code, _, error) = offline(&demo, leader, &["backup", &backup]);
    assert_eq!(code, 0, "{error}");
    let (code, _, error) = offline(&demo, leader, &["node", "refuse-entry", "2"]);
    assert!(code == 1 && error.contains(&format!("stops at another entry: entry {position} ")), "{error}");
    let (code, _, error) =
        demo.cli(1, &["node", "refuse-entry", position, "--config", &config(&demo, leader)]);
    assert!(
        code == 1 && error.contains("without a panic"),
        "a node without the bug must be rebuilt: {error}"
    );
    for node in 1..=3 {
        let (code, _, error) = offline(&demo, node, &["node", "refuse-entry", position]);
        assert_eq!(code, 0, "{error}");
    }

    let demo = Demo::start_with_env(demo.net, demo.dir.clone(), &settings);
    await_cleared(&demo, leader, AlertKind::ApplyFailed);
    assert_eq!(tenants(&demo, 1), ["acme", "globex"]);
    assert_eq!(demo.cli(1, &["cluster", "hash"]).0, 0);
    let refusal = format!("Configure in entry {position} of the Raft log has panicked, and was refused");
    assert_eq!(
        demo.items(1, "/v1/audit").iter().filter(|record| record["action"] == refusal.as_str()).count(),
        1
    );

    let is_purged = |node: u8| !demo.dir.join(format!("n{node}/data/refused-entries")).exists();
    eventually(6 * SOON, "the entry is purged", || (1..=3).all(is_purged).then_some(()));
    demo.join_node(4, 1);
    demo.restart_with_env(4, &settings);
    eventually(6 * SOON, "a new node with the bug joins", || {
        (demo.member(1, 4)?["state"] == "up").then_some(())
    });
    assert_restores(&demo, &backup);
}

fn assert_restores(demo: &Demo, backup: &str) {
    let (net, dir) = (subnet(), scratch("restored-after-a-panic"));
    let template = std::fs::read_to_string(config(demo, 1)).expect("a config");
    let file = dir.join("n1/tandem.toml");
    std::fs::create_dir_all(dir.join("n1")).expect("a folder");
    let moved = template.replace(&format!("127.0.{}.", demo.net), &format!("127.0.{net}."));
    std::fs::write(&file, moved).expect("a config");
    let settings = ["TANDEM_PASSPHRASE=open sesame, please".to_owned()];
    let (code, _, error) =
        demo.cli_with_env(&settings, &["restore", backup, "--config", &file.to_string_lossy()]);
    assert_eq!(code, 0, "{error}");
    let restored = Demo::start_single(net, dir, demo.token(), &Vec::new());
    assert_eq!(tenants(&restored, 1), ["acme", "globex"]);
    assert_eq!(restored.items(1, "/v1/trunks").len(), 1);
}
