//! The provider's configuration: tenants and what belongs to them. What the apply file says ends here.

pub mod apply_file;
mod changes;
pub(crate) mod credentials;
pub mod diff;
mod index;
mod resource;
pub mod submitted;

use tandem_encoding::Record;

pub use index::ConfigIndex;
pub use resource::*;

/// One change of configuration.
#[expect(clippy::large_enum_variant, reason = "what is put is seldom removed again")]
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ConfigChange {
    /// Makes or replaces a resource. Refused if it refers to what is not there.
    #[n(1)]
    Put {
        /// The name of the tenant that it belongs to (a tenant belongs to itself); empty: the provider.
        #[n(1)]
        tenant: String,
        /// What.
        #[n(2)]
        resource: AnyResource,
    },
    /// Removes a resource. Refused while something else refers to it. A tenant goes with all it has, but for its CDRs, and
    /// not while it has calls.
    #[n(2)]
    Remove {
        /// The name of the tenant that it belongs to; empty: the provider.
        #[n(1)]
        tenant: String,
        /// Which noun.
        #[n(2)]
        kind: Kind,
        /// By its key.
        #[n(3)]
        key: String,
    },
}

impl ConfigChange {
    /// Makes a tenant or changes its own fields.
    pub fn tenant(tenant: Tenant) -> ConfigChange {
        ConfigChange::put(tenant.name.clone(), tenant)
    }

    /// Makes or replaces something of a tenant.
    pub fn put(tenant: impl Into<String>, resource: impl Into<AnyResource>) -> ConfigChange {
        ConfigChange::Put { tenant: tenant.into(), resource: resource.into() }
    }

    /// Removes something of a tenant.
    pub fn remove<T: Listed>(tenant: impl Into<String>, key: impl Into<String>) -> ConfigChange {
        ConfigChange::Remove { tenant: tenant.into(), kind: T::KIND, key: key.into() }
    }
}
