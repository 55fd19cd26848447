//! SIP trunks to carriers: configuration, channel limits and health.

pub(crate) mod channels;
pub(crate) mod demotion;
pub(crate) mod health;
mod status;
pub(crate) mod trunk;

use imbl::OrdMap;

use crate::config::Trunk;
use crate::tables::State;

pub use health::{CarrierResponse, Demotion, DemotionReason, SuccessWindow, TrunkHealth};

/// The replicated tables of trunks.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TrunkTables {
    /// Each trunk's recent call quality, by trunk name.
    pub health: OrdMap<String, TrunkHealth>,
    /// Derived: active calls on each trunk, inbound and outbound together.
    pub channels_in_use: OrdMap<String, u32>,
}

impl State {
    /// The number of free channels on a trunk, or `None` if it has no limit.
    pub fn free_channels(&self, trunk: &Trunk) -> Option<u32> {
        let up = self.trunks.channels_in_use.get(&trunk.name).copied().unwrap_or(0);
        trunk.channels.map(|channels| channels.saturating_sub(up))
    }

    pub(crate) fn occupy_channel(&mut self, trunk: &str) {
        *self.trunks.channels_in_use.entry(trunk.to_owned()).or_default() += 1;
    }

    pub(crate) fn release_channel(&mut self, trunk: &str) {
        let Some(in_use) = self.trunks.channels_in_use.get_mut(trunk) else { return };
        *in_use = in_use.saturating_sub(1);
        if *in_use == 0 {
            self.trunks.channels_in_use.remove(trunk);
        }
    }
}
