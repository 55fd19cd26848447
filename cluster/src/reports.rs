//! What operators are told of the cluster.

pub(crate) mod doctor;
pub(crate) mod reconciliation;
pub(crate) mod status;
pub(crate) mod survey;
