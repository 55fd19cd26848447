//! Chromium on a network that blocks UDP, with Debian's coturn and the configuration in `deploy/coturn`.

use crate::calls::tls::certificate;
use crate::support::alerts::{await_cleared, await_raised};
use crate::support::baresip::Baresip;
use crate::support::browser::Browser;
use crate::support::demo::{Account, ChildGuard, Demo};
use crate::support::namespace::{ip, isolated};
use crate::support::tone::Recording;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tandem_state::alerts::AlertKind;

const BROWSER_TONE: f64 = 500.0;
const DESK_TONE: f64 = 1300.0;
const SECRET: &str = "the-secret-of-the-turn-server";
/// coturn's address, on the namespace's only interface.
const SERVER: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 50);
const TLS_URL: &str = "turns:192.0.2.50:443";
const UDP_URL: &str = "turn:192.0.2.50:3478";

/// A cluster whose nodes trust coturn's certificate, and whose credentials last a minute.
fn start_cluster(urls: &[&str]) -> Demo {
    ip("link add lan up type veth peer name peer");
    ip("link set peer up");
    ip(&format!("address add {SERVER}/24 dev lan"));
    ip("route add default via 192.0.2.1");
    let demo = Demo::start();
    demo.stop();
    certificate(&demo.dir, "turn.example", SocketAddrV4::new(SERVER, 443));
    std::fs::write(demo.dir.join("turn.secret"), format!("{SECRET}\n")).expect("the secret");
    for node in 1..=3 {
        let file = demo.dir.join(format!("n{node}/tandem.toml"));
        let config = std::fs::read_to_string(&file).expect("the node's config");
        let turn = format!("[turn]\nurls = {urls:?}\nsecret_file = \"../turn.secret\"\nlifetime_s = 60\n");
        std::fs::write(&file, config + &turn).expect("the node's config");
    }
    let trusted = vec![format!("SSL_CERT_FILE={}", demo.dir.join("cert.pem").display())];
    Demo::start_with_env(demo.net, demo.dir.clone(), &trusted)
}

/// Runs coturn with the example configuration, in which the nodes have the addresses `PEERS.1` to `PEERS.3`.
fn start_coturn(demo: &Demo, secret: &str, peers: &str) -> ChildGuard {
    let dir = demo.dir.display();
    let config = include_str!("../../../deploy/coturn/turnserver.conf")
        .replace("listening-ip=198.51.100.50", &format!("listening-ip={SERVER}"))
        .replace("relay-ip=198.51.100.50", &format!("relay-ip=127.0.{}.200", demo.net))
        .replace("allowed-peer-ip=198.51.100", &format!("allowed-peer-ip={peers}"))
        .replace("/etc/coturn/fullchain.pem", &format!("{dir}/cert.pem"))
        .replace("/etc/coturn/key.pem", &format!("{dir}/key.pem"))
        .replace("REPLACE-WITH-THE-SECRET", secret)
        .replace("\nsyslog\n", &format!("\nlog-file={dir}/coturn.log\npidfile={dir}/coturn.pid\n"));
    let file = format!("{dir}/turnserver.conf");
    // Nonces expire as they do in a long call.
    let for_the_test = format!("allow-loopback-peers\nstale-nonce=20\nverbose\nuserdb={dir}/turndb\n");
    std::fs::write(&file, config + &for_the_test).expect("coturn's config");
    ChildGuard::start(Path::new("turnserver"), &["-c", &file], Stdio::null(), Stdio::inherit())
}

fn start_working_coturn(demo: &Demo) -> ChildGuard {
    let coturn = start_coturn(demo, SECRET, &format!("127.0.{}", demo.net));
    await_finding(demo, "ok", "accepts");
    coturn
}

#[track_caller]
fn await_finding(demo: &Demo, level: &str, text: &str) {
    eventually(3 * SOON, &format!("doctor's TURN check says {level}: {text}"), || {
        demo.doctor_finding(1, 1, "TURN").filter(|found| found.0 == level && found.1.contains(text))
    });
}

/// Leaves UDP only to the nodes, the desk phone and coturn's relays, which share a subnet. baresip sends its RTP from
/// 127.0.0.1 as a browser would, so its ports tell the two apart.
fn block_udp(demo: &Demo) {
    let subnet = format!("127.0.{}.0/24", demo.net);
    let rules = format!(
        "table inet office {{ chain input {{ type filter hook input priority 0; \
         ip saddr {subnet} ip daddr {subnet} accept; udp sport 10000-10999 accept; udp dport 10000-10999 accept; \
         meta l4proto udp drop; }}; }}"
    );
    assert!(Command::new("nft").arg(rules).status().expect("nft (Debian's nftables)").success());
}

fn start_browser(demo: &Demo) -> Browser {
    // The certificate of coturn is self-signed.
    Browser::start_with_flags(&demo.net.to_string(), BROWSER_TONE, &["--ignore-certificate-errors"])
}

/// A browser phone (Ann) at n1 and a desk phone (Ben) at n3.
struct Office {
    browser: Browser,
    desk: Baresip,
    ann: Account,
    ben: Account,
}

impl Office {
    fn open(demo: &Demo) -> Office {
        let (ann, ben) = (demo.account(), demo.account());
        let desk = Baresip::start(&ben, demo.host(), demo.sip(3), DESK_TONE);
        desk.lengthen_tone(DESK_TONE, 300);
        let mut browser = start_browser(demo);
        browser.log_in(demo, 1, &ann);
        browser.command(&json!({"do": "sees later", "text": "Ready"}));
        demo.await_registrations(3, &ann, 1);
        demo.await_registrations(1, &ben, 1);
        Office { browser, desk, ann, ben }
    }

