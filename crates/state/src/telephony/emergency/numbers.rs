//! The emergency numbers of a tenant.

use tandem_callflow::reason;

use crate::config::{Common, CountryNumbers, DialRules, Number, SharedMailbox, Tenant, ValidationError};
use crate::emergency::legacy;
use crate::ids::TenantId;
use crate::numbers::region::Region;
use crate::tables::State;

/// The numbers that a calling code has in every state machine version. 933 tests an address in North America.
fn of_country(code: &str) -> &'static [&'static str] {
    match code {
        "1" => &["911", "933"],
        "7" => &["112", "101", "102", "103"],
        "20" => &["122", "123", "180", "112"],
        "27" => &["10111", "10177", "112"],
        "30" => &["112", "100", "166", "199"],
        "32" => &["112", "100", "101"],
        "33" => &["112", "15", "17", "18"],
        "34" => &["112", "061", "080", "091"],
        "36" => &["112", "104", "105", "107"],
        "39" => &["112", "113", "115", "118"],
        "41" => &["112", "117", "118", "144"],
        "43" => &["112", "122", "133", "144"],
        "44" => &["999", "112"],
        "47" => &["112", "110", "113"],
        "48" => &["112", "997", "998", "999"],
        "49" => &["112", "110"],
        "52" => &["911"],
        "54" => &["911", "100", "101", "107"],
        "55" => &["190", "192", "193"],
        "56" => &["131", "132", "133"],
        "57" => &["123"],
        "60" => &["999", "112"],
        "61" => &["000", "112"],
        "62" => &["112", "110", "113", "118", "119"],
        "63" => &["911"],
        "64" => &["111"],
        "65" => &["999", "995"],
        "66" => &["191", "199", "1669"],
        "81" => &["110", "118", "119"],
        "82" => &["112", "119"],
        "86" => &["110", "119", "120"],
        "91" => &["112", "100", "101", "102"],
        "254" => &["999", "112"],
        "352" => &["112", "113"],
        "353" => &["112", "999"],
        "380" => &["112", "101", "102", "103"],
        "420" => &["112", "150", "155", "158"],
        "421" => &["112", "150", "155", "158"],
        "852" => &["999"],
        "886" => &["110", "119"],
        "966" => &["911", "999", "997", "998"],
        "971" => &["999", "998", "997"],
        "972" => &["100", "101", "102"],
        _ => &["112"],
    }
}

/// The digits that people dial for an outside line, from habit. In North America, 0 is the operator.
fn outside_line_prefixes(rules: &DialRules) -> &'static [&'static str] {
    if rules.country == "1" { &["9"] } else { &["9", "0"] }
}

/// The emergency numbers that the rules list, or else those of their calling code. Only these keep a tenant from using
/// the same digits for something else.
pub fn of_rules(rules: &DialRules) -> impl Iterator<Item = &str> {
    let defaults = if rules.emergency.is_empty() { of_country(&rules.country) } else { &[] };
    rules.emergency.iter().map(String::as_str).chain(defaults.iter().copied())
}

/// All emergency numbers of a tenant: [`of_rules`], and without a list the further ones of its region and its provider.
pub fn of_tenant<'a>(common: &'a Common, config: &'a Tenant) -> impl Iterator<Item = &'a str> + use<'a> {
    let rules = config.dial_rules.as_ref();
    let has_region =
        rules.is_some_and(|rules| rules.emergency.is_empty()) && !legacy::knows_no_regions(common);
    let region = has_region.then(|| Region::of(common, config)).flatten();
    let is_further =
        move |number: &&str| !rules.is_some_and(|rules| of_country(&rules.country).contains(number));
    let further = region.into_iter().flat_map(|region| &region.emergency).map(|number| -> &'a str { number });
    let added =
        CountryNumbers::of(common, config).filter(|_| has_region).into_iter().flat_map(|own| &own.emergency);
    let added = added
        .map(String::as_str)
        .filter(move |one| region.is_none_or(|own| own.emergency.iter().all(|known| known != one)));
    rules.into_iter().flat_map(of_rules).chain(further.chain(added).filter(is_further))
}

