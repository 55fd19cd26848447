//! Membership changes. Any node accepts a request, and the leader executes it ([`change`]).

mod change;

use std::sync::Arc;
use std::time::Duration;

use tandem_encoding::{Record, encode};
use tandem_state::{Command, NodeId, Principal};
use tokio::time::Instant;

use crate::cluster::MemberError;
use crate::node::Node;
use crate::rpc::Method;
use crate::version::read_message;

/// A membership change to request from the leader.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) enum MemberRequest {
    #[n(1)]
    AddLearner {
        #[n(1)]
        node: NodeId,
        #[n(2)]
        address: String,
    },
    #[n(2)]
    Promote(#[n(1)] NodeId),
    #[n(3)]
    Remove(#[n(1)] NodeId),
    #[n(4)]
    Lead(#[n(1)] NodeId),
}

/// The response to a [`MemberRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) enum MemberResponse {
    #[n(1)]
    Done,
    #[n(2)]
    NotLeader(#[n(1)] Option<NodeId>),
    #[n(3)]
    Refused(#[n(1)] String),
    #[n(4)]
    NoNode,
}

/// The retry interval of a node that the cluster refused. Each attempt costs a Raft log entry.
const REFUSED_RETRY: Duration = Duration::from_secs(3);
/// How long one change may take.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);

impl Node {
    /// Finds the leader and has it execute the change.
    pub(crate) async fn change_membership(&self, request: MemberRequest) -> Result<(), MemberError> {
        let deadline = Instant::now() + CHANGE_TIMEOUT;
        let mut leader = self.leader_hint();
        while Instant::now() < deadline && !self.stopping() {
            let answer = match leader {
                Some(leader) if leader == self.id() => {
                    Some(self.handle_member_request(request.clone()).await)
                }
                Some(leader) => self.send_member_request(leader, &request).await,
                None => None,
            };
            match answer {
                Some(MemberResponse::Done) => return Ok(()),
                Some(MemberResponse::Refused(why)) => return Err(MemberError::Refused(why)),
                Some(MemberResponse::NoNode) => return Err(MemberError::NoNode),
                Some(MemberResponse::NotLeader(Some(other))) if Some(other) != leader => leader = Some(other),
                Some(MemberResponse::NotLeader(_)) | None => {
                    tokio::time::sleep(Duration::from_millis(50)).await;
                    leader = self.leader_hint();
                }
            }
        }
        Err(MemberError::NoLeader)
    }

    /// Sends the request to one node, which may redirect to the leader.
    pub(crate) async fn send_member_request(
        &self,
        node: NodeId,
        request: &MemberRequest,
    ) -> Option<MemberResponse> {
        let answer =
            self.peers.call(node, Method::Member, encode(request).into(), CHANGE_TIMEOUT).await.ok()?;
        read_message(&answer).ok()
    }

    /// Executes a change if this node is the leader.
    pub(crate) async fn handle_member_request(&self, request: MemberRequest) -> MemberResponse {
        let leader = self.leader_hint();
        if leader != Some(self.id()) {
            return MemberResponse::NotLeader(leader);
        }
        let done = tokio::time::timeout(CHANGE_TIMEOUT, self.execute_member_request(request)).await;
        done.unwrap_or_else(|_| MemberResponse::Refused("the change was not committed in time".into()))
    }
}

/// Runs at startup: joins as a learner if necessary, then proposes `NodeStarted` until the cluster accepts it. A node
/// whose name is taken is accepted once the other node is removed.
pub(crate) async fn announce(node: Arc<Node>) {
    if node.has_left_raft() {
        return;
    }
    join_as_learner(&node).await;
    let active = || node.shared.view.load().apply_version;
    let mut proposed_under = active();
    propose_start(&node).await;
    // Older state machine versions drop `phone_access` or parts of it, so the node repeats its record under newer ones.
    while !node.stopping() && lacks_phone_access(&node) {
        if active() > proposed_under {
            proposed_under = active();
            propose_start(&node).await;
        }
        tokio::time::sleep(VERSION_POLL).await;
    }
}

const VERSION_POLL: Duration = Duration::from_millis(100);

/// Whether the replicated record of this start lacks some of `phone_access`. False for a node that was removed.
fn lacks_phone_access(node: &Node) -> bool {
    let (view, own) = (node.shared.view.load_full(), &node.record);
    let stored = view.nodes.records().get(&own.id);
    stored.is_some_and(|stored| {
        stored.incarnation == own.incarnation && stored.phone_access != own.phone_access
    })
}

async fn propose_start(node: &Node) {
    let me = Principal::Node(node.id());
    while !node.stopping() && !node.has_left_raft() {
        let command = Command::NodeStarted { node: node.record.clone() };
        match node.propose(me.clone(), None, command).await {
            Ok(committed) => {
                let refused = committed.outcome.err().map(|refusal| refusal.to_string());
                if node.shared.note_refused(refused.clone()) {
                    match &refused {
                        Some(why) => tracing::error!(
                            alert = "node_down",
                            why,
                            "the cluster refused this node; retrying"
                        ),
                        None => tracing::info!("the cluster accepted this node"),
                    }
                }
                if refused.is_none() {
                    let (starts, incarnation) = (Arc::clone(&node.starts), node.shared.incarnation);
                    let _ = tokio::task::spawn_blocking(move || starts.note_served(incarnation)).await;
                    return;
                }
                tokio::time::sleep(REFUSED_RETRY).await;
            }
            Err(error) => {
                tracing::warn!(%error, "cannot commit this node's start; retrying");
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
        }
    }
}

/// Calls [`Node::reconcile_members`] while this node is the leader, until it stops. This is separate from the leader's
/// main loop, because a learner may take seconds to verify its archive.
pub(crate) async fn maintain_membership(node: Arc<Node>) {
    const POLL_INTERVAL: Duration = Duration::from_millis(200);
    const RETRY_DELAY: Duration = Duration::from_secs(2);
    loop {
        node.polls.pause(POLL_INTERVAL).await;
        if node.leader_hint() == Some(node.id()) && !node.reconcile_members().await {
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

async fn join_as_learner(node: &Node) {
    let request = MemberRequest::AddLearner { node: node.id(), address: node.record.cluster_address.clone() };
    let mut turn = 0_usize;
    let mut hint = None;
    while !node.stopping() {
        let metrics = node.metrics();
        if metrics.membership_config.membership().get_node(&node.id().0).is_some() {
            return;
        }
        let members = &node.identity.members;
        let next_member = members.get(turn % members.len().max(1)).map(|(id, _)| *id);
        turn += 1;
        let Some(target) = hint.take().or(next_member) else { return };
        match node.send_member_request(target, &request).await {
            Some(MemberResponse::NotLeader(Some(leader))) => hint = Some(leader),
            Some(MemberResponse::Refused(why)) => {
                tracing::warn!(why, "the cluster refused to add this node as a learner; retrying")
            }
            Some(_) | None => {}
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}
