//! Errands: what a request outside of dialogs, or the end of a call, sets going at a node. A small machine each, with inputs and
//! outputs that are the same for all, so that whoever runs one can run them all.

mod write_cdr;

use std::fmt;

use tandem_state::config::Watch;
use tandem_state::{Binding, Command, Flow, Outcome, PhoneStatus, TenantId};

use crate::context::Known;
use crate::endpoint::Request;
use crate::registrar::registration::BindingId;
use crate::requests::response::Answer;

pub use write_cdr::WriteCdr;

/// What can happen to an errand.
#[derive(Debug, Clone)]
pub enum Input {
    /// It had to wait in line for the log, and it is its turn.
    Turn,
    /// What became of its proposal; `None` when that is not known and the node gave up asking.
    Proposed(Option<Outcome>),
    /// Whether this node has applied by now all that a quorum had acknowledged.
    CaughtUp(bool),
    /// What is known of each of the phones that were asked about.
    Phones(Vec<Option<PhoneStatus>>),
}

/// What an errand can ask for: one thing at a time is answered.
#[derive(Debug, Clone, PartialEq)]
pub enum Output {
    /// Put this to the log, and say [`Input::Proposed`].
    Propose(Box<Command>),
    /// Apply all that a quorum has acknowledged, and say [`Input::CaughtUp`].
    CatchUp,
    /// Find out how the phones of these bindings are, and say [`Input::Phones`].
    AskPhones(Vec<Binding>),
    /// Answer the request that began it.
    Answer(Box<Request>, Answer),
    /// The log has this binding of a flow of this node: it was granted for so many seconds.
    Bound(Box<Binding>, u32),
    /// A binding is refreshed for so many seconds.
    Refreshed(BindingId, u32),
    /// Tell this phone of what it watches, by the way by which it has asked.
    Notify(TenantId, Box<Watch>, Flow),
}

/// See the module.
pub trait Errand: fmt::Debug + Send {
    /// Takes one input.
    fn handle_input(&mut self, known: &Known<'_>, input: Input);

    /// The next thing to carry out, in order.
    fn poll_output(&mut self) -> Option<Output>;

    /// When [`Errand::handle_timeout`] is wanted, on the steady clock.
    fn poll_timeout(&self) -> Option<u64> {
        None
    }

    /// Lets what is due happen.
    fn handle_timeout(&mut self, _: &Known<'_>) {}

    /// It has done all that it ever will.
    fn is_finished(&self) -> bool;
}
