//! Tests of a responder's guards, on loopback.

use std::time::{Duration, Instant};

use tandem_media::ice::{self, Credentials};
use tandem_media::line_test::{Busy, Responder};

use super::*;
use crate::rtp::{Engine, RtpConfig};

const ONE_CALL: Load = Load { calls: 1, duration_ms: None };
const PATIENCE: Duration = Duration::from_secs(14);

/// A responder at an address of its own, with this many port pairs.
fn responder(host: u8, pairs: u16) -> (LineResponder, Engine) {
    responder_with(host, pairs, None)
}

fn responder_with(host: u8, pairs: u16, listen_ipv6: Option<Ipv6Addr>) -> (LineResponder, Engine) {
    let (listen, media_timeout) = ([127, 74, 0, host].into(), PATIENCE);
    let ports = 24_000..=23_999 + 2 * pairs;
    let config = RtpConfig {
        listen,
        advertise: listen,
        listen_ipv6,
        ports,
        workers: 1,
        media_timeout,
        identity: [7; 32],
    };
    let (engine, _events) = Engine::start(config).unwrap();
    (LineResponder::new(engine.clone()), engine)
}

fn eventually(is_true: impl Fn() -> bool) {
    let until = Instant::now() + PATIENCE;
    while !is_true() {
        assert!(Instant::now() < until, "the condition never held");
        std::thread::sleep(Duration::from_millis(5));
    }
}

fn socket() -> UdpSocket {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket.set_read_timeout(Some(PATIENCE)).unwrap();
    socket
}

#[test]
fn before_a_handshake_only_the_first_authentic_address_gets_anything_and_less_than_it_sent() {
    let (responder, _) = responder(1, 40);
    let Session { address, credentials, .. } = responder.open("link", "run", 1, ONE_CALL, None).unwrap();
    let (guesser, first, second) = (socket(), socket(), socket());
    let guessed = Credentials { password: "a password of 22 octets".into(), ..credentials.clone() };
    guesser.send_to(&ice::check(&guessed, "probe"), address).unwrap();
    let (check, mut buffer) = (ice::check(&credentials, "probe"), [0; 2_048]);
    for sender in [&first, &second, &first] {
        sender.send_to(&check, address).unwrap();
    }
    for _ in 0..2 {
        assert!(first.recv(&mut buffer).unwrap() < check.len());
        assert!(ice::is_stun(&buffer));
    }
    for socket in [guesser, first, second] {
        socket.set_nonblocking(true).unwrap();
        assert_eq!(socket.recv(&mut buffer).unwrap_err().kind(), io::ErrorKind::WouldBlock);
    }
}

#[test]
fn a_probe_connects_and_only_its_link_ends_the_session() {
    let (responder, engine) = responder(2, 40);
    let session = responder.open("link", "run", 1, ONE_CALL, None).unwrap();
    responder.load("other", &session.credentials.ufrag, None);
    let probe = Probe::start(&session, ONE_CALL).unwrap();
    eventually(|| probe.is_connected());
    assert_eq!(engine.counters().ports_free, 39);
    responder.load("link", &session.credentials.ufrag, None);
    eventually(|| engine.counters().ports_free == 40);
}

#[test]
fn a_dual_stack_responder_serves_a_probe_of_either_family() {
    let (responder, _) = responder_with(5, 40, Some(Ipv6Addr::LOCALHOST));
    for at in [None, Some(std::net::IpAddr::V6(Ipv6Addr::LOCALHOST))] {
        let session = responder.open("link", "run", 1, ONE_CALL, at).unwrap();
        assert_eq!(session.address.is_ipv6(), at.is_some());
        let probe = Probe::start(&session, ONE_CALL).unwrap();
        eventually(|| probe.is_connected());
    }
}

#[test]
fn sessions_are_limited_for_a_link_and_for_the_node() {
    let (responder, _) = responder(3, 40);
    let open = |link: &str, calls_max| responder.open(link, "run", calls_max, ONE_CALL, None).err();
    assert_eq!(
        [open("a", 100), open("a", 1), open("a", 1), open("a", 1)],
        [None, None, None, Some(Busy::Link)]
    );
    assert_eq!([open("b", 99), open("b", 98)], [Some(Busy::Node), None]);
}

#[test]
fn calls_keep_the_last_ports() {
    let (responder, engine) = responder(4, 34);
    let _call = engine.open(2).unwrap();
    assert_eq!(responder.open("link", "run", 1, ONE_CALL, None).err(), Some(Busy::Node));
}
