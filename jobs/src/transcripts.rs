//! Transcribes the voicemail and recordings in the replicated queue. A new leader starts an unfinished file again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::speech::{Channels, Segment, SpeechClient, Turn, plain_text};
use tandem_integrations::{Egress, ErrorKind, RemoteError};
use tandem_state::IntegrationAction;
use tandem_state::config::SpeechService;
use tandem_state::speech::{AudioKey, AudioKind, SpeechAction, Transcript};
use tandem_state::{ClusterTime, FileHash, TenantId};

use crate::runner::{Failure, Job};
use crate::tasks::{self, Tasks};

/// With the back-off, this many tries take about an hour.
const TRIES_MAX: u32 = 12;
/// The tasks that run at once for one service and one kind of audio.
const LANE_MAX: usize = 2;
/// The files of one tenant and kind that are considered in a round.
const TENANT_TASKS_MAX: usize = 4;
/// The files that fail by themselves, and are considered in addition.
const SUSPECTS_MAX: usize = 16;

/// One file. Tasks sort by their time in the queue.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Task {
    since: ClusterTime,
    audio: AudioKey,
    file: FileHash,
    service: String,
}

pub(crate) struct Transcripts {
    cluster: Cluster,
    egress: Egress,
    /// The turns that each task has finished, so that a retry does not send them again.
    progress: Mutex<BTreeMap<Task, Vec<Segment>>>,
    /// The files that cannot be read, or that the service has answered with 500.
    suspects: Mutex<BTreeSet<AudioKey>>,
}

/// The first files of one tenant and kind. The others wait, so that an outage of the service uses up none of their tries.
#[derive(Default)]
struct Window {
    files: usize,
    suspects: usize,
}

impl Window {
    fn admits(&mut self, is_suspect: bool) -> bool {
        if is_suspect && self.suspects < SUSPECTS_MAX {
            self.suspects += 1;
            return true;
        }
        self.files += 1;
        self.files <= TENANT_TASKS_MAX
    }
}

impl Tasks for Transcripts {
    async fn perform(&self, task: &Task, _: u32) -> Result<(), RemoteError> {
        let Some(segments) = self.transcribe(task).await? else { return Ok(()) };
        Ok(self.finish(task, self.store(task, &segments).await?).await?)
    }

    /// The error takes the transcript's place.
    async fn skip(&self, task: &Task, error: &RemoteError, failures: u32) -> Result<bool, String> {
        if !error.is_rejected() && failures + 1 < TRIES_MAX {
            return Ok(false);
        }
        let failed = Transcript { sound: task.file, error: error.text.clone(), ..Transcript::default() };
        self.finish(task, failed).await.map(|()| true)
    }
}

impl Job<RemoteError> for Transcripts {
    type Key = Task;
    const NAME: &'static str = "transcripts";
    const HAS_OWN_ALERT: bool = true;
    const INTERVAL: Duration = Duration::from_secs(1);
    const RETRY: Duration = Duration::from_secs(5);
    const RETRY_MAX: Duration = Duration::from_secs(600);
    const CONCURRENCY: usize = 16;

    fn keys(&self) -> Vec<Task> {
        let view = self.cluster.view();
        let (mut tasks, mut windows) = (BTreeSet::new(), BTreeMap::<_, Window>::new());
        let mut suspects = self.suspects();
        suspects.retain(|audio| view.speech.pending().contains_key(audio));
        for (audio, pending) in view.speech.pending() {
            if windows.entry((audio.tenant, audio.kind)).or_default().admits(suspects.contains(audio))
                && let Some((file, (_, service))) = view.audio_of(audio).zip(view.speech_of(audio.tenant))
            {
                tasks.insert(Task {
                    since: pending.since,
                    audio: audio.clone(),
                    file,
                    service: service.name.clone(),
                });
            }
        }
        self.progress().retain(|task, _| tasks.contains(task));
        tasks.into_iter().collect()
    }

    /// A slow service delays no other, recordings delay no voicemail, and a tenant gets one place in a lane.
    fn may_start<'a>(task: &Task, running: impl Iterator<Item = &'a Task>) -> bool {
        let lane =
            running.filter(|other| other.service == task.service && other.audio.kind == task.audio.kind);
        let lane: Vec<&Task> = lane.collect();
        lane.len() < LANE_MAX && lane.iter().all(|other| other.audio.tenant != task.audio.tenant)
    }

    fn tenant(task: &Task) -> Option<TenantId> {
        Some(task.audio.tenant)
    }

    async fn run(&self, task: &Task, failures: u32) -> Result<(), RemoteError> {
        tasks::run(self, &self.cluster, task, failures).await
    }

    fn log_failure(&self, task: &Task, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            let AudioKey { tenant, id, .. } = &task.audio;
            tracing::warn!(%tenant, id, why = failure.error, "cannot transcribe a file; will retry");
        }
    }

    fn report(&self, _: Vec<(&Task, &Failure)>) {
        let view = self.cluster.view();
        let services = view.all_of::<SpeechService>(TenantId::PROVIDER).filter(|_| self.cluster.is_leader());
        let retired = services.flat_map(|service| {
            service
                .retired_models()
                .map(|model| format!("{} uses {model}, which OpenAI retires", service.name))
        });
        let advice = "set `transcription_model: gpt-transcribe` and an empty `speech_model`; text-to-speech needs \
                      another server";
        self.cluster.warn("speech models", retired, advice);
    }

    fn stand_by(&self) {
        self.progress().clear();
    }
}

