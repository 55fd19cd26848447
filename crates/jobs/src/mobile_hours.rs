//! Tells the queues when the hours of an agent's mobile begin and end.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::TenantId;
use tandem_state::queues::{QueueAction, mobiles};

use crate::runner::{Failure, Job};

pub(crate) struct MobileHours(pub(crate) Cluster);

impl Job for MobileHours {
    type Key = (TenantId, String, bool);
    const NAME: &'static str = "mobile-hours";
    const INTERVAL: Duration = Duration::from_secs(5);
    const CONCURRENCY: usize = 64;

    fn keys(&self) -> Vec<Self::Key> {
        Vec::from_iter(mobiles::unreported_hours(&self.0.view()))
    }

    async fn run(&self, (tenant, agent, is_in): &Self::Key, _: u32) -> Result<(), RemoteError> {
        crate::commit(&self.0, QueueAction::MobileHours(agent.clone(), *is_in).of(*tenant)).await
    }

    fn log_failure(&self, (tenant, agent, _): &Self::Key, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(%tenant, agent, why = failure.error, "cannot report the hours of a mobile; will retry");
        }
    }
}
