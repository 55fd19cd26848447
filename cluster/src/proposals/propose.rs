//! Forwards proposals to the leader. They are numbered, sent in groups, resent after a leader change, and completed
//! when this node applies them.

use std::sync::Arc;
use std::time::Duration;

use tandem_encoding::encode_with_capacity;
use tandem_state::command::IdempotencyKey;
use tandem_state::{CallId, Command, NodeId, Principal, Proposal, Refusal};
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::time::Instant;

use crate::cluster::{Committed, ProposeError};
use crate::leadership::leader::{NotLeader, Submission};
use crate::node::Node;
use crate::proposals::group_limit::{ByLane, GroupLimit, GroupPermit, LARGE, Lane};
use crate::proposals::pacing::{Pacing, Urgency};
use crate::proposals::pending::EncodedCommand;
use crate::rpc::Method;
use crate::version::{self, read_message};

tokio::task_local! {
    static CLIENT: Option<std::net::IpAddr>;
}

/// Runs `request` so that the audit records of its proposals have this address.
pub fn for_client<F: Future>(
    address: Option<std::net::IpAddr>,
    request: F,
) -> impl Future<Output = F::Output> {
    CLIENT.scope(address, request)
}

/// How long a request waits for a state machine version to become active.
const VERSION_WAIT: Duration = Duration::from_secs(4);
const VERSION_POLL: Duration = Duration::from_millis(20);
/// The maximum encoded size of a command.
const COMMAND_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The entry point for proposals, with admission control.
pub(crate) struct Proposer {
    permits: Arc<Semaphore>,
    queues: ByLane<mpsc::UnboundedSender<Queued>>,
    commit_seconds: metrics::Histogram,
}

/// A proposal's sequence number, and how soon it must be sent.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Queued {
    seq: u64,
    urgency: Urgency,
    call: Option<CallId>,
}

impl Proposer {
    /// Each receiver goes to [`forward`].
    pub(crate) fn new(proposals_max: usize) -> (Proposer, ByLane<mpsc::UnboundedReceiver<Queued>>) {
        // The semaphore bounds these channels.
        let ((calls, of_calls), (others, of_others)) = (mpsc::unbounded_channel(), mpsc::unbounded_channel());
        let (permits, queues) = (Arc::new(Semaphore::new(proposals_max)), ByLane { calls, others });
        let commit_seconds = metrics::histogram!("tandem_commit_seconds");
        (Proposer { permits, queues, commit_seconds }, ByLane { calls: of_calls, others: of_others })
    }

