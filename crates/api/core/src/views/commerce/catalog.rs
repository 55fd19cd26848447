//! JSON types for a tenant's catalogue and subscriptions.

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::billing::{
    Account, BundleBalance, CallPriceNotice, Charged, Discount, MinuteBundle, PriceNotice,
};
use tandem_state::config::{Plan, Product, ProductKind};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use super::bulk::ComingChangeView;
use crate::views::variant_name;

/// Formats a price with the currency's decimal places, or with more if it has a fraction of the minor unit.
pub fn price_text(price: Money, currency: &str) -> String {
    if price.rounded(currency) == price { price.in_currency(currency) } else { price.to_string() }
}

/// The plans and products that a tenant can order, at its own prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CatalogView {
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
    /// Tax is added. The prices are net, and the invoice adds tax to them.
    pub tax_is_added: bool,
    /// Available credit. The amount that orders can spend, or null if the tenant has no account. Example: `"25.00"`.
    pub available_credit: Option<String>,
    /// Can order. The tenant has an account and is in good standing.
    pub can_order: bool,
    /// Extensions. The number of extensions, for the prices that apply to each. Example: `7`.
    pub extensions: u32,
    /// Plans. The public plans, cheapest first.
    pub plans: Vec<CatalogPlanView>,
    /// Next plan. The downgrade that starts with the next month, if the tenant has ordered one.
    #[serde(default)]
    pub next_plan: Option<NextPlanView>,
    /// Products. The numbers, hardware and add-ons that are on sale.
    pub products: Vec<CatalogProductView>,
}

/// A public plan, at a customer's prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CatalogPlanView {
    /// Name. The value of `plan` in an order. Example: `"office"`.
    pub name: String,
    /// Title. The name for customers. Example: `"Office"`.
    pub title: String,
    /// Description. One line about the plan, or empty. Example: `"For teams of up to 20"`.
    pub description: String,
    /// Monthly fee. The price of a whole month. Example: `"10.00"`.
    pub monthly: String,
    /// Included extensions. The extensions that the monthly fee covers. Example: `5`.
    pub included_extensions: u32,
    /// Price per extension. The monthly fee of each further extension. Example: `"3.00"`.
    pub per_extension: String,
    /// Free minutes. The minutes per month that cost nothing. Example: `100`.
    pub free_minutes: u32,
    /// Free number classes. The destinations that the free minutes apply to. Example: `["domestic"]`.
    pub free_classes: Vec<String>,
    /// Paid features. The kinds of call-flow step that the plan includes. Example: `["menu"]`.
    pub features: Vec<String>,
    /// Subscribed. The tenant has this plan.
    pub subscribed: bool,
    /// Starts next month. The plan costs less than the tenant's, so an order for it takes effect at the month's end.
    #[serde(default)]
    pub starts_next_month: bool,
    /// Terms. When the plan is charged, how it ends, and its bundles of minutes.
    #[serde(flatten)]
    pub terms: PlanTermsView,
}

/// The contract terms of a plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PlanTermsView {
    /// Months in advance. The months that are charged in advance at a time; 0 for a fee in arrears. Example: `1`.
    #[serde(default)]
    pub months_in_advance: u32,
    /// Minimum term. In months; 0 if there is none. Example: `24`.
    #[serde(default)]
    pub minimum_months: u32,
    /// Notice period. In days. Null if the plan has none. Example: `30`.
    #[serde(default)]
    pub notice_days: Option<i64>,
    /// Bundles of minutes. Those of a whole month.
    #[serde(default)]
    pub minute_bundles: Vec<MinuteBundle>,
}

impl PlanTermsView {
    pub fn of(plan: &Plan) -> PlanTermsView {
        PlanTermsView {
            months_in_advance: Charged::months(plan.charged, plan.period_months),
            minimum_months: plan.minimum_months.unwrap_or(0),
            notice_days: plan.notice_days,
            minute_bundles: plan.minute_bundles.clone().unwrap_or_default(),
        }
    }
}

/// A downgrade that starts with the next month.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NextPlanView {
    /// Name. The name of the plan. Example: `"basic"`.
    pub name: String,
    /// Title. The name for customers. Example: `"Basic"`.
    pub title: String,
    /// Monthly fee. The price of a whole month. Example: `"5.00"`.
    pub monthly: String,
    /// Starts. The end of the running month. Null until the account's first month is opened.
    #[schema(format = DateTime)]
    pub starts: Option<String>,
    /// Order ID. The order of the plan. Example: `"1795353382000"`.
    pub order: String,
}

impl NextPlanView {
    pub fn of(state: &State, tenant: TenantId) -> Option<NextPlanView> {
        let next = state.commerce.next_plan(&state.common, tenant)?;
        let plan = state.find::<Plan>(TenantId::PROVIDER, &next.plan)?;
        let ends = state.billing.accounts().get(&tenant).map(|account| account.month.ends);
        Some(NextPlanView {
            name: plan.name.clone(),
            title: plan.label().to_owned(),
            monthly: price_text(state.plan_price(tenant, plan).0, &plan.currency),
            starts: ends.filter(|ends| ends.0 > 0).map(crate::time::rfc3339),
            order: next.order.to_string(),
        })
    }
}

