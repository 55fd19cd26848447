//! The SIP endpoint: runs the transaction layer and dispatches each message to its owner. SIP traffic enters and leaves
//! the switching logic here. A node may have several endpoints, sharded by Call-ID ([`Input::call_id`]).
//!
//! A received message ([`Input::Received`]) is forwarded whole if another node owns its dialog or call (`owner`).
//! Otherwise it goes to its transaction. In-dialog requests then go to the state machine that owns the dialog, and
//! out-of-dialog requests to [`crate::requests`].
//!
//! The endpoint knows calls only from the replicated state. A call leg is a dialog like any other.

pub(crate) mod contact;
pub mod dialog;
mod malformed;
mod merged;
pub(crate) mod nat;
mod owner;
pub mod quirks;
mod rejections;
pub(crate) mod relay;
mod replacements;
mod requests;
pub(crate) mod sender;
mod stand_in;
pub mod transport;
mod unclaimed;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use tandem_sip::message::{Message, ParseError};
use tandem_sip::method::Method;
use tandem_sip::transaction::{self, ClientKey, Key, Limits, NoTransaction, Peer, ServerKey, Table, Timers};
use tandem_state::{Flow, NodeEpoch, NodeId};

use self::owner::MessageOwner;
pub(crate) use self::requests::not_ready_response;
pub use self::stand_in::FailedCall;
use crate::context::NodeContext;
use crate::failover::authority::may_send_under_lease;
use crate::metric::{Count, name_of};
use crate::requests::response::Answer;
use dialog::{DialogId, Event};
use nat::response_flow;

#[derive(Debug, Clone)]
pub enum Input {
    /// A message arrived.
    Received {
        /// May be a flow of another node that forwarded the message.
        flow: Flow,
        message: Message,
    },
    /// A message arrived that cannot be parsed.
    Malformed { flow: Flow, bytes: Bytes, error: ParseError },
    /// The remote end of a flow has become unreachable.
    FlowLost { flow: Flow },
    /// Send a response in a server transaction.
    Respond {
        key: ServerKey,
        message: Message,
        /// The lease epoch under which this node owns the call; `None` if the response belongs to no call.
        under: Option<NodeEpoch>,
    },
    /// Respond to a request from [`Output::New`].
    Answer { request: Request, answer: Answer },
    /// Silently drop a request from [`Output::New`]. A retransmission counts as a new request.
    Drop(Request),
    /// Start a client transaction.
    Request {
        message: Message,
        flow: Flow,
        /// The lease epoch under which this node owns the call.
        under: NodeEpoch,
    },
    /// Continue the INVITE server transaction of a dialog that moved here from another node.
    Adopt {
        dialog: DialogId,
        /// The INVITE as the other node received it.
        invite: Message,
        flow: Flow,
        /// The lease epoch under which this node owns the dialog.
        under: NodeEpoch,
    },
    /// Forward a request that was pending when its dialog was handed over. The new owner responds to it.
    Forward {
        /// Its server transaction on this node.
        key: ServerKey,
        message: Message,
        flow: Flow,
    },
    /// These dialogs have left this node: stop their client transactions and leave their server transactions
    /// unanswered. A caller whose call has no successor gets 503.
    Abandon(Abandoned),
    /// The dialog's owner did not accept this request, because its inbox is full or it has ended.
    Undelivered { key: ServerKey, message: Message, flow: Flow },
    /// No carrier has served this node for an emergency call. Another node may still get through.
    Offer(Box<FailedCall>),
    /// The result of [`Output::Offer`].
    OfferClosed { invite: Request, taker: Option<NodeId> },
    /// Place the emergency call that another node has offered.
    StandIn { flow: Flow, message: Message },
}

