//! A node's private copy of the state. The node applies the commands of its unreplicated calls and registrations to it,
//! by the same handlers as the log's, so features and limits work as they always do.
//!
//! The copy has none of the log's calls, subscriptions, instant messages and scheduled calls, because another node may
//! be acting on them. It refuses every change that should last. Only its CDRs ever reach the log.

use std::collections::BTreeSet;

use tandem_callflow::reason;

use crate::apply::{ApplyStep, Publication};
use crate::billing::money::Money;
use crate::calls::cdr::finish_call_at;
use crate::calls::{Cause, Cdr};
use crate::command::{Command, IntegrationAction, Origin, Principal};
use crate::config::{Common, InstantMessage, ResourceTable, ScheduledCall, Subscription};
use crate::emergency::EmergencyCall;
use crate::event::{Event, EventId};
use crate::ids::*;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::Binding;
use crate::ring_groups::RingGroupAction;
use crate::tables::{OrdMap, State};

/// The epoch under which a node acts in its copy.
pub const LONE_EPOCH: NodeEpoch = NodeEpoch(1);

/// The data that only a node's private copy of the state has.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Lone {
    /// The rest of each payer's allowance, including the part that active calls have reserved.
    budgets: OrdMap<TenantId, Money>,
    /// The peers that respond at their public addresses.
    audible: BTreeSet<NodeId>,
}

impl Lone {
    pub fn budget(&self, payer: TenantId) -> Money {
        self.budgets.get(&payer).copied().unwrap_or_default()
    }

    pub fn is_audible(&self, node: NodeId) -> bool {
        self.audible.contains(&node)
    }

    /// The view of a node that has no private copy at present.
    pub fn empty_view() -> State {
        let mut state = State::default();
        *state.common.lone_mut() = Some(Lone::default());
        state
    }

    /// The log's state with what a node has connected and registered in its `copy`, for lists.
    #[must_use]
    pub fn merged(log: &State, copy: &State) -> State {
        let mut view = State { registrations: copy.registrations.clone(), ..log.clone() };
        view.common.time = copy.time.max(log.time);
        add_calls(&mut view, copy);
        view
    }

    /// A view with the emergency calls that its node could not report yet.
    #[must_use]
    pub fn with_emergency_calls(mut view: State, calls: &[EmergencyCall]) -> State {
        let origin = &Origin { node: NodeId(0), incarnation: Incarnation(0), seq: 0, low_water: 0 };
        let (principal, position, now) = (&Principal::Node(origin.node), view.position, view.time);
        let mut step = ApplyStep { origin, principal, position, now, effects: Vec::new() };
        calls.iter().for_each(|call| drop(crate::emergency::calls::apply_report(&mut view, &mut step, call)));
        view
    }
}

fn add_calls(to: &mut State, from: &State) {
    for call in from.calls.active().values() {
        for leg in call.legs.iter().filter_map(|leg| from.calls.legs().get(leg)) {
            to.calls.put_leg(&mut to.trunks, call.tenant, leg.clone());
        }
        to.put_call(call.clone());
    }
}

/// The result of a command in the copy.
pub(super) struct Applied {
    pub(super) outcome: Outcome,
    pub(super) events: Vec<Event>,
    pub(super) cdrs: Vec<Cdr>,
}

#[derive(Debug, Clone)]
pub(super) struct LoneState {
    state: State,
    origin: Origin,
    /// The log position that was copied.
    copied_at: u64,
    /// Bindings with a later revision were made in the copy.
    first_position: u64,
}

impl LoneState {
    /// Copies the log's state. The calls and new bindings of the `former` copy go on in this one.
    pub(super) fn new(
        log: &State,
        (node, incarnation): (NodeId, Incarnation),
        now: ClusterTime,
        budgets: OrdMap<TenantId, Money>,
        former: Option<&LoneState>,
    ) -> LoneState {
        let origin = Origin { node, incarnation, seq: 0, low_water: 0 };
        let first_position = former.map_or(0, |former| former.state.position).max(log.position);
        let mut lone = LoneState { state: log.clone(), origin, copied_at: log.position, first_position };
        let state = &mut lone.state;
        // The node keeps its own time for the copy, and that takes no step.
        (state.common.position, state.common.time, state.common.clock) =
            (first_position, now, Default::default());
        if log.nodes.records().get(&node).is_none_or(|own| own.incarnation != incarnation) {
            let closed = state.registrations.rows_where(|flow| flow.node == node && flow.is_connection());
            closed.iter().for_each(|row| drop(state.registrations.take_binding(row)));
        }
        state.nodes.isolate(node, incarnation, LONE_EPOCH);
        remove_all::<Subscription>(&mut state.common);
        remove_all::<InstantMessage>(&mut state.common);
        remove_all::<ScheduledCall>(&mut state.common);
        lone.run(now, |state, step| {
            for id in log.calls.active().keys() {
                finish_call_at(state, step, *id, Some(Cause::NodeLost), now);
            }
            Ok(Reply::Done)
        });
        *lone.state.common.lone_mut() = Some(Lone { budgets, audible: BTreeSet::new() });
        former.into_iter().for_each(|former| lone.continue_from(former));
        lone
    }

