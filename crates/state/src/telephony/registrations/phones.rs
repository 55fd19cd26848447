//! Phones that hold several bindings, such as one at each site.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{Binding, BindingKey, BindingRow, Flow};
use crate::calls::Calls;
use crate::config::Common;
use crate::ids::{LegId, NodeId, TenantId};
use crate::nodes::Nodes;
use crate::registrations::{Registrations, legacy};

impl Binding {
    /// Whether two bindings of one extension belong to one phone: they have its instance ID or its device credentials.
    pub fn is_same_phone(&self, other: &Binding) -> bool {
        let (one, other) = (&self.spec, &other.spec);
        match (&one.key, &other.key) {
            (BindingKey::Instance(one, _), BindingKey::Instance(other, _)) if one == other => true,
            _ => one.key == other.key || (!one.device.is_empty() && one.device == other.device),
        }
    }
}

impl Registrations {
    /// One binding for each phone of an extension, in key order: the newest one whose node is up, if there is any.
    pub fn phones_of<'a>(&'a self, nodes: &'a Nodes, tenant: TenantId, number: &str) -> Vec<&'a Binding> {
        let rank = |binding: &Binding| (nodes.is_flow_up(&binding.spec.flow), binding.revision);
        let mut phones: Vec<&Binding> = Vec::new();
        for binding in self.bindings_of(tenant, number) {
            match phones.iter_mut().find(|known| known.is_same_phone(binding)) {
                Some(known) if rank(binding) > rank(known) => *known = binding,
                Some(_) => {}
                None => phones.push(binding),
            }
        }
        phones
    }

    /// Moves each leg whose flow is lost with a node to another flow of the same phone. The lost bindings are removed
    /// next, and then nothing else relates the leg to that phone.
    pub(crate) fn move_legs_to_other_flows(
        &self,
        common: &Common,
        calls: &mut Calls,
        nodes: &Nodes,
        node: NodeId,
        lost: &[BindingRow],
    ) {
        if legacy::keeps_lost_flows(common) || calls.legs().is_empty() {
            return;
        }
        let lost = lost.iter().filter_map(|row| self.bindings.get(row));
        let others: BTreeMap<&Flow, &Flow> = lost
            .filter_map(|binding| Some((&binding.spec.flow, self.other_flow(nodes, binding, node)?)))
            .collect();
        let legs = calls.legs().values();
        let moves: Vec<(LegId, Flow)> =
            legs.filter_map(|leg| Some((leg.id, Flow::clone(others.get(&leg.flow)?)))).collect();
        for (id, flow) in moves {
            calls.move_leg_to_flow(id, flow);
        }
    }

    /// The phone's newest flow at another node that is up. A proxy's flow carries many phones, so it identifies none.
    fn other_flow<'a>(&'a self, nodes: &'a Nodes, lost: &Binding, node: NodeId) -> Option<&'a Flow> {
        let is_usable = |binding: &&Binding| {
            let flow = &binding.spec.flow;
            binding.spec.path.is_empty() && nodes.holder_of(flow) != node && nodes.is_flow_up(flow)
        };
        let bound = self.bindings_of(lost.spec.tenant, &lost.spec.number);
        let same = bound.filter(|binding| lost.spec.path.is_empty() && binding.is_same_phone(lost));
        same.filter(is_usable)
            .min_by_key(|binding| Reverse(binding.revision))
            .map(|binding| &binding.spec.flow)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Command;
    use crate::fixture::*;
    use crate::registrations::Transport;
    use crate::tables::State;

    /// Binds 101 over TCP at a node, as that flow of an instance.
    fn register(state: &mut State, node: u64, instance: &str) {
        let mut command = bind_tcp("101", 1);
        if let Command::Bind { binding, .. } = &mut command {
            binding.key = BindingKey::Instance(instance.into(), u32::try_from(node).unwrap());
            binding.flow = flow(node, Transport::Tcp);
        }
        let seq = 100 + state.position;
        assert!(run(state, propose(node, seq, command)).outcomes[0].is_ok());
    }

    /// The node of a leg's flow after the loss of node 1, at which the leg's phone `urn:a` is connected.
    fn flow_node_after_loss(apply_version: u16, instance_at_node_2: &str) -> NodeId {
        let mut state = started().at_version(apply_version);
        register(&mut state, 1, "urn:a");
        register(&mut state, 2, instance_at_node_2);
        run(&mut state, propose(2, 200, create_call(2)));
        state.calls.edit().legs.get_mut(&LegId(1_002)).unwrap().flow = flow(1, Transport::Tcp);
        run(&mut state, propose(2, 0, end_lease(1, 1, 1)));
        assert!(state.nodes.is_down(NodeId(1)));
        state.calls.legs()[&LegId(1_002)].flow.node
    }

    #[test]
    fn a_leg_follows_only_its_own_phone_to_another_node() {
        assert_eq!(flow_node_after_loss(4, "urn:a"), NodeId(2));
        assert_eq!(flow_node_after_loss(4, "urn:b"), NodeId(1));
        assert_eq!(flow_node_after_loss(3, "urn:a"), NodeId(1));
    }

    #[test]
    fn a_phone_is_listed_once_with_its_newest_flow_that_is_up() {
        let mut state = started();
        register(&mut state, 1, "urn:a");
        register(&mut state, 2, "urn:a");
        register(&mut state, 2, "urn:b");
        let nodes = |state: &State| -> Vec<u64> {
            state
                .registrations
                .phones_of(&state.nodes, TenantId(1), "101")
                .iter()
                .map(|binding| binding.spec.flow.node.0)
                .collect()
        };
        assert_eq!(nodes(&state), [2, 2]);
        state.nodes.edit().leases.remove(&NodeId(2));
        assert_eq!(nodes(&state), [1, 2]);
    }
}
