//! Forwards proposals to the leader. They are numbered, sent in groups, resent after a leader change, and completed
//! when this node applies them.

use std::sync::Arc;
use std::time::Duration;

use tandem_encoding::encode;
use tandem_state::command::IdempotencyKey;
use tandem_state::{Command, NodeId, Principal, Proposal, Refusal};
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::Instant;

use crate::cluster::{Committed, ProposeError};
use crate::leadership::leader::{NotLeader, Submission};
use crate::node::Node;
use crate::proposals::group_limit::{GroupLimit, GroupPermit, LARGE};
use crate::rpc::Method;
use crate::version::{self, read_message};

/// The maximum number of proposals in one group.
const GROUP_MAX: usize = 512;
/// How long background proposals wait for others to share a group with.
const LINGER: Duration = Duration::from_millis(30);
/// How long a request waits for a state machine version to become active.
const VERSION_WAIT: Duration = Duration::from_secs(4);
const VERSION_POLL: Duration = Duration::from_millis(20);
/// The maximum encoded size of a command.
const COMMAND_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The entry point for proposals, with admission control.
pub(crate) struct Proposer {
    places: Arc<Semaphore>,
    numbers: mpsc::UnboundedSender<Numbered>,
}

/// A proposal's sequence number, and whether its latency matters to the caller.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Numbered {
    seq: u64,
    awaited: bool,
}

impl Proposer {
    /// The receiver goes to [`forward`].
    pub(crate) fn new(proposals_max: usize) -> (Proposer, mpsc::UnboundedReceiver<Numbered>) {
        // The semaphore bounds this channel.
        let (numbers, receiver) = mpsc::unbounded_channel();
        (Proposer { places: Arc::new(Semaphore::new(proposals_max)), numbers }, receiver)
    }

    fn send(&self, number: Numbered) {
        let _ = self.numbers.send(number);
    }
}

/// Removes the pending proposal when its caller is dropped.
struct Forget<'a>(&'a Node, u64);

impl Drop for Forget<'_> {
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
        if let Err(refusal) = is_active.and_then(|()| version::follow(&mut command, view.apply_version)) {
            return Ok(Committed { position: view.position, outcome: Err(refusal) });
        }
        drop(view);
        if encode(&command).len() > COMMAND_BYTES_MAX {
            return Err(ProposeError::TooLong);
        }
        let Ok(_place) = self.proposer.places.try_acquire() else {
            metrics::counter!("tandem_proposals_refused_total").increment(1);
            return Err(ProposeError::Overloaded);
        };
        if self.stopping() {
            return Err(ProposeError::Stopped);
        }
        let started = Instant::now();
        let awaited = command.is_awaited();
        let Some((seq, told)) = self.shared.pending.add(principal, idempotency, command) else {
            metrics::counter!("tandem_proposals_refused_total").increment(1);
            return Err(ProposeError::Overloaded);
        };
        let _forget = Forget(self, seq);
        self.proposer.send(Numbered { seq, awaited });
        let mut stop = self.stop.subscribe();
        tokio::select! {
            told = told => {
                metrics::histogram!("tandem_commit_seconds").record(started.elapsed().as_secs_f64());
                told.map_err(|_| ProposeError::Stopped)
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
            || self.shared.view.load().nodes.records.values().all(|node| node.apply_version >= needs);
        let deadline = Instant::now() + VERSION_WAIT;
        while active() < needs {
            if !is_supported() || Instant::now() >= deadline {
                return Err(Refusal::NotInForce { needs, current: active() });
            }
            tokio::time::sleep(VERSION_POLL).await;
        }
        Ok(())
    }

    /// On the leader, submits proposals to the batcher.
    pub(crate) async fn submit(&self, proposals: Vec<Proposal>) -> Result<(), NotLeader> {
        let (tell, told) = oneshot::channel();
        let nobody = NotLeader { leader: None };
        self.submissions.send(Submission { proposals, told: tell }).await.map_err(|_| nobody)?;
        told.await.unwrap_or(Err(nobody))
    }
}

/// Sends queued proposals to the leader until the node stops.
pub(crate) async fn forward(node: Arc<Node>, mut numbers: mpsc::UnboundedReceiver<Numbered>) {
    let group_limit = GroupLimit::new();
    loop {
        let Some(mut group) = company(&mut numbers).await else { return };
        let Some(permit) = depart(&group_limit, &mut group, &mut numbers).await else { return };
        while group.len() < GROUP_MAX {
            let Ok(next) = numbers.try_recv() else { break };
            group.push(next.seq);
        }
        let node = Arc::clone(&node);
        tokio::spawn(async move {
            deliver(&node, &group).await;
            drop(permit);
        });
    }
}

/// Starts a group. Background proposals linger until an awaited one arrives, the group is large, or [`LINGER`] passes.
async fn company(numbers: &mut mpsc::UnboundedReceiver<Numbered>) -> Option<Vec<u64>> {
    let first = numbers.recv().await?;
    let mut group = vec![first.seq];
    let mut awaited = first.awaited;
    let lingered = tokio::time::sleep(LINGER);
    tokio::pin!(lingered);
    while !awaited && group.len() < LARGE {
        tokio::select! {
            biased;
            next = numbers.recv() => {
                let next = next?;
                group.push(next.seq);
                awaited = next.awaited;
            }
            () = &mut lingered => break,
        }
    }
    Some(group)
}

/// Waits for a group permit, and meanwhile adds proposals to the group.
async fn depart(
    group_limit: &GroupLimit,
    group: &mut Vec<u64>,
    numbers: &mut mpsc::UnboundedReceiver<Numbered>,
) -> Option<GroupPermit> {
    while group.len() < LARGE {
        tokio::select! {
            biased;
            permit = group_limit.alone() => return permit,
            next = numbers.recv() => group.push(next?.seq),
        }
    }
    group_limit.beside().await
}

/// Retries until the leader accepts the group or none of its proposals is pending.
async fn deliver(node: &Arc<Node>, group: &[u64]) {
    const PAUSE: Duration = Duration::from_millis(20);
    let mut told_leader = None;
    loop {
        let proposals = node.shared.pending.proposals(group);
        if proposals.is_empty() || node.stopping() {
            return;
        }
        let leader = match told_leader.take().or_else(|| node.leader_hint()) {
            Some(leader) => leader,
            None => {
                tokio::time::sleep(PAUSE).await;
                continue;
            }
        };
        match send_to(node, leader, proposals).await {
            Ok(()) => return,
            Err(not) => {
                metrics::counter!("tandem_proposals_resent_total").increment(1);
                told_leader = not.leader.filter(|other| *other != leader);
                if told_leader.is_none() {
                    tokio::time::sleep(PAUSE).await;
                }
            }
        }
    }
}

async fn send_to(node: &Arc<Node>, leader: NodeId, proposals: Vec<Proposal>) -> Result<(), NotLeader> {
    let nobody = NotLeader { leader: None };
    if leader == node.id() {
        return node.submit(proposals).await;
    }
    let retry = node.timing.propose_retry;
    let answer = node
        .peers
        .call(leader, Method::Propose, encode(&proposals).into(), retry)
        .await
        .map_err(|_| nobody)?;
    read_message::<Result<(), NotLeader>>(&answer).unwrap_or(Err(nobody))
}
