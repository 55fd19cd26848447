//! CDRs, the call history, and the reports on traffic, quality and missed calls.

pub(crate) mod call_counts;
mod call_notes;
pub(crate) mod cdrs;
pub(crate) mod interactions;
pub(crate) mod quality_reports;
pub(crate) mod reconciliation;
pub(crate) mod reports;

use tandem_api_core::route_table::RouteTable;

pub(super) fn add_to(table: &mut RouteTable) {
    cdrs::add_to(table);
    interactions::add_to(table);
    call_counts::add_to(table);
    call_notes::add_to(table);
    quality_reports::add_to(table);
    reconciliation::add_to(table);
    reports::add_to(table);
}
