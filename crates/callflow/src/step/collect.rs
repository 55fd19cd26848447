//! The `collect` step: reads DTMF digits, such as a PIN or an account number, into a variable.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::dtmf_input::{self, DtmfInput};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::variables::is_name;
use crate::{Reason, reason};

/// Plays a prompt and stores the caller's DTMF digits in a variable, for later `say` and `http` steps. The input ends
/// with `#`, after `most` digits, or after a pause of `timeout`. `*` discards the digits and replays the prompt. The
/// digits are never logged or replicated.
///
/// Outcomes:
///
/// - `done`: the caller entered at least `least` digits.
/// - `timeout`: the caller entered nothing on the last try.
/// - `invalid`: the caller entered too few digits on the last try. Without a next step, it uses that of `timeout`.
///
/// Example: `{"prompt": "enter-pin", "as": "pin", "least": 4, "most": 8}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Collect {
    /// Prompt. The name of a shipped or uploaded prompt that asks for the digits. The first digit interrupts it.
    /// Required. Example: `"enter-pin"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub prompt: Prompt,
    /// Variable. The name under which the digits are stored: 1 to 32 characters from a-z, 0-9 and `_`. Required.
    /// Example: `"pin"`.
    #[n(2)]
    #[serde(rename = "as")]
    pub name: String,
    /// Minimum digits. Shorter input counts as a failed try. From 1 to the maximum. Example: `4`.
    #[n(3)]
    pub least: u32,
    /// Maximum digits. The input ends as soon as it has this many digits. At most 40. Example: `8`.
    #[n(4)]
    pub most: u32,
    /// Timeout. How long to wait after the prompt and between digits, from 1s to 60s. Example: `"5s"`.
    #[n(5)]
    #[schema(value_type = String)]
    pub timeout: Span,
    /// Tries. How many tries the caller gets, from 1 to 10. Example: `3`.
    #[n(6)]
    pub tries: u32,
}

/// The upper limit of `most`.
const DIGITS_MAX: u32 = 40;

impl Default for Collect {
    fn default() -> Self {
        let (prompt, name) = (Prompt::default(), String::new());
        Collect { prompt, name, least: 1, most: 20, timeout: Span::seconds(5), tries: 3 }
    }
}

impl Kind for Collect {
    type StepState = DtmfInput;

    const OUTCOMES: &'static str = "done, timeout, invalid";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        dtmf_input::check(&self.prompt, self.tries, self.timeout)?;
        if !is_name(&self.name) {
            return Err(reason!(
                BadName as bad_characters(most = 32, characters = "a-z 0-9 _"),
                "`as` must be 1 to {most} of a-z, 0-9 and '_'",
                was = "`as` is 1 to 32 of a-z, 0-9 and '_'"
            ));
        }
        let is_valid = 1 <= self.least && self.least <= self.most && self.most <= DIGITS_MAX;
        if is_valid {
            Ok(())
        } else {
            Err(reason!(
                OutOfRange as out_of_range(least = 1, most = DIGITS_MAX),
                "`least` and `most` must be {least} to {DIGITS_MAX}, in this order",
                was = "`least` and `most` are 1 to {DIGITS_MAX}, in this order"
            ))
        }
    }

    fn fallback_outcome(outcome: &str) -> Option<&'static str> {
        (outcome == "invalid").then_some("timeout")
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Prompt(&self.prompt)]
    }

    fn sets_variables(&self) -> Vec<&str> {
        vec![&self.name]
    }

    fn handle_event(&self, state: &mut DtmfInput, event: Event, _: &Then) -> Vec<Action> {
        let again = || vec![self.prompt.clone()];
        match event {
            Event::Started | Event::Digit('*') => {
                state.take();
                vec![Action::Play(again())]
            }
            // A digit has already set the timer.
            Event::Played if !state.digits().is_empty() => Vec::new(),
            Event::Played => vec![Action::SetTimer(self.timeout)],
            Event::Digit('#') => self.finish_input(state),
            Event::Digit(digit) => {
                let stop_playback = state.digits().is_empty().then_some(Action::StopPlayback);
                state.push(digit);
                let is_last = u32::try_from(state.digits().len()).is_ok_and(|typed| typed >= self.most);
                let then =
                    if is_last { self.finish_input(state) } else { vec![Action::SetTimer(self.timeout)] };
                stop_playback.into_iter().chain(then).collect()
            }
            Event::TimerExpired if state.digits().is_empty() => state.missed(self.tries, "timeout", again()),
            Event::TimerExpired => self.finish_input(state),
            _ => Vec::new(),
        }
    }
}

