//! Hostile and unusual input: replayed credentials, credentials for another URI, malformed requests and RTP injection.

use crate::support::demo::Demo;
use crate::support::phone::{Call, Message, Phone};
use crate::support::rtp::{self, RtpEndpoint};
use crate::support::talk::two_phones;
use crate::support::{SOON, eventually};
use std::net::{SocketAddrV4, UdpSocket};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tandem_test_phones::digest::{Algorithm, Challenge, Credentials};

static DEMO: LazyLock<Demo> = LazyLock::new(Demo::start);

/// An out-of-dialog request from the phone's user to itself.
fn request(phone: &Phone, method: &str, uri: &str, cseq: &str) -> Message {
    let record = format!("<sip:{}@{}>", phone.account.number, phone.account.domain);
    Message::request(method, uri)
        .with("Via", &phone.via())
        .with("Max-Forwards", "70")
        .with("From", &format!("{record};tag=edge"))
        .with("To", &record)
        .with("Call-ID", &format!("edge-{}", phone.account.number))
        .with("CSeq", cseq)
        .with("Contact", &phone.contact())
}

#[track_caller]
fn answer(phone: &mut Phone, request: &Message) -> Message {
    phone.send(request);
    let (number, method) = request.cseq().expect("a CSeq");
    let fits = |m: &Message| m.status().is_some_and(|s| s >= 200) && m.cseq() == Some((number, method));
    phone.next(SOON, fits).expect("a final response")
}

/// Sends a REGISTER without credentials and returns the challenge.
fn challenge(phone: &mut Phone, uri: &str) -> Challenge {
    let first = request(phone, "REGISTER", uri, "1 REGISTER");
    let refusal = answer(phone, &first);
    Challenge::of(&refusal, Algorithm::First).expect("a challenge")
}

fn credentials(phone: &Phone) -> Credentials {
    Credentials { user: phone.account.number.clone(), password: phone.account.password.clone() }
}

#[test]
fn replayed_credentials_are_challenged_and_the_next_nonce_count_is_accepted() {
    let account = DEMO.account();
    let mut phone = Phone::new(&DEMO, &account, 1);
    let uri = format!("sip:{}", account.domain);
    let mut challenge = challenge(&mut phone, &uri);
    let (name, authorization) = challenge.answer(&credentials(&phone), "REGISTER", &uri);
    let with = |phone: &Phone, cseq: &str, authorization: &str| {
        request(phone, "REGISTER", &uri, cseq).with("Expires", "60").with(name, authorization)
    };
    let first = with(&phone, "2 REGISTER", &authorization);
    assert_eq!(answer(&mut phone, &first).status(), Some(200));
    let copy = with(&phone, "3 REGISTER", &authorization);
    let refusal = answer(&mut phone, &copy);
    assert_eq!(refusal.status(), Some(401), "{refusal:?}");
    let stale = refusal.all("WWW-Authenticate").all(|challenge| challenge.contains("stale=true"));
    assert!(stale, "{refusal:?}");
    let (_, authorization) = challenge.answer(&credentials(&phone), "REGISTER", &uri);
    let second = with(&phone, "4 REGISTER", &authorization);
    assert_eq!(answer(&mut phone, &second).status(), Some(200));
}

#[test]
fn credentials_for_one_uri_are_rejected_for_another() {
    let account = DEMO.account();
    let mut phone = Phone::new(&DEMO, &account, 2);
    let mut challenge = challenge(&mut phone, &format!("sip:{}", account.domain));
    let signed = format!("sip:102@{}", account.domain);
    let (name, authorization) = challenge.answer(&credentials(&phone), "INVITE", &signed);
    let dialled = format!("sip:999@{}", account.domain);
    let invite = request(&phone, "INVITE", &dialled, "2 INVITE").with(name, &authorization);
    let refusal = answer(&mut phone, &invite);
    assert_eq!(refusal.status(), Some(400), "{refusal:?}");
}

#[test]
fn a_malformed_request_gets_400_over_udp_and_tcp_and_a_malformed_ack_gets_nothing() {
    let account = DEMO.account();
    for mut phone in [Phone::new(&DEMO, &account, 3), Phone::over_tcp(&DEMO, &account, 3)] {
        let uri = format!("sip:101@{}", account.domain);
        let malformed = request(&phone, "INVITE", &uri, "7 BYE").with("Content-Length", "0");
        let refusal = answer(&mut phone, &malformed);
        assert_eq!(refusal.status(), Some(400), "{refusal:?}");
        assert!(refusal.start.ends_with("bad CSeq"), "{}", refusal.start);
        assert_eq!(refusal.branch(), malformed.branch());
        let malformed = request(&phone, "ACK", &uri, "7 BYE").with("Content-Length", "0");
        phone.send(&malformed);
        assert!(phone.next(Duration::from_millis(300), |m| m.branch() == malformed.branch()).is_none());
    }
}

