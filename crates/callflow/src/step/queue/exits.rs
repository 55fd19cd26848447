//! The destinations on a queue's own form, which take a caller for whom the call flow has no next step.

use std::collections::BTreeMap;

use tandem_encoding::Record;

use crate::graph::Then;

/// A queue's destinations, as they apply at present.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct QueueExits {
    /// The number or named target for each outcome.
    #[n(1)]
    pub targets: BTreeMap<String, String>,
}

impl QueueExits {
    pub const TIMEOUT: &str = "timeout";
    pub const FULL: &str = "full";
    pub const UNSTAFFED: &str = "unstaffed";

    /// The destination for an outcome that has no next step. That of `timeout` also takes the callers of a full queue,
    /// and those of an unstaffed one unless the call flow has its own plan for the end of their wait.
    pub(super) fn target(&self, outcome: &str, then: &Then) -> Option<&String> {
        let overflows =
            outcome == Self::FULL || (outcome == Self::UNSTAFFED && !then.contains_key(Self::TIMEOUT));
        let overflow = self.targets.get(Self::TIMEOUT).filter(|_| overflows);
        self.targets.get(outcome).or(overflow).filter(|_| !then.contains_key(outcome))
    }

    /// Whether a step or a destination follows this outcome.
    pub(crate) fn leads_on(&self, outcome: &str, then: &Then) -> bool {
        then.contains_key(outcome) || self.target(outcome, then).is_some()
    }
}
