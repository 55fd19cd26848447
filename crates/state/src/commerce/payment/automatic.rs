//! Automatic payments from a saved card: the collection of invoices, and top-ups.

use super::start::create_payment;
use super::*;
use crate::apply::ApplyStep;
use crate::billing::Billing;
use crate::bounds::{DAY_MS, PAYMENTS_PER_DAY_MAX};
use crate::commerce::Commerce;
use crate::commerce::debit::Debits;
use crate::config::Common;
use crate::tables::State;

/// The attempts to collect one invoice.
const COLLECTIONS_MAX: u32 = 4;

impl Commerce {
    /// The saved card from which a new invoice is collected, if any.
    pub fn collecting_card<'a>(&'a self, common: &'a Common, tenant: TenantId) -> Option<&'a Card> {
        let customer = self.customer(tenant);
        let is_paused = customer.paused_until.is_some_and(|until| common.time < until);
        let has_gateway = common.gateway_for(tenant).is_some_and(|gateway| gateway.name == customer.gateway);
        customer.cards.first().filter(|_| has_gateway && !is_paused && !customer.pays_manually)
    }

    /// The automatic payment that should start now, if any. Only one runs at a time.
    pub(crate) fn due_payment(
        &self,
        common: &Common,
        billing: &Billing,
        tenant: TenantId,
        now: ClusterTime,
    ) -> Option<NewPayment> {
        let customer = self.customer(tenant);
        let is_paused = customer.paused_until.is_some_and(|until| now < until);
        if customer.cards.is_empty() || is_paused || common.is_staged(tenant) {
            return None;
        }
        let balance = billing.accounts().get(&tenant)?.balance;
        let top_up = customer.auto_top_up.filter(|settings| balance < settings.below);
        let mut unpaid = billing.receivables_of(tenant).filter(|(_, one)| one.attempts < COLLECTIONS_MAX);
        let has_mandate = || Debits::new(common, billing, self).usable_mandate(tenant).is_some();
        let unpaid = unpaid.next().filter(|_| !customer.pays_manually && !has_mandate());
        if top_up.is_none() && unpaid.is_none() {
            return None;
        }
        let gateway = common.gateway_for(tenant).filter(|gateway| gateway.name == customer.gateway)?;
        let config = common.tenant(tenant).filter(|config| config.account.is_some())?;
        let today = || self.payments_of(tenant).rev().take_while(|one| now.since_ms(one.created) < DAY_MS);
        let pending = || self.payments_of(tenant).filter(|one| one.state == PaymentState::Pending);
        if pending().any(|one| one.request.method == PaymentMethod::SavedCard)
            || today().count() >= PAYMENTS_PER_DAY_MAX as usize
        {
            return None;
        }
        let request = |amount: Money, invoice: &str| NewPayment {
            method: PaymentMethod::SavedCard,
            amount: gateway.collected(common, amount, &config.currency),
            invoice: invoice.to_owned(),
            ..NewPayment::default()
        };
        // The customer may be paying the invoice on the gateway's page right now.
        let unpaid = unpaid.filter(|(number, _)| !pending().any(|one| one.request.invoice == *number));
        unpaid.map(|(number, one)| request(one.open, number)).or_else(|| {
            let counts = |one: &&Payment| {
                one.is_automatic && one.request.invoice.is_empty() && one.state <= PaymentState::Succeeded
            };
            let charged: Money = today().filter(counts).map(|one| one.request.amount).sum();
            let (next, limit) =
                top_up.map(|settings| (request(settings.amount, ""), settings.daily_limit))?;
            (charged.plus(next.amount) <= limit).then_some(next)
        })
    }
}

pub(crate) fn start_due_payment(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
    let Some(request) = state.commerce.due_payment(&state.common, &state.billing, tenant, step.now) else {
        return;
    };
    state.billing.count_collection_attempt(tenant, &request.invoice);
    if create_payment(state, step, tenant, request, true).is_err() {
        let until = step.now.plus_ms(DAY_MS);
        state.commerce.update_customer(step, tenant, |customer| customer.paused_until = Some(until));
    }
}
