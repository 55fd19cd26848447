//! Books an order's set-up fees, and refunds them when it is taken back.

use tandem_encoding::Record;

use super::{Order, OrderItem};
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::billing::{Billing, Corrected, EntryKind, NewEntry};
use crate::commerce::ledger_reference;
use crate::config::Common;
use crate::ids::TenantId;

/// The ledger entry of one item's set-up fee.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct BookedFee {
    #[n(1)]
    payer: TenantId,
    /// The item's index.
    #[n(2)]
    item: u32,
    #[n(3)]
    entry: Corrected,
}

/// One payer's set-up fee for one item.
struct SetupFee<'a> {
    payer: TenantId,
    index: u32,
    item: &'a OrderItem,
    amount: Money,
    reason: String,
}

impl SetupFee<'_> {
    fn entry(&self, amount: Money) -> NewEntry {
        NewEntry { kind: EntryKind::Order, amount, cdr: String::new(), reason: self.reason.clone() }
    }
}

/// The item in the words of a ledger entry.
pub(crate) fn entry_reason(common: &Common, order: &Order, item: &OrderItem) -> String {
    let parts = [&item.title, &item.line.number, &item.mac].map(String::as_str);
    let subject = parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ");
    format!("{subject}, order {}", ledger_reference(common, order.id))
}

fn fees_of<'a>(common: &Common, tenant: TenantId, order: &'a Order) -> Vec<SetupFee<'a>> {
    let mut fees = Vec::new();
    for (item, index) in order.items.iter().zip(0..) {
        let reason = entry_reason(common, order, item);
        let resold = format!("{}: {reason}", common.tenant_name(tenant));
        fees.push(SetupFee { payer: tenant, index, item, amount: item.setup, reason });
        let amount = item.reseller_setup;
        fees.extend(order.reseller.map(|payer| SetupFee { payer, index, item, amount, reason: resold }));
    }
    fees.retain(|fee| !fee.amount.is_zero());
    fees
}

/// Debits the fees, and returns their entries.
pub(super) fn charge(
    common: &Common,
    billing: &mut Billing,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    order: &Order,
) -> Vec<BookedFee> {
    let book = |fee: SetupFee<'_>| {
        let debit = fee.entry(fee.amount.negated());
        let entry = billing.book_charge(common, step, fee.payer, debit, fee.item.setup_kind(), None)?;
        Some(BookedFee { payer: fee.payer, item: fee.index, entry })
    };
    fees_of(common, tenant, order).into_iter().filter_map(book).collect()
}

/// Refunds the fees, at the tax rate at which they were charged. A reseller that has left gets nothing.
pub(super) fn refund(
    common: &Common,
    billing: &mut Billing,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    order: &Order,
) {
    for fee in fees_of(common, tenant, order) {
        if billing.account_of(common, fee.payer).is_err() {
            continue;
        }
        let booked = order.booked.iter().find(|one| (one.payer, one.item) == (fee.payer, fee.index));
        let unknown = || Corrected { at: order.finished.unwrap_or(order.created), ..Corrected::default() };
        let charge = booked.map_or_else(unknown, |one| one.entry.clone());
        let invoice = common.invoice_with(fee.payer, &charge);
        let amount = invoice
            .map_or(fee.amount, |invoice| billing.refundable(common, invoice, (&fee.reason, fee.amount)));
        if amount > Money(0) {
            billing.book_charge(
                common,
                step,
                fee.payer,
                fee.entry(amount),
                fee.item.setup_kind(),
                Some(charge),
            );
        }
    }
}
