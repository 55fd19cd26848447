//! A reseller's own prices for its customers.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::product::check_prices;
use crate::billing::money::Money;
use crate::config::{Common, Plan, Product, Resource, ValidationError, check_name};
use crate::ids::TenantId;
use crate::tables::State;

/// The kind of catalogue entry that a reseller's price applies to: a `product` or a `plan`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ResaleItem {
    #[default]
    #[n(1)]
    Product,
    #[n(2)]
    Plan,
}

/// The price that a reseller's customers pay for a product or plan. It belongs to the reseller's own tenant. An omitted
/// amount is the list price.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ResalePrice {
    /// Name. The name of the product or plan. Example: `"uk-did"`.
    #[n(1)]
    pub name: String,
    /// Kind. Whether the name is that of a product or a plan.
    #[n(2)]
    pub kind: ResaleItem,
    /// Set-up fee. For products. Example: `"3.00"`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub setup: Option<Money>,
    /// Monthly fee. A new price applies from the next month. Example: `"1.50"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub monthly: Option<Money>,
    /// Porting fee. For numbers. Example: `"15.00"`.
    #[n(5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub porting: Option<Money>,
    /// Price per extension. For plans. Example: `"4.00"`.
    #[n(6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub per_extension: Option<Money>,
}

impl Resource for ResalePrice {
    const NOUN: &'static str = "price";
    const KEY: &'static str = "name";

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        let ResalePrice { setup, monthly, porting, per_extension, .. } = *self;
        let prices =
            [("setup", setup), ("monthly", monthly), ("porting", porting), ("per_extension", per_extension)];
        check_prices(&prices.map(|(field, price)| (field, price.unwrap_or_default())))
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        let currency = match self.kind {
            ResaleItem::Product => {
                state.find::<Product>(TenantId::PROVIDER, &self.name).map(|one| &one.currency)
            }
            ResaleItem::Plan => {
                let plan = state.find::<Plan>(TenantId::PROVIDER, &self.name);
                plan.filter(|one| one.is_sold_by(&state.tenant_name(tenant))).map(|one| &one.currency)
            }
        };
        if currency.is_some_and(|currency| state.pays_in(tenant, currency)) {
            return Ok(());
        }
        Err(ValidationError::new(
            "name",
            reason!(UnknownReference, "is not in the catalogue with this kind and the reseller's currency"),
        ))
    }
}

impl Common {
    /// A reseller that has its own price for a product or plan.
    pub(crate) fn reseller_with_price(&self, kind: ResaleItem, name: &str) -> Option<TenantId> {
        let mut prices = self.config().prices.iter();
        prices.find(|(_, price)| price.kind == kind && price.name == name).map(|((tenant, _), _)| *tenant)
    }
}
