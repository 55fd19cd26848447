//! The test harness: drives a call and its simulated phones from transcript lines.

mod output;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use tandem_media::plan::{EndId, MediaPlan, ProcessorPlan};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::config::Callflow;
use tandem_state::{
    CallDirection, CallEpoch, CallId, Cause, ClusterTime, Command, Flow, InteractionId, LegId, NodeEpoch,
    NodeId, Party, Quality, Refusal, Reply, TenantId, Transport,
};

use super::phone::{Phone, Words};
use super::record::{Record, apply_to_record};
use super::replica::Replica;
use super::show;
use super::trunks::{charged_trunk_line, trunk_line};
use crate::call::{
    Call, Effect, FlowPosition, Input, Output, Proposal, Settings, Setup, SetupTarget, SignallingPath,
};
use crate::endpoint::dialog::DialogId;
use crate::features::linked_calls;
use crate::machine::{Machine, Now};
use crate::routing::Target;

/// The leg of a request or response, from its Via branch.
fn leg_of(message: &Message) -> Option<LegId> {
    DialogId::of_branch(message.via_top().branch?).map(LegId::from)
}

/// A call under test, with its phones and its replicated record.
pub(super) struct Harness {
    pub(super) call: Option<Call>,
    pub(super) phones: Vec<Phone>,
    pub(super) keys: BTreeMap<ServerKey, String>,
    pub(super) now_ms: u64,
    pub(super) over: bool,
    pub(super) whole: bool,
    /// Media plans are shown with their links, payload types and DTMF.
    shows_details: bool,
    /// Outputs that have not been rendered yet.
    pub(super) outputs: Vec<Output>,
    /// Proposals without an outcome, in order.
    pub(super) proposed: Vec<Proposal>,
    pub(super) closing: bool,
    /// The call as the replicated state would store it.
    pub(super) record: Option<Record>,
    /// The INVITE is replicated, so that a ringing call can be taken over.
    pub(super) replicates_invite: bool,
    /// Phone names by the IDs of their earlier legs, such as those that a lost node rang.
    pub(super) former_legs: BTreeMap<LegId, String>,
    pub(super) settings: Settings,
    pub(super) transport: Transport,
    /// The phones that signal over IPv6.
    pub(super) over_ipv6: Vec<&'static str>,
    /// The callee is another Tandem call, over a link leg.
    is_linked: bool,
    /// The ID of the clip that is playing.
    pub(super) clip: u32,
    /// How many times the call flow has dialled.
    pub(super) dial_count: u128,
    /// The number of the last webhook request.
    pub(super) last_webhook: u32,
    /// The number of media ends opened for extra streams.
    ends: u16,
    /// The real state machine of a `live` transcript.
    pub(super) replica: Option<Replica>,
    /// A second call on the same state.
    pub(super) other: Option<Box<Harness>>,
    /// Inputs for the other of the two calls.
    pub(super) for_other: Vec<Input>,
    /// This harness runs the second call.
    is_second: bool,
}

impl Harness {
    pub(super) fn new() -> Self {
        Harness {
            call: None,
            phones: Vec::new(),
            keys: BTreeMap::new(),
            now_ms: 0,
            over: false,
            whole: false,
            shows_details: false,
            outputs: Vec::new(),
            proposed: Vec::new(),
            closing: false,
            record: None,
            replicates_invite: false,
            former_legs: BTreeMap::new(),
            settings: Settings::default(),
            transport: Transport::Udp,
            over_ipv6: Vec::new(),
            is_linked: false,
            clip: 0,
            dial_count: 0,
            last_webhook: 0,
            ends: 0,
            replica: None,
            other: None,
            for_other: Vec::new(),
            is_second: false,
        }
    }

    pub(super) fn second() -> Self {
        Harness { is_second: true, ..Harness::new() }
    }

    pub(super) fn now(&self) -> Now {
        Now { steady_ms: self.now_ms, cluster: ClusterTime(self.now_ms), ..Now::default() }
    }

