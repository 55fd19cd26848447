//! Speech: the provider's speech services, the tenants' settings, uploaded prompt sets, and transcripts.

mod service;
mod settings;
mod system_prompt;
#[cfg(test)]
mod tests;
mod transcripts;

pub use service::SpeechService;
pub use settings::SpeechSettings;
pub use system_prompt::SystemPrompt;
pub use tandem_callflow::Language;
pub use transcripts::{AudioKey, AudioKind, PendingTranscript, SpeechAction, Transcript, Transcripts};
