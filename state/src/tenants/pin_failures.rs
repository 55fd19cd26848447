//! The counter behind PIN lockout.

use tandem_encoding::Record;

use crate::ids::ClusterTime;

/// A count of failed PIN attempts. It expires 30 minutes after the first failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Guesses {
    #[n(1)]
    pub(crate) count: u32,
    #[n(2)]
    pub(crate) since: ClusterTime,
}

impl Guesses {
    pub(crate) const WITHIN_MS: u64 = 30 * 60_000;

    /// The count at `now`, or 0 if it has expired.
    pub(crate) fn at(self, now: ClusterTime) -> u32 {
        if now.since_ms(self.since) > Guesses::WITHIN_MS { 0 } else { self.count }
    }

    pub(crate) fn and_one(self, now: ClusterTime) -> Guesses {
        let count = self.at(now);
        Guesses { count: count.saturating_add(1), since: if count == 0 { now } else { self.since } }
    }
}
