//! Reads files that have moved to an object store. This crate has no HTTP, so the binary supplies the reader.

use std::sync::Arc;

use tandem_state::FileHash;
use tandem_state::bundles::FileRef;
use tandem_storage::files::PART;
pub use tandem_storage::files::RemoteFiles;

use crate::Cluster;
use crate::node::Node;

impl Cluster {
    /// Lets [`Cluster::file`] and [`Cluster::file_part`] read moved files. Only the first call has an effect.
    pub fn read_moved_files_with(&self, reader: Arc<dyn RemoteFiles>) {
        self.node().files.remote.get_or_init(|| reader);
    }
}

impl Node {
    /// Whether the state has a verified object for this file.
    pub(crate) fn is_moved(&self, hash: FileHash) -> bool {
        self.shared.view.load().object_stores.moved_file(hash).is_some()
    }

    /// Whether the nodes delete their copies of this file.
    pub(super) fn is_replaced(&self, hash: FileHash) -> bool {
        self.shared.view.load().object_stores.moved_file(hash).is_some_and(|moved| moved.replaces_copies())
    }

    pub(crate) async fn read_moved(&self, file: FileRef) -> Option<Arc<Vec<u8>>> {
        self.files.remote.get()?.read(file).await
    }

    /// A moved file's size and one chunk.
    pub(super) async fn moved_part(&self, file: FileRef, offset: u64) -> Option<(u64, Vec<u8>)> {
        let bytes = self.read_moved(file).await?;
        let rest = bytes.get(usize::try_from(offset).ok()?..).unwrap_or_default();
        Some((u64::try_from(bytes.len()).ok()?, rest.get(..PART).unwrap_or(rest).to_vec()))
    }
}
