//! Spools voicemail and call recordings until they are committed to the replicated state. Each one-second piece is
//! written to the disks of all full nodes as it arrives, so a recording survives the failure of the node that made it.

use std::collections::{BTreeMap, HashMap};
use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tandem_media::plan::MediaPlan;
use tandem_media::track::Track;
use tandem_state::conferences::legacy;
use tandem_state::config::StoredAudio;
use tandem_state::{CallEpoch, NodeId, Refusal, Role, State, TenantId};
use tandem_switching::call::CALLER_NAME_SOURCE;
use tandem_switching::features::recording;
use tandem_switching::features::spool::{self, Overflow};
use tandem_switching::survival::is_lone_call;
use tokio::sync::{Semaphore, oneshot};

use super::names::CallerNames;
use crate::node::LocalNode;
use crate::peers::messages::{CallPeerMessage, Piece, decode, encode};

/// This node's spool of recordings.
pub(crate) struct Recordings {
    node: Arc<LocalNode>,
    jobs: SyncSender<DiskJob>,
    /// The recordings in progress on this node, by their IDs in media plans.
    open: Mutex<HashMap<u128, ActiveRecording>>,
    names: Mutex<CallerNames>,
    /// The files in the spool directory.
    files: Mutex<BTreeMap<String, SpoolFile>>,
}

/// A recording in progress.
struct ActiveRecording {
    tenant: TenantId,
    epoch: CallEpoch,
    taken: StoredAudio,
    pieces: u32,
    /// The call has reported the end of the recording.
    is_over: bool,
}

struct SpoolFile {
    /// The time of the last write or check.
    touched: Instant,
    /// No more pieces will arrive.
    is_over: bool,
    /// The number of checks that found pieces missing.
    checks: u32,
    /// A check has found no room for it.
    has_overflowed: bool,
    /// The sum of the steps of cluster time at the first piece, if this process has seen that.
    steps_ms: Option<i64>,
}

impl SpoolFile {
    fn new(steps_ms: Option<i64>) -> SpoolFile {
        SpoolFile { touched: Instant::now(), is_over: false, checks: 0, has_overflowed: false, steps_ms }
    }
}

/// An operation for the disk thread, which runs them in order.
enum DiskJob {
    Write(String, Vec<u8>),
    Read(String, oneshot::Sender<io::Result<Vec<Piece>>>),
    Remove(String),
}

/// The capacity of the disk thread's queue.
const JOBS_MAX: usize = 4_096;
/// The time to wait for the last piece after a recording has ended.
const LAST_PIECE_TIMEOUT: Duration = Duration::from_secs(2);
/// The interval between scans for orphaned recordings.
const SCAN_INTERVAL: Duration = Duration::from_secs(2);
/// A scan skips recordings that grew within this time.
const IDLE_TIME: Duration = Duration::from_secs(6);
/// A recording with missing pieces is committed as it is after this many checks.
const CHECKS_MAX: u32 = 10;

/// Limits the recordings that are assembled at once, because each is in memory until it is stored. The others wait on
/// disk.
static ASSEMBLIES: Semaphore = Semaphore::const_new(2);

impl Recordings {
    pub(crate) fn open(node: Arc<LocalNode>, directory: PathBuf) -> io::Result<Recordings> {
        fs::create_dir_all(&directory)?;
        let mut files = BTreeMap::new();
        for entry in fs::read_dir(&directory)? {
            let on_disk = SpoolFile::new(None);
            files.insert(entry?.file_name().to_string_lossy().into_owned(), on_disk);
        }
        let (jobs, job_queue) = sync_channel(JOBS_MAX);
        std::thread::Builder::new()
            .name("recordings".into())
            .spawn(move || run_disk_jobs(&directory, &job_queue))?;
        Ok(Recordings {
            node,
            jobs,
            open: Mutex::default(),
            names: Mutex::default(),
            files: Mutex::new(files),
        })
    }

    /// The state that has the recording's call.
    fn view_of(&self, taken: &StoredAudio) -> Arc<State> {
        let cluster = &self.node.cluster;
        if is_lone_call(taken.call_and_start().0) { cluster.alone().view() } else { cluster.view() }
    }

