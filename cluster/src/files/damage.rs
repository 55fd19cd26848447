//! Finds damaged files, and replaces them with the copy of a peer.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tandem_state::FileHash;
use tandem_state::bundles::BundleKey;

use super::{blocking, witness};
use crate::node::Node;

/// The longest pause within a file. It blocks a thread, for which a stopping node waits.
const PART_REST_MAX: Duration = Duration::from_millis(500);
/// A witness or a new node has to ask its peers for each file.
const SEARCH_TIME: Duration = Duration::from_secs(3);
const LOST_MAX: usize = 1_000;

impl Node {
    /// The damaged files that this node needs. The upkeep deletes the others, like any file without a reference.
    pub(crate) fn damaged_files(&self) -> Vec<FileHash> {
        let mut damaged = self.files.damage.all();
        if !damaged.is_empty() {
            let needed = witness::kept_files(&self.shared.view.load_full(), self.record.role);
            damaged.retain(|hash| needed.contains(hash));
        }
        damaged
    }

    /// The files that this node has or should have.
    pub(crate) async fn files_to_scrub(self: &Arc<Self>) -> io::Result<BTreeSet<FileHash>> {
        let node = Arc::clone(self);
        blocking(move || {
            let mut files = witness::kept_files(&node.shared.view.load_full(), node.record.role);
            files.extend(node.files.all());
            Ok(files)
        })
        .await
    }

    /// Verifies a file, and returns its length. The upkeep fetches an absent one, unless all nodes have lost it.
    /// `rest` gives the pause after each part of the file, from the time that the part took.
    pub(crate) async fn scrub_file(
        self: &Arc<Self>,
        hash: FileHash,
        rest: impl Fn(Duration) -> Duration + Send + 'static,
    ) -> io::Result<u64> {
        if !self.files.has(hash) {
            self.report_lost(&[hash]).await;
            return Ok(0);
        }
        let node = Arc::clone(self);
        blocking(move || Ok(node.files.verify(hash, node.pauses(rest))?.unwrap_or(0))).await
    }

    /// Like [`Node::scrub_file`], for all files in the folder of a bundle. The upkeep fetches the damaged ones.
    pub(crate) async fn scrub_bundle(
        self: &Arc<Self>,
        key: BundleKey,
        rest: impl Fn(Duration) -> Duration + Send + 'static,
    ) -> io::Result<u64> {
        let node = Arc::clone(self);
        blocking(move || {
            let (folders, mut pause) = (&node.files.bundles, node.pauses(rest));
            let files = folders.files_in(key)?.into_iter().take_while(|_| !node.stopping());
            let bytes = files.map(|hash| folders.verify(key, hash, &mut pause)).sum();
            // A file may be absent.
            folders.suspect(key);
            bytes
        })
        .await
    }

    fn pauses(&self, rest: impl Fn(Duration) -> Duration) -> impl FnMut() {
        let mut began = Instant::now();
        move || {
            if !self.stopping() {
                std::thread::sleep(rest(began.elapsed()).min(PART_REST_MAX));
            }
            began = Instant::now();
        }
    }

    /// Some of the referenced files that no reachable node has. The search ends after [`SEARCH_TIME`].
    pub(crate) async fn lost_files(&self) -> Vec<FileHash> {
        let (view, deadline, mut lost) =
            (self.shared.view.load_full(), tokio::time::Instant::now() + SEARCH_TIME, Vec::new());
        for hash in BTreeSet::from_iter(view.local_files().filter(|hash| !self.files.has(*hash))) {
            if lost.len() >= LOST_MAX || tokio::time::Instant::now() > deadline {
                break;
            }
            if !self.is_moved(hash) && self.part_from_peers(hash.into(), 0).await.is_none() {
                lost.push(hash);
            }
        }
        lost
    }

    /// Lists those of these files as damaged that no node has.
    pub(super) async fn report_lost(&self, missing: &[FileHash]) {
        for hash in missing.iter().filter(|hash| !self.files.has(**hash)) {
            if self.is_lost(*hash).await {
                self.files.report_damage(*hash, &"no node has it");
            }
        }
    }

    async fn is_lost(&self, hash: FileHash) -> bool {
        let are_all_up = self.others().into_iter().all(|id| !self.shared.view.load().nodes.is_down(id));
        are_all_up
            && !self.is_moved(hash)
            && self.part_from_peers(hash.into(), 0).await.is_none()
            && self.shared.view.load_full().files().any(|file| file == hash)
    }

    pub(crate) async fn repair_file(self: &Arc<Self>, hash: FileHash) {
        let node = Arc::clone(self);
        let is_intact = matches!(blocking(move || node.files.verify(hash, || {})).await, Ok(Some(_)));
        if !is_intact
            && !self.fetch_file(hash, self.replica_nodes()).await
            && self.files.damage.note_failed(hash)
        {
            tracing::error!(alert = "data_damaged", %hash, "cannot repair a damaged file");
        }
    }
}
