//! The add-ons that a tenant has.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::excerpt;
use crate::config::{Common, Product, ProductKind, Resource, ValidationError, check_name};
use crate::ids::TenantId;
use crate::tables::State;

/// An add-on that a tenant has, and pays for monthly. A tenant orders it, or an operator adds it without a set-up fee.
/// Deleting it cancels it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Addon {
    /// Product. The name of a product of the kind `addon`. Example: `"ivr"`.
    #[n(1)]
    pub product: String,
    /// The ID of the order that added it, or 0.
    #[n(2)]
    #[serde(skip)]
    pub order: u64,
}

impl Resource for Addon {
    const NOUN: &'static str = "add-on";
    const KEY: &'static str = "product";

    fn key(&self) -> &str {
        &self.product
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("product", &self.product)
    }

    fn keep_runtime_fields(&mut self, former: &Addon) {
        self.order = former.order;
    }

    /// The product is not in `refers_to`, whose index needs referrers with keys that are unique in the cluster.
    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        state.check_product(tenant, &self.product, ProductKind::Addon)
    }

    fn is_ordered(&self, _: &State, _: TenantId) -> bool {
        self.order != 0
    }
}

impl Common {
    /// Validates that a product exists, and has this kind and the tenant's currency.
    pub(crate) fn check_product(
        &self,
        tenant: TenantId,
        name: &str,
        kind: ProductKind,
    ) -> Result<(), ValidationError> {
        let error = |why: Reason| Err(ValidationError::new("product", why));
        match self.find::<Product>(TenantId::PROVIDER, name) {
            None => error(
                reason!(UnknownReference as not_on_sale(name = excerpt(name)), "{name} is not in the catalogue"),
            ),
            Some(product) if product.kind != kind => {
                error(reason!(Mismatch, "{name} is another kind of product"))
            }
            Some(product) if !self.pays_in(tenant, &product.currency) => error(reason!(
                CurrencyMismatch as not_on_sale(name),
                "{name} is sold in {}, which is not the account's currency",
                product.currency
            )),
            Some(_) => Ok(()),
        }
    }

    /// Whether the tenant, and its reseller if it has one, use this currency.
    pub(crate) fn pays_in(&self, tenant: TenantId, currency: &str) -> bool {
        let mut payers = std::iter::once(tenant).chain(self.reseller(tenant));
        payers.all(|payer| self.tenant(payer).is_some_and(|config| config.currency == currency))
    }
}
