//! Lease timing parameters, and the constraints between them.

use super::AUTHORITY_EARLY_MS;

/// The assumed bound on clock drift between two nodes, in parts per thousand.
pub const DRIFT_PER_MILLE: u64 = 10;

/// The durations that leases depend on, in milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LeaseTiming {
    /// How long a renewal is valid.
    pub lease_ms: u64,
    /// How often a node renews.
    pub renew_ms: u64,
    /// The extra time that other nodes wait before they expire a lease.
    pub margin_ms: u64,
    /// The worst-case duration of a leader election.
    pub election_ms: u64,
    /// The 99th percentile of commit latency.
    pub commit_ms: u64,
}

/// Inconsistent lease timing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum LeaseTimingError {
    /// A healthy node would lose its lease in an election.
    #[error(
        "a lease of {lease_ms} ms is too short: it must exceed the sum of renew interval, election, commit and \
         margin (at least {early_ms} ms), which is {needed_ms} ms; raise the lease or shorten one of them",
        early_ms = AUTHORITY_EARLY_MS
    )]
    LeaseTooShort {
        lease_ms: u64,
        /// The lease must be longer than this.
        needed_ms: u64,
    },
    /// The lease is longer than the state machine accepts.
    #[error("a lease of {lease_ms} ms is too long: the maximum is {max_ms} ms")]
    LeaseTooLong { lease_ms: u64, max_ms: u64 },
    /// Clock drift could let two nodes act at once.
    #[error(
        "a margin of {margin_ms} ms is too short to cover clock drift: this lease needs at least {needed_ms} ms"
    )]
    MarginTooShort { margin_ms: u64, needed_ms: u64 },
    /// The renew interval is zero.
    #[error("the renew interval must be at least 1 ms")]
    NoInterval,
}

impl LeaseTiming {
    /// Checks that the durations are consistent.
    pub fn check(&self) -> Result<(), LeaseTimingError> {
        let (lease_ms, margin_ms) = (self.lease_ms, self.margin_ms);
        if self.renew_ms == 0 {
            return Err(LeaseTimingError::NoInterval);
        }
        // The holder stops acting before the lease ends, however short the margin is.
        let early_ms = margin_ms.max(AUTHORITY_EARLY_MS);
        let spans = [self.renew_ms, self.election_ms, self.commit_ms, early_ms];
        let needed_ms = spans.into_iter().fold(0, u64::saturating_add);
        if lease_ms <= needed_ms {
            return Err(LeaseTimingError::LeaseTooShort { lease_ms, needed_ms });
        }
        let max_ms = crate::bounds::LEASE_MS_MAX;
        if lease_ms > max_ms {
            return Err(LeaseTimingError::LeaseTooLong { lease_ms, max_ms });
        }
        // Both clocks are read in whole milliseconds.
        let needed_ms = (lease_ms * DRIFT_PER_MILLE).div_ceil(1000) + 2;
        if margin_ms < needed_ms {
            return Err(LeaseTimingError::MarginTooShort { margin_ms, needed_ms });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DEFAULT: LeaseTiming =
        LeaseTiming { lease_ms: 1_800, renew_ms: 400, margin_ms: 200, election_ms: 700, commit_ms: 250 };

    #[test]
    fn the_default_timing_is_consistent() {
        assert_eq!(DEFAULT.check(), Ok(()));
    }

    #[test]
    fn a_lease_must_outlast_an_election_between_two_renewals() {
        let short = LeaseTiming { lease_ms: 1_550, ..DEFAULT };
        assert_eq!(short.check(), Err(LeaseTimingError::LeaseTooShort { lease_ms: 1_550, needed_ms: 1_550 }));
        let message = short.check().unwrap_err().to_string();
        assert!(message.contains("1550 ms; raise the lease"), "{message}");
    }

    #[test]
    fn a_short_margin_does_not_offset_the_early_end_of_authority() {
        let thin = LeaseTiming { margin_ms: 20, ..DEFAULT };
        let short = LeaseTiming { lease_ms: 1_550, ..thin };
        assert_eq!(short.check(), Err(LeaseTimingError::LeaseTooShort { lease_ms: 1_550, needed_ms: 1_550 }));
        assert_eq!(LeaseTiming { lease_ms: 1_551, ..thin }.check(), Ok(()));
    }

    #[test]
    fn the_margin_must_cover_clock_drift() {
        let thin = LeaseTiming { margin_ms: 19, ..DEFAULT };
        assert_eq!(thin.check(), Err(LeaseTimingError::MarginTooShort { margin_ms: 19, needed_ms: 20 }));
        assert_eq!(LeaseTiming { margin_ms: 20, ..DEFAULT }.check(), Ok(()));
    }

    #[test]
    fn durations_out_of_bounds_are_refused() {
        let long = LeaseTiming { lease_ms: 60_001, margin_ms: 1_000, ..DEFAULT };
        assert_eq!(long.check(), Err(LeaseTimingError::LeaseTooLong { lease_ms: 60_001, max_ms: 60_000 }));
        assert_eq!(LeaseTiming { renew_ms: 0, ..DEFAULT }.check(), Err(LeaseTimingError::NoInterval));
        let endless = LeaseTiming { election_ms: u64::MAX, ..DEFAULT };
        assert!(matches!(endless.check(), Err(LeaseTimingError::LeaseTooShort { .. })));
    }
}
