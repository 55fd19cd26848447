//! Logging to standard error, filtered by RUST_LOG. Control characters are escaped, so that input from a phone cannot
//! forge a line. Node IDs are replaced with node names.

mod changes;
pub(super) mod incidents;
mod queue;

use std::backtrace::{Backtrace, BacktraceStatus};
use std::fmt;
use std::io::IsTerminal;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{OnceLock, PoisonError, RwLock};
use std::time::Duration;

use tandem_cluster::Cluster;
use tracing::{Event, Subscriber};
use tracing_subscriber::filter::{FilterExt as _, Targets, dynamic_filter_fn};
use tracing_subscriber::fmt::format::{DefaultFields, Format, Json, Writer};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields, MakeWriter};
use tracing_subscriber::layer::{Layer as _, SubscriberExt as _};
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, field::RecordFields};

use self::queue::Queue;
use crate::output::{escape_controls, escape_controls_multiline};

static QUEUE: OnceLock<Queue> = OnceLock::new();

/// Installs the logger. Call [`flush`] before the process exits.
pub(super) fn start(json: bool) -> std::io::Result<()> {
    let filter = EnvFilter::try_from_default_env()
        .unwrap_or_else(|_| EnvFilter::new("info,openraft=error,ractor=warn"));
    let queue = Queue::start(std::io::stderr())?;
    log(json, filter, std::io::stderr().is_terminal(), QUEUE.get_or_init(|| queue.clone()).clone()).init();
    // The default hook writes to standard error itself, and so could block a call's thread.
    std::panic::set_hook(Box::new(move |panic| {
        let (thread, trace) = (std::thread::current(), Backtrace::capture());
        let trace =
            if trace.status() == BacktraceStatus::Captured { trace.to_string() } else { String::new() };
        queue
            .push(format!("thread '{}' {panic}\n{trace}", thread.name().unwrap_or("<unnamed>")).into_bytes());
        queue.flush();
    }));
    Ok(())
}

pub(super) fn flush() {
    QUEUE.get().into_iter().for_each(Queue::flush);
}

/// Counts the lines that were dropped, and raises an alert for new ones.
fn report_dropped(reported: &mut u64) {
    let dropped = QUEUE.get().map_or(0, Queue::dropped);
    metrics::counter!("tandem_log_lines_dropped_total").absolute(dropped);
    if std::mem::replace(reported, dropped) < dropped {
        tracing::warn!(
            alert = "internal_error",
            dropped,
            "log lines are dropped, because their reader is too slow"
        );
    }
}

static IS_RAFT_STOPPING: AtomicBool = AtomicBool::new(false);

/// Ends openraft's logging. It reports each request and entry that its own orderly stop interrupts as an error.
pub(super) fn note_raft_stops() {
    IS_RAFT_STOPPING.store(true, Ordering::Relaxed);
}

fn log(
    json: bool,
    filter: EnvFilter,
    colours: bool,
    to: impl for<'a> MakeWriter<'a> + Send + Sync + 'static,
) -> Box<dyn Subscriber + Send + Sync> {
    let filter = filter.and(dynamic_filter_fn(|line, _| {
        !(IS_RAFT_STOPPING.load(Ordering::Relaxed) && line.target().starts_with("openraft"))
    }));
    // RUST_LOG does not filter the lines that raise alerts.
    let incidents =
        incidents::Incidents.with_filter(Targets::new().with_target("tandem", tracing::Level::WARN));
    let (registry, log) =
        (tracing_subscriber::registry().with(incidents), tracing_subscriber::fmt::layer().with_writer(to));
    match json {
        true => Box::new(registry.with(log.json().map_event_format(PlainJson).with_filter(filter))),
        false => Box::new(registry.with(log.with_ansi(colours).fmt_fields(PlainFields).with_filter(filter))),
    }
}

/// Pairs of a formatted node ID and the node's name.
static NAMES: RwLock<Vec<(String, String)>> = RwLock::new(Vec::new());
/// The interval for refreshing the names.
const REFRESH_INTERVAL: Duration = Duration::from_secs(1);

