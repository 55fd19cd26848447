//! Public service numbers: short numbers such as 988 or 116123, which reach the carrier as they are (decision 0116).

use super::dial_plan::{self, ExternalNumber};
use super::region::Region;
use crate::config::{CodeTable, Common, CountryNumbers, NightMode, Tenant};
use crate::ids::TenantId;

/// The cost class of a service number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServiceCost {
    /// Crisis lines are among these, so nothing about money or permissions stops the call.
    Free,
    /// It needs a rate.
    Charged,
    /// It needs a rate and the class `premium`.
    Premium,
}

/// The cost, if `number` is one of the tenant's service numbers.
pub fn cost(common: &Common, tenant: &Tenant, number: &str) -> Option<ServiceCost> {
    let (listed, region) = (tenant.dial_rules.as_ref()?.service_numbers.as_ref(), Region::of(common, tenant));
    let known = region.and_then(|region| {
        let all = [
            (&region.free, ServiceCost::Free),
            (&region.charged, ServiceCost::Charged),
            (&region.premium, ServiceCost::Premium),
        ];
        all.into_iter().find(|(numbers, _)| numbers.has(number)).map(|(_, cost)| cost)
    });
    let added = CountryNumbers::of(common, tenant).into_iter().flat_map(|own| [&own.free, &own.emergency]);
    let known = if added.flatten().any(|one| one == number) { Some(ServiceCost::Free) } else { known };
    match listed {
        Some(listed) => listed.iter().any(|one| one == number).then(|| known.unwrap_or(ServiceCost::Charged)),
        // Short numbers that the tenant lacks may be extensions of its old system.
        None if tenant.fallback_trunk.is_some() => None,
        None => known.filter(|cost| *cost != ServiceCost::Premium),
    }
}

pub fn is_free(common: &Common, tenant: TenantId, number: &str) -> bool {
    common.tenant(tenant).and_then(|config| cost(common, config, number)) == Some(ServiceCost::Free)
}

/// The service number that a user means by `dialled`. Any other meaning of those digits comes first.
pub fn dialled(common: &Common, tenant: TenantId, dialled: &str) -> Option<ExternalNumber<'static>> {
    let config = common.tenant(tenant)?;
    let behind_prefix = config.outside_prefix.as_deref().and_then(|prefix| dialled.strip_prefix(prefix));
    let by_rule = config.matching_rule(dialled).map(|(_, rewritten)| rewritten);
    let spellings = [Some(dialled), behind_prefix, by_rule.as_deref()];
    let number = spellings.into_iter().flatten().find(|number| cost(common, config, number).is_some())?;
    let has_other_meaning = common.is_emergency(tenant, dialled)
        || dial_plan::is_internal(common, tenant, dialled)
        || dial_plan::external(common, tenant, dialled).is_some()
        || CodeTable::of(common, tenant).find(dialled).is_some()
        || NightMode::with_code(common, tenant, dialled).is_some();
    (!has_other_meaning).then(|| ExternalNumber { number: number.to_owned(), rule: None })
}

#[cfg(test)]
mod tests {
    use super::ServiceCost::{Charged, Free, Premium};
    use super::*;
    use crate::config::DialRules;

    fn cost(tenant: &Tenant, number: &str) -> Option<ServiceCost> {
        super::cost(&crate::fixture::started().at_version(7), tenant, number)
    }

    fn tenant(country: &str, timezone: &str, listed: Option<&[&str]>) -> Tenant {
        let service_numbers = listed.map(|all| all.iter().map(|one| (*one).to_owned()).collect());
        let rules = DialRules { country: country.into(), service_numbers, ..DialRules::default() };
        Tenant { dial_rules: Some(rules), timezone: timezone.into(), ..Tenant::default() }
    }

    #[test]
    fn the_calling_code_and_the_time_zone_choose_the_numbers() {
        for (country, timezone, number, expected) in [
            ("1", "UTC", "988", Some(Free)),
            ("1", "America/Toronto", "711", Some(Free)),
            ("1", "America/Chicago", "311", Some(Charged)),
            ("1", "America/Port_of_Spain", "711", None),
            ("44", "Europe/London", "116123", Some(Free)),
            ("44", "Europe/London", "11612X", None),
            ("44", "Europe/London", "988", None),
            ("33", "Europe/Paris", "3114", Some(Free)),
            ("33", "Europe/Paris", "3919", Some(Free)),
            ("41", "Europe/Zurich", "145", Some(Free)),
            ("47", "Europe/Oslo", "02000", Some(Charged)),
        ] {
            assert_eq!(cost(&tenant(country, timezone, None), number), expected, "{number} in {timezone}");
        }
    }

    #[test]
    fn a_premium_number_needs_a_list_and_a_list_replaces_the_defaults() {
        assert_eq!(cost(&tenant("33", "UTC", None), "3639"), None);
        let listed = tenant("33", "UTC", Some(&["3639", "3114", "555"]));
        let costs = ["3639", "3114", "555", "115"].map(|number| cost(&listed, number));
        assert_eq!(costs, [Some(Premium), Some(Free), Some(Charged), None]);
    }
}
