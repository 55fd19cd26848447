//! Keeps the refunds of an invoice's charges within what its credit notes and write-offs have left, so that a customer
//! never gains more than was charged.

use std::collections::BTreeMap;

use tandem_callflow::reason;

use super::currency::minor_unit;
use super::money::Money;
use super::{ChargeKind, Corrected, legacy};
use crate::bounds::invalid;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// Follows the refunds of calls in one request.
#[derive(Debug)]
pub struct RefundRoom<'a> {
    state: &'a State,
    /// The gross amounts that are left, by invoice number.
    left: BTreeMap<&'a str, Money>,
}

impl<'a> RefundRoom<'a> {
    pub fn new(state: &'a State) -> RefundRoom<'a> {
        RefundRoom { state, left: BTreeMap::new() }
    }

    /// Counts a refund of a call, and returns the part of it that fits.
    pub fn take(&mut self, payer: TenantId, charge: &Corrected, amount: Money) -> Money {
        let State { common, billing, .. } = self.state;
        let invoice =
            common.invoice_with(payer, charge).filter(|one| billing.cancelled(common, one) > Money(0));
        let Some(invoice) = invoice.filter(|_| amount > Money(0)) else { return amount };
        let tax = charge.treatment.as_ref().map(|treatment| treatment.added_tax(ChargeKind::Calls, amount));
        let gross = amount.plus(tax.unwrap_or_default());
        let left = self.left.entry(&invoice.number).or_insert_with(|| billing.creditable(common, invoice));
        let fitting = gross.min(*left);
        *left = left.minus(fitting);
        if fitting == gross { amount } else { amount.share(fitting, gross) }
    }
}

/// Refuses refunds of calls that do not fit, but for the rounding of their invoices.
pub(super) fn check<'a>(
    state: &State,
    refunds: impl IntoIterator<Item = (TenantId, &'a Corrected, Money)>,
) -> Result<(), Refusal> {
    let (mut room, mut excess) = (RefundRoom::new(state), Money(0));
    for (payer, charge, amount) in refunds.into_iter().filter(|_| !legacy::refunds_cancelled_calls(state)) {
        excess = excess.plus(amount.minus(room.take(payer, charge, amount)));
        if excess >= minor_unit(state.billing.account_currency(&state.common, payer)) {
            let why = reason!(
                OutOfRange,
                "is more than credit notes and write-offs have left of the call's invoice"
            );
            return Err(invalid("amount", why));
        }
    }
    Ok(())
}
