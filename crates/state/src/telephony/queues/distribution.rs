//! Automatic call distribution (ACD): tracks waiting callers and available agents, and offers callers to agents.
//!
//! A caller is in a queue exactly while its call flow is at a `queue` step. Nothing else adds or removes callers, so
//! none is lost or left behind. Offers are made in Raft log order, so all nodes agree on them and no agent is offered
//! two callers. The call's owner then rings the agents that the offer names.

use std::cmp::Reverse;

use tandem_callflow::{QueueStepState, StepState, reason};

use super::log::{QueueCall, QueueResult};
use super::misses::{found_quiet, is_blocked};
use super::offers::next_offer;
use super::old_system;
use crate::apply::ApplyStep;
use crate::bounds::{DISPLAY_NAME_MAX, check_len, invalid};
use crate::calls::lifecycle::call_info;
use crate::calls::{Attempt, Call, CallDirection, Calls, LegDirection, LegRecord, StepKind};
use crate::config::{Common, Kind, Queue, QueueAgent, Reference};
use crate::event::{CallInfo, EventKind, QueueEvent, QueueEventKind};
use crate::ids::*;
use crate::outcome::{Outcome, Reply};
use crate::queues::{Absence, Agent, AgentState, QueueStage, Queued, Queues, legacy};
use crate::tables::State;

impl Call {
    /// The state of the `queue` step, if the call flow is at one.
    pub(super) fn queue_step(&self) -> Option<&QueueStepState> {
        match &self.program.path.last()?.kind {
            StepKind::Named(StepState::QueueStep(step_state)) => {
                step_state.is_in_queue().then_some(step_state)
            }
            StepKind::Named(_) | StepKind::Dial { .. } => None,
        }
    }

    /// The number that the call's first caller has dialled.
    pub(super) fn dialled(&self) -> &str {
        Some(self.timeline.dialled()).filter(|dialled| !dialled.is_empty()).unwrap_or(&self.to.number)
    }

    /// Withdraws the current offer, because the node that was ringing the agents has lost the call.
    pub(crate) fn withdraw_offer(&mut self) {
        if let Some(Queued { stage: stage @ QueueStage::Offered(_), .. }) = &mut self.queued {
            *stage = QueueStage::Waiting;
        }
    }

    /// The party that answered the caller: one of the `offered` agents, or another that picked the call up first.
    fn answered_by(&self, offered: &[String]) -> Option<&str> {
        if self.is_in_flow() {
            return None;
        }
        let is_connected = |one: &&Attempt| one.answer.is_some() && one.end.is_none() && !one.is_stream();
        let talking =
            self.attempts.values().rev().filter(is_connected).map(|attempt| attempt.to.number.as_str());
        let is_offered = |one: &&str| offered.iter().any(|other| other == one);
        talking.clone().find(is_offered).or_else(|| talking.clone().next())
    }
}

impl State {
    pub(crate) fn set_agent_status(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        number: &str,
        absence: &Option<Absence>,
    ) -> Outcome {
        self.check_extension_exists(tenant, number)?;
        if !self.is_agent(tenant, number) {
            return Err(invalid(
                "number",
                reason!(NotAnAgent as not_a_member, "is not an agent of any queue", was = "serves no queue"),
            ));
        }
        if let Some(Absence::Paused(why)) = absence {
            check_len("absence", why, DISPLAY_NAME_MAX)?;
        }
        self.queues.set_absence(&self.common, step, (tenant, number), absence);
        super::presence::follow(self, tenant, [number]);
        self.distribute_calls(step, tenant);
        Ok(Reply::Done)
    }

    /// Runs on each tick: times out callers, and offers calls to agents whose wrap-up has ended.
    pub(crate) fn tick_queues(&mut self, step: &mut ApplyStep<'_>) {
        self.queues.archive_records(&self.common, step);
        let tenants: Vec<TenantId> = self.queues.tenants_with_callers().collect();
        for tenant in tenants {
            for (_, queue) in self.queues.queues_with_callers(tenant) {
                time_out_callers(self, step, tenant, &queue);
            }
            self.distribute_calls(step, tenant);
        }
    }

