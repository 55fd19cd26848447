//! Tests of whole logs: properties of any log, and golden files of released ones.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::disallowed_methods,
    reason = "the tests read golden files"
)]

mod generators;
mod golden;
mod properties;
mod sample_commerce;
mod sample_crm;
mod sample_faults;
mod sample_log;
mod sample_log_v3;
mod sample_log_v4;
mod sample_log_v5;
mod sample_log_v6;
mod sample_log_v7;
mod sample_privacy;
