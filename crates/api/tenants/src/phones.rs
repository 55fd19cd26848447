//! Desk phones and browsers: provisioning, registrations and line tests.

pub(crate) mod bans;
pub(crate) mod devices;
pub(crate) mod line_tests;
pub(crate) mod phone_models;
mod phone_tests;
pub(crate) mod provision;
pub(crate) mod registered_phones;
pub(crate) mod registrations;
pub(crate) mod websocket;

use tandem_api_core::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    bans::add_to(table);
    devices::add_to(table);
    line_tests::add_to(table);
    phone_models::add_to(table);
    phone_tests::add_to(table);
    provision::add_to(table);
    registered_phones::add_to(table);
    registrations::add_to(table);
    websocket::add_to(table);
}
