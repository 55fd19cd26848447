//! The routes by subject. A file has its routes' rights and limits, their handlers and their descriptions.

pub(crate) mod audio;
pub(crate) mod billing;
pub(crate) mod calls;
pub(crate) mod changes;
pub(crate) mod commerce;
pub(crate) mod config;
pub(crate) mod erasures;
pub(crate) mod events;
pub(crate) mod integrations;
pub(crate) mod messaging;
pub(crate) mod migration;
pub(crate) mod nodes;
pub(crate) mod numbers;
mod openapi;
mod owned;
pub(crate) mod phones;
mod queues;
pub(crate) mod reporting;
pub(crate) mod resources;
pub(crate) mod search;
pub(crate) mod tenants;
mod trash;
pub(crate) mod trunk_tests;

use axum::extract::State;

use crate::api::Api;
use crate::route_table::RouteTable;
pub(crate) use crate::workers::blocking;

/// The extractor for the shared [`Api`] state.
pub(crate) type Shared = State<Api>;

pub(crate) fn add_to(table: &mut RouteTable) {
    crate::console::add_to(table);
    crate::staff::view_as::add_to(table);
    audio::add_to(table);
    billing::add_to(table);
    calls::add_to(table);
    queues::add_to(table);
    changes::add_to(table);
    commerce::add_to(table);
    config::add_to(table);
    erasures::add_to(table);
    events::add_to(table);
    integrations::add_to(table);
    messaging::add_to(table);
    migration::add_to(table);
    nodes::add_to(table);
    numbers::add_to(table);
    openapi::add_to(table);
    phones::add_to(table);
    reporting::add_to(table);
    trunk_tests::add_to(table);
    resources::add_to(table);
    search::add_to(table);
    tenants::add_to(table);
    trash::add_to(table);
}
