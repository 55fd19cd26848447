//! The `menu` step: an IVR menu (auto attendant) with DTMF choices.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, ExtensionSearch, Kind, ResourceRef, SearchResult};
use crate::dtmf_input::{self, DtmfInput, SECRET_DIGITS_MAX};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::{Reason, reason};

/// Plays a prompt and waits for a DTMF choice (IVR menu). The choices are the keys in `then` that consist of digits,
/// `*` and `#`; without `direct_dial`, at least one is required. The step ends as soon as the input matches a choice and
/// cannot start a longer one. Otherwise it waits 3 seconds for the next digit, or for `#`. After invalid input or none,
/// it replays the prompt.
///
/// Outcomes:
///
/// - a choice, such as `1` or `89`: the caller entered it.
/// - `timeout`: the caller entered nothing on the last try.
/// - `invalid`: the input on the last try was not a choice.
/// - `no_answer`: a directly dialled extension did not take the call. Without a next step, the menu plays again.
///
/// Example: `{"prompt": "welcome", "timeout": "5s", "tries": 3}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Menu {
    /// Prompt. The name of a shipped or uploaded prompt that announces the choices. The first digit interrupts it.
    /// Required. Example: `"welcome"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub prompt: Prompt,
    /// Maximum digits. Validation rejects a menu with a longer choice. If omitted, it is the length of the longest
    /// choice. Example: `2`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub digits: Option<u32>,
    /// Timeout. How long to wait for the first digit after the prompt, from 1s to 60s. Example: `"5s"`.
    #[n(3)]
    #[schema(value_type = String)]
    pub timeout: Span,
    /// Tries. How many tries the caller gets, from 1 to 10. Example: `3`.
    #[n(4)]
    pub tries: u32,
    /// Secret choices. Set it if the choices are PINs. The step collects digits until `#` or the timeout, and then
    /// compares the whole entry. `*` starts the entry again. The choices must consist of up to 40 digits.
    #[n(5, since = 5)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub secret: bool,
    /// Direct dialling. The caller can also enter the number of any of the tenant's extensions, which is then rung as
    /// by a direct call. A choice comes before an extension with the same digits. No other number can be dialled.
    #[n(150, since = 5)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub direct_dial: bool,
}

/// The inter-digit timeout, while the input is a prefix of a longer choice.
const INTER_DIGIT_TIMEOUT: Span = Span::seconds(3);
/// The digits of the longest extension number.
const EXTENSION_DIGITS_MAX: usize = 15;

impl Default for Menu {
    fn default() -> Self {
        Menu {
            prompt: Prompt::default(),
            digits: None,
            timeout: Span::seconds(5),
            tries: 3,
            secret: false,
            direct_dial: false,
        }
    }
}

impl Kind for Menu {
    type StepState = DtmfInput;

    /// Version 4 stores this text in refusals, so it cannot gain `no_answer`.
    const OUTCOMES: &'static str = "the digits of a choice, timeout, invalid";

    fn check(&self, then: &Then) -> Result<(), Reason> {
        dtmf_input::check(&self.prompt, self.tries, self.timeout)?;
        let is_pin = |choice: &str| choice.len() <= SECRET_DIGITS_MAX && !choice.contains(['*', '#']);
        if self.secret && !choices(then).all(is_pin) {
            return Err(reason!(
                BadFormat as digits_at_most(most = SECRET_DIGITS_MAX),
                "a secret choice has up to {SECRET_DIGITS_MAX} digits, and no * or #"
            ));
        }
        if self.secret && self.direct_dial {
            return Err(reason!(NotApplicable, "`secret` and `direct_dial` cannot be combined"));
        }
        let longest = choices(then).map(str::len).max();
        match (self.digits, longest) {
            (_, None) if !self.direct_dial => Err(reason!(
                Required as expects(example = "1"),
                "the menu has no choice: name one in `then`, such as \"{example}\""
            )),
            (Some(digits), Some(longest)) if usize::try_from(digits).is_ok_and(|digits| digits < longest) => {
                Err(reason!(OutOfRange, "a choice has {longest} digits, and `digits` allows {digits}"))
            }
            _ => Ok(()),
        }
    }