    /// Starts a recording: later pieces with this ID belong to `taken`.
    pub(crate) fn begin(&self, recording: u128, tenant: TenantId, epoch: CallEpoch, taken: StoredAudio) {
        let open = ActiveRecording { tenant, epoch, taken, pieces: 0, is_over: false };
        lock(&self.open).insert(recording, open);
    }

    /// Starts recording a caller's name under this ID.
    pub(crate) fn begin_name(&self, recording: u128) {
        lock(&self.names).begin(recording);
    }

    pub(crate) fn forget_name(&self, recording: u128) {
        lock(&self.names).forget(recording);
    }

    /// Keeps a name that another node has recorded.
    pub(crate) fn copy_name(&self, recording: u128, narrow: Vec<u8>, wide: Vec<u8>) {
        lock(&self.names).put_copy(recording, Track { narrow, wide }, Instant::now());
    }

    fn send_name(&self, recording: u128, name: Track) {
        if !legacy::predates_name_copies(&self.node.cluster.view()) {
            let message =
                encode(&CallPeerMessage::RecordedName { recording, audio: name.narrow, wideband: name.wide });
            replica_nodes(&self.node)
                .for_each(|node| drop(self.node.cluster.send_to_peer(node, message.clone())));
        }
    }

    /// Fills in the caller's recorded name wherever the plan plays it.
    pub(crate) fn fill_caller_name(&self, plan: &mut MediaPlan, recording: u128) {
        let mut names = plan.segments_mut().filter(|segment| segment.name == CALLER_NAME_SOURCE).peekable();
        if names.peek().is_none() {
            return;
        }
        let audio = lock(&self.names).get(recording).to_audio();
        names.for_each(|name| name.samples = Some(audio.clone()));
    }

    /// Whether this greeting or message is open, and has no audio yet.
    pub(crate) fn has_no_piece(&self, recording: u128) -> bool {
        let open = lock(&self.open);
        open.get(&recording).is_some_and(|one| one.pieces == 0 && !matches!(one.taken, StoredAudio::Call(_)))
    }

    /// Handles a piece from the media session.
    pub(crate) fn on_piece(self: &Arc<Self>, recording: u128, audio: Track, is_last: bool) {
        let name = lock(&self.names).append(recording, &audio);
        if let Some(name) = name {
            return self.send_name(recording, name);
        }
        let mut all = lock(&self.open);
        let Some(open) = all.get_mut(&recording) else { return };
        let (tenant, taken, epoch, number) = (open.tenant, open.taken.clone(), open.epoch, open.pieces);
        open.pieces += 1;
        // If the call has not ended the recording, another node continues it.
        let is_finished = is_last && open.is_over;
        if is_last {
            all.remove(&recording);
        }
        drop(all);
        let taken = recording::with_participants(&self.view_of(&taken), taken);
        let piece = Piece { tenant, taken, epoch, number, audio: audio.narrow, wideband: audio.wide };
        let name = name_of(piece.tenant, &piece.taken);
        if !piece.audio.is_empty() {
            let message = encode(&CallPeerMessage::RecordingPiece(piece.clone()));
            // Another node could not tell whether a call of survival mode has ended.
            replica_nodes(&self.node)
                .filter(|_| !is_lone_call(piece.taken.call_and_start().0))
                .for_each(|node| drop(self.node.cluster.send_to_peer(node, message.clone())));
            self.write(&piece);
        }
        if is_finished {
            self.finish(name);
        }
    }

    /// Handles the call's report that the recording has ended.
    pub(crate) fn on_recording_ended(self: &Arc<Self>, recording: u128) {
        if let Some(open) = lock(&self.open).get_mut(&recording) {
            open.is_over = true;
        }
        // The media session may have closed before it delivered the last piece.
        let recordings = Arc::clone(self);
        tokio::spawn(async move {
            tokio::time::sleep(LAST_PIECE_TIMEOUT).await;
            if lock(&recordings.open).contains_key(&recording) {
                recordings.on_piece(recording, Track::default(), true);
            }
        });
    }

    /// Drops a recording in progress.
    pub(crate) fn discard(&self, recording: u128) {
        let Some(open) = lock(&self.open).remove(&recording) else { return };
        self.delete_everywhere(&name_of(open.tenant, &open.taken));
    }

