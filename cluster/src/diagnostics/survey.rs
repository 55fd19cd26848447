//! Collects the status of all members.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::{ClusterTime, DiskProgress, NodeId, Role, State};
use tokio::time::Instant;

use crate::alerts::PeerAlert;
use crate::diagnostics::status::{MemberState, NodeStatus, RaftRole, Status, StorageState, Survives};
use crate::membership::identity::Fork;
use crate::node::Node;
use crate::rpc::service::Pong;

impl Node {
    /// See `Cluster::status`.
    pub(crate) async fn status(&self) -> Status {
        let view = self.shared.view.load_full();
        let membership = self.shared.membership.load_full();
        let voters: Vec<NodeId> = membership.membership().voter_ids().map(NodeId).collect();
        let mut ids: Vec<NodeId> = membership.membership().nodes().map(|(id, _)| NodeId(*id)).collect();
        if !ids.contains(&self.id()) {
            ids.push(self.id());
        }
        let requests = ids.into_iter().map(|id| async move {
            let sent_at = Instant::now();
            let pong = self.ping(id).await;
            let half_ms = u64::try_from(sent_at.elapsed().as_millis() / 2).unwrap_or(0);
            let clock = pong.as_ref().map(|pong| ClusterTime(pong.wall_ms).plus_ms(half_ms));
            let ahead_ms = clock.map(|clock| clock.ahead_of_ms(self.shared.now()));
            let rtt_ms = if id == self.id() { 0.0 } else { sent_at.elapsed().as_secs_f64() * 1000.0 };
            ((id, pong, (rtt_ms * 100.0).round() / 100.0), (id, ahead_ms))
        });
        let (answers, clocks): (Vec<_>, BTreeMap<_, _>) =
            futures_util::future::join_all(requests).await.into_iter().unzip();
        let reported = answers.iter().flat_map(|(_, pong, _)| pong).flat_map(|pong| &pong.alerts);
        reported.clone().for_each(|alert| self.shared.alerts.adopt(alert, self.shared.now()));
        let reported = reported.filter_map(PeerAlert::to_alert).collect();
        let unreachable = unreachable_leader(&answers, &voters, self.id());
        let leader = leader_of(&answers, &voters).or(unreachable);
        let last_log =
            answers.iter().filter_map(|(_, pong, _)| Some(pong.as_ref()?.last_log)).max().unwrap_or(0);
        let leadership = Leadership { leader, last_log };
        let quorum = answers.iter().any(|(id, pong, _)| {
            let claims_quorum = pong.as_ref().is_some_and(|pong| pong.has_quorum.unwrap_or(true));
            Some(*id) == leader && claims_quorum
        }) || (leader.is_some() && leader == unreachable);
        let keep_up: BTreeSet<NodeId> = answers
            .iter()
            .filter(|(id, pong, _)| {
                pong.as_ref().is_some_and(|pong| leadership.keeps_up(pong, self.lease_ms(*id, Some(pong))))
            })
            .map(|(id, ..)| *id)
            .collect();
        let mut nodes: Vec<NodeStatus> = answers
            .into_iter()
            .map(|(id, pong, rtt_ms)| NodeStatus {
                clock_ahead_ms: clocks.get(&id).copied().flatten(),
                ..self.node_status(&view, id, voters.contains(&id), (pong, rtt_ms), leadership)
            })
            .collect();
        nodes.sort_by(|a, b| (&a.name, a.id).cmp(&(&b.name, b.id)));
        let site = |id: &NodeId| view.nodes.records().get(id).map_or("", |record| &record.site);
        let is_up = |id: &NodeId| keep_up.contains(id);
        let configs = membership.membership().get_joint_config();
        let of = |config: &BTreeSet<u64>| {
            let voter = |id: &u64| (site(&NodeId(*id)), is_up(&NodeId(*id)));
            survives(config.iter().map(voter))
        };
        // During joint consensus, both voter sets need a majority.
        let mut survives = configs.iter().map(of).reduce(Survives::and).unwrap_or_default();
        // The loss of a site without voters leaves the quorum as it is.
        for node in nodes.iter().filter(|node| node.non_voting && node.state != MemberState::Joining) {
            if !node.site.is_empty() {
                survives.site.entry(node.site.clone()).or_insert(quorum);
            }
        }
        let status = Status {
            cluster_id: self.identity.cluster,
            generation: self.identity.generation,
            fork: (self.identity.fork != Fork::default()).then(|| self.identity.fork.to_string()),
            leader: leader.map(|id| self.name_of(&view, id)),
            quorum,
            survives,
            history_copies: nodes.iter().filter(|node| node.has_history()).count() as u64,
            nodes,
            alerts: Vec::new(),
            recovery: self.notes.get().status(),
        };
        let alerts = crate::alerts::all(self, &status, reported).await;
        Status { alerts, ..status }
    }

