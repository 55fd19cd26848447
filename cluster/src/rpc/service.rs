//! The node's handlers for RPCs from other nodes.

use std::future::Future;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::{Arc, PoisonError};

use bytes::Bytes;
use openraft::ServerState;
use tandem_encoding::Record;
use tandem_state::archive::Stream;
use tandem_state::{ClusterId, NodeId, NodeRecord, Proposal, Role};

use crate::diagnostics::status::{JoinStep, Joining, RaftRole, StorageState};
use crate::leadership::clock::wall_ms;
use crate::leadership::leader::NotLeader;
use crate::membership::identity::Fork;
use crate::membership::lost::Progress;
use crate::membership::member::MemberRequest;
use crate::node::Node;
use crate::raft::messages::{Append, Appended, RequestVote, Transfer, Transferred, Voted};
use crate::raft::network::{PartResponse, SnapshotPart};
use crate::raft::snapshot::{IncomingSnapshot, SnapshotFile};
use crate::raft::{Snapshot, SnapshotMeta};
use crate::recovery::notes::Notes;
use crate::rpc::Method;
use crate::rpc::handshake::{Admission, Grant, Hello, Key, ProcessStart, Purpose, Refused};
use crate::rpc::server::{ResponseFuture, Service};
use crate::version::read_message;

/// A node's self-reported status.
#[derive(Debug, Clone, Record)]
pub(crate) struct Pong {
    #[n(1)]
    pub(crate) raft: RaftRole,
    #[n(2)]
    pub(crate) term: u64,
    #[n(3)]
    pub(crate) last_log: u64,
    #[n(4)]
    pub(crate) applied: u64,
    #[n(5)]
    pub(crate) leader: Option<NodeId>,
    #[n(6)]
    pub(crate) version: String,
    #[n(7)]
    pub(crate) wall_ms: u64,
    #[n(8)]
    pub(crate) storage: StorageState,
    #[n(9)]
    pub(crate) storage_error: Option<String>,
    #[n(10)]
    pub(crate) joining: Option<Joining>,
    #[n(11)]
    pub(crate) index_percent: Option<u8>,
    /// On the leader: a majority acknowledged recently, and its proposals commit. Older releases omit this field and
    /// the following ones.
    #[n(12)]
    pub(crate) has_quorum: Option<bool>,
    /// Why the cluster refuses this node, if it does.
    #[n(13)]
    pub(crate) refused: Option<String>,
    /// The node's own estimate of its remaining lease.
    #[n(14)]
    pub(crate) lease_ms: Option<u64>,
    /// Its last flush was slow, though `storage` may not say so yet.
    #[n(15)]
    pub(crate) is_slowing: bool,
    /// Service addresses that the Raft log gives it, and that are on none of its interfaces.
    #[n(16)]
    pub(crate) missing_addresses: Vec<IpAddr>,
    /// It was invited as non-voting, so the leader does not promote it by itself.
    #[n(17)]
    pub(crate) non_voting: bool,
    /// Why its audio is at risk, if it is.
    #[n(18)]
    pub(crate) audio_alarm: Option<String>,
    /// The calls that its overload control has recently refused, if any.
    #[n(19)]
    pub(crate) overload: Option<String>,
    /// Its estimate of the leader's timestamp, once it has seen cluster time running.
    #[n(20)]
    pub(crate) timestamp: Option<tandem_state::ClusterTime>,
    /// The alerts that it has raised itself.
    #[n(21)]
    pub(crate) alerts: Vec<crate::alerts::PeerAlert>,
    /// The newest state machine version that it agrees to activate.
    #[n(22)]
    pub(crate) accepts_version: u16,
    /// An operator holds the version.
    #[n(23)]
    pub(crate) holds_version: bool,
    /// Callers cannot get calls through it.
    #[n(24)]
    pub(crate) has_call_fault: bool,
    /// It has left its calls to the others.
    #[n(25)]
    pub(crate) has_stepped_back: bool,
    #[n(26)]
    pub(crate) probes: crate::fitness::probes::ProbeStatus,
    /// The archive records that it has yet to fetch.
    #[n(27)]
    pub(crate) missing_records: u64,
    /// It has yet to fetch or to index some.
    #[n(28)]
    pub(crate) lacks_history: bool,
    #[n(29)]
    pub(crate) survival: crate::SurvivalStatus,
    #[n(30)]
    pub(crate) notes: Notes,
}

