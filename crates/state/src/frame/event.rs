//! The events that `apply` emits, which subscribers receive in log order.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use tandem_callflow::MonitorMode;
use tandem_encoding::Record;

use crate::billing::FraudReason;
use crate::billing::money::Money;
use crate::calls::{Cause, Party};
use crate::commerce::CommerceEvent;
use crate::ids::*;
use crate::nodes::{LeaseEnd, NodeRecord};
use crate::queues::Absence;
use crate::registrations::{AuthFailureReport, Binding, UnbindReason};
use crate::trunks::DemotionReason;

/// An event's ID: the log position, then the event's index within that entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Record)]
pub struct EventId {
    #[n(1)]
    pub position: u64,
    /// Counts from 0 within the entry.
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

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Event {
    #[n(1)]
    pub id: EventId,
    #[n(2)]
    pub at: ClusterTime,
    /// `None` for the operator's events.
    #[n(3)]
    pub tenant: Option<TenantId>,
    #[n(4)]
    pub kind: EventKind,
}

/// The type and payload of an event. Each variant's comment starts with the event's public name.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum EventKind {
    /// `call.created`
    #[n(1)]
    CallCreated(#[n(1)] CallInfo),
    /// `call.ringing`
    #[n(2)]
    CallRinging(#[n(1)] CallInfo),
    /// `call.answered`
    #[n(3)]
    CallAnswered(#[n(1)] CallInfo),
    /// `call.held`
    #[n(4)]
    CallHeld(#[n(1)] CallInfo),
    /// `call.resumed`
    #[n(5)]
    CallResumed(#[n(1)] CallInfo),
    /// `call.ended`, with the cause of its last attempt
    #[n(6)]
    CallEnded(#[n(1)] CallInfo, #[n(2)] Cause),
    /// `call.refused`: refused before a call was created
    #[n(7)]
    CallRefused(#[n(1)] CallInfo, #[n(2)] Cause),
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
    /// `tenant.changed`: the tenant, its extensions or its numbers changed
    #[n(13)]
    TenantChanged(#[n(1)] String),
    /// `tenant.removed`
    #[n(14)]
    TenantRemoved(#[n(1)] String),
    /// `limit.hit`, with the limit's name
    #[n(15)]
    LimitHit(#[n(1)] String),
    /// `node.down`: the node's lease ended. The record has the epoch of its next lease.
    #[n(16)]
    NodeDown(#[n(1)] Box<NodeRecord>, #[n(2)] LeaseEnd),
    /// `call.moved`: the call continues on the node that the payload names
    #[n(17)]
    CallMoved(#[n(1)] CallInfo, #[n(2)] CallMove),
    /// `node.draining`, or `node.undrained`
    #[n(18)]
    NodeDraining(#[n(1)] NodeId, #[n(2)] bool),
    /// `node.fenced`: the lease ended without proof that the process exited. The node may be alive, and must not act
    /// for anything that has moved. The record has the epoch that ended.
    #[n(19)]
    NodeFenced(#[n(1)] Box<NodeRecord>, #[n(2)] LeaseEnd),
    /// `node.returned`: the node holds a lease again, under the record's epoch. The flag is set if it has restarted.
    #[n(20)]
    NodeReturned(#[n(1)] Box<NodeRecord>, #[n(2)] bool),
    /// `node.serving`: the node's SIP sockets are open
    #[n(21, since = 2)]
    NodeServing(#[n(1)] NodeId),
    /// `address.moved`: a service address has a new holder
    #[n(22, since = 2)]
    AddressMoved(#[n(1)] AddressMove),
    /// `registration.refused`: a phone failed authentication, for the first time or after a gap
    #[n(23, since = 2)]
    AuthFailed(#[n(1)] Box<AuthFailureReport>),
    /// `ban.added`: a host had too many failed logins
    #[n(24, since = 2)]
    BanAdded(#[n(1)] IpAddr),
    /// `transcript.ready`: a voicemail message or a recording has its transcript
    #[n(43, since = 4)]
    TranscriptReady(#[n(1)] Box<crate::speech::AudioKey>),
    /// `ban.lifted`: the ban expired, or an operator lifted it
    #[n(25, since = 2)]
    BanLifted(#[n(1)] IpAddr),
    /// `extension.suspected`: the extension reached half of a fraud threshold
    #[n(26, since = 2)]
    ExtensionSuspected(#[n(1)] String, #[n(2)] FraudReason),
    /// `extension.blocked`: fraud detection blocked the extension's outbound calls
    #[n(27, since = 2)]
    ExtensionBlocked(#[n(1)] String, #[n(2)] FraudReason),
    /// `extension.unblocked`
    #[n(28, since = 2)]
    ExtensionUnblocked(#[n(1)] String),
    /// `account.low`: the balance fell below the account's warning threshold
    #[n(29, since = 2)]
    AccountLow(#[n(1)] Money),
    /// `trunk.demoted`: the carrier performs badly, and is temporarily tried last
    #[n(30, since = 2)]
    TrunkDemoted(#[n(1)] String, #[n(2)] DemotionReason),
    /// `trunk.restored`: the trunk's demotion ended
    #[n(31, since = 2)]
    TrunkRestored(#[n(1)] String),
    /// `queue.joined` and the other queue events
    #[n(32, since = 2)]
    Queue(#[n(1)] Box<QueueEvent>),
    /// `agent.paused`, `agent.left` or `agent.back`: a queue agent's availability changed
    #[n(33, since = 2)]
    Agent(#[n(1)] String, #[n(2)] Option<Absence>),
    /// `room.entered` and the other conference events
    #[n(34, since = 2)]
    Conference(#[n(1)] Box<ConferenceEvent>),
    /// `recording.started` and the other call recording events
    #[n(35, since = 2)]
    Recording(#[n(1)] Box<RecordingEvent>),
    /// `call.observed` or `call.unobserved`: a supervisor started or stopped monitoring a call
    #[n(36, since = 2)]
    Monitor(#[n(1)] Box<MonitorEvent>),
    /// `appointment.due`: a scheduled call is due
    #[n(37, since = 2)]
    ScheduledCallDue {
        #[n(1)]
        tenant: TenantId,
        /// The ID of the scheduled call.
        #[n(2)]
        id: String,
        /// The node that must originate the call.
        #[n(3)]
        node: NodeId,
    },
    /// `appointment.missed`: a scheduled call was not answered, or its fax failed, and it is not retried
    #[n(38, since = 2)]
    ScheduledCallMissed(#[n(1)] String),
    /// `order.completed` and the other events of commerce
    #[n(39, since = 3)]
    Commerce(#[n(1)] CommerceEvent),
    /// `stream.started` and the other events of audio streams
    #[n(41, since = 4)]
    Stream(#[n(1)] Box<crate::streams::StreamEvent>),
    /// `call.muted`, `call.handed_over` and the other events of call control
    #[n(42, since = 4)]
    Control(#[n(1)] Box<crate::calls::ControlEvent>),
    /// `chat.message` and the other chat events
    #[n(45, since = 4)]
    Chat(#[n(1)] Box<crate::messaging::chat::ChatEvent>),
    /// `sms.received` and the other events of SMS
    #[n(46, since = 4)]
    Sms(#[n(1)] Box<crate::sms::SmsEvent>),
    /// `quality.reported`: a phone has published its measurements of a call
    #[n(57, since = 4)]
    QualityReported(#[n(1)] Box<crate::phones::PhoneReport>),
    /// `voicemail.received`: a mailbox has a new voice message
    #[n(48, since = 4)]
    VoicemailReceived {
        /// The ID of the message.
        #[n(1)]
        id: String,
        #[n(2)]
        extension: String,
    },
    /// `call.emergency`
    #[n(60, since = 5)]
    Emergency(#[n(1)] Box<crate::emergency::EmergencyEvent>),
    /// `trash.restored`, `trash.purged`
    #[n(64, since = 5)]
    Trash(#[n(1)] crate::trash::TrashAction, #[n(2)] crate::config::Kind),
    /// `agent.logged_in` or `agent.logged_out`, for a single queue
    #[n(65, since = 6)]
    QueueLogin(#[n(1)] Box<crate::queues::QueueLogin>),
}

impl EventKind {
    /// The call that the event concerns.
    pub(crate) fn call_mut(&mut self) -> Option<&mut CallInfo> {
        match self {
            EventKind::CallCreated(info)
            | EventKind::CallRinging(info)
            | EventKind::CallAnswered(info)
            | EventKind::CallHeld(info)
            | EventKind::CallResumed(info)
            | EventKind::CallEnded(info, _)
            | EventKind::CallRefused(info, _)
            | EventKind::CallMoved(info, _) => Some(info),
            EventKind::Queue(event) => Some(&mut event.call),
            EventKind::Conference(event) => Some(&mut event.call),
            EventKind::Recording(event) => Some(&mut event.call),
            EventKind::Monitor(event) => Some(&mut event.call),
            EventKind::Stream(event) => Some(&mut event.call),
            EventKind::Control(event) => Some(&mut event.call),
            EventKind::Emergency(event) => Some(&mut event.call),
            _ => None,
        }
    }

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
            EventKind::AuthFailed(_) => "registration.refused",
            EventKind::BanAdded(_) => "ban.added",
            EventKind::BanLifted(_) => "ban.lifted",
            EventKind::ExtensionSuspected(..) => "extension.suspected",
            EventKind::ExtensionBlocked(..) => "extension.blocked",
            EventKind::ExtensionUnblocked(_) => "extension.unblocked",
            EventKind::AccountLow(_) => "account.low",
            EventKind::TrunkDemoted(..) => "trunk.demoted",
            EventKind::TrunkRestored(_) => "trunk.restored",
            EventKind::Queue(news) => news.kind.name(),
            EventKind::Agent(_, Some(Absence::Paused(_))) => "agent.paused",
            EventKind::Agent(_, Some(Absence::LoggedOut)) => "agent.left",
            EventKind::Agent(_, None) => "agent.back",
            EventKind::QueueLogin(login) if login.is_logged_in => "agent.logged_in",
            EventKind::QueueLogin(_) => "agent.logged_out",
            EventKind::Conference(news) => news.kind.name(),
            EventKind::Recording(news) => news.kind.name(),
            EventKind::Monitor(news) if news.mode.is_some() => "call.observed",
            EventKind::Monitor(_) => "call.unobserved",
            EventKind::ScheduledCallDue { .. } => "appointment.due",
            EventKind::ScheduledCallMissed(_) => "appointment.missed",
            EventKind::Commerce(event) => event.name(),
            EventKind::Stream(event) => event.name(),
            EventKind::TranscriptReady(_) => "transcript.ready",
            EventKind::Control(event) => event.kind.name(),
            EventKind::Chat(event) => event.kind.name(),
            EventKind::Sms(event) => event.name(),
            EventKind::QualityReported(_) => "quality.reported",
            EventKind::Emergency(_) => "call.emergency",
            EventKind::Trash(crate::trash::TrashAction::Purge(_), _) => "trash.purged",
            EventKind::Trash(..) => "trash.restored",
            EventKind::VoicemailReceived { .. } => "voicemail.received",
        }
    }
}

/// A call's move to a new owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct CallMove {
    /// The former owner.
    #[n(1)]
    pub from: NodeId,
    /// The new call epoch.
    #[n(2)]
    pub epoch: CallEpoch,
    /// The former owner's process is known to have exited. An owner that only went silent may still relay the call's
    /// media.
    #[n(3)]
    pub exit_confirmed: bool,
}

/// A service address's move from one node to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AddressMove {
    #[n(1)]
    pub address: IpAddr,
    #[n(2)]
    pub from: NodeId,
    #[n(3)]
    pub to: NodeId,
}

/// An event about a caller in a queue. All queue statistics are computed from these.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct QueueEvent {
    #[n(1)]
    pub call: CallInfo,
    #[n(2)]
    pub queue: String,
    /// The time at which the caller joined the queue.
    #[n(3)]
    pub since: ClusterTime,
    #[n(4)]
    pub kind: QueueEventKind,
}

/// The type of a [`QueueEvent`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum QueueEventKind {
    /// `queue.joined`
    #[n(1)]
    Joined,
    /// `queue.offered`: agents are ringing for the caller
    #[n(2)]
    Offered {
        /// The number of earlier, unanswered offers.
        #[n(1)]
        number: u32,
        /// The extensions that ring.
        #[n(2)]
        to: Vec<String>,
        #[n(3)]
        ring_ms: u64,
    },
    /// `queue.missed`: none of these extensions answered
    #[n(3)]
    Missed(#[n(1)] Vec<String>),
    /// `queue.answered`
    #[n(4)]
    Answered {
        /// The extension that answered.
        #[n(1)]
        by: String,
        /// The call was answered within the queue's service level target, `answer_within`.
        #[n(2)]
        in_time: bool,
    },
    /// `queue.turned_away`: the queue stopped the caller's wait, for this reason
    #[n(5)]
    TurnedAway(#[n(1)] String),
    /// `queue.left`: the call flow continues without an answer
    #[n(6)]
    Left,
    /// `queue.abandoned`: the caller hung up
    #[n(7)]
    Abandoned,
    /// `queue.served`: the agent who answered has left the call
    #[n(8)]
    Served {
        /// The agent's extension.
        #[n(1)]
        by: String,
        #[n(2)]
        answered: ClusterTime,
        /// The agent's wrap-up time.
        #[n(3)]
        wrap_up_ms: u64,
    },
    /// `queue.callback`: the caller hung up, and is called back on reaching the head of the queue
    #[n(9)]
    CallbackRequested,
    /// `queue.returned`: the caller answered the callback, and waits at the former position
    #[n(10)]
    CallbackAnswered,
    /// `queue.transferred`: a consultation has ended with its transfer, while these extensions rang for it
    #[n(11, since = 6)]
    Transferred(#[n(1)] Vec<String>),
}

impl QueueEventKind {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            QueueEventKind::Joined => "queue.joined",
            QueueEventKind::Offered { .. } => "queue.offered",
            QueueEventKind::Missed(_) => "queue.missed",
            QueueEventKind::Answered { .. } => "queue.answered",
            QueueEventKind::TurnedAway(_) => "queue.turned_away",
            QueueEventKind::Left => "queue.left",
            QueueEventKind::Abandoned => "queue.abandoned",
            QueueEventKind::Served { .. } => "queue.served",
            QueueEventKind::CallbackRequested => "queue.callback",
            QueueEventKind::CallbackAnswered => "queue.returned",
            QueueEventKind::Transferred(_) => "queue.transferred",
        }
    }
}

/// An event about a conference participant, or about a change that the participant made to the conference.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ConferenceEvent {
    /// The participant's call.
    #[n(1)]
    pub call: CallInfo,
    #[n(2)]
    pub room: String,
    #[n(3)]
    pub kind: ConferenceEventKind,
}

/// The type of a [`ConferenceEvent`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum ConferenceEventKind {
    /// `room.entered`
    #[n(1)]
    Entered,
    /// `room.left`
    #[n(2)]
    Left,
    /// `room.muted` or `room.unmuted`
    #[n(3)]
    Muted(#[n(1)] bool),
    /// `room.locked` or `room.opened`: a locked conference admits no new participants
    #[n(4)]
    Locked(#[n(1)] bool),
    /// `room.turned_away`: the conference is full
    #[n(5)]
    Full,
    /// `room.over`: the conference ends for this participant, because the paging party or the tenant's last extension
    /// left
    #[n(6)]
    Over,
}

impl ConferenceEventKind {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            ConferenceEventKind::Entered => "room.entered",
            ConferenceEventKind::Left => "room.left",
            ConferenceEventKind::Muted(true) => "room.muted",
            ConferenceEventKind::Muted(false) => "room.unmuted",
            ConferenceEventKind::Locked(true) => "room.locked",
            ConferenceEventKind::Locked(false) => "room.opened",
            ConferenceEventKind::Full => "room.turned_away",
            ConferenceEventKind::Over => "room.over",
        }
    }
}

/// A change in the recording status of a call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RecordingEvent {
    #[n(1)]
    pub call: CallInfo,
    #[n(2)]
    pub kind: RecordingEventKind,
}

/// The type of a [`RecordingEvent`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum RecordingEventKind {
    /// `recording.started`
    #[n(1)]
    Started {
        /// The queue that connected the parties; empty if there was none.
        #[n(1)]
        queue: String,
        /// Links the recordings of one conversation across transfers.
        #[n(2)]
        interaction: InteractionId,
    },
    /// `recording.stopped`
    #[n(2)]
    Stopped,
    /// `recording.refused`: the recording did not start, because this limit was reached
    #[n(3)]
    Refused(#[n(1)] String),
}

impl RecordingEventKind {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self {
            RecordingEventKind::Started { .. } => "recording.started",
            RecordingEventKind::Stopped => "recording.stopped",
            RecordingEventKind::Refused(_) => "recording.refused",
        }
    }
}

/// A change in a supervisor's monitoring (monitor, whisper, barge) of a call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MonitorEvent {
    /// The supervisor's own call.
    #[n(1)]
    pub call: CallInfo,
    /// The monitored call.
    #[n(2)]
    pub monitored: CallId,
    /// The monitored agent's extension.
    #[n(3)]
    pub agent: String,
    /// `None` when monitoring ends.
    #[n(4)]
    pub mode: Option<MonitorMode>,
}

/// The fields that every call event has.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CallInfo {
    #[n(1)]
    pub id: CallId,
    /// Stays the same across transfers.
    #[n(2)]
    pub interaction: InteractionId,
    /// The call's owner.
    #[n(3)]
    pub node: NodeId,
    #[n(4)]
    pub from: Party,
    #[n(5)]
    pub to: Party,
    /// The parties that are connected at the event, if they are not `from` and `to`.
    #[n(6, since = 4)]
    pub connected: Option<Box<ConnectedParties>>,
}

/// The two sides of a call after a transfer, pickup or forwarding.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ConnectedParties {
    #[n(1)]
    pub from: Party,
    #[n(2)]
    pub to: Party,
}
