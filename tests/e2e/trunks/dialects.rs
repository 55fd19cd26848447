//! A carrier with a dialect of its own, played by Kamailio: national numbers, the account name in `From`, the dialled
//! number in `To`, a minimum registration time, and no INFO. A test phone behind it is the PSTN subscriber.

use crate::support::carrier::answer_next_call;
use crate::support::demo::{ChildGuard, Demo};
use crate::support::phone::{Call, Message, Phone};
use crate::support::proxy::kamailio;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddrV4, TcpStream, UdpSocket};
use tandem_test_phones::leg::Leg;
use tandem_test_phones::message::{uri_of, user_of};

/// The account name is the main number, which is the DID of extension 101.
const ACCOUNT: &str = "02079460100";
const PASSWORD: &str = "trunk-secret-41";

/// Host numbers in the test's subnet.
const CARRIER: u8 = 91;
const SUBSCRIBER: u8 = 92;

fn address(demo: &Demo, host: u8) -> SocketAddrV4 {
    SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060)
}

/// Starts the carrier, and waits until it listens.
fn start_carrier(demo: &Demo) -> ChildGuard {
    let config_text = include_str!("../../data/dialect.cfg")
        .replace("@LISTEN@", &address(demo, CARRIER).to_string())
        .replace("@SUBSCRIBER@", &address(demo, SUBSCRIBER).ip().to_string())
        .replace("@ACCOUNT@", ACCOUNT)
        .replace("@PASSWORD@", PASSWORD);
    let dir = demo.dir.join("carrier");
    std::fs::create_dir_all(&dir).expect("a folder");
    let process = kamailio(&dir, &config_text);
    eventually(SOON, "the carrier listens", || TcpStream::connect(address(demo, CARRIER)).ok());
    process
}

fn config(demo: &Demo, transport: &str, password: &str) -> Value {
    let at = address(demo, CARRIER);
    let number = |number: &str, extension: &str| json!({"number": number, "to": {"extension": extension}});
    json!({
        "trunks": [{"name": "carrier", "proxy": format!("sip:{at};transport={transport}"), "from": [at.ip()],
            "prefixes": ["+"], "country": "44", "preset": "national", "from_user": "username",
            "auth": {"username": ACCOUNT, "password": password, "register": true}}],
        "tenants": [{"name": "acme",
            "numbers": [number("+442079460100", "101"), number("+442079460102", "102")]}],
    })
}

fn subscriber(demo: &Demo) -> Phone {
    Phone::at(&demo.account_of("acme", "120"), address(demo, SUBSCRIBER), address(demo, CARRIER))
}

/// Asks the carrier until its response shows that the account is registered (200) or is not (480).
#[track_caller]
fn await_account_status(demo: &Demo, pstn: &mut Phone, status: u16) {
    let mut leg =
        Leg::calling(0, "sip:pstn@carrier.example", "probe", "sip:carrier.example", address(demo, CARRIER));
    eventually(SOON, &format!("the carrier responds with {status}"), || {
        let options = leg.request("OPTIONS").with("Via", &pstn.via());
        pstn.send(&options);
        let response = pstn.next(SOON, |message| message.cseq() == options.cseq())?;
        (response.status() == Some(status)).then_some(())
    });
}

/// Starts the carrier and adds its trunk. Returns the carrier, its subscriber and the phone of extension 102.
fn connect_carrier(demo: &Demo, transport: &str) -> (ChildGuard, Phone, Phone) {
    let (carrier, mut pstn) = (start_carrier(demo), subscriber(demo));
    demo.apply(&config(demo, transport, PASSWORD));
    await_account_status(demo, &mut pstn, 200);
    (carrier, pstn, Phone::registered(demo, &demo.account_of("acme", "102"), 1))
}

/// Connects a call to the subscriber. Returns the caller's side and the subscriber's.
fn call_out(phone: &mut Phone, pstn: &mut Phone) -> (Call, Call) {
    let mut out = phone.call("+441632960111");
    let inc = answer_next_call(pstn);
    phone.expect(&mut out, 200);
    pstn.await_ack(&inc);
    (out, inc)
}

