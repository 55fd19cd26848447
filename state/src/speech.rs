//! Speech: the provider's speech services, the tenants' settings, uploaded prompt sets, and transcripts.

mod service;
mod settings;
mod system_prompt;
#[cfg(test)]
mod tests;
mod transcripts;

use crate::tables::subject_tables;
use imbl::OrdMap;

pub use service::SpeechService;
pub use settings::SpeechSettings;
pub use system_prompt::SystemPrompt;
pub use tandem_callflow::Language;
pub use transcripts::{AudioKey, AudioKind, PendingTranscript, SpeechAction, Transcript, Transcripts};

subject_tables! {
    /// The replicated tables of transcription.
    pub struct Speech {
        stored {
            /// The transcripts of voicemail messages and recordings.
            36 transcripts: Transcripts,
            /// The audio that waits for its transcript.
            37 pending: OrdMap<AudioKey, PendingTranscript>,
        }
    }
}
