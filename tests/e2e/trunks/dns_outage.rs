//! Nodes that restart while no name resolves.

use std::net::SocketAddrV4;
use std::process::Command;
use std::sync::mpsc::channel;

use serde_json::json;

use crate::support::demo::Demo;
use crate::support::emergency::assert_connects;
use crate::support::namespace::isolated;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, scratch};

/// Replaces a file in this test's own mount namespace.
fn replace(path: &str, text: &str) -> std::path::PathBuf {
    let own = scratch(&format!("etc-{}", std::process::id())).with_extension(path.replace(['/', '.'], ""));
    std::fs::write(&own, text).expect("a file");
    assert!(Command::new("mount").arg("--bind").arg(&own).arg(path).status().expect("mount").success());
    own
}

#[test]
fn carriers_and_alert_webhooks_are_reached_at_their_last_known_addresses() {
    isolated(|| {
        replace("/etc/resolv.conf", "nameserver 127.0.0.53\n");
        // This name server never responds.
        let _hung = std::net::UdpSocket::bind("127.0.0.53:53").expect("the name server's port");
        // Without an IPv6 address here, a SIP lookup would ask the name server for one.
        let hosts = replace(
            "/etc/hosts",
            "127.0.0.91 carrier.example\n::1 carrier.example\n127.0.0.92 pager.example\n",
        );
        let (pager, (paged, pages)) =
            (std::net::TcpListener::bind("127.0.0.92:8080").expect("a port"), channel());
        let demo = Demo::start();
        demo.apply(&json!({
            "trunks": [{"name": "a", "proxy": "sip:carrier.example:5060", "prefixes": ["+"]}],
            "webhooks": [{"name": "pager", "url": "http://pager.example:8080/", "events": ["alert.raised"]}],
            "tenants": [{"name": "acme", "dial_rules": {"country": "44", "emergency": ["999"]}}],
        }));
        for node in 1..=3 {
            eventually(3 * SOON, "the addresses are stored", || {
                let stored =
                    std::fs::read_to_string(demo.dir.join(format!("n{node}/data/last-addresses.json")))
                        .ok()?;
                (stored.contains("127.0.0.91") && stored.contains("127.0.0.92")).then_some(())
            });
        }
        demo.stop();
        std::fs::write(hosts, "").expect("the names are gone");

        pager.set_nonblocking(true).expect("a socket option");
        while pager.accept().is_ok() {}
        pager.set_nonblocking(false).expect("a socket option");
        std::thread::spawn(move || paged.send(pager.accept().is_ok()));
        [1, 2].into_iter().for_each(|node| demo.restart(node));
        eventually(3 * SOON, "n1 is ready", || (demo.get(1, "/readyz").ok()?.0 == 200).then_some(()));
        let (account, carrier) =
            (demo.account_of("acme", "101"), SocketAddrV4::new([127, 0, 0, 91].into(), 5060));
        let mut psap = Phone::at(&account, carrier, demo.sip(1));
        assert_connects(&mut Phone::registered(&demo, &account, 1), &mut psap);
        assert_eq!(pages.recv_timeout(6 * SOON), Ok(true), "the alert that n3 is down");
    });
}
