//! Webhooks. The leader runs one task for each webhook that has a backlog, so a slow URL delays no other.
//!
//! The runner sees a single task, the dispatcher. It follows the node's event feed, because a CRM's screen pop cannot
//! wait for the runner's next round. Cursors and back-offs are replicated, so the next leader continues.

mod deliver;

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use serde_json::Value;
use tandem_cluster::{Cluster, FeedItem};
use tandem_integrations::Egress;
use tandem_state::config::Webhook;
use tandem_state::{Event, State, TenantId};
use tokio::task::{Id, JoinError, JoinSet};
use tokio::time::MissedTickBehavior;

use crate::runner::{Failure, Job};
use deliver::Sender;

/// The most webhooks that are served at once.
const TASKS_MAX: usize = 1_024;
/// Webhooks that are failing take at most this many of those tasks.
const RETRIES_MAX: usize = 512;

/// Renders an event as the API shows it.
pub(crate) type RenderEvent = fn(&State, &Event) -> Value;

/// A webhook's owner and name.
type Name = (TenantId, String);

pub(crate) struct Webhooks {
    pub(crate) egress: Egress,
    pub(crate) render: RenderEvent,
}

impl Job for Webhooks {
    type Key = ();
    const NAME: &'static str = "webhooks";
    const INTERVAL: Duration = Duration::from_secs(1);

    fn keys(&self) -> Vec<()> {
        Vec::from_iter(self.has_work().then_some(()))
    }

    async fn run(&self, (): &(), _: u32) -> Result<(), String> {
        let cluster = self.egress.cluster();
        let (mut feed, mut rounds) = (cluster.feed(), tokio::time::interval(Self::INTERVAL));
        rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut dispatcher =
            Dispatcher { job: self, tasks: JoinSet::new(), running: HashMap::new(), busy: BTreeSet::new() };
        while leads(cluster) && self.has_work() {
            tokio::select! {
                item = feed.next() => match item {
                    Ok(FeedItem::Applied { events, .. }) => dispatcher.follow(&events),
                    Ok(FeedItem::Reset) => {}
                    Err(_) => break,
                },
                Some(joined) = dispatcher.tasks.join_next_with_id() => dispatcher.finish(joined),
                _ = rounds.tick() => dispatcher.round(),
            }
        }
        self.stand_by();
        Ok(())
    }

    fn log_failure(&self, (): &(), failure: &Failure, _: bool) {
        tracing::warn!(why = failure.error, "the webhook dispatcher failed; will restart");
    }

    fn stand_by(&self) {
        metrics::gauge!("tandem_webhook_pending_events").set(0.0);
    }
}

/// A former leader that was frozen or cut off does not know its successor yet, and would repeat old events.
fn leads(cluster: &Cluster) -> bool {
    cluster.is_leader() && cluster.has_quorum()
}

impl Webhooks {
    fn has_work(&self) -> bool {
        !self.egress.cluster().view().config.webhooks.is_empty()
    }
}

/// Starts the tasks. Dropping it cancels them.
struct Dispatcher<'a> {
    job: &'a Webhooks,
    tasks: JoinSet<Result<(), String>>,
    running: HashMap<Id, Name>,
    /// The values of `running`.
    busy: BTreeSet<Name>,
}

impl Dispatcher<'_> {
    /// Serves the webhooks that may have got these events.
    fn follow(&mut self, events: &[Event]) {
        let view = self.job.egress.cluster().view();
        let owners: BTreeSet<_> =
            events.iter().filter_map(|event| event.tenant).chain([TenantId::PROVIDER]).collect();
        for owner in owners {
            view.all_of::<Webhook>(owner).for_each(|webhook| self.start(&view, owner, &webhook.name));
        }
    }

    /// Serves all backlogs, the longest overdue first: retries, replays, and those that a former leader left.
    fn round(&mut self) {
        let view = self.job.egress.cluster().view();
        let backlogs = &view.integrations.webhook_backlogs;
        let pending: f64 = backlogs.values().map(|backlog| f64::from(backlog.count)).sum();
        metrics::gauge!("tandem_webhook_pending_events").set(pending);
        let mut due: Vec<_> = backlogs.iter().filter(|(_, backlog)| backlog.retry_at <= view.time).collect();
        due.sort_by_key(|(_, backlog)| backlog.retry_at);
        due.into_iter().for_each(|((owner, name, _), _)| self.start(&view, *owner, name));
    }

    fn start(&mut self, view: &State, owner: TenantId, name: &str) {
        let Some((_, backlog)) = deliver::due_backlog(view, owner, name) else { return };
        let limit = if backlog.failing.is_some() { RETRIES_MAX } else { TASKS_MAX };
        if self.running.len() >= limit || !self.busy.insert((owner, name.to_owned())) {
            return;
        }
        let Webhooks { egress, render } = self.job;
        let sender = Sender { egress: egress.clone(), render: *render, owner, name: name.to_owned() };
        self.running.insert(self.tasks.spawn(sender.send_batch()).id(), (owner, name.to_owned()));
    }

    /// After a batch, the webhook's next one starts at once. After an error, it waits for the next round.
    fn finish(&mut self, joined: Result<(Id, Result<(), String>), JoinError>) {
        let (id, result) = joined.unwrap_or_else(|panic| (panic.id(), Err(panic.to_string())));
        let Some(key) = self.running.remove(&id) else { return };
        self.busy.remove(&key);
        let (owner, name) = key;
        match result {
            Ok(()) => self.start(&self.job.egress.cluster().view(), owner, &name),
            Err(why) => tracing::warn!(tenant = %owner, name, why, "cannot serve a webhook; will retry"),
        }
    }
}
