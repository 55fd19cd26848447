//! Passes a caller's queue status and queue events from the replicated state to the call flow's queue step. Events wait
//! until the caller is answered.

use tandem_callflow::{Event, QueueDecision, QueueStatus};
use tandem_state::Cause;

use crate::call::Call;
use crate::machine::Now;

impl Call {
    /// Handles the caller's queue status; `None` if the queue no longer exists.
    pub(in crate::call) fn on_queue_status(&mut self, now: Now, status: Option<QueueStatus>) {
        let Some(mut status) = status else {
            return self.run_step(now, Event::QueueDecision(QueueDecision::Ended("timeout".to_owned())));
        };
        match status.decision.take_if(|_| !self.legs.is_in_flow()) {
            // The caller is not answered yet. If no step follows, the call is rejected with this cause.
            Some(QueueDecision::Ended(why)) => {
                let cause = if why == "full" { Cause::Busy } else { Cause::NoAnswer };
                self.flow.running.iter_mut().for_each(|running| running.cause = Some(cause));
                return self.run_step(now, Event::QueueDecision(QueueDecision::Ended(why)));
            }
            Some(offered) => self.on_queue_event(now, offered),
            None => {}
        }
        self.run_step(now, Event::QueueStatus(status));
    }

    /// The caller is offered to agents, or has been turned away from the queue.
    pub(in crate::call) fn on_queue_event(&mut self, now: Now, queue_event: QueueDecision) {
        if self.legs.is_in_flow() {
            return self.run_step(now, Event::QueueDecision(queue_event));
        }
        // The answer is still in progress.
        self.flow
            .running
            .iter_mut()
            .for_each(|running| running.pending_queue_event = Some(queue_event.clone()));
    }

    /// Delivers the queue event that was waiting for the answer.
    pub(in crate::call) fn deliver_pending_queue_event(&mut self, now: Now) {
        if let Some(queue_event) =
            self.flow.running.as_mut().and_then(|running| running.pending_queue_event.take())
        {
            self.run_step(now, Event::QueueDecision(queue_event));
        }
    }
}
