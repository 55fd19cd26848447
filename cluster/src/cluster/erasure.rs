//! The parts of an erasure that need the node's files or the Raft membership.

use std::collections::BTreeSet;
use std::io;

use tandem_state::{FileHash, NodeId};

use super::Cluster;

impl Cluster {
    /// All Raft members, including learners that have not announced themselves yet.
    pub fn member_ids(&self) -> Vec<NodeId> {
        self.node().others().into_iter().chain([self.node_id()]).collect()
    }

    /// The files that this node still keeps after their rows were deleted. Any may be an erased person's. Blocks.
    pub fn released_files(&self) -> io::Result<BTreeSet<FileHash>> {
        // A node that is behind has not seen all rows of its files.
        let is_current = self.node().lease().holds();
        let released = self.node().shared.released_files.at(&self.view());
        if is_current || released.iter().all(|hash| !self.node().files.has(*hash)) {
            return Ok(released);
        }
        Err(io::Error::other("this node has no lease, and cannot tell which of its files are unreferenced"))
    }

    /// Deletes this node's copies of these files at once, except those that the state still refers to. Blocks.
    pub fn delete_unreferenced_files(&self, mut hashes: BTreeSet<FileHash>) -> io::Result<()> {
        self.node().arrange_bundles()?;
        hashes.extend(self.node().replaced_indexes(&self.view())?);
        let (view, files) = (self.view(), &self.node().files);
        // The folders must be at least as new as `view`.
        self.node().arrange_bundles()?;
        if !self.node().are_bundles_erased(&view) {
            return Err(io::Error::other("this node has yet to fetch an index of the tenant's older audio"));
        }
        for hash in view.files() {
            hashes.remove(&hash);
        }
        hashes.into_iter().try_for_each(|hash| match files.remove(hash) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        })
    }
}
