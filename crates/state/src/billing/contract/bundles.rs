//! Bundles of minutes. Each month gives them as it bills their plan and its extensions: pro rata.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::terms::is_default;
use crate::billing::{Account, Billing};
use crate::config::{Common, Extension, ValidationError, check_name};
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::NumberClass;
use crate::tables::OrdMap;

const BUNDLES_MAX: usize = 16;
const PREFIXES_MAX: usize = 500;
/// Enough for a thousand calls that last the whole month.
pub(in crate::billing) const MINUTES_MAX: u32 = 50_000_000;

/// Minutes of talk time per month that cost nothing, and have no connection fee.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MinuteBundle {
    /// Name. Customers see it. Bundles of one name in several of a tenant's plans add up. Example: `"uk"`.
    #[n(1)]
    pub name: String,
    /// Minutes. For a whole month, from 1 to 50,000,000. Example: `1000`.
    #[n(2)]
    pub minutes: u32,
    /// Unit. With `extension`, each extension adds the minutes, and all share them. If omitted, it is `account`.
    #[n(3)]
    #[serde(default, skip_serializing_if = "is_default")]
    pub per: BundleUnit,
    /// Number classes. Mobile numbers are known from the numbering plans, unless the rate states a class. Without
    /// `prefixes`, `mobile` means those of the tenant's country. If omitted, it is `domestic`, and with `prefixes` also
    /// `international` and `mobile`. Example: `["domestic", "mobile"]`.
    #[n(4)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub classes: Vec<NumberClass>,
    /// Prefixes. The bundle covers only numbers that begin with one of these. Example: `["+33", "+49"]`.
    #[n(5)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prefixes: Vec<String>,
}

/// Whether a bundle has its minutes once (`account`), or for each `extension`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum BundleUnit {
    #[default]
    #[n(1)]
    Account,
    #[n(2)]
    Extension,
}

/// The facts of a called number that decide which free minutes it can use.
#[derive(Debug, Clone, Copy, Default)]
pub struct Destination<'a> {
    pub number: &'a str,
    pub class: NumberClass,
    /// See [`BundleUse::is_mobile`].
    pub is_mobile: bool,
}

/// The bundles' part in a charge.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct BundleUse {
    /// The rate states no class, and the numbering plan has the number as mobile. Those plans change between releases,
    /// so the call's node decides that, and not `apply`.
    #[n(1)]
    pub is_mobile: bool,
    /// The free seconds by bundle, in the order of their use. The rest is from the plan's `free_minutes`.
    #[n(2)]
    parts: Vec<(String, u32)>,
}

/// A tenant's bundles of one name in the running month.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub(super) struct Pool {
    /// The seconds that a whole month would have since the last change.
    #[n(1)]
    monthly_s: u64,
    #[n(2)]
    changed: ClusterTime,
    /// The seconds for the time before that change.
    #[n(3)]
    earned_s: u64,
    #[n(4)]
    used_s: u64,
}

/// A tenant's bundles of one name, as they stand in the running month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BundleBalance<'a> {
    pub name: &'a str,
    pub seconds: u64,
    pub used_s: u64,
}

