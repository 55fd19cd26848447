//! Transparent huge pages. They make a busy node faster, but they would double the memory of a small one, because the
//! allocator touches a little of many of them. So a node starts without them, and allows them once it has grown.

use std::time::Duration;

use rustix::thread::disable_transparent_huge_pages;

/// The size of the heap from which huge pages are allowed.
const GROWN_KB: u64 = 96 * 1024;
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Also applies to the processes that this one starts. A kernel without huge pages refuses, which is harmless.
pub(super) fn forbid() {
    let _ = disable_transparent_huge_pages(true);
}

/// Waits until the heap has grown, and then allows huge pages.
pub(super) async fn allow_when_grown() {
    let heap = || heap_kb(&std::fs::read_to_string("/proc/self/status").ok()?);
    while heap().is_some_and(|kb| kb < GROWN_KB) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let _ = disable_transparent_huge_pages(false);
}

fn heap_kb(status: &str) -> Option<u64> {
    status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernel_reports_the_heap_of_this_process() {
        assert_eq!(heap_kb("VmRSS:\t  900 kB\nRssAnon:\t  512 kB\n"), Some(512));
        assert!(heap_kb(&std::fs::read_to_string("/proc/self/status").unwrap()).is_some_and(|kb| kb > 0));
    }
}