impl CatalogPlanView {
    /// The plan for the customers of a reseller, or for direct customers.
    pub fn of(state: &State, reseller: Option<TenantId>, plan: &Plan) -> CatalogPlanView {
        let (monthly, per_extension) = state.retail_plan_price(reseller, plan);
        CatalogPlanView {
            name: plan.name.clone(),
            title: plan.label().to_owned(),
            description: plan.description.clone(),
            monthly: price_text(monthly, &plan.currency),
            included_extensions: plan.included_extensions,
            per_extension: price_text(per_extension, &plan.currency),
            free_minutes: plan.free_minutes,
            free_classes: plan.free_classes.iter().copied().map(variant_name).collect(),
            features: plan.features.clone(),
            subscribed: false,
            starts_next_month: false,
            terms: PlanTermsView::of(plan),
        }
    }
}

/// A product, at a customer's prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CatalogProductView {
    /// Name. The value of `product` in an order. Example: `"uk-did"`.
    pub name: String,
    /// Kind. A number, hardware or an add-on.
    pub kind: ProductKind,
    /// Title. The name for customers. Example: `"UK geographic number"`.
    pub title: String,
    /// Description. One line about the product, or empty. Example: `"A local number in any UK area code"`.
    pub description: String,
    /// Set-up fee. The one-time price. Example: `"2.00"`.
    pub setup: String,
    /// Monthly fee. The price of a whole month. Example: `"1.00"`.
    pub monthly: String,
    /// Months in advance. The months that are charged in advance at a time; 0 for a fee in arrears. Example: `1`.
    #[serde(default)]
    pub months_in_advance: u32,
    /// Porting fee. For numbers: the one-time price of a completed port. Example: `"10.00"`.
    pub porting: String,
    /// Price per extension. The monthly fee applies to each of the tenant's extensions.
    pub per_extension: bool,
    /// Prefixes. For numbers: the numbers that the product prices. Empty means all. Example: `["+44"]`.
    pub prefixes: Vec<String>,
    /// Paid features. For add-ons: the kinds of call-flow step that it switches on. Example: `["menu"]`.
    pub features: Vec<String>,
    /// Call recording. The add-on switches call recording on.
    pub recording: bool,
    /// Vendor. For hardware: the manufacturer. Example: `"yealink"`.
    pub vendor: String,
    /// Model. For hardware: the model. Example: `"t54w"`.
    pub model: String,
    /// In stock. For hardware: the number of handsets that can be ordered. Example: `12`.
    pub in_stock: Option<u32>,
    /// Subscribed. The tenant has this add-on.
    pub subscribed: bool,
    /// Reseller's set-up fee. The reseller's own cost. Only staff get it. Example: `"1.50"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reseller_setup: Option<String>,
    /// Reseller's monthly fee. The reseller's own cost. Only staff get it. Example: `"0.70"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reseller_monthly: Option<String>,
}

impl CatalogProductView {
    /// The product for the customers of a reseller, or for direct customers.
    pub fn of(state: &State, reseller: Option<TenantId>, product: &Product) -> CatalogProductView {
        let (price, text) =
            (state.retail_price(reseller, product), |price| price_text(price, &product.currency));
        let stock = || u32::try_from(state.handsets_in_stock(&product.name).count()).unwrap_or(u32::MAX);
        CatalogProductView {
            name: product.name.clone(),
            kind: product.kind,
            title: product.label().to_owned(),
            description: product.description.clone(),
            setup: text(price.setup),
            monthly: text(price.monthly),
            months_in_advance: Charged::months(product.charged, product.period_months),
            porting: text(price.porting),
            per_extension: product.per_extension,
            prefixes: product.prefixes.clone(),
            features: product.features.clone(),
            recording: product.recording.is_some(),
            vendor: product.vendor.clone(),
            model: product.model.clone(),
            in_stock: (product.kind == ProductKind::Hardware).then(stock),
            subscribed: false,
            reseller_setup: None,
            reseller_monthly: None,
        }
    }

    /// Adds the prices that a reseller pays.
    pub fn with_wholesale(self, product: &Product) -> CatalogProductView {
        let (price, text) = (product.wholesale(), |price| Some(price_text(price, &product.currency)));
        CatalogProductView {
            reseller_setup: text(price.setup),
            reseller_monthly: text(price.monthly),
            ..self
        }
    }
}

/// The kind of a subscription: a `plan`, the `extensions` beyond those that a plan includes, a `number`, an `addon`, or a
/// `surcharge` for each line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SubscriptionKind {
    Plan,
    Extensions,
    Number,
    Addon,
    Surcharge,
}

