//! What must hold for any log, and what was released of one.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::disallowed_methods,
    reason = "a test that reads files is not pure"
)]

mod generators;
mod golden;
mod properties;
mod sample_log;
