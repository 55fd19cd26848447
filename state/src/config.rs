//! The replicated configuration: the provider's and the tenants' resources, and the changes that the apply file and the
//! API make to them.

pub mod apply_file;
mod changes;
pub mod conditional;
pub(crate) mod credentials;
pub mod diff;
mod examples;
mod holdings;
mod index;
mod mentions;
mod reference_report;
pub(crate) mod resource;
pub mod submitted;

use tandem_encoding::Record;

pub use examples::with_example;
pub use index::ConfigIndex;
pub use reference_report::ReferenceReport;
pub use resource::*;

/// One change to the configuration.
#[expect(clippy::large_enum_variant, reason = "most changes are puts, the large variant")]
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ConfigChange {
    /// Creates or replaces a resource. Refused if it refers to a resource that does not exist.
    #[n(1)]
    Put {
        /// The name of the owning tenant, or empty for the provider. A tenant owns itself.
        #[n(1)]
        tenant: String,
        #[n(2)]
        resource: AnyResource,
    },
    /// Removes a resource. Refused while another resource refers to it.
    ///
    /// Removing a tenant removes all its resources but keeps its CDRs, and is refused while the tenant has calls.
    #[n(2)]
    Remove {
        /// The name of the owning tenant, or empty for the provider.
        #[n(1)]
        tenant: String,
        #[n(2)]
        kind: Kind,
        #[n(3)]
        key: String,
    },
}

impl ConfigChange {
    /// Creates a tenant or changes its own fields.
    pub fn tenant(tenant: Tenant) -> ConfigChange {
        ConfigChange::put(tenant.name.clone(), tenant)
    }

    /// Creates or replaces a resource of `tenant`.
    pub fn put(tenant: impl Into<String>, resource: impl Into<AnyResource>) -> ConfigChange {
        ConfigChange::Put { tenant: tenant.into(), resource: resource.into() }
    }

    /// Removes a resource of `tenant`.
    pub fn remove<T: ResourceTable>(tenant: impl Into<String>, key: impl Into<String>) -> ConfigChange {
        ConfigChange::Remove { tenant: tenant.into(), kind: T::KIND, key: key.into() }
    }
}
