//! Ends loops of ring groups. A group overflows a call only once, as an extension forwards it only once.

use tandem_callflow::Event;

/// The ring groups that have overflowed a call since its caller last pressed a key. It is not replicated, so a loop
/// has one more round after a takeover.
#[derive(Debug, Clone, Default)]
pub(super) struct Overflows(Vec<String>);

impl Overflows {
    pub(super) fn note(&mut self, group: String) {
        self.0.push(group);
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
