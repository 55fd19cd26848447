//! Who is in a room.

use tandem_encoding::Record;

use crate::ids::*;

/// A caller who is in a room; it stays with his call for as long.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Seat {
    /// Which.
    #[n(1)]
    pub room: String,
    /// Since when.
    #[n(2)]
    pub since: ClusterTime,
    /// He leads the conference.
    #[n(3)]
    pub moderates: bool,
    /// The others don't hear him.
    #[n(4)]
    pub muted: bool,
    /// He was there when the room was locked: it is for as long as one of these is.
    #[n(5)]
    pub locks: bool,
}

/// What is changed in a room while people are in it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum RoomChange {
    /// Somebody is muted, or is not any more.
    #[n(1)]
    Mute {
        /// By his call.
        #[n(1)]
        call: CallId,
        /// Whether he is.
        #[n(2)]
        on: bool,
    },
    /// All but this one are muted, and those who moderate.
    #[n(2)]
    MuteOthers(#[n(1)] CallId),
    /// Nobody else is let in, or people are again.
    #[n(3)]
    Lock {
        /// Who wants it, if he is there.
        #[n(1)]
        by: Option<CallId>,
        /// Whether it is locked.
        #[n(2)]
        on: bool,
    },
    /// Somebody has typed a wrong PIN.
    #[n(4)]
    WrongPin {
        /// He is none of the tenant's extensions.
        #[n(1)]
        is_outside: bool,
    },
}
