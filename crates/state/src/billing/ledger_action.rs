//! One-off charges, write-offs, refunds of calls, and reversals.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::ledger::Facts;
use super::money::Money;
use super::{Account, Billing, ChargeKind, Corrected, EntryKind, LedgerEntry, NewEntry};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{ACTION_MAX, check_non_blank_len, excerpt, invalid};
use crate::config::Common;
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

/// The largest one-off charge: above any real one in any currency, and far below an overflow.
const AMOUNT_MAX: Money = Money(1_000_000_000_000_000);

/// An entry that staff post. Each replies with [`Reply::Entered`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum LedgerAction {
    /// Debits an amount that becomes an invoice line. Like a monthly fee, it needs no credit.
    #[n(1)]
    Charge {
        /// Negative for a discount.
        #[n(1)]
        amount: Money,
        #[n(2)]
        text: String,
        #[n(3)]
        product: ChargeKind,
    },
    #[n(2)]
    WriteOff {
        /// Empty for the account's debt.
        #[n(1)]
        invoice: String,
        /// `None` for all that is unpaid.
        #[n(2)]
        amount: Option<Money>,
        #[n(3)]
        reason: String,
    },
    /// A refund with the treatment of its call.
    #[n(3)]
    RefundCall {
        #[n(1)]
        amount: Money,
        #[n(2)]
        cdr: String,
        #[n(3)]
        reason: String,
        #[n(4)]
        corrects: Corrected,
    },
    /// Undoes one of the account's entries, for this reason.
    #[n(4, since = 7)]
    Reverse(#[n(1)] Box<LedgerEntry>, #[n(2)] String),
    /// Closes a period for an invoice before the month's end. The reply has the period's last entry.
    #[n(5, since = 7)]
    InvoiceNow,
}

impl LedgerAction {
    pub(crate) fn apply(&self, state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) -> Outcome {
        let config = state.known_tenant(tenant)?;
        if config.account.is_none() {
            return Err(Refusal::NoSuch(format!("account {}", config.name)));
        }
        state.billing.start_books(&state.common, tenant);
        match self {
            LedgerAction::Charge { amount, text, product } => {
                charge(state, step, tenant, (*amount, text, *product))
            }
            LedgerAction::WriteOff { invoice, amount, reason } => {
                write_off(state, step, tenant, (invoice, *amount, reason))
            }
            LedgerAction::RefundCall { amount, cdr, reason, corrects } => {
                let entry =
                    NewEntry { cdr: cdr.clone(), ..NewEntry::of(EntryKind::Refund, *amount, reason.clone()) };
                state.post_manual_entry(step, tenant, &entry, Some(corrects.clone()))
            }
            LedgerAction::Reverse(entry, reason) if entry.tenant == tenant => {
                super::reversal::reverse(state, step, entry, reason)
            }
            LedgerAction::Reverse(entry, _) => Err(Refusal::NoSuch(format!("entry {}", entry.number))),
            LedgerAction::InvoiceNow => invoice_now(state, step, tenant),
        }
    }
}

fn invoice_now(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) -> Outcome {
    let name = state.tenant_name(tenant);
    if state.invoice_settings(tenant).is_none() || state.is_staged(tenant) {
        return Err(Refusal::Conflict(reason!(WrongState, "tenant {name} gets no invoices")));
    }
    let nothing = || {
        Refusal::Conflict(reason!(WrongState, "tenant {name} has nothing to invoice before the month's end"))
    };
    let account = state.billing.close_for_invoice(&state.common, tenant).ok_or_else(nothing)?;
    step.effects.push(Publication::Audit(format!("invoice account {name} now")));
    Ok(Reply::Entered(account.entries, account.balance))
}

