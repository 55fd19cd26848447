//! File replication. Each full node holds every file that the state references, and a [`witness`] holds no audio. A
//! write is confirmed once a second full node has the file, at another site if there is one. Missing and damaged
//! files are fetched from peers. A file that has moved to an object store is read from there ([`remote`]).

mod bundled;
mod damage;
mod released;
mod remote;
mod upkeep;
mod witness;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tandem_encoding::{Record, encode};
use tandem_state::bounds::FILE_MAX;
use tandem_state::bundles::{BundleKey, FileRef};
use tandem_state::{FileHash, NodeId, Role};
use tandem_storage::files::{has_free_space, hash_of};

use crate::node::Node;
use crate::rpc::Method;
use crate::version::read_message;
pub(crate) use released::ReleasedFiles;
pub use remote::RemoteFiles;
pub(crate) use upkeep::run;

/// A file replication request.
#[derive(Debug, Clone, Record)]
pub(crate) enum FileRequest {
    /// Asks for one chunk and the file's total size.
    #[n(1)]
    Part {
        #[n(1)]
        hash: FileHash,
        #[n(2)]
        offset: u64,
    },
    /// Asks the receiver to fetch the file from the sender, and to respond once it is stored.
    #[n(2)]
    Replicate {
        #[n(1)]
        hash: FileHash,
    },
    /// Asks whether the receiver has the disk space for files.
    #[n(3)]
    HasSpace,
    /// Like `Part`, for a file in this bundle.
    #[n(4, since = 6)]
    BundledPart(#[n(1)] BundleKey, #[n(2)] FileHash, #[n(3)] u64),
}

/// Why a file was not stored.
#[derive(Debug, thiserror::Error)]
pub enum StoreFileError {
    /// Longer than [`FILE_MAX`].
    #[error("the file exceeds the limit of {FILE_MAX} bytes")]
    TooLong,
    /// The local write failed.
    #[error("cannot write the file: {0}")]
    Disk(#[from] io::Error),
    /// No second node stored it, so it would be lost with this node.
    #[error("cannot replicate the file to a second node; try again later")]
    NoReplica,
}

/// The timeout for one chunk.
const PART_TIMEOUT: Duration = Duration::from_secs(5);
/// How long another node may take to fetch a file.
const REPLICATE_TIMEOUT: Duration = Duration::from_secs(30);

impl Node {
    /// Handles a peer's request.
    pub(crate) async fn on_file_request(
        self: &Arc<Self>,
        from: NodeId,
        request: FileRequest,
    ) -> Result<Bytes, String> {
        match request {
            FileRequest::Part { hash, offset } => {
                let part = self.read_part(hash, offset).await.map_err(|error| error.to_string())?;
                Ok(encode(&part).into())
            }
            FileRequest::BundledPart(key, hash, offset) => {
                let part =
                    self.read_bundled_part(key, hash, offset).await.map_err(|error| error.to_string())?;
                Ok(encode(&part).into())
            }
            FileRequest::Replicate { hash } => Ok(encode(&self.fetch_file(hash, vec![from]).await).into()),
            FileRequest::HasSpace => Ok(encode(&self.has_space().await).into()),
        }
    }

    /// See `Cluster::store_file`.
    pub(crate) async fn store_file(self: &Arc<Self>, bytes: Vec<u8>) -> Result<FileHash, StoreFileError> {
        if u64::try_from(bytes.len()).unwrap_or(u64::MAX) > FILE_MAX {
            return Err(StoreFileError::TooLong);
        }
        let node = Arc::clone(self);
        let write = move || {
            node.shared.released_files.note_arrival(hash_of(&bytes));
            node.files.write(&bytes)
        };
        let hash = blocking(write).await?;
        let replicated = self.replicate(hash).await;
        if self.is_witness() {
            self.remove_file(hash).await;
        }
        replicated.map(|()| hash)
    }