impl Input {
    /// The Call-ID by which this input is sharded. All inputs with one Call-ID must go to the same endpoint; inputs
    /// without one go to every endpoint.
    pub fn call_id(&self) -> Option<&str> {
        match self {
            Input::Received { message, .. }
            | Input::Respond { message, .. }
            | Input::Request { message, .. }
            | Input::Forward { message, .. }
            | Input::StandIn { message, .. }
            | Input::Undelivered { message, .. } => Some(message.call_id()),
            Input::Answer { request, .. }
            | Input::Drop(request)
            | Input::OfferClosed { invite: request, .. } => Some(request.message.call_id()),
            Input::Offer(failed) => Some(failed.invite.message.call_id()),
            Input::Adopt { invite, .. } => Some(invite.call_id()),
            // The Call-ID is unknown, so one endpoint counts all malformed messages.
            Input::Malformed { .. } => Some(""),
            Input::FlowLost { .. } | Input::Abandon(_) => None,
        }
    }
}

#[derive(Debug, Clone)]
pub enum Output {
    /// Send a message. A failure is reported as [`Input::FlowLost`].
    Send {
        /// May be a flow of another node.
        flow: Flow,
        bytes: Bytes,
    },
    /// Forward a message to the node that owns it.
    Forward {
        owner: NodeId,
        /// The flow on which the message arrived.
        flow: Flow,
        message: Message,
    },
    /// Deliver an event to the dialog's owner. A request that the owner does not accept comes back as
    /// [`Input::Undelivered`].
    Deliver {
        dialog: DialogId,
        event: Event,
    },
    /// An out-of-dialog request. The handler responds with [`Input::Answer`].
    New(Request),
    /// Ask these nodes in turn to place an emergency call, and reply with [`Input::OfferClosed`].
    Offer {
        invite: Request,
        nodes: Vec<NodeId>,
    },
    /// The node's lease has a new epoch. Requests sent under the previous epoch get no response.
    NewLease(NodeEpoch),
    /// A response that matches no client transaction.
    Stray(Message),
    Count(Count),
}

/// An out-of-dialog request with its server transaction.
#[derive(Debug, Clone, PartialEq)]
pub struct Request {
    pub key: ServerKey,
    pub message: Message,
    pub flow: Flow,
}

/// Identifies the transactions of dialogs that have left this node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Abandoned {
    pub dialogs: BTreeSet<DialogId>,
    /// Requests in those dialogs that no state machine has accepted. A retransmission counts as a new request.
    pub requests: Vec<ServerKey>,
}

/// Adapts a flow to the transaction table's `Peer` trait.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct FlowPeer(Flow);

impl Peer for FlowPeer {
    fn is_reliable(&self) -> bool {
        transport::to_sip(self.0.transport).is_reliable()
    }
}

/// One shard of a node's transaction layer.
#[derive(Debug)]
pub struct Endpoint {
    table: Table<FlowPeer>,
    /// Pending INVITEs that a CANCEL may match, with the dialogs that they create.
    invites: BTreeMap<ServerKey, DialogId>,
    first_invites: merged::FirstInvites,
    malformed_limiter: malformed::ResponseLimiter,
    /// The lease epoch that the dialogs' transactions belong to.
    epoch: Option<NodeEpoch>,
    /// BYEs that were answered while the node had no lease.
    fenced_byes: Vec<(Flow, Message)>,
    /// Outgoing BYEs that wait for the lease. Their transactions would time out after 32 s, and a carrier would keep
    /// charging.
    unsent_byes: Vec<(Flow, Message)>,
    /// BYEs that arrived on connections and were forwarded to another node.
    forwarded_byes: Vec<owner::ForwardedBye>,
    rejections: rejections::RelayedRejections,
    replacements: replacements::Replacements,
    relay: relay::Relay,
    offers: stand_in::Offers,
    /// The value of the `Server` header.
    product: String,
    outputs: VecDeque<Output>,
}

/// How often the lease is checked while BYEs wait for it.
const LEASE_POLL_MS: u64 = 200;

