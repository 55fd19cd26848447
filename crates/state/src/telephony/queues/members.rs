//! The replicated state of queued callers and of agents, and the counters of queue statistics.

use serde::Serialize;
use tandem_callflow::Prompt;
use tandem_encoding::Record;

use super::log::QueueCall;
use crate::ids::ClusterTime;

/// A call's membership in a queue. It stays with the call until the agent who answered has left the call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Queued {
    #[n(1)]
    pub queue: String,
    /// Lower positions are served first.
    #[n(2)]
    pub position: u64,
    /// When the wait began.
    #[n(3)]
    pub since: ClusterTime,
    /// The number of offers that went unanswered.
    #[n(4)]
    pub unanswered_offers: u32,
    #[n(5)]
    pub stage: QueueStage,
    /// After a callback: when the caller first joined.
    #[n(6, since = 6)]
    pub first_since: Option<ClusterTime>,
    /// The stay's record in the queue log, as far as it is known.
    #[n(7, since = 6)]
    pub draft: Option<Box<QueueCall>>,
    /// The question that follows the agent's hang-up.
    #[n(8, since = 6)]
    pub survey: Option<Prompt>,
}

impl Queued {
    /// The time from which statistics and events count the wait.
    pub fn arrival(&self) -> ClusterTime {
        self.first_since.unwrap_or(self.since)
    }
}

/// A caller's progress through a queue.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum QueueStage {
    /// Waiting for an available agent.
    #[n(1)]
    Waiting,
    /// These agents' extensions are ringing.
    #[n(2)]
    Offered(#[n(1)] Vec<String>),
    /// Answered by this extension at this time.
    #[n(3)]
    Served(#[n(1)] String, #[n(2)] ClusterTime),
    /// Turned away for this reason: `timeout` or `full`.
    #[n(4)]
    TurnedAway(#[n(1)] String),
}

/// An agent's queue status, apart from the agent's calls.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Agent {
    /// Set while the agent is paused or logged out.
    #[n(1)]
    pub absence: Option<Absence>,
    /// When `absence` last changed.
    #[n(2)]
    pub since: ClusterTime,
    /// The end of wrap-up or of the backoff after a missed offer. The agent gets no offers before this time.
    #[n(3)]
    pub wrap_up_until: ClusterTime,
    /// When the agent's last queue call ended.
    #[n(4)]
    pub last_served: ClusterTime,
    /// When the agent was last offered a call.
    #[n(5)]
    pub last_offered: ClusterTime,
    /// The number of consecutive missed offers.
    #[n(6)]
    pub missed: u32,
    /// The time up to which the agent's available time has been added to the statistics. Zero while it is not
    /// counted.
    #[n(7)]
    pub counted_until: ClusterTime,
    /// The start of the time that is not in the queue log yet. `None` while it is not logged.
    #[n(8, since = 6)]
    pub logged_until: Option<ClusterTime>,
    /// The queues that the agent has left singly.
    #[n(9, since = 6)]
    pub logged_out_of: Vec<String>,
    /// The extension's `mobile_hours` have begun, as the leader has reported.
    #[n(10, since = 6)]
    pub is_in_mobile_hours: bool,
    /// The state under which the time since `counted_until` is counted. Without it, `absence` decides.
    #[n(11, since = 7)]
    pub presence: Option<Presence>,
}

impl Agent {
    /// Whether the time since `counted_until` is available time.
    pub(super) fn is_counted_as_available(&self) -> bool {
        self.counted_as() == Presence::Available && self.counted_until > ClusterTime(0)
    }

    pub(super) fn counted_as(&self) -> Presence {
        self.presence.clone().unwrap_or_else(|| match &self.absence {
            None => Presence::Available,
            Some(Absence::Paused(reason)) => Presence::Paused(reason.clone()),
            Some(Absence::LoggedOut) => Presence::Away,
        })
    }
}

/// An [`AgentState`] as the reports count its time.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Presence {
    /// Idle, or at work with a call.
    #[n(1)]
    Available,
    /// Paused, with a reason.
    #[n(2)]
    Paused(#[n(1)] String),
    #[n(3)]
    Away,
}

/// Why an agent gets no queue calls.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Absence {
    /// Paused, with a reason.
    #[n(1)]
    Paused(#[n(1)] String),
    /// Logged out.
    #[n(2)]
    LoggedOut,
}

/// An agent's current state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AgentState {
    /// Available for the next caller.
    Idle,
    /// Ringing for a queued caller.
    Offered,
    /// On a call, whether or not it came from a queue.
    Talking,
    /// In wrap-up after a queue call.
    WrapUp,
    /// Paused, in DND, or skipped after a missed offer.
    Paused,
    /// Logged out or not registered.
    Away,
}

/// The agent or queue that a row of statistics describes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum StatsSubject {
    /// An agent, by extension.
    #[n(1)]
    Agent(#[n(1)] String),
    /// A queue, by name.
    #[n(2)]
    Queue(#[n(1)] String),
}

/// One hour of statistics for a queue or an agent. A caller's result counts in the hour of arrival.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct QueueStats {
    /// Callers that joined the queue; for an agent, offers.
    #[n(1)]
    pub offered: u32,
    /// Calls that were answered.
    #[n(2)]
    pub answered: u32,
    /// Calls that were answered within the service level threshold.
    #[n(3)]
    pub in_time: u32,
    /// Callers that abandoned the queue; for an agent, missed offers.
    #[n(4)]
    pub missed: u32,
    /// Callers whose call flow moved on without an answer.
    #[n(5)]
    pub left: u32,
    /// Total wait of the answered callers.
    #[n(6)]
    pub waited_ms: u64,
    /// Longest wait of an answered caller.
    #[n(7)]
    pub longest_ms: u64,
    /// Talk time.
    #[n(8)]
    pub talked_ms: u64,
    /// Wrap-up time.
    #[n(9)]
    pub wrap_up_ms: u64,
    /// Time for which an agent was logged in and not paused.
    #[n(10)]
    pub available_ms: u64,
}

impl QueueStats {
    /// Merges two rows.
    pub fn plus(self, other: QueueStats) -> QueueStats {
        QueueStats {
            offered: self.offered.saturating_add(other.offered),
            answered: self.answered.saturating_add(other.answered),
            in_time: self.in_time.saturating_add(other.in_time),
            missed: self.missed.saturating_add(other.missed),
            left: self.left.saturating_add(other.left),
            waited_ms: self.waited_ms.saturating_add(other.waited_ms),
            longest_ms: self.longest_ms.max(other.longest_ms),
            talked_ms: self.talked_ms.saturating_add(other.talked_ms),
            wrap_up_ms: self.wrap_up_ms.saturating_add(other.wrap_up_ms),
            available_ms: self.available_ms.saturating_add(other.available_ms),
        }
    }
}

impl StatsSubject {
    /// The smallest value, for range scans.
    pub(super) const FIRST: StatsSubject = StatsSubject::Agent(String::new());
}