impl MinuteBundle {
    pub(crate) fn check(all: &[MinuteBundle]) -> Result<(), ValidationError> {
        all.iter().try_for_each(|one| check_name("minute_bundles", &one.name))?;
        let is_prefix = |text: &&String| {
            let digits = text.strip_prefix('+').unwrap_or_default();
            (1..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
        };
        let why = if all.len() > BUNDLES_MAX || all.iter().any(|one| one.prefixes.len() > PREFIXES_MAX) {
            reason!(OutOfRange, "are more than {BUNDLES_MAX}, or one has more than {PREFIXES_MAX} prefixes")
        } else if all.iter().map(|one| &one.name).collect::<BTreeSet<_>>().len() < all.len() {
            reason!(Duplicate, "each need a name of their own")
        } else if all.iter().any(|one| !(1..=MINUTES_MAX).contains(&one.minutes)) {
            reason!(OutOfRange, "each need 1 to {MINUTES_MAX} minutes")
        } else if !all.iter().flat_map(|one| &one.prefixes).all(|prefix| is_prefix(&prefix)) {
            reason!(BadFormat, "have a prefix that is not a plus and digits, such as +49")
        } else {
            return Ok(());
        };
        Err(ValidationError::new("minute_bundles", why))
    }

    /// The bundles of a tenant's plans, in the order in which calls use them.
    pub fn of(common: &Common, tenant: TenantId) -> impl Iterator<Item = &MinuteBundle> {
        common.plans_of(tenant).flat_map(|plan| plan.minute_bundles.iter().flatten())
    }

    fn monthly_s(&self, common: &Common, tenant: TenantId) -> u64 {
        let units = match self.per {
            BundleUnit::Account => 1,
            BundleUnit::Extension => common.all_of::<Extension>(tenant).count() as u64,
        };
        u64::from(self.minutes) * 60 * units
    }

    /// The free seconds of a whole month that cover a number, in the order of their use: each bundle, and then the
    /// plan's `free_minutes`, which have no name.
    pub fn of_month<'a>(common: &'a Common, tenant: TenantId, to: Destination<'_>) -> Vec<(&'a str, u64)> {
        let rules = common.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
        let home = rules.map_or("", |rules| &rules.country);
        let mut found: Vec<(&str, u64)> = Vec::new();
        for bundle in MinuteBundle::of(common, tenant).filter(|one| one.covers(to, home)) {
            let pooled = MinuteBundle::of(common, tenant).filter(|one| one.name == bundle.name);
            if found.iter().all(|(name, _)| *name != bundle.name) {
                found.push((&bundle.name, pooled.map(|one| one.monthly_s(common, tenant)).sum()));
            }
        }
        let plan = common.free_plan(tenant).filter(|plan| plan.free_classes.contains(&to.class));
        found.extend(plan.map(|plan| ("", u64::from(plan.free_minutes) * 60)));
        found
    }

    /// `home` is the calling code of the tenant's country.
    fn covers(&self, Destination { number, class, is_mobile }: Destination<'_>, home: &str) -> bool {
        let is_abroad =
            class == NumberClass::International || !number.trim_start_matches('+').starts_with(home);
        let class = match is_mobile || class == NumberClass::Mobile {
            true if is_abroad && self.prefixes.is_empty() => NumberClass::International,
            true => NumberClass::Mobile,
            false => class,
        };
        let classes: &[NumberClass] = match (self.classes.is_empty(), self.prefixes.is_empty()) {
            (false, _) => &self.classes,
            (true, true) => &[NumberClass::Domestic],
            (true, false) => &NumberClass::ALLOWED_BY_DEFAULT,
        };
        classes.contains(&class)
            && (self.prefixes.is_empty() || self.prefixes.iter().any(|prefix| number.starts_with(prefix)))
    }
}

impl BundleUse {
    pub fn to_mobile(is_mobile: bool) -> BundleUse {
        BundleUse { is_mobile, parts: Vec::new() }
    }

    /// Only `apply` gives out seconds, so a reported charge gets those of the stored one.
    pub(crate) fn keep_parts_of(&mut self, stored: Option<&BundleUse>) {
        self.parts = stored.map(|one| one.parts.clone()).unwrap_or_default();
    }

    pub(in crate::billing) fn add(&mut self, bundle: &str, seconds: u32) {
        match self.parts.iter_mut().find(|(name, _)| name == bundle) {
            Some((_, sum)) => *sum = sum.saturating_add(seconds),
            None => self.parts.push((bundle.to_owned(), seconds)),
        }
    }

    /// Each bundle's part of the first `seconds`.
    pub(in crate::billing) fn within(&self, seconds: u32) -> impl Iterator<Item = (&str, u32)> {
        self.parts.iter().scan(seconds, |rest, (name, part)| {
            let used = (*part).min(*rest);
            *rest -= used;
            Some((name.as_str(), used))
        })
    }
}

