//! Grows the kernel's table of file descriptors before the node needs it.
//!
//! Linux doubles the table on demand. In a process with threads, each doubling waits for an RCU grace period, and
//! meanwhile blocks every thread that opens a socket. A takeover of 1,000 calls would wait for seven of them.

use rustix::io::fcntl_dupfd_cloexec;

/// Room for the most calls and SIP connections of a node. The table then takes 1 MB.
const SLOTS_MAX: u64 = 131_072;

/// `files` is the open-files limit. The table never shrinks, so a high descriptor need exist only for a moment.
pub(super) fn grow(files: u64) {
    let highest = i32::try_from(files.min(SLOTS_MAX).saturating_sub(1)).unwrap_or(0);
    if let Err(error) = fcntl_dupfd_cloexec(std::io::stderr(), highest) {
        tracing::warn!(%error, "cannot grow the table of file descriptors");
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_table_keeps_its_size() {
        super::grow(1_000);
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let slots = status.lines().find_map(|line| line.strip_prefix("FDSize:")).unwrap();
        assert!(slots.trim().parse::<u64>().unwrap() >= 1_000, "{slots}");
    }
}
