use super::*;
use crate::fixture::*;
use tandem_state::config::{ConfigChange, Device};
use tandem_state::{NodeId, Party, TenantId};

fn user(tenant: u32, number: &str) -> User {
    let party = Party { number: number.into(), name: String::new() };
    User { tenant: TenantId(tenant), domain: "acme.example".into(), party }
}

fn planned(state: &State, at: u64, request: &Message) -> Plan {
    planned_over(state, at, request, 0)
}

fn planned_over(state: &State, at: u64, request: &Message, connection: u64) -> Plan {
    let (user, flow) = (user(1, "101"), flow(connection));
    let source = Source { user: &user, flow: &flow, node_epoch: NodeEpoch(1) };
    plan(state, now(at), &RegistrarLimits::default(), &source, request)
}

/// Plans and applies a REGISTER. Returns the kinds of its changes.
fn done(state: &mut State, at: u64, request: &Message) -> Vec<&'static str> {
    let Plan::Changes(changes) = planned(state, at, request) else { panic!("refused") };
    changes.into_iter().map(|change| apply_change(state, at, change)).collect()
}

fn apply_change(state: &mut State, at: u64, change: Change) -> &'static str {
    match change {
        Change::Refresh { .. } => "refresh",
        Change::Bind { command, .. } => {
            apply(state, at, *command);
            "bind"
        }
        Change::Unbind { command, .. } => {
            apply(state, at, *command);
            "unbind"
        }
        Change::Push { command, .. } => {
            apply(state, at, *command);
            "push"
        }
    }
}

fn keys(state: &State) -> Vec<BindingKey> {
    state.registrations.bindings_of(TenantId(1), "101").map(|binding| binding.spec.key.clone()).collect()
}

fn refusal(status: u16) -> Plan {
    Plan::Refused { status, min_expires_s: None }
}

/// The header of a phone that supports SIP Outbound.
const OUTBOUND: &str = "Supported: path, outbound";
const A: &str = "Contact: <sip:101@192.0.2.1:5062>";
const B: &str = "Contact: <sip:101@192.0.2.2>";

#[test]
fn several_contacts_are_several_bindings_of_one_address() {
    let mut state = state();
    assert_eq!(done(&mut state, 2_000, &register("101", "acme.example", 1, &[A, B])), ["bind", "bind"]);
    assert_eq!(keys(&state).len(), 2);
    assert_eq!(
        state.registrations.bindings_of(TenantId(2), "101").count(),
        0,
        "the other tenant's 101 has no bindings"
    );
}

#[test]
fn a_plain_refresh_needs_no_log_entry_until_the_coarse_expiry_is_near() {
    let mut state = state();
    done(&mut state, 2_000, &register("101", "acme.example", 1, &[A, "Expires: 60"]));
    let again = |cseq| register("101", "acme.example", cseq, &[A, "Expires: 60"]);
    assert_eq!(done(&mut state, 50_000, &again(2)), ["refresh"]);
    // The coarse expiry is renewed when less than 2 x 60 s remain.
    let coarse = state.registrations.bindings().values().next().unwrap().spec.expires.0;
    assert!((362_000..602_000).contains(&coarse), "{coarse}");
    assert_eq!(done(&mut state, coarse - 121_000, &again(3)), ["refresh"]);
    assert_eq!(done(&mut state, coarse - 119_000, &again(4)), ["bind"]);
}

#[test]
fn a_binding_notes_the_device_whose_credentials_it_has() {
    const MAC: &str = "001565aabbcc";
    let mut state = state();
    let device =
        serde_json::json!({"mac": MAC, "vendor": "yealink", "model": "t54w", "secret": "s".repeat(16)});
    let device: Device = serde_json::from_value(device).unwrap();
    apply(&mut state, 1_000, Command::Configure { changes: vec![ConfigChange::put("acme", device)] });
    let credentials = format!(
        "Authorization: Digest username=\"{MAC}\", realm=\"acme.example\", nonce=\"n\", uri=\"sip:acme.example\", \
         response=\"r\", qop=auth, cnonce=\"c\", nc=00000001"
    );
    let request = |cseq| register("101", "acme.example", cseq, &[A, credentials.as_str()]);
    state.common.apply_version = 2;
    assert_eq!(done(&mut state, 2_000, &request(1)), ["bind"]);
    assert_eq!(done(&mut state, 2_000, &request(2)), ["refresh"], "version 2 cannot hold the device");
    state.common.apply_version = 3;
    assert_eq!(done(&mut state, 2_000, &request(3)), ["bind"]);
    assert_eq!(state.registrations.bindings_of(TenantId(1), "101").next().unwrap().spec.device, MAC);
    assert_eq!(done(&mut state, 2_000, &request(4)), ["refresh"]);
    assert_eq!(done(&mut state, 2_000, &register("101", "acme.example", 5, &[A])), ["refresh"]);
}