    fn continue_from(&mut self, former: &LoneState) {
        let state = &mut self.state;
        add_calls(state, &former.state);
        state.queues.continue_positions(&former.state.queues);
        state.streams = former.state.streams.clone();
        for Binding { spec, since, .. } in former.new_bindings() {
            if crate::registrations::revocation::check_credentials(&state.common, spec).is_ok() {
                let binding =
                    Binding { spec: spec.clone(), revision: Revision(state.position), since: *since };
                state.registrations.put_binding(binding);
            }
        }
    }

    pub(super) fn state(&self) -> &State {
        &self.state
    }

    pub(super) fn copied_at(&self) -> u64 {
        self.copied_at
    }

    pub(super) fn new_bindings(&self) -> impl Iterator<Item = &Binding> {
        self.state.registrations.bindings().values().filter(|one| one.revision.0 > self.first_position)
    }

    fn edit(&mut self, change: impl FnOnce(&mut Lone)) {
        self.state.common.lone_mut().as_mut().map(change);
    }

    pub(super) fn set_audible(&mut self, nodes: BTreeSet<NodeId>) {
        self.edit(|lone| lone.audible = nodes);
    }

    pub(super) fn lower_budget(&mut self, payer: TenantId, lower: impl FnOnce(Money) -> Money) {
        self.edit(|lone| {
            lone.budgets.get_mut(&payer).into_iter().next().map_or((), |left| *left = lower(*left))
        });
    }

    /// Bindings end only `while_registering`. Otherwise their phones' refreshes do not come here.
    pub(super) fn apply(&mut self, now: ClusterTime, command: &Command, while_registering: bool) -> Applied {
        let applied = self.run(now, |state, step| match command {
            Command::Tick => {
                tick(state, step, while_registering);
                Ok(Reply::Done)
            }
            Command::Unbind { .. } if !while_registering => Ok(Reply::Done),
            Command::Bind { binding, .. } if state.is_moving(binding.tenant) => {
                Err(Refusal::NoLease { epoch: LONE_EPOCH })
            }
            command if is_local(command) => state.dispatch(step, command),
            _ => Err(Refusal::Conflict(reason!(WrongState, "the change needs a quorum"))),
        });
        for (payer, cost) in applied.cdrs.iter().flat_map(Cdr::costs) {
            self.lower_budget(payer, |left| left.minus(cost));
        }
        applied
    }

    /// The CDRs of a call if its node were lost now.
    pub(super) fn cdrs_if_lost(&self, now: ClusterTime, call: CallId) -> Vec<Cdr> {
        let ended = self.clone().run(now, |state, step| {
            Ok(Reply::Ended(finish_call_at(state, step, call, Some(Cause::NodeLost), step.now)))
        });
        ended.cdrs
    }

    /// A panic in `act` leaves the copy as it was.
    fn run(
        &mut self,
        now: ClusterTime,
        act: impl FnOnce(&mut State, &mut ApplyStep<'_>) -> Outcome,
    ) -> Applied {
        let mut state = self.state.clone();
        (state.common.position, state.common.time) = (state.position + 1, state.time.max(now));
        let (position, now, principal) = (state.position, state.time, &Principal::Node(self.origin.node));
        let mut step = ApplyStep { origin: &self.origin, principal, position, now, effects: Vec::new() };
        let outcome = act(&mut state, &mut step);
        let (mut events, mut cdrs) = (Vec::new(), Vec::new());
        for (effect, index) in step.effects.into_iter().zip(0..) {
            match effect {
                Publication::Cdr(cdr) => cdrs.push(*cdr),
                Publication::Event(tenant, mut kind) => {
                    state.calls.name_parties(&state.common, &mut kind);
                    events.push(Event { id: EventId { position, index }, at: now, tenant, kind });
                }
                Publication::Audit(_)
                | Publication::Change(_)
                | Publication::LedgerEntry(_)
                | Publication::Chat(_)
                | Publication::Queue(_) => {}
            }
        }
        self.state = state;
        Applied { outcome, events, cdrs }
    }
}

fn remove_all<T: ResourceTable>(common: &mut Common) {
    let rows: Vec<(TenantId, String)> = common.config().table(T::KIND).keys().cloned().collect();
    rows.iter().for_each(|(tenant, key)| drop(common.take_resource::<T>(*tenant, key)));
}

/// The part of `Tick` that concerns calls and registrations.
fn tick(state: &mut State, step: &mut ApplyStep<'_>, while_registering: bool) {
    if while_registering {
        state.registrations.expire_bindings(step);
    }
    state.registrations.expire_auth_failures(step);
    state.tick_queues(step);
    state.stop_recordings_over_quota(step);
    state.extend_stream_charges(step);
    state.emergency.expire_calls(step.now);
}

/// Whether nobody expects the command's effect to outlast the calls and registrations of the copy.
fn is_local(command: &Command) -> bool {
    match command {
        Command::Integration(action) => {
            matches!(**action, IntegrationAction::Stream(_) | IntegrationAction::TryMailboxPin(_))
        }
        Command::RingGroup(_, action) => matches!(action, RingGroupAction::Rotate { .. }),
        _ => matches!(
            command,
            Command::CreateCall { .. }
                | Command::Checkpoint { .. }
                | Command::EndCall { .. }
                | Command::RefuseCall { .. }
                | Command::JoinInteraction { .. }
                | Command::SetRecording { .. }
                | Command::Moderate { .. }
                | Command::Emergency(_)
                | Command::Bind { .. }
                | Command::Unbind { .. }
                | Command::ReportAuthFailures { .. }
                | Command::SetTrunkRegistration { .. }
        ),
    }
}
