//! `cluster hash` reports the same state and archive on all nodes.

use super::CheckResult;
use crate::history::History;

pub(super) fn check(history: &History) -> CheckResult {
    let (violations, stats) = match &history.hash {
        Some(Ok(output)) => (Vec::new(), output.clone()),
        Some(Err(output)) => (vec![output.clone()], String::new()),
        None => (vec!["`cluster hash` was not run".to_owned()], String::new()),
    };
    CheckResult { checked: history.final_states.len(), violations, stats }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn different_or_missing_hashes_are_found() {
        let mut history = fixture::history();
        history.hash = Some(Err("the hashes differ".into()));
        assert_eq!(check(&history).violations, ["the hashes differ"]);
        history.hash = None;
        assert!(!check(&history).holds());
    }
}
