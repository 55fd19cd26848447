//! Keeps host and user name together unique, so that no tenant gets another's phones.
//!
//! The check follows all changes of a command, so one command can move a login or a host in any order.

use std::any::Any;

use super::index::{OwnName, names_in, names_of};
use super::{NameKind, Scope};
use crate::config::{AnyResource, Common, ConfigChange, Device, Tenant};
use crate::ids::TenantId;
use crate::outcome::Refusal;

/// How many collisions one refusal names.
const SHOWN_MAX: usize = 1_000;

/// The resources that a command has put, and whose hosts or user names can collide.
#[derive(Debug, Default)]
pub(crate) struct Claims(Vec<(String, Claimant)>);

#[derive(Debug)]
enum Claimant {
    Tenant,
    Extension(String),
    Device(String),
}

impl Claims {
    pub(crate) fn note(&mut self, change: &ConfigChange) {
        let ConfigChange::Put { tenant, resource } = change else { return };
        self.0.push(match resource {
            AnyResource::Tenant(one) => (one.name.clone(), Claimant::Tenant),
            AnyResource::Extension(one) => (tenant.clone(), Claimant::Extension(one.number.clone())),
            AnyResource::Device(one) => (tenant.clone(), Claimant::Device(one.mac.clone())),
            _ => return,
        });
    }

    /// The collisions of the noted resources, as they are stored.
    pub(crate) fn collisions<'a>(&'a self, common: &'a Common) -> impl Iterator<Item = Refusal> {
        let of_claim = move |(tenant, claimant): &(String, Claimant)| {
            let (id, config) = common.tenant_by_name(tenant)?;
            Some(match claimant {
                Claimant::Tenant => of_tenant(common, id, config),
                Claimant::Extension(number) => of_holder(common, id, common.extension(id, number)?),
                Claimant::Device(mac) => of_holder(common, id, common.find::<Device>(id, mac)?),
            })
        };
        self.0.iter().filter_map(of_claim).flatten()
    }

    pub(crate) fn check(&self, common: &Common) -> Result<(), Refusal> {
        self.collisions(common).next().map_or(Ok(()), Err)
    }
}

/// Checks a resource before it is stored.
pub(crate) fn check_put(common: &Common, owner: TenantId, change: &ConfigChange) -> Result<(), Refusal> {
    let found = match change {
        ConfigChange::Put { resource: AnyResource::Tenant(one), .. } => of_tenant(common, owner, one),
        ConfigChange::Put { resource: AnyResource::Extension(one), .. } => of_holder(common, owner, one),
        ConfigChange::Put { resource: AnyResource::Device(one), .. } => of_holder(common, owner, one),
        _ => Vec::new(),
    };
    found.into_iter().next().map_or(Ok(()), Err)
}

/// One refusal that names each collision once. It is too long to be stored.
pub(crate) fn joined(all: impl Iterator<Item = Refusal>) -> Option<Refusal> {
    let mut seen = std::collections::BTreeSet::new();
    let mut all = all.filter(|one| seen.insert(one.to_string()));
    let mut first = all.next()?;
    if let Refusal::Taken { owner, .. } = &mut first {
        owner.extend(all.by_ref().take(SHOWN_MAX - 1).map(|one| format!("; {one}")));
        owner.extend(Some(all.count()).filter(|more| *more > 0).map(|more| format!("; and {more} more")));
    }
    Some(first)
}

fn of_tenant(common: &Common, id: TenantId, tenant: &Tenant) -> Vec<Refusal> {
    let mut found = Vec::new();
    let hosts = std::iter::once(("domain", &tenant.domain, false))
        .chain(tenant.aliases().iter().map(|host| ("domain alias", host, false)))
        .chain(tenant.shared_hosts().iter().map(|host| ("shared host", host, true)));
    for (noun, host, is_shared) in hosts {
        // The claim of one domain on another is checked with the put.
        let by_domain =
            common.tenant_by_domain(host).filter(|_| *host != tenant.domain).map(|(other, _)| other);
        let listed = common.index().logins.tenants_at(host).filter(|(_, shares)| !(is_shared && *shares));
        if let Some(other) =
            by_domain.into_iter().chain(listed.map(|(other, _)| other)).find(|other| *other != id)
        {
            let (what, owner) = (format!("{noun} {host}"), format!("tenant {}", common.tenant_name(other)));
            found.push(Refusal::Taken { what, owner });
        }
    }
    if !tenant.shared_hosts().is_empty() {
        found.extend(at_shared_hosts(common, id, tenant, &names_in(common.config(), id)));
    }
    found
}

/// The collisions of an extension or a device.
fn of_holder(common: &Common, id: TenantId, one: &dyn Any) -> Vec<Refusal> {
    let names = names_of(one);
    let mut found: Vec<Refusal> = names.iter().filter_map(|name| in_own_tenant(common, id, *name)).collect();
    found
        .extend(common.tenant(id).into_iter().flat_map(|tenant| at_shared_hosts(common, id, tenant, &names)));
    found
}

/// Within a tenant, a login differs from the other extensions' logins and numbers, and from each device.
fn in_own_tenant(common: &Common, id: TenantId, name: OwnName<'_>) -> Option<Refusal> {
    let (text, kind, key) = name;
    let mut listed = common.index().logins.holders(&Scope::Tenant(id), text);
    let login = listed
        .find(|other| other.kind == NameKind::Login && (kind == NameKind::Device || other.holder != key));
    let owner = match login {
        Some(other) => holder(common, id, other.kind, &other.holder),
        None if kind != NameKind::Login => return None,
        None if text != key && common.extension(id, text).is_some() => {
            holder(common, id, NameKind::Number, text)
        }
        None => holder(common, id, NameKind::Device, &common.find::<Device>(id, text)?.mac),
    };
    Some(Refusal::Taken { what: claim(common, id, name), owner })
}

fn at_shared_hosts(common: &Common, id: TenantId, tenant: &Tenant, names: &[OwnName<'_>]) -> Vec<Refusal> {
    let mut found = Vec::new();
    for host in tenant.shared_hosts() {
        let scope = Scope::Shared(host.clone());
        for name in names.iter().copied().filter(|(_, kind, _)| *kind != NameKind::Address) {
            let mut others =
                common.index().logins.holders(&scope, name.0).take_while(|one| one.kind != NameKind::Address);
            if let Some(other) = others.find(|other| other.tenant != id) {
                let what = format!("{} at {host}", claim(common, id, name));
                found.push(Refusal::Taken {
                    what,
                    owner: holder(common, other.tenant, other.kind, &other.holder),
                });
            }
        }
    }
    found
}

fn claim(common: &Common, tenant: TenantId, (text, kind, key): OwnName<'_>) -> String {
    format!("login {text} of {}", holder(common, tenant, kind, key))
}

fn holder(common: &Common, tenant: TenantId, kind: NameKind, key: &str) -> String {
    let noun = if kind == NameKind::Device { "device" } else { "extension" };
    format!("{noun} {}/{key}", common.tenant_name(tenant))
}
