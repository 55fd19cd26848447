//! The endpoint: owns the transactions of a node, and knows whose each message is. All that SIP says enters and leaves here. A node
//! may have several, each for its part of the Call-IDs ([`Input::call_id`]).
//!
//! A message's way: [`Input::Received`] -> the node that owns its dialog or call ([`owner`]: another node's leave here whole) ->
//! its transaction -> requests in a dialog to the machine that owns it, new ones to whoever receives them ([`requests`]).
//!
//! It must never know: what a call is, beyond what the log says of one. A call's leg is a dialog like any other.

pub mod dialog;
mod malformed;
pub(crate) mod nat;
mod owner;
pub mod quirks;
mod requests;
pub mod transport;
mod unclaimed;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use tandem_sip::message::{Message, ParseError};
use tandem_sip::method::Method;
use tandem_sip::transaction::{self, ClientKey, Gone, Key, Limits, Peer, ServerKey, Table, Timers};
use tandem_state::{Flow, NodeEpoch, NodeId};

use self::owner::Taker;
pub(crate) use self::requests::unready;
use crate::context::Known;
use crate::failover::authority::is_still_its;
use crate::metric::{Count, name_of};
use crate::requests::response::Answer;
use dialog::{DialogId, Event};
use nat::way_of_answers;

/// What the endpoint is told.
#[derive(Debug, Clone)]
pub enum Input {
    /// A message came.
    Received {
        /// By this flow, maybe of another node that passed it on.
        flow: Flow,
        /// As it was sent.
        message: Message,
    },
    /// One came that can't be read.
    Unreadable {
        /// By this flow.
        flow: Flow,
        /// All that came.
        bytes: Bytes,
        /// What is wrong with it.
        error: ParseError,
    },
    /// Nothing reaches the far end of a flow any more.
    FlowLost {
        /// Which.
        flow: Flow,
    },
    /// Answer a server transaction.
    Respond {
        /// Which.
        key: ServerKey,
        /// With what.
        message: Message,
        /// Of a call that this node has under this lease; `None` for what is no call's.
        under: Option<NodeEpoch>,
    },
    /// Answer a request that came out as [`Output::New`].
    Answer {
        /// Which.
        request: Request,
        /// With what.
        answer: Answer,
    },
    /// Say nothing to a request that came out as [`Output::New`]; a copy of it is a new one.
    Drop(Request),
    /// Open a client transaction.
    Request {
        /// The request.
        message: Message,
        /// By which way.
        flow: Flow,
        /// Of a call that this node has under this lease.
        under: NodeEpoch,
    },
    /// A dialog that came to this node began by an INVITE that another node took: its transaction goes on here.
    Adopt {
        /// The dialog.
        dialog: DialogId,
        /// As it came.
        invite: Message,
        /// The way to its sender.
        flow: Flow,
        /// The lease under which this node has the dialog.
        under: NodeEpoch,
    },
    /// A request that waited in a dialog that was handed over: the new owner answers it.
    PassOn {
        /// Its server transaction here.
        key: ServerKey,
        /// The request.
        message: Message,
        /// How it came.
        flow: Flow,
    },
    /// These dialogs are no longer this node's: nothing more is asked in them, and who asked is not answered.
    Abandon(Abandoned),
    /// The owner of a dialog did not take this request: it has no room, or is gone.
    NotTaken {
        /// Its server transaction.
        key: ServerKey,
        /// The request.
        message: Message,
        /// How it came.
        flow: Flow,
    },
}

impl Input {
    /// The Call-ID of the dialog that this is about. A node may have several endpoints, as long as all that has one Call-ID goes to
    /// one of them; what has none goes to all.
    pub fn call_id(&self) -> Option<&str> {
        match self {
            Input::Received { message, .. }
            | Input::Respond { message, .. }
            | Input::Request { message, .. }
            | Input::PassOn { message, .. }
            | Input::NotTaken { message, .. } => Some(message.call_id()),
            Input::Answer { request, .. } | Input::Drop(request) => Some(request.message.call_id()),
            Input::Adopt { invite, .. } => Some(invite.call_id()),
            // Nobody knows whose it is; one endpoint counts them all.
            Input::Unreadable { .. } => Some(""),
            Input::FlowLost { .. } | Input::Abandon(_) => None,
        }
    }
}

/// What the endpoint asks for.
#[derive(Debug, Clone)]
pub enum Output {
    /// Send this. If it can't be, that is told by [`Input::FlowLost`].
    Send {
        /// By this flow, maybe of another node.
        flow: Flow,
        /// The whole message.
        bytes: Bytes,
    },
    /// Another node takes this message.
    PassOn {
        /// Which.
        owner: NodeId,
        /// How it came to this one.
        flow: Flow,
        /// The message.
        message: Message,
    },
    /// Tell the owner of a dialog. A request that it doesn't take comes back by [`Input::NotTaken`].
    Tell {
        /// Of which.
        dialog: DialogId,
        /// What.
        event: Event,
    },
    /// A request outside of dialogs: whoever receives it answers by [`Input::Answer`].
    New(Request),
    /// The node has a lease of a new epoch: whoever asked under the former one gets no answer any more.
    Leased(NodeEpoch),
    /// An answer to nothing that was asked here with a transaction.
    Stray(Message),
    /// Count this.
    Count(Count),
}

