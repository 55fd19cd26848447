//! Replaces damaged files with the copy of a peer.

use std::sync::Arc;

use tandem_state::FileHash;

use super::{blocking, witness};
use crate::node::Node;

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

    pub(crate) async fn repair_file(self: &Arc<Self>, hash: FileHash) {
        let node = Arc::clone(self);
        let is_intact = matches!(blocking(move || node.files.verify(hash)).await, Ok(Some(_)));
        if !is_intact
            && !self.fetch_file(hash, self.replica_nodes()).await
            && self.files.damage.note_failed(hash)
        {
            tracing::error!(%hash, "cannot repair a damaged file; see deploy/runbooks/disk-rot.md");
        }
    }
}
