//! Leader placement. The leader belongs at the site with most voters: a commit then needs no trip to another site, and
//! losing a smaller site causes no election.
//!
//! A leader at another site transfers leadership there after `Timing::preferred_site_after` without interruption. A
//! manual `transfer-leader` to another site therefore lasts only that long.

use std::collections::BTreeMap;

use tandem_state::NodeId;
use tokio::time::Instant;

use crate::membership::member::MemberResponse;
use crate::node::Node;

/// A voter and its site.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Voter {
    id: NodeId,
    site: String,
}

/// The site with most voters; the first by name on a tie. `None` if all sites have equally many voters.
fn preferred_site(voters: &[Voter]) -> Option<&str> {
    let mut sites: BTreeMap<&str, usize> = BTreeMap::new();
    for voter in voters {
        *sites.entry(&voter.site).or_default() += 1;
    }
    let most = *sites.values().max()?;
    let differs = sites.values().any(|count| *count < most);
    sites.into_iter().find(|(_, count)| differs && *count == most).map(|(site, _)| site)
}

/// The voters that should lead instead of `leader`. Empty if it is at the preferred site.
fn preferred_leaders(voters: &[Voter], leader: NodeId) -> Vec<NodeId> {
    let Some(preferred_site) = preferred_site(voters) else { return Vec::new() };
    let is_preferred = |id: NodeId| voters.iter().any(|voter| voter.id == id && voter.site == preferred_site);
    if is_preferred(leader) {
        return Vec::new();
    }
    voters.iter().map(|voter| voter.id).filter(|id| is_preferred(*id)).collect()
}

/// The time since which this node has led without interruption.
#[derive(Debug, Default)]
pub(crate) struct Tenure(Option<Instant>);

impl Tenure {
    pub(crate) fn reset(&mut self) {
        self.0 = None;
    }
}

impl Node {
    /// On the leader, transfers leadership to the preferred site when that is due. After a failure it waits the same
    /// time again.
    pub(crate) async fn transfer_to_preferred_site(&self, tenure: &mut Tenure) {
        if tenure.0.get_or_insert_with(Instant::now).elapsed() < self.timing.preferred_site_after {
            return;
        }
        tenure.0 = Some(Instant::now());
        let mut preferred_leaders = preferred_leaders(&self.voters_by_site(), self.id());
        preferred_leaders.retain(|id| !self.is_known_witness(*id));
        if preferred_leaders.is_empty() {
            return;
        }
        // A node with a skewed clock, one that has stepped back, or one that lacks history would give up leadership
        // again.
        let probes = self.probe_peers().await;
        preferred_leaders.retain(|id| {
            !probes
                .iter()
                .any(|(peer, probe)| peer == id && (probe.pong.has_stepped_back || probe.pong.lacks_history))
        });
        let skewed = self.skewed_clocks(&probes);
        for to in preferred_leaders.into_iter().filter(|id| !skewed.contains_key(id)) {
            match self.transfer_leadership_to(to).await {
                Ok(MemberResponse::Done) => {
                    tracing::info!(node = %to, "transferred leadership to the site with most voters");
                    return;
                }
                other => {
                    tracing::info!(node = %to, ?other, "cannot transfer leadership to the site with most voters")
                }
            }
        }
    }

    fn voters_by_site(&self) -> Vec<Voter> {
        let view = self.shared.view.load();
        let site =
            |id: NodeId| view.nodes.records().get(&id).map_or_else(String::new, |record| record.site.clone());
        self.voters().map(|id| Voter { id, site: site(id) }).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(sites: &[&str]) -> Vec<Voter> {
        sites.iter().zip(1..).map(|(site, id)| Voter { id: NodeId(id), site: (*site).to_owned() }).collect()
    }

    #[test]
    fn the_site_with_most_voters_is_preferred() {
        let three = voters(&["east", "east", "west"]);
        assert_eq!(preferred_leaders(&three, NodeId(3)), [NodeId(1), NodeId(2)]);
        assert_eq!(preferred_leaders(&three, NodeId(1)), []);
    }

    #[test]
    fn sites_with_equally_many_voters_leave_the_leader_where_it_is() {
        for sites in [&["here", "here", "here"][..], &["a", "b", "c"], &["a", "b"], &["a"], &[]] {
            assert_eq!(preferred_leaders(&voters(sites), NodeId(1)), [], "{sites:?}");
        }
    }

    #[test]
    fn of_two_large_sites_the_first_by_name_is_preferred_over_a_small_one() {
        assert_eq!(preferred_leaders(&voters(&["b", "b", "a", "a", "c"]), NodeId(5)), [NodeId(3), NodeId(4)]);
    }
}
