//! Ends a call that another node owns.

use std::time::Duration;

use tandem_cluster::PeerError;
use tandem_state::{CallId, Cause};

use crate::node::LocalNode;
use crate::peers::messages::{CallPeerRequest, CallPeerResponse, decode, encode};

/// The timeout for the owner's response.
const OWNER_TIMEOUT: Duration = Duration::from_secs(3);

/// The reason why a call could not be hung up.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallHangupError {
    /// The call does not exist, or has ended.
    #[error("no such call")]
    NotFound,
    /// The owner node did not respond.
    #[error("the node that owns the call did not respond: {0}")]
    Unreachable(String),
    /// The owner node refused the request.
    #[error("the node that owns the call refused to end it")]
    Refused,
}

/// Asks the node that owns a call to end it.
pub(crate) async fn hang_up_on_owner(
    node: &LocalNode,
    call: CallId,
    cause: Cause,
) -> Result<(), CallHangupError> {
    let owner = node.cluster.view().calls.active().get(&call).map(|call| call.owner);
    let owner = owner.filter(|owner| *owner != node.id).ok_or(CallHangupError::NotFound)?;
    let request = match cause {
        // Older releases understand only this request.
        Cause::AdminHangup => CallPeerRequest::HangUp { call },
        _ => CallPeerRequest::End { call, cause },
    };
    let response = node.cluster.call_peer(owner, encode(&request), OWNER_TIMEOUT).await;
    match response.map(|bytes| decode::<CallPeerResponse>(&bytes)) {
        Ok(Some(CallPeerResponse::Done)) => Ok(()),
        Ok(Some(CallPeerResponse::NotFound)) => Err(CallHangupError::NotFound),
        Ok(_) => Err(CallHangupError::Refused),
        Err(PeerError::NoNode) => Err(CallHangupError::NotFound),
        Err(error) => Err(CallHangupError::Unreachable(error.to_string())),
    }
}
