//! Conference participants, and the moderation commands that change them.

use tandem_encoding::Record;

use crate::ids::*;

/// A call's membership in a conference. It is stored in the call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ParticipantRecord {
    #[n(1)]
    pub room: String,
    /// When the participant joined.
    #[n(2)]
    pub since: ClusterTime,
    #[n(3)]
    pub is_moderator: bool,
    #[n(4)]
    pub muted: bool,
    /// Set if the participant was present when the room was locked. The lock lasts while any such participant remains.
    #[n(5)]
    pub holds_lock: bool,
}

/// A change to a running conference.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ConferenceChange {
    /// Mutes or unmutes one participant.
    #[n(1)]
    Mute {
        #[n(1)]
        call: CallId,
        #[n(2)]
        on: bool,
    },
    /// Mutes everyone except this participant and the moderators.
    #[n(2)]
    MuteOthers(#[n(1)] CallId),
    /// Locks or unlocks the conference.
    #[n(3)]
    Lock {
        /// The participant that asked for it, if any.
        #[n(1)]
        by: Option<CallId>,
        #[n(2)]
        on: bool,
    },
    /// Counts a wrong PIN towards the lockout.
    #[n(4)]
    WrongPin {
        /// The caller is not one of the tenant's extensions.
        #[n(1)]
        is_external: bool,
    },
}
