//! The API's routes of a tenant's people, phones and integrations, and of logging in.
//!
//! A file has its routes' rights and limits, their handlers and their descriptions.

mod integrations;
mod phones;
mod search;
mod tenants;

use tandem_api_core::route_table::RouteTable;

pub fn add_to(table: &mut RouteTable) {
    integrations::add_to(table);
    phones::add_to(table);
    search::add_to(table);
    tenants::add_to(table);
}
