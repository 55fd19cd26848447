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
pub enum BindingSaid {
    /// 200 OK.
    Done,
    /// Whether the binding exists.
    There(bool),
}

impl Model for Binding {
    type State = bool;
    type Op = BindingOp;
    type Said = BindingSaid;

    fn step(there: &bool, op: &BindingOp) -> (bool, BindingSaid) {
        match op {
            BindingOp::Bind => (true, BindingSaid::Done),
            BindingOp::Unbind => (false, BindingSaid::Done),
            BindingOp::Read => (*there, BindingSaid::There(*there)),
        }
    }
}
