//! The `room` step: joins a conference, with PIN entry, name recording and DTMF controls.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::dtmf_input::DtmfInput;
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::{Reason, reason};

/// Joins the conference with this name, after asking for its PIN if it has one. In the conference, `*6` mutes or
/// unmutes the participant. A moderator can also lock or unlock the conference with `*5`, and mute the other
/// participants with `*8`.
///
/// Outcomes:
///
/// - `full`: the conference has its maximum number of participants.
/// - `locked`: a moderator has locked the conference, or it is in PIN lockout.
/// - `refused`: the caller gave a wrong PIN or none three times.
/// - `over`: the conference is a paging group, and the page has ended.
///
/// If `full` or `locked` has no next step, the caller hears an announcement before the call ends.
///
/// Example: `"board"`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
#[schema(as = Meet)]
pub struct ConferenceStep(#[n(1)] pub String);

/// The decision on a caller's request to join a conference.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AdmissionResult {
    Admitted {
        /// The caller is a moderator.
        is_moderator: bool,
        /// The conference has no other participant.
        is_first: bool,
        is_muted: bool,
        /// The conference plays join and leave tones.
        chimes: bool,
        /// The caller records a name first, which is announced to the participants.
        records_name: bool,
    },
    /// The page ended before the caller joined.
    PageEnded,
    /// The caller needs a valid PIN.
    PinRequired {
        /// The caller has entered a wrong one, rather than none.
        is_wrong: bool,
    },
    Full,
    Locked,
}

/// A participant's DTMF command in a conference.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConferenceCommand {
    /// Mutes or unmutes the participant.
    Mute,
    /// Locks or unlocks the conference.
    Lock,
    MuteOthers,
}

/// A change that concerns a participant, or the result of the participant's command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConferenceUpdate {
    /// Whether the participant is muted.
    Muted(bool),
    /// Whether the conference is locked.
    Locked(bool),
    /// Other callers filled the conference before this join was committed.
    Full,
    /// The caller who paged has left.
    PageEnded,
    /// The caller has started a recorded page, which goes on without this call.
    PageSent,
}

/// The replicated state of a `room` step. Committing it makes the caller a participant.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct StepState {
    /// The conference's name, or empty until the caller has joined.
    #[n(1)]
    pub conference: String,
    /// The caller is a moderator.
    #[n(2)]
    pub is_moderator: bool,
    #[n(3)]
    input: DtmfInput,
    /// The outcome with which the step ends after the current announcement.
    #[n(4)]
    exit_outcome: Option<String>,
    #[n(5)]
    name_recording: NameRecording,
}

/// The progress of recording the participant's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
enum NameRecording {
    #[default]
    #[n(1)]
    NotStarted,
    #[n(2)]
    Prompting,
    #[n(3)]
    Recording,
    #[n(4)]
    Recorded,
}

const PIN_TRIES: u32 = 3;
/// How long to wait after the PIN prompt.
const PIN_TIMEOUT: Span = Span::seconds(8);
/// A pause of this length ends the entry of a PIN, as `#` does.
const PIN_DIGIT_TIMEOUT: Span = Span::seconds(5);
/// The longest recording of a participant's name.
const NAME_LENGTH_MAX: Span = Span::seconds(3);
/// Waits for the end of the recorded name, which arrives slightly late.
const NAME_DELAY: Span = Span(300);

impl Kind for ConferenceStep {
    type StepState = StepState;

