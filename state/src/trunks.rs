//! SIP trunks to carriers: configuration, channel limits and health.

pub(crate) mod channels;
pub(crate) mod demotion;
pub(crate) mod health;
mod status;
pub(crate) mod trunk;

use imbl::OrdMap;

use crate::config::Trunk;
use crate::tables::{Counts, subject_tables};

pub use channels::is_pbx_full;
pub use health::{CarrierResponse, Demotion, DemotionReason, SuccessWindow, TrunkHealth};

subject_tables! {
    /// The replicated tables of trunks.
    pub struct Trunks {
        stored {
            /// Each trunk's recent call quality, by trunk name.
            14 health: OrdMap<String, TrunkHealth>,
        }
        derived {
            /// Active calls on each trunk, inbound and outbound together.
            channels_in_use: OrdMap<String, u32>,
        }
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
