//! Takes dunning steps, starts automatic payments, ends probations and unpaid sign-up orders, and queues the e-mails of
//! announcements.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::commerce::Action;

use crate::runner::{Failure, Job};

/// The most tenants in one command, so that a month's collection does not delay calls.
const BATCH: usize = 100;

pub(crate) struct Reviews(pub(crate) Cluster);

impl Job for Reviews {
    type Key = ();
    const NAME: &'static str = "account-reviews";
    const INTERVAL: Duration = Duration::from_secs(1);

    fn keys(&self) -> Vec<()> {
        let view = self.0.view();
        let is_idle = view.commerce.customers().is_empty()
            && view.billing.receivables().is_empty()
            && view.config().announcements.is_empty();
        if is_idle { Vec::new() } else { vec![()] }
    }

    async fn run(&self, (): &(), _: u32) -> Result<(), RemoteError> {
        let view = self.0.view();
        let due = tokio::task::spawn_blocking(move || view.due_reviews(view.time)).await;
        for tenants in due?.chunks(BATCH) {
            crate::commit(&self.0, Action::Review(tenants.to_vec()).into()).await?;
        }
        Ok(())
    }

    fn log_failure(&self, (): &(), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(why = failure.error, "cannot review the accounts; will retry");
        }
    }
}