    const OUTCOMES: &'static str = "full, locked, refused, over";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.0.is_empty() { Err(reason!(Required as required, "no room is named")) } else { Ok(()) }
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Conference(&self.0)]
    }

    fn handle_event(&self, state: &mut StepState, event: Event, then: &Then) -> Vec<Action> {
        let play = |name| Action::Play(vec![Prompt::built_in(name)]);
        let request_admission =
            |pin: &str| vec![Action::RequestAdmission { conference: self.0.clone(), pin: pin.to_owned() }];
        let ask = vec![Prompt::built_in("enter-pin")];
        match event {
            Event::Started => {
                (state.input, state.name_recording) = (DtmfInput::default(), NameRecording::default());
                request_admission("")
            }
            Event::Played if state.name_recording == NameRecording::Prompting => {
                state.name_recording = NameRecording::Recording;
                vec![Action::RecordName, Action::SetTimer(NAME_LENGTH_MAX)]
            }
            Event::Digit(_) | Event::TimerExpired if state.name_recording == NameRecording::Recording => {
                state.name_recording = NameRecording::Recorded;
                vec![Action::StopRecording, Action::SetTimer(NAME_DELAY)]
            }
            Event::TimerExpired if state.name_recording == NameRecording::Recorded && !state.has_joined() => {
                request_admission(state.input.digits())
            }
            Event::Digit(_) if state.name_recording != NameRecording::NotStarted && !state.has_joined() => {
                Vec::new()
            }
            Event::Admission(AdmissionResult::Admitted { records_name: true, is_muted: false, .. })
                if state.name_recording == NameRecording::NotStarted && !state.has_joined() =>
            {
                state.name_recording = NameRecording::Prompting;
                vec![Action::Play(["your-name", "beep"].map(Prompt::built_in).to_vec())]
            }
            Event::Admission(AdmissionResult::Admitted {
                is_moderator, is_first, is_muted, chimes, ..
            }) => {
                let join = Action::JoinConference { conference: self.0.clone(), is_muted, chimes };
                if state.has_joined() {
                    return vec![join];
                }
                (state.conference, state.is_moderator) = (self.0.clone(), is_moderator);
                state.input.take();
                let alone = is_first.then(|| play("room-first"));
                [Action::StopPlayback, join, Action::Checkpoint].into_iter().chain(alone).collect()
            }
            Event::Admission(AdmissionResult::PinRequired { is_wrong: true }) => {
                let again = [vec![Prompt::built_in("invalid-entry")], ask].concat();
                state.input.missed(PIN_TRIES, "refused", again)
            }
            Event::Admission(AdmissionResult::PinRequired { is_wrong: false }) => vec![Action::Play(ask)],
            Event::Admission(AdmissionResult::PageEnded) | Event::Conference(ConferenceUpdate::PageEnded) => {
                vec![Action::End("over".to_owned())]
            }
            Event::Admission(AdmissionResult::Full) => state.leave("full", "room-full", then),
            Event::Admission(AdmissionResult::Locked) => state.leave("locked", "room-locked", then),
            Event::Played => match state.exit_outcome.take() {
                Some(outcome) => vec![Action::End(outcome)],
                None if state.has_joined() => vec![Action::StopPlayback],
                None => vec![Action::SetTimer(PIN_TIMEOUT)],
            },
            Event::Digit(key) if state.has_joined() => state.on_dtmf(key),
            Event::Digit(_) if state.exit_outcome.is_some() => Vec::new(),
            Event::Digit('*') => {
                state.input.take();
                vec![Action::Play(ask)]
            }
            Event::Digit('#') if state.input.digits().is_empty() => Vec::new(),
            Event::Digit('#') => request_admission(state.input.digits()),
            Event::Digit(key) => state.input.push_secret(key, PIN_DIGIT_TIMEOUT),
            Event::TimerExpired if !state.has_joined() && !state.input.digits().is_empty() => {
                request_admission(state.input.digits())
            }
            Event::TimerExpired if !state.has_joined() => state.input.missed(PIN_TRIES, "refused", ask),
            Event::Conference(ConferenceUpdate::Muted(is_muted)) => {
                let announcement = play(if is_muted { "room-muted" } else { "room-unmuted" });
                [vec![announcement], request_admission("")].concat()
            }
            Event::Conference(ConferenceUpdate::Full) if state.has_joined() => {
                state.conference.clear();
                [vec![Action::LeaveConference, Action::Checkpoint], state.leave("full", "room-full", then)]
                    .concat()
            }
            Event::Conference(ConferenceUpdate::PageSent) => {
                state.conference.clear();
                [vec![Action::LeaveConference, Action::Checkpoint], state.leave("over", "switched-on", then)]
                    .concat()
            }
            Event::Conference(ConferenceUpdate::Full) => Vec::new(),
            Event::Conference(ConferenceUpdate::Locked(on)) => {
                vec![play(if on { "room-closed" } else { "room-open" })]
            }
            _ => Vec::new(),
        }
    }
}

impl StepState {
    /// The state of a participant in this conference.
    pub fn joined(conference: &str, is_moderator: bool) -> StepState {
        StepState { conference: conference.to_owned(), is_moderator, ..StepState::default() }
    }

    fn has_joined(&self) -> bool {
        !self.conference.is_empty()
    }

    /// Ends the step. If the outcome has no next step, first plays the reason.
    fn leave(&mut self, outcome: &str, prompt: &str, then: &Then) -> Vec<Action> {
        if then.contains_key(outcome) {
            return vec![Action::End(outcome.to_owned())];
        }
        self.exit_outcome = Some(outcome.to_owned());
        vec![Action::Play(vec![Prompt::built_in(prompt)])]
    }

