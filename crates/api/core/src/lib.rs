//! All that the API's routes share: the listener, authentication, reads and writes, lists, problems, JSON types, and
//! the generic routes of the resources.
//!
//! Reads use this node's immutable view of the replicated state. Writes become Raft commands, and the response is sent
//! once this node has applied them. [`api::Api`] holds the handlers' shared state. Start reading at [`route_table`] and
//! `gate` (rights and limits), then [`session`] (authentication and read consistency), [`change`] (writes) and
//! [`views`] (JSON types).

mod access;
pub mod api;
pub mod audit_queue;
mod body;
pub mod brands;
pub mod caller_id;
pub mod carrier_costs;
pub mod challenges;
pub mod change;
pub mod client_network;
pub mod config_edge;
pub mod connections;
pub mod console;
pub mod console_session;
pub mod files;
pub mod freshness;
mod gate;
pub mod guards;
pub mod idempotency;
pub mod impact;
pub mod importer;
pub mod ledger;
pub mod lists;
mod liveness;
pub mod login;
pub mod mailer;
mod manual;
pub mod media_file;
pub mod metrics;
pub mod metrics_access;
pub mod openapi;
pub mod owned;
pub mod page;
pub mod password_link;
mod precondition;
pub mod problem;
pub mod proxies;
pub mod query;
pub mod recovery_codes;
pub mod refusal_text;
pub mod resale;
pub mod resources;
pub mod response;
pub mod route_table;
pub mod router;
pub mod saved_mapping;
pub mod server;
pub mod session;
pub mod shares;
pub mod side_port;
pub mod signup_limits;
pub mod sip_servers;
pub mod staff;
pub mod stored_audio;
pub mod suppliers;
pub mod switch;
pub mod time;
pub mod tls;
pub mod token;
pub mod views;
pub mod warnings;
pub mod workers;

/// The provisioning templates in `crates/api/phones`, by `vendor/name`. A vendor's adapters have the folder
/// `vendor.adapter`.
pub const PHONE_TEMPLATES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/phones.rs"));
