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
pub enum NumberSaid {
    /// The operation succeeded.
    Done,
    /// The DID belongs to another tenant, or to none.
    Refused,
    /// The destination. `None`: this tenant does not own the DID.
    Leads(Option<String>),
}

impl Model for Number {
    type State = Option<Owner>;
    type Op = NumberOp;
    type Said = NumberSaid;

    fn step(state: &Option<Owner>, op: &NumberOp) -> (Option<Owner>, NumberSaid) {
        let owned_by = |tenant: &String| state.as_ref().filter(|(owner, _)| owner == tenant);
        match op {
            NumberOp::Take(owner) if state.is_none() || owned_by(&owner.0).is_some() => {
                (Some(owner.clone()), NumberSaid::Done)
            }
            NumberOp::Free(tenant) if owned_by(tenant).is_some() => (None, NumberSaid::Done),
            NumberOp::Take(_) | NumberOp::Free(_) => (state.clone(), NumberSaid::Refused),
            NumberOp::Read(tenant) => {
                (state.clone(), NumberSaid::Leads(owned_by(tenant).map(|(_, to)| to.clone())))
            }
        }
    }
}
