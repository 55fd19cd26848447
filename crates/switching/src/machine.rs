//! The trait that the crate's state machines share, so that one actor loop can drive them all.

/// A pure state machine: it takes inputs and the time, returns outputs, and has no side effects.
pub trait Machine: Clone + Send + 'static {
    type Input: Clone + Send + std::fmt::Debug + 'static;
    type Output: Send + 'static;

    fn handle_input(&mut self, now: Now, input: Self::Input);

    /// The next output to perform, in order.
    fn poll_output(&mut self) -> Option<Self::Output>;

    /// When to call [`Machine::handle_timeout`], on the steady clock of [`Now::steady_ms`].
    fn poll_timeout(&self) -> Option<u64>;

    /// Fires the timers that are due.
    fn handle_timeout(&mut self, now: Now);

    /// Whether the machine has ended and can be dropped.
    fn is_finished(&self) -> bool;
}

/// The current time on the steady clock and the cluster clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Now {
    /// Milliseconds on this node's steady (monotonic) clock, for timers.
    pub steady_ms: u64,
    /// Cluster time, for recorded timestamps.
    pub cluster: tandem_state::ClusterTime,
    /// The sum of the steps of cluster time. A machine that keeps times shifts them when this changes.
    pub steps_ms: i64,
    /// How long an input that is handled now may have waited: in the node's queues, or during a stall of the process
    /// that has just ended.
    pub stalled_ms: u64,
}

impl Now {
    /// Cluster time without its steps. It is the same on all nodes, and never goes back.
    pub fn timestamp(self) -> tandem_state::ClusterTime {
        self.cluster.shifted(self.steps_ms.saturating_neg())
    }
}
