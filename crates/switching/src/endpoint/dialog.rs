//! Dialog IDs, their encoding in SIP tags and branches, and the events that a dialog's owner receives. A call leg is
//! such a dialog, but this module knows nothing about calls.

use std::fmt;

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_sip::via::MAGIC_COOKIE;
use tandem_state::{Flow, LegId, NodeId};

use crate::failover::authority::RequestOrigin;
use crate::machine::Machine;

/// Identifies a local dialog. It is our tag, and the part before the dash in the branches of our requests.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DialogId(pub u128);

/// The low bits that mark the ID of an unreplicated dialog. No other ID ends in them.
const UNREPLICATED_MARK: u128 = 0xa10e;
/// The same for a dialog of an emergency call that began with a quorum.
const EMERGENCY_MARK: u128 = 0xe112;
/// The same for a dialog of a call in the node's private copy of the state.
const LONE_MARK: u128 = 0x501e;
const MARK_MASK: u128 = 0xffff;

impl DialogId {
    /// Marks the ID as that of an unreplicated call: an emergency call made without a quorum. Only this node signals in
    /// the dialog, with or without a lease.
    #[must_use]
    pub fn unreplicated(self) -> DialogId {
        self.marked(UNREPLICATED_MARK)
    }

    pub fn is_unreplicated(self) -> bool {
        self.0 & MARK_MASK == UNREPLICATED_MARK || self.is_lone()
    }

    /// Marks the ID as that of an unreplicated call which never enters the log, such as one of survival mode.
    #[must_use]
    pub fn lone(self) -> DialogId {
        self.marked(LONE_MARK)
    }

    pub fn is_lone(self) -> bool {
        self.0 & MARK_MASK == LONE_MARK
    }

    /// No mark replaces that of a lone call, by which its messages find it.
    fn marked(self, mark: u128) -> DialogId {
        if self.is_lone() { self } else { DialogId(self.0 & !MARK_MASK | mark) }
    }

    /// Marks the ID as that of an emergency call that began with a quorum. Its node can connect the call without a
    /// lease, although another node may take it over.
    #[must_use]
    pub fn emergency(self) -> DialogId {
        self.marked(EMERGENCY_MARK)
    }

    /// Whether the dialog outlasts its node's lease: it is unreplicated, or belongs to an emergency call.
    pub fn outlasts_lease(self) -> bool {
        self.is_unreplicated() || self.0 & MARK_MASK == EMERGENCY_MARK
    }

    /// Flips one bit if the ID happens to carry a mark.
    pub(crate) fn replicated(self) -> DialogId {
        DialogId(self.0 ^ u128::from(self.outlasts_lease()))
    }

    pub fn of_tag(tag: &str) -> Option<DialogId> {
        tag.parse::<LegId>().ok().map(DialogId::from)
    }

    /// The branch for an outgoing request. `suffix` distinguishes an ACK's branch from its INVITE's.
    pub(crate) fn branch(self, cseq: u32, suffix: &str) -> String {
        format!("{MAGIC_COOKIE}{self}-{cseq:x}{suffix}")
    }

    /// The CSeq number encoded in one of our branches.
    pub(crate) fn cseq_of_branch(branch: &str) -> u32 {
        branch.rsplit_once('-').and_then(|(_, hex)| u32::from_str_radix(hex, 16).ok()).unwrap_or(0)
    }

    /// The dialog encoded in one of our branches.
    pub fn of_branch(branch: &str) -> Option<DialogId> {
        DialogId::of_tag(branch.strip_prefix(MAGIC_COOKIE)?.split_once('-')?.0)
    }

    /// The dialog of a received message, from the branch of a response or the To tag of a request.
    pub fn of_incoming(message: &Message) -> Option<DialogId> {
        match message.is_response() {
            true => DialogId::of_branch(message.via_top().branch?),
            false => DialogId::of_tag(message.to().tag()?),
        }
    }

    /// The dialog of an outgoing message, from the branch of a request or the To tag of a response.
    pub fn of_outgoing(message: &Message) -> Option<DialogId> {
        match message.is_response() {
            true => DialogId::of_tag(message.to().tag()?),
            false => DialogId::of_branch(message.via_top().branch?),
        }
    }

    /// The node that generated the ID.
    pub fn origin_node(self) -> NodeId {
        NodeId(u64::try_from(self.0 >> 64).unwrap_or(0))
    }
}

impl From<LegId> for DialogId {
    fn from(leg: LegId) -> DialogId {
        DialogId(leg.0)
    }
}

impl From<DialogId> for LegId {
    fn from(dialog: DialogId) -> LegId {
        LegId(dialog.0)
    }
}

impl fmt::Display for DialogId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        LegId::from(*self).fmt(f)
    }
}

impl fmt::Debug for DialogId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "DialogId({self})")
    }
}

/// An event for the owner of a dialog.
#[derive(Debug, Clone)]
pub enum Event {
    /// An in-dialog request arrived (RFC 3261 section 12.2.2).
    Request { key: ServerKey, message: Message, flow: Flow },
    /// The ACK to a 2xx arrived (section 13.2.2.4). It has no transaction.
    Ack { message: Message, flow: Flow },
    /// A response to one of our requests. Every retransmission of a 2xx to INVITE is delivered (RFC 6026).
    Response(Message),
    /// One of our requests got no final response (section 8.1.3.1).
    RequestTimeout { method: Method, cseq: u32 },
    /// One of our requests could not be sent, or its connection closed before the final response.
    TransportError { method: Method, cseq: u32 },
    /// The peer cancelled the initial INVITE (section 9.2). The endpoint has already responded to the CANCEL.
    Cancelled,
    /// The connection that carried the initial INVITE closed before the final response.
    CallerGone,
}

/// A state machine that owns dialogs.
pub trait OwnsDialogs: Machine {
    /// Wraps a dialog event as an input of the machine.
    fn input_of(dialog: DialogId, event: Event) -> Self::Input;

    /// Whether an outgoing request in one of its dialogs must not be sent at present.
    fn blocks_request(&self, _: &RequestOrigin) -> bool {
        false
    }
}
