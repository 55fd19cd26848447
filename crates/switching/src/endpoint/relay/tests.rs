use std::sync::Arc;

use tandem_sip::build::ResponseBuilder;
use tandem_state::config::{Conference, ConfigChange, DialRules, Number, NumberTarget, Secret, Tenant};
use tandem_state::moves::{Arrival, Departure, Destination, MovePhase, Moving};
use tandem_state::{CallEpoch, CallId, Command, LegId, NodeId, ParticipantRecord};

use super::*;
use crate::endpoint::Input;
use crate::fixture::{self, Node};

const NEW: [&str; 2] = ["198.51.100.1:5060", "198.51.100.2:5060"];

/// Node 1 of a cluster from which acme has moved.
struct Old {
    endpoint: Endpoint,
    node: Node,
    state: State,
    now_ms: u64,
}

impl Old {
    fn new() -> Old {
        let mut state = fixture::state().at_version(5);
        let rules = DialRules { country: "44".into(), emergency: vec!["999".into()], ..DialRules::default() };
        let acme = Tenant { dial_rules: Some(rules), ..state.tenant(TenantId(1)).unwrap().clone() };
        fixture::apply(&mut state, 1_000, Command::Configure { changes: vec![ConfigChange::tenant(acme)] });
        let moved = Tenant { moving: Some(Moving::Moved), ..state.tenant(TenantId(1)).unwrap().clone() };
        state.common.edit().0.tenants.insert((TenantId(1), "acme".into()), Arc::new(moved));
        let at = |text: &str| SipAddress {
            transport: Transport::Udp,
            address: text.parse().unwrap(),
            host: String::new(),
        };
        let to = Destination {
            id: 7,
            key: Secret("key".into()),
            sip: NEW.map(at).into(),
            ..Destination::default()
        };
        let departure = Departure { to, phase: MovePhase::Moved, ..Departure::default() };
        state.moves.edit().departures.insert("acme".into(), Arc::new(departure));
        Old { endpoint: Endpoint::new("Tandem".into(), 1, 1), node: Node::default(), state, now_ms: 0 }
    }

    /// The forwarded message. `None` if it handles the message itself.
    fn pass(&mut self, flow: &Flow, message: &Message) -> Option<(Flow, Message)> {
        let input = Input::Received { flow: flow.clone(), message: message.clone() };
        self.endpoint.handle_input(&self.node.context(&self.state, self.now_ms), input);
        let outputs: Vec<Output> = std::iter::from_fn(|| self.endpoint.poll_output()).collect();
        let is_local = outputs.iter().any(|one| matches!(one, Output::New(_) | Output::Deliver { .. }));
        outputs.into_iter().filter(|_| !is_local).find_map(|output| match output {
            Output::Send { flow, bytes } => Some((flow, Message::parse(bytes).unwrap())),
            _ => None,
        })
    }
}

fn phone() -> Flow {
    Flow { remote: "203.0.113.9:40000".parse().unwrap(), ..fixture::flow(0) }
}

fn request(method: &str, to: &str, domain: &str, more: &str) -> Message {
    let (user, tag) =
        to.split_once(';').map_or((to, String::new()), |(user, tag)| (user, format!(";tag={tag}")));
    let text = format!(
        "{method} sip:{user}@{domain} SIP/2.0\r\nVia: SIP/2.0/UDP 10.0.0.7;rport;branch=z9hG4bK{user}\r\n\
         f: <sip:101@{domain}>;tag=a\r\nTo: <sip:{user}@{domain}>{tag}\r\nCall-ID: c{user}\r\nCSeq: 1 {method}\r\n\
         Contact: <sip:101@10.0.0.7>\r\n{more}\r\nbody"
    );
    Message::parse(text.into()).unwrap()
}

fn routes<'a>(values: impl Iterator<Item = &'a str>) -> String {
    values.map(|route| format!("Route: {route}\r\n")).collect()
}

#[test]
fn a_registration_goes_to_the_new_cluster_whose_calls_return_by_its_path() {
    let mut old = Old::new();
    let (new, register) = old.pass(&phone(), &request("REGISTER", "101", "acme.example", "")).unwrap();
    assert!(NEW.contains(&new.remote.to_string().as_str()) && register.has_token(Header::Supported, "path"));
    let (back, response) =
        old.pass(&new, &ResponseBuilder::to(&register, 401, "t").build().unwrap()).unwrap();
    assert_eq!((back, response.status(), response.via_count()), (phone(), Some(401), 1));

    let invite = request("INVITE", "101", "elsewhere.example", &routes(register.values(Header::Path)));
    let (to, invite) = old.pass(&new, &invite).unwrap();
    assert_eq!((to, invite.header(Header::Route), invite.body()), (phone(), None, &b"body"[..]));
    let bye = request("BYE", "102;b", "elsewhere.example", &routes(invite.values(Header::RecordRoute)));
    assert_eq!(old.pass(&phone(), &bye).unwrap().0, new);
}