#[test]
fn a_browser_is_unregistered_when_its_session_ends() {
    use tandem_state::config::Token;
    let mut state = state().at_version(5);
    let change = |state: &mut State, change: ConfigChange| {
        apply(state, 2_000, Command::Configure { changes: vec![change] });
    };
    let session = Token { id: "tok-1".into(), extension: "101".into(), ..Token::default() };
    change(&mut state, ConfigChange::put("acme", session));
    let credentials = "Authorization: Digest username=\"tok-1\", realm=\"acme.example\", nonce=\"n\", \
        uri=\"sip:acme.example\", response=\"r\", qop=auth, cnonce=\"c\", nc=00000001";
    assert_eq!(done(&mut state, 2_000, &register("101", "acme.example", 1, &[A, credentials])), ["bind"]);
    assert_eq!(state.registrations.count_of(TenantId(1)), 1);
    change(&mut state, ConfigChange::remove::<Token>("acme", "tok-1"));
    assert_eq!(state.registrations.count_of(TenantId(1)), 0);
}

#[test]
fn a_phone_with_a_new_address_or_flow_is_bound_again() {
    let mut state = state();
    let first = [A, "Contact: <sip:101@192.0.2.9>;+sip.instance=\"<urn:uuid:1>\";reg-id=1"];
    done(&mut state, 2_000, &register("101", "acme.example", 1, &first));
    let moved = "Contact: <sip:101@192.0.2.77>;+sip.instance=\"<urn:uuid:1>\";reg-id=1";
    assert_eq!(done(&mut state, 3_000, &register("101", "acme.example", 2, &[moved])), ["bind"]);
    assert_eq!(keys(&state).len(), 2, "the instance is the same binding at another contact");
    let Plan::Changes(changes) = planned_over(&state, 4_000, &register("101", "acme.example", 3, &[A]), 7)
    else {
        panic!("refused")
    };
    assert!(matches!(changes[..], [Change::Bind { .. }]));
}

#[test]
fn bindings_are_keyed_by_instance_and_reg_id_or_else_by_contact() {
    let mut state = state();
    let instance = "Contact: <sip:101@192.0.2.9>;+sip.instance=\"<urn:uuid:1>\"";
    let (first, second) = (format!("{instance};reg-id=1"), format!("{instance};reg-id=2"));
    let ports = ["Contact: <sip:101@192.0.2.9:5061>", "Contact: <sip:101@192.0.2.9:5062;ob>"];
    let requests = [[first.as_str(), OUTBOUND], [&second, OUTBOUND], ports];
    for (more, cseq) in requests.iter().zip(1..) {
        done(&mut state, 2_000, &register("101", "acme.example", cseq, more));
    }
    let expected = [
        BindingKey::Instance("urn:uuid:1".into(), 1),
        BindingKey::Instance("urn:uuid:1".into(), 2),
        BindingKey::Contact("sip:101@192.0.2.9:5061".into()),
        BindingKey::Contact("sip:101@192.0.2.9:5062".into()),
    ];
    assert_eq!(keys(&state), expected);
}

#[test]
fn reg_id_is_ignored_without_outbound_support() {
    let mut state = state();
    let contact = "Contact: <sip:101@192.0.2.9>;+sip.instance=\"<urn:uuid:1>\";reg-id=1";
    done(&mut state, 2_000, &register("101", "acme.example", 1, &[contact]));
    assert_eq!(keys(&state), [BindingKey::Instance("urn:uuid:1".into(), 0)]);
    let alone = "Contact: <sip:102@192.0.2.9>;reg-id=1";
    done(&mut state, 2_000, &register("101", "acme.example", 2, &[alone, OUTBOUND]));
    assert!(
        keys(&state).contains(&BindingKey::Contact("sip:102@192.0.2.9".into())),
        "reg-id without an instance is ignored too"
    );
}

