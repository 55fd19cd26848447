//! Lookups in the configuration, and the indexes of its unique values and references.

use std::any::Any;
use std::sync::Arc;

use crate::config::*;
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::registrations::subscription_index::SubscriptionIndex;
use crate::tables::{OrdMap, State};

/// The derived indexes of the configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConfigIndex {
    /// The tenants by name.
    pub by_name: OrdMap<String, TenantId>,
    /// The tokens by the SHA-256 of their secrets.
    pub tokens: OrdMap<([u8; 32], TenantId, String), ()>,
    /// The owner and key of the resource that holds each cluster-wide unique value, by resource type.
    pub claims: OrdMap<(Kind, String), (TenantId, String)>,
    /// The references between resources, as (owner, target, referrer), except for those of subscriptions.
    pub references: OrdMap<(TenantId, Reference, Reference), ()>,
    pub(super) subscriptions: SubscriptionIndex,
    /// The customers of each reseller, by the reseller's name.
    pub customers: OrdMap<(String, TenantId), ()>,
    /// The invoices and credit notes, by tenant, time of issue and number.
    pub invoices: OrdMap<(TenantId, ClusterTime, String), ()>,
    /// The scheduled calls by their time.
    pub scheduled_calls: OrdMap<(ClusterTime, TenantId, String), ()>,
    /// The scheduled calls by their `dispatched_at`, if they have one.
    pub dispatched_calls: OrdMap<(ClusterTime, TenantId, String), ()>,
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
    let kinds = Kind::ALL.iter().filter(|kind| kind.info().marked.has_files);
    kinds
        .flat_map(|kind| state.config.table(*kind).values())
        .flat_map(|one| one.files())
        .chain(state.speech.transcripts().values().filter_map(|transcript| transcript.file))
        .chain(state.commerce.ports().values().flat_map(|port| &port.documents).map(|document| document.file))
        .chain(state.commerce.customers().values().filter_map(|customer| customer.cutover?.report))
        .chain(state.bundles.indexes())
        .chain(state.moves.files())
        .chain(state.trash.unmovable_files())
        .chain(state.imports.files())
}

impl Common {
    pub(crate) fn rebuild_references(&mut self) {
        self.index = ConfigIndex::default();
        self.index.by_name = self.config.tenants.keys().map(|(id, name)| (name.clone(), *id)).collect();
        for &kind in Kind::ALL {
            for ((tenant, _), one) in &self.config.table(kind).clone() {
                self.index_references(*tenant, one);
                self.index_logins(*tenant, None, Some(&**one));
            }
        }
    }

    /// Whether a reference resolves to a resource that the tenant owns or can use.
    pub(crate) fn has(&self, tenant: TenantId, Reference { kind, key }: &Reference) -> bool {
        self.config.get(*kind, kind.owner(tenant), key).is_some()
    }

    /// Looks up a tenant's resource by its key.
    pub fn find<T: ResourceTable>(&self, tenant: TenantId, key: &str) -> Option<&T> {
        Some(self.config.get(T::KIND, tenant, key)?.typed())
    }

    /// A tenant's resources of one type, in key order.
    pub fn all_of<T: ResourceTable>(&self, tenant: TenantId) -> impl Iterator<Item = &T> {
        self.config.owned_by(T::KIND, tenant).map(|one| one.typed())
    }

