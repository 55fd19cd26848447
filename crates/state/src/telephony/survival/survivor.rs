//! All that one node decides about survival mode. The cluster and the simulation add the clock, the disk and the log.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::journal::{CDRS_MAX, EndedCall, Journal, JournalEntry};
use super::keeper::Keeper;
use super::lone::LoneState;
use super::mode::{Mode, Situation};
use super::overtime::Overtime;
use super::{Serial, SurvivalAction, legacy};
use crate::billing::money::Money;
use crate::bounds::DAY_MS;
use crate::calls::{Call, Cdr};
use crate::command::Command;
use crate::event::Event;
use crate::ids::*;
use crate::outcome::{Outcome, Refusal};
use crate::registrations::{Binding, BindingRow};
use crate::tables::{OrdMap, State};

/// The journal's record of an answered call is renewed this often. A crash leaves the time since then unbilled.
const RECORD_INTERVAL_MS: u64 = 10_000;
/// The copy outlasts the mode by more than a SIP transaction, and by one refresh of its bindings.
const LINGER_MS: u64 = 70_000;

/// The result of a command that the node has applied alone.
#[derive(Debug)]
pub struct Step {
    pub outcome: Outcome,
    pub events: Vec<Event>,
    /// These must be on disk before anybody acts on the outcome.
    pub entries: Vec<JournalEntry>,
}

#[derive(Debug, Clone)]
pub struct Survivor {
    node: NodeId,
    last: Serial,
    mode: Mode,
    is_on: bool,
    /// The mode is on, or will be if nothing changes.
    is_cut_off: bool,
    keeper: Keeper,
    overtime: Overtime,
    journal: Journal,
    is_disk_failing: bool,
    lone: Option<LoneState>,
    /// When the copy has last taken new calls.
    opened: ClusterTime,
    recorded: ClusterTime,
    /// The peers that respond at their public addresses.
    audible: BTreeSet<NodeId>,
    /// The bindings of the copy that the log has had, so that none comes back after its phone has left.
    logged_bindings: BTreeMap<BindingRow, Revision>,
}

impl Survivor {
    pub fn new(node: NodeId, incarnation: Incarnation, journal: Journal) -> Survivor {
        Survivor {
            node,
            last: Serial { incarnation, number: 0 },
            mode: Mode::default(),
            is_on: false,
            is_cut_off: false,
            keeper: Keeper::new(node, incarnation),
            overtime: Overtime::default(),
            journal,
            is_disk_failing: false,
            lone: None,
            opened: ClusterTime(0),
            recorded: ClusterTime(0),
            audible: BTreeSet::new(),
            logged_bindings: BTreeMap::new(),
        }
    }

    /// The node's private copy of the state, if it has one.
    pub fn view(&self) -> Option<&State> {
        self.lone.as_ref().map(LoneState::state)
    }

    pub fn journal(&self) -> &Journal {
        &self.journal
    }

    /// The node takes new calls and registrations alone until this time, on the clock of [`Situation`].
    pub fn on_until_ms(&self) -> u64 {
        self.mode.on_until_ms()
    }

    /// While the journal cannot be written, only emergency calls and their callbacks begin.
    pub fn set_disk_failing(&mut self, is_failing: bool) {
        self.is_disk_failing = is_failing;
    }

    pub fn is_disk_failing(&self) -> bool {
        self.is_disk_failing
    }

    /// Begins or ends the mode. Returns whether the copy was made, replaced or dropped.
    pub fn observe(
        &mut self,
        log: &State,
        now: ClusterTime,
        situation: Situation,
        audible: BTreeSet<NodeId>,
    ) -> bool {
        // Passwords and suspensions are those of the last state, which must not serve for ever.
        let is_allowed = log.survival.is_allowed() && now.since_ms(log.time) < DAY_MS;
        self.mode.observe(situation, is_allowed);
        self.is_on = situation.now_ms < self.mode.on_until_ms();
        self.is_cut_off = self.is_on || (is_allowed && situation.is_cut_off());
        self.audible = audible;
        let is_new = self.is_on && self.open(log, now);
        let Some(lone) = &mut self.lone else { return false };
        lone.set_audible(self.audible.clone());
        let is_idle = lone.state().calls.active().is_empty() && now.since_ms(self.opened) >= LINGER_MS;
        self.lone.take_if(|_| is_idle && situation.has_lease).is_some() || is_new
    }

    /// Makes sure that there is a copy of the latest state, for a new call. Returns whether that took a new copy.
    pub fn open(&mut self, log: &State, now: ClusterTime) -> bool {
        self.opened = now;
        if self.lone.as_ref().is_some_and(|lone| lone.copied_at() == log.position) {
            return false;
        }
        self.journal.forget(log.survival.progress_of(self.node).reported);
        let mut budgets: OrdMap<TenantId, Money> = self.keeper.certain(log).collect();
        for (payer, cost) in self.journal.costs().chain(self.overtime.costs(log)) {
            budgets.get_mut(&payer).into_iter().for_each(|left| *left = left.minus(cost));
        }
        let own = (self.node, self.last.incarnation);
        let mut lone = LoneState::new(log, own, now, budgets, self.lone.as_ref());
        lone.set_audible(self.audible.clone());
        (self.lone, self.logged_bindings) = (Some(lone), BTreeMap::new());
        true
    }

    /// Whether the node pays for its calls of the log. It does so before the mode begins, because a reservation may end
    /// during that wait.
    pub fn grants_overtime(&self) -> bool {
        self.is_cut_off
    }

