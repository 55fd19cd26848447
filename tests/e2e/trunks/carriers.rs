//! Inbound and outbound PSTN calls, with Kamailio as the carrier. dnsmasq serves the carrier's NAPTR and SRV records
//! (RFC 3263), and the first SRV target is dead.

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::{ChildGuard, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::proxy::kamailio;
use crate::support::sipp::{Scenario, Sipp};
use crate::support::subnet;
use crate::support::{SOON, eventually, scratch};
use serde_json::Value;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::Path;
use std::process::Stdio;
use tandem_state::alerts::AlertKind;

const PASSWORD: &str = "trunk-secret-73";

/// Host numbers in the test's subnet. The carrier's first address is dead.
const DEAD: u8 = 90;
const CARRIER: u8 = 91;
const SUBSCRIBER: u8 = 92;
const DNS: u8 = 53;

fn name_server(net: u8) -> ChildGuard {
    let listen = format!("--listen-address=127.0.{net}.{DNS}");
    let hosts = [("dead", DEAD), ("live", CARRIER)]
        .map(|(name, host)| format!("--host-record={name}.carrier.example,127.0.{net}.{host}"));
    let arguments = [
        "--keep-in-foreground",
        "--conf-file=/dev/null",
        "--no-resolv",
        "--no-hosts",
        "--bind-interfaces",
        "--user=",
        "--pid-file=",
        &listen,
        &hosts[0],
        &hosts[1],
        "--naptr-record=carrier.example,10,10,S,SIP+D2U,,_sip._udp.carrier.example",
        "--srv-host=_sip._udp.carrier.example,live.carrier.example,5060,20",
        "--srv-host=_sip._udp.carrier.example,dead.carrier.example,5060,10",
    ];
    ChildGuard::start(Path::new("/usr/sbin/dnsmasq"), &arguments, Stdio::null(), Stdio::inherit())
}

/// A cluster with two extensions, one DID and one trunk, whose nodes use the test's name server.
fn demo(net: u8) -> Demo {
    let dir = scratch(&format!("demo-{net}"));
    let names = dir.join("resolv.conf");
    std::fs::write(&names, format!("nameserver 127.0.{net}.{DNS}\noptions timeout:1\n"))
        .expect("resolv.conf is written");
    let apply = format!(
        "tenants:
  - name: acme
    domain: acme.example
    dial_rules: {{country: \"44\", international: \"00\", national: \"0\"}}
    extensions:
      - {{number: \"101\", name: Ann, password: acme-Secret-101}}
      - {{number: \"102\", name: Bob, password: acme-Secret-102}}
    numbers:
      - {{number: \"+442075866660\", to: {{extension: \"101\"}}}}
trunks:
  - name: carrier
    proxy: sip:carrier.example
    auth: {{username: tandem, password: {PASSWORD}}}
    from: [\"127.0.{net}.{CARRIER}\"]
    prefixes: [\"+\"]
"
    );
    std::fs::write(dir.join("apply.yaml"), apply).expect("the apply file");
    // A private mount namespace replaces `resolv.conf` for the nodes only.
    let script = format!("mount --bind {} /etc/resolv.conf && exec \"$0\" \"$@\"", names.display());
    let settings = ["unshare", "--mount", "sh", "-c", &script].map(str::to_owned).into();
    Demo::start_with_env(net, dir, &settings)
}

/// Starts the carrier. It sends calls for unregistered numbers to `node`.
fn carrier(demo: &Demo, at: Ipv4Addr, subscriber: Ipv4Addr, node: SocketAddrV4) -> ChildGuard {
    let config_text = include_str!("../../data/carrier.cfg")
        .replace("@LISTEN@", &format!("{at}:5060"))
        .replace("@SUBSCRIBER@", &subscriber.to_string())
        .replace("@PASSWORD@", PASSWORD)
        .replace("@NODE@", &node.to_string());
    let dir = demo.dir.join("carrier");
    std::fs::create_dir_all(&dir).expect("a folder");
    kamailio(&dir, &config_text)
}

#[test]
fn outbound_and_inbound_trunk_calls_work_across_a_node_failure() {
    let net = subnet();
    let _names = name_server(net);
    let demo = demo(net);
    let [proxy, subscriber] = [CARRIER, SUBSCRIBER].map(|host| Ipv4Addr::new(127, 0, net, host));
    let _carrier = carrier(&demo, proxy, subscriber, demo.sip(2));
    let account = demo.account_of("acme", "101");
    let mut ann = Phone::registered(&demo, &account, 1);
    let pstn = demo.account_of("acme", "102");
    let at = |ip| SocketAddrV4::new(ip, 5060);
    let mut pstn = Phone::at(&pstn, at(subscriber), at(proxy));

    let mut out = eventually(SOON, "the carrier's name is resolved", || {
        let mut out = ann.call("0049301234567");
        let status = ann.await_response(&mut out, 100).status()?;
        (status < 200).then_some(out)
    });
    let mut inc = pstn.ring_incoming();
    let shown = inc.invite.get("From").unwrap_or_default().to_owned();
    assert!(shown.contains("+442075866660@carrier.example"), "{shown}");
    assert!(inc.invite.start.contains("+49301234567"), "{}", inc.invite.start);
    pstn.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    pstn.await_ack(&inc);

    demo.kill(1);
    // The other node at the same site takes over.
    ann.set_server(demo.sip(2));
    for (phone, call) in [(&mut ann, &mut out), (&mut pstn, &mut inc)] {
        let reinvite = phone.accept_takeover_reinvite(call);
        assert_ne!(Call::rtp_address_of(&reinvite).ip(), demo.sip(1).ip());
        call.leg.refresh(&reinvite);
    }
    assert_eq!(pstn.bye(&mut inc).status(), Some(200));
    assert!(ann.receives("BYE", SOON));
    let cdr_of = |direction: &str| {
        let matches = |cdr: &Value| cdr["direction"] == direction && cdr["status"] == "answered";
        eventually(SOON, "the CDR", || demo.items(2, "/v1/cdrs").into_iter().find(matches))
    };
    let cdr = cdr_of("outbound");
    assert_eq!((&cdr["trunk"], &cdr["to"]), (&"carrier".into(), &"+49301234567".into()), "{cdr}");

    let mut ann = Phone::registered(&demo, &account, 3);
    // The binding from the failed node still exists too.
    demo.await_registrations(2, &account, 2);
    let mut out = pstn.call_unauthenticated("sip:442075866660@carrier.example");
    let mut inc = ann.ring_incoming();
    ann.answer(&mut inc, 200, "OK");
    pstn.expect(&mut out, 200);
    pstn.hang_up(&mut out);
    ann.await_bye(&inc);
    let cdr = cdr_of("inbound");
    assert_eq!((&cdr["trunk"], &cdr["to"]), (&"carrier".into(), &"101".into()), "{cdr}");
}

#[test]
fn a_trunk_whose_name_has_no_address_raises_an_alert() {
    let net = subnet();
    let _names = name_server(net);
    let demo = demo(net);
    let set_proxy =
        |proxy: &str| demo.apply(&serde_json::json!({"trunks": [{"name": "carrier", "proxy": proxy}]}));
    set_proxy("sip:mistyped.carrier.example");
    assert_eq!(await_raised(&demo, 2, AlertKind::TrunkDown)["subject"], "carrier");
    set_proxy("sip:carrier.example");
    await_cleared(&demo, 2, AlertKind::TrunkDown);
}

#[test]
fn a_new_leader_registers_the_trunk_and_receives_inbound_calls() {
    let demo = Demo::start();
    let [at, subscriber, nowhere] = [91, 92, 99].map(|host| Ipv4Addr::new(127, 0, demo.net, host));
    let _carrier = carrier(&demo, at, subscriber, SocketAddrV4::new(nowhere, 5060));
    let config = |password: &str| {
        serde_json::json!({
            "trunks": [{"name": "carrier", "proxy": format!("sip:{at}"), "from": [at],
                        "auth": {"username": "tandem", "password": password, "register": true}}],
            "tenants": [{"name": "acme", "numbers": [{"number": "+442075866660", "to": {"extension": "101"}}]}],
        })
    };
    demo.apply(&config("mistyped-secret-37"));
    assert_eq!(await_raised(&demo, 2, AlertKind::TrunkUnregistered)["subject"], "carrier");
    demo.apply(&config(PASSWORD));
    await_cleared(&demo, 2, AlertKind::TrunkUnregistered);
    let account = demo.account_of("acme", "101");
    let address = |ip| SocketAddrV4::new(ip, 5060);
    let mut pstn = Phone::at(&demo.account(), address(subscriber), address(at));
    let leader = demo.leader(1).expect("a leader");
    let others: Vec<u8> = (1..=3).filter(|node| *node != leader).collect();
    let mut ann = Phone::registered(&demo, &account, others[0]);
    demo.await_registrations(leader, &account, 1);

    let mut rings = || {
        let mut out = pstn.call_unauthenticated("sip:+442075866660@carrier.example");
        let within = std::time::Duration::from_millis(500);
        let mut inc = ann.incoming_within(within)?;
        // The call also forks to the failed node's binding, so a rejection would wait for that branch to time out.
        ann.answer(&mut inc, 200, "OK");
        pstn.expect(&mut out, 200);
        pstn.hang_up(&mut out);
        ann.await_bye(&inc);
        Some(())
    };
    eventually(2 * SOON, "an inbound call after the trunk registers", &mut rings);
    // Wait until the hangup is replicated. Otherwise another node would take the call over.
    eventually(SOON, "the hangup is replicated", || {
        demo.items(others[0], "/v1/calls").is_empty().then_some(())
    });
    demo.kill(leader);
    eventually(3 * SOON, "an inbound call after the new leader registers", &mut rings);
}

/// A ping before that would find no address, and raise `trunk_down` until the next one.
#[test]
fn the_first_ping_of_a_new_trunk_waits_for_the_lookup_of_its_name() {
    let demo = Demo::start();
    let carrier = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    carrier.set_read_timeout(Some(SOON)).unwrap();
    let proxy = format!("sip:localhost:{}", carrier.local_addr().unwrap().port());
    demo.apply(&serde_json::json!({"trunks": [{"name": "a", "proxy": proxy, "options_ping": "5m"}]}));
    let mut nodes = std::collections::BTreeSet::new();
    while nodes.len() < 3 {
        nodes.insert(carrier.recv_from(&mut [0; 2_000]).expect("a ping from each node").1);
    }
}

#[test]
fn a_trunk_is_skipped_when_it_is_full_or_ignores_options_pings() {
    let demo = Demo::start();
    let carriers = [91, 92].map(|host| SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060));
    let [first, second] = carriers;
    let config = serde_json::json!({
        "trunks": [
            {"name": "a", "proxy": format!("sip:{first}"), "prefixes": ["+"], "channels": 1, "options_ping": "5s"},
            {"name": "b", "proxy": format!("sip:{second}"), "prefixes": ["+"]},
        ],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
                     "numbers": [{"number": "+442075866660", "to": {"extension": "101"}}]}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let accounts = [demo.account(), demo.account()];
    let [mut ann, mut ben] = [0, 1].map(|at: usize| Phone::registered(&demo, &accounts[at], 1));
    let [mut first, mut second] = carriers.map(|at| Phone::at(&accounts[0], at, demo.sip(1)));

    // The first trunk has one channel.
    let mut one = ann.call("0049301234567");
    let mut answered = first.ring_incoming();
    first.answer(&mut answered, 200, "OK");
    ann.expect(&mut one, 200);
    first.await_ack(&answered);
    eventually(SOON, "the answer is committed", || {
        demo.items(1, "/v1/calls").iter().any(|call| call["state"] == "answered").then_some(())
    });
    let mut other = ben.call("0049301234568");
    let mut answered = second.ring_incoming();
    second.answer(&mut answered, 200, "OK");
    ben.expect(&mut other, 200);
    ben.hang_up(&mut other);
    second.await_bye(&answered);
    ann.hang_up(&mut one);
    assert!(first.receives("BYE", SOON));
    demo.await_no_calls(&accounts[0]);

    // The first carrier stops responding to OPTIONS, so it is tried after the second.
    eventually(std::time::Duration::from_secs(20), "the first carrier is avoided", || {
        demo.logs().contains("a carrier takes no calls there").then_some(())
    });
    let mut out = ann.call("0049301234569");
    let mut answered = second.ring_incoming();
    second.answer(&mut answered, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    second.await_bye(&answered);
    let alert = await_raised(&demo, 2, AlertKind::TrunkDown);
    assert!(alert["message"].to_string().contains("responds to OPTIONS"), "{alert}");
    demo.apply(&serde_json::json!({"trunks": [{"name": "a", "options_ping": null}]}));
    await_cleared(&demo, 2, AlertKind::TrunkDown);
}

#[test]
fn concurrent_calls_on_three_nodes_respect_trunk_channel_limits() {
    let demo = Demo::start();
    let carriers = [91, 92].map(|host| SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060));
    let config = serde_json::json!({"trunks": [
        {"name": "a", "proxy": format!("sip:{}", carriers[0]), "prefixes": ["+"], "channels": 4},
        {"name": "b", "proxy": format!("sip:{}", carriers[1]), "prefixes": ["+"], "channels": 6},
    ]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let answers = |local, calls| {
        let remote = demo.sip(1);
        let scenario =
            Scenario { name: "phone_answers", local, remote, tcp: false, fields: &["-"], status: "" };
        Sipp::start_with_calls(&scenario, calls)
    };
    let sipps = [answers(carriers[0], 4), answers(carriers[1], 6)];
    let mut phones = [1, 2, 3].map(|node| Phone::registered(&demo, &demo.account(), node));
    let mut calls = Vec::new();
    for nth in 0..15 {
        calls.push((nth % 3, phones[nth % 3].call(&format!("+49301234{nth:02}"))));
    }
    let mut answered = Vec::new();
    for (nth, mut call) in calls {
        match phones[nth].await_response(&mut call, 200).status() {
            Some(200) => answered.push((nth, call)),
            status => assert_eq!(status, Some(503)),
        }
    }
    assert_eq!(answered.len(), 10);
    for (nth, mut call) in answered {
        phones[nth].hang_up(&mut call);
    }
    // Neither carrier received more calls than it has channels.
    sipps.into_iter().for_each(Sipp::finish);
}

#[test]
fn an_emergency_call_connects_without_a_quorum_and_gets_its_cdr_later() {
    let demo = Demo::start();
    let carrier = SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, 91), 5060);
    let config = serde_json::json!({
        "trunks": [{"name": "a", "proxy": format!("sip:{carrier}"), "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "emergency": ["999"]}}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let account = demo.account();
    let mut ann = Phone::registered(&demo, &account, 3);
    let mut psap = Phone::at(&account, carrier, demo.sip(3));
    for node in [1, 2] {
        demo.kill(node);
    }
    // An election cannot finish in this time.
    std::thread::sleep(std::time::Duration::from_millis(400));

    let mut out = ann.call("999");
    let mut inc = psap.ring_incoming();
    psap.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    psap.await_ack(&inc);
    for node in [1, 2] {
        demo.restart(node);
    }
    let has_quorum = || demo.status(3).is_some_and(|status| status["quorum"] == true);
    eventually(SOON, "a quorum", || has_quorum().then_some(()));
    eventually(SOON, "the call is replicated", || (!demo.items(1, "/v1/calls").is_empty()).then_some(()));
    assert!(!psap.receives("BYE", std::time::Duration::from_secs(2)));
    assert_eq!(psap.bye(&mut inc).status(), Some(200));
    assert!(ann.receives("BYE", SOON));
    let cdr = demo.cdr(&account, "999");
    assert_eq!(cdr["trunk"], "a", "{cdr}");
    assert_eq!((&cdr["status"], &cdr["direction"]), (&"answered".into(), &"outbound".into()), "{cdr}");
    assert!(cdr["duration_s"].as_u64() >= Some(2), "{cdr}");
}

#[test]
fn a_trunk_that_rejects_most_calls_is_demoted_on_all_nodes() {
    let demo = Demo::start();
    let carriers = [91, 92].map(|host| SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060));
    let trunk = |name: &str, at: SocketAddrV4| {
        serde_json::json!({"name": name, "proxy": format!("sip:{at}"),
        "prefixes": ["+"]})
    };
    let config = serde_json::json!({
        "trunks": [trunk("a", carriers[0]), trunk("b", carriers[1])],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"}}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let chosen_trunk = |node: u8| {
        let args = ["explain", "call", "--tenant", "acme", "--from", "101", "--to", "004930123456"];
        demo.json(node, &args)["decision"]["target"].clone()
    };
    eventually(SOON, "the trunks", || (chosen_trunk(2) == "a").then_some(()));
    let events = demo.events(3);
    let (ann, other) = (demo.account_of("acme", "101"), demo.account());
    let mut ann = Phone::registered(&demo, &ann, 2);
    let [mut first, mut second] = carriers.map(|at| Phone::at(&other, at, demo.sip(2)));
    for _ in 0..10 {
        let mut out = ann.call("004930123456");
        let mut inc = first.incoming();
        first.answer(&mut inc, 500, "Server Internal Error");
        let mut inc = second.incoming();
        second.answer(&mut inc, 486, "Busy Here");
        ann.expect(&mut out, 486);
    }
    let matches = |event: &Value| event["event"] == "trunk.demoted";
    let demotion = eventually(SOON, "an event", || events.received().into_iter().find(matches));
    assert_eq!((&demotion["trunk"], &demotion["cause"]), (&"a".into(), &"few_taken".into()), "{demotion}");
    (1..=3).for_each(|node| {
        eventually(SOON, "the second trunk is preferred", || (chosen_trunk(node) == "b").then_some(()));
    });
    let mut out = ann.call("004930123456");
    let mut inc = second.incoming();
    second.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);
    let (level, what) = demo.doctor_finding(1, 1, "carriers").expect("a finding");
    assert!(level == "warning" && what == "a accepts too few calls", "{what}");
    assert_eq!(await_raised(&demo, 3, AlertKind::TrunkDown)["subject"], "a");

    // New thresholds start the trunk's record again. It accepts calls from here on, but none is answered.
    let expect_answers = |percent: u32| {
        demo.apply(
            &serde_json::json!({"trunks": [{"name": "a", "expected": {"answered_percent": percent}}]}),
        );
    };
    expect_answers(50);
    await_cleared(&demo, 3, AlertKind::TrunkDown);
    let mut ben = Phone::registered(&demo, &demo.account_of("acme", "102"), 2);
    for _ in 0..10 {
        let mut out = ben.call("004930123456");
        let mut inc = first.incoming();
        first.answer(&mut inc, 486, "Busy Here");
        ben.expect(&mut out, 486);
    }
    assert_eq!(await_raised(&demo, 3, AlertKind::TrunkDemoted)["subject"], "a");
    expect_answers(1);
    await_cleared(&demo, 3, AlertKind::TrunkDemoted);
}
