//! Keeps this node's CDR catalogue (search terms and traffic rollups) up to date, so that queries need not.

use std::time::{Duration, Instant};

use tandem_cluster::Cluster;
use tandem_cluster::archive::ArchiveError;

use crate::runner::{Failure, Job};

pub(crate) struct Catalog(pub(crate) Cluster);

impl Job for Catalog {
    type Key = ();
    const NAME: &'static str = "cdr-catalog";
    /// CDRs that arrive together share their writes to the rollups.
    const INTERVAL: Duration = Duration::from_secs(5);
    const LEADER_ONLY: bool = false;

    fn keys(&self) -> Vec<()> {
        vec![()]
    }

    async fn run(&self, (): &(), _: u32) -> Result<(), String> {
        loop {
            let (archive, began) = (self.0.archive(), Instant::now());
            let updated = tokio::task::spawn_blocking(move || archive.update_catalog()).await;
            let missing = match updated.map_err(|error| error.to_string())? {
                Err(ArchiveError::Rebuilding { .. }) => return Ok(()),
                other => other.map_err(|error| error.to_string())?,
            };
            metrics::gauge!("tandem_cdr_catalog_lag")
                .set(f64::from(u32::try_from(missing).unwrap_or(u32::MAX)));
            if missing == 0 {
                return Ok(());
            }
            // A backlog takes at most half a core.
            tokio::time::sleep(began.elapsed()).await;
        }
    }

    fn log_failure(&self, (): &(), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(why = failure.error, "cannot update the CDR catalogue; will retry");
        }
    }
}
