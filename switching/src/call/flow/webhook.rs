//! The webhook requests of a call flow's `http` step.

use tandem_callflow::{Answer, Event, Question};

use crate::call::{Call, Chore};
use crate::machine::Now;

impl Call {
    pub(in crate::call) fn ask_server(&mut self, question: Question) {
        let Some(running) = &mut self.running else { return };
        running.questions += 1;
        let number = running.questions;
        self.put(Chore::Question { number, question: Box::new(question) });
    }

    /// Passes a webhook response to the step. A late response to an earlier request is ignored.
    pub(in crate::call) fn server_answered(&mut self, now: Now, number: u32, answer: Answer) {
        if self.running.as_ref().is_some_and(|running| running.questions == number) {
            self.run(now, Event::Answered(answer));
        }
    }
}