#[test]
fn an_unsupported_required_extension_is_listed_in_the_420() {
    let state = state();
    let plan_with = |more: &[&str]| planned(&state, 2_000, &register("101", "acme.example", 1, more));
    let unsupported = |tags: &str| Plan::Unsupported { tags: tags.into() };
    assert_eq!(plan_with(&[A, "Require: path, gruu, Outbound, x"]), unsupported("gruu, x"));
    assert!(
        matches!(plan_with(&[A, "Path: <sip:edge;lr>"]), Plan::Changes(_)),
        "a proxy adds Path for any phone"
    );
    assert!(matches!(plan_with(&[A, "Path: <sip:edge;lr>", "Supported: path"]), Plan::Changes(_)));
    assert!(matches!(plan_with(&[A, "Path: <sip:edge;lr>", "Require: path"]), Plan::Changes(_)));
}

#[test]
fn a_register_has_one_flow_if_its_first_hop_supports_outbound() {
    let state = state();
    let flow = "Contact: <sip:101@192.0.2.9>;+sip.instance=\"<urn:uuid:1>\";reg-id=1";
    let plan_with = |more: &[&str]| planned(&state, 2_000, &register("101", "acme.example", 1, more));
    assert_eq!(plan_with(&[flow, flow, OUTBOUND]), refusal(400));
    let proxied = "Via: SIP/2.0/UDP 192.0.2.50;branch=z9hG4bKx";
    for (path, is_flow) in [
        ("X-Path: none", false),
        ("Path: <sip:edge;lr;ob>, <sip:first;lr>", false),
        ("Path: <sip:edge;lr>, <sip:first;lr;ob>", true),
    ] {
        let request = register("101", "acme.example", 1, &[flow, OUTBOUND, proxied, path]);
        assert!(matches!(planned(&state, 2_000, &request), Plan::Changes(_)), "{path}");
        let headers = accepted_headers(&request, &crate::fixture::flow(0));
        assert_eq!(headers.contains(&(Header::Require, "outbound")), is_flow, "{path}");
    }
}

#[test]
fn the_200_echoes_the_path_and_confirms_outbound() {
    let plain = register("101", "acme.example", 1, &[A]);
    assert_eq!(accepted_headers(&plain, &flow(1)), [(Header::Supported, "path, outbound")]);
    let contact = "Contact: <sip:101@192.0.2.9>;+sip.instance=\"<urn:uuid:1>\";reg-id=1";
    let path = "Path: <sip:edge;lr;ob>";
    let outbound = register("101", "acme.example", 1, &[contact, OUTBOUND, path]);
    let expected = [
        (Header::Supported, "path, outbound"),
        (Header::Path, "<sip:edge;lr;ob>"),
        (Header::Require, "outbound"),
        (Header::Other("Flow-Timer"), "120"),
    ];
    assert_eq!(accepted_headers(&outbound, &flow(1)), expected);
    assert_eq!(accepted_headers(&outbound, &flow(0)), expected[..3], "UDP flows use STUN keep-alives");
}

#[test]
fn a_short_expiry_gets_423_and_a_long_one_is_reduced() {
    let state = state();
    let plan_with =
        |expires: &str| planned(&state, 2_000, &register("101", "acme.example", 1, &[A, expires]));
    assert_eq!(plan_with("Expires: 29"), Plan::Refused { status: 423, min_expires_s: Some(30) });
    let granted = |plan| match plan {
        Plan::Changes(changes) => match &changes[..] {
            [Change::Bind { expires_s, .. }] => *expires_s,
            other => panic!("{other:?}"),
        },
        other => panic!("{other:?}"),
    };
    assert_eq!(granted(plan_with("Expires: 30")), 30);
    assert_eq!(granted(plan_with("Expires: 999999")), 3_600);
    assert_eq!(granted(plan_with("X-None: 1")), 3_600);
    let own =
        register("101", "acme.example", 1, &["Contact: <sip:101@192.0.2.1>;expires=120", "Expires: 600"]);
    assert_eq!(granted(planned(&state, 2_000, &own)), 120, "the contact's own expiry counts");
}

