//! One file per resource: handlers and their OpenAPI description.

pub(crate) mod account;
pub(crate) mod agents;
pub(crate) mod alerts;
pub(crate) mod audit;
pub(crate) mod backup;
pub(crate) mod bans;
pub(crate) mod brand;
pub(crate) mod call_control;
pub(crate) mod call_handling;
pub(crate) mod calls;
pub(crate) mod catalog;
pub(crate) mod cdrs;
pub(crate) mod chat;
pub(crate) mod cluster;
pub(crate) mod cluster_time;
pub(crate) mod commerce;
pub(crate) mod conferences;
pub(crate) mod config;
pub(crate) mod credentials;
pub(crate) mod crm;
pub(crate) mod deck_rates;
pub(crate) mod devices;
pub(crate) mod emergency;
pub(crate) mod erasures;
pub(crate) mod events;
pub(crate) mod explain;
pub(crate) mod flow_simulation;
pub(crate) mod health;
pub(crate) mod inventory;
pub(crate) mod invitations;
pub(crate) mod invoices;
pub(crate) mod line_tests;
pub(crate) mod members;
pub(crate) mod object_stores;
pub(crate) mod objects;
pub(crate) mod offers;
pub(crate) mod orders;
mod owned;
pub(crate) mod parking;
pub(crate) mod password_reset;
pub(crate) mod payments;
pub(crate) mod phone_failover;
pub(crate) mod phone_models;
pub(crate) mod ports;
pub(crate) mod prompt_sets;
pub(crate) mod provision;
pub(crate) mod quality_reports;
pub(crate) mod queue_statistics;
pub(crate) mod rates;
pub(crate) mod recordings;
pub(crate) mod registered_phones;
pub(crate) mod registrations;
pub(crate) mod reports;
pub(crate) mod rerate;
pub(crate) mod resources;
pub(crate) mod salvage;
pub(crate) mod scheduled_calls;
pub(crate) mod search;
pub(crate) mod session;
pub(crate) mod signup;
pub(crate) mod sms;
pub(crate) mod speech;
pub(crate) mod sso;
pub(crate) mod standing;
pub(crate) mod stir;
pub(crate) mod streams;
pub(crate) mod tasks;
pub(crate) mod tenant_tokens;
pub(crate) mod tenants;
pub(crate) mod tokens;
pub(crate) mod trace;
pub(crate) mod transcripts;
pub(crate) mod voicemail;
pub(crate) mod webhooks;
pub(crate) mod websocket;

use axum::extract::State;
use tokio::sync::Semaphore;

use crate::api::Api;
use crate::problem::Problem;

/// The extractor for the shared [`Api`] state.
pub(crate) type Shared = State<Api>;

/// Limits concurrent file reads. The waiters are bounded by the connection limit and the request timeout.
static FILE_READS: Semaphore = Semaphore::const_new(4);

/// Runs a file read on the blocking pool, off the threads that serve connections and calls.
pub(crate) async fn blocking<T: Send + 'static>(
    read: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    if FILE_READS.available_permits() == 0 {
        metrics::counter!("tandem_api_reads_waited_total").increment(1);
    }
    let _permit = FILE_READS.acquire().await.map_err(|_| Problem::internal())?;
    tokio::task::spawn_blocking(read).await.map_err(|_| Problem::internal())
}
