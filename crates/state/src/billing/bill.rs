//! Books a closed period and issues its invoice, and issues credit notes.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::ReversedSubject;
use super::currency::minor_unit;
use super::ledger::Facts;
use super::money::Money;
use super::month::mail_invoice;
use super::{
    Billing, ChargeKind, ClosedMonth, Coverage, Creditor, Day, EntryKind, FeeKind, InvoiceBuyer, InvoicePart,
    NewEntry, ReversedLine, TaxSum, Treatment, UsageRest, legacy, levy_title,
};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{ACTION_MAX, check_non_blank_len, invalid};
use crate::commerce::CommerceEvent;
use crate::config::{Common, Invoice};
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// The result of invoicing a closed month.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MonthBill {
    #[n(1)]
    pub tenant: TenantId,
    /// The month's end.
    #[n(2)]
    pub until: ClusterTime,
    /// The part of the total that the ledger already has: calls, set-up fees and corrections.
    #[n(3)]
    pub booked: Money,
    /// The tax that is added to net prices; zero for gross prices.
    #[n(4)]
    pub added_tax: Money,
    /// The rounded total. Without one, nothing is rounded.
    #[n(5)]
    pub total: Option<Money>,
    /// `None` if there is no invoice.
    #[n(6)]
    pub files: Option<InvoiceFiles>,
    /// Counts the account's bills, so that none is applied twice. See [`super::Books::next_bill`].
    #[n(7, since = 5)]
    pub nth: u64,
}

/// The stored files of an invoice or credit note, and the facts that are printed in them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct InvoiceFiles {
    /// It must be the next of its series: [`crate::config::Common::next_number_of`].
    #[n(1)]
    pub number: String,
    #[n(2)]
    pub document: FileHash,
    #[n(3)]
    pub pdf: FileHash,
    #[n(4)]
    pub due: ClusterTime,
    /// `None` if the settings lack something that an e-invoice needs.
    #[n(5, since = 5)]
    pub ubl: Option<FileHash>,
    #[n(6, since = 5)]
    pub taxes: Vec<TaxSum>,
    #[n(7, since = 5)]
    pub issuer_tax: Option<IssuerTax>,
    /// `None` before version 5.
    #[n(20, since = 5)]
    pub buyer: Option<InvoiceBuyer>,
    /// The date that the document bears. Its issuer's books must be open on it.
    #[n(21, since = 6)]
    pub date: Option<Day>,
    #[n(22, since = 6)]
    pub parts: Vec<InvoicePart>,
    #[n(23, since = 6)]
    pub reversed: Vec<ReversedLine>,
    /// For a credit note: the refunds with which it was computed. The invoice must have had no further one.
    #[n(24, since = 6)]
    pub earlier_refunds: Money,
    /// For a credit note: what it leaves of its invoice's calls and SMS.
    #[n(25, since = 6)]
    pub usage_left: Vec<UsageRest>,
}

/// A document's tax in the currency of its issuer, if that is another.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct IssuerTax {
    #[n(1)]
    pub currency: String,
    #[n(2)]
    pub tax: Money,
    /// The price of one unit of the document's currency.
    #[n(3)]
    pub rate: Money,
}

/// Books a closed month's fees, tax and rounding, so that the ledger's debits add up to the invoice's total.
pub(crate) fn bill_month(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    bill: &MonthBill,
) -> Result<(), Refusal> {
    let (tenant, month) = (bill.tenant, state.billing.take_billed_month(&state.common, bill)?);
    state.billing.book_closing_entries(&state.common, step, bill, &month)?;
    let issued = bill.files.as_ref().zip(bill.total);
    let document = issued.map_or(("", None), |(files, _)| (files.number.as_str(), files.date));
    state.billing.note_advances(&state.common, step, (tenant, &month), document);
    if let Some((files, total)) = issued {
        let invoice = Invoice { tenant, total, due: Some(files.due), ..invoice_of(month) };
        let claims = state.billing.claims_on(tenant);
        let reseller = claims.and_then(|claims| claims.creditor_of(&invoice.issuer).reseller);
        store_invoice(state, step, files, Invoice { reseller, ..invoice })?;
        let carried = state.billing.open_receivable(&state.common, tenant, files, total);
        let stored = state.find::<Invoice>(TenantId::PROVIDER, &files.number);
        if let Some(invoice) = stored.filter(|_| carried > Money(0)).cloned() {
            state.common.put_resource(TenantId::PROVIDER, Invoice { carried, ..invoice });
        }
    }
    let (covered, date) =
        (state.billing.take_covered(&state.common, tenant), issued.and_then(|(files, _)| files.date));
    if issued.is_some() || (!legacy::settles_only_with_invoice(state) && covered > Money(0)) {
        let State { common, outbox, commerce, billing, .. } = state;
        billing.settle_invoices(common, outbox, commerce, step, tenant, ("", covered, date));
    }
    state.billing.end_early_settlements(&state.common, tenant);
    state.billing.follow_receivables(&state.common, step, tenant, date);
    Ok(())
}

