//! What the switch decides: who is admitted, where a call goes, what a call does next, and what is refused how.
//!
//! Every decision is a pure function or machine over the replicated state; time, ids and messages come in as values and
//! the same input gives the same output. Start reading at [`call::Call`], whose `Input` and `Output` are the
//! specification of a call, then [`endpoint`] (whose a message is), [`reception`] (what begins by one), [`routing`] and
//! [`registrar`]. What all of these ask about their node is [`known`].
//!
//! It must never know: sockets, actors, Raft, disks, clocks.

pub mod call;
pub mod context;
pub mod endpoint;
pub mod failover;
pub mod features;
#[cfg(test)]
mod fixture;
pub mod machine;
pub mod metric;
pub mod presence;
pub mod proposal;
pub mod refusal;
pub mod registrar;
pub mod requests;
pub mod routing;

pub use call::Call;
pub use machine::{Machine, Now};
pub use registrar::registration::Registration;
