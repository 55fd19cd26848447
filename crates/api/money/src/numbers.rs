//! DIDs: the inventory, porting and emergency settings.

mod blocks;
pub(crate) mod emergency;
pub(crate) mod import;
pub(crate) mod inventory;
pub(crate) mod ports;

use tandem_api_core::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    blocks::add_to(table);
    emergency::add_to(table);
    import::add_to(table);
    inventory::add_to(table);
    ports::add_to(table);
}
