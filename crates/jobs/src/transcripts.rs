//! Transcribes the voicemail and recordings in the outbox. A new leader starts an unfinished file again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::speech::{Channels, Segment, SpeechClient, Turn, plain_text};
use tandem_integrations::{Egress, ErrorKind, RemoteError};
use tandem_state::config::SpeechService;
use tandem_state::outbox::{Task, TaskResult};
use tandem_state::speech::{AudioKey, AudioKind, Transcript};
use tandem_state::{FileHash, State, TenantId};

use crate::outbox::{Handler, Key};
use crate::runner::Failure;

/// With the back-off, this many tries take about an hour.
const TRIES_MAX: u32 = 15;
/// The tasks that run at once for one service and one kind of audio.
const LANE_MAX: usize = 2;
/// The files of one tenant and kind that are considered in a round.
const TENANT_TASKS_MAX: usize = 4;
/// The files that fail by themselves, and are considered in addition.
const SUSPECTS_MAX: usize = 16;

/// One file at one service.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Source {
    audio: AudioKey,
    file: FileHash,
    service: String,
}

#[derive(Default)]
pub(crate) struct Transcripts {
    /// The turns that are finished, so that a retry does not send them again.
    progress: Mutex<BTreeMap<Source, Vec<Segment>>>,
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

impl Handler for Transcripts {
    const NAME: &'static str = "transcripts";
    const INTERVAL: Duration = Duration::from_secs(1);
    const CONCURRENCY: usize = 16;

    /// Sorted by their time in the queue.
    fn due(&self, view: &State) -> Vec<(Task, String)> {
        let (mut due, mut windows) = (Vec::new(), BTreeMap::<_, Window>::new());
        let mut suspects = self.suspects();
        suspects.retain(|audio| view.outbox.transcript_status(audio).is_some());
        for (audio, status) in view.outbox.transcripts() {
            if windows.entry((audio.tenant, audio.kind)).or_default().admits(suspects.contains(audio))
                && let Some((_, service)) = view.speech_of(audio.tenant)
            {
                due.push((status.since, Task::Transcript(audio.clone()), service.name.clone()));
            }
        }
        self.progress().retain(|source, _| view.outbox.transcript_status(&source.audio).is_some());
        due.sort();
        due.into_iter().map(|(_, task, service)| (task, service)).collect()
    }

    /// A slow service delays no other, recordings delay no voicemail, and a tenant gets one place in a lane.
    fn may_start<'a>(key: &Key, running: impl Iterator<Item = &'a Key>) -> bool {
        let kind = |key: &Key| audio_of(key).map(|audio| audio.kind);
        let lane: Vec<&Key> = running
            .filter(|other| other.destination == key.destination && kind(other) == kind(key))
            .collect();
        lane.len() < LANE_MAX && lane.iter().all(|other| other.task.tenant() != key.task.tenant())
    }

    /// An error that retries do not cure takes the transcript's place.
    async fn perform(&self, egress: &Egress, key: &Key, failures: u32) -> Result<TaskResult, RemoteError> {
        let withdrawn = TaskResult::Pending(String::new());
        let found =
            audio_of(key).and_then(|audio| Some((audio.clone(), egress.cluster().view().audio_of(audio)?)));
        let Some((audio, file)) = found else { return Ok(withdrawn) };
        let source = Source { audio, file, service: key.destination.clone() };
        let transcript = match self.transcribe(egress, &source).await {
            Ok(Some(transcript)) => transcript,
            Ok(None) => return Ok(withdrawn),
            Err(error) if error.is_rejected() || failures + 1 >= TRIES_MAX => {
                Transcript { sound: file, error: error.text, ..Transcript::default() }
            }
            Err(error) => return Err(error),
        };
        self.progress().remove(&source);
        Ok(TaskResult::Transcribed(transcript))
    }

