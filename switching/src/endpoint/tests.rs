use super::*;
use crate::context::Lease;
use crate::fixture::{self, Node, flow};
use crate::requests::response::Answer;
use tandem_state::{CallEpoch, CallId, LegId, State};

const LEG: LegId = LegId((1 << 64) | 0xb0);

/// An endpoint on node 1, with its context.
struct Bench {
    endpoint: Endpoint,
    node: Node,
    state: State,
    now_ms: u64,
}

impl Bench {
    /// Replicates the leg's call with this owner. If the owner is node 1, the dialog also has a local state machine.
    fn new(owner: u64) -> Bench {
        let mut state = fixture::state();
        fixture::add_call(&mut state, CallId(1), LEG, NodeId(owner), CallEpoch(1));
        let mut node = Node::default();
        node.dialogs.extend((owner == 1).then_some(DialogId::from(LEG)));
        Bench { endpoint: Endpoint::new("Tandem".into(), 1, 1), node, state, now_ms: 0 }
    }

    fn tell(&mut self, input: Input) -> Vec<String> {
        self.endpoint.handle_input(&self.node.known(&self.state, self.now_ms), input);
        self.told()
    }

    fn told(&mut self) -> Vec<String> {
        std::iter::from_fn(|| self.endpoint.poll_output()).filter_map(|output| shown(&output)).collect()
    }

    fn hears(&mut self, method: &str, cseq: u32, tag: &str) -> Vec<String> {
        self.tell(Input::Received { flow: flow(0), message: request(method, cseq, tag) })
    }
}

fn shown(output: &Output) -> Option<String> {
    let start = |bytes: &Bytes| String::from_utf8_lossy(bytes).lines().next().unwrap_or_default().to_owned();
    Some(match output {
        Output::Send { bytes, .. } => start(bytes),
        Output::PassOn { owner, message, .. } => format!("{} for n{}", message.method(), owner.0),
        Output::Tell { event: Event::Request { message, .. }, .. } => format!("told {}", message.method()),
        Output::Tell { event, .. } => format!("told {event:?}"),
        Output::New(request) => format!("new {}", request.message.method()),
        Output::Leased(epoch) => format!("leased {epoch}"),
        Output::Stray(_) => "stray".into(),
        Output::Count(_) => return None,
    })
}

fn request(method: &str, cseq: u32, tag: &str) -> Message {
    let tag = if tag.is_empty() { String::new() } else { format!(";tag={tag}") };
    let text = format!(
        "{method} sip:102@acme.example SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bKc{cseq}\r\n\
         From: <sip:101@acme.example>;tag=a\r\nTo: <sip:102@acme.example>{tag}\r\nCall-ID: c1\r\n\
         CSeq: {cseq} {method}\r\nContent-Length: 0\r\n\r\n"
    );
    Message::parse(text.into()).unwrap()
}

#[test]
fn a_request_in_a_dialog_goes_to_who_owns_it_here_or_at_another_node() {
    assert_eq!(Bench::new(1).hears("BYE", 1, &LEG.to_string()), ["told BYE"]);
    assert_eq!(Bench::new(2).hears("BYE", 1, &LEG.to_string()), ["BYE for n2"]);
}

#[test]
fn what_was_passed_on_to_this_node_is_not_passed_on_again() {
    let mut bench = Bench::new(2);
    let by_another = Flow { node: NodeId(2), ..flow(0) };
    let message = request("BYE", 1, &LEG.to_string());
    assert_eq!(bench.tell(Input::Received { flow: by_another, message }), Vec::<String>::new());
}

/// Advances to the next timeout and returns the outputs.
fn later(bench: &mut Bench) -> Vec<String> {
    let Some(due_ms) = bench.endpoint.poll_timeout(bench.now_ms) else { return Vec::new() };
    bench.now_ms = due_ms;
    bench.endpoint.handle_timeout(&bench.node.known(&bench.state, due_ms));
    bench.told()
}

#[test]
fn a_goodbye_that_came_by_a_connection_is_passed_on_until_its_call_is_over() {
    let by_tcp = Flow { transport: tandem_state::Transport::Tcp, ..flow(0) };
    let goodbye = |bench: &mut Bench| {
        let message = request("BYE", 1, &LEG.to_string());
        bench.tell(Input::Received { flow: by_tcp.clone(), message })
    };
    let mut bench = Bench::new(2);
    assert_eq!(goodbye(&mut bench), ["BYE for n2"]);
    assert_eq!((later(&mut bench), bench.now_ms), (vec!["BYE for n2".to_owned()], 500));
    // Node 2 failed: the call moves to node 3, and then to this node.
    bench.state = Bench::new(3).state;
    assert_eq!((later(&mut bench), bench.now_ms), (vec!["BYE for n3".to_owned()], 1_500));
    bench.state = Bench::new(1).state;
    assert_eq!(later(&mut bench), Vec::<String>::new(), "the call has not been resumed here yet");
    bench.node.dialogs.insert(LEG.into());
    assert_eq!(later(&mut bench), ["told BYE"]);

    let mut over = Bench::new(2);
    goodbye(&mut over);
    over.state = fixture::state();
    assert_eq!(later(&mut over), Vec::<String>::new());
    assert_eq!(over.endpoint.poll_timeout(over.now_ms), None);
}

#[test]
fn a_dialog_that_nobody_knows_is_none_and_one_on_its_way_here_is_left_to_the_next_copy() {
    let mut bench = Bench::new(1);
    bench.node.dialogs.clear();
    assert_eq!(bench.hears("BYE", 1, &LEG.to_string()), Vec::<String>::new());
    let unknown = LegId((1 << 64) | 7).to_string();
    assert_eq!(bench.hears("BYE", 2, &unknown), ["SIP/2.0 481 Call/Transaction Does Not Exist"]);
}

