//! Nodes whose public side fails while their peers still reach them on the cluster port.

use std::net::SocketAddrV4;
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};
use serde_json::json;
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::namespace::{ip, isolated};
use crate::support::phone::Phone;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually, timing};

/// Node N has SIP and RTP at 192.0.2.N, on the interface `pubN`. The veth's other end is `portN`.
fn start_cluster() -> Demo {
    for node in 1..=3 {
        ip(&format!("link add pub{node} up type veth peer name port{node}"));
        ip(&format!("link set port{node} up"));
        ip(&format!("address add 192.0.2.{node}/32 dev pub{node}"));
    }
    let demo = Demo::start();
    let subnet = format!("127.0.{}.", demo.net);
    demo.stop();
    for node in 1..=3 {
        let (file, mut is_public) = (demo.dir.join(format!("n{node}/tandem.toml")), false);
        let moved = |line: &str| {
            is_public = if line.starts_with('[') { matches!(line, "[sip]" | "[rtp]") } else { is_public };
            (if is_public { line.replace(&subnet, "192.0.2.") } else { line.to_owned() }) + "\n"
        };
        let config: String = std::fs::read_to_string(&file).expect("a config").lines().map(moved).collect();
        std::fs::write(file, config).expect("a config");
        demo.restart(node);
    }
    eventually(3 * SOON, "all nodes are ready", || {
        (1..=3).all(|node| readiness(&demo, node).0 == 200).then_some(())
    });
    demo
}

fn readiness(demo: &Demo, node: u8) -> (u16, String) {
    demo.get(node, "/readyz").unwrap_or_default()
}

fn call_at(demo: &Demo, node: u8) -> ConnectedCall {
    let [caller, callee] = [(); 2].map(|()| {
        let server = SocketAddrV4::new([192, 0, 2, node].into(), 5060);
        let mut phone = Phone::at(&demo.account(), SocketAddrV4::new(demo.host(), 5060), server);
        assert_eq!(phone.register().status(), Some(200));
        phone
    });
    ConnectedCall::between(caller, callee)
}

fn nft(command: &str) {
    assert!(
        Command::new("nft").arg(command).status().expect("nft (Debian's nftables)").success(),
        "{command}"
    );
}

/// Only addresses that have responded are watched, so this waits until two rounds of probes have passed.
fn await_probes() {
    nft(
        "table ip probes { counter seen {}; chain in { type filter hook input priority -1; udp length 20 counter name seen; }; }",
    );
    eventually(SOON, "the nodes probe each other", || {
        let listed = Command::new("nft").args(["list", "counter", "ip", "probes", "seen"]).output().ok()?;
        let listed = String::from_utf8(listed.stdout).ok()?;
        let packets: u32 =
            listed.split_whitespace().skip_while(|word| *word != "packets").nth(1)?.parse().ok()?;
        (packets >= 120).then_some(())
    });
}

fn drop_rtp(to: &str) {
    drop_ports(to, "10000-32000");
}

fn drop_ports(to: &str, ports: &str) {
    nft(&format!(
        "table ip fault {{ chain in {{ type filter hook input priority 0; ip daddr {to} udp dport {ports} drop; }}; }}"
    ));
}

#[track_caller]
fn await_moved(demo: &Demo, from: u8, since: Instant) {
    let name = format!("n{from}");
    eventually(2 * SOON, "the call moves", || {
        (demo.items(from % 3 + 1, "/v1/calls").pop()?["node"] != name.as_str()).then_some(())
    });
    assert!(since.elapsed() < timing::limit(Duration::from_secs(5)), "{:?}", since.elapsed());
}

#[test]
fn a_leader_that_loses_its_public_link_hands_over_its_calls_and_leadership_until_the_repair() {
    isolated(|| {
        let demo = start_cluster();
        let node = eventually(SOON, "a leader", || demo.leader(1));
        let other = node % 3 + 1;
        let _call = call_at(&demo, node);
        ip(&format!("link set port{node} down"));
        await_moved(&demo, node, Instant::now());
        eventually(SOON, "another node leads", || demo.leader(other).filter(|leader| *leader != node));
        let cause = format!("its interface pub{node} has no link");
        let alert = await_raised(&demo, other, AlertKind::PublicAddressUnreachable);
        assert!(
            alert["subject"] == format!("n{node}") && alert["message"].to_string().contains(&cause),
            "{alert}"
        );
        assert!(matches!(readiness(&demo, node), (503, why) if why.contains(&cause)));

        ip(&format!("link set port{node} up"));
        await_cleared(&demo, other, AlertKind::PublicAddressUnreachable);
        eventually(SOON, "the node is ready", || (readiness(&demo, node).0 == 200).then_some(()));
        assert_eq!(demo.metric(node, "tandem_node_step_backs_total"), Some(1.0));
    });
}