    fn concluded(&self, result: &TaskResult) {
        let TaskResult::Transcribed(transcript) = result else { return };
        let result = if transcript.error.is_empty() { "ok" } else { "error" };
        metrics::counter!("tandem_transcripts_total", "result" => result).increment(1);
    }

    fn warn(&self, cluster: &Cluster, _: Vec<(&Key, &Failure)>) {
        let view = cluster.view();
        let services = view.all_of::<SpeechService>(TenantId::PROVIDER).filter(|_| cluster.is_leader());
        let retired = services.flat_map(|service| {
            service
                .retired_models()
                .map(|model| format!("{} uses {model}, which OpenAI retires", service.name))
        });
        let advice = "set `transcription_model: gpt-transcribe` and an empty `speech_model`; text-to-speech needs \
                      another server";
        cluster.warn("speech models", retired, advice);
    }

    fn stand_by(&self) {
        self.progress().clear();
    }
}

impl Transcripts {
    fn progress(&self) -> MutexGuard<'_, BTreeMap<Source, Vec<Segment>>> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn suspects(&self) -> MutexGuard<'_, BTreeSet<AudioKey>> {
        self.suspects.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns `None` if the task was withdrawn.
    async fn transcribe(&self, egress: &Egress, source: &Source) -> Result<Option<Transcript>, RemoteError> {
        let suspect = || _ = self.suspects().insert(source.audio.clone());
        let (channels, turns) = read(egress.cluster(), source.file).await.inspect_err(|_| suspect())?;
        let mut segments = self.progress().get(source).cloned().unwrap_or_default();
        for turn in turns.into_iter().skip(segments.len()) {
            let Some(client) = client(egress, source) else { return Ok(None) };
            match client.transcribe(&channels.wav(turn)).await {
                Ok(text) => segments.push(turn.with_text(text)),
                Err(error) => {
                    if error.status == Some(500) {
                        suspect();
                    }
                    self.progress().insert(source.clone(), segments);
                    return Err(error);
                }
            }
        }
        segments.retain(|segment| !segment.text.is_empty());
        store(egress.cluster(), source, &segments).await.map(Some)
    }
}

fn audio_of(key: &Key) -> Option<&AudioKey> {
    let Task::Transcript(audio) = &key.task else { return None };
    Some(audio)
}

/// Checked before each request: no audio leaves after it was deleted, or after the tenant has opted out.
fn client(egress: &Egress, source: &Source) -> Option<SpeechClient> {
    let view = egress.cluster().view();
    let is_due = egress.cluster().is_leader() && view.outbox.transcript_status(&source.audio).is_some();
    let client = SpeechClient::of_tenant(egress, &view, source.audio.tenant);
    client.filter(|client| is_due && client.service.name == source.service)
}

async fn read(cluster: &Cluster, hash: FileHash) -> Result<(Channels, Vec<Turn>), RemoteError> {
    let file = cluster.file(hash).await.map_err(|error| error.to_string())?;
    let file = file.ok_or_else(|| "no reachable node has the audio".to_owned())?;
    let split = move || Channels::of(file).map(|channels| (channels.turns(), channels));
    let split = tokio::task::spawn_blocking(split).await.ok().flatten();
    let unreadable = || RemoteError::new(ErrorKind::Rejected, "the audio file has an unknown format");
    split.map(|(turns, channels)| (channels, turns)).ok_or_else(unreadable)
}

/// A short voicemail's text fits into the state. Every other transcript is a file.
async fn store(cluster: &Cluster, source: &Source, segments: &[Segment]) -> Result<Transcript, RemoteError> {
    let whole = plain_text(segments);
    let text = if source.audio.kind == AudioKind::Voicemail { Transcript::stored(&whole) } else { "" };
    let mut transcript = Transcript { sound: source.file, text: text.to_owned(), ..Transcript::default() };
    if text.len() < whole.len() {
        let json = serde_json::to_vec(segments).map_err(|error| error.to_string())?;
        transcript.file = Some(cluster.store_file(json).await?);
    }
    Ok(transcript)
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
