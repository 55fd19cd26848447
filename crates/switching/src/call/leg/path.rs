//! The path of a leg's requests to its peer.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;

use tandem_state::Flow;

use crate::routing::teams::TeamsLine;

/// A signalling path to a leg's peer: a flow and its local address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignallingPath {
    pub flow: Flow,
    /// The `host:port` under which the peer knows the flow's node.
    pub sent_by: String,
    /// The flow may be that of another phone of the extension, whose 481 says nothing about the dialog.
    pub is_guess: bool,
}

/// The path in use, and those to try after it.
#[derive(Debug, Clone)]
pub(in crate::call) struct PeerPath {
    current: SignallingPath,
    others: VecDeque<SignallingPath>,
    /// Set if the peer is Microsoft Teams, which must get Tandem's FQDN in Via and Contact on every path.
    teams: Option<Arc<TeamsLine>>,
}

impl PeerPath {
    pub(super) fn new(flow: Flow, sent_by: String) -> PeerPath {
        let current = SignallingPath { flow, sent_by, is_guess: false };
        PeerPath { current, others: VecDeque::new(), teams: None }
    }

    pub(in crate::call) fn set_teams(&mut self, line: Option<Arc<TeamsLine>>) {
        self.teams = line;
        self.use_teams_name();
    }

    pub(in crate::call) fn is_teams(&self) -> bool {
        self.teams.is_some()
    }

    fn use_teams_name(&mut self) {
        if let Some(line) = &self.teams {
            self.current.sent_by = line.sent_by(&self.current.flow);
        }
    }

    /// Starts again on this flow, for a new INVITE.
    pub(in crate::call) fn turn_to(&mut self, flow: Flow, sent_by: String) {
        self.replace(vec![SignallingPath { flow, sent_by, is_guess: false }]);
    }

    pub(in crate::call) fn flow(&self) -> &Flow {
        &self.current.flow
    }

    pub(in crate::call) fn sent_by(&self) -> &str {
        &self.current.sent_by
    }

    pub(in crate::call) fn is_guess(&self) -> bool {
        self.current.is_guess
    }

    /// Replaces the paths after a failover. Without any, the lost flow stays, for which the node may find another.
    pub(in crate::call) fn replace(&mut self, paths: Vec<SignallingPath>) {
        self.others = paths.into();
        match self.others.pop_front() {
            Some(best) => self.current = best,
            None => self.current.is_guess = true,
        }
        self.use_teams_name();
    }

    /// Adds a path, and returns whether it is now in use. A guess does not displace a known path.
    pub(in crate::call) fn add(&mut self, path: SignallingPath) -> bool {
        self.others.retain(|known| known.flow != path.flow);
        if path.is_guess && !self.is_guess() {
            self.others.push_back(path);
            return false;
        }
        let former = std::mem::replace(&mut self.current, path);
        if former.flow != self.current.flow && !former.sent_by.is_empty() {
            self.others.push_front(former);
        }
        true
    }

    /// Turns to the next path, because the one in use has failed.
    pub(in crate::call) fn rotate(&mut self) {
        if let Some(next) = self.others.pop_front() {
            self.others.push_back(std::mem::replace(&mut self.current, next));
        }
        self.use_teams_name();
    }

    /// The peer has shown on the path in use that it has the dialog.
    pub(in crate::call) fn confirm(&mut self) {
        self.current.is_guess = false;
    }

    /// Continues on the flow of the peer's request. Its local address names this node if no path was known, or if
    /// the peer has changed its address family.
    pub(in crate::call) fn follow(&mut self, flow: Flow) {
        let named =
            self.current.sent_by.parse::<SocketAddr>().ok().filter(|_| !flow.local.ip().is_unspecified());
        if self.current.sent_by.is_empty()
            || named.is_some_and(|named| named.is_ipv4() != flow.local.is_ipv4())
        {
            self.current.sent_by = flow.local.to_string();
        }
        (self.current.flow, self.current.is_guess) = (flow, false);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::flow;

    fn path(connection: u64, is_guess: bool) -> SignallingPath {
        SignallingPath { flow: flow(connection), sent_by: "192.0.2.9:5060".into(), is_guess }
    }

    #[test]
    fn a_guess_waits_behind_a_known_path_and_a_lost_path_is_one() {
        let mut known = PeerPath::new(flow(1), String::new());
        known.replace(Vec::new());
        assert!(known.is_guess() && known.add(path(2, true)) && known.add(path(3, false)));
        assert!(!known.add(path(4, true)));
        let tried = std::iter::repeat_with(|| {
            let connection = known.flow().connection;
            known.rotate();
            connection
        });
        assert_eq!(tried.take(4).collect::<Vec<_>>(), [3, 2, 4, 3]);
    }

    #[test]
    fn a_peer_that_changes_its_address_family_gets_an_address_of_the_new_one() {
        for (before, after) in
            [("[2001:db8::1]:5060", "127.0.0.1:5060"), ("n1.example:5060", "n1.example:5060")]
        {
            let mut known = PeerPath::new(flow(1), before.into());
            known.follow(flow(2));
            assert_eq!(known.sent_by(), after);
        }
    }
}
