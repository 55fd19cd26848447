//! Applies a gateway's reports to a payment, and books the difference that they make.

use std::sync::Arc;

use tandem_callflow::reason;

use super::start::REFUNDS_MAX;
use super::*;
use crate::apply::ApplyStep;
use crate::billing::ledger::Receipt;
use crate::billing::{Day, EntryKind, NewEntry};
use crate::bounds::{ACTION_MAX, DAY_MS, URL_MAX, check_len, truncate};
use crate::commerce::debit::DebitBook;
use crate::commerce::order::fulfil::resume_orders;
use crate::commerce::{Commerce, CommerceEvent, Topic, Work, legacy};
use crate::config::Common;
use crate::config::PaymentGateway;
use crate::outbox::Outbox;
use crate::outcome::Refusal;
use crate::tables::State;

const CARDS_MAX: usize = 5;
/// The pause after a failed automatic payment.
const RETRY_MS: u64 = DAY_MS;
/// After this many declined top-ups in a row, a card is left alone. Card networks fine more than 15 in 30 days.
const TOP_UP_FAILURES_MAX: usize = 4;

impl Payment {
    fn merge(&mut self, common: &Common, report: &GatewayReport) -> Result<(), Refusal> {
        for (known, reported) in [(&mut self.session, &report.session), (&mut self.intent, &report.intent)] {
            check_len("reference", reported, ACTION_MAX)?;
            if known.is_empty() {
                known.clone_from(reported);
            } else if !reported.is_empty() && known != reported {
                return Err(Refusal::Conflict(reason!(
                    Duplicate,
                    "the payment belongs to {known}, not to {reported}"
                )));
            }
        }
        check_len("checkout_url", &report.checkout_url, URL_MAX)?;
        if self.checkout_url.is_empty() {
            self.checkout_url.clone_from(&report.checkout_url);
        }
        // Only a payment that was made can be refunded or disputed, whichever event arrives first.
        let is_reversed = report.refunded > Money(0) || !report.disputes.is_empty();
        match if is_reversed { Some(PaymentState::Succeeded) } else { report.state } {
            Some(PaymentState::Succeeded) => {
                (self.state, self.failure) = (PaymentState::Succeeded, String::new())
            }
            Some(state) if self.state == PaymentState::Pending => {
                (self.state, self.failure) = (state, truncate(&report.failure, ACTION_MAX).to_owned());
            }
            _ => {}
        }
        self.reported_refunds = self.reported_refunds.max(report.refunded);
        report.refunds.iter().for_each(|refund| self.merge_refund(refund));
        report.disputes.iter().for_each(|dispute| self.merge_dispute(common, dispute));
        Ok(())
    }

    /// A refund goes from pending to succeeded, and can fail even after that.
    fn merge_refund(&mut self, reported: &Refund) {
        let reference = truncate(&reported.reference, ACTION_MAX).to_owned();
        let reason = truncate(&reported.reason, ACTION_MAX).to_owned();
        let state = reported.state.min(PaymentState::Failed);
        let is_same = |one: &Refund| match one.reference.is_empty() || reference.is_empty() {
            true => one.id != 0 && one.id == reported.id,
            false => one.reference == reference,
        };
        match self.refunds.iter().position(is_same).and_then(|at| self.refunds.get_mut(at)) {
            Some(known) => {
                if state == PaymentState::Failed && !reason.is_empty() {
                    known.reason = reason;
                }
                known.state = known.state.max(state);
                known.reference = reference.max(known.reference.clone());
            }
            None if reference.is_empty() => {}
            None => {
                self.refunds.push(Refund {
                    id: 0,
                    reference,
                    amount: reported.amount.max(Money(0)),
                    state,
                    reason,
                });
                self.refunds.truncate(2 * REFUNDS_MAX);
            }
        }
    }

