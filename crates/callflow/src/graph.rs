//! Validates the graph of a call flow, and runs a call through it.

use std::collections::{BTreeMap, BTreeSet};

use crate::step::{Action, Event, Step, StepState, WebhookRequest};
use crate::variables::Variables;
use crate::{Reason, reason};

/// The most steps in one call flow.
pub const STEPS_MAX: usize = 200;

/// Maps outcomes to the names of the next steps.
pub type Then = BTreeMap<String, String>;

/// Validates a call flow: its steps, transitions and variables, and that no loop can spin. The error has the invalid
/// field and the reason.
pub fn check(start: &str, steps: &BTreeMap<String, Step>) -> Result<(), (&'static str, Reason)> {
    let wrong = |why: Reason| Err(("steps", why));
    if steps.len() > STEPS_MAX {
        return wrong(reason!(BadList as at_most(most = STEPS_MAX), "are more than {STEPS_MAX}"));
    }
    if !steps.contains_key(start) {
        return Err((
            "start",
            reason!(
                UnknownStep,
                "{start:?} is not a step of this flow",
                was = "{start:?} is none of the steps"
            ),
        ));
    }
    for (name, step) in steps {
        if !is_name(name) {
            return wrong(reason!(
                BadName as bad_characters(most = 63, characters = "a-z A-Z 0-9 - _", step = name),
                "{name:?}: a step name must be 1 to {most} of a-z, A-Z, 0-9, '-' and '_'",
                was = "{name:?}: a name has 1 to 63 of a-z, A-Z, 0-9, '-' and '_'"
            ));
        }
        if let Err(why) = step.check() {
            return wrong(why.with("step", name).prefixed(&format!("{name}: ")));
        }
        for (outcome, next) in &step.then {
            if !step.ends_with(outcome) {
                let (known, former) = (step.outcomes(), step.outcomes().replace("unstaffed, ", ""));
                return wrong(reason!(
                    UnknownOutcome as unknown_outcome(outcome, step = name),
                    "{name}: has no outcome {outcome:?}; its outcomes are {known}",
                    was = "{name}: never ends with {outcome:?}; it ends with {former}",
                ));
            }
            if !steps.contains_key(next) {
                return wrong(reason!(
                    UnknownStep as missing(name = next, step = name),
                    "{step}: {outcome} leads to {next:?}, which is not a step of this flow",
                    was = "{step}: {outcome} leads to {next:?}, which is none of the steps"
                ));
            }
        }
    }
    let defined: BTreeSet<&str> = steps.values().flat_map(Step::sets_variables).collect();
    for (name, step) in steps {
        if let Some(missing) = step.reads_variables().into_iter().find(|needed| !defined.contains(needed)) {
            return wrong(reason!(
                UnknownVariable as unset_variable(variable = missing, step = name),
                "{name}: no step sets the variable {missing:?}",
                was = "{name}: no step gives the value {missing:?}"
            ));
        }
    }
    match find_busy_loop(steps) {
        Some(names) => wrong(reason!(
            Loop as busy_loop(steps = names),
            "form a loop that takes no time: {}",
            was = "go round in a circle that takes no time: {}",
            names.join(" -> ")
        )),
        None => Ok(()),
    }
}

/// Whether `text` is a valid name for a step or an outcome.
pub(crate) fn is_name(text: &str) -> bool {
    (1..=63).contains(&text.len())
        && text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_')
}

/// Finds a loop of steps that can repeat without playing a prompt or waiting. The result repeats the first step at its
/// end.
fn find_busy_loop(steps: &BTreeMap<String, Step>) -> Option<Vec<&str>> {
    let mut cleared = BTreeSet::new();
    steps.keys().find_map(|name| walk(steps, &mut Vec::new(), &mut cleared, name))
}

fn walk<'a>(
    steps: &'a BTreeMap<String, Step>,
    path: &mut Vec<&'a str>,
    cleared: &mut BTreeSet<&'a str>,
    name: &'a str,
) -> Option<Vec<&'a str>> {
    if let Some(first) = path.iter().position(|known| *known == name) {
        return Some(path.iter().skip(first).copied().chain([name]).collect());
    }
    if cleared.contains(name) {
        return None;
    }
    path.push(name);
    let found = steps.get(name).and_then(|step| {
        let mut at_once = step.immediate_successors();
        at_once.find_map(|next| walk(steps, path, cleared, next))
    });
    path.pop();
    cleared.insert(name);
    found
}

/// A call's current step in a call flow, with the step's state and the call's variables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Progress {
    at: String,
    step_state: StepState,
    variables: Variables,
    /// The steps that were re-entered to recover variables after a takeover. `None` if the call was not taken over.
    reentered: Option<BTreeSet<String>>,
    /// The language in which numbers, dates and amounts are spoken.
    language: crate::Language,
    /// A `follow` step has recorded the caller's name.
    has_caller_name: bool,
}

