//! The rules of earlier state machine versions for orders, ports and payments.

use super::Commerce;
use super::order::{ItemKind, Order, setup_fees};
use crate::apply::ApplyStep;
use crate::billing::Billing;
use crate::billing::money::Money;
use crate::config::Common;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

crate::before_version! { 7:
    /// Bank accounts have no books, and a card payment does not name its gateway in the ledger.
    pub fn predates_bank_books;
    /// A chargeback takes no more than refunds have left of its payment.
    pub(super) fn caps_chargebacks;
    /// A payment page stays open, although its invoice is settled in another way.
    pub(super) fn keeps_stale_pages;
}

crate::before_version! { 6:
    /// A tenant's oldest payment makes room for a new one, even if it was paid.
    pub(super) fn drops_paid_payments;
}

crate::before_version! { 4:
    /// Undoing an order refunds even the fees that were credited in full.
    pub(super) fn refunds_credited_fees;
    /// Case and spacing matter in a bank transfer's reference.
    pub(super) fn compares_references_exactly;
}

crate::before_version! { 5:
    /// A ledger entry names an order by its ID.
    pub(super) fn quotes_bare_order_ids;
    /// A tenant can be deleted while it has a sales channel or owns a part of the catalogue.
    pub(super) fn deletes_sellers;
    /// E-mails and speech have no daily limit.
    pub(super) fn predates_allowances;
    /// An order does not note which set-up fees were booked for it.
    pub(super) fn predates_booked_fees;
    /// Any credit is enough for a monthly fee, and a plan needs none.
    pub(super) fn accepts_any_credit;
    /// An order with a handset has no shipment.
    pub(super) fn predates_shipments;
    /// A dispute keeps the amount of its first report.
    pub(super) fn keeps_first_dispute_amount;
    /// The limits of Stripe and of the card networks do not apply.
    pub(super) fn predates_card_rules;
    /// Every plan change is immediate, and leaves the free minutes as they are.
    pub(super) fn changes_plans_at_once;
    /// Porting fees are not reserved.
    pub(super) fn predates_port_holds;
    /// A supplier's repeated report replaces a status that staff have set.
    pub(super) fn lets_suppliers_overrule;
    /// An e-mail address counts without its owner's confirmation.
    pub fn trusts_addresses;
    /// A sign-up does not note the start of its fixed plan.
    pub(super) fn predates_plan_start;
    /// A port order does not store its supplier's requirements.
    pub fn predates_port_requirements;
}

pub(super) fn check_any_credit(
    commerce: &Commerce,
    common: &Common,
    billing: &Billing,
    tenant: TenantId,
    order: &Order,
) -> Result<(), Refusal> {
    let is_recurring = order.items.iter().any(|item| item.kind != ItemKind::Plan && item.monthly > Money(0));
    for (payer, fees) in order.fees(tenant).filter(|(_, fees)| is_recurring || *fees > Money(0)) {
        commerce.check_funds(common, billing, tenant, payer, fees.max(Money(1)))?;
    }
    Ok(())
}

pub(super) fn charge_setup_fees(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    order: &Order,
) {
    book_setup_fees(&state.common, &mut state.billing, step, tenant, order, |_, fee| fee.negated());
}

/// Books one ledger entry for each item and payer, before version 5. `signed` turns a fee into the entry's amount.
fn book_setup_fees(
    common: &Common,
    billing: &mut Billing,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    order: &Order,
    signed: impl Fn(TenantId, Money) -> Money,
) {
    for item in &order.items {
        let resold = order.reseller.map(|by| (by, signed(by, item.reseller_setup)));
        let fees = (signed(tenant, item.setup), resold);
        billing.book_one_time_fee(common, step, tenant, fees, &setup_fees::entry_reason(common, order, item));
    }
}

/// Before version 5, only a credit note for the whole invoice counts. Returns the payers that get a refund.
pub(super) fn refund_unless_credited(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    order: &Order,
) -> Vec<TenantId> {
    let charged = order.finished.filter(|_| !refunds_credited_fees(state));
    let is_owed = |payer: &TenantId| charged.is_none_or(|at| !state.is_credited_in_full(*payer, at));
    let owed: Vec<TenantId> = std::iter::once(tenant).chain(order.reseller).filter(is_owed).collect();
    book_setup_fees(&state.common, &mut state.billing, step, tenant, order, |payer, fee| {
        if owed.contains(&payer) { fee } else { Money(0) }
    });
    owed
}