/// Whether `dialled` is an emergency number that a tenant must not use for something else.
pub fn is_reserved(common: &Common, tenant: TenantId, dialled: &str) -> bool {
    let rules = common.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
    let number = resolve(common, tenant, dialled);
    rules
        .zip(number)
        .is_some_and(|(rules, number)| of_rules(rules).any(|one| one == number || one == dialled))
}

/// The number for the carrier, if `dialled` is an emergency number of the tenant. A listed number always is one, also
/// behind the tenant's `outside_prefix`. A country's default, a number behind a usual outside-line prefix, or one that
/// an outbound rule makes, is one unless it is an internal number.
pub fn resolve<'a>(common: &'a Common, tenant: TenantId, dialled: &'a str) -> Option<&'a str> {
    let config = common.tenant(tenant)?;
    let rules = config.dial_rules.as_ref()?;
    let is_listed = rules.emergency.iter().any(|number| number == dialled);
    if legacy::knows_only_listed_numbers(common) {
        return is_listed.then_some(dialled);
    }
    let is_known = |number: &str| of_tenant(common, config).any(|known| known == number);
    let is_national = |number: &str| of_country(&rules.country).contains(&number);
    let rest = config.outside_prefix.as_deref().and_then(|prefix| dialled.strip_prefix(prefix));
    let usual = outside_line_prefixes(rules).iter().filter_map(|prefix| dialled.strip_prefix(prefix));
    let mut bare = rest.into_iter().chain(usual);
    if is_listed {
        return Some(bare.find(|bare| is_national(bare) && !is_national(dialled)).unwrap_or(dialled));
    }
    if rest.is_some_and(|rest| rules.emergency.iter().any(|number| number == rest)) {
        return rest;
    }
    let number =
        Some(dialled).filter(|dialled| is_known(dialled)).or_else(|| bare.find(|bare| is_known(bare)));
    let number =
        number.or_else(|| by_rule(common, config, dialled)).or_else(|| by_rule(common, config, rest?))?;
    let is_further = of_rules(rules).all(|known| known != number);
    let is_mailbox = || common.find::<SharedMailbox>(tenant, dialled).is_some();
    let is_taken = is_internal(common, tenant, dialled) || (is_further && is_mailbox());
    (!is_taken).then_some(number)
}

/// The emergency number that an outbound rule makes of `dialled`. A call's E.164 number never counts as one.
fn by_rule<'a>(common: &'a Common, config: &'a Tenant, dialled: &str) -> Option<&'a str> {
    let (_, rewritten) = config.matching_rule(dialled).filter(|_| !dialled.starts_with('+'))?;
    of_tenant(common, config).find(|known| *known == rewritten)
}

/// Refuses an emergency number in a field. Callers check only values that are new, so that a later change of the dial
/// rules does not keep a resource's other fields from changing.
pub(crate) fn check_not_emergency(
    common: &Common,
    tenant: TenantId,
    field: &'static str,
    number: &str,
) -> Result<(), ValidationError> {
    if is_reserved(common, tenant, number) {
        return Err(ValidationError::new(
            field,
            reason!(BadNumber as emergency_number, "must not use the emergency number {number}"),
        ));
    }
    Ok(())
}

fn is_internal(common: &Common, tenant: TenantId, number: &str) -> bool {
    common.extension(tenant, number).is_some() || common.find::<Number>(tenant, number).is_some()
}