/// Issues a credit note for a part or all of an invoice, and credits the amount.
pub(crate) fn issue_credit_note(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    invoice: &str,
    (amount, reason): (Money, &str),
    files: &InvoiceFiles,
) -> Result<(), Refusal> {
    let (facts, left) = book_credit_note(state, step, invoice, (amount, reason), files)?;
    let Some(tenant) = state.billing.owner_of_invoice(&state.common, invoice) else { return Ok(()) };
    let share = if files.reversed.is_empty() { (amount, left) } else { credited_advance(files) };
    state.billing.credit_advance(&state.common, step, (tenant, invoice, &facts), share);
    state.use_dated_credit(step, tenant, (invoice, amount, files.date));
    Ok(())
}

/// Stores a credit note and posts its entries. Returns their facts, and what was left of the invoice before.
pub(super) fn book_credit_note(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    invoice: &str,
    (amount, reason): (Money, &str),
    files: &InvoiceFiles,
) -> Result<(Facts, Money), Refusal> {
    check_non_blank_len("reason", reason, ACTION_MAX)?;
    let known = state.find::<Invoice>(TenantId::PROVIDER, invoice);
    let known = known.ok_or_else(|| Refusal::NoSuch(format!("invoice {invoice}")))?.clone();
    state.billing.account_of(&state.common, known.tenant)?;
    state.billing.start_books(&state.common, known.tenant);
    if files.earlier_refunds != state.billing.refunded(&known) && !legacy::refunds_cancelled_calls(state) {
        return Err(Refusal::Conflict(reason!(
            WrongState,
            "a charge of invoice {invoice} was just refunded; try again"
        )));
    }
    let left = state.billing.creditable_for(&state.common, &known, &files.reversed);
    if left <= Money(0) && !legacy::predates_dates(state) {
        let why = reason!(OutOfRange, "cannot be credited, because nothing is left of invoice {invoice}");
        return Err(invalid("amount", why));
    } else if amount <= Money(0) || amount > left || amount != amount.rounded(&known.currency) {
        let why = reason!(
            OutOfRange as positive_up_to(most = left),
            "must be a payable amount above zero, and at most {left} {}",
            known.currency
        );
        return Err(invalid("amount", why));
    }
    let reseller = state.billing.claims_on(known.tenant).and_then(|claims| claims.owed_to(&known));
    let Invoice { tenant, from, until, issuer, .. } = known;
    let creditor = Some(Creditor { issuer: issuer.clone(), reseller });
    let treatment = Some(Arc::new(Treatment { issuer: issuer.clone(), ..Treatment::default() }));
    let facts =
        Facts { invoice: files.number.clone(), treatment, creditor, date: files.date, ..Facts::default() };
    let (total, corrects) = (amount.negated(), invoice.to_owned());
    let coverage = (!legacy::predates_books(state)).then(Coverage::default);
    let note =
        Invoice { tenant, from, until, total, corrects, issuer, coverage, reseller, ..Invoice::default() };
    store_invoice(state, step, files, Invoice { earlier_refunds: files.earlier_refunds, ..note })?;
    if let Some(account) = state.billing.accounts.get_mut(&tenant).filter(|_| !files.usage_left.is_empty()) {
        account.books.usage_left.insert(invoice.to_owned(), files.usage_left.clone());
    }
    let name = format!("credit note {}", files.number);
    let surcharges = stated_surcharges(files);
    let rest = amount.plus(surcharges.values().copied().sum());
    let surcharges = surcharges.into_iter().map(|(name, net)| (EntryKind::Surcharge, net.negated(), name));
    for (kind, credit, reason) in
        [(EntryKind::CreditNote, rest, format!("{name}: {reason}"))].into_iter().chain(surcharges)
    {
        state.billing.post(&state.common, step, tenant, NewEntry::of(kind, credit, reason), facts.clone());
    }
    for TaxSum { name: tax, place, tax: amount, .. } in &files.taxes {
        state.billing.book_included_tax(
            &state.common,
            step,
            tenant,
            (*amount, format!("{name}: {}", levy_title(tax, place))),
            (&facts, files.date),
        );
    }
    Ok((facts, left))
}

