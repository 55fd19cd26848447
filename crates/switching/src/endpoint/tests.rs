use super::*;
use crate::context::Lease;
use crate::fixture::{self, Node, flow};
use crate::requests::response::Answer;
use tandem_state::{CallEpoch, CallId, LegId, State};

const LEG: LegId = LegId((1 << 64) | 0xb0);

/// An endpoint on node 1, with its context.
pub(super) struct Harness {
    endpoint: Endpoint,
    pub(super) node: Node,
    pub(super) state: State,
    now_ms: u64,
}

impl Harness {
    /// Replicates the leg's call with this owner. If the owner is node 1, the dialog also has a local state machine.
    pub(super) fn new(owner: u64) -> Harness {
        let mut state = fixture::state();
        fixture::add_call(&mut state, CallId(1), LEG, NodeId(owner), CallEpoch(1));
        let mut node = Node::default();
        node.dialogs.extend((owner == 1).then_some(DialogId::from(LEG)));
        Harness { endpoint: Endpoint::new("Tandem".into(), 1, 1), node, state, now_ms: 0 }
    }

    pub(super) fn handle(&mut self, input: Input) -> Vec<String> {
        self.endpoint.handle_input(&self.node.context(&self.state, self.now_ms), input);
        self.outputs()
    }

    fn outputs(&mut self) -> Vec<String> {
        std::iter::from_fn(|| self.endpoint.poll_output()).filter_map(|output| render(&output)).collect()
    }

    pub(super) fn receive(&mut self, method: &str, cseq: u32, tag: &str) -> Vec<String> {
        self.handle(Input::Received { flow: flow(0), message: request(method, cseq, tag) })
    }
}

fn render(output: &Output) -> Option<String> {
    let start = |bytes: &Bytes| String::from_utf8_lossy(bytes).lines().next().unwrap_or_default().to_owned();
    Some(match output {
        Output::Send { bytes, .. } => start(bytes),
        Output::Forward { owner, message, .. } => format!("{} for n{}", message.method(), owner.0),
        Output::Deliver { event: Event::Request { message, .. }, .. } => format!("told {}", message.method()),
        Output::Deliver { event, .. } => format!("told {event:?}"),
        Output::New(request) => format!("new {}", request.message.method()),
        Output::Offer { nodes, .. } => format!("offer to {:?}", Vec::from_iter(nodes.iter().map(|id| id.0))),
        Output::NewLease(epoch) => format!("leased {epoch}"),
        Output::Stray(_) => "stray".into(),
        Output::Count(_) => return None,
    })
}

pub(super) fn request(method: &str, cseq: u32, tag: &str) -> Message {
    let tag = if tag.is_empty() { String::new() } else { format!(";tag={tag}") };
    let text = format!(
        "{method} sip:102@acme.example SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bKc{cseq}\r\n\
         From: <sip:101@acme.example>;tag=a\r\nTo: <sip:102@acme.example>{tag}\r\nCall-ID: c1\r\n\
         CSeq: {cseq} {method}\r\nContent-Length: 0\r\n\r\n"
    );
    Message::parse(text.into()).unwrap()
}

#[test]
fn an_in_dialog_request_goes_to_its_local_or_remote_owner() {
    assert_eq!(Harness::new(1).receive("BYE", 1, &LEG.to_string()), ["told BYE"]);
    assert_eq!(Harness::new(2).receive("BYE", 1, &LEG.to_string()), ["BYE for n2"]);
}

#[test]
fn a_forwarded_message_is_not_forwarded_again() {
    let mut harness = Harness::new(2);
    let by_another = Flow { node: NodeId(2), ..flow(0) };
    let message = request("BYE", 1, &LEG.to_string());
    assert_eq!(harness.handle(Input::Received { flow: by_another, message }), Vec::<String>::new());
}

/// Advances to the next timeout and returns the outputs.
fn later(harness: &mut Harness) -> Vec<String> {
    let Some(due_ms) = harness.endpoint.poll_timeout(harness.now_ms) else { return Vec::new() };
    harness.now_ms = due_ms;
    harness.endpoint.handle_timeout(&harness.node.context(&harness.state, due_ms));
    harness.outputs()
}

