//! Each node's memory returns to its level before the first fault, when the long calls were up. The bound allows for
//! the growth of the archive and tables.

use super::CheckResult;
use crate::history::History;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let mut stats = Vec::new();
    for (node, before_kb) in history.final_states.iter().zip(&history.memory_before_kb) {
        result.checked += 1;
        let (before, after) = (before_kb / 1024, node.memory_kb / 1024);
        stats.push(format!("{} {before} to {after} MB", node.name));
        if node.memory_kb == 0 {
            result.violations.push(format!("{}: not running", node.name));
        }
        if after > before + history.bounds.memory_growth_mb {
            result.violations.push(format!("{}: {after} MB, up from {before} MB", node.name));
        }
    }
    result.stats = stats.join(", ");
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_node_that_grows_or_is_gone_is_found() {
        let mut history = fixture::history();
        history.final_states[1].memory_kb = 900 * 1024;
        assert_eq!(check(&history).violations, ["n2: 900 MB, up from 100 MB"]);
        history.final_states[1].memory_kb = 0;
        assert_eq!(check(&history).violations, ["n2: not running"]);
    }
}
