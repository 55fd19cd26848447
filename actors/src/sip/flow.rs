//! Converts between the two types for a route to a phone: the replicated `Flow` and the transport layer's `Path`.

use tandem_state::{Flow, NodeId};
use tandem_switching::endpoint::transport::{to_sip, to_state};
use tandem_transport::sip::Path;

/// The path of a flow of this node.
pub(crate) fn path(flow: &Flow) -> Path {
    let transport = to_sip(flow.transport);
    Path { transport, local: flow.local, remote: flow.remote, connection: flow.connection }
}

/// The flow of a path of this node.
pub(crate) fn flow(node: NodeId, path: &Path) -> Flow {
    let transport = to_state(path.transport);
    Flow { node, transport, local: path.local, remote: path.remote, connection: path.connection }
}
