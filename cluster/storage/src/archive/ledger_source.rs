//! The archive as the source of invoices.

use std::ops::Range;

use tandem_state::billing::LedgerSource;
use tandem_state::{CallId, Cdr, ClusterTime, LedgerEntry, TenantId};

use super::{Archive, CdrQuery, Stream};

/// The CDRs in one read.
const PAGE: usize = 1_000;

impl LedgerSource for Archive {
    fn entries_before(&self, payer: TenantId, before: u64, limit: usize) -> Result<Vec<LedgerEntry>, String> {
        let page = self.ledger(payer, Some(&before.to_string()), limit);
        page.map(|page| page.items).map_err(|error| error.to_string())
    }

    fn has_lost_entries(&self) -> bool {
        self.shared.has_lost(Stream::Ledger)
    }

    fn cdr_by_id(&self, id: &str) -> Result<Option<Cdr>, String> {
        let Some(call) = id.split('-').next().and_then(|call| call.parse::<CallId>().ok()) else {
            return Ok(None);
        };
        let cdrs = self.cdrs_of_call(call).map_err(|error| error.to_string())?;
        Ok(cdrs.into_iter().find(|cdr| cdr.id == id))
    }

    fn visit_cdrs(
        &self,
        tenant: TenantId,
        started: Range<ClusterTime>,
        visit: &mut dyn FnMut(Cdr),
    ) -> Result<(), String> {
        let (tenant, since, until) = (Some(tenant), Some(started.start), Some(started.end));
        let mut query = CdrQuery { tenant, since, until, cursor: None, limit: PAGE };
        loop {
            let page = self.cdrs(&query).map_err(|error| error.to_string())?;
            page.items.into_iter().for_each(&mut *visit);
            let Some(cursor) = page.next_cursor else { return Ok(()) };
            query.cursor = Some(cursor);
        }
    }
}
