//! Payments and manual entries. The shell is the bank and the gateway, so it knows how much money has moved.

use tandem_state::billing::LedgerAction;
use tandem_state::billing::money::Money;
use tandem_state::commerce::{
    Action, AutoTopUp, Card, Dispute, GatewayReport, NewPayment, PaymentMethod, PaymentState, Refund,
    TenantAction,
};
use tandem_state::{Command, EntryKind, LedgerEntry, NewEntry, TenantId};

use super::{Acted, Mutant, Shell};
use crate::books::facts::Fact;
use crate::books::scenario::{CENT, ONE, Step, Verb};

/// A payment that has arrived.
#[derive(Debug, Clone, Copy)]
pub(super) struct Received {
    tenant: TenantId,
    id: u64,
    is_card: bool,
    /// The seller whose bank has it, unless it has arrived at version 4.
    bank: Option<TenantId>,
    /// The part that the provider still has.
    left: i64,
    /// The amount of its chargeback; zero once the provider has won.
    disputed: Option<i64>,
}

pub(super) fn checkout(amount: i64) -> NewPayment {
    NewPayment { amount: Money(amount), saves_card: true, ..NewPayment::default() }
}

/// A share in percent, as a payable amount.
pub(super) fn percent_of(amount: i64, percent: i64) -> i64 {
    amount / CENT * (percent / ONE) / 100 * CENT
}

impl Shell {
    pub(super) fn post(&mut self, tenant: TenantId, verb: Verb, amount: i64) -> Acted {
        let name = self.name_of(tenant);
        let (mut kind, fact) = match verb {
            Verb::Refund => (EntryKind::Refund, Fact::Refunded { tenant: name, credit: amount }),
            Verb::Adjust => (EntryKind::Adjustment, Fact::Adjusted { tenant: name, credit: amount }),
            _ => (EntryKind::TopUp, Fact::Paid { tenant: name, amount }),
        };
        if self.mutant == Mutant::TakesAdjustmentsForMoney && verb == Verb::Adjust {
            kind = EntryKind::TopUp;
        }
        let entry = NewEntry { kind, amount: Money(amount), cdr: String::new(), reason: "by staff".into() };
        self.commit(Command::PostEntry { tenant, entry })?;
        if kind == EntryKind::TopUp {
            self.note_in_bank(tenant, None, amount);
        }
        self.facts.push(fact);
        Ok(())
    }

    pub(super) fn settle(&mut self, tenant: TenantId) -> Acted {
        let debt = -self.balance_of(tenant).0;
        self.post(tenant, if debt > 0 { Verb::TopUp } else { Verb::Adjust }, debt)
    }

    /// `bank` is `None` for a transfer that staff enter.
    pub(super) fn receive(
        &mut self,
        (tenant, id): (TenantId, u64),
        amount: i64,
        is_card: bool,
        bank: Option<TenantId>,
    ) {
        let bank = self.note_in_bank(tenant, bank, amount);
        self.payments.push(Received { tenant, id, is_card, bank, left: amount, disputed: None });
        self.facts.push(Fact::Paid { tenant: self.name_of(tenant), amount });
    }

    /// Money goes back to the customer, or with a negative amount returns.
    fn reverse(&mut self, payment: Received, amount: i64) {
        let known =
            self.payments.iter_mut().filter(|one| (one.tenant, one.id) == (payment.tenant, payment.id));
        known.for_each(|one| *one = Received { left: payment.left - amount, ..payment });
        self.note_in_bank(payment.tenant, payment.bank, -amount);
        self.facts.push(Fact::Paid { tenant: self.name_of(payment.tenant), amount: -amount });
    }

    /// A payment was a mistake, so the provider has none of its money.
    pub(super) fn note_cancelled(&mut self, (tenant, id): (TenantId, u64)) {
        let payment = self.payments.iter().find(|one| (one.tenant, one.id) == (tenant, id)).copied();
        if let Some(payment) = payment.filter(|one| one.left > 0) {
            self.reverse(payment, payment.left);
        }
    }

    pub(super) fn reverse_entry(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let is_typed = |one: &&LedgerEntry| {
            matches!(one.entry.kind, EntryKind::TopUp | EntryKind::Adjustment | EntryKind::WriteOff)
                && one.own_date().is_some()
        };
        let one =
            step.pick(self.archive.ledger.entries(tenant).iter().filter(is_typed)).ok_or("no entry")?.clone();
        self.commit(Action::Ledger(
            tenant,
            LedgerAction::Reverse(Box::new(one.clone()), "a mistake".into()),
        ))?;
        let (name, amount) = (self.name_of(tenant), one.entry.amount.0);
        let payment = one.entry.reason.strip_prefix("bank transfer ").and_then(|id| id.parse().ok());
        match (one.entry.kind, payment) {
            (EntryKind::TopUp, Some(id)) => self.note_cancelled((tenant, id)),
            (EntryKind::TopUp, None) => {
                self.note_in_bank(tenant, None, -amount);
                self.facts.push(Fact::Paid { tenant: name, amount: -amount });
            }
            (EntryKind::Adjustment, _) if amount > 0 => {
                self.facts.push(Fact::Reclaimed { tenant: name, debit: amount })
            }
            (EntryKind::Adjustment, _) => self.facts.push(Fact::Adjusted { tenant: name, credit: -amount }),
            _ => {}
        }
        Ok(())
    }