/// The internal numbers that are emergency numbers too, each with whether a call to it is an emergency call.
pub(super) fn clashes(state: &State, tenant: TenantId, rules: &DialRules) -> Vec<(String, bool)> {
    let usual = outside_line_prefixes(rules);
    let own = state.tenant(tenant).and_then(|config| config.outside_prefix.as_deref());
    let own = own.filter(|own| usual.iter().all(|one| one != own));
    let prefixes = || own.into_iter().chain([""]).chain(usual.iter().copied());
    let numbers = state.tenant(tenant).into_iter().flat_map(|config| of_tenant(state, config));
    let all = numbers.flat_map(|number| prefixes().map(move |prefix| format!("{prefix}{number}")));
    let internal = all.filter(|number| {
        is_internal(state, tenant, number) || state.find::<SharedMailbox>(tenant, number).is_some()
    });
    internal.map(|number| (number.clone(), state.is_emergency(tenant, &number))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Command;
    use crate::config::{ConfigChange, Extension};
    use crate::fixture;

    fn state(country: &str, timezone: &str, version: u16) -> State {
        let mut state = fixture::leased().at_version(version);
        let dial_rules = Some(DialRules { country: country.into(), ..DialRules::default() });
        let acme =
            Tenant { dial_rules, timezone: timezone.into(), ..state.tenant(TenantId(1)).unwrap().clone() };
        let own = Extension { number: "990".into(), ..state.extension(TenantId(1), "101").unwrap().clone() };
        let changes = vec![ConfigChange::tenant(acme), ConfigChange::put("acme", own)];
        let applied = fixture::run(&mut state, fixture::propose(1, 900, Command::Configure { changes }));
        assert!(applied.outcomes.iter().all(Result::is_ok), "{:?}", applied.outcomes);
        state
    }

    #[test]
    fn a_region_adds_its_numbers_from_version_6_and_takes_none_away() {
        for (country, timezone, number, before, after) in [
            ("507", "America/Panama", "911", false, true),
            ("507", "America/Panama", "112", true, true),
            ("212", "Africa/Casablanca", "15", false, true),
            ("1", "America/Port_of_Spain", "999", false, true),
            ("1", "America/Port_of_Spain", "911", true, true),
            ("1", "America/Port_of_Spain", "990", false, false),
            ("1", "America/Barbados", "211", false, true),
            ("1", "America/New_York", "211", false, false),
        ] {
            let is_emergency = |version| state(country, timezone, version).is_emergency(TenantId(1), number);
            assert_eq!([5, 6].map(is_emergency), [before, after], "{number} in {timezone}");
        }
    }

    #[test]
    fn the_corrections_count_from_version_7() {
        for (country, number) in [("41", "145"), ("34", "062"), ("39", "114"), ("39", "1530"), ("421", "159")]
        {
            let is_emergency = |version| state(country, "UTC", version).is_emergency(TenantId(1), number);
            assert_eq!([6, 7].map(is_emergency), [false, true], "{number}");
        }
    }

    #[test]
    fn a_provider_adds_numbers_for_one_country() {
        let add = |state: &mut State, country: &str, emergency: &[&str]| {
            let emergency = emergency.iter().map(|one| (*one).to_owned()).collect();
            let added = CountryNumbers { country: country.into(), emergency, free: vec!["140".into()] };
            let changes = vec![ConfigChange::put("", added)];
            fixture::run(state, fixture::propose(1, 901, Command::Configure { changes })).outcomes[0].is_ok()
        };
        for (country, applies) in [("41", true), ("43", false)] {
            let mut state = state("41", "UTC", 7);
            assert!(add(&mut state, country, &["1414", "990", "145"]));
            let is_emergency = ["1414", "91414", "990"].map(|one| state.is_emergency(TenantId(1), one));
            assert_eq!(is_emergency, [applies, applies, false]);
            assert_eq!(crate::numbers::service::is_free(&state, TenantId(1), "140"), applies);
            let all = of_tenant(&state, state.tenant(TenantId(1)).unwrap());
            assert_eq!(all.filter(|one| *one == "145").count(), 1);
        }
        for (country, number) in [("+41", "12"), ("041", "12"), ("411", "12"), ("41", "1"), ("41", "14x")] {
            assert!(!add(&mut state("41", "UTC", 7), country, &[number]), "{country} {number}");
        }
    }

    #[test]
    fn a_regions_further_number_stays_free_for_a_ring_group() {
        let state = state("1", "America/New_York", 6);
        assert_eq!(["911", "112"].map(|number| is_reserved(&state, TenantId(1), number)), [true, false]);
    }
}