#[test]
fn a_node_at_its_limit_on_open_files_hands_over_its_calls_until_the_limit_is_raised() {
    isolated(|| {
        let demo = start_cluster();
        let _call = call_at(&demo, 2);
        let worker = Pid::from_raw(demo.pid(2).try_into().expect("a pid"));
        let low = Rlimit { current: Some(8), ..getrlimit(Resource::Nofile) };
        let former = prlimit(worker, Resource::Nofile, low).expect("a lower limit");
        await_moved(&demo, 2, Instant::now());
        let alert = await_raised(&demo, 1, AlertKind::PublicAddressUnreachable);
        assert!(
            alert["message"].to_string().contains("cannot open a socket (Too many open files"),
            "{alert}"
        );

        prlimit(worker, Resource::Nofile, former).expect("the former limit");
        await_cleared(&demo, 1, AlertKind::PublicAddressUnreachable);
        eventually(SOON, "the node is ready", || (readiness(&demo, 2).0 == 200).then_some(()));
    });
}

#[test]
fn closed_rtp_ports_move_one_nodes_calls_but_never_drain_the_cluster() {
    isolated(|| {
        let demo = start_cluster();
        await_probes();
        drop_rtp("192.0.2.0/24");
        let unreachable = || {
            demo.items(1, "/v1/alerts").into_iter().filter(|one| one["kind"] == "public_address_unreachable")
        };
        eventually(SOON, "all nodes have the alert", || (unreachable().count() == 3).then_some(()));
        nft("delete table ip fault");
        await_cleared(&demo, 1, AlertKind::PublicAddressUnreachable);
        assert_eq!([1, 2, 3].map(|node| demo.metric(node, "tandem_node_step_backs_total")), [None; 3]);

        let _call = call_at(&demo, 2);
        drop_ports("192.0.2.2", "21000-24000");
        await_moved(&demo, 2, Instant::now());
        let alert = await_raised(&demo, 1, AlertKind::PublicAddressUnreachable);
        assert!(alert["message"].to_string().contains("no response from RTP at 192.0.2.2:"), "{alert}");
        assert_eq!(unreachable().count(), 1);
        nft("delete table ip fault");
        await_cleared(&demo, 1, AlertKind::PublicAddressUnreachable);
    });
}

#[test]
fn an_emergency_call_to_a_node_with_closed_rtp_ports_gets_the_ports_of_another() {
    isolated(|| {
        let demo = start_cluster();
        let [server, carrier] =
            [[192, 0, 2, 2].into(), demo.host()].map(|host| SocketAddrV4::new(host, 5060));
        demo.apply(&json!({
            "trunks": [{"name": "a", "proxy": format!("sip:{carrier}"), "prefixes": ["+"]}],
            "tenants": [{"name": "acme", "dial_rules": {"country": "44"}}],
        }));
        let account = demo.account_of("acme", "101");
        let mut psap = Phone::at(&account, carrier, SocketAddrV4::new([192, 0, 2, 1].into(), 5060));
        let mut ann = Phone::at(&account, SocketAddrV4::new(demo.host(), 5060), server);
        assert_eq!(ann.register().status(), Some(200));
        await_probes();
        drop_rtp("192.0.2.2");
        eventually(2 * SOON, "n2 steps back", || demo.member(2, 2).filter(|n2| n2["state"] == "down"));

        let mut out = ann.call("999");
        let mut inc = psap.ring_incoming();
        psap.answer(&mut inc, 200, "OK");
        let sdp = ann.expect(&mut out, 200).body;
        assert!(sdp.contains("c=IN IP4 192.0.2.1"), "{sdp}");
        psap.await_ack(&inc);
        assert_eq!(psap.bye(&mut inc).status(), Some(200));
        assert!(ann.receives("BYE", SOON));
    });
}
