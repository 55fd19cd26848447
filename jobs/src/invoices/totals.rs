//! Reads a month's CDRs and ledger entries from the archive. These functions block.

use tandem_billing::invoice::{CallTotals, billed_tenants};
use tandem_cluster::archive::{Archive, ArchiveError, CdrQuery};
use tandem_state::{ClosedMonth, State, TenantId};

/// The page size for reading CDRs and ledger entries.
const PAGE: usize = 1_000;

/// Sums all that `payer` was charged during a month.
pub(super) fn read(
    archive: &Archive,
    view: &State,
    payer: TenantId,
    month: &ClosedMonth,
) -> Result<CallTotals, ArchiveError> {
    let mut totals = CallTotals::default();
    for tenant in billed_tenants(view, payer) {
        let (tenant, since, until) = (Some(tenant), Some(month.from), Some(month.until));
        let mut query = CdrQuery { tenant, since, until, cursor: None, limit: PAGE };
        loop {
            let page = archive.cdrs(&query)?;
            page.items.iter().for_each(|cdr| totals.add(cdr, payer));
            let Some(cursor) = page.next_cursor else { break };
            query.cursor = Some(cursor);
        }
    }
    add_entries(archive, payer, month, &mut totals)?;
    Ok(totals)
}

fn add_entries(
    archive: &Archive,
    payer: TenantId,
    month: &ClosedMonth,
    totals: &mut CallTotals,
) -> Result<(), ArchiveError> {
    let mut cursor = None;
    loop {
        let page = archive.ledger(payer, cursor.as_deref(), PAGE)?;
        let of_month = page.items.iter().filter(|entry| (month.from..month.until).contains(&entry.at));
        of_month.for_each(|entry| totals.add_entry(entry));
        let is_before = page.items.last().is_none_or(|entry| entry.at < month.from);
        cursor = page.next_cursor.filter(|_| !is_before);
        if cursor.is_none() {
            return Ok(());
        }
    }
}