impl Progress {
    /// Starts at the step `name`. After a takeover, `state` is the step's replicated state.
    pub fn at(steps: &BTreeMap<String, Step>, name: &str, state: Option<StepState>) -> Option<Progress> {
        let step = steps.get(name)?;
        let reentered = state.as_ref().map(|_| BTreeSet::new());
        let state = state.filter(|state| step.owns_state(state)).unwrap_or_else(|| step.initial_state());
        let (variables, language) = Default::default();
        Some(Progress {
            at: name.to_owned(),
            step_state: state,
            variables,
            reentered,
            language,
            has_caller_name: false,
        })
    }

    pub fn set_language(&mut self, language: crate::Language) {
        self.language = language;
    }

    /// The name of the current step.
    pub fn step(&self) -> &str {
        &self.at
    }

    /// The replicated state of the current step.
    pub fn step_state(&self) -> &StepState {
        &self.step_state
    }

    /// Passes an event to the current step. If the step ends and has a next step, that one starts, and
    /// [`Action::Enter`] separates their actions. If it has none, the last action is [`Action::End`].
    pub fn handle_event(&mut self, steps: &BTreeMap<String, Step>, event: Event) -> Vec<Action> {
        let (mut actions, mut event) = (Vec::new(), event);
        // A valid call flow has no immediate loop, so the number of steps bounds this chain.
        for _ in 0..=steps.len() {
            if event == Event::Started {
                self.recover_variables(steps);
            }
            let Some(step) = steps.get(&self.at) else { break };
            if let (Event::Started, StepState::Follow(state), true) =
                (&event, &mut self.step_state, self.has_caller_name)
            {
                event = state.skip_name();
            }
            let step_actions = step.handle_event(&mut self.step_state, event);
            self.has_caller_name |= step_actions.contains(&Action::RecordName);
            actions.extend(step_actions.into_iter().filter_map(|action| self.resolve_variables(action)));
            let Some(Action::End(outcome)) = actions.last() else { return actions };
            let Some((name, next)) = step.next(outcome).and_then(|name| steps.get_key_value(name)) else {
                return actions;
            };
            let entered = Action::Enter { outcome: outcome.clone(), step: name.clone() };
            actions.pop();
            actions.push(entered);
            (self.at, self.step_state, event) = (name.clone(), next.initial_state(), Event::Started);
        }
        actions
    }

    /// Variables are not replicated. After a takeover, this goes back to the step that sets a missing variable, at most
    /// once for each such step.
    fn recover_variables(&mut self, steps: &BTreeMap<String, Step>) {
        let Some(reentered) = &mut self.reentered else { return };
        while let Some(needed) = steps.get(&self.at).map(Step::reads_variables)
            && let Some(missing) = needed.into_iter().find(|needed| self.variables.get(needed).is_none())
            && let Some((name, giver)) =
                steps.iter().find(|(_, step)| step.sets_variables().contains(&missing))
            && reentered.insert(name.clone())
        {
            (self.at, self.step_state) = (name.clone(), giver.initial_state());
        }
    }

