//! Callers in queues, and what is known of those who serve them.

use serde::Serialize;
use tandem_encoding::Record;

use crate::ids::ClusterTime;

/// A caller in a queue; it stays with his call until nobody whom the queue found talks to him any more.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Queued {
    /// Which.
    #[n(1)]
    pub queue: String,
    /// Whoever has a lower one is served first.
    #[n(2)]
    pub place: u64,
    /// Since when.
    #[n(3)]
    pub since: ClusterTime,
    /// So many offers came to nothing.
    #[n(4)]
    pub in_vain: u32,
    /// How far he is.
    #[n(5)]
    pub stage: QueueStage,
}

/// How far somebody is in a queue.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum QueueStage {
    /// Nobody has had time for him yet.
    #[n(1)]
    Waits,
    /// These extensions ring for him.
    #[n(2)]
    Offered(#[n(1)] Vec<String>),
    /// This one has him, since then.
    #[n(3)]
    Served(#[n(1)] String, #[n(2)] ClusterTime),
    /// He is to wait no longer, for this reason: `timeout` or `full`.
    #[n(4)]
    Over(#[n(1)] String),
}

/// What is known of an extension that serves queues, beside its calls.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Agent {
    /// He gets no calls from queues.
    #[n(1)]
    pub absence: Option<Absence>,
    /// Since when that is so, or no longer so.
    #[n(2)]
    pub since: ClusterTime,
    /// Nor does he before this.
    #[n(3)]
    pub rests_until: ClusterTime,
    /// When his last call from a queue ended.
    #[n(4)]
    pub served: ClusterTime,
    /// When he was offered one last.
    #[n(5)]
    pub offered: ClusterTime,
    /// So many of them in a row he did not take.
    #[n(6)]
    pub missed: u32,
    /// Until then his presence is counted.
    #[n(7)]
    pub counted: ClusterTime,
}

/// Why an agent gets no calls from queues.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Absence {
    /// For a while, for this reason.
    #[n(1)]
    Paused(#[n(1)] String),
    /// He has gone home.
    #[n(2)]
    Away,
}

/// What an agent does now.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AgentState {
    /// The next caller may be his.
    Idle,
    /// One is offered to him.
    Offered,
    /// He has a call, from a queue or not.
    Talking,
    /// He rests after one.
    WrapUp,
    /// He wants no calls for a while, or missed several.
    Paused,
    /// He has logged out, or has no phone.
    Away,
}

/// Of whom figures are kept.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Subject {
    /// An extension that serves queues.
    #[n(1)]
    Agent(#[n(1)] String),
    /// A queue.
    #[n(2)]
    Queue(#[n(1)] String),
}

/// What was in a queue, or done by an agent, within an hour. What became of a caller counts for the hour in which he came.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct QueueFigures {
    /// Callers who came; of an agent, those for whom he was rung.
    #[n(1)]
    pub offered: u32,
    /// Those of them who were answered.
    #[n(2)]
    pub answered: u32,
    /// And that soon enough.
    #[n(3)]
    pub in_time: u32,
    /// Those who hung up before; of an agent, those whom he did not answer.
    #[n(4)]
    pub missed: u32,
    /// Those whose callflow went on without an answer.
    #[n(5)]
    pub left: u32,
    /// How long those waited who were answered.
    #[n(6)]
    pub waited_ms: u64,
    /// The longest of these waits.
    #[n(7)]
    pub longest_ms: u64,
    /// Talk.
    #[n(8)]
    pub talked_ms: u64,
    /// Rest after it.
    #[n(9)]
    pub rested_ms: u64,
    /// How long an agent was there, neither paused nor away.
    #[n(10)]
    pub present_ms: u64,
}

impl QueueFigures {
    /// Both together.
    pub fn plus(self, other: QueueFigures) -> QueueFigures {
        QueueFigures {
            offered: self.offered.saturating_add(other.offered),
            answered: self.answered.saturating_add(other.answered),
            in_time: self.in_time.saturating_add(other.in_time),
            missed: self.missed.saturating_add(other.missed),
            left: self.left.saturating_add(other.left),
            waited_ms: self.waited_ms.saturating_add(other.waited_ms),
            longest_ms: self.longest_ms.max(other.longest_ms),
            talked_ms: self.talked_ms.saturating_add(other.talked_ms),
            rested_ms: self.rested_ms.saturating_add(other.rested_ms),
            present_ms: self.present_ms.saturating_add(other.present_ms),
        }
    }
}