#[test]
fn a_call_keeps_its_branch_and_shows_the_new_cluster_its_source() {
    let mut old = Old::new();
    let forged = "Tandem-Source: forged\r\nMax-Forwards: 9\r\n";
    let (new, invite) = old.pass(&phone(), &request("INVITE", "102", "acme.example", forged)).unwrap();
    assert_eq!((invite.max_forwards(), invite.headers(SOURCE).count()), (Some(8), 1));
    for (method, to) in [("CANCEL", "102"), ("ACK", "102;t")] {
        let (to, passed) = old.pass(&phone(), &request(method, to, "shared.example", "")).unwrap();
        assert_eq!((&to, passed.via_top().branch), (&new, invite.via_top().branch), "{method}");
    }
    let route_set: Vec<String> = invite.values(Header::RecordRoute).map(str::to_owned).collect();
    assert_eq!(host_behind(&route_set), Some(phone().remote.ip()));
    let bye = request("BYE", "101;a", "elsewhere.example", &routes(route_set.iter().map(String::as_str)));
    assert_eq!(old.pass(&new, &bye).unwrap().0, phone());

    for (key, source) in [("key", phone()), ("another key", fixture::flow(0))] {
        let (mut there, key) = (fixture::state(), Secret(key.into()));
        there.moves.edit().arrivals.insert(7, Arrival { is_active: true, key, ..Arrival::default() });
        assert_eq!(origin(&there, &fixture::flow(0), &invite), source);
    }
}

#[test]
fn other_tenants_calls_in_progress_and_unsigned_routes_stay_here() {
    let (mut old, leg) = (Old::new(), LegId((1 << 64) | 0xb0));
    fixture::add_call(&mut old.state, CallId(1), leg, NodeId(1), CallEpoch(1));
    old.node.dialogs.insert(leg.into());
    let ticket = Ticket { tenant: "acme".into(), flow: Some(phone()) }.sign(&old.state.moves).unwrap();
    let altered = format!("Route: <sip:{}@sip.example;lr>\r\n", ticket.replacen("fwd.", "fwd.AAAA", 1));
    for message in [
        request("INVITE", "102", "globex.example", ""),
        request("INVITE", "103", "globex.example", &altered),
        request("BYE", &format!("104;{leg}"), "acme.example", ""),
    ] {
        assert_eq!(old.pass(&phone(), &message), None, "{}", message.request_uri());
    }
}

#[test]
fn a_caller_who_was_parked_before_the_move_is_retrieved_here() {
    let mut old = Old::new();
    fixture::add_call(&mut old.state, CallId(1), LegId((1 << 64) | 0xb0), NodeId(1), CallEpoch(1));
    let mut parked = old.state.calls.active().get(&CallId(1)).unwrap().clone();
    let step = tandem_state::ProgramStep {
        id: "*51/102".into(),
        kind: tandem_state::StepKind::Named(tandem_callflow::StepState::Hold(())),
    };
    (parked.program.flow, parked.program.path) = (tandem_state::calls::PARKED_FLOW.into(), vec![step]);
    old.state.calls.edit().active.insert(CallId(1), parked);
    assert_eq!(old.pass(&phone(), &request("INVITE", "*51", "acme.example", "")), None);
    assert!(old.pass(&phone(), &request("INVITE", "*52", "acme.example", "")).is_some());
}

