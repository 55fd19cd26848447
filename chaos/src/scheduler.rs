//! The event queue of a simulation, ordered by simulated time and then by insertion.

use std::collections::BTreeMap;

/// A queue of future events, and the simulated clock.
#[derive(Debug)]
pub struct Scheduler<H> {
    now_ms: u64,
    queue: BTreeMap<(u64, u64), H>,
    next_seq: u64,
}

impl<H> Scheduler<H> {
    /// An empty queue at time 0.
    #[expect(clippy::new_without_default, reason = "no caller needs a default scheduler")]
    pub fn new() -> Self {
        Scheduler { now_ms: 0, queue: BTreeMap::new(), next_seq: 0 }
    }

    /// Simulated time.
    pub fn now_ms(&self) -> u64 {
        self.now_ms
    }

    /// Schedules an event after a delay.
    pub fn schedule(&mut self, delay_ms: u64, event: H) {
        self.next_seq += 1;
        self.queue.insert((self.now_ms + delay_ms, self.next_seq), event);
    }

    /// Pops the next event up to `end_ms`, and advances the clock to it. If there is none, the clock advances to
    /// `end_ms`.
    pub fn next(&mut self, end_ms: u64) -> Option<H> {
        let Some(first) = self.queue.first_entry().filter(|first| first.key().0 <= end_ms) else {
            self.now_ms = end_ms;
            return None;
        };
        self.now_ms = first.key().0;
        Some(first.remove())
    }
}
