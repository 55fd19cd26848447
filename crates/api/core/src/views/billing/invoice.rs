//! JSON types for invoices, credit notes and billing details.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_billing::accounting::period::date_of;
use tandem_billing::invoice::{Line, Statement, StoredDocument, TaxLine};
use tandem_state::billing::PaymentStatus;
use tandem_state::billing::money::Money;
use tandem_state::config::{Invoice, InvoiceSettings, PostalAddress, Pricing};
use tandem_state::{ClosedMonth, State};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// Whether a document charges (`invoice`) or credits (`credit_note`). A month with a negative total is a credit note
/// that corrects no invoice.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum InvoiceKind {
    #[default]
    Invoice,
    CreditNote,
}

/// The payment status. An invoice is `credited` if credit notes cancel all of it. A credit note is `issued`, and so is
/// a month with a negative total, and an invoice without a due date, whose payment is not tracked. An invoice is
/// `written_off` if nothing is unpaid, but a write-off or an adjustment has settled a part of it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum InvoiceStatus {
    #[default]
    Issued,
    Open,
    Overdue,
    Paid,
    Credited,
    WrittenOff,
}

/// The summary of a monthly invoice or a credit note.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceView {
    /// Invoice number. Numbers are consecutive within the common series, or the issuer's own. Example: `"17"`.
    pub number: String,
    /// Tenant. The tenant that is invoiced. Example: `"acme"`.
    pub tenant: String,
    /// Period start. The start of the invoiced month.
    #[schema(format = DateTime)]
    pub from: String,
    /// Period end. The end of the invoiced month.
    #[schema(format = DateTime)]
    pub until: String,
    /// Total. The amount including tax. It is negative for a credit note. Example: `"28.45"`.
    pub total: String,
    /// Currency. The ISO 4217 code of the total. Example: `"GBP"`.
    pub currency: String,
    /// Issued. When the invoice was created.
    #[schema(format = DateTime)]
    pub made: String,
    /// Date. The date that the document bears, on which it counts in the books. Example: `"2027-02-01"`.
    #[serde(default)]
    #[schema(required = true)]
    pub date: String,
    /// Kind. An invoice or a credit note.
    #[serde(default)]
    #[schema(required = true)]
    pub kind: InvoiceKind,
    /// Status. Whether the invoice is paid.
    #[serde(default)]
    #[schema(required = true)]
    pub status: InvoiceStatus,
    /// Due. When the invoice becomes overdue. It is null if the payment is not tracked.
    #[schema(format = DateTime)]
    pub due: Option<String>,
    /// Open amount. The unpaid part of the total, and of earlier debt that was on no invoice. Example: `"28.45"`.
    #[serde(default)]
    #[schema(required = true)]
    pub open: String,
    /// Direct debit. The pending one that collects the invoice. Dunning waits for it, also if the status is `overdue`.
    #[serde(default)]
    pub debit: Option<PendingDebitView>,
    /// Credited amount. The sum of the invoice's credit notes. Example: `"0.00"`.
    #[serde(default)]
    #[schema(required = true)]
    pub credited: String,
    /// Corrected invoice. For a credit note, the number of the invoice that it corrects. Example: `"00000016"`.
    pub corrects: Option<String>,
    /// Replaced invoice. The number of the wrong invoice whose place this one takes. Example: `"00000015"`.
    #[serde(default)]
    pub replaces: Option<String>,
    /// Net amount. The total without tax. It is null until an invoice of an earlier release is stored. Example:
    /// `"23.71"`.
    pub net: Option<String>,
    /// Tax. The sum of all taxes. It is null when `net` is. Example: `"4.74"`.
    pub tax: Option<String>,
    /// Tax rate. In percent. Several rates are separated by commas. It is null when `net` is. Example: `"20"`.
    pub tax_percent: Option<String>,
    /// Issuer. The name of the issuer. It is null if that is unknown. Example: `"tandem-ltd"`.
    pub issuer: Option<String>,
    /// VAT ID. The customer's, as the document states it. Example: `"DE123456789"`.
    pub vat_id: Option<String>,
    /// Country. That of the customer's postal address, as the document states it. Example: `"DE"`.
    pub country: Option<String>,
    /// Fault. Why an invoice of an earlier release is wrong, until an operator acknowledges that. Only operators and
    /// the tenant's reseller see it. Example: `"its period overlaps that of invoice 00000016"`.
    pub fault: Option<String>,
}

