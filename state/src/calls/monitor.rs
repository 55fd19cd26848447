//! Supervisors who hear calls.

use tandem_callflow::Joins;
use tandem_encoding::Record;

use crate::ids::*;

/// What the caller of a call hears of another one.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Observer {
    /// Which.
    #[n(1)]
    pub call: CallId,
    /// The extension whom he supervises.
    #[n(2)]
    pub agent: String,
    /// How he takes part.
    #[n(3)]
    pub joins: Joins,
    /// He has taken the extension's place since.
    #[n(4)]
    pub took_over: bool,
    /// The queue that had brought the two together, if one had.
    #[n(5)]
    pub queue: String,
}
