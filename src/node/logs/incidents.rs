//! Turns log lines into alerts, so that no error is only in a log.
//!
//! A line names its alert in the field `alert`. A line of the level ERROR that names none raises `internal_error`. If
//! the kind is a condition, some check raises and clears that alert, and the line does nothing.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::OnceLock;
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_state::alerts::{Alert, AlertKind, Urgency};
use tokio::sync::mpsc::Receiver;
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::layer::{Context, Layer};

/// An event may be logged while the cluster holds a lock, so alerts are raised from a task.
static QUEUE: OnceLock<tokio::sync::mpsc::Sender<(AlertKind, String)>> = OnceLock::new();
/// Further lines are dropped, because they repeat what is queued.
const QUEUE_MAX: usize = 256;
/// How often a node that does not know cluster time yet raises its alerts again.
const REPEAT_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Incidents;

/// The lines from now on that raise an alert. A process calls this once.
pub(in crate::node) fn collect() -> Receiver<(AlertKind, String)> {
    let (sender, lines) = tokio::sync::mpsc::channel(QUEUE_MAX);
    QUEUE.get_or_init(|| sender);
    lines
}

/// Raises the alerts of the lines from [`collect`], which include those from before the cluster's start.
pub(in crate::node) fn raise_alerts(cluster: Cluster, lines: Receiver<(AlertKind, String)>) {
    tokio::spawn(async move {
        let cluster = &cluster;
        let is_time_known = move || cluster.announced(REPEAT_INTERVAL);
        follow(lines, is_time_known, move |kind, line| raise(cluster, kind, line)).await;
    });
}

/// Queues a line that this process or its watchdog has logged.
pub(in crate::node) fn report(kind: AlertKind, line: String) {
    if let Some(queue) = QUEUE.get() {
        let _ = queue.try_send((kind, line));
    }
}

/// Raises the alert of each line. The cluster time of a starting node is that of an old entry, or 0, and an alert with
/// that time expires when the node catches up. Such alerts are therefore raised again until the time is known.
async fn follow<F: Future<Output = bool>>(
    mut lines: Receiver<(AlertKind, String)>,
    is_time_known: impl Fn() -> F,
    raise: impl Fn(AlertKind, &str),
) {
    let (mut early, mut is_starting) = (BTreeMap::new(), true);
    while is_starting {
        tokio::select! {
            biased;
            Some((kind, line)) = lines.recv() => {
                raise(kind, line.as_str());
                early.insert(kind, line);
            }
            is_known = is_time_known() => {
                is_starting = !is_known;
                for (kind, line) in &early {
                    raise(*kind, line.as_str());
                }
            }
        }
    }
    while let Some((kind, line)) = lines.recv().await {
        raise(kind, line.as_str());
    }
}

fn raise(cluster: &Cluster, kind: AlertKind, line: &str) {
    let (name, pages) = (cluster.node_name(), kind.declaration().urgency == Urgency::Page);
    let alert = Alert::warning(kind, name, format!("Node {name}: {line}. Its log has the details."));
    cluster.alert_board().happened(alert.critical_if(pages), cluster.now());
}

impl<S: Subscriber> Layer<S> for Incidents {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        if let Some((kind, line)) = incident_of(event) {
            report(kind, line);
        }
    }
}

fn incident_of(event: &Event<'_>) -> Option<(AlertKind, String)> {
    let mut fields = Fields::default();
    event.record(&mut fields);
    let unnamed = (*event.metadata().level() == Level::ERROR).then_some(AlertKind::InternalError);
    let kind = fields.kind.or(unnamed).filter(|kind| kind.declaration().hold_minutes > 0)?;
    Some((kind, fields.message))
}

/// The other fields stay out of the alert, because they can name people.
#[derive(Default)]
struct Fields {
    kind: Option<AlertKind>,
    message: String,
}

impl Visit for Fields {
    fn record_str(&mut self, field: &Field, value: &str) {
        if field.name() == "alert" {
            self.kind = AlertKind::named(value);
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        if field.name() == "message" {
            self.message = format!("{value:?}").chars().take(300).collect();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};

    use super::*;

    #[tokio::test]
    async fn an_alert_from_the_start_is_raised_at_once_and_again_when_the_time_is_known() {
        const NOW_MS: u64 = 1_800_000_000_000;
        let (queue, lines) = tokio::sync::mpsc::channel(1);
        queue.try_send((AlertKind::InternalError, "no interface".to_owned())).unwrap();
        drop(queue);
        // The node replays its own log, and then catches up with the leader.
        let (time_ms, raised) = (&Cell::new(0), RefCell::new(Vec::new()));
        let is_time_known = move || async move {
            time_ms.set(if time_ms.get() == 0 { NOW_MS - 3_600_000 } else { NOW_MS });
            time_ms.get() == NOW_MS
        };
        follow(lines, is_time_known, |_, _| raised.borrow_mut().push(time_ms.get())).await;
        assert_eq!(raised.into_inner(), [0, NOW_MS - 3_600_000, NOW_MS]);
    }
}
