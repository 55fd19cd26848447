//! The `say` step: speaks prompts and variables, like Asterisk's SayNumber and SayDigits.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::graph::Then;
use crate::speech::{Sentence, Text};
use crate::{Reason, reason};

/// Speaks a sequence of prompts and variables, such as a number from a webhook. With `speak`, it uses
/// text-to-speech, and the prompts are the fallback.
///
/// Outcomes:
///
/// - `done`: the text has been spoken.
/// - `failed`: a variable in the text is unset, or text-to-speech failed and there is no `text`. Nothing is played.
///
/// Example: `{"text": "the-answer-is {mark:number}"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Say {
    /// Text. Up to 50 prompt names and variables, separated by spaces. A variable is written `{name}` or
    /// `{name:format}`. The formats are `characters` (the default), `number`, `date` (`2026-12-21`), `time` (`14:05`)
    /// and `amount` (`12.50 GBP`). A value that does not match its format is spelled. Required unless
    /// `speak` is given.
    /// Example: `"the-answer-is {mark:number}"`.
    #[n(1)]
    #[schema(value_type = String)]
    #[serde(skip_serializing_if = "Text::is_empty")]
    pub text: Text,
    /// Text to speak. Up to 1,000 characters of free text for the tenant's speech service. `{name}` inserts a variable
    /// as it is, and `{name:format}` in one of the formats of `text`. If the service is off, fails or is too slow,
    /// `text` plays instead. Example: `"Your balance is {balance:amount}."`.
    #[n(2, since = 4)]
    #[schema(value_type = String)]
    #[serde(skip_serializing_if = "Sentence::is_empty")]
    pub speak: Sentence,
}

impl Kind for Say {
    type StepState = ();

    const OUTCOMES: &'static str = "done, failed";

    /// `failed` means that a variable is unset, so nothing is played.
    fn is_immediate(outcome: &str) -> bool {
        outcome == "failed"
    }

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.text.is_empty() && self.speak.is_empty() {
            Err(reason!(Required as required, "`text` is empty"))
        } else {
            Ok(())
        }
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        self.text.prompts().map(ResourceRef::Prompt).collect()
    }

    fn reads_variables(&self) -> Vec<&str> {
        self.text.variables().chain(self.speak.variables()).collect()
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started if !self.speak.is_empty() => vec![Action::PrepareSpeech(self.speak.clone())],
            Event::SpeechFailed if self.speak.is_empty() => Vec::new(),
            Event::SpeechFailed if self.text.is_empty() => {
                vec![Action::StopPlayback, Action::End("failed".to_owned())]
            }
            Event::Started | Event::SpeechFailed => vec![Action::Say(self.text.clone())],
            Event::Played => vec![Action::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::{Language, Progress, Prompt, Step, Utterance};

    fn actions(say: &str, events: &[Event]) -> Vec<Action> {
        let steps: BTreeMap<String, Step> =
            serde_json::from_str(&format!(r#"{{"a": {{"say": {say}}}}}"#)).unwrap();
        let mut progress = Progress::at(&steps, "a", None).unwrap();
        progress.set_language(Language::GERMAN);
        events.iter().flat_map(|event| progress.handle_event(&steps, event.clone())).collect()
    }

    #[test]
    fn the_prompts_are_the_fallback_of_text_to_speech() {
        let speak = Action::Speak(Utterance { text: "Hallo.".to_owned(), is_private: false });
        let events = [Event::Started, Event::SpeechFailed];
        assert_eq!(
            actions(r#"{"speak": "Hallo.", "text": "welcome"}"#, &events),
            [speak.clone(), Action::Play(vec![Prompt::built_in("welcome")])]
        );
        assert_eq!(
            actions(r#"{"speak": "Hallo."}"#, &events),
            [speak, Action::StopPlayback, Action::End("failed".to_owned())]
        );
        assert_eq!(
            actions(r#"{"speak": "Hallo {name}."}"#, &[Event::Started]),
            [Action::End("failed".to_owned())]
        );
        assert_eq!(actions(r#"{"text": "welcome"}"#, &[Event::SpeechFailed]), []);
    }
}