    /// Offers waiting callers to idle agents: by the queue's priority, and then by the caller's position.
    pub(crate) fn distribute_calls(&mut self, step: &mut ApplyStep<'_>, tenant: TenantId) {
        self.place_callbacks(step, tenant);
        let mut queues = self.queues.queues_with_callers(tenant);
        let has_callers = !queues.is_empty();
        queues.sort_by_key(|(_, name)| {
            Reverse(self.find::<Queue>(tenant, name).and_then(|queue| queue.priority))
        });
        for (_, name) in queues {
            while let Some((mut call, to, ring_ms)) = next_offer(self, tenant, &name)
                && let Some(queued) = &mut call.queued
            {
                for agent in &to {
                    self.queues.count_available_time(&self.common, tenant, agent);
                    self.queues.agents.entry((tenant, agent.clone())).or_default().last_offered = step.now;
                }
                queued.stage = QueueStage::Offered(to.clone());
                let (queued, number) = (queued.clone(), queued.unanswered_offers);
                self.queues.emit_queue_event(
                    step,
                    &call,
                    &queued,
                    QueueEventKind::Offered { number, to, ring_ms },
                );
                self.put_call(call);
            }
        }
        if has_callers {
            super::presence::follow_offers(self, tenant, step.now);
        }
    }

    /// The queue's agents that can take a call.
    pub(crate) fn idle_agents<'a>(
        &'a self,
        tenant: TenantId,
        queue: &'a Queue,
    ) -> impl Iterator<Item = &'a QueueAgent> {
        queue
            .agents
            .iter()
            .filter(move |agent| queue.agent_state(self, tenant, &agent.extension).0 == AgentState::Idle)
    }

    /// An agent's current state and, as far as it is known, when that state began.
    pub fn agent(&self, tenant: TenantId, number: &str) -> (AgentState, ClusterTime) {
        let row = (tenant, number.to_owned());
        let agent = self.queues.agents.get(&row);
        let since = |of: fn(&Agent) -> ClusterTime| agent.map(of).unwrap_or_default();
        if self.queues.offers.contains_key(&row) {
            return (AgentState::Offered, since(|agent| agent.last_offered));
        }
        if self.calls.is_on_call(&self.common, tenant, number)
            || old_system::is_on_call(self, tenant, number)
            || (!legacy::frees_linked_agents_early(&self.common)
                && self.queues.is_parting(&self.calls, tenant, number))
        {
            // Only a queue's call has a known start.
            let served = agent.filter(|agent| agent.last_offered > agent.last_served && agent.missed == 0);
            return (AgentState::Talking, served.map(|agent| agent.last_offered).unwrap_or_default());
        }
        if self.extension(tenant, number).is_some_and(|extension| extension.is_dnd(self.time, "")) {
            return (AgentState::Paused, since(|agent| agent.since));
        }
        match agent.and_then(|agent| agent.absence.as_ref()) {
            Some(Absence::LoggedOut) => return (AgentState::Away, since(|agent| agent.since)),
            Some(Absence::Paused(_)) => return (AgentState::Paused, since(|agent| agent.since)),
            None => {}
        }
        let Some(registered) = reachable_since(self, tenant, number) else {
            return (AgentState::Away, since(|agent| agent.last_served));
        };
        match agent {
            Some(agent) if agent.wrap_up_until > self.time && agent.missed > 0 => {
                (AgentState::Paused, agent.last_offered)
            }
            Some(agent) if agent.wrap_up_until > self.time => (AgentState::WrapUp, agent.last_served),
            Some(agent) => (AgentState::Idle, agent.wrap_up_until.max(agent.since).max(registered)),
            None => (AgentState::Idle, registered),
        }
    }
}

