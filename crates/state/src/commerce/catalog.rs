//! The catalogue: products, handsets in stock, the add-ons that tenants have, and resellers' prices.

pub(crate) mod addon;
pub(crate) mod handset;
pub mod ownership;
pub(crate) mod product;
pub(crate) mod redirect_service;
pub(crate) mod resale_price;

use crate::billing::AgreedPrice;
use crate::billing::contract::Month;
use crate::billing::money::Money;
use crate::config::{Addon, Common, Plan, Product, ProductKind, ResaleItem, ResalePrice};
use crate::ids::TenantId;

/// The price of a product for one payer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Price {
    pub setup: Money,
    pub monthly: Money,
    /// The fee for porting a number in.
    pub porting: Money,
}

impl Common {
    /// A tenant's price of a product: the agreed one, its reseller's, or else the list price.
    pub fn price(&self, tenant: TenantId, product: &Product) -> Price {
        let usual = self.retail_price(self.reseller(tenant), product);
        let agreed = AgreedPrice::of(self, tenant).find(|one| one.product == product.name);
        Price { monthly: agreed.and_then(|one| one.monthly).unwrap_or(usual.monthly), ..usual }
    }

    /// The price of a product for the customers of a reseller, or for direct customers.
    pub fn retail_price(&self, reseller: Option<TenantId>, product: &Product) -> Price {
        let own = resale_price(self, reseller, ResaleItem::Product, &product.name);
        Price {
            setup: own.and_then(|own| own.setup).unwrap_or(product.setup),
            monthly: own.and_then(|own| own.monthly).unwrap_or(product.monthly),
            porting: own.and_then(|own| own.porting).unwrap_or(product.porting),
        }
    }

    /// A tenant's monthly fee of a plan, and its price per further extension.
    pub fn plan_price(&self, tenant: TenantId, plan: &Plan) -> (Money, Money) {
        self.plan_price_in(tenant, plan, Month::in_utc(self.time))
    }

    pub(crate) fn plan_price_in(&self, tenant: TenantId, plan: &Plan, month: Month) -> (Money, Money) {
        let (monthly, each) = self.retail_plan_price_in(self.reseller(tenant), plan, month);
        let agreed = AgreedPrice::of(self, tenant).find(|one| one.plan == plan.name);
        agreed.map_or((monthly, each), |own| {
            (own.monthly.unwrap_or(monthly), own.per_extension.unwrap_or(each))
        })
    }

    /// Like [`crate::config::Common::plan_price`], for the customers of a reseller, or for direct customers.
    pub fn retail_plan_price(&self, reseller: Option<TenantId>, plan: &Plan) -> (Money, Money) {
        self.retail_plan_price_in(reseller, plan, Month::in_utc(self.time))
    }

    fn retail_plan_price_in(&self, reseller: Option<TenantId>, plan: &Plan, month: Month) -> (Money, Money) {
        let (monthly, each) = plan.list_price(month);
        let own = resale_price(self, reseller, ResaleItem::Plan, &plan.name);
        own.map_or((monthly, each), |own| (own.monthly.unwrap_or(monthly), own.per_extension.unwrap_or(each)))
    }

    /// The plans that a tenant has.
    pub fn plans_of(&self, tenant: TenantId) -> impl Iterator<Item = &Plan> {
        let terms = self.tenant(tenant).and_then(|config| config.account.as_deref());
        terms
            .into_iter()
            .flat_map(|terms| &terms.plans)
            .filter_map(|name| self.find(TenantId::PROVIDER, name))
    }

    /// The products that can be ordered in a currency.
    pub fn products_on_sale<'a>(&'a self, currency: &'a str) -> impl Iterator<Item = &'a Product> {
        self.all_of::<Product>(TenantId::PROVIDER).filter(move |one| !one.hidden && one.currency == currency)
    }

    /// The product that prices a number: the one with the longest matching prefix.
    pub fn number_product<'a>(&'a self, currency: &'a str, number: &str) -> Option<&'a Product> {
        let products = self.products_on_sale(currency).filter(|one| one.kind == ProductKind::Number);
        let matching = products.filter_map(|one| Some((one.matched_length(number)?, one)));
        matching.min_by_key(|(length, _)| std::cmp::Reverse(*length)).map(|(_, one)| one)
    }

    /// The products of a tenant's add-ons.
    pub fn addon_products(&self, tenant: TenantId) -> impl Iterator<Item = &Product> {
        self.all_of::<Addon>(tenant).filter_map(|addon| self.find(TenantId::PROVIDER, &addon.product))
    }
}

fn resale_price<'a>(
    common: &'a Common,
    reseller: Option<TenantId>,
    kind: ResaleItem,
    name: &str,
) -> Option<&'a ResalePrice> {
    common.find::<ResalePrice>(reseller?, name).filter(|price| price.kind == kind)
}
