//! Tries of a PIN that came to nothing.

use tandem_encoding::Record;

use crate::ids::ClusterTime;

/// How often a PIN was tried in vain. All tries are forgotten half an hour after the first one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Guesses {
    #[n(1)]
    pub(crate) count: u32,
    #[n(2)]
    pub(crate) since: ClusterTime,
}

impl Guesses {
    pub(crate) const WITHIN_MS: u64 = 30 * 60_000;

    /// How many count now.
    pub(crate) fn at(self, now: ClusterTime) -> u32 {
        if now.since_ms(self.since) > Guesses::WITHIN_MS { 0 } else { self.count }
    }

    pub(crate) fn and_one(self, now: ClusterTime) -> Guesses {
        let count = self.at(now);
        Guesses { count: count.saturating_add(1), since: if count == 0 { now } else { self.since } }
    }
}
