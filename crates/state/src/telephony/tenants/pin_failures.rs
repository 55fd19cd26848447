//! The counter behind PIN lockout.

use tandem_encoding::Record;

use crate::ids::ClusterTime;

/// A count of failed PIN attempts. It expires 30 minutes after the first failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct PinFailures {
    #[n(1)]
    pub(crate) count: u32,
    #[n(2)]
    pub(crate) since: ClusterTime,
}

impl PinFailures {
    pub(crate) const WINDOW_MS: u64 = 30 * 60_000;

    /// The count at `now`, or 0 if it has expired.
    pub(crate) fn at(self, now: ClusterTime) -> u32 {
        if now.since_ms(self.since) > PinFailures::WINDOW_MS { 0 } else { self.count }
    }

    pub(crate) fn incremented(self, now: ClusterTime) -> PinFailures {
        let count = self.at(now);
        PinFailures { count: count.saturating_add(1), since: if count == 0 { now } else { self.since } }
    }
}
