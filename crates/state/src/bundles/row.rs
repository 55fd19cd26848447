//! The rows of a bundle's index.

use tandem_encoding::Record;

use super::{BundleKey, FileRef};
use crate::config::{DynResource, Kind, Recording, VoicemailMessage};
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::privacy::Person;
use crate::shares::Share;
use crate::speech::{AudioKey, AudioKind, Transcript};
use crate::tables::State;

/// The kind of a bundle. Each mailbox has bundles of its own, and faxes have another retention time than voicemail.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum BundleKind {
    #[default]
    #[n(1)]
    Recordings,
    #[n(2)]
    Voicemail(#[n(1)] String),
    #[n(3)]
    Faxes(#[n(1)] String),
}

impl BundleKind {
    pub fn of_message(message: &VoicemailMessage) -> BundleKind {
        let mailbox = message.extension.clone();
        if message.pages > 0 { BundleKind::Faxes(mailbox) } else { BundleKind::Voicemail(mailbox) }
    }

    pub fn mailbox(&self) -> Option<&str> {
        match self {
            BundleKind::Recordings => None,
            BundleKind::Voicemail(mailbox) | BundleKind::Faxes(mailbox) => Some(mailbox),
        }
    }

    pub fn audio_kind(&self) -> AudioKind {
        if self.mailbox().is_some() { AudioKind::Voicemail } else { AudioKind::Recording }
    }

    pub(super) fn resource_kind(&self) -> Kind {
        if self.mailbox().is_some() { Kind::VoicemailMessage } else { Kind::Recording }
    }

    pub(super) fn share(&self) -> Share {
        if self.mailbox().is_some() { Share::Voicemail } else { Share::Recordings }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum BundledAudio {
    #[n(1)]
    Recording(#[n(1)] Recording),
    #[n(2)]
    Message(#[n(1)] VoicemailMessage),
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct BundleRow {
    #[n(1)]
    pub audio: BundledAudio,
    #[n(2)]
    pub transcript: Option<Transcript>,
    /// The bundle's revision at the upload. It is part of the objects' names, so that a late deletion cannot hit a
    /// later upload of the same content.
    #[n(3)]
    pub serial: u64,
    /// The size of the objects.
    #[n(4)]
    pub bytes: u64,
}

impl From<BundledAudio> for BundleRow {
    fn from(audio: BundledAudio) -> BundleRow {
        BundleRow { audio, transcript: None, serial: 0, bytes: 0 }
    }
}

impl BundleRow {
    /// The row for audio that is in the state.
    pub fn of(state: &State, key: &AudioKey) -> Option<BundleRow> {
        let audio = match key.kind {
            AudioKind::Recording => {
                BundledAudio::Recording(state.find::<Recording>(key.tenant, &key.id)?.clone())
            }
            AudioKind::Voicemail => {
                BundledAudio::Message(state.find::<VoicemailMessage>(key.tenant, &key.id)?.clone())
            }
        };
        Some(BundleRow { transcript: state.speech.transcripts().get(key).cloned(), ..audio.into() })
    }

    pub fn resource(&self) -> &DynResource {
        match &self.audio {
            BundledAudio::Recording(recording) => recording,
            BundledAudio::Message(message) => message,
        }
    }

    pub fn recording(&self) -> Option<&Recording> {
        self.resource().downcast()
    }

    pub fn message(&self) -> Option<&VoicemailMessage> {
        self.resource().downcast()
    }

    pub fn kind(&self) -> BundleKind {
        self.message().map_or(BundleKind::Recordings, BundleKind::of_message)
    }

    pub fn id(&self) -> &str {
        self.resource().key()
    }

    pub fn key(&self, tenant: TenantId) -> AudioKey {
        AudioKey::new(tenant, self.kind().audio_kind(), self.id())
    }

    pub fn start(&self) -> ClusterTime {
        match &self.audio {
            BundledAudio::Recording(recording) => recording.start,
            BundledAudio::Message(message) => message.time,
        }
    }

    pub fn audio_file(&self) -> FileHash {
        match &self.audio {
            BundledAudio::Recording(recording) => recording.sound,
            BundledAudio::Message(message) => message.sound,
        }
    }

    /// The audio, and the transcript's file.
    pub fn files(&self) -> impl Iterator<Item = FileHash> + use<> {
        std::iter::once(self.audio_file()).chain(self.transcript.as_ref().and_then(|one| one.file))
    }

    /// Locates one of its files, if it is in this bundle.
    pub fn file_in(&self, bundle: BundleKey, hash: FileHash) -> FileRef {
        FileRef { hash, bundle: Some((bundle, self.serial)) }
    }

    /// Whether the erasure of the person removes it.
    pub fn names(&self, person: &Person) -> bool {
        match &self.audio {
            BundledAudio::Recording(recording) => person.is_recorded_in(recording),
            BundledAudio::Message(message) => person.has_message(message),
        }
    }

    pub(super) fn put_into(&self, state: &mut State, tenant: TenantId) {
        state.common.put_row(tenant, self.resource().boxed().into());
        state.speech.set_transcript(self.key(tenant), self.transcript.clone());
    }
}

/// A copy of the state that also has these rows of bundles, for code that looks rows up in the state. It must only be
/// read.
pub fn view_with<'a>(
    state: &State,
    tenant: TenantId,
    rows: impl IntoIterator<Item = &'a BundleRow>,
) -> State {
    let mut copy = state.clone();
    rows.into_iter().for_each(|row| row.put_into(&mut copy, tenant));
    copy
}
