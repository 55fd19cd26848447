//! openraft's network over the RPC.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::{BoxStream, Stream, StreamExt};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::{BasicNode, OptionalSend};
use tandem_encoding::{Record, encode, encode_with_capacity};
use tandem_state::NodeId;

use super::messages::{Append, Appended, RequestVote, Transfer, Transferred, Voted};
use super::pipeline::Pipeline;
use super::records::{SnapshotMetaRecord, VoteRecord};
use super::snapshot::SnapshotFile;
use super::{Snapshot, Types, Vote};
use crate::rpc::Method;
use crate::rpc::client::Peers;
use crate::rpc::peer::PeerError;
use crate::version::read_message;

/// Creates a client for each target.
pub(crate) struct Network {
    pub(crate) peers: Arc<Peers>,
    /// The maximum chunk size of a snapshot transfer.
    pub(crate) part_bytes: usize,
    /// The timeout of appends and votes, which are answered after a flush. openraft's own timeouts are a heartbeat and
    /// an election timeout; with those, nothing would count as written behind a long link or on a slow disk.
    pub(crate) disk_wait: Duration,
}

/// Sends Raft's messages to one node.
pub(crate) struct NetworkClient {
    peers: Arc<Peers>,
    part_bytes: usize,
    disk_wait: Duration,
    target: NodeId,
    pipeline: Pipeline,
}

/// A snapshot chunk. An empty one asks for the receiver's offset.
#[derive(Debug, Record)]
pub(crate) struct SnapshotPart {
    #[n(1)]
    pub(crate) vote: VoteRecord,
    #[n(2)]
    pub(crate) meta: SnapshotMetaRecord,
    #[n(3)]
    pub(crate) offset: u64,
    #[n(4)]
    pub(crate) total: u64,
    #[n(5)]
    pub(crate) bytes: Bytes,
}

