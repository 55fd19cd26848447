//! The `follow` step: find-me/follow-me with call screening.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::transfer::is_number;
use super::{Action, Dial, Event, Kind};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::{Reason, reason};

/// Follow-me with call screening. Records the caller's name, and then rings all numbers together, such as mobiles. A
/// callee who answers hears the name and presses 1 to accept the call, so a mobile's own voicemail cannot take it. The
/// call flow ends when a callee accepts.
///
/// Outcomes:
///
/// - `no_answer`: the call was not accepted within the ring time.
/// - `busy`: the destination was busy.
/// - `declined`: the call was rejected.
/// - `unreachable`: no destination could be reached.
///
/// An outcome without a next step uses that of `no_answer`.
///
/// Example: `{"to": ["101", "+442079460000"], "ring": "30s"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Follow {
    /// Numbers. 1 to 10 extensions or PSTN numbers, as an extension would dial them.
    /// Example: `["101", "+442079460000"]`.
    #[n(1)]
    pub to: Vec<String>,
    /// Ring time. From 1s to 10m; 60s if omitted. Example: `"30s"`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub ring: Option<Span>,
}

/// The replicated state of a `follow` step. After a takeover the step restarts, and records the name again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub enum StepState {
    #[default]
    #[n(1)]
    PromptingForName,
    #[n(2)]
    RecordingName,
    #[n(3)]
    Ringing,
}

impl StepState {
    /// The event with which the step starts for a caller whose name is recorded already.
    pub(crate) fn skip_name(&mut self) -> Event {
        *self = StepState::RecordingName;
        Event::TimerExpired
    }
}

/// The longest recording of the caller's name.
const NAME_LENGTH_MAX: Span = Span::seconds(4);

impl Kind for Follow {
    type StepState = StepState;

    const OUTCOMES: &'static str = Dial::OUTCOMES;

    fn check(&self, _: &Then) -> Result<(), Reason> {
        super::dial::check(self.to.len(), self.ring)?;
        match self.to.iter().find(|number| !is_number(number)) {
            Some(invalid) => Err(reason!(
                BadNumber as not_dialable(value = invalid),
                "{invalid:?} is not a dialable number",
                was = "{invalid:?} is no number to dial"
            )),
            None => Ok(()),
        }
    }

    fn fallback_outcome(outcome: &str) -> Option<&'static str> {
        super::dial::fallback_outcome(outcome)
    }

    fn numbers(&self) -> &[String] {
        &self.to
    }

    fn handle_event(&self, state: &mut StepState, event: Event, _: &Then) -> Vec<Action> {
        let beep = Prompt::built_in("beep");
        match (*state, event) {
            (_, Event::Started) => {
                *state = StepState::PromptingForName;
                vec![Action::Play(vec![Prompt::built_in("your-name"), beep])]
            }
            (StepState::PromptingForName, Event::Digit(_)) => vec![Action::Play(vec![beep])],
            (StepState::PromptingForName, Event::Played) => {
                *state = StepState::RecordingName;
                vec![Action::RecordName, Action::SetTimer(NAME_LENGTH_MAX)]
            }
            (StepState::RecordingName, Event::Digit(_) | Event::TimerExpired) => {
                *state = StepState::Ringing;
                let dial = Action::Dial {
                    to: self.to.clone(),
                    ring: self.ring,
                    is_screened: true,
                    plays_ringback: true,
                };
                vec![Action::StopRecording, dial]
            }
            (StepState::Ringing, Event::Unanswered(outcome)) => vec![Action::End(outcome.to_owned())],
            (StepState::PromptingForName | StepState::RecordingName | StepState::Ringing, _) => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Digit, Played, Started, TimerExpired, Unanswered};

    #[test]
    fn a_second_step_does_not_ask_for_the_name_again() {
        let flow = r#"{"a": {"follow": {"to": ["101"]}, "then": {"no_answer": "b"}},
            "b": {"follow": {"to": ["102"]}}}"#;
        let steps = serde_json::from_str(flow).unwrap();
        let mut progress = crate::Progress::at(&steps, "a", None).unwrap();
        [Started, Played, TimerExpired]
            .into_iter()
            .for_each(|event| drop(progress.handle_event(&steps, event)));
        let actions = progress.handle_event(&steps, Unanswered("no_answer"));
        assert!(matches!(actions.last(), Some(Action::Dial { to, is_screened: true, .. }) if to == &["102"]));
        assert!(!actions.iter().any(|action| matches!(action, Action::Play(_))), "{actions:?}");
    }

    #[test]
    fn the_callers_name_is_recorded_before_dialling() {
        let follow = Follow { to: vec!["+447700900123".into()], ring: Some(Span::seconds(20)) };
        let then = Then::new();
        assert_eq!(follow.check(&then), Ok(()));
        let dial = Action::Dial {
            to: follow.to.clone(),
            ring: follow.ring,
            is_screened: true,
            plays_ringback: true,
        };
        for ends in [TimerExpired, Digit('#')] {
            let mut state = StepState::default();
            let mut take = |event| follow.handle_event(&mut state, event, &then);
            let (name, beep) = (Prompt::built_in("your-name"), Prompt::built_in("beep"));
            assert_eq!(take(Started), [Action::Play(vec![name, beep])]);
            assert_eq!(take(Played), [Action::RecordName, Action::SetTimer(NAME_LENGTH_MAX)]);
            assert_eq!(take(ends), [Action::StopRecording, dial.clone()]);
            assert_eq!(take(Unanswered("no_answer")), [Action::End("no_answer".into())]);
        }
        assert!(Follow { to: vec!["mobile".into()], ..follow }.check(&then).is_err());
    }
}
