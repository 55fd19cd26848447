//! Reads a month's CDRs and ledger entries from the archive. These functions block.

use tandem_billing::invoice::{CallTotals, billed_tenants};
use tandem_cluster::archive::{Archive, ArchiveError, CdrQuery};
use tandem_state::{ClosedMonth, LedgerEntry, State, TenantId};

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
    let early = month.early_usage.map(|early| (early.since, month.from, early.first_cdr));
    for (since, until, first) in early.into_iter().chain([(month.from, month.until, 0)]) {
        for tenant in billed_tenants(view, payer) {
            let (tenant, since, until) = (Some(tenant), Some(since), Some(until));
            let mut query = CdrQuery { tenant, since, until, cursor: None, limit: PAGE };
            loop {
                let page = archive.cdrs_since_record(&query, first)?;
                page.items.iter().for_each(|cdr| totals.add(cdr, payer));
                let Some(cursor) = page.next_cursor else { break };
                query.cursor = Some(cursor);
            }
        }
    }
    let was_left = view.billing.accounts().get(&payer).is_some_and(|own| own.calendar.was_left(month.from));
    add_entries(archive, payer, (month, was_left), &mut totals)?;
    Ok(totals)
}

/// The ledger is in order of time, except for a month that `was_left` when time was set back.
fn add_entries(
    archive: &Archive,
    payer: TenantId,
    (month, was_left): (&ClosedMonth, bool),
    totals: &mut CallTotals,
) -> Result<(), ArchiveError> {
    let is_early = |entry: &LedgerEntry| {
        month.early_usage.is_some_and(|early| entry.number >= early.first_entry && entry.at >= early.since)
    };
    let has_begun = |entry: &LedgerEntry| entry.at >= month.from || is_early(entry);
    let mut cursor = None;
    loop {
        let page = archive.ledger(payer, cursor.as_deref(), PAGE)?;
        let of_month = page.items.iter().filter(|entry| has_begun(entry) && entry.at < month.until);
        of_month.for_each(|entry| totals.add_entry(entry));
        let is_before = page.items.last().is_none_or(|entry| !has_begun(entry));
        cursor = page.next_cursor.filter(|_| was_left || !is_before);
        if cursor.is_none() {
            return Ok(());
        }
    }
}
