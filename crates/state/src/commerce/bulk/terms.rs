//! The settings of a tenant that a change of many customers can set.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::money::Money;
use crate::config::{Limits, SpendLimits, Tenant};

/// One of a tenant's `limits`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LimitName {
    #[n(1)]
    Calls,
    #[n(2)]
    CallsPerSecond,
    #[n(3)]
    Registrations,
    #[n(4)]
    StorageMb,
    #[n(5)]
    SmsPerDay,
}

/// One of an account's `spend_limits`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SpendLimitName {
    #[n(1)]
    Daily,
    #[n(2)]
    Monthly,
    #[n(3)]
    ExtensionDaily,
}

/// Some of a customer's plans, rate deck and limits. A setting that is omitted stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CustomerTerms {
    /// Plans. The names of the monthly plans. Example: `["office"]`.
    #[n(1)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plans: Option<Vec<String>>,
    /// Rate deck. The deck that rates outbound calls. Example: `"retail-gbp"`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate_deck: Option<String>,
    /// Limits. Any of `calls`, `calls_per_second`, `registrations`, `storage_mb` and `sms_per_day`. `null` stands for
    /// no limit. Example: `{"calls":30}`.
    #[n(3)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<String, Option<u32>>)]
    pub limits: BTreeMap<LimitName, Option<u32>>,
    /// Credit limit. How far the balance may go below zero. Example: `"100.00"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub credit_limit: Option<Money>,
    /// Spend limits. Any of `daily`, `monthly` and `extension_daily`. `null` stands for no limit. Example:
    /// `{"daily":"50.00"}`.
    #[n(5)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<String, Option<String>>)]
    pub spend_limits: BTreeMap<SpendLimitName, Option<Money>>,
}

impl LimitName {
    fn field(self, limits: &mut Limits) -> &mut Option<u32> {
        match self {
            LimitName::Calls => &mut limits.calls,
            LimitName::CallsPerSecond => &mut limits.calls_per_second,
            LimitName::Registrations => &mut limits.registrations,
            LimitName::StorageMb => &mut limits.storage_mb,
            LimitName::SmsPerDay => &mut limits.sms_per_day,
        }
    }
}

impl SpendLimitName {
    fn field(self, limits: &mut SpendLimits) -> &mut Option<Money> {
        match self {
            SpendLimitName::Daily => &mut limits.daily,
            SpendLimitName::Monthly => &mut limits.monthly,
            SpendLimitName::ExtensionDaily => &mut limits.extension_daily,
        }
    }
}

impl CustomerTerms {
    pub fn is_empty(&self) -> bool {
        self.limits.is_empty() && !self.needs_account()
    }

    pub(super) fn needs_account(&self) -> bool {
        self.plans.is_some()
            || self.rate_deck.is_some()
            || self.credit_limit.is_some()
            || !self.spend_limits.is_empty()
    }

    /// The values that a tenant has in these settings.
    pub(super) fn values_of(&self, tenant: &Tenant) -> CustomerTerms {
        let account = tenant.account.as_deref();
        let (mut limits, mut spend) =
            (tenant.limits, account.map(|own| own.spend_limits).unwrap_or_default());
        CustomerTerms {
            plans: self.plans.as_ref().and(account).map(|own| own.plans.clone()),
            rate_deck: self.rate_deck.as_ref().and(account).map(|own| own.rate_deck.clone()),
            limits: self.limits.keys().map(|name| (*name, *name.field(&mut limits))).collect(),
            credit_limit: self.credit_limit.and(account).map(|own| own.credit_limit),
            spend_limits: self.spend_limits.keys().map(|name| (*name, *name.field(&mut spend))).collect(),
        }
    }

    /// The tenant with these values.
    pub(super) fn applied_to(&self, tenant: &Tenant) -> Tenant {
        let mut tenant = tenant.clone();
        for (name, limit) in &self.limits {
            *name.field(&mut tenant.limits) = *limit;
        }
        let Some(account) = tenant.account.as_deref_mut() else { return tenant };
        if let Some(plans) = &self.plans {
            account.plans.clone_from(plans);
        }
        if let Some(deck) = &self.rate_deck {
            account.rate_deck.clone_from(deck);
        }
        account.credit_limit = self.credit_limit.unwrap_or(account.credit_limit);
        for (name, limit) in &self.spend_limits {
            *name.field(&mut account.spend_limits) = *limit;
        }
        tenant
    }

    /// Only the settings in which `other` has another value.
    pub(super) fn differing_from(&self, other: &CustomerTerms) -> CustomerTerms {
        let mut own = self.clone();
        own.plans.take_if(|_| self.plans == other.plans);
        own.rate_deck.take_if(|_| self.rate_deck == other.rate_deck);
        own.credit_limit.take_if(|_| self.credit_limit == other.credit_limit);
        own.limits.retain(|name, limit| other.limits.get(name) != Some(&*limit));
        own.spend_limits.retain(|name, limit| other.spend_limits.get(name) != Some(&*limit));
        own
    }
}
