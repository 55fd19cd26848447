//! RTP in the kernel, on real nodes. `crates/transport/tests/kernel.rs` compares its packets with a worker's.

use crate::support::alerts::{await_cleared, await_raised, skip_hold_time};
use crate::support::demo::Demo;
use crate::support::namespace::{ip, isolated};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::{RtpEndpoint, exchange_rtp};
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually, is_root};
use std::process::Command;
use std::time::Duration;
use tandem_state::alerts::AlertKind;

fn loader_of(node: u32) -> Option<String> {
    let found = Command::new("pgrep").args(["-P", &node.to_string(), "-f", "node rtp-loader"]).output();
    Some(String::from_utf8(found.expect("pgrep").stdout).ok()?.trim().to_owned())
        .filter(|pid| !pid.is_empty())
}

#[test]
fn the_kernel_forwards_a_call_until_its_node_freezes_and_a_lost_loader_costs_no_packet() {
    let modes = ["on", "off", "auto"];
    let demo = Demo::start().reconfigured(|node, config| {
        config.replace("[rtp]\n", &format!("[rtp]\nkernel = \"{}\"\n", modes[usize::from(node) - 1]))
    });
    let forwarding =
        |node| eventually(SOON, "the finding", || demo.doctor_finding(1, node, "RTP forwarding"));
    assert_eq!(forwarding(2), ("ok".to_owned(), "in userspace, because rtp.kernel is off".to_owned()));
    if !is_root() {
        return assert!(forwarding(1).0 != "ok" && forwarding(1).1.contains("tandem-rtp.socket"));
    }
    assert_eq!(forwarding(1).1, "in the kernel");

    let (a, b) = (demo.account(), demo.account());
    let (caller, callee) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    demo.await_registrations(1, &b, 1);
    let ConnectedCall { caller, mut callee, inc, answer, .. } = ConnectedCall::between(caller, callee);
    callee.await_ack(&inc);
    let call = [[
        RtpEndpoint::new(caller.rtp_address(), Call::rtp_address_of(&answer)),
        RtpEndpoint::new(callee.rtp_address(), Call::rtp_address_of(&inc.invite)),
    ]];
    let (node, second) = (demo.pid(1), Duration::from_secs(1));
    let first_loader = loader_of(node).expect("a loader");
    std::thread::scope(|scope| {
        let audio = scope.spawn(|| exchange_rtp(&call, 0, 4 * second));
        eventually(SOON, "both streams", || {
            (demo.metric(1, "tandem_rtp_kernel_streams")? == 2.0).then_some(())
        });
        assert!(Command::new("kill").args(["-KILL", &first_loader]).status().expect("kill").success());
        assert_eq!(audio.join().unwrap()[0].lost, 0);
    });
    let loader = eventually(SOON, "another loader", || loader_of(node).filter(|pid| *pid != first_loader));
    eventually(SOON, "its programs", || (forwarding(1).1 == "in the kernel").then_some(()));
    await_raised(&demo, 1, AlertKind::KernelRelayFailed);

    let [[alice, bob]] = &call;
    let forwarded = || demo.metric(1, "tandem_rtp_kernel_packets_total").expect("the metric");
    std::thread::scope(|scope| {
        scope.spawn(|| alice.send_for(9 * second));
        let (ssrc, _) = bob.received_packets(2 * second)[0];
        let before = forwarded();
        eventually(SOON, "forwarding", || (forwarded() > before).then_some(()));
        demo.signal(1, "-STOP");
        // The lease lasts 1.8 s.
        bob.received_packets(Duration::from_millis(1_800));
        assert!(bob.received_packets(second).iter().all(|(other, _)| *other != ssrc));
    });
    demo.kill(1);
    demo.await_exit(loader.parse().unwrap());
    demo.restart(1);
    skip_hold_time(&demo);
    await_cleared(&demo, 1, AlertKind::KernelRelayFailed);
}

#[test]
fn a_new_interface_gets_the_programs_without_an_alert() {
    isolated(|| {
        let demo =
            Demo::start().reconfigured(|_, config| config.replace("[rtp]\n", "[rtp]\nkernel = \"on\"\n"));
        let is_in_kernel =
            || demo.doctor_finding(1, 1, "RTP forwarding").filter(|(_, what)| what == "in the kernel");
        eventually(SOON, "the programs", is_in_kernel);
        let first = loader_of(demo.pid(1)).expect("a loader");
        ip("link add late type veth peer name far");
        ip("address add 192.0.2.1/24 dev late");
        let is_new = |pid: &String| *pid != first && !pid.contains('\n');
        eventually(3 * SOON, "another loader", || loader_of(demo.pid(1)).filter(is_new));
        assert!(!demo.logs().contains("fell back"));
    });
}