/// A direct debit that has no result yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PendingDebitView {
    /// Date. The account is not debited before this day. Example: `"2027-02-15"`.
    pub date: String,
    /// Submitted. It is with the gateway or in a collection file, so the invoice cannot be paid by card.
    pub submitted: bool,
}

/// The distinct rates above zero, such as `7, 19`.
fn rates(invoice: &Invoice) -> String {
    let rates: BTreeSet<Money> =
        invoice.taxes.iter().map(|one| one.percent).filter(|rate| !rate.is_zero()).collect();
    let text = |rate: &Money| rate.to_string().trim_end_matches('0').trim_end_matches('.').to_owned();
    if rates.is_empty() { "0".to_owned() } else { rates.iter().map(text).collect::<Vec<_>>().join(", ") }
}

impl InvoiceView {
    pub fn of(state: &State, invoice: &Invoice) -> InvoiceView {
        let Invoice { number, currency, total, corrects, .. } = invoice;
        let unpaid = state.billing.receivables().get(&(invoice.tenant, number.clone()));
        let debit =
            unpaid.and_then(|_| state.commerce.pending_debit(invoice.tenant, number)?.debit.as_deref());
        let credited = state.credited(number);
        let status = match state.billing.status_of(state, invoice) {
            PaymentStatus::Issued => InvoiceStatus::Issued,
            PaymentStatus::Open => InvoiceStatus::Open,
            PaymentStatus::Overdue => InvoiceStatus::Overdue,
            PaymentStatus::Paid => InvoiceStatus::Paid,
            PaymentStatus::Credited => InvoiceStatus::Credited,
            PaymentStatus::WrittenOff => InvoiceStatus::WrittenOff,
        };
        let amount =
            |value: Money| if invoice.is_rounded() { value.in_currency(currency) } else { value.to_string() };
        let unless_empty = |text: &String| (!text.is_empty()).then(|| text.clone());
        let (has_taxes, buyer) = (!invoice.taxes.is_empty(), invoice.buyer.as_ref());
        let is_credit = !corrects.is_empty() || (invoice.coverage.is_some() && *total < Money(0));
        InvoiceView {
            number: number.clone(),
            tenant: state.billing.account_name(state, invoice.tenant),
            from: rfc3339(invoice.from),
            until: rfc3339(invoice.until),
            total: amount(*total),
            currency: currency.clone(),
            made: rfc3339(invoice.made),
            date: date_of(invoice).to_string(),
            kind: if is_credit { InvoiceKind::CreditNote } else { InvoiceKind::Invoice },
            status,
            replaces: invoice.replaces.as_ref().map(|replaced| replaced.invoice.clone()),
            due: unpaid.map(|unpaid| unpaid.due).or(invoice.due).map(rfc3339),
            open: unpaid.map_or(Money(0), |unpaid| unpaid.open).in_currency(currency),
            debit: debit.map(|one| PendingDebitView {
                date: one.collect_on.to_string(),
                submitted: one.is_submitted,
            }),
            credited: credited.in_currency(currency),
            corrects: unless_empty(corrects),
            net: has_taxes.then(|| amount(invoice.net())),
            tax: has_taxes.then(|| amount(invoice.tax())),
            tax_percent: has_taxes.then(|| rates(invoice)),
            issuer: unless_empty(&invoice.issuer),
            vat_id: buyer.and_then(|buyer| unless_empty(&buyer.vat_id)),
            country: buyer.and_then(|buyer| unless_empty(&buyer.country)),
            fault: None,
        }
    }
}

/// An invoice with its full content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceDocumentView {
    /// Summary. The same fields as in the list of invoices.
    #[serde(flatten)]
    pub invoice: InvoiceView,
    /// Document. The invoice's content: issuer, address, usage by number class, plans, total and tax. An invoice with a
    /// due date and a credit note also have `lines`, `net`, `seller`, `buyer`, `prepaid` and `amount_due`. The example
    /// omits these fields. Example: `{}`.
    #[schema(value_type = Object)]
    pub document: StoredDocument,
}

