//! Reads the files of bundles: from the bundle's object store, or else from this node's folder or a peer's.

use std::io;
use std::sync::Arc;

use tandem_state::FileHash;
use tandem_state::bundles::{BundleKey, FileRef};

use super::blocking;
use crate::node::Node;

type Part = Option<(u64, Vec<u8>)>;

impl Node {
    fn is_in_store(&self, file: FileRef) -> bool {
        self.shared.view.load().object_of(file).is_some()
    }

    pub(super) async fn bundled_file(self: &Arc<Self>, file: FileRef) -> io::Result<Option<Vec<u8>>> {
        if self.is_in_store(file) {
            return Ok(self.read_moved(file).await.map(Arc::unwrap_or_clone));
        }
        let node = Arc::clone(self);
        let found = blocking(move || node.files.find(file)).await?;
        Ok(if found.is_some() { found } else { self.read_from_peers(file).await })
    }

    pub(super) async fn bundled_part(
        self: &Arc<Self>,
        key: BundleKey,
        file: FileRef,
        offset: u64,
    ) -> io::Result<Part> {
        if self.is_in_store(file) {
            return Ok(self.moved_part(file, offset).await);
        }
        let found = self.read_bundled_part(key, file.hash, offset).await?;
        Ok(if found.is_some() { found } else { self.part_from_peers(file, offset).await })
    }

    /// The file may not have entered the folder yet, or may have left it.
    pub(super) async fn read_bundled_part(
        self: &Arc<Self>,
        key: BundleKey,
        hash: FileHash,
        offset: u64,
    ) -> io::Result<Part> {
        let node = Arc::clone(self);
        blocking(move || match node.files.bundles.part(key, hash, offset)? {
            None => node.files.part(hash, offset),
            found => Ok(found),
        })
        .await
    }
}