    fn delete_everywhere(&self, name: &str) {
        self.delete(name);
        let message = encode(&CallPeerMessage::RecordingCommitted(name.to_owned()));
        replica_nodes(&self.node)
            .for_each(|node| drop(self.node.cluster.send_to_peer(node, message.clone())));
    }

    /// Appends a piece to the spool on this node's disk.
    pub(crate) fn write(&self, piece: &Piece) {
        let name = name_of(piece.tenant, &piece.taken);
        if !self.node.cluster.has_free_space() {
            metrics::counter!("tandem_recordings_lost_seconds_total").increment(1);
            return tracing::error!(
                alert = "audio_lost",
                recording = name,
                "dropped a second of a recording on this node: the disk is full"
            );
        }
        let bytes = encode(piece);
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes();
        if self.jobs.try_send(DiskJob::Write(name.clone(), [&length[..], &bytes].concat())).is_err() {
            metrics::counter!("tandem_recordings_lost_seconds_total").increment(1);
            return tracing::error!(
                alert = "audio_lost",
                recording = name,
                "dropped a second of a recording: the disk is too slow"
            );
        }
        let fresh = SpoolFile::new(Some(self.node.cluster.now_with_steps().1));
        lock(&self.files).entry(name).or_insert(fresh).touched = Instant::now();
    }

    /// Deletes a recording from the spool.
    pub(crate) fn delete(&self, name: &str) {
        if lock(&self.files).remove(name).is_some()
            && self.jobs.try_send(DiskJob::Remove(name.to_owned())).is_err()
        {
            tracing::warn!(recording = name, "cannot delete a spooled recording: the disk queue is full");
        }
    }

    /// Commits a finished recording without waiting for the next scan, if the node has a lease.
    fn finish(self: &Arc<Self>, name: String) {
        match lock(&self.files).get_mut(&name) {
            Some(on_disk) => on_disk.is_over = true,
            None => return,
        }
        if self.node.lease.holds() {
            let recordings = Arc::clone(self);
            tokio::spawn(async move { recordings.commit(&name, true).await });
        }
    }

    /// The recordings without a recent write, each with whether it is known to have ended.
    fn idle_files(&self) -> Vec<(String, bool)> {
        let mut files = lock(&self.files);
        let idle_files = files.iter_mut().filter(|(_, on_disk)| on_disk.touched.elapsed() > IDLE_TIME);
        let mark_checked = |(name, on_disk): (&String, &mut SpoolFile)| {
            on_disk.touched = Instant::now();
            (name.clone(), on_disk.is_over)
        };
        idle_files.map(mark_checked).collect()
    }

    /// Commits a recording that has ended. After a failure, a later scan retries.
    async fn commit(&self, name: &str, is_over: bool) {
        let Ok(_permit) = ASSEMBLIES.acquire().await else { return };
        let (reply, read) = oneshot::channel();
        if self.jobs.try_send(DiskJob::Read(name.to_owned(), reply)).is_err() {
            return;
        }
        let mut pieces = match read.await {
            Ok(Ok(pieces)) => pieces,
            Ok(Err(error)) => {
                return tracing::error!(alert = "audio_lost", recording = name, %error, "cannot read a spooled recording");
            }
            Err(_) => return,
        };
        // Cluster time may have been set during the call.
        if let Some(steps_ms) = lock(&self.files).get(name).and_then(|file| file.steps_ms) {
            let by_ms = self.node.cluster.now_with_steps().1 - steps_ms;
            pieces.iter_mut().for_each(|piece| piece.taken.shift(by_ms));
        }
        // A node with no usable pieces deletes only its own copy; other nodes may have more.
        let Some(Piece { tenant, taken, .. }) = pieces.first().cloned() else { return self.delete(name) };
        let view = self.node.cluster.view();
        if !is_over && !recording::has_call_ended(&self.view_of(&taken), &taken) {
            return;
        }
        if view.privacy.is_erased_audio(&view.calls, tenant, &taken) {
            return self.delete(name);
        }
        if let Some(overflow) = spool::overflow(&view, tenant, &taken) {
            return self.on_overflow(name, tenant, &taken, overflow);
        }
        if recording::is_outdated(&view, &taken) {
            lock(&self.files).remove(name);
            return tracing::error!(
                alert = "audio_lost",
                recording = name,
                "recording too old to commit; its file stays on disk"
            );
        }
        let sorted = pieces.into_iter().map(|piece| {
            let Piece { taken: metadata, epoch, number, audio: narrow, wideband: wide, .. } = piece;
            ((epoch, number), recording::Chunk { metadata, audio: Track { narrow, wide } })
        });
        let sorted: recording::Chunks = sorted.collect();
        // Give a node that has the missing pieces time to commit the recording first.
        if !recording::is_complete(&sorted) && self.count_check(name) < CHECKS_MAX {
            return;
        }
        let Some((taken, file)) = recording::assemble(sorted) else { return self.delete(name) };
        // The first piece lacks the later participants of a conference.
        if view.privacy.is_erased_audio(&view.calls, tenant, &taken) {
            return self.delete(name);
        }
        if propose_recording(&self.node, tenant, taken, file).await {
            self.delete_everywhere(name);
        }
    }

