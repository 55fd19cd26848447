//! The ledger's sales other than calls, by time, so that a revenue report need not read each call's entry.
//!
//! The rows are a part of the [`catalog`](super::catalog). Keys: `Z time seq [seller]` -> tenant, kind and amount;
//! `Y` -> the next ledger record to add.

use std::ops::Range;

use tandem_encoding::encode;
use tandem_state::archive::Stream;
use tandem_state::billing::money::Money;
use tandem_state::{ClusterTime, EntryKind, LedgerEntry, TenantId};

use super::runs::number;
use super::{Archive, ArchiveError};
use crate::version::read_stored;

/// The seller's offset in a key.
const SELLER_AT: usize = 17;
const KINDS: [EntryKind; 4] = [EntryKind::Invoice, EntryKind::Order, EntryKind::Charge, EntryKind::Sms];

/// A ledger entry for monthly fees, an order, a one-off charge or an SMS.
#[derive(Debug, Clone, Copy)]
pub struct Sale {
    pub at: ClusterTime,
    pub tenant: TenantId,
    /// The reseller in whose books the entry is, or [`TenantId::PROVIDER`]. `None` for an entry without a booking.
    pub seller: Option<TenantId>,
    pub kind: EntryKind,
    /// Negative for a refund or a discount.
    pub price: Money,
}

fn key(at: ClusterTime, seq: u64) -> Vec<u8> {
    [&b"Z"[..], &at.0.to_be_bytes(), &seq.to_be_bytes()].concat()
}

/// The row of a ledger entry, if that is a sale.
pub(super) fn row(seq: u64, one: &LedgerEntry) -> Option<(Vec<u8>, Vec<u8>)> {
    let seller = one.booking.as_ref().map(|booking| booking.reseller.unwrap_or(TenantId::PROVIDER));
    KINDS.contains(&one.entry.kind).then(|| {
        let mut key = key(one.at, seq);
        key.extend(seller.into_iter().flat_map(|seller| u64::from(seller.0).to_be_bytes()));
        (key, encode(&(one.tenant, one.entry.kind, one.entry.amount.negated())))
    })
}

impl Archive {
    /// Passes the sales that were booked in a period to `visit`.
    pub fn visit_sales(
        &self,
        period: Range<ClusterTime>,
        visit: &mut dyn FnMut(Sale),
    ) -> Result<(), ArchiveError> {
        let index = self.current_catalog_of(Stream::Ledger)?;
        for row in index.rows_within(Stream::Ledger, key(period.start, 0)..key(period.end, 0), period) {
            let (found, value) = row?;
            let (tenant, kind, price) = read_stored::<(TenantId, EntryKind, Money)>(&value)
                .map_err(|error| ArchiveError::Storage(error.to_string()))?;
            let seller = number(&found, SELLER_AT).and_then(|id| u32::try_from(id).ok()).map(TenantId);
            visit(Sale { at: ClusterTime(number(&found, 1).unwrap_or(0)), tenant, seller, kind, price });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::archive::ArchivePayload;
    use tandem_state::billing::Booking;
    use tandem_state::{NewEntry, NodeId, Principal};

    use super::*;
    use crate::archive::fixture::Replica;

    #[test]
    fn a_sale_has_the_seller_of_its_booking() {
        let mut node = Replica::filled();
        let sold_by = |reseller| Some(Box::new(Booking { reseller, ..Booking::default() }));
        for (number, booking) in (1..).zip([None, sold_by(None), sold_by(Some(TenantId(7)))]) {
            let (cdr, reason) = Default::default();
            let entry = NewEntry { kind: EntryKind::Invoice, amount: Money(-1), cdr, reason };
            let (tenant, at, author) = (TenantId(1), ClusterTime(5), Principal::Node(NodeId(1)));
            let entry = LedgerEntry { tenant, number, at, entry, balance: Money(0), author, booking };
            node.add(ArchivePayload::Entry(Box::new(entry)), Stream::Ledger);
        }
        let mut sellers = Vec::new();
        let period = ClusterTime(5)..ClusterTime(6);
        node.archive().visit_sales(period, &mut |sale| sellers.push(sale.seller)).unwrap();
        assert_eq!(sellers, [None, Some(TenantId::PROVIDER), Some(TenantId(7))]);
    }
}
