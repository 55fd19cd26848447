//! Starts payments and refunds, and changes a tenant's payment settings.

use tandem_callflow::reason;

use super::book::store_payment;
use super::gateway::check_step;
use super::*;
use crate::apply::ApplyStep;
use crate::billing::Billing;
use crate::bounds::{
    ACTION_MAX, DAY_MS, PAYMENTS_PER_DAY_MAX, URL_MAX, check_len, check_non_blank_len, excerpt, invalid,
};
use crate::commerce::bank::check_date;
use crate::commerce::debit::{DebitBook, Debits};
use crate::commerce::{Commerce, Work, legacy, make_room};
use crate::config::Common;
use crate::outbox::Outbox;
use crate::outcome::Refusal;
use crate::tables::State;

/// The largest payment, in millionths: above any real one in any currency, and far below an overflow.
const AMOUNT_MAX: Money = Money(1_000_000_000_000_000);
pub(super) const REFUNDS_MAX: usize = 50;

pub(crate) fn check_amount(field: &str, amount: Money, currency: &str) -> Result<(), Refusal> {
    if amount <= Money(0) || amount > AMOUNT_MAX {
        return Err(invalid(
            field,
            reason!(OutOfRange as positive_up_to(most = "1,000,000,000"), "must be above zero, and at most {most}"),
        ));
    }
    if amount != amount.rounded(currency) {
        return Err(invalid(
            field,
            reason!(BadFormat as too_many_decimals, "has more decimal places than {currency}"),
        ));
    }
    Ok(())
}

impl Commerce {
    pub(crate) fn known_payment(&self, tenant: TenantId, id: u64) -> Result<Payment, Refusal> {
        self.payment(tenant, id).cloned().ok_or_else(|| Refusal::NoSuch(format!("payment {id}")))
    }

    /// The tenant's bank transfer that has this reference, unless it was refunded.
    pub fn payment_with_reference(
        &self,
        common: &Common,
        tenant: TenantId,
        reference: &str,
    ) -> Option<&Payment> {
        let reference = Some(comparable_reference(common, reference)).filter(|text| !text.is_empty())?;
        self.payments_of(tenant).find(|one| {
            !one.credit().is_zero() && comparable_reference(common, &one.request.reference) == reference
        })
    }

    fn check_payment(
        &self,
        common: &Common,
        billing: &Billing,
        tenant: TenantId,
        request: &NewPayment,
        currency: &str,
    ) -> Result<(), Refusal> {
        billing.account_of(common, tenant)?;
        check_len("return_url", &request.return_url, URL_MAX)?;
        check_len("reference", &request.reference, ACTION_MAX / 2)?;
        match request.method {
            PaymentMethod::DirectDebit => {
                return Err(invalid("method", reason!(NotApplicable, "only Tandem starts a direct debit")));
            }
            method if method.is_setup() && request.amount.is_zero() => {}
            method if method.is_setup() => {
                return Err(invalid("amount", reason!(NotApplicable, "does not apply to saving a card")));
            }
            _ => check_amount("amount", request.amount, currency)?,
        }
        if !request.invoice.is_empty() && billing.owner_of_invoice(common, &request.invoice) != Some(tenant) {
            return Err(invalid(
                "invoice",
                reason!(UnknownReference, "{} is not an invoice of this account", excerpt(&request.invoice)),
            ));
        }
        if !request.value_date.is_empty() {
            check_date("value_date", &request.value_date)?;
        }
        if self.payment_with_reference(common, tenant, &request.reference).is_some() {
            return Err(Refusal::Exists(format!("a payment with the reference {}", request.reference)));
        }
        Ok(())
    }

