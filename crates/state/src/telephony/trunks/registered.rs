//! A trunk's registration at its carrier, as all nodes know it: the last result, its flow, and the node that holds it.

use super::{TrunkHealth, Trunks};
use crate::bounds::excerpt;
use crate::config::{Common, Trunk};
use crate::ids::{NodeId, TenantId};
use crate::nodes::Nodes;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::Flow;

impl Trunks {
    /// The SIP status with which a trunk's registration last failed, if the trunk registers and has not since
    /// succeeded.
    pub fn registration_failure(&self, common: &Common, trunk: &str) -> Option<u16> {
        let failure = self.health.get(trunk)?.registration_failure?;
        common.find::<Trunk>(TenantId::PROVIDER, trunk)?.is_registering(common).then_some(failure)
    }

    /// The flow over which a trunk that registers has last succeeded.
    pub fn registered_flow(&self, trunk: &Trunk) -> Option<&Flow> {
        self.registered_flows.get(&trunk.name).filter(|_| trunk.registers())
    }

    /// The node that registers a trunk with `source: registered`. It changes only if it must, because a carrier may tie
    /// its dialogs to the registered socket.
    pub fn holder(&self, nodes: &Nodes, trunk: &Trunk) -> Option<NodeId> {
        let flow = self.registered_flow(trunk);
        let present = flow.map(|flow| nodes.holder_of(flow)).filter(|node| nodes.is_live(*node));
        let is_served = flow.is_some_and(|flow| nodes.is_at_service_address(flow));
        let all = || nodes.records().keys().copied();
        let fit = present.filter(|node| is_served || nodes.takes_calls(*node));
        fit.or_else(|| all().find(|node| nodes.takes_calls(*node)))
            .or(present)
            .or_else(|| all().find(|node| nodes.is_live(*node)))
    }

    pub(crate) fn set_trunk_registration(
        &mut self,
        common: &Common,
        trunk: &str,
        failure: Option<u16>,
        flow: Option<&Flow>,
    ) -> Outcome {
        if common.find::<Trunk>(TenantId::PROVIDER, trunk).is_none() {
            return Err(Refusal::NoSuch(format!("trunk {}", excerpt(trunk))));
        }
        let health = TrunkHealth { registration_failure: failure, ..self.trunk_health(trunk) };
        self.health.insert(trunk.to_owned(), health);
        if let Some(flow) = flow {
            self.registered_flows.insert(trunk.to_owned(), flow.clone());
        }
        Ok(Reply::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Transport;
    use crate::fixture::{flow, started};

    #[test]
    fn the_holder_stays_until_it_drains_or_is_lost() {
        let mut state = started().at_version(7);
        let auth = serde_json::from_str(r#"{"username": "a", "password": "b", "register": true}"#).unwrap();
        let trunk = Trunk { name: "carrier".into(), auth, ..Trunk::default() };
        let holder = |state: &crate::State| state.trunks.holder(&state.nodes, &trunk).map(|node| node.0);
        assert_eq!(holder(&state), Some(1));
        state.trunks.registered_flows.insert(trunk.name.clone(), flow(2, Transport::Udp));
        assert_eq!(holder(&state), Some(2));
        let mut lost = state.clone();
        lost.nodes.edit().leases.remove(&NodeId(2));
        state.nodes.edit().records.get_mut(&NodeId(2)).unwrap().draining = true;
        assert_eq!([holder(&lost), holder(&state)], [Some(1); 2]);
    }
}
