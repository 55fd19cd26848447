//! A phone that has only IPv4 and one that has only IPv6 hear each other, also after their call has moved.

use std::net::IpAddr;
use std::time::Duration;

use crate::support::baresip::Baresip;
use crate::support::browser::Browser;
use crate::support::demo::{Account, Demo};
use crate::support::namespace::{ip, isolated};
use crate::support::{SOON, eventually};

const TONES: [f64; 2] = [500.0, 1300.0];
/// The last digits of node N's service addresses are this plus N.
const SERVICE: u8 = 10;

#[derive(Clone, Copy)]
enum Family {
    Ipv4,
    Ipv6,
}

impl Family {
    /// An address of the nodes' network.
    fn server(self, last: u8) -> String {
        match self {
            Family::Ipv4 => format!("192.0.2.{last}"),
            Family::Ipv6 => format!("2001:db8:1::{last}"),
        }
    }
}

/// Starts a cluster whose nodes have both families. `more` gives a node's further tables.
fn cluster(more: impl Fn(u8) -> String) -> Demo {
    for node in 1..=3 {
        ip(&format!("address add {} dev lo", Family::Ipv4.server(node)));
        ip(&format!("address add {} dev lo nodad", Family::Ipv6.server(node)));
    }
    Demo::start().reconfigured(|node, config| {
        let (before, rest) = config.split_once("[sip]").expect("a table");
        let (_, api) = rest.split_once("[api]").expect("a table");
        let (four, six) = (Family::Ipv4.server(node), Family::Ipv6.server(node));
        let listeners = format!("['{four}:5060', '[{six}]:5060']");
        format!("{before}[sip]\nudp = {listeners}\ntcp = {listeners}\n[api]{api}{}", more(node))
    })
}

/// A registered phone in a namespace of its own, which has no address of the other family.
fn phone(demo: &Demo, family: Family, server: u8, hertz: f64) -> (Baresip, Account) {
    let (link, network, prefix) = match family {
        Family::Ipv4 => ("four", "198.51.100.", "24"),
        Family::Ipv6 => ("six", "2001:db8:6::", "64 nodad"),
    };
    // baresip's folder is named after its address, which must therefore differ between tests.
    let (pid, host) = (std::process::id(), format!("{network}{}", demo.net));
    let script = format!(
        "ip link add phone up type veth peer name {link} netns {pid} && \
         nsenter -t {pid} -n sh -c 'ip address add {network}1/{prefix} dev {link} && ip link set {link} up' && \
         ip address add {host}/{prefix} dev phone && ip route add default via {network}1 && exec \"$@\""
    );
    let [host, server] = [host, family.server(server)].map(|text| address(&text));
    let account = demo.account();
    let phone =
        Baresip::start_by(&["unshare", "--net", "sh", "-c", &script, "sh"], &account, (host, server), hertz);
    (1..=3).for_each(|node| demo.await_registrations(node, &account, 1));
    (phone, account)
}

fn address(text: &str) -> IpAddr {
    text.parse().expect("an address")
}

/// A call between two phones, each given by its family and the last digits of its server.
fn call(demo: &Demo, caller: (Family, u8), callee: (Family, u8)) -> [Baresip; 2] {
    let (caller, _) = phone(demo, caller.0, caller.1, TONES[0]);
    let (callee, account) = phone(demo, callee.0, callee.1, TONES[1]);
    caller.dial(&account);
    let phones = [caller, callee];
    both_hear(&phones);
    phones
}

/// Waits until each phone has received two whole further seconds of the other's tone.
#[track_caller]
fn both_hear([caller, callee]: &[Baresip; 2]) {
    await_tones(&[(caller, TONES[1]), (callee, TONES[0])]);
}

#[track_caller]
fn await_tones(listeners: &[(&Baresip, f64)]) {
    let seconds = |&(phone, hertz): &(&Baresip, f64)| {
        phone.received_audio().map_or(0, |all| all.seconds_with_tone(hertz))
    };
    let before: Vec<usize> = listeners.iter().map(seconds).collect();
    for (listener, before) in listeners.iter().zip(before) {
        let what = format!("{} Hz at this phone:\n{}", listener.1, listener.0.log());
        eventually(Duration::from_secs(20), &what, || (seconds(listener) >= before + 3).then_some(()));
    }
}

