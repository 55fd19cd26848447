//! Checks whether a node may propose commands, take calls, and serve the flows of phones.

use tandem_callflow::reason;

use super::{NodeRecord, Role};
use crate::apply::ApplyStep;
use crate::bounds;
use crate::ids::{NodeEpoch, NodeId};
use crate::nodes::Nodes;
use crate::outcome::Refusal;
use crate::registrations::{Flow, FlowEntry};

impl Nodes {
    /// The proposing node, if it has announced this incarnation, `epoch` is its current epoch, and its lease is active.
    pub(crate) fn acting_node(&self, step: &ApplyStep<'_>, epoch: NodeEpoch) -> Result<&NodeRecord, Refusal> {
        let node = self.announced_node(step, epoch)?;
        if !self.leases.get(&node.id).is_some_and(|lease| lease.is_active) {
            return Err(Refusal::NoLease { epoch });
        }
        Ok(node)
    }

    /// The proposing node, if it has announced this incarnation and `epoch` is its current epoch.
    pub(crate) fn announced_node(
        &self,
        step: &ApplyStep<'_>,
        epoch: NodeEpoch,
    ) -> Result<&NodeRecord, Refusal> {
        let node = self.proposing_node(step)?;
        if node.epoch != epoch {
            return Err(Refusal::StaleNodeEpoch { current: node.epoch });
        }
        Ok(node)
    }

    /// The proposing node, if it has announced this incarnation.
    pub(crate) fn proposing_node(&self, step: &ApplyStep<'_>) -> Result<&NodeRecord, Refusal> {
        let none = Refusal::StaleNodeEpoch { current: NodeEpoch(0) };
        let node = self.records.get(&step.origin.node).ok_or(none)?;
        if node.incarnation != step.origin.incarnation {
            return Err(bounds::invalid(
                "origin.incarnation",
                reason!(WrongState, "has not been announced by NodeStarted"),
            ));
        }
        Ok(node)
    }

    /// Whether the node is a full node, has a lease and is not draining.
    pub(crate) fn takes_calls(&self, node: NodeId) -> bool {
        self.is_live(node) && self.records.get(&node).is_some_and(|record| !record.draining)
    }

    pub(crate) fn is_live(&self, node: NodeId) -> bool {
        self.records.get(&node).is_some_and(|record| record.role == Role::Full) && !self.is_down(node)
    }

    /// The node that currently serves a flow. UDP datagrams to a service address reach the address's holder.
    pub fn holder_of(&self, flow: &Flow) -> NodeId {
        self.holder_at(flow.entry())
    }

    pub(crate) fn holder_at(&self, entry: FlowEntry) -> NodeId {
        let address = entry.address.and_then(|address| self.service_addresses.get(&address));
        address.map_or(entry.node, |address| address.holder)
    }

    /// Whether the flow moves between nodes with its service address.
    pub fn is_at_service_address(&self, flow: &Flow) -> bool {
        !flow.is_connection() && self.service_addresses.contains_key(&flow.local.ip())
    }

    /// Whether the node that serves a flow holds a lease.
    pub fn is_flow_up(&self, flow: &Flow) -> bool {
        !self.is_down(self.holder_of(flow))
    }

    /// The site of the node that serves a flow.
    pub fn site_of(&self, flow: &Flow) -> Option<&str> {
        self.records.get(&self.holder_of(flow)).map(|node| node.site.as_str())
    }
}
