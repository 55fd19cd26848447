//! Each attempt has one correct CDR, identical on all nodes. An unanswered attempt may have none, if its node died
//! before committing anything. No attempt has two.

use super::CheckResult;
use crate::history::History;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use tandem_test_phones::monitor::Call;

/// Tenant, from, to.
type CallKey = (String, String, String);

/// How much longer a bill may be than the time from the callee's answer to the hang-up, whatever the fault.
const BILLED_LONG_MS: u64 = 1_000;
/// `billed_s` is rounded to the nearest second.
const ROUNDING_MS: u64 = 500;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let Some(first) = history.final_states.first() else { return result };
    result.violations.extend(differences(history));
    let mut calls: BTreeMap<CallKey, Vec<&Call>> = BTreeMap::new();
    for (tenant, call) in history.calls() {
        calls.entry((tenant.to_owned(), call.from.clone(), call.to.clone())).or_default().push(call);
    }
    let mut cdrs: BTreeMap<CallKey, Vec<&Value>> = BTreeMap::new();
    for cdr in &first.cdrs {
        cdrs.entry((text(cdr, "tenant"), text(cdr, "from"), text(cdr, "to"))).or_default().push(cdr);
    }
    for (key, calls) in &calls {
        let cdrs = cdrs.get(key).cloned().unwrap_or_default();
        result.violations.extend(check_count(key, calls, &cdrs));
        result.violations.extend(check_billed_duration(history, key, calls, &cdrs));
    }
    result.checked = calls.values().map(Vec::len).sum();
    result.stats = format!("{} attempts, {} CDRs", result.checked, first.cdrs.len());
    result
}

fn text(value: &Value, key: &str) -> String {
    value.get(key).and_then(Value::as_str).unwrap_or_default().to_owned()
}

fn differences(history: &History) -> Vec<String> {
    let all = |cdrs: &[Value]| cdrs.iter().map(Value::to_string).collect::<BTreeSet<String>>();
    let mut violations = Vec::new();
    let first = history.final_states.first().map(|node| all(&node.cdrs)).unwrap_or_default();
    for node in &history.final_states {
        let own = all(&node.cdrs);
        if own.len() != node.cdrs.len() {
            violations.push(format!("{}: duplicate CDR", node.name));
        }
        let different = own.symmetric_difference(&first).count();
        if different > 0 {
            violations.push(format!("{}: {different} CDRs differ from the first node's", node.name));
        }
    }
    violations
}

fn check_count((tenant, from, to): &CallKey, calls: &[&Call], cdrs: &[&Value]) -> Option<String> {
    let answered = calls.iter().filter(|call| call.answered_ms.is_some()).count();
    let with_answer = cdrs.iter().filter(|cdr| text(cdr, "status") == "answered").count();
    let is_right = cdrs.len() <= calls.len() && with_answer >= answered;
    (!is_right).then(|| {
        format!(
            "{tenant}, {from} to {to}: {} attempts ({answered} answered), {} CDRs ({with_answer} answered)",
            calls.len(),
            cdrs.len()
        )
    })
}

/// Checks the billed duration for a pair of phones that had one call. Failed calls are skipped, because Tandem can only
/// bill them up to the last time that it knows of.
fn check_billed_duration(
    history: &History,
    (tenant, from, to): &CallKey,
    calls: &[&Call],
    cdrs: &[&Value],
) -> Option<String> {
    let ([call], [cdr]) = (calls, cdrs) else { return None };
    let (Some(answered), Some(hung_up), None) = (call.answered_ms, call.hung_up_ms, &call.failure) else {
        return None;
    };
    let talked_ms = hung_up.saturating_sub(answered);
    let billed_ms = cdr.get("billed_s")?.as_u64()? * 1_000;
    let least_ms = talked_ms.saturating_sub(history.bounds.billed_short_s * 1_000 + ROUNDING_MS);
    // The callee's answer reaches the caller only after a commit. In a queue or a room, Tandem answers first.
    let first_answer = call.callee_answered_ms.map_or(answered, |callee| callee.min(answered));
    let most_ms = hung_up.saturating_sub(first_answer) + BILLED_LONG_MS + ROUNDING_MS;
    (!(least_ms..=most_ms).contains(&billed_ms))
        .then(|| format!("{tenant}, {from} to {to}: billed {billed_ms} ms, talked {talked_ms} ms"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    fn violations(change: impl FnOnce(&mut History)) -> String {
        fixture::violations(check, change)
    }

    #[test]
    fn two_cdrs_of_one_attempt_are_found() {
        let found = violations(|history| {
            for node in &mut history.final_states {
                let mut second = node.cdrs[0].clone();
                second["id"] = "2".into();
                node.cdrs.push(second);
            }
        });
        assert!(found.contains("1 attempts (1 answered), 2 CDRs"), "{found}");
    }

    #[test]
    fn an_answered_call_without_cdr_is_found() {
        let found = violations(|history| history.final_states.iter_mut().for_each(|node| node.cdrs.clear()));
        assert!(found.contains("0 CDRs"), "{found}");
    }

    #[test]
    fn nodes_with_different_cdrs_are_found() {
        let found = violations(|history| history.final_states[2].cdrs[0]["billed_s"] = 11.into());
        assert!(found.contains("n3: 2 CDRs differ from the first node's"), "{found}");
    }

    /// The bills that pass for a call whose callee answers at 1 s, and which ends at 11 s.
    fn accepted_bills(billed_short_s: u64, caller_answered_ms: u64) -> Vec<u64> {
        let is_accepted = |billed_s: &u64| {
            let found = violations(|history| {
                history.bounds.billed_short_s = billed_short_s;
                history.phones[0].observed.calls[0].answered_ms = Some(caller_answered_ms);
                history
                    .final_states
                    .iter_mut()
                    .for_each(|node| node.cdrs[0]["billed_s"] = (*billed_s).into());
            });
            found.is_empty()
        };
        (0..20).filter(is_accepted).collect()
    }

    #[test]
    fn a_script_can_allow_a_shorter_bill_but_no_longer_one() {
        assert_eq!(accepted_bills(1, 1_000), [9, 10, 11]);
        assert_eq!(accepted_bills(4, 1_000), [6, 7, 8, 9, 10, 11]);
    }

    #[test]
    fn a_bill_may_run_from_the_callees_answer() {
        assert_eq!(accepted_bills(1, 3_000), [7, 8, 9, 10, 11]);
    }

    #[test]
    fn a_wrong_bill_is_found() {
        let found = violations(|history| {
            history.final_states.iter_mut().for_each(|node| node.cdrs[0]["billed_s"] = 14.into());
        });
        assert!(found.contains("billed 14000 ms, talked 10000 ms"), "{found}");
    }
}
