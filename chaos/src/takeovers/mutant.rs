//! Planted bugs in call failover, which the simulation must detect.

use tandem_state::{Batch, CallEpoch, Command, State};
use tandem_switching::call::Effect;

use crate::node::Plant;

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mutant {
    /// No bug.
    None,
    /// A node sends messages without checking its lease.
    FencingSkipped,
    /// Fencing checks the node's lease, but not whether the node owns the call.
    OwnershipNotChecked,
    /// Fencing is checked when a message is created, not when it is sent.
    FencingCheckedTooEarly,
    /// A call is not frozen during its handover.
    FreezeSkipped,
    /// A new owner reuses the first owner's CSeq range.
    CseqReused,
    /// `EndCall` is accepted from any node under any epoch, and fenced nodes propose it too.
    EndOfAnyEpoch,
}

/// A base for sequence numbers that no node uses.
const SEQ: u64 = 1 << 40;

impl Mutant {
    /// Rewrites an entry so that a stale `EndCall` appears to come from the current owner.
    pub(super) fn mutate_entry(self, state: &State, batch: &Batch) -> Batch {
        let mut batch = batch.clone();
        if self != Mutant::EndOfAnyEpoch {
            return batch;
        }
        for (proposal, nth) in batch.proposals.iter_mut().zip(0..) {
            let Command::EndCall { call, epoch, .. } = &mut proposal.command else { continue };
            let Some(owned) = state.calls.active().get(call).filter(|owned| owned.epoch != *epoch) else {
                continue;
            };
            let Some(owner) = state.nodes.records().get(&owned.owner) else { continue };
            *epoch = owned.epoch;
            (proposal.origin.node, proposal.origin.incarnation) = (owner.id, owner.incarnation);
            (proposal.origin.seq, proposal.origin.low_water) = (SEQ + state.position * 1_000 + nth, 0);
        }
        batch
    }
}

impl Plant for Mutant {
    /// Restores the true epoch in a proposal, because the call's machine may have been told another.
    fn passes_effect(&self, true_epoch: CallEpoch, effect: &mut Effect) -> bool {
        if let (Mutant::CseqReused, Effect::Propose { command, .. }) = (self, effect)
            && let Command::Checkpoint { epoch, .. }
            | Command::EndCall { epoch, .. }
            | Command::MoveCall { epoch, .. } = &mut **command
        {
            *epoch = true_epoch;
        }
        true
    }

    fn told_epoch(&self, epoch: CallEpoch) -> CallEpoch {
        if *self == Mutant::CseqReused { CallEpoch(1) } else { epoch }
    }

    fn skips_freeze(&self) -> bool {
        *self == Mutant::FreezeSkipped
    }

    fn skips_fencing(&self) -> bool {
        *self == Mutant::FencingSkipped
    }
}
