//! Tells the reports when an agent's state has changed without a command: a phone is lost, or DND or a backoff ends.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::queues::presence;
use tandem_state::{Command, TenantId};

use crate::runner::{Failure, Job};

pub(crate) struct AgentPresence(pub(crate) Cluster);

impl Job for AgentPresence {
    type Key = TenantId;
    const NAME: &'static str = "agent-presence";
    const INTERVAL: Duration = Duration::from_secs(3);
    const CONCURRENCY: usize = 64;

    fn keys(&self) -> Vec<TenantId> {
        Vec::from_iter(presence::outdated_tenants(&self.0.view()))
    }

    async fn run(&self, tenant: &TenantId, _: u32) -> Result<(), RemoteError> {
        crate::commit(&self.0, Command::OfferCalls { tenant: *tenant }).await
    }

    fn log_failure(&self, tenant: &TenantId, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(%tenant, why = failure.error, "cannot update the agents' states for the reports; will retry");
        }
    }
}
