//! Observes the nodes during a run: polls each node's cluster status five times a second and its alerts once a second,
//! and follows its event stream, resuming from the last event after a disconnect.

use crate::api::ApiRequest;
use crate::history::{AlertList, ClusterView, History, INCIDENT_MARK, ObservedEvent};
use crate::world::World;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, ErrorKind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The observations so far.
#[derive(Default)]
pub(crate) struct Observed {
    views: Mutex<Vec<ClusterView>>,
    alerts: Mutex<Vec<AlertList>>,
    events: Mutex<BTreeMap<(u64, u64), ObservedEvent>>,
    stop: AtomicBool,
}

const POLL_INTERVAL: Duration = Duration::from_millis(200);
const ALERT_INTERVAL: Duration = Duration::from_secs(1);

impl Observed {
    /// Stops all observer threads.
    pub(crate) fn stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }

    /// Moves the samples into the history in time order, and the events in log order.
    pub(crate) fn into_history(self, history: &mut History) {
        history.views = self.views.into_inner().unwrap_or_else(PoisonError::into_inner);
        history.views.sort_by_key(|view| view.at_ms);
        history.alerts = self.alerts.into_inner().unwrap_or_else(PoisonError::into_inner);
        history.alerts.sort_by_key(|list| list.at_ms);
        history.events =
            self.events.into_inner().unwrap_or_else(PoisonError::into_inner).into_values().collect();
    }

    fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Polls one node's cluster status until stopped.
    pub(crate) fn poll_status(&self, world: &World, index: usize, clock: Instant) {
        while !self.is_stopped() {
            if let Some(status) = world.status(index) {
                let view = view(&status, index, ms(clock));
                self.views.lock().unwrap_or_else(PoisonError::into_inner).push(view);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Polls one node's alerts until stopped.
    pub(crate) fn poll_alerts(&self, world: &World, index: usize, clock: Instant) {
        let name = |alert: &Value| {
            let text = |key: &str| alert.get(key).and_then(Value::as_str).unwrap_or_default();
            let mark = if alert.get("hold_minutes").is_some() { INCIDENT_MARK } else { "" };
            format!("{} {}{mark}", text("kind"), text("subject"))
        };
        while !self.is_stopped() {
            if let Some(alerts) = world.api(index).items("/v1/alerts") {
                // A test machine that is short of CPU raises this one rightly, at any time.
                let alerts = alerts.iter().map(name).filter(|name| !name.starts_with("audio_at_risk "));
                let list = AlertList { at_ms: ms(clock), alerts: alerts.collect() };
                self.alerts.lock().unwrap_or_else(PoisonError::into_inner).push(list);
            }
            std::thread::sleep(ALERT_INTERVAL);
        }
    }

    /// Follows one node's event stream until stopped.
    pub(crate) fn follow_events(&self, world: &World, index: usize, clock: Instant) {
        let mut last = String::new();
        while !self.is_stopped() {
            if self.follow(world, index, clock, &mut last).is_none() {
                std::thread::sleep(POLL_INTERVAL);
            }
        }
    }

    fn follow(&self, world: &World, index: usize, clock: Instant, last: &mut String) -> Option<()> {
        let from = if last.is_empty() { String::new() } else { format!("?last_event_id={last}") };
        let path = format!("/v1/events{from}");
        let request = ApiRequest { method: "GET", path: &path, body: "", idempotency_key: "" };
        let stream = world.api(index).send(request).ok()?;
        stream.set_read_timeout(Some(POLL_INTERVAL)).ok()?;
        let mut lines = BufReader::new(stream);
        let mut line = String::new();
        while !self.is_stopped() {
            match lines.read_line(&mut line) {
                Ok(0) => return None,
                Ok(_) => {
                    if let Some(data) = line.trim().strip_prefix("data:") {
                        self.record_event(data, ms(clock), last);
                    }
                    line.clear();
                }
                // A partially read line stays in the buffer.
                Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {}
                Err(_) => return None,
            }
        }
        Some(())
    }

    fn record_event(&self, data: &str, at_ms: u64, last: &mut String) {
        let Ok(body) = serde_json::from_str::<Value>(data) else { return };
        let text = |key: &str| body.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
        let (id, name) = (text("id"), text("event"));
        let Some(event_position) = event_position(&id) else { return };
        *last = id;
        let mut events = self.events.lock().unwrap_or_else(PoisonError::into_inner);
        events.entry(event_position).or_insert(ObservedEvent { at_ms, name, body });
    }
}

fn ms(clock: Instant) -> u64 {
    u64::try_from(clock.elapsed().as_millis()).unwrap_or(u64::MAX)
}

/// Parses an event id into its log position and index.
fn event_position(id: &str) -> Option<(u64, u64)> {
    let (position, index) = id.split_once('.')?;
    Some((position.parse().ok()?, index.parse().ok()?))
}

fn view(status: &Value, polled_node: usize, at_ms: u64) -> ClusterView {
    let nodes = status.get("nodes").and_then(Value::as_array).cloned().unwrap_or_default();
    let number = |node: &Value, key: &str| node.get(key).and_then(Value::as_u64).unwrap_or(0);
    let text = |node: &Value, key: &str| node.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
    ClusterView {
        at_ms,
        polled_node,
        leader: status.get("leader").and_then(Value::as_str).map(str::to_owned),
        term: nodes.iter().map(|node| number(node, "term")).max().unwrap_or(0),
        nodes: nodes
            .iter()
            .map(|one| (text(one, "name"), text(one, "state"), number(one, "calls")))
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_is_read_and_events_are_in_the_order_of_the_log() {
        let status = serde_json::json!({"leader": "n2", "nodes": [
            {"name": "n1", "state": "down", "term": 0, "calls": 0},
                {"name": "n2", "state": "up", "term": 7, "calls": 3}]});
        let seen = view(&status, 1, 5);
        assert_eq!((seen.leader.as_deref(), seen.term), (Some("n2"), 7));
        assert_eq!(seen.nodes, [("n1".into(), "down".into(), 0), ("n2".into(), "up".into(), 3)]);
        assert!(event_position("9.1") < event_position("10.0"));
    }
}
