//! The leader's side of a membership change: the safety checks, and the change itself.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::{BasicNode, ChangeMembers};
use tandem_state::{Command, NodeId, Principal};
use tokio::time::Instant;

use super::{CHANGE_TIMEOUT, MemberRequest, MemberResponse};
use crate::diagnostics::status::StorageState;
use crate::node::Node;
use crate::raft::Types;
use crate::rpc::service::Pong;

/// A learner may be promoted when it lags by at most this many log entries.
const PROMOTION_LAG_MAX: u64 = 100;
/// Within this time, the lease of an unreachable node either expires or is renewed.
const DOWN_WAIT: Duration = Duration::from_secs(4);

impl Node {
    pub(super) async fn execute_member_request(&self, request: MemberRequest) -> MemberResponse {
        let answer = match request {
            MemberRequest::AddLearner { node, address } => self.add_learner(node, address).await,
            MemberRequest::Promote(node) => self.promote(node).await,
            MemberRequest::Remove(node) => self.remove(node).await,
            MemberRequest::Lead(node) => self.transfer_leadership_to(node).await,
        };
        answer.unwrap_or_else(|refused| refused)
    }

    async fn add_learner(&self, node: NodeId, address: String) -> Result<MemberResponse, MemberResponse> {
        if self.is_member(node) {
            return Ok(MemberResponse::Done);
        }
        self.peers.set_address(node, &address);
        answer(self.raft().add_learner(node.0, BasicNode::new(address), false).await.map(drop))
    }

    async fn promote(&self, node: NodeId) -> Result<MemberResponse, MemberResponse> {
        self.must_be_member(node)?;
        if self.is_voter(node) {
            return Ok(MemberResponse::Done);
        }
        let pong = self.check_can_vote(node).await.map_err(MemberResponse::Refused)?;
        if let Some(why) = self.archive_blocks_promotion(node, &pong).await {
            return refused(format!("its archive is not complete yet: {why}"));
        }
        self.require_reachable_majority(self.voters().chain([node]).collect(), "would vote").await?;
        answer(self.raft().change_membership(promotion(node), true).await.map(drop))
    }

    /// Checks that a node is fit to vote, and returns its status. A voter that cannot keep up only enlarges the
    /// majority that the others must reach.
    async fn check_can_vote(&self, node: NodeId) -> Result<Pong, String> {
        // A node whose name is taken was refused, and never votes.
        if !self.shared.view.load().nodes.records().contains_key(&node) {
            return Err("the cluster does not know it by a name: see the node's log".into());
        }
        let last = self.metrics().last_log_index.unwrap_or(0);
        let name = self.shared.view.load().nodes.node_name(node);
        let pong = self.ping(node).await.ok_or_else(|| format!("{name} is unreachable"))?;
        if pong.applied.saturating_add(PROMOTION_LAG_MAX) < last {
            return Err(format!(
                "{name} has not caught up: it has applied {} of {last} log entries",
                pong.applied
            ));
        }
        Ok(pong)
    }

    /// Removes a node from the Raft membership, then commits the removal of its calls, bindings and record. If a leader
    /// failure interrupted this after the first step, repeating the request finishes it.
    async fn remove(&self, node: NodeId) -> Result<MemberResponse, MemberResponse> {
        if node == self.id() {
            return refused("this node is the leader: transfer leadership to another node first");
        }
        let is_member = self.is_member(node);
        if !is_member && !self.shared.view.load().nodes.records().contains_key(&node) {
            return Err(MemberResponse::NoNode);
        }
        self.must_be_down(node).await?;
        if is_member {
            self.remove_from_raft(node).await?;
        }
        let command = Command::NodeRemoved { node };
        match self.propose(Principal::Node(self.id()), None, command).await {
            Ok(_) => Ok(MemberResponse::Done),
            Err(error) => {
                refused(format!("it left the quorum, but its calls and bindings remain ({error}): try again"))
            }
        }
    }

    async fn remove_from_raft(&self, node: NodeId) -> Result<MemberResponse, MemberResponse> {
        let gone = BTreeSet::from([node.0]);
        let change = if self.is_voter(node) {
            self.require_reachable_majority(self.voters().filter(|id| *id != node).collect(), "would stay")
                .await?;
            if let Some(why) = self.archive_blocks_removal(node).await {
                return refused(why);
            }
            ChangeMembers::RemoveVoters(gone)
        } else if let Some(why) = self.history_blocks_removal(node).await {
            return refused(why);
        } else {
            ChangeMembers::RemoveNodes(gone)
        };
        answer(self.raft().change_membership(change, false).await.map(drop))
    }