    /// Handles DTMF in the conference: a command is `*` and a digit.
    fn on_dtmf(&mut self, key: char) -> Vec<Action> {
        let is_code = self.input.take() == "*";
        let command = match key {
            '*' => {
                self.input.push(key);
                return Vec::new();
            }
            '6' => ConferenceCommand::Mute,
            '5' if self.is_moderator => ConferenceCommand::Lock,
            '8' if self.is_moderator => ConferenceCommand::MuteOthers,
            _ => return Vec::new(),
        };
        if is_code { vec![Action::ControlConference(command)] } else { Vec::new() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Digit, Played, Started, TimerExpired};

    fn board() -> ConferenceStep {
        ConferenceStep("board".into())
    }

    fn request_admission(pin: &str) -> Action {
        Action::RequestAdmission { conference: "board".into(), pin: pin.into() }
    }

    fn play(names: &[&str]) -> Action {
        Action::Play(names.iter().map(|name| Prompt::built_in(name)).collect())
    }

    fn admitted(is_moderator: bool) -> Event {
        Event::Admission(AdmissionResult::Admitted {
            is_moderator,
            is_first: false,
            is_muted: false,
            chimes: true,
            records_name: false,
        })
    }

    #[test]
    fn a_participant_records_a_name_if_the_conference_announces_names() {
        let (then, mut state) = (Then::new(), StepState::default());
        let mut take = |event| board().handle_event(&mut state, event, &then);
        let named = Event::Admission(AdmissionResult::Admitted {
            is_moderator: false,
            is_first: false,
            is_muted: false,
            chimes: true,
            records_name: true,
        });
        take(Started);
        assert_eq!(take(named.clone()), [play(&["your-name", "beep"])]);
        assert_eq!(take(Played), [Action::RecordName, Action::SetTimer(NAME_LENGTH_MAX)]);
        assert_eq!(take(Digit('#')), [Action::StopRecording, Action::SetTimer(NAME_DELAY)]);
        assert_eq!(take(TimerExpired), [request_admission("")]);
        let join = Action::JoinConference { conference: "board".into(), is_muted: false, chimes: true };
        assert_eq!(take(named), [Action::StopPlayback, join, Action::Checkpoint]);
        assert_eq!(take(Event::Conference(ConferenceUpdate::PageEnded)), [Action::End("over".into())]);
    }

    #[test]
    fn the_pin_prompt_repeats_after_a_wrong_pin() {
        let (then, mut state) = (Then::new(), StepState::default());
        let mut take = |event| board().handle_event(&mut state, event, &then);
        let (asks, wrong) = (
            Event::Admission(AdmissionResult::PinRequired { is_wrong: false }),
            Event::Admission(AdmissionResult::PinRequired { is_wrong: true }),
        );
        assert_eq!(take(Started), [request_admission("")]);
        assert_eq!(take(asks), [play(&["enter-pin"])]);
        assert_eq!(take(Digit('4')), [Action::StopPlayback, Action::SetTimer(PIN_DIGIT_TIMEOUT)]);
        assert_eq!(take(Digit('8')), [Action::SetTimer(PIN_DIGIT_TIMEOUT)]);
        assert_eq!(take(Digit('#')), [request_admission("48")]);
        assert_eq!(take(wrong.clone()), [play(&["invalid-entry", "enter-pin"])]);
        assert_eq!(take(Played), [Action::SetTimer(PIN_TIMEOUT)]);
        assert_eq!(take(TimerExpired), [play(&["enter-pin"])]);
        take(Digit('4'));
        take(Digit('7'));
        assert_eq!(take(TimerExpired), [request_admission("47")]);
        let join = Action::JoinConference { conference: "board".into(), is_muted: false, chimes: true };
        assert_eq!(take(admitted(false)), [Action::StopPlayback, join, Action::Checkpoint]);
        assert_eq!(state.conference, "board");
        let mut exhausted = StepState::default();
        let tries: Vec<_> =
            (0..3).map(|_| board().handle_event(&mut exhausted, wrong.clone(), &then)).collect();
        assert_eq!(tries[2], [Action::End("refused".into())]);
    }

    #[test]
    fn star_codes_are_commands_and_some_require_a_moderator() {
        let then = Then::new();
        for (is_moderator, keys, command) in [
            (false, "*6", Some(ConferenceCommand::Mute)),
            (false, "6", None),
            (false, "*5", None),
            (true, "*5", Some(ConferenceCommand::Lock)),
            (true, "1*8", Some(ConferenceCommand::MuteOthers)),
        ] {
            let mut state = StepState::default();
            board().handle_event(&mut state, admitted(is_moderator), &then);
            let actions = keys.chars().flat_map(|key| board().handle_event(&mut state, Digit(key), &then));
            assert_eq!(
                actions.collect::<Vec<_>>(),
                command.map(Action::ControlConference).into_iter().collect::<Vec<_>>()
            );
        }
    }

    #[test]
    fn a_caller_leaves_if_the_conference_fills_before_the_join_commits() {
        let (then, mut state) = (Then::new(), StepState::default());
        board().handle_event(&mut state, admitted(false), &then);
        let actions = board().handle_event(&mut state, Event::Conference(ConferenceUpdate::Full), &then);
        assert_eq!(actions, [Action::LeaveConference, Action::Checkpoint, play(&["room-full"])]);
        assert_eq!(board().handle_event(&mut state, Played, &then), [Action::End("full".into())]);
    }

    #[test]
    fn a_locked_conference_plays_the_reason_or_continues_the_flow() {
        let (mut then, mut state) = (Then::new(), StepState::default());
        let locked = || Event::Admission(AdmissionResult::Locked);
        assert_eq!(board().handle_event(&mut state, locked(), &then), [play(&["room-locked"])]);
        assert_eq!(board().handle_event(&mut state, Digit('1'), &then), []);
        assert_eq!(board().handle_event(&mut state, Played, &then), [Action::End("locked".into())]);
        then.insert("locked".into(), "box".into());
        assert_eq!(
            board().handle_event(&mut StepState::default(), locked(), &then),
            [Action::End("locked".into())]
        );
    }
}