impl Queues {
    /// Updates the caller's queue membership to match its current call flow step. The call's legs must already be in
    /// their table.
    pub(crate) fn sync_queue(
        &mut self,
        common: &mut Common,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
    ) {
        let step_state = call.queue_step().cloned();
        match (call.queued.take(), step_state) {
            (None, None) => {}
            (Some(queued), Some(step_state)) if step_state.wants_callback => {
                calls.schedule_callback(common, self, step, call, queued, &step_state)
            }
            (None, Some(step_state)) if step_state.wants_callback => {}
            (None, Some(step_state)) => self.join_queue(common, calls, step, call, step_state),
            (Some(queued @ Queued { stage: QueueStage::Served(..), .. }), Some(step_state))
                if !legacy::serves_callers_once(common) =>
            {
                self.return_to_queue(common, calls, step, call, queued, step_state)
            }
            (Some(queued), Some(step_state)) if queued.queue == step_state.queue => {
                call.queued =
                    Some(self.update_queued(common, calls, step, call, queued, step_state.unanswered_offers));
            }
            (Some(queued), step_state) => {
                self.after_queue_step(common, calls, step, call, queued);
                if let Some(step_state) = step_state {
                    self.join_queue(common, calls, step, call, step_state);
                }
            }
        }
    }

    fn join_queue(
        &mut self,
        common: &mut Common,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
        QueueStepState { queue, unanswered_offers, priority, .. }: QueueStepState,
    ) {
        if let Some(queued) = calls.take_callback(common, step.now, call, &queue) {
            self.emit_queue_event(step, call, &queued, QueueEventKind::CallbackAnswered);
            call.queued = Some(queued);
            return;
        }
        let position = self.next_position(common, priority);
        self.last_position = self.last_position.saturating_add(1);
        let draft = (!legacy::predates_log(common)).then(|| {
            let (caller, dialled) = (calls.party_in_flow(call).number.clone(), call.dialled().to_owned());
            Box::new(QueueCall {
                id: position,
                queue: queue.clone(),
                caller,
                dialled,
                ..QueueCall::default()
            })
        });
        let queued = Queued {
            draft,
            survey: common.find::<Queue>(call.tenant, &queue).and_then(|queue| queue.survey.clone()),
            queue,
            position,
            since: step.now,
            // A step that is resumed, as after a failed transfer, ignores an offer with a lower number.
            unanswered_offers: if legacy::resets_offer_count(common) { 0 } else { unanswered_offers },
            stage: QueueStage::Waiting,
            first_since: None,
        };
        self.emit_queue_event(step, call, &queued, QueueEventKind::Joined);
        let capacity = common.find::<Queue>(call.tenant, &queued.queue).and_then(|queue| queue.places);
        let is_full = capacity
            .is_some_and(|capacity| self.waiting_before(call.tenant, &queued.queue, None) >= capacity);
        call.queued = Some(if is_full { self.turn_away(step, call, queued, "full") } else { queued });
    }

    fn update_queued(
        &mut self,
        common: &Common,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &Call,
        mut queued: Queued,
        unanswered_offers: u32,
    ) -> Queued {
        if unanswered_offers <= queued.unanswered_offers {
            return queued;
        }
        queued.unanswered_offers = unanswered_offers;
        let QueueStage::Offered(to) = &queued.stage else { return queued };
        let has_rung = |agent: &&String| {
            !is_blocked(common, calls, call, agent) && found_quiet(common, call, agent).is_none()
        };
        let by: Vec<String> = to.iter().filter(has_rung).cloned().collect();
        queued.stage = QueueStage::Waiting;
        by.iter()
            .for_each(|agent| self.record_missed_offer(common, step, (call.tenant, &queued.queue), agent));
        self.emit_queue_event(step, call, &queued, QueueEventKind::Missed(by));
        queued
    }