    /// A running node would keep its calls after its removal, so it must be stopped first. If the node does not answer,
    /// waits for its lease to expire.
    async fn must_be_down(&self, node: NodeId) -> Result<(), MemberResponse> {
        let deadline = Instant::now() + DOWN_WAIT;
        loop {
            if self.ping(node).await.is_some() {
                return refused("it still runs: stop it first").map(drop);
            }
            let holds_lease =
                || self.shared.view.load().nodes.leases().get(&node).is_some_and(|lease| lease.is_active);
            if !holds_lease() {
                return Ok(());
            }
            if Instant::now() >= deadline {
                return refused("it is unreachable but still holds a lease, so it may still be running")
                    .map(drop);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Refuses unless a majority of `voters` is reachable, because the change would otherwise stall the cluster.
    async fn require_reachable_majority(
        &self,
        voters: Vec<NodeId>,
        doing: &str,
    ) -> Result<(), MemberResponse> {
        let pings = voters.iter().map(|id| self.ping(*id));
        let reached = futures_util::future::join_all(pings).await.into_iter().flatten().count();
        let (count, needed) = (voters.len(), voters.len() / 2 + 1);
        if reached >= needed {
            return Ok(());
        }
        let why = format!(
            "only {reached} of the {count} voters that {doing} can be reached, and {needed} are needed"
        );
        Err(MemberResponse::Refused(why))
    }

    /// Transfers leadership. The target must be a reachable voter that has caught up, because openraft accepts no
    /// writes while it waits for the target to start an election.
    pub(crate) async fn transfer_leadership_to(&self, to: NodeId) -> Result<MemberResponse, MemberResponse> {
        self.must_be_member(to)?;
        if to == self.id() {
            return Ok(MemberResponse::Done);
        }
        if !self.is_voter(to) {
            return refused("only a voter can lead");
        }
        let disk = self.check_can_vote(to).await.map_err(MemberResponse::Refused)?.storage;
        if disk != StorageState::Ok {
            let name = self.shared.view.load().nodes.node_name(to);
            return refused(format!("the disk of {name} is {}: it would step down at once", disk.as_str()));
        }
        self.remember_quorum();
        if let Err(error) = self.raft().trigger().transfer_leader(to.0).await {
            return refused(error.to_string());
        }
        for _ in 0..100 {
            tokio::time::sleep(Duration::from_millis(20)).await;
            if self.leader_hint() == Some(to) {
                return Ok(MemberResponse::Done);
            }
        }
        refused("the node did not take over in time")
    }

    /// Does one step of the leader's housekeeping: deletes the state of a node that left the Raft membership, finishes
    /// a joint consensus that an earlier leader left behind, or promotes a learner that has caught up, unless it is
    /// non-voting. Returns false if a step failed and the caller should back off.
    pub(crate) async fn reconcile_members(&self) -> bool {
        let membership = self.metrics().membership_config;
        let membership = membership.membership();
        let view = self.shared.view.load_full();
        let left = view.nodes.records().keys().find(|id| membership.get_node(&id.0).is_none());
        if let Some(left) = left {
            tracing::info!(node = %left, "ending the calls and bindings of a removed node");
            let command = Command::NodeRemoved { node: *left };
            let committed = self.propose(Principal::Node(self.id()), None, command).await;
            if let Err(error) = &committed {
                tracing::warn!(node = %left, %error, "cannot delete the state of a removed node");
            }
            return committed.is_ok();
        }
        if membership.get_joint_config().len() > 1 {
            let change = ChangeMembers::AddVoterIds(BTreeSet::new());
            return self.commit_voter_change(change, "finished an interrupted change of voters").await;
        }
        let mut all_ok = true;
        for learner in membership.non_write_voter_ids().map(NodeId) {
            if let Some(pong) = self.check_can_vote(learner).await.ok().filter(|pong| !pong.non_voting) {
                if let Some(why) = self.archive_blocks_promotion(learner, &pong).await {
                    tracing::warn!(node = %learner, why, "cannot promote a learner: its archive is incomplete");
                    all_ok = false;
                    continue;
                }
                tracing::info!(node = %learner, "promoting a learner that has caught up");
                return self.commit_voter_change(promotion(learner), "promoted the learner to voter").await;
            }
        }
        all_ok
    }

    async fn commit_voter_change(&self, change: ChangeMembers<u64, BasicNode>, done: &str) -> bool {
        match tokio::time::timeout(CHANGE_TIMEOUT, self.raft().change_membership(change, true)).await {
            Ok(Ok(_)) => {
                tracing::info!("{done}");
                return true;
            }
            Ok(Err(error)) => tracing::warn!(%error, "cannot change the voters"),
            Err(_) => tracing::warn!("the change of voters timed out"),
        }
        false
    }

    fn is_member(&self, node: NodeId) -> bool {
        self.metrics().membership_config.membership().get_node(&node.0).is_some()
    }

    fn must_be_member(&self, node: NodeId) -> Result<(), MemberResponse> {
        if self.is_member(node) { Ok(()) } else { Err(MemberResponse::NoNode) }
    }

    pub(crate) fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.metrics().membership_config.voter_ids().map(NodeId).collect::<Vec<_>>().into_iter()
    }

    fn is_voter(&self, node: NodeId) -> bool {
        self.voters().any(|id| id == node)
    }
}

fn promotion(node: NodeId) -> ChangeMembers<u64, BasicNode> {
    ChangeMembers::AddVoterIds(BTreeSet::from([node.0]))
}

fn refused(why: impl Into<String>) -> Result<MemberResponse, MemberResponse> {
    Err(MemberResponse::Refused(why.into()))
}

/// Converts Raft's result of a membership change.
fn answer(
    changed: Result<(), openraft::errors::RaftError<Types, openraft::errors::ClientWriteError<Types>>>,
) -> Result<MemberResponse, MemberResponse> {
    match changed {
        Ok(()) => Ok(MemberResponse::Done),
        Err(error) => Err(match error.forward_to_leader() {
            Some(to) => MemberResponse::NotLeader(to.leader_id.map(NodeId)),
            None => MemberResponse::Refused(error.to_string()),
        }),
    }
}

#[cfg(test)]
mod tests;
