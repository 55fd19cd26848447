use tandem_state::State;
use tandem_state::config::Secret;

use super::*;
use crate::fixture::{self, Node};

const CHALLENGE: &str = "WWW-Authenticate: Digest realm=\"c\", nonce=\"n\"\r\n";

/// A registration with a clock, and the carrier's side of it.
struct Carrier {
    node: Node,
    state: State,
    now_ms: u64,
    registration: TrunkRegistration,
}

fn trunk() -> Trunk {
    let auth = Login { username: "us".into(), password: Secret("topsecret".into()), register: true };
    Trunk { name: "a".into(), proxy: "192.0.2.7".into(), auth: Some(auth), ..Trunk::default() }
}

impl Carrier {
    fn new(trunk: &Trunk) -> Carrier {
        let (node, state) = (Node::default(), fixture::state());
        let registration = TrunkRegistration::begin(&node.context(&state, 0), trunk);
        Carrier { node, state, now_ms: 0, registration }
    }

    fn registered() -> Carrier {
        let mut carrier = Carrier::new(&trunk());
        carrier.respond(200, "");
        carrier
    }

    /// Lets time pass until the next request. Returns it, its port, and the seconds that have passed.
    fn next(&mut self) -> Option<(Message, u16, u64)> {
        (0..=4_000).find_map(|waited_s| {
            self.now_ms += if waited_s > 0 { 1_000 } else { 0 };
            let (request, flow) =
                self.registration.poll(&self.node.context(&self.state, self.now_ms), "Tandem")?;
            Some((request, flow.remote.port(), waited_s))
        })
    }

    /// Responds to the next request. `{contact}` stands for its Contact.
    fn respond(&mut self, status: u16, headers: &str) -> (Message, u64) {
        let (request, _, waited_s) = self.next().expect("a request");
        let text = format!(
            "SIP/2.0 {status} X\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nTo: <sip:us@h>\r\n\
             From: <sip:us@h>;tag=1\r\nCall-ID: 1\r\nCSeq: {} REGISTER\r\n{}\r\n",
            request.cseq().number,
            headers
                .replace("{contact}", request.header(Header::Contact).unwrap_or("<sip:us@sip.example:5060>"))
        );
        let ctx = self.node.context(&self.state, self.now_ms);
        self.registration.on_response(&ctx, &Message::parse(text.into()).unwrap());
        (request, waited_s)
    }
}

#[test]
fn a_423_raises_the_expiry_for_all_later_requests() {
    let mut carrier = Carrier::new(&trunk());
    carrier.respond(401, CHALLENGE);
    let (first, _) = carrier.respond(423, "Min-Expires: 3600\r\n");
    assert_eq!(first.header(Header::Expires), Some("300"));
    carrier.respond(401, CHALLENGE);
    let (second, waited_s) = carrier.respond(200, "Contact: {contact};expires=3600\r\n");
    assert!(waited_s == 0 && second.header(Header::Authorization).is_some());
    let (refresh, waited_s) = carrier.respond(423, "Min-Expires: 3600\r\n");
    assert_eq!((refresh.header(Header::Expires), waited_s), (Some("3600"), 1_800));
    assert_eq!(
        carrier.registration.status(),
        RegistrationStatus::Failed(423),
        "the same minimum is not tried again"
    );
}

#[test]
fn the_refresh_follows_the_expiry_of_our_own_binding() {
    for (headers, refresh_s) in [
        ("Contact: <sip:us@192.0.2.99>;expires=4, {contact};expires=60\r\n", 30),
        ("Contact: <sip:us@192.0.2.99>;expires=4\r\nContact: {contact}\r\nExpires: 120\r\n", 60),
        ("Contact: <sip:us@198.51.100.1:1024>;expires=20\r\n", 10),
        ("Contact: {contact};expires=7200\r\n", 150),
        ("", 150),
    ] {
        let mut carrier = Carrier::new(&trunk());
        carrier.respond(200, headers);
        assert_eq!(carrier.respond(200, "").1, refresh_s, "{headers}");
    }
}

#[test]
fn failures_back_off_and_retry_after_is_obeyed() {
    let delays = |status| {
        let mut carrier = Carrier::new(&trunk());
        [(); 10].map(|()| carrier.respond(status, "").1)
    };
    assert_eq!(delays(403), [0, 20, 40, 80, 160, 320, 640, 1_280, 1_800, 1_800]);
    assert_eq!(delays(503), [0, 20, 40, 80, 120, 120, 120, 120, 120, 120]);
    let mut carrier = Carrier::new(&trunk());
    carrier.respond(503, "Retry-After: 7 (maintenance);duration=60\r\n");
    assert_eq!(carrier.respond(200, "").1, 7);
}