/// The amount of an invoice's lines in advance that a credit note names, and what was left of them before.
fn credited_advance(files: &InvoiceFiles) -> (Money, Money) {
    let lines = || files.reversed.iter().filter(|line| line.subject == ReversedSubject::Advance);
    let part: Money = lines().map(|line| line.amount).sum();
    (part, lines().next().map_or(part, |line| line.left.plus(part)))
}

fn invoice_of(month: ClosedMonth) -> Invoice {
    let Some(period) = month.period else {
        return Invoice { from: month.from, until: month.until, ..Invoice::default() };
    };
    let (issuer, coverage) = (period.treatment.issuer.clone(), Some(period.coverage));
    Invoice { from: period.from, until: period.until, issuer, coverage, ..Invoice::default() }
}

fn mismatch(what: &str) -> Refusal {
    Refusal::Conflict(reason!(Mismatch, "the bill does not have the period's {what}; try again"))
}

impl Billing {
    /// Removes the month that a bill is for. The bill must have all of the period's charges.
    fn take_billed_month(&mut self, common: &Common, bill: &MonthBill) -> Result<ClosedMonth, Refusal> {
        self.start_books(common, bill.tenant);
        let month = self.take_closed_month(bill.tenant, bill.until)?;
        let Some((period, account)) = month.period.as_ref().zip(self.accounts.get_mut(&bill.tenant)) else {
            return Ok(month);
        };
        if bill.nth != account.books.next_bill() {
            return Err(mismatch("number"));
        }
        let legacy = bill.booked.minus(period.unbilled.cost());
        if period.coverage.legacy.is_none() {
            if !legacy.is_zero() {
                return Err(mismatch("charges"));
            }
            // Only a refund that is a line of an invoice can count twice.
            if account.legacies().next().is_none() {
                let currency = common.tenant(bill.tenant).map_or("", |config| &config.currency);
                let refunds = period.unbilled.credits.plus(account.unbilled().credits);
                account.settled_early = account.settled_early.min(refunds.rounded_up(currency));
            }
        }
        if period.until < month.until {
            account.calendar.note_billed_part(month.from, period.until);
        }
        let books = &mut account.books;
        (books.bills, books.billed_legacy) = (bill.nth, books.billed_legacy.plus(legacy));
        if let Some(files) = bill.files.as_ref().filter(|_| period.refunded > Money(0)) {
            books.refunded.insert(files.number.clone(), period.refunded);
        }
        books.added_tax = books.added_tax.minus(period.unbilled.added_tax);
        Ok(month)
    }

    fn book_closing_entries(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        bill: &MonthBill,
        month: &ClosedMonth,
    ) -> Result<(), Refusal> {
        let (tenant, files) = (bill.tenant, bill.files.as_ref());
        let reason = files.map_or("plans".into(), |files| format!("invoice {}", files.number));
        let exact = bill.booked.plus(month.cost()).plus(bill.added_tax);
        let rounding = bill.total.map_or(Money(0), |total| total.minus(exact));
        let taxes = files.map_or(&[][..], |files| files.taxes.as_slice());
        let mut debits = fee_debits(month, files, &reason);
        if month.period.is_none() {
            debits.push((EntryKind::Tax, bill.added_tax, reason.clone()));
        } else if rounding.max(rounding.negated()) > minor_unit(self.account_currency(common, tenant))
            || taxes.iter().map(|one| one.tax.minus(one.included)).sum::<Money>() != bill.added_tax
        {
            return Err(mismatch("fees and taxes"));
        }
        let reason_of = |tax: &TaxSum| format!("{reason}: {}", levy_title(&tax.name, &tax.place));
        debits.extend(taxes.iter().map(|one| (EntryKind::Tax, one.tax.minus(one.included), reason_of(one))));
        debits.push((EntryKind::Rounding, rounding, reason.clone()));
        let invoice = files.map(|files| files.number.clone()).unwrap_or_default();
        let treatment = month.period.as_ref().map(|period| Arc::clone(&period.treatment));
        let facts =
            Facts { invoice, treatment, date: files.and_then(|files| files.date), ..Facts::default() };
        // The revenue counts in the month that has earned it, and what is owed to the state on the invoice's date.
        let earned = self
            .accounts
            .get(&tenant)
            .map(|one| one.last_day_before(month.ends(), month.ends() == month.until));
        let dated = debits.into_iter().map(|(kind, debit, reason)| {
            let is_levy = matches!(kind, EntryKind::Tax | EntryKind::Surcharge);
            (kind, debit, reason, if is_levy { facts.date } else { earned })
        });
        let (released, deferred) = month.deferrals();
        let release = (EntryKind::Deferred, released.negated(), reason.clone(), earned);
        let deferral = (EntryKind::Deferred, deferred, reason.clone(), facts.date);
        let all = [release].into_iter().chain(dated).chain([deferral]);
        for (kind, debit, reason, date) in all.filter(|(_, debit, ..)| !debit.is_zero()) {
            self.post(
                common,
                step,
                tenant,
                NewEntry::of(kind, debit.negated(), reason),
                Facts { date, ..facts.clone() },
            );
        }
        for one in taxes {
            self.book_included_tax(common, step, tenant, (one.included, reason_of(one)), (&facts, earned));
        }
        Ok(())
    }

