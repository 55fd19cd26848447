//! Transactions (RFC 3261 section 17 with the corrections of RFC 6026), without I/O.
//!
//! [`Table`] is the entry point: every message of a node enters through [`Table::receive`], [`Table::send_request`] or
//! [`Table::respond`], and the resulting actions come from [`Table::poll_output`]. It owns four kinds of state machine
//! with the same interface, one in each file.
//!
//! The transaction user, here the call, retransmits and acknowledges 2xx responses to INVITE (RFC 6026 section 7.1).
//! The ACK for a 2xx has no transaction.

mod client_invite;
mod client_non_invite;
mod key;
mod machine;
mod server_invite;
mod server_non_invite;
mod slots;
mod table;

pub use client_invite::ClientInvite;
pub use client_non_invite::ClientNonInvite;
pub use key::{ClientKey, Key, ServerKey};
pub use machine::{ClientInput, Output as MachineOutput, ServerInput, Timers};
pub use server_invite::ServerInvite;
pub use server_non_invite::ServerNonInvite;
pub use table::{Limits, NoTransaction, Output, SendError, Table};

/// Where messages come from and go to: a flow or an address.
pub trait Peer: Clone + Eq + std::hash::Hash {
    /// True for a reliable transport (TCP, TLS, WebSocket), on which transactions do not retransmit.
    fn is_reliable(&self) -> bool;
}

#[cfg(test)]
mod samples;
