//! Property tests: whatever the phones, Raft and the operator do, a call never panics, has bounded outputs, and records
//! its end exactly once.

use proptest::prelude::*;
use tandem_media::plan::EndId;
use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_state::{CallId, Cause, Command, Quality, Refusal, Reply};

use super::harness::{Harness, owned};
use super::phone::Words;
use crate::call::{Effect, Input, Output, Proposal};
use crate::machine::Machine;

/// The most outputs of one step: hanging up a caller and three targets with eight INFOs and a re-INVITE pending.
const OUTPUTS_MAX: usize = 32;

const PROPOSALS: [Proposal; 7] = [
    Proposal::Create,
    Proposal::Ringing,
    Proposal::Checkpoint,
    Proposal::Answer,
    Proposal::Exchange,
    Proposal::Move,
    Proposal::End,
];

/// A random event.
#[derive(Debug, Clone)]
enum Act {
    /// A phone sends a response.
    Respond {
        phone: usize,
        status: u16,
        words: Vec<&'static str>,
    },
    /// A phone sends a request.
    Request {
        phone: usize,
        method: &'static str,
        words: Vec<&'static str>,
    },
    /// A phone sends a 200 or an INVITE with one byte changed.
    Corrupt {
        phone: usize,
        at: usize,
        byte: u8,
    },
    /// A request to a phone times out.
    Timeout {
        phone: usize,
        method: &'static str,
    },
    /// The oldest proposal gets its outcome.
    Outcome(Fate),
    MediaTimeout,
    EndMediaTimeout(u32),
    NoRtpAfterTakeover(u32),
    MediaStats,
    HangUp(Cause),
    Wait(u64),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Committed,
    CommittedWithoutReply,
    Lost,
    Refused,
}

fn words() -> impl Strategy<Value = Vec<&'static str>> {
    let word = prop::sample::select(vec![
        "sdp",
        "sdp=sendonly",
        "sdp=inactive",
        "sdp=nowhere",
        "sdp=video",
        "body=Signal=1",
        "tag=other",
        "contact=none",
        "contact=sip:a\tb@c",
        "contact=tel:1",
        "of=first",
        "of=UPDATE",
        "of=INFO",
        "of=BYE",
        "cseq=1",
        "again",
        "Require:100rel",
        "Record-Route:<sip:p;lr>",
        "Record-Route:<sip:p_q>",
        "Expires:1",
    ]);
    prop::collection::vec(word, 0..4)
}

fn act() -> impl Strategy<Value = Act> {
    let phone = 0usize..4;
    let status =
        prop::sample::select(vec![100, 180, 183, 200, 200, 200, 302, 401, 408, 481, 486, 487, 491, 503, 603]);
    let method = prop::sample::select(vec![
        "INVITE", "ACK", "ACK", "BYE", "CANCEL", "UPDATE", "INFO", "OPTIONS", "REFER", "PRACK", "X",
    ]);
    let ours = prop::sample::select(vec!["INVITE", "CANCEL", "UPDATE", "INFO", "BYE"]);
    let fate = prop::sample::select(vec![
        Fate::Committed,
        Fate::Committed,
        Fate::Committed,
        Fate::Committed,
        Fate::CommittedWithoutReply,
        Fate::Lost,
        Fate::Refused,
    ]);
    let cause = prop::sample::select(vec![Cause::AdminHangup, Cause::NodeShutdown, Cause::NormalClearing]);
    prop_oneof![
        8 => (phone.clone(), status, words()).prop_map(|(phone, status, words)| Act::Respond { phone, status, words }),
        6 => (phone.clone(), method, words()).prop_map(|(phone, method, words)| Act::Request { phone, method, words }),
        2 => (phone.clone(), any::<usize>(),
            any::<u8>()).prop_map(|(phone, at, byte)| Act::Corrupt { phone, at, byte }),
        1 => (phone, ours).prop_map(|(phone, method)| Act::Timeout { phone, method }),
        6 => fate.prop_map(Act::Outcome),
        1 => Just(Act::MediaTimeout),
        2 => (0..2u32).prop_map(Act::EndMediaTimeout),
        2 => (0..2u32).prop_map(Act::NoRtpAfterTakeover),
        1 => Just(Act::MediaStats),
        1 => cause.prop_map(Act::HangUp),
        2 => prop::sample::select(vec![1u64, 600, 5_000, 40_000]).prop_map(Act::Wait),
    ]
}

/// A model of the replicated state for one call: whether its row exists, and how often its end was recorded.
#[derive(Debug, Default)]
struct Log {
    row: bool,
    written: u32,
    refused: bool,
}

