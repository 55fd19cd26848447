//! Decides when a node takes calls alone.
//!
//! A node cannot tell dead peers from a partition. Its 503 sends phones and carriers to a healthy side, and an answer
//! would keep them on the worse one. So it waits, and it stays out for as long as it hears of a quorum elsewhere.

/// The running time without a quorum before the mode begins.
pub const WAIT_MS: u64 = 10_000;
/// A longer gap between two observations is a pause, after which the node knows nothing about its peers.
const PAUSE_MS: u64 = 5_000;

/// A node's knowledge of the cluster at one moment.
#[derive(Debug, Clone, Copy, Default)]
pub struct Situation {
    /// On a clock that also runs during a pause.
    pub now_ms: u64,
    pub has_lease: bool,
    pub has_quorum: bool,
    /// A peer's public address has shown that the peer holds a lease.
    pub peer_has_quorum: bool,
    /// The node has diverged, was refused, or failed in `apply`.
    pub is_unfit: bool,
}

impl Situation {
    /// Whether a fit node knows of no quorum anywhere.
    pub(super) fn is_cut_off(self) -> bool {
        !(self.has_lease || self.has_quorum || self.peer_has_quorum || self.is_unfit)
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Mode {
    alone_ms: u64,
    observed_ms: Option<u64>,
    on_until_ms: u64,
}

impl Mode {
    pub(super) fn observe(&mut self, now: Situation, is_allowed: bool) {
        let gap_ms = self.observed_ms.replace(now.now_ms).map_or(0, |last| now.now_ms.saturating_sub(last));
        let is_over = now.has_lease || gap_ms >= PAUSE_MS;
        self.alone_ms = match self.alone_ms + gap_ms {
            _ if is_over || now.has_quorum => 0,
            // One lost probe must not start the mode.
            alone_ms if now.peer_has_quorum => alone_ms.min(WAIT_MS / 2),
            alone_ms => alone_ms,
        };
        // A node that has just found a quorum goes on until its lease has come.
        if is_over || now.peer_has_quorum || now.is_unfit || !is_allowed {
            self.on_until_ms = 0;
        } else if self.alone_ms >= WAIT_MS {
            self.on_until_ms = now.now_ms + PAUSE_MS;
        }
    }

    /// The mode ends by itself at this time, so that a woken node is silent before its next observation.
    pub(super) fn on_until_ms(&self) -> u64 {
        self.on_until_ms
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds, up to 40, at which the mode begins or ends. `None` stands for a pause.
    fn changes(situation: impl Fn(u64) -> Option<Situation>) -> Vec<u64> {
        let (mut mode, mut was_on) = (Mode::default(), false);
        let changes = |second: &u64| {
            let now_ms = second * 1_000;
            situation(*second).into_iter().for_each(|now| mode.observe(Situation { now_ms, ..now }, true));
            std::mem::replace(&mut was_on, now_ms < mode.on_until_ms()) != was_on
        };
        (0..=40).filter(changes).collect()
    }

    fn only(situation: Situation, during: std::ops::Range<u64>) -> Vec<u64> {
        changes(|second| Some(if during.contains(&second) { situation } else { Situation::default() }))
    }

    #[test]
    fn the_mode_begins_after_ten_seconds_and_ends_with_a_lease() {
        let alone = Situation::default();
        assert_eq!(only(Situation { has_lease: true, has_quorum: true, ..alone }, 20..21), [10, 20, 30]);
        assert_eq!(only(Situation { has_quorum: true, ..alone }, 20..41), [10, 24], "no lease comes");
        assert_eq!(only(Situation { has_quorum: true, ..alone }, 8..9), [18], "a link that flaps");
    }

    #[test]
    fn a_node_stays_out_while_a_peer_has_a_quorum_or_it_is_unfit() {
        let alone = Situation::default();
        assert_eq!(only(Situation { peer_has_quorum: true, ..alone }, 0..30), [34]);
        assert_eq!(only(Situation { peer_has_quorum: true, ..alone }, 15..41), [10, 15]);
        assert_eq!(only(Situation { is_unfit: true, ..alone }, 0..41), [0; 0]);
    }

    #[test]
    fn a_pause_does_not_count_and_a_woken_node_waits_again() {
        let paused = |during: std::ops::Range<u64>| {
            changes(|second| (!during.contains(&second)).then(Situation::default))
        };
        assert_eq!(paused(1..20), [30]);
        assert_eq!(paused(13..25), [10, 17, 35]);
    }
}
