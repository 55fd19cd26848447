//! Reads a dialled number by all of a tenant's settings (decision 0116). Every way of dialling asks [`external`].

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::dialled::e164;
use super::region::{Patterns, rows};
use crate::config::{CodeTable, Common, NightMode, Number, OutboundRule, Tenant, Trunk};
use crate::ids::TenantId;

/// The most digits that go to a trunk as they are. A longer number could be a PSTN number that nobody has classified.
const SHORT_DIGITS_MAX: usize = 6;
/// The length of a North American number in E.164 form.
const NANP_LENGTH: usize = "+12125550100".len();

/// A dialled number that is not an internal one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExternalNumber<'a> {
    /// In E.164 form, a service number, or a short number for the tenant's own trunks.
    pub number: String,
    pub rule: Option<&'a OutboundRule>,
}

impl ExternalNumber<'_> {
    /// The cost of a [service number](super::service), which is the only short number without a rule.
    pub fn service_cost(&self, common: &Common, tenant: TenantId) -> Option<super::service::ServiceCost> {
        let config = common.tenant(tenant).filter(|_| self.rule.is_none() && is_short(&self.number))?;
        super::service::cost(common, config, &self.number)
    }
}

/// Whether the text is a short code or an extension number of another system.
pub fn is_short(number: &str) -> bool {
    (1..=SHORT_DIGITS_MAX).contains(&number.len()) && number.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether an extension, a shared mailbox or an internal number has exactly these digits.
pub fn is_internal(common: &Common, tenant: TenantId, dialled: &str) -> bool {
    !dialled.starts_with('+')
        && (common.mailbox(tenant, dialled).is_some() || common.find::<Number>(tenant, dialled).is_some())
}

/// The number that `dialled` calls, which may be one of the tenant's DIDs. `None` for an internal number, a feature
/// code, or digits that lead nowhere. Callers look for an emergency number first.
pub fn external<'a>(common: &'a Common, tenant: TenantId, dialled: &str) -> Option<ExternalNumber<'a>> {
    let config = common.tenant(tenant)?;
    let found = match config.matching_rule(dialled) {
        Some((rule, rewritten)) => by_rule(common, config, rule, rewritten),
        None => behind_prefix(common, config, dialled).or_else(|| without_rule(common, config, dialled)),
    }?;
    let is_code = || {
        CodeTable::of(common, tenant).find(dialled).is_some()
            || NightMode::with_code(common, tenant, dialled).is_some()
    };
    (!is_internal(common, tenant, dialled) && !is_code()).then_some(found)
}

/// Whether a call to a number that is not the tenant's own can leave: as an external call, or by the fallback trunk.
pub fn leads_out(common: &Common, tenant: TenantId, dialled: &str) -> bool {
    external(common, tenant, dialled).is_some()
        || (is_short(dialled) && common.fallback_trunk(tenant).is_some())
}

impl Tenant {
    /// The first rule that matches, and the number that it makes.
    pub fn matching_rule(&self, dialled: &str) -> Option<(&OutboundRule, String)> {
        self.rules().iter().find_map(|rule| Some((rule, rule.rewrite(dialled)?)))
    }
}

fn by_rule<'a>(
    common: &Common,
    config: &Tenant,
    rule: &'a OutboundRule,
    rewritten: String,
) -> Option<ExternalNumber<'a>> {
    let is_own = |name: &String| {
        common.find::<Trunk>(TenantId::PROVIDER, name).is_some_and(|trunk| trunk.belongs_to(&config.name))
    };
    let short = || (is_short(&rewritten) && rule.trunks.iter().any(is_own)).then(|| rewritten.clone());
    let number =
        by_rules(config, &rewritten).or_else(short).or_else(|| unprefixed(common, config, &rewritten))?;
    Some(ExternalNumber { number, rule: Some(rule) })
}

