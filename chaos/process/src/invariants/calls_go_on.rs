//! Every long call is answered, and ends only when one of its phones hangs up. The script may allow a number of
//! exceptions.

use super::CheckResult;
use crate::history::History;
use crate::world::content::TOWN;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let mut lost = Vec::new();
    for phones in history.long_call_groups() {
        for call in &phones.observed.calls {
            result.checked += 1;
            let why = match (&call.failure, call.answered_ms, call.ended_ms) {
                (Some(failure), _, _) => failure.clone(),
                (None, None, _) => "never answered".to_owned(),
                (None, Some(_), None) => "never ended".to_owned(),
                (None, Some(_), Some(_)) => continue,
            };
            let when = history.format_time(call.hung_up_ms.or(call.ended_ms).unwrap_or(history.until_ms));
            lost.push(format!("{}, {} to {}, at {when}: {why}", phones.tenant, call.from, call.to));
        }
    }
    result.stats = format!("{} long calls, {} lost", result.checked, lost.len());
    if lost.len() > history.bounds.calls_lost {
        result.violations = lost;
    }
    let short = history.phones.iter().filter(|phones| !phones.has_long_calls && phones.tenant == TOWN.name);
    let short: Vec<_> = short.flat_map(|phones| &phones.observed.calls).collect();
    let failed = short.iter().filter(|call| call.failure.is_some() || call.answered_ms.is_none()).count();
    if !short.is_empty() {
        result.stats += &format!("; {} short calls, {failed} failed", short.len());
    }
    if history.bounds.short_calls_lost.is_some_and(|bound| failed > bound) {
        result.violations.push(format!("{failed} of {} short calls failed", short.len()));
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_dropped_call_is_a_violation_unless_the_bound_allows_it() {
        let mut history = fixture::history();
        history.phones[0].observed.calls[0].failure = Some("ended by the switch: no reason".into());
        assert_eq!(check(&history).violations.len(), 1);
        history.bounds.calls_lost = 1;
        assert!(check(&history).holds());
    }

    #[test]
    fn a_call_that_never_came_up_or_never_ended_is_found() {
        let mut history = fixture::history();
        history.phones[0].observed.calls[0].ended_ms = None;
        assert!(check(&history).violations[0].contains("never ended"));
        history.phones[0].observed.calls[0].answered_ms = None;
        assert!(check(&history).violations[0].contains("never answered"));
    }
}
