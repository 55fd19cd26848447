//! Each node's memory returns to its level before the first fault, when the long calls were up. The bound allows for
//! the growth of the archive and tables.

use super::Judgement;
use crate::history::History;

pub(super) fn judge(history: &History) -> Judgement {
    let mut judgement = Judgement::default();
    let mut figures = Vec::new();
    for (node, before_kb) in history.end.iter().zip(&history.memory_before_kb) {
        judgement.looked_at += 1;
        let (before, after) = (before_kb / 1024, node.memory_kb / 1024);
        figures.push(format!("{} {before} to {after} MB", node.name));
        if node.memory_kb == 0 {
            judgement.broken.push(format!("{}: not running", node.name));
        }
        if after > before + history.bounds.memory_growth_mb {
            judgement.broken.push(format!("{}: {after} MB, up from {before} MB", node.name));
        }
    }
    judgement.figures = figures.join(", ");
    judgement
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_node_that_grows_or_is_gone_is_found() {
        let mut history = fixture::history();
        history.end[1].memory_kb = 900 * 1024;
        assert_eq!(judge(&history).broken, ["n2: 900 MB, up from 100 MB"]);
        history.end[1].memory_kb = 0;
        assert_eq!(judge(&history).broken, ["n2: not running"]);
    }
}
