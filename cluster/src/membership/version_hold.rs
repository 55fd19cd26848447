//! Holds the state machine version during an upgrade, so that the previous release can still open the data.
//!
//! The hold is not replicated, because the previous release must be able to apply every entry. Each node keeps it in a
//! file, and the leader raises the version only as far as every member agrees.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tandem_encoding::encode;
use tandem_state::NodeId;
use tandem_storage::segment::{SegmentError, replace_file, sync_directory};

use crate::cluster::Cluster;
use crate::node::Node;
use crate::rpc::Method;
use crate::version;

const FILE: &str = "version-held";
/// The version of the previous release. A new cluster that is held begins with it.
const PREVIOUS_RELEASE: u16 = 6;
const TIMEOUT: Duration = Duration::from_secs(3);

/// This node's hold.
pub(crate) struct VersionHold {
    data: PathBuf,
    /// While the version is held, the newest one that may be activated.
    ceiling: Mutex<Option<u16>>,
}

impl VersionHold {
    pub(crate) fn open(data: &Path, is_wanted: bool, is_new_node: bool) -> Result<VersionHold, SegmentError> {
        let path = data.join(FILE);
        let ceiling = match std::fs::read_to_string(&path) {
            Ok(text) => Some(text.trim().parse().unwrap_or(0)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(SegmentError::io(&path, error)),
        };
        let hold = VersionHold { data: data.to_owned(), ceiling: Mutex::new(ceiling) };
        if is_wanted && ceiling.is_none() {
            hold.store(Some(if is_new_node { PREVIOUS_RELEASE } else { 0 }))?;
        }
        Ok(hold)
    }

    fn ceiling(&self) -> Option<u16> {
        *self.ceiling.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn is_held(&self) -> bool {
        self.ceiling().is_some()
    }

    /// The newest version that this node agrees to activate.
    pub(crate) fn accepted(&self) -> u16 {
        self.ceiling().map_or(version::newest(), |ceiling| ceiling.min(version::newest()))
    }

    fn store(&self, ceiling: Option<u16>) -> Result<(), SegmentError> {
        let path = self.data.join(FILE);
        match ceiling {
            Some(ceiling) => replace_file(&path, format!("{ceiling}\n").as_bytes())?,
            None if path.exists() => {
                std::fs::remove_file(&path).map_err(|error| SegmentError::io(&path, error))?;
                sync_directory(&self.data)?;
            }
            None => {}
        }
        *self.ceiling.lock().unwrap_or_else(PoisonError::into_inner) = ceiling;
        Ok(())
    }
}

/// A member's part in the choice of the version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberVersion {
    /// Its name.
    pub name: String,
    /// The newest version that its release supports.
    pub supported: u16,
    /// Whether it holds the version. `None` if it does not answer.
    pub holds: Option<bool>,
}

impl Cluster {
    /// The members, sorted by name. Works without a quorum.
    pub async fn member_versions(&self) -> Vec<MemberVersion> {
        let (node, view) = (self.node(), &self.view());
        let member = |id: NodeId| async move {
            let supported = view.nodes.records().get(&id).map_or(0, |record| record.apply_version);
            let holds = node.ping(id).await.map(|pong| pong.holds_version);
            MemberVersion { name: node.name_of(view, id), supported, holds }
        };
        let mut members = futures_util::future::join_all(node.members().map(member)).await;
        members.sort_by(|one, other| one.name.cmp(&other.name));
        members
    }

    /// Holds the version, or ends the hold, on each member that answers. The error is this node's own.
    pub async fn hold_version(&self, is_held: bool) -> Result<(), String> {
        let node = self.node();
        std::sync::Arc::clone(node).store_version_hold(is_held).await?;
        let ask = |id| node.peers.call(id, Method::HoldVersion, encode(&is_held).into(), TIMEOUT);
        futures_util::future::join_all(node.others().into_iter().map(ask)).await;
        Ok(())
    }
}

impl Node {
    fn members(&self) -> impl Iterator<Item = NodeId> {
        self.others().into_iter().chain([self.id()])
    }

    pub(crate) async fn store_version_hold(self: std::sync::Arc<Self>, is_held: bool) -> Result<(), String> {
        let stored = tokio::task::spawn_blocking(move || self.version_hold.store(is_held.then_some(0))).await;
        stored.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
    }

    /// The newest version to which every member agrees now. A member that is down may be getting the previous release.
    pub(crate) async fn accepted_version(&self) -> u16 {
        let pongs = futures_util::future::join_all(self.members().map(|id| self.ping(id))).await;
        pongs.into_iter().map(|pong| pong.map_or(0, |pong| pong.accepts_version)).min().unwrap_or(0)
    }
}