fn behind_prefix<'a>(common: &Common, config: &'a Tenant, dialled: &str) -> Option<ExternalNumber<'a>> {
    let rest = dialled.strip_prefix(config.outside_prefix.as_deref()?)?;
    let found = match config.matching_rule(rest) {
        Some((rule, rewritten)) => by_rule(common, config, rule, rewritten),
        None => without_rule(common, config, rest),
    };
    // In 917 555 0100, the 9 is a part of the area code.
    found.filter(|found| !found.number.starts_with("+1") || found.number.len() == NANP_LENGTH)
}

/// A number that no rule matches as it was dialled. It takes the trunks of a rule for another of its spellings, so a
/// call from a contact list leaves like one that is dialled by hand.
fn without_rule<'a>(common: &Common, config: &'a Tenant, dialled: &str) -> Option<ExternalNumber<'a>> {
    let number = public(common, config, dialled)?;
    let rule_for = |spelling: &String| {
        let (rule, rewritten) = config.matching_rule(spelling)?;
        (public(common, config, &rewritten)? == number).then_some(rule)
    };
    let rule =
        if config.rules().is_empty() { None } else { spellings(config, &number).iter().find_map(rule_for) };
    Some(ExternalNumber { number, rule })
}

/// The ways in which the tenant's users dial an E.164 number.
fn spellings(config: &Tenant, number: &str) -> Vec<String> {
    let mut all = vec![number.to_owned()];
    if let Some((rules, digits)) = config.dial_rules.as_ref().zip(number.strip_prefix('+')) {
        match digits.strip_prefix(rules.country.as_str()) {
            Some(national) => all.extend([format!("{}{national}", rules.national), national.to_owned()]),
            None => all.push(format!("{}{digits}", rules.international)),
        }
    }
    let Some(prefix) = &config.outside_prefix else { return all };
    all.iter().flat_map(|one| [format!("{prefix}{one}"), one.clone()]).collect()
}

fn public(common: &Common, config: &Tenant, dialled: &str) -> Option<String> {
    by_rules(config, dialled).or_else(|| unprefixed(common, config, dialled))
}

/// The E.164 form of a local, national or international number.
fn by_rules(config: &Tenant, dialled: &str) -> Option<String> {
    let rules = config.dial_rules.as_ref();
    let local = || {
        let (rules, local) = rules.zip(config.local_dialing.as_deref())?;
        let has_prefix = |prefix: &String| !prefix.is_empty() && dialled.starts_with(prefix.as_str());
        let is_local = local.lengths.contains(&u32::try_from(dialled.len()).ok()?)
            && dialled.bytes().all(|byte| byte.is_ascii_digit())
            && !has_prefix(&rules.national)
            && !has_prefix(&rules.international);
        is_local.then(|| format!("+{}{}{dialled}", rules.country, local.area_code))
    };
    e164(rules, local().as_deref().unwrap_or(dialled))
}

/// The national numbers that take no prefix, by calling code. `data/unprefixed.py` describes the table.
static UNPREFIXED: LazyLock<BTreeMap<&str, Patterns>> = LazyLock::new(|| {
    let lines = rows(include_str!("../../../data/unprefixed.txt")).filter_map(|line| line.split_once(' '));
    lines.map(|(code, patterns)| (code, patterns.into())).collect()
});

/// The E.164 form of a number such as Australia's 1800 160 401. Short digits may be a service number, or an extension
/// of the tenant's old system.
fn unprefixed(common: &Common, config: &Tenant, dialled: &str) -> Option<String> {
    let country =
        &config.dial_rules.as_ref().filter(|_| !super::legacy::knows_no_corrections(common))?.country;
    let is_taken = || {
        is_short(dialled)
            && (config.fallback_trunk.is_some() || super::service::cost(common, config, dialled).is_some())
    };
    (UNPREFIXED.get(country.as_str())?.has(dialled) && !is_taken()).then(|| format!("+{country}{dialled}"))
}

#[cfg(test)]
mod tests;
