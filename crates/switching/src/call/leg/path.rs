//! The path of a leg's requests to its peer.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_state::Flow;

use crate::endpoint::nat;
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
    /// Only the address that the peer sends from reaches it.
    is_behind_nat: bool,
    /// The host that a carrier's route set names has failed, so requests go to the path's own address.
    avoids_route_set: bool,
    /// The peer's 2xx that has come again since our ACK last changed its way, by its CSeq.
    repeated_2xx: Option<u32>,
    /// Our BYE has had its second way.
    has_repeated_bye: bool,
}

impl PeerPath {
    pub(super) fn new(flow: Flow, sent_by: String) -> PeerPath {
        let current = SignallingPath { flow, sent_by, is_guess: false };
        PeerPath {
            current,
            others: VecDeque::new(),
            teams: None,
            is_behind_nat: false,
            avoids_route_set: false,
            repeated_2xx: None,
            has_repeated_bye: false,
        }
    }

    /// A `Via` with a host name, as a carrier's proxy may have, shows nothing.
    pub(in crate::call) fn detect_nat(&mut self, flow: &Flow, request: &Message) {
        let has_address = request.via_top().host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
        self.is_behind_nat = has_address && !flow.is_connection() && nat::is_behind_nat(flow, request);
    }

    pub(super) fn follows_route_set(&self) -> bool {
        !self.is_behind_nat && !self.avoids_route_set
    }

    /// One lost ACK is usual. After two, the next takes the other way.
    pub(in crate::call) fn on_repeated_2xx(&mut self, cseq: u32) {
        if self.repeated_2xx.take() == Some(cseq) {
            self.avoids_route_set = !self.avoids_route_set;
        } else {
            self.repeated_2xx = Some(cseq);
        }
    }

    /// Turns to another way for a BYE that has failed, once. A carrier bills until it gets one.
    pub(in crate::call) fn turn_for_bye(&mut self, was_routed: bool) -> bool {
        let has_way = was_routed || !self.others.is_empty();
        let turns = has_way && !std::mem::replace(&mut self.has_repeated_bye, true);
        turns.then(|| self.rotate()).is_some()
    }

    /// Keeps a path for when the one in use fails.
    pub(in crate::call) fn keep_spare(&mut self, path: SignallingPath) {
        self.others.retain(|known| known.flow != path.flow);
        self.others.push_front(SignallingPath { is_guess: false, ..path });
    }

    /// Turns to the next path if there is one, because the peer refuses requests over this one.
    pub(in crate::call) fn leave(&mut self) {
        if !self.others.is_empty() {
            self.rotate();
        }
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
        } else {
            self.avoids_route_set = !self.avoids_route_set;
        }
        self.use_teams_name();
    }

    /// The peer has shown on the path in use that it has the dialog.
    pub(in crate::call) fn confirm(&mut self) {
        self.current.is_guess = false;
    }

    /// Continues on the flow of an ACK from a new connection or NAT mapping, and returns whether it is one. A phone
    /// without NAT may send from any port, and a dispatcher may pass its ACK to any node.
    pub(in crate::call) fn follow_ack(&mut self, flow: Flow, ack: &Message) -> bool {
        let known = &self.current.flow;
        let has_moved = (flow.node, flow.local, flow.transport) == (known.node, known.local, known.transport)
            && flow.remote != known.remote
            && !self.is_teams()
            && (flow.is_connection() || nat::is_behind_nat(&flow, ack));
        has_moved.then(|| self.follow(flow)).is_some()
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

    #[test]
    fn requests_follow_an_ack_from_a_new_nat_mapping() {
        for (via, follows) in [("10.0.0.7:5060", true), ("192.0.2.1:41000", false)] {
            let ack = format!(
                "ACK sip:b SIP/2.0\r\nVia: SIP/2.0/UDP {via};branch=z9hG4bK1;rport\r\nFrom: <sip:1@a>;tag=a\r\n\
                 To: <sip:2@b>;tag=b\r\nCall-ID: c1\r\nCSeq: 2 ACK\r\n\r\n"
            );
            let moved = Flow { remote: "192.0.2.1:41000".parse().unwrap(), ..flow(0) };
            let mut known = PeerPath::new(flow(0), "192.0.2.9:5060".into());
            known.follow_ack(moved.clone(), &Message::parse(ack.into()).unwrap());
            assert_eq!(*known.flow() == moved, follows, "{via}");
        }
    }
}
