//! The model of call ownership.

use tandem_state::{CallEpoch, NodeId};

use super::Model;

/// One call, either unowned or owned by one node under an epoch.
#[derive(Debug)]
pub struct Ownership;

/// An operation on the call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OwnershipOp {
    /// A node becomes the owner.
    Take(NodeId, CallEpoch),
    /// A node sends a message as the owner.
    Act(NodeId, CallEpoch),
}

/// The response to an [`OwnershipOp`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OwnershipResponse {
    /// The operation succeeded.
    Done,
    /// The node or the epoch is wrong.
    Refused,
}

impl Model for Ownership {
    type State = Option<(NodeId, CallEpoch)>;
    type Op = OwnershipOp;
    type Response = OwnershipResponse;

    fn step(owner: &Self::State, op: &OwnershipOp) -> (Self::State, OwnershipResponse) {
        let next = CallEpoch(owner.map_or(0, |(_, epoch)| epoch.0) + 1);
        match *op {
            OwnershipOp::Take(node, epoch) if epoch == next => (Some((node, epoch)), OwnershipResponse::Done),
            OwnershipOp::Act(node, epoch) if *owner == Some((node, epoch)) => {
                (*owner, OwnershipResponse::Done)
            }
            OwnershipOp::Take(..) | OwnershipOp::Act(..) => (*owner, OwnershipResponse::Refused),
        }
    }
}
