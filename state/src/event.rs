//! What subscribers are told, in log order.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use tandem_callflow::Joins;
use tandem_encoding::Record;

use crate::billing::Suspicion;
use crate::billing::money::Money;
use crate::calls::{Cause, Party};
use crate::ids::*;
use crate::nodes::{LeaseEnd, NodeRecord};
use crate::queues::Absence;
use crate::registrations::{Binding, RefusedPhone, UnbindReason};
use crate::trunks::Shortcoming;

/// Where an event stands: log position, then its count within that entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Record)]
pub struct EventId {
    /// The log entry.
    #[n(1)]
    pub position: u64,
    /// From 0 within it.
    #[n(2)]
    pub index: u32,
}

impl fmt::Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.position, self.index)
    }
}

impl FromStr for EventId {
    type Err = BadId;

    fn from_str(text: &str) -> Result<Self, BadId> {
        let (position, index) = text.split_once('.').ok_or(BadId)?;
        Ok(EventId {
            position: position.parse().map_err(|_| BadId)?,
            index: index.parse().map_err(|_| BadId)?,
        })
    }
}

/// One event.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Event {
    /// Its place.
    #[n(1)]
    pub id: EventId,
    /// When, in cluster time.
    #[n(2)]
    pub at: ClusterTime,
    /// Whose; `None` is the operator's.
    #[n(3)]
    pub tenant: Option<TenantId>,
    /// What.
    #[n(4)]
    pub kind: EventKind,
}