impl Pong {
    /// A learner's progress, given the highest log position of any node.
    pub(crate) fn joining(&self, last: u64) -> Joining {
        self.joining.unwrap_or_else(|| Joining::at(JoinStep::Log, self.applied, last))
    }
}

/// The size limit for archive records in one response.
const RECORDS_BYTES: usize = 2 * 1024 * 1024;
/// The maximum size of a received snapshot.
const SNAPSHOT_MAX: u64 = 8 * 1024 * 1024 * 1024;

impl Admission for Node {
    fn me(&self) -> (ClusterId, NodeId, ProcessStart) {
        (self.identity.cluster, self.id(), self.start)
    }

    fn earlier_starts(&self) -> Vec<ProcessStart> {
        self.peers.identity().earlier.clone()
    }

    fn fork(&self) -> Fork {
        self.identity.fork
    }

    fn admit(&self, hello: &Hello) -> Result<Option<Key>, Refused> {
        match hello.purpose {
            Purpose::Join { invitation, .. } => {
                self.newest_seen.may_join(hello.node)?;
                self.invitations.secret(invitation).map(Some)
            }
            Purpose::Lane { .. } if hello.generation != self.identity.generation => {
                self.meet_other_generation(hello);
                let (calling, called) = (hello.generation, self.identity.generation);
                let (fork, progress) = (Some(self.identity.fork), Some(self.generation.progress()));
                Err(Refused::Generation { calling, called, fork, progress })
            }
            // Check the fork before the caller's membership, because each of two survivors has removed the other.
            Purpose::Lane { .. } if hello.fork != self.identity.fork => {
                self.forks.record(hello.node, hello.fork);
                let (generation, calling, called) = (hello.generation, hello.fork, self.identity.fork);
                Err(Refused::Fork { generation, calling, called })
            }
            Purpose::Lane { .. } => {
                self.newest_seen.check_peer(hello.node, hello.start, &hello.earlier)?;
                self.peers.set_address(hello.node, &hello.address);
                Ok(None)
            }
        }
    }

    fn grant(&self, hello: &Hello) -> Result<Grant, Refused> {
        /// The newest version of any release whose hello names none.
        const UNNAMED_APPLY_VERSION: u16 = 6;
        let Purpose::Join { invitation, request } = &hello.purpose else {
            return Err(Refused::InvitationUnknown);
        };
        let view = self.shared.view.load();
        let is_taken = |record: &NodeRecord| record.name == hello.name && record.id != hello.node;
        if view.nodes.records().values().any(is_taken) {
            return Err(Refused::Name { name: hello.name.clone() });
        }
        // Release 1.0 knows no other refusal with a text.
        if hello.apply_version.unwrap_or(UNNAMED_APPLY_VERSION) < view.apply_version {
            let why = format!(
                "the cluster has state machine version {}: upgrade this node first",
                view.apply_version
            );
            return Err(Refused::NoCertificate(why));
        }
        let held = self.secrets.current();
        let (certificate, until_s) = self.certify(hello.node, request).map_err(Refused::NoCertificate)?;
        let (role, non_voting) = self.invitations.take(*invitation)?;
        let authority = if role == Role::Full { held.authority } else { held.authority.without_key() };
        Ok(Grant {
            certificate,
            until_s,
            authority,
            keys: held.keys,
            encrypts: self.encryption.is_active(),
            generation: self.identity.generation,
            role,
            members: self.member_addresses(),
            fork: self.identity.fork,
            non_voting,
            notes: Notes::clone(&self.notes.get()),
        })
    }
}

