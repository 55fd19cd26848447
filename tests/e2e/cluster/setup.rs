//! `tandem setup` without systemd, with answers and with flags. deploy/debian/cluster.sh tests it under systemd.

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::support::demo::tandem;
use crate::support::{SOON, eventually, scratch, subnet};

/// A home directory and a loopback address. Dropping it stops its node.
struct Machine {
    home: PathBuf,
    address: String,
}

impl Machine {
    fn new(net: u8, host: u8) -> Machine {
        Machine { home: scratch(&format!("setup-{net}-{host}")), address: format!("127.0.{net}.{host}") }
    }

    fn config(&self) -> PathBuf {
        self.home.join("tandem.toml")
    }

    fn pid(&self) -> Option<String> {
        Some(fs::read_to_string(self.home.join("tandem.pid")).ok()?.trim().to_owned())
    }

    /// Returns the exit code, and all output.
    fn run(&self, arguments: &str, input: &str) -> (i32, String) {
        let mut command = Command::new(tandem());
        command.args(arguments.split_whitespace()).current_dir(&self.home).env("HOME", &self.home);
        command.env("TANDEM_API", format!("http://{}:8080", self.address));
        command.env_remove("XDG_CONFIG_HOME").env_remove("TANDEM_TOKEN");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("tandem runs");
        // A refusal may come before the input is read.
        let _ = child.stdin.take().expect("a pipe").write_all(input.as_bytes());
        let output = child.wait_with_output().expect("tandem ends");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        (output.status.code().expect("an exit code"), text)
    }

    #[track_caller]
    fn setup(&self, flags: &str, input: &str, expected_code: i32) -> String {
        let (code, text) = self.run(&format!("setup --config tandem.toml {flags}"), input);
        assert_eq!(code, expected_code, "{text}");
        text
    }

    fn json(&self, arguments: &str) -> Value {
        let (_, text) = self.run(&format!("{arguments} -o json"), "");
        serde_json::from_str(&text).expect(&text)
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        let Some(pid) = self.pid() else { return };
        let _ = Command::new("sh").args(["-c", "kill \"$0\"", &pid]).status();
        if !std::thread::panicking() {
            eventually(SOON * 2, "the node stops", || self.pid().is_none().then_some(()));
        }
    }
}

#[track_caller]
fn word_with<'a>(text: &'a str, part: &str) -> &'a str {
    text.split_whitespace().find(|word| word.contains(part)).expect(text)
}

#[test]
fn three_machines_become_a_cluster_by_answers_and_by_flags() {
    let net = subnet();
    let [n1, n2, n3] = [1, 2, 3].map(|host| Machine::new(net, host));

    // Name (wrong at first), site, DNS name, address, public address, cluster address, e-mail address, and
    // survival mode.
    let answers = format!("new\nN 1\nn1\neast\n\n{}\n\n\nOps@example.net\ny\n", n1.address);
    let said = n1.setup("", &answers, 0);
    assert_eq!(n1.json("cluster survival")["enabled"], true, "{said}");
    assert!(said.contains("a name has 1 to 63") && said.contains("disk flush"), "{said}");
    assert!(word_with(&said, "#reset=").starts_with(&format!("http://{}:8080/", n1.address)), "{said}");
    let token_file = n1.home.join(".config/tandem/token");
    assert_eq!(token_file.metadata().expect("a token file").permissions().mode() & 0o777, 0o600);
    assert!(!said.contains(fs::read_to_string(&token_file).expect("a token").trim()), "{said}");

    let answers = format!("join\n{}\nn2\neast\n\n{}\n\n\n", word_with(&said, "tandem-join-"), n2.address);
    let said = n2.setup("", &answers, 0);
    assert!(said.contains("port to n1") && said.contains("Console: log in at"), "{said}");

    let flags = format!("--join --yes --name n3 --site east --address {}", n3.address);
    let join_token = word_with(&said, "tandem-join-");
    let said = n3.setup(&flags, join_token, 0);
    assert!(said.contains("The cluster has 3 nodes") && !said.contains("tandem-join-"), "{said}");

    assert_eq!(n1.json("cluster status")["survives"]["any_one_node"], true);
    let tokens = n1.json("token list");
    let lasting = tokens["items"].as_array().expect("a list").iter().filter(|token| token["until"].is_null());
    assert_eq!(lasting.map(|token| &token["id"]).collect::<Vec<_>>(), ["admin"], "{tokens}");

    // Further runs change nothing.
    let state = || [&n1, &n3].map(|one| (one.pid(), fs::read_to_string(one.config()).expect("a file")));
    let before = state();
    let said = n1.setup("--email ops@example.net", "", 0);
    assert!(said.contains("keeping") && !said.contains("#reset="), "{said}");
    assert!(said.contains("--email ops@example.net --new-link"), "{said}");
    assert!(n1.setup("--email ops@example.net --new-link", "", 0).contains("#reset="));
    assert!(n3.setup(&flags, join_token, 0).contains("n3 runs"));
    for flags in ["--name other", "--overwrite"] {
        assert!(n1.setup(flags, "", 1).contains("is not replaced"));
    }
    assert_eq!(state(), before);
}

