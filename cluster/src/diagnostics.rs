//! Reports for operators: cluster status, state hashes, `doctor` and ledger reconciliation.

mod bank;
pub(crate) mod doctor;
mod object_stores;
mod older_invoices;
pub(crate) mod reconciliation;
pub(crate) mod sites;
pub(crate) mod status;
mod stir;
pub(crate) mod survey;
mod survival;
