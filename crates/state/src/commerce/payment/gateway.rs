//! Payment gateways.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::PaymentState;
use crate::billing::money::Money;
use crate::billing::rate_deck::check_currency;
use crate::bounds::{PARTNERS_MAX, invalid};
use crate::commerce::catalog::product::check_prices;
use crate::commerce::debit::GatewayDebits;
use crate::commerce::legacy;
use crate::config::credentials::{check_secret, check_url, keep_secret};
use crate::config::{Common, Resource, ResourceEnv, Secret, ValidationError, check_name};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// Stripe's smallest charge in hundredths, for the currencies in which it is not 0.50.
const STRIPE_MINIMUMS: [(&str, i64); 15] = [
    ("AED", 200),
    ("BGN", 100),
    ("CZK", 1_500),
    ("DKK", 250),
    ("GBP", 30),
    ("HKD", 400),
    ("HUF", 17_500),
    ("JPY", 5_000),
    ("MXN", 1_000),
    ("MYR", 200),
    ("NOK", 300),
    ("PLN", 200),
    ("RON", 200),
    ("SEK", 300),
    ("THB", 1_000),
];
const HUNDREDTH: i64 = 10_000;

/// The API of a payment gateway. Only `stripe` exists.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum GatewayKind {
    #[default]
    #[n(1)]
    Stripe,
}

/// An account at a payment gateway. A tenant pays through the first gateway in name order that matches its reseller and
/// its currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PaymentGateway {
    /// Name. Identifies the gateway, also in its webhook URL. Example: `"card"`.
    #[n(1)]
    pub name: String,
    /// Kind. The gateway's API.
    #[n(2)]
    pub kind: GatewayKind,
    /// API URL. If omitted, Tandem uses the gateway's public API. Example: `"https://api.stripe.com"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Secret key. The API key. If omitted, the stored key stays, provided that the URL is unchanged.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret_key: Secret,
    /// Webhook secret. The key with which the gateway signs its events. If omitted, the stored secret stays. Without
    /// one, all events are refused, and Tandem learns of payments only by polling.
    #[n(5)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub webhook_secret: Secret,
    /// Reseller. The tenant whose customers pay through this gateway. If omitted, direct customers do.
    /// Example: `"partner"`.
    #[n(6)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reseller: String,
    /// Currency. The only currency that the gateway is used for. If omitted, it is used for all. Example: `"GBP"`.
    #[n(7)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub currency: String,
    /// Minimum payment. A smaller unpaid invoice is collected with this amount, and the rest stays as credit. If
    /// omitted, it is Stripe's minimum for the currency, or else 0.50. Example: `"1.00"`.
    #[n(8)]
    #[serde(skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub minimum: Money,
    /// Direct debit. The schemes under which customers can give a mandate. If omitted, the gateway keeps the setting;
    /// an empty object removes it.
    #[n(14, since = 7)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub direct_debit: Option<GatewayDebits>,
}

impl Resource for PaymentGateway {
    const NOUN: &'static str = "payment gateway";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = PARTNERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_url("url", &self.url)?;
        check_secret("secret_key", &self.secret_key)?;
        if !self.webhook_secret.is_none() {
            check_secret("webhook_secret", &self.webhook_secret)?;
        }
        if !self.currency.is_empty() {
            check_currency(&self.currency)?;
        }
        self.direct_debit.as_ref().map_or(Ok(()), GatewayDebits::check)?;
        check_prices(&[("minimum", self.minimum)])
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same = former.filter(|former| former.url == self.url);
        keep_secret(&mut self.secret_key, same.map(|former| &former.secret_key));
        keep_secret(&mut self.webhook_secret, former.map(|former| &former.webhook_secret));
        Ok(())
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        state.check_reseller(&self.reseller)
    }
}

/// Stripe takes multiples of this amount. In these currencies it is more than the minor unit.
fn step(common: &Common, currency: &str) -> Money {
    match currency {
        _ if legacy::predates_card_rules(common) => Money(1),
        "BHD" | "JOD" | "KWD" | "OMR" | "TND" => Money(HUNDREDTH),
        "MGA" => Money(100 * HUNDREDTH),
        _ => Money(1),
    }
}

pub(super) fn check_step(common: &Common, field: &str, amount: Money, currency: &str) -> Result<(), Refusal> {
    let step = step(common, currency);
    if amount.0 % step.0 != 0 {
        return Err(invalid(field, reason!(BadFormat, "must be a multiple of {step} for a card")));
    }
    Ok(())
}

impl Common {
    /// The gateway through which a tenant pays.
    pub fn gateway_for(&self, tenant: TenantId) -> Option<&PaymentGateway> {
        self.tenant(tenant).and_then(|config| self.gateway_of_seller(&config.reseller, &config.currency))
    }

    /// The gateway for the customers of a reseller, or for direct customers if the name is empty.
    pub fn gateway_of_seller(&self, reseller: &str, currency: &str) -> Option<&PaymentGateway> {
        let mut all = self.all_of::<PaymentGateway>(TenantId::PROVIDER);
        all.find(|one| one.reseller == reseller && (one.currency.is_empty() || one.currency == currency))
    }

    /// Validates a `reseller` field, which may be empty.
    pub(crate) fn check_reseller(&self, name: &str) -> Result<(), ValidationError> {
        let seller = self.tenant_by_name(name).map(|(_, seller)| seller);
        if name.is_empty()
            || seller.is_some_and(|seller| seller.account.is_some() && seller.reseller.is_empty())
        {
            return Ok(());
        }
        Err(ValidationError::new(
            "reseller",
            reason!(Mismatch, "must be a tenant with an account, and without a reseller"),
        ))
    }
}

impl PaymentGateway {
    /// The smallest payment.
    fn least(&self, common: &Common, currency: &str) -> Money {
        if legacy::predates_card_rules(common) || !self.minimum.is_zero() {
            return self.minimum;
        }
        let listed = STRIPE_MINIMUMS.iter().find(|(code, _)| *code == currency);
        Money(listed.map_or(50, |(_, hundredths)| *hundredths) * HUNDREDTH)
    }

    /// The smallest amount that the gateway takes and that covers `due`. Any excess stays as credit.
    pub fn collected(&self, common: &Common, due: Money, currency: &str) -> Money {
        let amount = due.max(self.least(common, currency)).rounded_up(currency);
        let step = step(common, currency).0;
        Money(amount.0.saturating_add(step - 1).div_euclid(step) * step)
    }

    /// Refuses an amount that the gateway would.
    pub(crate) fn check_amount(
        &self,
        common: &Common,
        field: &str,
        amount: Money,
        currency: &str,
    ) -> Result<(), Refusal> {
        let minimum = self.least(common, currency);
        if amount < minimum {
            return Err(invalid(
                field,
                reason!(OutOfRange as too_small(least = minimum), "must be at least {minimum}"),
            ));
        }
        check_step(common, field, amount, currency)
    }

    pub(crate) fn removal_blocker(&self, state: &State) -> Option<String> {
        let mut payments = state.commerce.payments.values();
        let pending = payments.find(|one| one.gateway == self.name && one.state == PaymentState::Pending)?;
        Some(format!("has the pending payment {}; cancel it or wait for it", pending.id))
    }
}
