//! Reads an account's ledger from the archive.

use tandem_cluster::archive::{Archive, ArchiveError};
use tandem_state::{ClusterTime, LedgerEntry, TenantId};

/// Visits an account's ledger entries from the newest back to `since`. The last page may include older ones.
pub fn visit_entries_since(
    archive: &Archive,
    payer: TenantId,
    since: ClusterTime,
    mut visit: impl FnMut(LedgerEntry),
) -> Result<(), ArchiveError> {
    let mut cursor = None;
    loop {
        let page = archive.ledger(payer, cursor.as_deref(), LEDGER_PAGE)?;
        let is_before = page.items.last().is_none_or(|entry| entry.at < since);
        page.items.into_iter().for_each(&mut visit);
        cursor = page.next_cursor.filter(|_| !is_before);
        if cursor.is_none() {
            return Ok(());
        }
    }
}

const LEDGER_PAGE: usize = 1_000;
