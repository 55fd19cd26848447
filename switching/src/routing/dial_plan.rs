//! The dial plan: normalises dialled digits to E.164, and tells the tenant's own numbers and DIDs from external
//! numbers.

use tandem_state::config::{DialRules, Number};
use tandem_state::{State, TenantId, without_national_prefix};

/// Whether a Request-URI host addresses this tenant: its domain or, for phones configured without a domain, an IP
/// address or a node's advertised name. Any other domain, including another tenant's, is foreign.
pub(crate) fn is_tenant_host(state: &State, tenant: TenantId, host: &str) -> bool {
    if let Some((owner, _)) = state.tenant_by_domain(host) {
        return owner == tenant;
    }
    let bare = host.trim_matches(['[', ']']);
    bare.is_empty()
        || bare.parse::<std::net::IpAddr>().is_ok()
        || state.nodes.records.values().any(|n| n.sip_advertise == host)
}

/// The minimum length of a national number that is dialled without a prefix.
const UNPREFIXED_DIGITS_MIN: usize = 8;

/// Strips a trailing `#` from a number.
pub(crate) fn without_hash(dialled: &str) -> &str {
    let number = dialled.strip_suffix('#').unwrap_or(dialled);
    let is_number = number.len() > 1 && number.bytes().all(|b| b.is_ascii_digit() || b == b'+');
    if is_number { number } else { dialled }
}

/// The E.164 form of `dialled`. `None` for an extension, a feature code or an invalid number.
pub(crate) fn e164(rules: Option<&DialRules>, dialled: &str) -> Option<String> {
    without_national_prefix(&with_calling_code(rules, dialled)?)
}

fn with_calling_code(rules: Option<&DialRules>, dialled: &str) -> Option<String> {
    if dialled.starts_with('+') {
        return Some(dialled.to_owned());
    }
    let rules = rules?;
    let prefixed = |prefix: &str| {
        let rest = dialled.strip_prefix(prefix)?;
        (!prefix.is_empty() && rest.len() >= 5).then_some(rest)
    };
    if let Some(rest) = prefixed(&rules.international) {
        return Some(format!("+{rest}"));
    }
    // Where a country has no national prefix (Denmark, ten-digit dialling in North America), anything longer than an
    // extension is a national number.
    let bare = || {
        let is_long = dialled.len() >= UNPREFIXED_DIGITS_MIN && dialled.bytes().all(|b| b.is_ascii_digit());
        (rules.national.is_empty() && !rules.country.is_empty() && is_long).then_some(dialled)
    };
    prefixed(&rules.national).or_else(bare).map(|rest| format!("+{}{rest}", rules.country))
}

/// The E.164 form of `dialled`, unless it is one of the tenant's own numbers. An emergency number is returned
/// unchanged.
pub(crate) fn external_number(state: &State, tenant: TenantId, dialled: &str) -> Option<String> {
    if state.is_emergency(tenant, dialled) {
        return Some(dialled.to_owned());
    }
    let rules = state.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
    e164(rules, dialled).filter(|number| own_number(state, tenant, number).is_none())
}

/// One of the tenant's own numbers.
pub(super) fn own_number<'a>(state: &'a State, tenant: TenantId, number: &str) -> Option<&'a Number> {
    state.find(tenant, number)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn british() -> DialRules {
        DialRules {
            country: "44".into(),
            international: "00".into(),
            national: "0".into(),
            emergency: vec!["999".into()],
        }
    }

    #[test]
    fn dialled_digits_become_e164_by_the_tenants_rules() {
        let rules = british();
        let rules = Some(&rules);
        assert_eq!(e164(rules, "02075866660").as_deref(), Some("+442075866660"));
        assert_eq!(e164(rules, "0049301234567").as_deref(), Some("+49301234567"));
        assert_eq!(e164(rules, "+33123456789").as_deref(), Some("+33123456789"));
        assert_eq!(e164(rules, "0049015112345678").as_deref(), Some("+4915112345678"));
        assert_eq!(e164(rules, "+44007400123456"), None);
        assert_eq!(e164(rules, "101"), None);
        assert_eq!(e164(None, "02075866660"), None);
        let russian = DialRules { country: "7".into(), national: "8".into(), ..british() };
        assert_eq!(e164(Some(&russian), "+78121234567").as_deref(), Some("+78121234567"));
        let danish = DialRules { country: "45".into(), national: String::new(), ..british() };
        assert_eq!(e164(Some(&danish), "33123456").as_deref(), Some("+4533123456"));
        assert_eq!(e164(Some(&danish), "1001"), None);
    }
}