    /// Money only ever comes back, so the smallest reported amount is the latest.
    fn merge_dispute(&mut self, common: &Common, reported: &Dispute) {
        let reference = truncate(&reported.reference, ACTION_MAX).to_owned();
        match self.disputes.iter_mut().find(|one| one.reference == reference) {
            Some(known) => {
                known.is_reinstated |= reported.is_reinstated;
                if !legacy::keeps_first_dispute_amount(common) {
                    known.amount = known.amount.min(reported.amount.max(Money(0)));
                }
            }
            None => {
                self.disputes.push(Dispute { reference, amount: reported.amount.max(Money(0)), ..*reported })
            }
        }
        self.disputes.truncate(REFUNDS_MAX);
    }
}

impl State {
    /// Uses new credit: it pays the unpaid invoices, which lifts dunning, and starts the orders that waited for it.
    pub(crate) fn use_credit(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        invoice: &str,
        amount: Money,
    ) {
        self.use_dated_credit(step, tenant, (invoice, amount, None));
    }

    /// Like [`State::use_credit`], for a credit that can have another date than today.
    pub(crate) fn use_dated_credit(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        credit: (&str, Money, Option<Day>),
    ) {
        self.billing.settle_invoices(
            &self.common,
            &mut self.outbox,
            &mut self.commerce,
            step,
            tenant,
            credit,
        );
        resume_orders(self, step, tenant);
    }
}

impl Commerce {
    /// Has the gateway close each invoice's payment page that asks for more than the `unpaid` sum of all invoices.
    pub(crate) fn close_stale_pages(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        tenant: TenantId,
        unpaid: Money,
    ) {
        let is_stale = |one: &&Payment| {
            (one.state, one.request.method, one.is_cancelling)
                == (PaymentState::Pending, PaymentMethod::Checkout, false)
                && !one.request.invoice.is_empty()
                && one.request.amount > unpaid
                && !legacy::keeps_stale_pages(common)
        };
        for page in Vec::from_iter(self.payments_of(tenant).filter(is_stale).cloned()) {
            self.queue_work(common, outbox, Work::Payment(tenant, page.id));
            self.payments.insert((tenant, page.id), Arc::new(Payment { is_cancelling: true, ..page }));
        }
    }

    /// Whether a failed top-up, which is not stored as such yet, is the last that its card gets.
    fn exhausts_card(&self, common: &Common, tenant: TenantId, failed: &Payment) -> bool {
        let is_top_up = |one: &Payment| one.is_automatic && one.request.invoice.is_empty();
        let with_card = self.payments_of(tenant).rev().filter(|one| one.request.card == failed.request.card);
        let unpaid = with_card.take_while(|one| one.state != PaymentState::Succeeded);
        !legacy::predates_card_rules(common)
            && is_top_up(failed)
            && unpaid.filter(|one| is_top_up(one)).count() >= TOP_UP_FAILURES_MAX
    }

    fn remember_card(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        payment: &mut Payment,
        report: &GatewayReport,
    ) -> Result<(), Refusal> {
        check_len("customer", &report.customer, ACTION_MAX)?;
        if self.customer(tenant).gateway_customer.is_empty() {
            self.update_customer(step, tenant, |customer| {
                customer.gateway_customer.clone_from(&report.customer)
            });
        }
        let is_wanted = payment.request.saves_card || payment.request.method == PaymentMethod::CardSetup;
        let is_due = is_wanted && payment.state == PaymentState::Succeeded && payment.saved_card.is_empty();
        let Some(card) = report.card.as_ref().filter(|_| is_due) else { return Ok(()) };
        [&card.id, &card.brand, &card.last4]
            .into_iter()
            .try_for_each(|text| check_len("card", text, ACTION_MAX))?;
        payment.saved_card.clone_from(&card.id);
        let same = |old: &Card| Card { id: card.id.clone(), ..old.clone() } == *card;
        let (mut replaced, mut kept): (Vec<Card>, Vec<Card>) =
            self.customer(tenant).cards.iter().cloned().partition(same);
        kept.insert(0, card.clone());
        replaced.extend(kept.split_off(kept.len().min(CARDS_MAX)));
        for old in replaced.into_iter().filter(|old| old.id != card.id) {
            self.queue_work(common, outbox, Work::DetachCard(payment.gateway.clone(), old.id));
        }
        self.update_customer(step, tenant, |customer| (customer.cards, customer.paused_until) = (kept, None));
        Ok(())
    }
}

