//! The replicated expiry of a binding or a subscription is several times the granted one, so that most refreshes need no
//! Raft log entry. The node that has granted the time knows the exact expiry.

use std::hash::{DefaultHasher, Hash, Hasher};

use tandem_state::ClusterTime;

/// The coarse expiry is this many thousandths of the granted time. Phones that register together, as after an outage,
/// would otherwise be written together again for ever.
const FACTORS: std::ops::Range<u64> = 6_000..10_000;
/// A refresh is committed when fewer than this many granted periods remain.
const PERIODS_LEFT: u64 = 2;

/// The coarse expiry for a grant at `now`, spread by the key.
pub(crate) fn after(now: ClusterTime, granted_s: u32, key: impl Hash) -> ClusterTime {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    now.plus_ms(u64::from(granted_s) * (FACTORS.start + hasher.finish() % (FACTORS.end - FACTORS.start)))
}

/// Whether a refresh at `now` can do without a new coarse expiry.
pub(crate) fn covers(coarse: ClusterTime, now: ClusterTime, granted_s: u32) -> bool {
    coarse >= now.plus_ms(u64::from(granted_s) * 1_000 * PERIODS_LEFT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn phones_that_register_together_are_written_again_in_different_rounds() {
        let mut writes = [0; 21];
        for phone in 0..1_000 {
            let coarse = after(ClusterTime(0), 3_600, phone);
            let is_written = |round: &usize| !covers(coarse, ClusterTime(*round as u64 * 1_800_000), 3_600);
            writes[(1..).find(is_written).unwrap()] += 1;
        }
        assert!(writes[..9] == [0; 9] && writes.iter().all(|count| *count < 200), "{writes:?}");
    }
}