#[test]
fn a_wildcard_contact_removes_all_bindings_and_must_be_alone_with_expires_0() {
    let mut state = state();
    done(&mut state, 2_000, &register("101", "acme.example", 1, &[A, B]));
    let star = |cseq, more: &[&str]| register("101", "acme.example", cseq, &[&["Contact: *"], more].concat());
    assert_eq!(planned(&state, 3_000, &star(2, &[])), refusal(400));
    assert_eq!(planned(&state, 3_000, &star(2, &["Expires: 60"])), refusal(400));
    assert_eq!(planned(&state, 3_000, &star(2, &["Expires: 0", A])), refusal(400));
    assert_eq!(planned(&state, 3_000, &star(1, &["Expires: 0"])), refusal(500), "an old CSeq");
    assert_eq!(done(&mut state, 3_000, &star(2, &["Expires: 0"])), ["unbind", "unbind"]);
    assert_eq!(keys(&state), []);
}

#[test]
fn expires_0_unbinds_only_an_existing_revision() {
    let mut state = state();
    done(&mut state, 2_000, &register("101", "acme.example", 1, &[A, B]));
    let leave = register("101", "acme.example", 2, &["Contact: <sip:101@192.0.2.2>;expires=0"]);
    let revision = state
        .registrations
        .bindings_of(TenantId(1), "101")
        .find(|b| b.spec.contact.ends_with(".2"))
        .unwrap()
        .revision;
    let Plan::Changes(changes) = planned(&state, 3_000, &leave) else { panic!("refused") };
    let [Change::Unbind { command, .. }] = &changes[..] else { panic!("{changes:?}") };
    assert!(matches!(**command, Command::Unbind { revision: r, .. } if r == revision));
    assert_eq!(done(&mut state, 3_000, &leave), ["unbind"]);
    let unknown = register("101", "acme.example", 3, &["Contact: <sip:101@192.0.2.99>;expires=0"]);
    assert_eq!(planned(&state, 4_000, &unknown), Plan::Changes(vec![]));
}

#[test]
fn within_one_call_id_the_cseq_must_rise() {
    let mut state = state();
    done(&mut state, 2_000, &register("101", "acme.example", 5, &[A]));
    assert_eq!(planned(&state, 3_000, &register("101", "acme.example", 5, &[A])), refusal(500));
    assert_eq!(planned(&state, 3_000, &register("101", "acme.example", 4, &[A])), refusal(500));
    let text = String::from_utf8(register("101", "acme.example", 1, &[A]).bytes().to_vec()).unwrap();
    let rebooted = Message::parse(text.replace("Call-ID: r1", "Call-ID: r2").into()).unwrap();
    assert_eq!(done(&mut state, 3_000, &rebooted), ["bind"]);
}

#[test]
fn third_party_registration_is_rejected_and_a_query_changes_nothing() {
    let state = state();
    assert_eq!(planned(&state, 2_000, &register("102", "acme.example", 1, &[A])), refusal(403));
    assert_eq!(planned(&state, 2_000, &register("101", "acme.example", 1, &[])), Plan::Changes(vec![]));
}

#[test]
fn an_invalid_contact_gets_400_and_too_many_contacts_get_403() {
    let state = state();
    assert_eq!(
        planned(&state, 2_000, &register("101", "acme.example", 1, &["Contact: <mailto>"])),
        refusal(400)
    );
    let many: Vec<String> = (1..=11).map(|n| format!("Contact: <sip:101@192.0.2.{n}>")).collect();
    let many: Vec<&str> = many.iter().map(String::as_str).collect();
    assert_eq!(planned(&state, 2_000, &register("101", "acme.example", 1, &many)), refusal(403));
    assert!(matches!(
        planned(&state, 2_000, &register("101", "acme.example", 1, &many[..10])),
        Plan::Changes(changes) if changes.len() == 10
    ));
}