/// A status code as a metric label. The codes of a usual call or registration need no allocation.
fn code_label(status: u16) -> Cow<'static, str> {
    Cow::Borrowed(match status {
        100 => "100",
        180 => "180",
        200 => "200",
        401 => "401",
        407 => "407",
        _ => return Cow::Owned(status.to_string()),
    })
}

impl Endpoint {
    /// Creates one of the node's `endpoints`, which share the transaction limits. `seed` must be random and secret, so
    /// that attackers cannot choose colliding branches.
    pub fn new(product: String, seed: u64, endpoints: usize) -> Endpoint {
        let all = Limits::default();
        let share = |max: usize| max.div_ceil(endpoints.max(1));
        let limits = Limits { server_max: share(all.server_max), client_max: share(all.client_max) };
        Endpoint {
            table: Table::new(limits, Timers::default(), seed),
            invites: BTreeMap::new(),
            first_invites: merged::FirstInvites::default(),
            malformed_limiter: malformed::ResponseLimiter::default(),
            epoch: None,
            fenced_byes: Vec::new(),
            unsent_byes: Vec::new(),
            forwarded_byes: Vec::new(),
            rejections: rejections::RelayedRejections::default(),
            replacements: replacements::Replacements::default(),
            relay: relay::Relay::default(),
            offers: stand_in::Offers::default(),
            product,
            outputs: VecDeque::new(),
        }
    }

    pub fn handle_input(&mut self, ctx: &NodeContext<'_>, input: Input) {
        self.follow_lease(ctx);
        let now_ms = ctx.now.steady_ms;
        match input {
            Input::Received { flow, message } => self.on_message(ctx, flow, message),
            Input::Malformed { flow, bytes, error } => self.reject_malformed(now_ms, flow, &bytes, error),
            Input::FlowLost { flow } => {
                let lost = FlowPeer(flow);
                self.table.move_ringing_invites(&lost, || self.replacements.open(ctx, &lost.0).map(FlowPeer));
                self.table.transport_error(now_ms, &lost);
            }
            Input::Respond { under: Some(epoch), ref message, .. }
            | Input::Request { under: epoch, ref message, .. }
            | Input::Adopt { under: epoch, invite: ref message, .. }
                if !may_send_under_lease(ctx.lease, epoch, message) =>
            {
                self.count(Count::of("tandem_sip_fenced_total"));
            }
            Input::Respond { key, message, .. } => self.respond(ctx, &key, message),
            Input::Answer { request, answer } if answer.is_offered_first => {
                let response =
                    answer.response(&request.message, &ctx.generate_leg_id().to_string(), &self.product);
                response.into_iter().for_each(|response| self.offer(ctx, request.clone(), Some(response)));
            }
            Input::Answer { request, answer } => {
                self.answer(ctx, &request.key, &request.message, &answer);
            }
            Input::Drop(request) => self.table.forget(&request.key),
            Input::Request { message, flow, .. } if self.waits_for_lease(ctx, &message) => {
                self.unsent_byes.push((flow, message))
            }
            Input::Request { message, flow, .. } if *message.method() == Method::Ack => {
                self.emit(Output::Send { flow, bytes: message.bytes().clone() })
            }
            Input::Request { message, flow, .. } => self.send_request(now_ms, message, flow),
            Input::Adopt { dialog, invite, flow, .. } => self.adopt(ctx, dialog, invite, flow),
            Input::Forward { key, message, flow } => {
                self.table.forget(&key);
                self.forward_to_owner(ctx, flow, message);
            }
            Input::Abandon(abandoned) => self.abandon(ctx, &abandoned),
            Input::Undelivered { key, message, flow } => self.on_undelivered(ctx, key, message, flow),
            Input::Offer(failed) => self.offer(ctx, failed.invite, Some(failed.response)),
            Input::OfferClosed { invite, taker } => self.on_offer_closed(ctx, invite, taker),
            // The replicated state may still have the call that failed at the other node.
            Input::StandIn { flow, message } => self.table.receive(now_ms, FlowPeer(flow), message),
        }
        self.drain_table(ctx);
    }

