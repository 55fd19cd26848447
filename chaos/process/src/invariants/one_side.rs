//! Once two sides of a cluster have met, only one of them acknowledges a write.

use super::CheckResult;
use crate::history::History;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    for recovery in &history.recoveries {
        for write in &history.writes {
            let Some(at_ms) = write.acknowledged_ms.filter(|at_ms| recovery.during_ms.contains(at_ms)) else {
                continue;
            };
            result.checked += 1;
            if recovery.shut_out.contains(&write.node) {
                let (node, when) = (write.node + 1, history.format_time(at_ms));
                result
                    .violations
                    .push(format!("n{node} acknowledged {} at {when}, after the meeting", write.token));
            }
        }
    }
    result.stats = format!("{} writes after a meeting", result.checked);
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::Recovery;
    use crate::invariants::fixture;

    #[test]
    fn a_write_of_the_old_side_after_the_meeting_is_found() {
        let result = |shut_out: Vec<usize>| {
            let recoveries = vec![Recovery { shut_out, during_ms: 5_000..7_000, report: String::new() }];
            check(&History { recoveries, ..fixture::history() })
        };
        assert_eq!(result(vec![0, 1]).violations, ["n1 acknowledged chaos-1 at 5.000 s, after the meeting"]);
        assert_eq!((result(vec![1, 2]).holds(), result(vec![1, 2]).checked), (true, 1));
    }
}