impl Service for Node {
    fn is_member_address(&self, host: IpAddr) -> bool {
        self.peers.has_address(host)
    }

    fn request(self: Arc<Self>, from: NodeId, method: Method, payload: Bytes) -> ResponseFuture {
        Box::pin(async move {
            match method {
                Method::Append => self.append(&payload).await,
                Method::Vote => {
                    let request = decode::<RequestVote>(&payload)?.into_request(self.metrics().vote);
                    let voted = self.raft().vote(request).await;
                    encode(&Voted::from(voted.map_err(text)?))
                }
                Method::PreVote => {
                    let request = decode::<RequestVote>(&payload)?.into_request(self.metrics().vote);
                    let voted = self.raft().pre_vote(request).await;
                    encode(&Voted::from(voted.map_err(text)?))
                }
                Method::Transfer => {
                    let transfer = decode::<Transfer>(&payload)?.into();
                    let transferred = self.raft().handle_transfer_leader(transfer).await;
                    encode(&Transferred::from(transferred.map_err(text)?))
                }
                Method::Snapshot => self.snapshot_part(decode(&payload)?).await,
                Method::Propose => self.proposals(decode(&payload)?, payload.len()).await,
                Method::Lease => self.lease_proposal(from, decode(&payload)?).await,
                Method::Beat => {
                    self.shared.leases.on_beat(from, decode(&payload)?);
                    Ok(Bytes::new())
                }
                Method::IsSilent => encode(&self.shared.leases.is_silent(decode(&payload)?)),
                Method::ReadIndex => encode(&self.leader_read_index().await),
                Method::LeaderLost => {
                    self.on_loss_report(from, decode(&payload)?);
                    encode(&())
                }
                Method::ProcessExited => encode(&self.on_exit_notice(from, decode(&payload)?).await?),
                Method::Superseded => {
                    if self.voters().any(|voter| voter == from) {
                        self.generation.observe(decode(&payload)?, None);
                    }
                    Ok(Bytes::new())
                }
                Method::Ping => encode(&self.pong()),
                Method::SentAlerts => encode(&self.shared.alerts.sent().page(decode(&payload)?)),
                Method::HoldVersion => encode(&self.store_version_hold(decode(&payload)?).await?),
                Method::Hash => encode(&self.hash_at(decode(&payload)?).await),
                Method::Records => self.records(decode(&payload)?).await,
                Method::ArchiveHeads => encode(&self.local_archive_heads(decode(&payload)?).await),
                Method::Names => encode(&crate::membership::names::listed(&self.shared.view.load())),
                Method::Member => {
                    encode(&self.handle_member_request(decode::<MemberRequest>(&payload)?).await)
                }
                Method::Certify => encode(&self.certify(from, &payload)),
                Method::StoreKey => {
                    self.store_key(decode(&payload)?).await?;
                    Ok(Bytes::new())
                }
                Method::Keys => encode(&self.secrets.current().keys),
                Method::Call => match self.handler() {
                    Some(handler) => Ok(handler.call(from, payload).await),
                    None => Err("no handler".to_owned()),
                },
                Method::File => self.on_file_request(from, decode(&payload)?).await,
                Method::ReplaceCa => {
                    encode(&self.ca_replacement.take_step(&self, from, decode(&payload)?).await)
                }
                Method::Message => Err("a one-way message was sent as a request".to_owned()),
            }
        })
    }

    fn until_removed(self: Arc<Self>, node: NodeId) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        let mut removed = self.removed.subscribe();
        Box::pin(async move {
            if removed.wait_for(|removed| removed.contains(&node)).await.is_err() {
                std::future::pending::<()>().await;
            }
        })
    }

    fn one_way(&self, from: NodeId, method: Method, payload: Bytes) {
        match self.handler() {
            Some(handler) if method == Method::Message => handler.on_message(from, payload),
            _ => metrics::counter!("tandem_rpc_dropped_total").increment(1),
        }
    }
}

fn decode<T: Record>(bytes: &[u8]) -> Result<T, String> {
    read_message(bytes).map_err(|e| format!("malformed request: {e}"))
}