    /// Links an incoming INVITE to the dialog that it creates, so that a CANCEL before the final response reaches that
    /// dialog.
    pub fn link_invite(&mut self, invite: ServerKey, dialog: DialogId) {
        self.invites.insert(invite, dialog);
    }

    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// When to call [`Endpoint::handle_timeout`], on the steady clock.
    pub fn poll_timeout(&self, now_ms: u64) -> Option<u64> {
        let byes_ms =
            (!self.fenced_byes.is_empty() || !self.unsent_byes.is_empty()).then_some(now_ms + LEASE_POLL_MS);
        let forwarded_ms = self.forwarded_byes.iter().map(|passed| passed.retry_ms).min();
        [
            self.table.poll_timeout(),
            byes_ms,
            forwarded_ms,
            self.rejections.poll_timeout(),
            self.relay.poll_timeout(),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    pub fn handle_timeout(&mut self, ctx: &NodeContext<'_>) {
        self.follow_lease(ctx);
        self.retransmit_forwarded_byes(ctx);
        self.rejections.handle_timeout(ctx, &mut self.outputs);
        self.connect_unanswered_emergency_calls(ctx.now.steady_ms);
        self.table.handle_timeout(ctx.now.steady_ms);
        self.drain_table(ctx);
        self.outputs.retain(|output| !unclaimed::is_orphaned_invite(ctx, output));
    }

    fn emit(&mut self, output: Output) {
        self.outputs.push_back(output);
    }

    fn count(&mut self, count: Count) {
        self.emit(Output::Count(count));
    }

    fn on_message(&mut self, ctx: &NodeContext<'_>, flow: Flow, message: Message) {
        let (flow, message) = match message.is_request() {
            true => {
                let stamped = message.with_received(flow.remote);
                (response_flow(flow, &message), stamped)
            }
            false => (flow, message),
        };
        if message.is_request() {
            self.count(Count::of_request(message.method(), flow.transport));
        }
        if !self.offers.holds_cancel(&flow, &message) {
            self.dispatch(ctx, flow, message);
        }
    }

    fn dispatch(&mut self, ctx: &NodeContext<'_>, flow: Flow, message: Message) {
        if self.relay(ctx, &flow, &message) {
            return;
        }
        if unclaimed::is_unclaimed(ctx, &flow, &message) {
            return self.hang_up_unclaimed(ctx, flow, &message);
        }
        if self.answers_bye_of_another_node(ctx, &flow, &message) {
            let others = ctx
                .view
                .nodes
                .records()
                .keys()
                .filter(|node| **node != ctx.node() && !ctx.view.nodes.is_down(**node));
            return others.for_each(|node| self.forward(ctx, *node, flow.clone(), message.clone()));
        }
        match self.message_owner(ctx, &flow, &message) {
            MessageOwner::Here => self.table.receive(ctx.now.steady_ms, FlowPeer(flow), message),
            MessageOwner::At(owner) => {
                self.keep_forwarded_bye(ctx, &flow, &message);
                self.forward(ctx, owner, flow, message);
            }
            MessageOwner::Leg(leg) => {
                let key = ServerKey::of(&message);
                self.emit(Output::Deliver {
                    dialog: leg.into(),
                    event: Event::Request { key, message, flow },
                });
            }
            MessageOwner::Drop => {}
        }
    }

    fn send_request(&mut self, now_ms: u64, message: Message, flow: Flow) {
        self.count(Count::of("tandem_sip_requests_sent_total").by("method", name_of(message.method())));
        if self.table.send_request(now_ms, message, FlowPeer(flow)).is_err() {
            self.count(Count::of("tandem_sip_overload_total"));
        }
    }

    /// Sends a response. It is discarded if the transaction has already ended.
    fn respond(&mut self, ctx: &NodeContext<'_>, key: &ServerKey, message: Message) {
        let now_ms = ctx.now.steady_ms;
        self.submit_response(key, message, |table, message| table.respond(now_ms, key, message));
    }

    fn submit_response(
        &mut self,
        key: &ServerKey,
        message: Message,
        take: impl FnOnce(&mut Table<FlowPeer>, Message) -> Result<(), NoTransaction>,
    ) {
        if let Some(status) = message.status() {
            self.count(Count::of("tandem_sip_responses_total").by("code", code_label(status)));
            if status >= 200 {
                self.invites.remove(key);
            }
        }
        let _is_too_late = take(&mut self.table, message);
    }

    /// Processes all pending outputs of the transaction table.
    fn drain_table(&mut self, ctx: &NodeContext<'_>) {
        while let Some(output) = self.table.poll_output() {
            self.on_table_output(ctx, output);
        }
    }

    fn on_table_output(&mut self, ctx: &NodeContext<'_>, output: transaction::Output<FlowPeer>) {
        use transaction::Output as TransactionOutput;
        match output {
            TransactionOutput::Send { peer, bytes } => {
                self.rejections.on_sent(ctx, &peer.0, &bytes);
                self.emit(Output::Send { flow: peer.0, bytes })
            }
            TransactionOutput::Request { key, message, peer } => {
                self.on_new_request(ctx, key, message, peer.0)
            }
            TransactionOutput::Response { message, .. } => {
                self.deliver_to_dialog(&message, Event::Response(message.clone()))
            }
            TransactionOutput::Ack { message, peer } => {
                self.deliver_to_dialog(&message.clone(), Event::Ack { message, flow: peer.0 })
            }
            TransactionOutput::Cancel { invite, .. } => {
                self.deliver_to_invite_dialog(&invite, Event::Cancelled)
            }
            TransactionOutput::Timeout { key: Key::Client(key) } => {
                self.on_request_failed(&key, |method, cseq| Event::RequestTimeout { method, cseq })
            }
            TransactionOutput::TransportError { key: Key::Client(key), .. } => {
                self.on_request_failed(&key, |method, cseq| Event::TransportError { method, cseq })
            }
            // The response cannot be sent. On a connection the client has given up; over UDP it will retransmit.
            TransactionOutput::TransportError { key: Key::Server(key), peer } => {
                if peer.is_reliable() {
                    self.deliver_to_invite_dialog(&key, Event::CallerGone);
                }
            }
            // Our error response was never ACKed, and nothing waits for that.
            TransactionOutput::Timeout { key: Key::Server(_) } => {}
            TransactionOutput::Stray { message, .. }
                if crate::call::is_answer_to_previous_owner(ctx.view, &message) =>
            {
                self.deliver_to_dialog(&message.clone(), Event::Response(message));
            }
            TransactionOutput::Stray { message, .. } => self.emit(Output::Stray(message)),
        }
    }

    fn deliver_to_dialog(&mut self, message: &Message, event: Event) {
        if let Some(dialog) = DialogId::of_incoming(message) {
            self.emit(Output::Deliver { dialog, event });
        }
    }

    /// Delivers an event to the dialog of a pending INVITE.
    fn deliver_to_invite_dialog(&mut self, invite: &ServerKey, event: Event) {
        if let Some(dialog) = self.invites.get(invite).copied() {
            self.emit(Output::Deliver { dialog, event });
        }
    }

    /// Reports a client transaction that ended without a final response.
    fn on_request_failed(&mut self, key: &ClientKey, event: fn(Method, u32) -> Event) {
        let Some(dialog) = DialogId::of_branch(key.branch()) else { return };
        self.emit(Output::Deliver {
            dialog,
            event: event(key.method(), DialogId::cseq_of_branch(key.branch())),
        });
    }
}

#[cfg(test)]
mod tests;
