//! CDRs, and the reports on traffic and quality.

pub(crate) mod cdrs;
pub(crate) mod quality_reports;
pub(crate) mod reports;

use crate::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    cdrs::add_to(table);
    quality_reports::add_to(table);
    reports::add_to(table);
}
