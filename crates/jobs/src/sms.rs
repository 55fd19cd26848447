//! Runs the SMS gateways on the leader, and ends the waits of messages that have expired.

use std::time::Duration;

use tandem_integrations::{Egress, RemoteError, sms};
use tandem_state::TenantId;
use tandem_state::config::SmsGateway;
use tandem_state::sms::SmsAction;
use tokio::time::Instant;

use crate::runner::{Failure, Job};

/// A session that lasted this long resets the back-off.
const STABLE: Duration = Duration::from_secs(30);
const EXPIRY_INTERVAL: Duration = Duration::from_secs(5);

pub(crate) struct Sms(pub(crate) Egress);

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Task {
    Gateway(String),
    Expiry,
}

impl Job for Sms {
    type Key = Task;
    const NAME: &'static str = "sms";
    const INTERVAL: Duration = Duration::from_millis(500);
    const RETRY: Duration = Duration::from_secs(1);
    const RETRY_MAX: Duration = Duration::from_secs(10);

    fn keys(&self) -> Vec<Task> {
        let view = self.0.cluster().view();
        let sms = &view.sms;
        metrics::gauge!("tandem_sms_queued").set(u32::try_from(sms.queue().len()).unwrap_or(u32::MAX));
        let has_rows =
            sms.outbound().len() + sms.fragments().len() + sms.seen().len() + sms.early_receipts().len() > 0;
        let gateways =
            view.all_of::<SmsGateway>(TenantId::PROVIDER).map(|one| Task::Gateway(one.name.clone()));
        gateways.chain(has_rows.then_some(Task::Expiry)).collect()
    }

    async fn run(&self, task: &Task, _: u32) -> Result<(), RemoteError> {
        match task {
            Task::Gateway(name) => self.serve(name).await,
            Task::Expiry => self.expire().await,
        }
    }

    /// [`Egress::report`] has logged a gateway's failure.
    fn log_failure(&self, task: &Task, failure: &Failure, is_repeat: bool) {
        if *task == Task::Expiry && !is_repeat {
            tracing::warn!(why = failure.error, "cannot expire SMS; will retry");
        }
    }

    fn stand_by(&self) {
        metrics::gauge!("tandem_sms_queued").set(0);
    }
}

impl Sms {
    async fn serve(&self, name: &str) -> Result<(), RemoteError> {
        let Some(gateway) = self.0.cluster().view().find::<SmsGateway>(TenantId::PROVIDER, name).cloned()
        else {
            return Ok(());
        };
        let started = Instant::now();
        let result = sms::serve(&self.0, &gateway).await;
        if started.elapsed() >= STABLE { Ok(()) } else { result }
    }

    async fn expire(&self) -> Result<(), RemoteError> {
        tokio::time::sleep(EXPIRY_INTERVAL).await;
        let view = self.0.cluster().view();
        if tokio::task::spawn_blocking(move || view.sms.has_expired_sms(&view.common)).await? {
            crate::commit(self.0.cluster(), SmsAction::Expire.into()).await?;
        }
        Ok(())
    }
}
