//! The transcripts of voicemail and recordings, and the queue of audio that waits for one. Both follow their audio.

use tandem_encoding::Record;

use crate::CounterpartError;
use crate::apply::ApplyStep;
use crate::bounds::{excerpt, invalid, truncate};
use crate::commerce::{Allowance, Commerce};
use crate::config::{Common, Kind, Recording, VoicemailMessage};
use crate::event::EventKind;
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::shares::{SHARES_SINCE, Share, TenantShares, note_hit};
use crate::speech::Speech;
use crate::tables::ResourceChange;

/// The most files that wait for a transcript: of one tenant, and in the cluster.
const TENANT_QUEUE_MAX: usize = 1_000;
const QUEUE_MAX: usize = 20_000;
const QUEUE_FULL: &str = "too many files are waiting for a transcript; try again later";
const LIMIT_REACHED: &str = "the daily limit of speech requests is reached; try again tomorrow";
/// The most text of one transcript in the state.
const TEXT_BYTES_MAX: usize = 400;

/// The type of transcribed audio. Voicemail sorts first, and so is transcribed first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum AudioKind {
    #[n(1)]
    Voicemail,
    #[n(2)]
    Recording,
}

/// A voicemail message, or one file of a recording.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct AudioKey {
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub kind: AudioKind,
    #[n(3)]
    pub id: String,
}

impl AudioKey {
    pub fn new(tenant: TenantId, kind: AudioKind, id: &str) -> AudioKey {
        AudioKey { tenant, kind, id: id.to_owned() }
    }

    pub(super) fn first(tenant: TenantId) -> AudioKey {
        AudioKey::new(tenant, AudioKind::Voicemail, "")
    }
}

/// The table of transcripts.
pub type Transcripts = imbl::OrdMap<AudioKey, Transcript>;

/// The result of a transcription.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Transcript {
    /// The audio file that was transcribed.
    #[n(1)]
    pub sound: FileHash,
    /// The text of a voicemail message, or its beginning if there is a `file`.
    #[n(2)]
    pub text: String,
    /// The complete transcript as JSON, for a recording or a long message.
    #[n(3)]
    pub file: Option<FileHash>,
    /// Why there is no transcript. Empty after a success.
    #[n(4)]
    pub error: String,
}

impl Transcript {
    /// The part of a text that the state holds.
    pub fn stored(text: &str) -> &str {
        truncate(text, TEXT_BYTES_MAX)
    }
}

/// Audio that waits for its transcript.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PendingTranscript {
    #[n(1)]
    pub since: ClusterTime,
    /// A user asked for it. Otherwise the tenant's settings did.
    #[n(2)]
    pub is_requested: bool,
}

