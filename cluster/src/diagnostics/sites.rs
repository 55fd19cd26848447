//! The `doctor` checks of the layout: whether each site may be lost, and whether a witness leads.

use std::collections::BTreeSet;

use tandem_state::Role;

use crate::diagnostics::doctor::{Finding, Level};
use crate::diagnostics::status::{MemberState, NodeStatus, RaftRole, Status};

const GUIDE: &str = "docs/guide/two-sites.md";

/// The properties of a member that decide whether a site may be lost.
struct Member<'a> {
    name: &'a str,
    site: &'a str,
    is_witness: bool,
    votes: bool,
    is_up: bool,
}

impl<'a> Member<'a> {
    fn of(node: &'a NodeStatus) -> Member<'a> {
        Member {
            name: &node.name,
            site: &node.site,
            is_witness: node.role == Role::Witness,
            votes: node.raft != RaftRole::Learner,
            is_up: node.state == MemberState::Up && node.raft != RaftRole::Unreachable,
        }
    }
}

/// One finding for each site if there are several, and one if a witness leads. Empty without a quorum, which the check
/// `quorum` reports.
pub(super) fn findings(status: &Status) -> Vec<Finding> {
    if !status.quorum {
        return Vec::new();
    }
    let known = status.nodes.iter().filter(|node| !node.site.is_empty());
    let members: Vec<Member<'_>> = known.map(Member::of).collect();
    let sites: BTreeSet<&str> = members.iter().map(|member| member.site).collect();
    // A site without voters is not listed, and the quorum does not need it.
    let keeps_quorum = |name: &str| status.survives.site.get(name).copied().unwrap_or(true);
    let checked = sites.iter().copied().filter(|_| sites.len() > 1);
    let of_sites = checked.map(|name| site(name, keeps_quorum(name), &members));
    of_sites.chain(leader(status.leader.as_deref(), &members)).collect()
}

fn site(name: &str, keeps_quorum: bool, members: &[Member<'_>]) -> Finding {
    let check = format!("site {name}");
    let others: Vec<&Member<'_>> = members.iter().filter(|member| member.site != name).collect();
    let takes_calls = others.iter().any(|member| member.is_up && !member.is_witness);
    let is_in_service = members.iter().any(|member| member.site == name && member.is_up);
    let what = match (keeps_quorum, takes_calls) {
        (true, true) if !is_in_service => {
            return Finding::ok(&check, "is out of service: the other sites keep the quorum and take calls");
        }
        (true, true) => {
            return Finding::ok(&check, "may be lost: the other sites keep the quorum and take calls");
        }
        (true, false) => "must not be lost: no other site has a full node that takes calls",
        (false, _) => "must not be lost: the other sites would have no quorum",
    };
    let voters = members.iter().filter(|member| member.votes).count();
    let absent: Vec<&str> = others.iter().filter(|member| !member.is_up).map(|member| member.name).collect();
    let todo = if others.iter().filter(|member| member.votes).count() <= voters / 2 {
        format!(
            "keep fewer than half of the voters at {name}, such as with a witness at a third site: {GUIDE}"
        )
    } else if others.iter().all(|member| member.is_witness) {
        format!("add a full node at another site: {GUIDE}")
    } else if absent.is_empty() {
        "a voter at another site does not keep up: see `tandem cluster status`".to_owned()
    } else {
        format!("return {} to service: see `tandem cluster status`", absent.join(", "))
    };
    Finding::bad(&check, Level::Warning, what, todo)
}

fn leader(name: Option<&str>, members: &[Member<'_>]) -> Option<Finding> {
    let witness = members.iter().find(|member| member.is_witness && Some(member.name) == name)?;
    let what =
        format!("the witness {} is leader: invoices, e-mail, CDR feeds and webhooks wait", witness.name);
    let todo = "if this lasts, no full node is fit to lead: check their disks and clocks";
    Some(Finding::bad("leader", Level::Warning, what, todo))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Voters that are up. A name that starts with `w` is a witness.
    fn members(nodes: &[(&'static str, &'static str)]) -> Vec<Member<'static>> {
        let mut members = Vec::new();
        for &(name, site) in nodes {
            members.push(Member { name, site, is_witness: name.starts_with('w'), votes: true, is_up: true });
        }
        members
    }

    #[test]
    fn with_a_witness_each_site_may_be_lost_until_a_node_is_down() {
        let mut all = members(&[("n1", "east"), ("n2", "west"), ("w1", "north")]);
        for name in ["east", "west", "north"] {
            assert_eq!(site(name, true, &all).level, Level::Ok, "{name}");
        }
        all[2].is_up = false;
        assert!(site("north", true, &all).what.starts_with("is out of service"));
        let east = site("east", false, &all);
        assert_eq!((east.check.as_str(), east.level), ("site east", Level::Warning));
        assert!(east.todo.starts_with("return w1 to service"), "{east:?}");
    }

    #[test]
    fn a_site_with_half_of_the_voters_needs_another_layout() {
        let three = members(&[("n1", "east"), ("n2", "east"), ("n3", "west")]);
        let four = members(&[("n1", "east"), ("n2", "east"), ("n3", "west"), ("n4", "west")]);
        for all in [three, four] {
            let east = site("east", false, &all);
            assert!(
                east.what.contains("no quorum") && east.todo.contains("a witness at a third site"),
                "{east:?}"
            );
        }
    }

    #[test]
    fn a_quorum_of_witnesses_takes_no_calls() {
        let east = site("east", true, &members(&[("n1", "east"), ("w1", "west"), ("w2", "north")]));
        assert_eq!(east.level, Level::Warning);
        assert!(east.todo.starts_with("add a full node"), "{east:?}");
    }

    #[test]
    fn only_a_leading_witness_is_reported() {
        let all = members(&[("n1", "east"), ("w1", "north")]);
        assert_eq!((leader(Some("n1"), &all), leader(None, &all)), (None, None));
        assert_eq!(leader(Some("w1"), &all).map(|finding| finding.level), Some(Level::Warning));
    }
}
