//! Reports for operators: cluster status, state hashes, `doctor` and ledger reconciliation.

pub(crate) mod doctor;
pub(crate) mod reconciliation;
pub(crate) mod sites;
pub(crate) mod status;
pub(crate) mod survey;