    /// Copies a local file until two full nodes have it. One copy is enough while no second full node can take it.
    async fn replicate(&self, hash: FileHash) -> Result<(), StoreFileError> {
        let mut holders = if self.is_witness() { Vec::new() } else { vec![self.id()] };
        let mut without_space = Vec::new();
        for other in self.replica_nodes() {
            if !self.can_hold_copy(other, true) {
                continue;
            }
            let request = encode(&FileRequest::Replicate { hash }).into();
            let response = self.peers.call(other, Method::File, request, REPLICATE_TIMEOUT).await;
            if response.is_ok_and(|response| read_message::<bool>(&response).unwrap_or(false)) {
                holders.push(other);
            } else if self.lacks_space(other).await {
                without_space.push(other);
            }
            if holders.len() > 1 {
                return Ok(());
            }
        }
        let others = self.replica_nodes();
        let is_awaited =
            |id: &NodeId| !holders.contains(id) && self.can_hold_copy(*id, !without_space.contains(id));
        if holders.is_empty() || others.iter().any(is_awaited) {
            return Err(StoreFileError::NoReplica);
        }
        if !others.is_empty() {
            metrics::counter!("tandem_files_single_copy_total").increment(1);
        }
        Ok(())
    }

    /// Whether a write may depend on this member. With a witness, the cluster runs on while all other full nodes are
    /// down, so a write does not wait for a node without a lease, or without disk space.
    fn can_hold_copy(&self, id: NodeId, has_space: bool) -> bool {
        let view = self.shared.view.load();
        if view.nodes.is_down(id) || !has_space {
            return view.nodes.records().values().all(|record| record.role != Role::Witness);
        }
        !self.is_known_witness(id)
    }

    async fn has_space(&self) -> bool {
        let data = self.data.clone();
        blocking(move || Ok(has_free_space(&data))).await.unwrap_or(true)
    }

    /// Whether a peer says that it has no space for files.
    async fn lacks_space(&self, id: NodeId) -> bool {
        let response =
            self.peers.call(id, Method::File, encode(&FileRequest::HasSpace).into(), PART_TIMEOUT).await;
        response.is_ok_and(|response| read_message::<bool>(&response).is_ok_and(|has_space| !has_space))
    }

    /// See `Cluster::file`.
    pub(crate) async fn file(self: &Arc<Self>, file: impl Into<FileRef>) -> io::Result<Option<Vec<u8>>> {
        let file @ FileRef { hash, .. } = file.into();
        if file.bundle.is_some() {
            return self.bundled_file(file).await;
        }
        let mut found = self.read_file(hash).await?;
        if found.is_none() && !self.is_replaced(hash) {
            found = self.file_of_peers(hash).await?;
        }
        if found.is_none() && self.is_moved(hash) {
            found = self.read_moved(file).await.map(Arc::unwrap_or_clone);
        }
        Ok(found)
    }

    async fn file_of_peers(self: &Arc<Self>, hash: FileHash) -> io::Result<Option<Vec<u8>>> {
        if !self.is_witness() && self.fetch_file(hash, self.replica_nodes()).await {
            return self.read_file(hash).await;
        }
        Ok(if self.reads_through(hash).await { self.read_from_peers(hash.into()).await } else { None })
    }

    /// Whether a read takes a peer's copy without storing it. A disk that has damaged a file may refuse the repair.
    async fn reads_through(&self, hash: FileHash) -> bool {
        self.is_witness() || self.files.damage.contains(hash) || !self.has_space().await
    }

    async fn read_file(self: &Arc<Self>, hash: FileHash) -> io::Result<Option<Vec<u8>>> {
        let node = Arc::clone(self);
        blocking(move || node.files.read(hash)).await
    }

    /// See `Cluster::fetch_missing_files`.
    pub(crate) async fn fetch_missing_files(self: &Arc<Self>) -> Result<(), FileHash> {
        let needed = witness::kept_files(&self.shared.view.load_full(), self.record.role);
        for hash in needed.into_iter().filter(|hash| !self.files.has(*hash)) {
            if !self.fetch_file(hash, self.replica_nodes()).await && !self.is_moved(hash) {
                return Err(hash);
            }
        }
        Ok(())
    }

