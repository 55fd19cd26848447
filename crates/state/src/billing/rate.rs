//! One rate of a rate deck: a prefix, the calls to it that the rate applies to, and their price.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::money::{Increments, Money, Tariff};
use super::origin::Jurisdiction;
use crate::bounds::excerpt;
use crate::config::{ValidationError, check_e164};
use crate::numbers::class::NumberClass;

/// The most bytes of a destination's name.
pub const RATE_NAME_MAX: usize = 128;
/// The most origins of one rate.
pub const ORIGINS_MAX: usize = 1_000;

/// The prices for one prefix in a rate deck. Several rates may share a prefix if their `origins` or `jurisdiction`
/// differ. Of those that apply to a call, the one with the longest origin wins, and then one with a jurisdiction.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(try_from = "WrittenRate", deny_unknown_fields)]
pub struct Rate {
    /// Prefix. The start of the E.164 numbers that the rate applies to. Example: `"+4420"`.
    #[n(1)]
    pub prefix: String,
    /// Price per minute. The price of 60 billed seconds, with up to six decimal places. Only a barred rate may omit
    /// it. Example: `"0.012"`.
    #[n(2)]
    #[schema(value_type = String, required = false)]
    pub per_minute: Money,
    /// Connection fee. Charged once for an answered call. If omitted, there is none. Example: `"0.10"`.
    #[n(3)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub connect: Money,
    /// Billing increments. The first and the subsequent increment, each 1 to 3600 seconds: `60/1` bills at least 60
    /// seconds, and then each second. If omitted, `1/1` applies. Example: `"60/1"`.
    #[n(4)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub increments: Increments,
    /// Minimum charge. The least that an answered call costs. If omitted, there is no minimum. Example: `"0.05"`.
    #[n(5)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub minimum: Money,
    /// Number class. The class of these numbers. If omitted, Tandem recognises premium-rate, satellite and similar
    /// numbers from built-in tables, and classifies the rest by country.
    #[n(6)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<NumberClass>,
    /// Off-peak price. The price per minute outside the deck's `peak` hours. If omitted, `per_minute` applies. Example:
    /// `"0.006"`.
    #[n(7)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub off_peak: Option<Money>,
    /// Destination. A name for these numbers, of up to 128 bytes. Example: `"United Kingdom, London"`.
    #[n(83, since = 5)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Origins. The rate applies only if the caller ID starts with one of these prefixes, up to 1,000. If omitted, it
    /// applies to all callers. Example: `["+33", "+49"]`.
    #[n(84, since = 5)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<String>,
    /// Jurisdiction. The rate applies only to calls of this US jurisdiction. If omitted, it applies to all.
    #[n(85, since = 5)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub jurisdiction: Option<Jurisdiction>,
    /// Barred. Calls to these numbers get 403 Forbidden. In a carrier's deck, LCR skips that carrier.
    #[n(86, since = 5)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub barred: bool,
}

/// A rate as users write it. A forgotten price must not make calls free.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct WrittenRate {
    prefix: Option<String>,
    per_minute: Option<Money>,
    connect: Money,
    increments: Increments,
    minimum: Money,
    class: Option<NumberClass>,
    off_peak: Option<Money>,
    name: String,
    origins: Vec<String>,
    jurisdiction: Option<Jurisdiction>,
    barred: bool,
}

impl TryFrom<WrittenRate> for Rate {
    type Error = &'static str;

    fn try_from(written: WrittenRate) -> Result<Rate, &'static str> {
        let per_minute = written.per_minute.or(written.barred.then_some(Money(0)));
        Ok(Rate {
            prefix: written.prefix.ok_or("missing field `prefix`")?,
            per_minute: per_minute.ok_or("missing field `per_minute`")?,
            connect: written.connect,
            increments: written.increments,
            minimum: written.minimum,
            class: written.class,
            off_peak: written.off_peak,
            name: written.name,
            origins: written.origins,
            jurisdiction: written.jurisdiction,
            barred: written.barred,
        })
    }
}

impl Rate {
    /// Whether the rate applies only to certain callers.
    pub fn has_conditions(&self) -> bool {
        !self.origins.is_empty() || self.jurisdiction.is_some()
    }

    /// The conditions in words, such as `from +33, +49` or `intrastate`. Empty if there are none.
    pub fn conditions(&self) -> String {
        const SHOWN_MAX: usize = 3;
        let shown: Vec<&str> = self.origins.iter().take(SHOWN_MAX).map(String::as_str).collect();
        let origins = match self.origins.len() {
            0 => None,
            1..=SHOWN_MAX => Some(format!("from {}", shown.join(", "))),
            all => Some(format!("from {} and {} more", shown.join(", "), all - SHOWN_MAX)),
        };
        let parts: Vec<String> = self.jurisdiction.iter().map(ToString::to_string).chain(origins).collect();
        parts.join(" ")
    }

    pub(super) fn check_conditions(&self) -> Result<(), ValidationError> {
        let prefix = &self.prefix;
        let why = if self.name.len() > RATE_NAME_MAX || self.name.contains(char::is_control) {
            reason!(
                BadFormat as too_long(most = RATE_NAME_MAX),
                "have a name for {prefix} that is not one line of up to {RATE_NAME_MAX} bytes"
            )
        } else if self.origins.len() > ORIGINS_MAX {
            reason!(BadList as at_most(most = ORIGINS_MAX), "have more than {ORIGINS_MAX} origins for {prefix}")
        } else if let Some(origin) = self.origins.iter().find(|origin| check_e164("rates", origin).is_err()) {
            reason!(
                BadNumber as expects(example = "+33"),
                "have the origin {:?} for {prefix}, which is not a prefix such as {example}",
                excerpt(origin)
            )
        } else {
            return Ok(());
        };
        Err(ValidationError::new("rates", why))
    }

    /// Whether two of these rates, which share a prefix, would fit some call equally well.
    pub(super) fn are_ambiguous(rates: &[Rate]) -> bool {
        let mut seen = BTreeSet::new();
        rates.iter().any(|rate| {
            let origins =
                rate.origins.iter().map(String::as_str).chain(rate.origins.is_empty().then_some(""));
            origins.map(|origin| (rate.jurisdiction, origin)).any(|condition| !seen.insert(condition))
        })
    }

    /// The tariff at the peak price.
    pub fn tariff(&self) -> Tariff {
        let Rate { per_minute, connect, increments, minimum, .. } = *self;
        Tariff { per_minute, connect, increments, minimum }
    }

    /// Whether any price is negative, which is invalid.
    pub fn has_negative_price(&self) -> bool {
        let Rate { per_minute, connect, minimum, off_peak, .. } = self;
        let amounts = [per_minute, connect, minimum].into_iter().chain(off_peak);
        amounts.into_iter().any(|amount| *amount < Money(0))
    }
}
