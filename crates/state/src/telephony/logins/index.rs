//! Finds the tenant of an alias, and the extension or device of a user name.
//!
//! A tenant's own scope lists only the extensions whose challenge is not the usual one, so a tenant without logins and
//! shared hosts has no rows. The rows are ordered by a hash of the name, which lets [`LoginIndex::sample`] pick one.

use std::any::Any;

use sha2::{Digest, Sha256};

use super::hosts::normalized;
use crate::config::{Common, Device, Extension, ResourceTable, Resources, Rows, Tenant};
use crate::ids::TenantId;
use crate::shares::Share;
use crate::tables::{Counts, OrdMap};

/// The user names that are valid at a host.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// Those of the tenant whose domain or alias the host is.
    Tenant(TenantId),
    /// Those of all tenants that share this host.
    Shared(String),
}

impl Scope {
    pub fn of(common: &Common, host: &str) -> Option<Scope> {
        if let Some((tenant, _)) = common.tenant_by_domain(host) {
            return Some(Scope::Tenant(tenant));
        }
        let host = normalized(host);
        let (tenant, is_shared) = common.index().logins.tenants_at(&host).next()?;
        Some(if is_shared { Scope::Shared(host) } else { Scope::Tenant(tenant) })
    }
}

/// The kind of account that a user name identifies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum NameKind {
    /// An entry of an extension's `logins`.
    Login,
    /// The number of an extension that has a password.
    Number,
    /// The MAC address of a device.
    Device,
    /// The number of an extension without a password. Phones use it only as their address of record, so the tenants of
    /// a shared host can all have it.
    Address,
}

/// A user name in a scope.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Name {
    scope: Scope,
    hash: u64,
    pub text: String,
    pub kind: NameKind,
    pub tenant: TenantId,
    /// The extension's number, or the device's MAC address.
    pub holder: String,
}

impl Name {
    /// The lower bound of the names with this hash.
    fn first(scope: &Scope, hash: u64) -> Name {
        let (text, holder) = Default::default();
        Name { scope: scope.clone(), hash, text, kind: NameKind::Login, tenant: TenantId(0), holder }
    }
}

fn hash_of(text: &str) -> u64 {
    Sha256::digest(text.as_bytes()).iter().take(8).fold(0, |hash, byte| (hash << 8) | u64::from(*byte))
}

/// A user name of a resource, its kind, and the resource's key.
pub(super) type OwnName<'a> = (&'a str, NameKind, &'a str);

/// The user names of an extension or a device.
pub(super) fn names_of(one: &dyn Any) -> Vec<OwnName<'_>> {
    if let Some(device) = one.downcast_ref::<Device>() {
        return vec![(device.mac.as_str(), NameKind::Device, device.mac.as_str())];
    }
    let Some(extension) = one.downcast_ref::<Extension>() else { return Vec::new() };
    let number = extension.number.as_str();
    let kind = if extension.secret.is_none() { NameKind::Address } else { NameKind::Number };
    let logins = extension.logins().iter().map(|login| (login.username.as_str(), NameKind::Login, number));
    logins.chain(extension.login(number).is_none().then_some((number, kind, number))).collect()
}

/// The user names of all of a tenant's extensions and devices.
pub(super) fn names_in(config: &Resources, tenant: TenantId) -> Vec<OwnName<'_>> {
    let extensions = rows_of(&config.extensions, tenant).flat_map(|one| names_of(one));
    extensions.chain(rows_of(&config.devices, tenant).flat_map(|one| names_of(one))).collect()
}

fn rows_of<T: ResourceTable>(rows: &Rows<T>, tenant: TenantId) -> impl Iterator<Item = &T> {
    rows.range((tenant, String::new())..).take_while(move |((of, _), _)| *of == tenant).map(|(_, one)| one)
}

/// Whether a challenge for the extension can differ from one with the tenant's domain and both algorithms.
fn is_unusual(extension: &Extension) -> bool {
    let (secret, is_restricted) = (&extension.secret, extension.auth.is_some());
    is_restricted || extension.logins.is_some() || secret.md5.is_empty() || secret.sha256.is_empty()
}

/// A part of the configuration's index. It can hold collisions, which exist while a command's changes are made.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LoginIndex {
    /// The aliases and shared hosts, each with whether it is shared.
    hosts: OrdMap<(String, TenantId), bool>,
    names: OrdMap<Name, ()>,
    /// How many extensions each tenant's own scope lists.
    listed: OrdMap<TenantId, u32>,
}