#[test]
fn a_conference_that_began_before_the_move_is_joined_here() {
    let mut old = Old::new();
    let (acme, did) = (TenantId(1), "+442079460800");
    let moved = old.state.tenant(acme).unwrap().clone();
    old.state
        .common
        .edit()
        .0
        .tenants
        .insert((acme, "acme".into()), Arc::new(Tenant { moving: None, ..moved.clone() }));
    let room = Conference { name: "board".into(), ..Conference::default() };
    let number = |number: &str| Number {
        number: number.into(),
        to: NumberTarget::Room("board".into()),
        ..Number::default()
    };
    let trunk = serde_json::json!({"name": "carrier", "proxy": "sip:192.0.2.70", "from": ["192.0.2.70"]});
    let changes = vec![
        ConfigChange::put("acme", room),
        ConfigChange::put("acme", number("800")),
        ConfigChange::put("acme", number(did)),
        ConfigChange::put("", serde_json::from_value::<Trunk>(trunk).unwrap()),
    ];
    fixture::apply(&mut old.state, 1_000, Command::Configure { changes });
    old.state.common.edit().0.tenants.insert((acme, "acme".into()), Arc::new(moved));
    let carrier = Flow { remote: "192.0.2.70:5060".parse().unwrap(), ..fixture::flow(0) };
    let (inside, outside) =
        (request("INVITE", "800", "acme.example", ""), request("INVITE", did, "sip.example", ""));
    fixture::add_call(&mut old.state, CallId(1), LegId((1 << 64) | 0xb0), NodeId(1), CallEpoch(1));
    assert!(
        old.pass(&phone(), &inside).is_some() && old.pass(&carrier, &outside).is_some(),
        "the room is empty"
    );

    let mut call = old.state.calls.active().get(&CallId(1)).unwrap().clone();
    let (room, since) = ("board".to_owned(), tandem_state::ClusterTime(0));
    call.participant =
        Some(ParticipantRecord { room, since, is_moderator: false, muted: false, holds_lock: false });
    old.state.calls.edit().active.insert(CallId(1), call);
    old.state.conferences.edit().participants.insert((acme, "board".into(), since, CallId(1)), ());
    assert_eq!(old.pass(&carrier, &outside), None);
    let trunk = old.state.find::<Trunk>(TenantId::PROVIDER, "carrier").unwrap();
    assert_eq!(trunks::inbound_parties(&old.state, trunk, &outside).unwrap().1, did);
    let stays = old.pass(&phone(), &inside).is_none_or(|(to, _)| to == phone());
    assert!(stays, "the phone gets a challenge here");
}

#[test]
fn a_supervisor_monitors_a_call_that_began_before_the_move_here() {
    let (mut old, leg) = (Old::new(), LegId((1 << 64) | 0xb0));
    fixture::add_call(&mut old.state, CallId(1), leg, NodeId(1), CallEpoch(1));
    let mut call = old.state.calls.active().get(&CallId(1)).unwrap().clone();
    call.bridge.insert(leg, tandem_state::BridgeRole::Talk);
    old.state.calls.edit().active.insert(CallId(1), call);
    assert_eq!(old.pass(&phone(), &request("INVITE", "*3101", "acme.example", "")), None);
    assert!(old.pass(&phone(), &request("INVITE", "*3102", "acme.example", "")).is_some());
}

#[test]
fn a_transfer_fails_if_its_consultation_call_may_be_in_the_other_cluster() {
    let dials_again = |state: &State| {
        let request = crate::call::ResolveRequest {
            to: vec!["102".into()],
            replaces_leg: Some((CallId(1), LegId(7))),
            ..Default::default()
        };
        let targets =
            routing::resolve_targets(&Node::default().context(state, 0), TenantId(1), &request, || None);
        targets[0].to.number == "102"
    };
    assert!(!dials_again(&Old::new().state));
    for is_draining in [true, false] {
        let (mut new, tenant) = (fixture::state(), "acme".to_owned());
        new.moves
            .edit()
            .arrivals
            .insert(7, Arrival { tenant, is_active: true, is_draining, ..Arrival::default() });
        assert_eq!(dials_again(&new), !is_draining, "a consultation call that has ended is dialled again");
    }
}

#[test]
fn a_request_that_returns_or_has_no_hops_left_is_refused() {
    let mut old = Old::new();
    let (new, invite) = old.pass(&phone(), &request("INVITE", "102", "acme.example", "")).unwrap();
    assert_eq!(old.pass(&new, &invite).unwrap().1.status(), Some(482));
    let spent = request("REGISTER", "101", "acme.example", "Max-Forwards: 0\r\n");
    assert_eq!(old.pass(&phone(), &spent).unwrap().1.status(), Some(483));
}

#[test]
fn after_silence_a_retransmission_goes_to_another_node_and_an_emergency_call_connects_here() {
    let (mut old, emergency) = (Old::new(), request("INVITE", "999", "acme.example", ""));
    let (first, _) = old.pass(&phone(), &emergency).unwrap();
    old.now_ms = 1_500;
    let (second, _) = old.pass(&phone(), &request("INVITE", "102", "acme.example", "")).unwrap();
    assert_ne!(first, second);
    assert_eq!(old.pass(&phone(), &emergency), None);
}