/// The response to a snapshot chunk.
#[derive(Debug, Record)]
pub(crate) enum PartResponse {
    /// The receiver has all bytes before this offset.
    #[n(1)]
    From(#[n(1)] u64),
    /// The snapshot is complete; this is Raft's response.
    #[n(2)]
    Installed(#[n(1)] VoteRecord),
}

const PART_TIMEOUT: Duration = Duration::from_secs(10);
/// Installing a snapshot may have to fetch archive records first.
const INSTALL_TIMEOUT: Duration = Duration::from_secs(600);

impl RaftNetworkFactory<Types> for Network {
    type Network = NetworkClient;

    async fn new_client(&mut self, target: u64, node: &BasicNode) -> NetworkClient {
        let target = NodeId(target);
        self.peers.hint_address(target, &node.addr);
        NetworkClient {
            peers: Arc::clone(&self.peers),
            part_bytes: self.part_bytes,
            disk_wait: self.disk_wait,
            target,
            pipeline: Pipeline::default(),
        }
    }
}

impl NetworkClient {
    async fn call<Q: Record, A: Record>(
        &self,
        method: Method,
        request: &Q,
        timeout: Duration,
    ) -> Result<A, RPCError<Types>> {
        self.call_encoded(method, encode(request).into(), timeout).await
    }

    async fn call_encoded<A: Record>(
        &self,
        method: Method,
        request: Bytes,
        timeout: Duration,
    ) -> Result<A, RPCError<Types>> {
        let answer = self.peers.call(self.target, method, request, timeout).await.map_err(rpc_error)?;
        Ok(read_message(&answer).map_err(|e| NetworkError::new(&e))?)
    }
}

type Appends<'a> = BoxStream<'a, Result<AppendResult<Types>, RPCError<Types>>>;

impl NetworkClient {
    /// `overlaps` means that the append before it has no response yet.
    async fn append(
        &self,
        rpc: AppendEntriesRequest<Types>,
        ttl: Duration,
        overlaps: bool,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let append = Append::from(&rpc);
        let request = encode_with_capacity(&append, append.size_hint()).into();
        let answer = self.call_encoded::<Appended>(Method::Append, request, ttl.max(self.disk_wait)).await?;
        match (&answer, rpc.entries.last()) {
            (Appended::All, Some(last)) => {
                self.peers.acknowledged(self.target, rpc.vote.leader_id.term, last.log_id.index);
            }
            // Raft would conclude that the node has lost entries that it has just acknowledged.
            (Appended::Conflict, _) if overlaps => {
                return Err(NetworkError::from_string("an append has overtaken the one before it").into());
            }
            _ => {}
        }
        let impossible = || NetworkError::from_string("the node reports a conflict before the first entry");
        Ok(answer.into_result(&rpc).ok_or_else(impossible)?)
    }
}

/// Maps the error so that openraft backs off from an unreachable node, and retries a slow one at once.
fn rpc_error(error: PeerError) -> RPCError<Types> {
    match error {
        PeerError::Timeout | PeerError::Overloaded => RPCError::Network(NetworkError::new(&error)),
        _ => RPCError::Unreachable(Unreachable::new(&error)),
    }
}

impl RaftNetworkV2<Types> for NetworkClient {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        self.append(rpc, option.hard_ttl(), false).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<Appends<'s>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        let (client, ttl) = (&*self, option.hard_ttl());
        let send = move |rpc: AppendEntriesRequest<Types>, overlaps| async move {
            let last = rpc.last_log_id();
            let result = client.append(rpc, ttl, overlaps).await;
            (matches!(&result, Ok(Ok(matching)) if *matching == last), result)
        };
        let results = client.pipeline.run(input, send, |(is_whole, _)| *is_whole).map(|(_, result)| result);
        Box::pin(std::future::ready(Ok(results.boxed())))
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        let timeout = option.hard_ttl().max(self.disk_wait);
        Ok(self.call::<_, Voted>(Method::Vote, &RequestVote::from(&rpc), timeout).await?.into())
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        let timeout = option.hard_ttl().max(self.disk_wait);
        Ok(self.call::<_, Voted>(Method::PreVote, &RequestVote::from(&rpc), timeout).await?.into())
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        let request = Transfer::from(&req);
        Ok(self.call::<_, Transferred>(Method::Transfer, &request, option.hard_ttl()).await?.into())
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        tokio::select! {
            sent = self.send_snapshot(vote, snapshot) => Ok(sent?),
            closed = cancel => Err(closed.into()),
        }
    }
}

/// Consecutive failures without progress that a snapshot transfer tolerates.
const FAILURES_MAX: u32 = 20;
const RETRY_PAUSE: Duration = Duration::from_millis(250);

impl NetworkClient {
    /// Sends the snapshot from the receiver's offset, and resumes after broken connections.
    async fn send_snapshot(
        &self,
        vote: Vote,
        snapshot: Snapshot,
    ) -> Result<SnapshotResponse<Types>, RPCError<Types>> {
        let Snapshot { meta, snapshot: file } = snapshot;
        let (mut peer_offset, mut failures) = (None, 0);
        loop {
            let part = SnapshotPart {
                vote: vote.into(),
                meta: (&meta).into(),
                offset: peer_offset.unwrap_or(0),
                total: file.bytes,
                bytes: match peer_offset {
                    Some(offset) => read_chunk(&file, offset, self.part_bytes).await?,
                    None => Bytes::new(),
                },
            };
            let end = part.offset + part.bytes.len() as u64;
            let timeout = if end == part.total { INSTALL_TIMEOUT } else { PART_TIMEOUT };
            match self.call::<_, PartResponse>(Method::Snapshot, &part, timeout).await {
                Ok(PartResponse::Installed(answer)) => return Ok(answer.into()),
                Ok(PartResponse::From(offset)) => {
                    failures = if peer_offset == Some(offset) { failures + 1 } else { 0 };
                    peer_offset = Some(offset);
                }
                Err(error) if failures >= FAILURES_MAX => return Err(error),
                Err(_) => {
                    (peer_offset, failures) = (None, failures + 1);
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
            }
            if failures > FAILURES_MAX {
                let why = std::io::Error::other("the snapshot transfer makes no progress");
                return Err(NetworkError::new(&why).into());
            }
        }
    }
}

async fn read_chunk(file: &SnapshotFile, offset: u64, max_bytes: usize) -> Result<Bytes, RPCError<Types>> {
    let file = file.clone();
    let read = tokio::task::spawn_blocking(move || file.read_at(offset, max_bytes)).await;
    let bytes = read.unwrap_or_else(|e| Err(std::io::Error::other(e)));
    bytes.map(Bytes::from).map_err(|e| NetworkError::new(&e).into())
}
