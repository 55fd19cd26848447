//! Accounts, rates and invoices.

pub(crate) mod account;
mod accounting;
mod below_cost;
mod charges;
mod corrections;
pub(crate) mod deck_rates;
pub(crate) mod invoices;
pub(crate) mod rates;
pub(crate) mod rerate;

use tandem_api_core::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    account::add_to(table);
    accounting::add_to(table);
    below_cost::add_to(table);
    charges::add_to(table);
    deck_rates::add_to(table);
    invoices::add_to(table);
    rates::add_to(table);
    rerate::add_to(table);
}
