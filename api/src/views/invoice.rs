//! JSON types for invoices.

use serde::{Deserialize, Serialize};
use tandem_billing::invoice::Document;
use tandem_state::State;
use tandem_state::config::Invoice;
use utoipa::ToSchema;

use super::tenant_name;
use crate::time::rfc3339;

/// The summary of a monthly invoice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceView {
    /// Invoice number. Numbers are consecutive across all tenants. Example: `"17"`.
    pub number: String,
    /// Tenant. The tenant that is invoiced. Example: `"acme"`.
    pub tenant: String,
    /// Period start. The start of the invoiced month.
    #[schema(format = DateTime)]
    pub from: String,
    /// Period end. The end of the invoiced month.
    #[schema(format = DateTime)]
    pub until: String,
    /// Total. The cost of the month's calls and plans. Example: `"28.45"`.
    pub total: String,
    /// Currency. The ISO 4217 code of the total. Example: `"GBP"`.
    pub currency: String,
    /// Issued. When the invoice was created.
    #[schema(format = DateTime)]
    pub made: String,
}

impl InvoiceView {
    pub(crate) fn of(state: &State, invoice: &Invoice) -> InvoiceView {
        InvoiceView {
            number: invoice.number.clone(),
            tenant: tenant_name(state, invoice.tenant),
            from: rfc3339(invoice.from),
            until: rfc3339(invoice.until),
            total: invoice.total.to_string(),
            currency: invoice.currency.clone(),
            made: rfc3339(invoice.made),
        }
    }
}

/// An invoice with its full content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceDocumentView {
    /// Summary. The same fields as in the list of invoices.
    #[serde(flatten)]
    pub invoice: InvoiceView,
    /// Document. The invoice's content: issuer, address, usage by number class, plans, total and tax. The example omits
    /// these fields. Example: `{}`.
    #[schema(value_type = Object)]
    pub document: Document,
}

impl InvoiceDocumentView {
    pub(crate) fn of(state: &State, invoice: &Invoice, document: Document) -> InvoiceDocumentView {
        InvoiceDocumentView { invoice: InvoiceView::of(state, invoice), document }
    }
}
