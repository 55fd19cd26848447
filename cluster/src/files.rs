//! The files of the cluster: each node has all that the state refers to. One is confirmed when a second node has it, at another
//! site where there is one, and is fetched from others wherever it is missing.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tandem_encoding::{Record, encode};
use tandem_state::bounds::FILE_MAX;
use tandem_state::config::{Invoice, Message, Object, RateTable, Recording, Resources, Rows};
use tandem_state::{FileHash, NodeId, Role, State};
use tokio::time::Instant;

use crate::node::Node;
use crate::rpc::Method;
use crate::storage::files::hash_of;
use crate::version::read_message;

/// What nodes ask each other about files.
#[derive(Debug, Clone, Record)]
pub(crate) enum FileAsk {
    /// A part of one, and how many bytes it has.
    #[n(1)]
    Part {
        #[n(1)]
        hash: FileHash,
        #[n(2)]
        offset: u64,
    },
    /// Fetch this one from me, and say when you have it.
    #[n(2)]
    Keep {
        #[n(1)]
        hash: FileHash,
    },
}

/// Why a file is not kept.
#[derive(Debug, thiserror::Error)]
pub enum KeepError {
    /// Longer than [`FILE_MAX`].
    #[error("a file may have {FILE_MAX} bytes at most")]
    TooLong,
    /// This node's disk refused.
    #[error("the disk does not take it: {0}")]
    Disk(#[from] io::Error),
    /// It would be lost with this node.
    #[error("no second node can keep it just now")]
    NoSecond,
}

/// Bytes of a file in one answer: little enough not to keep calls waiting that share the connection.
const PART: usize = 128 * 1024;
/// How long a part is waited for.
const PART_WAIT: Duration = Duration::from_secs(5);
/// How long another node may take to fetch a file.
const KEEP_WAIT: Duration = Duration::from_secs(30);
/// Between two looks at what is needed.
const LOOK: Duration = Duration::from_secs(1);
/// What was missing is looked for again after this time.
const AGAIN: Duration = Duration::from_secs(30);
/// A file that nothing refers to is kept for so long: it may have come before what refers to it.
const UNNEEDED: Duration = Duration::from_secs(3_600);

impl Node {
    /// Answers another node.
    pub(crate) async fn file_asked(self: &Arc<Self>, from: NodeId, ask: FileAsk) -> Result<Bytes, String> {
        match ask {
            FileAsk::Part { hash, offset } => {
                let node = Arc::clone(self);
                let part = move || node.files.part(hash, offset, PART);
                let part = blocking(part).await.map_err(|error| error.to_string())?;
                Ok(encode(&part).into())
            }
            FileAsk::Keep { hash } => Ok(encode(&self.fetch_file(hash, vec![from]).await.is_some()).into()),
        }
    }

    /// See `Cluster::keep_file`.
    pub(crate) async fn keep_file(self: &Arc<Self>, bytes: Vec<u8>) -> Result<FileHash, KeepError> {
        if u64::try_from(bytes.len()).unwrap_or(u64::MAX) > FILE_MAX {
            return Err(KeepError::TooLong);
        }
        let node = Arc::clone(self);
        let hash = blocking(move || node.files.write(&bytes)).await?;
        let others = self.keepers();
        if others.is_empty() {
            return Ok(hash);
        }
        for other in others {
            let ask = encode(&FileAsk::Keep { hash }).into();
            let told = self.peers.call(other, Method::File, ask, KEEP_WAIT).await;
            if told.is_ok_and(|told| read_message::<bool>(&told).unwrap_or(false)) {
                return Ok(hash);
            }
        }
        Err(KeepError::NoSecond)
    }

    /// See `Cluster::file`.
    pub(crate) async fn file(self: &Arc<Self>, hash: FileHash) -> io::Result<Option<Vec<u8>>> {
        let node = Arc::clone(self);
        match blocking(move || node.files.read(hash)).await? {
            Some(bytes) => Ok(Some(bytes)),
            None => Ok(self.fetch_file(hash, self.keepers()).await),
        }
    }

    /// See `Cluster::gather_files`.
    pub(crate) async fn gather_files(self: &Arc<Self>) -> Result<(), FileHash> {
        let needed: BTreeSet<FileHash> = self.shared.view.load_full().files().collect();
        for hash in needed.into_iter().filter(|hash| !self.files.has(*hash)) {
            if self.fetch_file(hash, self.keepers()).await.is_none() {
                return Err(hash);
            }
        }
        Ok(())
    }

    /// See `Cluster::file_part`.
    pub(crate) async fn file_part(
        self: &Arc<Self>,
        hash: FileHash,
        offset: u64,
    ) -> io::Result<Option<(u64, Vec<u8>)>> {
        if !self.files.has(hash) && self.fetch_file(hash, self.keepers()).await.is_none() {
            return Ok(None);
        }
        let node = Arc::clone(self);
        blocking(move || node.files.part(hash, offset, PART)).await
    }

