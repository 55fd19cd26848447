//! The leader's duties: batch proposals into timestamped entries, propose `Tick`, and raise the state machine version.
//!
//! Only Raft decides whether this node leads, when an entry is written. Raft's metrics are just a hint about which node
//! to try first.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use openraft::errors::ClientWriteError;
use openraft::impls::ProgressResponder;
use openraft::raft::ClientWriteResult;
use tandem_encoding::Record;
use tandem_state::{Batch, Command, NodeId, Principal, Proposal};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::leadership::lease::Lanes;
use crate::leadership::preference::Tenure;
use crate::leadership::time_steps::step_after_start;
use crate::node::Node;
use crate::proposals::group_limit::{ByLane, GroupLimit, GroupPermit, LARGE, Lane};
use crate::raft::{LogBatch, Types};
use crate::version;

/// Proposals from one node, waiting to be put into an entry.
pub(crate) struct Submission {
    pub(crate) proposals: Vec<Proposal>,
    /// Their approximate encoded size.
    pub(crate) bytes: usize,
    /// Receives `Ok` once the proposals are applied on the leader, or else the current leader, if known.
    pub(crate) reply_to: oneshot::Sender<Result<(), NotLeader>>,
}

/// This node is not the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(crate) struct NotLeader {
    #[n(1)]
    pub(crate) leader: Option<NodeId>,
}

/// The approximate size limit of one entry.
const ENTRY_BYTES_MAX: usize = 256 * 1024;
/// After the peers' clocks did not confirm a step, the leader waits this long before it asks again.
const STEP_PAUSE: Duration = Duration::from_secs(10);
const HALTED_PAUSE: Duration = Duration::from_secs(2);

type Written = oneshot::Receiver<ClientWriteResult<Types>>;

/// Batches submissions into entries until the node stops.
pub(crate) async fn run_batcher(node: Arc<Node>, mut lanes: Lanes) {
    let mut step_tried: Option<Instant> = None;
    let mut gates = ByLane { calls: Gate::new(Lane::Calls), others: Gate::new(Lane::Others) };
    while let Some((permit, mut entry)) = next_entry(&mut gates, &mut lanes).await {
        let may_query_clocks = permit.is_some() && step_tried.is_none_or(|at| at.elapsed() > STEP_PAUSE);
        if may_query_clocks && !node.shared.clock().is_running() {
            let mut clock_query = std::pin::pin!(step_after_start(&node));
            let step = loop {
                match or_lease_commands(clock_query.as_mut(), &mut lanes.leases).await {
                    ControlFlow::Continue(of_leases) => write(&node, None, of_leases).await,
                    ControlFlow::Break(step) => break step,
                }
            };
            step_tried = step.is_none().then(Instant::now);
            entry.proposals.splice(0..0, step);
        }
        write(&node, permit, entry).await;
        // A halted node still takes itself for the leader, and would fill its log with failed retries.
        if node.shared.halt.is_on() {
            tokio::time::sleep(HALTED_PAUSE).await;
        }
    }
}

/// Returns lease commands or `answer`, whichever is ready first, so that renewals do not wait while the peers' clocks
/// are queried.
async fn or_lease_commands<T>(
    answer: impl Future<Output = T>,
    leases: &mut mpsc::Receiver<Submission>,
) -> ControlFlow<T, EntryBuilder> {
    tokio::select! {
        biased;
        Some(first) = leases.recv() => ControlFlow::Continue(EntryBuilder::of_leases(first, leases)),
        answer = answer => ControlFlow::Break(answer),
    }
}

/// Appends an entry to the Raft log. Entries are appended in timestamp order; a spawned task awaits each result.
async fn write(
    node: &Node,
    permit: Option<GroupPermit>,
    EntryBuilder { proposals, reply_to, bytes }: EntryBuilder,
) {
    metrics::histogram!("tandem_raft_entry_proposals").record(proposals.len() as f64);
    let batch = LogBatch::new(Batch { stamp: node.shared.stamp(), proposals }, bytes);
    let (responder, written) = ProgressResponder::complete_only();
    let sent = node.raft().client_write_ff(batch, Some(responder)).await;
    tokio::spawn(async move {
        let result = if sent.is_ok() { write_result(written).await } else { Err(NotLeader { leader: None }) };
        for sender in reply_to {
            let _ = sender.send(result);
        }
        drop(permit);
    });
}

