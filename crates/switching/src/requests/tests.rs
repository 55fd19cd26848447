use std::sync::atomic::{AtomicU64, Ordering};

use super::*;
use crate::endpoint::dialog::DialogId;
use crate::fixture::{self, Node, apply, flow, register};
use crate::requests::authentication::salt;
use crate::requests::task;
use tandem_sip::digest::{Algorithm, ClientCredentials, ServerChallenge, challenge, ha1_md5};
use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_state::config::{ConfigChange, DialRules, Tenant, Trunk};
use tandem_state::{Cause, Command, Outcome, Refusal, Revision, State, TenantId};

mod account_codes;
mod dialling;
mod explained;
mod logins;
mod overload;
mod phones;
mod proxies;
mod teams;

/// A request handler on node 1, with its context.
struct Harness {
    handler: RequestHandler,
    node: Node,
    state: State,
    uses: u32,
}

impl Harness {
    fn new() -> Harness {
        let config = HandlerConfig {
            nonces: NonceKey::new([7; 32]),
            settings: Settings::default(),
            registrar_limits: Default::default(),
            pacer_limits: Default::default(),
            calls_max: 10,
        };
        let handler = RequestHandler::new(config, ClusterTime(0));
        Harness { handler, node: Node::default(), state: fixture::state(), uses: 0 }
    }

    /// Adds a trunk and the emergency number 999.
    fn with_a_carrier() -> Harness {
        let mut harness = Harness::new();
        let rules = DialRules { country: "44".into(), emergency: vec!["999".into()], ..DialRules::default() };
        let acme = Tenant { dial_rules: Some(rules), ..harness.state.tenant(TenantId(1)).unwrap().clone() };
        let (name, proxy, prefixes) = ("a".into(), "203.0.113.1".into(), vec!["+".into()]);
        let trunk = Trunk { name, proxy, prefixes, ..Trunk::default() };
        let changes = vec![ConfigChange::tenant(acme), ConfigChange::put("", trunk)];
        apply(&mut harness.state, 2_000, Command::Configure { changes });
        harness
    }

    /// Handles a request and returns the outputs, except for counters.
    fn receive(&mut self, message: Message) -> Vec<Output> {
        let request = Request { key: ServerKey::of(&message), message, flow: flow(0) };
        self.handler.receive(&self.node.context(&self.state, 2_000), request);
        let outputs = std::iter::from_fn(|| self.handler.poll_output());
        outputs.filter(|output| !matches!(output, Output::Count(_))).collect()
    }

    /// Handles a request with valid credentials of 101.
    fn receive_authenticated(&mut self, text: impl Fn(&str) -> Message) -> Vec<Output> {
        let (to, salt) = (("acme.example", flow(0).remote.ip()), salt(tandem_state::NodeId(1), 1));
        let nonce = self.handler.config.nonces.issue(to, 2_000, salt);
        let offered = challenge("acme.example", &nonce, Algorithm::Md5, false);
        let challenge = ServerChallenge::parse(&offered).unwrap();
        self.uses += 1;
        let ha1 = ha1_md5("101", "acme.example", "pw-acme-101");
        let client = ClientCredentials { username: "101", ha1: &ha1, cnonce: "c", nc: self.uses };
        let unauthenticated = text("");
        let authorization =
            challenge.authorization(client, unauthenticated.method().as_str(), unauthenticated.request_uri());
        self.receive(text(&format!("Authorization: {authorization}")))
    }

    fn registers(&mut self, cseq: u32) -> Vec<Output> {
        let contact = "Contact: <sip:101@192.0.2.1>";
        self.receive_authenticated(|authorization| {
            let more = [contact, authorization];
            register(
                "101",
                "acme.example",
                cseq,
                more.get(..1 + usize::from(!authorization.is_empty())).unwrap(),
            )
        })
    }

    fn calls(&mut self, number: &str) -> Vec<Output> {
        self.calls_with(number, "")
    }

    fn calls_with(&mut self, number: &str, sdp: &str) -> Vec<Output> {
        let (branch, length) = (next_branch(), sdp.len());
        let kind = if sdp.is_empty() { "" } else { "Content-Type: application/sdp\r\n" };
        self.receive_authenticated(|authorization| {
            let authorization =
                if authorization.is_empty() { String::new() } else { format!("{authorization}\r\n") };
            let text = format!(
                "INVITE sip:{number}@acme.example SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK{branch}\r\n\
                 From: <sip:101@acme.example>;tag=a\r\nTo: <sip:{number}@acme.example>\r\nCall-ID: c1\r\n\
                 Contact: <sip:101@192.0.2.1>\r\nCSeq: 1 INVITE\r\n{authorization}{kind}\
                 Content-Length: {length}\r\n\r\n{sdp}"
            );
            Message::parse(text.into()).unwrap()
        })
    }
}

