//! Forwards proposals to the leader. They are numbered, sent in groups, resent after a leader change, and completed
//! when this node applies them.

use std::sync::Arc;
use std::time::Duration;

use tandem_encoding::encode_with_capacity;
use tandem_state::command::IdempotencyKey;
use tandem_state::{Command, NodeId, Principal, Proposal, Refusal};
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::Instant;

use crate::cluster::{Committed, ProposeError};
use crate::leadership::leader::{NotLeader, Submission};
use crate::node::Node;
use crate::proposals::group_limit::{GroupLimit, GroupPermit, LARGE};
use crate::proposals::pacing::{Pacing, Urgency};
use crate::proposals::pending::EncodedCommand;
use crate::rpc::Method;
use crate::version::{self, read_message};

/// The maximum number of proposals in one group.
const GROUP_MAX: usize = 512;
/// How long a request waits for a state machine version to become active.
const VERSION_WAIT: Duration = Duration::from_secs(4);
const VERSION_POLL: Duration = Duration::from_millis(20);
/// The maximum encoded size of a command.
const COMMAND_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The entry point for proposals, with admission control.
pub(crate) struct Proposer {
    permits: Arc<Semaphore>,
    queue: mpsc::UnboundedSender<Queued>,
    commit_seconds: metrics::Histogram,
}

/// A proposal's sequence number, and how soon it must be sent.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Queued {
    seq: u64,
    urgency: Urgency,
}

impl Proposer {
    /// The receiver goes to [`forward`].
    pub(crate) fn new(proposals_max: usize) -> (Proposer, mpsc::UnboundedReceiver<Queued>) {
        // The semaphore bounds this channel.
        let (queue, receiver) = mpsc::unbounded_channel();
        let commit_seconds = metrics::histogram!("tandem_commit_seconds");
        (Proposer { permits: Arc::new(Semaphore::new(proposals_max)), queue, commit_seconds }, receiver)
    }

    fn send(&self, queued: Queued) {
        let _ = self.queue.send(queued);
    }
}

/// Removes the pending proposal when its caller is dropped.
struct PendingGuard<'a>(&'a Node, u64);

impl Drop for PendingGuard<'_> {
    fn drop(&mut self) {
        self.0.shared.pending.forget(self.1);
    }
}

impl Node {
    /// See `Cluster::propose`.
    pub(crate) async fn propose(
        &self,
        principal: Principal,
        idempotency: Option<IdempotencyKey>,
        mut command: Command,
    ) -> Result<Committed, ProposeError> {
        let is_active = self.await_version(&principal, &command).await;
        let view = self.shared.view.load();
        if let Err(refusal) = is_active.and_then(|()| version::downgrade(&mut command, view.apply_version)) {
            return Ok(Committed { position: view.position, outcome: Err(refusal) });
        }
        drop(view);
        let urgency = Urgency::of(&command);
        let command = EncodedCommand::from(command);
        if command.size() > COMMAND_BYTES_MAX {
            return Err(ProposeError::TooLong);
        }
        let Ok(_permit) = self.proposer.permits.try_acquire() else {
            metrics::counter!("tandem_proposals_refused_total").increment(1);
            return Err(ProposeError::Overloaded);
        };
        if self.stopping() {
            return Err(ProposeError::Stopped);
        }
        let started = Instant::now();
        let Some((seq, result)) = self.shared.pending.add(principal, idempotency, command) else {
            metrics::counter!("tandem_proposals_refused_total").increment(1);
            return Err(ProposeError::Overloaded);
        };
        let _guard = PendingGuard(self, seq);
        self.proposer.send(Queued { seq, urgency });
        let mut stop = self.stop.subscribe();
        tokio::select! {
            biased;
            result = result => {
                self.proposer.commit_seconds.record(started.elapsed().as_secs_f64());
                result.map_err(|_| ProposeError::Stopped)
            }
            () = tokio::time::sleep(self.timing.propose_deadline) => {
                metrics::counter!("tandem_proposals_unknown_total").increment(1);
                Err(ProposeError::Unknown { origin: self.shared.pending.origin(seq) })
            }
            _ = stop.wait_for(|stop| *stop) => Err(ProposeError::Stopped),
        }
    }

