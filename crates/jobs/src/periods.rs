//! Opens the billing days and months of accounts.

use std::time::Duration;

use tandem_billing::periods;
use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::Command;

use crate::runner::{Failure, Job};

/// The accounts in one command. Calls wait while it is applied, and at midnight all accounts of a time zone are due.
const BATCH: usize = 50;

pub(crate) struct Periods(pub(crate) Cluster);

impl Periods {
    fn due(&self) -> Vec<tandem_state::PeriodBounds> {
        let view = self.0.view();
        periods::due(&view, view.time)
    }
}

impl Job for Periods {
    type Key = ();
    const NAME: &'static str = "billing-periods";
    /// Until a day is opened, its calls count towards the day before.
    const INTERVAL: Duration = Duration::from_secs(1);

    fn keys(&self) -> Vec<()> {
        if self.due().is_empty() { Vec::new() } else { vec![()] }
    }

    async fn run(&self, (): &(), _: u32) -> Result<(), RemoteError> {
        for periods in self.due().chunks(BATCH) {
            crate::commit(&self.0, Command::OpenPeriods { periods: periods.to_vec() }).await?;
        }
        Ok(())
    }

    fn log_failure(&self, (): &(), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(why = failure.error, "cannot open the next billing period; will retry");
        }
    }
}
