//! The changes that time or a falling balance make due. A job finds the tenants, so `Tick` never scans them all.

use std::collections::BTreeSet;

use super::OrderState;
use crate::apply::ApplyStep;
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

impl State {
    /// The tenants for which an [`Action::Review`](super::Action::Review) would change something at `now`.
    pub fn due_reviews(&self, now: ClusterTime) -> Vec<TenantId> {
        let debtors = self.billing.receivables().keys().map(|(tenant, _)| *tenant);
        let all: BTreeSet<TenantId> = self.commerce.customers.keys().copied().chain(debtors).collect();
        let is_due = |tenant: &TenantId| {
            self.is_probation_over(*tenant, now)
                || self.unpaid_order(*tenant, now).is_some()
                || self.customer(*tenant).dunning != self.dunning_at(*tenant, now)
                || self.due_payment(*tenant, now).is_some()
        };
        all.into_iter().filter(is_due).collect()
    }

    pub(crate) fn review(&mut self, step: &mut ApplyStep<'_>, tenant: TenantId) {
        if self.is_probation_over(tenant, step.now) {
            self.update_customer(step, tenant, |customer| customer.probation = None);
        }
        if let Some(order) = self.unpaid_order(tenant, step.now) {
            // A pending order can always be cancelled.
            let _ = self.cancel_order(step, tenant, order, false);
        }
        self.update_dunning(step, tenant);
        self.start_due_payment(step, tenant);
    }

    fn is_probation_over(&self, tenant: TenantId, now: ClusterTime) -> bool {
        self.customer(tenant)
            .probation
            .is_some_and(|probation| probation.until.is_some_and(|until| until <= now))
    }

    /// The order of a sign-up, if its payment has not come in time.
    fn unpaid_order(&self, tenant: TenantId, now: ClusterTime) -> Option<u64> {
        let first = self.orders_of(tenant).next().filter(|order| order.state == OrderState::Pending)?;
        first.awaits_payment_until.filter(|until| *until <= self.clock.confirmed(now)).map(|_| first.id)
    }
}
