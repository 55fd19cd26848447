//! Validates the graph of a call flow, and runs a call through it.

use std::collections::{BTreeMap, BTreeSet};

use crate::step::{Event, Question, Stand, Step, Wish};
use crate::variables::Values;

/// The most steps in one call flow.
pub const STEPS_MAX: usize = 200;

/// Maps outcomes to the names of the next steps.
pub type Then = BTreeMap<String, String>;

/// Validates a call flow: its steps, transitions and variables, and that no loop can spin. The error has the invalid
/// field and the reason.
pub fn check(start: &str, steps: &BTreeMap<String, Step>) -> Result<(), (&'static str, String)> {
    let wrong = |why: String| Err(("steps", why));
    if steps.len() > STEPS_MAX {
        return wrong(format!("are more than {STEPS_MAX}"));
    }
    if !steps.contains_key(start) {
        return Err(("start", format!("{start:?} is none of the steps")));
    }
    for (name, step) in steps {
        if !is_name(name) {
            return wrong(format!("{name:?}: a name has 1 to 63 of a-z, A-Z, 0-9, '-' and '_'"));
        }
        if let Err(why) = step.check() {
            return wrong(format!("{name}: {why}"));
        }
        for (outcome, next) in &step.then {
            if !step.ends_with(outcome) {
                return wrong(format!(
                    "{name}: never ends with {outcome:?}; it ends with {}",
                    step.outcomes()
                ));
            }
            if !steps.contains_key(next) {
                return wrong(format!("{name}: {outcome} leads to {next:?}, which is none of the steps"));
            }
        }
    }
    let given: BTreeSet<&str> = steps.values().flat_map(Step::gives).collect();
    for (name, step) in steps {
        if let Some(missing) = step.needs().into_iter().find(|needed| !given.contains(needed)) {
            return wrong(format!("{name}: no step gives the value {missing:?}"));
        }
    }
    match circle(steps) {
        Some(names) => wrong(format!("go round in a circle that takes no time: {}", names.join(" -> "))),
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
fn circle(steps: &BTreeMap<String, Step>) -> Option<Vec<&str>> {
    let mut harmless = BTreeSet::new();
    steps.keys().find_map(|name| walk(steps, &mut Vec::new(), &mut harmless, name))
}

fn walk<'a>(
    steps: &'a BTreeMap<String, Step>,
    path: &mut Vec<&'a str>,
    harmless: &mut BTreeSet<&'a str>,
    name: &'a str,
) -> Option<Vec<&'a str>> {
    if let Some(first) = path.iter().position(|known| *known == name) {
        return Some(path.iter().skip(first).copied().chain([name]).collect());
    }
    if harmless.contains(name) {
        return None;
    }
    path.push(name);
    let found = steps.get(name).and_then(|step| {
        let mut at_once = step.next_at_once();
        at_once.find_map(|next| walk(steps, path, harmless, next))
    });
    path.pop();
    harmless.insert(name);
    found
}

/// A call's current step in a call flow, with the step's state and the call's variables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Progress {
    at: String,
    stand: Stand,
    values: Values,
    /// The steps that were re-entered to recover variables after a takeover. `None` if the call was not taken over.
    gone_back_to: Option<BTreeSet<String>>,
}

impl Progress {
    /// Starts at the step `name`. After a takeover, `state` is the step's replicated state.
    pub fn at(steps: &BTreeMap<String, Step>, name: &str, stand: Option<Stand>) -> Option<Progress> {
        let step = steps.get(name)?;
        let gone_back_to = stand.as_ref().map(|_| BTreeSet::new());
        let stand = stand.filter(|stand| step.is_of(stand)).unwrap_or_else(|| step.begin());
        Some(Progress { at: name.to_owned(), stand, values: Values::default(), gone_back_to })
    }

    /// The name of the current step.
    pub fn step(&self) -> &str {
        &self.at
    }

    /// The replicated state of the current step.
    pub fn stand(&self) -> &Stand {
        &self.stand
    }