fn encode<T: Record>(value: &T) -> Result<Bytes, String> {
    Ok(tandem_encoding::encode(value).into())
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

impl Node {
    fn meet_other_generation(&self, hello: &Hello) {
        // Only a voter can have been forced into a quorum of its own, and a removed node's word does not count.
        let is_member = |id| self.newest_seen.may_join(id).is_ok() && self.voters().any(|voter| voter == id);
        let has_joined_since =
            self.newest_seen.may_join(hello.node).is_ok() && !self.others().contains(&hello.node);
        if is_member(hello.node) || (has_joined_since && hello.survivor.is_some_and(is_member)) {
            self.generation.observe(hello.generation, Some(hello.fork));
        }
        match self.notes.get().lost.get(hello.node) {
            // It was forced separately, and more often.
            Some(_) if hello.generation > self.identity.generation => {
                self.forks.record(hello.node, hello.fork)
            }
            Some(lost) if hello.generation <= lost.generation => {
                // An older release tells only where its log ended when it started.
                let ProcessStart { incarnation, position, .. } = hello.start;
                let at_start = Progress { incarnation, log: (0, position), has_journal: false };
                self.note_progress(hello.node, hello.progress.unwrap_or(at_start));
            }
            Some(_) | None => {}
        }
    }

    /// Members and their addresses.
    fn member_addresses(&self) -> Vec<(NodeId, String)> {
        let view = self.shared.view.load();
        let mut members: Vec<(NodeId, String)> =
            view.nodes.records().values().map(|record| (record.id, record.cluster_address.clone())).collect();
        members.retain(|(id, _)| *id != self.id());
        members.push((self.id(), self.record.cluster_address.clone()));
        members
    }

    async fn append(&self, payload: &[u8]) -> Result<Bytes, String> {
        let request = decode::<Append>(payload)?.into();
        self.check_history(&request)?;
        let response = self.raft().append_entries(request).await.map_err(text)?;
        self.last_contact.on_append(&response);
        encode(&Appended::from(response))
    }

    async fn proposals(&self, proposals: Vec<Proposal>, bytes: usize) -> Result<Bytes, String> {
        let result: Result<(), NotLeader> = self.submit(proposals, bytes).await;
        encode(&result)
    }

    async fn lease_proposal(&self, from: NodeId, proposal: Proposal) -> Result<Bytes, String> {
        if !proposal.command.is_lease_command() || proposal.origin.node != from {
            return Err("this lane accepts only the sender's own lease commands".to_owned());
        }
        encode(&self.submit_lease(proposal).await)
    }

    /// This node's status.
    pub(crate) fn pong(&self) -> Pong {
        let metrics = self.metrics();
        let (storage, storage_error) = self.health.state();
        Pong {
            raft: match metrics.state {
                ServerState::Leader => RaftRole::Leader,
                ServerState::Candidate => RaftRole::Candidate,
                ServerState::Follower => RaftRole::Follower,
                ServerState::Learner | ServerState::Shutdown => RaftRole::Learner,
            },
            term: metrics.current_term,
            last_log: metrics.last_log_index.unwrap_or(0),
            applied: *self.shared.applied.borrow(),
            leader: self.leader_hint(),
            version: self.record.version.clone(),
            wall_ms: wall_ms(),
            storage,
            storage_error,
            joining: *self.shared.joining.lock().unwrap_or_else(PoisonError::into_inner),
            index_percent: self.archive.shared.rebuilding(),
            has_quorum: Some(self.has_quorum() && !self.lease().remaining().is_zero()),
            refused: self.shared.refused(),
            lease_ms: self.shared.leases.remaining_ms(self.id()),
            is_slowing: self.health.is_slowing(),
            missing_addresses: self.missing_addresses(),
            non_voting: self.identity.non_voting,
            audio_alarm: self.warnings.text_of(crate::AUDIO_CHECK),
            overload: self.warnings.text_of(crate::OVERLOAD_CHECK),
            timestamp: self.shared.running_timestamp(),
            alerts: self.shared.alerts.report(self.shared.now()),
            accepts_version: self.version_hold.accepted(),
            holds_version: self.version_hold.is_held(),
            has_call_fault: self.fitness.fault().is_some(),
            has_stepped_back: self.fitness.stepped_back().is_some(),
            probes: self.probes.status(),
            missing_records: self.archive.missing_records() + self.bundles.unfetched(),
            lacks_history: self.archive.lacks_history(),
            survival: self.survival_status(),
            notes: Notes::clone(&self.notes.get()),
        }
    }

    fn missing_addresses(&self) -> Vec<IpAddr> {
        let view = self.shared.view.load();
        let held = view.nodes.service_addresses().iter().filter(|(_, known)| known.holder == self.id());
        held.map(|(address, _)| *address)
            .filter(|address| std::net::UdpSocket::bind((*address, 0)).is_err())
            .collect()
    }

    async fn records(&self, (stream, seq): (Stream, u64)) -> Result<Bytes, String> {
        let archive = self.archive.clone();
        let read = move || archive.shared.stored_from_local(stream, seq, RECORDS_BYTES);
        let found = tokio::task::spawn_blocking(read).await.map_err(text)?.map_err(text)?;
        encode(&found.into_iter().map(|stored| stored.0).collect::<Vec<_>>())
    }

    async fn snapshot_part(self: Arc<Self>, part: SnapshotPart) -> Result<Bytes, String> {
        let (vote, meta) = (part.vote.into(), SnapshotMeta::from(part.meta.clone()));
        let node = Arc::clone(&self);
        let result = tokio::task::spawn_blocking(move || node.receive_part(&part)).await.map_err(text)?;
        let snapshot = match result? {
            PartResult::UpTo(received) => return encode(&PartResponse::From(received)),
            PartResult::Complete(snapshot) => snapshot,
        };
        let whole = Snapshot { meta, snapshot };
        let response = self.raft().install_full_snapshot(vote, whole).await.map_err(text);
        self.shared.set_join_progress(None);
        let response = response?;
        self.incoming.lock().unwrap_or_else(PoisonError::into_inner).take();
        encode(&PartResponse::Installed(response.into()))
    }

    /// Adds a chunk to the snapshot being received, or starts over if it belongs to a different snapshot.
    fn receive_part(&self, part: &SnapshotPart) -> Result<PartResult, String> {
        if part.total > SNAPSHOT_MAX {
            return Err("the snapshot is too large".into());
        }
        let mut slot = self.incoming.lock().unwrap_or_else(PoisonError::into_inner);
        let meta = SnapshotMeta::from(part.meta.clone());
        let is_offset_query = part.bytes.is_empty() && part.offset == 0 && part.total > 0;
        // The connection broke during the installation, and the sender has missed the response.
        if is_offset_query && let Some(file) = self.snapshots.stored(&meta) {
            return Ok(PartResult::Complete(file));
        }
        let known = slot.take().filter(|incoming| incoming.matches(&meta, part.total));
        let incoming = match known {
            Some(incoming) => incoming,
            None => IncomingSnapshot::begin(&self.snapshots, meta, part.total).map_err(text)?,
        };
        let incoming = slot.insert(incoming);
        incoming.add(part.offset, &part.bytes).map_err(text)?;
        self.shared.set_join_progress(Some(Joining::at(JoinStep::State, incoming.received, part.total)));
        match incoming.completed() {
            Some(file) if !is_offset_query => {
                let file = file.map_err(text)?;
                if !file.has_valid_checksum().map_err(text)? {
                    slot.take();
                    return Err("the snapshot was corrupted in transit: send it again".into());
                }
                Ok(PartResult::Complete(file))
            }
            _ => Ok(PartResult::UpTo(incoming.received)),
        }
    }
}

/// The result of receiving a snapshot chunk.
enum PartResult {
    UpTo(u64),
    Complete(SnapshotFile),
}
