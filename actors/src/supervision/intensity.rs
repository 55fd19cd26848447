//! Restart intensity: the number of restarts that a supervisor allows before it gives up.

use std::collections::VecDeque;

/// The restarts within a sliding window.
#[derive(Debug, Clone)]
pub(crate) struct Intensity {
    restarts_max: usize,
    span_ms: u64,
    recent_ms: VecDeque<u64>,
}

impl Intensity {
    /// Allows at most `restarts_max` restarts within `span_ms`.
    pub(crate) fn new(restarts_max: usize, span_ms: u64) -> Self {
        Intensity { restarts_max, span_ms, recent_ms: VecDeque::new() }
    }

    /// Counts a restart at `now_ms`. Returns false if it exceeds the limit.
    pub(crate) fn allow(&mut self, now_ms: u64) -> bool {
        while self.recent_ms.front().is_some_and(|at| now_ms.saturating_sub(*at) >= self.span_ms) {
            self.recent_ms.pop_front();
        }
        if self.recent_ms.len() >= self.restarts_max {
            return false;
        }
        self.recent_ms.push_back(now_ms);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restarts_above_the_limit_are_refused_until_the_window_moves_on() {
        let mut intensity = Intensity::new(2, 1_000);
        assert!(intensity.allow(0) && intensity.allow(10));
        assert!(!intensity.allow(999));
        assert!(intensity.allow(1_000), "the first restart has left the window");
    }
}
