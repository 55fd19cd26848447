//! End-to-end tests of call takeover after node failures and drains.

mod basic;
mod callflows;
mod drains;
mod dual_stack;
mod multiple_faults;
mod non_voting;
mod pjsip;
mod replay;
mod transports;
