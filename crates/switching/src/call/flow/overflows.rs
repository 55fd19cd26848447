//! Ends loops of ring groups and queues. Each overflows a call only once, as an extension forwards it only once.

use tandem_callflow::{Event, QueueStatus};
use tandem_state::calls::QUEUE_TARGET;

/// The groups and queues that have overflowed a call since its caller last pressed a key. It is not replicated, so a
/// loop has one more round after a takeover.
#[derive(Debug, Clone, Default)]
pub(super) struct Overflows(Vec<String>);

impl Overflows {
    pub(super) fn note(&mut self, group: String) {
        self.0.push(group);
    }

    /// A caller who has left by a key is in no loop.
    pub(super) fn note_queue(&mut self, queue: &str, outcome: &str) {
        self.0.extend((!is_key(outcome)).then(|| format!("{QUEUE_TARGET}{queue}")));
    }

    /// Leaves a queue only its exit key, if it has overflowed the call before.
    pub(super) fn end_queue_loop(&self, queue: &str, status: &mut QueueStatus) {
        if self.0.iter().any(|one| one.strip_prefix(QUEUE_TARGET) == Some(queue)) {
            status.exits.targets.retain(|outcome, _| is_key(outcome));
        }
    }

    /// A caller who presses a key is in no loop.
    pub(super) fn forget(&mut self) {
        self.0.clear();
    }

    /// Removes the overflow from a turn of `group`, if that has overflowed the call before.
    pub(super) fn end_loop(&self, group: Option<&str>, event: &mut Event) {
        if let Event::RingTurn(turn) = event
            && self.0.iter().any(|one| Some(one.as_str()) == group)
        {
            turn.overflow = None;
        }
    }
}

fn is_key(outcome: &str) -> bool {
    outcome.len() == 1
}

#[cfg(test)]
mod tests {
    use tandem_callflow::RingTurn;

    use super::*;

    fn overflows(earlier: &Overflows, group: &str) -> bool {
        let turn = RingTurn { overflow: Some("flow:menu".to_owned()), ..RingTurn::default() };
        let mut event = Event::RingTurn(Box::new(turn));
        earlier.end_loop(Some(group), &mut event);
        matches!(event, Event::RingTurn(turn) if turn.overflow.is_some())
    }

    #[test]
    fn a_group_overflows_again_only_after_a_key() {
        let mut earlier = Overflows::default();
        earlier.note("front".to_owned());
        assert_eq!(["front", "sales"].map(|group| overflows(&earlier, group)), [false, true]);
        earlier.forget();
        assert!(overflows(&earlier, "front"));
    }
}
