//! The parts of each call recording add up to the talk time, minus an allowance for each fault.

use super::CheckResult;
use crate::history::History;
use serde_json::Value;
use tandem_test_phones::monitor::Call;

/// The allowance for a recording that starts late and ends early.
const EDGE_MS: u64 = 2_000;
/// The allowance per fault: the lost node's last second of audio, and the failover.
const FAULT_MS: u64 = 4_000;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let Some(end) = history.final_states.first() else { return result };
    let allowed_ms = EDGE_MS + FAULT_MS * u64::try_from(history.faults.len()).unwrap_or(u64::MAX);
    let mut recorded_s = 0;
    for phones in history.phones.iter().filter(|phones| phones.are_recorded) {
        let completed = phones.observed.calls.iter().filter(|call| call.failure.is_none());
        for (call, talked_ms) in
            completed.filter_map(|call| Some((call, call.hung_up_ms?.checked_sub(call.answered_ms?)?)))
        {
            result.checked += 1;
            let own = end.recordings.iter().filter(|one| is_of(one, &phones.tenant, call));
            let seconds: u64 = own.filter_map(|one| one.get("duration_s")?.as_u64()).sum();
            recorded_s += seconds;
            if (seconds + 1) * 1_000 + allowed_ms < talked_ms {
                let (tenant, from) = (&phones.tenant, &call.from);
                result
                    .violations
                    .push(format!("{tenant}: {from} talked {talked_ms} ms, and {seconds} s are recorded"));
            }
        }
    }
    result.stats = format!("{} calls, {recorded_s} s", result.checked);
    result
}

fn is_of(recording: &Value, tenant: &str, call: &Call) -> bool {
    let is_callers_leg = |leg: &Value| leg.get("number").and_then(Value::as_str) == Some(&call.from);
    let legs = recording.get("legs").and_then(Value::as_array);
    recording.get("tenant").and_then(Value::as_str) == Some(tenant)
        && legs.is_some_and(|legs| legs.iter().any(is_callers_leg))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;
    use serde_json::json;

    fn violations(seconds: [u64; 2]) -> String {
        fixture::violations(check, |history| {
            let part =
                |seconds| json!({"tenant": "town", "duration_s": seconds, "legs": [{"number": "1000"}]});
            history.final_states[0].recordings = seconds.map(part).into();
        })
    }

    #[test]
    fn a_part_that_is_missing_is_found() {
        assert_eq!(violations([3, 5]), "");
        assert_eq!(violations([2, 0]), "town: 1000 talked 10000 ms, and 2 s are recorded");
    }
}
