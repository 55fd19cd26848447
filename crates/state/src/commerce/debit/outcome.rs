//! The end of a submitted debit: its money arrives, or the customer's bank returns it.
//!
//! For a debit in a file, staff and a statement's line can each report either. It counts while one of them stands.

use tandem_callflow::reason;

use super::{Debit, DebitBook, Debits};
use crate::billing::Day;
use crate::billing::money::Money;
use crate::bounds::{ACTION_MAX, check_non_blank_len};
use crate::commerce::bank::Purpose;
use crate::commerce::payment::book::store_dated_payment;
use crate::commerce::{Dispute, Payment, PaymentState, Topic};
use crate::ids::TenantId;
use crate::outcome::Refusal;

/// A payment's tenant and ID.
type Key = (TenantId, u64);

fn conflict<T>(why: tandem_callflow::Reason) -> Result<T, Refusal> {
    Err(Refusal::Conflict(why))
}

impl Payment {
    /// Whether it is in a file, and no statement has credited it yet. A bank also credits a debit that it returns.
    pub fn awaits_credit(&self) -> bool {
        self.collection().is_some() && self.state != PaymentState::Cancelled && self.statement_line.is_empty()
    }

    /// Whether it is in a file, and a statement's line can be its return.
    pub fn can_come_back(&self) -> bool {
        let has_line = self.debit.as_ref().is_some_and(|debit| !debit.return_line.is_empty());
        self.collection().is_some() && self.state != PaymentState::Cancelled && !has_line
    }

    fn edit_debit(mut self, change: impl FnOnce(&mut Debit)) -> Payment {
        if let Some(debit) = self.debit.as_deref_mut() {
            change(debit);
        }
        self
    }
}

impl Debits<'_> {
    /// The debits of a collection that one line of this amount credits: all that await a line, or those of them that
    /// were not rejected beforehand.
    pub fn credited_by<'p>(
        members: impl Iterator<Item = (TenantId, &'p Payment)>,
        amount: Money,
    ) -> Option<Vec<(TenantId, &'p Payment)>> {
        let gross = Vec::from_iter(members.filter(|(_, one)| one.awaits_credit()));
        let net = Vec::from_iter(gross.iter().copied().filter(|(_, one)| one.state != PaymentState::Failed));
        [gross, net]
            .into_iter()
            .find(|all| all.iter().map(|(_, one)| one.request.amount).sum::<Money>() == amount)
    }
}

impl DebitBook<'_, '_> {
    /// Follows a gateway's report, which is stored already. `is_final` says that the mandate is of no more use.
    pub(crate) fn follow_report(&mut self, tenant: TenantId, former: &Payment, is_final: bool) {
        let Some(payment) = self.state.commerce.payment(tenant, former.id).cloned() else { return };
        if payment.is_returned() && !former.is_returned() {
            self.follow_return(tenant, &payment);
            let present = self.state.commerce.customer(tenant).mandate.as_deref();
            let is_present = present == payment.debit.as_ref().map(|debit| &debit.mandate);
            // Banks cancel the mandate of a disputed debit.
            if is_present && (is_final || payment.state == PaymentState::Succeeded) {
                self.replace_mandate(tenant, None);
            }
        }
        self.update_dunning(tenant);
    }

    /// The customer learns of the return, and dunning counts from now.
    fn follow_return(&mut self, tenant: TenantId, payment: &Payment) {
        self.state.billing.defer_due_time(tenant, &payment.request.invoice, self.step.now);
        self.tell(tenant, Topic::DebitReturned(payment.id));
    }

    /// A debit of a file, unless its tenant is gone or moving.
    fn filed(&self, (tenant, id): Key) -> Result<Payment, Refusal> {
        self.state.moves.refusal_for(self.state.known_tenant(tenant)?).map_or(Ok(()), Err)?;
        let payment = self.state.commerce.known_payment(tenant, id)?;
        match payment.collection() {
            Some(_) if payment.state != PaymentState::Cancelled => Ok(payment),
            _ => conflict(reason!(
                WrongState,
                "payment {id} is not a debit that a collection file has collected"
            )),
        }
    }

