//! Provisioning of desk phones and of the mobile app, and the phones' DND and forward keys.

use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::softphone::{Make, Softphone};
use crate::support::wan_link::WanLink;
use crate::support::{SOON, eventually, namespace};
use serde_json::{Value, json};
use std::path::Path;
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
    let is_check_sync = |m: &tandem_test_phones::message::Message| {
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

#[test]
fn each_line_of_a_device_registers_and_calls_as_its_own_extension() {
    let demo = Demo::start();
    let (ann, ben, carla) = (demo.account(), demo.account(), demo.account());
    let secret = "a".repeat(32);
    let device = json!({"vendor": "yealink", "model": "w70b", "extension": ann.number, "lines": [ben.number],
        "secret": secret});
    api_request(&demo, "PUT", &format!("/v1/tenants/{}/devices/{MAC}", ann.tenant), &device);
    let password = fetch_password(&demo, 1, &format!("/provision/{secret}/"));
    let line = |account: &Account| {
        let mut phone = Phone::new(&demo, &Account { password: password.clone(), ..account.clone() }, 1);
        phone.login = MAC.to_owned();
        phone
    };
    let (mut first, mut second) = (line(&ann), line(&ben));
    assert_eq!([first.register().status(), second.register().status()], [Some(200); 2]);
    let mut third = line(&carla);
    assert_eq!(third.register_as(&third.contact(), 600).status(), Some(403), "the device has no such line");

    let mut out = second.call(&ann.number);
    let mut ring = first.ring_incoming();
    let from = ring.invite.get("From").unwrap_or_default().to_owned();
    assert!(from.contains(&format!("sip:{}@", ben.number)), "{from}");
    first.answer(&mut ring, 200, "OK");
    second.expect(&mut out, 200);
    second.hang_up(&mut out);
    first.await_bye(&ring);

    // A phone that loses a line is unregistered there, and is still told to fetch its new lines.
    let path = format!("/v1/tenants/{}/devices/{MAC}", ann.tenant);
    api_request(&demo, "PATCH", &path, &json!({"extension": carla.number}));
    let is_notified =
        first.next(SOON, |m| m.get("Event").is_some_and(|event| event.starts_with("check-sync")));
    assert!(is_notified.is_some(), "the phone gets check-sync at its former line");
    demo.await_registrations(2, &ann, 0);
    demo.await_registrations(2, &ben, 1);
    api_request(&demo, "DELETE", &path, &json!({}));
    demo.await_registrations(2, &ben, 0);
}

#[test]
fn dnd_and_forward_keys_stay_in_step_with_the_server_when_their_node_fails() {
    const DND: &str = "<SetDoNotDisturb><doNotDisturbOn>true</doNotDisturbOn></SetDoNotDisturb>";
    let demo = Demo::start();
    let (a, b, c) = (demo.account(), demo.account(), demo.account());
    let (mut ann, mut ben) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    let mut carla = Phone::registered(&demo, &c, 3);
    let mut keys = ann.subscribe(&a.number, "as-feature-event");
    ann.await_notify("<doNotDisturbOn>false<");
    assert_eq!(ann.press_feature_key(&mut keys, DND).status(), Some(200));
    ann.await_notify("<doNotDisturbOn>true<");
    demo.await_applied();
    let mut refused = ben.call(&a.number);
    ben.expect(&mut refused, 486);

    demo.kill(1);
    ann.set_server(demo.sip(2));
    let change = json!({"do_not_disturb": false, "forward": {"no_answer": "voicemail"}}).to_string();
    let path = format!("/v1/tenants/{}/extensions/{}", a.tenant, a.number);
    eventually(SOON, "a change at another node", || {
        demo.request(2, "PATCH", &path, &change).ok().filter(|(code, _)| *code == 200)
    });
    let notify = ann.await_notify("<forwardTo>*97<");
    assert!(notify.body.contains("<doNotDisturbOn>false<"), "{}", notify.body);
    let forward = format!(
        "<SetForwarding><forwardingType>forwardImmediate</forwardingType><activateForward>true</activateForward>\
         <forwardDN>{}</forwardDN></SetForwarding>",
        c.number
    );
    assert_eq!(ann.press_feature_key(&mut keys, &forward).status(), Some(200));
    ann.await_notify(&format!("<forwardTo>{}<", c.number));
    let mut out = ben.call(&a.number);
    let mut ring = carla.ring_incoming();
    carla.answer(&mut ring, 200, "OK");
    ben.expect(&mut out, 200);
}

/// Leaves Linphone without an account, and with the URL that it would have read from the QR code.
fn scan_qr_code(dir: &Path) {
    let read = |name: &str| std::fs::read_to_string(dir.join(name)).expect("a file");
    let config = read("linphonerc");
    let (account, codecs) = config.find("[proxy_0]").zip(config.find("[audio_codec_0]")).expect("sections");
    let config =
        format!("{}[misc]\nconfig-uri={}\n{}", &config[..account], read("qr-code"), &config[codecs..]);
    std::fs::write(dir.join("linphonerc"), config).expect("Linphone's config");
}

#[test]
fn linphone_sets_itself_up_from_the_url_of_its_qr_code() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let (a, b) = (demo.account(), demo.account());
        let device = json!({"vendor": "linphone", "model": "mobile", "extension": a.number});
        api_request(&demo, "PUT", &format!("/v1/tenants/{}/devices/02a1b2c3d4e5", a.tenant), &device);
        let link = api_request(&demo, "POST", "/v1/tokens", &json!({"device": "02a1b2c3d4e5"}));
        let url = link["url"].as_str().expect("a URL");
        let site = WanLink::NAT.site(&demo);
        std::fs::write(site.dir.join("qr-code"), url).expect("a file");
        let app = Softphone::start_at(&demo, Make::Linphone("PCMA"), 1, site, scan_qr_code);
        app.await_message(0, "received SIP/2.0 200", " REGISTER\r\n");
        let again = demo.get(1, &url[url.find("/provision/").expect("a path")..]).expect("the node answers");
        assert_eq!(again.0, 404, "the code works once");

        let mut ben = Phone::registered(&demo, &b, 2);
        demo.await_applied();
        app.dial(&b.number);
        let mut ring = ben.ring_incoming();
        let from = ring.invite.get("From").unwrap_or_default().to_owned();
        assert!(from.contains(&format!("sip:{}@", a.number)), "{from}");
        ben.answer(&mut ring, 486, "Busy Here");
        app.await_message(0, "received SIP/2.0 486", "");
        app.rings_after(|| drop(ben.call(&a.number)));
    });
}

#[test]
fn a_new_token_works_at_once_on_a_lagging_node() {
    let demo = Demo::start();
    let leader = eventually(SOON, "a leader", || demo.leader(1));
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
