//! JSON types for invoices, credit notes and billing details.

use serde::{Deserialize, Serialize};
use tandem_billing::invoice::{Line, Statement, StoredDocument, TaxLine};
use tandem_state::billing::PaymentStatus;
use tandem_state::billing::money::Money;
use tandem_state::config::{Invoice, InvoiceSettings, PostalAddress, Pricing};
use tandem_state::{ClosedMonth, State};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// Whether a document charges (`invoice`) or corrects an earlier invoice (`credit_note`).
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
    /// Credited amount. The sum of the invoice's credit notes. Example: `"0.00"`.
    #[serde(default)]
    #[schema(required = true)]
    pub credited: String,
    /// Corrected invoice. For a credit note, the number of the invoice that it corrects. Example: `"00000016"`.
    pub corrects: Option<String>,
}

impl InvoiceView {
    pub(crate) fn of(state: &State, invoice: &Invoice) -> InvoiceView {
        let Invoice { number, currency, total, corrects, .. } = invoice;
        let unpaid = state.billing.receivables().get(&(invoice.tenant, number.clone()));
        let credited = state.credited(number);
        let status = match state.billing.status_of(state, invoice) {
            PaymentStatus::Issued => InvoiceStatus::Issued,
            PaymentStatus::Open => InvoiceStatus::Open,
            PaymentStatus::Overdue => InvoiceStatus::Overdue,
            PaymentStatus::Paid => InvoiceStatus::Paid,
            PaymentStatus::Credited => InvoiceStatus::Credited,
            PaymentStatus::WrittenOff => InvoiceStatus::WrittenOff,
        };
        InvoiceView {
            number: number.clone(),
            tenant: state.billing.account_name(state, invoice.tenant),
            from: rfc3339(invoice.from),
            until: rfc3339(invoice.until),
            // An invoice without a stored PDF was issued with an unrounded total.
            total: if invoice.pdf.is_some() { total.in_currency(currency) } else { total.to_string() },
            currency: currency.clone(),
            made: rfc3339(invoice.made),
            kind: if corrects.is_empty() { InvoiceKind::Invoice } else { InvoiceKind::CreditNote },
            status,
            due: unpaid.map(|unpaid| unpaid.due).or(invoice.due).map(rfc3339),
            open: unpaid.map_or(Money(0), |unpaid| unpaid.open).in_currency(currency),
            credited: credited.in_currency(currency),
            corrects: Some(corrects.clone()).filter(|number| !number.is_empty()),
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

impl InvoiceDocumentView {
    pub(crate) fn of(state: &State, invoice: &Invoice, document: StoredDocument) -> InvoiceDocumentView {
        InvoiceDocumentView { invoice: InvoiceView::of(state, invoice), document }
    }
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
}

impl InvoicePreviewView {
    pub(crate) fn of(month: &ClosedMonth, statement: Statement) -> InvoicePreviewView {
        InvoicePreviewView {
            from: rfc3339(month.period.as_ref().map_or(month.from, |period| period.from)),
            until: rfc3339(month.until),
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
    /// Reason. It is printed on the credit note. Example: `"Outage on 3 December"`.
    pub reason: String,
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
}

impl BillingDetailsView {
    pub(crate) fn of(settings: &InvoiceSettings) -> BillingDetailsView {
        BillingDetailsView {
            postal_address: settings.postal_address.clone(),
            address: Some(settings.address.clone()),
            vat_id: settings.vat_id.clone(),
            email: settings.email.clone(),
            buyer_reference: settings.buyer_reference.clone(),
        }
    }
}
