//! Products: numbers, hardware and add-ons, with their prices.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::Price;
use crate::billing::Charged;
use crate::billing::address::check_line;
use crate::billing::money::Money;
use crate::billing::rate_deck::check_currency;
use crate::bounds::{PRODUCTS_MAX, excerpt};
use crate::config::{
    Kind, RecordingQuota, Reference, ResaleItem, Resource, StatField, ValidationError, check_name,
    check_prefixes,
};
use crate::ids::TenantId;
use crate::tables::{NEWEST_APPLY_VERSION, State};

/// The kind of a product.
///
/// - `number`: a phone number.
/// - `hardware`: a desk phone from the `handsets` in stock.
/// - `addon`: a subscription that switches features on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ProductKind {
    #[default]
    #[n(1)]
    Number,
    #[n(2)]
    Hardware,
    #[n(3)]
    Addon,
}

/// A product that tenants with the same currency can order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Product {
    /// Name. The name by which orders refer to the product. Example: `"uk-did"`.
    #[n(1)]
    pub name: String,
    /// Kind. A number, hardware or an add-on.
    #[n(2)]
    pub kind: ProductKind,
    /// Title. The name in the shop and on invoices. If omitted, it is `name`. Example: `"UK geographic number"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// Description. One line for the shop. Example: `"A local number in any UK area code"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// Currency. The ISO 4217 code of all prices. Example: `"GBP"`.
    #[n(5)]
    pub currency: String,
    /// Set-up fee. The one-time price, which is charged when the order completes. Example: `"2.00"`.
    #[n(6)]
    #[schema(value_type = String)]
    pub setup: Money,
    /// Monthly fee. The price of a whole month. A part of a month is charged pro rata, and a new price applies from the
    /// next month. Hardware has none. Example: `"1.00"`.
    #[n(7)]
    #[schema(value_type = String)]
    pub monthly: Money,
    /// Porting fee. For numbers: the one-time price of a completed port, in place of `setup`. Example: `"10.00"`.
    #[n(8)]
    #[serde(skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub porting: Money,
    /// Prefixes. For numbers: the numbers that the product prices. The longest matching prefix of all products applies.
    /// If omitted, it matches all numbers. Example: `["+44"]`.
    #[n(9)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub prefixes: Vec<String>,
    /// Paid features. For add-ons: the kinds of call-flow step that it switches on, as in a plan's `features`.
    /// Example: `["menu"]`.
    #[n(10)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
    /// Recording quota. For add-ons: switches call recording on with these limits, unless the tenant has its own quota.
    #[n(11)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recording: Option<RecordingQuota>,
    /// Price per extension. For add-ons: the monthly fee applies to each of the tenant's extensions.
    #[n(12)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub per_extension: bool,
    /// Vendor. For hardware: the manufacturer, as in a device. Example: `"yealink"`.
    #[n(13)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub vendor: String,
    /// Model. For hardware: the model, as in a device. Example: `"t54w"`.
    #[n(14)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub model: String,
    /// Reseller's set-up fee. The amount that a reseller pays when its customer orders the product. If omitted, it is
    /// `setup`. Example: `"1.50"`.
    #[n(15)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub reseller_setup: Option<Money>,
    /// Reseller's monthly fee. The amount that a reseller pays while its customer has the product. If omitted, it is
    /// `monthly`. Example: `"0.70"`.
    #[n(16)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub reseller_monthly: Option<Money>,
    /// Hidden. The product cannot be ordered. Tenants that have it keep it.
    #[n(17)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub hidden: bool,
    /// Charged. `in_advance` puts the monthly fees on the invoice at the start of their period, and credits a part that
    /// stays unused. If omitted, it stays as it is, and is at first `in_arrears`.
    #[n(18, since = 7)]
    #[field(kept(even_empty))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub charged: Option<Charged>,
    /// Billing period. The months that are charged in advance at a time: 1, 3, 6 or 12. If omitted, it stays as it is,
    /// and is at first 1. Example: `3`.
    #[n(19, since = 7)]
    #[field(kept(even_empty))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period_months: Option<u32>,
}

impl Product {
    pub(crate) fn removal_blocker(&self, state: &State) -> Option<String> {
        self.user(state).map(|user| format!("is used by {user}; set `hidden` to stop selling it"))
    }

    /// The name for customers.
    pub fn label(&self) -> &str {
        if self.title.is_empty() { &self.name } else { &self.title }
    }

    /// The price that a reseller pays for a customer's product.
    pub fn wholesale(&self) -> Price {
        let setup = self.reseller_setup.unwrap_or(self.setup);
        Price { setup, monthly: self.reseller_monthly.unwrap_or(self.monthly), porting: self.porting }
    }

    /// The length of the longest prefix that matches a number.
    pub(crate) fn matched_length(&self, number: &str) -> Option<usize> {
        let matching = self.prefixes.iter().filter(|prefix| number.starts_with(*prefix));
        matching.map(String::len).max().or(self.prefixes.is_empty().then_some(0))
    }

    /// A one-time fee is debited as it is, so it must be a multiple of the currency's minor unit.
    fn check_one_time_fees(&self) -> Result<(), ValidationError> {
        let fees =
            [("setup", self.setup), ("porting", self.porting), ("reseller_setup", self.wholesale().setup)];
        match fees.into_iter().find(|(_, fee)| *fee != fee.rounded(&self.currency)) {
            Some((field, _)) => Err(ValidationError::new(
                field,
                reason!(
                    BadFormat as too_many_decimals,
                    "has more decimal places than {} allows",
                    self.currency
                ),
            )),
            None => Ok(()),
        }
    }