    /// Passes an event to the current step. If the step ends and has a next step, that one starts, and
    /// [`Action::Enter`] separates their actions. If it has none, the last action is [`Action::End`].
    pub fn take(&mut self, steps: &BTreeMap<String, Step>, event: Event) -> Vec<Wish> {
        let (mut wishes, mut event) = (Vec::new(), event);
        // A valid call flow has no immediate loop, so the number of steps bounds this chain.
        for _ in 0..=steps.len() {
            if event == Event::Began {
                self.go_back_for_values(steps);
            }
            let Some(step) = steps.get(&self.at) else { break };
            let wished = step.take(&mut self.stand, event);
            wishes.extend(wished.into_iter().filter_map(|wish| self.with_values(wish)));
            let Some(Wish::End(outcome)) = wishes.last() else { return wishes };
            let Some((name, next)) = step.next(outcome).and_then(|name| steps.get_key_value(name)) else {
                return wishes;
            };
            let entered = Wish::Enter { outcome: outcome.clone(), step: name.clone() };
            wishes.pop();
            wishes.push(entered);
            (self.at, self.stand, event) = (name.clone(), next.begin(), Event::Began);
        }
        wishes
    }

    /// Variables are not replicated. After a takeover, this goes back to the step that sets a missing variable, at most
    /// once for each such step.
    fn go_back_for_values(&mut self, steps: &BTreeMap<String, Step>) {
        let Some(gone_back_to) = &mut self.gone_back_to else { return };
        while let Some(needed) = steps.get(&self.at).map(Step::needs)
            && let Some(missing) = needed.into_iter().find(|needed| self.values.get(needed).is_none())
            && let Some((name, giver)) = steps.iter().find(|(_, step)| step.gives().contains(&missing))
            && gone_back_to.insert(name.clone())
        {
            (self.at, self.stand) = (name.clone(), giver.begin());
        }
    }

