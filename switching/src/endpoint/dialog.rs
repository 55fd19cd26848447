//! Dialogs of this switch: how a message names one, and what the machine that owns it is told. A leg of a call is such a dialog,
//! and nothing here knows of calls.

use std::fmt;

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_sip::via::MAGIC_COOKIE;
use tandem_state::{Flow, LegId, NodeId};

use crate::failover::authority::Asked;
use crate::machine::Machine;

/// Names a dialog of ours. It stands in our tag, and in the branches of our requests before a dash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DialogId(pub u128);

/// The last bits of the ids of dialogs that no log knows. No other id ends so.
const ALONE: u128 = 0xa10e;
const LAST: u128 = 0xffff;

impl DialogId {
    /// The same as one of a call that no log knows: somebody needs help, and there is no quorum. Only this node speaks in it, with a lease
    /// or without.
    #[must_use]
    pub fn alone(self) -> DialogId {
        DialogId(self.0 & !LAST | ALONE)
    }

    /// Whether it is such a one.
    pub fn is_alone(self) -> bool {
        self.0 & LAST == ALONE
    }

    /// The same if it is none, else one beside it.
    pub(crate) fn among_others(self) -> DialogId {
        DialogId(self.0 ^ u128::from(self.is_alone()))
    }

    /// The dialog in whose tag this is.
    pub fn of_tag(tag: &str) -> Option<DialogId> {
        tag.parse::<LegId>().ok().map(DialogId::from)
    }

    /// The branch of a request of ours; a suffix tells an ACK's from its INVITE's.
    pub(crate) fn branch(self, cseq: u32, suffix: &str) -> String {
        format!("{MAGIC_COOKIE}{self}-{cseq:x}{suffix}")
    }

    /// The CSeq number of the request of this branch.
    pub(crate) fn cseq_of_branch(branch: &str) -> u32 {
        branch.rsplit_once('-').and_then(|(_, hex)| u32::from_str_radix(hex, 16).ok()).unwrap_or(0)
    }

    /// The dialog in which the request of this branch was made.
    pub fn of_branch(branch: &str) -> Option<DialogId> {
        DialogId::of_tag(branch.strip_prefix(MAGIC_COOKIE)?.split_once('-')?.0)
    }

    /// The dialog that a message to us names: in the branch of a response, or in our tag of a request.
    pub fn named_by(message: &Message) -> Option<DialogId> {
        match message.is_response() {
            true => DialogId::of_branch(message.via_top().branch?),
            false => DialogId::of_tag(message.to().tag()?),
        }
    }

    /// The dialog in which this switch says a message: in the branch of a request, or in our tag of a response.
    pub fn spoken_in(message: &Message) -> Option<DialogId> {
        match message.is_response() {
            true => DialogId::of_tag(message.to().tag()?),
            false => DialogId::of_branch(message.via_top().branch?),
        }
    }

    /// The node that drew the id.
    pub fn drawn_by(self) -> NodeId {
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

/// What the owner of a dialog is told of it.
#[derive(Debug, Clone)]
pub enum Event {
    /// A request came (RFC 3261 section 12.2.2).
    Request {
        /// Its server transaction.
        key: ServerKey,
        /// The request.
        message: Message,
        /// How it came.
        flow: Flow,
    },
    /// The ACK to a 2xx came (section 13.2.2.4); it has no transaction.
    Acknowledged(Message),
    /// A response to a request of ours; of a 2xx to INVITE every copy (RFC 6026).
    Response(Message),
    /// A request of ours got no final response (section 8.1.3.1).
    Unanswered {
        /// Which request.
        method: Method,
        /// Its CSeq number.
        cseq: u32,
    },
    /// The far end cancels the INVITE by which it asked for the dialog (section 9.2); the CANCEL is answered.
    Cancelled,
    /// The far end asked for the dialog over a connection that is gone, and has no final answer.
    AskerGone,
}

/// A machine that owns dialogs.
pub trait OwnsDialogs: Machine {
    /// What it is told, as an input.
    fn input_of(dialog: DialogId, event: Event) -> Self::Input;

    /// Whether a request of ours in one of them may not leave now.
    fn holds_back(&self, _: &Asked) -> bool {
        false
    }
}
