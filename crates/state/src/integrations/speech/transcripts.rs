//! The transcripts of voicemail and recordings, and their tasks in the [`Outbox`]. Both follow their audio.

use tandem_callflow::reason;
use tandem_encoding::Record;

use crate::CounterpartError;
use crate::apply::ApplyStep;
use crate::bounds::{excerpt, invalid, truncate};
use crate::commerce::{Allowance, Commerce};
use crate::config::{Common, Kind, Recording, VoicemailMessage};
use crate::event::EventKind;
use crate::ids::{FileHash, TenantId};
use crate::outbox::{Outbox, Task, TaskStatus};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::shares::{Share, TenantShares, legacy, note_hit};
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

    pub(crate) fn first(tenant: TenantId) -> AudioKey {
        AudioKey::new(tenant, AudioKind::Voicemail, "")
    }
}

/// The table of transcripts.
pub type Transcripts = crate::tables::OrdMap<AudioKey, Transcript>;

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

/// A command about a transcript.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum SpeechAction {
    /// Queues audio, and discards its earlier transcript.
    #[n(1)]
    Transcribe(#[n(1)] AudioKey),
    /// Stores a result. It is ignored if the audio no longer waits, or has changed. `TaskReport` takes its place from
    /// version 5 on.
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

    pub(crate) fn speech_action(
        &mut self,
        common: &Common,
        commerce: &mut Commerce,
        outbox: &mut Outbox,
        step: &mut ApplyStep<'_>,
        action: &SpeechAction,
    ) -> Outcome {
        match action {
            SpeechAction::Transcribe(key) => self.request_transcript(common, commerce, outbox, key)?,
            SpeechAction::Finish(key, transcript) => {
                self.finish_transcript(common, outbox, step, key, transcript)
            }
        }
        Ok(Reply::Done)
    }

    fn request_transcript(
        &mut self,
        common: &Common,
        commerce: &mut Commerce,
        outbox: &mut Outbox,
        key: &AudioKey,
    ) -> Result<(), Refusal> {
        if common.audio_of(key).is_none() {
            return Err(Refusal::NoSuch(format!("audio {}", excerpt(&key.id))));
        }
        if !may_transcribe(common, key, true) {
            return Err(invalid(
                "speech",
                reason!(
                    WrongState as needs_speech_service,
                    "is off: select a speech service that has a transcription model"
                ),
            ));
        }
        self.enqueue_transcript(common, commerce, outbox, key, true)
            .map_err(|why| invalid("transcript", reason!(TooMany, "cannot be made: {why}", was = "{why}")))
    }

    pub(crate) fn finish_transcript(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        step: &mut ApplyStep<'_>,
        key: &AudioKey,
        result: &Transcript,
    ) {
        if common.audio_of(key) != Some(result.sound) || !outbox.remove(&Task::Transcript(key.clone())) {
            return;
        }
        let (text, error) = (Transcript::stored(&result.text), CounterpartError::stored(&result.error));
        let stored = Transcript { text: text.to_owned(), error: error.to_owned(), ..*result };
        self.transcripts.insert(key.clone(), stored);
        if error.is_empty() {
            step.event(Some(key.tenant), EventKind::TranscriptReady(Box::new(key.clone())));
        }
    }

    /// Fails if the queue is full, or the tenant has reached its daily limit.
    fn enqueue_transcript(
        &mut self,
        common: &Common,
        commerce: &mut Commerce,
        outbox: &mut Outbox,
        key: &AudioKey,
        is_requested: bool,
    ) -> Result<(), &'static str> {
        if outbox.transcript_status(key).is_some() {
            return Ok(());
        }
        let share = Share::PendingTranscripts;
        let (own, all) = (outbox.used_by(key.tenant, share), outbox.total(share));
        let room = TenantShares::of(common, commerce, key.tenant).check(share, own, all);
        if all >= QUEUE_MAX || own >= TENANT_QUEUE_MAX || room.is_err() {
            return Err(QUEUE_FULL);
        }
        Allowance::Speech.take(common, commerce, key.tenant).map_err(|_| LIMIT_REACHED)?;
        self.transcripts.remove(key);
        let status = TaskStatus { since: common.time, is_requested, ..TaskStatus::default() };
        outbox.insert(Task::Transcript(key.clone()), status);
        Ok(())
    }

    pub(super) fn follow_audio(&mut self, common: &Common, change: ResourceChange<'_>) {
        if let Some(key) = removed_audio(common, change) {
            self.transcripts.remove(&key);
        }
    }

    /// Queues audio that the change has brought, which counts against the tenant's daily limit.
    pub(crate) fn transcribe_new(
        &mut self,
        common: &Common,
        commerce: &mut Commerce,
        outbox: &mut Outbox,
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
            && let Err(why) = self.enqueue_transcript(common, commerce, outbox, key, false)
        {
            if why == QUEUE_FULL && !legacy::predates_shares(common) {
                note_hit(step, key.tenant, Share::PendingTranscripts);
            }
            let failed = Transcript { sound, error: why.to_owned(), ..Transcript::default() };
            self.transcripts.insert(key.clone(), failed);
        }
    }
}

impl Outbox {
    /// Whether the e-mail for this voicemail message still waits for the transcript.
    pub fn mail_awaits_transcript(&self, common: &Common, tenant: TenantId, message: &str) -> bool {
        let key = AudioKey::new(tenant, AudioKind::Voicemail, crate::config::Mail::voicemail_in(message));
        let waiting = self.transcript_status(&key).zip(common.speech_of(tenant));
        waiting.is_some_and(|(status, (_, service))| common.time.since_ms(status.since) < service.mail_wait.0)
    }
}

/// The audio that the change has removed, or that the speech settings no longer want transcribed.
pub(crate) fn withdrawn_transcripts(
    common: &Common,
    outbox: &Outbox,
    change: ResourceChange<'_>,
) -> Vec<AudioKey> {
    match change.kind {
        Kind::Tenant => unwanted(common, outbox.transcripts_of(change.owner)),
        Kind::SpeechService => unwanted(common, outbox.transcripts()),
        _ => removed_audio(common, change).into_iter().collect(),
    }
}

fn removed_audio(common: &Common, change: ResourceChange<'_>) -> Option<AudioKey> {
    audio_key(change).filter(|key| common.audio_of(key).is_none())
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
    rows: impl Iterator<Item = (&'a AudioKey, &'a TaskStatus)>,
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