pub(crate) fn report_payment(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (tenant, id): (TenantId, u64),
    report: &GatewayReport,
) -> Result<(), Refusal> {
    let former = state.commerce.known_payment(tenant, id)?;
    let mut payment = former.clone();
    payment.merge(&state.common, report)?;
    for reference in [&payment.session, &payment.intent].into_iter().filter(|one| !one.is_empty()) {
        let owner = *state.commerce.payment_references.entry(reference.clone()).or_insert((tenant, id));
        if owner != (tenant, id) {
            return Err(Refusal::Conflict(reason!(Duplicate, "{reference} belongs to another payment")));
        }
    }
    if state.commerce.customer(tenant).gateway == payment.gateway {
        state.commerce.remember_card(&state.common, &mut state.outbox, step, tenant, &mut payment, report)?;
    }
    if let Some(mandate) = &report.mandate {
        DebitBook::new(state, step).accept_mandate(tenant, &mut payment, mandate)?;
    }
    let is_debit = payment.debit.is_some();
    let has_failed =
        !is_debit && payment.state == PaymentState::Failed && former.state == PaymentState::Pending;
    let is_disputed = !is_debit && payment.disputed() > former.disputed();
    if is_disputed || (has_failed && payment.is_automatic) {
        // After a chargeback or a final decline, only the customer can switch charging on again.
        let is_final = report.needs_customer || state.commerce.exhausts_card(&state.common, tenant, &payment);
        let wait_ms = if is_disputed || is_final { u64::MAX } else { RETRY_MS };
        let until = step.now.plus_ms(wait_ms);
        state.commerce.update_customer(step, tenant, |customer| {
            customer.paused_until = customer.paused_until.max(Some(until))
        });
    }
    if has_failed && payment.is_automatic {
        state.commerce.queue_mail(&state.common, &mut state.outbox, step, tenant, Topic::PaymentFailed(id));
    }
    if report.recheck || (payment.awaits_gateway() && !former.awaits_gateway()) {
        state.commerce.queue_work(&state.common, &mut state.outbox, Work::Payment(tenant, id));
    }
    store_payment(state, step, tenant, payment);
    if is_debit {
        DebitBook::new(state, step).follow_report(tenant, &former, report.needs_customer);
    }
    Ok(())
}

/// Stores a payment, and books the change in its effect on the balance.
pub(crate) fn store_payment(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId, payment: Payment) {
    store_dated_payment(state, step, tenant, payment, None);
}

