//! No phone in a surviving long call has an audio gap longer than the bound.

use super::CheckResult;
use crate::history::History;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let mut longest = Vec::new();
    for phones in history.long_call_groups() {
        for call in
            phones.observed.calls.iter().filter(|call| call.failure.is_none() && call.answered_ms.is_some())
        {
            result.checked += 2;
            for caller in [true, false] {
                let silence = history.longest_silence(phones, call, caller);
                let gap_ms = silence.map_or(0, |silence| phones.unexcused_ms(&silence));
                longest.push(gap_ms);
                if gap_ms > history.bounds.audio_gap_ms {
                    let from = history.format_time(silence.map_or(0, |silence| silence.from_ms));
                    let party = if caller { &call.from } else { &call.to };
                    let tenant = &phones.tenant;
                    result
                        .violations
                        .push(format!("{tenant}: {party} heard nothing for {gap_ms} ms from {from}"));
                }
            }
        }
    }
    longest.sort_unstable();
    let percentile =
        |share: usize| longest.get(longest.len() * share / 100).or(longest.last()).copied().unwrap_or(0);
    if let Some(bound) = history.bounds.audio_gap_p99_ms.filter(|bound| percentile(99) > *bound) {
        result.violations.push(format!("the p99 audio gap exceeds {bound} ms"));
    }
    result.stats = format!(
        "longest audio gap per phone: median {} ms, p99 {} ms, worst {} ms",
        percentile(50),
        percentile(99),
        percentile(100)
    );
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_silence_above_the_bound_is_found() {
        let mut history = fixture::history();
        history.phones[0].observed.silences[0].until_ms += 1_000;
        assert_eq!(check(&history).violations, ["town: 1400 heard nothing for 1700 ms from 3.000 s"]);
    }

    #[test]
    fn only_a_stall_of_the_phones_within_a_silence_is_taken_off() {
        let mut history = fixture::history();
        history.phones[0].observed.silences[0].until_ms += 1_000;
        history.phones[0].observed.stalls = vec![1_000..3_000, 3_950..4_050];
        assert_eq!(check(&history).violations, ["town: 1400 heard nothing for 1650 ms from 3.000 s"]);
    }

    #[test]
    fn the_p99_bound_is_checked_separately() {
        let mut history = fixture::history();
        history.bounds.audio_gap_p99_ms = Some(600);
        assert_eq!(check(&history).violations, ["the p99 audio gap exceeds 600 ms"]);
    }

    #[test]
    fn a_lost_call_is_not_checked_for_audio_gaps() {
        let mut history = fixture::history();
        history.phones[0].observed.calls[0].failure = Some("lost".into());
        assert_eq!(check(&history).checked, 0);
    }
}
