//! What nodes say to each other about calls. Fields and variants are only added.

use bytes::Bytes;
use tandem_encoding::{Record, Rules};
use tandem_state::config::Taken;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{BindingKey, CallEpoch, CallId, Cause, Flow, NodeEpoch, PhoneStatus, TenantId};

use crate::sip::trace::{Found, Wanted};

/// One-way messages, in order.
#[derive(Debug, Clone, Record)]
pub(crate) enum Tell {
    /// To a flow node: send this to the phone.
    #[n(1)]
    Send {
        /// By this flow of yours.
        #[n(1)]
        flow: Flow,
        /// The whole message.
        #[n(2)]
        bytes: Vec<u8>,
        /// The sender's lease, if it has one.
        #[n(3)]
        under: Option<NodeEpoch>,
    },
    /// To the owner of a call: this came from one of its phones.
    #[n(2)]
    Received {
        /// By this flow of mine.
        #[n(1)]
        flow: Flow,
        /// The whole message.
        #[n(2)]
        bytes: Vec<u8>,
    },
    /// To the owner of a call: a flow that it used is gone.
    #[n(3)]
    FlowLost {
        /// This one.
        #[n(1)]
        flow: Flow,
    },
    /// To all full nodes: a second of a recording.
    #[n(4)]
    Recorded(#[n(1)] Piece),
    /// To all full nodes: the recording of this name is a message now.
    #[n(5)]
    Kept(#[n(1)] String),
}

/// A second of a recording.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct Piece {
    #[n(1)]
    pub(crate) tenant: TenantId,
    /// As far as it is known.
    #[n(2)]
    pub(crate) taken: Taken,
    /// Of the call, while it was said.
    #[n(3)]
    pub(crate) epoch: CallEpoch,
    /// Counted from 0 under each epoch.
    #[n(4)]
    pub(crate) number: u32,
    /// Mu-law, 8 kHz.
    #[n(5)]
    pub(crate) sound: Vec<u8>,
}

/// Requests with a response.
#[derive(Debug, Clone, Record)]
pub(crate) enum Ask {
    /// End a call that you own.
    #[n(1)]
    HangUp {
        /// This one.
        #[n(1)]
        call: CallId,
    },
    /// Say when these bindings, whose flows you hold, end exactly, and whether their phones answer.
    #[n(2)]
    PhoneStatus {
        /// One page of a list at most.
        #[n(1)]
        bindings: Vec<(TenantId, String, BindingKey)>,
    },
    /// End a call that you own, for this.
    #[n(3)]
    End {
        /// This one.
        #[n(1)]
        call: CallId,
        /// Why.
        #[n(2)]
        cause: Cause,
    },
    /// Say which SIP messages of these you have seen.
    #[n(4)]
    Trace {
        /// These.
        #[n(1)]
        wanted: Wanted,
    },
}

/// Their responses.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) enum Told {
    /// It is being done.
    #[n(1)]
    Done,
    /// There is no such thing here.
    #[n(2)]
    NotFound,
    /// Not understood.
    #[n(3)]
    Refused,
    /// For each binding in order; `None` where it is not known here.
    #[n(4)]
    PhoneStatus(#[n(1)] Vec<Option<PhoneStatus>>),
    /// These messages.
    #[n(5)]
    Trace(#[n(1)] Found),
}

/// Bytes for the wire.
pub(crate) fn encode<T: Record>(value: &T) -> Bytes {
    tandem_encoding::encode(value).into()
}

/// A value from another node, if it is one. What a later release added to it is skipped.
pub(crate) fn decode<T: Record>(bytes: &[u8]) -> Option<T> {
    tandem_encoding::decode_skipping(bytes, Rules(NEWEST_APPLY_VERSION)).ok()
}
