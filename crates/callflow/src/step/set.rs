//! The `set` step: changes a setting of the caller's extension, such as DND or call forwarding. Feature codes use it.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::speech;

/// Changes a setting of the calling extension, as a feature code does, and plays a confirmation. The value is one of:
///
/// - `pause`: pauses or resumes the agent in all queues.
/// - `log_in`: logs the agent out of or into all queues.
/// - `do_not_disturb`: toggles do not disturb (DND).
/// - `anonymous`: toggles anonymous call rejection.
/// - `call_waiting`: toggles call waiting.
/// - `{"forward": {"when": "busy", "to": "102"}}`: sets call forwarding. An empty `to` cancels it.
/// - `{"wake_up": "07:30"}`: schedules one wake-up call. An empty time cancels it.
/// - `{"refuse": "+442079460000"}`: blocks or unblocks a caller.
/// - `{"speed_dial": {"key": "1", "to": "102"}}`: sets a speed dial. An empty `to` deletes it.
/// - `{"night_mode": "main"}`: toggles a night mode of the tenant.
///
/// Outcomes:
///
/// - `done`: the setting has changed, and the confirmation has been played.
/// - `failed`: the caller is not an extension or may not make this change, or the change could not be saved.
///
/// Example: `"do_not_disturb"`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Setting {
    /// Pauses or resumes the agent in all queues.
    #[default]
    #[n(1)]
    Pause,
    /// Logs the agent out of or into all queues.
    #[n(2)]
    LogIn,
    /// Toggles do not disturb (DND).
    #[n(3)]
    DoNotDisturb,
    /// Sets or cancels call forwarding.
    #[n(4)]
    Forward {
        /// Condition. The kind of call forwarding to change.
        #[n(1)]
        when: ForwardCondition,
        /// Destination. A number, or `voicemail` for the extension's own mailbox. An empty string cancels the
        /// forwarding. Example: `"102"`.
        #[n(2)]
        to: String,
    },
    /// Toggles anonymous call rejection.
    #[n(5)]
    Anonymous,
    /// Toggles call waiting.
    #[n(6)]
    CallWaiting,
    /// Schedules one wake-up call for a time such as `07:30`. An empty string cancels it. Example: `"07:30"`.
    #[n(7)]
    WakeUp(#[n(1)] String),
    /// Hot desking: logs this extension in at the calling phone. An empty string logs it out.
    #[n(8)]
    #[serde(skip)]
    Sit(#[n(1)] String),
    /// Logs the extension out of or into the ring group with this internal number, or all its groups if that is empty.
    #[n(110, since = 5)]
    #[serde(skip)]
    RingGroups(#[n(1)] String),
    /// Blocks or unblocks calls from this number. Example: `"+447700900123"`.
    #[n(9)]
    Refuse(#[n(1)] String),
    /// Sets or deletes a speed dial.
    #[n(10)]
    SpeedDial {
        /// Speed dial key. One or two digits. Example: `"1"`.
        #[n(1)]
        key: String,
        /// Number. The number that the key dials. An empty string deletes the speed dial. Example: `"+442079460000"`.
        #[n(2)]
        to: String,
    },
    /// Puts the extension's last caller on the tenant's blocklist.
    #[n(120, since = 5)]
    #[serde(skip)]
    BlockLastCaller,
    /// Toggles this night mode, if it allows the extension. Example: `"main"`.
    #[n(140, since = 5)]
    NightMode(#[n(1)] String),
    /// Logs the agent out of or into this queue.
    #[n(141, since = 6)]
    #[serde(skip)]
    Queue(#[n(1)] String),
    /// Stores the caller's key in a queue's survey.
    #[n(142, since = 6)]
    #[serde(skip)]
    Score(#[n(1)] u8),
}

/// The condition for call forwarding:
///
/// - `always`: all calls (unconditional).
/// - `busy`: calls that find the extension busy.
/// - `no_answer`: calls that the extension does not answer.
/// - `unreachable`: calls while none of the extension's phones can be reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = Forwarded)]
pub enum ForwardCondition {
    /// Call forwarding unconditional (CFU).
    #[n(1)]
    Always,
    /// Call forwarding on busy (CFB).
    #[n(2)]
    Busy,
    /// Call forwarding on no answer (CFNA).
    #[n(3)]
    NoAnswer,
    /// Call forwarding when no phone can be reached.
    #[n(4)]
    Unreachable,
}

impl Kind for Setting {
    type StepState = ();

    const OUTCOMES: &'static str = "done, failed";

    fn references(&self) -> Vec<ResourceRef<'_>> {
        match self {
            Setting::NightMode(name) => vec![ResourceRef::NightMode(name)],
            _ => Vec::new(),
        }
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => vec![Action::ChangeSetting(self.clone())],
            Event::SettingChanged(Some(prompt)) => vec![Action::Play(match self {
                Setting::WakeUp(at) if !at.is_empty() => speech::wake_up_confirmation(at),
                _ => vec![Prompt::built_in(prompt)],
            })],
            Event::SettingChanged(None) => vec![Action::End("failed".to_owned())],
            Event::Played => vec![Action::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prompt_confirms_the_new_setting() {
        let then = Then::new();
        let take = |event| Setting::Pause.handle_event(&mut (), event, &then);
        assert_eq!(take(Event::Started), [Action::ChangeSetting(Setting::Pause)]);
        let paused = [Action::Play(vec![Prompt::built_in("agent-paused")])];
        assert_eq!(take(Event::SettingChanged(Some("agent-paused"))), paused);
        assert_eq!(take(Event::Played), [Action::End("done".into())]);
        assert_eq!(take(Event::SettingChanged(None)), [Action::End("failed".into())]);
    }
}
