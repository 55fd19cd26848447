//! One node: its view of the log, its lease, its journal's file, and the calls that it connects.

use std::collections::BTreeSet;

use tandem_state::survival::{
    Journal, JournalEntry, LONE_EPOCH, Situation, SurvivalAction, Survivor, WAIT_MS,
};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::*;

use super::Mutant;
use super::log::{LEASE_MS, Log, proposal};
use super::provider::{new_call, next_command};
use super::wire::Wire;
use crate::world::Random;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Power {
    Running,
    Paused,
    Off,
}

pub(super) struct StepInputs<'a> {
    pub(super) now: ClusterTime,
    pub(super) has_quorum: bool,
    pub(super) peer_has_quorum: bool,
    pub(super) has_callers: bool,
    pub(super) log: &'a mut Log,
    pub(super) wire: &'a mut Wire,
    pub(super) random: &'a mut Random,
}

pub(super) struct Node {
    origin: Origin,
    mutant: Mutant,
    power: Power,
    /// Outlasts a crash, as the journal's file does.
    view: State,
    disk: Vec<JournalEntry>,
    is_disk_rewritten: bool,
    survivor: Survivor,
    lease_until: ClusterTime,
    last_run: ClusterTime,
    /// When the node has last started, woken or seen a quorum.
    alone_since: ClusterTime,
}

impl Node {
    pub(super) fn new(id: NodeId, mutant: Mutant) -> Node {
        Node {
            origin: Origin { node: id, incarnation: Incarnation(1), seq: 0, low_water: 0 },
            mutant,
            power: Power::Running,
            view: State::default(),
            disk: Vec::new(),
            is_disk_rewritten: false,
            survivor: Survivor::new(id, Incarnation(1), Journal::default()),
            lease_until: ClusterTime(0),
            last_run: ClusterTime(0),
            alone_since: ClusterTime(0),
        }
    }

    pub(super) fn id(&self) -> NodeId {
        self.origin.node
    }

    pub(super) fn power(&self) -> Power {
        self.power
    }

    pub(super) fn record(&self) -> NodeRecord {
        NodeRecord {
            id: self.id(),
            name: format!("n{}", self.id().0),
            site: "east".into(),
            role: Role::Full,
            incarnation: self.origin.incarnation,
            epoch: NodeEpoch(1),
            cluster_address: "127.0.0.1:7400".into(),
            sip_advertise: "127.0.0.1".into(),
            api_url: "http://127.0.0.1:8080".into(),
            version: "simulated".into(),
            apply_version: NEWEST_APPLY_VERSION,
            draining: false,
            drain_reason: String::new(),
            phone_access: None,
        }
    }

    pub(super) fn has_lease(&self, now: ClusterTime) -> bool {
        now < self.lease_until
    }

    pub(super) fn is_surviving(&self, now: ClusterTime) -> bool {
        self.power == Power::Running && now.0 < self.survivor.on_until_ms() && !self.has_lease(now)
    }

    pub(super) fn is_settled(&self) -> bool {
        self.survivor.view().is_none() && self.survivor.journal().calls() == 0
    }

    fn lone_calls(&self) -> Vec<Call> {
        self.survivor.view().iter().flat_map(|copy| copy.calls.active().values()).cloned().collect()
    }

    fn logged_calls(&self) -> Vec<Call> {
        self.view.calls.active().values().filter(|call| call.owner == self.id()).cloned().collect()
    }

    /// The calls for which the node may send packets.
    pub(super) fn acts_for(&self, now: ClusterTime) -> impl Iterator<Item = CallId> {
        let keeps = self.mutant == Mutant::KeepsLoggedCalls && self.is_surviving(now);
        let logged = if self.has_lease(now) || keeps { self.logged_calls() } else { Vec::new() };
        logged.into_iter().chain(self.lone_calls()).map(|call| call.id)
    }

    pub(super) fn read_disk(&self) -> Journal {
        Journal::recover(self.disk.iter().cloned())
    }

    pub(super) fn pause(&mut self) {
        self.power = Power::Paused;
    }

    pub(super) fn resume(&mut self) {
        self.power = Power::Running;
    }

    /// The audio of a paused node's calls has ended with the pause.
    pub(super) fn crash(&mut self, now: ClusterTime, wire: &mut Wire) {
        self.lone_calls().iter().for_each(|call| wire.end(call.id, self.last_run.min(now), true));
        self.origin =
            Origin { incarnation: Incarnation(self.origin.incarnation.0 + 1), seq: 0, ..self.origin };
        self.survivor = Survivor::new(self.id(), self.origin.incarnation, self.read_disk());
        (self.power, self.lease_until, self.is_disk_rewritten) = (Power::Off, ClusterTime(0), false);
        self.alone_since = now;
    }

    fn proposal(&mut self, command: Command) -> Proposal {
        self.origin.seq += 1;
        proposal(self.origin, command)
    }

    /// Commits a command, and waits until the view has it.
    fn commit(&mut self, at: &mut StepInputs<'_>, command: Command) -> Outcome {
        let outcome = at.log.commit(at.now, self.proposal(command));
        self.view = at.log.state().clone();
        outcome
    }

