//! The dial plan: tells the tenant's own numbers and DIDs from external numbers.

use tandem_state::config::{Extension, Number, NumberTarget};
pub(crate) use tandem_state::e164;
use tandem_state::emergency::numbers;
use tandem_state::numbers::dial_plan::{self, ExternalNumber};
use tandem_state::{State, TenantId};

/// Whether a Request-URI host addresses this tenant: its domain, an alias, a shared host or, for phones configured
/// without a domain, an IP address or a node's advertised name.
/// Any other domain, including another tenant's, is foreign.
pub(crate) fn is_tenant_host(state: &State, tenant: TenantId, host: &str) -> bool {
    if let Some((owner, _)) = state.tenant_by_domain(host) {
        return owner == tenant;
    }
    let bare = host.trim_matches(['[', ']']);
    bare.is_empty()
        || state.tenant(tenant).is_some_and(|config| config.has_further_host(host))
        || bare.parse::<std::net::IpAddr>().is_ok()
        || state.nodes.records().values().any(|n| n.sip_advertise == host)
}

/// Strips a trailing `#` from a number.
pub(crate) fn without_hash(dialled: &str) -> &str {
    let number = dialled.strip_suffix('#').unwrap_or(dialled);
    let is_number = number.len() > 1 && number.bytes().all(|b| b.is_ascii_digit() || b == b'+' || b == b'*');
    if is_number { number } else { dialled }
}

/// The number that an outbound call to `dialled` has, with its outbound rule. `None` for the tenant's own numbers. An
/// emergency number stays as it was dialled.
pub(super) fn external<'a>(state: &'a State, tenant: TenantId, dialled: &str) -> Option<ExternalNumber<'a>> {
    if state.is_emergency(tenant, dialled) {
        return Some(emergency_number(state, tenant, dialled));
    }
    let is_own_did = |number: &str| number.starts_with('+') && own_number(state, tenant, number).is_some();
    dial_plan::external(state, tenant, dialled).filter(|found| !is_own_did(&found.number))
}

/// An emergency number as it was dialled. A rule that matches it cannot change it, and only puts its trunks first.
pub(super) fn emergency_number<'a>(state: &'a State, tenant: TenantId, dialled: &str) -> ExternalNumber<'a> {
    let rule_for = |number: &str| Some(state.tenant(tenant)?.matching_rule(number)?.0);
    let rule = rule_for(dialled).or_else(|| rule_for(numbers::resolve(state, tenant, dialled)?));
    ExternalNumber { number: dialled.to_owned(), rule }
}

/// Like [`external`], without the rule.
pub(crate) fn external_number(state: &State, tenant: TenantId, dialled: &str) -> Option<String> {
    external(state, tenant, dialled).map(|found| found.number)
}

/// The E.164 form of `dialled`, which may be one of the tenant's DIDs. An internal number with those digits comes
/// first.
pub(super) fn public_number(state: &State, tenant: TenantId, dialled: &str) -> Option<String> {
    dial_plan::external(state, tenant, dialled)
        .map(|found| found.number)
        .filter(|number| number.starts_with('+'))
}

/// One of the tenant's own numbers.
pub(super) fn own_number<'a>(state: &'a State, tenant: TenantId, number: &str) -> Option<&'a Number> {
    state.find(tenant, number)
}

/// The tenant's DID or internal number with these digits, if it leads to an extension.
pub(super) fn extension_behind<'a>(
    view: &'a State,
    tenant: TenantId,
    number: &str,
) -> Option<(&'a str, &'a Extension)> {
    let did = public_number(view, tenant, number);
    let own = own_number(view, tenant, did.as_deref().unwrap_or(number))?;
    let NumberTarget::Extension(extension) = &own.to else { return None };
    Some((own.number.as_str(), view.extension(tenant, extension)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ten_digit_extension_comes_before_a_north_american_number() {
        use tandem_state::config::{ConfigChange, DialRules, Extension, Tenant};
        let (mut state, acme) = (crate::fixture::state(), TenantId(1));
        let rules = DialRules { country: "1".into(), national: "1".into(), ..DialRules::default() };
        let tenant = Tenant { dial_rules: Some(rules), ..state.tenant(acme).unwrap().clone() };
        let extension =
            Extension { number: "4155550123".into(), ..state.extension(acme, "101").unwrap().clone() };
        let changes = vec![ConfigChange::tenant(tenant), ConfigChange::put("acme", extension)];
        crate::fixture::apply(&mut state, 2_000, tandem_state::Command::Configure { changes });
        assert_eq!(external_number(&state, acme, "4155550123"), None);
        assert_eq!(external_number(&state, acme, "14155550123").as_deref(), Some("+14155550123"));
        assert_eq!(external_number(&state, acme, "4155550124").as_deref(), Some("+14155550124"));
    }
}
