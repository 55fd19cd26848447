//! The last resort when a majority of voters is permanently lost: an offline rewrite that makes one survivor a
//! single-node cluster. See `deploy/runbooks/quorum-lost.md`.
//!
//! Entries that the lost nodes acknowledged but the survivor never received are lost. The generation is incremented, so
//! that a lost node that returns sees a higher one and stays out. A random fork id keeps two separately forced
//! survivors from ever merging ([`crate::membership::lost`]).

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use openraft::storage::{RaftLogReader, RaftLogStorage, RaftLogStorageExt};
use openraft::vote::RaftLeaderId;
use openraft::{EntryPayload, Membership};
use tandem_state::IntegrationAction;
use tandem_state::{Batch, ClusterId, ClusterTime, Incarnation, NodeId, Origin, Principal, Proposal};
use tandem_storage::archive::LostRecords;
use tandem_storage::archive::gaps::Gaps;

use super::notes::Notes;
use super::offline::OfflineNode;
use crate::cluster::StartError;
use crate::integrity::failed_entry::FailedEntry;
use crate::integrity::halt;
use crate::legacy;
use crate::membership::identity::{Fork, Identity, LostVoter};
use crate::membership::starts::Starts;
use crate::raft::{Entry, LogId, Vote};
use crate::rpc::handshake::random_number;
use crate::rpc::net;
use crate::security::storage_key::DataDirectory;

/// A summary of a stopped node's data directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SurvivorInfo {
    /// Its cluster.
    pub cluster_id: ClusterId,
    /// The cluster's generation, as known to this node.
    pub generation: u64,
    /// The node's name.
    pub name: String,
    /// The other voters, sorted by name.
    pub others: Vec<OtherVoter>,
    /// The last position in its Raft log. Later entries are lost with the other voters.
    pub last_log: u64,
    /// Cluster time at that position.
    pub last_time: ClusterTime,
    /// At most this many older recordings, messages and invoices are not on its disk.
    pub unfetched: u64,
    /// The records that it has yet to fetch.
    pub missing_history: Vec<LostRecords>,
    /// Why the cluster has refused this node for good, if it has.
    pub refusal: Option<String>,
}

/// Another voter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OtherVoter {
    /// Its name, or its id if the state has none.
    pub name: String,
    /// Its cluster address.
    pub address: String,
}

/// The choice of [`force_quorum`] if the survivor was still fetching the history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MissingHistory {
    Refuse,
    Accept,
}

/// The result of [`force_quorum`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForcedQuorum {
    /// The cluster's new generation.
    pub generation: u64,
    /// The new fork id.
    pub fork: String,
}

/// Why a quorum was not forced. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum ForceQuorumError {
    /// The directory can't be used.
    #[error(transparent)]
    Directory(#[from] StartError),
    /// The node could not apply its own log.
    #[error(transparent)]
    FailedEntry(FailedEntry),
    /// The node is not a voter, so it may lack acknowledged entries.
    #[error("{0} is not a voter: a quorum can be forced only on a voter")]
    NotAVoter(String),
    /// Its cluster could never get another node.
    #[error("{0} is a witness, which can neither take calls nor invite a node")]
    Witness(String),
    /// The other nodes have the only copies of these records.
    #[error("this node lacks {0} records of the history, which it was still fetching")]
    MissingHistory(u64),
    /// A name given as lost is not that of another voter.
    #[error("no voter is named {name}; the others are {}", others.join(", "))]
    NoSuchVoter {
        /// The name as given.
        name: String,
        /// The names of the other voters.
        others: Vec<String>,
    },
    /// A voter was not declared lost.
    #[error("{0} votes and was not named as lost: a forced quorum has exactly one survivor")]
    NotNamed(String),
    /// A voter that was declared lost is running.
    #[error("{name} accepts connections at {address}: it is not lost")]
    Alive {
        /// Its name.
        name: String,
        /// Its address.
        address: String,
    },
}

/// How long a lost node has to accept a connection.
const ALIVE_WAIT: Duration = Duration::from_secs(2);

