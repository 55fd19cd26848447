//! Prompts: audio files that a tenant uploads, or that ship with Tandem.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tandem_encoding::Record;

/// The name of a prompt. A tenant's upload overrides a shipped prompt of the same name.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Prompt {
    /// No prompt of this name ships, so the tenant must have uploaded one.
    #[n(1)]
    Uploaded(#[n(1)] String),
    /// A prompt of this name ships. Releases can ship different prompts, so the variant is chosen when the name is
    /// parsed, and is stored in the Raft log.
    #[n(2)]
    Shipped(#[n(1)] String),
}

macro_rules! shipped {
    ($($name:literal)*) => {
        /// The name and mono WAV file of each shipped prompt.
        const SHIPPED: &[(&str, &[u8])] =
            &[$(($name, include_bytes!(concat!("../../prompts/en/", $name, ".wav")))),*];
    };
}

shipped! {
    "accept-call"
    "agent-off"
    "agent-on"
    "agent-paused"
    "beep"
    "call-back-accept"
    "call-back-noted"
    "call-back-offer"
    "call-from"
    "call-recorded"
    "directory-choose"
    "directory-enter"
    "directory-extension"
    "directory-no-match"
    "directory-no-more"
    "enter-mailbox"
    "enter-number"
    "enter-pin"
    "first-message"
    "goodbye"
    "greeting-menu"
    "greeting-offer"
    "greeting-record"
    "greeting-saved"
    "hold-music"
    "invalid-choice"
    "invalid-entry"
    "is-busy"
    "is-unavailable"
    "leave-a-message"
    "mailbox-empty"
    "mailbox-end"
    "mailbox-full"
    "message-call-back"
    "message-deleted"
    "message-forwarded"
    "message-kept"
    "message-menu"
    "message-options"
    "message-saved"
    "next-message"
    "no-messages"
    "no-more-messages"
    "not-available"
    "no-call"
    "not-possible"
    "one-moment"
    "parked-at"
    "please-hold"
    "queue-minutes"
    "queue-next"
    "queue-place"
    "recording-off"
    "recording-on"
    "recording-refused"
    "ringing"
    "room-closed"
    "room-first"
    "room-full"
    "room-locked"
    "room-muted"
    "room-open"
    "room-unmuted"
    "switched-off"
    "switched-on"
    "test-confirm"
    "test-echo"
    "test-failed"
    "test-hold"
    "test-keys"
    "test-passed"
    "the-answer-is"
    "wake-up"
    "wake-up-at"
    "welcome"
    "your-name"
    "say-0" "say-1" "say-2" "say-3" "say-4" "say-5" "say-6" "say-7" "say-8" "say-9" "say-10" "say-11" "say-12"
    "say-13" "say-14" "say-15" "say-16" "say-17" "say-18" "say-19" "say-20" "say-30" "say-40" "say-50"
    "say-60" "say-70" "say-80" "say-90" "say-hundred" "say-thousand" "say-million" "say-billion" "say-and"
    "say-minus" "say-point" "say-oh" "say-the" "say-of" "say-1st" "say-2nd" "say-3rd" "say-4th" "say-5th"
    "say-6th" "say-7th" "say-8th" "say-9th" "say-10th" "say-11th" "say-12th" "say-13th" "say-14th" "say-15th"
    "say-16th" "say-17th" "say-18th" "say-19th" "say-20th" "say-30th" "say-january" "say-february" "say-march"
    "say-april" "say-may" "say-june" "say-july" "say-august" "say-september" "say-october" "say-november"
    "say-december" "say-am" "say-pm" "say-pound" "say-pounds" "say-penny" "say-pence" "say-euro" "say-euros"
    "say-dollar" "say-dollars" "say-cent" "say-cents" "say-a" "say-b" "say-c" "say-d" "say-e" "say-f" "say-g"
    "say-h" "say-i" "say-j" "say-k" "say-l" "say-m" "say-n" "say-o" "say-p" "say-q" "say-r" "say-s" "say-t"
    "say-u" "say-v" "say-w" "say-x" "say-y" "say-z"
}

/// The WAV file of a shipped prompt.
pub fn shipped(name: &str) -> Option<&'static [u8]> {
    SHIPPED.iter().find(|(shipped, _)| *shipped == name).map(|(_, file)| *file)
}

/// The names and WAV files of all shipped prompts.
pub fn all_shipped() -> impl Iterator<Item = (&'static str, &'static [u8])> {
    SHIPPED.iter().copied()
}

impl Prompt {
    pub(crate) fn built_in(name: &str) -> Prompt {
        Prompt::Shipped(name.to_owned())
    }

    pub fn name(&self) -> &str {
        match self {
            Prompt::Uploaded(name) | Prompt::Shipped(name) => name,
        }
    }
}

impl From<String> for Prompt {
    fn from(name: String) -> Prompt {
        if shipped(&name).is_some() { Prompt::Shipped(name) } else { Prompt::Uploaded(name) }
    }
}

/// An empty name, which validation rejects.
impl Default for Prompt {
    fn default() -> Self {
        Prompt::Uploaded(String::new())
    }
}

impl Serialize for Prompt {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Prompt {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Prompt::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shipped_prompt_needs_no_upload() {
        assert_eq!(Prompt::from("welcome".to_owned()), Prompt::Shipped("welcome".into()));
        assert_eq!(Prompt::from("our-menu".to_owned()), Prompt::Uploaded("our-menu".into()));
        assert!(SHIPPED.iter().all(|(_, file)| file.starts_with(b"RIFF")));
    }
}