#[test]
fn an_emergency_call_on_a_connection_is_forwarded_and_connects_here_only_without_a_response() {
    for is_answered in [true, false] {
        let (mut old, emergency) = (Old::new(), request("INVITE", "999", "acme.example", ""));
        let (new, invite) = old.pass(&fixture::flow(1), &emergency).unwrap();
        assert_eq!(old.endpoint.poll_timeout(0), Some(SILENT_MS));
        if is_answered {
            old.pass(&new, &ResponseBuilder::to(&invite, 401, "t").build().unwrap()).unwrap();
        }
        old.endpoint.handle_timeout(&old.node.context(&old.state, SILENT_MS));
        let mut outputs = std::iter::from_fn(|| old.endpoint.poll_output());
        assert_eq!(outputs.any(|output| matches!(output, Output::New(_))), !is_answered);
    }
}

#[test]
fn a_login_that_no_tenant_of_a_shared_host_has_here_goes_to_the_new_cluster() {
    let mut old = Old::new();
    let acme = old.state.tenant(TenantId(1)).unwrap().clone();
    let sharing = Tenant { shared_hosts: Some(vec!["shared.example".into()]), moving: None, ..acme };
    // A departure refuses the change.
    let (changes, moves) = (vec![ConfigChange::tenant(sharing)], std::mem::take(&mut old.state.moves));
    fixture::apply(&mut old.state, 1_000, Command::Configure { changes });
    old.state.moves = moves;
    let from_newcomer = |more: &str| {
        let known = request("INVITE", "999", "shared.example", more);
        let text = String::from_utf8_lossy(known.bytes()).replace("101@", "newcomer@");
        Message::parse(text.into()).unwrap()
    };
    let login = format!(
        "Authorization: Digest username=\"newcomer\", realm=\"acme.example\", nonce=\"n\", \
         uri=\"sip:999@shared.example\", response=\"{}\", qop=auth, nc=00000001, cnonce=\"c\"\r\n",
        "0".repeat(32)
    );
    let (to, _) = old.pass(&phone(), &from_newcomer(&login)).unwrap();
    assert!(NEW.contains(&to.remote.to_string().as_str()));
    assert_eq!(old.pass(&phone(), &from_newcomer("")), None, "the first challenge is this cluster's");
}

#[test]
fn an_emergency_call_goes_to_a_node_that_responds_and_with_a_login_that_only_the_new_cluster_has() {
    let (mut old, emergency) = (Old::new(), request("INVITE", "999", "acme.example", ""));
    old.pass(&phone(), &request("INVITE", "102", "acme.example", "")).unwrap();
    old.now_ms = 1_500;
    let (second, invite) = old.pass(&phone(), &request("INVITE", "103", "acme.example", "")).unwrap();
    old.pass(&second, &ResponseBuilder::to(&invite, 401, "t").build().unwrap()).unwrap();
    assert_eq!(old.pass(&phone(), &emergency).unwrap().0, second);

    let login = format!(
        "Authorization: Digest username=\"101\", realm=\"acme.example\", nonce=\"n\", \
         uri=\"sip:999@acme.example\", response=\"{}\", qop=auth, nc=00000001, cnonce=\"c\"\r\n",
        "0".repeat(32)
    );
    assert!(Old::new().pass(&fixture::flow(1), &request("INVITE", "999", "acme.example", &login)).is_some());
}

#[test]
fn a_request_with_a_copied_route_shows_its_source_too() {
    let mut old = Old::new();
    let ticket = Ticket { tenant: "acme".into(), flow: None }.sign(&old.state.moves).unwrap();
    let route = format!("Route: <sip:{ticket}@sip.example;lr>\r\n");
    let (_, register) = old.pass(&phone(), &request("REGISTER", "101", "globex.example", &route)).unwrap();
    assert_eq!(register.headers(SOURCE).count(), 1);
    let path: Vec<String> = register.values(Header::Path).map(str::to_owned).collect();
    assert_eq!(address_behind(&path), Some(phone().remote));
}

const SBC: &str = "acme.sbc.example";

