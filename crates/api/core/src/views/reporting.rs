//! The call history, and the reports on traffic, quality and missed calls.

pub mod interaction;
pub(super) mod quality_report;
pub(super) mod reconciliation;
pub mod timeline;
pub mod traffic;
