//! A registration avalanche, as after a power cut. All phones register at once and retry until they succeed: exactly
//! when `Retry-After` says, or after a timeout.

use super::{Run, nanos};
use crate::endpoint::Event;
use crate::histogram::Histogram;
use crate::message::Message;
use std::time::{Duration, Instant};

/// The retry delay after a transaction timeout (32 s), or after a rejection without `Retry-After`.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// The statistics of an avalanche.
#[derive(Default)]
pub(super) struct Avalanche {
    registered: usize,
    waits: Histogram,
    deferred: u64,
    retry_after_max: u64,
    challenged: u64,
    unanswered: u64,
}

impl Run<'_> {
    /// Registers all phones at once. Returns when all are registered or `time_limit` has passed.
    pub(super) fn avalanche(&mut self, time_limit: Duration) -> serde_json::Value {
        let began = Instant::now();
        let mut stats = Avalanche::default();
        let mut begun = 0;
        while stats.registered < self.phones.len() && began.elapsed() < time_limit {
            // Read between batches, or the first responses would overflow the receive buffer.
            let next = (begun + 64).min(self.phones.len());
            (begun..next).for_each(|index| self.begin(index, 0, self.options.expires));
            begun = next;
            let now = Instant::now();
            let until = if begun < self.phones.len() { now } else { now + Duration::from_millis(100) };
            for event in self.endpoint.poll(until) {
                self.on_avalanche_event(event, &mut stats);
            }
        }
        serde_json::json!({
            "phones": self.phones.len(), "back": stats.registered, "seconds": began.elapsed().as_secs_f64(),
            "wait_ms": stats.waits.json(), "deferred": stats.deferred, "retry_after_max_s": stats.retry_after_max,
            "challenged": stats.challenged, "unanswered": stats.unanswered,
            "retransmissions": self.endpoint.retransmissions,
        })
    }

    fn on_avalanche_event(&mut self, event: Event<usize>, stats: &mut Avalanche) {
        let expires = self.options.expires;
        match event {
            Event::Response { owner, message, .. } => self.on_avalanche_response(owner, &message, stats),
            Event::Timeout { owner, .. } => {
                stats.unanswered += 1;
                self.endpoint.after(RETRY_DELAY, owner);
            }
            Event::Due(owner) => self.send(owner, 0, expires),
            Event::Request { message, from } => self.on_request(&message, from),
        }
    }

    fn on_avalanche_response(&mut self, owner: usize, message: &Message, stats: &mut Avalanche) {
        let Some(phone) = self.phones.get_mut(owner) else { return };
        match message.status().unwrap_or(0) {
            0..200 => {}
            200..300 => {
                stats.registered += 1;
                stats.waits.add(phone.begun.map_or(0, nanos));
            }
            401 | 407 => {
                stats.challenged += 1;
                phone.challenge = crate::digest::Challenge::of(message, self.options.phones.algorithm);
                match phone.challenge {
                    Some(_) => self.send(owner, 0, self.options.expires),
                    None => self.fail("no challenge that we know"),
                }
            }
            503 => {
                stats.deferred += 1;
                let retry_after = message.get("Retry-After").and_then(|value| value.trim().parse().ok());
                stats.retry_after_max = stats.retry_after_max.max(retry_after.unwrap_or(0));
                self.endpoint.after(retry_after.map_or(RETRY_DELAY, Duration::from_secs), owner);
            }
            status => {
                self.fail(&status.to_string());
                self.endpoint.after(RETRY_DELAY, owner);
            }
        }
    }
}
