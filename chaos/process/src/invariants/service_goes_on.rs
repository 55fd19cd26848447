//! Registrations and writes stay available: the time between two acknowledgements never exceeds the bound, whichever
//! node fails.

use super::CheckResult;
use crate::history::History;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let registered = history.registrations.iter().filter_map(|one| one.acknowledged_ms);
    let written = history.writes.iter().filter_map(|one| one.acknowledged_ms);
    for (what, mut at) in [("registration", registered.collect::<Vec<_>>()), ("write", written.collect())] {
        let attempts = if what == "write" { history.writes.len() } else { history.registrations.len() };
        if attempts == 0 {
            continue;
        }
        result.checked += at.len();
        at.extend([history.from_ms, history.until_ms]);
        at.sort_unstable();
        let longest = at.iter().zip(at.iter().skip(1)).max_by_key(|(before, after)| **after - **before);
        let (from, gap) = longest.map_or((0, 0), |(before, after)| (*before, after - before));
        if gap > history.bounds.service_gap_ms {
            let when = history.format_time(from);
            result.violations.push(format!("no {what} was acknowledged for {gap} ms from {when}"));
        }
        result.stats += &format!(
            "{}longest time without a {what}: {gap} ms",
            if result.stats.is_empty() { "" } else { "; " }
        );
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_service_gap_above_the_bound_is_found() {
        let mut history = fixture::history();
        history.registrations.retain(|one| one.acknowledged_ms.is_some_and(|at| at < 5_000));
        let broken = check(&history).violations;
        assert!(broken[0].starts_with("no registration was acknowledged for"), "{broken:?}");
        history.writes.iter_mut().for_each(|write| write.acknowledged_ms = None);
        assert_eq!(check(&history).violations.len(), 2);
    }
}