/// Inspects a stopped node's data directory.
pub async fn examine(directory: impl Into<DataDirectory>) -> Result<SurvivorInfo, ForceQuorumError> {
    let directory: DataDirectory = directory.into();
    let survivor = OfflineNode::open(&directory).await?;
    let info = survivor.info(&directory.path);
    survivor.log.close().await;
    Ok(info)
}

/// Makes a stopped node the only voter of its cluster, in the next generation. `lost` must name every other voter, and
/// none of them may be reachable.
pub async fn force_quorum(
    directory: impl Into<DataDirectory>,
    lost: &[String],
    missing: MissingHistory,
) -> Result<ForcedQuorum, ForceQuorumError> {
    let directory: DataDirectory = directory.into();
    let data = directory.path.as_path();
    if crate::security::secrets::was_removed(data) {
        return Err(StartError::Removed(data.display().to_string()).into());
    }
    super::directory::check(data)?;
    Identity::load(data).map_err(StartError::from)?;
    let mut survivor = OfflineNode::open(&directory).await?;
    let forced = match survivor.check(data, lost, missing).await {
        Ok(()) => survivor.rewrite(data).await.map_err(ForceQuorumError::from),
        Err(refused) => Err(refused),
    };
    survivor.log.close().await;
    forced
}

impl OfflineNode {
    fn name_of(&self, id: NodeId) -> String {
        self.state.nodes.records().get(&id).map_or_else(|| id.to_string(), |record| record.name.clone())
    }

    /// All voters except this node. They are declared lost when the quorum is forced.
    fn lost(&self) -> Vec<LostVoter> {
        self.as_lost(self.membership.voter_ids())
    }

    fn as_lost(&self, members: impl Iterator<Item = u64>) -> Vec<LostVoter> {
        let ids = members.map(NodeId).filter(|id| *id != self.identity.node);
        let address =
            |id: NodeId| self.state.nodes.records().get(&id).map(|record| record.cluster_address.clone());
        ids.map(|node| LostVoter {
            node,
            name: self.name_of(node),
            address: address(node).unwrap_or_default(),
        })
        .collect()
    }

    /// [`OfflineNode::lost`], plus the learners, which leave the membership too and must exit, and the members declared
    /// lost earlier that have not returned.
    fn all_lost(&self) -> Vec<LostVoter> {
        let is_back = |old: &LostVoter| self.membership.get_node(&old.node.0).is_some();
        let earlier = self.identity.lost.iter().filter(|old| !is_back(old)).cloned();
        let learners = self.as_lost(self.membership.non_write_voter_ids());
        self.lost().into_iter().chain(learners).chain(earlier).collect()
    }

    fn others(&self) -> Vec<OtherVoter> {
        let named = |lost: LostVoter| OtherVoter { name: lost.name, address: lost.address };
        let mut others: Vec<OtherVoter> = self.lost().into_iter().map(named).collect();
        others.sort_by(|a, b| a.name.cmp(&b.name));
        others
    }

    fn info(&self, data: &Path) -> SurvivorInfo {
        SurvivorInfo {
            cluster_id: self.identity.cluster,
            generation: self.identity.generation,
            name: self.name_of(self.identity.node),
            others: self.others(),
            last_log: self.last.index,
            last_time: self.state.time,
            missing_history: missing_history(data).unwrap_or_default(),
            refusal: Starts::open(data).ok().and_then(|starts| starts.refusal()),
            unfetched: tandem_storage::bundles::incomplete_rows(&data.join("files"), &self.state),
        }
    }