/// A request outside of dialogs, with its transaction.
#[derive(Debug, Clone, PartialEq)]
pub struct Request {
    /// Its server transaction.
    pub key: ServerKey,
    /// The request.
    pub message: Message,
    /// How it came.
    pub flow: Flow,
}

/// What transactions of dialogs that are no longer this node's are found by.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Abandoned {
    /// All of them.
    pub dialogs: BTreeSet<DialogId>,
    /// Requests in them that no machine has taken. A copy of one is a new request.
    pub requests: Vec<ServerKey>,
}

/// A flow as the transaction table's peer.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct FlowPeer(Flow);

impl Peer for FlowPeer {
    fn is_reliable(&self) -> bool {
        transport::in_sip(self.0.transport).is_reliable()
    }
}

/// See the module.
#[derive(Debug)]
pub struct Endpoint {
    table: Table<FlowPeer>,
    /// INVITEs that a CANCEL may name, with the dialogs that they ask for.
    invites: BTreeMap<ServerKey, DialogId>,
    unreadable: malformed::Answers,
    /// Of the lease that the transactions of dialogs belong to.
    epoch: Option<NodeEpoch>,
    /// BYEs that were answered without a lease.
    byes: Vec<(Flow, Message)>,
    /// BYEs of ours that wait for the lease. Their transactions would give up after 32 s, and a carrier would go on charging.
    unsent: Vec<(Flow, Message)>,
    /// BYEs that came by connections and were passed on.
    passed: Vec<owner::Passed>,
    /// Goes into `Server`.
    product: String,
    outputs: VecDeque<Output>,
}

/// BYEs that wait for a lease are looked after this often.
const BYES_LOOK_MS: u64 = 200;

impl Endpoint {
    /// Without transactions; one of so many `endpoints` of its node, which share the bounds. `seed` is random and secret: it keeps
    /// strangers from choosing branches that collide.
    pub fn new(product: String, seed: u64, endpoints: usize) -> Endpoint {
        let all = Limits::default();
        let share = |max: usize| max.div_ceil(endpoints.max(1));
        let limits = Limits { server_max: share(all.server_max), client_max: share(all.client_max) };
        Endpoint {
            table: Table::new(limits, Timers::default(), seed),
            invites: BTreeMap::new(),
            unreadable: malformed::Answers::default(),
            epoch: None,
            byes: Vec::new(),
            unsent: Vec::new(),
            passed: Vec::new(),
            product,
            outputs: VecDeque::new(),
        }
    }

    /// Takes one input.
    pub fn handle_input(&mut self, known: &Known<'_>, input: Input) {
        self.follow_lease(known);
        let now_ms = known.now.steady_ms;
        match input {
            Input::Received { flow, message } => self.received(known, flow, message),
            Input::Unreadable { flow, bytes, error } => self.refuse_unreadable(now_ms, flow, &bytes, error),
            Input::FlowLost { flow } => self.table.transport_error(now_ms, &FlowPeer(flow)),
            Input::Respond { under: Some(epoch), ref message, .. }
            | Input::Request { under: epoch, ref message, .. }
            | Input::Adopt { under: epoch, invite: ref message, .. }
                if !is_still_its(known.lease, epoch, message) =>
            {
                self.count(Count::of("tandem_sip_fenced_total"));
            }
            Input::Respond { key, message, .. } => self.respond(known, &key, message),
            Input::Answer { request, answer } => {
                self.answer(known, &request.key, &request.message, &answer);
            }
            Input::Drop(request) => self.table.forget(&request.key),
            Input::Request { message, flow, .. } if self.waits_for_lease(known, &message) => {
                self.unsent.push((flow, message))
            }
            Input::Request { message, flow, .. } => self.request(now_ms, message, flow),
            Input::Adopt { dialog, invite, flow, .. } => self.adopt(known, dialog, invite, flow),
            Input::PassOn { key, message, flow } => {
                self.table.forget(&key);
                self.pass_on_to_owner(known, flow, message);
            }
            Input::Abandon(abandoned) => self.abandon(&abandoned),
            Input::NotTaken { key, message, flow } => self.not_taken(known, key, message, flow),
        }
        self.settle(known);
    }

    /// A dialog begins by this INVITE of its far end, whose CANCEL is for that dialog until it has a final answer.
    pub fn begins(&mut self, invite: ServerKey, dialog: DialogId) {
        self.invites.insert(invite, dialog);
    }

