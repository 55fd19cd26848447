//! The `voicemail` step: plays a greeting and records a message for a mailbox.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, MailboxAction, MailboxRequest, ResourceRef};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::{Reason, reason};

/// Plays a greeting and a beep, and records a voicemail for a mailbox. The recording ends when the caller presses
/// any key or hangs up, or at the maximum length. During the greeting, 0 calls the mailbox's reception, and `*` asks
/// for its PIN if it has `remote_access`.
///
/// Outcome:
///
/// - `done`: the recording has ended, and the caller has heard that the message is saved or that the mailbox is full.
///
/// Example: `{"of": "101", "longest": "2m"}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Voicemail {
    /// Mailbox. The number of the extension or shared mailbox that gets the message. Required. Example: `"101"`.
    #[n(1)]
    pub of: String,
    /// Greeting. The name of a shipped or uploaded prompt that plays before the beep. Any key skips it. The
    /// default stands for the mailbox's own greeting, if it has one. Example: `"leave-a-message"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub greeting: Prompt,
    /// Maximum length. The longest message, from 5s to 1h. Example: `"2m"`.
    #[n(3)]
    #[schema(value_type = String)]
    pub longest: Span,
}

/// The replicated state of a `voicemail` step.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub enum StepState {
    #[default]
    #[n(1)]
    Greeting,
    #[n(2)]
    Recording,
    /// Announcing that the message is saved, or that the mailbox is full.
    #[n(3)]
    Closing,
    /// Dialling the target of a key that the caller pressed during the greeting.
    #[n(100, since = 5)]
    Leaving(#[n(1)] String),
}

impl Voicemail {
    /// The built-in greeting, for which a call plays the mailbox's own.
    pub const DEFAULT_GREETING: &'static str = "leave-a-message";
}

fn dial(target: String) -> Action {
    Action::Dial { to: vec![target], ring: None, is_screened: false, plays_ringback: true }
}

impl Default for Voicemail {
    fn default() -> Self {
        let greeting = Prompt::built_in(Voicemail::DEFAULT_GREETING);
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
            return Err(reason!(Required as required, "the greeting is empty"));
        }
        if (Span::seconds(5)..=Span::seconds(3_600)).contains(&self.longest) {
            return Ok(());
        }
        Err(reason!(
            OutOfRange as out_of_range(least = "5s", most = "1h"),
            "`longest` must be {least} to {most}",
            was = "`longest` is 5s to 1h"
        ))
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Mailbox(&self.of), ResourceRef::Prompt(&self.greeting)]
    }

    fn handle_event(&self, state: &mut StepState, event: Event, _: &Then) -> Vec<Action> {
        let beep = Prompt::built_in("beep");
        match (state.clone(), event) {
            (StepState::Greeting, Event::Started) => vec![Action::Play(vec![self.greeting.clone(), beep])],
            (StepState::Greeting, Event::Digit(key @ ('0' | '*'))) => {
                let request = MailboxRequest::FindExit { mailbox: self.of.clone(), key };
                vec![Action::Mailbox(MailboxAction::Ask(request))]
            }
            (StepState::Greeting, Event::Digit(_) | Event::MailboxReply(None)) => {
                vec![Action::Play(vec![beep])]
            }
            (StepState::Greeting, Event::MailboxReply(Some(target))) => {
                *state = StepState::Leaving(target.clone());
                vec![dial(target)]
            }
            (StepState::Leaving(target), Event::Started) => vec![dial(target)],
            (StepState::Leaving(_), Event::Unanswered(_)) => {
                *state = StepState::Greeting;
                let sorry = Prompt::built_in("not-available");
                vec![Action::Play(vec![sorry, self.greeting.clone(), beep]), Action::Checkpoint]
            }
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
            (StepState::Greeting | StepState::Recording | StepState::Closing | StepState::Leaving(_), _) => {
                Vec::new()
            }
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
    fn key_0_leads_to_reception_and_back_to_the_greeting_if_nobody_answers() {
        let request = MailboxRequest::FindExit { mailbox: "101".into(), key: '0' };
        assert_eq!(
            after_event(StepState::Greeting, Digit('0')).1,
            [Action::Mailbox(MailboxAction::Ask(request))]
        );
        let without_reception = after_event(StepState::Greeting, Event::MailboxReply(None));
        assert_eq!(without_reception, after_event(StepState::Greeting, Digit('5')));
        let (leaving, actions) = after_event(StepState::Greeting, Event::MailboxReply(Some("102".into())));
        assert_eq!(actions, [dial("102".into())]);
        assert_eq!(after_event(leaving.clone(), Started).1, actions, "a takeover dials again");
        let again = Action::Play(["not-available", "leave-a-message", "beep"].map(Prompt::built_in).into());
        assert_eq!(
            after_event(leaving, Event::Unanswered("busy")),
            (StepState::Greeting, vec![again, Action::Checkpoint])
        );
    }

    #[test]
    fn the_step_stays_in_charge_while_reception_rings() {
        let step = crate::Step::from(Voicemail::default());
        assert_eq!(step.forwarding(), crate::Forwarding::Single);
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