    async fn check(
        &self,
        data: &Path,
        lost: &[String],
        missing: MissingHistory,
    ) -> Result<(), ForceQuorumError> {
        if let Some(entry) = &self.failed {
            return Err(ForceQuorumError::FailedEntry(entry.clone()));
        }
        let me = self.identity.node;
        if !self.membership.voter_ids().any(|id| id == me.0) {
            return Err(ForceQuorumError::NotAVoter(self.name_of(me)));
        }
        if self.identity.role == tandem_state::Role::Witness {
            return Err(ForceQuorumError::Witness(self.name_of(me)));
        }
        let count: u64 = missing_history(data)?.into_iter().map(LostRecords::count).sum();
        if count > 0 && missing == MissingHistory::Refuse {
            return Err(ForceQuorumError::MissingHistory(count));
        }
        let others = self.others();
        if let Some(name) = lost.iter().find(|name| !others.iter().any(|other| other.name == **name)) {
            let others = others.into_iter().map(|other| other.name).collect();
            return Err(ForceQuorumError::NoSuchVoter { name: name.clone(), others });
        }
        if let Some(other) = others.iter().find(|other| !lost.contains(&other.name)) {
            return Err(ForceQuorumError::NotNamed(other.name.clone()));
        }
        for OtherVoter { name, address } in others {
            let answered = tokio::time::timeout(ALIVE_WAIT, net::connect(&address)).await;
            if matches!(answered, Ok(Ok(_))) {
                return Err(ForceQuorumError::Alive { name, address });
            }
        }
        Ok(())
    }

    /// Writes the generation first. If the command is interrupted, the node still has no quorum, and the command can be
    /// repeated.
    async fn rewrite(&mut self, data: &Path) -> Result<ForcedQuorum, StartError> {
        let identity = Identity {
            generation: self.identity.generation + 1,
            fork: generate_fork(data)?,
            members: Vec::new(),
            lost: self.all_lost(),
            ..self.identity.clone()
        };
        let mut notes = Notes::load(data)?;
        identity.lost_nodes(self.progress(data)).for_each(|lost| notes.lost.add(&lost));
        notes.add_lost_records(&missing_history(data)?);
        notes.store(data)?;
        identity.store(data)?;
        Starts::clear(data)?;
        halt::forget(data)?;
        let me = self.identity.node.0;
        let raft = |e: &dyn std::fmt::Display| StartError::Raft(e.to_string());
        let vote = self.log.read_vote().await.map_err(|e| raft(&e))?;
        let term = vote.map_or(0, |vote| vote.leader_id.term).max(self.last.leader_id.term) + 1;
        self.log.save_vote(&Vote::new(term, me)).await.map_err(|e| raft(&e))?;
        let address = self.membership.get_node(&me).cloned().unwrap_or_default();
        let single_voter = Membership::new(vec![BTreeSet::from([me])], BTreeMap::from([(me, address)]));
        let entry = Entry {
            log_id: LogId::new(RaftLeaderId::new(term, me), self.last.index + 1),
            payload: EntryPayload::Membership(single_voter.map_err(|e| raft(&e))?),
        };
        let mut entries = vec![entry];
        if !legacy::omits_recovery_note(&self.state) {
            let log_id = LogId::new(RaftLeaderId::new(term, me), self.last.index + 2);
            entries.push(Entry { log_id, payload: EntryPayload::Normal(self.note_recovery().into()) });
        }
        self.log.blocking_append(entries).await.map_err(|e| raft(&e))?;
        Ok(ForcedQuorum { generation: identity.generation, fork: identity.fork.to_string() })
    }

    /// A last proposal of this node's last process, with a sequence number that the process cannot have used.
    fn note_recovery(&self) -> Batch {
        let node = self.identity.node;
        let incarnation = self.state.nodes.windows().get(&node).map_or(Incarnation(0), |one| one.incarnation);
        let proposal = Proposal {
            origin: Origin { node, incarnation, seq: u64::MAX, low_water: 0 },
            principal: Principal::Node(node),
            idempotency: None,
            command: IntegrationAction::NoteRecovery.into(),
            client: None,
        };
        Batch { stamp: self.state.clock.stamp_at(self.state.time), proposals: vec![proposal] }
    }
}

fn missing_history(data: &Path) -> Result<Vec<LostRecords>, StartError> {
    Ok(Gaps::load(&tandem_storage::disk::system(), &data.join("archive"))?.as_lost())
}

/// Never 0, which means that no quorum was forced.
fn generate_fork(data: &Path) -> Result<Fork, StartError> {
    let io = |source| StartError::Io { path: data.display().to_string(), source };
    Ok(Fork(random_number().map_err(io)?.max(1)))
}
