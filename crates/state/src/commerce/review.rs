//! The changes that time or a falling balance make due. A job finds the tenants, so `Tick` never scans them all.

use std::collections::BTreeSet;

use super::OrderState;
use super::debit::{DebitBook, Debits};
use crate::apply::ApplyStep;
use crate::commerce::order::fulfil::cancel_order;
use crate::commerce::payment::automatic::start_due_payment;
use crate::commerce::{Commerce, announcement, legacy};
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

impl State {
    /// The tenants for which an [`Action::Review`](super::Action::Review) would change something at `now`.
    pub fn due_reviews(&self, now: ClusterTime) -> Vec<TenantId> {
        let debtors = self.billing.receivables().keys().map(|(tenant, _)| *tenant);
        let debtors = debtors.chain(self.billing.overdrawn_tenants(&self.common));
        let all: BTreeSet<TenantId> = self.commerce.customers.keys().copied().chain(debtors).collect();
        let is_due = |tenant: &TenantId| {
            self.commerce.is_probation_over(*tenant, now)
                || self.commerce.unpaid_order(&self.common, *tenant, now).is_some()
                || self.commerce.has_overdraft_changed(&self.common, &self.billing, *tenant)
                || self.commerce.customer(*tenant).dunning
                    != self.commerce.dunning_at(&self.common, &self.billing, *tenant, now)
                || self.commerce.due_payment(&self.common, &self.billing, *tenant, now).is_some()
                || Debits::of(self).is_review_due(&self.outbox, *tenant, now)
        };
        let due: BTreeSet<TenantId> =
            all.into_iter().filter(is_due).chain(announcement::due_tenants(self)).collect();
        due.into_iter().collect()
    }

    pub(crate) fn review(&mut self, step: &mut ApplyStep<'_>, tenant: TenantId) {
        if self.commerce.is_probation_over(tenant, step.now) {
            let is_unvetted = !legacy::trusts_addresses(self);
            self.commerce.update_customer(step, tenant, |customer| {
                (customer.probation, customer.is_unvetted) = (None, is_unvetted);
            });
        }
        if let Some(order) = self.commerce.unpaid_order(&self.common, tenant, step.now) {
            // A pending order can always be cancelled.
            let _ = cancel_order(self, step, tenant, order, false);
        }
        DebitBook::new(self, step).review(tenant);
        self.commerce.update_dunning(&self.common, &mut self.outbox, &self.billing, step, tenant);
        start_due_payment(self, step, tenant);
        announcement::mail_due(self, step, tenant);
    }
}

impl Commerce {
    fn is_probation_over(&self, tenant: TenantId, now: ClusterTime) -> bool {
        self.customer(tenant)
            .probation
            .is_some_and(|probation| probation.until.is_some_and(|until| until <= now))
    }

    /// The order of a sign-up, if its payment has not come in time.
    fn unpaid_order(&self, common: &Common, tenant: TenantId, now: ClusterTime) -> Option<u64> {
        let first = self.orders_of(tenant).next().filter(|order| order.state == OrderState::Pending)?;
        first.awaits_payment_until.filter(|until| *until <= common.clock.confirmed(now)).map(|_| first.id)
    }
}
