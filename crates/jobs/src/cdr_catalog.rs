//! Keeps this node's CDR catalogue (search terms and traffic rollups) up to date, so that queries need not.

use std::time::{Duration, Instant};

use tandem_cluster::Cluster;
use tandem_cluster::archive::ArchiveError;
use tandem_integrations::RemoteError;

use crate::runner::{Failure, Job};

/// With few CDRs to add, the job rests this many times as long as it works. All nodes add the same CDRs at about the same
/// time, and must not take the CPU from calls meanwhile.
const REST_MAX: u32 = 19;
/// The rest is shorter by one batch's time for each so many missing CDRs.
const CDRS_PER_STEP: u64 = 500;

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

    async fn run(&self, (): &(), _: u32) -> Result<(), RemoteError> {
        loop {
            let (archive, began) = (self.0.archive(), Instant::now());
            let updated = tokio::task::spawn_blocking(move || archive.update_catalog()).await;
            let missing = match updated? {
                Err(ArchiveError::Rebuilding { .. }) => return Ok(()),
                other => other?,
            };
            metrics::gauge!("tandem_cdr_catalog_lag")
                .set(f64::from(u32::try_from(missing).unwrap_or(u32::MAX)));
            if missing == 0 {
                return Ok(());
            }
            tokio::time::sleep(rest_after(began.elapsed(), missing)).await;
        }
    }

    fn log_failure(&self, (): &(), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(why = failure.error, "cannot update the CDR catalogue; will retry");
        }
    }
}

/// The pause after a batch. The job takes a twentieth of a core, and up to half of one as the backlog grows.
fn rest_after(worked: Duration, missing: u64) -> Duration {
    let steps = u32::try_from(missing / CDRS_PER_STEP).unwrap_or(u32::MAX);
    worked * REST_MAX.saturating_sub(steps).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_larger_backlog_gets_more_of_a_core_and_at_most_half() {
        let rests = [1, 4_000, 9_000, u64::MAX].map(|missing| rest_after(Duration::from_millis(10), missing));
        assert_eq!(rests, [190, 110, 10, 10].map(Duration::from_millis));
    }
}
