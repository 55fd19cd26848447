//! Passes a caller's queue status and queue events from the replicated state to the call flow's queue step. Events wait
//! until the caller is answered.

use tandem_callflow::{Action, Event, QueueDecision, QueueStatus};
use tandem_state::Cause;

use super::position::FlowPosition;
use crate::call::{Call, CheckpointState, Creation};
use crate::machine::Now;

/// How soon a step asks again for a status that had to wait for a checkpoint.
const REQUERY_MS: u64 = 20;

fn ends_wait(position: &FlowPosition, status: &QueueStatus) -> bool {
    let actions =
        position.progress.clone().handle_event(&position.flow.steps, Event::QueueStatus(status.clone()));
    matches!(actions.first(), Some(Action::End(_) | Action::Enter { .. } | Action::LeaveQueue { .. }))
}

impl Call {
    /// Handles the caller's queue status; `None` if the queue no longer exists.
    pub(in crate::call) fn on_queue_status(&mut self, now: Now, status: Option<QueueStatus>) {
        let Some(mut status) = status else {
            return self.run_step(now, Event::QueueDecision(QueueDecision::Ended("timeout".to_owned())));
        };
        let Some(running) = &mut self.flow.running else { return };
        let Some(queue) = running.position.current_queue().map(|(name, _)| name.to_owned()) else { return };
        running.survey = status.survey.take();
        running.overflows.end_queue_loop(&queue, &mut status);
        let is_end = |(of, event): &mut (String, QueueDecision)| {
            *of == queue && matches!(event, QueueDecision::Ended(_))
        };
        status.decision = running.pending_queue_event.take_if(is_end).map(|(_, end)| end).or(status.decision);
        // The statistics and the timeline know only of a caller whose arrival is committed.
        let is_uncommitted = match self.legs.creation {
            Creation::Pending => true,
            Creation::Created => running.needs_checkpoint || self.checkpoint_state != CheckpointState::Idle,
            Creation::Missing => false,
        };
        if is_uncommitted && ends_wait(&running.position, &status) {
            return running.wake_ms = Some(now.steady_ms.saturating_add(REQUERY_MS));
        }
        match &status.decision {
            _ if self.legs.is_in_flow() => {}
            // The caller is not answered yet. If nothing follows, the call is rejected with this cause.
            Some(QueueDecision::Ended(why)) => {
                running.cause = Some(if why == "full" { Cause::Busy } else { Cause::NoAnswer })
            }
            Some(_) => running.pending_queue_event = status.decision.take().map(|offer| (queue, offer)),
            None => {}
        }
        self.run_step(now, Event::QueueStatus(status));
    }

    /// The caller is offered to agents, or has been turned away. The event of a queue that it has left is dropped.
    pub(in crate::call) fn on_queue_event(&mut self, now: Now, queue: String, decision: QueueDecision) {
        let Some(running) = &mut self.flow.running else { return };
        if running.position.current_queue().is_none_or(|(name, _)| name != queue) {
            return;
        }
        if !self.legs.is_in_flow() {
            return running.pending_queue_event = Some((queue, decision));
        }
        if matches!(decision, QueueDecision::Ended(_)) {
            // The step asks for its status, which has the queue's present destinations.
            running.pending_queue_event = Some((queue, decision));
            return self.run_step(now, Event::TimerExpired);
        }
        self.run_step(now, Event::QueueDecision(decision));
    }

    /// Delivers the queue event that was waiting for the answer.
    pub(in crate::call) fn deliver_pending_queue_event(&mut self, now: Now) {
        if let Some((queue, decision)) =
            self.flow.running.as_mut().and_then(|running| running.pending_queue_event.take())
        {
            self.on_queue_event(now, queue, decision);
        }
    }
}
