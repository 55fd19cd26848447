//! Writes the operators' alerts into the Raft log as they begin and end. Those of a time without a quorum wait at the
//! node.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use tandem_integrations::RemoteError;
use tandem_state::Command;
use tandem_state::alerts::log::{AlertAction, AlertRecord, RECORDS_MAX};
use tandem_state::alerts::{Alert, AlertKey, legacy};
use tandem_state::bounds::ACTION_MAX;
use tokio::time::Instant;

use super::{Alerting, recipients};
use crate::runner::{Failure, Job};

/// The most alerts in one command.
const REPORTED_MAX: usize = 100;

pub(crate) struct History {
    alerting: Arc<Alerting>,
    started: Instant,
}

impl History {
    pub(crate) fn new(alerting: Arc<Alerting>) -> History {
        History { alerting, started: Instant::now() }
    }

    fn unwritten(&self) -> MutexGuard<'_, BTreeMap<AlertKey, AlertRecord>> {
        self.alerting.egress.cluster().alert_board().unwritten()
    }

    /// Notes the alerts that the history lacks, and returns the records whose alerts have ended.
    fn compare(&self) -> Vec<u64> {
        let cluster = self.alerting.egress.cluster();
        let (view, memory) = (cluster.view(), self.alerting.memory());
        if !memory.is_sender || legacy::predates_history(&view) {
            return Vec::new();
        }
        let open: Vec<(u64, Alert)> =
            view.alert_log.open().filter_map(|(id, record)| Some((id, record.alert()?))).collect();
        let known = open.iter().map(|(_, alert)| (alert.key(), alert.clone())).collect();
        // A subject that a record would cut could not be matched again.
        let is_kept = |alert: &Alert| alert.is_for_operators() && alert.subject.len() <= ACTION_MAX;
        let changes = memory.tracker.changes(&known, is_kept);
        let mut unwritten = self.unwritten();
        let room = RECORDS_MAX.saturating_sub(open.len() + unwritten.len());
        for alert in changes.raised.iter().take(room) {
            let raised = alert.since.unwrap_or_else(|| cluster.now());
            unwritten.entry(alert.key()).or_insert_with(|| AlertRecord::of(alert, raised));
        }
        open.into_iter().filter(|(_, alert)| changes.cleared.contains(alert)).map(|(id, _)| id).collect()
    }

    /// Release 1.0 does not store what it has sent, and a restore loses that. The history still has those alerts, so
    /// that the recipients learn of their end.
    fn recall_sent(&self, ended: &[u64]) {
        let cluster = self.alerting.egress.cluster();
        let (view, now) = (cluster.view(), cluster.now());
        let is_earlier =
            |one: &AlertRecord| Duration::from_millis(now.since_ms(one.raised)) > self.started.elapsed();
        let earlier = view.alert_log.open().filter(|(id, one)| ended.contains(id) && is_earlier(one));
        for alert in earlier.filter_map(|(_, one)| one.alert()) {
            if view.alert_log.silence_of(&alert, now).is_none() {
                recipients(&view)
                    .iter()
                    .for_each(|to| self.alerting.sent().presume_raised(&to.name(), &alert));
            }
        }
    }
}

impl Job for History {
    type Key = ();
    const NAME: &'static str = "alert-history";
    const INTERVAL: Duration = Duration::from_secs(2);
    const LEADER_ONLY: bool = false;
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(10);

    fn keys(&self) -> Vec<()> {
        let has_news = !self.compare().is_empty() || !self.unwritten().is_empty();
        Vec::from_iter((has_news && self.alerting.memory().has_quorum).then_some(()))
    }

    async fn run(&self, (): &(), _: u32) -> Result<(), RemoteError> {
        let cleared = self.compare();
        self.recall_sent(&cleared);
        let (keys, raised): (Vec<AlertKey>, Vec<AlertRecord>) =
            self.unwritten().iter().take(REPORTED_MAX).map(|(key, one)| (key.clone(), one.clone())).unzip();
        let report = Command::Alerts(Box::new(AlertAction::Report { raised, cleared }));
        crate::commit(self.alerting.egress.cluster(), report).await?;
        self.unwritten().retain(|key, _| !keys.contains(key));
        Ok(())
    }

    fn log_failure(&self, (): &(), failure: &Failure, _: bool) {
        tracing::debug!(why = failure.error, "cannot write the history of alerts; will retry");
    }
}
