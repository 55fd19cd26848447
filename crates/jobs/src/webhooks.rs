//! Webhooks. The leader runs one task for each webhook that has a backlog, so a slow URL delays no other.
//!
//! The node's event feed wakes the runner, because a CRM's screen pop cannot wait for the next round. Cursors and
//! back-offs are replicated, so the next leader continues.

mod deliver;

use std::time::Duration;

use futures_util::stream::{self, BoxStream};
use futures_util::{FutureExt, StreamExt};
use serde_json::Value;
use tandem_cluster::Cluster;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::config::Kind;
use tandem_state::{Event, EventId, State, TenantId};

pub(crate) use self::deliver::redeliver;
use crate::runner::{Failure, Job};

/// The events of this time share one round, which bounds the cost of a flood.
const GATHER: Duration = Duration::from_millis(2);

/// Renders an event as the API shows it.
pub(crate) type RenderEvent = fn(&State, &Event) -> Value;

/// A webhook at its cursor. Each committed batch gives a new key, so the next one starts at once.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    owner: TenantId,
    name: String,
    range: u64,
    after: EventId,
    /// The failed tries of the next event.
    failures: u32,
}

pub(crate) struct Webhooks {
    pub(crate) egress: Egress,
    pub(crate) render: RenderEvent,
}

impl Job for Webhooks {
    type Key = Key;
    const NAME: &'static str = "webhooks";
    const INTERVAL: Duration = Duration::from_millis(250);
    const CONCURRENCY: usize = 1_024;
    const RETRIES_MAX: usize = 512;

    /// The due backlogs, the longest overdue first.
    fn keys(&self) -> Vec<Key> {
        let (view, is_active) = (self.egress.cluster().view(), leads(self.egress.cluster()));
        let backlogs = || view.cursors.backlogs(Kind::Webhook);
        let pending: f64 = backlogs().map(|(_, backlog)| f64::from(backlog.count)).sum();
        metrics::gauge!("tandem_webhook_pending_events").set(pending);
        let mut due: Vec<_> =
            backlogs().filter(|(_, backlog)| is_active && backlog.retry_at <= view.time).collect();
        due.sort_by_key(|(_, backlog)| backlog.retry_at);
        let keys = due.into_iter().filter_map(|(of, _)| {
            let (range, backlog) = deliver::due_backlog(&view, of.tenant, &of.key)?;
            let failures = backlog.failing.as_ref().map_or(0, |failing| failing.tries);
            Some(Key { owner: of.tenant, name: of.key.clone(), range, after: backlog.after, failures })
        });
        keys.collect()
    }

    fn tenant(key: &Key) -> Option<TenantId> {
        (key.owner != TenantId::PROVIDER).then_some(key.owner)
    }

    fn is_retry(key: &Key) -> bool {
        key.failures > 0
    }

    fn may_start<'a>(key: &Key, mut running: impl Iterator<Item = &'a Key>) -> bool {
        running.all(|other| other.owner != key.owner || other.name != key.name)
    }

    fn wakeups(&self) -> BoxStream<'static, ()> {
        let cluster = self.egress.cluster();
        let rounds = stream::unfold((cluster.clone(), cluster.feed()), |(cluster, mut feed)| async move {
            feed.next().await.ok()?;
            while !cluster.is_leader() || !has_backlog(&cluster.view()) {
                feed.next().await.ok()?;
            }
            tokio::time::sleep(GATHER).await;
            while feed.next().now_or_never().is_some_and(|item| item.is_ok()) {}
            Some(((), (cluster, feed)))
        });
        rounds.boxed()
    }

    async fn run(&self, key: &Key, _: u32) -> Result<(), RemoteError> {
        deliver::send_batch(self, key).await
    }

    fn log_failure(&self, key: &Key, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(tenant = %key.owner, name = key.name, why = failure.error, "cannot serve a webhook; will retry");
        }
    }

    fn stand_by(&self) {
        metrics::gauge!("tandem_webhook_pending_events").set(0.0);
    }
}

fn has_backlog(view: &State) -> bool {
    view.cursors.backlogs(Kind::Webhook).next().is_some()
}

/// A former leader that was frozen or cut off does not know its successor yet, and would repeat old events.
fn leads(cluster: &Cluster) -> bool {
    cluster.is_leader() && cluster.has_quorum()
}
