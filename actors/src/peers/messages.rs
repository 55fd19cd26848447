//! The messages that nodes exchange about calls. For compatibility, fields and variants may only be added.

use bytes::Bytes;
use tandem_encoding::{ApplyVersion, Record};
use tandem_state::config::StoredAudio;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{BindingKey, CallEpoch, CallId, Cause, Flow, NodeEpoch, PhoneStatus, TenantId};

use crate::sip::trace::{TraceFilter, TraceResult};
use crate::trunks::test::probe::{ProbeRequest, Sighting};

/// One-way messages, delivered in order.
#[derive(Debug, Clone, Record)]
pub(crate) enum CallPeerMessage {
    /// Asks a flow node to send a SIP message to a phone.
    #[n(1)]
    Send {
        /// The receiving node's flow to the phone.
        #[n(1)]
        flow: Flow,
        /// The complete SIP message.
        #[n(2)]
        bytes: Vec<u8>,
        /// The sender's lease epoch, if it has a lease.
        #[n(3)]
        lease_epoch: Option<NodeEpoch>,
        /// The ID by which a HEP collector joins the legs of the message's call. Empty without a collector.
        #[n(4, since = 4)]
        correlation_id: String,
    },
    /// Passes a SIP message from a phone to the owner of its call.
    #[n(2)]
    Received {
        /// The sender's flow on which the message arrived.
        #[n(1)]
        flow: Flow,
        /// The complete SIP message.
        #[n(2)]
        bytes: Vec<u8>,
    },
    /// Notifies a call's owner that a flow it used has failed.
    #[n(3)]
    FlowLost {
        /// The failed flow.
        #[n(1)]
        flow: Flow,
    },
    /// Replicates one second of a recording to all full nodes.
    #[n(4)]
    RecordingPiece(#[n(1)] Piece),
    /// Notifies all full nodes that the named recording is committed, so that they delete their copies.
    #[n(5)]
    RecordingCommitted(#[n(1)] String),
    /// Copies a caller's recorded name, as far as it is recorded, to all full nodes.
    #[n(11, since = 5)]
    RecordedName {
        /// The ID of the recording in media plans.
        #[n(1)]
        recording: u128,
        /// Mu-law, 8 kHz.
        #[n(2)]
        audio: Vec<u8>,
        /// The same audio at 16 kHz, if the caller has a wideband codec.
        #[n(3)]
        wideband: Vec<u8>,
    },
}

/// One second of a recording.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct Piece {
    #[n(1)]
    pub(crate) tenant: TenantId,
    /// The recording's metadata, as far as it is known yet.
    #[n(2)]
    pub(crate) taken: StoredAudio,
    /// The call's epoch when the piece was recorded.
    #[n(3)]
    pub(crate) epoch: CallEpoch,
    /// The sequence number, which starts at 0 in each epoch.
    #[n(4)]
    pub(crate) number: u32,
    /// Mu-law, 8 kHz.
    #[n(5)]
    pub(crate) audio: Vec<u8>,
    /// The same audio at 16 kHz, if the party has a wideband codec. A node that skips this field stores `audio`.
    #[n(6, since = 3)]
    pub(crate) wideband: Vec<u8>,
}

/// Requests that expect a [`CallPeerResponse`].
#[derive(Debug, Clone, Record)]
pub(crate) enum CallPeerRequest {
    /// Ends a call that the receiver owns, as an administrator's hangup.
    #[n(1)]
    HangUp {
        /// The call to end.
        #[n(1)]
        call: CallId,
    },
    /// Asks for the exact expiry and reachability of bindings whose flows the receiver holds.
    #[n(2)]
    PhoneStatus {
        /// At most one page of bindings.
        #[n(1)]
        bindings: Vec<(TenantId, String, BindingKey)>,
    },
    /// Ends a call that the receiver owns, with a given cause.
    #[n(3)]
    End {
        /// The call to end.
        #[n(1)]
        call: CallId,
        /// The cause for the CDR.
        #[n(2)]
        cause: Cause,
    },
    /// Asks for the receiver's traced SIP messages.
    #[n(4)]
    Trace {
        /// The messages to return.
        #[n(1)]
        filter: TraceFilter,
    },
    /// Asks the receiver to respond once it has applied a Raft log position. An older release refuses it.
    #[n(5)]
    AwaitApplied {
        /// The position to wait for.
        #[n(1)]
        position: u64,
    },
    /// Gives an order of call control to a call that the receiver owns. An older release refuses it.
    #[n(10, since = 4)]
    Control {
        /// The call to control.
        #[n(1)]
        call: CallId,
        /// The order.
        #[n(2)]
        order: tandem_state::calls::ControlOrder,
    },
    /// Asks the receiver to place an emergency call for which the sender has no way out. An older release refuses it.
    #[n(11, since = 6)]
    PlaceEmergencyCall {
        /// The sender's flow to the caller.
        #[n(1)]
        flow: Flow,
        /// The complete INVITE.
        #[n(2)]
        bytes: Vec<u8>,
    },
    /// Asks the issuer of a nonce to record its use. `Done` says that it is the first, and `NotFound` that it is not.
    #[n(13, since = 7)]
    UseNonce {
        #[n(1)]
        issued_ms: u64,
        #[n(2)]
        nonce: String,
        #[n(3)]
        username: String,
        #[n(4)]
        count: u32,
    },
    /// Asks the receiver to do its part in a trunk test.
    #[n(12, since = 7)]
    TrunkTest(#[n(1)] ProbeRequest),
}

/// The response to a [`CallPeerRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) enum CallPeerResponse {
    /// The request was accepted.
    #[n(1)]
    Done,
    /// The receiver does not have the call.
    #[n(2)]
    NotFound,
    /// The receiver could not decode or accept the request.
    #[n(3)]
    Refused,
    /// One status for each requested binding, in order; `None` for a binding that the receiver does not have.
    #[n(4)]
    PhoneStatus(#[n(1)] Vec<Option<PhoneStatus>>),
    /// The matching SIP messages.
    #[n(5)]
    Trace(#[n(1)] TraceResult),
    /// The call does not take the order.
    #[n(10, since = 4)]
    ControlRefused(#[n(1)] tandem_state::calls::ControlRefusal),
    /// The receiver's observations of a trunk test.
    #[n(11, since = 7)]
    TrunkTest(#[n(1)] Vec<Sighting>),
}

/// Encodes a message for another node.
pub(crate) fn encode<T: Record>(value: &T) -> Bytes {
    tandem_encoding::encode(value).into()
}

/// Decodes a message from another node, skipping fields that a later release added.
pub(crate) fn decode<T: Record>(bytes: &[u8]) -> Option<T> {
    tandem_encoding::decode_skipping(bytes, ApplyVersion(NEWEST_APPLY_VERSION)).ok()
}