/// Like [`store_payment`]. A reversal or its undoing counts on the day `corrected`, if there is one.
pub(crate) fn store_dated_payment(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    mut payment: Payment,
    corrected: Option<Day>,
) {
    let (id, stage, amount) = (payment.id, payment.state, payment.request.amount);
    let former = state.commerce.payment(tenant, id).map(|former| (former.state, former.credit()));
    let is_changed = former.is_none_or(|(former, _)| former != stage);
    if stage != PaymentState::Pending {
        (payment.checkout_url, payment.is_cancelling) = (String::new(), false);
        payment.finished = if is_changed { Some(step.now) } else { payment.finished };
    }
    if stage == PaymentState::Succeeded && !legacy::caps_chargebacks(state) {
        let returned = payment.refunded().min(amount).plus(payment.disputed().min(amount));
        payment.returned_twice = returned.minus(amount).max(Money(0));
    }
    let mut payment = Arc::new(payment);
    state.commerce.payments.insert((tenant, id), Arc::clone(&payment));
    let mut credited = former.map_or(Money(0), |(_, credit)| credit);
    if is_changed {
        step.commerce_event(tenant, CommerceEvent::Payment { id, state: stage, amount });
    }
    if is_changed && stage == PaymentState::Succeeded && amount > Money(0) {
        let reason = match payment.request.method {
            PaymentMethod::BankTransfer => format!("bank transfer {id} {}", payment.request.reference),
            PaymentMethod::DirectDebit => format!("direct debit {id}"),
            _ => format!("card payment {id}"),
        };
        let entry = NewEntry::of(EntryKind::TopUp, amount, reason.trim_end().to_owned());
        let receipt = receipt_of(state, tenant, &payment);
        let date = receipt.date;
        state.billing.recover_bad_debt(&state.common, step, (tenant, receipt.invoice), (date, amount));
        let creditor = state.billing.book_payment(&state.common, step, tenant, entry, receipt);
        let booked_on = date.unwrap_or_else(|| state.billing.issuers_day_at(tenant, step.now));
        let booked_on = Some(booked_on).filter(|_| !legacy::predates_bank_books(state));
        payment = Arc::new(Payment { creditor, booked_on, ..Payment::clone(&payment) });
        state.commerce.payments.insert((tenant, id), Arc::clone(&payment));
        state.commerce.queue_mail(&state.common, &mut state.outbox, step, tenant, Topic::PaymentReceived(id));
        state.use_dated_credit(step, tenant, (&payment.request.invoice, amount, date));
        credited = amount;
    }
    book_reversal(state, step, tenant, &payment, (corrected, payment.credit().minus(credited)));
}

/// The gateway that a payment's entries name.
fn gateway_of<'a>(state: &State, payment: &'a Payment) -> &'a str {
    if legacy::predates_bank_books(state) { "" } else { &payment.gateway }
}

fn receipt_of<'a>(state: &State, tenant: TenantId, payment: &'a Payment) -> Receipt<'a> {
    let NewPayment { invoice, value_date, statement, .. } = &payment.request;
    let (owner, booked) = statement.unzip();
    let gateway = state.find::<PaymentGateway>(TenantId::PROVIDER, &payment.gateway);
    let seller =
        gateway.map(|one| state.tenant_by_name(&one.reseller).map_or(TenantId::PROVIDER, |(id, _)| id));
    let date = state.billing.date_of_receipt(&state.common, tenant, booked.or(value_date.parse().ok()));
    Receipt { invoice, value_date, date, payee: owner.or(seller), gateway: gateway_of(state, payment) }
}

/// Books a refund or chargeback, or with a positive `change` its undoing.
fn book_reversal(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    payment: &Payment,
    (date, change): (Option<Day>, Money),
) {
    if change.is_zero() {
        return;
    }
    // A debit whose receipt was a mistake is pending again.
    let is_cancelled = matches!(payment.state, PaymentState::Cancelled | PaymentState::Pending);
    let is_return = payment.is_returned()
        || (payment.debit.is_some() && !payment.disputes.is_empty() && change > Money(0));
    let cause = if payment.disputes.is_empty() || payment.debit.is_some() { "refund" } else { "dispute" };
    let cause = if is_return { "return" } else { cause };
    let cause = if is_cancelled { "cancellation" } else { cause };
    let reason =
        format!("{cause} of payment {}{}", payment.id, if change > Money(0) { " undone" } else { "" });
    let entry = NewEntry::of(EntryKind::PaymentReversal, change, reason);
    let facts = (payment.creditor.as_ref(), date, gateway_of(state, payment));
    state.billing.book_reversal(&state.common, step, tenant, entry, facts);
    step.commerce_event(tenant, CommerceEvent::PaymentReversed { id: payment.id, amount: change.negated() });
    if change > Money(0) {
        state.use_dated_credit(step, tenant, (&payment.request.invoice, change, date));
    } else {
        let named = if is_cancelled || is_return { payment.request.invoice.as_str() } else { "" };
        let rest = state.billing.reopen_invoice(&state.common, tenant, named, change.negated());
        state.billing.reopen_invoices(&state.common, tenant, rest);
        state.billing.follow_receivables(&state.common, step, tenant, date);
    }
}
