//! Turns log lines into alerts, so that no error is only in a log.
//!
//! A line names its alert in the field `alert`. A line of the level ERROR that names none raises `internal_error`. If
//! the kind is a condition, some check raises and clears that alert, and the line does nothing.

use std::fmt;
use std::sync::OnceLock;

use tandem_cluster::Cluster;
use tandem_state::alerts::{Alert, AlertKind, Urgency};
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::layer::{Context, Layer};

/// An event may be logged while the cluster holds a lock, so alerts are raised from a task.
static QUEUE: OnceLock<tokio::sync::mpsc::Sender<(AlertKind, String)>> = OnceLock::new();
/// Further lines are dropped, because they repeat what is queued.
const QUEUE_MAX: usize = 256;

pub(super) struct Incidents;

/// The lines from now on that raise an alert. A process calls this once.
pub(in crate::node) fn collect() -> tokio::sync::mpsc::Receiver<(AlertKind, String)> {
    let (sender, lines) = tokio::sync::mpsc::channel(QUEUE_MAX);
    QUEUE.get_or_init(|| sender);
    lines
}

/// Raises the alerts of the log lines from now on.
pub(in crate::node) fn raise_alerts(cluster: Cluster) {
    let mut lines = collect();
    tokio::spawn(async move {
        while let Some((kind, line)) = lines.recv().await {
            raise(&cluster, kind, &line);
        }
    });
}

/// Raises the alert of a line that this node's worker or watchdog has logged.
pub(in crate::node) fn raise(cluster: &Cluster, kind: AlertKind, line: &str) {
    let (name, pages) = (cluster.node_name(), kind.declaration().urgency == Urgency::Page);
    let alert = Alert::warning(kind, name, format!("Node {name}: {line}. Its log has the details."));
    cluster.alert_board().happened(alert.critical_if(pages), cluster.now());
}

impl<S: Subscriber> Layer<S> for Incidents {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        if let Some((queue, incident)) = QUEUE.get().zip(incident_of(event)) {
            let _ = queue.try_send(incident);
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
