//! Checks a tenant's settings for emergency calls. `apply` uses none of this.

use std::collections::BTreeMap;

use tandem_callflow::{Message, Reason, ReasonCode, message};

use super::numbers;
use crate::bounds::invalid;
use crate::config::{AnyResource, ConfigChange, Extension, Kind, Location, Number};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// The references that run against the order in which resources are created, and lead nowhere. Each is a field and why
/// it is wrong.
fn broken_references(state: &State, tenant: TenantId) -> Vec<(String, Message)> {
    let Some(config) = state.tenant(tenant) else { return Vec::new() };
    let (name, lacks_did) = (&config.name, |did: &&String| state.find::<Number>(tenant, did).is_none());
    let no_did = |did: &String| {
        message!(names_foreign_did(number = did), "names {did}, which is not a DID of the tenant")
    };
    let main = config
        .main_number
        .as_ref()
        .filter(lacks_did)
        .map(|did| (format!("tenant {name} main_number"), no_did(did).with("setting", &"main_number")));
    let default =
        config.default_location.as_ref().filter(|one| state.find::<Location>(tenant, one).is_none());
    let default = default.map(|one| {
        (
            format!("tenant {name} default_location"),
            message!(missing(name = one), "names {one}, which is not a location")
                .with("setting", &"default_location"),
        )
    });
    let callbacks = state.all_of::<Location>(tenant).filter(|location| lacks_did(&&location.callback));
    let callbacks = callbacks.map(|one| {
        let why = no_did(&one.callback)
            .with("noun", &"location")
            .with("key", &one.name)
            .with("setting", &"callback");
        (format!("location {name}/{} callback", one.name), why)
    });
    let trunks = crate::trunks::trunk::owner::unusable_trunks(state, config);
    let mut all = Vec::from_iter(main.into_iter().chain(default).chain(callbacks).chain(trunks));
    all.sort_by(|one, other| (&one.0, &one.1.text).cmp(&(&other.0, &other.1.text)));
    all.dedup();
    all
}

/// The tenant in which a change can break such a reference.
pub fn affected_tenant(change: &ConfigChange) -> Option<&str> {
    match change {
        ConfigChange::Put { resource: AnyResource::Tenant(tenant), .. } => {
            let has_trunks = tenant.named_trunks().next().is_some();
            (tenant.main_number.is_some() || tenant.default_location.is_some() || has_trunks)
                .then_some(&tenant.name)
        }
        ConfigChange::Put { tenant, resource: AnyResource::Location(_) }
        | ConfigChange::Remove { tenant, kind: Kind::Location | Kind::Number, .. } => Some(tenant),
        _ => None,
    }
}

/// Refuses changes of this tenant that break such a reference. Only the end result of all changes can be checked.
pub fn check_references(before: &State, after: &State, name: &str) -> Result<(), Refusal> {
    let Some((tenant, _)) = after.tenant_by_name(name) else { return Ok(()) };
    let known = broken_references(before, tenant);
    let new = broken_references(after, tenant).into_iter().find(|broken| !known.contains(broken));
    new.map_or(Ok(()), |(field, why)| {
        Err(invalid(field, Reason::of(ReasonCode::WrongState, why.between("", " after this change"))))
    })
}

/// The internal numbers of a tenant that are emergency numbers too.
pub fn clashes(state: &State, tenant: TenantId) -> Vec<Message> {
    let Some((config, rules)) = state.tenant(tenant).and_then(|one| Some((one, one.dial_rules.as_ref()?)))
    else {
        return Vec::new();
    };
    let describe = |(number, is_emergency): (String, bool)| {
        let both = format!("tenant {}: {number} is an emergency number and an internal number", config.name);
        match is_emergency {
            true => message!(
                hidden_by_emergency_number(number),
                "{both}, so the internal number cannot be dialled"
            ),
            false => message!(
                hides_emergency_number(number),
                "{both}, and reaches the internal number instead of the emergency service"
            ),
        }
    };
    numbers::clashes(state, tenant, rules).into_iter().map(describe).collect()
}

/// The locations that share a network, which then cannot tell them apart.
fn shared_networks(state: &State, tenant: TenantId, name: &str) -> Vec<Message> {
    let (mut first_with, mut warnings) = (BTreeMap::new(), Vec::new());
    for location in state.all_of::<Location>(tenant) {
        let firsts = location
            .networks
            .iter()
            .map(|network| (network, *first_with.entry(network.to_string()).or_insert(&location.name)));
        if let Some((network, first)) = firsts.filter(|(_, first)| **first != location.name).last() {
            warnings.push(message!(
                shared_network(first, second = location.name, network),
                "tenant {name}: locations {first} and {} both have the network {network}, so emergency calls from \
                 there present {first} unless the device or extension names the other",
                location.name
            ));
        }
    }
    warnings
}

/// The warning for a tenant that has emergency numbers, and no trunk with an address for them.
pub fn missing_route(state: &State, tenant: TenantId) -> Option<Message> {
    let config = state.tenant(tenant).filter(|config| config.dial_rules.is_some())?;
    let mut trunks = state.index().trunks.shared().chain(state.index().trunks.of_tenant(&config.name));
    let has_route =
        trunks.any(|trunk| trunk.takes_emergency_calls(config) && trunk.proxies().next().is_some());
    (!has_route).then(|| {
        message!(
            no_emergency_route,
            "tenant {}: emergency calls have no route: add a trunk with a proxy and prefixes",
            config.name
        )
    })
}

/// All that is wrong with a tenant's emergency calls.
pub fn warnings(state: &State, tenant: TenantId) -> Vec<Message> {
    let Some(config) = state.tenant(tenant) else { return Vec::new() };
    let (name, extensions) = (&config.name, || state.all_of::<Extension>(tenant));
    if extensions().next().is_none() && state.resold_by(name).next().is_some() {
        return Vec::new();
    }
    let mut warnings = clashes(state, tenant);
    warnings.extend(shared_networks(state, tenant, name));
    if config.dial_rules.is_none() {
        warnings.push(message!(
            no_emergency_numbers,
            "tenant {name} has no emergency numbers: set dial_rules with its country"
        ));
    }
    warnings.extend(missing_route(state, tenant));
    if state.all_of::<Location>(tenant).next().is_none() {
        warnings.push(message!(
            no_locations,
            "tenant {name} has no location for emergency calls: add one under locations"
        ));
    } else if config.default_location.is_none()
        && let Some(one) = extensions().find(|one| one.location.is_none())
    {
        let number = &one.number;
        warnings.push(message!(
            no_location_of(extension = number),
            "tenant {name}: extension {number} has no location for emergency calls: set default_location"
        ));
    }
    warnings.extend(
        broken_references(state, tenant)
            .into_iter()
            .map(|(field, why)| why.between(&format!("{field} "), "")),
    );
    warnings
}
