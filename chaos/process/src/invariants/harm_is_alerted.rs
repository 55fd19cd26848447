//! If callers are harmed for 60 s, an alert is up, and it clears after the repair. The rule knows no cause and no kind
//! of alert. A standing alert cannot satisfy it, because none may be up before the first fault.

use super::CheckResult;
use crate::history::{AlertList, History, INCIDENT_MARK};
use crate::world::content::CROWD;
use std::collections::BTreeSet;
use std::ops::Range;
use tandem_test_phones::monitor::Call;

/// How long harm may last without an alert.
const UNNOTICED_MS: u64 = 60_000;
/// Harm lasts while no more than this passes between two harmed calls.
const PAUSE_MS: u64 = 15_000;
/// A shorter audio gap is no harm.
const SILENCE_MS: u64 = 1_000;
/// An alert counts as up for this long after a node has listed it.
const LISTED_MS: u64 = 5_000;
/// How long an alert may outlast its fault.
const CLEARS_MS: u64 = 120_000;

pub(super) fn check(history: &History) -> CheckResult {
    let lists = || history.alerts.iter().filter(|list| list.at_ms >= history.from_ms);
    let raised = || lists().filter(|list| !list.alerts.is_empty());
    let mut result = CheckResult { checked: lists().count(), ..CheckResult::default() };
    let spells = spells_of_harm(history);
    for spell in &spells {
        let is_alerted = |at_ms: &u64| raised().any(|list| list.at_ms.abs_diff(*at_ms) <= LISTED_MS);
        if let Some(at_ms) = (spell.start + UNNOTICED_MS..spell.end).step_by(1_000).find(|at| !is_alerted(at))
        {
            let (from, until, at) = (
                history.format_time(spell.start),
                history.format_time(spell.end),
                history.format_time(at_ms),
            );
            result
                .violations
                .push(format!("callers were harmed from {from} to {until}, with no alert at {at}"));
        }
    }
    let has_cause = |list: &&AlertList| {
        history.faults.iter().any(|fault| {
            // The replacement of a node is complete only when its phones have registered again.
            let harm = spells.iter().find(|spell| fault.replaces_node && spell.contains(&fault.until_ms));
            let repaired_ms = harm.map_or(fault.until_ms, |spell| spell.end);
            (fault.from_ms..repaired_ms.saturating_add(CLEARS_MS)).contains(&list.at_ms)
        })
    };
    // An incident has to begin with a cause, and then stays for its hold time.
    let with_cause = raised().filter(has_cause).flat_map(|list| &list.alerts);
    let mut reported: BTreeSet<&String> = with_cause.filter(|alert| alert.ends_with(INCIDENT_MARK)).collect();
    for list in raised().filter(|list| !has_cause(list)) {
        for alert in list.alerts.iter().filter(|alert| reported.insert(*alert)) {
            let at = history.format_time(list.at_ms);
            result.violations.push(format!("the alert {alert} was up at {at}, without a fault"));
        }
    }
    let longest_s = spells.iter().map(|spell| (spell.end - spell.start) / 1_000).max().unwrap_or(0);
    let names: BTreeSet<&str> = raised().flat_map(|list| &list.alerts).map(String::as_str).collect();
    let names = if names.is_empty() { "none".to_owned() } else { Vec::from_iter(names).join(", ") };
    result.stats = format!("harm lasted up to {longest_s} s; alerts: {names}");
    result
}

/// A call without credit is refused with 402, or ended with this Q.850 cause.
fn lacks_credit(failure: &str) -> bool {
    failure.starts_with("INVITE: 402") || failure.ends_with("Q.850;cause=21")
}

/// The times in which calls failed or had no audio. A call above its tenant's limit or credit is not harmed.
fn spells_of_harm(history: &History) -> Vec<Range<u64>> {
    let mut harms: Vec<Range<u64>> = Vec::new();
    for phones in history.phones.iter().filter(|phones| phones.tenant != CROWD.name) {
        let calls = phones.observed.calls.iter();
        let failed = calls.filter(|call| call.failure.as_ref().is_some_and(|why| !lacks_credit(why)));
        // A call that never connects can take until after the repair to time out.
        let harmed_ms = |call: &Call| match call.answered_ms {
            Some(_) => call.hung_up_ms.or(call.ended_ms),
            None => Some(call.dialled_ms),
        };
        harms.extend(failed.filter_map(harmed_ms).map(|at_ms| at_ms..at_ms));
        let silences = phones.observed.silences.iter().filter(|one| phones.unexcused_ms(one) >= SILENCE_MS);
        harms.extend(silences.map(|silence| silence.from_ms..silence.until_ms));
    }
    harms.sort_by_key(|harm| harm.start);
    let mut spells: Vec<Range<u64>> = Vec::new();
    for harm in harms {
        match spells.last_mut() {
            Some(spell) if harm.start <= spell.end + PAUSE_MS => spell.end = spell.end.max(harm.end),
            _ => spells.push(harm),
        }
    }
    spells
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture::violations;

    /// A fault from 4 s to 84 s in which a call fails every five seconds, and an alert during `alerted`.
    fn bad_day(history: &mut History, failure: &str, alerted: Range<u64>) {
        history.faults[0].until_ms = 84_000;
        let call = |n: u64| Call { dialled_ms: n * 5_000, failure: Some(failure.into()), ..Call::default() };
        history.phones[1].observed.calls.extend((1..=16).map(call));
        let alerts = |second| if alerted.contains(&second) { vec!["any n1".to_owned()] } else { Vec::new() };
        history.alerts =
            (1..300).map(|second| AlertList { at_ms: second * 1_000, alerts: alerts(second) }).collect();
    }

    #[test]
    fn failed_calls_need_an_alert_from_their_first_minute_to_their_end() {
        let found = |alerted| violations(check, |history| bad_day(history, "INVITE: 503", alerted));
        assert_eq!(found(60..150), "");
        assert_eq!(found(0..0), "callers were harmed from 4.000 s to 79.000 s, with no alert at 64.000 s");
        assert!(found(75..150).contains("with no alert"));
        assert!(found(20..40).contains("with no alert"));
        for no_credit in ["INVITE: 402 Payment Required", "ended by the switch: Q.850;cause=21"] {
            assert_eq!(violations(check, |history| bad_day(history, no_credit, 0..0)), "");
        }
    }

    #[test]
    fn an_incident_may_outlast_its_fault_but_not_begin_after_it() {
        let found = |alerted| {
            violations(check, |history| {
                bad_day(history, "INVITE: 402", alerted);
                history
                    .alerts
                    .iter_mut()
                    .flat_map(|list| &mut list.alerts)
                    .for_each(|one| *one += INCIDENT_MARK);
            })
        };
        assert_eq!(found(60..300), "");
        assert!(found(250..300).contains("without a fault"));
    }

    #[test]
    fn a_long_silence_needs_an_alert() {
        let found = violations(check, |history| history.phones[0].observed.silences[0].until_ms = 70_000);
        assert!(found.contains("with no alert"), "{found}");
    }

    #[test]
    fn an_alert_before_the_fault_or_long_after_it_is_a_violation() {
        let found = |alerted| violations(check, |history| bad_day(history, "INVITE: 503", alerted));
        assert_eq!(found(2..150), "the alert any n1 was up at 1.000 s, without a fault");
        assert_eq!(found(60..300), "the alert any n1 was up at 203.000 s, without a fault");
    }
}