/// A phone reboots eleven times and registers from a new port each time.
#[test]
fn unreachable_bindings_are_evicted_first_and_then_the_least_recently_refreshed() {
    let mut state = state();
    let contact = |n: u16| format!("Contact: <sip:101@192.0.2.1:{}>", 5_000 + n);
    for n in 1..=10 {
        done(&mut state, 2_000 + u64::from(n), &register("101", "acme.example", 1, &[&contact(n)]));
    }
    let candidates_of = |headers: &[&str]| {
        let request = register("101", "acme.example", 2, headers);
        let Plan::Changes(changes) = planned(&state, 3_000, &request) else {
            panic!("the REGISTER was refused")
        };
        eviction_candidates(&state, &RegistrarLimits::default(), &user(1, "101"), &changes)
    };
    let found = candidates_of(&[&contact(11)]).unwrap();
    let port =
        |binding: &Binding| binding.spec.contact.rsplit(':').next().unwrap().parse::<u64>().unwrap() - 5_000;
    let statuses = |unreachable: fn(u64) -> bool| -> Vec<Option<PhoneStatus>> {
        let status = |binding| {
            let expires = ClusterTime(100 - port(binding));
            Some(PhoneStatus { expires, unreachable: unreachable(port(binding)) })
        };
        found.0.iter().map(status).collect()
    };
    let (user, flow) = (user(1, "101"), flow(0));
    let source = Source { user: &user, flow: &flow, node_epoch: NodeEpoch(1) };
    let leaves = |statuses: &[Option<PhoneStatus>]| match evict(&found, statuses, &source).as_slice() {
        [Change::Unbind { id, .. }] => format!("{:?}", id.key),
        other => panic!("{other:?}"),
    };
    assert!(leaves(&statuses(|port| port < 4)).contains(":5003"));
    assert!(leaves(&statuses(|_| false)).contains(":5010"), "all reachable: the first to expire");
    assert!(leaves(&[]).contains(":5001"), "no status known: the oldest");
    let swap = [format!("{};expires=0", contact(4)), contact(11)];
    assert_eq!(candidates_of(&[&swap[0], &swap[1]]), None, "one is removed and one added");
}

#[test]
fn a_duplicate_contact_is_one_binding() {
    let mut state = state();
    let request = register("101", "acme.example", 1, &[A, A]);
    assert_eq!(done(&mut state, 2_000, &request), ["bind"]);
    assert_eq!(keys(&state).len(), 1);
}

#[test]
fn a_contact_that_cannot_be_called_is_400() {
    let state = state();
    let blank = register("101", "acme.example", 1, &["Contact: <sip:1 0@192.0.2.1>"]);
    assert_eq!(planned(&state, 2_000, &blank), refusal(400));
}

#[test]
fn the_200_lists_every_binding_with_its_remaining_lifetime() {
    let mut state = state();
    let instance = "Contact: <sip:101@192.0.2.9>;+sip.instance=\"<urn:uuid:1>\";reg-id=1";
    done(&mut state, 2_000, &register("101", "acme.example", 1, &[A, instance, OUTBOUND]));
    let bindings: Vec<_> = state
        .registrations
        .bindings_of(TenantId(1), "101")
        .map(|b| (b.clone(), ClusterTime(62_000)))
        .collect();
    let values = contact_values(&bindings, ClusterTime(2_500));
    assert_eq!(
        values,
        [
            "<sip:101@192.0.2.9>;expires=60;+sip.instance=\"<urn:uuid:1>\";reg-id=1",
            "<sip:101@192.0.2.1:5062>;expires=60",
        ]
    );
    assert_eq!(NodeId(1), bindings[0].0.spec.flow.node);
}

#[test]
fn the_need_for_a_commit_is_known_before_authentication() {
    let mut state = state();
    let asks = |state: &State, at, user: &str, cseq, more: &[&str]| {
        let request = register(user, "acme.example", cseq, more);
        needs_commit(state, now(at), &RegistrarLimits::default(), &flow(0), NodeEpoch(1), &request)
    };
    assert!(asks(&state, 2_000, "101", 1, &[A]), "a new binding");
    assert!(!asks(&state, 2_000, "101", 1, &[]), "a query");
    assert!(!asks(&state, 2_000, "999", 1, &[A]), "an unknown user, who fails authentication");
    done(&mut state, 2_000, &register("101", "acme.example", 1, &[A]));
    assert!(!asks(&state, 3_000, "101", 2, &[A]), "a refresh");
    assert!(!asks(&state, 3_000, "101", 1, &[A]), "out of order, which is refused");
    assert!(asks(&state, 3_000, "101", 2, &[B]), "another contact");
    assert!(asks(&state, 3_000, "101", 2, &[A, "Expires: 0"]), "an unregistration");
}