    /// The subscriptions to an extension or a mailbox, and those of its phones.
    pub fn subscriptions_with<'a>(
        &'a self,
        tenant: TenantId,
        number: &'a str,
    ) -> impl Iterator<Item = &'a Subscription> {
        self.index.subscriptions.with(tenant, number)
    }

    /// The tenant's resources that refer to `to`, except for [subscriptions](Common::subscriptions_with).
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

    /// Stores and indexes a resource.
    pub(crate) fn put_resource<T: ResourceTable>(&mut self, tenant: TenantId, now: T) {
        self.put_row(tenant, Arc::new(now));
    }

    pub(crate) fn take_resource<T: ResourceTable>(
        &mut self,
        tenant: TenantId,
        key: &str,
    ) -> Option<Arc<DynResource>> {
        self.remove_row(T::KIND, tenant, key)
    }

    /// Returns the version that it replaces.
    pub(crate) fn put_row(&mut self, tenant: TenantId, now: Arc<DynResource>) -> Option<Arc<DynResource>> {
        let (kind, key) = (now.kind(), now.key().to_owned());
        let former = self.take_row(kind, tenant, &key);
        self.index_logins(tenant, former.as_deref(), Some(&*now));
        if kind == Kind::Tenant {
            self.index.by_name.insert(key.clone(), tenant);
        }
        self.index_references(tenant, &now);
        self.config.table_mut(kind).insert((tenant, key), now);
        former
    }

    pub(super) fn remove_row(&mut self, kind: Kind, tenant: TenantId, key: &str) -> Option<Arc<DynResource>> {
        let former = self.take_row(kind, tenant, key)?;
        self.index_logins(tenant, Some(&*former), None);
        Some(former)
    }

    /// This index compares the two versions, because a shared host has all user names of its tenant.
    fn index_logins(&mut self, tenant: TenantId, former: Option<&DynResource>, now: Option<&DynResource>) {
        let versions = [former.map(|one| one as &dyn Any), now.map(|one| one as &dyn Any)];
        self.index.logins.follow(&self.config, tenant, versions);
    }

    fn take_row(&mut self, kind: Kind, tenant: TenantId, key: &str) -> Option<Arc<DynResource>> {
        let former = self.config.table_mut(kind).remove(&(tenant, key.to_owned()))?;
        self.index.usage.remove(tenant, &*former);
        if let Some(subscription) = former.downcast::<Subscription>() {
            self.index.subscriptions.remove(tenant, subscription);
            return Some(former);
        }
        self.index.pbx_networks.remove(former.source_networks());
        self.index.trunks.remove(&*former);
        if kind == Kind::Tenant {
            self.index.by_name.remove(key);
        }
        if let Some(claim) = former.claim() {
            self.index.claims.remove(&(kind, claim.to_owned()));
        }
        if let Some(reseller) = former.reseller() {
            self.index.customers.remove(&(reseller.to_owned(), tenant));
        }
        if let Some((billed, issued)) = former.billed() {
            self.index.invoices.remove(&(billed, issued, key.to_owned()));
        }
        if let Some(call) = former.downcast::<ScheduledCall>() {
            if let Some(at) = call.due_at() {
                self.index.scheduled_calls.remove(&(at, tenant, key.to_owned()));
            }
            if let Some(at) = call.dispatched_at {
                self.index.dispatched_calls.remove(&(at, tenant, key.to_owned()));
            }
        }
        if let Some(hash) = former.secret_hash() {
            self.index.tokens.remove(&(hash, tenant, key.to_owned()));
        }
        for to in former.refers_to() {
            let by = Reference { kind, key: key.to_owned() };
            self.index.references.remove(&(to.kind.owner(tenant), to, by));
        }
        Some(former)
    }

    fn index_references(&mut self, tenant: TenantId, row: &Arc<DynResource>) {
        let one = &**row;
        self.index.usage.add(tenant, one);
        if let Ok(subscription) = (Arc::clone(row) as Arc<dyn Any + Send + Sync>).downcast() {
            return self.index.subscriptions.add(tenant, &subscription);
        }
        self.index.pbx_networks.add(tenant, one.key(), one.source_networks());
        self.index.trunks.add(one);
        if let Some(claim) = one.claim() {
            self.index.claims.insert((one.kind(), claim.to_owned()), (tenant, one.key().to_owned()));
        }
        if let Some(reseller) = one.reseller() {
            self.index.customers.insert((reseller.to_owned(), tenant), ());
        }
        if let Some((billed, issued)) = one.billed() {
            self.index.invoices.insert((billed, issued, one.key().to_owned()), ());
        }
        if let Some(call) = one.downcast::<ScheduledCall>() {
            self.index
                .scheduled_calls
                .extend(call.due_at().map(|at| ((at, tenant, one.key().to_owned()), ())));
            self.index
                .dispatched_calls
                .extend(call.dispatched_at.map(|at| ((at, tenant, one.key().to_owned()), ())));
        }
        if let Some(hash) = one.secret_hash() {
            self.index.tokens.insert((hash, tenant, one.key().to_owned()), ());
        }
        for to in one.refers_to() {
            let by = Reference { kind: one.kind(), key: one.key().to_owned() };
            self.index.references.insert((to.kind.owner(tenant), to, by), ());
        }
    }
}
