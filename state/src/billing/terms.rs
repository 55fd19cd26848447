//! How a tenant pays for calls to outside, and what it may spend there.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::issuer::check_address;
use crate::billing::money::Money;
use crate::config::{Kind, Plan, RateDeck, Reference, Unfit, check_email};
use crate::ids::TenantId;
use crate::numbers::class::NumberClass;
use crate::tables::State;

/// How a tenant pays.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Terms {
    /// What the account is opened with, such as `"25.00"`. It counts once, when the account is made.
    #[n(1)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub balance: Money,
    /// How far the balance may go below zero.
    #[n(2)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub credit_limit: Money,
    /// By which price list, in the tenant's currency. A number without a price can't be called.
    #[n(3)]
    pub rate_deck: String,
    /// Which kinds of numbers may be called: `domestic`, `international` and `mobile` when left out.
    #[n(4)]
    #[serde(default = "usual")]
    pub allow: Vec<NumberClass>,
    /// What may be spent in a day and in a month.
    #[n(5)]
    #[serde(default, skip_serializing_if = "is_default")]
    pub spend_limits: SpendLimits,
    /// When an extension is taken for stolen.
    #[n(6)]
    #[serde(default, skip_serializing_if = "is_default")]
    pub guard: Guard,
    /// `account.low` is told when the balance goes below this.
    #[n(7)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub warn_below: Option<Money>,
    /// What it pays each month beside its calls.
    #[n(8)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub plans: Vec<String>,
    /// Whom it gets invoices from; left out, there are none.
    #[n(9)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invoices: Option<Billing>,
    /// The price list for calls that carriers bring, by the tenant's number that is called. A number without a price is free.
    #[n(10)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inbound_rate_deck: Option<String>,
}

/// What stands on a tenant's invoices.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Billing {
    /// Who writes them.
    #[n(1)]
    pub issuer: String,
    /// The tenant's name and address, line by line.
    #[n(2)]
    #[serde(default)]
    pub address: Vec<String>,
    /// Where they are sent; nowhere when left out.
    #[n(3)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub email: String,
    /// Tax that all prices contain, in percent such as `"20"`.
    #[n(4)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub tax_percent: Money,
}

/// What calls to outside may cost; what is left out has no limit. Days and months are those of the tenant's time zone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SpendLimits {
    /// In a day.
    #[n(1)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub daily: Option<Money>,
    /// In a month.
    #[n(2)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub monthly: Option<Money>,
    /// Of each extension in a day.
    #[n(3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub extension_daily: Option<Money>,
}

/// What one extension does outside before it is blocked; half of it is told as an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Guard {
    /// Calls that it begins in a minute; 30 when left out.
    #[n(1)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calls_per_minute: Option<u32>,
    /// Countries in a day that nobody of the tenant has called before; 10 when left out.
    #[n(2)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_countries: Option<u32>,
    /// Calls to outside that it has at once; not watched when left out.
    #[n(3)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calls_at_once: Option<u32>,
    /// What its calls cost in an hour, with all that is set aside for those that are up; not watched when left out.
    #[n(4)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub cost_per_hour: Option<Money>,
}

impl Guard {
    pub(crate) fn check(self, field: &'static str) -> Result<(), Unfit> {
        let Guard { calls_per_minute, new_countries, calls_at_once, cost_per_hour } = self;
        if [calls_per_minute, new_countries, calls_at_once].contains(&Some(0))
            || cost_per_hour.is_some_and(|cost| cost <= Money(0))
        {
            return Err(Unfit::new(
                field,
                "has a guard that blocks who does nothing: to forbid calls to outside, allow none",
            ));
        }
        Ok(())
    }
}

fn usual() -> Vec<NumberClass> {
    NumberClass::USUAL.to_vec()
}

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Default for Terms {
    fn default() -> Terms {
        Terms {
            balance: Money::default(),
            credit_limit: Money::default(),
            rate_deck: String::new(),
            allow: usual(),
            spend_limits: SpendLimits::default(),
            guard: Guard::default(),
            warn_below: None,
            plans: Vec::new(),
            invoices: None,
            inbound_rate_deck: None,
        }
    }
}

impl Terms {
    pub(crate) fn check(&self) -> Result<(), Unfit> {
        let unfit = |why: &str| Err(Unfit::new("account", why));
        let SpendLimits { daily, monthly, extension_daily } = self.spend_limits;
        if self.credit_limit < Money(0) {
            return unfit("has a credit limit below zero");
        }
        if self.balance.0.checked_add(self.credit_limit.0).is_none_or(|funds| funds < 0) {
            return unfit("is opened below its credit limit");
        }
        if [daily, monthly, extension_daily].into_iter().flatten().any(|limit| limit < Money(0)) {
            return unfit("has a spend limit below zero");
        }
        self.guard.check("account")?;
        if self.allow.contains(&NumberClass::Inbound) {
            return unfit(
                "allows `inbound`, which nobody dials: such calls have their prices in `inbound_rate_deck`",
            );
        }
        if self
            .plans
            .iter()
            .enumerate()
            .any(|(at, plan)| self.plans.iter().skip(at + 1).any(|other| other == plan))
        {
            return unfit("has a plan twice");
        }
        let Some(Billing { address, email, tax_percent, .. }) = &self.invoices else { return Ok(()) };
        check_address("account", address)?;
        if !(Money(0)..=Money(100_000_000)).contains(tax_percent) {
            return unfit("has a tax that is not 0 to 100 percent");
        }
        if email.is_empty() { Ok(()) } else { check_email("account", email) }
    }

    fn decks(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.rate_deck).chain(&self.inbound_rate_deck)
    }

    /// What they name.
    pub(crate) fn refers_to(&self) -> impl Iterator<Item = Reference> {
        let to = |kind, key: &String| Reference { kind, key: key.clone() };
        let deck = self.decks().map(move |deck| to(Kind::RateDeck, deck));
        let plans = self.plans.iter().map(move |plan| to(Kind::Plan, plan));
        let issuer = self.invoices.iter().map(move |invoices| to(Kind::Issuer, &invoices.issuer));
        deck.chain(plans).chain(issuer)
    }

    /// Whether everything is in the tenant's currency, and no two plans have free minutes.
    pub(crate) fn goes_with(&self, state: &State, currency: &str) -> Result<(), Unfit> {
        let mut decks = self.decks().filter_map(|name| state.find::<RateDeck>(TenantId::PROVIDER, name));
        let plans = || self.plans.iter().filter_map(|name| state.find::<Plan>(TenantId::PROVIDER, name));
        let unfit = |why: String| Err(Unfit::new("account", why));
        if let Some(deck) = decks.find(|deck| deck.currency != currency) {
            return unfit(format!("has a rate deck in {}", deck.currency));
        }
        if let Some(plan) = plans().find(|plan| plan.currency != currency) {
            return unfit(format!("has plan {} in {}", plan.name, plan.currency));
        }
        match plans().filter(|plan| plan.free_minutes > 0).count() {
            0 | 1 => Ok(()),
            _ => unfit("has two plans with free minutes".to_owned()),
        }
    }
}
