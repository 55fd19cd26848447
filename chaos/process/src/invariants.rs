//! The invariants that must hold under all faults. Each checks a [`History`]. Each has tests with synthetic histories
//! that violate it, so that no invariant holds vacuously.

mod applied_once;
mod audio_gap;
mod balance_linearizable;
mod calls_go_on;
mod comes_back;
mod fenced_is_silent;
#[cfg(test)]
pub(crate) mod fixture;
mod harm_is_alerted;
mod hash_equal;
mod ledger_reconciles;
mod memory_level;
mod no_acknowledged_write_lost;
pub(crate) mod nothing_left;
mod one_cdr;
mod one_owner;
mod one_side;
mod recordings_whole;
mod service_goes_on;
mod tenants_isolated;

use crate::history::History;

/// One invariant.
pub(crate) struct Invariant {
    /// The name used in scripts.
    pub(crate) name: &'static str,
    /// A one-line description for the report.
    pub(crate) summary: &'static str,
    /// Checks a history.
    pub(crate) check: fn(&History) -> CheckResult,
}

/// The result of checking one invariant.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct CheckResult {
    /// The number of items checked.
    pub(crate) checked: usize,
    /// The violations. Empty if the invariant holds.
    pub(crate) violations: Vec<String>,
    /// Statistics for the report.
    pub(crate) stats: String,
}

/// All invariants.
pub(crate) const ALL: [Invariant; 18] = [
    Invariant {
        name: "no-acknowledged-write-lost",
        summary: "every acknowledged write is on all nodes, or a recovery has named it",
        check: no_acknowledged_write_lost::check,
    },
    Invariant {
        name: "one-side",
        summary: "once two sides of a cluster have met, only one acknowledges writes",
        check: one_side::check,
    },
    Invariant {
        name: "applied-once",
        summary: "a write is applied once, however often it was sent",
        check: applied_once::check,
    },
    Invariant {
        name: "one-owner",
        summary: "at most one owner acts per call and epoch, as seen in the packets at the phones",
        check: one_owner::check,
    },
    Invariant {
        name: "one-cdr",
        summary: "each attempt has one CDR, correct and identical on all nodes",
        check: one_cdr::check,
    },
    Invariant {
        name: "books-close",
        summary: "CDRs, ledger and balance agree to the last unit on all nodes, and nothing is overspent",
        check: ledger_reconciles::check,
    },
    Invariant {
        name: "balance-linearizable",
        summary: "top-ups count once, and a read of the balance sees all earlier acknowledged changes",
        check: balance_linearizable::check,
    },
    Invariant {
        name: "hash-equal",
        summary: "all nodes have the same state and archive",
        check: hash_equal::check,
    },
    Invariant {
        name: "fenced-is-silent",
        summary: "a fenced node sends only the messages that fencing allows",
        check: fenced_is_silent::check,
    },
    Invariant {
        name: "audio-gap",
        summary: "no audio gap in a long call exceeds the bound",
        check: audio_gap::check,
    },
    Invariant {
        name: "calls-go-on",
        summary: "long calls end only when a phone hangs up",
        check: calls_go_on::check,
    },
    Invariant { name: "nothing-left", summary: "no call or RTP port is leaked", check: nothing_left::check },
    Invariant {
        name: "tenants-isolated",
        summary: "no SIP, audio or CDR crosses between tenants",
        check: tenants_isolated::check,
    },
    Invariant { name: "memory-level", summary: "memory growth is within bounds", check: memory_level::check },
    Invariant {
        name: "recordings-whole",
        summary: "call recordings are complete, except for a few seconds per fault",
        check: recordings_whole::check,
    },
    Invariant {
        name: "comes-back",
        summary: "a node recovers in time after its fault ends",
        check: comes_back::check,
    },
    Invariant {
        name: "service-goes-on",
        summary: "registrations and writes are accepted throughout",
        check: service_goes_on::check,
    },
    Invariant {
        name: "harm-is-alerted",
        summary: "an alert is up if callers are harmed for 60 s, and none is up before a fault or long after it",
        check: harm_is_alerted::check,
    },
];

/// Looks up an invariant by name.
pub(crate) fn by_name(name: &str) -> Option<&'static Invariant> {
    ALL.iter().find(|one| one.name == name)
}

impl CheckResult {
    /// Whether the invariant holds.
    pub(crate) fn holds(&self) -> bool {
        self.violations.is_empty()
    }

    /// Whether the check had anything to examine, or found a violation.
    pub(crate) fn is_conclusive(&self) -> bool {
        self.checked > 0 || !self.holds()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_invariant_holds_conclusively_on_a_good_history() {
        let history = fixture::history();
        for invariant in &ALL {
            let judgement = (invariant.check)(&history);
            assert!(judgement.holds() && judgement.checked > 0, "{}: {judgement:?}", invariant.name);
        }
    }

    #[test]
    fn an_invariant_is_found_by_its_exact_name() {
        assert!(by_name("one-owner").is_some() && by_name("one-ownr").is_none());
    }
}
