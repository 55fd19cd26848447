//! Announces the debits that go through a gateway, and hands each to the gateway's job when its day has come.

use super::{Debit, DebitBook, Debits, Mandate};
use crate::billing::money::Money;
use crate::billing::{Day, Receivable};
use crate::commerce::payment::book::store_payment;
use crate::commerce::{NewPayment, Payment, PaymentMethod, PaymentState, Topic, Work};
use crate::config::MailRelay;
use crate::ids::{ClusterTime, TenantId};
use crate::outbox::Outbox;
use crate::tables::State;

/// The attempts at an invoice, those by card included, after which no debit is announced. Each announcement pauses
/// dunning, so a customer must not get any number by changing the mandate.
pub(super) const ATTEMPTS_MAX: u32 = 8;
/// The attempts at an invoice that nothing collects again by itself.
pub(super) const COLLECTED: u32 = u32::MAX;

/// The e-mail that announces a debit. It has the payment's ID, so that the debit finds it.
fn notice_of(tenant: TenantId, id: u64) -> Work {
    Work::Mail(id, tenant, Topic::DebitNotice(id))
}

impl<'a> Debits<'a> {
    pub(super) fn today(self, tenant: TenantId, now: ClusterTime) -> Day {
        self.billing.issuers_day_at(tenant, now)
    }

    /// Whether this cluster collects for the tenant.
    pub(super) fn is_in_service(self, tenant: TenantId) -> bool {
        !self.common.is_staged(tenant) && !self.common.is_moving(tenant)
    }

    /// The unpaid invoices for which no payment is under way.
    pub(super) fn uncollected(self, tenant: TenantId) -> impl Iterator<Item = (&'a str, &'a Receivable)> {
        self.billing.receivables_of(tenant).filter(move |(number, _)| {
            let mut payments = self.commerce.payments_of(tenant).rev();
            !payments.any(|one| one.state == PaymentState::Pending && one.request.invoice == *number)
        })
    }

    /// The mandate and the amount with which a gateway would collect an unpaid sum.
    fn through_gateway(self, tenant: TenantId, open: Money) -> Option<(&'a Mandate, Money)> {
        let mandate = self.collecting_mandate(tenant).filter(|one| one.at_gateway().is_some())?;
        let (gateway, scheme) = self.gateway(tenant).filter(|_| self.is_in_service(tenant))?;
        Some((mandate, gateway.collected(self.common, open, scheme.currency())))
    }

    fn next_to_announce(self, tenant: TenantId, now: ClusterTime) -> Option<(NewPayment, Debit)> {
        let (invoice, unpaid) = self.uncollected(tenant).find(|(_, one)| one.attempts < ATTEMPTS_MAX)?;
        let (mandate, amount) = self.through_gateway(tenant, unpaid.open)?;
        let collect_on = self.end_of_notice(tenant, now)?.max(self.today(tenant, unpaid.due));
        Some((request_for(invoice, amount), Debit::announced(mandate.clone(), collect_on)))
    }

    /// The first day for a debit of which the customer learns now.
    fn end_of_notice(self, tenant: TenantId, now: ClusterTime) -> Option<Day> {
        let (gateway, scheme) = self.gateway(tenant)?;
        Some(self.today(tenant, now).plus(gateway.notice_days(scheme).into()))
    }

    fn scheduled(self, tenant: TenantId) -> impl Iterator<Item = (&'a Payment, &'a Debit)> {
        let all = self.commerce.payments_of(tenant).filter(|one| one.is_scheduled());
        all.filter_map(|one| Some((one, one.debit.as_deref()?)))
    }

    /// An announced debit whose mandate has ended, or whose invoice needs less money by now.
    fn outdated(self, tenant: TenantId) -> Option<&'a Payment> {
        let is_outdated = |(payment, debit): &(&Payment, &Debit)| {
            let unpaid = self.billing.receivables().get(&(tenant, payment.request.invoice.clone()));
            let now = unpaid.and_then(|unpaid| self.through_gateway(tenant, unpaid.open));
            now.is_none_or(|(mandate, amount)| *mandate != debit.mandate || amount < payment.request.amount)
        };
        self.scheduled(tenant).find(is_outdated).map(|(payment, _)| payment)
    }

    fn next_to_submit(self, outbox: &Outbox, tenant: TenantId, now: ClusterTime) -> Option<&'a Payment> {
        let today = self.today(tenant, self.common.clock.confirmed(now));
        let is_ready = |(payment, debit): &(&Payment, &Debit)| {
            debit.collect_on <= today && !outbox.has_work(&notice_of(tenant, payment.id))
        };
        self.scheduled(tenant).find(is_ready).map(|(payment, _)| payment)
    }

    /// Whether [`DebitBook::review`] would change something.
    pub(crate) fn is_review_due(self, outbox: &Outbox, tenant: TenantId, now: ClusterTime) -> bool {
        self.commerce.customer(tenant).mandate.is_some()
            && (self.outdated(tenant).is_some()
                || self.next_to_announce(tenant, now).is_some()
                || self.next_to_submit(outbox, tenant, now).is_some())
    }
}

