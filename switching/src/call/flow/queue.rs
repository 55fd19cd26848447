//! Passes a caller's queue status and queue events from the replicated state to the call flow's queue step. Events wait
//! until the caller is answered.

use tandem_callflow::{Event, Standing, Turn};
use tandem_state::Cause;

use crate::call::Call;
use crate::machine::Now;

impl Call {
    /// Handles the caller's queue status; `None` if the queue no longer exists.
    pub(in crate::call) fn stands(&mut self, now: Now, standing: Option<Standing>) {
        let Some(mut standing) = standing else {
            return self.run(now, Event::Turn(Turn::Over("timeout".to_owned())));
        };
        match standing.turn.take_if(|_| !self.is_served()) {
            // The caller is not answered yet. If no step follows, the call is rejected with this cause.
            Some(Turn::Over(why)) => {
                let cause = if why == "full" { Cause::Busy } else { Cause::NoAnswer };
                self.running.iter_mut().for_each(|running| running.cause = Some(cause));
                return self.run(now, Event::Turn(Turn::Over(why)));
            }
            Some(offered) => self.turned(now, offered),
            None => {}
        }
        self.run(now, Event::Standing(standing));
    }

    /// The caller is offered to agents, or has been turned away from the queue.
    pub(in crate::call) fn turned(&mut self, now: Now, turn: Turn) {
        if self.is_served() {
            return self.run(now, Event::Turn(turn));
        }
        // The answer is still in progress.
        self.running.iter_mut().for_each(|running| running.turn = Some(turn.clone()));
    }

    /// Delivers the queue event that was waiting for the answer.
    pub(in crate::call) fn turns_if_due(&mut self, now: Now) {
        if let Some(turn) = self.running.as_mut().and_then(|running| running.turn.take()) {
            self.run(now, Event::Turn(turn));
        }
    }
}