impl LoginIndex {
    /// The tenants that have this alias or shared host, each with whether it shares the host.
    pub fn tenants_at(&self, host: &str) -> impl Iterator<Item = (TenantId, bool)> {
        let rows = self.hosts.range((host.to_owned(), TenantId(0))..=(host.to_owned(), TenantId(u32::MAX)));
        rows.map(|((_, tenant), is_shared)| (*tenant, *is_shared))
    }

    /// Whether every challenge in the scope has the tenant's domain and both algorithms.
    pub fn is_uniform(&self, scope: &Scope) -> bool {
        matches!(scope, Scope::Tenant(tenant) if !self.listed.contains_key(tenant))
    }

    /// The listed holders of a user name. One that can authenticate with it comes first.
    pub fn holders<'a>(&'a self, scope: &Scope, text: &str) -> impl Iterator<Item = &'a Name> + use<'a> {
        let first = (!self.is_uniform(scope))
            .then(|| Name { text: text.to_owned(), ..Name::first(scope, hash_of(text)) });
        first.into_iter().flat_map(move |first| {
            let names = self.names.range(first.clone()..).map(|(name, ())| name);
            names.take_while(move |name| name.scope == first.scope && name.text == first.text)
        })
    }

    /// The name in the scope that `random` picks. `None` stands for an extension that is not listed.
    pub fn sample(&self, common: &Common, scope: &Scope, random: u64) -> Option<&Name> {
        if let Scope::Tenant(tenant) = scope {
            let all = u64::try_from(common.index().usage.of(*tenant, Share::Extensions)).ok()?;
            if random.checked_rem(all)? >= u64::from(self.listed.count(tenant)) {
                return None;
            }
        }
        [random, 0].into_iter().find_map(|hash| {
            let (name, ()) = self.names.range(Name::first(scope, hash)..).next()?;
            (name.scope == *scope).then_some(name)
        })
    }

    /// Follows the creation, change or removal of any resource.
    pub(crate) fn follow(
        &mut self,
        config: &Resources,
        tenant: TenantId,
        [former, now]: [Option<&dyn Any>; 2],
    ) {
        let Some(either) = now.or(former) else { return };
        if either.is::<Tenant>() {
            let versions = [former, now].map(|one| one.and_then(|one| one.downcast_ref::<Tenant>()));
            self.follow_tenant(config, tenant, versions);
        } else if either.is::<Extension>() || either.is::<Device>() {
            for (one, is_added) in [(former, false), (now, true)] {
                one.into_iter().for_each(|one| self.set_holder(config, tenant, one, is_added));
            }
        }
    }

    fn follow_tenant(&mut self, config: &Resources, id: TenantId, [former, now]: [Option<&Tenant>; 2]) {
        for (one, other, is_added) in [(former, now, false), (now, former, true)] {
            let Some(one) = one else { continue };
            for host in one.aliases().iter().chain(one.shared_hosts()) {
                if is_added {
                    self.hosts.insert((host.clone(), id), one.shared_hosts().contains(host));
                } else {
                    self.hosts.remove(&(host.clone(), id));
                }
            }
            let kept = other.map(Tenant::shared_hosts).unwrap_or_default();
            for host in one.shared_hosts().iter().filter(|host| !kept.contains(host)) {
                self.set_names(&Scope::Shared(host.clone()), id, &names_in(config, id), is_added);
            }
        }
    }

    fn set_holder(&mut self, config: &Resources, tenant: TenantId, one: &dyn Any, is_added: bool) {
        if one.downcast_ref::<Extension>().is_some_and(is_unusual) {
            if is_added {
                self.listed.increment(tenant);
            } else {
                self.listed.decrement(tenant);
            }
            self.set_names(&Scope::Tenant(tenant), tenant, &names_of(one), is_added);
        }
        for host in rows_of(&config.tenants, tenant).flat_map(Tenant::shared_hosts) {
            self.set_names(&Scope::Shared(host.clone()), tenant, &names_of(one), is_added);
        }
    }

    fn set_names(&mut self, scope: &Scope, tenant: TenantId, names: &[OwnName<'_>], is_added: bool) {
        for &(text, kind, holder) in names {
            let (hash, text, holder) = (hash_of(text), text.to_owned(), holder.to_owned());
            let name = Name { scope: scope.clone(), hash, text, kind, tenant, holder };
            if is_added {
                self.names.insert(name, ());
            } else {
                self.names.remove(&name);
            }
        }
    }
}
