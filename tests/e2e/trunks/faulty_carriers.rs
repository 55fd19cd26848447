//! Misbehaving carriers, each played by SIPp. The caller promptly gets an accurate response, and no call is left
//! behind.

use crate::support::baresip::Baresip;
use crate::support::carrier::deck;
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::sipp::{Scenario, Sipp};
use crate::support::timing;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::{Duration, Instant};

const SDP: &str =
    "v=0\no=c 5 1 IN IP4 [local_ip]\ns=-\nc=IN IP4 [local_ip]\nt=0 0\nm=audio 20000 RTP/AVP 0\n";
const CONTACT: &str = "Contact: <sip:[local_ip]:[local_port]>\n";
const ACK: &str = r#"<recv request="ACK"/>"#;

/// A response to the INVITE.
fn response(start: &str, headers: &str, body: &str) -> String {
    let body = if body.is_empty() { "Content-Length: 0\n\n" } else { &with_sdp(body) };
    let of = "[last_Via:]\n[last_Record-Route:]\n[last_From:]\n[last_To:];tag=c[pid]\n[last_Call-ID:]\n[last_CSeq:]\n";
    send_step(&format!("SIP/2.0 {start}\n{of}{headers}{body}"))
}

fn with_sdp(body: &str) -> String {
    format!("Content-Type: application/sdp\nContent-Length: [len]\n\n{body}")
}

fn send_step(text: &str) -> String {
    format!("<send><![CDATA[\n{text}\n]]></send>")
}

/// Each case has a name, the carrier's scenario, and the caller's expected status with the trunk in the CDR. `good` is
/// the fallback trunk, which always answers 486.
fn cases() -> Vec<(&'static str, String, &'static str)> {
    let rejects = |start: &str| response(start, "", "") + ACK;
    let answers = |headers: &str, body: &str| response("200 OK", headers, body) + ACK;
    let bye = "BYE sip:x@[remote_ip] SIP/2.0\nVia: SIP/2.0/UDP [local_ip]:[local_port];branch=[branch]\n\
        Max-Forwards: 70\n\
               From: <sip:c@[local_ip]>;tag=c[pid]\n[last_From:]\n[last_Call-ID:]\nCSeq: 1 BYE\nContent-Length: 0\n";
    let elsewhere = |of: &str, with: &str| response("404 Not Found", "", "").replace(of, with);
    let dtmf_only = SDP.replace("AVP 0", "AVP 101\na=rtpmap:101 telephone-event/8000");
    vec![
        ("silent", r#"<pause milliseconds="9000"/>"#.into(), "486 good"),
        ("overloaded", response("100 Trying", "", "") + &rejects("503 Service Unavailable"), "486 good"),
        (
            "rings-and-fails",
            response("183 Session Progress", CONTACT, SDP) + &rejects("500 Oops"),
            "486 good",
        ),
        (
            "wants-a-proof",
            response("401 Unauthorized", "WWW-Authenticate: Digest realm=\"x\", nonce=\"y\"\n", "") + ACK,
            "486 good",
        ),
        ("busy-twice", rejects("486 Busy Here") + &rejects("486 Busy Here"), "486 busy-twice"),
        ("blocks", rejects("603 Network Blocked"), "603 blocks"),
        ("unheard-of", rejects("699 Whatever"), "486 unheard-of"),
        ("sends-away", response("302 Moved", "Contact: <sip:[local_ip]:9>\n", "") + ACK, "486 good"),
        ("without-a-description", answers(CONTACT, ""), "488 without-a-description"),
        ("with-an-odd-description", answers(CONTACT, "v=1\nm=\n"), "488 with-an-odd-description"),
        ("with-another-codec", answers(CONTACT, &SDP.replace("AVP 0", "AVP 18")), "488 with-another-codec"),
        ("with-keys-alone", answers(CONTACT, &dtmf_only), "488 with-keys-alone"),
        ("with-noise-alone", answers(CONTACT, &SDP.replace("AVP 0", "AVP 13")), "488 with-noise-alone"),
        ("without-a-port", answers(CONTACT, &SDP.replace("20000", "0")), "488 without-a-port"),
        ("without-a-contact", answers("", SDP), "200 without-a-contact"),
        ("hangs-up-at-once", response("200 OK", CONTACT, SDP) + &send_step(bye), "200 hangs-up-at-once"),
        ("to-another-request", elsewhere("[last_CSeq:]", "CSeq: 77 INVITE"), "486 good"),
        (
            "cut-off",
            response("486 Busy Here", "", "v=0\n").replace("[len]", "900") + &rejects("486 Busy Here"),
            "486 cut-off",
        ),
        ("no-sip", send_step("HTTP/1.1 200 OK\nServer: x\n") + &rejects("486 Busy Here"), "486 no-sip"),
    ]
}

#[test]
fn the_caller_gets_an_accurate_response_from_every_faulty_carrier() {
    let demo = Demo::start();
    let address = |host: usize| SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, 100 + host as u8), 5060);
    let good = address(0);
    let cases = cases();
    let trunk = |name: &str, at: SocketAddrV4, prefix: &str| {
        let proxy = format!("sip:{at}");
        json!({"name": name, "proxy": proxy, "prefixes": [prefix]})
    };
    let trunks =
        cases.iter().zip(1..).map(|((name, ..), nth)| trunk(name, address(nth), &format!("+493{nth:02}")));
    let config = json!({
        "trunks": trunks.chain([trunk("good", good, "+")]).collect::<Vec<Value>>(),
        "rate_decks": [deck("retail", "+49", "0.10", "60/60")],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
                     "account": {"balance": "50.00", "rate_deck": "retail"}}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let play = |name, local, status: &str, calls| {
        let scenario = Scenario { name, local, remote: demo.sip(1), tcp: false, fields: &["-"], status };
        Sipp::start_with_calls(&scenario, calls)
    };
    let _good = play("phone_refuses", good, "486 Busy Here", 50);
    let _carriers: Vec<Sipp> =
        cases.iter().zip(1..).map(|((_, script, _), nth)| play("carrier", address(nth), script, 1)).collect();
    let mut phones: Vec<Phone> =
        (0..5).map(|nth| Phone::registered(&demo, &demo.account(), nth % 3 + 1)).collect();
    let called: Vec<_> = (1..=cases.len())
        .map(|nth| (nth % 5, phones[nth % 5].call(&format!("00493{nth:02}1234567"))))
        .collect();
    let statuses: Vec<u16> = called
        .into_iter()
        .map(|(nth, mut call)| {
            let status = phones[nth].await_response(&mut call, 200).status().expect("a response");
            if status == 200 {
                phones[nth].hang_up(&mut call);
            }
            status
        })
        .collect();
    (1..=3).for_each(|node| {
        eventually(4 * SOON, "all calls have ended", || {
            demo.items(node, "/v1/calls").is_empty().then_some(())
        });
    });
    let cdrs = demo.items(1, "/v1/tenants/acme/cdrs");
    let cdr = |nth: usize| cdrs.iter().find(|cdr| cdr["to"] == format!("+493{nth:02}1234567").as_str());
    let trunk = |nth: usize| cdr(nth).map_or("no CDR", |cdr| cdr["trunk"].as_str().expect("a name"));
    let found = statuses.iter().zip(1..).map(|(status, nth)| format!("{status} {}", trunk(nth)));
    let found: Vec<_> = cases.iter().zip(found).map(|((name, ..), found)| (*name, found)).collect();
    let expected: Vec<_> = cases.iter().map(|(name, _, expected)| (*name, (*expected).to_owned())).collect();
    assert_eq!(found, expected);
    assert!(cdrs.iter().any(|cdr| cdr["cost"] == "0.10"), "an answered call is charged: {cdrs:?}");
    for cdr in statuses.iter().zip(1..).filter(|(status, _)| **status != 200).filter_map(|(_, nth)| cdr(nth))
    {
        assert!(cdr["cost"].is_null() || cdr["cost"] == "0.00", "a failed call is free: {cdr}");
    }
}

