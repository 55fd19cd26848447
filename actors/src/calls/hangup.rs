//! Ends a call that another node owns.

use std::time::Duration;

use tandem_cluster::PeerError;
use tandem_state::{CallId, Cause};

use crate::node::LocalNode;
use crate::peers::messages::{Ask, Told, decode, encode};

/// The timeout for the owner's response.
const OWNER_WAIT: Duration = Duration::from_secs(3);

/// The reason why a call could not be hung up.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotHungUp {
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
pub(crate) async fn hang_up_elsewhere(node: &LocalNode, call: CallId, cause: Cause) -> Result<(), NotHungUp> {
    let owner = node.cluster.view().calls.active.get(&call).map(|call| call.owner);
    let owner = owner.filter(|owner| *owner != node.id).ok_or(NotHungUp::NotFound)?;
    let ask = match cause {
        // Older releases understand only this request.
        Cause::AdminHangup => Ask::HangUp { call },
        _ => Ask::End { call, cause },
    };
    let told = node.cluster.call_peer(owner, encode(&ask), OWNER_WAIT).await;
    match told.map(|bytes| decode::<Told>(&bytes)) {
        Ok(Some(Told::Done)) => Ok(()),
        Ok(Some(Told::NotFound)) => Err(NotHungUp::NotFound),
        Ok(Some(Told::Refused | Told::PhoneStatus(_) | Told::Trace(_)) | None) => Err(NotHungUp::Refused),
        Err(PeerError::NoNode) => Err(NotHungUp::NotFound),
        Err(error) => Err(NotHungUp::Unreachable(error.to_string())),
    }
}
