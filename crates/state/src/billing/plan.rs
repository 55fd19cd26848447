//! Plans: monthly fees, free minutes and paid features.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::address::check_line;
use super::contract::bundles::MINUTES_MAX;
use super::rate_deck::{check_currency, check_currency_of_payers};
use super::terms::is_default;
use crate::billing::money::Money;
use crate::billing::{Charged, DatedPrice, MinimumTerm, MinuteBundle};
use crate::bounds::{PLANS_MAX, excerpt};
use crate::commerce::catalog::product::check_prices;
use crate::config::{Common, Kind, Reference, ResaleItem, Resource, ValidationError, check_name};
use crate::ids::TenantId;
use crate::numbers::class::NumberClass;
use crate::tables::{NEWEST_APPLY_VERSION, State};

/// A subscription with a monthly fee, which can include free minutes and paid features.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Plan {
    /// Name. The name by which accounts refer to the plan. Example: `"basic"`.
    #[n(1)]
    pub name: String,
    /// Currency. An ISO 4217 code. It must be the currency of every tenant on the plan. Example: `"GBP"`.
    #[n(2)]
    pub currency: String,
    /// Monthly fee. The price of a whole month. A part of a month is charged pro rata. Example: `"10.00"`.
    #[n(3)]
    #[schema(value_type = String)]
    pub monthly: Money,
    /// Free minutes. Minutes of talk time per month that cost nothing and have no connection fee, up to 50,000,000.
    /// Example: `100`.
    #[n(4)]
    pub free_minutes: u32,
    /// Free number classes. The classes of destination that the free minutes apply to.
    #[n(5)]
    pub free_classes: Vec<NumberClass>,
    /// Paid features. The kinds of call-flow step that the plan includes. Once any plan lists a step, only tenants with
    /// such a plan can use it, whether in a call flow or through a feature code, forward or number that leads to it.
    /// Example: `["voicemail", "follow"]`.
    #[n(6)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
    /// Title. The name in the shop and on invoices. If omitted, it is `name`. Example: `"Office"`.
    #[n(7, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// Description. One line for the shop. Example: `"For teams of up to 20"`.
    #[n(8, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// Public. Customers can choose the plan themselves. It then replaces their other public plan.
    #[n(9, since = 3)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub public: bool,
    /// Price per extension. The monthly fee of each extension beyond `included_extensions`. Example: `"3.00"`.
    #[n(10, since = 3)]
    #[serde(default, skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub per_extension: Money,
    /// Included extensions. The extensions that the monthly fee covers. Example: `5`.
    #[n(11, since = 3)]
    #[serde(default, skip_serializing_if = "is_default")]
    pub included_extensions: u32,
    /// Reseller's monthly fee. The amount that a reseller pays for each customer with the plan. Example: `"6.00"`.
    #[n(12, since = 3)]
    #[serde(default, skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub reseller_monthly: Money,
    /// Reseller's price per extension. The amount that a reseller pays for each such extension of a customer. Example:
    /// `"2.00"`.
    #[n(13, since = 3)]
    #[serde(default, skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub reseller_per_extension: Money,
    /// Reseller. The tenant that manages the plan. Only its customers can have it. Once set, it stays. Example:
    /// `"partner"`.
    #[n(14, since = 5)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reseller: String,
    /// Base plan. For a reseller's plan: the provider's plan that it resells. The reseller pays that plan's reseller
    /// prices for each customer, and can include only its paid features. Example: `"office"`.
    #[n(15, since = 5)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub base: String,
    /// Charged. `in_advance` puts the monthly fees on the invoice at the start of their period, and credits a part that
    /// stays unused. If omitted, it stays as it is, and is at first `in_arrears`.
    #[n(16, since = 7)]
    #[field(kept(even_empty))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub charged: Option<Charged>,
    /// Billing period. The months that are charged in advance at a time: 1, 3, 6 or 12. If omitted, it stays as it is,
    /// and is at first 1. Example: `3`.
    #[n(17, since = 7)]
    #[field(kept(even_empty))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period_months: Option<u32>,
    /// Dated prices. Each replaces the prices before it from its date on. Tandem mails a notice to the plan's tenants.
    /// If omitted, an existing plan keeps its list, and `[]` removes it. Example:
    /// `[{"from":"2028-04-01","monthly":"22.00"}]`.
    #[n(18, since = 7)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prices: Option<Vec<DatedPrice>>,
    /// Minimum term. The months, up to 120, for which a tenant that begins the plan must pay it. If omitted, it stays as
    /// it is, and is at first 0. Example: `24`.
    #[n(19, since = 7)]
    #[field(kept(even_empty))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub minimum_months: Option<u32>,
    /// Notice period. The days, up to 366, from the notice to the last day of service. With one, also of 0 days,
    /// customers can give notice themselves. If omitted, it stays as it is, and `-1` removes it. Example: `30`.
    #[n(20, since = 7)]
    #[field(kept(only = |days| *days != -1))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notice_days: Option<i64>,
    /// Bundles of minutes. Up to 16. A call uses those that cover it in this order, and then `free_minutes`. If
    /// omitted, an existing plan keeps its list, and `[]` removes it.
    #[n(21, since = 7)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub minute_bundles: Option<Vec<MinuteBundle>>,
}

impl Default for Plan {
    fn default() -> Plan {
        Plan {
            name: String::new(),
            currency: String::new(),
            monthly: Money::default(),
            free_minutes: 0,
            free_classes: vec![NumberClass::Domestic],
            features: Vec::new(),
            title: String::new(),
            description: String::new(),
            public: false,
            per_extension: Money(0),
            included_extensions: 0,
            reseller_monthly: Money(0),
            reseller_per_extension: Money(0),
            reseller: String::new(),
            base: String::new(),
            charged: None,
            period_months: None,
            prices: None,
            minimum_months: None,
            notice_days: None,
            minute_bundles: None,
        }
    }
}

