//! A restored copy beside its original, with a carrier and a webhook that both have in their configuration.

use std::net::UdpSocket;
use std::path::PathBuf;
use std::time::Duration;

use serde_json::json;
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::{Demo, EnvVars};
use crate::support::{SOON, eventually, scratch, subnet, web};

/// Restores a new backup of `demo` as a cluster of one node, and starts that.
fn copy_of(demo: &Demo, flags: &[&str]) -> Demo {
    let net = subnet();
    Demo::start_single(net, restored(demo, net, flags), demo.token(), &EnvVars::new())
}

/// Returns the folder of the copy, whose node has the first address of this subnet.
fn restored(demo: &Demo, net: u8, flags: &[&str]) -> PathBuf {
    let dir = scratch(&format!("copy-{net}"));
    let (file, config) = (dir.join("backup"), dir.join("n1/tandem.toml"));
    let text = std::fs::read_to_string(demo.dir.join("n1/tandem.toml")).unwrap();
    std::fs::create_dir_all(dir.join("n1")).unwrap();
    std::fs::write(&config, text.replace(&format!("127.0.{}.", demo.net), &format!("127.0.{net}."))).unwrap();
    let (file, config, api) =
        (file.to_str().unwrap(), config.to_str().unwrap(), format!("http://127.0.{}.1:8080", demo.net));
    let settings =
        ["TANDEM_PASSPHRASE=open sesame, please".to_owned(), format!("TANDEM_TOKEN={}", demo.token())];
    for arguments in
        [vec!["backup", file, "--api", &api], [&["restore", file, "--config", config], flags].concat()]
    {
        let (code, _, error) = demo.cli_with_env(&settings, &arguments);
        assert_eq!(code, 0, "{error}");
    }
    std::fs::remove_file(dir.join("n1/data/recovery")).expect("the loss of one file ends no drill");
    dir
}

/// Whether the carrier gets a request from one of these clusters' nodes within six seconds.
fn hears(carrier: &UdpSocket, clusters: &[&Demo]) -> bool {
    let (began, mut bytes) = (std::time::Instant::now(), [0; 2_000]);
    while began.elapsed() < Duration::from_secs(6) {
        let from = carrier.recv_from(&mut bytes).map(|(_, from)| from);
        if from.is_ok_and(|from| clusters.iter().any(|one| from.ip() == *one.sip(1).ip())) {
            return true;
        }
    }
    false
}

#[test]
fn a_drill_and_a_copy_beside_its_original_leave_the_outside_alone_until_they_are_put_into_service() {
    let demo = Demo::start();
    let carrier = UdpSocket::bind((demo.host(), 0)).unwrap();
    carrier.set_read_timeout(Some(Duration::from_millis(100))).unwrap();
    let (at, requests) = web::serve(|_| (200, "{}".to_owned()));
    let auth = json!({"username": "account", "password": "of-the-trunk", "register": true});
    demo.apply(&json!({
        "trunks": [{"name": "carrier", "proxy": format!("sip:{}", carrier.local_addr().unwrap()), "auth": auth, "options_ping": "5s"}],
        "webhooks": [{"name": "all", "url": format!("http://{at}/"), "events": ["tenant.*"]}],
    }));
    demo.await_applied();
    let (drill, copy) = (copy_of(&demo, &["--drill"]), copy_of(&demo, &[]));
    await_raised(&copy, 1, AlertKind::RestoredCopy);
    for (cluster, state) in [(&drill, "drill"), (&copy, "beside_original")] {
        assert_eq!(cluster.json(1, &["cluster", "drill"])["state"], state);
        cluster.apply(&json!({"tenants": [{"name": "only-in-a-copy", "domain": "copy.example"}]}));
    }
    let (_, test) = drill.request(1, "POST", "/v1/webhooks/all/test", "{}").unwrap();
    assert!(!hears(&carrier, &[&drill, &copy]));
    assert_eq!(requests.try_iter().count(), 0, "{test}");

    demo.kill_watchdogs(&[1, 2, 3]);
    for cluster in [&drill, &copy] {
        assert_eq!(cluster.json(1, &["cluster", "drill", "--end"])["state"], "in_service");
        eventually(SOON * 3, "the carrier hears of the copy", || hears(&carrier, &[cluster]).then_some(()));
        cluster.apply(&json!({"tenants": [{"name": "in-service", "domain": "service.example"}]}));
        requests.recv_timeout(SOON * 3).expect("the webhook gets an event");
    }
    await_cleared(&copy, 1, AlertKind::RestoredCopy);
}

/// The status of a REGISTER without credentials at the first node's address.
fn register_status(demo: &Demo) -> u16 {
    let phone = UdpSocket::bind((demo.host(), 0)).unwrap();
    phone.set_read_timeout(Some(SOON)).unwrap();
    let (at, mut bytes) = (phone.local_addr().unwrap(), [0; 2_000]);
    let register = format!(
        "REGISTER sip:acme.example SIP/2.0\r\nVia: SIP/2.0/UDP {at};branch=z9hG4bK1\r\nMax-Forwards: 70\r\n\
         From: <sip:101@acme.example>;tag=1\r\nTo: <sip:101@acme.example>\r\nCall-ID: {at}\r\nCSeq: 1 REGISTER\r\n\
         Contact: <sip:101@{at}>\r\nContent-Length: 0\r\n\r\n"
    );
    phone.send_to(register.as_bytes(), demo.sip(1)).unwrap();
    phone.recv(&mut bytes).unwrap();
    String::from_utf8_lossy(&bytes[8..11]).parse().unwrap()
}

#[test]
fn a_copy_at_the_address_of_a_stopped_member_serves_nobody() {
    let demo = Demo::start();
    let copy = restored(&demo, demo.net, &[]).join("n1/data");
    demo.kill_watchdogs(&[1]);
    std::fs::remove_dir_all(demo.dir.join("n1/data")).unwrap();
    std::fs::rename(copy, demo.dir.join("n1/data")).unwrap();
    demo.restart(1);
    eventually(SOON * 3, "the copy has found its original", || {
        demo.get(1, "/readyz").ok().filter(|(status, body)| *status == 503 && body.contains("restored copy"))
    });
    let tenant = json!({"name": "only-in-a-copy", "domain": "copy.example"}).to_string();
    let (status, body) = demo.request(1, "PUT", "/v1/tenants/only-in-a-copy", &tenant).unwrap();
    assert!(status == 503 && body.contains("restored copy"), "{body}");
    eventually(SOON * 3, "the copy is put into service", || {
        assert_eq!(register_status(&demo), 503);
        (demo.request(1, "POST", "/v1/cluster/drill/end", "").ok()?.0 == 200).then_some(())
    });
    eventually(SOON, "the copy takes registrations", || (register_status(&demo) == 401).then_some(()));
}