impl Log {
    fn apply(&mut self, command: &Command) -> Result<Reply, Refusal> {
        match command {
            Command::CreateCall { .. } if self.row => Err(Refusal::Exists("call".into())),
            Command::CreateCall { .. } => {
                self.row = true;
                Ok(Reply::Done)
            }
            Command::Checkpoint { .. } if self.row => Ok(Reply::Done),
            Command::EndCall { .. } if self.row => {
                (self.row, self.written) = (false, self.written + 1);
                Ok(Reply::Ended(1))
            }
            Command::Checkpoint { .. } | Command::EndCall { .. } => Err(Refusal::NoCall),
            Command::RefuseCall { .. } if self.row => Err(Refusal::Exists("call".into())),
            // The proposer's idempotency key keeps a retry from counting twice.
            Command::RefuseCall { .. } if self.refused => Ok(Reply::Ended(1)),
            Command::RefuseCall { .. } => {
                (self.refused, self.written) = (true, self.written + 1);
                Ok(Reply::Ended(1))
            }
            other => panic!("unexpected proposal from a call: {other:?}"),
        }
    }

    fn answer(&mut self, what: Proposal, command: &Command, fate: Fate) -> Option<Result<Reply, Refusal>> {
        match fate {
            Fate::Committed => Some(self.apply(command)),
            Fate::CommittedWithoutReply => {
                self.apply(command).map_or_else(|refused| Some(Err(refused)), |_| None)
            }
            Fate::Lost => None,
            Fate::Refused if what == Proposal::End => Some(self.apply(command)),
            Fate::Refused => Some(Err(Refusal::LimitReached { name: "calls".into(), limit: 1 })),
        }
    }
}

struct Run {
    harness: Harness,
    log: Log,
    waiting: Vec<(Proposal, Command)>,
    sent: Vec<Option<(Message, bool)>>,
}

impl Run {
    fn new(start: &[&str]) -> Option<Self> {
        let mut harness = Harness::new();
        harness.try_start(&owned(start)).then_some(())?;
        let mut run = Run { harness, log: Log::default(), waiting: Vec::new(), sent: vec![None; 4] };
        run.settle();
        Some(run)
    }

    /// Checks the outputs of a step and queues its proposals.
    fn settle(&mut self) {
        let outputs = std::mem::take(&mut self.harness.outputs);
        assert!(outputs.len() <= OUTPUTS_MAX, "{} outputs in one step", outputs.len());
        for output in outputs {
            if let Output::Effect(Effect::Propose { kind, command }) = output {
                self.waiting.push((kind, *command));
            }
        }
        assert!(self.waiting.len() <= 16, "{} proposals are in flight", self.waiting.len());
    }

    fn act(&mut self, act: Act) {
        self.harness.now_ms += 1;
        match act {
            Act::Respond { phone, status, words } => {
                let words = owned(&words);
                let Some(phone) = self.harness.phones.get(phone) else { return };
                let Some(message) = phone.response(status, &words) else { return };
                self.response(phone.leg, message);
            }
            Act::Request { phone, method, words } => {
                let words = owned(&words);
                let Some(name) = self.harness.phones.get(phone).map(|phone| phone.name.clone()) else {
                    return;
                };
                self.harness.try_phone_sends(&name, method, &words);
            }
            Act::Corrupt { phone, at, byte } => self.send_corrupt(phone, at, byte),
            Act::Timeout { phone, method } => {
                let Some(name) = self.harness.phones.get(phone).map(|phone| phone.name.clone()) else {
                    return;
                };
                self.harness.time_out_request(&name, method, &Words::default());
            }
            Act::Outcome(fate) => self.answer_oldest(fate),
            Act::MediaTimeout => self.harness.input(Input::MediaTimeout { since_ms: 1_000 }),
            Act::NoRtpAfterTakeover(end) => {
                self.harness.input(Input::NoRtpAfterTakeover(EndId(end)));
            }
            Act::EndMediaTimeout(end) => {
                self.harness.input(Input::EndMediaTimeout { end: EndId(end), since_ms: 1_000 });
            }
            Act::MediaStats => self.harness.input(Input::MediaStats(Quality::default())),
            Act::HangUp(cause) => self.harness.input(Input::HangUp(cause)),
            Act::Wait(ms) => self.wait(ms),
        }
        self.settle();
    }

    fn response(&mut self, leg: tandem_state::LegId, message: Message) {
        let at = self.harness.phones.iter().position(|phone| phone.leg == leg).unwrap();
        self.sent[at] = Some((message.clone(), false));
        self.harness.input(Input::Response { leg, message });
    }