    /// Executes one transcript line, `TIME event...`, after the timers that are due before it.
    pub(super) fn line(&mut self, line: &str) -> Vec<String> {
        let mut words = line.split_whitespace();
        let at: u64 = words.next().unwrap().parse().expect("a line begins with its time");
        let words: Vec<&str> = words.collect();
        let mut rendered = self.run_timers(at);
        self.now_ms = at;
        self.act(&words, line);
        rendered.extend(self.show_outputs());
        rendered
    }

    pub(super) fn act(&mut self, words: &[&str], line: &str) {
        match words {
            ["start", rest @ ..] => self.start(&owned(rest)),
            ["wait"] => {}
            ["tenant", settings] => self.follow_tenant(settings),
            ["live"] => self.replica = Some(Replica::new()),
            ["commit"] => self.commit(),
            ["other", rest @ ..] => self.other(rest, line),
            [name, "registers"] => self.registers(name),
            ["log", what, outcome] => self.deliver_outcome(what, outcome),
            ["found", rest @ ..] => self.resolve_targets(rest),
            ["api", party, action @ ..] => self.control(party, action),
            [name, "takes", "the", "call", rest @ ..] => self.pick_up(name, &owned(rest)),
            ["pressed", digit] => self.send_dtmf("101", digit),
            ["pressed", digit, "by", name] => self.send_dtmf(name, digit),
            ["server", "says", outcome, values @ ..] => self.respond_to_webhook(outcome, values),
            ["mailbox", ids @ ..] => {
                self.input(Input::VoicemailList(ids.iter().map(|id| (*id).to_owned()).collect()));
            }
            ["recorded", "nothing"] => self.input(Input::NothingRecorded),
            ["fax", "agreed"] => self.input(Input::FaxNegotiated),
            [name, "push", result] => self.push_result(name, *result == "accepted"),
            [name, "wakes", "up"] => self.wake_up(name),
            ["fax", "fails"] => self.input(Input::FlowEvent(tandem_callflow::Event::FaxFinished(false))),
            ["played"] => self.input(Input::Played(self.clip)),
            ["media", "silent"] => self.input(Input::MediaTimeout { since_ms: 0 }),
            ["end", end, "unheard"] => self.input(Input::NoRtpAfterTakeover(EndId(end.parse().unwrap()))),
            ["end", end, "silent", "for", ms] => {
                let (end, since_ms) = (EndId(end.parse().unwrap()), ms.parse().unwrap());
                self.input(Input::EndMediaTimeout { end, since_ms });
            }
            ["packets", count] => self.input(Input::PacketCount(count.parse().unwrap())),
            ["media", "figures"] => self.input(Input::MediaStats(Quality::default())),
            ["media", "figures", "with", "sound"] => {
                self.input(Input::MediaStats(Quality { caller_packets: 50, ..Quality::default() }))
            }
            ["lost"] => self.input(Input::OwnershipLost),
            ["leased", "anew"] => self.input(Input::NewLease { epoch: NodeEpoch(2) }),
            ["caller", "gone"] => self.input(Input::CallerGone),
            ["move"] => self.input(Input::Move { to: NodeId(2) }),
            ["moved", how] => self.take_over(*how == "proven"),
            [name, "is", "back"] => self.register_again(name),
            [name, "loses", "its", "flow"] => self.lose_flow(name),
            ["hangup", cause] => self.input(Input::HangUp(cause_of(cause))),
            [name, "silent", method, rest @ ..] => self.time_out_request(name, method, &owned(rest)),
            [name, ">", what, rest @ ..] => self.phone_sends(name, what, &owned(rest)),
            _ => panic!("no such line: {line}"),
        }
    }

    /// Executes a `start` line. Its options:
    /// - `targets=102a,102b`: the phones to call; `beside=103a,104a`: phones that are not called
    /// - `flow`: calls [`FLOW`]; with `step=desk`, it begins at that step
    /// - `pbx`: the caller has a channel limit
    /// - `summons`: Tandem originates a queue callback
    /// - `joined`: the targets are behind a link to another Tandem call
    /// - `carrier`: the targets are on a trunk, and further flows are those of a second trunk; `paid` charges the call,
    ///   and `channels` counts it against a channel limit
    /// - `help`: an emergency call; `alone`: one that begins without a quorum
    /// - `asleep=102a`, `awake=102a`: a push notification wakes this phone, which has no binding or still has one
    /// - `whole`: shows all headers; `details`: shows the links, payload types and DTMF of media plans
    /// - `sdp`, `tcp`, `tls`, `ring=MS`, `talk=MS`
    pub(super) fn start(&mut self, words: &Words) {
        assert!(self.try_start(words), "the INVITE must create a dialog");
    }

