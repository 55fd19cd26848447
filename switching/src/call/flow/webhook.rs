//! The webhook requests of a call flow's `http` step.

use tandem_callflow::{Event, WebhookReply, WebhookRequest};

use crate::call::{Call, Effect};
use crate::machine::Now;

impl Call {
    pub(in crate::call) fn send_webhook(&mut self, webhook: WebhookRequest) {
        let Some(running) = &mut self.flow_state else { return };
        running.webhook_requests += 1;
        let number = running.webhook_requests;
        self.emit(Effect::Webhook { number, webhook: Box::new(webhook) });
    }

    /// Passes a webhook response to the step. A late response to an earlier request is ignored.
    pub(in crate::call) fn on_webhook_response(&mut self, now: Now, number: u32, answer: WebhookReply) {
        if self.flow_state.as_ref().is_some_and(|running| running.webhook_requests == number) {
            self.run_step(now, Event::WebhookReply(answer));
        }
    }
}
