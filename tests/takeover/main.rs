//! End-to-end tests of call takeover after node failures and drains.
//!
//! Each file's tests share a cluster of their own: `tests/run e2e NAME` runs one file in a process of its own.

mod callflows;
mod drains;
mod dual_stack;
mod multiple_faults;
mod non_voting;
mod pjsip;
mod replay;
#[path = "../support/mod.rs"]
mod support;
mod takeover;
mod transports;
