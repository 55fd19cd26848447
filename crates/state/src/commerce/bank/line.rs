//! Books a statement's line: first to suspense, and from there to its purpose. Only a duplicate leaves the bank's
//! account again.

use std::sync::Arc;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::books::{Place, Posting};
use super::{BankTransfer, TransferKey, id_of, is_outgoing, signed};
use crate::apply::ApplyStep;
use crate::billing::Day;
use crate::billing::money::Money;
use crate::bounds::{excerpt, invalid};
use crate::commerce::debit::{DebitBook, DebitScheme};
use crate::commerce::payment::undo::cancel_transfer;
use crate::commerce::{Payment, PaymentMethod};
use crate::config::PaymentGateway;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// The purpose of a line, if it does not become a new payment.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Purpose {
    /// A tenant's bank transfer that staff have entered. For an outgoing line, a refund of a bank transfer.
    #[n(1)]
    Payment(#[n(1)] TenantId, #[n(2)] u64),
    /// Money that staff have entered in another way, such as a top-up.
    #[n(2)]
    Entered,
    /// The payout of this gateway, and the fees that it has kept.
    #[n(3)]
    Payout(#[n(1)] String, #[n(2)] Money),
    /// A fee of the bank.
    #[n(4)]
    Fee,
    #[n(5)]
    Other,
    /// Two files describe one line differently.
    #[n(6)]
    Duplicate,
    /// The credit of a collection file.
    #[n(12, since = 7)]
    Collection(#[n(1)] u64),
    /// The credit of one of its debits, for a bank that books each.
    #[n(14, since = 7)]
    Debit(#[n(1)] TenantId, #[n(2)] u64),
    /// The return of a tenant's direct debit, and the fee that the banks have added.
    #[n(13, since = 7)]
    Return(#[n(1)] TenantId, #[n(2)] u64, #[n(3)] Money),
}

/// A line while a command changes it.
pub(super) struct Line {
    key: TransferKey,
    pub(super) transfer: BankTransfer,
    posting: Posting,
}

impl Line {
    /// Enters a line into an account's books as it stands: unassigned, or as it was settled before it had books.
    pub(super) fn enter(
        state: &mut State,
        step: &mut ApplyStep<'_>,
        posting: Posting,
        (key, transfer): (TransferKey, BankTransfer),
    ) -> Line {
        let mut line = Line { key, transfer: BankTransfer { account: posting.id, ..transfer }, posting };
        let (day, amount, payer) = (line.bank_day(), line.amount(), &line.transfer.credit.payer);
        let reason = format!("{} {payer}", id_of(&line.key));
        posting.post(state, step, (Place::Bank, Place::Suspense), (day, amount), reason.trim_end());
        if line.transfer.is_ignored && line.transfer.purpose.is_none() {
            line.transfer.purpose = Some(Purpose::Other);
        }
        if !line.transfer.payments.is_empty() {
            line.post(state, step, Place::Payments, amount);
        } else if let Some(purpose) = line.transfer.purpose.clone() {
            line.post_purpose(state, step, &purpose, false);
        }
        line
    }

    /// A stored line. One from before version 7, or from another cluster, gets its books now.
    pub(super) fn open(
        state: &mut State,
        step: &mut ApplyStep<'_>,
        key: TransferKey,
    ) -> Result<Line, Refusal> {
        let transfer = state.commerce.known_transfer(&key)?.clone();
        if state.commerce.account_books(key.0, transfer.account).is_some() {
            return Ok(Line { posting: Posting { owner: key.0, id: transfer.account }, key, transfer });
        }
        let statement = (transfer.credit.account.as_str(), transfer.credit.currency.as_str());
        let (account, _) = state.commerce.bank_account_for(&state.common, key.0, statement);
        let posting = state.commerce.open_bank_account(&state.common, key.0, &account)?;
        Ok(Line::enter(state, step, posting, (key, transfer)))
    }

    pub(super) fn store(self, state: &mut State) -> Posting {
        state.commerce.transfers.insert(self.key, Arc::new(self.transfer));
        self.posting
    }

    fn amount(&self) -> Money {
        signed(&self.key, self.transfer.credit.amount)
    }

    fn bank_day(&self) -> Day {
        self.transfer.credit.date.parse().unwrap_or_default()
    }

    /// The day on which the line leaves suspense.
    pub(super) fn day(&self) -> Day {
        self.bank_day().max(self.transfer.free_from.unwrap_or_default())
    }

    /// Moves an amount from suspense to a place. The opposite amount undoes that.
    fn post(&self, state: &mut State, step: &mut ApplyStep<'_>, to: Place, amount: Money) {
        let day = if to == Place::Bank { self.bank_day() } else { self.day() };
        let is_undone = (amount > Money(0)) == is_outgoing(&self.key);
        let reason = format!("{}{}", id_of(&self.key), if is_undone { " unassigned" } else { "" });
        self.posting.post(state, step, (Place::Suspense, to), (day, amount), &reason);
    }

    fn post_purpose(&self, state: &mut State, step: &mut ApplyStep<'_>, purpose: &Purpose, is_undone: bool) {
        let directed = |amount: Money| if is_undone { amount.negated() } else { amount };
        let to = match purpose {
            Purpose::Payment(..)
            | Purpose::Entered
            | Purpose::Collection(_)
            | Purpose::Debit(..)
            | Purpose::Return(..) => Place::Payments,
            Purpose::Payout(gateway, _) => Place::Gateway(gateway.clone()),
            Purpose::Fee => Place::Fees,
            Purpose::Other => Place::Other,
            Purpose::Duplicate => Place::Bank,
        };
        self.post(state, step, to.clone(), directed(self.amount()));
        if let Purpose::Payout(_, fee) | Purpose::Return(.., fee) = purpose {
            self.posting.post(
                state,
                step,
                (Place::Fees, to),
                (self.day(), directed(*fee)),
                &id_of(&self.key),
            );
        }
    }

    /// Notes that the line has become these payments.
    pub(super) fn pay(
        &mut self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        payments: Vec<(TenantId, u64)>,
    ) {
        for payment in &payments {
            edit(state, *payment, |payment| payment.statement_line = id_of(&self.key));
        }
        self.post(state, step, Place::Payments, self.amount());
        (self.transfer.payments, self.transfer.is_reversed) = (payments, false);
    }

    /// Gives an unassigned line its purpose.
    pub(super) fn settle(
        &mut self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        purpose: &Purpose,
    ) -> Result<(), Refusal> {
        match purpose {
            Purpose::Payment(tenant, id) => self.link(state, (*tenant, *id))?,
            Purpose::Payout(gateway, fee) => self.check_payout(state, gateway, *fee)?,
            Purpose::Collection(_) | Purpose::Debit(..) => {
                let amount = self.check_direction(false, Money(0))?;
                let line = (self.key.0, &*id_of(&self.key), self.day());
                DebitBook::new(state, step).credit(line, purpose, amount)?;
            }
            Purpose::Return(tenant, id, fee) => {
                let amount = self.check_direction(true, *fee)?;
                let line = (self.key.0, &*id_of(&self.key), self.day());
                DebitBook::new(state, step).return_by_line(line, (*tenant, *id), amount)?;
            }
            Purpose::Entered | Purpose::Fee | Purpose::Other | Purpose::Duplicate => {}
        }
        self.post_purpose(state, step, purpose, false);
        self.transfer.purpose = Some(purpose.clone());
        Ok(())
    }

    fn link(&self, state: &mut State, (tenant, id): (TenantId, u64)) -> Result<(), Refusal> {
        let (credit, is_refund) = (&self.transfer.credit, is_outgoing(&self.key));
        let fits = |payment: &&Payment| {
            let is_free = match is_refund {
                true => payment.refunds_without_line() >= credit.amount,
                false => payment.lacks_line() && payment.request.amount == credit.amount,
            };
            is_free && payment.currency == credit.currency && payment.payee(state, tenant) == self.key.0
        };
        if state.commerce.payment(tenant, id).filter(fits).is_none() {
            return Err(Refusal::Conflict(reason!(
                Mismatch,
                "payment {id} does not await a line of this amount"
            )));
        }
        edit(state, (tenant, id), |payment| match is_refund {
            true => payment.refunds_on_statement = payment.refunds_on_statement.plus(credit.amount),
            false => payment.statement_line = id_of(&self.key),
        });
        Ok(())
    }

    /// The amount of a line about direct debits, without its fee.
    fn check_direction(&self, is_return: bool, fee: Money) -> Result<Money, Refusal> {
        let credit = &self.transfer.credit;
        if is_outgoing(&self.key) != is_return
            || credit.currency != DebitScheme::Sepa.currency()
            || fee < Money(0)
        {
            let why =
                reason!(Mismatch, "a collection is an incoming line in EUR, and a return an outgoing one");
            return Err(Refusal::Conflict(why));
        }
        Ok(credit.amount.minus(fee))
    }

    fn check_payout(&self, state: &State, gateway: &str, fee: Money) -> Result<(), Refusal> {
        let seller = state.tenant(self.key.0).map_or("", |tenant| tenant.name.as_str());
        if state.find::<PaymentGateway>(TenantId::PROVIDER, gateway).is_none_or(|one| one.reseller != seller)
        {
            let why =
                reason!(UnknownReference as not_found, "{} is not one of your gateways", excerpt(gateway));
            return Err(invalid("gateway", why));
        }
        if fee.is_zero() {
            return Ok(());
        }
        crate::commerce::payment::start::check_amount("fee", fee, &self.transfer.credit.currency)
    }

    /// Moves the line back to suspense, and cancels its payments.
    pub(super) fn release(&mut self, state: &mut State, step: &mut ApplyStep<'_>) -> Result<(), Refusal> {
        if let Some(purpose) = self.transfer.purpose.take() {
            if let Purpose::Payment(tenant, id) = purpose {
                let amount = self.transfer.credit.amount;
                edit(state, (tenant, id), |payment| match is_outgoing(&self.key) {
                    true => payment.refunds_on_statement = payment.refunds_on_statement.minus(amount),
                    false => payment.statement_line.clear(),
                });
            }
            let mut debits = DebitBook::new(state, step);
            match purpose {
                Purpose::Collection(_) | Purpose::Debit(..) => {
                    debits.uncredit((self.key.0, &id_of(&self.key)), &purpose)?
                }
                Purpose::Return(tenant, id, _) => debits.forget_return_line((tenant, id), self.day())?,
                _ => {}
            }
            self.post_purpose(state, step, &purpose, true);
        }
        let (day, mut free_from) = (self.day(), self.transfer.free_from);
        for (tenant, id) in std::mem::take(&mut self.transfer.payments) {
            let too_old =
                || Refusal::Conflict(reason!(WrongState, "payment {id} is too old to be taken back"));
            let payment = state.commerce.payment(tenant, id).ok_or_else(too_old)?.clone();
            self.transfer.free_from = Some(take_back(state, step, tenant, &payment)?.unwrap_or(day));
            self.post(state, step, Place::Payments, payment.request.amount.negated());
            free_from = free_from.max(self.transfer.free_from.filter(|from| *from > day));
        }
        (self.transfer.free_from, self.transfer.is_ignored) = (free_from, false);
        Ok(())
    }
}

/// Cancels a line's payment. A refund in full that the bank has not paid out has done that already, so its day is
/// returned.
fn take_back(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    payment: &Payment,
) -> Result<Option<Day>, Refusal> {
    let id = payment.id;
    edit(state, (tenant, id), |payment| payment.statement_line.clear());
    if payment.refunded().is_zero() {
        return cancel_transfer(state, step, tenant, id).map(|()| None);
    }
    if !payment.credit().is_zero() || !payment.refunds_on_statement.is_zero() {
        return Err(Refusal::Conflict(reason!(
            WrongState,
            "money of payment {id} has gone back to its payer; reverse that refund first"
        )));
    }
    edit(state, (tenant, id), |payment| payment.refunds_on_statement = payment.refunded());
    let last = payment.refunds.iter().map(|refund| refund.id).max().unwrap_or(id);
    Ok(Some(state.billing.issuers_day_at(tenant, crate::ids::ClusterTime(last))))
}

fn edit(state: &mut State, key: (TenantId, u64), change: impl FnOnce(&mut Payment)) {
    if let Some(payment) = state.commerce.payments.get_mut(&key) {
        change(Arc::make_mut(payment));
    }
}

impl Payment {
    /// Whether staff have entered it as a bank transfer, and no statement has shown it yet.
    pub fn lacks_line(&self) -> bool {
        self.is_received_transfer() && self.request.statement.is_none() && self.statement_line.is_empty()
    }

    /// The refunds of a bank transfer that no statement has shown yet.
    pub fn refunds_without_line(&self) -> Money {
        let is_received = self.is_through_bank() && self.state == crate::commerce::PaymentState::Succeeded;
        if is_received { self.refunded().minus(self.refunds_on_statement) } else { Money(0) }
    }

    fn is_received_transfer(&self) -> bool {
        self.request.method == PaymentMethod::BankTransfer
            && self.state == crate::commerce::PaymentState::Succeeded
    }

    /// The seller whose books have the money.
    pub fn payee(&self, state: &State, tenant: TenantId) -> TenantId {
        let reseller =
            self.creditor.as_ref().map_or_else(|| state.reseller(tenant), |creditor| creditor.reseller);
        reseller.unwrap_or(TenantId::PROVIDER)
    }
}