impl Collect {
    fn finish_input(&self, state: &mut DtmfInput) -> Vec<Action> {
        if u32::try_from(state.digits().len()).is_ok_and(|typed| typed < self.least) {
            let again = vec![Prompt::built_in("invalid-entry"), self.prompt.clone()];
            return state.missed(self.tries, "invalid", again);
        }
        vec![Action::SetVariable(self.name.clone(), state.take()), Action::End("done".to_owned())]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Digit, Played, Started, TimerExpired};

    fn pin() -> Collect {
        let prompt = Prompt::built_in("enter-pin");
        Collect { prompt, name: "pin".into(), least: 2, most: 4, tries: 2, ..Collect::default() }
    }

    /// The actions for the last of these events.
    fn last(events: &[Event]) -> Vec<Action> {
        let (then, mut state) = (Then::new(), DtmfInput::default());
        events.iter().map(|event| pin().handle_event(&mut state, event.clone(), &then)).last().unwrap()
    }

    fn stored(digits: &str) -> Vec<Action> {
        vec![Action::SetVariable("pin".into(), digits.into()), Action::End("done".into())]
    }

    #[test]
    fn input_ends_with_hash_at_the_maximum_length_or_on_timeout() {
        let prompt = vec![Prompt::built_in("enter-pin")];
        assert_eq!(last(&[Started]), [Action::Play(prompt.clone())]);
        assert_eq!(last(&[Started, Digit('4')]), [Action::StopPlayback, Action::SetTimer(Span::seconds(5))]);
        assert_eq!(last(&[Started, Digit('4'), Digit('7'), Digit('#')]), stored("47"));
        assert_eq!(last(&[Started, Digit('4'), Digit('7'), TimerExpired]), stored("47"));
        assert_eq!(last(&[Started, Digit('4'), Digit('7'), Digit('1'), Digit('1')]), stored("4711"));
        assert_eq!(last(&[Started, Digit('4'), Digit('*')]), [Action::Play(prompt)]);
        assert_eq!(
            last(&[Started, Digit('4'), Digit('*'), Digit('7'), Digit('1'), Digit('#')]),
            stored("71")
        );
    }

    #[test]
    fn missing_or_short_input_repeats_the_prompt() {
        let retry_prompts = vec![Prompt::built_in("invalid-entry"), Prompt::built_in("enter-pin")];
        assert_eq!(last(&[Started, Digit('4'), Digit('#')]), [Action::Play(retry_prompts)]);
        assert_eq!(last(&[Started, Digit('#'), Digit('#')]), [Action::End("invalid".into())]);
        assert_eq!(
            last(&[Started, Played, TimerExpired, Played, TimerExpired]),
            [Action::End("timeout".into())]
        );
    }

    #[test]
    fn invalid_settings_are_rejected() {
        let then = Then::new();
        assert_eq!(pin().check(&then), Ok(()));
        assert!(Collect { name: "my pin".into(), ..pin() }.check(&then).is_err());
        assert!(Collect { least: 5, ..pin() }.check(&then).is_err());
        assert!(Collect { least: 0, ..pin() }.check(&then).is_err());
        assert!(Collect { most: 41, ..pin() }.check(&then).is_err());
    }
}
