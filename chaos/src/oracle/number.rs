//! The model of DID ownership.

use super::Model;

/// A tenant, and the destination of its DID.
pub type Owner = (String, String);

/// One DID, either free or owned by one tenant.
#[derive(Debug)]
pub struct Number;

/// An operation on the DID.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NumberOp {
    /// A tenant claims the DID or changes its destination.
    Take(Owner),
    /// A tenant releases the DID.
    Free(String),
    /// A tenant reads the DID's destination.
    Read(String),
}

/// The response to a [`NumberOp`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NumberResponse {
    /// The operation succeeded.
    Done,
    /// The DID belongs to another tenant, or to none.
    Refused,
    /// The destination. `None`: this tenant does not own the DID.
    Destination(Option<String>),
}

impl Model for Number {
    type State = Option<Owner>;
    type Op = NumberOp;
    type Response = NumberResponse;

    fn step(state: &Option<Owner>, op: &NumberOp) -> (Option<Owner>, NumberResponse) {
        let owned_by = |tenant: &String| state.as_ref().filter(|(owner, _)| owner == tenant);
        match op {
            NumberOp::Take(owner) if state.is_none() || owned_by(&owner.0).is_some() => {
                (Some(owner.clone()), NumberResponse::Done)
            }
            NumberOp::Free(tenant) if owned_by(tenant).is_some() => (None, NumberResponse::Done),
            NumberOp::Take(_) | NumberOp::Free(_) => (state.clone(), NumberResponse::Refused),
            NumberOp::Read(tenant) => {
                (state.clone(), NumberResponse::Destination(owned_by(tenant).map(|(_, to)| to.clone())))
            }
        }
    }
}
