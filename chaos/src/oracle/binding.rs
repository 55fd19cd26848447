//! The model of a registration: whether one contact is bound to an address of record.

use super::Model;

/// One contact of one address of record.
#[derive(Debug)]
pub struct Binding;

/// An operation on the binding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BindingOp {
    /// REGISTER with this contact.
    Bind,
    /// REGISTER with `expires=0`.
    Unbind,
    /// Read whether the binding exists.
    Read,
}

/// The response to a [`BindingOp`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BindingResponse {
    /// 200 OK.
    Done,
    /// Whether the binding exists.
    Exists(bool),
}

impl Model for Binding {
    type State = bool;
    type Op = BindingOp;
    type Response = BindingResponse;

    fn step(exists: &bool, op: &BindingOp) -> (bool, BindingResponse) {
        match op {
            BindingOp::Bind => (true, BindingResponse::Done),
            BindingOp::Unbind => (false, BindingResponse::Done),
            BindingOp::Read => (*exists, BindingResponse::Exists(*exists)),
        }
    }
}
