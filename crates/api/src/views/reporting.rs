//! The call history, and the reports on traffic, quality and missed calls.

pub(crate) mod interaction;
pub(super) mod quality_report;
pub(super) mod reconciliation;
pub(crate) mod timeline;
pub(crate) mod traffic;