#[test]
fn a_bye_from_a_connection_is_forwarded_until_its_call_ends() {
    let by_tcp = Flow { transport: tandem_state::Transport::Tcp, ..flow(0) };
    let receive_bye = |harness: &mut Harness| {
        let message = request("BYE", 1, &LEG.to_string());
        harness.handle(Input::Received { flow: by_tcp.clone(), message })
    };
    let mut harness = Harness::new(2);
    assert_eq!(receive_bye(&mut harness), ["BYE for n2"]);
    assert_eq!((later(&mut harness), harness.now_ms), (vec!["BYE for n2".to_owned()], 500));
    // Node 2 failed: the call moves to node 3, and then to this node.
    harness.state = Harness::new(3).state;
    assert_eq!((later(&mut harness), harness.now_ms), (vec!["BYE for n3".to_owned()], 1_500));
    harness.state = Harness::new(1).state;
    assert_eq!(later(&mut harness), Vec::<String>::new(), "the call has not been resumed here yet");
    harness.node.dialogs.insert(LEG.into());
    assert_eq!(later(&mut harness), ["told BYE"]);

    let mut over = Harness::new(2);
    receive_bye(&mut over);
    over.state = fixture::state();
    assert_eq!(later(&mut over), Vec::<String>::new());
    assert_eq!(over.endpoint.poll_timeout(over.now_ms), None);
}

#[test]
fn a_request_gets_481_for_an_unknown_dialog_and_is_dropped_during_a_takeover() {
    let mut harness = Harness::new(1);
    harness.node.dialogs.clear();
    assert_eq!(harness.receive("BYE", 1, &LEG.to_string()), Vec::<String>::new());
    let unknown = LegId((1 << 64) | 7).to_string();
    assert_eq!(harness.receive("BYE", 2, &unknown), ["SIP/2.0 481 Call/Transaction Does Not Exist"]);
}

#[test]
fn an_undelivered_request_may_be_retried() {
    let mut harness = Harness::new(1);
    let message = request("INFO", 1, &LEG.to_string());
    let key = ServerKey::of(&message);
    harness.handle(Input::Received { flow: flow(0), message: message.clone() });
    let outputs = harness.handle(Input::Undelivered { key, message, flow: flow(0) });
    assert_eq!(outputs, ["SIP/2.0 503 Service Unavailable"]);
}

#[test]
fn a_fenced_node_answers_a_bye_and_delivers_it_later() {
    let mut harness = Harness::new(2);
    harness.node.dialogs.insert(LEG.into());
    harness.node.lease = Lease { epoch: Some(NodeEpoch(1)), is_valid: false };
    assert_eq!(harness.receive("INVITE", 1, ""), ["SIP/2.0 503 Service Unavailable"]);
    assert_eq!(harness.receive("BYE", 2, &LEG.to_string()), ["told BYE", "SIP/2.0 200 OK"]);
    harness.node.lease.is_valid = true;
    harness.now_ms = 1_000;
    let due = harness.endpoint.poll_timeout(1_000).unwrap();
    assert!(due <= 1_200, "a timer fires without further input: {due}");
    harness.endpoint.handle_timeout(&harness.node.context(&harness.state, 1_000));
    assert!(harness.outputs().contains(&"BYE for n2".to_owned()));
}

#[test]
fn a_new_lease_epoch_abandons_the_transactions_of_the_old_one() {
    let mut harness = Harness::new(1);
    harness.receive("INVITE", 1, "");
    let key = ServerKey::of(&request("INVITE", 1, ""));
    harness.endpoint.link_invite(key.clone(), LEG.into());
    harness.node.lease.epoch = Some(NodeEpoch(2));
    let ringing = request("INVITE", 1, "");
    let message = Answer::of(180).response(&ringing, &LEG.to_string(), "Tandem").unwrap();
    let late = Input::Respond { key, message, under: Some(NodeEpoch(1)) };
    assert_eq!(harness.handle(late), ["leased 2"]);
    assert_eq!(harness.receive("CANCEL", 1, ""), ["SIP/2.0 481 Call/Transaction Does Not Exist"]);
}

/// A caller has had 100 Trying for a call of this leg, and the node's lease has ended.
fn trying_when_the_lease_ends(leg: LegId) -> Harness {
    let mut harness = Harness::new(2);
    harness.receive("INVITE", 1, "");
    harness.endpoint.link_invite(ServerKey::of(&request("INVITE", 1, "")), leg.into());
    assert_eq!(later(&mut harness), ["SIP/2.0 100 Trying"]);
    harness.state.nodes.edit().leases.remove(&NodeId(1));
    harness
}

#[test]
fn a_caller_gets_503_when_the_lease_ends_unless_another_node_has_the_call() {
    let unreplicated = LegId((1 << 64) | 7);
    for (leg, responses) in [(unreplicated, &["SIP/2.0 503 Service Unavailable"][..]), (LEG, &[])] {
        let mut renewed = trying_when_the_lease_ends(leg);
        renewed.node.lease.epoch = Some(NodeEpoch(2));
        assert_eq!(renewed.handle(Input::Abandon(Abandoned::default())), [&["leased 2"], responses].concat());
        assert_eq!(later(&mut renewed), responses, "it is retransmitted until its ACK");

        let mut dropped = trying_when_the_lease_ends(leg);
        let abandoned = Abandoned { dialogs: [leg.into()].into(), requests: Vec::new() };
        assert_eq!(dropped.handle(Input::Abandon(abandoned)), responses);
    }
}

