//! Number suppliers: the wholesale carriers at which Tandem orders, ports and releases numbers.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::range::{AGING_DAYS, check_aging_days};
use crate::billing::address::check_line;
use crate::billing::money::Money;
use crate::bounds::PARTNERS_MAX;
use crate::commerce::catalog::product::check_prices;
use crate::config::credentials::{check_secret, check_url, keep_secret};
use crate::config::{
    Kind, Reference, Resource, ResourceEnv, Secret, ValidationError, check_email, check_name, check_prefixes,
};
use crate::tables::State;

/// The way in which Tandem talks to a number supplier.
///
/// - `telnyx`: the Telnyx API.
/// - `twilio`: the Twilio API.
/// - `email`: a supplier without an API, which gets port orders and releases by e-mail.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SupplierKind {
    #[n(1)]
    Telnyx,
    #[n(2)]
    Twilio,
    #[default]
    #[n(3)]
    Email,
}

/// A wholesale carrier that sells and ports numbers.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NumberSupplier {
    /// Name. Identifies the supplier. Port orders go to the first supplier in name order whose `prefixes` match.
    /// Example: `"telnyx"`.
    #[n(1)]
    pub name: String,
    /// Kind. The supplier's API, or `email`.
    #[n(2)]
    pub kind: SupplierKind,
    /// API URL. If omitted, Tandem uses the supplier's public API. Example: `"https://api.telnyx.com/v2"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// API key. The Telnyx API key or the Twilio auth token. If omitted, the stored key stays, provided that the URL is
    /// unchanged.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub api_key: Secret,
    /// Account SID. For Twilio only. Example: `"AC0123456789abcdef0123456789abcdef"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub account: String,
    /// Trunk. The trunk on which the supplier delivers calls. Emergency calls that present one of its numbers take it
    /// first. Example: `"carrier-a"`.
    #[n(6)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub trunk: String,
    /// Connection. The Telnyx connection ID or Twilio trunk SID to which new numbers are routed. If omitted, Tandem
    /// creates a connection that leads to its nodes. Example: `"1293384261075731499"`.
    #[n(7)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub connection: String,
    /// E-mail address. The address that gets port orders and releases. Required for the kind `email`.
    /// Example: `"porting@carrier.example"`.
    #[n(8)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub email: String,
    /// Prefixes. The numbers that the supplier is used for. If omitted, it is used for all. Example: `["+44"]`.
    #[n(9)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub prefixes: Vec<String>,
    /// Ageing period. The days for which a released number is kept before it goes back to the supplier, up to 3,650.
    /// Example: `30`.
    #[n(10)]
    pub aging_days: u32,
    /// Messaging profile. For Telnyx only: the ID of the profile that new and ported numbers get. Without one they
    /// neither send nor receive SMS. Example: `"40017a7b-5d2c-4c6f-9d1e-3f2a8b6c0e11"`.
    #[n(86, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub messaging_profile: String,
    /// SMS URL. For Twilio only: the webhook URL of the SMS gateway, which new and ported numbers get. Without one they
    /// receive no SMS. Example: `"https://pbx.example/v1/sms-gateways/twilio/webhook"`.
    #[n(87, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub sms_url: String,
    /// Highest monthly cost. A number that costs more, in the supplier's currency, is neither offered nor ordered. If
    /// omitted, there is no limit. Example: `"2.00"`.
    #[n(88, since = 5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub max_monthly_cost: Option<Money>,
    /// Highest set-up cost. The same for the supplier's one-time charge. Example: `"5.00"`.
    #[n(89, since = 5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub max_setup_cost: Option<Money>,
    /// Cost of a ported number. The monthly price that the supplier charges for a number that was ported to it. The
    /// report on numbers needs it, because a port has no offer.
    #[n(90, since = 6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ported_cost: Option<PortedCost>,
}

/// A supplier's price of a ported number.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PortedCost {
    /// Monthly cost. For one number. Example: `"0.80"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub monthly: Money,
    /// Currency. The ISO 4217 code of the cost. Example: `"USD"`.
    #[n(2)]
    pub currency: String,
}

impl Default for NumberSupplier {
    fn default() -> NumberSupplier {
        let [name, url, account, trunk, connection, email, messaging_profile, sms_url] = Default::default();
        let (kind, api_key, prefixes) = Default::default();
        NumberSupplier {
            name,
            kind,
            url,
            api_key,
            account,
            trunk,
            connection,
            email,
            prefixes,
            aging_days: AGING_DAYS,
            messaging_profile,
            sms_url,
            max_monthly_cost: None,
            max_setup_cost: None,
            ported_cost: None,
        }
    }
}

impl NumberSupplier {
    pub(crate) fn removal_blocker(&self, state: &State) -> Option<String> {
        let (number, _) = state.numbers.held.iter().find(|(_, held)| held.supplier == self.name)?;
        Some(format!("still supplies numbers, such as {number}"))
    }

    pub fn has_api(&self) -> bool {
        self.kind != SupplierKind::Email
    }

    /// Whether the supplier is used for some numbers that start with `prefix`, which can be a whole number.
    pub fn serves(&self, prefix: &str) -> bool {
        let overlaps = |own: &String| prefix.starts_with(own) || own.starts_with(prefix);
        self.prefixes.is_empty() || self.prefixes.iter().any(overlaps)
    }
}

impl Resource for NumberSupplier {
    const NOUN: &'static str = "number supplier";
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
        if self.has_api() {
            check_secret("api_key", &self.api_key)?;
        }
        if !self.has_api() || !self.email.is_empty() {
            check_email("email", &self.email)?;
        }
        if self.kind == SupplierKind::Twilio || !self.account.is_empty() {
            check_name("account", &self.account)?;
        }
        check_line("connection", &self.connection)?;
        check_line("messaging_profile", &self.messaging_profile)?;
        check_url("sms_url", &self.sms_url)?;
        check_prices(&[
            ("max_monthly_cost", self.max_monthly_cost.unwrap_or_default()),
            ("max_setup_cost", self.max_setup_cost.unwrap_or_default()),
        ])?;
        if let Some(cost) = &self.ported_cost {
            check_prices(&[("ported_cost", cost.monthly)])?;
            crate::billing::rate_deck::check_currency(&cost.currency)?;
        }
        check_prefixes(&self.prefixes)?;
        check_aging_days(self.aging_days)
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same = former.filter(|former| (former.kind, &former.url) == (self.kind, &self.url));
        keep_secret(&mut self.api_key, same.map(|former| &former.api_key));
        Ok(())
    }

    fn refers_to(&self) -> Vec<Reference> {
        Reference::unless_empty(Kind::Trunk, &self.trunk).collect()
    }
}