/// The first carrier sends early media and fails; the second answers with another codec. Many phones use only the first
/// SDP answer.
#[test]
fn audio_works_when_a_second_carrier_changes_the_codec_after_early_media() {
    let demo = Demo::start();
    let at = |host| SocketAddrV4::new(Ipv4Addr::new(127, 0, 116, host), 5060);
    let (first, second, number) = (at(91), at(92), "+442071234567");
    let trunk = |name: &str, at: SocketAddrV4, prefix: &str| {
        let proxy = format!("sip:{at}");
        json!({"name": name, "proxy": proxy, "prefixes": [prefix]})
    };
    let config = json!({"trunks": [trunk("first", first, "+44"), trunk("second", second, "+")]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let plays = response("183 Session Progress", CONTACT, &SDP.replace("RTP/AVP 0", "RTP/AVP 8"));
    let status = &(plays + r#"<pause milliseconds="500"/>"# + &response("503 Full", "", "") + ACK);
    let scenario =
        Scenario { name: "carrier", local: first, remote: demo.sip(1), tcp: false, fields: &["-"], status };
    let _first = Sipp::start_with_calls(&scenario, 1);
    let (low, high) = (500.0, 1300.0);
    let pstn = Baresip::start_pstn(second.into(), (number, "PCMU"), None, high);
    let account = demo.account();
    let both = "PCMA/8000/1,PCMU/8000/1";
    let caller = Baresip::start_with_codec(both, &account, demo.host(), demo.sip(1), low);
    demo.await_registrations(1, &account, 1);
    caller.command("dial", &format!("sip:{number}@{}", account.domain));
    for (phone, remote_tone) in [(&caller, high), (&pstn, low)] {
        let received = eventually(4 * SOON, "audio", || {
            phone.received_audio().filter(|received| received.seconds_of_audio() > 2.0)
        });
        assert!(received.last_second().energy_share(remote_tone) > 0.8, "{}", phone.log());
    }
    caller.hang_up();
    demo.await_no_calls(&account);
}

#[test]
fn the_last_carriers_rejection_reaches_the_caller_without_delay() {
    let demo = Demo::start();
    let carrier = SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, 91), 5060);
    let config = json!({"trunks": [{"name": "only", "proxy": format!("sip:{carrier}"), "prefixes": ["+"]}]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let mut ann = Phone::registered(&demo, &demo.account(), 1);
    let mut pstn = Phone::at(&demo.account(), carrier, demo.sip(1));
    let mut took: Vec<Duration> = (0..20)
        .map(|nth| {
            let mut out = ann.call(&format!("+4420712345{nth:02}"));
            let inc = pstn.ring_incoming();
            let since = Instant::now();
            pstn.reply(&inc.invite, 486, "Busy Here");
            ann.expect(&mut out, 486);
            let took = since.elapsed();
            // An extension may place ten calls a second.
            std::thread::sleep(Duration::from_millis(110));
            took
        })
        .collect();
    took.sort_unstable();
    println!(
        "after the last carrier's refusal the caller knew after {:?}, at worst {:?}",
        took[10], took[19]
    );
    assert!(took[10] < timing::limit(Duration::from_millis(200)), "{took:?}");
}