pub(super) fn request_for(invoice: &str, amount: Money) -> NewPayment {
    NewPayment {
        method: PaymentMethod::DirectDebit,
        amount,
        invoice: invoice.to_owned(),
        ..Default::default()
    }
}

impl Debit {
    pub(super) fn announced(mandate: Mandate, collect_on: Day) -> Debit {
        Debit {
            mandate,
            collect_on,
            is_submitted: false,
            collection: None,
            is_confirmed: false,
            is_return_entered: false,
            return_line: String::new(),
        }
    }

    /// Counts a debit's notice period from now, when its e-mail has left. A relay's outage so delays the debit.
    pub(crate) fn start_notice_period(state: &mut State, tenant: TenantId, id: u64) {
        let Some(first) = Debits::of(state).end_of_notice(tenant, state.time) else { return };
        let payment = state.commerce.payments.get_mut(&(tenant, id)).filter(|one| one.is_scheduled());
        if let Some(debit) = payment.and_then(|one| std::sync::Arc::make_mut(one).debit.as_mut()) {
            debit.collect_on = debit.collect_on.max(first);
        }
    }
}

impl DebitBook<'_, '_> {
    /// Withdraws, announces and submits a tenant's debits, as far as that is due. The caller then updates dunning.
    pub(crate) fn review(&mut self, tenant: TenantId) {
        if self.state.commerce.customer(tenant).mandate.is_none() {
            return;
        }
        self.withdraw_outdated(tenant);
        while let Some((request, debit)) = Debits::of(self.state).next_to_announce(tenant, self.step.now) {
            self.state.billing.count_collection_attempt(tenant, &request.invoice);
            self.announce(tenant, request, debit);
        }
        let now = self.step.now;
        while let Some(due) = Debits::of(self.state).next_to_submit(&self.state.outbox, tenant, now) {
            let (mut payment, state) = (due.clone(), &mut *self.state);
            payment.debit.iter_mut().for_each(|debit| debit.is_submitted = true);
            state.billing.set_collection_attempts(tenant, &payment.request.invoice, COLLECTED);
            state.commerce.queue_work(&state.common, &mut state.outbox, Work::Payment(tenant, payment.id));
            store_payment(state, self.step, tenant, payment);
        }
    }

    /// Dunning is left to the review, which may announce another debit first.
    pub(super) fn withdraw_outdated(&mut self, tenant: TenantId) {
        while let Some(outdated) = Debits::of(self.state).outdated(tenant) {
            self.cancel(tenant, outdated.clone());
        }
    }

    /// Cancels an announced debit on request. Its invoice is then the customer's to pay.
    pub(crate) fn withdraw(&mut self, tenant: TenantId, payment: Payment) {
        self.state.billing.set_collection_attempts(tenant, &payment.request.invoice, COLLECTED);
        self.cancel(tenant, payment);
        self.update_dunning(tenant);
    }

    /// Cancels a pending debit. A customer who has got its notice learns that it does not come.
    pub(super) fn cancel(&mut self, tenant: TenantId, payment: Payment) {
        let id = payment.id;
        let is_known = !self.state.outbox.has_work(&notice_of(tenant, id));
        store_payment(self.state, self.step, tenant, Payment { state: PaymentState::Cancelled, ..payment });
        if is_known {
            self.tell(tenant, Topic::PaymentCancelled(id));
        }
    }

    pub(super) fn tell(&mut self, tenant: TenantId, topic: Topic) {
        let state = &mut *self.state;
        state.commerce.queue_mail(&state.common, &mut state.outbox, self.step, tenant, topic);
    }

    /// Records a debit, and queues its notice. No limit drops that.
    pub(super) fn announce(&mut self, tenant: TenantId, request: NewPayment, debit: Debit) {
        let state = &mut *self.state;
        state.commerce.remove_old_payments(&state.common, &state.outbox, tenant);
        let id = state.commerce.next_commerce_id(&state.common);
        if state.all_of::<MailRelay>(TenantId::PROVIDER).next().is_some() {
            state.commerce.queue_work(&state.common, &mut state.outbox, notice_of(tenant, id));
        }
        let payment = Payment {
            gateway: debit.mandate.at_gateway().map(|known| known.gateway.clone()).unwrap_or_default(),
            is_automatic: true,
            ..Payment::pending(id, request, debit.mandate.scheme.currency(), self.step.now)
        };
        store_payment(self.state, self.step, tenant, Payment { debit: Some(Box::new(debit)), ..payment });
    }

    /// Stores a debit. Dunning pauses while it is pending.
    pub(super) fn store(&mut self, tenant: TenantId, payment: Payment) {
        store_payment(self.state, self.step, tenant, payment);
        self.update_dunning(tenant);
    }

    pub(super) fn update_dunning(&mut self, tenant: TenantId) {
        let state = &mut *self.state;
        state.commerce.update_dunning(&state.common, &mut state.outbox, &state.billing, self.step, tenant);
    }
}
