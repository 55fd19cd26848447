//! Splits a report's period into the whole days and hours that rollups cover, and the rest, which CDRs cover.

use std::ops::Range;

use tandem_state::TenantId;

pub const HOUR_MS: u64 = 3_600_000;
pub const DAY_MS: u64 = 24 * HOUR_MS;

/// Covers the period with the first grain, and both of its ends with the following, shorter ones. A piece without a
/// grain must be read from the CDRs.
pub fn pieces(period: Range<u64>, grains: &[u64]) -> Vec<(Option<u64>, Range<u64>)> {
    if period.is_empty() {
        return Vec::new();
    }
    let Some((grain, shorter)) = grains.split_first() else { return vec![(None, period)] };
    let whole = period.start.div_ceil(*grain).saturating_mul(*grain)..period.end / grain * grain;
    if whole.is_empty() {
        return pieces(period, shorter);
    }
    let ends = [period.start..whole.start, whole.end..period.end];
    ends.into_iter().flat_map(|end| pieces(end, shorter)).chain([(Some(*grain), whole)]).collect()
}

/// The start of the keys of one period's rollup rows. The provider's ID stands for all tenants.
pub fn period_key([table, dimension]: [u8; 2], grain: u64, scope: TenantId, start: u64) -> Vec<u8> {
    let grain = if grain == DAY_MS { b'd' } else { b'h' };
    [&[table, grain, dimension][..], &scope.0.to_be_bytes(), &start.to_be_bytes()].concat()
}
