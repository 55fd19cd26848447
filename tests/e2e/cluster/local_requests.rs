//! Root's requests to a node without the API: get a token, and give the node its peers' new addresses.

use crate::support::demo::Demo;
use crate::support::{SOON, eventually};

fn config(demo: &Demo, node: u8) -> String {
    demo.dir.join(format!("n{node}/tandem.toml")).to_string_lossy().into_owned()
}

#[test]
fn root_gets_an_audited_operator_token_from_a_running_node() {
    let demo = Demo::start();
    let no_token = ["TANDEM_TOKEN=lost".to_owned()];
    let (code, token, error) =
        demo.cli_with_env(&no_token, &["node", "token", "--config", &config(&demo, 2)]);
    assert_eq!(code, 0, "{error}");
    assert_eq!(demo.status_for(token.trim(), 2, "GET", "/v1/cluster"), 200);
    let id = error.split([' ', ';']).find(|word| word.starts_with("root-")).expect("the token's ID");
    let audit = demo.items(2, "/v1/audit");
    let record = audit.iter().find(|record| record["action"].as_str().is_some_and(|text| text.contains(id)));
    assert_eq!(record.expect("an audit record")["principal"], "node:n2");
}

#[test]
fn a_cluster_survives_new_addresses_for_all_its_nodes() {
    let demo = Demo::start();
    demo.stop();
    let address = |node: u8| format!("127.0.{}.1{node}:7400", demo.net);
    for node in 1..=3 {
        let text = std::fs::read_to_string(config(&demo, node)).expect("a config");
        let old = format!("127.0.{}.{node}:7400", demo.net);
        assert!(text.contains(&old), "{text}");
        std::fs::write(config(&demo, node), text.replace(&old, &address(node))).expect("a config");
        demo.restart(node);
    }
    assert_eq!(eventually(3 * SOON, "n1 runs", || demo.status(1))["quorum"], false);
    let (code, _, error) =
        demo.cli(1, &["node", "peers", "n9=127.0.0.1:7400", "--config", &config(&demo, 1)]);
    assert!(code == 1 && error.contains("no node is named n9"), "{error}");

    let peers = [1, 2, 3].map(|node| format!("n{node}={}", address(node)));
    for node in 1..=3 {
        let config = config(&demo, node);
        let (code, _, error) =
            demo.cli(1, &["node", "peers", &peers[0], &peers[1], &peers[2], "--config", &config]);
        assert_eq!(code, 0, "{error}");
    }
    let is_ready = |node: u8| demo.get(node, "/readyz").is_ok_and(|(status, _)| status == 200);
    eventually(3 * SOON, "all nodes are ready", || (1..=3).all(is_ready).then_some(()));
    let workers = [1, 2, 3].map(|node| demo.pid(node));
    (1..=3).for_each(|node| demo.signal(node, "-TERM"));
    workers.into_iter().for_each(|pid| demo.await_exit(pid));
    (1..=3).for_each(|node| demo.restart(node));
    eventually(3 * SOON, "the addresses outlast a restart", || (1..=3).all(is_ready).then_some(()));
}
