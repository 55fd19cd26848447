//! Closes the periods of this node's archive, and rebuilds one that is damaged or missing.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_cluster::archive::ArchiveError;
use tandem_integrations::RemoteError;

use crate::runner::{Failure, Job};

pub(crate) struct Periods(pub(crate) Cluster);

impl Job for Periods {
    type Key = ();
    const NAME: &'static str = "archive-periods";
    const INTERVAL: Duration = Duration::from_secs(5);
    const LEADER_ONLY: bool = false;
    const RETRY: Duration = Duration::from_secs(5);
    const RETRY_MAX: Duration = Duration::from_secs(600);

    fn keys(&self) -> Vec<()> {
        vec![()]
    }

    async fn run(&self, (): &(), _: u32) -> Result<(), RemoteError> {
        loop {
            let (archive, view) = (self.0.archive(), self.0.view());
            match tokio::task::spawn_blocking(move || archive.close_period(&view)).await? {
                // The pause lets an erasure go first.
                Ok(true) => tokio::time::sleep(Duration::from_millis(10)).await,
                Ok(false) | Err(ArchiveError::Rebuilding { .. }) => return Ok(()),
                Err(error) => return Err(error.into()),
            }
        }
    }

    fn log_failure(&self, (): &(), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(why = failure.error, "cannot close a period of the archive; will retry");
        }
    }
}
