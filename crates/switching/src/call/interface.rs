//! The inputs and outputs of the call state machine.

use std::net::SocketAddr;

use tandem_callflow::{Event, Fax, QueueDecision, QueueStatus, WebhookReply, WebhookRequest};
use tandem_media::plan::{EndId, MediaPlan};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::config::StoredAudio;
use tandem_state::event::RecordingEventKind;
use tandem_state::{
    CallEpoch, CallId, Cause, Command, Flow, LegId, NodeEpoch, NodeId, Quality, Refusal, Reply,
};

use super::{Handshake, Monitoring, Pickup, ResolveRequest, ResolvedTarget, SignallingPath};
use crate::features::Request;

/// An event that a call handles.
#[derive(Debug, Clone)]
pub enum Input {
    /// The caller sent CANCEL (RFC 3261 section 9.2). The transaction layer has already responded to it.
    Cancelled,
    /// Like [`Input::Cancelled`], but without effect if this leg is not the caller's any more.
    CancelledLeg(LegId),
    /// The caller's connection closed, which ends the INVITE transaction.
    CallerGone,
    /// A CRM has found the caller's name.
    CallerNamed(String),
    /// An in-dialog request (section 12.2.2).
    Request {
        leg: LegId,
        /// The request's server transaction.
        key: ServerKey,
        message: Message,
        /// The flow on which the request arrived.
        flow: Flow,
    },
    /// An ACK for a 2xx (section 13.2.2.4), which has no transaction.
    Ack { leg: LegId, message: Message, flow: Flow },
    /// A response to one of our requests, including a retransmitted 2xx to INVITE (RFC 6026).
    Response { leg: LegId, message: Message },
    /// One of our requests got no final response (section 8.1.3.1).
    RequestTimeout { leg: LegId, method: Method, cseq: u32 },
    /// One of our requests met a transport error, which counts as 503 (the same section).
    TransportError { leg: LegId, method: Method, cseq: u32 },
    /// The outcome of a proposal.
    Proposed {
        kind: Proposal,
        /// `None` if the outcome is unknown and the node has stopped retrying.
        outcome: Option<Result<Reply, Refusal>>,
    },
    /// The media ends opened for [`Effect::OpenEnds`], each with its local RTP address. There may be fewer than
    /// requested.
    EndsOpened(Vec<(EndId, SocketAddr)>),
    /// The targets resolved for [`Effect::ResolveTargets`].
    TargetsResolved(Vec<ResolvedTarget>),
    /// Another party takes the call with an INVITE of its own, as in call pickup.
    Pickup(Box<Pickup>),
    /// An order of call control. It has no effect unless [`super::Call::check_control`] accepts it.
    Control(Box<tandem_state::calls::ControlOrder>),
    /// An order of a trunk test.
    Test(super::TestInput),
    /// The answer to [`crate::features::Request::InspectLinks`].
    LinksInspected {
        found: Box<crate::features::linked_calls::BehindLinks>,
        order: Box<tandem_state::calls::ControlOrder>,
    },
    /// A DTMF digit: 0 to 9, `*`, `#` or A to D.
    Dtmf {
        /// The sender's media end.
        end: EndId,
        digit: char,
    },
    /// A DTMF digit that the relay has kept from the other party, because it may be part of an in-call code.
    WithheldDtmf {
        /// The sender's media end.
        end: EndId,
        digit: char,
    },
    /// The clip with this ID has played to its end.
    Played(u32),
    /// The recording that has just ended has no audio, because the caller has sent no RTP. Or the deletion of a message
    /// has failed.
    NothingRecorded,
    /// The fax machines have agreed on a modem over audio (DCS in ITU-T T.30).
    FaxNegotiated,
    /// The node has connected or closed an audio stream. The flag tells whether the call has any left.
    Streamed(bool),
    /// The bot of a `stream` step sends the caller to this queue.
    BotTransfer(Box<ResolvedTarget>),
    /// No leg has sent media for the configured time.
    MediaTimeout {
        /// The duration of the silence.
        since_ms: u64,
    },
    /// The party at this media end accepted the re-INVITE of a takeover, but sends no RTP to this node.
    NoRtpAfterTakeover(EndId),
    /// The RTP address opened for [`Effect::OpenPort`]; `None` if there is no port for it.
    PortOpened { end: EndId, address: Option<SocketAddr> },
    /// The party at this end sends RTP from a host that its signalling does not name.
    RtpHost { end: EndId, host: std::net::IpAddr },
    /// One party has sent no media for a while.
    EndMediaTimeout {
        end: EndId,
        /// The duration of the silence.
        since_ms: u64,
    },
    /// A WebRTC client has completed the DTLS handshake.
    Handshake { end: EndId, handshake: Handshake },
    /// The webhook response for [`Effect::Webhook`].
    WebhookResponse {
        /// The request's sequence number.
        number: u32,
        answer: WebhookReply,
    },
    /// The voicemail message IDs for [`Request::ListVoicemail`], new messages first.
    VoicemailList(Vec<String>),
    /// The caller's queue status for [`Request::QueueStatus`]; `None` if the queue has been deleted.
    QueueStatus(Option<QueueStatus>),
    /// An update from the replicated state about the caller's turn in the queue.
    QueueEvent(String, QueueDecision),
    /// An event for the current call flow step: the result of an action, or a change in the replicated state.
    FlowEvent(Event),
    /// A committed change to the call recording.
    RecordingDecision(RecordingEventKind),
    /// A committed change to the recording of a linked call.
    RecordingNotice(RecordingEventKind),
    /// A supervisor monitors the call; `None` when monitoring ends.
    Monitoring(Option<Monitoring>),
    /// The caller's conference is hosted at the given node.
    ConferenceHost { at: NodeId },
    /// The media statistics that [`Effect::CloseMedia`] requested.
    MediaStats(Quality),
    /// A failover may have delayed the BYE, and these are the final counters. It precedes [`Input::MediaStats`].
    LateHangup { ends: Vec<tandem_media::relay::EndCounters>, outage: Option<super::Outage> },
    /// This node has been unable to carry calls for this long. It precedes [`Input::MediaStats`].
    OwnSilence { ends: Vec<tandem_media::relay::EndCounters>, fault_ms: u64 },
    /// The evidence of media faults at each end. It precedes [`Input::MediaStats`].
    MediaEvidence(Vec<tandem_media::relay::Evidence>),
    /// The measurements of each party of a call that has changed its parties. They precede [`Input::MediaStats`].
    PartyMedia(Vec<tandem_state::phones::PartyMedia>),
    /// The number of RTP packets that [`Effect::CountPackets`] requested.
    PacketCount(u64),
    /// An operator, a tenant administrator or the node ends the call.
    HangUp(Cause),
    /// The node must stop signalling for the call: the cluster ended it after the node's lease expired, or gave it to
    /// another node.
    OwnershipLost,
    /// The node holds a lease of this epoch. Requests sent under an earlier lease will get no response.
    NewLease { epoch: NodeEpoch },
    /// Hand the call over to another node.
    Move { to: NodeId },
    /// The node that held a leg's flow is down.
    FlowLost {
        leg: LegId,
        /// Other paths to the phone, best first. May be empty.
        paths: Vec<SignallingPath>,
        /// How long ago that node was last known to be up.
        ago_ms: u64,
    },
    /// A node is lost, and with it perhaps the order to end this consultation call.
    ConsultationRemains(CallId),
    /// A leg's phone is reachable by a new path, after a takeover or the loss of its flow.
    Reachable { leg: LegId, path: SignallingPath },
    /// The result of [`Effect::Push`].
    Pushed { leg: LegId, is_accepted: bool },
    /// A phone that was sent a push notification has registered, with the binding of this revision.
    PhoneWoke { leg: LegId, revision: tandem_state::Revision, target: Box<crate::routing::Target> },
    /// Makes the call panic, for fault injection in test builds.
    #[cfg(feature = "faults")]
    Fault,
}

