//! The orders that the API sends to a call's owner, and the reasons why the owner refuses one. Neither is stored.

use tandem_encoding::Record;

use super::Playback;
use crate::ids::LegId;

/// The prefixes by which a transfer target names a resource instead of a number.
pub const QUEUE_TARGET: &str = "queue:";
pub const FLOW_TARGET: &str = "flow:";
pub const RING_GROUP_TARGET: &str = "ring_group:";
pub const ROOM_TARGET: &str = "room:";
pub const VOICEMAIL_TARGET: &str = "voicemail:";

/// The most DTMF digits of one order.
pub const DTMF_DIGITS_MAX: usize = 16;

/// An action on parties of an answered call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ControlOrder {
    /// The parties' legs. A transfer and a handover take one.
    #[n(1)]
    pub legs: Vec<LegId>,
    #[n(2)]
    pub action: ControlAction,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ControlAction {
    /// Holds or resumes.
    #[n(1)]
    Hold(#[n(1)] bool),
    /// Mutes or unmutes.
    #[n(2)]
    Mute(#[n(1)] bool),
    /// Plays a prompt, or stops the one that plays.
    #[n(3)]
    Play(#[n(1)] Option<Playback>),
    #[n(4)]
    Dtmf(#[n(1)] String),
    /// A blind transfer.
    #[n(5)]
    Transfer {
        /// A number, or a resource's name after its prefix.
        #[n(1)]
        to: String,
        /// The tenant's SIP domain.
        #[n(2)]
        domain: String,
    },
    /// A handover to the mobile with this number.
    #[n(6)]
    ToMobile(#[n(1)] String),
    /// A handover from the mobile to the extension's phones.
    #[n(7)]
    ToPhones,
    /// A transfer to whatever the other party's consultation call has reached.
    #[n(8, since = 5)]
    AttendedTransfer {
        /// The transferor's leg in the consultation call.
        #[n(1)]
        consultation: LegId,
        /// The number to dial if that call has ended.
        #[n(2)]
        to: String,
        /// The tenant's SIP domain.
        #[n(3)]
        domain: String,
    },
}

/// The reason why a call does not take an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, thiserror::Error)]
pub enum ControlRefusal {
    #[n(1)]
    #[error("the call is not answered yet; wait for the event `call.answered`")]
    NotAnswered,
    /// The same order is likely to succeed within a second.
    #[n(2)]
    #[error("the call is renegotiating its media or moving to another node; try again")]
    Unsettled,
    #[n(3)]
    #[error("that party has left the call")]
    PartyGone,
    #[n(4)]
    #[error("a transfer or handover is in progress; wait until it has ended")]
    MoveInProgress,
    #[n(5)]
    #[error("the call carries a fax")]
    Fax,
    #[n(6)]
    #[error("the call uses a codec that Tandem only relays, such as G.729")]
    RelayedCodec,
    #[n(7)]
    #[error("a handover needs a call between two parties, and this one is in a call flow")]
    InFlow,
    #[n(8)]
    #[error("the call is at the mobile already")]
    AtMobile,
    #[n(9)]
    #[error("the call is not at the mobile; dial *40 on a phone to move it there")]
    NotAtMobile,
    #[n(10)]
    #[error("the call has dialled the most targets that one call may")]
    TooManyAttempts,
    /// The receiving node runs an older release, or its call is overloaded.
    #[n(11)]
    #[error("the node that owns the call did not accept the request; try again")]
    NotAccepted,
    #[n(12)]
    #[error("that feature code changes an extension's settings, so only its own phone can dial it")]
    SettingCode,
}
