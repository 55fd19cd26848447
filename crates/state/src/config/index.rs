//! Lookups in the configuration, and the indexes of its unique values and references.

use std::any::Any;
use std::sync::Arc;

use imbl::OrdMap;

use crate::config::*;
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::tables::State;

/// The derived indexes of the configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConfigIndex {
    /// The tenants by name.
    pub by_name: OrdMap<String, TenantId>,
    /// The tokens by the SHA-256 of their secrets.
    pub tokens: OrdMap<([u8; 32], TenantId, String), ()>,
    /// The owner and key of the resource that holds each cluster-wide unique value, by resource type.
    pub claims: OrdMap<(Kind, String), (TenantId, String)>,
    /// The references between resources, as (owner, target, referrer).
    pub references: OrdMap<(TenantId, Reference, Reference), ()>,
    /// The customers of each reseller, by the reseller's name.
    pub customers: OrdMap<(String, TenantId), ()>,
    /// The invoices and credit notes, by tenant, time of issue and number.
    pub invoices: OrdMap<(TenantId, ClusterTime, String), ()>,
    /// The networks from which PBXs call without credentials.
    pub pbx_networks: crate::trunks::PbxNetworks,
    /// The trunks by owner and by source address.
    pub trunks: crate::trunks::TrunkIndex,
    /// How much of each share each tenant uses.
    pub usage: crate::shares::Usage,
    /// The aliases, shared hosts and SIP user names.
    pub logins: crate::logins::LoginIndex,
}

impl State {
    /// The files that resources refer to, also in the trash. The nodes or an object store must keep them.
    pub fn files(&self) -> impl Iterator<Item = FileHash> {
        self.movable_files().map(|(hash, _)| hash).chain(unmovable_files(self))
    }
}

/// The files that never move to an object store.
pub(crate) fn unmovable_files(state: &State) -> impl Iterator<Item = FileHash> {
    let objects = state.config.objects.values().map(|object| object.hash);
    objects
        .chain(state.config.rate_tables.values().map(|table| table.file))
        .chain(state.config.system_prompts.values().map(|prompt| prompt.hash))
        .chain(state.speech.transcripts().values().filter_map(|transcript| transcript.file))
        .chain(state.config.invoices.values().map(|invoice| invoice.document))
        .chain(state.config.invoices.values().flat_map(|invoice| invoice.pdf.into_iter().chain(invoice.ubl)))
        .chain(state.commerce.ports().values().flat_map(|port| &port.documents).map(|document| document.file))
        .chain(state.commerce.customers().values().filter_map(|customer| customer.cutover?.report))
        .chain(state.moves.files())
        .chain(state.trash.unmovable_files())
        .chain(state.imports.files())
}

macro_rules! all_resources {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        impl Common {
            pub(crate) fn rebuild_references(&mut self) {
                self.index = ConfigIndex::default();
                self.index.by_name = self.config.tenants.keys().map(|(id, name)| (name.clone(), *id)).collect();
                $(
                    for ((tenant, _), one) in &self.config.$list.clone() {
                        self.index_references(*tenant, &**one);
                        self.index_logins::<$type>(*tenant, None, Some(&**one));
                    }
                )*
            }

            /// Whether a reference resolves to a resource that the tenant owns or can use.
            pub(crate) fn has(&self, tenant: TenantId, reference: &Reference) -> bool {
                match reference.kind {
                    $(Kind::$type => self.find::<$type>(reference.kind.owner(tenant), &reference.key).is_some(),)*
                }
            }
        }
    };
}

crate::for_each_resource!(all_resources);

impl Common {
    /// Looks up a tenant's resource by its key.
    pub fn find<T: ResourceTable>(&self, tenant: TenantId, key: &str) -> Option<&T> {
        // Most tables are empty in most clusters, and a lookup allocates its key.
        let rows = Some(T::rows(&self.config)).filter(|rows| !rows.is_empty())?;
        rows.get(&(tenant, key.to_owned())).map(|one| &**one)
    }

    /// A tenant's resources of one type, in key order.
    pub fn all_of<T: ResourceTable>(&self, tenant: TenantId) -> impl Iterator<Item = &T> {
        let rows = T::rows(&self.config).range((tenant, String::new())..);
        rows.take_while(move |((of, _), _)| *of == tenant).map(|(_, one)| &**one)
    }

