//! Decides when a group of proposals is sent. Each log entry costs every node messages, wake-ups and a flush, so
//! a busy node lets its calls share fewer entries.

use std::time::Duration;

use tandem_state::Command;
use tokio::time::Instant;

/// How long background proposals wait for others to share a group with.
const LINGER: Duration = Duration::from_millis(30);
/// How long a free call's creation waits for an immediate answer.
const ANSWER_WAIT: Duration = Duration::from_millis(5);
/// The time between a busy node's groups of calls. The runtime's timer adds up to 1 ms.
const CALL_INTERVAL: Duration = Duration::from_millis(3);
/// The time between a busy node's groups of bindings and subscriptions.
const PHONE_INTERVAL: Duration = Duration::from_millis(20);
/// A node is busy after this many proposals in one [`WINDOW`], which is about 100 calls per second.
const BUSY_PROPOSALS: usize = 30;
const WINDOW: Duration = Duration::from_millis(100);

/// How long a proposal may wait for others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Urgency {
    /// Nothing waits for it.
    Background,
    /// It creates a call whose phones ring meanwhile. The wait is short, because the call would be lost with its node.
    Ringing,
    /// A REGISTER or a SUBSCRIBE waits for it.
    Phone,
    /// A call waits for it. Calls arrive independently, so a short delay does not lower their rate.
    Call,
    /// Its sender may have the next command ready, as a script does.
    Immediate,
}

impl Urgency {
    pub(crate) fn of(command: &Command) -> Urgency {
        match command.call() {
            _ if !command.is_awaited() => Urgency::Background,
            Some(_) if command.rings_meanwhile() => Urgency::Ringing,
            Some(_) => Urgency::Call,
            None if command.is_for_phone() => Urgency::Phone,
            None => Urgency::Immediate,
        }
    }
}

/// This node's recent groups.
pub(crate) struct Pacing {
    last_sent: Instant,
    window_start: Instant,
    proposals: usize,
    is_busy: bool,
}

impl Pacing {
    pub(crate) fn new(now: Instant) -> Pacing {
        Pacing { last_sent: now, window_start: now, proposals: 0, is_busy: false }
    }

    pub(crate) fn on_sent(&mut self, now: Instant, proposals: usize) {
        let elapsed = now.duration_since(self.window_start);
        if elapsed >= WINDOW {
            self.is_busy = elapsed < 2 * WINDOW && self.proposals >= BUSY_PROPOSALS;
            (self.window_start, self.proposals) = (now, 0);
        }
        self.proposals += proposals;
        self.last_sent = now;
    }

    /// The latest time at which a group with such a proposal is sent, if the proposal came at `arrived`.
    pub(crate) fn due(&self, arrived: Instant, urgency: Urgency) -> Instant {
        match urgency {
            Urgency::Background => arrived + LINGER,
            Urgency::Ringing => arrived + ANSWER_WAIT,
            Urgency::Call if self.is_busy => arrived.max(self.last_sent + CALL_INTERVAL),
            Urgency::Phone if self.is_busy => arrived.max(self.last_sent + PHONE_INTERVAL),
            Urgency::Call | Urgency::Phone | Urgency::Immediate => arrived,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The waits of each urgency, in milliseconds, right after one second with this many proposals.
    fn waits_after(per_second: u32) -> [u128; 5] {
        let began = Instant::now();
        let mut pacing = Pacing::new(began);
        (1..=per_second).for_each(|nth| pacing.on_sent(began + Duration::from_secs(1) * nth / per_second, 1));
        let now = began + Duration::from_secs(1);
        [Urgency::Background, Urgency::Ringing, Urgency::Phone, Urgency::Call, Urgency::Immediate]
            .map(|urgency| pacing.due(now, urgency).duration_since(now).as_millis())
    }

    #[test]
    fn calls_and_phones_wait_for_each_other_only_on_a_busy_node() {
        assert_eq!(waits_after(200), [30, 5, 0, 0, 0]);
        assert_eq!(waits_after(400), [30, 5, 20, 3, 0]);
    }
}