    fn ends_with(&self, outcome: &str) -> bool {
        is_choice(outcome)
            || matches!(outcome, "timeout" | "invalid")
            || (self.direct_dial && outcome == "no_answer")
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Prompt(&self.prompt)]
    }

    fn handle_event(&self, state: &mut DtmfInput, event: Event, then: &Then) -> Vec<Action> {
        if let Some(actions) = state.follow_ringing(&event, &self.prompt, then) {
            return actions;
        }
        match event {
            Event::Started => {
                state.take();
                vec![Action::Play(vec![self.prompt.clone()])]
            }
            // A digit has already set the timer.
            Event::Played if !state.digits().is_empty() => Vec::new(),
            Event::Played => vec![Action::SetTimer(self.timeout)],
            Event::Digit('*') if self.secret => self.handle_event(state, Event::Started, then),
            Event::Digit('#') if self.secret && state.digits().is_empty() => Vec::new(),
            Event::Digit('#') if self.secret => self.evaluate(state, then),
            Event::Digit(digit) if self.secret => state.push_secret(digit, self.timeout),
            Event::Digit(digit) => {
                let mut actions =
                    if state.digits().is_empty() { vec![Action::StopPlayback] } else { Vec::new() };
                actions.extend(self.on_dtmf(state, digit, then));
                actions
            }
            Event::TimerExpired if state.digits().is_empty() => {
                state.missed(self.tries, "timeout", vec![self.prompt.clone()])
            }
            Event::TimerExpired => self.end_entry(state, then),
            Event::ExtensionSearched(result) => self.on_result(state, *result, then),
            _ => Vec::new(),
        }
    }
}

impl Menu {
    /// Evaluates the input as soon as it cannot be the prefix of a longer choice.
    fn on_dtmf(&self, state: &mut DtmfInput, digit: char, then: &Then) -> Vec<Action> {
        if digit == '#' && !state.digits().is_empty() && !is_prefix(then, &format!("{}#", state.digits())) {
            return self.end_entry(state, then);
        }
        state.push(digit);
        let wait = Action::SetTimer(INTER_DIGIT_TIMEOUT);
        match self.search(state, false) {
            Some(search) => vec![wait, search],
            None if starts_longer_choice(then, state.digits()) => vec![wait],
            None => self.evaluate(state, then),
        }
    }

    /// Looks the input up, if it can be an extension's number.
    fn search(&self, state: &DtmfInput, is_complete: bool) -> Option<Action> {
        let digits = state.digits();
        let is_number = digits.len() <= EXTENSION_DIGITS_MAX && digits.bytes().all(|b| b.is_ascii_digit());
        (self.direct_dial && is_number).then(|| {
            Action::FindExtension(ExtensionSearch::Number { digits: digits.to_owned(), is_complete })
        })
    }

    fn end_entry(&self, state: &mut DtmfInput, then: &Then) -> Vec<Action> {
        match self.search(state, true) {
            Some(search) => vec![search],
            None => self.evaluate(state, then),
        }
    }

    /// An unknown number is refused only at its end, so that its last digits are not taken for a choice.
    fn on_result(&self, state: &mut DtmfInput, result: SearchResult, then: &Then) -> Vec<Action> {
        let ExtensionSearch::Number { digits, is_complete } = result.search else { return Vec::new() };
        if digits != state.digits() {
            return Vec::new();
        }
        let is_choice = then.contains_key(&digits);
        let is_known = is_choice || result.entry.is_some();
        let may_go_on = !is_known || result.has_longer || starts_longer_choice(then, &digits);
        match result.entry {
            _ if may_go_on && !is_complete => vec![Action::SetTimer(INTER_DIGIT_TIMEOUT)],
            Some(entry) if !is_choice => state.ring(entry.number),
            _ => self.evaluate(state, then),
        }
    }

    fn evaluate(&self, state: &mut DtmfInput, then: &Then) -> Vec<Action> {
        if choices(then).any(|choice| choice == state.digits()) {
            return vec![Action::End(state.take())];
        }
        let error = if self.secret { "invalid-entry" } else { "invalid-choice" };
        let again = vec![Prompt::built_in(error), self.prompt.clone()];
        state.missed(self.tries, "invalid", again)
    }
}

pub(super) fn is_choice(outcome: &str) -> bool {
    !outcome.is_empty() && outcome.bytes().all(|b| b.is_ascii_digit() || b == b'*' || b == b'#')
}

fn choices(then: &Then) -> impl Iterator<Item = &str> {
    then.keys().map(String::as_str).filter(|outcome| is_choice(outcome))
}

fn starts_longer_choice(then: &Then, digits: &str) -> bool {
    choices(then).any(|choice| choice.len() > digits.len() && choice.starts_with(digits))
}