    /// See `Cluster::file_part`.
    pub(crate) async fn file_part(
        self: &Arc<Self>,
        file: FileRef,
        offset: u64,
    ) -> io::Result<Option<(u64, Vec<u8>)>> {
        if let Some((key, _)) = file.bundle {
            return self.bundled_part(key, file, offset).await;
        }
        let found = self.part_of_nodes(file.hash, offset).await?;
        if found.is_none() && self.is_moved(file.hash) {
            return Ok(self.moved_part(file, offset).await);
        }
        Ok(found)
    }

    async fn part_of_nodes(
        self: &Arc<Self>,
        hash: FileHash,
        offset: u64,
    ) -> io::Result<Option<(u64, Vec<u8>)>> {
        let found = self.read_part(hash, offset).await?;
        if found.is_some() || self.is_replaced(hash) {
            return Ok(found);
        }
        if !self.is_witness() && self.fetch_file(hash, self.replica_nodes()).await {
            return self.read_part(hash, offset).await;
        }
        Ok(if self.reads_through(hash).await {
            self.part_from_peers(hash.into(), offset).await
        } else {
            None
        })
    }

    async fn read_part(self: &Arc<Self>, hash: FileHash, offset: u64) -> io::Result<Option<(u64, Vec<u8>)>> {
        let node = Arc::clone(self);
        blocking(move || node.files.part(hash, offset)).await
    }

    /// The other nodes in order of preference: other sites first, then this site, witnesses, and nodes without a lease.
    fn replica_nodes(&self) -> Vec<NodeId> {
        let (view, others) = (self.shared.view.load(), self.others());
        let mut replica_nodes: Vec<_> = others.iter().filter_map(|id| view.nodes.records().get(id)).collect();
        replica_nodes.sort_by_key(|record| {
            (view.nodes.is_down(record.id), record.role == Role::Witness, record.site == self.record.site)
        });
        replica_nodes.into_iter().map(|record| record.id).collect()
    }

    /// Fetches and stores a file from the first of these nodes that has an intact copy. Returns whether this node
    /// has the file now.
    async fn fetch_file(self: &Arc<Self>, hash: FileHash, from: Vec<NodeId>) -> bool {
        let Ok(_permit) = self.files.fetches.acquire().await else { return false };
        if self.files.has(hash) {
            return true;
        }
        for source in from {
            let Some(bytes) = self.fetch_from(hash.into(), source).await else { continue };
            if hash_of(&bytes) != hash {
                tracing::warn!(%hash, %source, "a peer sent a corrupt file");
                continue;
            }
            let node = Arc::clone(self);
            let written = blocking(move || node.files.write(&bytes)).await;
            if let Err(error) = &written {
                tracing::error!(alert = "node_disk", %hash, %error, "cannot write a replicated file");
            }
            return written.is_ok();
        }
        false
    }

    async fn fetch_from(&self, file: FileRef, source: NodeId) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        loop {
            let offset = u64::try_from(bytes.len()).ok()?;
            let (length, part) = self.part_from(file, offset, source).await?;
            if length > FILE_MAX || (part.is_empty() && offset < length) {
                return None;
            }
            bytes.extend(part);
            if u64::try_from(bytes.len()).ok()? >= length {
                return Some(bytes);
            }
        }
    }

    async fn part_from(
        &self,
        FileRef { hash, bundle }: FileRef,
        offset: u64,
        source: NodeId,
    ) -> Option<(u64, Vec<u8>)> {
        let request = match bundle {
            Some((key, _)) => FileRequest::BundledPart(key, hash, offset),
            None => FileRequest::Part { hash, offset },
        };
        let request = encode(&request).into();
        let response = self.peers.call(source, Method::File, request, PART_TIMEOUT).await.ok()?;
        read_message::<Option<(u64, Vec<u8>)>>(&response).ok()?
    }

    async fn remove_file(self: &Arc<Self>, hash: FileHash) {
        let node = Arc::clone(self);
        if let Err(error) = blocking(move || node.files.remove(hash)).await {
            tracing::warn!(%hash, %error, "cannot delete an unreferenced file");
        }
    }
}

pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.unwrap_or_else(|error| Err(io::Error::other(error)))
}
