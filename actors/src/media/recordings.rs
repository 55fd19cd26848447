//! Spools voicemail and call recordings until they are committed to the replicated state. Each one-second piece is
//! written to the disks of all full nodes as it arrives, so a recording survives the failure of the node that made it.

use std::collections::{BTreeMap, HashMap};
use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tandem_media::audio::{self, SECONDS_MAX};
use tandem_media::g711::Law;
use tandem_media::plan::MediaPlan;
use tandem_state::config::Taken;
use tandem_state::{CallEpoch, NodeId, Refusal, Role, TenantId};
use tandem_switching::call::NAME;
use tandem_switching::features::recording;
use tokio::sync::oneshot;

use crate::node::LocalNode;
use crate::peers::messages::{Piece, Tell, decode, encode};

/// This node's spool of recordings.
pub(crate) struct Recordings {
    node: Arc<LocalNode>,
    jobs: SyncSender<Job>,
    /// The recordings in progress on this node, by their IDs in media plans.
    open: Mutex<HashMap<u128, Open>>,
    /// Callers' recorded names, kept in memory while their calls are on this node.
    names: Mutex<HashMap<u128, Vec<u8>>>,
    /// The files in the spool directory.
    files: Mutex<BTreeMap<String, OnDisk>>,
}

/// A recording in progress.
struct Open {
    tenant: TenantId,
    epoch: CallEpoch,
    taken: Taken,
    pieces: u32,
    /// The call has reported the end of the recording.
    is_over: bool,
}

struct OnDisk {
    /// The time of the last write or check.
    touched: Instant,
    /// No more pieces will arrive.
    is_over: bool,
    /// The number of checks that found pieces missing.
    looks: u32,
}

/// An operation for the disk thread, which runs them in order.
enum Job {
    Write(String, Vec<u8>),
    Read(String, oneshot::Sender<io::Result<Vec<Piece>>>),
    Remove(String),
}

/// The capacity of the disk thread's queue.
const JOBS_MAX: usize = 4_096;
/// The time to wait for the last piece after a recording has ended.
const LAST_PIECE: Duration = Duration::from_secs(2);
/// The interval between scans for orphaned recordings.
const LOOK: Duration = Duration::from_secs(2);
/// A scan skips recordings that grew within this time.
const QUIET: Duration = Duration::from_secs(6);
/// A recording with missing pieces is committed as it is after this many checks.
const LOOKS: u32 = 10;

impl Recordings {
    pub(crate) fn open(node: Arc<LocalNode>, directory: PathBuf) -> io::Result<Recordings> {
        fs::create_dir_all(&directory)?;
        let mut files = BTreeMap::new();
        for entry in fs::read_dir(&directory)? {
            let on_disk = OnDisk { touched: Instant::now(), is_over: false, looks: 0 };
            files.insert(entry?.file_name().to_string_lossy().into_owned(), on_disk);
        }
        let (jobs, given) = sync_channel(JOBS_MAX);
        std::thread::Builder::new().name("recordings".into()).spawn(move || work(&directory, &given))?;
        Ok(Recordings {
            node,
            jobs,
            open: Mutex::default(),
            names: Mutex::default(),
            files: Mutex::new(files),
        })
    }

    /// Starts a recording: later pieces with this ID belong to `taken`.
    pub(crate) fn begin(&self, recording: u128, tenant: TenantId, epoch: CallEpoch, taken: Taken) {
        let open = Open { tenant, epoch, taken, pieces: 0, is_over: false };
        lock(&self.open).insert(recording, open);
    }

    /// Starts recording a caller's name under this ID.
    pub(crate) fn begin_name(&self, recording: u128) {
        lock(&self.names).insert(recording, Vec::new());
    }

    pub(crate) fn forget_name(&self, recording: u128) {
        lock(&self.names).remove(&recording);
    }

    /// Fills in the caller's recorded name wherever the plan plays it.
    pub(crate) fn put_name_into(&self, plan: &mut MediaPlan, recording: u128) {
        let mut names = plan.sounds_mut().filter(|sound| sound.name == NAME).peekable();
        if names.peek().is_none() {
            return;
        }
        let said = lock(&self.names).get(&recording).cloned().unwrap_or_default();
        let samples: Arc<[i16]> = said.iter().map(|octet| Law::Mu.decode(*octet)).collect();
        names.for_each(|name| name.samples = Some(Arc::clone(&samples)));
    }

