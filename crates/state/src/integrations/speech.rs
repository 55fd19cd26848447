//! Speech: the provider's speech services, the tenants' settings, uploaded prompt sets, and transcripts.

mod service;
mod settings;
mod system_prompt;
#[cfg(test)]
mod tests;
mod transcripts;

use crate::config::{Common, Kind};
use crate::ids::TenantId;
use crate::privacy::Person;
use crate::tables::{Owner, ResourceChange, State, Subject, subject_tables};

pub use service::SpeechService;
pub use settings::SpeechSettings;
pub use system_prompt::SystemPrompt;
pub use tandem_callflow::Language;
pub(crate) use transcripts::withdrawn_transcripts;
pub use transcripts::{AudioKey, AudioKind, SpeechAction, Transcript, Transcripts};

subject_tables! {
    /// The replicated tables of transcription.
    pub struct Speech {
        stored {
            /// The transcripts of voicemail messages and recordings.
            36 transcripts: Transcripts =>
                Owner::Key(AudioKey::first),
                Bound::Follows(Share::Recordings),
                Travel::Archive(Restore::Backup, "the restore of a resource makes or brings its row");
        }
    }
}

impl Subject for Speech {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        self.follow_audio(common, change);
    }

    fn removal_blocker(&self, state: &State, owner: TenantId, kind: Kind, key: &str) -> Option<String> {
        let is_music = kind == Kind::Object && state.tenant(owner)?.hold_music.as_deref() == Some(key);
        is_music.then(|| "is the tenant's music on hold; choose other music first".to_owned())
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}