/// Gives acme a trunk to Teams, and returns a connection from there.
fn add_teams(state: &mut State) -> Flow {
    let trunk = serde_json::json!({"name": "teams", "preset": "teams", "proxy": "sips:192.0.2.50",
        "from": ["192.0.2.48/28"], "teams": {"fqdn": SBC, "tenant": "acme"}});
    let changes = vec![ConfigChange::put("", serde_json::from_value::<Trunk>(trunk).unwrap())];
    fixture::apply(state, 1_000, Command::Configure { changes });
    Flow { transport: Transport::Tls, remote: "192.0.2.50:4000".parse().unwrap(), ..fixture::flow(1) }
}

#[test]
fn a_call_from_teams_goes_to_the_new_cluster_and_teams_sees_only_the_sbc_name() {
    let (mut old, call) = (Old::new(), request("INVITE", "102", SBC, ""));
    let microsoft = add_teams(&mut old.state);
    assert_eq!(old.pass(&fixture::flow(1), &call), None, "only Microsoft's addresses count");
    let (new, invite) = old.pass(&microsoft, &request("INVITE", "103", SBC, "")).unwrap();
    let route_set: Vec<String> = invite.values(Header::RecordRoute).map(str::to_owned).collect();
    assert!(route_set[1].contains("@acme.sbc.example:5060;transport=tls"), "{route_set:?}");
    assert!(!route_set[0].contains(SBC), "{route_set:?}");
    assert_eq!(flow_behind(&route_set), Some(microsoft.clone()));

    let bye = request("BYE", "101;a", "teams.example", &routes(route_set.iter().map(String::as_str)));
    let bye = String::from_utf8_lossy(bye.bytes()).replace("UDP 10.0.0.7", &format!("UDP {SBC}"));
    let (to, bye) = old.pass(&new, &Message::parse(bye.into()).unwrap()).unwrap();
    assert_eq!((&to, bye.via_top().host), (&microsoft, SBC));

    for (key, is_teams) in [("key", true), ("another key", false)] {
        let (mut there, key) = (fixture::state().at_version(5), Secret(key.into()));
        add_teams(&mut there);
        there.moves.edit().arrivals.insert(7, Arrival { is_active: true, key, ..Arrival::default() });
        let arrived =
            Request { key: ServerKey::of(&invite), message: invite.clone(), flow: fixture::flow(0) };
        assert_eq!(teams::addressed(&there, &arrived.flow, &invite).is_some(), is_teams);
        assert_eq!(teams::line_of_request(&there, TenantId(1), &arrived).is_some(), is_teams);
    }
}

#[test]
fn the_new_clusters_bye_reaches_teams_after_its_connection_or_the_node_of_that_is_lost() {
    let mut old = Old::new();
    old.node.can_connect = true;
    let microsoft = add_teams(&mut old.state);
    let listener: SocketAddr = "192.0.2.50:5061".parse().unwrap();
    let mut bye_after = |flow: &Flow| {
        let (new, invite) = old.pass(flow, &request("INVITE", "103", SBC, "")).unwrap();
        let bye = request("BYE", "101;a", "teams.example", &routes(invite.values(Header::RecordRoute)));
        old.pass(&new, &bye).unwrap()
    };
    let (to, bye) = bye_after(&Flow { node: NodeId(2), ..microsoft.clone() });
    assert_eq!((to.remote, to.transport, bye.is_request()), (listener, Transport::Tls, true));

    // The sender of a request asks for another flow when it finds a connection closed.
    let (closed, bye) = bye_after(&microsoft);
    let other = reconnect::other_flow(&old.node.context(&old.state, 0), &closed, &bye);
    assert_eq!((closed, other.map(|flow| flow.remote)), (microsoft, Some(listener)));
}

#[test]
fn teams_ends_a_call_of_the_new_cluster_through_the_old_one() {
    let mut old = Old::new();
    let microsoft = add_teams(&mut old.state);
    let (to, _) = old.pass(&microsoft, &request("BYE", "102;b", SBC, "")).unwrap();
    assert!(NEW.contains(&to.remote.to_string().as_str()));
}

#[test]
fn an_emergency_call_from_teams_connects_here_if_the_new_cluster_is_silent() {
    let mut old = Old::new();
    let microsoft = add_teams(&mut old.state);
    old.pass(&microsoft, &request("INVITE", "+44999", SBC, "")).unwrap();
    old.endpoint.handle_timeout(&old.node.context(&old.state, SILENT_MS));
    let outputs: Vec<Output> = std::iter::from_fn(|| old.endpoint.poll_output()).collect();
    assert!(outputs.iter().any(|output| matches!(output, Output::New(_))));
    old.now_ms = 1_500;
    assert_eq!(old.pass(&microsoft, &request("INVITE", "+999", SBC, "")), None);
}