impl Plan {
    pub(crate) fn removal_blocker(&self, state: &State) -> Option<String> {
        if let Some(plan) = self.resold_as(state) {
            return Some(format!("is the base of plan {}", plan.name));
        }
        if let Some(tenant) = state.commerce.tenant_with_next_plan(&state.common, &self.name) {
            return Some(format!("is the next plan of tenant {}", state.tenant_name(tenant)));
        }
        let reseller = state.reseller_with_price(ResaleItem::Plan, &self.name)?;
        Some(format!("has a price at the reseller {}", state.tenant_name(reseller)))
    }

    /// A reseller's plan that has this one as its base.
    fn resold_as<'a>(&self, common: &'a Common) -> Option<&'a Plan> {
        common.all_of::<Plan>(TenantId::PROVIDER).find(|plan| plan.base == self.name)
    }

    /// Whether the customers of this reseller can have the plan. An empty name stands for direct customers.
    pub fn is_sold_by(&self, reseller: &str) -> bool {
        self.reseller.is_empty() || self.reseller == reseller
    }

    /// The plan, and its base plan. A reseller pays for both.
    pub fn with_base<'a>(&'a self, common: &'a Common) -> impl Iterator<Item = &'a Plan> {
        std::iter::once(self).chain(common.find::<Plan>(TenantId::PROVIDER, &self.base))
    }

    /// Whether the plan includes a paid feature. A reseller's plan does so only while its base plan does.
    pub fn has_feature(&self, common: &Common, feature: &str) -> bool {
        let lists = |plan: &Plan| plan.features.iter().any(|sold| sold == feature);
        lists(self) && self.with_base(common).any(|plan| plan.reseller.is_empty() && lists(plan))
    }

    /// A base plan need not exist yet, because an apply file can list it later.
    fn check_base(&self, common: &Common) -> Result<(), ValidationError> {
        let former = common.find::<Plan>(TenantId::PROVIDER, &self.name);
        let is_resold = !self.reseller.is_empty() || former.is_some_and(|former| !former.reseller.is_empty());
        let mut derived = common.all_of::<Plan>(TenantId::PROVIDER).filter(|plan| plan.base == self.name);
        if let Some(plan) = derived.find(|plan| is_resold || plan.currency != self.currency) {
            let field = if is_resold { "reseller" } else { "currency" };
            return Err(ValidationError::new(
                field,
                reason!(InUse, "can't change: plan {} is based on it", plan.name),
            ));
        }
        let base = common.find::<Plan>(TenantId::PROVIDER, &self.base);
        let fits = base.is_none_or(|base| base.reseller.is_empty() && base.currency == self.currency);
        if self.base.is_empty() || (is_resold && fits && self.base != self.name) {
            return Ok(());
        }
        let why =
            reason!(Mismatch, "is only for a reseller's plan, and must be a provider's plan in its currency");
        Err(ValidationError::new("base", why))
    }

    /// The name for customers.
    pub fn label(&self) -> &str {
        if self.title.is_empty() { &self.name } else { &self.title }
    }
}

impl Resource for Plan {
    const NOUN: &'static str = "plan";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = PLANS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn keep_runtime_fields(&mut self, former: &Self) {
        if self.reseller.is_empty() {
            self.reseller.clone_from(&former.reseller);
        }
    }

    fn is_ordered(&self, _: &State, _: TenantId) -> bool {
        !self.reseller.is_empty()
    }

    fn check(&self) -> Result<(), ValidationError> {
        self.check_at(NEWEST_APPLY_VERSION)
    }

    fn check_at(&self, apply_version: u16) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_currency(&self.currency)?;
        for (field, name) in [("reseller", &self.reseller), ("base", &self.base)] {
            if !name.is_empty() {
                check_name(field, name)?;
            }
        }
        if self.monthly < Money(0) {
            return Err(ValidationError::new("monthly", reason!(OutOfRange as negative, "is below zero")));
        }
        check_line("title", &self.title)?;
        check_line("description", &self.description)?;
        check_prices(&[
            ("per_extension", self.per_extension),
            ("reseller_monthly", self.reseller_monthly),
            ("reseller_per_extension", self.reseller_per_extension),
        ])?;
        Charged::check(self.charged, self.period_months)?;
        DatedPrice::check(self.prices.as_deref().unwrap_or_default())?;
        MinimumTerm::check_plan(self)?;
        MinuteBundle::check(self.minute_bundles.as_deref().unwrap_or_default())?;
        if self.free_minutes > MINUTES_MAX {
            return Err(ValidationError::new(
                "free_minutes",
                reason!(OutOfRange as at_most(most = MINUTES_MAX), "are more than {MINUTES_MAX}"),
            ));
        }
        let known = super::features::known_at(apply_version);
        match self.features.iter().find(|feature| !known.contains(&feature.as_str())) {
            Some(odd) => Err(ValidationError::new(
                "features",
                reason!(
                    UnknownStep,
                    "has {:?}, which is not a call flow step",
                    was = "has {:?}, which is no step of callflows",
                    excerpt(odd)
                ),
            )),
            None => Ok(()),
        }
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        state.check_features_in_force(&self.features)?;
        self.check_base(state)?;
        let own = Reference { kind: Kind::Plan, key: self.name.clone() };
        check_currency_of_payers(state, &own, &self.currency)
    }
}