    /// Stores facts that change no balance, also for a tenant that is gone.
    fn note(&mut self, tenant: TenantId, payment: Payment) {
        self.state.commerce.payments.insert((tenant, payment.id), std::sync::Arc::new(payment));
    }

    fn store_on(&mut self, tenant: TenantId, payment: Payment, day: Option<Day>) {
        store_dated_payment(self.state, self.step, tenant, payment, day);
        self.update_dunning(tenant);
    }

    /// Books a pending debit in a seller's books.
    pub(super) fn receive(
        &mut self,
        tenant: TenantId,
        mut payment: Payment,
        (seller, day): (TenantId, Day),
    ) -> Result<(), Refusal> {
        self.filed((tenant, payment.id))?;
        (payment.request.statement, payment.request.value_date) = (Some((seller, day)), day.to_string());
        self.store(tenant, Payment { state: PaymentState::Succeeded, ..payment });
        Ok(())
    }

    /// Makes a debit pending again once neither staff nor a line say that it has arrived.
    fn withdraw_receipt(&mut self, tenant: TenantId, payment: Payment) -> Result<(), Refusal> {
        let is_confirmed = payment.debit.as_ref().is_some_and(|debit| debit.is_confirmed);
        if payment.state != PaymentState::Succeeded || is_confirmed || !payment.statement_line.is_empty() {
            self.note(tenant, payment);
            return Ok(());
        }
        let (id, day) = (self.filed((tenant, payment.id))?.id, payment.booked_on);
        if payment.credit() != payment.request.amount {
            return conflict(reason!(WrongState, "payment {id} has a return or a refund; undo that first"));
        }
        self.store_on(tenant, Payment { state: PaymentState::Pending, finished: None, ..payment }, day);
        Ok(())
    }

    /// Takes back the confirmation of staff.
    pub(crate) fn unconfirm(&mut self, key: Key) -> Result<(), Refusal> {
        let payment = self.filed(key)?;
        if !payment.statement_line.is_empty() {
            let line = &payment.statement_line;
            return conflict(reason!(
                WrongState,
                "a statement has the payment; unassign bank transfer {line}"
            ));
        }
        if payment.state != PaymentState::Succeeded {
            return conflict(reason!(WrongState, "payment {} is not booked", key.1));
        }
        self.withdraw_receipt(key.0, payment.edit_debit(|debit| debit.is_confirmed = false))?;
        self.tell(key.0, Topic::PaymentCancelled(key.1));
        Ok(())
    }

