//! The `voicemail` step: plays a greeting and records a message for an extension.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::{Reason, reason};

/// Plays a greeting and a beep, and records a voicemail for an extension. The recording ends when the caller presses
/// any key or hangs up, or at the maximum length.
///
/// Outcome:
///
/// - `done`: the recording has ended, and the caller has heard that the message is saved or that the mailbox is full.
///
/// Example: `{"of": "101", "longest": "2m"}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Voicemail {
    /// Extension. The number of the extension whose mailbox gets the message. Required. Example: `"101"`.
    #[n(1)]
    pub of: String,
    /// Greeting. The name of a shipped or uploaded prompt that plays before the beep. Any key skips it.
    /// Example: `"leave-a-message"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub greeting: Prompt,
    /// Maximum length. The longest message, from 5s to 1h. Example: `"2m"`.
    #[n(3)]
    #[schema(value_type = String)]
    pub longest: Span,
}

/// The replicated state of a `voicemail` step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub enum StepState {
    #[default]
    #[n(1)]
    Greeting,
    #[n(2)]
    Recording,
    /// Announcing that the message is saved, or that the mailbox is full.
    #[n(3)]
    Closing,
}

impl Default for Voicemail {
    fn default() -> Self {
        let greeting = Prompt::built_in("leave-a-message");
        Voicemail { of: String::new(), greeting, longest: Span::seconds(300) }
    }
}

impl Kind for Voicemail {
    type StepState = StepState;

    const OUTCOMES: &'static str = "done";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.of.is_empty() {
            return Err(reason!(
                Required,
                "`of` must name the mailbox's extension",
                was = "`of` names the extension whose voicemail it is"
            ));
        }
        if self.greeting.name().is_empty() {
            return Err(reason!(Required, "the greeting is empty"));
        }
        if (Span::seconds(5)..=Span::seconds(3_600)).contains(&self.longest) {
            return Ok(());
        }
        Err(reason!(OutOfRange, "`longest` must be 5s to 1h", was = "`longest` is 5s to 1h"))
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Extension(&self.of), ResourceRef::Prompt(&self.greeting)]
    }

    fn handle_event(&self, state: &mut StepState, event: Event, _: &Then) -> Vec<Action> {
        let beep = Prompt::built_in("beep");
        match (*state, event) {
            (StepState::Greeting, Event::Started) => vec![Action::Play(vec![self.greeting.clone(), beep])],
            (StepState::Greeting, Event::Digit(_)) => vec![Action::Play(vec![beep])],
            (StepState::Greeting, Event::Played) => {
                *state = StepState::Recording;
                vec![Action::Record(self.of.clone()), Action::SetTimer(self.longest), Action::Checkpoint]
            }
            // After a takeover, append to the audio that is already stored.
            (StepState::Recording, Event::Started) => {
                vec![Action::Record(self.of.clone()), Action::SetTimer(self.longest)]
            }
            (StepState::Recording, Event::Digit(_) | Event::TimerExpired) => {
                *state = StepState::Closing;
                vec![
                    Action::StopRecording,
                    Action::Play(vec![Prompt::built_in("message-saved")]),
                    Action::Checkpoint,
                ]
            }
            (StepState::Recording, Event::MailboxFull) => {
                *state = StepState::Closing;
                vec![
                    Action::StopRecording,
                    Action::Play(vec![Prompt::built_in("mailbox-full")]),
                    Action::Checkpoint,
                ]
            }
            (StepState::Closing, Event::Started | Event::Played) => vec![Action::End("done".to_owned())],
            (StepState::Greeting | StepState::Recording | StepState::Closing, _) => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Digit, Played, Started, TimerExpired};

    fn after_event(state: StepState, event: Event) -> (StepState, Vec<Action>) {
        let voicemail = Voicemail { of: "101".into(), ..Voicemail::default() };
        let mut state = state;
        let actions = voicemail.handle_event(&mut state, event, &Then::new());
        (state, actions)
    }

    #[test]
    fn the_step_greets_records_and_confirms() {
        let (beep, longest) = (Prompt::built_in("beep"), Action::SetTimer(Span::seconds(300)));
        let record = Action::Record("101".into());
        let greeting = Action::Play(vec![Prompt::built_in("leave-a-message"), beep.clone()]);
        assert_eq!(after_event(StepState::Greeting, Started), (StepState::Greeting, vec![greeting]));
        assert_eq!(
            after_event(StepState::Greeting, Digit('5')),
            (StepState::Greeting, vec![Action::Play(vec![beep])])
        );
        let recording = vec![record.clone(), longest.clone(), Action::Checkpoint];
        assert_eq!(after_event(StepState::Greeting, Played), (StepState::Recording, recording));
        let saved = Action::Play(vec![Prompt::built_in("message-saved")]);
        for event in [Digit('#'), TimerExpired] {
            let thanks = vec![Action::StopRecording, saved.clone(), Action::Checkpoint];
            assert_eq!(after_event(StepState::Recording, event), (StepState::Closing, thanks));
        }
        let full = vec![
            Action::StopRecording,
            Action::Play(vec![Prompt::built_in("mailbox-full")]),
            Action::Checkpoint,
        ];
        assert_eq!(after_event(StepState::Recording, Event::MailboxFull), (StepState::Closing, full));
        assert_eq!(
            after_event(StepState::Closing, Played),
            (StepState::Closing, vec![Action::End("done".into())])
        );
        assert_eq!(after_event(StepState::Recording, Started), (StepState::Recording, vec![record, longest]));
    }

    #[test]
    fn invalid_settings_are_rejected() {
        let voicemail = Voicemail { of: "101".into(), ..Voicemail::default() };
        let then = Then::new();
        assert_eq!(voicemail.check(&then), Ok(()));
        assert!(Voicemail { longest: Span::seconds(4), ..voicemail.clone() }.check(&then).is_err());
        assert!(Voicemail { of: String::new(), ..voicemail }.check(&then).is_err());
    }
}
