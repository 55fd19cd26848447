//! Searches at number suppliers, and their answers, in a form that is the same for all suppliers.

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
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
    /// The currency of the cost; empty if the cost is unknown.
    pub currency: String,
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
    /// document or bundle that the provider has filed at the supplier. Example: `"text"`.
    pub kind: String,
}
