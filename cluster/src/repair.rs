//! Repairs the damage that reads have found in files and in the archive, and warns of what is left.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tandem_state::alerts::{Alert, AlertKind};
use tandem_storage::archive::SegmentId;
use tandem_storage::archive::record::{STREAMS, directory};
use tandem_storage::segment::{SegmentError, replace_file};
use tokio::runtime::Handle;

use crate::history::PeerFetch;
use crate::node::Node;

/// The check under which a node warns of damage that it has not repaired.
pub const DAMAGE_CHECK: &str = "damaged data";
/// The start of the reason why such a node gives no state hash.
pub const HAS_DAMAGE: &str = "has damaged data";

/// The pause between attempts doubles from the first value to the second.
const RETRY_MIN: Duration = Duration::from_millis(500);
const RETRY_MAX: Duration = Duration::from_secs(30);
/// The most files that a warning names.
const NAMED_MAX: usize = 3;
const FILE: &str = "damage.json";

/// Repairs until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    let mut stored = Unrepaired::load(&node.data);
    stored.report_to(&node);
    node.archive.shared.damage.attach_repairer();
    let mut pause = RETRY_MIN;
    loop {
        publish(&node);
        // Readers wait for segments, and fetch files themselves.
        for segment in node.archive.shared.damage.all() {
            repair_segment(&node, segment).await;
        }
        for hash in node.damaged_files() {
            node.repair_file(hash).await;
        }
        publish(&node);
        let left = Unrepaired::of(&node);
        if left != stored && left.store(&node).await {
            stored = left.clone();
        }
        tokio::select! {
            biased;
            () = node.archive.shared.damage.changed() => pause = RETRY_MIN,
            () = node.files.damage.changed() => pause = RETRY_MIN,
            () = tokio::time::sleep(pause), if left != Unrepaired::default() => pause = RETRY_MAX.min(pause * 2),
        }
    }
}

async fn repair_segment(node: &Arc<Node>, segment: SegmentId) {
    let (archive, peers, runtime) = (node.archive.clone(), PeerFetch::of(node), Handle::current());
    let repair = move || archive.repair(segment, &|seq| runtime.block_on(peers.two_answers(segment.0, seq)));
    let why = match tokio::task::spawn_blocking(repair).await {
        Ok(Ok(())) => return node.archive.shared.damage.note_repaired(segment),
        Ok(Err(error)) => error.to_string(),
        Err(error) => error.to_string(),
    };
    if node.archive.shared.damage.note_failed(segment) {
        tracing::error!(alert = "data_damaged", why, "cannot repair a damaged archive segment");
    }
}

/// The paths of the damaged segments, and of the damaged files that the node needs. The first files have their names.
fn damaged_paths(node: &Node) -> Vec<String> {
    let archive = &node.archive.shared;
    let segments = archive.damage.all().into_iter();
    let segments = segments.filter_map(|(stream, first)| Some(archive.reader(stream).ok()?.place_of(first)));
    let view = node.shared.view.load();
    let files = node.damaged_files().into_iter().enumerate().map(|(index, hash)| {
        // Each name costs a pass over the tables.
        let name = (index < NAMED_MAX).then(|| tandem_state::alerts::files::name(&view, hash)).flatten();
        format!(
            "{}{}",
            node.files.path(hash).display(),
            name.map(|name| format!(" ({name})")).unwrap_or_default()
        )
    });
    segments.chain(files).collect()
}

fn summary(paths: &[String]) -> Option<String> {
    let (named, others) = paths.split_at(paths.len().min(NAMED_MAX));
    let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
    (!paths.is_empty()).then(|| named.join(", ") + &more)
}

/// The damage that this node has found and not repaired, in words.
pub(crate) fn describe(node: &Node) -> Option<String> {
    summary(&damaged_paths(node))
}

fn publish(node: &Node) {
    let paths = damaged_paths(node);
    metrics::gauge!("tandem_damaged_files").set(paths.len() as f64);
    let todo = "no reachable node has an intact copy: deploy/runbooks/disk-rot.md";
    node.warnings.set(DAMAGE_CHECK, summary(&paths).as_slice(), todo);
    let name = &node.record.name;
    let alert =
        |files| Alert::critical(AlertKind::DataDamaged, name, format!("Node {name} {HAS_DAMAGE}: {files}."));
    node.shared.alerts.set(DAMAGE_CHECK, summary(&paths).map(alert));
}

/// The damage that a repair has left. It is stored, so that a restart does not end the warning.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Unrepaired {
    /// Hashes.
    files: Vec<String>,
    /// The stream's directory, and the segment's first record.
    segments: Vec<(String, u64)>,
}

impl Unrepaired {
    fn of(node: &Node) -> Unrepaired {
        let segments = node.archive.shared.damage.all().into_iter();
        Unrepaired {
            files: node.files.damage.all().iter().map(ToString::to_string).collect(),
            segments: segments.map(|(stream, first)| (directory(stream).to_owned(), first)).collect(),
        }
    }

    /// A missing or unreadable file gives an empty list.
    fn load(data: &Path) -> Unrepaired {
        serde_json::from_slice(&std::fs::read(data.join(FILE)).unwrap_or_default()).unwrap_or_default()
    }

    fn report_to(&self, node: &Node) {
        let why = "it was not repaired before the last start";
        for hash in self.files.iter().filter_map(|hash| hash.parse().ok()) {
            node.files.report_damage(hash, &why);
        }
        for (name, first) in &self.segments {
            if let Some(stream) = STREAMS.into_iter().find(|stream| directory(*stream) == name.as_str()) {
                node.archive
                    .shared
                    .damage
                    .report((stream, *first), &format_args!("{name} from {first}: {why}"));
            }
        }
    }

    /// Returns whether the list is on the disk.
    async fn store(&self, node: &Node) -> bool {
        let (path, bytes) = (node.data.join(FILE), serde_json::to_vec_pretty(self).unwrap_or_default());
        let stored = tokio::task::spawn_blocking(move || replace_file(&path, &bytes)).await;
        let stored = stored.unwrap_or_else(|error| Err(SegmentError::Stopped(error.to_string())));
        stored.inspect_err(|error| tracing::warn!(%error, "cannot store the list of damaged files")).is_ok()
    }
}
