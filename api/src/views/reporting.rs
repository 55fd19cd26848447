//! CDRs, and the reports on traffic and quality.

pub(super) mod quality_report;
pub(crate) mod traffic;