    /// Handles a piece from the media session.
    pub(crate) fn heard(self: &Arc<Self>, recording: u128, sound: Vec<u8>, is_last: bool) {
        if let Some(name) = lock(&self.names).get_mut(&recording) {
            return name.extend(sound);
        }
        let mut all = lock(&self.open);
        let Some(open) = all.get_mut(&recording) else { return };
        let (tenant, taken, epoch, number) = (open.tenant, open.taken.clone(), open.epoch, open.pieces);
        open.pieces += 1;
        // If the call has not ended the recording, another node continues it.
        let is_whole = is_last && open.is_over;
        if is_last {
            all.remove(&recording);
        }
        drop(all);
        let piece = Piece { tenant, taken, epoch, number, sound };
        let name = name_of(&piece);
        if !piece.sound.is_empty() {
            let tell = encode(&Tell::Recorded(piece.clone()));
            keepers(&self.node).for_each(|node| drop(self.node.cluster.tell_peer(node, tell.clone())));
            self.write(&piece);
        }
        if is_whole {
            self.finish(name);
        }
    }

    /// Handles the call's report that the recording has ended.
    pub(crate) fn over(self: &Arc<Self>, recording: u128) {
        if let Some(open) = lock(&self.open).get_mut(&recording) {
            open.is_over = true;
        }
        // The media session may have closed before it delivered the last piece.
        let recordings = Arc::clone(self);
        tokio::spawn(async move {
            tokio::time::sleep(LAST_PIECE).await;
            if lock(&recordings.open).contains_key(&recording) {
                recordings.heard(recording, Vec::new(), true);
            }
        });
    }

    /// Appends a piece to the spool on this node's disk.
    pub(crate) fn write(&self, piece: &Piece) {
        let name = name_of(piece);
        if !self.node.cluster.has_room() {
            metrics::counter!("tandem_recordings_lost_seconds_total").increment(1);
            return tracing::error!(
                recording = name,
                "dropped a second of a recording on this node: the disk is full"
            );
        }
        let bytes = encode(piece);
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes();
        if self.jobs.try_send(Job::Write(name.clone(), [&length[..], &bytes].concat())).is_err() {
            metrics::counter!("tandem_recordings_lost_seconds_total").increment(1);
            return tracing::error!(
                recording = name,
                "dropped a second of a recording: the disk is too slow"
            );
        }
        let fresh = OnDisk { touched: Instant::now(), is_over: false, looks: 0 };
        lock(&self.files).entry(name).or_insert(fresh).touched = Instant::now();
    }

    /// Deletes a recording from the spool.
    pub(crate) fn forget(&self, name: &str) {
        if lock(&self.files).remove(name).is_some()
            && self.jobs.try_send(Job::Remove(name.to_owned())).is_err()
        {
            tracing::warn!(recording = name, "cannot delete a spooled recording: the disk queue is full");
        }
    }

    /// Commits a finished recording without waiting for the next scan.
    fn finish(self: &Arc<Self>, name: String) {
        match lock(&self.files).get_mut(&name) {
            Some(on_disk) => on_disk.is_over = true,
            None => return,
        }
        let recordings = Arc::clone(self);
        tokio::spawn(async move { recordings.keep(&name, true).await });
    }

    /// The recordings without a recent write, each with whether it is known to have ended.
    fn quiet(&self) -> Vec<(String, bool)> {
        let mut files = lock(&self.files);
        let quiet = files.iter_mut().filter(|(_, on_disk)| on_disk.touched.elapsed() > QUIET);
        let looked_at = |(name, on_disk): (&String, &mut OnDisk)| {
            on_disk.touched = Instant::now();
            (name.clone(), on_disk.is_over)
        };
        quiet.map(looked_at).collect()
    }

    /// Commits a recording that has ended. After a failure, a later scan retries.
    async fn keep(&self, name: &str, is_over: bool) {
        let (reply, read) = oneshot::channel();
        if self.jobs.try_send(Job::Read(name.to_owned(), reply)).is_err() {
            return;
        }
        let pieces = match read.await {
            Ok(Ok(pieces)) => pieces,
            Ok(Err(error)) => {
                return tracing::error!(recording = name, %error, "cannot read a spooled recording");
            }
            Err(_) => return,
        };
        // A node with no usable pieces deletes only its own copy; other nodes may have more.
        let Some(Piece { tenant, taken, .. }) = pieces.first().cloned() else { return self.forget(name) };
        let view = self.node.cluster.view();
        if !is_over && !recording::is_left(&view, &taken) {
            return;
        }
        if recording::is_outdated(&view, &taken) {
            lock(&self.files).remove(name);
            return tracing::error!(recording = name, "recording too old to commit; its file stays on disk");
        }
        let sorted = pieces.into_iter().map(|piece| {
            let Piece { taken, epoch, number, sound, .. } = piece;
            ((epoch, number), recording::Piece { taken, sound })
        });
        let sorted: recording::Pieces = sorted.collect();
        // Give a node that has the missing pieces time to commit the recording first.
        if !recording::is_complete(&sorted) && self.looked_at(name) < LOOKS {
            return;
        }
        let Some((taken, sound)) = recording::whole(sorted) else { return self.forget(name) };
        if put(&self.node, tenant, taken, &sound).await {
            self.forget(name);
            let tell = encode(&Tell::Kept(name.to_owned()));
            keepers(&self.node).for_each(|node| drop(self.node.cluster.tell_peer(node, tell.clone())));
        }
    }