    fn node_status(
        &self,
        view: &State,
        id: NodeId,
        votes: bool,
        (pong, rtt_ms): (Option<Pong>, f64),
        leadership: Leadership,
    ) -> NodeStatus {
        let record = if id == self.id() { Some(&self.record) } else { view.nodes.records().get(&id) };
        let lease_ms = self.lease_ms(id, pong.as_ref());
        // A non-voting node has joined once it has held a lease.
        let has_renewed =
            view.nodes.leases().get(&id).is_some_and(|lease| lease.mark != DiskProgress::default());
        let has_joined = |pong: &Pong| pong.non_voting && (lease_ms > 0 || has_renewed);
        let state = match (lease_ms > 0, votes) {
            (_, false) if pong.as_ref().is_some_and(|pong| !has_joined(pong)) => MemberState::Joining,
            // This node cannot reach the leader, and lags. The leases of the others show that the leader works.
            (false, true) if pong.is_none() && leadership.leader == Some(id) => MemberState::Up,
            (true, _) if view.nodes.records().get(&id).is_some_and(|record| record.draining) => {
                MemberState::Draining
            }
            (true, _) => MemberState::Up,
            (false, _) => MemberState::Down,
        };
        let survival = pong.as_ref().map(|pong| pong.survival).unwrap_or_default();
        NodeStatus {
            name: self.name_of(view, id),
            id,
            site: record.map_or_else(String::new, |record| record.site.clone()),
            role: record.map_or(Role::Full, |record| record.role),
            non_voting: !votes,
            state,
            raft: pong.as_ref().map_or(RaftRole::Unreachable, |pong| leadership.role(id, pong)),
            term: pong.as_ref().map_or(0, |pong| pong.term),
            last_log: pong.as_ref().map_or(0, |pong| pong.last_log),
            applied: pong.as_ref().map_or(0, |pong| pong.applied),
            epoch: view.nodes.records().get(&id).map_or(1, |record| record.epoch.0),
            lease_ms,
            calls: view.calls.active().values().filter(|call| call.owner == id).count() as u64
                + survival.calls,
            survival: survival.is_active,
            registrations: u64::from(view.registrations.bindings_at(&view.nodes, id)),
            joining: pong
                .as_ref()
                .filter(|_| state == MemberState::Joining)
                .map(|pong| pong.joining(leadership.last_log)),
            refused: pong
                .as_ref()
                .map_or_else(|| self.newest_seen.refusal_of(id), |pong| pong.refused.clone()),
            drain_reason: view
                .nodes
                .records()
                .get(&id)
                .map_or_else(String::new, |record| record.drain_reason.clone()),
            addresses: addresses_held_by(view, id, pong.as_ref(), lease_ms),
            index_rebuild_percent: pong
                .as_ref()
                .filter(|pong| pong.missing_records == 0)
                .and_then(|pong| pong.index_percent),
            missing_records: pong.as_ref().map_or(0, |pong| pong.missing_records),
            storage: pong.as_ref().map_or(StorageState::Unknown, |pong| pong.storage),
            storage_error: pong.as_ref().and_then(|pong| pong.storage_error.clone()),
            audio_alarm: pong.as_ref().and_then(|pong| pong.audio_alarm.clone()),
            overload: pong.as_ref().and_then(|pong| pong.overload.clone()),
            version: match (&pong, record) {
                (Some(pong), _) => pong.version.clone(),
                (None, Some(record)) => record.version.clone(),
                (None, None) => String::new(),
            },
            rtt_ms: pong.map(|_| rtt_ms),
            clock_ahead_ms: None,
        }
    }

    /// The remaining time of a node's lease: as that node reports it, or else this node's estimate. On a node that lags
    /// behind the Raft log, the estimates for all other nodes run out.
    fn lease_ms(&self, id: NodeId, pong: Option<&Pong>) -> u64 {
        let reported = pong.and_then(|pong| pong.lease_ms);
        reported.or_else(|| self.shared.leases.remaining_ms(id)).unwrap_or(0)
    }

    pub(crate) fn name_of(&self, view: &State, id: NodeId) -> String {
        if id == self.id() {
            return self.record.name.clone();
        }
        view.nodes.records().get(&id).map_or_else(|| id.to_string(), |record| record.name.clone())
    }
}

