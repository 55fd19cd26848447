//! Time limits. Where many clusters share the cores, a process can stall for a second, so a limit gets slack and catches
//! only gross violations. `make chaos` then runs each test that got slack once more, alone and with the exact limits.

use std::sync::Once;
use std::time::Duration;

const SLACK: Duration = Duration::from_secs(3);

/// Whether exact limits apply: `TANDEM_EXACT_TIMING=1`.
pub fn is_exact() -> bool {
    static SAID: Once = Once::new();
    let is_exact = std::env::var_os("TANDEM_EXACT_TIMING").is_some_and(|value| value == "1");
    if !is_exact {
        // `tests/end-to-end` looks for this line.
        SAID.call_once(|| eprintln!("the time limits have slack"));
    }
    is_exact
}

/// The limit that applies in this run.
pub fn limit(exact: Duration) -> Duration {
    if is_exact() { exact } else { exact + SLACK }
}

/// Like [`limit`], for a limit in whole seconds, such as that of a billed duration.
pub fn seconds(exact: u64) -> u64 {
    limit(Duration::from_secs(exact)).as_secs()
}
