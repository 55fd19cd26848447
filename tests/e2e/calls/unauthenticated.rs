//! Unauthenticated sources: they get one short response, cannot brute-force passwords, and cannot crowd out other
//! clients.

use crate::support::demo::{Account, Demo};
use crate::support::phone::{Message, Phone};
use crate::support::{SOON, eventually};
use std::net::{SocketAddrV4, TcpStream};
use std::sync::LazyLock;
use std::time::Duration;

static DEMO: LazyLock<Demo> = LazyLock::new(Demo::start);

/// A phone on this host of the test's subnet, using this password for the account.
fn phone(host: u8, account: &Account, password: &str) -> Phone {
    let account = Account { password: password.to_owned(), ..account.clone() };
    let [a, b, c, _] = DEMO.host().octets();
    let local = SocketAddrV4::new([a, b, c, host].into(), 0);
    Phone::at(&account, local, DEMO.sip(1))
}

fn registers(phone: &mut Phone) -> Option<u16> {
    registers_within(phone, SOON)
}

fn registers_within(phone: &mut Phone, within: Duration) -> Option<u16> {
    let contact = phone.contact();
    phone.try_register(&contact, 600, within)?.status()
}

#[test]
fn an_unauthenticated_invite_gets_one_short_response() {
    // All but the first are rejected before any challenge.
    for (host, forwards, tag, require, status) in [
        (201, "70", "", None, 401),
        (205, "0", "", None, 483),
        (206, "70", ";tag=x", None, 481),
        (207, "70", "", Some("x"), 420),
    ] {
        let mut phone = phone(host, &DEMO.account(), "none-of-its-own");
        let invite = invite(&mut phone, (forwards, tag, require));
        phone.send(&invite);
        let refusal = phone.next(SOON, |m| m.status() == Some(status)).expect("an answer");
        assert!(refusal.to_bytes().len() <= 3 * invite.to_bytes().len(), "{refusal:?}");
        let again = phone.next(Duration::from_millis(2_500), |m| m.status() == Some(status));
        assert!(again.is_none(), "{status} is not retransmitted without an ACK");
    }
}

fn invite(phone: &mut Phone, (forwards, tag, require): (&str, &str, Option<&str>)) -> Message {
    let account = DEMO.account();
    let uri = format!("sip:102@{}", account.domain);
    let record = format!("<sip:{}@{}>", account.number, account.domain);
    let invite = Message::request("INVITE", &uri)
        .with("Via", &phone.via())
        .with("Max-Forwards", forwards)
        .with("From", &format!("{record};tag=once"))
        .with("To", &format!("<{uri}>{tag}"))
        .with("Call-ID", "asked-once")
        .with("CSeq", "1 INVITE")
        .with("Contact", &phone.contact());
    match require {
        Some(tag) => invite.with("Require", tag),
        None => invite,
    }
}

#[test]
fn failed_registrations_are_listed_with_their_reason() {
    let account = DEMO.account();
    let lost = Account { domain: "pbx.local".into(), ..account.clone() };
    assert_eq!(registers(&mut phone(202, &lost, &account.password)), Some(403));
    assert_eq!(registers(&mut phone(203, &account, "not-its-password")), Some(403));
    let shown = eventually(SOON, "both in the list", || {
        let (code, shown, _) = DEMO.cli(2, &["registrations", "--refused"]);
        let both = ["@pbx.local", &format!("{}@{}", account.number, account.domain)];
        (code == 0 && both.iter().all(|user| shown.contains(user))).then_some(shown)
    });
    assert!(shown.contains("to the tenant's domain"), "{shown}");
    assert!(shown.contains("the password is wrong"), "{shown}");
    let own = DEMO.items(3, "/v1/tenants/acme/registrations/refused");
    assert!(own.iter().all(|one| one["tenant"] == "acme") && !own.is_empty(), "{own:?}");
}

#[test]
fn a_brute_force_source_is_throttled_then_banned_and_its_neighbour_still_works() {
    let (account, neighbour) = (DEMO.account(), DEMO.account());
    let mut legitimate = phone(204, &neighbour, &neighbour.password);
    assert_eq!(registers(&mut legitimate), Some(200));
    let mut attacker = phone(204, &account, "guess-number-0");
    let mut answered = 0;
    let banned = || DEMO.items(2, "/v1/bans").into_iter().find(|ban| ban["address"] == shared_host(&DEMO));
    for attempt in 0..400 {
        attacker.account.password = format!("guess-number-{attempt}");
        let contact = attacker.contact();
        let answer = attacker.try_register(&contact, 600, Duration::from_millis(250));
        answered += u32::from(answer.is_some());
        if banned().is_some() {
            break;
        }
    }
    assert!(banned().is_some(), "{answered} failed logins were answered");
    attacker.account.password.clone_from(&account.password);
    DEMO.catch_up(1);
    let mut attempt = || registers_within(&mut attacker, Duration::from_millis(1_500));
    assert_eq!(attempt(), None, "a banned source is dropped despite the password");
    assert_eq!(registers(&mut legitimate), Some(200), "a registered phone on that host still works");
    let (code, stdout, _) = DEMO.cli(3, &["bans", "lift", &shared_host(&DEMO)]);
    assert_eq!((code, stdout.contains("may ask again")), (0, true));
    eventually(SOON, "the ban is lifted", || (attempt() == Some(200)).then_some(()));
}

fn shared_host(demo: &Demo) -> String {
    let [a, b, c, _] = demo.host().octets();
    format!("{a}.{b}.{c}.204")
}

#[test]
fn idle_connections_do_not_block_the_api() {
    let api = SocketAddrV4::new(*DEMO.sip(1).ip(), 8080);
    let mut idle = Vec::new();
    for _ in 0..1_500 {
        idle.extend(TcpStream::connect_timeout(&api.into(), SOON));
    }
    assert!(idle.len() > 1_000, "{}", idle.len());
    let (code, _, error) = DEMO.cli(1, &["cluster", "status"]);
    assert_eq!(code, 0, "{error}");
    assert_eq!(DEMO.get(1, "/healthz").map(|(status, _)| status).ok(), Some(200));
}