/// Registers a private Contact from 198.51.100.`nat`, and returns that last octet for each binding.
fn registers_behind(state: &mut State, nat: u8, (call_id, cseq): (&str, u32), expires: &str) -> Vec<u8> {
    let request = register("101", "acme.example", cseq, &["Contact: <sip:101@192.168.1.20>", expires]);
    let text =
        String::from_utf8_lossy(request.bytes()).replace("Call-ID: r1", &format!("Call-ID: {call_id}"));
    let (user, flow) = (user(1, "101"), Flow { remote: ([198, 51, 100, nat], 5060).into(), ..flow(0) });
    let source = Source { user: &user, flow: &flow, node_epoch: NodeEpoch(1) };
    let request = Message::parse(text.into()).unwrap();
    let Plan::Changes(changes) = plan(state, now(2_000), &RegistrarLimits::default(), &source, &request)
    else {
        panic!("refused")
    };
    for change in changes {
        apply_change(state, 2_000, change);
    }
    let nat_of = |binding: &Binding| binding.spec.flow.remote.ip().to_string()[11..].parse::<u8>().unwrap();
    state.registrations.bindings_of(TenantId(1), "101").map(nat_of).collect()
}

#[test]
fn phones_with_one_private_contact_behind_different_nats_keep_their_bindings() {
    let (mut state, hour) = (state(), "Expires: 3600");
    assert_eq!(registers_behind(&mut state, 1, ("home", 1), hour), [1]);
    assert_eq!(registers_behind(&mut state, 2, ("office", 1), hour), [1, 2]);
    assert_eq!(registers_behind(&mut state, 2, ("rebooted", 1), hour), [1, 2]);
    assert_eq!(registers_behind(&mut state, 3, ("home", 2), hour), [3, 2], "a new public address");
    assert_eq!(registers_behind(&mut state, 4, ("hotel", 1), "Expires: 0"), [3, 2]);
    assert_eq!(registers_behind(&mut state, 3, ("home", 3), "Expires: 0"), [2]);
    assert_eq!(registers_behind(&mut state, 2, ("rebooted", 2), hour), [2]);
}

/// A REGISTER of another phone, which has its own Call-ID.
fn of_phone(call_id: &str, headers: &[&str]) -> Message {
    let request = register("101", "acme.example", 1, headers);
    let text = String::from_utf8_lossy(request.bytes())
        .replace(&format!("Call-ID: {}", request.call_id()), &format!("Call-ID: {call_id}"));
    Message::parse(text.into()).unwrap()
}

#[test]
fn a_phone_with_ever_new_ports_evicts_its_own_contacts() {
    let mut state = state();
    done(&mut state, 2_000, &of_phone("desk", &[B, "User-Agent: desk"]));
    let from_port =
        |n: u16| of_phone(&format!("app{n}"), &[&format!("Contact: <sip:101@192.0.2.1:{}>", 5_000 + n)]);
    (1..10).for_each(|n| drop(done(&mut state, 2_000, &from_port(n))));
    let Plan::Changes(changes) = planned(&state, 3_000, &from_port(10)) else { panic!("refused") };
    let (candidates, _) =
        eviction_candidates(&state, &RegistrarLimits::default(), &user(1, "101"), &changes).unwrap();
    assert!(candidates.len() == 9 && candidates.iter().all(|one| one.spec.call_id != "desk"));
}

#[test]
fn phones_behind_an_sbc_may_differ_only_in_a_parameter() {
    let mut state = state().at_version(7);
    for (call_id, parameter) in [("a", "a"), ("b", "b"), ("a after a restart", "a")] {
        let contact = format!("Contact: <sip:101@{};ua={parameter}>", flow(0).remote.ip());
        let via = "Via: SIP/2.0/UDP 10.0.0.7;branch=z9hG4bKp";
        done(&mut state, 2_000, &of_phone(&call_id.replace(' ', "-"), &[&contact, via]));
    }
    assert_eq!(keys(&state).len(), 2);
}
