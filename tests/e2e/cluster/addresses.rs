//! Service addresses (floating IPs) without a quorum: the last node still takes emergency calls, and never shares an
//! address with another machine.

use crate::support::demo::{ChildGuard, Demo};
use crate::support::namespace::{ip, isolated};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};
use serde_json::json;
use std::net::SocketAddrV4;
use std::path::Path;
use std::process::Stdio;

/// Starts a cluster whose nodes hold 192.0.2.N and 2001:db8::N on the interface `lan`, and a carrier. The veth's other
/// end is `peer`.
fn start_cluster() -> (Demo, Phone) {
    ip("link add lan up type veth peer name peer");
    ip("link set peer up");
    let demo = Demo::start().reconfigured(|node, config| {
        let lines = config.lines().filter(|line| !line.starts_with("advertise"));
        let config: String = lines.map(|line| format!("{line}\n")).collect();
        format!(
            "{config}[service]\naddresses = [\"192.0.2.{node}\", \"2001:db8::{node}\"]\ninterface = \"lan\"\n"
        )
    });
    let at = SocketAddrV4::new(demo.host(), 5060);
    demo.apply(&json!({
        "trunks": [{"name": "carrier", "proxy": format!("sip:{at}"), "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "emergency": ["999"]}}],
    }));
    demo.await_applied();
    (1..=3).for_each(|node| await_addresses(&demo, node, true));
    let carrier = Phone::at(&demo.account(), at, demo.sip(1));
    (demo, carrier)
}

fn service_address(node: u8) -> SocketAddrV4 {
    SocketAddrV4::new([192, 0, 2, node].into(), 5060)
}

/// Waits until both the interface and the node's status show that it holds its addresses, or that it holds none.
#[track_caller]
fn await_addresses(demo: &Demo, node: u8, is_held: bool) {
    let addresses = [format!("192.0.2.{node}"), format!("2001:db8::{node}")];
    eventually(SOON * 2, &format!("n{node} holds its addresses: {is_held}"), || {
        let (on_link, status) =
            (ip("address show dev lan"), demo.member(node, node)?["addresses"].to_string());
        let agree =
            |address: &String| on_link.contains(address) == is_held && status.contains(address) == is_held;
        addresses.iter().all(agree).then_some(())
    });
}

/// Kills all other nodes at once, and waits until this node's lease expires.
fn kill_other_nodes(demo: &Demo, node: u8) {
    demo.kill_watchdogs(&(1..=3).filter(|other| *other != node).collect::<Vec<_>>());
    eventually(SOON, "the lease expires", || {
        demo.metric(node, "tandem_lease_remaining_seconds").filter(|left| *left == 0.0)
    });
}

fn has_released_address(demo: &Demo, node: u8) -> bool {
    let log = std::fs::read_to_string(demo.dir.join(format!("n{node}/tandem.log"))).expect("a log");
    log.contains("has left a service address")
}

/// Dials 999 at `at`, and checks that both legs use that address in Contact.
#[track_caller]
fn assert_emergency_call_connects(demo: &Demo, carrier: &mut Phone, at: SocketAddrV4) {
    let mut caller = Phone::at(&demo.account(), SocketAddrV4::new(demo.host(), 5060), at);
    carrier.set_server(at);
    let mut out = caller.call("999");
    let mut inc = carrier.ring_incoming();
    carrier.answer(&mut inc, 200, "OK");
    let answer = caller.expect(&mut out, 200);
    for message in [&answer, &inc.invite] {
        assert!(
            message.get("Contact").is_some_and(|contact| contact.contains(&at.to_string())),
            "{message:?}"
        );
    }
    caller.hang_up(&mut out);
    carrier.await_bye(&inc);
}

#[test]
fn the_only_node_of_a_site_keeps_its_address_and_takes_emergency_calls() {
    isolated(|| {
        let (demo, mut carrier) = start_cluster();
        kill_other_nodes(&demo, 3);
        assert_emergency_call_connects(&demo, &mut carrier, service_address(3));
        await_addresses(&demo, 3, true);
        // n1 may have renewed its lease later than n3 did, so its lease can outlast that of n3.
        let lost =
            eventually(SOON, "n1's lease expires", || demo.member(3, 1).filter(|n1| n1["state"] == "down"));
        assert_eq!(lost["addresses"], json!([]), "a lost node holds nothing");
        assert!(!has_released_address(&demo, 3));
    });
}

#[test]
fn a_node_that_shares_its_site_reclaims_its_address_unless_another_host_uses_it() {
    isolated(|| {
        let (demo, mut carrier) = start_cluster();
        kill_other_nodes(&demo, 1);
        eventually(SOON, "n1 first releases its addresses", || has_released_address(&demo, 1).then_some(()));
        await_addresses(&demo, 1, true);
        assert_emergency_call_connects(&demo, &mut carrier, service_address(1));

        // Another machine answers for the addresses, as n2 would if it had a quorum that n1 cannot reach.
        let other = start_other_host(&["192.0.2.1/24", "2001:db8::1/64 nodad"]);
        await_addresses(&demo, 1, false);
        assert_emergency_call_connects(&demo, &mut carrier, demo.sip(1));
        drop(other);
    });
}

/// Moves `peer` into a namespace of its own, with these addresses.
fn start_other_host(addresses: &[&str]) -> ChildGuard {
    let pid = std::process::id();
    let added: String =
        addresses.iter().map(|address| format!("ip address add {address} dev peer && ")).collect();
    let script = format!(
        "nsenter -t {pid} -n ip link set peer netns $$ && ip link set peer up && {added} exec sleep infinity"
    );
    ChildGuard::start(Path::new("unshare"), &["--net", "sh", "-c", &script], Stdio::null(), Stdio::inherit())
}
