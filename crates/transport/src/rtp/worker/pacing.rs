//! Lets packets accumulate for a busy worker, as interrupt moderation does for a network card (decision 0074).

use super::READY_MAX;

/// With this many sessions, a worker is busy.
pub(super) const BUSY_SESSIONS: usize = 32;
/// The time from one of a busy worker's turns to the next.
const INTERVAL_US: u64 = 250;

/// Decides when a worker looks for packets again.
#[derive(Debug, Default)]
pub(super) struct Pacing {
    /// The `epoll` tokens of the last turn, sorted.
    last_ready: Vec<u64>,
    next_turn_us: u64,
}

impl Pacing {
    /// Notes the tokens that are ready in a turn.
    ///
    /// A turn reads one datagram per socket. So there is no pause while a socket has a backlog, as after a video key
    /// frame, or while more sockets are ready than one wait returns.
    pub(super) fn on_turn(&mut self, now_us: u64, sessions: usize, ready: impl Iterator<Item = u64> + Clone) {
        let has_backlog = ready.clone().any(|token| self.last_ready.binary_search(&token).is_ok());
        self.last_ready.clear();
        self.last_ready.extend(ready);
        self.last_ready.sort_unstable();
        let pauses =
            sessions >= BUSY_SESSIONS && !has_backlog && (1..READY_MAX).contains(&self.last_ready.len());
        self.next_turn_us = if pauses { now_us + INTERVAL_US } else { now_us };
    }

    /// The earliest time for the next turn.
    pub(super) fn next_turn_us(&self) -> u64 {
        self.next_turn_us
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The pause after each of these turns.
    fn pauses<const N: usize>(sessions: usize, turns: [&[u64]; N]) -> [u64; N] {
        let mut pacing = Pacing::default();
        turns.map(|ready| {
            pacing.on_turn(7, sessions, ready.iter().copied());
            pacing.next_turn_us() - 7
        })
    }

    #[test]
    fn only_a_busy_worker_with_packets_pauses() {
        assert_eq!(pauses(BUSY_SESSIONS - 1, [&[1], &[2]]), [0, 0]);
        assert_eq!(pauses(BUSY_SESSIONS, [&[1], &[2], &[]]), [INTERVAL_US, INTERVAL_US, 0]);
    }

    #[test]
    fn a_burst_at_one_socket_is_delayed_only_once() {
        assert_eq!(
            pauses(BUSY_SESSIONS, [&[9, 1, 2], &[3, 9], &[9], &[4]]),
            [INTERVAL_US, 0, 0, INTERVAL_US]
        );
    }

    #[test]
    fn a_worker_that_is_behind_does_not_pause() {
        let all: Vec<u64> = (0..).take(READY_MAX).collect();
        assert_eq!(pauses(BUSY_SESSIONS, [&all]), [0]);
    }
}
