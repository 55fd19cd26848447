//! A tenant's account settings: rate decks, credit limit, spend limits, fraud thresholds, plans and invoicing.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::address::check_line;
use super::issuer::check_address;
use crate::billing::money::Money;
use crate::billing::{AgreedPrice, Discount, MinimumTerm, Surcharge, Tax, TaxCategory, check_peppol_id};
use crate::config::{
    Kind, Plan, PostalAddress, RateDeck, Reference, ValidationError, check_email, check_vat_id,
};
use crate::ids::TenantId;
use crate::numbers::class::NumberClass;
use crate::tables::State;

/// A tenant's prepaid account: how its calls are rated, limited and invoiced.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Terms)]
pub struct AccountSettings {
    /// Opening balance. Used only when the account is created; later changes have no effect. If omitted, it is zero.
    /// Example: `"25.00"`.
    #[n(1)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub balance: Money,
    /// Credit limit. How far the balance may go below zero. If omitted, it is zero. Example: `"100.00"`.
    #[n(2)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub credit_limit: Money,
    /// Rate deck. The deck that rates outbound calls, in the tenant's currency. A number without a rate cannot be
    /// called. Example: `"retail-gbp"`.
    #[n(3)]
    pub rate_deck: String,
    /// Allowed number classes. The classes of destination that the tenant may call. If omitted, these are `domestic`,
    /// `international` and `mobile`.
    #[n(4)]
    #[serde(default = "usual")]
    pub allow: Vec<NumberClass>,
    /// Spend limits. Daily and monthly limits on the cost of calls.
    #[n(5)]
    #[serde(default, skip_serializing_if = "is_default")]
    pub spend_limits: SpendLimits,
    /// Fraud detection. The thresholds at which an extension is blocked for suspected toll fraud.
    #[n(6)]
    #[serde(default, skip_serializing_if = "is_default")]
    pub guard: FraudThresholds,
    /// Low balance threshold. Tandem emits `account.low` when the balance falls below this amount. If omitted, there is
    /// no warning. Example: `"5.00"`.
    #[n(7)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub warn_below: Option<Money>,
    /// Plans. The names of the tenant's monthly plans. At most one of them may include free minutes. Example:
    /// `["basic"]`.
    #[n(8)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub plans: Vec<String>,
    /// Invoicing. The issuer, recipient and tax rate of the monthly invoices. If omitted, the tenant gets no invoices.
    #[n(9)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invoices: Option<InvoiceSettings>,
    /// Inbound rate deck. The deck that rates inbound calls by the called DID, as for toll-free numbers. A DID without
    /// a rate is free. If omitted, all inbound calls are free. Example: `"toll-free"`.
    #[n(10)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inbound_rate_deck: Option<String>,
    /// Strict number classes. The Caribbean countries of +1 and further toll-fraud destinations are `high_risk`, and
    /// French short numbers are `premium`. If omitted, an existing account keeps its setting, and a new one gets
    /// `true`.
    #[n(83, since = 5)]
    #[field(kept(even_empty))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strict_classes: Option<bool>,
    /// Survival allowance. The credit that each node may spend on calls while it has no quorum. The nodes reserve it
    /// in advance, and together take at most about half of the available credit. If omitted, an existing account keeps
    /// its setting, and a new one has none. Example: `"5.00"`.
    #[n(84, since = 6)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub survival_allowance: Option<Money>,
    /// Discounts. Percentages off the monthly fees; 100 gives free months. If omitted, an existing account keeps its
    /// list, and `[]` removes it.
    #[n(85, since = 7)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub discounts: Option<Vec<Discount>>,
    /// Agreed prices. This customer's own monthly fees of plans and products. If omitted, an existing account keeps its
    /// list, and `[]` removes it.
    #[n(86, since = 7)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prices: Option<Vec<AgreedPrice>>,
    /// Minimum terms. Each replaces the term that began with the tenant's plan. If omitted, an existing account keeps
    /// its list, and `[]` removes it.
    #[n(87, since = 7)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub minimum_terms: Option<Vec<MinimumTerm>>,
}