#[test]
fn a_witness_joins_and_a_node_of_another_cluster_is_left_alone() {
    let net = subnet();
    let [n1, witness, other] = [1, 2, 3].map(|host| Machine::new(net, host));
    n1.setup(&format!("--new --yes --name n1 --address {}", n1.address), "", 0);
    let invitation = n1.json("cluster invite --role witness");
    let token = invitation["token"].as_str().expect("a token");

    let said = other.setup(&format!("--new --yes --no-start --name n3 --address {}", other.address), "", 0);
    assert!(said.contains("next: tandem node run") && other.pid().is_none(), "{said}");
    assert!(other.setup("--join --yes", token, 1).contains("holds a node of another cluster"));

    witness.setup(&format!("--witness --yes --name w --cluster-address {}", witness.address), token, 0);
    assert_eq!(n1.json("cluster status")["nodes"][1]["role"], "witness");
    assert!(!fs::read_to_string(witness.config()).expect("a file").contains("[sip]"));
}

#[test]
fn a_failed_join_leaves_nothing_and_the_token_sets_the_role() {
    let net = subnet();
    let [n1, n2] = [1, 2].map(|host| Machine::new(net, host));
    n1.setup(&format!("--new --yes --name n1 --address {}", n1.address), "", 0);
    let [full, witness] = ["full", "witness"].map(|role| {
        n1.json(&format!("cluster invite --role {role}"))["token"].as_str().expect("a token").to_owned()
    });
    let join = |name: &str| format!("--join --yes --name {name} --address {}", n2.address);

    assert!(n2.setup(&join("n2"), &full[..40], 2).contains("incomplete"));
    assert!(n2.setup(&join("n1"), &full, 1).contains("choose another name"));
    let said = n2.setup(&format!("--witness --yes --name w --cluster-address {}", n2.address), &full, 1);
    assert!(said.contains("is for a full node") && !n2.config().exists(), "{said}");
    let n3 = Machine::new(net, 3);
    n3.setup(&format!("--join --yes --no-start --name n3 --address {}", n3.address), &full, 0);

    assert!(n2.setup(&join("n2"), &witness, 0).contains("is for a witness"));
    assert!(!fs::read_to_string(n2.config()).expect("a file").contains("[sip]"));
    let status = n1.json("cluster status");
    assert_eq!(status["nodes"].as_array().expect("a list").len(), 2, "{status}");
    assert_eq!(status["nodes"][1]["role"], "witness");
}

#[test]
fn a_refusal_leaves_an_edited_file_and_creates_no_node() {
    let machine = Machine::new(subnet(), 1);
    let flags = format!("--name n1 --address {}", machine.address);
    assert!(machine.setup(&format!("--yes {flags}"), "", 2).contains("--new or --join"));
    assert!(machine.setup("--join --yes", "hello\n", 2).contains("not a join token"));
    assert!(machine.setup("", "new\nn1\n", 2).contains("no answer"));
    assert!(!machine.config().exists());

    let edited = "[node]\nname = \"mine\"\n";
    fs::write(machine.config(), edited).expect("a file");
    assert!(machine.setup(&format!("--new --yes {flags}"), "", 1).contains("--overwrite"));
    assert_eq!(fs::read_to_string(machine.config()).expect("a file"), edited);

    let _other_server = std::net::UdpSocket::bind((machine.address.as_str(), 5060)).expect("a free port");
    let said = machine.setup(&format!("--new --yes --overwrite {flags}"), "", 1);
    assert!(said.contains(&format!("cannot listen on {}:5060", machine.address)), "{said}");
    assert_eq!(fs::read_to_string(machine.home.join("tandem.toml.old-1")).expect("a copy"), edited);
    assert_eq!(fs::read_to_string(machine.config()).expect("a file"), edited);
    assert!(!machine.home.join("data").exists());
}