/// An action that a call asks its node to perform.
#[derive(Debug, Clone, PartialEq)]
pub enum Output {
    /// Send a response in a server transaction.
    Respond {
        key: ServerKey,
        /// A 2xx to INVITE may be passed again, to retransmit it (RFC 6026 section 7.1).
        message: Message,
    },
    /// Offer the emergency call to the other nodes, before the caller gets its failure.
    Offer(Box<crate::endpoint::FailedCall>),
    /// Start a client transaction. An ACK has none, but leaves after the responses before it, unlike [`Effect::Send`].
    Request {
        /// The request. Its Via branch identifies the leg.
        message: Message,
        flow: Flow,
    },
    /// Forward these requests to the call's new owner, which responds to them.
    Forward {
        /// Each request with its local server transaction, which ends.
        requests: Vec<(ServerKey, Message, Flow)>,
    },
    /// Another node owns the call: stop all transactions of its dialogs.
    Abandon,
    /// Take over the server transaction that this INVITE started at another node. [`Output::Respond`] responds to it.
    Adopt {
        /// The INVITE as it was received.
        invite: Message,
        /// The flow to the caller.
        flow: Flow,
    },
    /// Route this leg's requests to this call.
    RegisterLeg(LegId),
    /// An effect for the node, which does not involve the SIP endpoint.
    Effect(Effect),
}

