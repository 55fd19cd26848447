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
mod hash_equal;
mod ledger_reconciles;
mod memory_level;
mod no_acknowledged_write_lost;
pub(crate) mod nothing_left;
mod one_cdr;
mod one_owner;
mod recordings_whole;
mod service_goes_on;
mod tenants_isolated;

use crate::history::History;

/// One invariant.
pub(crate) struct Invariant {
    /// The name used in scripts.
    pub(crate) name: &'static str,
    /// A one-line description for the report.
    pub(crate) says: &'static str,
    /// Checks a history.
    pub(crate) judge: fn(&History) -> Judgement,
}

/// The result of checking one invariant.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Judgement {
    /// The number of items checked.
    pub(crate) looked_at: usize,
    /// The violations. Empty if the invariant holds.
    pub(crate) broken: Vec<String>,
    /// Statistics for the report.
    pub(crate) figures: String,
}

/// All invariants.
pub(crate) const ALL: [Invariant; 16] = [
    Invariant {
        name: "no-acknowledged-write-lost",
        says: "every acknowledged write is on all nodes",
        judge: no_acknowledged_write_lost::judge,
    },
    Invariant {
        name: "applied-once",
        says: "a write is applied once, however often it was sent",
        judge: applied_once::judge,
    },
    Invariant {
        name: "one-owner",
        says: "at most one owner acts per call and epoch, as seen in the packets at the phones",
        judge: one_owner::judge,
    },
    Invariant {
        name: "one-cdr",
        says: "each attempt has one CDR, correct and identical on all nodes",
        judge: one_cdr::judge,
    },
    Invariant {
        name: "books-close",
        says: "CDRs, ledger and balance agree to the last unit on all nodes, and nothing is overspent",
        judge: ledger_reconciles::judge,
    },
    Invariant {
        name: "balance-linearizable",
        says: "top-ups count once, and a read of the balance sees all earlier acknowledged changes",
        judge: balance_linearizable::judge,
    },
    Invariant {
        name: "hash-equal",
        says: "all nodes have the same state and archive",
        judge: hash_equal::judge,
    },
    Invariant {
        name: "fenced-is-silent",
        says: "a fenced node sends only the messages that fencing allows",
        judge: fenced_is_silent::judge,
    },
    Invariant {
        name: "audio-gap",
        says: "no audio gap in a long call exceeds the bound",
        judge: audio_gap::judge,
    },
    Invariant {
        name: "calls-go-on",
        says: "long calls end only when a phone hangs up",
        judge: calls_go_on::judge,
    },
    Invariant { name: "nothing-left", says: "no call or RTP port is leaked", judge: nothing_left::judge },
    Invariant {
        name: "tenants-isolated",
        says: "no SIP, audio or CDR crosses between tenants",
        judge: tenants_isolated::judge,
    },
    Invariant { name: "memory-level", says: "memory growth is within bounds", judge: memory_level::judge },
    Invariant {
        name: "recordings-whole",
        says: "call recordings are complete, except for a few seconds per fault",
        judge: recordings_whole::judge,
    },
    Invariant {
        name: "comes-back",
        says: "a node recovers in time after its fault ends",
        judge: comes_back::judge,
    },
    Invariant {
        name: "service-goes-on",
        says: "registrations and writes are accepted throughout",
        judge: service_goes_on::judge,
    },
];

/// Looks up an invariant by name.
pub(crate) fn named(name: &str) -> Option<&'static Invariant> {
    ALL.iter().find(|one| one.name == name)
}

impl Judgement {
    /// Whether the invariant holds.
    pub(crate) fn holds(&self) -> bool {
        self.broken.is_empty()
    }

    /// Whether the check had anything to examine, or found a violation.
    pub(crate) fn is_of_something(&self) -> bool {
        self.looked_at > 0 || !self.holds()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_good_history_holds_everything_and_everything_looks_at_something() {
        let history = fixture::history();
        for invariant in &ALL {
            let judgement = (invariant.judge)(&history);
            assert!(judgement.holds() && judgement.looked_at > 0, "{}: {judgement:?}", invariant.name);
        }
    }

    #[test]
    fn names_are_those_of_the_files() {
        assert!(named("one-owner").is_some() && named("one-ownr").is_none());
    }
}