    fn check_kind(&self) -> Result<(), ValidationError> {
        let only_for = [
            ("prefixes", !self.prefixes.is_empty(), ProductKind::Number),
            ("porting", !self.porting.is_zero(), ProductKind::Number),
            ("features", !self.features.is_empty(), ProductKind::Addon),
            ("recording", self.recording.is_some(), ProductKind::Addon),
            ("per_extension", self.per_extension, ProductKind::Addon),
            ("vendor", !self.vendor.is_empty(), ProductKind::Hardware),
            ("model", !self.model.is_empty(), ProductKind::Hardware),
        ];
        if let Some((field, ..)) = only_for.iter().find(|(_, is_set, kind)| *is_set && *kind != self.kind) {
            return Err(ValidationError::new(
                field,
                reason!(NotApplicable, "does not apply to this kind of product"),
            ));
        }
        if self.kind != ProductKind::Hardware {
            return Ok(());
        }
        if !self.monthly.is_zero() || !self.wholesale().monthly.is_zero() {
            return Err(ValidationError::new(
                "monthly",
                reason!(NotApplicable, "does not apply to hardware; sell a rental as an add-on"),
            ));
        }
        crate::tenants::device::check_vendor_and_model(&self.vendor, &self.model)
    }

    /// One of the resources that use the product.
    fn user(&self, state: &State) -> Option<String> {
        let own = Reference { kind: Kind::Product, key: self.name.clone() };
        let referrer = state.referring_to(TenantId::PROVIDER, &own).next();
        let subscriber = || state.config().addons.keys().find(|(_, name)| *name == self.name);
        let tenant = subscriber().map(|(tenant, _)| *tenant);
        let tenant = tenant.or_else(|| state.reseller_with_price(ResaleItem::Product, &self.name));
        let referrer = referrer.map(|by| format!("{} {}", by.kind.noun(), by.key));
        referrer.or(tenant.map(|tenant| format!("tenant {}", state.tenant_name(tenant))))
    }
}

/// Validates that no price is negative.
pub(crate) fn check_prices(prices: &[(&'static str, Money)]) -> Result<(), ValidationError> {
    match prices.iter().find(|(_, price)| *price < Money(0)) {
        Some((field, _)) => {
            Err(ValidationError::new(field, reason!(OutOfRange as negative, "is below zero")))
        }
        None => Ok(()),
    }
}

impl Resource for Product {
    const NOUN: &'static str = "product";
    const KEY: &'static str = "name";
    const STATS: &'static [StatField] = &[StatField {
        name: "in_stock",
        description: "In stock. For hardware: the number of handsets that can be ordered. Example: `12`.",
        count: |state, _, name| u32::try_from(state.handsets_in_stock(name).count()).unwrap_or(u32::MAX),
    }];
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = PRODUCTS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        self.check_at(NEWEST_APPLY_VERSION)
    }

    fn check_at(&self, apply_version: u16) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_currency(&self.currency)?;
        check_line("title", &self.title)?;
        check_line("description", &self.description)?;
        let wholesale = self.wholesale();
        check_prices(&[("setup", self.setup), ("monthly", self.monthly), ("porting", self.porting)])?;
        check_prices(&[("reseller_setup", wholesale.setup), ("reseller_monthly", wholesale.monthly)])?;
        self.check_one_time_fees()?;
        Charged::check(self.charged, self.period_months)?;
        check_prefixes(&self.prefixes)?;
        let known = crate::billing::features::known_at(apply_version);
        let unknown = self.features.iter().find(|feature| !known.contains(&feature.as_str()));
        if let Some(unknown) = unknown.or(self.features.get(known.len())) {
            let (given, kinds) = (excerpt(unknown), known.join(", "));
            let why = reason!(
                UnknownStep as not_among(choices = kinds),
                "has {given:?}; choose from {kinds}",
                was = "has {given:?}; choose from menu, dial, voicemail, play, hangup, mailbox, schedule, collect, \
                 say, http, transfer, follow, hold, queue, set, room, supervise, fax, stream"
            );
            return Err(ValidationError::new("features", why));
        }
        self.check_kind()
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        state.check_features_in_force(&self.features)?;
        let Some(former) = state.find::<Product>(TenantId::PROVIDER, &self.name) else { return Ok(()) };
        let changed = [("currency", former.currency != self.currency), ("kind", former.kind != self.kind)];
        let Some((field, _)) = changed.into_iter().find(|(_, is_changed)| *is_changed) else { return Ok(()) };
        let in_use = |user| {
            Err(ValidationError::new(
                field,
                reason!(Immutable, "cannot change while {user} uses the product"),
            ))
        };
        self.user(state).map_or(Ok(()), in_use)
    }
}

#[cfg(test)]
mod tests {
    use tandem_callflow::Step;

    use super::*;

    #[test]
    fn the_stored_text_of_an_unknown_feature_lists_the_steps_of_version_4() {
        let features = vec!["x".to_owned()];
        let product = Product { name: "ivr".into(), currency: "GBP".into(), features, ..Product::default() };
        let why = product.check().unwrap_err().why;
        let old: Vec<&str> = Step::KINDS.iter().copied().filter(|kind| Step::kind_since(kind) <= 4).collect();
        assert_eq!(why.to_string(), format!("has \"x\"; choose from {}", old.join(", ")));
        assert!(why.text().unwrap().ends_with(&Step::KINDS.join(", ")));
    }
}