    /// The tenant's resources that refer to `to`.
    pub fn referring_to<'a>(
        &'a self,
        tenant: TenantId,
        to: &Reference,
    ) -> impl Iterator<Item = &'a Reference> + use<'a> {
        let first = Reference { kind: Kind::FIRST, key: String::new() };
        // A shared mailbox is referred to as an extension is.
        let kind = if to.kind == Kind::SharedMailbox { Kind::Extension } else { to.kind };
        let to = Reference { kind, key: to.key.clone() };
        let from = (tenant, to.clone(), first);
        let rows = self.index.references.range(from..).map(|(row, ())| row);
        rows.take_while(move |(of, other, _)| *of == tenant && *other == to).map(|(_, _, by)| by)
    }

    /// Stores and indexes a resource. Returns the version that it replaces.
    pub(crate) fn put_resource<T: ResourceTable>(&mut self, tenant: TenantId, now: T) -> Option<Arc<T>> {
        let former = self.take_row::<T>(tenant, now.key());
        self.index_logins(tenant, former.as_deref(), Some(&now));
        if T::IS_TENANT {
            self.index.by_name.insert(now.key().to_owned(), tenant);
        }
        self.index_references(tenant, &now);
        T::rows_mut(&mut self.config).insert((tenant, now.key().to_owned()), Arc::new(now));
        former
    }

    pub(crate) fn take_resource<T: ResourceTable>(&mut self, tenant: TenantId, key: &str) -> Option<Arc<T>> {
        let former = self.take_row::<T>(tenant, key)?;
        self.index_logins::<T>(tenant, Some(&*former), None);
        Some(former)
    }

    /// This index compares the two versions, because a shared host has all user names of its tenant.
    fn index_logins<T: ResourceTable>(&mut self, tenant: TenantId, former: Option<&T>, now: Option<&T>) {
        let versions = [former.map(|one| one as &dyn Any), now.map(|one| one as &dyn Any)];
        self.index.logins.follow(&self.config, tenant, versions);
    }

    fn take_row<T: ResourceTable>(&mut self, tenant: TenantId, key: &str) -> Option<Arc<T>> {
        let former = T::rows_mut(&mut self.config).remove(&(tenant, key.to_owned()))?;
        self.index.usage.remove::<T>(tenant, &former);
        self.index.pbx_networks.remove(former.source_networks());
        self.index.trunks.remove(&*former);
        if T::IS_TENANT {
            self.index.by_name.remove(key);
        }
        if let Some(claim) = former.claim() {
            self.index.claims.remove(&(T::KIND, claim.to_owned()));
        }
        if let Some(reseller) = former.reseller() {
            self.index.customers.remove(&(reseller.to_owned(), tenant));
        }
        if let Some((billed, issued)) = former.billed() {
            self.index.invoices.remove(&(billed, issued, key.to_owned()));
        }
        if let Some(hash) = former.secret_hash() {
            self.index.tokens.remove(&(hash, tenant, key.to_owned()));
        }
        for to in former.refers_to() {
            let by = Reference { kind: T::KIND, key: key.to_owned() };
            self.index.references.remove(&(to.kind.owner(tenant), to, by));
        }
        Some(former)
    }

    pub(crate) fn index_references<T: ResourceTable>(&mut self, tenant: TenantId, one: &T) {
        self.index.usage.add(tenant, one);
        self.index.pbx_networks.add(tenant, one.key(), one.source_networks());
        self.index.trunks.add(one);
        if let Some(claim) = one.claim() {
            self.index.claims.insert((T::KIND, claim.to_owned()), (tenant, one.key().to_owned()));
        }
        if let Some(reseller) = one.reseller() {
            self.index.customers.insert((reseller.to_owned(), tenant), ());
        }
        if let Some((billed, issued)) = one.billed() {
            self.index.invoices.insert((billed, issued, one.key().to_owned()), ());
        }
        if let Some(hash) = one.secret_hash() {
            self.index.tokens.insert((hash, tenant, one.key().to_owned()), ());
        }
        for to in one.refers_to() {
            let by = Reference { kind: T::KIND, key: one.key().to_owned() };
            self.index.references.insert((to.kind.owner(tenant), to, by), ());
        }
    }
}
