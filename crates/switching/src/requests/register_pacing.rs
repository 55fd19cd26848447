//! Overload control for registration storms: limits how many REGISTERs wait for the Raft log, and spreads the rest out
//! with 503 and `Retry-After`.
//!
//! After a power cut, all phones of a town register in the same second. Each new binding is a log entry, and an
//! overloaded log delays every request until it is retransmitted, which adds more load. So only a bounded number are
//! pending (in flight or queued). Each further request gets a retry slot: the next free one at the measured commit
//! rate, plus random jitter so that the retries do not arrive together.
//!
//! A retry slot is not a reservation: it uses no memory, and any request that finds room is admitted. Refreshes need no
//! log entry and are never paced. Under overload, requests without credentials are also challenged only at the commit
//! rate, because the node would have no capacity for the authenticated retries.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PacerLimits {
    /// The maximum number of registrations being committed at once.
    pub in_flight_max: usize,
    /// The approximate maximum wait in the queue. It should be less than a phone's retransmission interval.
    pub waiting_ms: u64,
    /// The maximum queue length, however high the commit rate is.
    pub waiting_max: usize,
    /// The commits per second assumed before the first measurement.
    pub initial_rate: u64,
    /// The longest deferral, excluding jitter.
    pub deferral_max_ms: u64,
}

impl Default for PacerLimits {
    fn default() -> Self {
        PacerLimits {
            in_flight_max: 256,
            waiting_ms: 500,
            waiting_max: 2_048,
            initial_rate: 500,
            deferral_max_ms: 120_000,
        }
    }
}

/// The window over which the commit rate is measured.
const WINDOW_MS: u64 = 1_000;
/// A shorter window that suffices once half of `in_flight_max` have completed. Commits come in batches, so a smaller
/// sample would see all or nothing.
const WINDOW_MIN_MS: u64 = 100;
/// Overload lasts this long after the last deferral.
const OVERLOAD_MS: u64 = 1_000;
/// The floor for the measured rate, so that a stalled Raft log does not defer phones for a day.
const RATE_MIN_MILLI: u64 = 10_000;
/// The minimum range of the jitter.
const JITTER_MIN_US: u64 = 1_000_000;
/// The range of the jitter is the wait divided by this.
const JITTER_DIVISOR: u64 = 4;

/// The pacer's decision on a request that needs a Raft log entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PacerDecision {
    /// There is room. After [`RegisterPacer::acquire`], the request holds a slot until [`RegisterPacer::release`].
    Admitted,
    /// The phone must retry later.
    Deferred { retry_after_s: u64 },
}

/// Admits or defers registrations. All times are on the steady clock.
#[derive(Debug, Clone)]
pub struct RegisterPacer {
    limits: PacerLimits,
    pending: usize,
    /// Commits per 1,000 seconds.
    rate_milli: u64,
    measured: bool,
    /// Open only while the Raft log is saturated, because only then do its commits show its capacity.
    window: Option<Window>,
    /// The latest retry slot that was given out, in microseconds.
    last_slot_us: u64,
    /// Challenged requests that are expected back with credentials, in thousandths, as of `expected_at_ms`.
    expected_milli: u64,
    expected_at_ms: u64,
    overloaded_until_ms: u64,
}

/// A measurement of the commit rate in progress.
#[derive(Debug, Clone, Copy)]
struct Window {
    since_ms: u64,
    done: u64,
}

impl RegisterPacer {
    pub fn new(limits: PacerLimits) -> Self {
        RegisterPacer {
            limits,
            pending: 0,
            rate_milli: limits.initial_rate.saturating_mul(1_000).max(RATE_MIN_MILLI),
            measured: false,
            window: None,
            last_slot_us: 0,
            expected_milli: 0,
            expected_at_ms: 0,
            overloaded_until_ms: 0,
        }
    }

    /// The number of registrations in flight or queued.
    pub fn pending(&self) -> usize {
        self.pending
    }

    pub fn in_flight_max(&self) -> usize {
        self.limits.in_flight_max
    }

    /// Commits per second, as last measured under saturation.
    pub fn rate(&self) -> u64 {
        self.rate_milli / 1_000
    }

    /// Whether a request was deferred recently. If so, it pays to pace requests before authenticating them.
    pub fn is_overloaded(&self, now_ms: u64) -> bool {
        now_ms < self.overloaded_until_ms
    }

    /// Takes a slot, if there is room. `random` is any random number.
    pub fn acquire(&mut self, now_ms: u64, random: u64) -> PacerDecision {
        let decision = self.check(now_ms, random);
        self.pending += usize::from(decision == PacerDecision::Admitted);
        decision
    }

