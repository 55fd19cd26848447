//! The built-in flow of the feature code `phone_test`: DTMF, echo, hold, and a move to another node.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_callflow::{Hold, Menu, Play, Span, Step};
use tandem_state::config::Callflow;
use tandem_state::registrations::verdicts::{MOVE_STAGES, PHONE_TEST_FLOW, RESULT_LETTERS};

use super::FlowPosition;

/// The stages in which the call does more than a menu does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) enum TestStage {
    /// The caller hears itself after the prompt.
    Echo,
    /// The end of a hold counts as the keys [`TestStage::RESUMED`].
    Hold,
    Move,
}

impl TestStage {
    /// Keys that nobody presses.
    pub(in crate::call) const RESUMED: &str = "*#*";
}

const KEYS: &str = "keys";
const ECHO: &str = "echo";
const HOLD: &str = "hold";
const RESUMED: &str = "resumed";
const MOVE: &str = MOVE_STAGES[0];
const MOVED: &str = MOVE_STAGES[1];
const DONE: &str = "done";

/// Adds the step of a stage that follows these results, and all steps after it. Returns its ID.
fn add_steps(steps: &mut BTreeMap<String, Step>, stage: &str, results: &str) -> String {
    let [pass, fail, skip] = RESULT_LETTERS.map(Some);
    let menu = |prompt: &str, seconds, tries| {
        Step::from(Menu {
            prompt: prompt.to_owned().into(),
            timeout: Span::seconds(seconds),
            tries,
            ..Menu::default()
        })
    };
    // The step, the exits that it names, and where any other input or none leads.
    let (mut step, exits, otherwise) = match stage {
        // The later checks need keys.
        KEYS => (menu("test-keys", 6, 2), vec![("159", ECHO, pass)], Some((DONE, fail))),
        ECHO => (menu("test-echo", 12, 2), vec![("1", HOLD, pass), ("2", HOLD, fail)], Some((HOLD, skip))),
        HOLD => (
            menu("test-hold", 20, 2),
            vec![(TestStage::RESUMED, RESUMED, None), ("2", MOVE, skip)],
            Some((MOVE, fail)),
        ),
        RESUMED => (menu("test-confirm", 5, 2), vec![("1", MOVE, pass)], Some((MOVE, fail))),
        MOVE => {
            (Hold { length: Span::seconds(3), ..Hold::default() }.into(), vec![("done", MOVED, None)], None)
        }
        MOVED => (menu("test-confirm", 5, 2), vec![("1", DONE, pass)], Some((DONE, fail))),
        _ => {
            let has_failed = results.chars().any(|letter| Some(letter) == fail);
            let prompt = if has_failed { "test-failed" } else { "test-passed" };
            (Play { prompt: prompt.to_owned().into() }.into(), Vec::new(), None)
        }
    };
    let others = otherwise
        .into_iter()
        .flat_map(|(next, result)| ["timeout", "invalid"].map(|exit| (exit, next, result)));
    for (exit, next, result) in exits.into_iter().chain(others) {
        let results: String = results.chars().chain(result).collect();
        let id = format!("{next}/{results}");
        if !steps.contains_key(&id) {
            add_steps(steps, next, &results);
        }
        step.then.insert(exit.to_owned(), id);
    }
    let id = format!("{stage}/{results}");
    steps.insert(id.clone(), step);
    id
}

impl FlowPosition {
    pub(crate) fn phone_test() -> Option<FlowPosition> {
        let mut steps = BTreeMap::new();
        let start = add_steps(&mut steps, KEYS, "");
        FlowPosition::first(
            Arc::new(Callflow { name: PHONE_TEST_FLOW.to_owned(), display_name: None, start, steps }),
            "UTC",
        )
    }

    pub(in crate::call) fn test_stage(&self) -> Option<TestStage> {
        match self.progress.step().split_once('/').filter(|_| self.name() == PHONE_TEST_FLOW)?.0 {
            ECHO => Some(TestStage::Echo),
            HOLD => Some(TestStage::Hold),
            MOVE => Some(TestStage::Move),
            _ => None,
        }
    }
}