#[test]
fn a_dialled_number_cannot_inject_lines_or_escapes_into_logs_and_tables() {
    const FORGED: &str = "2026-01-01-WARN";
    let account = DEMO.account();
    let mut phone = Phone::new(&DEMO, &account, 1);
    let mut call = phone.call(&format!("0%0D%0A{FORGED}%1B%5B31m"));
    let refusal = phone.await_response(&mut call, 200);
    assert!(refusal.status() >= Some(400), "{}", refusal.start);

    let shown = eventually(SOON, "its CDR", || {
        Some(DEMO.cli_on_terminal(1, &["cdrs"])).filter(|shown| shown.contains(&account.number))
    });
    let (bold, plain) = ("\u{1b}[1m", "\u{1b}[0m");
    assert!(shown.starts_with(bold), "{shown:?}");
    let shown = shown.replace(bold, "").replace(plain, "");
    assert!(!shown.contains('\u{1b}'), "{shown:?}");
    let column = shown.find("TENANT").expect("a heading");
    for line in shown.lines().skip(1) {
        assert!(line.get(column..).is_some_and(|rest| rest.starts_with("acme  ")), "misaligned:\n{shown}");
    }
    let (code, classic, _) = DEMO.cli(1, &["cdrs", "--layout", "classic"]);
    assert_eq!(code, 0);
    for text in [shown, classic, DEMO.logs()] {
        assert!(text.contains(FORGED), "what was dialled is shown:\n{text}");
        assert!(!text.lines().any(|line| line.starts_with(FORGED)), "a line is forged:\n{text}");
    }
}

#[test]
fn a_phone_that_changes_its_port_is_not_locked_out_by_its_stale_bindings() {
    let account = DEMO.account();
    let mut phone = Phone::new(&DEMO, &account, 1);
    for start in 1..=12 {
        let contact = format!("<sip:{}@{}:{}>", account.number, phone.local.ip(), 6_000 + start);
        let answer = phone.register_as(&contact, 600);
        assert_eq!(answer.status(), Some(200), "start {start}: {answer:?}");
        assert!(answer.all("Contact").any(|known| known.contains(&format!(":{}>", 6_000 + start))));
    }
}

#[test]
fn a_number_with_parameters_rings_its_extension() {
    let (caller, callee) = (DEMO.account(), DEMO.account());
    let mut callee = Phone::registered(&DEMO, &callee, 2);
    DEMO.await_registrations(1, &callee.account, 1);
    let mut caller = Phone::new(&DEMO, &caller, 1);
    caller.call(&format!("{};phone-context={}", callee.account.number, callee.account.domain));
    callee.next(SOON, |m| m.method() == Some("INVITE")).expect("an INVITE");
}

#[test]
fn a_response_goes_to_the_via_port_and_not_to_the_source_port() {
    let account = DEMO.account();
    let phone = Phone::new(&DEMO, &account, 1);
    let host = DEMO.host();
    let [sends, listens] = [0; 2].map(|port| UdpSocket::bind((host, port)).expect("a free port"));
    let named = listens.local_addr().expect("it is bound");
    let mut register = request(&phone, "REGISTER", &format!("sip:{}", account.domain), "1 REGISTER");
    register.headers.retain(|(name, _)| name != "Via");
    register.headers.insert(0, ("Via".into(), format!("SIP/2.0/UDP {named};branch=z9hG4bKodd")));
    sends.send_to(&register.to_bytes(), DEMO.sip(1)).expect("it is sent");
    listens.set_read_timeout(Some(SOON)).expect("a time limit");
    let mut answer = [0; 4_096];
    let len = listens.recv(&mut answer).expect("an answer where the phone listens");
    assert!(answer[..len].starts_with(b"SIP/2.0 401"));
}

/// Sends RTP to these ports until `stop` is set. Returns the number of packets received in return.
fn spray(ports: [SocketAddrV4; 2], stop: &AtomicBool) -> usize {
    let attacker = UdpSocket::bind("127.99.99.98:0").expect("a free port");
    attacker.set_nonblocking(true).expect("a socket");
    let (mut heard, mut buffer) = (0, [0; 2_048]);
    for sequence in 0_u16.. {
        let packet = [&[0x80, 0][..], &sequence.to_be_bytes(), &[0; 8], &[0x55; 160]].concat();
        for port in ports {
            let _ = attacker.send_to(&packet, port);
        }
        heard += std::iter::from_fn(|| attacker.recv(&mut buffer).ok()).count();
        if stop.load(Ordering::Relaxed) {
            break;
        }
        std::thread::sleep(Duration::from_millis(2));
    }
    heard
}

#[test]
fn injected_rtp_neither_mutes_a_call_nor_steals_its_audio() {
    let (mut caller, mut callee) = two_phones(&DEMO, (1, 1));
    let mut out = caller.call(&callee.account.number);
    let mut inc = callee.incoming();
    // Simulate NAT: the SDP address is unreachable.
    let nat_sdp = callee.sdp("sendrecv").replace(&callee.rtp_address().ip().to_string(), "127.99.99.99");
    callee.answer_with(&mut inc, &nat_sdp);
    let ports = [Call::rtp_address_of(&caller.expect(&mut out, 200)), Call::rtp_address_of(&inc.invite)];
    let ends = [[
        RtpEndpoint::new(caller.rtp_address(), ports[0]),
        RtpEndpoint::new(callee.rtp_address(), ports[1]),
    ]];
    let stop = AtomicBool::new(false);
    let stolen = std::thread::scope(|scope| {
        let attacker = scope.spawn(|| spray(ports, &stop));
        // The attacker's RTP arrives first.
        std::thread::sleep(Duration::from_millis(200));
        let heard = rtp::exchange_rtp(&ends, 0, Duration::from_secs(1));
        // Both phones stay silent for longer than a muted phone may.
        std::thread::sleep(Duration::from_millis(3_500));
        let again = rtp::exchange_rtp(&ends, 1, Duration::from_secs(1));
        stop.store(true, Ordering::Relaxed);
        // The first packets in each direction may arrive before the other end is latched.
        assert!(heard[0].lost <= 2 && again[0].lost == 0, "{heard:?} {again:?}");
        attacker.join().expect("the attacker's thread")
    });
    assert_eq!(stolen, 0, "RTP was leaked to the attacker");
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
}