/// A branch that no other transaction has.
fn next_branch() -> u64 {
    static BRANCHES: AtomicU64 = AtomicU64::new(0);
    BRANCHES.fetch_add(1, Ordering::Relaxed)
}

fn status(outputs: &[Output]) -> Option<u16> {
    outputs.iter().find_map(|output| match output {
        Output::Answer(_, answer) => Some(answer.status),
        _ => None,
    })
}

#[test]
fn the_method_table_decides_which_requests_are_accepted() {
    assert_eq!(
        allow(),
        "INVITE, ACK, CANCEL, BYE, OPTIONS, UPDATE, PRACK, INFO, REFER, REGISTER, SUBSCRIBE, MESSAGE"
    );
    let text = |method: &str| {
        let text = register("101", "acme.example", 1, &[]);
        let text = String::from_utf8(text.bytes().to_vec()).unwrap().replace("REGISTER", method);
        Message::parse(text.into()).unwrap()
    };
    for (method, wanted) in
        [("OPTIONS", 200), ("BYE", 481), ("MESSAGE", 401), ("SUBSCRIBE", 401), ("PUBLISH", 405)]
    {
        assert_eq!(status(&Harness::new().receive(text(method))), Some(wanted), "{method}");
    }
}

#[test]
fn new_work_is_rejected_without_a_quorum_and_challenged_with_one() {
    let mut harness = Harness::new();
    assert_eq!(status(&harness.receive(register("101", "acme.example", 1, &[]))), Some(401));
    harness.node.has_quorum = false;
    assert_eq!(status(&harness.receive(register("101", "acme.example", 2, &[]))), Some(503));
}

#[test]
fn an_emergency_call_is_accepted_without_a_quorum() {
    let mut harness = Harness::with_a_carrier();
    harness.node.has_quorum = false;
    assert_eq!(status(&harness.calls("555")), Some(503));
    let withheld = harness.calls("*67999").pop();
    assert!(matches!(withheld, Some(Output::Begin(new)) if new.route.to.number == "999"));
    let Some(Output::Begin(new)) = harness.calls("999").pop() else { panic!("a call") };
    let media: Vec<std::net::SocketAddr> =
        (0..new.ends()).map(|_| "192.0.2.1:4000".parse().unwrap()).collect();
    let ctx = harness.node.context(&harness.state, 2_000);
    let call = harness.handler.begin(&ctx, *new, &media).expect("the call starts");
    assert!(call.dialogs().all(DialogId::is_unreplicated));
}

#[test]
fn a_call_to_an_unknown_number_is_rejected_with_a_cdr() {
    let mut harness = Harness::new();
    let outputs = harness.calls("555");
    assert_eq!(status(&outputs), Some(404));
    let refused = outputs.iter().find_map(|output| match output {
        Output::Refused(refused) => Some((refused.from.number.as_str(), refused.cause)),
        _ => None,
    });
    assert_eq!(refused, Some(("101", Cause::UnknownNumber)));
    harness.node.calls = 10;
    assert_eq!(status(&harness.calls("555")), Some(503), "the node is at its call limit");
}

#[test]
fn a_registration_goes_through_the_log_once_and_a_refresh_does_not() {
    let mut harness = Harness::new();
    let task = harness.registers(1).pop();
    let Some(Output::QueueTask(mut task)) = task else { panic!("expected a task: {task:?}") };
    task.handle_input(&harness.node.context(&harness.state, 2_000), task::Input::Start);
    let proposed = task.poll_output();
    let Some(task::Output::Propose(command)) = proposed else { panic!("{proposed:?}") };
    let reply = apply(&mut harness.state, 2_000, *command);
    task.handle_input(&harness.node.context(&harness.state, 2_000), task::Input::Proposed(Some(Ok(reply))));
    assert!(
        matches!(task.poll_output(), Some(task::Output::Bound(binding, 3_600)) if binding.spec.number == "101")
    );
    let answer = task.poll_output();
    let Some(task::Output::Answer(_, answer)) = answer else { panic!("{answer:?}") };
    assert_eq!(answer.status, 200);
    assert!(answer.headers.contains(&(Header::Contact, "<sip:101@192.0.2.1>;expires=3600".into())));
    assert!(task.is_finished());
    let refresh = harness.registers(2);
    assert!(matches!(refresh.first(), Some(Output::Refreshed(_, 3_600))), "{refresh:?}");
    assert_eq!(status(&refresh), Some(200));
}

