//! [`State`], the root of all replicated tables. Cloning it is O(1) (structural sharing), so readers get immutable
//! views.

mod derived;
mod shared_rows;
mod text_key;

use imbl::OrdMap;

use crate::archive::{Stream, StreamHead};
use crate::billing::BillingTables;
use crate::calls::CallTables;
use crate::commerce::CommerceTables;
use crate::conferences::ConferenceTables;
use crate::config::{ConfigIndex, Resources};
use crate::ids::ClusterTime;
use crate::integrations::IntegrationTables;
use crate::messaging::chat::ChatTables;
use crate::nodes::NodeTables;
use crate::privacy::PrivacyTables;
use crate::queues::QueueTables;
use crate::recordings::RecordingTables;
use crate::registrations::RegistrationTables;
use crate::tenants::TenantTables;
use crate::trunks::TrunkTables;

pub use shared_rows::SharedRows;
pub use text_key::TextKey;

/// The state machine version of a new cluster.
pub const FIRST_APPLY_VERSION: u16 = 1;
/// The newest state machine version of this release. `#[n(…, since = …)]` marks the additions of each version.
pub const NEWEST_APPLY_VERSION: u16 = 5;

/// Everything that the cluster agrees on, as of one log position.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct State {
    /// The active state machine version.
    pub apply_version: u16,
    /// The last applied log position.
    pub position: u64,
    /// The timestamp of the last applied entry.
    pub time: ClusterTime,
    /// Heads of the archive's streams.
    pub streams: OrdMap<Stream, StreamHead>,
    /// The configuration: tenants, and the resources of tenants and of the provider.
    pub config: Resources,
    pub nodes: NodeTables,
    pub tenants: TenantTables,
    pub index: ConfigIndex,
    pub registrations: RegistrationTables,
    pub calls: CallTables,
    pub trunks: TrunkTables,
    pub queues: QueueTables,
    pub conferences: ConferenceTables,
    pub recordings: RecordingTables,
    pub billing: BillingTables,
    pub commerce: CommerceTables,
    pub integrations: IntegrationTables,
    pub chat: ChatTables,
    pub privacy: PrivacyTables,
    pub emergency_calls: crate::emergency::RecentCalls,
}

impl Default for State {
    /// An empty cluster, before its first log entry.
    fn default() -> Self {
        State {
            apply_version: FIRST_APPLY_VERSION,
            position: 0,
            time: ClusterTime::default(),
            streams: OrdMap::new(),
            config: Resources::default(),
            nodes: NodeTables::default(),
            tenants: TenantTables::default(),
            index: ConfigIndex::default(),
            registrations: RegistrationTables::default(),
            calls: CallTables::default(),
            trunks: TrunkTables::default(),
            queues: QueueTables::default(),
            conferences: ConferenceTables::default(),
            recordings: RecordingTables::default(),
            billing: BillingTables::default(),
            commerce: CommerceTables::default(),
            integrations: IntegrationTables::default(),
            chat: ChatTables::default(),
            privacy: PrivacyTables::default(),
            emergency_calls: Default::default(),
        }
    }
}

impl State {
    /// Whether this release supports the active state machine version. If not, its state would diverge from the other
    /// nodes'.
    pub fn supports_apply_version(&self) -> bool {
        self.apply_version <= NEWEST_APPLY_VERSION
    }

    /// The total number of rows in the larger tables.
    pub(crate) fn rows(&self) -> usize {
        let outcomes: usize = self.nodes.windows.values().map(|window| window.outcomes.len()).sum();
        self.config.len() + self.registrations.bindings.len() + self.calls.active.len() + outcomes
    }
}
