//! Spreads a periodic scan of a large table over the ticks, because calls wait while an entry is applied.

use crate::ids::{ClusterTime, TenantId};

/// The rows that one entry visits.
pub(crate) const SLICE: usize = 2_000;
/// The rows that the entry of a failover visits. It is more than the bindings of one extension.
pub(crate) const FAILOVER_SLICE: usize = 200;

/// The slice of a table of `len` rows whose turn it is. Each second has the next one, in a cycle, so no cursor is stored.
/// A table of at most [`SLICE`] rows is always visited whole.
pub(crate) fn slice_of<I: Iterator>(rows: I, len: usize, now: ClusterTime) -> impl Iterator<Item = I::Item> {
    // An idle cluster ticks every other second, which reaches all slices only if their number is odd.
    let slices = u64::try_from(len.div_ceil(SLICE)).unwrap_or(1) | 1;
    rows.skip(usize::try_from(now.0 / 1_000 % slices).unwrap_or(0) * SLICE).take(SLICE)
}

/// The tenant IDs that one tick visits.
const TENANTS: u32 = 256;

/// The first and the last tenant ID whose turn it is. Unlike [`slice_of`], a range of keys is found without a walk.
pub(crate) fn tenants_in_turn(last: TenantId, now: ClusterTime) -> (TenantId, TenantId) {
    let turns = u64::from(last.0 / TENANTS + 1) | 1;
    let first = u32::try_from(now.0 / 1_000 % turns).unwrap_or(0).saturating_mul(TENANTS);
    (TenantId(first), TenantId(first.saturating_add(TENANTS - 1).min(last.0).max(first)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tick_visits_as_many_tenants_in_a_large_cluster_as_in_a_small_one_and_all_get_their_turn() {
        for (last, ticks) in [(1, 1), (255, 1), (256, 3), (10_000, 41)] {
            for interval_ms in [1_000, 2_000] {
                let turns =
                    (0..ticks).map(|tick| tenants_in_turn(TenantId(last), ClusterTime(tick * interval_ms)));
                let turns = Vec::from_iter(turns.map(|(first, last)| first.0..=last.0));
                assert!(turns.iter().all(|turn| turn.clone().count() <= TENANTS as usize));
                assert!((1..=last).all(|id| turns.iter().any(|turn| turn.contains(&id))), "{last} tenants");
            }
        }
    }

    #[test]
    fn ticks_one_or_two_seconds_apart_visit_every_row() {
        for (len, ticks) in [(0, 1), (SLICE, 1), (SLICE + 1, 3), (4 * SLICE, 5)] {
            for interval_ms in [1_000, 2_000] {
                let at = |tick: u64| slice_of(0..len, len, ClusterTime(7_000 + tick * interval_ms));
                let mut visited: Vec<usize> = (0..ticks).flat_map(at).collect();
                visited.sort_unstable();
                assert!(visited.into_iter().eq(0..len), "{len} rows, every {interval_ms} ms");
            }
        }
    }
}