    /// Handles a caller that is back at a `queue` step after an agent answered. If the agent dropped the call, the step
    /// has counted one more unanswered offer, and the caller keeps its place. Otherwise the agent transferred it.
    fn return_to_queue(
        &mut self,
        common: &mut Common,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
        mut queued: Queued,
        step_state: QueueStepState,
    ) {
        let QueueStage::Served(by, answered) = queued.stage.clone() else { return };
        if queued.queue == step_state.queue && step_state.unanswered_offers > queued.unanswered_offers {
            if !legacy::counts_dropped_calls(common) {
                let in_time = is_in_time(common, call.tenant, &queued, answered);
                self.retract_answer(call.tenant, &queued, (&by, answered), in_time);
            }
            queued.stage =
                QueueStage::Offered(Vec::from_iter(common.is_agent(call.tenant, &by).then_some(by)));
            call.queued =
                Some(self.update_queued(common, calls, step, call, queued, step_state.unanswered_offers));
        } else {
            self.start_wrap_up(common, step, call, &queued, by, answered);
            self.join_queue(common, calls, step, call, step_state);
        }
    }

    /// Handles a caller that is past the `queue` step: the call flow moved on, or the call was answered.
    fn after_queue_step(
        &mut self,
        common: &Common,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
        mut queued: Queued,
    ) {
        let offered = match &queued.stage {
            QueueStage::Served(by, answered) => {
                let (by, answered) = (by.clone(), *answered);
                // An agent who is rung again, as by the group to which it has transferred the caller, has left.
                let rings = |leg: &LegRecord| {
                    let is_unanswered = leg.direction == LegDirection::Out && leg.answered.is_none();
                    !legacy::counts_ringing_as_present(common) && is_unanswered && call.is_in_flow()
                };
                let mut legs = call.legs.iter().filter_map(|leg| calls.legs().get(leg));
                let is_present = |leg: &LegRecord| call.bridge.contains_key(&leg.id) || !rings(leg);
                let is_behind_link =
                    || !legacy::overlooks_linked_agents(common) && calls.is_forwarded_behind_link(call, &by);
                if legs.any(|leg| leg.stands_for(&by) && is_present(leg)) || is_behind_link() {
                    let draft = queued.draft.as_deref_mut().filter(|_| !legacy::keeps_first_caller(common));
                    draft.into_iter().for_each(|draft| draft.follow_caller(calls, call, &by));
                    call.queued = Some(queued);
                } else {
                    self.start_wrap_up(common, step, call, &queued, by, answered);
                }
                return;
            }
            QueueStage::Offered(to) => to.clone(),
            QueueStage::Waiting | QueueStage::TurnedAway(_) => Vec::new(),
        };
        self.record_rejections(common, step, call, &queued);
        let bridged = call.bridge.keys().filter_map(|leg| calls.legs().get(leg));
        let forwarder = bridged.flat_map(|leg| leg.forwarders()).find(|agent| offered.contains(agent));
        let is_agents_own =
            call.answered_by(&offered).is_some_and(|by| offered.iter().any(|agent| agent == by));
        let forwarder = forwarder.map(String::as_str).filter(|_| !call.is_in_flow() && !is_agents_own);
        let Some(by) = forwarder.or_else(|| call.answered_by(&offered)).map(str::to_owned) else {
            return self.emit_queue_event(step, call, &queued, QueueEventKind::Left);
        };
        if legacy::counts_dropped_calls(common) {
            self.confirm_answer(call.tenant, &queued, &by, step.now);
        }
        queued.stage = QueueStage::Served(by.clone(), step.now);
        let in_time = is_in_time(common, call.tenant, &queued, step.now);
        let result = if in_time { QueueResult::InTime } else { QueueResult::Late };
        queued.draft.iter_mut().for_each(|draft| draft.result = result);
        self.emit_queue_event(step, call, &queued, QueueEventKind::Answered { by, in_time });
        call.queued = Some(queued);
    }

