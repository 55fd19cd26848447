//! A resource whose type is known only at run time.
//!
//! Code that treats all resource types alike takes a [`DynResource`] and its [`ResourceType`], and is compiled once.
//! Each item has the meaning of its namesake in [`Resource`].

use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;

use serde_json::{Map, Value};
use tandem_encoding::{DecodeError, Dialled, Reader, Record, Writer};

use super::resource::*;
use crate::bounds::excerpt;
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::tables::State;

/// The constants and constructors of a resource type. [`Kind::info`] has one for each.
#[derive(Debug)]
pub struct ResourceType {
    pub noun: &'static str,
    pub key: &'static str,
    pub marked: tandem_encoding::MarkedFields,
    pub stats: &'static [StatField],
    pub live_fields: &'static [LiveField],
    pub lists_live_fields: bool,
    pub normalize_key: fn(&str) -> String,
    pub is_operator_managed: fn(&str) -> bool,
    pub default: fn() -> Box<DynResource>,
    pub from_fields: fn(Map<String, Value>) -> serde_json::Result<Box<DynResource>>,
    pub(crate) completes_secrets: bool,
    pub(crate) has_calls: bool,
    pub(crate) provider_owned: bool,
    pub(crate) serves_tenants: bool,
    pub(crate) is_immutable: bool,
    pub(crate) cascades: bool,
    pub(crate) max: usize,
    pub(crate) claim: &'static str,
    pub(crate) decode: fn(&mut Reader<'_>) -> Result<Arc<DynResource>, DecodeError>,
    is_named_with_tenant: bool,
}

impl ResourceType {
    pub(super) const fn of<T: ResourceTable>() -> ResourceType {
        ResourceType {
            noun: T::NOUN,
            key: T::KEY,
            marked: T::MARKED,
            stats: T::STATS,
            live_fields: T::LIVE_FIELDS,
            lists_live_fields: T::LISTS_LIVE_FIELDS,
            normalize_key: T::normalize_key,
            is_operator_managed: T::is_operator_managed,
            default: || Box::new(T::default()),
            from_fields: |fields| Ok(Box::new(serde_json::from_value::<T>(Value::Object(fields))?)),
            completes_secrets: T::COMPLETES_SECRETS,
            has_calls: T::HAS_CALLS,
            provider_owned: T::PROVIDER_OWNED,
            serves_tenants: T::SERVES_TENANTS,
            is_immutable: T::IS_IMMUTABLE,
            cascades: T::CASCADES,
            max: T::MAX,
            claim: T::CLAIM,
            decode: |from| Ok(Arc::new(T::take(from)?)),
            is_named_with_tenant: T::IS_NAMED_WITH_TENANT,
        }
    }
}

impl Kind {
    /// The type's name in messages.
    pub fn noun(self) -> &'static str {
        self.info().noun
    }

    /// A resource's name in messages: `tenant acme`, `token ci`, `extension acme/101`.
    pub(crate) fn display_name(self, tenant: &str, key: &str) -> String {
        let (info, tenant, key) = (self.info(), excerpt(tenant), excerpt(key));
        if self == Kind::Tenant || (info.provider_owned && (tenant.is_empty() || !info.is_named_with_tenant))
        {
            format!("{} {key}", info.noun)
        } else {
            format!("{} {tenant}/{key}", info.noun)
        }
    }

    /// The owner of a resource of this type to which a resource of `tenant` refers.
    pub(crate) fn owner(self, tenant: TenantId) -> TenantId {
        if self.info().serves_tenants { TenantId::PROVIDER } else { tenant }
    }

    /// Whether a resource of this type is removed with the one it refers to.
    pub(crate) fn cascades(self) -> bool {
        self.info().cascades
    }
}

/// A resource of any type. A reference to a resource coerces to it.
pub type DynResource = dyn Erased;

