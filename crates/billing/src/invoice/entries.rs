//! Reads the charges of an invoice from the ledger. Its lines and its itemised calls both come from here.

use std::collections::BTreeSet;
use std::sync::Arc;

use tandem_state::billing::money::Money;
use tandem_state::billing::{Booking, CallUsage, ChargeKind, Coverage, LedgerSource, Legacy};
use tandem_state::{Cdr, EntryKind, LedgerEntry, NewEntry, Principal, State, TenantId};

use super::price_for;

/// The entries in one read.
const PAGE: u64 = 1_000;

/// The charges that an invoice covers, newest first. Each has a booking, also one from before version 5.
#[derive(Debug, Clone)]
pub struct CoveredEntries {
    payer: TenantId,
    issuer: String,
    coverage: Coverage,
    /// The number of the next entry; 0 after the last.
    next: u64,
    /// The free calls that have an entry, and so are not a part of the legacy. `None` once that is read.
    free_calls: Option<BTreeSet<String>>,
}

impl CoveredEntries {
    pub fn new(payer: TenantId, issuer: &str, coverage: &Coverage) -> CoveredEntries {
        let free_calls = coverage.legacy.as_ref().map(|_| BTreeSet::new());
        CoveredEntries {
            payer,
            issuer: issuer.to_owned(),
            coverage: coverage.clone(),
            next: coverage.last,
            free_calls,
        }
    }

    /// The next charges, which can be none. `None` at the end.
    pub fn next_page(
        &mut self,
        state: &State,
        source: &dyn LedgerSource,
    ) -> Result<Option<Vec<LedgerEntry>>, String> {
        let lowest = if self.coverage.legacy.is_some() { 1 } else { self.coverage.first.max(1) };
        if self.next < lowest {
            return self.free_legacy_calls(source);
        }
        let limit = usize::try_from((self.next - lowest + 1).min(PAGE)).unwrap_or(1);
        let mut page = source.entries_before(self.payer, self.next.saturating_add(1), limit)?;
        if page.first().is_none_or(|entry| entry.number != self.next) && !source.has_lost_entries() {
            return Err(format!("ledger entry {} is not archived yet", self.next));
        }
        // Behind a hole, a page reaches into the previous invoice.
        page.retain(|entry| entry.number >= lowest);
        if page.is_empty() {
            self.next = 0;
        }
        let mut charges = Vec::new();
        for entry in page {
            self.next = entry.number.saturating_sub(1);
            match self.coverage.legacy.as_deref().filter(|_| entry.number < self.coverage.first) {
                // Time could not be set back before version 5.
                Some(legacy) if entry.at < legacy.since => {
                    self.next = 0;
                    break;
                }
                Some(legacy) => charges.extend(legacy_charge(state, source, legacy, entry)?),
                None => {
                    if let Some(known) = self.free_calls.as_mut().filter(|_| entry.entry.amount.is_zero()) {
                        known.insert(entry.entry.cdr.clone());
                    }
                    if entry.is_charge() && entry.issuer() == self.issuer {
                        charges.push(entry);
                    }
                }
            }
        }
        Ok(Some(charges))
    }

    /// Before version 5, a call that cost nothing got no entry.
    fn free_legacy_calls(&mut self, source: &dyn LedgerSource) -> Result<Option<Vec<LedgerEntry>>, String> {
        let Some((mut booked, legacy)) = self.free_calls.take().zip(self.coverage.legacy.as_deref()) else {
            return Ok(None);
        };
        let (payer, mut calls) = (self.payer, Vec::new());
        // The call that has started the books ends together with the legacy, but a later period has its entry.
        let count = usize::try_from(PAGE).unwrap_or(1);
        let first_entries = source.entries_before(payer, self.coverage.first.saturating_add(PAGE), count)?;
        let first_calls =
            first_entries.into_iter().filter(|one| one.is_charge() && one.entry.is_cost_of_call());
        booked.extend(first_calls.map(|one| one.entry.cdr));
        let until = legacy.until.min(legacy.ended.plus_ms(1)).max(legacy.since);
        source.visit_cdrs(payer, legacy.since..until, &mut |cdr: Cdr| {
            if cdr.cost == Some(Money(0)) && cdr.end <= legacy.ended && !booked.contains(&cdr.id) {
                calls.extend(free_call(legacy, payer, cdr));
            }
        })?;
        Ok(Some(calls))
    }
}

fn call_booking(legacy: &Legacy, payer: TenantId, cdr: &Cdr) -> Option<Booking> {
    let (_, charge) = price_for(cdr, payer)?;
    let call = Some(CallUsage { class: charge.class, billed_s: cdr.billed_s });
    Some(Booking { call, ..booking(legacy, ChargeKind::Calls) })
}

fn booking(legacy: &Legacy, product: ChargeKind) -> Booking {
    let (treatment, product) = (Arc::clone(&legacy.treatment), Some(product));
    Booking { treatment, product, ..Booking::default() }
}

/// Gives an entry a booking, if it is a charge of the legacy's month. A CDR expires only after its month is billed.
fn legacy_charge(
    state: &State,
    source: &dyn LedgerSource,
    legacy: &Legacy,
    entry: LedgerEntry,
) -> Result<Option<LedgerEntry>, String> {
    let found = if entry.entry.is_cost_of_call() {
        let cdr = source.cdr_by_id(&entry.entry.cdr)?.filter(|cdr| legacy.contains(cdr.start));
        cdr.and_then(|cdr| {
            let is_own = cdr.tenant == entry.tenant;
            let customer = if is_own { String::new() } else { state.billing.account_name(state, cdr.tenant) };
            Some(Booking { customer, ..call_booking(legacy, entry.tenant, &cdr)? })
        })
    } else {
        entry.entry.product().filter(|_| legacy.contains(entry.at)).map(|product| booking(legacy, product))
    };
    Ok(found.map(|booking| LedgerEntry { booking: Some(Box::new(booking)), ..entry }))
}

/// The entry that a free call would have got.
fn free_call(legacy: &Legacy, tenant: TenantId, cdr: Cdr) -> Option<LedgerEntry> {
    let booking = Some(Box::new(call_booking(legacy, tenant, &cdr)?));
    let (at, author) = (cdr.end, Principal::Node(cdr.node));
    let entry = NewEntry { kind: EntryKind::Call, amount: Money(0), cdr: cdr.id, reason: String::new() };
    Some(LedgerEntry { tenant, number: 0, at, entry, balance: Money(0), author, booking })
}
