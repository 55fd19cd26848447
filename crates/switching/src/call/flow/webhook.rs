//! The webhook requests of a call flow's `http` step.

use tandem_callflow::{Event, WebhookReply, WebhookRequest};

use crate::call::flow::FlowRunner;
use crate::call::legs::Legs;
use crate::call::{Call, Effect};
use crate::machine::Now;

impl FlowRunner {
    pub(in crate::call) fn send_webhook(&mut self, legs: &mut Legs, webhook: WebhookRequest) {
        let Some(running) = &mut self.running else { return };
        running.webhook_requests += 1;
        let number = running.webhook_requests;
        legs.emit(Effect::Webhook { number, webhook: Box::new(webhook) });
    }
}

impl Call {
    /// Passes a webhook response to the step. A late response to an earlier request is ignored.
    pub(in crate::call) fn on_webhook_response(&mut self, now: Now, number: u32, answer: WebhookReply) {
        if self.flow.running.as_ref().is_some_and(|running| running.webhook_requests == number) {
            self.run_step(now, Event::WebhookReply(answer));
        }
    }
}
