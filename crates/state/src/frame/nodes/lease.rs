//! Node leases, for fencing: how long a node may act, and when the others may declare it down.
//!
//! The two pure machines need no synchronised clocks. [`LeaseHolder`] counts its lease from the instant *before* it
//! sent the renewal that committed. [`LeaseWatcher`] counts the same lease plus a margin from when it applied that
//! renewal, which is always later. So if clock drift stays within [`DRIFT_PER_MILLE`], the holder stops before any node
//! may propose the expiry. With fast detection, two [`Observer`]s may propose it sooner. `lease/LIFECYCLE.md` lists the
//! inputs, outputs, timers and bounds.
//!
//! Times are milliseconds of the boot-time clock, which keeps running while a process is stopped or the host is
//! suspended.

pub(super) mod commands;
mod holder;
mod observer;
mod timing;
mod undertaking;
mod watcher;

pub use holder::{AppliedLease, LeaseHolder, LeaseValidity};
pub use observer::{Observer, Suspicion};
pub use timing::{DRIFT_PER_MILLE, LeaseTiming, LeaseTimingError};
pub use undertaking::{BEAT_MS, Beat, PROMISE_MS};
pub use watcher::{ExpiredLease, LeaseWatcher};

/// A node stops acting this long before its lease ends, so that output allowed at the last moment has time to leave.
pub const AUTHORITY_EARLY_MS: u64 = 200;
