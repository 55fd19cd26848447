//! A cluster of nodes in one process.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "tests")]

mod bundles;
mod cluster;
mod damage;
mod feed;
mod histories;
mod history_later;
mod identity;
mod world;