    /// Executes or resolves an action that involves variables, and passes other actions through.
    fn resolve_variables(&mut self, action: Action) -> Option<Action> {
        Some(match action {
            Action::SetVariable(name, value) => {
                self.variables.set(name, value);
                return None;
            }
            Action::Say(text) => {
                let prompts = text.render(&self.variables, self.language);
                prompts.map_or_else(|| Action::End("failed".to_owned()), Action::Play)
            }
            Action::PrepareSpeech(sentence) => {
                let utterance = sentence.render(&self.variables, self.language);
                utterance.map_or_else(|| Action::End("failed".to_owned()), Action::Speak)
            }
            Action::Play(prompts) => Action::Play(crate::speech::localize(prompts, self.language)),
            Action::PrepareWebhook(url, sent_names, timeout) => Action::SendWebhook(WebhookRequest {
                url,
                values: self.variables.subset(&sent_names),
                timeout,
            }),
            other => other,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn steps(text: &str) -> BTreeMap<String, Step> {
        serde_json::from_str(text).unwrap()
    }

    fn validation_error(start: &str, text: &str) -> String {
        check(start, &steps(text)).unwrap_err().1.to_string()
    }

    const MENU: &str =
        r#""greet": {"menu": {"prompt": "welcome"}, "then": {"1": "sales", "timeout": "greet"}}"#;

    #[test]
    fn a_valid_flow_is_accepted() {
        let text =
            format!(r#"{{{MENU}, "sales": {{"dial": {{"to": ["101"]}}, "then": {{"busy": "greet"}}}}}}"#);
        assert_eq!(check("greet", &steps(&text)), Ok(()));
    }

    #[test]
    fn validation_errors_name_the_step() {
        assert_eq!(validation_error("x", "{}"), "\"x\" is none of the steps");
        assert!(validation_error("greet", &format!("{{{MENU}}}")).contains("greet: 1 leads to \"sales\""));
        let invalid = r#"{"a": {"dial": {"to": ["101"]}, "then": {"bussy": "a"}}}"#;
        assert!(validation_error("a", invalid).starts_with("a: never ends with \"bussy\"; it ends with "));
        assert!(validation_error("a b", r#"{"a b": {"hangup": {}}}"#).contains("a name has"));
    }

    #[test]
    fn a_busy_loop_is_reported() {
        let dial = |next: &str| format!(r#"{{"dial": {{"to": ["101"]}}, "then": {{"busy": "{next}"}}}}"#);
        let text = format!(r#"{{"z": {}, "a": {}, "b": {}}}"#, dial("a"), dial("b"), dial("a"));
        assert_eq!(validation_error("z", &text), "go round in a circle that takes no time: a -> b -> a");
    }

    #[test]
    fn the_outcome_selects_the_next_step() {
        let steps = steps(&format!(r#"{{{MENU}, "sales": {{"dial": {{"to": ["101"], "ring": "5s"}}}}}}"#));
        let mut progress = Progress::at(&steps, "greet", None).unwrap();
        assert_eq!(
            progress.handle_event(&steps, Event::Started),
            [Action::Play(vec![Prompt::built_in("welcome")])]
        );
        let ring = Some(crate::Span::seconds(5));
        let dial = Action::Dial { to: vec!["101".into()], ring, is_screened: false, plays_ringback: true };
        let entered = Action::Enter { outcome: "1".into(), step: "sales".into() };
        assert_eq!(progress.handle_event(&steps, Event::Digit('1')), [Action::StopPlayback, entered, dial]);
        assert_eq!(progress.step(), "sales");
        assert_eq!(
            progress.handle_event(&steps, Event::Unanswered("busy")),
            [Action::End("busy".into())],
            "`sales` has no next step"
        );
    }

    const EXAMS: &str = r#"{
        "number": {"collect": {"prompt": "enter-number", "as": "number"}, "then": {"done": "ask"}},
        "ask": {"http": {"url": "https://exams.example", "sends": ["number"], "returns": ["mark"]},
                "then": {"passed": "read", "failed": "sorry"}},
        "read": {"say": {"text": "the-answer-is {mark:number}"}},
        "sorry": {"play": {"prompt": "not-available"}}}"#;

    fn webhook_reply(mark: &str) -> Event {
        let values = [("mark".to_owned(), mark.to_owned())].into_iter().collect();
        Event::WebhookReply(WebhookReply { outcome: "passed".into(), values })
    }

    fn played_prompts(actions: &[Action]) -> String {
        let played = actions.iter().filter_map(|action| match action {
            Action::Play(prompts) => Some(prompts.iter().map(Prompt::name)),
            _ => None,
        });
        played.flatten().collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn collected_digits_go_to_the_webhook_and_its_reply_is_spoken() {
        let steps = steps(EXAMS);
        assert_eq!(check("number", &steps), Ok(()));
        let mut progress = Progress::at(&steps, "number", None).unwrap();
        let mut take = |event| progress.handle_event(&steps, event);
        take(Event::Started);
        take(Event::Digit('7'));
        let actions = take(Event::Digit('#'));
        let Some(Action::SendWebhook(request)) = actions.last() else { panic!("{actions:?}") };
        assert_eq!(request.values.get("number"), Some("7"));
        assert_eq!(played_prompts(&take(webhook_reply("42"))), "the-answer-is say-40 say-2");
    }

    #[test]
    fn a_takeover_reruns_the_steps_that_set_lost_variables() {
        let steps = steps(EXAMS);
        let mut progress = Progress::at(&steps, "read", Some(steps["read"].initial_state())).unwrap();
        assert_eq!(played_prompts(&progress.handle_event(&steps, Event::Started)), "enter-number");
        progress.handle_event(&steps, Event::Digit('7'));
        progress.handle_event(&steps, Event::Digit('#'));
        assert_eq!(played_prompts(&progress.handle_event(&steps, webhook_reply("3"))), "the-answer-is say-3");
        let mut taken_over = Progress::at(&steps, "ask", Some(steps["ask"].initial_state())).unwrap();
        assert_eq!(taken_over.handle_event(&steps, Event::Started).len(), 1);
        assert_eq!(taken_over.step(), "number");
    }

    #[test]
    fn a_variable_that_no_step_sets_is_reported() {
        let invalid = r#"{"a": {"say": {"text": "{mark}"}}}"#;
        assert_eq!(validation_error("a", invalid), "a: no step gives the value \"mark\"");
    }

    #[test]
    fn a_variable_that_the_webhook_omits_is_not_spoken_as_empty() {
        let sorry =
            EXAMS.replace("{mark:number}\"}}", "{mark:number}\"}, \"then\": {\"failed\": \"sorry\"}}");
        let steps = steps(&sorry);
        let mut progress = Progress::at(&steps, "ask", None).unwrap();
        progress.handle_event(&steps, Event::Started);
        let empty_reply =
            Event::WebhookReply(WebhookReply { outcome: "passed".into(), values: Variables::default() });
        assert_eq!(played_prompts(&progress.handle_event(&steps, empty_reply)), "not-available");
    }

    #[test]
    fn a_loop_of_webhooks_is_a_busy_loop() {
        let invalid = r#"{"a": {"http": {"url": "https://x.example"}, "then": {"more": "a"}}}"#;
        assert_eq!(validation_error("a", invalid), "go round in a circle that takes no time: a -> a");
    }

    use crate::{Prompt, WebhookReply};
}