#[test]
fn a_registration_that_a_lost_node_has_committed_is_told_to_come_again() {
    let (mut lost, mut successor) = (Harness::new(), Harness::new());
    let Some(Output::QueueTask(mut task)) = lost.registers(1).pop() else { panic!("expected a task") };
    task.handle_input(&lost.node.context(&lost.state, 2_000), task::Input::Start);
    let Some(task::Output::Propose(command)) = task.poll_output() else { panic!("expected a proposal") };
    apply(&mut successor.state, 2_000, *command);
    let outputs = successor.registers(1);
    let Some(Output::Answer(_, answer)) = outputs.last() else { panic!("{outputs:?}") };
    assert!(answer.status == 500 && answer.headers.contains(&(Header::RetryAfter, "1".into())), "{answer:?}");
}

/// Runs a registration whose proposals all have this outcome. Returns the number of proposals and the response status.
fn registered_with(outcome: Option<Outcome>) -> (usize, u16) {
    let mut harness = Harness::new();
    let Some(Output::QueueTask(mut task)) = harness.registers(1).pop() else { panic!("expected a task") };
    task.handle_input(&harness.node.context(&harness.state, 2_000), task::Input::Start);
    for proposed in 0.. {
        match task.poll_output() {
            Some(task::Output::Propose(_)) => {
                let input = task::Input::Proposed(outcome.clone());
                task.handle_input(&harness.node.context(&harness.state, 2_000), input);
            }
            Some(task::Output::Answer(_, answer)) => return (proposed, answer.status),
            other => panic!("{other:?}"),
        }
    }
    unreachable!("the loop ends with a response")
}

#[test]
fn a_refused_bind_maps_to_a_status_and_an_outdated_one_is_planned_again() {
    let stale = Refusal::StaleRevision { current: Revision(9) };
    assert_eq!(registered_with(Some(Err(stale))), (3, 503));
    assert_eq!(registered_with(None), (1, 503));
    let limit = Refusal::LimitReached { name: "registrations".into(), limit: 1 };
    assert_eq!(registered_with(Some(Err(limit))), (1, 503));
    assert_eq!(registered_with(Some(Err(Refusal::OutOfOrder))), (1, 500));
}

#[test]
fn unregistering_an_unknown_contact_makes_the_node_catch_up_first() {
    let mut harness = Harness::new();
    let outputs = harness.receive_authenticated(|authorization| {
        let contact = "Contact: <sip:101@192.0.2.1>;expires=0";
        let more = [contact, authorization];
        register("101", "acme.example", 1, more.get(..1 + usize::from(!authorization.is_empty())).unwrap())
    });
    let Some(Output::QueueTask(mut task)) = outputs.into_iter().next_back() else {
        panic!("expected a task")
    };
    let ctx = harness.node.context(&harness.state, 2_000);
    task.handle_input(&ctx, task::Input::Start);
    assert_eq!(task.poll_output(), Some(task::Output::CatchUp));
    task.handle_input(&ctx, task::Input::CaughtUp(true));
    let answer = task.poll_output();
    assert!(matches!(&answer, Some(task::Output::Answer(_, answer)) if answer.status == 200), "{answer:?}");
}

#[test]
fn commands_of_a_registration_are_binds_under_this_lease() {
    let mut harness = Harness::new();
    let Some(Output::QueueTask(mut task)) = harness.registers(1).pop() else { panic!("expected a task") };
    task.handle_input(&harness.node.context(&harness.state, 2_000), task::Input::Start);
    let Some(task::Output::Propose(command)) = task.poll_output() else { panic!("expected a proposal") };
    assert!(matches!(*command, Command::Bind { node_epoch, replaces: None, .. } if node_epoch.0 == 1));
}

#[test]
fn an_emergency_call_is_accepted_by_a_node_that_rejects_other_calls() {
    let mut harness = Harness::with_a_carrier();
    (harness.node.is_draining, harness.node.calls) = (true, 10);
    assert_eq!(status(&harness.calls("+44123")), Some(503));
    assert!(matches!(harness.calls("999")[..], [Output::Begin(_)]));
}

