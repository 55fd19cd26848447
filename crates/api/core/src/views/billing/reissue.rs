//! JSON types for issuing an invoice again.

use serde::{Deserialize, Serialize};
use tandem_billing::invoice::{Statement, TaxLine};
use utoipa::ToSchema;

/// A request to issue an invoice again.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ReissueBody {
    /// Reason. The credit note prints it. If omitted, it says that the invoice is issued again. Example: `"Wrong VAT"`.
    pub reason: String,
}

/// The invoice that would take the place of another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReissuePreviewView {
    /// Address. The recipient's lines. Example: `["Acme Ltd", "2 Main Street", "London"]`.
    pub address: Vec<String>,
    /// VAT ID. The customer's, or empty. Example: `"DE123456789"`.
    pub vat_id: String,
    /// Taxes. One row for each tax and rate.
    pub taxes: Vec<TaxLine>,
    /// Total. The amount including tax. Example: `"20.00"`.
    pub total: String,
    /// Amount due. The part of the total that earlier payments do not cover. Example: `"0.00"`.
    pub amount_due: String,
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
}

impl From<Statement> for ReissuePreviewView {
    fn from(
        Statement { address, buyer, taxes, total, amount_due, currency, .. }: Statement,
    ) -> ReissuePreviewView {
        let (total, amount_due) = (total.to_string(), amount_due.to_string());
        ReissuePreviewView { address, vat_id: buyer.vat_id, taxes, total, amount_due, currency }
    }
}