/// Keeps the table of node names up to date, and logs the cluster's [`changes`].
pub(super) async fn name_nodes(cluster: Cluster) {
    let (mut before, mut dropped) = (changes::Sample::default(), 0);
    loop {
        report_dropped(&mut dropped);
        let view = cluster.view();
        let names =
            view.nodes.records().values().map(|node| (node.id.to_string(), node.name.clone())).collect();
        if *NAMES.read().unwrap_or_else(PoisonError::into_inner) != names {
            *NAMES.write().unwrap_or_else(PoisonError::into_inner) = names;
        }
        let sample = changes::Sample::of(&cluster);
        sample.log_changes_since(&before);
        before = sample;
        cluster.polls().pause(REFRESH_INTERVAL).await;
    }
}

fn with_node_names(text: String) -> String {
    let names = NAMES.read().unwrap_or_else(PoisonError::into_inner);
    let known = names.iter().filter(|(id, _)| text.contains(id.as_str())).collect::<Vec<_>>();
    known.into_iter().fold(text, |text, (id, name)| renamed(&text, id, name))
}

/// Replaces `id` where it is a whole word. Call IDs start with a node ID and must stay unchanged.
fn renamed(text: &str, id: &str, name: &str) -> String {
    let mut parts = text.split(id).peekable();
    let mut renamed = String::with_capacity(text.len());
    while let Some(part) = parts.next() {
        renamed.push_str(part);
        let Some(next) = parts.peek() else { break };
        let is_word = |c: Option<char>| c.is_some_and(char::is_alphanumeric);
        renamed.push_str(if is_word(part.chars().last()) || is_word(next.chars().next()) {
            id
        } else {
            name
        });
    }
    renamed
}

/// Formats the fields of an event or span, including the message, with control characters escaped.
struct PlainFields;

impl<'writer> FormatFields<'writer> for PlainFields {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'writer>, fields: R) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&with_node_names(escape_controls(&text)))
    }
}

/// JSON escapes line breaks, but not every control character that a terminal interprets. This format escapes the rest.
struct PlainJson(Format<Json>);

impl<S, N> FormatEvent<S, N> for PlainJson
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.0.format_event(context, Writer::new(&mut line), event)?;
        writer.write_str(&with_node_names(escape_controls_multiline(&line)))
    }
}

#[cfg(test)]
mod tests {
    use std::io::{self, Write};
    use std::sync::{Arc, Mutex};

    use super::*;

    #[derive(Clone, Default)]
    struct Captured(Arc<Mutex<Vec<u8>>>);

    impl Write for Captured {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().unwrap().write(bytes)
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn logged(json: bool, event: impl FnOnce()) -> String {
        let captured = Captured::default();
        let writer = captured.clone();
        let log = log(json, EnvFilter::new("info"), false, move || writer.clone());
        tracing::subscriber::with_default(log, event);
        String::from_utf8(captured.0.lock().unwrap().clone()).unwrap()
    }

    /// A dialled number with a forged log line and terminal escape sequences.
    const DIALLED: &str = "0\r\n2026-01-01T00:00:00Z  WARN n2 is down\u{1b}[31m\u{9b}2J";

    #[test]
    fn input_from_a_phone_cannot_inject_log_lines_or_terminal_escapes() {
        let text = logged(false, || {
            let _call = tracing::info_span!("call", from = %DIALLED).entered();
            tracing::info!(number = %DIALLED, "refused {DIALLED}");
        });
        assert_eq!(text.matches("0\\r\\n2026-01-01").count(), 3, "{text}");
        assert_eq!(text.chars().filter(|c| c.is_control()).collect::<String>(), "\n", "{text:?}");
    }

    #[test]
    fn an_orderly_stop_logs_no_errors_of_raft() {
        let text = logged(false, || {
            for _ in 0..2 {
                tracing::error!(target: "openraft::core", "worker failed");
                tracing::error!("disk failed");
                note_raft_stops();
            }
        });
        assert_eq!((text.matches("worker failed").count(), text.matches("disk failed").count()), (1, 2));
    }

    #[test]
    fn a_node_is_named_and_a_call_keeps_its_id() {
        assert_eq!(renamed("a0b1 of a0b1: call=a0b1ff xa0b1", "a0b1", "n1"), "n1 of n1: call=a0b1ff xa0b1");
    }

    #[test]
    fn a_json_log_has_one_object_per_line_and_preserves_the_text() {
        let text = logged(true, || tracing::info!(number = %DIALLED, "refused"));
        assert_eq!(text.chars().filter(|c| c.is_control()).collect::<String>(), "\n", "{text:?}");
        let event: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert_eq!(event["fields"]["number"], DIALLED);
    }
}
