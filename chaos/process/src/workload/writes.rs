//! One API client per node creates tokens, and retries at other nodes with the same idempotency key. An acknowledged
//! request is sent once more, which must have no effect.
//!
//! A retry cannot create the token twice even if the key is lost, because the token's id is taken. Both cases return
//! 409, so only the response text distinguishes a replay from a conflict.

use super::{ClientLog, lock};
use crate::api::ApiRequest;
use crate::history::{Write, WriteResponse};
use crate::world::World;
use crate::world::content::VILLAGE;
use serde_json::Value;
use std::time::{Duration, Instant};

/// How long to wait for a node before trying the next one.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to retry a write. After that, its outcome is unknown.
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(50);
/// The start of the API's error detail for a replay (`crates/api/tenants/src/tenants/tokens.rs`).
const REPLAYED: &str = "an earlier request with this Idempotency-Key made the token";

/// Writes at this rate until stopped.
pub(super) fn run(world: &World, (client, rate): (usize, f64), clients: &ClientLog, clock: Instant) {
    let began = Instant::now();
    let mut count = 0_usize;
    while !clients.is_stopped() {
        let at = began + Duration::from_secs_f64(count as f64 / rate);
        std::thread::sleep(at.saturating_duration_since(Instant::now()).min(Duration::from_millis(200)));
        if Instant::now() >= at {
            let write = write_with_retries(world, &format!("{client}-{count}"), client, clock);
            lock(&clients.writes).push(write);
            count += 1;
        }
    }
}

fn write_with_retries(world: &World, name: &str, first: usize, clock: Instant) -> Write {
    let mut write = Write { key: format!("key-{name}"), token: format!("chaos-{name}"), ..Write::default() };
    let deadline = Instant::now() + RETRY_TIMEOUT;
    let mut node = first;
    while write.acknowledged_ms.is_none() && Instant::now() < deadline {
        match send(world, node, &write) {
            Some(WriteResponse::Other(201) | WriteResponse::Replayed) => {
                write.acknowledged_ms = u64::try_from(clock.elapsed().as_millis()).ok();
                write.node = node;
            }
            _ => {
                node = (node + 1) % 3;
                std::thread::sleep(PAUSE);
            }
        }
    }
    if write.acknowledged_ms.is_some() {
        write.retry_response = send(world, (node + 1) % 3, &write);
    }
    write
}

fn send(world: &World, node: usize, write: &Write) -> Option<WriteResponse> {
    let body = format!(r#"{{"id":"{}","tenant":"{}"}}"#, write.token, VILLAGE.name);
    let request = ApiRequest { method: "POST", path: "/v1/tokens", body: &body, idempotency_key: &write.key };
    let (status, body) = world.api(node).request(request, RESPONSE_TIMEOUT).ok()?;
    classify(status, &body)
}

/// Classifies a response. Returns `None` if its body is truncated.
fn classify(status: u16, body: &str) -> Option<WriteResponse> {
    if status != 409 {
        return Some(WriteResponse::Other(status));
    }
    let problem: Value = serde_json::from_str(body).ok()?;
    let detail = problem.get("detail").and_then(Value::as_str).unwrap_or_default();
    Some(if detail.starts_with(REPLAYED) { WriteResponse::Replayed } else { WriteResponse::Other(status) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_detail_distinguishes_a_replay_from_a_conflict() {
        let replay = r#"{"status":409,"detail":"an earlier request with this Idempotency-Key made the token; its secret"}"#;
        assert_eq!(classify(409, replay), Some(WriteResponse::Replayed));
        assert_eq!(
            classify(409, r#"{"detail":"token chaos-1 is there already"}"#),
            Some(WriteResponse::Other(409))
        );
        assert_eq!(classify(409, &replay[..30]), None);
        assert_eq!(classify(201, ""), Some(WriteResponse::Other(201)));
        assert_eq!(classify(503, replay), Some(WriteResponse::Other(503)));
    }
}