    /// The next thing to carry out, in order.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When [`Endpoint::handle_timeout`] is wanted, on the steady clock.
    pub fn poll_timeout(&self, now_ms: u64) -> Option<u64> {
        let byes_ms = (!self.byes.is_empty() || !self.unsent.is_empty()).then_some(now_ms + BYES_LOOK_MS);
        let passed_ms = self.passed.iter().map(|passed| passed.again_ms).min();
        self.table.poll_timeout().into_iter().chain(byes_ms).chain(passed_ms).min()
    }

    /// Lets what is due happen.
    pub fn handle_timeout(&mut self, known: &Known<'_>) {
        self.follow_lease(known);
        self.pass_on_again(known);
        self.table.handle_timeout(known.now.steady_ms);
        self.settle(known);
    }

    fn put(&mut self, output: Output) {
        self.outputs.push_back(output);
    }

    fn count(&mut self, count: Count) {
        self.put(Output::Count(count));
    }

    fn received(&mut self, known: &Known<'_>, flow: Flow, message: Message) {
        let (flow, message) = match message.is_request() {
            true => {
                let stamped = message.stamped(flow.remote);
                (way_of_answers(flow, &message), stamped)
            }
            false => (flow, message),
        };
        if message.is_request() {
            self.count(Count::of_request(message.method(), flow.transport));
        }
        if unclaimed::is_unclaimed(known, flow.remote.ip(), &message) {
            return self.hang_up_unclaimed(known, flow, &message);
        }
        match self.taker(known, &message) {
            Taker::Here => self.table.receive(known.now.steady_ms, FlowPeer(flow), message),
            Taker::At(owner) => {
                self.keep_goodbye(known, &flow, &message);
                self.pass_on(known, owner, flow, message);
            }
            Taker::Nobody => {}
        }
    }

    fn request(&mut self, now_ms: u64, message: Message, flow: Flow) {
        self.count(Count::of("tandem_sip_requests_sent_total").by("method", name_of(message.method())));
        if self.table.send_request(now_ms, message, FlowPeer(flow)).is_err() {
            self.count(Count::of("tandem_sip_overload_total"));
        }
    }

    /// Answers a request; one whose transaction is over has no use for it any more.
    fn respond(&mut self, known: &Known<'_>, key: &ServerKey, message: Message) {
        let now_ms = known.now.steady_ms;
        self.give(key, message, |table, message| table.respond(now_ms, key, message));
    }

    fn give(
        &mut self,
        key: &ServerKey,
        message: Message,
        take: impl FnOnce(&mut Table<FlowPeer>, Message) -> Result<(), Gone>,
    ) {
        if let Some(status) = message.status() {
            self.count(Count::of("tandem_sip_responses_total").by("code", status.to_string()));
            if status >= 200 {
                self.invites.remove(key);
            }
        }
        let _is_too_late = take(&mut self.table, message);
    }

    /// Carries out what the table asks for, until it asks for nothing.
    fn settle(&mut self, known: &Known<'_>) {
        while let Some(output) = self.table.poll_output() {
            self.carry_out(known, output);
        }
    }

    fn carry_out(&mut self, known: &Known<'_>, output: transaction::Output<FlowPeer>) {
        use transaction::Output as Asked;
        match output {
            Asked::Send { peer, bytes } => self.put(Output::Send { flow: peer.0, bytes }),
            Asked::Request { key, message, peer } => self.new_request(known, key, message, peer.0),
            Asked::Response { message, .. } => self.tell_named(&message, Event::Response(message.clone())),
            Asked::Ack { message, .. } => self.tell_named(&message, Event::Acknowledged(message.clone())),
            Asked::Cancel { invite, .. } => self.tell_asked_by(&invite, Event::Cancelled),
            Asked::Timeout { key: Key::Client(key) }
            | Asked::TransportError { key: Key::Client(key), .. } => self.unanswered(&key),
            // Who asked can't be answered. Over a connection it has given up; a datagram's sender asks again.
            Asked::TransportError { key: Key::Server(key), peer } => {
                if peer.is_reliable() {
                    self.tell_asked_by(&key, Event::AskerGone);
                }
            }
            // A refusal of ours that was never acknowledged: nobody waits for it.
            Asked::Timeout { key: Key::Server(_) } => {}
            Asked::Stray { message, .. } => self.put(Output::Stray(message)),
        }
    }

    fn tell_named(&mut self, message: &Message, event: Event) {
        if let Some(dialog) = DialogId::named_by(message) {
            self.put(Output::Tell { dialog, event });
        }
    }

    /// Tells the dialog that an INVITE without a final answer asks for.
    fn tell_asked_by(&mut self, invite: &ServerKey, event: Event) {
        if let Some(dialog) = self.invites.get(invite).copied() {
            self.put(Output::Tell { dialog, event });
        }
    }

    /// A transaction of ours ended without a final response.
    fn unanswered(&mut self, key: &ClientKey) {
        let Some(dialog) = DialogId::of_branch(key.branch()) else { return };
        let (method, cseq): (Method, u32) = (key.method(), DialogId::cseq_of_branch(key.branch()));
        self.put(Output::Tell { dialog, event: Event::Unanswered { method, cseq } });
    }
}

#[cfg(test)]
mod tests;
