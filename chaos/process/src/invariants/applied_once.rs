//! Each node's audit log shows every write once, although the write was retried at several nodes and sent again after
//! its acknowledgement. That last request must have no effect, and the node must report it as a replay.

use super::CheckResult;
use crate::history::{History, WriteResponse};

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    for node in &history.final_states {
        for write in &history.writes {
            let action = format!("put token {}", write.token);
            let times = node.audit.iter().filter(|done| **done == action).count();
            let is_right = if write.acknowledged_ms.is_some() { times == 1 } else { times <= 1 };
            if !is_right {
                result.violations.push(format!("{}: \"{action}\" was applied {times} times", node.name));
            }
        }
    }
    for write in &history.writes {
        match write.retry_response {
            Some(WriteResponse::Other(201)) => {
                result.violations.push(format!("{} made a second token under one key", write.key));
            }
            // A 5xx response says nothing about the key.
            Some(WriteResponse::Other(500..) | WriteResponse::Replayed) | None => {}
            Some(WriteResponse::Other(status)) => {
                result.violations.push(format!(
                    "{} was answered {status} when sent again: its idempotency key was lost",
                    write.key
                ));
            }
        }
    }
    result.checked = history.writes.len() * history.final_states.len();
    let replayed =
        history.writes.iter().filter(|write| write.retry_response == Some(WriteResponse::Replayed)).count();
    result.stats = format!("{} writes, {replayed} recognised as replays", history.writes.len());
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_write_that_was_applied_twice_is_found() {
        let mut history = fixture::history();
        history.final_states[0].audit.push("put token chaos-0".into());
        assert_eq!(check(&history).violations, ["n1: \"put token chaos-0\" was applied 2 times"]);
    }

    #[test]
    fn an_acknowledged_write_that_was_never_applied_is_found() {
        let mut history = fixture::history();
        history.final_states[0].audit.remove(0);
        assert_eq!(check(&history).violations.len(), 1);
    }

    #[test]
    fn a_key_that_works_twice_is_found() {
        let mut history = fixture::history();
        history.writes[0].retry_response = Some(WriteResponse::Other(201));
        assert_eq!(check(&history).violations, ["key-0 made a second token under one key"]);
    }

    #[test]
    fn a_lost_idempotency_key_is_a_violation_but_a_503_is_not() {
        let mut history = fixture::history();
        history.writes[0].retry_response = Some(WriteResponse::Other(409));
        let found = check(&history).violations;
        assert_eq!(found, ["key-0 was answered 409 when sent again: its idempotency key was lost"]);
        history.writes[0].retry_response = Some(WriteResponse::Other(503));
        assert!(check(&history).holds());
    }
}
