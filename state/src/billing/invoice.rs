//! Invoices that were written.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::money::Money;
use crate::bounds::INVOICES_MAX;
use crate::config::{Resource, Unfit};
use crate::ids::{ClusterTime, FileHash, TenantId};

/// One month of a tenant. Its document is a file that all nodes have.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Invoice {
    /// Counts up from 1 without gaps, over all tenants.
    #[n(1)]
    pub number: String,
    /// Whose.
    #[n(2)]
    #[schema(value_type = u32)]
    pub tenant: TenantId,
    /// The month's beginning.
    #[n(3)]
    #[schema(value_type = u64)]
    pub from: ClusterTime,
    /// And its end.
    #[n(4)]
    #[schema(value_type = u64)]
    pub until: ClusterTime,
    /// What calls and plans have cost.
    #[n(5)]
    #[schema(value_type = String)]
    pub total: Money,
    /// ISO 4217.
    #[n(6)]
    pub currency: String,
    /// What stands in it, as JSON.
    #[n(7)]
    #[schema(value_type = String)]
    pub document: FileHash,
    /// When it was written.
    #[n(8)]
    #[schema(value_type = u64)]
    pub made: ClusterTime,
}

impl Invoice {
    /// As it is written on paper: in order.
    pub(crate) fn number(number: u64) -> String {
        format!("{number:08}")
    }
}

impl Resource for Invoice {
    const NOUN: &'static str = "invoice";
    const KEY: &'static str = "number";
    const IS_OF_PROVIDER: bool = true;
    const SERVES_TENANTS: bool = true;
    const IS_FINAL: bool = true;
    const MAX: usize = INVOICES_MAX;

    fn key(&self) -> &str {
        &self.number
    }

    /// The log writes them, and nobody else.
    fn check(&self) -> Result<(), Unfit> {
        Err(Unfit::new("number", "is given by the switch"))
    }
}
