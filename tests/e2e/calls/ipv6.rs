//! An IPv6-only node: phones register over UDP, TCP, TLS and WebSocket, and have two-way audio.

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, ChildGuard, tandem};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, scratch};
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::{Ipv6Addr, SocketAddr};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

const CONFIG: &str = r#"
[node]
name = "n1"
site = "east"
data = "data"
[cluster]
listen = "[::1]:7400"
[sip]
udp = ["[::1]:5060"]
tcp = ["[::1]:5060"]
tls = ["[::1]:5061"]
advertise = "::1"
[rtp]
listen = "::1"
[api]
listen = "[::1]:8080"
"#;

const TENANT: &str = "
tenants:
  - name: acme
    domain: acme.example
    extensions:
      - {number: \"101\", password: correct-horse-101}
      - {number: \"102\", password: correct-horse-102}
      - {number: \"103\", password: correct-horse-103}
      - {number: \"104\", password: correct-horse-104}
";

fn cli(dir: &Path, token: &str, arguments: &[&str]) -> String {
    let output = Command::new(tandem())
        .args(arguments)
        .current_dir(dir)
        .envs([("TANDEM_API", "http://[::1]:8080"), ("TANDEM_TOKEN", token)])
        .output()
        .expect("tandem runs");
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn listed(dir: &Path, token: &str, arguments: &[&str]) -> Vec<Value> {
    let output = cli(dir, token, &[arguments, &["--output", "json"]].concat());
    let list: Value = serde_json::from_str(&output).expect("JSON");
    list["items"].as_array().cloned().unwrap_or_default()
}

fn account(number: &str) -> Account {
    Account {
        tenant: "acme".to_owned(),
        domain: "acme.example".to_owned(),
        number: number.to_owned(),
        password: format!("correct-horse-{number}"),
    }
}

#[test]
fn phones_on_an_ipv6_only_node_hear_each_other() {
    let dir = scratch("ipv6");
    std::fs::write(dir.join("tandem.toml"), CONFIG).expect("a config");
    std::fs::write(dir.join("tenant.yaml"), TENANT).expect("a tenant");
    let made = cli(&dir, "", &["cluster", "init", "--config", "tandem.toml", "--output", "json"]);
    let made: Value = serde_json::from_str(&made).expect("JSON");
    let token = made["admin_token"].as_str().expect("a token");
    let log = std::fs::File::create(dir.join("log")).expect("a log");
    let config = dir.join("tandem.toml");
    let arguments = ["node", "run", "--config", &config.to_string_lossy()];
    let _node = ChildGuard::start(&tandem(), &arguments, Stdio::null(), log.into());
    eventually(SOON, "phones are served", || {
        std::fs::read_to_string(dir.join("log")).ok()?.contains("phones are served").then_some(())
    });
    cli(&dir, token, &["apply", "-f", "tenant.yaml"]);

    let at = |port| SocketAddr::from((Ipv6Addr::LOCALHOST, port));
    let (a, b) = (account("101"), account("102"));
    let (low, high) = (500.0, 1300.0);
    let caller = Baresip::start_at(at(5070), "udp", &a, at(5060), low);
    let callee = Baresip::start_at(at(5080), "tls", &b, at(5061), high);
    let _third = Baresip::start_at(at(5090), "tcp", &account("103"), at(5060), high);
    let mut browser = Phone::over_websocket_at(&account("104"), at(8080), |stream| Box::new(stream));
    browser.register();
    eventually(SOON, "all are registered", || {
        let all = listed(&dir, token, &["registrations", "--tenant", "acme"]);
        let over: BTreeSet<String> = all.iter().map(|one| one["transport"].to_string()).collect();
        (over == ["\"tcp\"", "\"tls\"", "\"udp\"", "\"ws\""].map(str::to_owned).into()).then_some(())
    });
    caller.dial(&b);
    for (phone, remote_tone) in [(&caller, high), (&callee, low)] {
        let heard = eventually(Duration::from_secs(20), "three seconds of audio", || {
            phone.received_audio().filter(|heard| heard.seconds_of_audio() > 3.0)
        });
        assert!(
            heard.energy_share(remote_tone) > 0.8,
            "the remote tone: {}\n{}",
            heard.energy_share(remote_tone),
            phone.log()
        );
    }
    callee.hang_up();
    let cdrs = eventually(SOON, "a CDR", || {
        Some(listed(&dir, token, &["cdrs", "--tenant", "acme"])).filter(|cdrs| !cdrs.is_empty())
    });
    assert_eq!(cdrs[0]["status"], "answered", "{cdrs:?}");
}