/// The issuer, recipient and tax rate of a tenant's invoices.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Billing)]
pub struct InvoiceSettings {
    /// Issuer. The name of the issuer that the invoices come from. Example: `"tandem-ltd"`.
    #[n(1)]
    pub issuer: String,
    /// Billing address. The tenant's name and postal address: up to 6 lines of up to 128 bytes each. Example: `["Acme
    /// Ltd.", "2 Main Street", "London"]`.
    #[n(2)]
    #[serde(default)]
    pub address: Vec<String>,
    /// Email address. The address that invoices are sent to. If empty, they are not sent. Example:
    /// `"accounts@example.com"`.
    #[n(3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub email: String,
    /// Tax rate. In percent, from 0 to 100. If omitted, it is zero. Example: `"20"`.
    #[n(4)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub tax_percent: Money,
    /// Pricing. Whether prices include the tax (`gross`), or the invoice adds it (`net`). If omitted, it is `gross`.
    #[n(5, since = 3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pricing: Option<Pricing>,
    /// Reverse charge. The customer owes the tax, so the invoice has none and says so. It needs `vat_id`.
    #[n(6, since = 3)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reverse_charge: bool,
    /// VAT ID. The customer's, with its country prefix. Example: `"DE123456789"`.
    #[n(7, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub vat_id: String,
    /// Postal address. The customer's legal name and structured address, which replace `address`. E-invoices need it.
    #[n(8, since = 3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postal_address: Option<PostalAddress>,
    /// Payment term. The days from issue to the due date, up to 365. If omitted, it is 14. Example: `14`.
    #[n(9, since = 3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due_days: Option<u32>,
    /// Dunning policy. The steps for overdue invoices. If omitted, the policy `default` applies if it exists. Example:
    /// `"strict"`.
    #[n(10, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub dunning: String,
    /// Buyer reference. The customer's own reference, such as a cost centre, for each invoice. Example: `"PO-4711"`.
    #[n(11, since = 3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub buyer_reference: String,
    /// Further taxes. Up to 16 taxes by kind of charge, each with its own line on the invoice. If omitted, the tenant
    /// keeps its taxes; an empty list removes them.
    #[n(12, since = 5)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taxes: Option<Vec<Tax>>,
    /// Surcharges. Up to 16 monthly fees for each DID or extension. If omitted, the tenant keeps its surcharges; an
    /// empty list removes them.
    #[n(13, since = 5)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surcharges: Option<Vec<Surcharge>>,
    /// Tax category. Why the invoices have no tax. If omitted, the tenant keeps its category; `standard` is the
    /// default.
    #[n(14, since = 5)]
    #[field(kept(only = |one| *one != super::tax::TaxCategory::Standard))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_category: Option<TaxCategory>,
    /// Exemption reason. The legal reason for a category without tax, which `exempt` needs. If omitted, the tenant
    /// keeps its reason; an empty string removes it. Example: `"Article 132 of the VAT Directive"`.
    #[n(15, since = 5)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_exemption_reason: Option<String>,
    /// Peppol ID. The customer's address in the Peppol network: a scheme, a colon and the identifier. Without one, the
    /// VAT ID is the address. If omitted, the tenant keeps its ID; an empty string removes it. Example:
    /// `"0208:0403170701"`.
    #[n(20, since = 5)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peppol_id: Option<String>,
    /// Customer number. It is printed on invoices and statements. If omitted, the tenant keeps its number. An empty
    /// string gives the usual one: `C`, and 10000 plus the tenant's ID. Example: `"K-2041"`.
    #[n(21, since = 7)]
    #[field(kept)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_number: Option<String>,
}

/// Whether prices include tax (`gross`) or not (`net`).
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Pricing {
    #[default]
    #[n(1)]
    Gross,
    #[n(2)]
    Net,
}

impl InvoiceSettings {
    /// The days from issue to the due date.
    pub fn payment_term_days(&self) -> u32 {
        self.due_days.unwrap_or(14)
    }

    pub fn customer_number(&self, tenant: TenantId) -> String {
        let own = self.customer_number.clone().filter(|number| !number.is_empty());
        own.unwrap_or_else(|| format!("C{}", 10_000 + u64::from(tenant.0)))
    }