    /// Moves tax that gross amounts include from the revenue to the account `tax`. The balance stays as it is.
    fn book_included_tax(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        (tax, reason): (Money, String),
        (facts, earned): (&Facts, Option<Day>),
    ) {
        if tax.is_zero() {
            return;
        }
        for (kind, amount, date) in
            [(EntryKind::IncludedTax, tax, earned), (EntryKind::Tax, tax.negated(), facts.date)]
        {
            self.append(
                common,
                step,
                tenant,
                NewEntry::of(kind, amount, reason.clone()),
                Facts { date, ..facts.clone() },
            );
        }
    }
}

/// The net amount of each surcharge on a document.
pub(super) fn stated_surcharges(files: &InvoiceFiles) -> BTreeMap<String, Money> {
    let parts =
        files.parts.iter().filter(|part| part.product == ChargeKind::Surcharge && !part.name.is_empty());
    sums_by_name(
        parts.filter(|part| !part.net.is_zero()).map(|part| (levy_title(&part.name, &part.place), part.net)),
    )
}

fn sums_by_name(amounts: impl Iterator<Item = (String, Money)>) -> BTreeMap<String, Money> {
    let mut sums: BTreeMap<String, Money> = BTreeMap::new();
    for (name, amount) in amounts {
        let sum = sums.entry(name).or_default();
        *sum = sum.plus(amount);
    }
    sums
}

/// The debit for the fees that the month has earned, and one for each surcharge. That is the invoice's amount, if the bill has its parts.
fn fee_debits(
    month: &ClosedMonth,
    files: Option<&InvoiceFiles>,
    reason: &str,
) -> Vec<(EntryKind, Money, String)> {
    let exact = month.fees.iter().filter(|fee| fee.item.kind == FeeKind::Surcharge);
    let surcharges = match files.filter(|files| !files.parts.is_empty()) {
        Some(files) => stated_surcharges(files),
        None => sums_by_name(exact.map(|fee| (fee.item.name.clone(), month.cost_of_fee(fee)))),
    };
    let (released, deferred) = month.deferrals();
    let fees = (
        EntryKind::Invoice,
        month.cost().plus(released).minus(deferred).minus(surcharges.values().copied().sum()),
        reason.to_owned(),
    );
    let surcharges = surcharges.into_iter().map(|(name, cost)| (EntryKind::Surcharge, cost, name));
    std::iter::once(fees).chain(surcharges).collect()
}

pub(super) fn store_invoice(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    files: &InvoiceFiles,
    invoice: Invoice,
) -> Result<(), Refusal> {
    let (number, tenant, total) = (files.number.clone(), invoice.tenant, invoice.total);
    if number != state.next_number_of(&invoice.issuer, 0) {
        return Err(Refusal::Conflict(reason!(
            WrongState,
            "{number} is not the next invoice number; try again"
        )));
    }
    let creditor = Creditor { issuer: invoice.issuer.clone(), reseller: invoice.reseller };
    if files.date.is_some_and(|date| date < state.billing.open_from(&creditor)) {
        return Err(Refusal::Conflict(reason!(
            WrongState,
            "{number} is dated in a closed period; try again"
        )));
    }
    let invoice =
        Invoice { date: files.date, parts: files.parts.clone(), reversed: files.reversed.clone(), ..invoice };
    let currency = state.tenant(tenant).map_or_else(String::new, |config| config.currency.clone());
    let (document, pdf, ubl, taxes) = (files.document, Some(files.pdf), files.ubl, files.taxes.clone());
    let invoice =
        Invoice { number: number.clone(), currency, document, pdf, ubl, taxes, made: step.now, ..invoice };
    let (buyer, issuer_tax) = (files.buyer.clone(), files.issuer_tax.clone());
    state.common.put_resource(TenantId::PROVIDER, Invoice { buyer, issuer_tax, ..invoice });
    mail_invoice(state, tenant, &number);
    step.effects.push(Publication::Audit(format!("write invoice {number}")));
    step.commerce_event(tenant, CommerceEvent::InvoiceIssued { number, total });
    Ok(())
}
