//! One API client per node tops up the shop's balance and reads it with a linearizable read. A top-up is retried at
//! other nodes with the same idempotency key until one answers. The top-ups are smaller than the cost of the calls, so
//! the account runs out of credit repeatedly.

use super::{ClientLog, lock};
use crate::api::ApiRequest;
use crate::history::BalanceOp;
use crate::world::World;
use crate::world::content::SHOP;
use serde_json::Value;
use std::time::{Duration, Instant};

/// How long to wait for a node before trying the next one.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to retry a top-up. After that, its outcome is unknown.
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(50);
/// The pause between a client's rounds.
const ROUND_INTERVAL: Duration = Duration::from_millis(1_500);

/// Tops up and reads until stopped.
pub(super) fn run(world: &World, client: usize, clients: &ClientLog, clock: Instant) {
    let mut round = 0_usize;
    while !clients.is_stopped() {
        let op = top_up(world, (client, round), clock);
        lock(&clients.balance_ops).push(op);
        // Read from the next node, which must see the write that this node acknowledged.
        let op = read(world, (client + 1) % 3, clock);
        lock(&clients.balance_ops).push(op);
        round += 1;
        let next = Instant::now() + ROUND_INTERVAL;
        while !clients.is_stopped() && Instant::now() < next {
            std::thread::sleep(PAUSE);
        }
    }
}

fn top_up(world: &World, (client, round): (usize, usize), clock: Instant) -> BalanceOp {
    let reason = format!("client {client}, round {round}");
    // Each amount is unique, so a balance shows which top-ups it includes.
    let amount = format!("0.01{:04}", round * 3 + client + 1);
    let body = format!(r#"{{"kind":"top_up","amount":"{amount}","reason":"{reason}"}}"#);
    let path = format!("/v1/tenants/{}/ledger", SHOP.name);
    let key = reason.replace([' ', ','], "-");
    let mut op = BalanceOp { requested_ms: ms(clock), reason, response: None };
    let deadline = Instant::now() + RETRY_TIMEOUT;
    let mut node = client;
    while op.response.is_none() && Instant::now() < deadline {
        let answer = world.api(node).request(
            ApiRequest { method: "POST", path: &path, body: &body, idempotency_key: &key },
            RESPONSE_TIMEOUT,
        );
        match answer {
            Ok((201, body)) => op.response = balance(&body).map(|balance| (ms(clock), balance)),
            _ => std::thread::sleep(PAUSE),
        }
        node = (node + 1) % 3;
    }
    op
}

fn read(world: &World, node: usize, clock: Instant) -> BalanceOp {
    let requested_ms = ms(clock);
    let path = format!("/v1/tenants/{}/account?consistent=true", SHOP.name);
    let answer = world.api(node).get(&path, RESPONSE_TIMEOUT).ok();
    let balance = answer.filter(|(status, _)| *status == 200).and_then(|(_, body)| balance(&body));
    BalanceOp { requested_ms, reason: String::new(), response: balance.map(|balance| (ms(clock), balance)) }
}

fn balance(body: &str) -> Option<i64> {
    let json: Value = serde_json::from_str(body).ok()?;
    micros(json.get("balance")?.as_str()?)
}

/// Parses an amount such as `-1.25` into millionths.
pub(crate) fn micros(amount: &str) -> Option<i64> {
    let (sign, amount) = amount.strip_prefix('-').map_or((1, amount), |amount| (-1, amount));
    let (units, places) = amount.split_once('.')?;
    Some(sign * format!("{units}{places:0<6}").parse::<i64>().ok()?)
}

fn ms(clock: Instant) -> u64 {
    u64::try_from(clock.elapsed().as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_read_to_the_last_unit() {
        let read = ["0.00", "1.25", "-0.000005", "1234.567891", "1"].map(micros);
        assert_eq!(read, [Some(0), Some(1_250_000), Some(-5), Some(1_234_567_891), None]);
    }
}