    /// Checks for room before authentication, without taking a slot.
    pub fn check(&mut self, now_ms: u64, random: u64) -> PacerDecision {
        if self.pending >= self.pending_max() {
            return self.defer(now_ms, random);
        }
        PacerDecision::Admitted
    }

    /// Decides whether to challenge a request without credentials during [overload](RegisterPacer::is_overloaded).
    /// Takes no slot.
    pub fn challenge(&mut self, now_ms: u64, random: u64) -> PacerDecision {
        let back = now_ms.saturating_sub(self.expected_at_ms).saturating_mul(self.rate_milli) / 1_000;
        self.expected_at_ms = now_ms;
        self.expected_milli = self.expected_milli.saturating_sub(back);
        let expected = usize::try_from(self.expected_milli.div_ceil(1_000)).unwrap_or(usize::MAX);
        if self.pending.saturating_add(expected) >= self.pending_max() {
            return self.defer(now_ms, random);
        }
        self.expected_milli += 1_000;
        PacerDecision::Admitted
    }

    /// Releases the slot of a finished request, whatever its outcome.
    pub fn release(&mut self, now_ms: u64) {
        let busy = self.pending >= self.limits.in_flight_max;
        self.pending = self.pending.saturating_sub(1);
        let window = self.window.map(|window| Window { done: window.done + 1, ..window });
        let length_ms = window.map_or(0, |window| now_ms.saturating_sub(window.since_ms));
        self.window = match window {
            Some(window) if self.is_enough(window.done, length_ms) => {
                self.measured(window.done, length_ms);
                None
            }
            window => window,
        };
        if !busy {
            self.window = None;
        } else if self.window.is_none() {
            self.window = Some(Window { since_ms: now_ms, done: 0 });
        }
    }

    fn is_enough(&self, done: u64, length_ms: u64) -> bool {
        let many = usize::try_from(done).unwrap_or(usize::MAX) >= self.limits.in_flight_max / 2;
        length_ms >= WINDOW_MS || (many && length_ms >= WINDOW_MIN_MS)
    }

    fn measured(&mut self, done: u64, length_ms: u64) {
        let seen = (done.saturating_mul(1_000_000) / length_ms.max(1)).max(RATE_MIN_MILLI);
        self.rate_milli = if self.measured { (self.rate_milli + seen) / 2 } else { seen };
        self.measured = true;
    }

    /// The requests in flight, plus as many as can follow within `waiting_ms`.
    fn pending_max(&self) -> usize {
        let waiting = self.rate_milli.saturating_mul(self.limits.waiting_ms) / 1_000_000;
        let waiting = usize::try_from(waiting).unwrap_or(usize::MAX).min(self.limits.waiting_max);
        self.limits.in_flight_max.saturating_add(waiting)
    }