    fn browser_calls(&mut self) {
        self.browser.simple_command("open phone");
        self.browser.type_in("Number", &self.ben.number);
        self.browser.command(&json!({"do": "click", "name": "Call", "in_phone": true}));
    }

    fn hang_up(&mut self, demo: &Demo) {
        self.browser.click("Hang up");
        self.browser.await_text("Ready");
        demo.await_no_calls(&self.ann);
    }

    /// Waits until new audio flows in both directions, and checks the path that it takes.
    #[track_caller]
    fn both_hear(&mut self, path: &str) {
        self.browser.await_tone(DESK_TONE);
        let before = self.desk.received_audio().map_or(0.0, |heard| heard.seconds());
        eventually(Duration::from_secs(20), "the browser's tone at the desk phone", || {
            let is_new = |heard: &Recording| (heard.seconds() - before).abs() > 1.0;
            let heard = self.desk.received_audio().filter(is_new)?;
            (heard.last_second().energy_share(BROWSER_TONE) > 0.8).then_some(())
        });
        self.browser.await_tone(DESK_TONE);
        assert_eq!(self.browser.command(&json!({"do": "media path"})), path);
    }
}

fn now_s() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("a clock").as_secs()
}

#[test]
fn without_udp_a_call_outlasts_its_credentials_and_its_node() {
    isolated(|| {
        let demo = start_cluster(&[UDP_URL, TLS_URL]);
        let _coturn = start_working_coturn(&demo);
        block_udp(&demo);
        let mut office = Office::open(&demo);
        office.desk.dial(&office.ann);
        office.browser.click("Answer");
        office.both_hear("tls");
        office.hang_up(&demo);

        office.browser_calls();
        office.both_hear("tls");
        let expiry_s = now_s() + 60;
        eventually(9 * SOON, "the call's credentials expire", || (now_s() > expiry_s).then_some(()));
        office.both_hear("tls");
        let call = &demo.items(2, &format!("/v1/tenants/{}/calls", office.ann.tenant))[0];
        demo.kill(1);
        office.both_hear("tls");
        let after = &demo.items(2, &format!("/v1/tenants/{}/calls", office.ann.tenant))[0];
        assert_eq!((&call["node"], &after["id"]), (&json!("n1"), &call["id"]), "{call}");
        office.browser.click("Hang up");
        office.browser.await_text("Ready");
    });
}

#[test]
fn without_udp_a_call_outlasts_a_restart_of_the_turn_server() {
    isolated(|| {
        let demo = start_cluster(&[TLS_URL]);
        let coturn = start_working_coturn(&demo);
        block_udp(&demo);
        let mut office = Office::open(&demo);
        office.browser_calls();
        office.both_hear("tls");
        drop(coturn);
        let _coturn = start_working_coturn(&demo);
        office.browser.await_tone(0.0);
        office.both_hear("tls");
        office.hang_up(&demo);
    });
}

#[test]
fn with_udp_a_call_is_direct_and_does_not_wait_for_a_silent_turn_server() {
    isolated(|| {
        // Nothing answers at this address of the namespace's own network.
        let demo = start_cluster(&["turn:192.0.2.99:3478", "turns:192.0.2.99:443"]);
        let mut office = Office::open(&demo);
        office.browser_calls();
        office.both_hear("direct");
        // A browser gives up on a server that is silent over UDP only after about 40 s.
        assert_eq!(office.browser.command(&json!({"do": "gathering at answer"})), "gathering");
        office.hang_up(&demo);
    });
}

#[test]
fn without_udp_a_line_test_goes_through_the_relay_and_says_so() {
    isolated(|| {
        let demo = start_cluster(&[TLS_URL]);
        let _coturn = start_working_coturn(&demo);
        block_udp(&demo);
        let body = json!({"name": "Bakery", "calls": 1}).to_string();
        let (_, created) = demo.request(1, "POST", "/v1/line-tests", &body).expect("the node answers");
        let created: Value = serde_json::from_str(&created).expect("JSON");
        let mut browser = start_browser(&demo);
        browser.command(&json!({"do": "open", "url": created["url"]}));
        browser.click("Start the test");
        browser.command(&json!({"do": "sees later", "text": "This result holds only for the browser phone"}));
        let run = &demo.items(1, "/v1/line-tests")[0]["runs"][0];
        assert_eq!(run["relayed"], true, "{run}");
        for direction in ["upstream", "downstream"] {
            assert!(run["quality"][direction]["packets"].as_u64() > Some(100), "{run}");
        }
    });
}

#[test]
fn doctor_finds_a_wrong_secret_and_a_node_that_the_server_does_not_relay_to() {
    isolated(|| {
        let urls = [UDP_URL, "turn:192.0.2.50:3478?transport=tcp", TLS_URL];
        let (demo, up) = (start_cluster(&urls), urls.map(|url| format!("tandem_turn_up{{url=\"{url}\"}}")));
        let nodes = format!("127.0.{}", demo.net);
        let coturn = start_coturn(&demo, "another-secret-than-the-nodes", &nodes);
        await_finding(&demo, "warning", "refuses the credentials");
        await_raised(&demo, 2, AlertKind::IntegrationFailing);
        drop(coturn);
        let coturn = start_coturn(&demo, SECRET, "198.51.100");
        await_finding(&demo, "warning", &format!("does not relay to {nodes}.1 (error 403)"));
        assert!(up.iter().all(|name| demo.metric(1, name) == Some(0.0)));
        drop(coturn);
        let _coturn = start_working_coturn(&demo);
        assert!(up.iter().all(|name| demo.metric(1, name) == Some(1.0)));
        await_cleared(&demo, 2, AlertKind::IntegrationFailing);
    });
}