/// The running month's invoice: calls and one-time fees so far, and monthly fees up to the month's end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoicePreviewView {
    /// Period start. The start of the running month.
    #[schema(format = DateTime)]
    pub from: String,
    /// Period end. The end of the running month.
    #[schema(format = DateTime)]
    pub until: String,
    /// Currency. The ISO 4217 code of all amounts. Example: `"EUR"`.
    pub currency: String,
    /// Pricing. The lines' amounts add up to `total` for gross prices, and to `net` for net prices.
    pub pricing: Pricing,
    /// Lines. Monthly fees, calls by number class, one-time fees and corrections.
    pub lines: Vec<Line>,
    /// Net amount. The total without tax. Example: `"3.09"`.
    pub net: String,
    /// Tax rate. In percent. Example: `"19"`.
    pub tax_percent: String,
    /// Tax. The tax that the total includes. Example: `"0.59"`.
    pub tax: String,
    /// Total. The amount including tax. Example: `"3.68"`.
    pub total: String,
    /// Reverse charge. The customer owes the tax, so the invoice has none.
    pub reverse_charge: bool,
    /// Taxes. Each tax and rate, with its net amount.
    #[serde(default)]
    #[schema(required = true)]
    pub taxes: Vec<TaxLine>,
    /// Missing for Peppol. The data that the e-invoice lacks for Peppol BIS Billing 3. Example: `["the customer's
    /// postcode"]`.
    #[serde(default)]
    #[schema(required = true)]
    pub missing_for_peppol: Vec<String>,
}

impl InvoicePreviewView {
    pub fn of(month: &ClosedMonth, statement: Statement) -> InvoicePreviewView {
        InvoicePreviewView {
            from: rfc3339(month.period.as_ref().map_or(month.from, |period| period.from)),
            until: rfc3339(month.until),
            missing_for_peppol: statement.missing_for_peppol(),
            pricing: statement.pricing,
            net: statement.net.to_string(),
            tax_percent: statement.tax_rate(),
            tax: statement.tax.to_string(),
            total: statement.total.to_string(),
            reverse_charge: statement.reverse_charge,
            currency: statement.currency,
            lines: statement.lines,
            taxes: statement.taxes,
        }
    }
}

/// A request for a credit note.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CreditNoteBody {
    /// Amount. The credited amount, including tax. If omitted, it is all that is not yet credited. Example: `"5.00"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub amount: Option<Money>,
    /// Lines. The invoice's lines that the note reverses, each with its own taxes, in place of `amount`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<CreditedLineBody>,
    /// Reason. It is printed on the credit note. Example: `"Outage on 3 December"`.
    pub reason: String,
}

/// A line of an invoice that a credit note reverses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CreditedLineBody {
    /// Line. Its position on the invoice, from 1. Example: `2`.
    pub line: usize,
    /// Amount. A part of the line's `amount`, so without tax for net prices. If omitted, it is all that is left of the
    /// line. Example: `"5.00"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub amount: Option<Money>,
}

/// The amounts that a credit note would return.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct CreditNotePreviewView {
    /// Total. The credited amount, including tax. Example: `"96.90"`.
    pub total: String,
    /// Taxes. The taxes that it returns, as negative amounts.
    pub taxes: Vec<TaxLine>,
    /// Currency. The ISO 4217 code of the amounts. Example: `"USD"`.
    pub currency: String,
    /// Creditable. The most that credit notes can still return of the invoice, including tax. Example: `"120.00"`.
    pub creditable: String,
    /// Left of each line. The part of each line's `amount` that earlier notes and refunds have left. Example:
    /// `["20.00", "89.00"]`.
    pub left: Vec<String>,
}

/// The customer's own data on its invoices.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct BillingDetailsView {
    /// Postal address. The legal name and structured address. E-invoices need it.
    pub postal_address: Option<PostalAddress>,
    /// Address lines. They are printed if there is no postal address. If omitted, they stay as they are. Example:
    /// `["Acme Ltd.", "2 Main Street", "London"]`.
    pub address: Option<Vec<String>>,
    /// VAT ID. With its country prefix. Example: `"DE123456789"`.
    pub vat_id: String,
    /// E-mail address. Invoices are sent to it. If empty, they are not sent. Example: `"accounts@example.com"`.
    pub email: String,
    /// Buyer reference. A reference for each invoice, such as a cost centre. Example: `"PO-4711"`.
    pub buyer_reference: String,
    /// Peppol ID. The address for e-invoices in the Peppol network: a scheme, a colon and the identifier. Without one,
    /// the VAT ID is the address. If omitted, it stays as it is; an empty string removes it. Example:
    /// `"0208:0403170701"`.
    pub peppol_id: Option<String>,
}

impl BillingDetailsView {
    pub fn of(settings: &InvoiceSettings) -> BillingDetailsView {
        BillingDetailsView {
            postal_address: settings.postal_address.clone(),
            address: Some(settings.address.clone()),
            vat_id: settings.vat_id.clone(),
            email: settings.email.clone(),
            buyer_reference: settings.buyer_reference.clone(),
            peppol_id: Some(settings.peppol_id.clone().unwrap_or_default()),
        }
    }
}