fn charge(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    (amount, text, product): (Money, &str, ChargeKind),
) -> Outcome {
    check_non_blank_len("text", text, ACTION_MAX)?;
    if amount.is_zero() || amount.max(amount.negated()) > AMOUNT_MAX {
        return Err(invalid(
            "amount",
            reason!(OutOfRange as at_most(most = "1,000,000,000"), "must not be zero, and at most {most}"),
        ));
    }
    check_payable(amount, &state.known_tenant(tenant)?.currency)?;
    let entry = NewEntry::of(EntryKind::Charge, amount.negated(), text.to_owned());
    let facts = Facts { product: Some(product), ..Facts::default() };
    let (number, balance) = state.billing.post(&state.common, step, tenant, entry, facts);
    step.effects
        .push(Publication::Audit(format!("charge {amount} to account {}", state.tenant_name(tenant))));
    if amount < Money(0) {
        state.use_refund(step, tenant);
    }
    Ok(Reply::Entered(number, balance))
}

fn write_off(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    (invoice, amount, reason): (&str, Option<Money>, &str),
) -> Outcome {
    check_non_blank_len("reason", reason, ACTION_MAX)?;
    let unpaid = state.billing.unpaid(&state.common, tenant, invoice)?;
    let amount = amount.unwrap_or(unpaid);
    if amount <= Money(0) || amount > unpaid {
        return Err(invalid(
            "amount",
            reason!(OutOfRange as positive_up_to(most = unpaid), "must be above zero, and at most {unpaid}"),
        ));
    }
    if amount < unpaid {
        check_payable(amount, &state.known_tenant(tenant)?.currency)?;
    }
    let facts = state.billing.facts_of_credit(&state.common, tenant, invoice);
    let facts = Facts { invoice: invoice.to_owned(), ..facts };
    let entry = NewEntry::of(EntryKind::WriteOff, amount, reason.to_owned());
    let (number, balance) = state.billing.post(&state.common, step, tenant, entry, facts);
    step.effects
        .push(Publication::Audit(format!("write off {amount} of account {}", state.tenant_name(tenant))));
    state.billing.add_goodwill(tenant, amount);
    let settled = if invoice.is_empty() { state.billing.take_covered(&state.common, tenant) } else { amount };
    Billing::noting_bad_debts(state, (tenant, number), |state| {
        state.use_credit(step, tenant, invoice, settled)
    });
    Ok(Reply::Entered(number, balance))
}

fn check_payable(amount: Money, currency: &str) -> Result<(), Refusal> {
    if amount != amount.rounded(currency) {
        return Err(invalid(
            "amount",
            reason!(BadFormat as too_many_decimals, "has more decimal places than {currency}"),
        ));
    }
    Ok(())
}

/// Refunds that await their invoice count in whole cents. That invoice may round a fraction away, which would then be
/// owed again.
fn debt_to_write_off(account: &Account, currency: &str) -> Option<Money> {
    let (debt, refunds) =
        (account.balance.plus(account.undue_debits()).negated(), account.unbilled().credits);
    let fraction = refunds.plus(refunds.negated().rounded_up(currency));
    (debt > Money(0)).then_some(debt.plus(fraction))
}

impl Billing {
    /// The unpaid part of an invoice, or without a number the account's debt. It is above zero.
    fn unpaid(&self, common: &Common, tenant: TenantId, invoice: &str) -> Result<Money, Refusal> {
        let unpaid = if invoice.is_empty() {
            let currency = self.account_currency(common, tenant);
            self.accounts.get(&tenant).and_then(|account| debt_to_write_off(account, currency))
        } else if self.owner_of_invoice(common, invoice) == Some(tenant) {
            self.receivables.get(&(tenant, invoice.to_owned())).map(|one| one.open)
        } else {
            let why = reason!(UnknownReference, "{} is not an invoice of this account", excerpt(invoice));
            return Err(invalid("invoice", why));
        };
        let none =
            || Refusal::Conflict(reason!(WrongState, "nothing is unpaid, so nothing can be written off"));
        unpaid.filter(|unpaid| *unpaid > Money(0)).ok_or_else(none)
    }
}
