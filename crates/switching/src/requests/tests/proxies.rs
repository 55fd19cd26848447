//! Tests phones behind proxies and push servers, nonces of other nodes, `allowed_networks`, and the list of refusals.

use serde_json::json;
use tandem_state::AuthFailureReason as Why;
use tandem_state::alerts::AlertKind;
use tandem_state::config::{Extension, SipProxy};
use tandem_state::registrations::Behind;
use tandem_state::{NodeId, NodeRecord};

use super::*;
use crate::endpoint::sender::Sender;

const CONTACT: &str = "Contact: <sip:101@192.0.2.1>";

impl Harness {
    fn of_format_7() -> Harness {
        let mut harness = Harness::with_a_carrier();
        harness.state.common.apply_version = 7;
        harness
    }

    fn change(&mut self, change: ConfigChange) {
        apply(&mut self.state, 2_000, Command::Configure { changes: vec![change] });
    }

    /// Lists the fixture's source address as a server for many users.
    fn behind_a_server(push_server: bool) -> Harness {
        let (mut harness, networks) =
            (Harness::of_format_7(), vec![flow(0).remote.ip().to_string().parse().unwrap()]);
        harness.change(ConfigChange::put("", SipProxy { name: "edge".into(), networks, push_server }));
        harness
    }

    fn allow(&mut self, of_tenant: serde_json::Value, of_extension: serde_json::Value) {
        let list = |networks| serde_json::from_value(networks).unwrap();
        let acme = self.state.tenant(TenantId(1)).unwrap().clone();
        let own = self.state.extension(TenantId(1), "101").unwrap().clone();
        self.change(ConfigChange::tenant(Tenant { allowed_networks: list(of_tenant), ..acme }));
        self.change(ConfigChange::put("acme", Extension { allowed_networks: list(of_extension), ..own }));
    }

    /// Sends a REGISTER, answers its challenge, and applies the reports. Returns the outputs for the second request.
    fn logs_in(&mut self, (user, password): (&str, &str), more: &[&str]) -> Vec<Output> {
        self.uses += 2;
        let first = self.receive(register(user, "acme.example", self.uses, more));
        let Some(Output::Answer(request, answer)) = first.last() else { return first };
        let challenged = answer.response(&request.message, "t", "Tandem").unwrap();
        let offered =
            ServerChallenge::parse(challenged.headers(Header::WwwAuthenticate).last().unwrap()).unwrap();
        let ha1 = ha1_md5(user, "acme.example", password);
        let client = ClientCredentials { username: user, ha1: &ha1, cnonce: "c", nc: self.uses };
        let header =
            format!("Authorization: {}", offered.authorization(client, "REGISTER", "sip:acme.example"));
        let outputs =
            self.receive(register(user, "acme.example", self.uses + 1, &[more, &[header.as_str()]].concat()));
        self.apply_reports(&outputs);
        outputs
    }

    fn apply_reports(&mut self, outputs: &[Output]) {
        for output in outputs {
            if let Output::Propose(command) = output {
                apply(&mut self.state, 2_000, (**command).clone());
            }
        }
    }

    fn listed(&self) -> Vec<Why> {
        self.state.registrations.failures().values().map(|failure| failure.report.why).collect()
    }
}

const RIGHT: (&str, &str) = ("101", "pw-acme-101");

fn is_accepted(outputs: &[Output]) -> bool {
    matches!(outputs, [Output::QueueTask(_) | Output::Begin(_)])
}

fn via(host: &str) -> String {
    format!("Via: SIP/2.0/UDP 10.0.0.7:5060;branch=z9hG4bKp;received={host};rport=4000")
}

