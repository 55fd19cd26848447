//! Begins the occurrences of scheduled calls that have a timetable.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::calls::repeats::{self, Occurrence};
use tandem_state::{IntegrationAction, TenantId};

use crate::runner::{Failure, Job};

pub(crate) struct Timetables {
    cluster: Cluster,
    /// The last minute, counted from the Unix epoch, in which nothing was left to do. A timetable has whole minutes.
    done_minute: AtomicU64,
}

impl Timetables {
    pub(crate) fn new(cluster: &Cluster) -> Timetables {
        Timetables { cluster: cluster.clone(), done_minute: AtomicU64::new(0) }
    }
}

impl Job for Timetables {
    type Key = Occurrence;
    const NAME: &'static str = "timetables";
    const INTERVAL: Duration = Duration::from_secs(1);
    const CONCURRENCY: usize = 256;

    fn keys(&self) -> Vec<Occurrence> {
        let (view, now) = (self.cluster.view(), self.cluster.now());
        let minute = now.0 / 60_000;
        if self.done_minute.load(Ordering::Relaxed) == minute {
            return Vec::new();
        }
        let due = Vec::from_iter(repeats::due(&view, now));
        if due.is_empty() {
            self.done_minute.store(minute, Ordering::Relaxed);
        }
        due
    }

    fn tenant(occurrence: &Occurrence) -> Option<TenantId> {
        Some(occurrence.tenant)
    }

    async fn run(&self, occurrence: &Occurrence, _: u32) -> Result<(), RemoteError> {
        crate::commit(&self.cluster, IntegrationAction::Repeat(occurrence.clone()).into()).await
    }

    fn log_failure(&self, Occurrence { tenant, id, .. }: &Occurrence, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(%tenant, id, why = failure.error, "cannot begin a repeating call; will retry");
        }
    }
}
