//! A caller in a queue: what the log says of him goes to his callflow's step, once he hears the switch.

use tandem_callflow::{Event, Standing, Turn};
use tandem_state::Cause;

use crate::call::Call;
use crate::machine::Now;

impl Call {
    /// How he stands, as the node sees it.
    pub(in crate::call) fn stands(&mut self, now: Now, standing: Option<Standing>) {
        let Some(mut standing) = standing else {
            return self.run(now, Event::Turn(Turn::Over("timeout".to_owned())));
        };
        match standing.turn.take_if(|_| !self.is_served()) {
            // Nobody has answered him: where nothing follows, he hears why.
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

    /// It is his turn, or he waits no longer.
    pub(in crate::call) fn turned(&mut self, now: Now, turn: Turn) {
        if self.is_served() {
            return self.run(now, Event::Turn(turn));
        }
        // He is being answered.
        self.running.iter_mut().for_each(|running| running.turn = Some(turn.clone()));
    }

    /// He hears the switch now.
    pub(in crate::call) fn turns_if_due(&mut self, now: Now) {
        if let Some(turn) = self.running.as_mut().and_then(|running| running.turn.take()) {
            self.run(now, Event::Turn(turn));
        }
    }
}
