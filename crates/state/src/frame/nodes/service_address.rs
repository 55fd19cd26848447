//! Service addresses: floating SIP IPs that fail over within a site.
//!
//! The log entry that ends a node's lease also gives its addresses to another node of the site that has service
//! addresses itself. The NAT mappings of phones therefore stay valid, and no binding is rewritten. A draining node
//! gives up its addresses on a `Drain` that arrives when it has no calls.

use std::net::IpAddr;

use tandem_callflow::reason;

use crate::apply::ApplyStep;
use crate::bounds::{ADDRESSES_MAX, DISPLAY_NAME_MAX, check_len, invalid};
use crate::calls::Calls;
use crate::event::{AddressMove, EventKind};
use crate::ids::*;
use crate::nodes::{NodeRecord, Nodes, ServiceAddress};
use crate::outcome::{Outcome, Refusal, Reply};

impl Nodes {
    pub(crate) fn serve_sip(
        &mut self,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        node_epoch: NodeEpoch,
        addresses: &[IpAddr],
    ) -> Outcome {
        let node = self.acting_node(step, node_epoch)?.id;
        if addresses.len() > ADDRESSES_MAX {
            return Err(invalid("addresses", reason!(BadList, "are more than {ADDRESSES_MAX}")));
        }
        let taken =
            |address: &&IpAddr| self.service_addresses.get(*address).is_some_and(|known| known.home != node);
        if let Some(address) = addresses.iter().find(taken) {
            let home = self.service_addresses.get(address).map_or(node, |known| known.home);
            return Err(Refusal::Taken { what: format!("address {address}"), owner: format!("node {home}") });
        }
        for former in
            self.addresses_where(|address, known| known.home == node && !addresses.contains(&address))
        {
            self.service_addresses.remove(&former);
        }
        for address in addresses {
            self.service_addresses.entry(*address).or_insert(ServiceAddress { home: node, holder: node });
        }
        self.return_addresses(calls, step, node);
        if !addresses.is_empty() {
            let is_left =
                |_, known: &ServiceAddress| self.is_down(known.holder) && self.share_a_site(known.home, node);
            for address in self.addresses_where(is_left) {
                self.move_address(step, address, node);
            }
        }
        step.event(None, EventKind::NodeServing(node));
        Ok(Reply::Done)
    }

    /// Moves the addresses of a drained node to a node of the same site that accepts calls, if there is one.
    pub(crate) fn drain_addresses(&mut self, calls: &Calls, step: &mut ApplyStep<'_>, node: NodeId) {
        if !self.is_node_draining(calls, node) {
            return;
        }
        for address in self.addresses_where(|_, known| known.holder == node) {
            if let Some(successor) =
                self.address_successor(address, node).filter(|successor| self.takes_calls(*successor))
            {
                self.move_address(step, address, successor);
            }
        }
    }

    /// Returns a node's own addresses to it, unless it is drained and a live node holds them.
    pub(crate) fn return_addresses(&mut self, calls: &Calls, step: &mut ApplyStep<'_>, node: NodeId) {
        for address in self.addresses_where(|_, known| known.home == node) {
            let holder = self.service_addresses.get(&address).map(|known| known.holder);
            if !self.is_node_draining(calls, node) || holder.is_none_or(|holder| !self.is_live(holder)) {
                self.move_address(step, address, node);
            }
        }
    }

    fn is_node_draining(&self, calls: &Calls, node: NodeId) -> bool {
        let is_draining = self.records.get(&node).is_some_and(|record| record.draining);
        is_draining && !calls.active().values().any(|call| call.owner == node)
    }

    /// Fails over the addresses that a lost node held. If the site has no candidate, they wait for the next node that
    /// starts serving.
    pub(crate) fn fail_over_addresses(&mut self, step: &mut ApplyStep<'_>, node: NodeId) {
        for address in self.addresses_where(|_, known| known.holder == node) {
            if let Some(successor) = self.address_successor(address, node) {
                self.move_address(step, address, successor);
            }
        }
    }

    /// Deletes the addresses of a removed node, and returns those that it held for others to their homes.
    pub(crate) fn remove_addresses(&mut self, node: NodeId) {
        for address in self.addresses_where(|_, known| known.home == node) {
            self.service_addresses.remove(&address);
        }
        for address in self.addresses_where(|_, known| known.holder == node) {
            if let Some(known) = self.service_addresses.get_mut(&address) {
                known.holder = known.home;
            }
        }
    }

    /// Selects the next holder among the live nodes of the address's site that have service addresses. Prefers a node
    /// that has the address's family, then one that is not draining, then the home node, then the node that holds the
    /// fewest.
    fn address_successor(&self, address: IpAddr, lost: NodeId) -> Option<NodeId> {
        let home = self.service_addresses.get(&address)?.home;
        let can_hold = |node: NodeId| self.service_addresses.values().any(|known| known.home == node);
        let successors = self.records.values().filter(|record| record.id != lost && self.is_live(record.id));
        let successors =
            successors.filter(|record| self.share_a_site(record.id, home) && can_hold(record.id));
        let load =
            |node: NodeId| self.service_addresses.values().filter(|known| known.holder == node).count();
        let order = |record: &&NodeRecord| {
            (
                record.lacks_family(address.is_ipv6()),
                record.draining,
                record.id != home,
                load(record.id),
                record.id,
            )
        };
        successors.min_by_key(order).map(|record| record.id)
    }