    fn on_overflow(&self, name: &str, tenant: TenantId, taken: &StoredAudio, overflow: Overflow) {
        if overflow == Overflow::Discard {
            self.delete(name);
            return tracing::error!(
                alert = "audio_lost",
                recording = name,
                "discarding a recording over the limit"
            );
        }
        let is_new = lock(&self.files)
            .get_mut(name)
            .is_some_and(|file| !std::mem::replace(&mut file.has_overflowed, true));
        if is_new {
            tracing::warn!(recording = name, "no room for a recording; it waits on disk");
            if matches!(taken, StoredAudio::Message(_)) {
                // This gives the tenant `limit.hit`.
                crate::mailbox::admits(&self.node.cluster, tenant);
            }
        }
    }

    fn count_check(&self, name: &str) -> u32 {
        let mut files = lock(&self.files);
        files.get_mut(name).map_or(CHECKS_MAX, |on_disk| {
            on_disk.checks += 1;
            on_disk.checks
        })
    }
}

/// Stores the WAV file and proposes the recording. Returns true if it is committed or can never be.
async fn propose_recording(local: &LocalNode, tenant: TenantId, taken: StoredAudio, file: Vec<u8>) -> bool {
    let id = taken.id().to_owned();
    let audio = match local.cluster.store_file(file).await {
        Ok(audio) => audio,
        Err(error) => {
            tracing::warn!(id, %error, "cannot store a recording's file; will retry");
            return false;
        }
    };
    let taken = taken.with_audio(audio);
    let Some((principal, key, command)) = recording::store_command(&local.cluster.view(), tenant, taken)
    else {
        return true;
    };
    match local.cluster.propose(principal, Some(key), command).await {
        Ok(committed) => {
            match committed.outcome {
                Ok(_) => tracing::info!(id, "recording stored"),
                Err(refusal @ (Refusal::NoTenant(_) | Refusal::NoSuch(_))) => {
                    tracing::warn!(id, %refusal, "discarding a recording whose owner was deleted");
                }
                // Other audio has taken the last room since the check, and the idempotency key keeps this refusal.
                Err(refusal) if spool::is_for_lack_of_room(&refusal) => {
                    tracing::error!(alert = "audio_lost", id, %refusal, "discarding a recording over the limit");
                }
                Err(refusal) => {
                    tracing::error!(alert = "audio_lost", id, %refusal, "a recording was refused; will retry");
                    return false;
                }
            }
            true
        }
        Err(error) => {
            tracing::warn!(id, %error, "cannot commit a recording; will retry");
            false
        }
    }
}

/// The other full nodes.
fn replica_nodes(local: &LocalNode) -> impl Iterator<Item = NodeId> {
    let view = local.cluster.view();
    let others = view.nodes.records().values().filter(|node| node.id != local.id && node.role == Role::Full);
    others.map(|node| node.id).collect::<Vec<_>>().into_iter()
}

fn name_of(tenant: TenantId, taken: &StoredAudio) -> String {
    format!("{tenant}-{}", taken.id())
}

/// The service that commits recordings left behind by other nodes, by a previous process or by a failed attempt.
pub(crate) async fn serve(recordings: Arc<Recordings>) {
    loop {
        recordings.node.cluster.polls().pause(SCAN_INTERVAL).await;
        lock(&recordings.names).expire(Instant::now());
        if !recordings.node.lease.holds() {
            continue;
        }
        for (name, is_over) in recordings.idle_files() {
            recordings.commit(&name, is_over).await;
        }
    }
}

