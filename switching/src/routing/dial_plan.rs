//! The dial plan: tells the tenant's own numbers and DIDs from external numbers.

use tandem_state::config::Number;
pub(crate) use tandem_state::e164;
use tandem_state::{State, TenantId};

/// Whether a Request-URI host addresses this tenant: its domain or, for phones configured without a domain, an IP
/// address or a node's advertised name. Any other domain, including another tenant's, is foreign.
pub(crate) fn is_tenant_host(state: &State, tenant: TenantId, host: &str) -> bool {
    if let Some((owner, _)) = state.tenant_by_domain(host) {
        return owner == tenant;
    }
    let bare = host.trim_matches(['[', ']']);
    bare.is_empty()
        || bare.parse::<std::net::IpAddr>().is_ok()
        || state.nodes.records().values().any(|n| n.sip_advertise == host)
}

/// Strips a trailing `#` from a number.
pub(crate) fn without_hash(dialled: &str) -> &str {
    let number = dialled.strip_suffix('#').unwrap_or(dialled);
    let is_number = number.len() > 1 && number.bytes().all(|b| b.is_ascii_digit() || b == b'+' || b == b'*');
    if is_number { number } else { dialled }
}

/// The E.164 form of `dialled`, unless it is one of the tenant's own numbers. An emergency number is returned
/// unchanged.
pub(crate) fn external_number(state: &State, tenant: TenantId, dialled: &str) -> Option<String> {
    if state.is_emergency(tenant, dialled) {
        return Some(dialled.to_owned());
    }
    public_number(state, tenant, dialled).filter(|number| own_number(state, tenant, number).is_none())
}

/// The E.164 form of `dialled` by the tenant's dial rules. Where ten digits may be dialled without the national prefix,
/// an extension or internal number with those digits comes first.
pub(super) fn public_number(state: &State, tenant: TenantId, dialled: &str) -> Option<String> {
    let rules = state.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
    let lacks_prefix = rules.is_some_and(|rules| rules.country == "1" && rules.national == "1")
        && dialled.starts_with(|first| matches!(first, '2'..='9'));
    let is_internal =
        || state.mailbox(tenant, dialled).is_some() || own_number(state, tenant, dialled).is_some();
    e164(rules, dialled).filter(|_| !(lacks_prefix && is_internal()))
}

/// One of the tenant's own numbers.
pub(super) fn own_number<'a>(state: &'a State, tenant: TenantId, number: &str) -> Option<&'a Number> {
    state.find(tenant, number)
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
