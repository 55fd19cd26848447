//! Tests the routes of the number inventory, the catalogue, orders, port orders and standing.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "tests")]

#[path = "../node/mod.rs"]
mod node;

mod inventory;
mod orders;
mod ports;
mod resale;