    /// Returns false if the INVITE creates no call.
    pub(super) fn try_start(&mut self, words: &Words) -> bool {
        self.whole = words.has("whole");
        self.shows_details = words.has("details");
        self.replicates_invite = words.has("moves");
        let names: Vec<&str> = words.value("targets").unwrap_or("102a").split(',').collect();
        self.phones = vec![Phone::new("101", LegId(0xa), 1, true)];
        for (name, number) in names.iter().filter(|n| !n.is_empty()).zip(2..) {
            self.phones.push(Phone::new(name, LegId(0xb0 + u128::from(number) - 2), number, false));
        }
        if words.has("live") {
            self.replica = Some(Replica::new());
        }
        if self.is_second {
            self.phones.iter_mut().for_each(|phone| phone.leg.0 += 0x1000);
        }
        if words.has("alone") {
            let alone = |leg: LegId| DialogId(leg.0 << 64).unreplicated().into();
            self.phones.iter_mut().for_each(|phone| phone.leg = alone(phone.leg));
        }
        let Some(invite) = self.phones[0].try_request("INVITE", words) else { return false };
        let key = ServerKey::of(&invite);
        self.keys.insert(key.clone(), "101".into());
        let ms = |name: &str, usual: u64| words.value(name).map_or(usual, |ms| ms.parse().unwrap());
        self.settings.ring_ms = ms("ring", 60_000);
        self.settings.duration_max_ms = ms("talk", self.settings.duration_max_ms);
        if words.has("tcp") {
            self.transport = Transport::Tcp;
        }
        if words.has("tls") {
            self.transport = Transport::Tls;
        }
        self.is_linked = words.has("joined");
        let flows = words.value("flows").map_or(1, |count| count.parse().unwrap());
        let is_external = words.has("carrier");
        let invalid_path = words.value("unsayable").map(|nth| nth.parse().unwrap());
        let count = (names.len() + 1) * crate::call::count_extra_streams(&invite);
        let mut setup = self.setup(invite, key, flows);
        setup.spare_ends = self.more_ends(count);
        setup.is_emergency = words.has("help");
        if ["flow", "mailbox", "parked"].iter().any(|kind| words.has(kind)) {
            let parked = words.has("parked").then(|| FlowPosition::parked("*51", "102"));
            let begin = || words.value("step").map_or_else(first, starting_at);
            let position =
                if words.has("flow") { begin() } else { parked.unwrap_or_else(FlowPosition::mailbox) };
            (setup.position, setup.targets) = (position, Vec::new());
            setup.to = Party { number: "600".into(), name: "reception".into() };
        }
        let constructors = [
            ("room", FlowPosition::conference as fn(&str) -> _),
            ("queue", FlowPosition::queue),
            ("supervise", FlowPosition::monitor),
            ("test", |_| FlowPosition::phone_test()),
        ];
        if let Some(position) =
            constructors.iter().find_map(|(word, constructor)| constructor(words.value(word)?))
        {
            (setup.position, setup.targets) = (Some(position), Vec::new());
            setup.to = Party { number: "600".into(), name: String::new() };
        }
        if self.is_second {
            (setup.id, setup.interaction) = (CallId(2), InteractionId(2));
            setup.from = Party { number: "103".into(), name: "Cat".into() };
        }
        if words.has("summons") {
            (setup.position, setup.targets) = (
                FlowPosition::scheduled_call(&tandem_state::config::ScheduledCall {
                    id: "early".into(),
                    calls: "102".into(),
                    ..Default::default()
                }),
                Vec::new(),
            );
            setup.originate_to = FlowPosition::callback("support", "", 0);
        }
        for (next, nth) in
            setup.targets.iter_mut().flat_map(|one| one.target.fallbacks.iter_mut().zip(2u16..))
        {
            if Some(nth) == invalid_path {
                next.path = vec!["<sip:edge.example;lr>\r\nX: 1".into()];
            }
        }
        for target in setup.targets.iter_mut().filter(|_| is_external) {
            target.target.trunk_line =
                Some(if words.has("paid") { charged_trunk_line() } else { trunk_line("first") });
            target.target.has_channel_limit = words.has("channels");
            for next in &mut target.target.fallbacks {
                (next.trunk_line, next.has_channel_limit) =
                    (Some(trunk_line("second")), words.has("channels"));
            }
        }
        setup.takes_tones = words.has("inband");
        self.add_push_targets(&mut setup, words);
        let beside = words.value("beside").into_iter().flat_map(|names| names.split(','));
        for (name, nth) in beside.zip(0_u8..) {
            self.phones.push(Phone::new(name, LegId(0xc0 + u128::from(nth)), 9 + nth, false));
        }
        self.call = Call::new(self.now(), setup).ok();
        self.call.iter_mut().filter(|_| words.has("pbx")).for_each(Call::note_callers_channel_limit);
        self.collect();
        self.call.is_some()
    }

