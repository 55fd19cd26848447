//! Provisioning of desk phones.

use crate::support::SOON;
use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use serde_json::{Value, json};
use std::time::Duration;

const MAC: &str = "001565aabbcc";

fn api_request(demo: &Demo, method: &str, path: &str, body: &Value) -> Value {
    let (code, text) = demo.request(1, method, path, &body.to_string()).expect("the node answers");
    assert!(code < 300, "{method} {path}: {code} {text}");
    serde_json::from_str(&text).unwrap_or_default()
}

/// Fetches the phone's configuration file and returns the SIP password in it.
fn fetch_password(demo: &Demo, node: u8, url: &str) -> String {
    let (code, text) = demo.get(node, &format!("{url}{MAC}.cfg")).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let password = text.lines().find_map(|line| line.strip_prefix("account.1.password = "));
    password.expect("a password in the file").to_owned()
}

#[test]
fn a_new_secret_triggers_check_sync_and_the_old_one_works_until_it_is_fetched() {
    let demo = Demo::start();
    let ann = demo.account();
    let device = |secret: &str| {
        json!({"vendor": "yealink", "model": "t54w", "extension": ann.number,
        "secret": secret})
    };
    let path = format!("/v1/tenants/{}/devices/{MAC}", ann.tenant);
    let (one, two) = ("a".repeat(32), "b".repeat(32));
    api_request(&demo, "PUT", &path, &device(&one));
    let ticket = api_request(&demo, "POST", "/v1/tokens", &json!({"device": MAC}));
    let token = ticket["token"].as_str().expect("a token");
    let password = fetch_password(&demo, 2, &format!("/provision/{token}/"));

    let mut phone = Phone::new(&demo, &Account { password, ..ann.clone() }, 2);
    phone.login = MAC.to_owned();
    assert_eq!(phone.register().status(), Some(200));
    let mut other = Phone::at(&ann, std::net::SocketAddrV4::new(demo.host(), 5060), demo.sip(2));
    assert_eq!(other.register().status(), Some(200));

    api_request(&demo, "PUT", &path, &device(&two));
    let is_check_sync = |m: &tandem_phones::message::Message| {
        m.method() == Some("NOTIFY") && m.get("Event").is_some_and(|event| event.starts_with("check-sync"))
    };
    assert!(phone.next(SOON, is_check_sync).is_some(), "the phone gets check-sync");
    assert!(other.next(Duration::from_secs(1), is_check_sync).is_none(), "other phones get no check-sync");
    assert_eq!(phone.register().status(), Some(200), "the old password still works");
    let now = fetch_password(&demo, 2, &format!("/provision/{one}/"));
    assert_ne!(now, phone.account.password);
    phone.account.password = now;
    assert_eq!(phone.register().status(), Some(200), "the new password works");

    // A CSV import adds devices, and does not clear existing fields.
    let list = demo.dir.join("phones.csv");
    std::fs::write(&list, format!("MAC address;Ext\n{MAC};\n00:15:65:aa:bb:cd;{}\n", ann.number))
        .expect("a file");
    let file = list.display().to_string();
    let import =
        ["devices", "import", &file, "--tenant", &ann.tenant, "--vendor", "yealink", "--model", "t54w"];
    let (_, preview, error) = demo.cli(1, &[&import[..], &["--dry-run", "--map", "extension=2"]].concat());
    assert!(
        preview.contains("READ AS") && preview.ends_with("2 phones would be imported\n"),
        "{preview}{error}"
    );
    let (code, stdout, error) = demo.cli(1, &import);
    assert!(code == 0 && stdout.starts_with("2 phones"), "{stdout}{error}");
    let listed = demo.items(1, &format!("/v1/tenants/{}/devices", ann.tenant));
    assert!(
        listed.len() == 2 && listed.iter().all(|one| one["extension"] == ann.number.as_str()),
        "{listed:?}"
    );
}

#[test]
fn a_grandstream_from_the_office_link_registers_and_gets_resync_when_its_keys_change() {
    let demo = Demo::start();
    let ann = demo.account();
    let device = |keys: &[&str]| {
        json!({"vendor": "grandstream", "model": "grp2612", "extension": ann.number,
        "keys": keys})
    };
    let path = format!("/v1/tenants/{}/devices/{MAC}", ann.tenant);
    api_request(&demo, "PUT", &path, &device(&[]));
    let (code, url, error) = demo.cli(1, &["token", "create", "--tenant", &ann.tenant, "--provisioning"]);
    assert_eq!(code, 0, "{error}");
    let link = url[url.find("/provision/").expect("a provisioning URL")..].trim();
    let (code, file) = demo.get(2, &format!("{link}cfg{MAC}.xml")).expect("the node answers");
    assert_eq!(code, 200, "{file}");
    let setting = |name: &str| {
        let (_, rest) = file.split_once(&format!("<{name}>")).expect("the setting");
        rest.split_once('<').expect("its end").0.to_owned()
    };
    let node =
        (1..=3).find(|node| demo.sip(*node).to_string() == setting("P48")).expect("a node's SIP address");

    let mut phone = Phone::new(&demo, &Account { password: setting("P34"), ..ann.clone() }, node);
    phone.login = setting("P36");
    assert_eq!(phone.register().status(), Some(200));
    api_request(&demo, "PUT", &path, &device(&["102"]));
    let resync = phone.next(SOON, |m| m.method() == Some("NOTIFY") && m.get("Event") == Some("resync"));
    assert!(resync.is_some(), "the phone gets resync");
}

#[cfg(feature = "faults")]
#[test]
fn a_new_token_works_at_once_on_a_lagging_node() {
    let demo = Demo::start();
    let leader = crate::support::eventually(SOON, "a leader", || demo.leader(1));
    let behind = leader % 3 + 1;
    assert_eq!(demo.fault(leader, &format!("delay n{behind} 100")), "done");
    let ann = demo.account();
    let make = |method: &str, path: &str, body: &Value| {
        let (code, text) = demo.request(leader, method, path, &body.to_string()).expect("the leader answers");
        assert!(code < 300, "{method} {path}: {code} {text}");
        let made: Value = serde_json::from_str(&text).unwrap_or_default();
        made["token"].as_str().unwrap_or_default().to_owned()
    };

    let device =
        json!({"vendor": "yealink", "model": "t54w", "extension": ann.number, "secret": "a".repeat(32)});
    make("PUT", &format!("/v1/tenants/{}/devices/{MAC}", ann.tenant), &device);
    let ticket = make("POST", "/v1/tokens", &json!({"device": MAC}));
    fetch_password(&demo, behind, &format!("/provision/{ticket}/"));

    let link =
        make("POST", "/v1/tokens", &json!({"tenant": ann.tenant, "extension": ann.number, "once": true}));
    let (code, session) = demo
        .request(behind, "POST", "/v1/session", &json!({"token": link}).to_string())
        .expect("the node answers");
    assert_eq!(code, 201, "{session}");

    let program = make("POST", "/v1/tokens", &json!({"tenant": ann.tenant}));
    let settings =
        [format!("TANDEM_API=http://{}:8080", demo.sip(behind).ip()), format!("TANDEM_TOKEN={program}")];
    let (code, _, error) = demo.cli_with_env(&settings, &["registrations", "--tenant", &ann.tenant]);
    assert_eq!(code, 0, "{error}");
}
