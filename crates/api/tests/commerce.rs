//! Tests the routes of the number inventory, the catalogue, orders, port orders and standing.

mod announcements;
mod blocks;
mod bulk;
mod inventory;
mod orders;
mod plans;
mod ports;
mod resale;
mod revenue;