#[test]
fn a_phone_that_registered_with_sha256_is_never_offered_md5_alone() {
    let offers_sha256_after_retries = |uses_sha256| {
        let mut harness = Harness::new();
        harness.state.common.apply_version = 3;
        let binding =
            tandem_state::NewBinding { uses_sha256, user_agent: String::new(), ..fixture::binding() };
        let node_epoch = tandem_state::NodeEpoch(1);
        apply(&mut harness.state, 2_000, Command::Bind { node_epoch, binding, replaces: None });
        // Another node has checked the credentials that followed each of these challenges.
        let challenges =
            (1..=3).map(|cseq| format!("{:?}", harness.receive(register("101", "acme.example", cseq, &[]))));
        challenges.map(|challenge| challenge.contains("SHA-256")).collect::<Vec<bool>>()
    };
    assert_eq!(offers_sha256_after_retries(true), [true, true, true]);
    assert_eq!(offers_sha256_after_retries(false), [true, false, false]);
}

#[test]
fn an_offer_of_the_other_address_family_gets_488_unless_it_is_an_emergency_call() {
    for (rtp, offered, number, is_refused) in [
        ("127.0.0.1", "IP6 2001:db8::1", "102", true),
        ("::1", "IP4 192.0.2.1", "102", true),
        ("127.0.0.1", "IP4 192.0.2.1", "102", false),
        ("::1", "IP6 2001:db8::1", "102", false),
        ("::1", "IP4 0.0.0.0", "102", false),
        ("127.0.0.1", "IP6 2001:db8::1", "999", false),
    ] {
        let mut harness = Harness::with_a_carrier();
        harness.node.here.rtp = rtp.parse().unwrap();
        let sdp = format!(
            "v=0\r\no=- 1 1 IN {offered}\r\ns=-\r\nc=IN {offered}\r\nt=0 0\r\nm=audio 4000 RTP/AVP 8\r\n"
        );
        let outputs = harness.calls_with(number, &sdp);
        assert_eq!(status(&outputs) == Some(488), is_refused, "{offered} to {number} at {rtp}: {outputs:?}");
    }
}

#[test]
fn a_dual_stack_node_accepts_offers_of_both_families() {
    for offered in ["IP6 2001:db8::1", "IP4 192.0.2.1"] {
        let mut harness = Harness::with_a_carrier();
        harness.node.here.rtp_ipv6 = "::1".parse().ok();
        let sdp = format!(
            "v=0\r\no=- 1 1 IN {offered}\r\ns=-\r\nc=IN {offered}\r\nt=0 0\r\nm=audio 4000 RTP/AVP 8\r\n"
        );
        assert_ne!(status(&harness.calls_with("102", &sdp)), Some(488), "{offered}");
    }
}

#[test]
fn an_emergency_call_reports_its_trunks_and_an_offer_of_the_other_address_family() {
    for (offered, lacks_audio) in [("IP6 2001:db8::1", true), ("IP4 192.0.2.1", false)] {
        let mut harness = Harness::with_a_carrier();
        let (name, proxy, prefixes) = ("b".into(), "203.0.113.2".into(), vec!["+".into()]);
        let changes = vec![ConfigChange::put("", Trunk { name, proxy, prefixes, ..Trunk::default() })];
        apply(&mut harness.state, 2_000, Command::Configure { changes });
        let sdp = format!(
            "v=0\r\no=- 1 1 IN {offered}\r\ns=-\r\nc=IN {offered}\r\nt=0 0\r\nm=audio 4000 RTP/AVP 8\r\n"
        );
        let outputs = harness.calls_with("999", &sdp);
        let [Output::Begin(new)] = &outputs[..] else { panic!("{outputs:?}") };
        let first = new.route.targets.first().unwrap();
        let trunk = first.trunk_line.as_ref().unwrap();
        let line = trunk.emergency.as_ref().unwrap();
        assert_eq!(line.call.lacks_audio, lacks_audio);
        assert_eq!(line.tried(&trunk.trunk, &first.fallbacks.clone().into()), [trunk.trunk.as_str()]);
        assert_eq!(line.tried(&trunk.trunk, &Default::default()).len(), 2);
    }
}

#[test]
fn an_emergency_call_without_a_trunk_is_unreachable() {
    let mut harness = Harness::with_a_carrier();
    let changes = vec![ConfigChange::remove::<Trunk>("", "a")];
    apply(&mut harness.state, 2_000, Command::Configure { changes });
    let outputs = harness.calls("999");
    assert_eq!(status(&outputs), Some(503));
    let failure = Some(Cause::Unreachable);
    let is_reported = |output: &Output| matches!(output, Output::Emergency(call) if call.failure == failure);
    assert!(outputs.iter().any(is_reported), "{outputs:?}");
}