    /// Executes or resolves an action that involves variables, and passes other actions through.
    fn with_values(&mut self, wish: Wish) -> Option<Wish> {
        Some(match wish {
            Wish::Keep(name, value) => {
                self.values.keep(name, value);
                return None;
            }
            Wish::Say(text) => {
                text.said(&self.values).map_or_else(|| Wish::End("failed".to_owned()), Wish::Play)
            }
            Wish::Ask(url, told, timeout) => {
                Wish::Question(Question { url, values: self.values.only(&told), timeout })
            }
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

    fn fault(start: &str, text: &str) -> String {
        check(start, &steps(text)).unwrap_err().1
    }

    const MENU: &str =
        r#""greet": {"menu": {"prompt": "welcome"}, "then": {"1": "sales", "timeout": "greet"}}"#;

    #[test]
    fn a_flow_that_can_be_followed_is_accepted() {
        let text =
            format!(r#"{{{MENU}, "sales": {{"dial": {{"to": ["101"]}}, "then": {{"busy": "greet"}}}}}}"#);
        assert_eq!(check("greet", &steps(&text)), Ok(()));
    }

    #[test]
    fn faults_are_named_by_step() {
        assert_eq!(fault("x", "{}"), "\"x\" is none of the steps");
        assert!(fault("greet", &format!("{{{MENU}}}")).contains("greet: 1 leads to \"sales\""));
        let odd = r#"{"a": {"dial": {"to": ["101"]}, "then": {"bussy": "a"}}}"#;
        assert!(fault("a", odd).starts_with("a: never ends with \"bussy\"; it ends with "));
        assert!(fault("a b", r#"{"a b": {"hangup": {}}}"#).contains("a name has"));
    }

    #[test]
    fn a_circle_that_takes_no_time_is_named() {
        let dial = |next: &str| format!(r#"{{"dial": {{"to": ["101"]}}, "then": {{"busy": "{next}"}}}}"#);
        let text = format!(r#"{{"z": {}, "a": {}, "b": {}}}"#, dial("a"), dial("b"), dial("a"));
        assert_eq!(fault("z", &text), "go round in a circle that takes no time: a -> b -> a");
    }

    #[test]
    fn a_step_that_ends_is_followed_by_the_one_that_its_outcome_names() {
        let steps = steps(&format!(r#"{{{MENU}, "sales": {{"dial": {{"to": ["101"], "ring": "5s"}}}}}}"#));
        let mut progress = Progress::at(&steps, "greet", None).unwrap();
        assert_eq!(progress.take(&steps, Event::Began), [Wish::Play(vec![Prompt::of_product("welcome")])]);
        let ring = Some(crate::Span::seconds(5));
        let dial = Wish::Dial { to: vec!["101".into()], ring, is_asked: false, is_heard: true };
        let entered = Wish::Enter { outcome: "1".into(), step: "sales".into() };
        assert_eq!(progress.take(&steps, Event::Digit('1')), [Wish::Hush, entered, dial]);
        assert_eq!(progress.step(), "sales");
        assert_eq!(
            progress.take(&steps, Event::Unanswered("busy")),
            [Wish::End("busy".into())],
            "`sales` has no next step"
        );
    }

    const EXAMS: &str = r#"{
        "number": {"collect": {"prompt": "enter-number", "as": "number"}, "then": {"done": "ask"}},
        "ask": {"http": {"url": "https://exams.example", "sends": ["number"], "returns": ["mark"]},
                "then": {"passed": "read", "failed": "sorry"}},
        "read": {"say": {"text": "the-answer-is {mark:number}"}},
        "sorry": {"play": {"prompt": "not-available"}}}"#;

    fn answer(mark: &str) -> Event {
        let values = [("mark".to_owned(), mark.to_owned())].into_iter().collect();
        Event::Answered(Answer { outcome: "passed".into(), values })
    }

    fn heard(wishes: &[Wish]) -> String {
        let played = wishes.iter().filter_map(|wish| match wish {
            Wish::Play(prompts) => Some(prompts.iter().map(Prompt::name)),
            _ => None,
        });
        played.flatten().collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn what_a_caller_typed_is_asked_for_and_the_answer_is_read_to_him() {
        let steps = steps(EXAMS);
        assert_eq!(check("number", &steps), Ok(()));
        let mut progress = Progress::at(&steps, "number", None).unwrap();
        let mut take = |event| progress.take(&steps, event);
        take(Event::Began);
        take(Event::Digit('7'));
        let asked = take(Event::Digit('#'));
        let Some(Wish::Question(question)) = asked.last() else { panic!("{asked:?}") };
        assert_eq!(question.values.get("number"), Some("7"));
        assert_eq!(heard(&take(answer("42"))), "the-answer-is say-40 say-2");
    }

    #[test]
    fn another_node_asks_again_for_what_only_the_first_one_knew() {
        let steps = steps(EXAMS);
        let mut progress = Progress::at(&steps, "read", Some(steps["read"].begin())).unwrap();
        assert_eq!(heard(&progress.take(&steps, Event::Began)), "enter-number");
        progress.take(&steps, Event::Digit('7'));
        progress.take(&steps, Event::Digit('#'));
        assert_eq!(heard(&progress.take(&steps, answer("3"))), "the-answer-is say-3");
        let mut unlucky = Progress::at(&steps, "ask", Some(steps["ask"].begin())).unwrap();
        assert_eq!(unlucky.take(&steps, Event::Began).len(), 1);
        assert_eq!(unlucky.step(), "number");
    }

    #[test]
    fn a_value_that_no_step_gives_is_named() {
        let odd = r#"{"a": {"say": {"text": "{mark}"}}}"#;
        assert_eq!(fault("a", odd), "a: no step gives the value \"mark\"");
    }

    #[test]
    fn what_a_server_left_out_is_not_read_as_if_it_were_empty() {
        let sorry =
            EXAMS.replace("{mark:number}\"}}", "{mark:number}\"}, \"then\": {\"failed\": \"sorry\"}}");
        let steps = steps(&sorry);
        let mut progress = Progress::at(&steps, "ask", None).unwrap();
        progress.take(&steps, Event::Began);
        let nothing = Event::Answered(Answer { outcome: "passed".into(), values: Values::default() });
        assert_eq!(heard(&progress.take(&steps, nothing)), "not-available");
    }

    #[test]
    fn a_server_that_is_asked_in_a_circle_is_a_circle_that_takes_no_time() {
        let odd = r#"{"a": {"http": {"url": "https://x.example"}, "then": {"more": "a"}}}"#;
        assert_eq!(fault("a", odd), "go round in a circle that takes no time: a -> a");
    }

    use crate::{Answer, Prompt};
}
