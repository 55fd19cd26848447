//! The archived records from which invoices are made.

use std::ops::Range;

use super::LedgerEntry;
use crate::calls::Cdr;
use crate::ids::{ClusterTime, TenantId};

/// Reads ledger entries and CDRs. The methods may block. An error is a text for the log.
pub trait LedgerSource {
    /// Up to `limit` of an account's entries whose number is below `before`, newest first.
    fn entries_before(&self, payer: TenantId, before: u64, limit: usize) -> Result<Vec<LedgerEntry>, String>;

    /// Whether a recovery has lost entries, so that an account's numbers can have holes.
    fn has_lost_entries(&self) -> bool {
        false
    }

    /// `None` if the CDR has expired.
    fn cdr_by_id(&self, id: &str) -> Result<Option<Cdr>, String>;

    /// Visits the tenant's CDRs that started in a period.
    fn visit_cdrs(
        &self,
        tenant: TenantId,
        started: Range<ClusterTime>,
        visit: &mut dyn FnMut(Cdr),
    ) -> Result<(), String>;
}