/// The contents of the next entry.
#[derive(Default)]
struct EntryBuilder {
    proposals: Vec<Proposal>,
    reply_to: Vec<oneshot::Sender<Result<(), NotLeader>>>,
    bytes: usize,
}

impl EntryBuilder {
    /// Drains the lease lane.
    fn of_leases(first: Submission, leases: &mut mpsc::Receiver<Submission>) -> EntryBuilder {
        let mut entry = EntryBuilder::default();
        entry.add(first);
        entry.fill(Lane::Calls, leases);
        entry
    }

    fn add(&mut self, submission: Submission) {
        self.bytes += submission.bytes;
        if self.proposals.is_empty() {
            self.proposals = submission.proposals;
        } else {
            self.proposals.extend(submission.proposals);
        }
        self.reply_to.push(submission.reply_to);
    }

    fn fill(&mut self, lane: Lane, submissions: &mut mpsc::Receiver<Submission>) {
        while !self.is_full(lane) {
            let Ok(next) = submissions.try_recv() else { return };
            self.add(next);
        }
    }

    fn is_full(&self, lane: Lane) -> bool {
        self.proposals.len() >= lane.group_max() || self.bytes >= ENTRY_BYTES_MAX
    }
}

/// The next entry. Lease commands go at once, and calls before the others.
async fn next_entry(
    gates: &mut ByLane<Gate>,
    lanes: &mut Lanes,
) -> Option<(Option<GroupPermit>, EntryBuilder)> {
    tokio::select! {
        biased;
        Some(first) = lanes.leases.recv() => Some((None, EntryBuilder::of_leases(first, &mut lanes.leases))),
        entry = gates.calls.next(&mut lanes.submissions.calls) => entry,
        entry = gates.others.next(&mut lanes.submissions.others) => entry,
    }
}

/// Where the submissions of a lane wait for a group permit.
struct Gate {
    lane: Lane,
    limit: GroupLimit,
    entry: EntryBuilder,
}

impl Gate {
    fn new(lane: Lane) -> Gate {
        Gate { lane, limit: GroupLimit::new(lane), entry: EntryBuilder::default() }
    }

    /// Waits for a permit, and meanwhile adds submissions until the entry is full. Cancel safe.
    async fn next(
        &mut self,
        submissions: &mut mpsc::Receiver<Submission>,
    ) -> Option<(Option<GroupPermit>, EntryBuilder)> {
        let Gate { lane, limit, entry } = self;
        if entry.reply_to.is_empty() {
            entry.add(submissions.recv().await?);
        }
        let mut permit = None;
        while permit.is_none() && entry.proposals.len() < LARGE && !entry.is_full(*lane) {
            tokio::select! {
                biased;
                small = limit.small() => permit = Some(small?),
                next = submissions.recv() => entry.add(next?),
            }
        }
        let permit = match permit {
            Some(small) => small,
            None => limit.pipelined().await?,
        };
        entry.fill(*lane, submissions);
        Some((Some(permit), std::mem::take(entry)))
    }
}

async fn write_result(written: Written) -> Result<(), NotLeader> {
    match written.await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(ClientWriteError::ForwardToLeader(to) | ClientWriteError::LogEntryDiscarded(to))) => {
            Err(NotLeader { leader: to.leader_id.map(NodeId) })
        }
        Ok(Err(_)) | Err(_) => Err(NotLeader { leader: None }),
    }
}

/// While this node leads: proposes `Tick`, raises the state machine version, and transfers leadership to the preferred
/// site.
pub(crate) async fn run(node: Arc<Node>) {
    const POLL_INTERVAL: Duration = Duration::from_millis(200);
    let mut ticked = Instant::now();
    let mut raised = None;
    let mut tenure = Tenure::default();
    loop {
        node.polls.pause(POLL_INTERVAL).await;
        if node.leader_hint() != Some(node.id()) {
            ticked = Instant::now();
            tenure.reset();
            continue;
        }
        node.transfer_to_preferred_site(&mut tenure).await;
        raise_apply_version(&node, &mut raised);
        let view = node.shared.view.load();
        let idle = view.registrations.expiries().is_empty()
            && view.nodes.idempotency().is_empty()
            && view.calls.active().is_empty();
        let due = if idle { node.timing.tick_idle } else { node.timing.tick };
        if ticked.elapsed() + POLL_INTERVAL / 2 >= due {
            ticked = Instant::now();
            let node = Arc::clone(&node);
            tokio::spawn(async move { node.propose(Principal::Node(node.id()), None, Command::Tick).await });
        }
    }
}

