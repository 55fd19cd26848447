//! End-to-end tests: real nodes with real phones, carriers, browsers and servers. Each test runs in its own process.
#![allow(clippy::indexing_slicing, clippy::unwrap_used, clippy::panic, reason = "a test may panic")]

mod calls;
mod cluster;
mod commerce;
mod console;
mod integrations;
mod storage;
mod support;
mod takeover;
mod tenants;
mod trunks;
mod upgrade;