    fn report(&mut self, tenant: TenantId, payment: u64, report: GatewayReport) -> Acted {
        self.commit_for(tenant, TenantAction::ReportPayment(payment, Box::new(report))).map(drop)
    }

    /// The invoice that a transfer names, if any, and its amount.
    pub(super) fn transfer_of(&self, tenant: TenantId, step: &Step) -> (String, Money) {
        let (invoice, total) =
            self.pick_invoice(tenant, step).map(|one| (one.number, one.total)).unwrap_or_default();
        (invoice, if step.amount == 0 { total } else { Money(step.amount) })
    }

    pub(super) fn transfer(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let (method, (invoice, amount)) = (PaymentMethod::BankTransfer, self.transfer_of(tenant, step));
        let request = NewPayment { method, amount, invoice, ..NewPayment::default() };
        let id = self.commit_for(tenant, TenantAction::StartPayment(request))?;
        self.receive((tenant, id), amount.0, false, None);
        Ok(())
    }

    pub(super) fn start_checkout(&mut self, tenant: TenantId, amount: i64) -> Acted {
        self.commit_for(tenant, TenantAction::StartPayment(checkout(amount))).map(drop)
    }

    pub(super) fn set_auto_top_up(&mut self, tenant: TenantId, amount: i64) -> Acted {
        let auto_top_up =
            Some(AutoTopUp { below: Money(5 * ONE), amount: Money(amount), daily_limit: Money(amount) });
        let settings = TenantAction::SetPaymentSettings {
            auto_top_up,
            pays_manually: false,
            default_card: String::new(),
        };
        self.commit_for(tenant, settings).map(drop)
    }

    /// Each report arrives twice.
    pub(super) fn confirm(&mut self, tenant: TenantId, succeeds: bool) -> Acted {
        let pending =
            self.state.commerce.payments_of(tenant).filter(|one| one.state == PaymentState::Pending);
        let pending: Vec<(u64, Money)> = pending.map(|one| (one.id, one.request.amount)).collect();
        let state = Some(if succeeds { PaymentState::Succeeded } else { PaymentState::Failed });
        let card = Some(Card { id: format!("pm_{tenant}"), ..Card::default() });
        let report =
            GatewayReport { customer: format!("cus_{tenant}"), state, card, ..GatewayReport::default() };
        for &(id, amount) in &pending {
            (0..2).try_for_each(|_| self.report(tenant, id, report.clone()))?;
            if succeeds {
                self.receive((tenant, id), amount.0, true, Some(TenantId::PROVIDER));
            }
        }
        pending.first().map(drop).ok_or_else(|| "no payment is pending".to_owned())
    }

    pub(super) fn pay_back(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let payment =
            *step.pick(self.payments.iter().filter(|one| one.tenant == tenant)).ok_or("no payment")?;
        let (amount, reason) = (Money(percent_of(payment.left, step.amount)), "on request".to_owned());
        let id =
            self.commit_for(tenant, TenantAction::RefundPayment { payment: payment.id, amount, reason })?;
        if payment.is_card {
            let (reference, state, reason) = (format!("re_{id}"), PaymentState::Succeeded, String::new());
            let refunds = vec![Refund { id, reference, amount, state, reason }];
            self.report(tenant, payment.id, GatewayReport { refunds, ..GatewayReport::default() })?;
        }
        self.reverse(payment, amount.0);
        Ok(())
    }

    fn report_dispute(&mut self, payment: Received, amount: i64, is_reinstated: bool) -> Acted {
        let disputes =
            vec![Dispute { reference: format!("dp_{}", payment.id), amount: Money(amount), is_reinstated }];
        self.report(payment.tenant, payment.id, GatewayReport { disputes, ..GatewayReport::default() })
    }

    pub(super) fn charge_back(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let fits =
            |one: &&Received| one.tenant == tenant && one.is_card && one.left > 0 && one.disputed.is_none();
        let payment = *step.pick(self.payments.iter().filter(fits)).ok_or("no card payment")?;
        self.report_dispute(payment, payment.left, false)?;
        self.reverse(Received { disputed: Some(payment.left), ..payment }, payment.left);
        Ok(())
    }

    pub(super) fn reinstate(&mut self, tenant: TenantId) -> Acted {
        let disputed = self.payments.iter().find(|one| one.tenant == tenant && one.disputed > Some(0));
        let payment = *disputed.ok_or("no dispute")?;
        let amount = payment.disputed.unwrap_or(0);
        self.report_dispute(payment, amount, true)?;
        self.reverse(Received { disputed: Some(0), ..payment }, -amount);
        Ok(())
    }
}
