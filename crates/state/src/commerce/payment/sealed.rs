//! Sealed payments: old ones whose rows are in their tenant's bundle of invoices (decision 0164). The state keeps only
//! the gateway's ID of a card payment, so that a late event finds it.

use std::sync::Arc;

use super::{Payment, PaymentState};
use crate::billing::REOPENED_MS;
use crate::billing::money::Money;
use crate::commerce::{Commerce, Work};
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};
use crate::outbox::Outbox;

impl Payment {
    /// No time of it is later, and neither is its ID.
    pub(crate) fn latest_time(&self) -> ClusterTime {
        ClusterTime(self.id).max(self.finished.unwrap_or(self.created))
    }
}

impl Commerce {
    /// A tenant's payments that can leave the state, oldest first. Its first one with credit stays, as the proof that
    /// the tenant has paid.
    pub(crate) fn sealable_payments<'a>(
        &'a self,
        common: &'a Common,
        outbox: &'a Outbox,
        tenant: TenantId,
    ) -> impl Iterator<Item = &'a Payment> {
        let all = move || self.payments_of(tenant);
        let old = all().take_while(|one| common.time.since_ms(one.latest_time()) >= REOPENED_MS);
        old.filter(move |one| {
            one.state != PaymentState::Pending
                && one.refunds.is_empty()
                && one.disputes.is_empty()
                && one.reported_refunds.is_zero()
                && all().find(|first| first.credit() > Money(0)).is_none_or(|first| first.id != one.id)
                && !outbox.has_work(&Work::Payment(tenant, one.id))
                && !common.is_staged(tenant)
                && !common.is_moving(tenant)
        })
    }

    /// Takes a payment out of the state, if it can leave.
    pub(crate) fn seal_payment(
        &mut self,
        common: &Common,
        outbox: &Outbox,
        tenant: TenantId,
        id: u64,
    ) -> Option<Arc<Payment>> {
        self.sealable_payments(common, outbox, tenant).find(|one| one.id == id)?;
        let payment = self.payments.remove(&(tenant, id))?;
        self.payment_references.remove(&payment.session);
        Some(payment)
    }

    pub(crate) fn unseal_payment(&mut self, tenant: TenantId, payment: &Arc<Payment>) {
        self.payments.insert((tenant, payment.id), Arc::clone(payment));
    }

    /// The tenant and the ID of the sealed payment that has this PaymentIntent of the gateway.
    pub fn sealed_by_reference(&self, reference: &str) -> Option<(TenantId, u64)> {
        self.payment_references.get(reference).copied().filter(|key| !self.payments.contains_key(key))
    }
}