/// The node that claims leadership and that a majority of voters follows in its term.
fn leader_of(answers: &[(NodeId, Option<Pong>, f64)], voters: &[NodeId]) -> Option<NodeId> {
    let pongs = || answers.iter().filter_map(|(id, pong, _)| pong.as_ref().map(|pong| (*id, pong)));
    let claims = pongs().filter(|(id, pong)| pong.raft == RaftRole::Leader && pong.leader == Some(*id));
    let (leader, claim) = claims.max_by_key(|(_, pong)| pong.term)?;
    let followers = pongs()
        .filter(|(id, pong)| voters.contains(id) && pong.leader == Some(leader) && pong.term == claim.term)
        .count();
    (followers > voters.len() / 2).then_some(leader)
}

/// The leader that another voter follows, if this node cannot reach that leader. The voter's lease shows that a quorum
/// exists, because only a quorum grants leases.
fn unreachable_leader(
    answers: &[(NodeId, Option<Pong>, f64)],
    voters: &[NodeId],
    here: NodeId,
) -> Option<NodeId> {
    let others = answers.iter().filter(|(id, ..)| *id != here && voters.contains(id));
    let leased = others.filter_map(|(_, pong, _)| pong.as_ref().filter(|pong| pong.lease_ms > Some(0)));
    let leader = leased.max_by_key(|pong| pong.term)?.leader?;
    let is_reachable = answers.iter().any(|(id, pong, _)| *id == leader && pong.is_some());
    (!is_reachable).then_some(leader)
}

/// The leader that a majority confirms, and the highest log position on any node.
#[derive(Debug, Clone, Copy)]
struct Leadership {
    leader: Option<NodeId>,
    last_log: u64,
}

impl Leadership {
    /// Whether a reachable node counts towards a majority: it follows the leader, its disk accepts writes, and its
    /// lease shows that it applies the Raft log.
    fn keeps_up(self, pong: &Pong, lease_ms: u64) -> bool {
        let follows_leader = self.leader.is_some() && pong.leader == self.leader;
        let writes = !matches!(pong.storage, StorageState::Full | StorageState::Failing);
        follows_leader && writes && lease_ms > 0
    }

    /// A node's Raft role. A leader that no majority follows is reported as a candidate.
    fn role(self, id: NodeId, pong: &Pong) -> RaftRole {
        match pong.raft {
            RaftRole::Leader if self.leader != Some(id) => RaftRole::Candidate,
            role => role,
        }
    }
}

/// Computes which further failures the quorum survives, from each voter's site and whether it keeps up.
fn survives<'a>(voters: impl Iterator<Item = (&'a str, bool)>) -> Survives {
    let mut up_by_site: BTreeMap<String, usize> = BTreeMap::new();
    let mut count = 0;
    for (site, up) in voters {
        count += 1;
        *up_by_site.entry(site.to_owned()).or_default() += usize::from(up);
    }
    let up: usize = up_by_site.values().sum();
    let keeps_quorum = |lost: usize| up.saturating_sub(lost) > count / 2;
    Survives {
        any_one_node: keeps_quorum(1),
        site: up_by_site.into_iter().map(|(site, lost)| (site, keeps_quorum(lost))).collect(),
    }
}

impl Survives {
    /// The failures that both survive.
    fn and(mut self, other: Survives) -> Survives {
        self.any_one_node &= other.any_one_node;
        for (site, keeps_quorum) in other.site {
            self.site.entry(site).and_modify(|both| *both &= keeps_quorum).or_insert(keeps_quorum);
        }
        self
    }
}

