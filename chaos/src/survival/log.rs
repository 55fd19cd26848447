//! The replicated log, as a model: it commits while a majority runs, and its leader expires leases.

use std::collections::BTreeMap;

use tandem_state::archive::ArchivePayload;
use tandem_state::survival::SurvivalAction;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::*;

use super::{Mutant, START};
use crate::world::Random;

pub(super) const LEASE_MS: u64 = 1_800;
/// Proposes for the leader and the operator. It takes no calls and never fails.
const WITNESS: NodeId = NodeId(9);

pub(super) struct Log {
    state: State,
    mutant: Mutant,
    /// The proposals whose outcome their nodes do not know.
    under_way: Vec<Proposal>,
    cdrs: BTreeMap<CallId, Vec<Cdr>>,
}

pub(super) fn proposal(origin: Origin, command: Command) -> Proposal {
    Proposal { origin, principal: Principal::Node(origin.node), idempotency: None, command, client: None }
}

impl Log {
    pub(super) fn new(mutant: Mutant) -> Log {
        Log { state: State::default(), mutant, under_way: Vec::new(), cdrs: BTreeMap::new() }
    }

    pub(super) fn set_up(
        &mut self,
        mut nodes: impl Iterator<Item = NodeRecord>,
        configuration: Vec<Command>,
    ) -> Result<(), String> {
        let witness = |node| NodeRecord { id: WITNESS, name: "leader".into(), role: Role::Witness, ..node };
        let first = nodes.next().map(|node| Command::NodeStarted { node: witness(node) });
        let commands = first.into_iter().chain([Command::RaiseApplyVersion { to: NEWEST_APPLY_VERSION }]);
        let done =
            commands.chain(configuration).try_for_each(|command| self.operate(START, command).map(drop));
        done.map_err(|refusal| refusal.to_string())
    }

    pub(super) fn state(&self) -> &State {
        &self.state
    }

    /// The CDRs that are booked.
    pub(super) fn cdrs(&self) -> &BTreeMap<CallId, Vec<Cdr>> {
        &self.cdrs
    }

    pub(super) fn is_quiet(&self) -> bool {
        self.under_way.is_empty()
    }

    pub(super) fn commit(&mut self, now: ClusterTime, proposal: Proposal) -> Outcome {
        let batch = Batch { stamp: self.state.clock.stamp_at(now), proposals: vec![proposal] };
        let mut applied = self.state.apply_unchecked(self.state.position + 1, &batch);
        for archived in &applied.archive {
            if let ArchivePayload::Cdr(cdr) = &archived.record.payload {
                self.cdrs.entry(cdr.call).or_default().push(Cdr::clone(cdr));
            }
        }
        applied.outcomes.remove(0)
    }

    pub(super) fn operate(&mut self, now: ClusterTime, command: Command) -> Outcome {
        let seq = self.state.position + 1;
        let origin = Origin { node: WITNESS, incarnation: Incarnation(1), seq, low_water: seq };
        self.commit(now, proposal(origin, command))
    }

    /// The proposal commits at any later time, or never.
    pub(super) fn delay(&mut self, proposal: Proposal) {
        self.under_way.push(proposal);
    }

    pub(super) fn run(&mut self, now: ClusterTime, random: &mut Random) {
        let due: Vec<Proposal> = self.under_way.extract_if(.., |_| random.chance(200)).collect();
        due.into_iter().filter(|_| random.chance(700)).for_each(|late| drop(self.commit(now, late)));
        for (node, lease) in self.state.nodes.leases().clone() {
            let epoch = self.state.nodes.records().get(&node).map(|record| record.epoch);
            let Some(epoch) = epoch.filter(|_| lease.is_active && lease.end() < now) else { continue };
            let _ = self.operate(now, Command::ExpireLease { node, epoch, last_renewal: lease.last_renewal });
            if self.mutant == Mutant::ReleasesOnExpiry {
                let _ = self.operate(now, SurvivalAction::Release(node).into());
            }
        }
        let _ = self.operate(now, Command::Tick);
    }
}
