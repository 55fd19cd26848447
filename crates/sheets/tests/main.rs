//! The readers of tables, with files as users have them.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "tests")]

mod bank;
mod bank_formats;
mod dids;
mod formats;
mod fuzz;
mod judged;
mod phones;
mod rates;
