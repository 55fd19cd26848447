//! Each attempt has one correct CDR, identical on all nodes. An unanswered attempt may have none, if its node died
//! before committing anything. No attempt has two.

use super::CheckResult;
use crate::history::History;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use tandem_phones::monitor::Call;

/// Tenant, from, to.
type CallKey = (String, String, String);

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
    // If a phone hangs up between the loss of the call's node and the takeover, the call is billed until that loss.
    let was_taken_over = cdr.get("epoch")?.as_u64()? > 1;
    let outage = hung_up.saturating_sub(history.bounds.audio_gap_ms)..hung_up;
    let lost_ms =
        history.faults.iter().map(|fault| fault.from_ms).find(|at| was_taken_over && outage.contains(at));
    let least_ms = lost_ms.unwrap_or(hung_up).saturating_sub(answered);
    // The bill runs from the callee's answer, which reaches the caller only after a commit. A callee answers at once.
    let mut received = history.phones.iter().flat_map(|group| &group.observed.received);
    let rang = received.find(|message| Some(&message.call_id) == call.callee_id.as_ref());
    let most_ms = hung_up.saturating_sub(rang.map_or(answered, |invite| invite.at_ms.min(answered)));
    // `billed_s` is rounded to the nearest second.
    let off_ms = billed_ms.abs_diff(billed_ms.clamp(least_ms, most_ms)).saturating_sub(500);
    (off_ms > history.bounds.billed_off_s * 1_000)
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

    #[test]
    fn only_a_call_that_ends_during_its_takeover_may_be_billed_until_the_fault() {
        let billed = |fault_ms: u64, epoch: u32, billed_s: u32| {
            violations(|history| {
                history.bounds.audio_gap_ms = 3_000;
                history.faults[0].from_ms = fault_ms;
                for node in &mut history.final_states {
                    node.cdrs[0]["billed_s"] = billed_s.into();
                    node.cdrs[0]["epoch"] = epoch.into();
                }
            })
        };
        assert_eq!(billed(8_500, 2, 7), "");
        for (fault_ms, epoch, billed_s) in [(8_500, 2, 5), (8_500, 2, 12), (8_500, 1, 7), (7_500, 2, 7)] {
            assert_ne!(billed(fault_ms, epoch, billed_s), "", "{fault_ms} {epoch} {billed_s}");
        }
    }

    #[test]
    fn a_bill_may_run_from_the_callees_answer_but_not_from_before_it() {
        let billed = |billed_s: u32| {
            violations(|history| {
                history.phones[0].observed.calls[0].answered_ms = Some(3_500);
                history.final_states.iter_mut().for_each(|node| node.cdrs[0]["billed_s"] = billed_s.into());
            })
        };
        assert_eq!(billed(10), "");
        assert!(billed(12).contains("billed 12000 ms, talked 7500 ms"));
    }

    #[test]
    fn a_wrong_bill_is_found() {
        let found = violations(|history| {
            history.final_states.iter_mut().for_each(|node| node.cdrs[0]["billed_s"] = 14.into());
        });
        assert!(found.contains("billed 14000 ms, talked 10000 ms"), "{found}");
    }
}
