//! Lists the items that webhooks, CRMs and CDR feeds skip, and sends one again when somebody asks for it.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::config::Kind;
use tandem_state::outbox::{Skipped, SkippedAction, SkippedItem, Task, TaskResult, legacy};
use tandem_state::{Cdr, ClusterTime, Counterpart, State};

use crate::outbox::{Handler, Key};
use crate::webhooks::RenderEvent;

/// Lists an item, or raises `message_lost` if the state cannot hold it. The caller moves its cursor only afterwards, so
/// that no failure of this node can hide the loss.
pub(crate) async fn list(
    cluster: &Cluster,
    receiver: Counterpart,
    item: SkippedItem,
    label: String,
    why: &str,
) -> Result<(), RemoteError> {
    let Counterpart { tenant, kind, key } = &receiver;
    let what = format!("{label} ({item:?}) for the {} {key} of tenant {tenant}", kind.noun());
    let add = SkippedAction::Add(Box::new(Skipped {
        receiver,
        item,
        label,
        at: ClusterTime(0),
        error: why.to_owned(),
    }));
    let has_list = !legacy::predates_outbox(&cluster.view());
    if has_list && crate::propose(cluster, add.into()).await?.is_ok() {
        tracing::warn!(what, why, "an item is skipped, and listed for a retry");
    } else {
        tracing::warn!(alert = "message_lost", what, why, "an item is skipped, and cannot be listed");
    }
    Ok(())
}

/// Gives each requested item one try. An item that fails stays in the list, with the new error.
pub(crate) struct Redeliveries {
    pub(crate) render: RenderEvent,
}

impl Handler for Redeliveries {
    const NAME: &'static str = "redeliveries";
    const INTERVAL: Duration = Duration::from_millis(500);
    const CONCURRENCY: usize = 32;

    fn due(&self, view: &State) -> Vec<(Task, String)> {
        let with_receiver = |task: &Task| {
            let Counterpart { tenant, kind, key } = &skipped_of(view, task)?.receiver;
            Some((task.clone(), format!("{} {tenant}/{key}", kind.noun())))
        };
        view.outbox.redeliveries().filter_map(with_receiver).collect()
    }

    /// A receiver gets its items one by one, in their order.
    fn may_start<'a>(key: &Key, mut running: impl Iterator<Item = &'a Key>) -> bool {
        running.all(|other| other.destination != key.destination)
    }

    async fn perform(&self, egress: &Egress, key: &Key, _: u32) -> Result<TaskResult, RemoteError> {
        let skipped = skipped_of(&egress.cluster().view(), &key.task).cloned();
        let Some(Skipped { receiver, item, .. }) = skipped else { return Ok(TaskResult::Done) };
        let result = self.send(egress, &receiver, item).await;
        Ok(result.map_or_else(|error| TaskResult::GivenUp(error.text), |()| TaskResult::Done))
    }
}

impl Redeliveries {
    async fn send(
        &self,
        egress: &Egress,
        receiver: &Counterpart,
        item: SkippedItem,
    ) -> Result<(), RemoteError> {
        match item {
            SkippedItem::Event(id) => crate::webhooks::redeliver(egress, self.render, receiver, id).await,
            SkippedItem::Cdrs { first, count } => {
                let cdrs = read_cdrs(egress.cluster(), first, count).await?;
                if receiver.kind == Kind::Crm {
                    crate::crm::redeliver(egress, receiver, &cdrs).await
                } else {
                    crate::cdr_feeds::redeliver(egress, &receiver.key, first, &cdrs).await
                }
            }
        }
    }
}

fn skipped_of<'a>(view: &'a State, task: &Task) -> Option<&'a Skipped> {
    let Task::Redelivery(_, id) = task else { return None };
    view.outbox.skipped().get(id)
}

async fn read_cdrs(cluster: &Cluster, first: u64, count: u64) -> Result<Vec<Cdr>, RemoteError> {
    let (archive, count) = (cluster.archive(), usize::try_from(count).unwrap_or(usize::MAX));
    let read = tokio::task::spawn_blocking(move || archive.cdrs_from(first, count)).await;
    let cdrs = read??;
    if cdrs.len() < count {
        Err("the archive does not have the CDRs yet".into())
    } else {
        Ok(cdrs.into_iter().flatten().collect())
    }
}
