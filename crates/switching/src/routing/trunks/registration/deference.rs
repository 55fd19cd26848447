//! A node in survival mode leaves a carrier's registration to a side that has a quorum (decision 0170).
//!
//! The two sides cannot talk, but both reach the carrier. While a node may be alone, the leader refreshes often. The
//! lone node asks the carrier for its bindings before each refresh, and waits while another one is that fresh.

/// The leader's interval while a node that is down may enter survival mode, and afterwards.
const CONTESTED_FIRST_MS: u64 = 5_000;
const CONTESTED_MS: u64 = 15_000;
const FIRST_FOR_MS: u64 = 60_000;
/// Survival mode has ended by then.
const CONTESTED_FOR_MS: u64 = 25 * 3_600_000;
/// A binding of this age is a live leader's.
const FRESH_S: u32 = 22;
/// By then, the binding of a leader that has died is no longer fresh.
const FIRST_QUERY_MS: u64 = 30_000;
const QUERY_INTERVAL_MS: u64 = 20_000;

/// How often the leader refreshes, once a node has been down for this long.
pub fn contested_interval_ms(down_ms: u64) -> Option<u64> {
    let interval_ms = if down_ms < FIRST_FOR_MS { CONTESTED_FIRST_MS } else { CONTESTED_MS };
    (down_ms < CONTESTED_FOR_MS).then_some(interval_ms)
}

#[derive(Debug, Clone, Default)]
pub(super) struct Deference {
    is_asking: bool,
    granted_s: u32,
    refresh_at_ms: u64,
}

impl Deference {
    /// Whether the next request is a query.
    pub(super) fn is_asking(&self) -> bool {
        self.is_asking
    }

    /// Returns the time of the next request.
    pub(super) fn on_registered(&mut self, now_ms: u64, granted_s: u32, refresh_at_ms: u64) -> u64 {
        *self = Deference { is_asking: true, granted_s, refresh_at_ms };
        refresh_at_ms.min(now_ms + FIRST_QUERY_MS)
    }

    /// Takes the seconds that are left of this node's binding and of another one, if the carrier has told them. Returns
    /// the time of the next request.
    pub(super) fn on_answer(&mut self, now_ms: u64, left_s: Option<[Option<u32>; 2]>) -> u64 {
        let is_fresh = |left_s: Option<u32>| left_s.is_some_and(|left_s| left_s + FRESH_S >= self.granted_s);
        match left_s {
            // If this node's binding seems fresh too, the carrier does not count down.
            Some([own, other]) if is_fresh(other) && !is_fresh(own) => return now_ms + QUERY_INTERVAL_MS,
            Some([None, _]) => self.is_asking = false,
            _ => self.is_asking = now_ms < self.refresh_at_ms,
        }
        if self.is_asking { self.refresh_at_ms } else { now_ms }
    }
}
