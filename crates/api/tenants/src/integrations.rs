//! Other systems: webhooks, CRMs, object stores and STIR/SHAKEN.

pub(crate) mod crm;
pub(crate) mod object_stores;
pub(crate) mod skipped;
pub(crate) mod stir;
pub(crate) mod webhooks;

use tandem_api_core::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    crm::add_to(table);
    object_stores::add_to(table);
    skipped::add_to(table);
    stir::add_to(table);
    webhooks::add_to(table);
}
