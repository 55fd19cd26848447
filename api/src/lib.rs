//! The HTTP API of a node: what operators, tenants' admins and programs see of the cluster.
//!
//! Reads answer from this node's immutable view of the replicated state; writes become commands and are answered once
//! this node has applied them. [`Api`] holds what handlers need, [`serve`] is the listener. Start reading at `router`,
//! then `session` (who asks, how fresh), `change` (writes), `routes` (one file per resource), `views` (JSON shapes).
//!
//! It must never know: SIP messages, RTP, actors, Raft. What needs the running switch goes through [`Switch`].

mod api;
mod audit_queue;
mod change;
mod config_edge;
mod connections;
mod console;
mod csv_table;
mod freshness;
mod liveness;
mod login;
mod metrics;
mod page;
mod problem;
mod query;
mod rate_deck_import;
mod response;
mod rights;
mod router;
mod routes;
mod server;
mod session;
mod switch;
pub mod time;
mod tls;
pub mod token;
pub mod views;

pub use api::{Api, Limits};
pub use console::has_console;
pub use page::List;
pub use problem::Problem;
pub use router::openapi;
pub use server::serve;
pub use switch::{
    BindingStatus, BindingsFuture, HangupError, HangupFuture, NoSwitch, PhoneSocket, Switch, TraceFuture,
    TraceWanted, TracedMessage,
};
pub use tls::Certificate;
