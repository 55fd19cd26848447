//! Replaces a wrong invoice: a credit note for all of it, and a new invoice with the same lines, in one step.

use std::sync::Arc;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::bill::{book_credit_note, stated_surcharges, store_invoice};
use super::ledger::Facts;
use super::money::Money;
use super::{Billing, EntryKind, InvoiceFiles, NewEntry, Treatment, levy_title};
use crate::apply::ApplyStep;
use crate::commerce::{Commerce, Payment, PaymentState};
use crate::config::{Common, Invoice};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// The origin of an invoice that takes the place of another.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Replacement {
    /// The number of the wrong invoice.
    #[n(1)]
    pub invoice: String,
    /// The taxes of its charges, and so of their refunds. Their ledger entries have the wrong ones.
    #[n(2)]
    pub treatment: Arc<Treatment>,
}

/// The documents that replace an invoice.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Reissue {
    #[n(1)]
    pub replaces: Replacement,
    #[n(2)]
    pub reason: String,
    #[n(3)]
    pub credit_note: InvoiceFiles,
    #[n(4)]
    pub files: InvoiceFiles,
    /// The new invoice's total.
    #[n(5)]
    pub total: Money,
    /// The taxes of its fees in advance.
    #[n(6)]
    pub in_advance: Arc<Treatment>,
}

impl Billing {
    /// Refuses an invoice that cannot be replaced as a whole.
    pub fn check_reissue(
        &self,
        common: &Common,
        commerce: &Commerce,
        invoice: &Invoice,
    ) -> Result<(), Refusal> {
        let Invoice { number, tenant, total, issuer, .. } = invoice;
        let account = self.account_of(common, *tenant)?;
        let has_seller = common.invoice_settings(*tenant).is_some_and(|settings| settings.issuer == *issuer)
            && common.reseller(*tenant) == invoice.reseller
            && self.account_currency(common, *tenant) == invoice.currency;
        let is_collecting = |one: &Payment| {
            one.state == PaymentState::Pending && one.request.method.is_off_session() && !one.is_scheduled()
        };
        let why = if *total <= Money(0) {
            reason!(WrongState, "{number} charges nothing, so it cannot be issued again")
        } else if invoice.parts.is_empty() || !self.knows_debt(*tenant) {
            reason!(WrongState, "an earlier release has issued invoice {number}: credit it instead")
        } else if self.creditable(common, invoice) != *total {
            reason!(
                WrongState,
                "invoice {number} has a credit note, a refund or a write-off: credit the rest instead"
            )
        } else if !has_seller {
            reason!(
                WrongState,
                "the tenant's issuer, reseller or currency has changed since invoice {number}"
            )
        } else if commerce
            .payments_of(*tenant)
            .any(|one| is_collecting(one) && one.request.invoice == *number)
        {
            reason!(
                WrongState,
                "invoice {number} is being collected; wait until it is paid, or its payment fails"
            )
        } else if !account.closed_months.is_empty() {
            reason!(WrongState, "the tenant's next invoice is being issued; try again in a minute")
        } else {
            return Ok(());
        };
        Err(Refusal::Conflict(why))
    }

    /// The part of an invoice's total that is settled. It counts for the invoice that replaces it.
    pub fn settled_part(&self, invoice: &Invoice) -> Money {
        let unpaid = self.receivables.get(&(invoice.tenant, invoice.number.clone()));
        invoice.total.minus(unpaid.map_or(Money(0), |one| one.open)).max(Money(0))
    }

    /// Takes an invoice's own total out of its unpaid amount. Earlier debt that it has carried stays.
    fn close_receivable(&mut self, invoice: &Invoice) {
        let key = (invoice.tenant, invoice.number.clone());
        if let Some(mut unpaid) = self.receivables.remove(&key).filter(|one| one.open > invoice.total) {
            unpaid.open = unpaid.open.minus(invoice.total);
            self.receivables.insert(key, unpaid);
        }
    }
}

impl Reissue {
    pub(crate) fn apply(
        &self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
    ) -> Result<(), Refusal> {
        let Reissue { replaces, reason, credit_note, files, total, in_advance } = self;
        let wrong =
            state.find::<Invoice>(TenantId::PROVIDER, &replaces.invoice).filter(|one| one.tenant == tenant);
        let wrong = wrong.cloned().ok_or_else(|| Refusal::NoSuch(format!("invoice {}", replaces.invoice)))?;
        state.billing.check_reissue(&state.common, &state.commerce, &wrong)?;
        let settled = state.billing.settled_part(&wrong);
        let (facts, _) = book_credit_note(state, step, &wrong.number, (wrong.total, reason), credit_note)?;
        let Invoice { from, until, issuer, coverage, reseller, .. } = wrong.clone();
        let (due, replaces) = (Some(files.due), Some(Box::new(replaces.clone())));
        let invoice = Invoice {
            tenant,
            from,
            until,
            total: *total,
            due,
            issuer,
            coverage,
            reseller,
            replaces,
            ..Invoice::default()
        };
        store_invoice(state, step, files, invoice)?;
        let facts = Facts { invoice: files.number.clone(), date: files.date, ..facts };
        for entry in self.entries() {
            state.billing.post(&state.common, step, tenant, entry, facts.clone());
        }
        if let Some(account) = state.billing.accounts.get_mut(&tenant) {
            account.contracts.move_advances(&wrong.number, &files.number, in_advance);
        }
        state.billing.close_receivable(&wrong);
        state.billing.add_receivable(tenant, files, *total);
        state.use_dated_credit(step, tenant, (&files.number, settled, files.date));
        Ok(())
    }

    /// The new invoice's debits. Its revenue goes against that of the credit note, so the first bookings still count.
    fn entries(&self) -> Vec<NewEntry> {
        let name = format!("invoice {}", self.files.number);
        let taxes = self.files.taxes.iter();
        let taxes = taxes
            .map(|one| (EntryKind::Tax, one.tax, format!("{name}: {}", levy_title(&one.name, &one.place))));
        let surcharges =
            stated_surcharges(&self.files).into_iter().map(|(title, net)| (EntryKind::Surcharge, net, title));
        let levies = Vec::from_iter(surcharges.chain(taxes));
        let revenue = self.total.minus(levies.iter().map(|(_, amount, _)| *amount).sum());
        let revenue =
            (EntryKind::CreditNote, revenue, format!("{name}, in place of {}", self.replaces.invoice));
        let debits = std::iter::once(revenue).chain(levies).filter(|(_, amount, _)| !amount.is_zero());
        debits.map(|(kind, amount, reason)| NewEntry::of(kind, amount.negated(), reason)).collect()
    }
}