#[test]
fn only_a_listed_proxy_names_the_phones_address() {
    let (named, forged) = (via("198.51.100.7"), via("203.0.113.9"));
    let behind = |harness: Harness, vias: &[&str]| {
        Sender::of(&harness.state, &flow(0), &register("101", "acme.example", 1, vias)).behind
    };
    let phone = Some(Behind::Proxy("198.51.100.7:4000".parse().unwrap()));
    assert_eq!(behind(Harness::behind_a_server(false), &[&named, &forged]), phone);
    assert_eq!(
        behind(Harness::behind_a_server(false), &[]),
        Some(Behind::SharedAddress),
        "an SBC hides the phone"
    );
    assert_eq!(behind(Harness::behind_a_server(true), &[&named]), Some(Behind::SharedAddress));
    assert!(matches!(behind(Harness::of_format_7(), &[&forged]), Some(Behind::Unlisted(Some(_)))));
    assert_eq!(behind(Harness::of_format_7(), &[]), None);
}

#[test]
fn a_push_server_is_never_banned_but_guessing_is_limited_for_each_login() {
    let mut harness = Harness::behind_a_server(true);
    for number in 1_000..1_100 {
        assert_eq!(status(&harness.logs_in((&number.to_string(), "guess"), &[CONTACT])), Some(403));
    }
    let report = harness.state.registrations.failures().values().next().unwrap().report.clone();
    let phones = vec![tandem_state::AuthFailureReport { count: 1_000, ..report }];
    apply(
        &mut harness.state,
        2_000,
        Command::ReportAuthFailures { node_epoch: tandem_state::NodeEpoch(1), phones },
    );
    assert!(!harness.state.registrations.is_banned(flow(0).remote.ip(), ClusterTime(2_000)));
    let answered =
        (0..20).filter(|_| status(&harness.logs_in(("102", "guess"), &[CONTACT])).is_some()).count();
    assert_eq!(answered, 5);
    assert!(is_accepted(&harness.logs_in(RIGHT, &[CONTACT])));
}

fn has_alert(harness: &Harness, kind: AlertKind) -> bool {
    tandem_state::registrations::networks::alerts(&harness.state, |_| true).any(|alert| alert.kind == kind)
}

fn assert_raised(harness: &Harness, kind: AlertKind) {
    assert!(has_alert(harness, kind));
}

fn assert_cleared(harness: &Harness, kind: AlertKind) {
    assert!(!has_alert(harness, kind));
}

#[test]
fn a_right_password_from_elsewhere_is_refused_listed_and_alerted_except_for_an_emergency_call() {
    let mut harness = Harness::of_format_7();
    let here = flow(0).remote.ip().to_string();
    harness.allow(json!(["198.51.100.0/24"]), json!([here]));
    assert!(is_accepted(&harness.logs_in(RIGHT, &[CONTACT])), "the extension's list replaces the tenant's");
    let bind =
        Command::Bind { node_epoch: tandem_state::NodeEpoch(1), binding: fixture::binding(), replaces: None };
    apply(&mut harness.state, 2_000, bind);
    harness.allow(json!(["198.51.100.0/24"]), json!(null));
    assert_eq!(harness.state.registrations.count_of(TenantId(1)), 0, "the thief gets no more calls");
    assert_eq!(
        status(&harness.logs_in(RIGHT, &[CONTACT, &via("198.51.100.7")])),
        Some(403),
        "anybody can write a Via"
    );
    assert_eq!(harness.listed(), [Why::NetworkNotAllowed]);
    assert_eq!(status(&harness.calls("+442079460000")), Some(403));
    assert!(is_accepted(&harness.calls("999")));

    assert_raised(&harness, AlertKind::PasswordMisused);
    harness.state.common.time = harness.state.time.plus_ms(3_600_000);
    assert_cleared(&harness, AlertKind::PasswordMisused);

    let mut proxied = Harness::behind_a_server(false);
    proxied.allow(json!(["198.51.100.0/24"]), json!(null));
    assert!(is_accepted(&proxied.logs_in(RIGHT, &[CONTACT, &via("198.51.100.7")])));
    assert_eq!(status(&proxied.logs_in(RIGHT, &[CONTACT, &via("203.0.113.9")])), Some(403));
}