    /// Takes an ended call out of its queue. The call has already been removed from the tables.
    pub(crate) fn leave_queue(
        &mut self,
        common: &Common,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
    ) {
        let Some(queued) = call.queued.take() else { return };
        // The transfer has joined the two calls' interactions, and its caller now waits in place of the transferor.
        let is_consultation = || {
            !legacy::counts_consultations(common)
                && call.direction == CallDirection::Internal
                && !call.is_left_by_caller
                && calls.of_tenant(call.tenant).any(|other| other.interaction == call.interaction)
        };
        match &queued.stage {
            QueueStage::Waiting if is_consultation() => {
                self.emit_queue_event(step, call, &queued, QueueEventKind::Transferred(Vec::new()))
            }
            QueueStage::Offered(to) if is_consultation() => {
                self.emit_queue_event(step, call, &queued, QueueEventKind::Transferred(to.clone()))
            }
            QueueStage::Served(by, answered) => {
                let (by, answered) = (by.clone(), *answered);
                self.start_wrap_up(common, step, call, &queued, by, answered);
            }
            QueueStage::Waiting | QueueStage::Offered(_) => {
                self.record_rejections(common, step, call, &queued);
                self.emit_queue_event(step, call, &queued, QueueEventKind::Abandoned);
            }
            QueueStage::TurnedAway(_) => self.emit_queue_event(step, call, &queued, QueueEventKind::Left),
        }
    }

    fn start_wrap_up(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        call: &Call,
        queued: &Queued,
        by: String,
        answered: ClusterTime,
    ) {
        let wrap_up_ms = common.find::<Queue>(call.tenant, &queued.queue).map_or(0, |queue| queue.wrap_up.0);
        if !legacy::counts_dropped_calls(common) {
            self.confirm_answer(call.tenant, queued, &by, answered);
        }
        // An extension that picked the call up but is not an agent gets no wrap-up.
        if common.is_agent(call.tenant, &by) {
            let agent = self.agents.entry((call.tenant, by.clone())).or_default();
            agent.last_served = step.now;
            agent.wrap_up_until = agent.wrap_up_until.max(step.now.plus_ms(wrap_up_ms));
        }
        // A pause that was asked for during the call begins at once, and no second counts twice.
        let is_absent =
            self.agents.get(&(call.tenant, by.clone())).is_some_and(|agent| agent.absence.is_some());
        let wrap_up_ms = if is_absent && !legacy::counts_only_absences(common) { 0 } else { wrap_up_ms };
        self.emit_queue_event(step, call, queued, QueueEventKind::Served { by, answered, wrap_up_ms });
    }

    /// Records the effects of an answer that could not be taken back if the agent dropped the call.
    fn confirm_answer(&mut self, tenant: TenantId, queued: &Queued, by: &str, answered: ClusterTime) {
        if let Some(agent) = self.agents.get_mut(&(tenant, by.to_owned())) {
            agent.missed = 0;
        }
        self.count_longest_wait(tenant, queued, answered);
    }

    fn turn_away(&mut self, step: &mut ApplyStep<'_>, call: &Call, mut queued: Queued, why: &str) -> Queued {
        queued.stage = QueueStage::TurnedAway(why.to_owned());
        self.emit_queue_event(step, call, &queued, QueueEventKind::TurnedAway(why.to_owned()));
        queued
    }

    pub(crate) fn emit_queue_event(
        &mut self,
        step: &mut ApplyStep<'_>,
        call: &Call,
        queued: &Queued,
        kind: QueueEventKind,
    ) {
        self.emit_queue_event_for(step, (call.tenant, call_info(call)), queued, kind);
    }

    /// Counts and emits a queue event for a call that may have ended.
    pub(crate) fn emit_queue_event_for(
        &mut self,
        step: &mut ApplyStep<'_>,
        (tenant, call): (TenantId, CallInfo),
        queued: &Queued,
        kind: QueueEventKind,
    ) {
        let (queue, since) = (queued.queue.clone(), queued.arrival());
        self.count_queue_event((tenant, &queue), since, step.now, &kind);
        self.log_event((tenant, &call), queued, step.now, &kind);
        let event = QueueEvent { call, queue, since, kind };
        step.event(Some(tenant), EventKind::Queue(Box::new(event)));
    }

    /// The tenant's queues that have callers without an offer, the queue with the longest wait first.
    fn queues_with_callers(&self, tenant: TenantId) -> Vec<(u64, String)> {
        let mut queues = Vec::new();
        let mut from = (tenant, String::new(), 0);
        while let Some(((of, queue, position), _)) = self.waiting.range(from..).next()
            && *of == tenant
        {
            queues.push((*position, queue.clone()));
            from = (tenant, queue.clone(), u64::MAX);
        }
        queues.sort_unstable();
        queues
    }

