//! The built-in flow of a queue's survey.

use std::sync::Arc;

use tandem_callflow::{Menu, Setting, Step};
use tandem_state::config::Callflow;

use super::FlowPosition;

/// A step ID is `ask` or a score, then `/` and the question's prompt.
pub(super) const SURVEY: &str = "(survey)";

impl FlowPosition {
    pub(in crate::call) fn survey(question: &str) -> Option<FlowPosition> {
        let (start, id) = (format!("ask/{question}"), |score: u8| format!("{score}/{question}"));
        let mut menu = Step::from(Menu { prompt: question.to_owned().into(), tries: 2, ..Menu::default() });
        menu.then = (1..=5).map(|score| (score.to_string(), id(score))).collect();
        let scores = (1..=5).map(|score| (id(score), Step::from(Setting::Score(score))));
        let steps = scores.chain([(start.clone(), menu)]).collect();
        FlowPosition::first(
            Arc::new(Callflow { name: SURVEY.to_owned(), display_name: None, start, steps }),
            "UTC",
        )
    }
}
