//! Completes the invoices that were issued before version 5 (decision 0102).

use tandem_encoding::Record;

use super::{TaxSum, legacy};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{ACTION_MAX, CHANGES_MAX, check_non_blank_len};
use crate::config::Invoice;
use crate::ids::{FileHash, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// An invoice's recipient, as a tax return needs it. A text that the document lacks is empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct InvoiceBuyer {
    #[n(1)]
    pub vat_id: String,
    /// ISO 3166-1 alpha-2.
    #[n(2)]
    pub country: String,
}

/// The files and facts that an older invoice lacks, as read from its document.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct InvoiceBackfill {
    #[n(1)]
    pub invoice: String,
    #[n(2)]
    pub pdf: Option<FileHash>,
    #[n(3)]
    pub ubl: Option<FileHash>,
    /// Empty if no issuer fits the document.
    #[n(4)]
    pub issuer: String,
    #[n(5)]
    pub taxes: Vec<TaxSum>,
    #[n(6)]
    pub buyer: InvoiceBuyer,
    /// Why the invoice is wrong; empty if it is right.
    #[n(7)]
    pub fault: String,
}

/// Completes each invoice once. A stored file is never replaced.
pub(crate) fn complete_invoices(state: &mut State, all: &[InvoiceBackfill]) -> Result<(), Refusal> {
    for one in all.iter().take(CHANGES_MAX) {
        let mut invoice = find(state, &one.invoice)?;
        if !invoice.awaits_backfill() {
            continue;
        }
        if !one.fault.is_empty() {
            check_non_blank_len("fault", &one.fault, ACTION_MAX)?;
        }
        (invoice.pdf, invoice.ubl) = (invoice.pdf.or(one.pdf), invoice.ubl.or(one.ubl));
        invoice.buyer = Some(one.buyer.clone());
        // The ledger has the issuer and the taxes of a document with a coverage.
        if invoice.coverage.is_none() {
            (invoice.issuer, invoice.taxes) = (one.issuer.clone(), one.taxes.clone());
            invoice.fault.clone_from(&one.fault);
        }
        state.common.put_resource(TenantId::PROVIDER, invoice);
    }
    Ok(())
}

/// Ends the warning about an invoice's fault. The invoice keeps the fault's description.
pub(crate) fn acknowledge_fault(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    number: &str,
) -> Result<(), Refusal> {
    if state.billing.owner_of_sealed(number).is_some() {
        return Ok(());
    }
    let invoice = find(state, number)?;
    let is_overcorrected = !legacy::refunds_cancelled_calls(state)
        && !invoice.is_fault_acknowledged
        && state.billing.overcorrection(&state.common, &invoice).is_some();
    if invoice.has_open_fault() || is_overcorrected {
        state.common.put_resource(TenantId::PROVIDER, Invoice { is_fault_acknowledged: true, ..invoice });
        step.effects.push(Publication::Audit(format!("acknowledge the fault of invoice {number}")));
    }
    Ok(())
}

fn find(state: &State, number: &str) -> Result<Invoice, Refusal> {
    let found = state.find::<Invoice>(TenantId::PROVIDER, number).cloned();
    found.ok_or_else(|| Refusal::NoSuch(format!("invoice {number}")))
}
