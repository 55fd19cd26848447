//! Planted bugs in the lease protocol, which the simulation must detect.

use tandem_state::{Batch, Command, State};

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mutant {
    /// No bug.
    None,
    /// An unanswered renewal is resent as the same command, and the lease counts from the last send.
    RenewalDeduplicated,
    /// A lease counts from when its renewal was applied, instead of from when it was sent.
    CountedFromTheReply,
    /// An expiry ends a lease even if it was renewed in the meantime.
    ExpiryWithoutCompareAndSet,
    /// The leader treats an entry as committed as soon as it has written it.
    AcknowledgedBeforeSync,
    /// An observer expires a lease without asking the other one.
    OneObserver,
    /// An observer expires a lease although a beat has come since it asked.
    ObserversAtTwoTimes,
    /// A promise counts from its arrival, instead of from the sending of its beat.
    PromiseFromItsArrival,
}

impl Mutant {
    /// Rewrites an entry to the effect that it would have without compare-and-set.
    pub(crate) fn mutate_entry(self, state: &State, batch: &Batch) -> Batch {
        let mut batch = batch.clone();
        if self == Mutant::ExpiryWithoutCompareAndSet {
            for proposal in &mut batch.proposals {
                if let Command::ExpireLease { node, last_renewal, .. } = &mut proposal.command {
                    *last_renewal = state.nodes.leases().get(node).map_or(0, |lease| lease.last_renewal);
                }
            }
        }
        batch
    }
}
