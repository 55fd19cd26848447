//! Billing calculations: invoices, billing periods, the journal, bank reconciliation and CDR export formats.
//!
//! The ledger and the reservations of active calls are in `tandem_state::billing`, and `tandem_jobs` runs this crate's
//! functions on the leader. This crate is pure: it does not depend on the cluster, disks, sockets or SIP.

pub mod accounting;
pub mod cdr;
pub mod collection_file;
pub mod csv;
pub mod invoice;
pub mod offers;
pub mod periods;
pub mod stripe;
pub mod texts;