/// One thing that a tenant pays for monthly.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubscriptionView {
    /// Kind. A plan, further extensions, a number, an add-on or a surcharge.
    pub kind: SubscriptionKind,
    /// Name. The name of the plan or product. Example: `"uk-did"`.
    pub name: String,
    /// Title. The name for customers. Example: `"UK geographic number"`.
    pub title: String,
    /// Number. The DID, for a number. Example: `"+442079460100"`.
    pub number: Option<String>,
    /// Customer. For a reseller's share: the customer that has the item. Example: `"acme"`.
    pub customer: Option<String>,
    /// Quantity. The units in use. Example: `1`.
    pub quantity: u32,
    /// Unit price. The price of one unit for a whole month. Example: `"1.00"`.
    pub unit_price: String,
    /// Monthly fee. The price of all units for a whole month. Example: `"1.00"`.
    pub monthly: String,
    /// Can cancel. The caller may end the subscription, by deleting the number or add-on.
    pub can_cancel: bool,
    /// Months in advance. The months that are charged in advance at a time; 0 for a fee in arrears. Example: `1`.
    #[serde(default)]
    pub months_in_advance: u32,
    /// Charged until. The last day that is charged in advance. Until then `unit_price` is that of the advance, less
    /// discounts. Example: `"2028-03-31"`.
    #[serde(default)]
    #[schema(format = Date)]
    pub charged_until: Option<String>,
    /// Minimum term until. For a plan: the last day of its minimum term, unless that has passed. Example: `"2028-12-31"`.
    #[serde(default)]
    #[schema(format = Date)]
    pub minimum_until: Option<String>,
}

/// A tenant's bundles of one name in the running month.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BundleView {
    /// Name. The name of the bundle. Example: `"uk"`.
    pub name: String,
    /// Seconds. This month's talk time, pro rata for a plan or an extension that came or went. Example: `60000`.
    pub seconds: u64,
    /// Used seconds. The talk time of the calls that have ended. Example: `1250`.
    pub used_s: u64,
}

impl BundleView {
    pub fn all_of(state: &State, tenant: TenantId) -> Vec<BundleView> {
        let all = state.billing.accounts().get(&tenant).into_iter().flat_map(Account::bundles);
        all.map(|BundleBalance { name, seconds, used_s }| BundleView {
            name: name.to_owned(),
            seconds,
            used_s,
        })
        .collect()
    }
}

/// A coming change of a plan's prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ComingPriceView {
    /// Plan. The name of the plan. Example: `"office"`.
    pub plan: String,
    /// First day. The prices apply from this day on. Example: `"2028-04-01"`.
    #[schema(format = Date)]
    pub from: String,
    /// Monthly fee. The new price of a whole month. Example: `"22.00"`.
    pub monthly: String,
    /// Price per extension. The new monthly fee of each further extension. Example: `"3.30"`.
    pub per_extension: String,
}

impl ComingPriceView {
    pub fn all_of(state: &State, tenant: TenantId, currency: &str) -> Vec<ComingPriceView> {
        let view = |one: PriceNotice| ComingPriceView {
            plan: one.plan,
            from: one.from.to_string(),
            monthly: price_text(one.monthly, currency),
            per_extension: price_text(one.per_extension, currency),
        };
        state.billing.coming_prices(state, tenant).into_iter().map(view).collect()
    }
}

/// A coming change of a tenant's call prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ComingCallPriceView {
    /// Start. Calls that start at or after this time have the new prices.
    #[schema(format = DateTime)]
    pub from: String,
    /// Percentage. It is negative if the prices fall. Example: `"5.00"`.
    pub percent: String,
    /// Only some prices. Other rates, such as the tenant's special ones, keep their price.
    pub partial: bool,
}

impl ComingCallPriceView {
    pub fn all_of(state: &State, tenant: TenantId) -> Vec<ComingCallPriceView> {
        let view = |one: CallPriceNotice| ComingCallPriceView {
            from: one.from.rfc3339(),
            percent: one.percent.to_string(),
            partial: one.is_partial,
        };
        CallPriceNotice::coming(state, tenant).into_iter().map(view).collect()
    }
}

/// Everything that a tenant pays for monthly at present.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubscriptionsView {
    /// Currency. The ISO 4217 code of all amounts. Example: `"GBP"`.
    pub currency: String,
    /// Tax is added. The prices are net, and the invoice adds tax to them.
    pub tax_is_added: bool,
    /// Monthly total. The price of all subscriptions for a whole month. Example: `"14.00"`.
    pub monthly: String,
    /// Subscriptions. The plans, further extensions, numbers and add-ons.
    pub items: Vec<SubscriptionView>,
    /// Next plan. The downgrade that starts with the next month, if the tenant has ordered one.
    #[serde(default)]
    pub next_plan: Option<NextPlanView>,
    /// Coming prices. The changes of the prices of the tenant's plans after this month.
    #[serde(default)]
    pub coming_prices: Vec<ComingPriceView>,
    /// Coming call prices. The dated changes of the tenant's rate decks.
    #[serde(default)]
    pub coming_call_prices: Vec<ComingCallPriceView>,
    /// Coming changes. The changes of the tenant's plans, rate deck or limits that staff have announced.
    #[serde(default)]
    pub coming_changes: Vec<ComingChangeView>,
    /// Discounts. The percentages that the invoices take off the monthly fees.
    #[serde(default)]
    pub discounts: Vec<Discount>,
    /// Bundles of minutes. Their size and their use in this month.
    #[serde(default)]
    pub minute_bundles: Vec<BundleView>,
}
