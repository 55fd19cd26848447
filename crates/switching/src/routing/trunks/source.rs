//! A trunk's `source`: the one socket from which its SIP leaves. Other nodes relay their messages through the node that
//! holds it, as they do for a phone's flow.

use tandem_state::config::{Trunk, TrunkSource};
use tandem_state::{Flow, State, Transport};

use super::Hop;

/// The flow from the trunk's source to this address. `None` if the trunk has no source, or if no live node holds it.
pub(crate) fn flow_to(view: &State, trunk: &Trunk, hop: Hop) -> Option<Flow> {
    let flow = match trunk.source()? {
        TrunkSource::Registered => view.trunks.registered_flow(trunk)?.clone(),
        TrunkSource::Address(address) => {
            let (node, local) = view.nodes.udp_socket_at(address)?;
            Flow { node, transport: Transport::Udp, local, remote: hop.address, connection: 0 }
        }
    };
    let reaches = match flow.is_connection() {
        true => flow.remote == hop.address,
        false => flow.local.is_ipv4() == hop.address.is_ipv4(),
    };
    let is_usable = reaches && flow.transport == hop.transport && view.nodes.is_flow_up(&flow);
    is_usable.then_some(Flow { remote: hop.address, ..flow })
}

/// The same for a dialog that has used `former`. The carrier's end of a connection is the registered one.
pub(crate) fn flow_in_place_of(view: &State, trunk: &Trunk, former: &Flow) -> Option<Flow> {
    let registered = view.trunks.registered_flow(trunk).filter(|_| former.is_connection());
    flow_to(view, trunk, Hop { transport: former.transport, address: registered.unwrap_or(former).remote })
}

/// Whether every node can register the trunk under this flow's Contact.
pub(super) fn is_shared(view: &State, trunk: &Trunk, flow: &Flow) -> bool {
    match trunk.source() {
        Some(TrunkSource::Address(_)) => true,
        Some(TrunkSource::Registered) => view.nodes.is_at_service_address(flow),
        None => false,
    }
}
