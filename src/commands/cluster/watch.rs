//! Recent events for `tandem cluster status --watch`: moved calls and changes of node state, from the event stream. If
//! the stream breaks, it resumes after the last received event, on any node that responds.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::{Context, ensure};
use tandem_api::views::{EventView, ResetView, StatusView};
use tandem_state::EventId;
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::client::Client;

/// The number of lines shown.
const LINES_MAX: usize = 8;
/// The capacity of the queue of events that wait for display.
const QUEUE: usize = 1024;
/// A stream that is silent for this long counts as broken. Nodes send a keep-alive every ten seconds.
const IDLE_TIMEOUT: Duration = Duration::from_secs(25);
/// The delay before reconnecting.
const RECONNECT_DELAY: Duration = Duration::from_secs(1);
/// The maximum length of a line of the stream, in bytes.
const LINE_MAX: usize = 64 * 1024;

/// The latest lines: one for each node event, and one per second and pair of nodes for moved calls.
#[derive(Debug, Default)]
pub(super) struct RecentEvents(VecDeque<Line>);

#[derive(Debug, PartialEq, Eq)]
struct Line {
    /// The time of day in UTC, to the second.
    at: String,
    what: LineKind,
}

#[derive(Debug, PartialEq, Eq)]
enum LineKind {
    Moved { from: String, to: String, calls: usize },
    Node(String),
}

impl RecentEvents {
    pub(super) fn record(&mut self, event: &EventView) {
        let at = event.at.get(11..19).unwrap_or(&event.at).to_owned();
        match (&event.call, &event.from_node, &event.node) {
            (Some(call), Some(from), _) => self.record_move(at, from, &call.node),
            (None, _, Some(node)) => self.record_node_event(at, node, event),
            _ => {}
        }
    }

    /// Formats the lines below a heading. Returns an empty string if there are none.
    pub(super) fn render(&self) -> String {
        let lines = self.0.iter().map(|line| format!("{} {}\n", line.at, line.what.render()));
        let lines: String = lines.collect();
        if lines.is_empty() { lines } else { format!("\nrecent events (UTC)\n{lines}") }
    }

    fn record_move(&mut self, at: String, left: &str, took: &str) {
        for line in self.0.iter_mut().filter(|line| line.at == at) {
            if let LineKind::Moved { from, to, calls } = &mut line.what
                && from == left
                && to == took
            {
                *calls += 1;
                return;
            }
        }
        self.push(at, LineKind::Moved { from: left.to_owned(), to: took.to_owned(), calls: 1 });
    }

    /// `node.fenced` is skipped, because it adds nothing to `node.down`. `node.returned` replaces the `node.up` that
    /// precedes it.
    fn record_node_event(&mut self, at: String, node: &str, event: &EventView) {
        let what = match event.event.as_str() {
            "node.down" => match event.cause.as_deref() {
                Some("expired") => "down (silent)".to_owned(),
                why => format!("down ({})", why.unwrap_or("no cause")),
            },
            "node.returned" => {
                let up = Line { at: at.clone(), what: LineKind::Node(format!("{node} up")) };
                self.0.retain(|line| *line != up);
                let restarted = if event.restarted == Some(true) { " (restarted)" } else { "" };
                format!("returned, epoch {}{restarted}", event.epoch.unwrap_or_default())
            }
            "node.up" | "node.draining" | "node.undrained" | "node.removed" => {
                event.event.trim_start_matches("node.").to_owned()
            }
            _ => return,
        };
        self.push(at, LineKind::Node(format!("{node} {what}")));
    }

    fn push(&mut self, at: String, what: LineKind) {
        if self.0.len() == LINES_MAX {
            self.0.pop_front();
        }
        self.0.push_back(Line { at, what });
    }
}

impl LineKind {
    fn render(&self) -> String {
        match self {
            LineKind::Moved { from, to, calls: 1 } => format!("1 call {from} -> {to}"),
            LineKind::Moved { from, to, calls } => format!("{calls} calls {from} -> {to}"),
            LineKind::Node(what) => what.clone(),
        }
    }
}

/// Streams the cluster's new events until the receiver is dropped.
pub(super) fn follow(client: Client) -> mpsc::Receiver<EventView> {
    let (to, events) = mpsc::channel(QUEUE);
    tokio::spawn(async move {
        let mut after = None;
        while !to.is_closed() {
            // The status request goes to the same nodes, so it already reports the error.
            let _ = read(&client, &mut after, &to).await;
            tokio::time::sleep(RECONNECT_DELAY).await;
        }
    });
    events
}