    fn check_details(&self) -> Result<(), ValidationError> {
        self.postal_address.as_ref().map_or(Ok(()), |address| address.check("account"))?;
        check_vat_id("account", &self.vat_id)?;
        check_line("account", &self.buyer_reference)?;
        check_line("account", self.customer_number.as_deref().unwrap_or_default())?;
        self.peppol_id.as_deref().map_or(Ok(()), |id| check_peppol_id("account", id))?;
        if self.reverse_charge && self.vat_id.is_empty() {
            return Err(ValidationError::new(
                "account",
                reason!(Required, "needs the customer's `vat_id` for reverse charge"),
            ));
        }
        if self.payment_term_days() > 365 {
            return Err(ValidationError::new(
                "account",
                reason!(OutOfRange as at_most(most = 365), "has a payment term of more than {most} days"),
            ));
        }
        self.check_taxes()
    }
}

/// Limits on the cost of a tenant's calls, including reserved credit. Days and months are those of the tenant's time
/// zone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SpendLimits {
    /// Daily limit. The most that the tenant's calls may cost in a day. If omitted, there is no limit. Example:
    /// `"50.00"`.
    #[n(1)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub daily: Option<Money>,
    /// Monthly limit. The most that the tenant's calls may cost in a month. If omitted, there is no limit. Example:
    /// `"500.00"`.
    #[n(2)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub monthly: Option<Money>,
    /// Daily limit per extension. The most that each extension's outbound calls may cost in a day. It also applies to
    /// each number whose call flow or queue dials out. If omitted, there is no limit. Example: `"20.00"`.
    #[n(3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub extension_daily: Option<Money>,
}

/// Toll fraud thresholds for the outbound calls of each extension. Tandem emits `extension.suspected` at half of a
/// threshold, and blocks the extension at the threshold. Each must be greater than zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Guard)]
pub struct FraudThresholds {
    /// Calls per minute. The threshold for outbound call attempts in one minute. If omitted, it is 30; for a PBX trunk,
    /// three per channel and at least 30. Example: `30`.
    #[n(1)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calls_per_minute: Option<u32>,
    /// New countries per day. The threshold for countries called in one day that the tenant has never called before. If
    /// omitted, it is 10. Example: `10`.
    #[n(2)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_countries: Option<u32>,
    /// Concurrent calls. The threshold for outbound calls that are ringing or connected. If omitted, it is not checked.
    /// Example: `6`.
    #[n(3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calls_at_once: Option<u32>,
    /// Cost per hour. The threshold for the cost of calls in one hour, including the credit reserved for active calls.
    /// If omitted, it is not checked. Example: `"10.00"`.
    #[n(4)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub cost_per_hour: Option<Money>,
}

impl FraudThresholds {
    pub(crate) fn check(self, field: &'static str) -> Result<(), ValidationError> {
        let FraudThresholds { calls_per_minute, new_countries, calls_at_once, cost_per_hour } = self;
        if [calls_per_minute, new_countries, calls_at_once].contains(&Some(0))
            || cost_per_hour.is_some_and(|cost| cost <= Money(0))
        {
            return Err(ValidationError::new(
                field,
                reason!(
                    OutOfRange,
                    "has a fraud threshold of zero: to forbid outbound calls, leave `allow` empty",
                    was = "has a guard that blocks who does nothing: to forbid calls to outside, allow none"
                ),
            ));
        }
        Ok(())
    }
}

fn usual() -> Vec<NumberClass> {
    NumberClass::ALLOWED_BY_DEFAULT.to_vec()
}

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Default for AccountSettings {
    fn default() -> AccountSettings {
        AccountSettings {
            balance: Money::default(),
            credit_limit: Money::default(),
            rate_deck: String::new(),
            allow: usual(),
            spend_limits: SpendLimits::default(),
            guard: FraudThresholds::default(),
            warn_below: None,
            plans: Vec::new(),
            invoices: None,
            inbound_rate_deck: None,
            strict_classes: None,
            survival_allowance: None,
            discounts: None,
            prices: None,
            minimum_terms: None,
        }
    }
}

impl AccountSettings {
    pub(crate) fn check_balance_at(&self, apply_version: u16) -> Result<(), ValidationError> {
        if self
            .balance
            .0
            .checked_add(self.credit_limit.0)
            .is_some_and(|funds| funds >= 0 || !super::legacy::limits_opening_debt(apply_version))
        {
            return Ok(());
        }
        let why = reason!(
            OutOfRange,
            "has an opening balance below its credit limit",
            was = "is opened below its credit limit"
        );
        Err(ValidationError::new("account", why))
    }