/// What happened.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum EventKind {
    /// `call.created`
    #[n(1)]
    CallCreated(#[n(1)] CallFacts),
    /// `call.ringing`
    #[n(2)]
    CallRinging(#[n(1)] CallFacts),
    /// `call.answered`
    #[n(3)]
    CallAnswered(#[n(1)] CallFacts),
    /// `call.held`
    #[n(4)]
    CallHeld(#[n(1)] CallFacts),
    /// `call.resumed`
    #[n(5)]
    CallResumed(#[n(1)] CallFacts),
    /// `call.ended`, with the cause of its last attempt
    #[n(6)]
    CallEnded(#[n(1)] CallFacts, #[n(2)] Cause),
    /// `call.refused`: no call was made of it
    #[n(7)]
    CallRefused(#[n(1)] CallFacts, #[n(2)] Cause),
    /// `registration.added`
    #[n(8)]
    RegistrationAdded(#[n(1)] Box<Binding>),
    /// `registration.changed`: a new contact, flow or node under the same key
    #[n(9)]
    RegistrationChanged(#[n(1)] Box<Binding>),
    /// `registration.removed`
    #[n(10)]
    RegistrationRemoved(#[n(1)] Box<Binding>, #[n(2)] UnbindReason),
    /// `node.up`
    #[n(11)]
    NodeUp(#[n(1)] Box<NodeRecord>),
    /// `node.removed`
    #[n(12)]
    NodeRemoved(#[n(1)] NodeId),
    /// `tenant.changed`: it, its extensions or numbers
    #[n(13)]
    TenantChanged(#[n(1)] String),
    /// `tenant.removed`
    #[n(14)]
    TenantRemoved(#[n(1)] String),
    /// `limit.hit`, by the limit's name
    #[n(15)]
    LimitHit(#[n(1)] String),
    /// `node.down`: its lease ended; the record has the epoch of the next one
    #[n(16)]
    NodeDown(#[n(1)] Box<NodeRecord>, #[n(2)] LeaseEnd),
    /// `call.moved`: it goes on at the node that the facts name
    #[n(17)]
    CallMoved(#[n(1)] CallFacts, #[n(2)] Move),
    /// `node.draining`, or `node.undrained`
    #[n(18)]
    NodeDraining(#[n(1)] NodeId, #[n(2)] bool),
    /// `node.fenced`: its lease ended and nobody knows that its process did, so it may be alive and must do nothing for what
    /// moved on; the record has the epoch that ended
    #[n(19)]
    NodeFenced(#[n(1)] Box<NodeRecord>, #[n(2)] LeaseEnd),
    /// `node.returned`: it holds a lease again, under the record's epoch; whether another process of it does
    #[n(20)]
    NodeReturned(#[n(1)] Box<NodeRecord>, #[n(2)] bool),
    /// `node.serving`: its sockets are open to phones
    #[n(21, since = 2)]
    NodeServing(#[n(1)] NodeId),
    /// `address.moved`: another node holds a service address
    #[n(22, since = 2)]
    AddressMoved(#[n(1)] AddressMove),
    /// `registration.refused`: a phone is refused, for the first time in a while
    #[n(23, since = 2)]
    PhoneRefused(#[n(1)] Box<RefusedPhone>),
    /// `ban.added`: a host tried too many passwords
    #[n(24, since = 2)]
    BanAdded(#[n(1)] IpAddr),
    /// `ban.lifted`: by its time, or by an operator
    #[n(25, since = 2)]
    BanLifted(#[n(1)] IpAddr),
    /// `extension.suspected`: it does half of what it would be blocked for
    #[n(26, since = 2)]
    ExtensionSuspected(#[n(1)] String, #[n(2)] Suspicion),
    /// `extension.blocked`: it calls nobody outside any more
    #[n(27, since = 2)]
    ExtensionBlocked(#[n(1)] String, #[n(2)] Suspicion),
    /// `extension.unblocked`
    #[n(28, since = 2)]
    ExtensionUnblocked(#[n(1)] String),
    /// `account.low`: the balance went below what the account wants to be warned of
    #[n(29, since = 2)]
    AccountLow(#[n(1)] Money),
    /// `trunk.demoted`: a carrier serves badly, and comes after all others for a while
    #[n(30, since = 2)]
    TrunkDemoted(#[n(1)] String, #[n(2)] Shortcoming),
    /// `trunk.restored`: it takes calls again
    #[n(31, since = 2)]
    TrunkRestored(#[n(1)] String),
    /// `queue.joined` and others: something became of a caller in a queue
    #[n(32, since = 2)]
    Queue(#[n(1)] Box<QueueNews>),
    /// `agent.paused`, `agent.left` or `agent.back`: somebody gets no calls from queues, or gets them again
    #[n(33, since = 2)]
    Agent(#[n(1)] String, #[n(2)] Option<Absence>),
    /// `room.entered` and others: something became of somebody in a room, or of the room
    #[n(34, since = 2)]
    Room(#[n(1)] Box<RoomNews>),
    /// `recording.started` and others: whether a call is recorded
    #[n(35, since = 2)]
    Tape(#[n(1)] Box<TapeNews>),
    /// `call.observed` or `call.unobserved`: whether a supervisor hears a call
    #[n(36, since = 2)]
    Observed(#[n(1)] Box<ObserverNews>),
    /// `appointment.due`: this node is to make the call
    #[n(37, since = 2)]
    AppointmentDue {
        /// Whose it is.
        #[n(1)]
        tenant: TenantId,
        /// Which.
        #[n(2)]
        id: String,
        /// The node.
        #[n(3)]
        node: NodeId,
    },
    /// `appointment.missed`: nobody answered, or no fax came through, and it is not tried again
    #[n(38, since = 2)]
    AppointmentMissed(#[n(1)] String),
}

impl EventKind {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            EventKind::CallCreated(_) => "call.created",
            EventKind::CallRinging(_) => "call.ringing",
            EventKind::CallAnswered(_) => "call.answered",
            EventKind::CallHeld(_) => "call.held",
            EventKind::CallResumed(_) => "call.resumed",
            EventKind::CallEnded(..) => "call.ended",
            EventKind::CallRefused(..) => "call.refused",
            EventKind::RegistrationAdded(_) => "registration.added",
            EventKind::RegistrationChanged(_) => "registration.changed",
            EventKind::RegistrationRemoved(..) => "registration.removed",
            EventKind::NodeUp(_) => "node.up",
            EventKind::NodeRemoved(_) => "node.removed",
            EventKind::TenantChanged(_) => "tenant.changed",
            EventKind::TenantRemoved(_) => "tenant.removed",
            EventKind::LimitHit(_) => "limit.hit",
            EventKind::NodeDown(..) => "node.down",
            EventKind::CallMoved(..) => "call.moved",
            EventKind::NodeDraining(_, true) => "node.draining",
            EventKind::NodeDraining(_, false) => "node.undrained",
            EventKind::NodeFenced(..) => "node.fenced",
            EventKind::NodeReturned(..) => "node.returned",
            EventKind::NodeServing(_) => "node.serving",
            EventKind::AddressMoved(_) => "address.moved",
            EventKind::PhoneRefused(_) => "registration.refused",
            EventKind::BanAdded(_) => "ban.added",
            EventKind::BanLifted(_) => "ban.lifted",
            EventKind::ExtensionSuspected(..) => "extension.suspected",
            EventKind::ExtensionBlocked(..) => "extension.blocked",
            EventKind::ExtensionUnblocked(_) => "extension.unblocked",
            EventKind::AccountLow(_) => "account.low",
            EventKind::TrunkDemoted(..) => "trunk.demoted",
            EventKind::TrunkRestored(_) => "trunk.restored",
            EventKind::Queue(news) => news.what.name(),
            EventKind::Agent(_, Some(Absence::Paused(_))) => "agent.paused",
            EventKind::Agent(_, Some(Absence::Away)) => "agent.left",
            EventKind::Agent(_, None) => "agent.back",
            EventKind::Room(news) => news.what.name(),
            EventKind::Tape(news) => news.what.name(),
            EventKind::Observed(news) if news.joins.is_some() => "call.observed",
            EventKind::Observed(_) => "call.unobserved",
            EventKind::AppointmentDue { .. } => "appointment.due",
            EventKind::AppointmentMissed(_) => "appointment.missed",
        }
    }
}

/// How a call came to a new owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Move {
    /// Its former owner.
    #[n(1)]
    pub from: NodeId,
    /// The new ownership.
    #[n(2)]
    pub epoch: CallEpoch,
    /// The former owner's process is known to have ended. One that only fell silent may still carry the call's media.
    #[n(3)]
    pub is_proven: bool,
}

/// A service address went from one node to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AddressMove {
    /// Which.
    #[n(1)]
    pub address: IpAddr,
    /// Who held it.
    #[n(2)]
    pub from: NodeId,
    /// Who holds it now.
    #[n(3)]
    pub to: NodeId,
}

/// What became of a caller in a queue. All figures of queues are counted from these.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct QueueNews {
    /// His call.
    #[n(1)]
    pub call: CallFacts,
    /// The queue.
    #[n(2)]
    pub queue: String,
    /// Since when he is in it.
    #[n(3)]
    pub since: ClusterTime,
    /// What.
    #[n(4)]
    pub what: QueueStep,
}

/// See [`QueueNews`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum QueueStep {
    /// `queue.joined`
    #[n(1)]
    Joined,
    /// `queue.offered`: these extensions ring for him
    #[n(2)]
    Offered {
        /// So many offers came to nothing before.
        #[n(1)]
        number: u32,
        /// Who.
        #[n(2)]
        to: Vec<String>,
        /// For how long.
        #[n(3)]
        ring_ms: u64,
    },
    /// `queue.missed`: none of them took him
    #[n(3)]
    Missed(#[n(1)] Vec<String>),
    /// `queue.answered`
    #[n(4)]
    Answered {
        /// By whom.
        #[n(1)]
        by: String,
        /// As soon as the queue promises.
        #[n(2)]
        in_time: bool,
    },
    /// `queue.turned_away`: he is to wait no longer, for this reason
    #[n(5)]
    TurnedAway(#[n(1)] String),
    /// `queue.left`: his callflow goes on without an answer
    #[n(6)]
    Left,
    /// `queue.abandoned`: he hung up
    #[n(7)]
    Abandoned,
    /// `queue.served`: who answered him has no more to do with his call
    #[n(8)]
    Served {
        /// Who.
        #[n(1)]
        by: String,
        /// When he had answered.
        #[n(2)]
        answered: ClusterTime,
        /// So long he rests.
        #[n(3)]
        rests_ms: u64,
    },
    /// `queue.callback`: he hung up, and is called when it is his turn
    #[n(9)]
    Postponed,
    /// `queue.returned`: he was called, and waits at his old place
    #[n(10)]
    Returned,
}

impl QueueStep {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            QueueStep::Joined => "queue.joined",
            QueueStep::Offered { .. } => "queue.offered",
            QueueStep::Missed(_) => "queue.missed",
            QueueStep::Answered { .. } => "queue.answered",
            QueueStep::TurnedAway(_) => "queue.turned_away",
            QueueStep::Left => "queue.left",
            QueueStep::Abandoned => "queue.abandoned",
            QueueStep::Served { .. } => "queue.served",
            QueueStep::Postponed => "queue.callback",
            QueueStep::Returned => "queue.returned",
        }
    }
}

/// What became of somebody in a room, or of the room by his doing.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RoomNews {
    /// His call.
    #[n(1)]
    pub call: CallFacts,
    /// The room.
    #[n(2)]
    pub room: String,
    /// What.
    #[n(3)]
    pub what: RoomStep,
}

/// See [`RoomNews`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum RoomStep {
    /// `room.entered`
    #[n(1)]
    Entered,
    /// `room.left`
    #[n(2)]
    Left,
    /// `room.muted` or `room.unmuted`: whether the others hear him
    #[n(3)]
    Muted(#[n(1)] bool),
    /// `room.locked` or `room.opened`: whether anybody else is let in
    #[n(4)]
    Locked(#[n(1)] bool),
    /// `room.turned_away`: he found no place
    #[n(5)]
    Full,
    /// `room.over`: whom he came to hear has gone
    #[n(6)]
    Over,
}

impl RoomStep {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            RoomStep::Entered => "room.entered",
            RoomStep::Left => "room.left",
            RoomStep::Muted(true) => "room.muted",
            RoomStep::Muted(false) => "room.unmuted",
            RoomStep::Locked(true) => "room.locked",
            RoomStep::Locked(false) => "room.opened",
            RoomStep::Full => "room.turned_away",
            RoomStep::Over => "room.over",
        }
    }
}

/// Whether a call is recorded.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TapeNews {
    /// Which.
    #[n(1)]
    pub call: CallFacts,
    /// Whether.
    #[n(2)]
    pub what: TapeStep,
}

/// See [`TapeNews`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum TapeStep {
    /// `recording.started`
    #[n(1)]
    Started {
        /// The queue that brought them together, if one did.
        #[n(1)]
        queue: String,
        /// Of all parts of the conversation.
        #[n(2)]
        interaction: InteractionId,
    },
    /// `recording.stopped`
    #[n(2)]
    Stopped,
    /// `recording.refused`: it was to be, and this limit was reached
    #[n(3)]
    Refused(#[n(1)] String),
}

impl TapeStep {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            TapeStep::Started { .. } => "recording.started",
            TapeStep::Stopped => "recording.stopped",
            TapeStep::Refused(_) => "recording.refused",
        }
    }
}

/// How a supervisor hears a call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ObserverNews {
    /// His own call.
    #[n(1)]
    pub call: CallFacts,
    /// The one that he hears.
    #[n(2)]
    pub of: CallId,
    /// For whose sake.
    #[n(3)]
    pub agent: String,
    /// `None`: no longer.
    #[n(4)]
    pub joins: Option<Joins>,
}

/// What every call event says.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CallFacts {
    /// Which.
    #[n(1)]
    pub id: CallId,
    /// Kept over transfers.
    #[n(2)]
    pub interaction: InteractionId,
    /// Its owner.
    #[n(3)]
    pub node: NodeId,
    /// Who called.
    #[n(4)]
    pub from: Party,
    /// Who was called.
    #[n(5)]
    pub to: Party,
}