/// A command about a transcript.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum SpeechAction {
    /// Queues audio, and discards its earlier transcript.
    #[n(1)]
    Transcribe(#[n(1)] AudioKey),
    /// Stores a result. It is ignored if the audio no longer waits, or has changed.
    #[n(2)]
    Finish(#[n(1)] AudioKey, #[n(2)] Transcript),
}

impl Common {
    /// The file of transcribable audio. A fax is none.
    pub fn audio_of(&self, key: &AudioKey) -> Option<FileHash> {
        match key.kind {
            AudioKind::Voicemail => {
                let message =
                    self.find::<VoicemailMessage>(key.tenant, &key.id).filter(|one| one.pages == 0)?;
                Some(message.sound)
            }
            AudioKind::Recording => self.find::<Recording>(key.tenant, &key.id).map(|one| one.sound),
        }
    }
}

impl Speech {
    /// Sets or removes a transcript, for audio that returns from the trash.
    pub(crate) fn set_transcript(&mut self, key: AudioKey, transcript: Option<Transcript>) {
        match transcript {
            Some(transcript) => self.transcripts.insert(key, transcript),
            None => self.transcripts.remove(&key),
        };
    }

    /// Whether the e-mail for this voicemail message still waits for the transcript.
    pub fn mail_awaits_transcript(&self, common: &Common, tenant: TenantId, message: &str) -> bool {
        let key = AudioKey::new(tenant, AudioKind::Voicemail, message);
        let waiting = self.pending.get(&key).zip(common.speech_of(tenant));
        waiting
            .is_some_and(|(pending, (_, service))| common.time.since_ms(pending.since) < service.mail_wait.0)
    }

    pub(crate) fn speech_action(
        &mut self,
        common: &Common,
        commerce: &mut Commerce,
        step: &mut ApplyStep<'_>,
        action: &SpeechAction,
    ) -> Outcome {
        match action {
            SpeechAction::Transcribe(key) => self.request_transcript(common, commerce, key)?,
            SpeechAction::Finish(key, transcript) => self.finish_transcript(common, step, key, transcript),
        }
        Ok(Reply::Done)
    }

    fn request_transcript(
        &mut self,
        common: &Common,
        commerce: &mut Commerce,
        key: &AudioKey,
    ) -> Result<(), Refusal> {
        if common.audio_of(key).is_none() {
            return Err(Refusal::NoSuch(format!("audio {}", excerpt(&key.id))));
        }
        if !may_transcribe(common, key, true) {
            return Err(invalid("speech", "is off: select a speech service that has a transcription model"));
        }
        self.enqueue_transcript(common, commerce, key, true).map_err(|why| invalid("transcript", why))
    }

    fn finish_transcript(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        key: &AudioKey,
        result: &Transcript,
    ) {
        if common.audio_of(key) != Some(result.sound) || self.pending.remove(key).is_none() {
            return;
        }
        let (text, error) = (Transcript::stored(&result.text), CounterpartError::stored(&result.error));
        let stored = Transcript { text: text.to_owned(), error: error.to_owned(), ..*result };
        self.transcripts.insert(key.clone(), stored);
        if error.is_empty() {
            step.event(Some(key.tenant), EventKind::TranscriptReady(Box::new(key.clone())));
        }
    }

    pub(crate) fn pending_of(
        &self,
        tenant: TenantId,
    ) -> impl Iterator<Item = (&AudioKey, &PendingTranscript)> {
        let rows = self.pending.range(AudioKey::first(tenant)..);
        rows.take_while(move |(key, _)| key.tenant == tenant)
    }

    /// Fails if the queue is full, or the tenant has reached its daily limit.
    fn enqueue_transcript(
        &mut self,
        common: &Common,
        commerce: &mut Commerce,
        key: &AudioKey,
        is_requested: bool,
    ) -> Result<(), &'static str> {
        let queue = &self.pending;
        if queue.contains_key(key) {
            return Ok(());
        }
        let (own, all) = (self.pending_of(key.tenant).count(), queue.len());
        let room = TenantShares::of(common, commerce, key.tenant).check(Share::PendingTranscripts, own, all);
        if all >= QUEUE_MAX || own >= TENANT_QUEUE_MAX || room.is_err() {
            return Err(QUEUE_FULL);
        }
        Allowance::Speech.take(common, commerce, key.tenant).map_err(|_| LIMIT_REACHED)?;
        self.transcripts.remove(key);
        let pending = PendingTranscript { since: common.time, is_requested };
        self.pending.insert(key.clone(), pending);
        Ok(())
    }

    /// Drops the rows of removed audio, and the work that the speech settings no longer want.
    pub(super) fn follow_speech(&mut self, common: &Common, change: ResourceChange<'_>) {
        if let Some(key) = audio_key(change).filter(|key| common.audio_of(key).is_none()) {
            self.transcripts.remove(&key);
            self.pending.remove(&key);
        }
        match change.kind {
            Kind::Tenant => self.drop_unwanted(unwanted(common, self.pending_of(change.owner))),
            Kind::SpeechService => self.drop_unwanted(unwanted(common, self.pending.iter())),
            _ => {}
        }
    }

    /// Queues audio that the change has brought, which counts against the tenant's daily limit.
    pub(crate) fn transcribe_new(
        &mut self,
        common: &Common,
        commerce: &mut Commerce,
        step: &mut ApplyStep<'_>,
        change: ResourceChange<'_>,
    ) {
        let Some(key) = &audio_key(change) else { return };
        let Some(sound) = common.audio_of(key) else { return };
        let is_new = match self.transcripts.get(key) {
            Some(known) => known.sound != sound,
            // Listening to an old message must not send it to the service.
            None => !common.find::<VoicemailMessage>(key.tenant, &key.id).is_some_and(|one| one.heard),
        };
        if is_new
            && may_transcribe(common, key, false)
            && let Err(why) = self.enqueue_transcript(common, commerce, key, false)
        {
            if why == QUEUE_FULL && common.apply_version >= SHARES_SINCE {
                note_hit(step, key.tenant, Share::PendingTranscripts);
            }
            let failed = Transcript { sound, error: why.to_owned(), ..Transcript::default() };
            self.transcripts.insert(key.clone(), failed);
        }
    }

    fn drop_unwanted(&mut self, keys: Vec<AudioKey>) {
        for key in keys {
            self.pending.remove(&key);
        }
    }
}

fn may_transcribe(common: &Common, key: &AudioKey, is_requested: bool) -> bool {
    common.speech_of(key.tenant).is_some_and(|(settings, service)| {
        let is_wanted =
            if key.kind == AudioKind::Voicemail { settings.voicemail } else { settings.recordings };
        service.transcribes() && (is_requested || is_wanted)
    })
}

fn unwanted<'a>(
    common: &Common,
    rows: impl Iterator<Item = (&'a AudioKey, &'a PendingTranscript)>,
) -> Vec<AudioKey> {
    let rows = rows.filter(|(key, pending)| !may_transcribe(common, key, pending.is_requested));
    rows.map(|(key, _)| key.clone()).collect()
}

fn audio_key(change: ResourceChange<'_>) -> Option<AudioKey> {
    let kind = match change.kind {
        Kind::VoicemailMessage => AudioKind::Voicemail,
        Kind::Recording => AudioKind::Recording,
        _ => return None,
    };
    Some(AudioKey::new(change.owner, kind, change.key))
}