    pub(crate) fn check(&self) -> Result<(), ValidationError> {
        let error = |why: Reason| Err(ValidationError::new("account", why));
        let SpendLimits { daily, monthly, extension_daily } = self.spend_limits;
        if self.credit_limit < Money(0) {
            return error(reason!(OutOfRange as negative, "has a credit limit below zero"));
        }
        if [daily, monthly, extension_daily].into_iter().flatten().any(|limit| limit < Money(0)) {
            return error(reason!(OutOfRange as negative, "has a spend limit below zero"));
        }
        if self.survival_allowance.is_some_and(|allowance| allowance < Money(0)) {
            return error(reason!(OutOfRange as negative, "has a survival allowance below zero"));
        }
        self.guard.check("account")?;
        Discount::check(self.discounts.as_deref().unwrap_or_default())?;
        AgreedPrice::check(self.prices.as_deref().unwrap_or_default())?;
        MinimumTerm::check(self.minimum_terms.as_deref().unwrap_or_default())?;
        if self.allow.contains(&NumberClass::Stream) {
            return error(reason!(
                NotApplicable,
                "allows `stream`, which nobody dials: its price is the rate deck's `stream_per_minute`"
            ));
        }
        if self.allow.contains(&NumberClass::Inbound) {
            return error(reason!(
                NotApplicable,
                "allows `inbound`, which is not a dialled class: inbound calls are rated by `inbound_rate_deck`",
                was = "allows `inbound`, which nobody dials: such calls have their prices in `inbound_rate_deck`"
            ));
        }
        if self
            .plans
            .iter()
            .enumerate()
            .any(|(at, plan)| self.plans.iter().skip(at + 1).any(|other| other == plan))
        {
            return error(reason!(Duplicate, "has a plan twice"));
        }
        self.invoices.as_ref().map_or(Ok(()), InvoiceSettings::check_details)?;
        let Some(InvoiceSettings { address, email, tax_percent, .. }) = &self.invoices else { return Ok(()) };
        check_address("account", address)?;
        if !(Money(0)..=Money(100_000_000)).contains(tax_percent) {
            return error(reason!(
                OutOfRange as out_of_range(least = 0, most = 100),
                "has a tax that is not {least} to {most} percent"
            ));
        }
        if email.is_empty() { Ok(()) } else { check_email("account", email) }
    }

    fn decks(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.rate_deck).chain(&self.inbound_rate_deck)
    }

    /// The rate decks, plans and issuer that these settings refer to.
    pub(crate) fn refers_to(&self) -> impl Iterator<Item = Reference> {
        let to = |kind, key: &String| Reference { kind, key: key.clone() };
        let deck = self.decks().map(move |deck| to(Kind::RateDeck, deck));
        let plans = self.plans.iter().map(move |plan| to(Kind::Plan, plan));
        let issuer = self.invoices.iter().map(move |invoices| to(Kind::Issuer, &invoices.issuer));
        let dunning =
            self.invoices.iter().flat_map(|one| Reference::unless_empty(Kind::DunningPolicy, &one.dunning));
        deck.chain(plans)
            .chain(issuer)
            .chain(dunning)
            .chain(self.prices.iter().flatten().map(AgreedPrice::reference))
            .chain(self.minimum_terms.iter().flatten().map(move |term| to(Kind::Plan, &term.plan)))
    }

    /// Checks that the decks and plans are in the tenant's currency, and that at most one plan has free minutes.
    pub(crate) fn check_against_state(&self, state: &State, currency: &str) -> Result<(), ValidationError> {
        let mut decks = self.decks().filter_map(|name| state.find::<RateDeck>(TenantId::PROVIDER, name));
        let plans = || self.plans.iter().filter_map(|name| state.find::<Plan>(TenantId::PROVIDER, name));
        let error = |why: Reason| Err(ValidationError::new("account", why));
        if let Some(deck) = decks.find(|deck| deck.currency != currency) {
            return error(reason!(CurrencyMismatch, "has a rate deck in {}", deck.currency));
        }
        if let Some(plan) = plans().find(|plan| plan.currency != currency) {
            return error(reason!(CurrencyMismatch, "has plan {} in {}", plan.name, plan.currency));
        }
        match plans().filter(|plan| plan.free_minutes > 0).count() {
            0 | 1 => Ok(()),
            _ => error(reason!(NotApplicable, "has two plans with free minutes")),
        }
    }
}