    /// Stands in for the log for a command that extends a call's reservation. Returns whether the call may go on for
    /// that time. It needs an [open](Survivor::open) copy.
    pub fn grant_overtime(&mut self, log: &State, command: &Command) -> bool {
        let (Command::Checkpoint { call, epoch, change }, Some(lone)) = (command, &mut self.lone) else {
            return false;
        };
        let is_own = |call: &&Call| self.is_cut_off && call.owner == self.node && call.epoch == *epoch;
        let logged = log.calls.active().get(call).filter(is_own);
        let costs = logged.and_then(|logged| self.overtime.grant(lone.state(), logged, &change.paid_s));
        costs.iter().flatten().for_each(|(payer, cost)| lone.lower_budget(*payer, |left| left.minus(*cost)));
        costs.is_some()
    }

    /// The commands that bring the granted overtime into the log.
    pub fn missing_reservations(&mut self, log: &State) -> Vec<Command> {
        self.overtime.missing_reservations(log)
    }

    /// Applies a command to the copy.
    pub fn apply(&mut self, now: ClusterTime, command: &Command) -> Step {
        let refusal = self.refusal_for_lack_of_room(command);
        let (Some(lone), None) = (&mut self.lone, &refusal) else {
            let outcome = Err(refusal.unwrap_or(Refusal::NoLease { epoch: super::LONE_EPOCH }));
            return Step { outcome, events: Vec::new(), entries: Vec::new() };
        };
        let applied = lone.apply(now, command, self.is_on);
        let shared = |cdrs: &[Cdr]| cdrs.iter().cloned().map(Arc::new).collect();
        let ended = applied.cdrs.chunk_by(|one, next| one.call == next.call);
        let ended = ended.map(|cdrs| EndedCall { serial: self.last.advance(), cdrs: shared(cdrs) });
        let mut entries: Vec<JournalEntry> = ended.map(JournalEntry::Ended).collect();
        let calls = lone.state().calls.active();
        let changed: Vec<&Call> = match command {
            Command::Tick if now.since_ms(self.recorded) >= RECORD_INTERVAL_MS => {
                self.recorded = now;
                calls.values().collect()
            }
            _ => command.call().and_then(|id| calls.get(&id)).into_iter().collect(),
        };
        let is_answered =
            |call: &&Call| call.answer.is_some() || call.attempts.values().any(|one| one.answer.is_some());
        entries.extend(changed.into_iter().filter(is_answered).map(|call| {
            JournalEntry::Answered(self.last.incarnation, shared(&lone.cdrs_if_lost(now, call.id)))
        }));
        entries.iter().for_each(|entry| self.journal.add(entry.clone()));
        Step { outcome: applied.outcome, events: applied.events, entries }
    }

    fn refusal_for_lack_of_room(&self, command: &Command) -> Option<Refusal> {
        let (tenant, to) = match command {
            Command::CreateCall { call, .. } => (call.tenant, &call.to.number),
            Command::RefuseCall { refused, .. } => (refused.tenant, &refused.to.number),
            _ => return None,
        };
        let view = self.view()?;
        let is_urgent =
            view.is_emergency(tenant, to) || !view.emergency.calls().called_back_at(tenant, to).is_empty();
        let has_room = self.journal.has_room_for(tenant) && !self.is_disk_failing;
        let limit = u32::try_from(CDRS_MAX).unwrap_or(u32::MAX);
        (!has_room && !is_urgent)
            .then(|| Refusal::LimitReached { name: "CDRs in the journal".to_owned(), limit })
    }

    /// The next command for the log, while the node holds a lease. The journal's file must be complete before it is
    /// proposed. Allowances change only once all that was spent from them is booked.
    pub fn next_proposal(&mut self, log: &State) -> Option<SurvivalAction> {
        if legacy::predates_survival(log) {
            return None;
        }
        self.journal.forget(log.survival.progress_of(self.node).reported);
        let calls = self.journal.next_report();
        if !calls.is_empty() {
            return Some(SurvivalAction::Report(self.node, calls));
        }
        let lone = self.lone.as_ref().map(LoneState::state);
        let is_in_use = |payer| lone.is_some_and(|lone| lone.billing.reserved_by(payer).credit > Money(0));
        let request = self.keeper.next_request(log, is_in_use)?;
        if let (SurvivalAction::Reserve(_, amounts), Some(lone)) = (&request, &mut self.lone) {
            amounts.iter().for_each(|(payer, amount)| lone.lower_budget(*payer, |left| left.min(*amount)));
        }
        Some(request)
    }

    /// The commands that bring the copy's new bindings into the log, until `log` has each. Without them, those phones
    /// would get no call until their next refresh.
    pub fn missing_bindings(&mut self, log: &State, node_epoch: NodeEpoch) -> Vec<Command> {
        let Some(lone) = &self.lone else { return Vec::new() };
        let bind = |Binding { spec, revision, .. }: &Binding| {
            let row = (spec.tenant, spec.number.clone(), spec.key.clone());
            let replaces = log.registrations.bindings().get(&row).map(|known| known.revision);
            // That is this binding, or the phone has registered at another node meanwhile.
            if replaces.is_some_and(|known| known.0 > lone.copied_at()) {
                self.logged_bindings.insert(row, *revision);
                return None;
            }
            let is_missing = self.logged_bindings.get(&row) != Some(revision) && spec.expires > log.time;
            is_missing.then(|| Command::Bind { node_epoch, binding: spec.clone(), replaces })
        };
        lone.new_bindings().filter_map(bind).collect()
    }
}