#[test]
fn a_cancel_is_delivered_to_the_dialog_of_its_invite() {
    let mut harness = Harness::new(1);
    harness.receive("INVITE", 1, "");
    let key = ServerKey::of(&request("INVITE", 1, ""));
    harness.endpoint.link_invite(key, LEG.into());
    assert_eq!(harness.receive("CANCEL", 1, ""), ["SIP/2.0 200 OK", "told Cancelled"]);
}

#[test]
fn an_unknown_method_is_rejected_before_the_dialog_lookup() {
    assert_eq!(Harness::new(1).receive("DANCE", 1, "x"), ["SIP/2.0 501 Not Implemented"]);
}

#[test]
fn a_phone_that_answers_an_orphaned_call_gets_ack_and_bye() {
    let answer = |leg: LegId| {
        let text = format!(
            "SIP/2.0 200 OK\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK{leg}-10001\r\n\
             From: <sip:101@acme.example>;tag={leg}\r\n\
             To: <sip:102@acme.example>;tag=b\r\nCall-ID: c1\r\nCSeq: 65537 INVITE\r\nContact: <sip:102@192.0.2.7>\r\n\
             Content-Length: 0\r\n\r\n"
        );
        Input::Received { flow: flow(0), message: Message::parse(text.into()).unwrap() }
    };
    let mut harness = Harness::new(1);
    assert_eq!(
        harness.handle(answer(LegId((1 << 64) | 7))),
        ["stray"],
        "no phone is registered at that address"
    );
    let binding = tandem_state::NewBinding { number: "102".into(), ..fixture::binding() };
    let bind = tandem_state::Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None };
    harness.state = fixture::state();
    fixture::apply(&mut harness.state, 1_000, bind);
    fixture::add_call(&mut harness.state, CallId(1), LEG, NodeId(1), CallEpoch(1));
    let hung_up = ["ACK sip:102@192.0.2.7 SIP/2.0", "BYE sip:102@192.0.2.7 SIP/2.0"];
    assert_eq!(harness.handle(answer(LegId((1 << 64) | 7))), hung_up);
    assert_ne!(harness.handle(answer(LEG)), hung_up, "the call has an owner");
    harness.node.lease.is_valid = false;
    assert_eq!(harness.handle(answer(LegId((1 << 64) | 8))), Vec::<String>::new());
}

#[test]
fn an_outgoing_bye_waits_for_its_lease_and_is_dropped_when_that_ends() {
    for (epoch, expected) in [(1, "BYE sip:102@acme.example SIP/2.0"), (2, "leased 2")] {
        let mut harness = Harness::new(1);
        harness.node.lease = Lease { epoch: Some(NodeEpoch(1)), is_valid: false };
        let bye = Input::Request { message: request("BYE", 1, "b"), flow: flow(0), under: NodeEpoch(1) };
        assert_eq!(harness.handle(bye), [""; 0]);
        harness.now_ms = 100_000;
        assert_eq!(later(&mut harness), [""; 0]);
        harness.node.lease = Lease { epoch: Some(NodeEpoch(epoch)), is_valid: true };
        assert_eq!(later(&mut harness), [expected]);
    }
}

#[test]
fn a_second_copy_of_an_invite_gets_482_unless_the_first_was_rejected_or_had_another_number() {
    let first = request("INVITE", 1, "");
    let copy = |number: &str| {
        let text = String::from_utf8_lossy(first.bytes()).replace("z9hG4bKc1", "z9hG4bKfork");
        let message = Message::parse(text.replacen("102", number, 1).into()).unwrap();
        Input::Received { flow: flow(0), message }
    };
    let (merged, new) = ("SIP/2.0 482 Loop Detected", "new INVITE");
    for (status, number, expected) in
        [(180, "102", merged), (200, "102", merged), (503, "102", new), (180, "103", new)]
    {
        let mut harness = Harness::new(1);
        assert_eq!(harness.receive("INVITE", 1, ""), [new]);
        let message = Answer::of(status).response(&first, &LEG.to_string(), "Tandem").unwrap();
        harness.handle(Input::Respond { key: ServerKey::of(&first), message, under: None });
        assert_eq!(harness.handle(copy(number)), [expected], "{status} {number}");
    }
}

#[test]
fn a_lost_flow_is_a_transport_error_for_its_requests() {
    let (mut harness, branch) = (Harness::new(1), DialogId::from(LEG).branch(1, ""));
    let text = String::from_utf8_lossy(request("INFO", 1, "b").bytes()).replace("z9hG4bKc1", &branch);
    let message = Message::parse(text.into()).unwrap();
    harness.handle(Input::Request { message, flow: flow(1), under: NodeEpoch(1) });
    let outputs = harness.handle(Input::FlowLost { flow: flow(1) });
    assert!(matches!(&outputs[..], [one] if one.contains("TransportError")), "{outputs:?}");
}

