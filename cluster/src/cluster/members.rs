//! The methods of [`Cluster`] that change its members.

use std::time::Duration;

use tandem_state::{KeyId, NodeId, Principal, Role};

use super::{Cluster, InviteError, MemberError, RotateError};
use crate::leadership::clock::wall_s;
use crate::legacy;
use crate::membership::invitation::JoinToken;
use crate::membership::member::MemberRequest;
use crate::rpc::handshake::HandshakeError;

impl Cluster {
    /// Creates a single-use join token. It is valid for `ttl`, or until this process exits.
    pub async fn invite(&self, role: Role, ttl: Duration) -> Result<String, InviteError> {
        self.invite_node(None, role, false, ttl).await
    }

    /// Like [`Cluster::invite`], and puts the new node's name into the token. A `non_voting` node stays a Raft learner.
    pub async fn invite_node(
        &self,
        node: Option<String>,
        role: Role,
        non_voting: bool,
        ttl: Duration,
    ) -> Result<String, InviteError> {
        if non_voting && legacy::predates_non_voters(&self.node().shared.view.load()) {
            return Err(InviteError::UpgradeFirst);
        }
        let authority = self.node().secrets.current().authority;
        if authority.key.is_none() {
            return Err(InviteError::NoAuthority);
        }
        let pin = authority.pin().map_err(|e| InviteError::Certificate(e.to_string()))?;
        let (invitation, secret) = self.node().invitations.invite(role, non_voting, ttl)?;
        let addresses = vec![self.node().record.cluster_address.clone()];
        let until_s = wall_s().saturating_add(ttl.as_secs());
        let cluster = self.cluster_id();
        let token =
            JoinToken { cluster, addresses, pin, invitation, secret, until_s, node, role: Some(role) };
        Ok(token.to_text())
    }

    /// Generates a new cluster key, sends it to every member over mutual TLS, and activates it.
    pub async fn rotate_key(&self, principal: Principal) -> Result<KeyId, RotateError> {
        self.node().rotate_key(principal).await
    }

    /// Transfers leadership to a node.
    pub async fn transfer_leader(&self, node: NodeId) -> Result<(), MemberError> {
        self.node().change_membership(MemberRequest::Lead(node)).await
    }

    /// Promotes a learner to voter. Nodes that join are promoted automatically, unless they are non-voting.
    pub async fn promote(&self, node: NodeId) -> Result<(), MemberError> {
        self.node().change_membership(MemberRequest::Promote(node)).await
    }

    /// Connects to these nodes, by name, at other addresses than the state has. Each then announces its address.
    pub async fn set_peer_addresses(
        &self,
        addresses: &[(String, std::net::SocketAddr)],
    ) -> Result<(), String> {
        let view = self.view();
        let find = |(name, address): &(String, _)| {
            let record = view.nodes.records().values().find(|record| record.name == *name);
            record.map(|record| (record.id, *address)).ok_or_else(|| format!("no node is named {name}"))
        };
        let found = addresses.iter().map(find).collect::<Result<Vec<(_, std::net::SocketAddr)>, _>>()?;
        for (id, address) in &found {
            // An address that does not answer may be of a node that has yet to start.
            let probed = self.node().peers.probe(*id, &address.to_string()).await;
            if let Some(error) = probed.err().filter(HandshakeError::is_other_node) {
                return Err(format!("{address} is not node {}: {error}", view.nodes.node_name(*id)));
            }
        }
        for (id, address) in found {
            self.node().peers.set_address(id, &address.to_string());
        }
        Ok(())
    }

    /// Removes a node from the cluster.
    pub async fn remove(&self, node: NodeId) -> Result<(), MemberError> {
        self.node().change_membership(MemberRequest::Remove(node)).await
    }
}