/// The service addresses that the state assigns to a node, except those that it reports missing. An unreachable node
/// has them only while it holds a lease.
fn addresses_held_by(view: &State, id: NodeId, pong: Option<&Pong>, lease_ms: u64) -> Vec<std::net::IpAddr> {
    let held = view
        .nodes
        .service_addresses()
        .iter()
        .filter(|(_, known)| known.holder == id)
        .map(|(address, _)| *address);
    held.filter(|address| pong.map_or(lease_ms > 0, |pong| !pong.missing_addresses.contains(address)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pong(raft: RaftRole, term: u64, leader: Option<u64>) -> Option<Pong> {
        Some(Pong {
            raft,
            term,
            last_log: 0,
            applied: 0,
            leader: leader.map(NodeId),
            version: String::new(),
            wall_ms: 0,
            storage: StorageState::Ok,
            storage_error: None,
            audio_alarm: None,
            overload: None,
            timestamp: None,
            alerts: Vec::new(),
            joining: None,
            accepts_version: 0,
            holds_version: false,
            has_call_fault: false,
            has_stepped_back: false,
            probes: Default::default(),
            missing_records: 0,
            lacks_history: false,
            survival: Default::default(),
            notes: Default::default(),
            index_percent: None,
            has_quorum: None,
            refused: None,
            lease_ms: None,
            is_slowing: false,
            missing_addresses: Vec::new(),
            non_voting: false,
        })
    }

    #[test]
    fn a_node_keeps_up_if_it_follows_the_leader_can_write_and_holds_a_lease() {
        let leadership = Leadership { leader: Some(NodeId(1)), last_log: 5_000 };
        let follower = |applied, storage, leader| {
            let pong = pong(RaftRole::Follower, 4, leader).unwrap();
            Pong { applied, storage, ..pong }
        };
        let healthy = follower(4_990, StorageState::Slow, Some(1));
        assert!(leadership.keeps_up(&healthy, 900));
        assert!(!leadership.keeps_up(&healthy, 0), "it answers, and applies nothing");
        assert!(!leadership.keeps_up(&follower(5_000, StorageState::Full, Some(1)), 900));
        for leader in [None, Some(2)] {
            assert!(!leadership.keeps_up(&follower(5_000, StorageState::Ok, leader), 900));
        }
        assert!(
            !Leadership { leader: None, ..leadership }
                .keeps_up(&follower(5_000, StorageState::Ok, None), 900)
        );
    }

    #[test]
    fn a_leader_without_a_majority_is_reported_as_a_candidate() {
        let leader = pong(RaftRole::Leader, 4, Some(1)).unwrap();
        assert_eq!(
            Leadership { leader: Some(NodeId(1)), last_log: 0 }.role(NodeId(1), &leader),
            RaftRole::Leader
        );
        assert_eq!(Leadership { leader: None, last_log: 0 }.role(NodeId(1), &leader), RaftRole::Candidate);
    }

    #[test]
    fn three_nodes_on_two_sites_survive_a_node_and_the_smaller_site() {
        let survives = survives([("east", true), ("east", true), ("west", true)].into_iter());
        assert!(survives.any_one_node);
        assert_eq!(survives.site, BTreeMap::from([("east".to_owned(), false), ("west".to_owned(), true)]));
    }

    #[test]
    fn with_a_node_down_three_survive_nothing_more_but_the_site_that_is_down_already() {
        let survives = survives([("east", true), ("east", true), ("west", false)].into_iter());
        assert!(!survives.any_one_node);
        assert_eq!(survives.site, BTreeMap::from([("east".to_owned(), false), ("west".to_owned(), true)]));
    }

    #[test]
    fn two_nodes_survive_nothing() {
        assert_eq!(
            survives([("east", true), ("west", true)].into_iter()),
            Survives {
                any_one_node: false,
                site: BTreeMap::from([("east".to_owned(), false), ("west".to_owned(), false)]),
            }
        );
    }

    #[test]
    fn joint_consensus_needs_a_majority_of_both_voter_sets() {
        let three = survives([("east", true), ("east", true), ("west", true)].into_iter());
        let two = survives([("east", true), ("east", true)].into_iter());
        let both = three.and(two);
        assert!(!both.any_one_node);
        assert_eq!(both.site, BTreeMap::from([("east".to_owned(), false), ("west".to_owned(), true)]));
    }

    #[test]
    fn an_unreachable_leader_is_inferred_from_a_follower_with_a_lease() {
        let voters = [NodeId(1), NodeId(2), NodeId(3)];
        let leased = |lease_ms| {
            let follower = pong(RaftRole::Follower, 4, Some(1)).unwrap();
            Some(Pong { lease_ms: Some(lease_ms), ..follower })
        };
        let seen_from_3 = |first, second| {
            let answers = [(NodeId(1), first, 0.0), (NodeId(2), second, 0.0), (NodeId(3), leased(900), 0.0)];
            unreachable_leader(&answers, &voters, NodeId(3))
        };
        assert_eq!(seen_from_3(None, leased(900)), Some(NodeId(1)));
        assert_eq!(seen_from_3(None, leased(0)), None, "the follower has no lease");
        assert_eq!(seen_from_3(None, None), None, "the local lease does not count");
        assert_eq!(
            seen_from_3(pong(RaftRole::Follower, 5, None), leased(900)),
            None,
            "node 1 is not the leader"
        );
    }

    #[test]
    fn the_leader_is_the_node_that_a_majority_follows() {
        let voters = [NodeId(1), NodeId(2), NodeId(3)];
        let mut answers = vec![
            (NodeId(1), pong(RaftRole::Leader, 4, Some(1)), 0.0),
            (NodeId(2), pong(RaftRole::Follower, 4, Some(1)), 0.0),
            (NodeId(3), None, 0.0),
        ];
        assert_eq!(leader_of(&answers, &voters), Some(NodeId(1)));
        answers[1].1 = None;
        assert_eq!(leader_of(&answers, &voters), None);
        answers[2].1 = pong(RaftRole::Leader, 5, Some(3));
        answers[1].1 = pong(RaftRole::Follower, 5, Some(3));
        assert_eq!(leader_of(&answers, &voters), Some(NodeId(3)));
    }
}
