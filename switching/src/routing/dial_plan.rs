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
        || state.nodes.records.values().any(|n| n.sip_advertise == host)
}

/// Strips a trailing `#` from a number.
pub(crate) fn without_hash(dialled: &str) -> &str {
    let number = dialled.strip_suffix('#').unwrap_or(dialled);
    let is_number = number.len() > 1 && number.bytes().all(|b| b.is_ascii_digit() || b == b'+');
    if is_number { number } else { dialled }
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