    fn send(&self, lane: Lane, queued: Queued) {
        let _ = self.queues.of(lane).send(queued);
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
        let client =
            CLIENT.try_get().ok().flatten().filter(|_| !tandem_state::archive::legacy::omits_client(&view));
        drop(view);
        let (lane, urgency, call) = (Lane::of(&command), Urgency::of(&command), command.call());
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
        let Some((seq, result)) = self.shared.pending.add((principal, client), idempotency, command) else {
            metrics::counter!("tandem_proposals_refused_total").increment(1);
            return Err(ProposeError::Overloaded);
        };
        let _guard = PendingGuard(self, seq);
        self.proposer.send(lane, Queued { seq, urgency, call });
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

    /// Waits for the state machine version that a request needs, if every node supports it and this one does not
    /// hold it back. The leader activates it within moments then: after a new cluster's start, and after the last
    /// node's upgrade.
    async fn await_version(&self, principal: &Principal, command: &Command) -> Result<(), Refusal> {
        let active = || self.shared.view.load().apply_version;
        let Some(needs) = version::needed_by(principal, command, active()) else { return Ok(()) };
        let is_supported =
            || self.shared.view.load().nodes.records().values().all(|node| node.apply_version >= needs);
        let deadline = Instant::now() + VERSION_WAIT;
        while active() < needs {
            if !is_supported() || self.version_hold.accepted() < needs || Instant::now() >= deadline {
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
        // A node of an earlier release mixes the lanes.
        let lane =
            if proposals.iter().any(|one| one.command.is_for_calls()) { Lane::Calls } else { Lane::Others };
        let submission = Submission { proposals, bytes, reply_to: reply };
        self.submissions.of(lane).send(submission).await.map_err(|_| no_leader)?;
        result.await.unwrap_or(Err(no_leader))
    }
}

/// Sends the queued proposals of a lane to the leader until the node stops.
pub(crate) async fn forward(node: Arc<Node>, lane: Lane, mut queue: mpsc::UnboundedReceiver<Queued>) {
    let (group_limit, mut in_flight) = (GroupLimit::new(lane), InFlight::default());
    let mut pacing = Pacing::new(Instant::now());
    loop {
        let Some(mut group) = start_group(&mut queue, &pacing).await else { return };
        let Some(permit) = await_permit(&group_limit, &mut group, &mut queue).await else { return };
        while group.len() < lane.group_max() {
            let Ok(next) = queue.try_recv() else { break };
            group.push(next);
        }
        pacing.on_sent(Instant::now(), group.len());
        let (node, (earlier, done)) = (Arc::clone(&node), in_flight.add(&group));
        tokio::spawn(async move {
            for mut other in earlier {
                let _ = other.changed().await;
            }
            deliver(&node, &Vec::from_iter(group.iter().map(|one| one.seq))).await;
            drop((permit, done));
        });
    }
}

/// The calls of the groups in flight. After a change of leader, groups can overtake each other, so a call's proposal
/// waits until its earlier ones are delivered.
#[derive(Default)]
struct InFlight(Vec<(Vec<CallId>, watch::Receiver<()>)>);

impl InFlight {
    /// Returns the channels that must close before the group is sent, and the group's own.
    fn add(&mut self, group: &[Queued]) -> (Vec<watch::Receiver<()>>, Option<watch::Sender<()>>) {
        let mut own = Vec::from_iter(group.iter().filter_map(|one| one.call));
        if own.is_empty() {
            return (Vec::new(), None);
        }
        own.sort_unstable();
        self.0.retain(|(_, done)| done.has_changed().is_ok());
        let earlier =
            self.0.iter().filter(|(calls, _)| calls.iter().any(|call| own.binary_search(call).is_ok()));
        let (earlier, (sender, done)) = (earlier.map(|(_, done)| done.clone()).collect(), watch::channel(()));
        self.0.push((own, done));
        (earlier, Some(sender))
    }
}

/// Starts a group, and adds proposals until one of them is due or the group is large.
async fn start_group(queue: &mut mpsc::UnboundedReceiver<Queued>, pacing: &Pacing) -> Option<Vec<Queued>> {
    let first = queue.recv().await?;
    let (mut group, mut arrived) = (vec![first], Instant::now());
    let mut due = pacing.due(arrived, first.urgency);
    while due > arrived && group.len() < LARGE {
        let Ok(next) = tokio::time::timeout_at(due, queue.recv()).await else { break };
        let next = next?;
        group.push(next);
        arrived = Instant::now();
        due = due.min(pacing.due(arrived, next.urgency));
    }
    Some(group)
}

/// Waits for a group permit, and meanwhile adds proposals to the group.
async fn await_permit(
    group_limit: &GroupLimit,
    group: &mut Vec<Queued>,
    queue: &mut mpsc::UnboundedReceiver<Queued>,
) -> Option<GroupPermit> {
    while group.len() < LARGE {
        tokio::select! {
            biased;
            permit = group_limit.small() => return permit,
            next = queue.recv() => group.push(next?),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_creation_that_joins_a_lingering_group_still_waits_for_its_answer() {
        let ((sender, mut queue), began) = (mpsc::unbounded_channel(), Instant::now());
        tokio::spawn(async move {
            for (after_ms, urgency) in [(0, Urgency::Background), (16, Urgency::Ringing), (2, Urgency::Call)]
            {
                tokio::time::sleep(Duration::from_millis(after_ms)).await;
                sender.send(Queued { seq: after_ms, urgency, call: None }).unwrap();
            }
        });
        let group = start_group(&mut queue, &Pacing::new(began)).await.unwrap();
        assert_eq!((group.len(), began.elapsed().as_millis()), (3, 18));
    }

    #[test]
    fn a_group_waits_only_for_groups_in_flight_with_one_of_its_calls() {
        let mut in_flight = InFlight::default();
        let mut add = |calls: &[u128]| {
            let queued = |id: &u128| Queued { seq: 0, urgency: Urgency::Call, call: Some(CallId(*id)) };
            let (earlier, done) = in_flight.add(&Vec::from_iter(calls.iter().map(queued)));
            (earlier.len(), done)
        };
        let (first, second, third) = (add(&[1, 2]), add(&[3]), add(&[4, 2]));
        assert_eq!([first.0, second.0, third.0], [0, 0, 1]);
        drop(first);
        assert_eq!([add(&[1]).0, add(&[2, 3]).0], [0, 2]);
    }
}
