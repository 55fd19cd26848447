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
const REPORT_TIMEOUT: Duration = Duration::from_millis(300);
const LEADER_POLL: Duration = Duration::from_millis(100);
/// How often a follower makes sure of its connections to the other voters.
const CONNECT_INTERVAL: Duration = Duration::from_secs(2);

/// A follower's report that the leader of `vote` is gone, with the follower's last log index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(crate) struct LossReport {
    #[n(1)]
    vote: VoteRecord,
    #[n(2)]
    last_log: u64,
}

/// The voters' independent reports.
#[derive(Debug, Default)]
pub(crate) struct LossReports {
    by_node: BTreeMap<NodeId, LossReport>,
    /// The last vote that triggered a fast election.
    acted: Option<Vote>,
}

impl LossReports {
    /// Records a node's report, and discards reports about other votes.
    fn add(&mut self, node: NodeId, report: LossReport) {
        self.by_node.retain(|_, other| other.vote == report.vote);
        self.by_node.insert(node, report);
    }

    /// The node to elect, once a quorum that includes this node has reported the leader of `vote` gone. Returns it only
    /// once per vote. All voters choose the same node: the longest log, then the lowest ID.
    fn choose_candidate(&mut self, me: NodeId, vote: Vote, quorum: usize) -> Option<NodeId> {
        let found = || self.by_node.iter().filter(|(_, report)| report.vote == vote.into());
        let is_confirmed =
            self.by_node.get(&me).is_some_and(|own| own.vote == vote.into()) && found().count() >= quorum;
        if !is_confirmed || self.acted == Some(vote) {
            return None;
        }
        let chosen = found().max_by_key(|(node, report)| (report.last_log, std::cmp::Reverse(**node)));
        let chosen = chosen.map(|(node, _)| *node);
        self.acted = Some(vote);
        chosen
    }
}

/// A node's [`LossReports`] behind a lock.
#[derive(Debug, Default)]
pub(crate) struct SharedLossReports(Mutex<LossReports>);