/// Declares the trait and its only implementation together.
macro_rules! erased {
    ($type:ident; $($(#[$doc:meta])* fn $name:ident $arguments:tt $(-> $result:ty)? $body:block)*) => {
        /// The methods of a [`DynResource`]. The trait is not exported, because [`Resource`] has the same names.
        pub trait Erased: Any + Debug + Send + Sync {
            $($(#[$doc])* fn $name $arguments $(-> $result)?;)*
        }

        impl<$type: ResourceTable> Erased for $type {
            $(fn $name $arguments $(-> $result)? $body)*
        }
    };
}

type Checked = Result<(), ValidationError>;

erased! {
    T;
    fn kind(&self) -> Kind { T::KIND }
    fn boxed(&self) -> Box<DynResource> { Box::new(self.clone()) }
    fn to_any(&self) -> AnyResource { self.clone().into() }
    fn to_json(&self) -> serde_json::Result<Value> { serde_json::to_value(self) }
    fn encode_to(&self, to: &mut Writer) { self.put(to) }
    fn equals(&self, other: &DynResource) -> bool { other.downcast() == Some(self) }

    fn key(&self) -> &str { Resource::key(self) }
    fn claim(&self) -> Option<&str> { Resource::claim(self) }
    fn source_networks(&self) -> &[Network] { Resource::source_networks(self) }
    fn secret_hash(&self) -> Option<[u8; 32]> { Resource::secret_hash(self) }
    fn features(&self) -> Vec<&'static str> { Resource::features(self) }
    fn refers_to(&self) -> Vec<Reference> { Resource::refers_to(self) }
    fn conflicts_with(&self) -> Option<Reference> { Resource::conflicts_with(self) }
    fn reseller(&self) -> Option<&str> { Resource::reseller(self) }
    fn billed(&self) -> Option<(TenantId, ClusterTime)> { Resource::billed(self) }
    fn queue(&self) -> Option<&str> { Resource::queue(self) }
    fn is_update_only(&self) -> bool { Resource::is_update_only(self) }
    fn takes_mailbox(&self, number: &str) -> bool { Resource::takes_mailbox(self, number) }
    fn concerns_extension(&self, extension: &str) -> bool { Resource::concerns_extension(self, extension) }
    fn is_ordered(&self, state: &State, tenant: TenantId) -> bool { Resource::is_ordered(self, state, tenant) }
    fn check_at(&self, apply_version: u16) -> Checked { Resource::check_at(self, apply_version) }
    fn check_owner(&self, is_provider: bool) -> Checked { Resource::check_owner(self, is_provider) }
    fn conceal_from(&mut self, audience: super::Audience) { self.conceal(audience) }
    fn files(&self) -> Vec<FileHash> { self.marked_files().into_iter().map(FileHash).collect() }
    fn move_deadlines(&mut self, by_ms: i64) { self.shift_deadlines(by_ms) }
    fn numbers(&self) -> Vec<(String, Dialled, &String)> { dialled_in(self) }
    fn keep_runtime_fields(&mut self, former: &DynResource) { Resource::keep_runtime_fields(self, former.typed()) }
    fn ends_sessions(&self, now: &DynResource) -> bool { Resource::ends_sessions(self, now.typed()) }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Checked {
        Resource::check_against_state(self, state, tenant)
    }

    fn omit_switched_state(&mut self, is_given: &dyn Fn(&str) -> bool) {
        Resource::omit_switched_state(self, is_given)
    }

    fn needs_operator(&self, former: Option<&DynResource>) -> bool {
        let former = former.map(DynResource::typed);
        // A reseller's changes to a customer have their own check, in `api`. The marks do not stop a deletion.
        let is_marked = !Self::IS_TENANT && former.is_some() && self.operators_change(former).is_some();
        is_marked || Resource::needs_operator(self, former)
    }

    fn ends_registrations(&self, now: Option<&DynResource>) -> bool {
        Resource::ends_registrations(self, now.map(DynResource::typed))
    }

    fn complete(&mut self, former: Option<&DynResource>, domain: &str, edge: &dyn ResourceEnv) -> Checked {
        Resource::complete(self, former.map(DynResource::typed), domain, edge)
    }

    fn with_stored_defaults(&self, state: &State) -> Option<Box<DynResource>> {
        Some(Box::new(Resource::with_stored_defaults(self, state)?))
    }
}

/// Each number in a `dialled` field, after the field's path.
fn dialled_in(resource: &impl Record) -> Vec<(String, Dialled, &String)> {
    let mut found = Vec::new();
    resource.visit_numbers("", &mut |path, kind, number| found.push((path.to_owned(), kind, number)));
    found
}

impl dyn Erased {
    /// The resource as a `T`, if it is one.
    pub fn downcast<T: Any>(&self) -> Option<&T> {
        (self as &dyn Any).downcast_ref()
    }

    /// The resource as a `T`, for a caller that has selected it by `T::KIND`.
    pub fn typed<T: Any>(&self) -> &T {
        self.downcast().expect("each kind of resource has one type")
    }

    /// The JSON fields, with the secrets.
    pub fn fields(&self) -> Map<String, Value> {
        match self.to_json() {
            Ok(Value::Object(fields)) => fields,
            Ok(_) | Err(_) => Map::new(),
        }
    }
}

impl PartialEq for dyn Erased {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::addr_eq(self, other) || self.equals(other)
    }
}

impl Eq for dyn Erased {}