/// Waits until the call has another owner than `former`, and returns its number.
fn next_owner(demo: &Demo, former: u8) -> u8 {
    eventually(SOON, "the call has moved", || {
        let call = demo.items(3, "/v1/calls").pop()?;
        call["node"].as_str()?.strip_prefix('n')?.parse::<u8>().ok().filter(|owner| *owner != former)
    })
}

fn hang_up(demo: &Demo, phone: &Baresip) {
    phone.hang_up();
    eventually(SOON, "the BYE has arrived", || demo.items(3, "/v1/calls").is_empty().then_some(()));
}

#[test]
fn an_ipv6_phone_calls_an_ipv4_phone_through_a_drain_and_a_kill() {
    isolated(|| {
        let demo = cluster(|_| String::new());
        let phones = call(&demo, (Family::Ipv6, 1), (Family::Ipv4, 3));
        assert_eq!(demo.doctor_finding(1, 1, "address families"), None);

        assert_eq!(demo.cli(3, &["node", "drain", "n1"]).0, 0);
        assert_eq!(next_owner(&demo, 1), 2);
        both_hear(&phones);
        assert_eq!(demo.cli(3, &["node", "undrain", "n1"]).0, 0);

        demo.kill(2);
        next_owner(&demo, 2);
        both_hear(&phones);
        hang_up(&demo, &phones[0]);
    });
}

#[test]
fn the_service_addresses_of_both_families_move_with_the_call() {
    isolated(|| {
        ip("link add lan up type veth peer name peer");
        ip("link set peer up");
        let served = |node: u8| [Family::Ipv4, Family::Ipv6].map(|family| family.server(SERVICE + node));
        let demo = cluster(|node| format!("[service]\naddresses = {:?}\ninterface = 'lan'\n", served(node)));
        eventually(SOON * 2, "n1 holds its addresses", || {
            let on_link = ip("address show dev lan");
            served(1).iter().all(|address| on_link.contains(address)).then_some(())
        });
        let phones = call(&demo, (Family::Ipv4, SERVICE + 1), (Family::Ipv6, SERVICE + 1));

        demo.kill(1);
        assert_eq!(next_owner(&demo, 1), 2);
        both_hear(&phones);
        hang_up(&demo, &phones[1]);
    });
}

#[test]
fn a_node_without_ipv6_media_is_reported_and_gets_no_ipv6_call() {
    isolated(|| {
        let only_ipv4 = format!("[rtp]\nlisten = '{}'\n", Family::Ipv4.server(2));
        let demo = cluster(|node| if node == 2 { only_ipv4.clone() } else { String::new() });
        let (_, what) = eventually(SOON * 2, "doctor compares the nodes", || {
            demo.doctor_finding(1, 2, "address families")
                .filter(|(_, what)| what.contains("cannot take over"))
        });
        assert!(what.contains("SIP listens on IPv6, but RTP does not"), "{what}");
        let phones = call(&demo, (Family::Ipv4, 1), (Family::Ipv6, 1));

        demo.kill(1);
        assert_eq!(next_owner(&demo, 1), 3, "although n2 is at the same site");
        both_hear(&phones);
        hang_up(&demo, &phones[1]);
    });
}

#[test]
fn a_browser_that_signals_over_ipv4_finds_the_ipv6_candidate() {
    isolated(|| {
        let demo = cluster(|_| String::new());
        let (desk, _) = phone(&demo, Family::Ipv6, 1, TONES[0]);
        let no_ipv4_media = "table ip media { chain in { type filter hook input priority 0; \
                             udp dport 20000-29999 drop; }; }";
        assert!(std::process::Command::new("nft").arg(no_ipv4_media).status().expect("nft").success());
        // Chromium gathers ICE candidates on the interface of the default route.
        ip(&format!("route add default via 2001:db8:6::{}", demo.net));
        let (mut browser, account) = (Browser::start(&demo.net.to_string(), TONES[1]), demo.account());
        browser.log_in(&demo, 3, &account);
        browser.await_text("Ready");
        demo.await_registrations(1, &account, 1);
        desk.dial(&account);
        browser.click("Answer");
        browser.await_tone(TONES[0]);
        await_tones(&[(&desk, TONES[1])]);

        demo.kill(1);
        next_owner(&demo, 1);
        await_tones(&[(&desk, TONES[1])]);
        browser.await_tone(TONES[0]);
    });
}