    /// Chooses the gateway and the card. Returns the gateway's name.
    fn prepare_card_payment(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        request: &mut NewPayment,
    ) -> Result<String, Refusal> {
        let none = || {
            Refusal::Conflict(reason!(
                Unavailable as no_card_payments,
                "card payments are not set up for this account; ask your provider"
            ))
        };
        let gateway = common.gateway_for(tenant).ok_or_else(none)?.clone();
        if !request.method.is_setup() {
            gateway.check_amount(common, "amount", request.amount, &common.known_tenant(tenant)?.currency)?;
        }
        let today = self.payments_of(tenant).rev().take_while(|one| step.now.since_ms(one.created) < DAY_MS);
        if today.count() >= PAYMENTS_PER_DAY_MAX as usize {
            return Err(Refusal::LimitReached {
                name: "payments in a day".to_owned(),
                limit: PAYMENTS_PER_DAY_MAX,
            });
        }
        let is_charging = |one: &Payment| {
            (one.state, one.request.method) == (PaymentState::Pending, PaymentMethod::SavedCard)
                && one.request.invoice == request.invoice
        };
        if !request.invoice.is_empty() && self.payments_of(tenant).any(is_charging) {
            return Err(Refusal::Conflict(reason!(
                WrongState as card_being_charged,
                "a saved card is being charged for this invoice"
            )));
        }
        if self.pending_debit(tenant, &request.invoice).is_some_and(|debit| !debit.is_scheduled()) {
            return Err(Refusal::Conflict(reason!(
                WrongState as being_debited,
                "a direct debit is collecting this invoice"
            )));
        }
        if self.customer(tenant).gateway != gateway.name {
            self.update_customer(step, tenant, |customer| {
                (customer.gateway, customer.gateway_customer) = (gateway.name.clone(), String::new());
                customer.cards.clear();
            });
        }
        let mut cards = self.customer(tenant).cards.iter();
        request.card = match request.method {
            PaymentMethod::SavedCard => (cards
                .find(|card| request.card.is_empty() || card.id == request.card))
            .ok_or_else(|| {
                invalid(
                    "card",
                    reason!(UnknownReference as not_found, "is not one of the account's saved cards"),
                )
            })?
            .id
            .clone(),
            _ => String::new(),
        };
        Ok(gateway.name)
    }

    /// A paid one stays until it is sealed, because a refund or a dispute may follow. Today's count for the daily limit.
    pub(crate) fn remove_old_payments(&mut self, common: &Common, outbox: &Outbox, tenant: TenantId) {
        let is_void = |old: &Payment| {
            let is_unpaid = matches!(old.state, PaymentState::Failed | PaymentState::Cancelled);
            (is_unpaid || old.request.amount.is_zero()) && common.time.since_ms(old.created) >= DAY_MS
        };
        let is_done = |old: &Payment| {
            (legacy::drops_paid_payments(common) || is_void(old))
                && !outbox.has_work(&Work::Payment(tenant, old.id))
        };
        if let Some(old) = make_room(&mut self.payments, tenant, is_done) {
            self.payment_references.remove(&old.session);
            self.payment_references.remove(&old.intent);
        }
    }

    pub(crate) fn set_payment_settings(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        (auto_top_up, pays_manually, default_card): (Option<AutoTopUp>, bool, &str),
    ) -> Result<(), Refusal> {
        if let Some(AutoTopUp { amount, daily_limit, .. }) = auto_top_up {
            let currency = &common.known_tenant(tenant)?.currency;
            check_amount("auto_top_up.amount", amount, currency)?;
            if let Some(gateway) = common.gateway_for(tenant) {
                gateway.check_amount(common, "auto_top_up.amount", amount, currency)?;
            }
            if daily_limit < amount {
                return Err(invalid(
                    "auto_top_up.daily_limit",
                    reason!(OutOfRange as below_top_up, "must be at least the amount of one top-up"),
                ));
            }
        }
        if !default_card.is_empty() && !self.customer(tenant).cards.iter().any(|card| card.id == default_card)
        {
            return Err(invalid(
                "default_card",
                reason!(UnknownReference as not_found, "is not one of the account's saved cards"),
            ));
        }
        self.update_customer(step, tenant, |customer| {
            (customer.auto_top_up, customer.pays_manually, customer.paused_until) =
                (auto_top_up, pays_manually, None);
            customer.cards.sort_by_key(|card| card.id != default_card);
        });
        Ok(())
    }

    pub(crate) fn remove_card(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        id: &str,
    ) -> Result<(), Refusal> {
        let customer = self.customer(tenant);
        if !customer.cards.iter().any(|card| card.id == id) {
            return Err(Refusal::NoSuch(format!("card {}", excerpt(id))));
        }
        self.queue_work(common, outbox, Work::DetachCard(customer.gateway.clone(), id.to_owned()));
        self.update_customer(step, tenant, |customer| customer.cards.retain(|card| card.id != id));
        Ok(())
    }
}