#[test]
fn the_response_to_a_bye_ends_its_transaction_although_the_call_began_at_another_node() {
    let (mut harness, dialog) = (Harness::new(1), DialogId((2 << 64) | 7));
    let first =
        tandem_state::NodeRecord { id: NodeId(2), ..harness.state.nodes.records()[&NodeId(1)].clone() };
    harness.state.nodes.edit().records.insert(NodeId(2), first);
    let message = |start: &str| {
        let text = format!(
            "{start}\r\nVia: SIP/2.0/UDP 192.0.2.1;branch={}\r\nFrom: <sip:a@b>;tag={dialog}\r\n\
             To: <sip:c@d>;tag=x\r\nCall-ID: c1\r\nCSeq: 9 BYE\r\nContent-Length: 0\r\n\r\n",
            dialog.branch(9, "")
        );
        Message::parse(text.into()).unwrap()
    };
    let response = || Input::Received { flow: flow(0), message: message("SIP/2.0 200 OK") };
    assert_eq!(harness.handle(response()), ["BYE for n2"]);
    harness.handle(Input::Request {
        message: message("BYE sip:c@d SIP/2.0"),
        flow: flow(0),
        under: NodeEpoch(1),
    });
    harness.handle(response());
    assert_eq!(later(&mut harness), Vec::<String>::new());
}

/// In a semi-attended transfer, a link replaces the consultation call's caller, and stays unanswered.
#[test]
fn a_ringing_links_retransmitted_invite_is_no_new_request() {
    let loopback = Flow { remote: flow(0).local, ..flow(0) };
    let invite = "INVITE sip:103@127.0.0.1:5060 SIP/2.0\r\nVia: SIP/2.0/UDP 127.0.0.1;branch=z9hG4bKl\r\n\
         From: <sip:101@acme.example>;tag=a\r\nTo: <sip:103@acme.example>\r\nCall-ID: link\r\n\
         CSeq: 65537 INVITE\r\nReplaces: gone;to-tag=b;from-tag=c\r\nContent-Length: 0\r\n\r\n";
    let retransmit_to_call_of = |owner: u64| {
        let mut harness = Harness::new(owner);
        let calls = harness.state.calls.edit();
        let link = calls.legs.get_mut(&LEG).unwrap();
        (link.direction, link.flow) = (tandem_state::LegDirection::In, loopback.clone());
        (link.dialog.call_id, link.dialog.remote_cseq) = ("link".into(), 65_537);
        link.dialog.remote = "<sip:101@acme.example>;tag=a".into();
        calls.by_sip_call_id.insert(("link".into(), LEG), ());
        let message = Message::parse(invite.into()).unwrap();
        harness.handle(Input::Received { flow: loopback.clone(), message })
    };
    assert_eq!(retransmit_to_call_of(2), ["INVITE for n2"]);
    assert_eq!(retransmit_to_call_of(1), Vec::<String>::new(), "a successor has yet to adopt the INVITE");
}

#[test]
fn calls_ring_on_when_a_carriers_connection_closes_and_fail_if_the_next_one_does() {
    let mut harness = Harness::new(1);
    let trunk = r#"{"name": "carrier", "proxy": "sip:192.0.2.1:5070;transport=tcp"}"#;
    let trunk: tandem_state::config::Trunk = serde_json::from_str(trunk).unwrap();
    let changes = vec![tandem_state::config::ConfigChange::put("", trunk)];
    harness.state = fixture::state();
    fixture::apply(&mut harness.state, 2_000, tandem_state::Command::Configure { changes });
    harness.node.can_connect = true;
    let (first, next) = (flow(1), Flow { remote: "192.0.2.1:5070".parse().unwrap(), ..flow(99) });
    let text = String::from_utf8_lossy(request("INVITE", 1, "").bytes())
        .replace("z9hG4bKc1", &DialogId::from(LEG).branch(1, ""));
    let ringing = text.replace("INVITE sip:102@acme.example SIP/2.0", "SIP/2.0 180 Ringing");
    let [invite, ringing] = [text, ringing].map(|text| Message::parse(text.into()).unwrap());
    harness.handle(Input::Request { message: invite, flow: first.clone(), under: NodeEpoch(1) });
    assert_eq!(harness.handle(Input::Received { flow: first.clone(), message: ringing }).len(), 1);
    assert_eq!(harness.handle(Input::FlowLost { flow: first }), [""; 0]);
    let failure = "told TransportError { method: Invite, cseq: 1 }";
    assert_eq!(harness.handle(Input::FlowLost { flow: next }), [failure]);
}
