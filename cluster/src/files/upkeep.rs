//! Keeps a node's files in line with the state: fetches missing ones, and deletes moved and unreferenced ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tandem_state::config::{Invoice, Object, RateTable, Recording, Rows, SystemPrompt, VoicemailMessage};
use tandem_state::object_store::MovedFiles;
use tandem_state::speech::Transcripts;
use tandem_state::{FileHash, State};
use tokio::time::Instant;

use super::{blocking, witness};
use crate::node::Node;

/// How often the state is checked for changed references.
const SCAN_INTERVAL: Duration = Duration::from_secs(1);
/// The retry interval for missing files.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);
/// How long an unreferenced file is kept. A file can arrive before the entry that references it.
const UNREFERENCED_TTL: Duration = Duration::from_secs(3_600);

/// The tables that reference files, as of the last scan.
struct ScannedTables {
    objects: Rows<Object>,
    messages: Rows<VoicemailMessage>,
    recordings: Rows<Recording>,
    trash: tandem_state::trash::TrashItems,
    rate_tables: Rows<RateTable>,
    invoices: Rows<Invoice>,
    prompts: Rows<SystemPrompt>,
    transcripts: Transcripts,
    moved: MovedFiles,
}

impl ScannedTables {
    fn of(state: &State) -> ScannedTables {
        ScannedTables {
            objects: state.config().objects.clone(),
            messages: state.config().messages.clone(),
            recordings: state.config().recordings.clone(),
            trash: state.trash.items().clone(),
            rate_tables: state.config().rate_tables.clone(),
            invoices: state.config().invoices.clone(),
            prompts: state.config().system_prompts.clone(),
            transcripts: state.speech.transcripts().clone(),
            moved: state.object_stores.moved_files().clone(),
        }
    }

    fn matches(&self, state: &State) -> bool {
        self.objects.ptr_eq(&state.config().objects)
            && self.messages.ptr_eq(&state.config().messages)
            && self.recordings.ptr_eq(&state.config().recordings)
            && self.trash.ptr_eq(state.trash.items())
            && self.rate_tables.ptr_eq(&state.config().rate_tables)
            && self.invoices.ptr_eq(&state.config().invoices)
            && self.prompts.ptr_eq(&state.config().system_prompts)
            && self.transcripts.ptr_eq(state.speech.transcripts())
            && self.moved.ptr_eq(state.object_stores.moved_files())
    }
}

/// Fetches missing files, and deletes those that have moved or have been unreferenced for [`UNREFERENCED_TTL`].
pub(crate) async fn run(node: Arc<Node>) {
    let mut unreferenced = BTreeMap::<FileHash, Instant>::new();
    let mut seen: Option<(ScannedTables, Instant)> = None;
    loop {
        tokio::time::sleep(SCAN_INTERVAL).await;
        let view = node.shared.view.load_full();
        if seen.as_ref().is_some_and(|(seen, at)| seen.matches(&view) && at.elapsed() < RETRY_INTERVAL) {
            continue;
        }
        seen = Some((ScannedTables::of(&view), Instant::now()));
        let (needed, moved) = sort_files(&node, view).await;
        node.fetch_all(&needed).await;
        for hash in &moved {
            node.remove_moved_file(*hash).await;
        }
        let here =
            node.files.all().into_iter().filter(|hash| !needed.contains(hash) && !moved.contains(hash));
        unreferenced =
            here.map(|hash| (hash, unreferenced.get(&hash).copied().unwrap_or_else(Instant::now))).collect();
        for (hash, _) in unreferenced.iter().filter(|(_, since)| since.elapsed() > UNREFERENCED_TTL) {
            if !node.holds_last_copy(*hash).await {
                node.remove_file(*hash).await;
            }
        }
        metrics::gauge!("tandem_files").set(node.files.all().len() as f64);
    }
}

/// The files that this node needs, and its other referenced files that have an object. With objects, the scan looks up
/// every recording, so it runs on a blocking thread.
async fn sort_files(node: &Arc<Node>, view: Arc<State>) -> (BTreeSet<FileHash>, BTreeSet<FileHash>) {
    if view.object_stores.moved_files().is_empty() {
        return (witness::kept_files(&view, node.record.role), BTreeSet::new());
    }
    let (role, here) = (node.record.role, node.files.all());
    let sort = move || {
        let needed = witness::kept_files(&view, role);
        let is_spare =
            |hash: &FileHash| !needed.contains(hash) && view.object_stores.moved_file(*hash).is_some();
        let spare: BTreeSet<FileHash> = here.into_iter().filter(is_spare).collect();
        let moved = view.movable_files().map(|(hash, _)| hash).filter(|hash| spare.contains(hash)).collect();
        (needed, moved)
    };
    match tokio::task::spawn_blocking(sort).await {
        Ok(sorted) => sorted,
        // The runtime is shutting down. Until the next scan, every file counts as needed.
        Err(_) => (node.files.all().into_iter().collect(), BTreeSet::new()),
    }
}

impl Node {
    async fn fetch_all(self: &Arc<Self>, needed: &BTreeSet<FileHash>) {
        for hash in needed.iter().filter(|hash| !self.files.has(**hash)) {
            if !self.fetch_file(*hash, self.replica_nodes()).await && !self.is_moved(*hash) {
                tracing::warn!(%hash, "a referenced file is missing, and no reachable node has it");
            }
        }
    }

    /// Checks the newest state under the lock of the writers, because the file may be returning from its bucket.
    async fn remove_moved_file(self: &Arc<Self>, hash: FileHash) {
        let node = Arc::clone(self);
        if let Err(error) = blocking(move || node.files.remove_if(hash, || node.is_replaced(hash))).await {
            tracing::warn!(%hash, %error, "cannot delete a file that has moved to an object store");
        }
    }
}
