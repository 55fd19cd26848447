//! Top-ups and reads of the balance are linearizable. The ledger gives the order of the changes, so every operation
//! needs a ledger position with the balance that it returned. That position must not precede an operation that
//! completed before it started, nor follow one that started after it completed. Each operation takes the first position
//! that fits, which leaves the most choice to later ones.

use super::CheckResult;
use crate::history::{BalanceOp, History};
use crate::workload::micros;
use serde_json::Value;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let Some(end) = history.final_states.first() else { return result };
    let text = |entry: &Value, key: &str| {
        entry.get(key).and_then(Value::as_str).map(str::to_owned).unwrap_or_default()
    };
    let entries: Vec<(String, Option<i64>)> = end
        .ledger
        .iter()
        .rev()
        .map(|entry| (text(entry, "reason"), micros(&text(entry, "balance"))))
        .collect();
    let mut answered_ops: Vec<&BalanceOp> =
        history.balance_ops.iter().filter(|op| op.response.is_some()).collect();
    answered_ops.sort_by_key(|op| op.response);
    // Each operation's request time, response time and ledger position.
    let mut placed: Vec<(u64, u64, usize)> = Vec::new();
    for op in &answered_ops {
        let Some((response_ms, balance)) = op.response else { continue };
        let earliest = placed.iter().filter(|(_, answered_ops, _)| *answered_ops < op.requested_ms);
        let earliest = earliest.map(|(.., position)| *position).max().unwrap_or(0);
        let fits = |(position, (reason, after)): (usize, &(String, Option<i64>))| {
            let reason_matches = op.reason.is_empty() || *reason == op.reason;
            (reason_matches && *after == Some(balance) && position >= earliest).then_some(position)
        };
        match entries.iter().enumerate().find_map(fits) {
            Some(position) => placed.push((op.requested_ms, response_ms, position)),
            None => result.violations.push(format!("{} fits no ledger position", describe(history, op))),
        }
    }
    for op in history.balance_ops.iter().filter(|op| !op.reason.is_empty()) {
        let count = entries.iter().filter(|(reason, _)| *reason == op.reason).count();
        if count > 1 {
            result.violations.push(format!("{} is in the ledger {count} times", describe(history, op)));
        }
    }
    // Detect reads that saw a top-up before it was requested.
    for op in history.balance_ops.iter().filter(|op| !op.reason.is_empty()) {
        let Some(own) = entries.iter().position(|(reason, _)| *reason == op.reason) else { continue };
        if placed
            .iter()
            .any(|(_, answered_ops, answered_ms)| *answered_ops < op.requested_ms && *answered_ms >= own)
        {
            result.violations.push(format!("{} was visible before its request", describe(history, op)));
        }
    }
    result.checked = answered_ops.len();
    let open = history.balance_ops.len() - answered_ops.len();
    result.stats = format!("{} top-ups and reads, {open} unanswered", history.balance_ops.len());
    result
}

fn describe(history: &History, op: &BalanceOp) -> String {
    let what = if op.reason.is_empty() { "a read of the balance" } else { &op.reason };
    let answered_ops = op.response.map_or_else(String::new, |(at_ms, balance)| {
        format!(", returned {balance} millionths at {}", history.format_time(at_ms))
    });
    format!("{what}, requested at {}{answered_ops}", history.format_time(op.requested_ms))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    fn violations(change: impl FnOnce(&mut History)) -> String {
        fixture::violations(check, change)
    }

    #[test]
    fn a_top_up_that_is_lost_or_counts_twice_is_found() {
        let lost = violations(|history| history.final_states[0].ledger[1]["reason"] = "another".into());
        assert!(
            lost.contains("client 0, round 0, requested at 1.000 s, returned 1010001 millionths"),
            "{lost}"
        );
        let twice =
            violations(|history| history.final_states[0].ledger[0]["reason"] = "client 0, round 0".into());
        assert!(twice.contains("is in the ledger 2 times"), "{twice}");
    }

    #[test]
    fn a_stale_read_is_found() {
        let stale = violations(|history| history.balance_ops[1].response = Some((2_200, 1_000_000)));
        assert!(stale.starts_with("a read of the balance"), "{stale}");
    }

    #[test]
    fn a_read_that_sees_a_future_top_up_is_found() {
        let early = violations(|history| {
            history.balance_ops[1].requested_ms = 500;
            history.balance_ops[1].response = Some((1_500, 1_010_001));
        });
        assert!(early.contains("was visible before its request"), "{early}");
    }
}