fn is_prefix(then: &Then, digits: &str) -> bool {
    choices(then).any(|choice| choice.starts_with(digits))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn then(outcomes: &[&str]) -> Then {
        outcomes.iter().map(|outcome| ((*outcome).to_owned(), "next".to_owned())).collect()
    }

    fn menu() -> Menu {
        Menu { prompt: Prompt::Uploaded("choose".into()), tries: 2, ..Menu::default() }
    }

    /// The actions for the last of these events.
    fn last(outcomes: &[&str], events: &[Event]) -> Vec<Action> {
        let (menu, then, mut state) = (menu(), then(outcomes), DtmfInput::default());
        events.iter().map(|event| menu.handle_event(&mut state, event.clone(), &then)).last().unwrap()
    }

    use Event::{Digit, Played, Started, TimerExpired};

    #[test]
    fn digits_during_the_prompt_count_and_can_select_a_longer_choice() {
        assert_eq!(
            last(&["8", "89"], &[Started, Digit('8')]),
            [Action::StopPlayback, Action::SetTimer(INTER_DIGIT_TIMEOUT)]
        );
        assert_eq!(last(&["8", "89"], &[Started, Digit('8'), Digit('9')]), [Action::End("89".into())]);
        assert_eq!(last(&["8", "89"], &[Started, Digit('8'), TimerExpired]), [Action::End("8".into())]);
        assert_eq!(last(&["8", "89"], &[Started, Digit('8'), Digit('#')]), [Action::End("8".into())]);
    }

    #[test]
    fn an_unambiguous_choice_ends_the_menu_at_once() {
        assert_eq!(
            last(&["1", "2"], &[Started, Digit('1')]),
            [Action::StopPlayback, Action::End("1".into())]
        );
        assert_eq!(last(&["#"], &[Started, Digit('#')]), [Action::StopPlayback, Action::End("#".into())]);
    }

    #[test]
    fn an_invalid_choice_repeats_the_prompt_until_the_last_try() {
        let retry_prompts = vec![Prompt::built_in("invalid-choice"), Prompt::Uploaded("choose".into())];
        assert_eq!(last(&["1"], &[Started, Digit('7')]), [Action::StopPlayback, Action::Play(retry_prompts)]);
        let ended = [Action::StopPlayback, Action::End("invalid".into())];
        assert_eq!(last(&["1"], &[Started, Digit('7'), Digit('7')]), ended);
    }

    #[test]
    fn a_timeout_repeats_the_prompt() {
        assert_eq!(last(&["1"], &[Started, Played]), [Action::SetTimer(Span::seconds(5))]);
        let again = [Action::Play(vec![Prompt::Uploaded("choose".into())])];
        assert_eq!(last(&["1"], &[Started, Played, TimerExpired]), again);
        assert_eq!(
            last(&["1"], &[Started, Played, TimerExpired, Played, TimerExpired]),
            [Action::End("timeout".into())]
        );
    }

    #[test]
    fn invalid_settings_are_rejected() {
        assert!(menu().check(&then(&["1"])).is_ok());
        assert!(menu().check(&then(&["timeout"])).unwrap_err().contains("no choice"));
        assert!(Menu { digits: Some(1), ..menu() }.check(&then(&["12"])).is_err());
        assert!(Menu { tries: 0, ..menu() }.check(&then(&["1"])).is_err());
        assert!(Menu::default().check(&then(&["1"])).is_err());
    }

    /// The actions for each key of an entry at a menu whose secret is 2580. `.` stands for the timeout.
    fn enter_secret(keys: &str) -> Vec<Vec<Action>> {
        let (menu, mut state) = (Menu { secret: true, ..menu() }, DtmfInput::default());
        let events = keys.chars().map(|key| if key == '.' { TimerExpired } else { Digit(key) });
        events.map(|event| menu.handle_event(&mut state, event, &then(&["2580"]))).collect()
    }

    #[test]
    fn the_digits_of_a_secret_get_the_same_response_whether_right_or_wrong() {
        for wrong in ["99999", "21111", "25111", "25811"] {
            assert_eq!(enter_secret(wrong), enter_secret("25801"), "{wrong}");
        }
        assert_eq!(enter_secret("25801").pop().unwrap(), [Action::SetTimer(Span::seconds(5))]);
    }

    #[test]
    fn a_secret_is_compared_as_a_whole_after_the_hash_key_or_the_timeout() {
        let result = |keys: &str| enter_secret(keys).pop().unwrap();
        for right in ["2580#", "2580.", "#2580#", "99*2580#", "2111#2580#"] {
            assert_eq!(result(right), [Action::End("2580".into())], "{right}");
        }
        let again = [Action::Play(vec![Prompt::built_in("invalid-entry"), menu().prompt])];
        for wrong in ["258#", "25801#", "12580#", "2111."] {
            assert_eq!(result(wrong), again, "{wrong}");
        }
        assert_eq!(result("1#2#"), [Action::End("invalid".into())]);
    }

    #[test]
    fn a_secret_choice_has_only_digits() {
        let check = |choice| Menu { secret: true, ..menu() }.check(&then(&[choice, "invalid"])).is_ok();
        assert_eq!(["2580", "2580#", "*1"].map(check), [true, false, false]);
    }
}
