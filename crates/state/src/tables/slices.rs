//! Spreads a periodic scan of a large table over the ticks, because calls wait while an entry is applied.

use crate::ids::ClusterTime;

/// The rows that one entry visits.
pub(crate) const SLICE: usize = 2_000;

/// The slice of a table of `len` rows whose turn it is. Each second has the next one, in a cycle, so no cursor is stored.
/// A table of at most [`SLICE`] rows is always visited whole.
pub(crate) fn slice_of<I: Iterator>(rows: I, len: usize, now: ClusterTime) -> impl Iterator<Item = I::Item> {
    // An idle cluster ticks every other second, which reaches all slices only if their number is odd.
    let slices = u64::try_from(len.div_ceil(SLICE)).unwrap_or(1) | 1;
    rows.skip(usize::try_from(now.0 / 1_000 % slices).unwrap_or(0) * SLICE).take(SLICE)
}

#[cfg(test)]
mod tests {
    use super::*;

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