    /// The other nodes, those of other sites first, and witnesses last.
    fn keepers(&self) -> Vec<NodeId> {
        let (view, others) = (self.shared.view.load(), self.others());
        let mut keepers: Vec<_> = others.iter().filter_map(|id| view.nodes.records.get(id)).collect();
        keepers.sort_by_key(|record| (record.role == Role::Witness, record.site == self.record.site));
        keepers.into_iter().map(|record| record.id).collect()
    }

    /// Takes a file over from the first of these nodes that has it whole.
    async fn fetch_file(self: &Arc<Self>, hash: FileHash, from: Vec<NodeId>) -> Option<Vec<u8>> {
        for source in from {
            let Some(bytes) = self.fetch_from(hash, source).await else { continue };
            if hash_of(&bytes) != hash {
                tracing::warn!(%hash, %source, "a node has a damaged file");
                continue;
            }
            let (node, copy) = (Arc::clone(self), bytes.clone());
            match blocking(move || node.files.write(&copy)).await {
                Ok(_) => return Some(bytes),
                Err(error) => {
                    tracing::error!(%hash, %error, "a file can't be written");
                    return None;
                }
            }
        }
        None
    }

    async fn fetch_from(&self, hash: FileHash, source: NodeId) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        loop {
            let offset = u64::try_from(bytes.len()).ok()?;
            let ask = encode(&FileAsk::Part { hash, offset }).into();
            let told = self.peers.call(source, Method::File, ask, PART_WAIT).await.ok()?;
            let (length, part) = read_message::<Option<(u64, Vec<u8>)>>(&told).ok()??;
            if length > FILE_MAX || (part.is_empty() && offset < length) {
                return None;
            }
            bytes.extend(part);
            if u64::try_from(bytes.len()).ok()? >= length {
                return Some(bytes);
            }
        }
    }

    async fn remove_file(self: &Arc<Self>, hash: FileHash) {
        let node = Arc::clone(self);
        if let Err(error) = blocking(move || node.files.remove(hash)).await {
            tracing::warn!(%hash, %error, "a file that nothing needs can't be removed");
        }
    }
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> io::Result<T> + Send + 'static) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.unwrap_or_else(|error| Err(io::Error::other(error)))
}

/// What refers to files, as it was when it was last looked at.
#[derive(PartialEq)]
struct Seen(Rows<Object>, Rows<Message>, Rows<Recording>, Rows<RateTable>, Rows<Invoice>);

impl Seen {
    fn of(state: &State) -> Seen {
        let Resources { objects, messages, recordings, rate_tables, invoices, .. } = &state.config;
        Seen(objects.clone(), messages.clone(), recordings.clone(), rate_tables.clone(), invoices.clone())
    }

    fn is_of(&self, state: &State) -> bool {
        let Resources { objects, messages, recordings, rate_tables, invoices, .. } = &state.config;
        let Seen(objects_then, messages_then, recordings_then, rate_tables_then, invoices_then) = self;
        objects_then.ptr_eq(objects)
            && messages_then.ptr_eq(messages)
            && recordings_then.ptr_eq(recordings)
            && rate_tables_then.ptr_eq(rate_tables)
            && invoices_then.ptr_eq(invoices)
    }
}

/// Fetches what is missing here, and removes what nothing has needed for a while.
pub(crate) async fn tend(node: Arc<Node>) {
    let mut unneeded = BTreeMap::<FileHash, Instant>::new();
    let mut seen: Option<(Seen, Instant)> = None;
    loop {
        tokio::time::sleep(LOOK).await;
        let view = node.shared.view.load_full();
        if seen.as_ref().is_some_and(|(seen, at)| seen.is_of(&view) && at.elapsed() < AGAIN) {
            continue;
        }
        seen = Some((Seen::of(&view), Instant::now()));
        let needed: BTreeSet<FileHash> = view.files().collect();
        drop(view);
        for hash in needed.iter().filter(|hash| !node.files.has(**hash)) {
            if node.fetch_file(*hash, node.keepers()).await.is_none() {
                tracing::warn!(%hash, "no node has a file that is needed here");
            }
        }
        let here = node.files.all().into_iter().filter(|hash| !needed.contains(hash));
        unneeded =
            here.map(|hash| (hash, unneeded.get(&hash).copied().unwrap_or_else(Instant::now))).collect();
        let over: Vec<FileHash> =
            unneeded.iter().filter(|(_, since)| since.elapsed() > UNNEEDED).map(|(hash, _)| *hash).collect();
        for hash in over {
            node.remove_file(hash).await;
        }
        metrics::gauge!("tandem_files").set(node.files.all().len() as f64);
    }
}