#[test]
fn another_nodes_challenge_is_answered_here_once() {
    let (mut here, mut issuer) = (Harness::of_format_7(), Harness::of_format_7());
    let second = NodeRecord { id: NodeId(2), ..here.state.nodes.records().get(&NodeId(1)).unwrap().clone() };
    let lease = *here.state.nodes.leases().get(&NodeId(1)).unwrap();
    here.state.nodes.edit().records.insert(NodeId(2), second);
    here.state.nodes.edit().leases.insert(NodeId(2), lease);
    let nonce =
        issuer.handler.config.nonces.issue(("acme.example", flow(0).remote.ip()), 2_000, salt(NodeId(2), 1));
    let (offered, ha1) =
        (challenge("acme.example", &nonce, Algorithm::Md5, false), ha1_md5("101", "acme.example", RIGHT.1));
    let client = ClientCredentials { username: "101", ha1: &ha1, cnonce: "c", nc: 1 };
    let answer =
        ServerChallenge::parse(&offered).unwrap().authorization(client, "REGISTER", "sip:acme.example");
    for is_first in [true, false] {
        let asked = here
            .receive(register("101", "acme.example", 2, &[CONTACT, &format!("Authorization: {answer}")]))
            .pop();
        let Some(Output::AskIssuer(request, used)) = asked else { panic!("{asked:?}") };
        assert_eq!(
            (used.issuer, issuer.handler.confirm_nonce(fixture::now(2_000), &used)),
            (NodeId(2), is_first)
        );
        let says = if is_first { IssuerSays::First } else { IssuerSays::Replay };
        here.handler.receive_confirmed(&here.node.context(&here.state, 2_000), request, says);
        let outputs: Vec<Output> = std::iter::from_fn(|| here.handler.poll_output()).collect();
        assert_eq!(status(&outputs), (!is_first).then_some(401));
    }
}

#[test]
fn each_refusal_of_a_phone_is_listed_and_a_usual_setback_is_not() {
    let other =
        "Authorization: Digest username=\"101\", realm=\"pbx\", nonce=\"n\", uri=\"sip:a\", response=\"0\"";
    let old = other.replace("pbx", "acme.example").replace("sip:a", "sip:acme.example");
    let unreadable = format!("{old}, qop=auth-int");
    for (more, why) in [
        (CONTACT, Why::NoCredentials),
        (other, Why::UnusableCredentials),
        (&unreadable, Why::UnusableCredentials),
        (&old, Why::StaleCredentials),
    ] {
        let mut harness = Harness::of_format_7();
        for cseq in [1, 1, 1, 2, 3] {
            assert_eq!(harness.listed(), [], "{more}");
            let outputs = harness.receive(register("101", "acme.example", cseq, &[more]));
            harness.apply_reports(&outputs);
        }
        assert_eq!(harness.listed(), [why], "{more}");
    }
    for (more, tries, why) in [
        (&[CONTACT, "Require: gruu"][..], 1, Some(Why::UnsupportedExtension)),
        (&["Contact: *"], 1, Some(Why::BadContact)),
        (&["Contact: <sip:101@192.0.2.1>;expires=5"], 2, None),
        (&["Contact: <sip:101@192.0.2.1>;expires=5"], 3, Some(Why::IntervalTooBrief)),
        (&[CONTACT], 9, None),
    ] {
        let mut harness = Harness::of_format_7();
        (0..tries).for_each(|_| drop(harness.logs_in(RIGHT, more)));
        assert_eq!(harness.listed(), Vec::from_iter(why), "{more:?}");
    }
}

#[test]
fn a_node_with_a_wide_id_knows_its_own_nonce() {
    use crate::requests::authentication::{issuer_of, salt};
    let own = tandem_state::NodeId(0x1234_5678_9abc);
    assert_eq!(issuer_of(&crate::fixture::state(), own, salt(own, u64::MAX)), own);
}