/// The retry interval for `RaiseApplyVersion`.
const RAISE_PAUSE: Duration = Duration::from_secs(2);

/// Raises the state machine version once every member has announced support for a newer one, and none holds it.
fn raise_apply_version(node: &Arc<Node>, raised: &mut Option<Instant>) {
    let view = node.shared.view.load();
    let membership = node.shared.membership.load();
    let of_member = |id: u64| view.nodes.records().get(&NodeId(id)).map_or(0, |record| record.apply_version);
    let lowest = membership.membership().nodes().map(|(id, _)| of_member(*id)).min().unwrap_or(0);
    let to = lowest.min(version::newest());
    if to <= view.apply_version || raised.is_some_and(|at| at.elapsed() < RAISE_PAUSE) {
        return;
    }
    *raised = Some(Instant::now());
    let (node, from) = (Arc::clone(node), view.apply_version);
    tokio::spawn(async move {
        let to = to.min(node.accepted_version().await);
        if to > from {
            tracing::info!(from, to, "all members support a newer state machine version; activating it");
            let _ = node.propose(Principal::Node(node.id()), None, Command::RaiseApplyVersion { to }).await;
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_state::{DiskProgress, Incarnation, NodeEpoch, Origin};

    fn renewal(seq: u64) -> Submission {
        let origin = Origin { node: NodeId(1), incarnation: Incarnation(1), seq, low_water: 0 };
        let (node_epoch, mark) = (NodeEpoch(1), DiskProgress::default());
        let command = Command::Renew { node_epoch, attempt: seq, lease_ms: 1_800, mark };
        let proposal = Proposal {
            origin,
            principal: Principal::Node(NodeId(1)),
            idempotency: None,
            command,
            client: None,
        };
        Submission { proposals: vec![proposal], bytes: 0, reply_to: oneshot::channel().0 }
    }

    #[tokio::test]
    async fn lease_renewals_proceed_while_peer_clocks_are_queried() {
        let (lane, mut leases) = mpsc::channel(8);
        let (answer, clock_query) = oneshot::channel::<u8>();
        let mut clock_query = std::pin::pin!(clock_query);
        for expected in [1, 2] {
            for seq in 1..=expected {
                lane.try_send(renewal(seq)).unwrap();
            }
            let ControlFlow::Continue(entry) = or_lease_commands(clock_query.as_mut(), &mut leases).await
            else {
                panic!("the clock query is still pending");
            };
            assert_eq!(entry.proposals.len() as u64, expected);
        }
        answer.send(7).unwrap();
        lane.try_send(renewal(3)).unwrap();
        assert!(matches!(
            or_lease_commands(clock_query.as_mut(), &mut leases).await,
            ControlFlow::Continue(_)
        ));
        assert!(matches!(
            or_lease_commands(clock_query.as_mut(), &mut leases).await,
            ControlFlow::Break(Ok(7))
        ));
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_does_not_wait_for_an_entry_of_other_work() {
        let ((calls, of_calls), (others, of_others)) = (mpsc::channel(8), mpsc::channel(8));
        let (_lease_lane, leases) = mpsc::channel(1);
        let mut lanes = Lanes { leases, submissions: ByLane { calls: of_calls, others: of_others } };
        let mut gates = ByLane { calls: Gate::new(Lane::Calls), others: Gate::new(Lane::Others) };
        others.try_send(renewal(1)).unwrap();
        let _in_flight = next_entry(&mut gates, &mut lanes).await;
        others.try_send(renewal(2)).unwrap();
        calls.try_send(renewal(3)).unwrap();
        let began = Instant::now();
        let (_, entry) = next_entry(&mut gates, &mut lanes).await.unwrap();
        assert_eq!(
            (entry.proposals.len(), entry.proposals[0].origin.seq, began.elapsed()),
            (1, 3, Duration::ZERO)
        );
    }
}
