//! Ends a call that another node owns.

use std::time::Duration;

use tandem_cluster::PeerError;
use tandem_state::{CallId, Cause};

use crate::node::LocalNode;
use crate::peers::messages::{Ask, Told, decode, encode};

/// How long the owner of a call is waited for.
const OWNER_WAIT: Duration = Duration::from_secs(3);

/// Why a call was not hung up.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotHungUp {
    /// No such call, or it has ended.
    #[error("no such call")]
    NotFound,
    /// Its owner doesn't answer.
    #[error("the call's node does not answer: {0}")]
    Unreachable(String),
    /// Its owner refused.
    #[error("the call's node refused")]
    Refused,
}

/// Has the owner of a call, another node, end it.
pub(crate) async fn hang_up_elsewhere(node: &LocalNode, call: CallId, cause: Cause) -> Result<(), NotHungUp> {
    let owner = node.cluster.view().calls.active.get(&call).map(|call| call.owner);
    let owner = owner.filter(|owner| *owner != node.id).ok_or(NotHungUp::NotFound)?;
    let ask = match cause {
        // What an older build understands.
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