fn user_in<'a>(message: &'a Message, header: &str) -> &'a str {
    user_of(uri_of(message.get(header).expect("the header is present")))
}

#[test]
fn numbers_are_national_in_both_directions_with_the_account_in_from_and_the_did_in_to() {
    let demo = Demo::start();
    let (_carrier, mut pstn, mut bob) = connect_carrier(&demo, "udp");

    let (mut out, inc) = call_out(&mut bob, &mut pstn);
    assert_eq!(inc.invite.uri().map(user_of), Some("01632960111"));
    assert_eq!(
        ["To", "From", "P-Asserted-Identity"].map(|header| user_in(&inc.invite, header)),
        ["01632960111", ACCOUNT, "02079460102"]
    );
    bob.hang_up(&mut out);
    assert!(pstn.receives("BYE", SOON));

    // The carrier replaces the Request-URI with the registered Contact, whose user is the DID of extension 101.
    let mut out = pstn.call_as("01632960111", "sip:02079460102@carrier.example");
    let inc = answer_next_call(&mut bob);
    assert_eq!(user_in(&inc.invite, "From"), "+441632960111");
    pstn.expect(&mut out, 200);
    pstn.hang_up(&mut out);
    bob.await_bye(&inc);
}

#[test]
fn a_corrected_password_registers_after_a_423_and_deleting_the_trunk_removes_the_binding() {
    let demo = Demo::start();
    let (_carrier, mut pstn) = (start_carrier(&demo), subscriber(&demo));
    demo.apply(&config(&demo, "udp", "a-wrong-password"));
    eventually(SOON, "the registration fails", || demo.logs().contains("answers 401").then_some(()));
    await_account_status(&demo, &mut pstn, 480);

    // The carrier takes only a request with the right credentials and its minimum expiry.
    demo.apply(&config(&demo, "udp", PASSWORD));
    await_account_status(&demo, &mut pstn, 200);

    let (status, text) = demo.request(1, "DELETE", "/v1/trunks/carrier", "").expect("the node answers");
    assert!((200..300).contains(&status), "{status} {text}");
    await_account_status(&demo, &mut pstn, 480);
}

#[test]
fn a_bye_reaches_the_carrier_over_a_new_tcp_connection() {
    let demo = Demo::start();
    let (carrier, mut pstn, mut bob) = connect_carrier(&demo, "tcp");
    let (mut out, inc) = call_out(&mut bob, &mut pstn);
    let contact = inc.invite.get("Contact").expect("a Contact");
    assert!(contact.ends_with(&format!("@{};transport=tcp>", demo.sip(1))), "{contact}");

    // The restart closes the connection. The carrier routes the BYE by its Route headers alone.
    drop(carrier);
    let _carrier = start_carrier(&demo);
    bob.hang_up(&mut out);
    assert!(pstn.receives("BYE", SOON), "{}", Phone::history());
}

#[test]
fn dtmf_by_info_reaches_the_carrier_as_rfc_4733_events() {
    let demo = Demo::start();
    let (_carrier, mut pstn, mut bob) = connect_carrier(&demo, "udp");
    let media = UdpSocket::bind(pstn.rtp_address()).expect("the subscriber's media address");
    media.set_read_timeout(Some(SOON)).expect("a timeout");
    let (mut out, _inc) = call_out(&mut bob, &mut pstn);
    for digit in ['4', '4', '#'] {
        bob.send_dtmf(&mut out, digit);
    }
    // Each event has one packet with the marker bit.
    let (mut codes, mut packet) = (Vec::new(), [0; 1_500]);
    while codes.len() < 3 {
        media.recv(&mut packet).expect("an RTP packet");
        if packet[1] == 0x80 | 101 {
            codes.push(packet[12]);
        }
    }
    assert_eq!(codes, [4, 4, 11]);
    bob.hang_up(&mut out);
    assert!(pstn.receives("BYE", SOON));
}
