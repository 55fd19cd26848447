//! Fast elections: replace a leader as soon as its process is gone, without waiting for the election timeout.
//!
//! Each follower keeps an idle connection to the leader. If the kernel closes it and refuses the next one, the process
//! is probably dead. That is only a hint: one mistaken follower must not depose a leader that serves the others. So the
//! follower reports it to the other voters, and they elect one of themselves at once only after a quorum has observed
//! the same independently. The vote itself is Raft's, so a wrong report cannot violate safety.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use openraft::async_runtime::WatchReceiver;
use openraft::raft::TransferLeaderRequest;
use tandem_encoding::Record;
use tandem_encoding::encode;
use tandem_state::NodeId;

use crate::node::Node;
use crate::raft::Vote;
use crate::raft::records::VoteRecord;
use crate::rpc::Method;

/// A voter that was not chosen waits this long, plus a round trip, for the chosen one to win. Then it campaigns itself.
const CHOSEN_WAIT: Duration = Duration::from_millis(60);
/// The timeout for sending a report or a ping to another voter. After it, the ordinary election has begun.
const TELL_TIMEOUT: Duration = Duration::from_millis(300);

/// A follower's report that the leader of `vote` is gone, with the follower's last log index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(crate) struct Finding {
    #[n(1)]
    vote: VoteRecord,
    #[n(2)]
    last_log: u64,
}

/// The voters' independent reports.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    found: BTreeMap<NodeId, Finding>,
    /// The last vote that triggered a fast election.
    acted: Option<Vote>,
}

impl Findings {
    /// Records a node's report, and discards reports about other votes.
    fn add(&mut self, node: NodeId, finding: Finding) {
        self.found.retain(|_, other| other.vote == finding.vote);
        self.found.insert(node, finding);
    }

    /// The node to elect, once a quorum that includes this node has reported the leader of `vote` gone. Returns it only
    /// once per vote. All voters choose the same node: the longest log, then the lowest ID.
    fn verdict(&mut self, me: NodeId, vote: Vote, quorum: usize) -> Option<NodeId> {
        let found = || self.found.iter().filter(|(_, finding)| finding.vote == vote.into());
        let proven =
            self.found.get(&me).is_some_and(|own| own.vote == vote.into()) && found().count() >= quorum;
        if !proven || self.acted == Some(vote) {
            return None;
        }
        let chosen = found().max_by_key(|(node, finding)| (finding.last_log, std::cmp::Reverse(**node)));
        let chosen = chosen.map(|(node, _)| *node);
        self.acted = Some(vote);
        chosen
    }
}

/// A node's [`LossReports`] behind a lock.
#[derive(Debug, Default)]
pub(crate) struct Observed(Mutex<Findings>);