    /// Waits for the state machine version that a request needs, if every node supports it. The leader activates it
    /// within moments then: after a new cluster's start, and after the last node's upgrade.
    async fn await_version(&self, principal: &Principal, command: &Command) -> Result<(), Refusal> {
        let active = || self.shared.view.load().apply_version;
        let Some(needs) = version::needed_by(principal, command, active()) else { return Ok(()) };
        let is_supported =
            || self.shared.view.load().nodes.records().values().all(|node| node.apply_version >= needs);
        let deadline = Instant::now() + VERSION_WAIT;
        while active() < needs {
            if !is_supported() || Instant::now() >= deadline {
                return Err(Refusal::NotInForce { needs, current: active() });
            }
            tokio::time::sleep(VERSION_POLL).await;
        }
        Ok(())
    }

    /// On the leader, submits proposals of about this encoded size to the batcher.
    pub(crate) async fn submit(&self, proposals: Vec<Proposal>, bytes: usize) -> Result<(), NotLeader> {
        let (reply, result) = oneshot::channel();
        let no_leader = NotLeader { leader: None };
        let submission = Submission { proposals, bytes, reply_to: reply };
        self.submissions.send(submission).await.map_err(|_| no_leader)?;
        result.await.unwrap_or(Err(no_leader))
    }
}

/// Sends queued proposals to the leader until the node stops.
pub(crate) async fn forward(node: Arc<Node>, mut queue: mpsc::UnboundedReceiver<Queued>) {
    let group_limit = GroupLimit::new();
    let mut pacing = Pacing::new(Instant::now());
    loop {
        let Some(mut group) = start_group(&mut queue, &pacing).await else { return };
        let Some(permit) = await_permit(&group_limit, &mut group, &mut queue).await else { return };
        while group.len() < GROUP_MAX {
            let Ok(next) = queue.try_recv() else { break };
            group.push(next.seq);
        }
        pacing.on_sent(Instant::now(), group.len());
        let node = Arc::clone(&node);
        tokio::spawn(async move {
            deliver(&node, &group).await;
            drop(permit);
        });
    }
}

/// Starts a group, and adds proposals until one of them is due or the group is large.
async fn start_group(queue: &mut mpsc::UnboundedReceiver<Queued>, pacing: &Pacing) -> Option<Vec<u64>> {
    let first = queue.recv().await?;
    let (mut group, started) = (vec![first.seq], Instant::now());
    let mut due = pacing.due(started, first.urgency);
    while due > started && group.len() < LARGE {
        let Ok(next) = tokio::time::timeout_at(due, queue.recv()).await else { break };
        let next = next?;
        group.push(next.seq);
        due = due.min(pacing.due(started, next.urgency));
    }
    Some(group)
}

/// Waits for a group permit, and meanwhile adds proposals to the group.
async fn await_permit(
    group_limit: &GroupLimit,
    group: &mut Vec<u64>,
    queue: &mut mpsc::UnboundedReceiver<Queued>,
) -> Option<GroupPermit> {
    while group.len() < LARGE {
        tokio::select! {
            biased;
            permit = group_limit.exclusive() => return permit,
            next = queue.recv() => group.push(next?.seq),
        }
    }
    group_limit.pipelined().await
}

/// Retries until the leader accepts the group or none of its proposals is pending.
async fn deliver(node: &Arc<Node>, group: &[u64]) {
    const PAUSE: Duration = Duration::from_millis(20);
    let mut redirect = None;
    loop {
        let proposals = node.shared.pending.proposals(group);
        if proposals.is_empty() || node.stopping() {
            return;
        }
        let leader = match redirect.take().or_else(|| node.leader_hint()) {
            Some(leader) => leader,
            None => {
                tokio::time::sleep(PAUSE).await;
                continue;
            }
        };
        match send_to(node, leader, proposals, node.shared.pending.size(group)).await {
            Ok(()) => return,
            Err(not_leader) => {
                metrics::counter!("tandem_proposals_resent_total").increment(1);
                redirect = not_leader.leader.filter(|other| *other != leader);
                if redirect.is_none() {
                    tokio::time::sleep(PAUSE).await;
                }
            }
        }
    }
}

async fn send_to(
    node: &Arc<Node>,
    leader: NodeId,
    proposals: Vec<Proposal>,
    bytes: usize,
) -> Result<(), NotLeader> {
    let no_leader = NotLeader { leader: None };
    if leader == node.id() {
        return node.submit(proposals, bytes).await;
    }
    let retry = node.timing.propose_retry;
    let answer = node
        .peers
        .call(leader, Method::Propose, encode_with_capacity(&proposals, bytes).into(), retry)
        .await
        .map_err(|_| no_leader)?;
    read_message::<Result<(), NotLeader>>(&answer).unwrap_or(Err(no_leader))
}
