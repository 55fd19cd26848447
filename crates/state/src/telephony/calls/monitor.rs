//! The replicated state of a supervisor's monitor, whisper or barge session.

use tandem_callflow::MonitorMode;
use tandem_encoding::Record;

use crate::ids::*;

/// A supervisor's monitoring of another call. It is stored in the supervisor's own call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MonitorSession {
    /// The monitored call.
    #[n(1)]
    pub call: CallId,
    /// The monitored extension.
    #[n(2)]
    pub agent: String,
    #[n(3)]
    pub mode: MonitorMode,
    /// Whether the supervisor has taken the call over from the agent.
    #[n(4)]
    pub took_over: bool,
    /// After such a takeover, the queue that had connected the monitored call, if any.
    #[n(5)]
    pub queue: String,
    /// After such a takeover, whether the monitored call was inbound.
    #[n(6, since = 5)]
    pub is_inbound: bool,
}
