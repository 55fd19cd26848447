//! The API's routes of money: billing, commerce, and the numbers that are sold and ported.
//!
//! A file has its routes' rights and limits, their handlers and their descriptions.

mod billing;
mod commerce;
mod numbers;

use tandem_api_core::route_table::RouteTable;

pub fn add_to(table: &mut RouteTable) {
    billing::add_to(table);
    commerce::add_to(table);
    numbers::add_to(table);
}
