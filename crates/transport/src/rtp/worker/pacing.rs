//! Lets packets accumulate for a busy worker, as interrupt moderation does for a network card (decision 0074).
//!
//! The pause only saves wake-ups. So a worker that is awake goes on until it finds nothing, and pauses after that.

/// With this many sessions, a worker is busy.
pub(super) const BUSY_SESSIONS: usize = 32;
/// The shortest time from one of a busy worker's wake-ups to the next.
const INTERVAL_US: u64 = 150;

/// Decides when a worker looks for packets again.
#[derive(Debug, Default)]
pub(super) struct Pacing {
    /// Set from the turn in which a busy worker wakes, until one in which it finds nothing.
    awake_since_us: Option<u64>,
    next_turn_us: u64,
}

impl Pacing {
    /// Notes whether any socket is ready in a turn.
    pub(super) fn on_turn(&mut self, now_us: u64, sessions: usize, is_any_ready: bool) {
        if is_any_ready && sessions >= BUSY_SESSIONS {
            self.awake_since_us.get_or_insert(now_us);
        } else if let Some(since_us) = self.awake_since_us.take() {
            self.next_turn_us = since_us + INTERVAL_US;
        }
    }

    /// Whether the next turn may wait for a packet. Otherwise it takes only those that have arrived.
    pub(super) fn may_wait(&self) -> bool {
        self.awake_since_us.is_none()
    }

    /// The earliest time for the next turn.
    pub(super) fn next_turn_us(&self) -> u64 {
        self.next_turn_us
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// After each of these turns, which are 10 us apart: the pause, and whether the next turn may wait.
    fn pauses<const N: usize>(sessions: usize, turns: [bool; N]) -> [(u64, bool); N] {
        let (mut pacing, mut now_us) = (Pacing::default(), 0);
        turns.map(|is_any_ready| {
            now_us += 10;
            pacing.on_turn(now_us, sessions, is_any_ready);
            let pause_us = pacing.next_turn_us().saturating_sub(now_us);
            now_us += pause_us;
            (pause_us, pacing.may_wait())
        })
    }

    #[test]
    fn only_a_busy_worker_with_packets_pauses() {
        assert_eq!(pauses(BUSY_SESSIONS - 1, [true, false]), [(0, true); 2]);
        assert_eq!(pauses(BUSY_SESSIONS, [false, false]), [(0, true); 2]);
    }

    #[test]
    fn a_worker_pauses_only_when_it_has_caught_up_and_only_for_the_rest_of_the_interval() {
        assert_eq!(
            pauses(BUSY_SESSIONS, [true, true, false, false]),
            [(0, false), (0, false), (INTERVAL_US - 20, true), (0, true)]
        );
    }
}
