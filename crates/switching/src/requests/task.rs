//! Request tasks: small state machines that finish an out-of-dialog request or write a call's CDR. They share their
//! input and output types, so that one actor can run any of them.

mod write_cdr;

use std::fmt;

use tandem_state::config::Subscription;
use tandem_state::{Binding, Command, Flow, Outcome, PhoneStatus, TenantId};

use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::presence::numbering::Trigger;
use crate::registrar::registration::BindingId;
use crate::requests::response::Answer;

pub use write_cdr::WriteCdr;

#[derive(Debug, Clone)]
pub enum Input {
    /// The task has reached the front of the pacer's queue.
    Start,
    /// The outcome of its proposal; `None` if it is unknown and the node has stopped retrying.
    Proposed(Option<Outcome>),
    /// Whether this node has applied everything that a quorum had acknowledged.
    CaughtUp(bool),
    /// The status of each binding in [`Output::QueryPhones`].
    Phones(Vec<Option<PhoneStatus>>),
}

/// A task waits for at most one reply at a time.
#[derive(Debug, Clone, PartialEq)]
pub enum Output {
    /// Propose this command, and reply with [`Input::Proposed`].
    Propose(Box<Command>),
    /// Apply everything that a quorum has acknowledged, and reply with [`Input::CaughtUp`].
    CatchUp,
    /// Get the status of these bindings' phones, and reply with [`Input::Phones`].
    QueryPhones(Vec<Binding>),
    /// Respond to the request that started the task.
    Answer(Box<Request>, Answer),
    /// A binding on one of this node's flows was committed, and granted for this many seconds.
    Bound(Box<Binding>, u32),
    /// A binding was refreshed for this many seconds.
    Refreshed(BindingId, u32),
    /// Send a NOTIFY for this subscription, on the flow of its SUBSCRIBE.
    Notify(TenantId, Box<Subscription>, Flow, Trigger),
}

/// A state machine that performs one task.
pub trait RequestTask: fmt::Debug + Send {
    fn handle_input(&mut self, ctx: &NodeContext<'_>, input: Input);

    /// The next output to perform, in order.
    fn poll_output(&mut self) -> Option<Output>;

    /// When to call [`RequestTask::handle_timeout`], on the steady clock.
    fn poll_timeout(&self) -> Option<u64> {
        None
    }

    fn handle_timeout(&mut self, _: &NodeContext<'_>) {}

    fn is_finished(&self) -> bool;
}
