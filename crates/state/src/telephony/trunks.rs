//! SIP trunks to carriers: configuration, channel limits and health.

pub(crate) mod channels;
pub(crate) mod demotion;
pub(crate) mod health;
mod index;
pub mod legacy;
mod rate;
mod registered;
pub(crate) mod sources;
mod status;
mod suspicion;
pub mod test_runs;
pub(crate) mod trunk;

use crate::config::{Common, Kind, Trunk};
use crate::ids::{ClusterTime, TenantId};
use crate::privacy::Person;
use crate::registrations::Flow;
use crate::tables::{Counts, OrdMap, Owner, ResourceChange, State, Subject, subject_tables};
use tandem_encoding::Record;

pub use channels::is_pbx_full;
pub use health::{CarrierResponse, Demotion, DemotionReason, SuccessWindow, TrunkHealth};
pub use index::TrunkIndex;
pub use sources::PbxNetworks;
pub use status::UNSUPPORTED_CHALLENGE;

subject_tables! {
    /// The replicated tables of trunks.
    pub struct Trunks {
        stored {
            /// Each trunk's recent call quality, by trunk name.
            14 health: OrdMap<String, TrunkHealth> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is the provider's");
            /// The flow of each trunk's last successful registration, by trunk name.
            35 registered_flows: OrdMap<String, Flow> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is the provider's");
            /// When the last second's calls began on each trunk with `calls_per_second`, oldest first.
            49 recent_calls: OrdMap<String, Vec<ClusterTime>> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is the provider's");
            /// Each trunk's last tests, by trunk name.
            51 tests: OrdMap<String, test_runs::TestHistory> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is the provider's");
        }
        derived {
            /// Active calls on each trunk, inbound and outbound together.
            channels_in_use: OrdMap<String, u32>,
        }
    }
}

impl Subject for Trunks {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        if change.removes(Kind::Trunk) {
            self.health.remove(change.key);
            self.registered_flows.remove(change.key);
            self.recent_calls.remove(change.key);
            self.tests.remove(change.key);
        }
    }

    fn removal_blocker(&self, state: &State, _: TenantId, kind: Kind, key: &str) -> Option<String> {
        (kind == Kind::Trunk).then(|| trunk::owner::removal_blocker(state, key)).flatten()
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.health.shift_times(by_ms);
        self.recent_calls.shift_times(by_ms);
        self.tests.shift_times(by_ms);
    }
}

impl Trunks {
    /// The number of free channels on a trunk, or `None` if it has no limit.
    pub fn free_channels(&self, trunk: &Trunk) -> Option<u32> {
        let up = self.channels_in_use.get(&trunk.name).copied().unwrap_or(0);
        trunk.channels.map(|channels| channels.saturating_sub(up))
    }
}

impl Trunks {
    pub(crate) fn occupy_channel(&mut self, trunk: &str) {
        self.channels_in_use.increment(trunk.to_owned());
    }

    pub(crate) fn release_channel(&mut self, trunk: &str) {
        self.channels_in_use.decrement(trunk.to_owned());
    }

    pub(crate) fn release_all_channels(&mut self) {
        self.channels_in_use = OrdMap::new();
    }
}