    /// The callers without an offer, in queue order. With a position, only those ahead of it.
    pub(super) fn callers_of(
        &self,
        tenant: TenantId,
        queue: &str,
        position: Option<u64>,
    ) -> impl Iterator<Item = &CallId> {
        let end = (tenant, queue.to_owned(), position.unwrap_or(u64::MAX));
        self.waiting.range((tenant, queue.to_owned(), 0)..end).map(|(_, call)| call)
    }

    /// The number of callers waiting ahead of a position. With `None`, all waiting callers.
    pub fn waiting_before(&self, tenant: TenantId, queue: &str, position: Option<u64>) -> u32 {
        u32::try_from(self.callers_of(tenant, queue, position).count()).unwrap_or(u32::MAX)
    }

    /// All waiting callers in queue order, including those for whom agents are ringing.
    pub fn waiting_in<'a>(
        &'a self,
        calls_tables: &'a Calls,
        tenant: TenantId,
        queue: &str,
    ) -> Vec<(&'a Call, &'a Queued)> {
        let rows = self.callers_of(tenant, queue, None);
        let offered = self.offers.range((tenant, String::new())..).take_while(|((of, _), _)| *of == tenant);
        let calls =
            rows.chain(offered.map(|(_, call)| call)).filter_map(|call| calls_tables.active().get(call));
        let mut waiting: Vec<(&Call, &Queued)> = calls
            .filter_map(|call| Some((call, call.queued.as_ref()?)))
            .filter(|(_, queued)| queued.queue == queue)
            .collect();
        waiting.sort_unstable_by_key(|(_, queued)| queued.position);
        waiting.dedup_by_key(|(_, queued)| queued.position);
        waiting
    }
}

impl Common {
    /// Whether the extension is an agent of any queue.
    pub fn is_agent(&self, tenant: TenantId, number: &str) -> bool {
        let own = Reference { kind: Kind::Extension, key: number.to_owned() };
        let mut queues = self.referring_to(tenant, &own).filter(|by| by.kind == Kind::Queue);
        queues.any(|by| self.find::<Queue>(tenant, &by.key).is_some_and(|queue| queue.has_agent(number)))
    }
}

/// Since when an agent has had a phone.
pub(super) fn reachable_since(state: &State, tenant: TenantId, number: &str) -> Option<ClusterTime> {
    let here = state.push.reachable_since(&state.common, &state.registrations, tenant, number);
    // A phone elsewhere may be off or busy, so its agent has been idle for the shortest time.
    here.or_else(|| {
        (old_system::trunk_to(state, tenant, number).is_some()
            || super::mobiles::rings(state, tenant, number))
        .then_some(state.time)
    })
}

/// Whether an answer at this time meets the queue's service level threshold.
fn is_in_time(common: &Common, tenant: TenantId, queued: &Queued, answered: ClusterTime) -> bool {
    let within_ms = common.find::<Queue>(tenant, &queued.queue).map_or(0, |queue| queue.answer_within.0);
    answered.since_ms(queued.arrival()) <= within_ms
}

/// Times out the callers that have reached `longest_wait`, or all callers if the queue was deleted.
fn time_out_callers(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId, queue: &str) {
    let longest_ms = state.find::<Queue>(tenant, queue).map_or(0, |queue| queue.longest_wait.0);
    // A caller who was called back is ahead of callers that have waited longer, so check them all.
    let is_late = |queued: &Queued| step.now.since_ms(queued.since) >= longest_ms;
    let callers =
        state.queues.callers_of(tenant, queue, None).filter_map(|call| state.calls.active().get(call));
    let late = callers.filter(|call| call.queued.as_ref().is_some_and(is_late));
    for mut call in late.cloned().collect::<Vec<Call>>() {
        if let Some(queued) = call.queued.take() {
            call.queued = Some(state.queues.turn_away(step, &call, queued, "timeout"));
            state.put_call(call);
        }
    }
}

#[cfg(test)]
mod tests;