impl SharedLossReports {
    fn with<T>(&self, work: impl FnOnce(&mut LossReports) -> T) -> T {
        work(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Watches the current leader until the node stops.
pub(crate) async fn watch(node: Arc<Node>) {
    loop {
        let followed_leader = node.until_following().await;
        let (leader, vote) = followed_leader;
        tokio::select! {
            () = node.peers.until_gone(leader) => {}
            () = node.until_leader_changes(followed_leader) => continue,
            () = keep_voters_connected(&node) => {}
        }
        if node.followed_leader() != Some(followed_leader) {
            continue;
        }
        tracing::info!(node = %leader, "the leader closed its connections and refuses new ones");
        node.report_leader_loss(leader, vote).await;
        node.until_leader_changes(followed_leader).await;
    }
}

/// Followers do not talk to each other until the leader is lost. A connection takes several round trips to open, which
/// on a slow link is longer than the election timeout, so they open theirs in advance. Never returns.
async fn keep_voters_connected(node: &Node) {
    loop {
        let voters: Vec<u64> = node.shared.membership.load().membership().voter_ids().collect();
        let others = voters.into_iter().map(NodeId).filter(|id| *id != node.id());
        others.for_each(|other| node.peers.keep_connected(other));
        node.polls.pause(CONNECT_INTERVAL).await;
    }
}

impl Node {
    /// Handles another voter's report.
    pub(crate) fn on_loss_report(self: &Arc<Node>, from: NodeId, report: LossReport) {
        let is_voter = self.shared.membership.load().membership().voter_ids().any(|id| id == from.0);
        if is_voter {
            self.loss_reports.with(|reports| reports.add(from, report));
            self.act_on_loss_reports();
        }
    }

    /// Reports a node that both its observers have found silent, if it is the leader.
    pub(crate) fn report_silent(self: &Arc<Node>, silent: NodeId) {
        if let Some((leader, vote)) = self.followed_leader().filter(|(leader, _)| *leader == silent) {
            let node = Arc::clone(self);
            tokio::spawn(async move { node.report_leader_loss(leader, vote).await });
        }
    }

    async fn report_leader_loss(self: &Arc<Node>, leader: NodeId, vote: Vote) {
        let report = LossReport { vote: vote.into(), last_log: self.metrics().last_log_index.unwrap_or(0) };
        self.loss_reports.with(|reports| reports.add(self.id(), report));
        self.act_on_loss_reports();
        let bytes = Bytes::from(encode(&report));
        let voters = self.shared.membership.load_full();
        let others =
            voters.membership().voter_ids().map(NodeId).filter(|id| ![leader, self.id()].contains(id));
        let sends =
            others.map(|other| self.peers.call(other, Method::LeaderLost, bytes.clone(), REPORT_TIMEOUT));
        futures_util::future::join_all(sends).await;
    }

    fn act_on_loss_reports(self: &Arc<Node>) {
        let (vote, me, quorum) = (self.metrics().vote, self.id(), self.quorum_size());
        if let Some(chosen) = self.loss_reports.with(|reports| reports.choose_candidate(me, vote, quorum)) {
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
        let _ = self.peers.call(chosen, Method::Ping, Bytes::new(), REPORT_TIMEOUT).await;
        tokio::time::sleep(CHOSEN_WAIT).await;
        if self.metrics().vote == vote {
            let me = TransferLeaderRequest::new(vote, self.id().0, None);
            let _ = self.raft().handle_transfer_leader(me).await;
        }
    }

    /// Waits until this node is a voter and follows a leader.
    async fn until_following(&self) -> (NodeId, Vote) {
        let mut metrics = self.raft().server_metrics();
        loop {
            if let Some(followed_leader) = self.followed_leader() {
                return followed_leader;
            }
            if metrics.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Waits until the leader or its vote changes. It polls, because Raft's metrics change with each append.
    async fn until_leader_changes(&self, followed_leader: (NodeId, Vote)) {
        while self.followed_leader() == Some(followed_leader) {
            self.polls.pause(LEADER_POLL).await;
        }
    }

    fn followed_leader(&self) -> Option<(NodeId, Vote)> {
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

    fn report(term: u64, last_log: u64) -> LossReport {
        LossReport { vote: Vote::new_committed(term, 1).into(), last_log }
    }

    fn choose_candidate(reports: &mut LossReports, me: u64) -> Option<NodeId> {
        reports.choose_candidate(NodeId(me), Vote::new_committed(3, 1), 2)
    }

    #[test]
    fn a_single_report_starts_no_election() {
        let mut reports = LossReports::default();
        reports.add(NodeId(2), report(3, 9));
        assert_eq!((choose_candidate(&mut reports, 2), choose_candidate(&mut reports, 3)), (None, None));
    }

    #[test]
    fn a_node_acts_only_after_it_observed_the_loss_itself() {
        let mut reports = LossReports::default();
        reports.add(NodeId(2), report(3, 9));
        reports.add(NodeId(4), report(3, 9));
        assert_eq!(choose_candidate(&mut reports, 3), None);
        reports.add(NodeId(3), report(3, 8));
        assert_eq!(choose_candidate(&mut reports, 3), Some(NodeId(2)));
    }

    #[test]
    fn the_longest_log_is_chosen_and_only_once() {
        let mut reports = LossReports::default();
        reports.add(NodeId(2), report(3, 8));
        reports.add(NodeId(3), report(3, 9));
        assert_eq!(
            (choose_candidate(&mut reports, 2), choose_candidate(&mut reports, 2)),
            (Some(NodeId(3)), None)
        );
    }

    #[test]
    fn reports_about_another_vote_are_ignored() {
        let mut reports = LossReports::default();
        reports.add(NodeId(2), report(2, 9));
        reports.add(NodeId(3), report(3, 9));
        assert_eq!(choose_candidate(&mut reports, 3), None);
        reports.add(NodeId(2), report(4, 9));
        assert_eq!(choose_candidate(&mut reports, 2), None);
    }
}