    /// The debits of a seller that a line with this purpose can credit.
    fn debits_for(&self, seller: TenantId, purpose: &Purpose) -> Result<Vec<(TenantId, Payment)>, Refusal> {
        match *purpose {
            Purpose::Collection(id) => self.members(seller, id),
            Purpose::Debit(tenant, id) => {
                let payment = self.state.commerce.known_payment(tenant, id)?;
                let is_own = Debits::of(self.state).seller_of(tenant, &payment) == seller;
                Ok(Vec::from_iter(is_own.then_some((tenant, payment))))
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Notes that a seller's line credits a collection, or one of its debits.
    pub(crate) fn credit(
        &mut self,
        (seller, line, day): (TenantId, &str, Day),
        purpose: &Purpose,
        amount: Money,
    ) -> Result<(), Refusal> {
        let members = self.debits_for(seller, purpose)?;
        let Some(credited) = Debits::credited_by(members.iter().map(|(tenant, one)| (*tenant, one)), amount)
        else {
            return conflict(reason!(Mismatch, "no direct debits await a line of this amount"));
        };
        for (tenant, payment) in credited {
            let payment = Payment { statement_line: line.to_owned(), ..payment.clone() };
            match payment.state {
                PaymentState::Pending => self.receive(tenant, payment, (seller, day))?,
                _ => self.note(tenant, payment),
            }
        }
        Ok(())
    }

    /// Undoes [`DebitBook::credit`].
    pub(crate) fn uncredit(
        &mut self,
        (seller, line): (TenantId, &str),
        purpose: &Purpose,
    ) -> Result<(), Refusal> {
        let members = self.debits_for(seller, purpose)?;
        members.into_iter().filter(|(_, one)| one.statement_line == line).try_for_each(|(tenant, payment)| {
            self.withdraw_receipt(tenant, Payment { statement_line: String::new(), ..payment })
        })
    }

    /// Fails a pending debit, or takes a booked one back. Either leaves its invoice unpaid.
    fn book_return(&mut self, tenant: TenantId, mut payment: Payment, day: Option<Day>) {
        if payment.is_returned() {
            return self.note(tenant, payment);
        }
        match payment.state {
            PaymentState::Pending => payment.state = PaymentState::Failed,
            _ => {
                let amount = payment.request.amount;
                payment.disputes = vec![Dispute { reference: String::new(), amount, is_reinstated: false }];
            }
        }
        store_dated_payment(self.state, self.step, tenant, payment.clone(), day);
        self.follow_return(tenant, &payment);
        self.update_dunning(tenant);
    }

    /// Undoes a return once neither staff nor a line stand for it.
    fn withdraw_return(
        &mut self,
        tenant: TenantId,
        mut payment: Payment,
        day: Option<Day>,
    ) -> Result<(), Refusal> {
        if payment
            .debit
            .as_ref()
            .is_some_and(|debit| debit.is_return_entered || !debit.return_line.is_empty())
        {
            self.note(tenant, payment);
            return Ok(());
        }
        payment.failure.clear();
        payment.disputes.iter_mut().for_each(|dispute| dispute.is_reinstated = true);
        if payment.state != PaymentState::Failed {
            self.store_on(tenant, payment, day);
            return Ok(());
        }
        let credited_on = payment.statement_line.get(..10).and_then(|date| date.parse().ok());
        let seller = Debits::of(self.state).seller_of(tenant, &payment);
        match credited_on {
            Some(day) => return self.receive(tenant, payment, (seller, day)),
            None => self.store(tenant, Payment { state: PaymentState::Pending, finished: None, ..payment }),
        }
        Ok(())
    }

    pub(super) fn enter_return(&mut self, key: Key, reason: &str) -> Result<(), Refusal> {
        check_non_blank_len("reason", reason, ACTION_MAX)?;
        let payment = self.filed(key)?;
        if payment.is_returned() {
            return conflict(reason!(WrongState, "payment {} is returned already", key.1));
        }
        let payment = Payment { failure: reason.to_owned(), ..payment };
        self.book_return(key.0, payment.edit_debit(|debit| debit.is_return_entered = true), None);
        Ok(())
    }

    pub(crate) fn undo_entered_return(&mut self, key: Key) -> Result<(), Refusal> {
        let payment = self.filed(key)?;
        match payment.debit.as_deref() {
            Some(Debit { return_line: line, .. }) if !line.is_empty() => {
                conflict(reason!(WrongState, "a statement has the return; unassign bank transfer {line}"))
            }
            _ if !payment.is_returned() => conflict(reason!(WrongState, "payment {} is not returned", key.1)),
            _ => {
                self.withdraw_return(key.0, payment.edit_debit(|debit| debit.is_return_entered = false), None)
            }
        }
    }

    /// Notes that a seller's line returns a debit of this amount.
    pub(crate) fn return_by_line(
        &mut self,
        (seller, line, day): (TenantId, &str, Day),
        key: Key,
        amount: Money,
    ) -> Result<(), Refusal> {
        let payment = self.filed(key)?;
        let is_own = Debits::of(self.state).seller_of(key.0, &payment) == seller;
        if !is_own || !payment.can_come_back() || payment.request.amount != amount {
            return conflict(reason!(Mismatch, "payment {} does not await a line of this amount", key.1));
        }
        let day = self.state.billing.date_of_receipt(&self.state.common, key.0, Some(day));
        self.book_return(key.0, payment.edit_debit(|debit| line.clone_into(&mut debit.return_line)), day);
        Ok(())
    }

    /// Undoes [`DebitBook::return_by_line`].
    pub(crate) fn forget_return_line(&mut self, key: Key, day: Day) -> Result<(), Refusal> {
        let payment = self.filed(key)?.edit_debit(|debit| debit.return_line.clear());
        let day = self.state.billing.date_of_receipt(&self.state.common, key.0, Some(day));
        self.withdraw_return(key.0, payment, day)
    }
}