    pub(super) fn setup(&self, invite: Message, key: ServerKey, flows: u16) -> Setup {
        let party = |number: &str, name: &str| Party { number: number.into(), name: name.into() };
        let targets = self.phones.iter().skip(1).zip(1u16..);
        let target = |(phone, index): (&Phone, u16)| SetupTarget {
            leg: phone.leg,
            end: EndId(index.into()),
            media: ([198, 51, 100, 1], 40_000 + 2 * index).into(),
            target: Target {
                fallbacks: self.next_flows(phone, flows),
                ..Target::new(self.flow(phone), "198.51.100.1:5060".into(), phone.contact())
            },
        };
        Setup {
            label: None,
            id: CallId(1),
            interaction: InteractionId(1),
            tenant: TenantId(1),
            domain: "acme.example".into(),
            node: NodeId(1),
            node_epoch: NodeEpoch(1),
            direction: CallDirection::Internal,
            from: party("101", "Ann"),
            to: party("102", "Bob"),
            invite,
            key,
            flow: self.flow(&self.phones[0]),
            trunk_line: None,
            teams: None,
            sent_by: "198.51.100.1:5060".into(),
            leg: self.phones[0].leg,
            media: ([198, 51, 100, 1], 40_000).into(),
            targets: targets.map(target).collect(),
            spare_ends: Vec::new(),
            position: None,
            settings: self.settings.clone(),
            is_emergency: false,
            replicates_invite: self.replicates_invite,
            wants_srtp: false,
            takes_tones: false,
            originate_to: None,
        }
    }

    pub(super) fn input(&mut self, input: Input) {
        let now = self.now();
        let Some(call) = &mut self.call else { return };
        call.handle_input(now, input);
        self.collect();
    }

    pub(super) fn deliver_outcome(&mut self, what: &str, outcome: &str) {
        let kind = match what {
            "create" => Proposal::Create,
            "note" => Proposal::Ringing,
            "shape" => Proposal::Checkpoint,
            "answer" => Proposal::Answer,
            "exchange" => Proposal::Exchange,
            "move" => Proposal::Move,
            "pay" => Proposal::Reserve,
            "stretch" => Proposal::Extend,
            "end" => Proposal::End,
            other => panic!("no such proposal: {other}"),
        };
        let outcome = match outcome {
            "ok" => Some(Ok(Reply::Done)),
            "unknown" => None,
            "limit" => Some(Err(Refusal::LimitReached { name: "calls".into(), limit: 1 })),
            "broke" => Some(Err(Refusal::NoCredit)),
            "full-first" => Some(Err(Refusal::TrunkFull("first".into()))),
            "full-second" => Some(Err(Refusal::TrunkFull("second".into()))),
            "nocall" => Some(Err(Refusal::NoCall)),
            "merged" => Some(Err(Refusal::merged_invite())),
            "exists" => Some(Err(Refusal::Exists("call 1".into()))),
            "lapsed" => Some(Err(Refusal::StaleNodeEpoch { current: NodeEpoch(2) })),
            "fenced" => Some(Err(Refusal::NoLease { epoch: NodeEpoch(2) })),
            "stale" => Some(Err(Refusal::StaleCallEpoch { owner: NodeId(2), epoch: CallEpoch(2) })),
            other => panic!("no such outcome: {other}"),
        };
        self.proposed.retain(|proposal| *proposal != kind);
        self.input(Input::Proposed { kind, outcome });
    }

