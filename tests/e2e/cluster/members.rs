//! Membership changes: the operator removes a permanently lost node and adds a new one with the runbook's commands.

use crate::support::demo::Demo;
use crate::support::eventually;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;
use std::time::Duration;

const LONG: Duration = Duration::from_secs(20);

/// Prepares n4 with `cluster add` and `cluster join`. Start it with `Demo::restart(4)`.
fn prepare_new_node(demo: &Demo) {
    let path = demo.config_of(4);
    let (code, _, error) = demo.cli(1, &["cluster", "add", "n2"]);
    assert!(code == 1 && error.contains("node n2 already exists"), "{error}");
    let (_, wrong_token, _) = demo.cli(1, &["cluster", "add", "n7"]);
    let (code, _, error) =
        demo.cli(1, &["cluster", "join", wrong_token.trim(), "--config", &path.to_string_lossy()]);
    assert!(code == 1 && error.contains("this token is for a node named n7"), "{error}");
    let (code, token, error) = demo.cli(1, &["cluster", "add", "n4"]);
    assert_eq!(code, 0, "{error}");
    let (code, _, error) =
        demo.cli(1, &["cluster", "join", token.trim(), "--config", &path.to_string_lossy()]);
    assert_eq!(code, 0, "{error}");
}

/// With n3 stopped, checks that a copy of its data directory does not start, and that `cluster init` refuses a used
/// directory or address.
fn assert_copies_are_refused(demo: &Demo) {
    let path = demo.config_of(5).to_string_lossy().into_owned();
    let data = demo.dir.join("n3/data").to_string_lossy().into_owned();
    let copied = Command::new("cp").args(["-r", &data]).arg(demo.dir.join("n5/data")).status();
    assert!(copied.expect("cp").success());
    let (code, _, error) = demo.cli(1, &["node", "run", "--config", &path]);
    assert_eq!(code, 1, "{error}");
    assert!(error.contains("is a copy of a node's data directory"), "{error}");
    let (code, _, error) = demo.cli(1, &["cluster", "init", "--config", &path]);
    assert_eq!((code, error.contains("is not empty")), (1, true), "{error}");

    let n1_config = demo.dir.join("n1/tandem.toml");
    let second_config = fs::read_to_string(&n1_config).expect("n1's config").replace("\"data\"", "\"other\"");
    let path = demo.dir.join("n1/beside.toml");
    fs::write(&path, second_config).expect("a config");
    let (code, _, error) = demo.cli(1, &["cluster", "init", "--config", &path.to_string_lossy()]);
    assert_eq!((code, error.contains("a node runs at")), (1, true), "{error}");
}

/// Checks that the cluster port accepts only TLS, and logs a peer that sends plain text.
fn assert_cluster_port_requires_tls(demo: &Demo) {
    let mut stream = TcpStream::connect((*demo.sip(1).ip(), 7400)).expect("the cluster port");
    stream.write_all(b"TNDM is what nodes once said in the clear").expect("sent");
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    assert!(answer.len() <= 7, "at most a TLS alert: {answer:?}");
    eventually(LONG, "the plain-text peer is logged", || {
        demo.logs().contains("does not speak TLS").then_some(())
    });
}

#[test]
fn a_lost_node_is_removed_and_replaced() {
    let demo = Demo::start();
    let (code, _, error) = demo.cli(3, &["cluster", "transfer-leader", "n2"]);
    assert_eq!(code, 0, "{error}");
    eventually(LONG, "n2 leads", || (demo.leader(1) == Some(2)).then_some(()));

    assert_cluster_port_requires_tls(&demo);
    eventually(LONG, "the cluster key is rotated once the newest state machine version is active", || {
        let (code, out, _) = demo.cli(1, &["cluster", "rotate-key"]);
        (code == 0 && out.contains("is in use")).then_some(())
    });

    demo.kill(3);
    let (code, _, error) = demo.cli(1, &["cluster", "rotate-key"]);
    assert_eq!((code, error.contains("node n3 could not be given the new one")), (1, true), "{error}");
    assert_copies_are_refused(&demo);
    let (code, _, error) = demo.cli(1, &["cluster", "remove", "n1"]);
    assert_eq!(code, 1, "n1 is running, and the quorum needs both n1 and n2");
    assert!(error.contains("it still runs: stop it first"), "{error}");
    let (code, _, error) = demo.cli(1, &["cluster", "remove", "n9"]);
    assert_eq!((code, error.contains("no node n9")), (1, true), "{error}");
    let (code, out, error) = demo.cli(1, &["cluster", "remove", "n3"]);
    assert_eq!((code, out.as_str()), (0, "n3 is removed\n"), "{error}");

    let config = demo.dir.join("n3/tandem.toml").to_string_lossy().into_owned();
    for (expected, why) in
        [(1, "was removed from the cluster: join it"), (78, "belongs to a node that was removed")]
    {
        let (code, _, error) = demo.cli(1, &["node", "run", "--config", &config]);
        assert_eq!((code, error.contains(why)), (expected, true), "{error}");
    }
    prepare_new_node(&demo);
    demo.restart(4);
    eventually(LONG, "n4 is a voter and n3 is not", || (demo.voters(1) == ["n1", "n2", "n4"]).then_some(()));
    let (code, _, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{error}");
    let status = demo.json(1, &["cluster", "status"]);
    assert_eq!(status["survives"]["any_one_node"], true, "{status}");
    demo.kill(1);
    eventually(LONG, "n2 and n4 keep a quorum without n1", || {
        let status = demo.status(4)?;
        (status["quorum"] == true && status["leader"] != "n1").then_some(())
    });
}