/// Reads one stream until it breaks. `after` is the last received event.
async fn read(
    client: &Client,
    after: &mut Option<EventId>,
    to: &mpsc::Sender<EventView>,
) -> anyhow::Result<()> {
    let begin = match *after {
        Some(last) => last,
        None => latest_event_id(client).await?,
    };
    *after = Some(begin);
    let begin = begin.to_string();
    let mut stream =
        timeout(IDLE_TIMEOUT, client.stream("/v1/events", &[("last_event_id", &begin)])).await??;
    let mut lines = Lines::default();
    while let Some(chunk) = timeout(IDLE_TIMEOUT, stream.chunk()).await?? {
        for line in lines.feed(&chunk)? {
            let Some(data) = line.strip_prefix("data:") else { continue };
            if let Ok(event) = serde_json::from_str::<EventView>(data) {
                *after = event.id.parse().ok();
                to.send(event).await.context("the event receiver was dropped")?;
            } else if serde_json::from_str::<ResetView>(data).is_ok() {
                *after = None;
            }
        }
    }
    Ok(())
}

/// An event ID that follows every Raft log entry applied so far.
async fn latest_event_id(client: &Client) -> anyhow::Result<EventId> {
    let status: StatusView = client.get("/v1/cluster", &[]).await?;
    let position = status.nodes.iter().map(|node| node.applied).max().unwrap_or(0);
    Ok(EventId { position, index: u32::MAX })
}

/// Reassembles lines from the chunks of a stream.
#[derive(Default)]
struct Lines(Vec<u8>);

impl Lines {
    /// Adds a chunk and returns the lines that it completes.
    fn feed(&mut self, chunk: &[u8]) -> anyhow::Result<Vec<String>> {
        let mut whole = Vec::new();
        for part in chunk.split_inclusive(|byte| *byte == b'\n') {
            self.0.extend_from_slice(part);
            ensure!(self.0.len() <= LINE_MAX, "a line of the event stream is too long");
            if part.ends_with(b"\n") {
                whole.push(String::from_utf8_lossy(&self.0).trim_end().to_owned());
                self.0.clear();
            }
        }
        Ok(whole)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn happened(events: &[(&str, Value)]) -> String {
        let mut happened = RecentEvents::default();
        for (at, event) in events {
            let mut body = json!({"id": "7.0", "at": format!("2026-11-29T{at}.250Z"), "tenant": null});
            body.as_object_mut().unwrap().extend(event.as_object().unwrap().clone());
            happened.record(&serde_json::from_value(body).unwrap());
        }
        happened.render()
    }

    fn moved(from: &str, to: &str) -> Value {
        let call = json!({"id": "1", "interaction": "1", "node": to, "from": "101", "from_name": "", "to": "102",
            "to_name": ""});
        json!({"event": "call.moved", "call": call, "from_node": from})
    }

    #[test]
    fn moved_calls_are_grouped_by_second_and_pair_of_nodes() {
        let (down, fenced) = (
            json!({"event": "node.down", "node": "n1", "cause": "expired"}),
            json!({"event": "node.fenced", "node": "n1", "epoch": 2, "cause": "expired"}),
        );
        let (up, returned) = (
            json!({"event": "node.up", "node": "n1"}),
            json!({"event": "node.returned", "node": "n1", "epoch": 3, "restarted": false}),
        );
        let output = happened(&[
            ("06:12:03", fenced),
            ("06:12:03", down),
            ("06:12:03", moved("n1", "n2")),
            ("06:12:03", moved("n1", "n3")),
            ("06:12:03", moved("n1", "n2")),
            ("06:12:04", moved("n1", "n2")),
            ("06:12:05", up),
            ("06:12:05", returned),
            ("06:12:06", json!({"event": "node.up", "node": "n4"})),
            ("06:12:07", json!({"event": "tenant.changed"})),
            ("06:12:07", json!({"event": "node.down", "node": "n3", "cause": "died"})),
        ]);
        let golden = "
recent events (UTC)
06:12:03 n1 down (silent)
06:12:03 2 calls n1 -> n2
06:12:03 1 call n1 -> n3
06:12:04 1 call n1 -> n2
06:12:05 n1 returned, epoch 3
06:12:06 n4 up
06:12:07 n3 down (died)
";
        assert_eq!(output, golden);
    }

    #[test]
    fn only_the_latest_lines_are_kept_and_no_events_print_nothing() {
        assert_eq!(happened(&[]), "");
        let events: Vec<_> =
            (10..30).map(|s| (format!("06:12:{s}"), json!({"event": "node.up", "node": "n1"}))).collect();
        let events: Vec<_> = events.iter().map(|(at, event)| (at.as_str(), event.clone())).collect();
        let output = happened(&events);
        assert_eq!(output.matches(" up").count(), LINES_MAX);
        assert!(output.ends_with("06:12:29 n1 up\n"), "{output}");
    }

    #[test]
    fn lines_are_reassembled_from_chunks_and_limited_in_length() {
        let mut lines = Lines::default();
        let mut output = Vec::new();
        for chunk in ["da", "ta: a\nid: 7.0\n\nda", "ta: b", "\r\n"] {
            output.extend(lines.feed(chunk.as_bytes()).unwrap());
        }
        assert_eq!(output, ["data: a", "id: 7.0", "", "data: b"]);
        assert!(lines.feed(&vec![b'x'; LINE_MAX + 1]).is_err());
    }
}
