//! Selects the seeds that a test runs.
#![allow(clippy::disallowed_methods, reason = "the seed to repeat comes from the environment")]

use std::ops::{Div, RangeInclusive};

/// The seed in `SEED` if it is set, and otherwise `1..=count`.
pub(crate) fn seeds(count: u64) -> RangeInclusive<u64> {
    match seed_from_env() {
        Some(seed) => seed..=seed,
        None => 1..=count,
    }
}

/// The value of the environment variable `SEED`.
pub(crate) fn seed_from_env() -> Option<u64> {
    std::env::var("SEED").ok().and_then(|seed| seed.parse().ok())
}

/// A long simulation's number of seeds, or of events that they must produce: all in the suite `sim`, and otherwise a
/// tenth.
pub(crate) fn scaled<N: From<u8> + Div<Output = N>>(all: N) -> N {
    if std::env::var_os("TANDEM_ALL_CASES").is_some() { all } else { all / N::from(10) }
}