    /// Assigns the next free retry slot, plus jitter.
    fn defer(&mut self, now_ms: u64, random: u64) -> PacerDecision {
        self.overloaded_until_ms = now_ms.saturating_add(OVERLOAD_MS);
        let now_us = now_ms.saturating_mul(1_000);
        let slot_us = 1_000_000_000 / self.rate_milli;
        let pending_us = slot_us.saturating_mul(u64::try_from(self.pending).unwrap_or(u64::MAX));
        let latest_us = now_us.saturating_add(self.limits.deferral_max_ms.saturating_mul(1_000));
        let free_us = self.last_slot_us.max(now_us.saturating_add(pending_us)).saturating_add(slot_us);
        self.last_slot_us = free_us.min(latest_us);
        let wait_us = self.last_slot_us.saturating_sub(now_us);
        let jitter_us = (wait_us / JITTER_DIVISOR).max(JITTER_MIN_US);
        let wait_us = wait_us.saturating_add(random % jitter_us);
        PacerDecision::Deferred { retry_after_s: wait_us.div_ceil(1_000_000) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two in flight, one queued, ten commits per second, and deferrals of up to 20 s.
    fn pacer() -> RegisterPacer {
        RegisterPacer::new(PacerLimits {
            in_flight_max: 2,
            waiting_ms: 100,
            waiting_max: 1,
            initial_rate: 10,
            deferral_max_ms: 20_000,
        })
    }

    fn filled() -> RegisterPacer {
        let mut pacer = pacer();
        for _ in 0..3 {
            assert_eq!(pacer.acquire(0, 0), PacerDecision::Admitted);
        }
        pacer
    }

    fn later(retry_after_s: u64) -> PacerDecision {
        PacerDecision::Deferred { retry_after_s }
    }

    #[test]
    fn slots_are_limited_and_a_released_slot_is_reused() {
        let mut pacer = filled();
        assert!(!pacer.is_overloaded(0));
        assert_eq!((pacer.acquire(0, 0), pacer.pending(), pacer.is_overloaded(999)), (later(1), 3, true));
        assert_eq!(pacer.check(0, 0), later(1));
        pacer.release(10);
        assert_eq!((pacer.check(10, 0), pacer.pending()), (PacerDecision::Admitted, 2));
        assert_eq!((pacer.acquire(10, 0), pacer.pending()), (PacerDecision::Admitted, 3));
        assert!(!pacer.is_overloaded(1_000));
    }

    #[test]
    fn retry_slots_are_spaced_at_the_commit_rate() {
        let mut pacer = filled();
        let slots: Vec<PacerDecision> = (0..60).map(|_| pacer.acquire(0, 0)).collect();
        // The three pending requests take 0.3 s; the n-th retry slot is n tenths of a second after them.
        let expected: Vec<PacerDecision> =
            (1..=60).map(|nth: u64| later((300 + nth * 100).div_ceil(1_000))).collect();
        assert_eq!(slots, expected);
        assert_eq!(pacer.acquire(5_000, 0), later(2), "five seconds of retry slots have passed");
    }

    #[test]
    fn jitter_spans_a_second_or_a_quarter_of_the_wait() {
        let mut pacer = filled();
        assert_eq!(pacer.acquire(0, 999_999), later(2), "0.4 s plus up to 1 s of jitter");
        (0..100).for_each(|_| _ = pacer.acquire(0, 0));
        // The 102nd retry slot: 10.5 s plus up to 2.6 s of jitter.
        let mut other = pacer.clone();
        assert_eq!((pacer.acquire(0, 0), other.acquire(0, 2_624_999)), (later(11), later(14)));
    }

    #[test]
    fn no_deferral_exceeds_the_limit_plus_jitter() {
        let mut pacer = filled();
        (0..10_000).for_each(|_| _ = pacer.acquire(0, 0));
        assert_eq!((pacer.acquire(0, 0), pacer.acquire(0, u64::MAX)), (later(20), later(25)));
    }

    #[test]
    fn the_commit_rate_is_measured_under_saturation() {
        let mut pacer = filled();
        // The first commit opens the window, and is not counted.
        for at in 0..=200 {
            pacer.release(500 + at * 5);
            assert_eq!(pacer.acquire(500 + at * 5, 0), PacerDecision::Admitted);
        }
        assert_eq!(pacer.rate(), 200, "one in 5 ms");
        for at in 0..200 {
            pacer.release(1_505 + at * 10);
            assert_eq!(pacer.acquire(1_505 + at * 10, 0), PacerDecision::Admitted);
        }
        assert_eq!(pacer.rate(), 100, "one in 10 ms, for two seconds");
    }

    #[test]
    fn batched_commits_are_averaged_and_idle_time_is_ignored() {
        let mut pacer = filled();
        for group in 0..=10 {
            for _ in 0..30 {
                pacer.release(group * 200);
                assert_eq!(pacer.acquire(group * 200, 0), PacerDecision::Admitted);
            }
        }
        assert!((140..=180).contains(&pacer.rate()), "thirty in 200 ms, seen {}", pacer.rate());
        let busy = pacer.rate();
        (0..3).for_each(|_| pacer.release(2_010));
        for at in 1..100 {
            assert_eq!(pacer.acquire(3_000 + at * 200, 0), PacerDecision::Admitted);
            pacer.release(3_000 + at * 200);
        }
        assert_eq!(pacer.rate(), busy, "an unsaturated log does not change the rate");
    }

    #[test]
    fn the_measured_rate_of_a_stalled_log_has_a_floor() {
        let mut pacer = filled();
        for at in [0, 60_000] {
            pacer.release(at);
            assert_eq!(pacer.acquire(at, 0), PacerDecision::Admitted);
        }
        assert_eq!(pacer.rate(), 10);
    }

    #[test]
    fn requests_without_credentials_are_challenged_at_the_commit_rate() {
        let mut pacer = filled();
        assert_eq!(pacer.challenge(0, 0), later(1), "the authenticated retry would find no room");
        (0..3).for_each(|_| pacer.release(100));
        let admitted = |pacer: &mut RegisterPacer, at| {
            (0..9).filter(|_| pacer.challenge(at, 0) == PacerDecision::Admitted).count()
        };
        assert_eq!(admitted(&mut pacer, 100), 3);
        assert_eq!(admitted(&mut pacer, 199), 0);
        assert_eq!(admitted(&mut pacer, 300), 2, "two more in a fifth of a second");
        assert_eq!(pacer.pending(), 0, "a challenge takes no slot");
    }
}