    pub(super) fn phone_at(&self, name: &str) -> usize {
        self.phones.iter().position(|phone| phone.name == name).expect("a phone of this call")
    }

    /// Times out a request from Tandem to this phone. With `closed`, its connection has closed.
    pub(super) fn time_out_request(&mut self, name: &str, method: &str, words: &Words) {
        let phone = &self.phones[self.phone_at(name)];
        let cseq = words.value("cseq").map_or(0, |cseq| cseq.parse().unwrap());
        let cseq =
            if cseq == 0 { phone.response(200, &of(method)).map_or(0, |m| m.cseq().number) } else { cseq };
        let leg = phone.leg;
        let method = Method::parse(method);
        self.input(match words.has("closed") {
            true => Input::TransportError { leg, method, cseq },
            false => Input::RequestTimeout { leg, method, cseq },
        });
    }

    pub(super) fn phone_sends(&mut self, name: &str, what: &str, words: &Words) {
        let at = self.phone_at(name);
        if let Ok(status) = what.parse() {
            let leg = self.phones[at].leg;
            let message = self.phones[at].response(status, words).expect("a valid response");
            return self.input(Input::Response { leg, message });
        }
        assert!(self.try_phone_sends(name, what, words), "the request must be valid");
    }

    /// Sends a request from a phone. Returns false if it does not parse.
    pub(super) fn try_phone_sends(&mut self, name: &str, method: &str, words: &Words) -> bool {
        let at = self.phone_at(name);
        let leg = self.phones[at].leg;
        if method == "CANCEL" {
            self.input(Input::Cancelled);
            return true;
        }
        let Some(message) = self.phones[at].try_request(method, words) else { return false };
        if method == "ACK" && !words.has("transaction") {
            let flow = self.flow(&self.phones[at]);
            self.input(Input::Ack { leg, message, flow });
            return true;
        }
        let (key, flow) = (ServerKey::of(&message), self.flow(&self.phones[at]));
        self.register_key(&key, name);
        self.input(Input::Request { leg, key, message, flow });
        true
    }

    pub(super) fn request_of(&mut self, name: &str, method: &str, words: &Words) -> Message {
        let at = self.phone_at(name);
        self.phones[at].try_request(method, words).expect("a valid request")
    }

    pub(super) fn register_key(&mut self, key: &ServerKey, name: &str) {
        self.keys.insert(key.clone(), name.to_owned());
    }

    pub(super) fn flow(&self, phone: &Phone) -> Flow {
        let local = "198.51.100.1:5060".parse().unwrap();
        let is_linked = self.is_linked && phone.name != "101";
        Flow {
            node: NodeId(1),
            transport: self.transport,
            local,
            remote: match (is_linked, self.over_ipv6.iter().any(|name| phone.name == *name)) {
                (true, _) => local,
                (false, true) => "[2001:db8::99]:5060".parse().unwrap(),
                (false, false) => phone.address().parse().unwrap(),
            },
            connection: u64::from(self.transport != Transport::Udp),
        }
    }

    /// A phone's further flows, through other nodes.
    fn next_flows(&self, phone: &Phone, flows: u16) -> Vec<Target> {
        let next = (2..=flows).map(|nth| {
            let flow = Flow { node: NodeId(nth.into()), ..self.flow(phone) };
            let path = vec![format!("<sip:edge{nth}.example;lr>")];
            Target { path, ..Target::new(flow, format!("198.51.100.{nth}:5060"), phone.contact()) }
        });
        next.collect()
    }

    // ---- outputs ----

    // ---- time ----

    /// Fires all timers that are due before `at`.
    pub(super) fn run_timers(&mut self, at: u64) -> Vec<String> {
        let mut rendered = Vec::new();
        while let Some(due) = self.call.as_ref().and_then(Machine::poll_timeout).filter(|due| *due < at) {
            self.now_ms = due.max(self.now_ms);
            self.timeout();
            let outputs = self.show_outputs();
            if !outputs.is_empty() {
                rendered.push(format!("at {}", self.now_ms));
                rendered.extend(outputs);
            }
        }
        rendered
    }

