//! Cluster key rotation: distributes a new key to all members, and fetches a key that this node missed.
//!
//! A key is sent to every member over mutual TLS and stored there before a command activates it. Every member can
//! therefore decrypt every secret in the state. The Raft log and snapshots contain only key ids.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tandem_encoding::encode;
use tandem_state::{Command, KeyId, Principal};

use crate::cluster::RotateError;
use crate::node::Node;
use crate::rpc::Method;
use crate::rpc::handshake::{Key, derived_key, random};
use crate::version::read_message;

/// The limit on stored keys, including the active one.
pub(crate) const KEYS_MAX: usize = 8;
const RPC_TIMEOUT: Duration = Duration::from_secs(5);

/// An id that reveals nothing about the key.
pub(crate) fn id_of(key: &Key) -> KeyId {
    let derived = derived_key(key, "id");
    KeyId(derived.first_chunk().map_or(0, |first| u64::from_be_bytes(*first)))
}

impl Node {
    /// See `Cluster::rotate_key`.
    pub(crate) async fn rotate_key(&self, principal: Principal) -> Result<KeyId, RotateError> {
        let view = self.shared.view.load_full();
        let key = random().map_err(|_| RotateError::NoRandomness)?;
        self.store_key(key).await.map_err(RotateError::NotStored)?;
        self.distribute_key(key).await?;
        let command = Command::UseClusterKey { from: view.nodes.cluster_key(), to: id_of(&key) };
        let committed = self.propose(principal, None, command).await?;
        committed.outcome?;
        Ok(id_of(&key))
    }

    /// Sends a key to every other member. Fails unless all of them store it.
    async fn distribute_key(&self, key: Key) -> Result<(), RotateError> {
        let requests = self.others().into_iter().map(|node| async move {
            let response = self.peers.call(node, Method::StoreKey, encode(&key).into(), RPC_TIMEOUT);
            response.await.err().map(|why| (node, why.to_string()))
        });
        let failed = futures_util::future::join_all(requests).await;
        match failed.into_iter().flatten().next() {
            Some((node, why)) => {
                Err(RotateError::Unreached { node: self.name_of(&self.shared.view.load(), node), why })
            }
            None => Ok(()),
        }
    }

    /// Stores a key durably, whether it was received or generated here.
    pub(crate) async fn store_key(&self, key: Key) -> Result<(), String> {
        let (secrets, in_use) = (Arc::clone(&self.secrets), self.shared.view.load().nodes.cluster_key());
        let stored = tokio::task::spawn_blocking(move || secrets.store_key(key, in_use)).await;
        stored.map_err(|e| e.to_string())?.map_err(|e| e.to_string())
    }
}

/// Fetches the active key from peers if this node lacks it, as it does after joining during a rotation.
pub(crate) async fn fetch_missing_keys(node: Arc<Node>) {
    const POLL_INTERVAL: Duration = Duration::from_secs(1);
    loop {
        let in_use = node.shared.view.load().nodes.cluster_key();
        if let Some(id) = in_use.filter(|id| !node.secrets.has(*id)) {
            fetch(&node, id).await;
        }
        node.polls.pause(POLL_INTERVAL).await;
    }
}

async fn fetch(node: &Node, id: KeyId) {
    for other in node.others() {
        let Ok(answer) = node.peers.call(other, Method::Keys, Bytes::new(), RPC_TIMEOUT).await else {
            continue;
        };
        let keys = read_message::<Vec<Key>>(&answer).unwrap_or_default();
        if let Some(key) = keys.into_iter().find(|key| id_of(key) == id) {
            match node.store_key(key).await {
                Ok(()) => {
                    return tracing::info!(%id, "fetched the active cluster key from another member");
                }
                Err(why) => tracing::warn!(%id, why, "cannot store the active cluster key"),
            }
        }
    }
    tracing::warn!(%id, "no reachable member has the active cluster key");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_id_is_unique_and_contains_no_bytes_of_the_key() {
        let [one, other] = [[1; 32], [2; 32]];
        assert_eq!(id_of(&one), id_of(&one));
        assert_ne!(id_of(&one), id_of(&other));
        assert!(!one.windows(8).any(|part| part == id_of(&one).0.to_be_bytes()));
    }
}
