//! Since when the calls of a number are those of its present extension (decision 0180).

use super::{Calls, legacy};
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};
use crate::tables::{Effect, ResourceChange};

/// The key of the time at which a tenant has last deleted an extension.
const LAST_DELETION: &str = "";

impl Calls {
    /// Older calls and recordings with this number may be those of a deleted extension.
    pub fn tenure_of(&self, tenant: TenantId, extension: &str) -> Option<ClusterTime> {
        self.tenures.get(&(tenant, extension.to_owned())).copied()
    }

    pub(crate) fn set_tenure(&mut self, tenant: TenantId, extension: &str, since: Option<ClusterTime>) {
        let row = (tenant, extension.to_owned());
        match since {
            Some(since) => self.tenures.insert(row, since),
            None => self.tenures.remove(&row),
        };
    }

    /// A staged tenant's extensions come from another system, and bring their history.
    pub(super) fn follow_extension(&mut self, common: &Common, change: ResourceChange<'_>) {
        let ResourceChange { owner, key, effect, .. } = change;
        if effect == Effect::Removed {
            self.set_tenure(owner, key, None);
        }
        match effect {
            _ if legacy::predates_tenures(common) || common.is_staged(owner) => {}
            Effect::Removed => self.set_tenure(owner, LAST_DELETION, Some(common.time)),
            Effect::Created => self.set_tenure(owner, key, self.tenure_of(owner, LAST_DELETION)),
            Effect::Changed => {}
        }
    }

    /// CDRs keep their times at a step of cluster time, so a tenure only must not lie in the future.
    pub(super) fn cap_tenures(&mut self, now: ClusterTime) {
        for (row, _) in self.tenures.clone().into_iter().filter(|(_, since)| *since > now) {
            self.tenures.insert(row, now);
        }
    }
}
