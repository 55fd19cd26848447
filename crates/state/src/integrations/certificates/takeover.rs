//! Deletes a tenant's certificate when the operator gives its name to a node, a Teams trunk or a sign-up page. It would
//! otherwise precede the files of `[tls]`, and block the request of the page's owner.

use std::collections::{BTreeMap, BTreeSet};

use super::{CertificateKey, eligible_names, host_of};
use crate::config::{Kind, SignupPage, Trunk};
use crate::ids::TenantId;
use crate::tables::{Effect, ResourceChange, State};

/// The names by which phones, browsers or Teams reach the nodes, and those that the provider keeps certified.
pub(crate) fn providers_names(state: &State) -> BTreeSet<String> {
    let mut names: Vec<&str> = Vec::new();
    for node in state.nodes.records().values() {
        names.extend([node.sip_advertise.as_str(), host_of(&node.api_url)]);
        names.extend(node.public_provisioning_url().map(host_of));
    }
    let teams = state.index().trunks.shared().filter_map(|trunk| trunk.teams.as_deref());
    names.extend(teams.map(|teams| teams.fqdn.as_str()));
    let own = state.certificates.of_owner(TenantId::PROVIDER).map(|(key, _)| key);
    names.extend(own.filter(|key| state.certificates.is_wanted(&state.nodes, key)).map(|key| key.1.as_str()));
    names.into_iter().map(str::to_ascii_lowercase).collect()
}

/// The names for which a tenant can request a certificate.
pub fn requestable_names(state: &State, tenant: TenantId) -> Vec<String> {
    let taken = providers_names(state);
    eligible_names(&state.common, tenant).into_iter().filter(|name| !taken.contains(name)).collect()
}

/// Follows a change of the configuration. A tenant that is restored or imported brings its certificates.
pub(crate) fn follow_change(state: &mut State, change: ResourceChange<'_>) {
    let is_teams = |trunk: &Trunk| trunk.teams.is_some();
    if change.effect == Effect::Removed {
        return;
    }
    if change.kind == Kind::Tenant {
        let keys = state.certificates.of_owner(change.owner).map(|(key, _)| key.clone()).collect();
        remove_taken(state, keys);
    } else if change.kind == Kind::SignupPage
        || (change.kind == Kind::Trunk
            && state.find::<Trunk>(TenantId::PROVIDER, change.key).is_some_and(is_teams))
    {
        remove_taken_names(state);
    }
}

/// Deletes the tenants' certificates for all names that belong to the provider or to another owner's sign-up page.
pub(crate) fn remove_taken_names(state: &mut State) {
    let keys = state.certificates.by_name.keys().cloned().collect();
    remove_taken(state, keys);
}

fn remove_taken(state: &mut State, mut keys: Vec<CertificateKey>) {
    if keys.is_empty() {
        return;
    }
    let providers = providers_names(state);
    let mut page_owners: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for page in state.common.all_of::<SignupPage>(TenantId::PROVIDER) {
        page_owners.entry(host_of(&page.url).to_ascii_lowercase()).or_default().push(page.reseller.clone());
    }
    keys.retain(|(owner, name)| {
        let Some(tenant) = state.common.tenant(*owner) else { return false };
        providers.contains(name) || page_owners.get(name).is_some_and(|owners| !owners.contains(&tenant.name))
    });
    for key in &keys {
        state.certificates.by_name.remove(key);
    }
}