impl Observed {
    fn with<T>(&self, work: impl FnOnce(&mut Findings) -> T) -> T {
        work(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Watches the current leader until the node stops.
pub(crate) async fn watch(node: Arc<Node>) {
    loop {
        let led = node.until_led().await;
        let (leader, vote) = led;
        tokio::select! {
            () = node.peers.until_gone(leader) => {}
            () = node.until_not(led) => continue,
        }
        tracing::info!(node = %leader, "the leader closed its connections and refuses new ones");
        node.found_gone(leader, vote).await;
        node.until_not(led).await;
    }
}

impl Node {
    /// Handles another voter's report.
    pub(crate) fn take_finding(self: &Arc<Node>, from: NodeId, finding: Finding) {
        let is_voter = self.shared.membership.load().membership().voter_ids().any(|id| id == from.0);
        if is_voter {
            self.observed.with(|findings| findings.add(from, finding));
            self.act_on_findings();
        }
    }

    async fn found_gone(self: &Arc<Node>, leader: NodeId, vote: Vote) {
        let finding = Finding { vote: vote.into(), last_log: self.metrics().last_log_index.unwrap_or(0) };
        self.observed.with(|findings| findings.add(self.id(), finding));
        self.act_on_findings();
        let bytes = Bytes::from(encode(&finding));
        let voters = self.shared.membership.load_full();
        let others =
            voters.membership().voter_ids().map(NodeId).filter(|id| ![leader, self.id()].contains(id));
        let told = others.map(|other| self.peers.call(other, Method::Gone, bytes.clone(), TELL_TIMEOUT));
        futures_util::future::join_all(told).await;
    }

    fn act_on_findings(self: &Arc<Node>) {
        let (vote, me, quorum) = (self.metrics().vote, self.id(), self.quorum_size());
        if let Some(chosen) = self.observed.with(|findings| findings.verdict(me, vote, quorum)) {
            metrics::counter!("tandem_raft_early_elections_total").increment(1);
            tracing::info!(%chosen, "a quorum reports the leader gone; starting an election");
            tokio::spawn(Arc::clone(self).replace_leader(vote, chosen));
        }
    }

    /// Cancels the dead leader's Raft leader lease. Campaigns if this node was chosen, or if the chosen node does not
    /// win.
    async fn replace_leader(self: Arc<Node>, vote: Vote, chosen: NodeId) {
        let _ = self.raft().handle_transfer_leader(TransferLeaderRequest::new(vote, chosen.0, None)).await;
        if chosen == self.id() {
            return;
        }
        // The chosen node may receive this node's report one trip later, and its vote request takes another trip. On a
        // slow link, not waiting for both would split the vote every time.
        let _ = self.peers.call(chosen, Method::Ping, Bytes::new(), TELL_TIMEOUT).await;
        tokio::time::sleep(CHOSEN_WAIT).await;
        if self.metrics().vote == vote {
            let me = TransferLeaderRequest::new(vote, self.id().0, None);
            let _ = self.raft().handle_transfer_leader(me).await;
        }
    }

    /// Waits until this node is a voter and follows a leader.
    async fn until_led(&self) -> (NodeId, Vote) {
        let mut metrics = self.raft().server_metrics();
        loop {
            if let Some(led) = self.led() {
                return led;
            }
            if metrics.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Waits until the leader or its vote changes.
    async fn until_not(&self, led: (NodeId, Vote)) {
        let mut metrics = self.raft().server_metrics();
        while self.led() == Some(led) {
            if metrics.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    fn led(&self) -> Option<(NodeId, Vote)> {
        let metrics = self.raft().server_metrics();
        let metrics = metrics.borrow_watched();
        let votes = metrics.membership_config.voter_ids().any(|id| id == metrics.id);
        let leader = metrics.current_leader.filter(|leader| votes && *leader != metrics.id)?;
        Some((NodeId(leader), metrics.vote))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(term: u64, last_log: u64) -> Finding {
        Finding { vote: Vote::new_committed(term, 1).into(), last_log }
    }

    fn verdict(findings: &mut Findings, me: u64) -> Option<NodeId> {
        findings.verdict(NodeId(me), Vote::new_committed(3, 1), 2)
    }

    #[test]
    fn one_observer_alone_elects_nobody() {
        let mut findings = Findings::default();
        findings.add(NodeId(2), finding(3, 9));
        assert_eq!((verdict(&mut findings, 2), verdict(&mut findings, 3)), (None, None));
    }

    #[test]
    fn a_node_that_did_not_find_it_itself_believes_no_others() {
        let mut findings = Findings::default();
        findings.add(NodeId(2), finding(3, 9));
        findings.add(NodeId(4), finding(3, 9));
        assert_eq!(verdict(&mut findings, 3), None);
        findings.add(NodeId(3), finding(3, 8));
        assert_eq!(verdict(&mut findings, 3), Some(NodeId(2)));
    }

    #[test]
    fn the_longest_log_is_chosen_and_only_once() {
        let mut findings = Findings::default();
        findings.add(NodeId(2), finding(3, 8));
        findings.add(NodeId(3), finding(3, 9));
        assert_eq!((verdict(&mut findings, 2), verdict(&mut findings, 2)), (Some(NodeId(3)), None));
    }

    #[test]
    fn findings_about_another_vote_do_not_count() {
        let mut findings = Findings::default();
        findings.add(NodeId(2), finding(2, 9));
        findings.add(NodeId(3), finding(3, 9));
        assert_eq!(verdict(&mut findings, 3), None);
        findings.add(NodeId(2), finding(4, 9));
        assert_eq!(verdict(&mut findings, 2), None);
    }
}