fn lock<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

// ---- disk thread ----

fn run_disk_jobs(directory: &Path, jobs: &Receiver<DiskJob>) {
    while let Ok(job) = jobs.recv() {
        match job {
            DiskJob::Write(name, bytes) => {
                let file = OpenOptions::new().create(true).append(true).open(directory.join(&name));
                if let Err(error) = file.and_then(|mut file| file.write_all(&bytes)) {
                    metrics::counter!("tandem_recordings_lost_seconds_total").increment(1);
                    tracing::error!(alert = "audio_lost", recording = name, %error, "cannot write a second of a recording");
                }
            }
            // The requester may be gone.
            DiskJob::Read(name, reply) => drop(reply.send(read(&directory.join(name)))),
            DiskJob::Remove(name) => {
                let removed = fs::remove_file(directory.join(&name));
                if let Err(error) = removed.or_else(|error| default_if_not_found(error, ())) {
                    tracing::warn!(recording = name, %error, "cannot delete a spooled recording");
                }
            }
        }
    }
}

fn default_if_not_found<T>(error: io::Error, none: T) -> io::Result<T> {
    if error.kind() == ErrorKind::NotFound { Ok(none) } else { Err(error) }
}

/// Reads the pieces of a file, up to the first one that a crash truncated.
fn read(path: &Path) -> io::Result<Vec<Piece>> {
    let bytes = fs::read(path).or_else(|error| default_if_not_found(error, Vec::new()))?;
    let (mut rest, mut pieces) = (&bytes[..], Vec::new());
    while let Some((length, after)) = rest.split_first_chunk::<4>() {
        let length = usize::try_from(u32::from_le_bytes(*length)).unwrap_or(usize::MAX);
        let Some((piece, following)) = after.split_at_checked(length) else { break };
        let Some(piece) = decode::<Piece>(piece) else { break };
        pieces.push(piece);
        rest = following;
    }
    Ok(pieces)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_state::config::VoicemailMessage;

    /// A piece as the releases without wideband audio read and write it.
    #[derive(Debug, PartialEq, tandem_encoding::Record)]
    struct NarrowbandPiece {
        #[n(1)]
        tenant: TenantId,
        #[n(2)]
        taken: StoredAudio,
        #[n(3)]
        epoch: CallEpoch,
        #[n(4)]
        number: u32,
        #[n(5)]
        audio: Vec<u8>,
    }

    #[test]
    fn nodes_with_and_without_wideband_audio_read_each_others_pieces() {
        let (tenant, taken, epoch) =
            (TenantId(1), StoredAudio::Message(VoicemailMessage::default()), CallEpoch(1));
        let old = NarrowbandPiece { tenant, taken: taken.clone(), epoch, number: 3, audio: vec![7; 100] };
        let new = Piece { tenant, taken, epoch, number: 3, audio: vec![7; 100], wideband: vec![8; 200] };
        assert_eq!(decode(&encode(&old)), Some(Piece { wideband: Vec::new(), ..new.clone() }));
        assert_eq!(decode(&encode(&new)), Some(old));
    }

    #[test]
    fn pieces_are_read_up_to_the_first_truncated_one() {
        let path = std::env::temp_dir().join(format!("tandem-pieces-{}", std::process::id()));
        let piece = |number| Piece {
            tenant: TenantId(1),
            taken: StoredAudio::Message(VoicemailMessage::default()),
            epoch: CallEpoch(1),
            number,
            audio: vec![7; 100],
            wideband: vec![8; 200],
        };
        let stored = |number| {
            let bytes = encode(&piece(number));
            [&u32::try_from(bytes.len()).unwrap().to_le_bytes()[..], &bytes].concat()
        };
        let (first, second) = (stored(0), stored(1));
        fs::write(&path, [&first[..], &second[..second.len() - 1]].concat()).unwrap();
        assert_eq!(read(&path).unwrap(), [piece(0)]);
        fs::remove_file(&path).unwrap();
        assert_eq!(read(&path).unwrap(), []);
    }
}