#[test]
fn a_request_that_its_dialog_has_no_room_for_may_come_again() {
    let mut bench = Bench::new(1);
    let message = request("INFO", 1, &LEG.to_string());
    let key = ServerKey::of(&message);
    bench.tell(Input::Received { flow: flow(0), message: message.clone() });
    let told = bench.tell(Input::NotTaken { key, message, flow: flow(0) });
    assert_eq!(told, ["SIP/2.0 503 Service Unavailable"]);
}

#[test]
fn without_a_lease_a_goodbye_is_answered_and_its_owner_hears_of_it_later() {
    let mut bench = Bench::new(2);
    bench.node.dialogs.insert(LEG.into());
    bench.node.lease = Lease { epoch: Some(NodeEpoch(1)), holds: false };
    assert_eq!(bench.hears("INVITE", 1, ""), ["SIP/2.0 503 Service Unavailable"]);
    assert_eq!(bench.hears("BYE", 2, &LEG.to_string()), ["told BYE", "SIP/2.0 200 OK"]);
    bench.node.lease.holds = true;
    bench.now_ms = 1_000;
    let due = bench.endpoint.poll_timeout(1_000).unwrap();
    assert!(due <= 1_200, "a timer fires without further input: {due}");
    bench.endpoint.handle_timeout(&bench.node.known(&bench.state, 1_000));
    assert!(bench.told().contains(&"BYE for n2".to_owned()));
}

#[test]
fn a_lease_of_a_new_epoch_ends_what_was_asked_under_the_former() {
    let mut bench = Bench::new(1);
    bench.hears("INVITE", 1, "");
    let key = ServerKey::of(&request("INVITE", 1, ""));
    bench.endpoint.begins(key.clone(), LEG.into());
    bench.node.lease.epoch = Some(NodeEpoch(2));
    let ringing = request("INVITE", 1, "");
    let message = Answer::of(180).response(&ringing, &LEG.to_string(), "Tandem").unwrap();
    let late = Input::Respond { key, message, under: Some(NodeEpoch(1)) };
    assert_eq!(bench.tell(late), ["leased 2"]);
    assert_eq!(bench.hears("CANCEL", 1, ""), ["SIP/2.0 481 Call/Transaction Does Not Exist"]);
}

#[test]
fn a_cancel_is_told_to_the_dialog_that_its_invite_asks_for() {
    let mut bench = Bench::new(1);
    bench.hears("INVITE", 1, "");
    let key = ServerKey::of(&request("INVITE", 1, ""));
    bench.endpoint.begins(key, LEG.into());
    assert_eq!(bench.hears("CANCEL", 1, ""), ["SIP/2.0 200 OK", "told Cancelled"]);
}

#[test]
fn a_method_that_is_not_known_is_refused_before_its_dialog_is_looked_for() {
    assert_eq!(Bench::new(1).hears("DANCE", 1, "x"), ["SIP/2.0 501 Not Implemented"]);
}

#[test]
fn whoever_answers_a_call_that_nobody_has_is_hung_up() {
    let answer = |leg: LegId| {
        let text = format!(
            "SIP/2.0 200 OK\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK{leg}-10001\r\nFrom: <sip:101@acme.example>;tag={leg}\r\n\
             To: <sip:102@acme.example>;tag=b\r\nCall-ID: c1\r\nCSeq: 65537 INVITE\r\nContact: <sip:102@192.0.2.7>\r\n\
             Content-Length: 0\r\n\r\n"
        );
        Input::Received { flow: flow(0), message: Message::parse(text.into()).unwrap() }
    };
    let mut bench = Bench::new(1);
    assert_eq!(bench.tell(answer(LegId((1 << 64) | 7))), ["stray"], "no phone is registered at that address");
    let binding = tandem_state::NewBinding { number: "102".into(), ..fixture::binding() };
    let bind = tandem_state::Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None };
    bench.state = fixture::state();
    fixture::apply(&mut bench.state, 1_000, bind);
    fixture::add_call(&mut bench.state, CallId(1), LEG, NodeId(1), CallEpoch(1));
    let hung_up = ["ACK sip:102@192.0.2.7 SIP/2.0", "BYE sip:102@192.0.2.7 SIP/2.0"];
    assert_eq!(bench.tell(answer(LegId((1 << 64) | 7))), hung_up);
    assert_ne!(bench.tell(answer(LEG)), hung_up, "the call has an owner");
    bench.node.lease.holds = false;
    assert_eq!(bench.tell(answer(LegId((1 << 64) | 8))), Vec::<String>::new());
}

#[test]
fn a_goodbye_of_ours_waits_for_its_lease_however_long_and_is_dropped_with_that() {
    for (epoch, expected) in [(1, "BYE sip:102@acme.example SIP/2.0"), (2, "leased 2")] {
        let mut bench = Bench::new(1);
        bench.node.lease = Lease { epoch: Some(NodeEpoch(1)), holds: false };
        let bye = Input::Request { message: request("BYE", 1, "b"), flow: flow(0), under: NodeEpoch(1) };
        assert_eq!(bench.tell(bye), [""; 0]);
        bench.now_ms = 100_000;
        assert_eq!(later(&mut bench), [""; 0]);
        bench.node.lease = Lease { epoch: Some(NodeEpoch(epoch)), holds: true };
        assert_eq!(later(&mut bench), [expected]);
    }
}