    pub(super) fn timeout(&mut self) {
        let now = self.now();
        if let Some(call) = &mut self.call {
            call.handle_timeout(now);
        }
        self.collect();
    }
}

/// The call flow for `start flow`. Transcripts begin on a Thursday at 01:00 in the tenant's time zone.
const FLOW: &str = r#"{"name": "reception", "start": "greet", "steps": {
    "greet": {"menu": {"prompt": "welcome", "tries": 2},
                "then": {"1": "desk", "2": "bye", "3": "box", "4": "hours", "5": "number",
                "6": "find", "7": "turns", "8": "slowly", "9": "direct", "0": "fax", "timeout": "desk"}},
    "number": {"collect": {"prompt": "enter-number", "as": "number"}, "then": {"done": "ask"}},
    "ask": {"http": {"url": "https://exams.example", "sends": ["number"], "returns": ["mark"]},
                "then": {"passed": "read", "failed": "bye"}},
    "read": {"say": {"text": "the-answer-is {mark:number}"}, "then": {"done": "bye"}},
    "find": {"follow": {"to": ["+447700900123", "103"], "ring": "20s"}, "then": {"no_answer": "bye"}},
    "turns": {"dial": {"to": ["102", "103"], "ring": "5s", "in_turn": true}, "then": {"no_answer": "bye"}},
    "slowly": {"dial": {"to": ["102", "103"], "ring": "20s", "delay": "5s"}, "then": {"no_answer": "bye"}},
    "desk": {"dial": {"to": ["102", "103"], "ring": "20s"}, "then": {"busy": "greet", "no_answer": "bye"}},
    "direct": {"dial": {"to": ["102"], "ignore_forwarding": true}},
    "hours": {"schedule": {"open": ["Thu 01:00-01:01"]}, "then": {"open": "desk", "closed": "bye"}},
    "fax": {"fax": {"of": "102"}, "then": {"failed": "bye"}},
    "box": {"voicemail": {"of": "102"}},
    "bye": {"play": {"prompt": "goodbye"}}}}"#;

fn flow() -> Arc<Callflow> {
    Arc::new(serde_json::from_str(FLOW).unwrap())
}

pub(super) fn first() -> Option<FlowPosition> {
    FlowPosition::first(flow(), "Europe/London")
}

fn starting_at(step: &str) -> Option<FlowPosition> {
    FlowPosition::first(
        Arc::new(Callflow { start: step.into(), ..Callflow::clone(&flow()) }),
        "Europe/London",
    )
}

pub(super) fn restored_position(call: &tandem_state::Call) -> FlowPosition {
    let restore =
        |program: &tandem_state::Program| FlowPosition::restore(Some(flow()), "Europe/London", program);
    let origin = call.trail.as_ref().and_then(|trail| trail.origin.as_ref());
    restore(&call.program).unwrap().returning_to(origin.and_then(restore))
}

fn clip_of(plan: &MediaPlan) -> Option<u32> {
    plan.processors.iter().find_map(|node| match node {
        ProcessorPlan::Player { clip, .. } => clip.as_ref().map(|clip| clip.id),
        _ => None,
    })
}

pub(super) fn owned(words: &[&str]) -> Words {
    Words(words.iter().map(|word| (*word).to_owned()).collect())
}

fn of(method: &str) -> Words {
    Words(vec![format!("of={method}")])
}

pub(super) fn signalling_path(node: NodeId, old: &Flow) -> SignallingPath {
    let sent_by = format!("198.51.100.{}:5060", node.0);
    let local = sent_by.parse().unwrap();
    let remote = if linked_calls::is_loopback_flow(old) { local } else { old.remote };
    SignallingPath { flow: Flow { node, local, remote, ..old.clone() }, sent_by, is_guess: false }
}

fn cause_of(name: &str) -> Cause {
    match name {
        "admin" => Cause::AdminHangup,
        "shutdown" => Cause::NodeShutdown,
        "normal" => Cause::NormalClearing,
        other => panic!("no such cause: {other}"),
    }
}
