//! Passes an order of call control to the call's machine, at this node or at the call's owner.

use std::sync::Arc;
use std::time::Duration;

use tandem_cluster::PeerError;
use tandem_state::CallId;
use tandem_state::calls::{ControlOrder, ControlRefusal};
use tandem_switching::{Call, call};

use crate::node::LocalNode;
use crate::peers::messages::{CallPeerRequest, CallPeerResponse, decode, encode};
use crate::supervision::slot::Slot;

/// The timeout for the owner's response.
const OWNER_TIMEOUT: Duration = Duration::from_secs(3);

/// The reason why a call did not take an order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallControlError {
    /// The call does not exist, or has ended.
    NotFound,
    /// The owner did not respond, so the order may have been carried out.
    Unreachable(String),
    Refused(ControlRefusal),
}

/// Gives the order to a call of this node, if the call takes it.
pub(crate) fn deliver(slot: &Arc<Slot<Call>>, order: ControlOrder) -> Result<(), ControlRefusal> {
    slot.with(|call| call.check_control(&order))?;
    slot.send(call::Input::Control(Box::new(order))).map_err(|_| ControlRefusal::NotAccepted)
}

/// Sends the order to the node that owns the call.
pub(crate) async fn send_to_owner(
    node: &LocalNode,
    call: CallId,
    order: ControlOrder,
) -> Result<(), CallControlError> {
    // A call that the replicated state has, but that its owner does not, is being taken over or has just ended.
    let unsettled = CallControlError::Refused(ControlRefusal::Unsettled);
    let owner = node.cluster.view().calls.active().get(&call).map(|call| call.owner);
    let owner = owner.ok_or(CallControlError::NotFound)?;
    if owner == node.id {
        return Err(unsettled);
    }
    let request = encode(&CallPeerRequest::Control { call, order });
    let response = node.cluster.call_peer(owner, request, OWNER_TIMEOUT).await;
    match response.map(|bytes| decode::<CallPeerResponse>(&bytes)) {
        Ok(Some(CallPeerResponse::Done)) => Ok(()),
        Ok(Some(CallPeerResponse::ControlRefused(refusal))) => Err(CallControlError::Refused(refusal)),
        Ok(Some(CallPeerResponse::NotFound)) | Err(PeerError::NoNode) => Err(unsettled),
        Ok(_) => Err(CallControlError::Refused(ControlRefusal::NotAccepted)),
        Err(error) => Err(CallControlError::Unreachable(error.to_string())),
    }
}