impl Account {
    /// The seconds that a pool has in the running month up to a time.
    fn pooled_until(&self, pool: &Pool, until: ClusterTime) -> Option<u64> {
        let whole = u128::from(self.month.ends.since_ms(self.month_start));
        let part = u128::from(until.min(self.month.ends).since_ms(pool.changed.max(self.month_start)));
        let more = (u128::from(pool.monthly_s) * part).checked_div(whole)?;
        Some(pool.earned_s.saturating_add(more.try_into().unwrap_or(u64::MAX)))
    }

    /// The bundles that the tenant has at present.
    pub fn bundles(&self) -> impl Iterator<Item = BundleBalance<'_>> {
        let present = self.contracts.pools.iter().filter(|(_, pool)| pool.monthly_s > 0);
        present.map(|(name, pool)| {
            let seconds = self.pooled_until(pool, self.month.ends).unwrap_or(pool.monthly_s);
            BundleBalance { name, seconds, used_s: pool.used_s }
        })
    }

    /// Counts the first `seconds` of a charge against its bundles, and returns the rest.
    pub(in crate::billing) fn use_bundles(&mut self, charged: &BundleUse, seconds: u32) -> u32 {
        charged.within(seconds).fold(seconds, |rest, (name, used)| {
            if let Some(pool) = self.contracts.pools.get_mut(name) {
                pool.used_s = pool.used_s.saturating_add(used.into());
            }
            rest - used
        })
    }

    pub(in crate::billing) fn renew_bundles(&mut self) {
        let present = self.contracts.pools.iter().filter(|(_, pool)| pool.monthly_s > 0);
        let renewed = |pool: &Pool| Pool { monthly_s: pool.monthly_s, ..Pool::default() };
        self.contracts.pools = present.map(|(name, pool)| (name.clone(), renewed(pool))).collect();
    }
}

impl Billing {
    /// Lets a tenant's pools follow its plans and its extensions from now on.
    pub(in crate::billing) fn sync_bundles(&mut self, common: &Common, tenant: TenantId) {
        let Some(account) = self.accounts.get(&tenant) else { return };
        let mut wanted: BTreeMap<&str, u64> =
            account.contracts.pools.keys().map(|name| (&**name, 0)).collect();
        for bundle in MinuteBundle::of(common, tenant) {
            *wanted.entry(&bundle.name).or_default() += bundle.monthly_s(common, tenant);
        }
        let changed = |(name, monthly_s): (&str, u64)| {
            let pool = account.contracts.pools.get(name).copied().unwrap_or_default();
            let earned_s = account.pooled_until(&pool, common.time).unwrap_or(0);
            let changed = common.time.max(pool.changed);
            (pool.monthly_s != monthly_s)
                .then(|| (name.to_owned(), Pool { monthly_s, changed, earned_s, ..pool }))
        };
        let changed: OrdMap<String, Pool> = wanted.into_iter().filter_map(changed).collect();
        if !changed.is_empty()
            && let Some(account) = self.accounts.get_mut(&tenant)
        {
            account.contracts.pools.extend(changed);
        }
    }

    /// The bundles that cover a number, each with the seconds that no call has used or reserved.
    pub(in crate::billing) fn unused_bundles<'a>(
        &self,
        common: &'a Common,
        tenant: TenantId,
        to: Destination<'_>,
    ) -> Vec<(&'a str, u32)> {
        let rules = common.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
        let home = rules.map_or("", |rules| &rules.country);
        let mut found: Vec<(&str, u32)> = Vec::new();
        for bundle in MinuteBundle::of(common, tenant).filter(|one| one.covers(to, home)) {
            let mut all = self.accounts.get(&tenant).into_iter().flat_map(Account::bundles);
            let left = all
                .find(|one| one.name == bundle.name)
                .map_or(0, |one| one.seconds.saturating_sub(one.used_s));
            let reserved = self.reserved_bundles.get(&(tenant, bundle.name.clone())).copied().unwrap_or(0);
            if found.iter().all(|(name, _)| *name != bundle.name) {
                found.push((
                    &bundle.name,
                    left.saturating_sub(reserved.into()).try_into().unwrap_or(u32::MAX),
                ));
            }
        }
        found
    }
}

#[cfg(test)]
mod tests;