    fn send_corrupt(&mut self, phone: usize, at: usize, byte: u8) {
        let Some(phone) = self.harness.phones.get(phone).cloned() else { return };
        let message = match phone.response(200, &owned(&["sdp"])) {
            Some(answer) if at.is_multiple_of(2) => answer,
            _ => self.harness.request_of(&phone.name, "INVITE", &owned(&["sdp"])),
        };
        let mut bytes = message.bytes().to_vec();
        let index = at % bytes.len();
        bytes[index] = byte;
        let Ok(message) = Message::parse(bytes.into()) else { return };
        if message.is_response() {
            return self.harness.input(Input::Response { leg: phone.leg, message });
        }
        let (key, flow) = (ServerKey::of(&message), self.harness.flow(&phone));
        self.harness.register_key(&key, &phone.name);
        self.harness.input(Input::Request { leg: phone.leg, key, message, flow });
    }

    fn answer_oldest(&mut self, fate: Fate) {
        if self.waiting.is_empty() {
            return;
        }
        let (kind, command) = self.waiting.remove(0);
        let outcome = self.log.answer(kind, &command, fate);
        self.harness.input(Input::Proposed { kind, outcome });
    }

    fn wait(&mut self, ms: u64) {
        let until = self.harness.now_ms + ms;
        for _ in 0..100 {
            let due = self.harness.call.as_ref().and_then(Machine::poll_timeout);
            let Some(due) = due.filter(|due| *due <= until) else { break };
            self.harness.now_ms = due.max(self.harness.now_ms);
            self.harness.timeout();
            self.settle();
        }
        self.harness.now_ms = until;
    }

    fn is_finished(&self) -> bool {
        self.harness.call.as_ref().is_some_and(Machine::is_finished)
    }

    /// Hangs up, commits every pending proposal and times out every pending INVITE.
    fn end(&mut self) {
        self.act(Act::HangUp(Cause::AdminHangup));
        for _ in 0..20 {
            while !self.waiting.is_empty() {
                self.act(Act::Outcome(Fate::Committed));
            }
            self.act(Act::MediaStats);
            self.act(Act::Wait(40_000));
            for phone in 1..self.harness.phones.len() {
                self.act(Act::Timeout { phone, method: "INVITE" });
            }
        }
    }
}

fn run(start: &[&str], acts: Vec<Act>) {
    let Some(mut run) = Run::new(start) else { return };
    for act in acts {
        run.act(act);
    }
    run.end();
    assert!(run.is_finished(), "{:?}", run.harness.call);
    assert_eq!((run.log.row, run.log.written), (false, 1), "exactly one end record, and no call row left");
}

proptest! {
    #[test]
    fn every_call_ends_with_exactly_one_cdr(
        start in prop::sample::select(vec!["targets=102a", "targets=102a,102b,102c", "targets="]),
        more in words(),
        acts in prop::collection::vec(act(), 0..60),
    ) {
        let start: Vec<&str> = std::iter::once(start).chain(more).collect();
        run(&start, acts);
    }

    #[test]
    fn unexpected_proposal_outcomes_are_harmless(
        acts in prop::collection::vec(act(), 0..30),
        stray in prop::collection::vec((0usize..30, 0..PROPOSALS.len(), 0usize..4), 0..10),
    ) {
        let Some(mut run) = Run::new(&["targets=102a,102b", "sdp"]) else { return Ok(()) };
        for (at, act) in acts.into_iter().enumerate() {
            for (_, what, outcome) in stray.iter().filter(|(when, _, _)| *when == at) {
                let kind = PROPOSALS[*what];
                let outcome = [
                    None,
                    Some(Ok(Reply::Done)),
                    Some(Err(Refusal::NoCall)),
                    Some(Err(Refusal::Exists(CallId(1).to_string()))),
                ][*outcome].clone();
                run.harness.input(Input::Proposed { kind, outcome });
                run.settle();
            }
            run.act(act);
        }
        run.end();
        prop_assert!(run.is_finished());
    }
}

#[test]
fn an_invite_without_a_valid_response_creates_no_call() {
    let vias: Vec<String> =
        (0..250).map(|n| format!("Via:SIP/2.0/UDP_192.0.2.9;branch=z9hG4bKv{n}")).collect();
    let words: Vec<&str> =
        ["targets=102a", "sdp"].into_iter().chain(vias.iter().map(String::as_str)).collect();
    assert!(!Harness::new().try_start(&owned(&words)));
    assert!(!Harness::new().try_start(&owned(&["targets=102a", "contact=sip:a\tb@c"])));
}
