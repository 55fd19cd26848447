//! A node's HTTP (REST) API, for operators, tenant administrators and programs. It also serves the web console, phone
//! provisioning and SIP over WebSocket.
//!
//! Reads use this node's immutable view of the replicated state. Writes become Raft commands, and the response is sent
//! once this node has applied them. [`Api`] holds the handlers' shared state, and [`serve`] is the listener. Start
//! reading at `route_table` and `gate` (rights and limits), then `session` (authentication and read consistency),
//! `change` (writes), `routes` (one file per resource) and `views` (JSON types).
//!
//! This crate must not depend on SIP messages, RTP, actors or Raft internals. It reaches call control through
//! [`Switch`], and the mail relays through [`Mailer`].

mod access;
mod api;
mod audit_queue;
mod body;
mod caller_id;
mod carrier_costs;
mod challenges;
mod change;
mod client_network;
mod config_edge;
mod connections;
mod console;
mod freshness;
mod gate;
mod guards;
mod idempotency;
mod lists;
mod liveness;
mod login;
mod mailer;
mod manual;
pub mod media_file;
mod metrics;
mod metrics_access;
mod openapi;
mod page;
mod password_link;
mod precondition;
mod problem;
mod proxies;
mod query;
mod recovery_codes;
mod refusal_text;
mod resale;
mod response;
mod route_table;
mod router;
mod routes;
mod saved_mapping;
mod server;
mod session;
mod shares;
mod side_port;
mod staff;
mod suppliers;
mod switch;
pub mod time;
mod tls;
pub mod token;
pub mod views;
mod warnings;
mod workers;

pub use api::{Api, Limits};
pub use challenges::serve_challenges;
pub use config_edge::HostEnv;
pub use console::has_console;
pub use mailer::{LinkMail, MailFuture, Mailer};
pub use metrics_access::MetricsAccess;
pub use openapi::{openapi, published as published_openapi};
pub use page::List;
pub use password_link::invitation_mail;
pub use problem::{Awaited, ErrorCode, Problem, Subject};
pub use routes::migration::imports::{Exchange, ImportError, ImportOptions, ImportView, Importer};
pub use routes::nodes::backup::{BACKUP_FAILED, PASSPHRASE_MIN};
pub use routes::phones::phone_failover::{PhoneFailoverView, SitePhonesView};
pub use server::serve;
pub use shares::{PoolSizes, Sizes};
pub use side_port::serve_side_port;
pub use suppliers::{NoSuppliers, SupplierFuture, Suppliers};
pub use switch::{
    BindingStatus, BindingsFuture, ControlError, ControlFuture, HangupError, HangupFuture, NoSwitch,
    PhoneSocket, Switch, TraceFuture, TraceSelection, TracedMessage,
};
pub use tandem_callflow::ReasonCode;
pub use tls::Certificate;