    fn looked_at(&self, name: &str) -> u32 {
        let mut files = lock(&self.files);
        files.get_mut(name).map_or(LOOKS, |on_disk| {
            on_disk.looks += 1;
            on_disk.looks
        })
    }
}

/// Stores the WAV file and proposes the recording. Returns true if it is committed or can never be.
async fn put(local: &LocalNode, tenant: TenantId, taken: Taken, said: &[u8]) -> bool {
    let id = taken.id().to_owned();
    let longest = said.get(..SECONDS_MAX * 8_000).unwrap_or(said);
    let sound = match local.cluster.keep_file(audio::wav_of(longest, taken.channels())).await {
        Ok(sound) => sound,
        Err(error) => {
            tracing::warn!(id, %error, "cannot store a recording's file; will retry");
            return false;
        }
    };
    let taken = taken.heard_as(sound);
    let Some((principal, key, command)) = recording::keep(&local.cluster.view(), tenant, taken) else {
        return true;
    };
    match local.cluster.propose(principal, Some(key), command).await {
        Ok(committed) => {
            match committed.outcome {
                Ok(_) => tracing::info!(id, "recording stored"),
                Err(refusal @ (Refusal::NoTenant(_) | Refusal::NoSuch(_))) => {
                    tracing::warn!(id, %refusal, "discarding a recording whose owner was deleted");
                }
                Err(refusal) => {
                    tracing::error!(id, %refusal, "a recording was refused; will retry");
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
fn keepers(local: &LocalNode) -> impl Iterator<Item = NodeId> {
    let view = local.cluster.view();
    let others = view.nodes.records.values().filter(|node| node.id != local.id && node.role == Role::Full);
    others.map(|node| node.id).collect::<Vec<_>>().into_iter()
}

fn name_of(piece: &Piece) -> String {
    format!("{}-{}", piece.tenant, piece.taken.id())
}

/// The service that commits recordings left behind by other nodes, by a previous process or by a failed attempt.
pub(crate) async fn serve(recordings: Arc<Recordings>) {
    loop {
        tokio::time::sleep(LOOK).await;
        if !recordings.node.lease.holds() {
            continue;
        }
        for (name, is_over) in recordings.quiet() {
            recordings.keep(&name, is_over).await;
        }
    }
}

fn lock<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

// ---- disk thread ----

fn work(directory: &Path, jobs: &Receiver<Job>) {
    while let Ok(job) = jobs.recv() {
        match job {
            Job::Write(name, bytes) => {
                let file = OpenOptions::new().create(true).append(true).open(directory.join(&name));
                if let Err(error) = file.and_then(|mut file| file.write_all(&bytes)) {
                    metrics::counter!("tandem_recordings_lost_seconds_total").increment(1);
                    tracing::error!(recording = name, %error, "cannot write a second of a recording");
                }
            }
            // The requester may be gone.
            Job::Read(name, reply) => drop(reply.send(read(&directory.join(name)))),
            Job::Remove(name) => {
                let removed = fs::remove_file(directory.join(&name));
                if let Err(error) = removed.or_else(|error| none_is_fine(error, ())) {
                    tracing::warn!(recording = name, %error, "cannot delete a spooled recording");
                }
            }
        }
    }
}

fn none_is_fine<T>(error: io::Error, none: T) -> io::Result<T> {
    if error.kind() == ErrorKind::NotFound { Ok(none) } else { Err(error) }
}

/// Reads the pieces of a file, up to the first one that a crash truncated.
fn read(path: &Path) -> io::Result<Vec<Piece>> {
    let bytes = fs::read(path).or_else(|error| none_is_fine(error, Vec::new()))?;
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
    use tandem_state::config::Message;

    #[test]
    fn pieces_are_read_up_to_the_one_that_a_crash_cut() {
        let path = std::env::temp_dir().join(format!("tandem-pieces-{}", std::process::id()));
        let piece = |number| Piece {
            tenant: TenantId(1),
            taken: Taken::Message(Message::default()),
            epoch: CallEpoch(1),
            number,
            sound: vec![7; 100],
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