#[test]
fn a_repeated_challenge_is_a_failure_unless_the_nonce_was_stale() {
    let mut carrier = Carrier::new(&trunk());
    carrier.respond(401, CHALLENGE);
    carrier.respond(401, &CHALLENGE.replace("\r\n", ", stale=true\r\n"));
    assert_eq!(carrier.respond(401, CHALLENGE).1, 0);
    assert_eq!(carrier.registration.status(), RegistrationStatus::Failed(401));
}

#[test]
fn a_proxys_challenge_is_answered_again_beside_the_registrars() {
    let mut carrier = Carrier::new(&trunk());
    carrier.respond(407, "Proxy-Authenticate: Digest realm=\"p\", nonce=\"m\", qop=\"auth\"\r\n");
    carrier.respond(401, CHALLENGE);
    let (request, _) = carrier.respond(200, "");
    assert!(request.header(Header::ProxyAuthorization).unwrap().contains("nc=00000002"));
    assert!(request.header(Header::Authorization).is_some());
    let (refresh, _) = carrier.respond(200, "");
    assert_eq!(
        [Header::ProxyAuthorization, Header::Authorization].map(|name| refresh.header(name)),
        [None; 2]
    );
}

#[test]
fn the_removal_answers_its_challenge() {
    let mut carrier = Carrier::registered();
    carrier.registration.end();
    carrier.respond(401, CHALLENGE);
    let (removal, waited_s) = carrier.respond(200, "");
    assert_eq!((removal.header(Header::Expires), waited_s), (Some("0"), 0));
    assert!(removal.header(Header::Authorization).is_some() && carrier.registration.is_over());
    assert!(carrier.next().is_none());
}

#[test]
fn a_new_password_is_tried_at_once_and_another_account_needs_its_own_registration() {
    let mut carrier = Carrier::new(&trunk());
    carrier.respond(403, "");
    let with = |username: &str| {
        let auth = Login { username: username.into(), password: Secret("corrected".into()), register: true };
        Trunk { auth: Some(auth), ..trunk() }
    };
    assert!(carrier.registration.update(&with("us")));
    assert_eq!(carrier.respond(200, "").1, 0);
    assert!(!carrier.registration.update(&with("other")));
}

#[test]
fn a_silent_proxy_is_replaced_by_its_backup_at_once() {
    let mut carrier = Carrier::new(&Trunk { backup_proxies: vec!["192.0.2.8:5070".into()], ..trunk() });
    let unanswered = [(); 3].map(|()| carrier.next().map(|(_, port, waited_s)| (port, waited_s)).unwrap());
    assert_eq!(unanswered, [(5060, 0), (5070, 5), (5060, 25)]);
    for _ in 0..3 {
        carrier.respond(200, "");
        assert_eq!(
            carrier.registration.flow().unwrap().remote.port(),
            5070,
            "it stays with the proxy that responds"
        );
    }
}

#[test]
fn the_domain_is_the_registrar_and_the_address_of_record() {
    let (request, _) = Carrier::new(&Trunk { domain: "c.example".into(), ..trunk() }).respond(200, "");
    assert_eq!((request.request_uri(), request.to().uri), ("sip:c.example", "sip:us@c.example"));
}

#[test]
fn a_lone_node_registers_again_only_if_no_other_node_keeps_a_fresh_binding() {
    const OWN: &str = "Contact: {contact};expires=270\r\n";
    const LIVE: &str = "Contact: <sip:us@192.0.2.99>;expires=290\r\n";
    const DEAD: &str = "Contact: <sip:us@192.0.2.99>;expires=250\r\n";
    let constant = "Contact: {contact};expires=300, <sip:us@192.0.2.99>;expires=300\r\n";
    // The responses to the queries, each with the seconds before that query. A REGISTER follows the last at once.
    for queries in [
        vec![(30, 200, LIVE.to_owned()), (20, 200, OWN.to_owned() + LIVE), (20, 200, DEAD.to_owned())],
        vec![(30, 200, OWN.to_owned() + DEAD), (120, 200, OWN.to_owned())],
        vec![(30, 200, constant.to_owned()), (120, 200, constant.to_owned())],
        vec![(30, 400, String::new()), (120, 400, String::new())],
        vec![(30, 200, String::new())],
    ] {
        let mut carrier = Carrier::new(&trunk());
        carrier.registration.deference = Some(Deference::default());
        carrier.respond(200, "Contact: {contact};expires=300\r\n");
        for (after_s, status, headers) in &queries {
            let (query, waited_s) = carrier.respond(*status, headers);
            assert_eq!((query.header(Header::Contact), waited_s), (None, *after_s), "{queries:?}");
            assert_eq!(carrier.registration.status(), RegistrationStatus::Registered);
        }
        let (request, waited_s) = carrier.respond(200, "");
        assert!(request.header(Header::Contact).is_some() && waited_s == 0, "{queries:?}");
    }
}
