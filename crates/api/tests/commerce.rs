//! Tests the routes of the number inventory, the catalogue, orders, port orders and standing.

mod inventory;
mod orders;
mod plans;
mod ports;
mod resale;
