//! Issued invoices.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::money::Money;
use crate::bounds::INVOICES_MAX;
use crate::config::{Kind, Reference, Resource, ValidationError};
use crate::ids::{ClusterTime, FileHash, TenantId};

/// A tenant's invoice for one month. Its document is a file that is replicated to all nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Invoice {
    /// Invoice number. Consecutive from 1 across all tenants, padded to eight digits. Example: `"00000017"`.
    #[n(1)]
    pub number: String,
    /// Tenant ID. The tenant that is billed. Example: `1`.
    #[n(2)]
    #[schema(value_type = u32)]
    pub tenant: TenantId,
    /// Period start. The start of the month, in milliseconds since the Unix epoch. Example: `1796083200000`.
    #[n(3)]
    #[schema(value_type = u64)]
    pub from: ClusterTime,
    /// Period end. The end of the month, in milliseconds since the Unix epoch. Example: `1798761600000`.
    #[n(4)]
    #[schema(value_type = u64)]
    pub until: ClusterTime,
    /// Total. The cost of the month's calls and plans. Example: `"42.50"`.
    #[n(5)]
    #[schema(value_type = String)]
    pub total: Money,
    /// Currency. The ISO 4217 code of the total. Example: `"GBP"`.
    #[n(6)]
    pub currency: String,
    /// Document hash. Identifies the JSON file with the invoice's contents. Example:
    /// `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    #[n(7)]
    #[schema(value_type = String)]
    pub document: FileHash,
    /// Issue time. When the invoice was issued, in milliseconds since the Unix epoch. Example: `1798761660000`.
    #[n(8)]
    #[schema(value_type = u64)]
    pub made: ClusterTime,
    /// The stored PDF. Without one, the PDF is rendered from the document.
    #[n(9, since = 3)]
    #[serde(skip)]
    pub pdf: Option<FileHash>,
    /// `None` for a credit note, and for an invoice whose payment is not tracked.
    #[n(10, since = 3)]
    #[serde(skip)]
    pub due: Option<ClusterTime>,
    /// For a credit note, whose total is negative: the number of the invoice that it corrects.
    #[n(11, since = 3)]
    #[serde(skip)]
    pub corrects: String,
}

impl Invoice {
    /// Formats an invoice number. The padding makes the keys sort in numeric order.
    pub(crate) fn number(number: u64) -> String {
        format!("{number:08}")
    }
}

impl Resource for Invoice {
    const NOUN: &'static str = "invoice";
    const KEY: &'static str = "number";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const IS_IMMUTABLE: bool = true;
    const MAX: usize = INVOICES_MAX;

    fn key(&self) -> &str {
        &self.number
    }

    fn refers_to(&self) -> Vec<Reference> {
        Reference::unless_empty(Kind::Invoice, &self.corrects).collect()
    }

    /// Only `apply` creates invoices, so any attempt to configure one is refused.
    fn check(&self) -> Result<(), ValidationError> {
        Err(ValidationError::new(
            "number",
            reason!(Reserved, "is assigned by the switch", was = "is given by the switch"),
        ))
    }
}
