//! Searches at number suppliers, and their answers, in a form that is the same for all suppliers.

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::config::NumberSupplier;
use utoipa::ToSchema;

/// A search for numbers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NumberSearch {
    /// `+`, a country code and any further digits. A whole number finds that number.
    pub prefix: String,
    /// Digits anywhere in the number, or empty.
    pub contains: String,
    pub limit: usize,
}

/// A number that a supplier offers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NumberOffer {
    /// In E.164 form.
    pub number: String,
    pub locality: String,
    /// The provider's cost.
    pub monthly_cost: Money,
    /// The provider's one-time cost.
    pub setup_cost: Money,
    /// The currency of the costs; empty if they are unknown.
    pub currency: String,
}

impl NumberOffer {
    /// Whether the costs keep to the supplier's ceilings. An unknown cost keeps to none.
    pub fn is_affordable(&self, supplier: &NumberSupplier) -> bool {
        let keeps =
            |cost: Money, max: Option<Money>| max.is_none_or(|max| !self.currency.is_empty() && cost <= max);
        keeps(self.monthly_cost, supplier.max_monthly_cost) && keeps(self.setup_cost, supplier.max_setup_cost)
    }
}

/// Information that a regulator requires before a number is activated.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Requirement {
    /// ID. The key of the answer in an order's `requirements`. Example: `"contact-name"`.
    pub id: String,
    /// Name. The label of the question. Example: `"Contact name"`.
    pub name: String,
    /// Description. The supplier's explanation. Example: `"The full name of the person who uses the number"`.
    pub description: String,
    /// Kind. `text` needs an answer. `address` is met by the item's `emergency_address`. `document` needs the ID of a
    /// document or bundle at the supplier. Example: `"text"`.
    pub kind: String,
    /// Takes a file. The document's ID comes from `POST /v1/tenants/{tenant}/number-documents`. Otherwise the provider
    /// has to file it.
    #[serde(default)]
    pub takes_file: bool,
}