    pub(super) fn step(&mut self, mut at: StepInputs<'_>) -> Result<(), String> {
        let (now, has_quorum, peer_has_quorum) = (at.now, at.has_quorum, at.peer_has_quorum);
        if has_quorum || now.since_ms(std::mem::replace(&mut self.last_run, now)) >= WAIT_MS / 2 {
            (self.alone_since, self.last_run) = (now, now);
        }
        if has_quorum {
            self.renew(&mut at);
        }
        let has_lease = self.has_lease(now);
        let situation = Situation { now_ms: now.0, has_lease, has_quorum, peer_has_quorum, is_unfit: false };
        self.survivor.observe(&self.view, now, situation, BTreeSet::new());
        if self.is_surviving(now) && !has_quorum && now.since_ms(self.alone_since) < WAIT_MS {
            return Err(format!("node {} is in the mode too soon", self.id().0));
        }
        self.run_lone_calls(&mut at);
        if has_lease && has_quorum {
            self.run_logged_calls(&mut at);
        }
        if has_lease {
            self.report(&mut at);
        }
        Ok(())
    }

    fn renew(&mut self, at: &mut StepInputs<'_>) {
        let known =
            |log: &Log, id| log.state().nodes.records().get(&id).map(|own| (own.incarnation, own.epoch));
        if known(at.log, self.id()).is_none_or(|(incarnation, _)| incarnation != self.origin.incarnation) {
            let _ = self.commit(at, Command::NodeStarted { node: self.record() });
        }
        let Some((_, node_epoch)) = known(at.log, self.id()) else { return };
        let (attempt, mark) = (at.log.state().position, DiskProgress::default());
        if self.commit(at, Command::Renew { node_epoch, attempt, lease_ms: LEASE_MS, mark }).is_ok() {
            self.lease_until = at.now.plus_ms(LEASE_MS);
        }
    }

    fn write_disk(&mut self, entries: Vec<JournalEntry>, is_whole: bool) {
        if is_whole || !self.is_disk_rewritten {
            (self.disk, self.is_disk_rewritten) = (self.survivor.journal().entries().collect(), true);
        } else {
            self.disk.extend(entries);
        }
        if self.mutant == Mutant::JournalsOnlyEnds {
            self.disk.retain(|entry| matches!(entry, JournalEntry::Ended(_)));
        }
    }

    fn apply_alone(&mut self, now: ClusterTime, command: &Command) -> bool {
        let step = self.survivor.apply(now, command);
        if !step.entries.is_empty() {
            self.write_disk(step.entries, false);
        }
        step.outcome.is_ok()
    }

    fn run_lone_calls(&mut self, at: &mut StepInputs<'_>) {
        for call in self.lone_calls() {
            let Some(command) = next_command(&call, at.now, at.wire.hangs_up(call.id)) else { continue };
            if let (true, Command::EndCall { change, .. }) = (self.apply_alone(at.now, &command), &command) {
                let ends = change.attempts.iter().filter_map(|attempt| attempt.end.as_ref());
                ends.for_each(|end| at.wire.end(call.id, end.at, false));
            }
        }
        self.apply_alone(at.now, &Command::Tick);
        if !(at.has_callers && self.is_surviving(at.now) && at.random.chance(300)) {
            return;
        }
        let call = new_call(&self.view, at.random, self.id(), at.now);
        let (id, invite) = (call.id, None);
        match self.apply_alone(at.now, &Command::CreateCall { node_epoch: LONE_EPOCH, call, invite }) {
            true => at.wire.answer(id, at.now, at.random.between(1, 90), true),
            false => at.wire.refused += 1,
        }
    }

    fn run_logged_calls(&mut self, at: &mut StepInputs<'_>) {
        for call in self.logged_calls() {
            let command = next_command(&call, at.now, at.wire.hangs_up(call.id));
            command.into_iter().for_each(|command| drop(self.commit(at, command)));
        }
        let own = self.view.nodes.records().get(&self.id()).map(|own| own.epoch);
        let Some(node_epoch) = own.filter(|_| at.has_callers && at.random.chance(150)) else { return };
        let call = new_call(&self.view, at.random, self.id(), at.now);
        let id = call.id;
        if self.commit(at, Command::CreateCall { node_epoch, call, invite: None }).is_ok() {
            at.wire.answer(id, at.now, at.random.between(1, 90), false);
        }
    }

    fn report(&mut self, at: &mut StepInputs<'_>) {
        let has_calls = self.survivor.journal().calls() > 0;
        let action = self.survivor.next_proposal(&self.view);
        if has_calls && (!self.is_disk_rewritten || at.random.chance(300)) {
            self.write_disk(Vec::new(), true);
        }
        let Some(action) = action else { return };
        let mut commands = Vec::new();
        if let (Mutant::ReportsWithoutSerials, SurvivalAction::Report(_, calls)) = (self.mutant, &action) {
            let cdrs = calls.iter().flat_map(|call| &call.cdrs);
            commands.extend(cdrs.map(|cdr| Command::Salvage { cdr: Box::new(Cdr::clone(cdr)) }));
        }
        for command in commands.into_iter().chain([action.into()]) {
            if at.has_quorum && at.random.chance(600) {
                let _ = self.commit(at, command);
            } else {
                at.log.delay(self.proposal(command));
            }
        }
    }
}
