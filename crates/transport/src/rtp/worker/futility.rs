//! Saves the system calls of grants for a stream that the kernel cannot forward, such as one that leaves through IPsec.

/// A stream stays with the worker for [`PAUSE_US`] once the kernel has forwarded none of it for this long. Grants are
/// also futile while the worker reads a backlog. A pause for that would add to the load that has caused the backlog.
const FUTILE_US: u64 = 600_000;
const PAUSE_US: u64 = 4_000_000;

#[derive(Debug, Default)]
pub(super) struct Futility {
    /// The end of the first of the grants in a row under which the kernel has forwarded nothing.
    since_us: Option<u64>,
    last_us: u64,
    paused_until_us: u64,
}

impl Futility {
    pub(super) fn allows_grant(&self, now_us: u64) -> bool {
        now_us >= self.paused_until_us
    }

    /// A grant has ended, under which the kernel has forwarded this many packets.
    pub(super) fn note_grant(&mut self, forwarded: usize, now_us: u64) {
        // A stream that was silent begins again.
        let is_in_row = now_us.saturating_sub(std::mem::replace(&mut self.last_us, now_us)) < FUTILE_US;
        let since_us = self.since_us.filter(|_| is_in_row).unwrap_or(now_us);
        self.since_us = (forwarded == 0).then_some(since_us);
        if self.since_us.take_if(|since_us| now_us.saturating_sub(*since_us) >= FUTILE_US).is_some() {
            self.paused_until_us = now_us + PAUSE_US;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a stream is paused after futile grants that end this far apart.
    fn is_paused_after(grants: u64, apart_us: u64) -> bool {
        let mut futility = Futility::default();
        (1..=grants).for_each(|nth| futility.note_grant(0, nth * apart_us));
        !futility.allows_grant(grants * apart_us + 20_000)
    }

    #[test]
    fn only_a_stream_that_the_kernel_never_forwards_is_paused() {
        assert!(is_paused_after(40, 20_000));
        assert!(!is_paused_after(24, 2_000), "the backlog of a worker that was 480 ms late");
        assert!(!is_paused_after(5, 5_000_000), "comfort noise");
    }
}
