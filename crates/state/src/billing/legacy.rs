//! The rules of earlier state machine versions for billing.

use tandem_callflow::reason;

use super::money::Money;
use super::month::mail_invoice;
use super::{CarrierCost, EntryKind, NewEntry};
use crate::apply::{ApplyStep, Publication};
use crate::config::Invoice;
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

crate::before_version! { 3:
    /// Invoices are not rounded.
    pub fn predates_rounding;
}

crate::before_version! { 4:
    /// A refund settles nothing until the next invoice.
    pub(super) fn defers_refunds;
}

crate::before_version! { 5:
    /// Invoices do not follow the ledger: entries have no booking, and invoices no coverage, tax sums or UBL file.
    pub fn predates_books;
    /// An issued invoice can be deleted.
    pub(super) fn deletes_invoices;
    /// A month that gets no invoice settles no earlier ones.
    pub(super) fn settles_only_with_invoice;
    /// An account does not note which months it has opened.
    pub(super) fn predates_calendar;
    /// A month has the bounds of the present time zone, wherever the previous one has ended.
    pub fn ignores_zone_changes;
    /// A deleted tenant's account stays, and takes late charges and refunds.
    pub(super) fn keeps_deleted_accounts;
    /// An account has a whole month's free minutes, whatever it pays.
    pub(super) fn grants_unpaid_minutes;
    /// After time was set back, a plan can begin within the time of the former one.
    pub(super) fn overlaps_plans;
    /// An add-on with a monthly quota is billed only until it ends.
    pub(super) fn prorates_quotas;
    /// A closed month includes the plans that start with the next one.
    pub(super) fn lists_future_plans;
    /// The refund of a failed SMS settles nothing until the next invoice.
    pub(crate) fn defers_sms_refunds;
    /// A call that free minutes cover gets no ledger entry.
    pub(super) fn omits_free_calls;
    /// A new account does not get `strict_classes`.
    pub(super) fn predates_strict_classes;
    /// A call belongs to the month in which it starts.
    pub fn bills_calls_by_start;
}

crate::before_version! { 6:
    /// A call is refunded or re-rated in full, although a credit note or a write-off has cancelled its invoice.
    pub(super) fn refunds_cancelled_calls;
    /// Entries and documents have no accounting date, and no period is closed.
    pub fn predates_dates;
    /// A refund settles invoices without its tax, and unrounded.
    pub(super) fn defers_tax_of_refunds;
    /// A payment is in the books of the invoice that it settles, and its reversal in the present ones.
    pub(crate) fn ignores_payees;
    /// All calls are one kind of charge.
    pub(super) fn predates_kinds_of_calls;
    /// A tenant without a plan or a DID pays no surcharge for its extensions, as if it were terminated.
    pub(crate) fn infers_termination;
}

crate::before_version! { 7:
    /// A write-off stays, although its invoice is paid later.
    pub(super) fn keeps_bad_debts;
    /// A new customer's plan misses a reseller's price that comes later in the same command.
    pub(super) fn prices_plans_in_order;
    /// There are no tax rules and no bundles of minutes.
    pub(super) fn shares_no_terms;
    /// A terminated tenant pays for the plans and numbers that an apply file gives it again.
    pub(super) fn bills_terminated_tenants;
    /// No line of a month without a positive total can be credited.
    pub(super) fn credits_no_negative_month;
    /// The base of a markup cannot have a markup.
    pub(super) fn allows_one_markup;
    /// No tenant is notified of coming prices.
    pub(super) fn omits_price_notices;
    /// The recurring fees at a month's end are not recorded.
    pub(super) fn keeps_no_month_ends;
}

/// Before 6, an account cannot open with more debt than its credit limit, as an exported one may have.
pub(super) fn limits_opening_debt(version: u16) -> bool {
    version < 6
}

/// Before 6, the address schemes of Peppol are those of BIS 3.0.19.
pub(super) fn lacks_added_peppol_schemes(version: u16) -> bool {
    version < 6
}

impl CarrierCost {
    /// The cost as a CDR of this state machine version has it. Before 5, it does not say how it came about.
    pub(crate) fn in_version(self, version: u16) -> CarrierCost {
        if version >= 5 {
            return self;
        }
        CarrierCost { amount: self.amount, currency: self.currency, ..CarrierCost::default() }
    }
}

impl State {
    /// Issues the unrounded invoice of state machine version 2, and debits the plan fees. A month without usage has no
    /// `document` and gets no invoice. A repeated request is refused.
    pub(crate) fn issue_invoice(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        until: ClusterTime,
        document: Option<FileHash>,
        usage: Money,
    ) -> Outcome {
        if !predates_books(self) {
            return Err(Refusal::Conflict(reason!(
                WrongState,
                "an unrounded invoice does not follow the ledger"
            )));
        }
        let month = self.billing.take_closed_month(tenant, until)?;
        let plans = month.cost();
        let mut reason = "plans".to_owned();
        if let Some(document) = document {
            let number = self.next_invoice_number(0);
            let currency = self.tenant(tenant).map_or_else(String::new, |config| config.currency.clone());
            let total = Money(usage.0.saturating_add(plans.0));
            let invoice = Invoice {
                number: number.clone(),
                tenant,
                from: month.from,
                until,
                total,
                currency,
                document,
                made: step.now,
                ..Invoice::default()
            };
            self.common.put_resource(TenantId::PROVIDER, invoice);
            mail_invoice(self, tenant, &number);
            reason = format!("invoice {number}");
            step.effects.push(Publication::Audit(format!("write {reason}")));
        }
        if plans > Money(0) {
            let (kind, amount) = (EntryKind::Invoice, Money(plans.0.saturating_neg()));
            self.billing.post_entry(
                &self.common,
                step,
                tenant,
                NewEntry { kind, amount, cdr: String::new(), reason },
            );
        }
        Ok(Reply::Done)
    }
}
