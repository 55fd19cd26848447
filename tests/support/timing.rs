//! Time limits. `make test` runs many clusters on shared cores, where a process can stall for a second, so it adds
//! slack and catches only gross violations. `make chaos` runs the same tests one at a time, with the exact limits.

use std::time::Duration;

const SLACK: Duration = Duration::from_secs(3);

/// Whether exact limits apply: `TANDEM_EXACT_TIMING=1`.
pub fn is_exact() -> bool {
    std::env::var_os("TANDEM_EXACT_TIMING").is_some_and(|value| value == "1")
}

/// The limit that applies in this run.
pub fn limit(exact: Duration) -> Duration {
    if is_exact() { exact } else { exact + SLACK }
}

/// Like [`limit`], for a limit in whole seconds, such as that of a billed duration.
pub fn seconds(exact: u64) -> u64 {
    limit(Duration::from_secs(exact)).as_secs()
}
