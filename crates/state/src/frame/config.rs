//! The replicated configuration: the provider's and the tenants' resources, and the changes that the apply file and the
//! API make to them.

pub mod apply_file;
mod changes;
pub mod conditional;
pub(crate) mod credentials;
pub mod diff;
mod erased;
mod examples;
pub mod history;
mod holdings;
mod index;
pub mod legacy;
mod mentions;
pub mod packed;
mod reference_report;
pub(crate) mod resource;
pub(crate) mod restore;
mod rows;
mod shift;
pub mod submitted;

use tandem_encoding::Record;

use crate::ids::{ClusterTime, TenantId};
use crate::nodes::clock::ClockSteps;
use crate::tables::{FIRST_APPLY_VERSION, NEWEST_APPLY_VERSION};

pub(crate) use changes::{draft_change, remove_one, remove_tenant_rows};
pub use erased::{DynResource, ResourceType};
pub use examples::with_example;
pub use index::ConfigIndex;
pub(crate) use index::unmovable_files;
pub use reference_report::ReferenceReport;
pub use resource::*;
pub use rows::{DynRows, Rows};
pub use tandem_encoding::Audience;

/// The part of the state that every subject may read: the version, cluster time and the configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Common {
    /// The active state machine version.
    pub apply_version: u16,
    /// The last applied log position.
    pub position: u64,
    /// The timestamp of the last applied entry.
    pub time: ClusterTime,
    pub clock: ClockSteps,
    /// The last tenant ID assigned. IDs are never reused.
    pub last_tenant: TenantId,
    config: Resources,
    index: ConfigIndex,
    /// Not replicated: set only in a node's private copy of the state.
    lone: Option<crate::survival::Lone>,
}

impl Default for Common {
    /// An empty cluster, before its first log entry.
    fn default() -> Self {
        Common {
            apply_version: FIRST_APPLY_VERSION,
            position: 0,
            time: ClusterTime::default(),
            clock: ClockSteps::default(),
            last_tenant: TenantId::default(),
            config: Resources::default(),
            index: ConfigIndex::default(),
            lone: None,
        }
    }
}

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

impl Common {
    /// Tenants, and the resources of tenants and of the provider.
    pub fn config(&self) -> &Resources {
        &self.config
    }

    /// The resources and their index, for a test that needs rows which no command makes easily.
    #[cfg(any(test, feature = "fixtures"))]
    pub fn edit(&mut self) -> (&mut Resources, &mut ConfigIndex) {
        (&mut self.config, &mut self.index)
    }

    /// For reading a snapshot. The index is rebuilt afterwards.
    pub(crate) fn load_into(&mut self) -> &mut Resources {
        &mut self.config
    }

    /// Gives a tenant that is about to be put the ID that its rows have.
    pub(crate) fn reserve_tenant_name(&mut self, name: &str, id: TenantId) {
        self.index.by_name.insert(name.to_owned(), id);
    }

    /// For the recordings that count towards a tenant's limits, but are not among its resources.
    pub(crate) fn usage_mut(&mut self) -> &mut crate::shares::Usage {
        &mut self.index.usage
    }

    /// `Some` if this is the private copy on which a node without a quorum runs its calls.
    pub fn lone(&self) -> Option<&crate::survival::Lone> {
        self.lone.as_ref()
    }

    pub(crate) fn lone_mut(&mut self) -> &mut Option<crate::survival::Lone> {
        &mut self.lone
    }

    pub fn index(&self) -> &ConfigIndex {
        &self.index
    }

    /// Whether this release supports the active state machine version. If not, its state would diverge from the other
    /// nodes'.
    pub fn supports_apply_version(&self) -> bool {
        self.apply_version <= NEWEST_APPLY_VERSION
    }
}
