//! Commerce: orders, porting, payments, dunning, invoices and sign-up, against suppliers and gateways that fail.
//!
//! `tests/run e2e NAME` runs one file in its own process.

mod accounting;
mod dunning;
mod e_invoices;
mod order_faults;
mod orders;
mod payments;
mod porting;
mod shares;
mod signup;
#[path = "../support/mod.rs"]
mod support;