/// Records a payment and returns its ID. A bank transfer is booked at once.
pub(crate) fn start_payment(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    request: &NewPayment,
) -> Result<u64, Refusal> {
    state.moves.refusal_for(state.known_tenant(tenant)?).map_or(Ok(()), Err)?;
    if request.method != PaymentMethod::BankTransfer {
        crate::commerce::cutover::check_active(&state.common, tenant)?;
    }
    create_payment(state, step, tenant, request.clone(), false)
}

pub(super) fn create_payment(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    mut request: NewPayment,
    is_automatic: bool,
) -> Result<u64, Refusal> {
    let currency = state.known_tenant(tenant)?.currency.clone();
    state.commerce.check_payment(&state.common, &state.billing, tenant, &request, &currency)?;
    if request.method == PaymentMethod::MandateSetup && Debits::of(state).gateway(tenant).is_none() {
        return Err(Refusal::Conflict(reason!(
            Unavailable as ask_provider,
            "direct debit is not set up for this account; ask your provider"
        )));
    }
    let is_transfer = request.method == PaymentMethod::BankTransfer;
    let gateway = if is_transfer {
        String::new()
    } else {
        state.commerce.prepare_card_payment(&state.common, step, tenant, &mut request)?
    };
    state.commerce.remove_old_payments(&state.common, &state.outbox, tenant);
    let id = state.commerce.next_commerce_id(&state.common);
    let payment = Payment { gateway, is_automatic, ..Payment::pending(id, request, &currency, step.now) };
    if is_transfer {
        store_payment(state, step, tenant, Payment { state: PaymentState::Succeeded, ..payment });
    } else {
        store_payment(state, step, tenant, payment);
        state.commerce.queue_work(&state.common, &mut state.outbox, Work::Payment(tenant, id));
    }
    Ok(id)
}

/// A bank transfer's reference without case and spacing.
fn comparable_reference(common: &Common, reference: &str) -> String {
    if legacy::compares_references_exactly(common) {
        return reference.to_owned();
    }
    reference.split_whitespace().collect::<String>().to_lowercase()
}

/// Has the gateway close a payment page that is still open, or withdraws a debit that is only announced.
pub(crate) fn cancel_payment(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    id: u64,
) -> Result<(), Refusal> {
    let payment = state.commerce.known_payment(tenant, id)?;
    match payment.state {
        _ if payment.is_scheduled() => {
            DebitBook::new(state, step).withdraw(tenant, payment);
            Ok(())
        }
        PaymentState::Pending if !payment.request.method.is_off_session() => {
            store_payment(state, step, tenant, Payment { is_cancelling: true, ..payment });
            state.commerce.queue_work(&state.common, &mut state.outbox, Work::Payment(tenant, id));
            Ok(())
        }
        PaymentState::Failed | PaymentState::Cancelled => Ok(()),
        _ => {
            Err(Refusal::Conflict(reason!(WrongState, "the payment has been sent, and can only be refunded")))
        }
    }
}

/// Requests a refund and returns its ID. That of a bank transfer is booked at once.
pub(crate) fn refund_payment(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (tenant, id): (TenantId, u64),
    amount: Money,
    reason: &str,
) -> Result<u64, Refusal> {
    let mut payment = state.commerce.known_payment(tenant, id)?;
    check_amount("amount", amount, &payment.currency)?;
    if !payment.is_through_bank() {
        check_step(&state.common, "amount", amount, &payment.currency)?;
    }
    check_non_blank_len("reason", reason, ACTION_MAX)?;
    if amount > payment.refundable() || payment.refunds.len() >= REFUNDS_MAX {
        return Err(invalid(
            "amount",
            reason!(OutOfRange as at_most(most = payment.refundable()), "is more than the {most} that can be refunded"),
        ));
    }
    let refund = state.commerce.next_commerce_id(&state.common);
    let (reference, stage) = match payment.is_through_bank() {
        true => (refund.to_string(), PaymentState::Succeeded),
        false => (String::new(), PaymentState::Pending),
    };
    payment.refunds.push(Refund { id: refund, reference, amount, state: stage, reason: reason.to_owned() });
    if payment.awaits_gateway() {
        state.commerce.queue_work(&state.common, &mut state.outbox, Work::Payment(tenant, id));
    }
    store_payment(state, step, tenant, payment);
    Ok(refund)
}
