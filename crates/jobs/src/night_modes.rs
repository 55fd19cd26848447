//! Stores the end of each night mode whose time has passed. Calls do not wait for that, but BLF keys follow only changes
//! of the state.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::TenantId;
use tandem_state::config::NightMode;

use crate::runner::{Failure, Job};

pub(crate) struct NightModeEnds(pub(crate) Cluster);

impl Job for NightModeEnds {
    type Key = (TenantId, String);
    const NAME: &'static str = "night-modes";
    const INTERVAL: Duration = Duration::from_secs(1);
    const CONCURRENCY: usize = 64;

    fn keys(&self) -> Vec<(TenantId, String)> {
        let view = self.0.view();
        let ended = view.config().night_modes.iter().filter(|(_, mode)| mode.has_ended(view.time));
        ended.map(|(row, _)| row.clone()).collect()
    }

    async fn run(&self, (tenant, name): &(TenantId, String), _: u32) -> Result<(), RemoteError> {
        let view = self.0.view();
        let ended = view.find::<NightMode>(*tenant, name).filter(|mode| mode.has_ended(view.time));
        let Some(command) = ended.map(|mode| mode.switched(false, None).into_command(&view, *tenant)) else {
            return Ok(());
        };
        crate::commit(&self.0, command).await
    }

    fn log_failure(&self, (tenant, name): &(TenantId, String), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(%tenant, night_mode = %name, why = failure.error, "cannot end a night mode; will retry");
        }
    }
}
