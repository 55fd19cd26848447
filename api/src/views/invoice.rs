//! Invoices.

use serde::{Deserialize, Serialize};
use tandem_billing::invoice::Document;
use tandem_state::State;
use tandem_state::config::Invoice;
use utoipa::ToSchema;

use super::tenant_name;
use crate::time::rfc3339;

/// An invoice in a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceView {
    /// Counts up without gaps, over all tenants.
    pub number: String,
    /// Whose.
    pub tenant: String,
    /// The month's beginning.
    #[schema(format = DateTime)]
    pub from: String,
    /// And its end.
    #[schema(format = DateTime)]
    pub until: String,
    /// What calls and plans have cost.
    pub total: String,
    /// ISO 4217.
    pub currency: String,
    /// When it was written.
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

/// An invoice with all that stands on it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceDocumentView {
    /// As in the list.
    #[serde(flatten)]
    pub invoice: InvoiceView,
    /// Issuer, address, usage by class, plans, total and tax.
    #[schema(value_type = Object)]
    pub document: Document,
}

impl InvoiceDocumentView {
    pub(crate) fn of(state: &State, invoice: &Invoice, document: Document) -> InvoiceDocumentView {
        InvoiceDocumentView { invoice: InvoiceView::of(state, invoice), document }
    }
}
