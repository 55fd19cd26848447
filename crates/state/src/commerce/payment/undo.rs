//! Takes back a bank transfer or its refund that staff have booked by mistake. No money moves, so the correction has
//! the date of the mistake.

use tandem_callflow::reason;

use super::book::store_dated_payment;
use super::{PaymentMethod, PaymentState};
use crate::apply::ApplyStep;
use crate::billing::Day;
use crate::billing::money::Money;
use crate::commerce::Topic;
use crate::commerce::debit::DebitBook;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// Cancels a bank transfer, and tells the customer, who has got its receipt.
pub(crate) fn cancel_transfer(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    id: u64,
) -> Result<(), Refusal> {
    state.moves.refusal_for(state.known_tenant(tenant)?).map_or(Ok(()), Err)?;
    let mut payment = state.commerce.known_payment(tenant, id)?;
    if payment.collection().is_some() {
        return DebitBook::new(state, step).unconfirm((tenant, id));
    }
    let why = if payment.request.method != PaymentMethod::BankTransfer {
        reason!(
            WrongState,
            "a payment through a gateway can only be refunded",
            was = "a card payment can only be refunded"
        )
    } else if payment.state != PaymentState::Succeeded {
        reason!(WrongState, "payment {id} is cancelled already")
    } else if !payment.refunded().is_zero() {
        reason!(WrongState, "payment {id} has a refund; reverse that first")
    } else if !payment.statement_line.is_empty() {
        reason!(WrongState, "a statement has the payment; unassign bank transfer {}", payment.statement_line)
    } else {
        let stated =
            payment.request.statement.map(|(_, day)| day).or(payment.request.value_date.parse().ok());
        let date = payment.booked_on.or(stated);
        payment.state = PaymentState::Cancelled;
        store_dated_payment(state, step, tenant, payment, date);
        state.commerce.queue_mail(
            &state.common,
            &mut state.outbox,
            step,
            tenant,
            Topic::PaymentCancelled(id),
        );
        return Ok(());
    };
    Err(Refusal::Conflict(why))
}

/// Cancels a bank transfer's refund of this amount, or a debit's return that staff have entered.
pub(crate) fn cancel_refund(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (tenant, id): (TenantId, u64),
    (date, amount): (Option<Day>, Money),
) -> Result<(), Refusal> {
    let mut payment = state.commerce.known_payment(tenant, id)?;
    let is_refund =
        payment.refunds.iter().any(|one| one.state == PaymentState::Succeeded && one.amount == amount);
    if payment.collection().is_some() && payment.is_returned() && !is_refund {
        return DebitBook::new(state, step).undo_entered_return((tenant, id));
    }
    let is_free = payment.refunds_without_line() >= amount;
    let mut refunds = payment.refunds.iter_mut();
    let refund = refunds.rfind(|one| is_free && one.state == PaymentState::Succeeded && one.amount == amount);
    let paid_out =
        || reason!(WrongState, "the gateway or a bank statement has shown that the money went back");
    refund.ok_or_else(|| Refusal::Conflict(paid_out()))?.state = PaymentState::Cancelled;
    store_dated_payment(state, step, tenant, payment, date);
    Ok(())
}