impl Transcripts {
    pub(crate) fn new(egress: &Egress) -> Transcripts {
        Transcripts {
            cluster: egress.cluster().clone(),
            egress: egress.clone(),
            progress: Mutex::default(),
            suspects: Mutex::default(),
        }
    }

    fn progress(&self) -> MutexGuard<'_, BTreeMap<Task, Vec<Segment>>> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn suspects(&self) -> MutexGuard<'_, BTreeSet<AudioKey>> {
        self.suspects.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn finish(&self, task: &Task, transcript: Transcript) -> Result<(), String> {
        let result = if transcript.error.is_empty() { "ok" } else { "error" };
        let finish = IntegrationAction::Speech(SpeechAction::Finish(task.audio.clone(), transcript));
        crate::commit(&self.cluster, finish.into()).await?;
        metrics::counter!("tandem_transcripts_total", "result" => result).increment(1);
        Ok(())
    }

    /// Returns `None` if the task was withdrawn.
    async fn transcribe(&self, task: &Task) -> Result<Option<Vec<Segment>>, RemoteError> {
        let suspect = || _ = self.suspects().insert(task.audio.clone());
        let (channels, turns) = self.read(task.file).await.inspect_err(|_| suspect())?;
        let mut segments = self.progress().get(task).cloned().unwrap_or_default();
        for turn in turns.into_iter().skip(segments.len()) {
            let Some(client) = self.client(task) else { return Ok(None) };
            match client.transcribe(&channels.wav(turn)).await {
                Ok(text) => segments.push(turn.with_text(text)),
                Err(error) => {
                    if error.status == Some(500) {
                        suspect();
                    }
                    self.progress().insert(task.clone(), segments);
                    return Err(error);
                }
            }
        }
        segments.retain(|segment| !segment.text.is_empty());
        Ok(Some(segments))
    }

    /// Checked before each request: no audio leaves after it was deleted, or after the tenant has opted out.
    fn client(&self, task: &Task) -> Option<SpeechClient> {
        let view = self.cluster.view();
        let is_due = self.cluster.is_leader() && view.speech.pending().contains_key(&task.audio);
        let client = SpeechClient::of_tenant(&self.egress, &view, task.audio.tenant);
        client.filter(|client| is_due && client.service.name == task.service)
    }

    async fn read(&self, hash: FileHash) -> Result<(Channels, Vec<Turn>), RemoteError> {
        let file = self.cluster.file(hash).await.map_err(|error| error.to_string())?;
        let file = file.ok_or_else(|| "no reachable node has the audio".to_owned())?;
        let split = move || Channels::of(file).map(|channels| (channels.turns(), channels));
        let split = tokio::task::spawn_blocking(split).await.ok().flatten();
        let unreadable = || RemoteError::new(ErrorKind::Rejected, "the audio file has an unknown format");
        split.map(|(turns, channels)| (channels, turns)).ok_or_else(unreadable)
    }

    /// A short voicemail's text fits into the state. Every other transcript is a file.
    async fn store(&self, task: &Task, segments: &[Segment]) -> Result<Transcript, String> {
        let whole = plain_text(segments);
        let text = if task.audio.kind == AudioKind::Voicemail { Transcript::stored(&whole) } else { "" };
        let mut transcript = Transcript { sound: task.file, text: text.to_owned(), ..Transcript::default() };
        if text.len() < whole.len() {
            let json = serde_json::to_vec(segments).map_err(|error| error.to_string())?;
            transcript.file = Some(self.cluster.store_file(json).await.map_err(|error| error.to_string())?);
        }
        Ok(transcript)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_that_fail_by_themselves_hold_up_no_later_one() {
        let mut window = Window::default();
        assert!((0..SUSPECTS_MAX).all(|_| window.admits(true)));
        assert_eq!((0..10).filter(|_| window.admits(false)).count(), TENANT_TASKS_MAX);
        assert!(!window.admits(true));
    }
}