    /// Whether another node could take this address if `holder` were lost. If none could, `holder` may keep the address
    /// without a lease.
    pub fn can_address_move(&self, address: IpAddr, holder: NodeId) -> bool {
        let Some(home) = self.service_addresses.get(&address).map(|known| known.home) else {
            return false;
        };
        self.service_addresses
            .values()
            .any(|other| other.home != holder && self.share_a_site(other.home, home))
    }

    fn share_a_site(&self, one: NodeId, other: NodeId) -> bool {
        let site = |node: NodeId| self.records.get(&node).map(|record| record.site.as_str());
        site(one) == site(other)
    }

    fn addresses_where(&self, filter: impl Fn(IpAddr, &ServiceAddress) -> bool) -> Vec<IpAddr> {
        self.service_addresses
            .iter()
            .filter(|(address, known)| filter(**address, known))
            .map(|(address, _)| *address)
            .collect()
    }

    fn move_address(&mut self, step: &mut ApplyStep<'_>, address: IpAddr, to: NodeId) {
        let Some(known) = self.service_addresses.get_mut(&address) else { return };
        let from = std::mem::replace(&mut known.holder, to);
        if from != to {
            step.event(None, EventKind::AddressMoved(AddressMove { address, from, to }));
        }
    }
}

impl Nodes {
    pub(crate) fn drain(
        &mut self,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        node: NodeId,
        on: bool,
        reason: &str,
    ) -> Outcome {
        check_len("reason", reason, DISPLAY_NAME_MAX)?;
        let record = self
            .records
            .get_mut(&node)
            .ok_or_else(|| invalid("node", reason!(UnknownReference, "no such node")))?;
        record.drain_reason = if on { reason.to_owned() } else { String::new() };
        if std::mem::replace(&mut record.draining, on) != on {
            step.event(None, EventKind::NodeDraining(node, on));
        }
        match on {
            true => self.drain_addresses(calls, step, node),
            false => self.return_addresses(calls, step, node),
        }
        Ok(Reply::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::CallChange;
    use crate::command::Command;
    use crate::fixture::*;
    use crate::tables::State;

    const OWN: [&str; 2] = ["192.0.2.11", "192.0.2.12"];

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    fn serve(node: u64, epoch: u64, seq: u64, addresses: &[&str]) -> crate::Proposal {
        let addresses = addresses.iter().map(|text| ip(text)).collect();
        propose(node, seq, Command::ServeSip { node_epoch: NodeEpoch(epoch), addresses })
    }

    /// Nodes 1 and 2 in one site, each with a service address.
    fn serving() -> State {
        let mut state = started();
        state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
        for (node, address) in (1..).zip(OWN) {
            let applied = run(&mut state, serve(node, 1, 70, &[address]));
            assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
            assert_eq!(applied.events[0].kind, EventKind::NodeServing(NodeId(node)));
        }
        state
    }

    fn holders(state: &State) -> Vec<u64> {
        state.nodes.service_addresses.values().map(|known| known.holder.0).collect()
    }

    fn moves(applied: &crate::Applied) -> Vec<(IpAddr, u64, u64)> {
        let moved = applied.events.iter().filter_map(|event| match &event.kind {
            EventKind::AddressMoved(moved) => Some((moved.address, moved.from.0, moved.to.0)),
            _ => None,
        });
        moved.collect()
    }

    #[test]
    fn an_address_fails_over_when_the_lease_ends_and_returns_when_its_home_serves() {
        let mut state = serving();
        let ended = run(&mut state, propose(2, 0, end_lease(1, 1, 1)));
        assert_eq!(moves(&ended), [(ip(OWN[0]), 1, 2)]);
        assert_eq!(holders(&state), [2, 2]);
        run(&mut state, propose(1, 0, renew(2, 2)));
        assert_eq!(holders(&state), [2, 2], "its sockets are not open yet");
        let back = run(&mut state, serve(1, 2, 71, &OWN[..1]));
        assert_eq!(moves(&back), [(ip(OWN[0]), 2, 1)]);
    }

    #[test]
    fn a_drained_node_gives_up_its_address_and_regains_it_when_undrained() {
        let mut state = serving();
        let mut seq = 90;
        let mut drain = |node: u64, on: bool| {
            seq += 1;
            propose(
                node,
                seq,
                Command::Drain { node: NodeId(node), on, reason: String::new(), is_repeat: false },
            )
        };
        run(&mut state, propose(1, 76, create_call(1)));
        run(&mut state, drain(1, true));
        assert_eq!(holders(&state), [1, 2], "the phones of an active call use this address");
        run(&mut state, propose(1, 77, end_call(1, CallChange::default())));
        assert_eq!(holders(&state), [1, 2], "the address moves only on the next Drain");
        assert_eq!(moves(&run(&mut state, drain(1, true))), [(ip(OWN[0]), 1, 2)]);
        run(&mut state, serve(1, 1, 78, &OWN[..1]));
        assert_eq!(holders(&state), [2, 2], "the node is still drained");
        assert_eq!(moves(&run(&mut state, drain(1, false))), [(ip(OWN[0]), 2, 1)]);

        assert_eq!(moves(&run(&mut state, drain(1, true))), [(ip(OWN[0]), 1, 2)], "it has no calls");
        run(&mut state, drain(2, true));
        assert_eq!(holders(&state), [2, 2], "no other node of the site accepts calls");
    }

    #[test]
    fn a_repeated_drain_releases_the_address_and_never_undoes_an_undrain() {
        let mut state = serving();
        state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
        let drain = |seq: u64, on: bool, is_repeat: bool| {
            propose(1, seq, Command::Drain { node: NodeId(1), on, reason: String::new(), is_repeat })
        };
        run(&mut state, propose(1, 76, create_call(1)));
        run(&mut state, drain(77, true, false));
        run(&mut state, propose(1, 78, end_call(1, CallChange::default())));
        assert_eq!(moves(&run(&mut state, drain(79, true, true))), [(ip(OWN[0]), 1, 2)]);

        run(&mut state, drain(80, false, false));
        assert!(run(&mut state, drain(81, true, true)).outcomes[0].is_ok());
        assert!(!state.nodes.records()[&NodeId(1)].draining);
        assert_eq!(holders(&state), [1, 2]);
    }

    #[test]
    fn a_binding_by_a_service_address_follows_it_without_being_rewritten() {
        let mut state = serving();
        let local = std::net::SocketAddr::new(ip(OWN[0]), 5060);
        let by_address = |node: u64, cseq: u32, replaces| {
            let Command::Bind { node_epoch, mut binding, .. } = bind("101", cseq) else { panic!("no Bind") };
            binding.flow.local = local;
            propose(node, 80 + u64::from(cseq), Command::Bind { node_epoch, binding, replaces })
        };
        assert!(run(&mut state, by_address(1, 1, None)).outcomes[0].is_ok());
        let before = state.registrations.bindings().clone();
        run(&mut state, propose(2, 0, end_lease(1, 1, 1)));
        assert_eq!(
            (
                state.registrations.bindings().clone(),
                state.registrations.bindings_at(&state.nodes, NodeId(1)),
                state.registrations.bindings_at(&state.nodes, NodeId(2))
            ),
            (before, 0, 1)
        );
        let revision = state.registrations.bindings().values().next().unwrap().revision;
        assert!(
            run(&mut state, by_address(2, 2, Some(revision))).outcomes[0].is_ok(),
            "the address's holder may change the binding"
        );
    }

    #[test]
    fn a_node_without_a_service_address_or_at_another_site_takes_none() {
        let mut state = started();
        state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
        run(&mut state, serve(1, 1, 70, &OWN[..1]));
        let ended = run(&mut state, propose(2, 0, end_lease(1, 1, 1)));
        assert_eq!((moves(&ended), holders(&state)), (vec![], vec![1]), "node 2 has no [service]");
        let late = run(&mut state, serve(2, 1, 71, &OWN[1..]));
        assert_eq!(moves(&late), [(ip(OWN[0]), 1, 2)], "the next serving node takes an orphaned address");

        let mut state = serving();
        state.nodes.records.get_mut(&NodeId(2)).unwrap().site = "west".into();
        let ended = run(&mut state, propose(2, 0, end_lease(1, 1, 1)));
        assert_eq!((moves(&ended), holders(&state)), (vec![], vec![1, 2]));
    }

    #[test]
    fn an_address_can_move_only_where_its_site_has_another_node_with_a_service_address() {
        let mut state = serving();
        assert!(state.nodes.can_address_move(ip(OWN[0]), NodeId(1)));
        run(&mut state, propose(2, 0, end_lease(1, 1, 1)));
        assert!(state.nodes.can_address_move(ip(OWN[0]), NodeId(2)), "its home may come back");
        state.nodes.records.get_mut(&NodeId(2)).unwrap().site = "west".into();
        assert!(!state.nodes.can_address_move(ip(OWN[1]), NodeId(2)));
    }

    #[test]
    fn an_address_has_one_home_and_is_removed_with_it() {
        let mut state = serving();
        let twice = run(&mut state, serve(2, 1, 72, &OWN)).outcomes;
        assert_eq!(
            twice,
            [Err(Refusal::Taken {
                what: format!("address {}", OWN[0]),
                owner: format!("node {}", NodeId(1))
            })]
        );
        run(&mut state, serve(2, 1, 73, &["2001:db8::1"]));
        assert_eq!(
            state.nodes.service_addresses.keys().copied().collect::<Vec<_>>(),
            [ip(OWN[0]), ip("2001:db8::1")]
        );
        run(&mut state, propose(2, 74, Command::NodeRemoved { node: NodeId(1) }));
        assert_eq!(state.nodes.service_addresses.keys().copied().collect::<Vec<_>>(), [ip("2001:db8::1")]);
    }
}