/// An effect that the node performs for a call outside the SIP endpoint.
#[derive(Debug, Clone, PartialEq)]
pub enum Effect {
    /// Report an emergency call, or its failure.
    Emergency(Box<tandem_state::emergency::EmergencyCall>),
    /// Send a message without a transaction, such as the ACK for a 2xx.
    Send { message: Message, flow: Flow },
    /// Propose a command to the Raft log, and reply with [`Input::Proposed`].
    Propose {
        /// Returned with the outcome.
        kind: Proposal,
        command: Box<Command>,
    },
    /// Open this many more media ends, and reply with [`Input::EndsOpened`].
    OpenEnds(usize),
    /// Give this media end another RTP port beside its present ones, and reply with [`Input::PortOpened`].
    OpenPort(EndId),
    /// Resolve these targets, and reply with [`Input::TargetsResolved`].
    ResolveTargets(Box<ResolveRequest>),
    /// Pass this to [`crate::features::handle`], and carry out its response.
    Feature(Request),
    /// Run a fax terminal towards the caller, on the external port of the next media plan. The result is
    /// [`Event::FaxFinished`].
    Fax(Fax),
    /// Pass the caller's DTMF to the bot of the current `stream` step.
    StreamDigit(char),
    /// Tell the trunk test that this call has received a DTMF digit.
    TestDigit(char),
    /// Apply a media plan.
    SetMedia(MediaPlan),
    /// Register the metadata of a call recording that the next media plan starts.
    Record {
        /// The recording's ID in the media plan.
        recording: u128,
        /// The call epoch. Another node may have started the recording.
        epoch: CallEpoch,
        /// The metadata that is known before the recording ends.
        metadata: Box<StoredAudio>,
    },
    /// The next media plan starts to record the caller's spoken name, under the ID that [`name_recording_id`] returns.
    RecordName,
    /// Send a webhook request, and reply with [`Input::WebhookResponse`].
    Webhook {
        /// The request's sequence number.
        number: u32,
        webhook: Box<WebhookRequest>,
    },
    /// This recording has ended. Its last chunks are still in flight.
    RecordingEnded(u128),
    /// This greeting was not finished. Discard it on all nodes.
    RecordingAbandoned(u128),
    /// Count the RTP packets that this end has received, and reply with [`Input::PacketCount`].
    CountPackets(EndId),
    /// Close the media session, and reply with [`Input::MediaStats`].
    CloseMedia,
    /// Close the media session after a short delay, without statistics. The call's new owner is sending re-INVITEs to
    /// the phones.
    CloseMediaAfterHandover,
    /// Forward an uncommitted hangup to the call's new owner.
    ForwardHangUp(Cause),
    /// End this call, in which the transferor had reached the call flow that now has the transferee.
    HangUpConsultation(CallId),
    /// Tell this supervisor's call that its agent has left. A call at another node finds out when it moves here.
    EndMonitoring(CallId),
    /// Asks for an [`Input::Move`] to any other node, for a phone test.
    MoveElsewhere,
    /// This carrier address has failed: try other addresses first for a while.
    AvoidAddress(SocketAddr),
    /// Count a call that ends because the carrier of this trunk has refused its takeover.
    TakeoverRefused(String),
    /// Send a push notification, and reply with [`Input::Pushed`]. Report the phone's next registration with
    /// [`Input::PhoneWoke`].
    Push(Box<super::PushRequest>),
    /// Stop routing this leg's messages to the call.
    UnregisterLeg(LegId),
}

impl From<Effect> for Output {
    fn from(effect: Effect) -> Output {
        Output::Effect(effect)
    }
}

impl From<Request> for Output {
    fn from(request: Request) -> Output {
        Output::Effect(Effect::Feature(request))
    }
}

/// The kind of a call's Raft proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Proposal {
    /// Creates the call's record.
    Create,
    /// Notes that a target is ringing. Nothing waits for the commit.
    Ringing,
    /// A checkpoint of the call's current state. Nothing waits for the commit.
    Checkpoint,
    /// The answer, committed before the caller's 200.
    Answer,
    /// The result of an offer/answer exchange, such as hold or resume, committed before its 200.
    Exchange,
    /// The handover to another node.
    Move,
    /// Reserves credit before targets are dialled.
    Reserve,
    /// Extends the credit reservation by another interval.
    Extend,
    /// The call's end, with its CDRs.
    End,
}
