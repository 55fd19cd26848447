//! Dispatches scheduled calls, conference dial-out and queue callbacks. When a call is due, an event instructs one node
//! to originate it. Its progress is replicated, so that it is neither placed twice nor lost with a node.
//!
//! A queue callback is placed when an agent is idle and no caller is ahead of it. The caller then waits at the original
//! position, and gets the next idle agent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tandem_callflow::{QueueStepState, StepState};

use crate::apply::ApplyStep;
use crate::bounds::{DISPLAY_NAME_MAX, SCHEDULED_CALLS_MAX, truncate};
use crate::calls::{Call, Calls, Cause, Initiator, Party, StepKind, legacy, paging};
use crate::config::{Callback, Common, Conference, Page, Queue, Resource, ScheduledCall, ScheduledTarget};
use crate::event::{CallInfo, EventKind, QueueEventKind};
use crate::ids::*;
use crate::nodes::Nodes;
use crate::outcome::Refusal;
use crate::queues::{QueueStage, Queued, Queues};
use crate::shares::{Share, TenantShares, note_hit};
use crate::tables::State;

/// The number of tries for a wake-up call, fax or queue callback. Other scheduled calls are tried once.
const TRIES: u32 = 3;
/// A call that is later than this at its tenant's activation is not placed.
const OVERDUE_MS: u64 = 10 * 60_000;
/// The interval between tries.
const RETRY_MS: u64 = 5 * 60_000;
/// If the instructed node has not created the call within this time, it is dispatched again.
const DISPATCH_TIMEOUT_MS: u64 = 10_000;
/// The most calls dispatched in one tick, which is one second.
const PER_TICK_MAX: usize = 100;
/// The most concurrent scheduled calls of one extension; further ones wait.
const CONCURRENT_MAX: usize = 10;
/// A queue callback is dropped after this time.
const CALLBACK_TTL_MS: u64 = 24 * 3_600_000;

impl ScheduledCall {
    /// Whether the call is due, and no node is placing it.
    pub(crate) fn is_due(&self, now: ClusterTime) -> bool {
        self.due_at().is_some_and(|at| at <= now)
            && self.call.is_none()
            && self.dispatched_at.is_none_or(|dispatched| now.since_ms(dispatched) > DISPATCH_TIMEOUT_MS)
    }

    /// Whether `call` has fulfilled this scheduled call, so that no further try is needed.
    fn is_fulfilled_by(&self, call: &Call) -> bool {
        let is_sent = || match call.program.path.last().map(|step| &step.kind) {
            Some(StepKind::Named(StepState::Fax(step_state))) => step_state.is_done,
            _ => false,
        };
        // An answer does not fulfil a callback: that is removed when the caller confirms and rejoins the queue.
        call.answer.is_some()
            && self.callback.is_none()
            && (!matches!(self.to, ScheduledTarget::Fax(_)) || is_sent())
    }

    fn tries_max(&self) -> u32 {
        let is_retried =
            matches!(self.to, ScheduledTarget::WakeUp | ScheduledTarget::Fax(_)) || self.callback.is_some();
        if is_retried { TRIES } else { 1 }
    }
}

/// A scheduled call that is due.
type Due = (TenantId, Arc<ScheduledCall>);

impl State {
    /// Runs on each tick: dispatches the due calls, drops expired callbacks, and serves the queues that have callbacks.
    pub(crate) fn run_scheduler(&mut self, step: &mut ApplyStep<'_>) {
        let now = step.now;
        if !legacy::holds_restored_calls(self) {
            super::after_restore::release_scheduled_calls(self, now);
        }
        let reached = self.index().scheduled_calls.keys().take_while(|(at, _, _)| *at <= now);
        let rows: BTreeSet<(TenantId, String)> =
            reached.map(|(_, tenant, id)| (*tenant, id.clone())).collect();
        let open = rows.iter().filter_map(|row| Some((row.0, self.config().appointments.get_shared(row)?)));
        let open = open.filter(|(_, one)| one.is_due(now));
        let (waiting, mut due): (Vec<Due>, Vec<Due>) = open.partition(|(_, one)| one.callback.is_some());
        due.retain(|(tenant, _)| !self.is_staged(*tenant));
        for (tenant, one) in within_dispatch_limits(&self.common, now, due) {
            self.calls.dispatch_scheduled_call(
                &mut self.common,
                &self.nodes,
                &mut self.queues,
                step,
                tenant,
                (*one).clone(),
            );
        }
        let is_late = |one: &ScheduledCall| {
            one.callback.as_ref().is_some_and(|one| now.since_ms(one.queued.since) > CALLBACK_TTL_MS)
        };
        waiting
            .iter()
            .filter(|(_, one)| is_late(one))
            .for_each(|(tenant, one)| give_up(&mut self.common, &mut self.queues, step, *tenant, one));
        let queues: BTreeSet<TenantId> = waiting.into_iter().map(|(tenant, _)| tenant).collect();
        queues.into_iter().for_each(|tenant| self.distribute_calls(step, tenant));
    }

    /// Places the callbacks that are next in their queues, while there are idle agents for them.
    pub(crate) fn place_callbacks(&mut self, step: &mut ApplyStep<'_>, tenant: TenantId) {
        let kept: Vec<ScheduledCall> = self.callbacks(tenant).cloned().collect();
        let now = step.now;
        // Callbacks in progress will soon need an agent.
        let coming = kept.iter().filter(|one| one.at <= now && !one.is_due(now));
        let mut called: Vec<String> = coming.filter_map(|one| one.queue().map(str::to_owned)).collect();
        for one in kept.into_iter().filter(|one| one.is_due(now)) {
            let Some(Callback { queued, skill, level, .. }) = one.callback.as_deref() else { continue };
            let Some(queue) = self.find::<Queue>(tenant, &queued.queue) else { continue };
            let skilled_agents =
                self.idle_agents(tenant, queue).filter(|agent| agent.has_skill(skill, *level)).count();
            let before = self.queues.waiting_before(tenant, &queued.queue, Some(queued.position));
            let coming = called.iter().filter(|other| **other == queued.queue).count();
            // A callback that was already dispatched stays next, whatever came of that dispatch.
            let is_next =
                skilled_agents > coming.saturating_add(usize::try_from(before).unwrap_or(usize::MAX));
            if is_next || one.dispatched_at.is_some() {
                called.push(queued.queue.clone());
                self.calls.dispatch_scheduled_call(
                    &mut self.common,
                    &self.nodes,
                    &mut self.queues,
                    step,
                    tenant,
                    one,
                );
            }
        }
    }
}

impl Calls {
    /// Instructs the node with the fewest calls to originate this one.
    fn dispatch_scheduled_call(
        &self,
        common: &mut Common,
        nodes: &Nodes,
        queues: &mut Queues,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        one: ScheduledCall,
    ) {
        // The emergency numbers may have changed since the call was scheduled.
        if common.is_emergency(tenant, &one.calls) {
            return give_up(common, queues, step, tenant, &one);
        }
        if let Some(room) = paging::group_of(common, tenant, &one).cloned() {
            if paging::check(common, tenant, &one).is_err() {
                return give_up(common, queues, step, tenant, &one);
            }
            let id = format!("{}-{}", one.id, step.now.0);
            let template =
                ScheduledCall { id, to: one.to.clone(), by: one.by.clone(), ..ScheduledCall::default() };
            finish(common, tenant, &one);
            let pages = paging::calls_of(common, step, (tenant, &room), (&template, ""));
            return self.dispatch_all(common, (nodes, queues), step, tenant, pages);
        }
        let node = self.least_busy(nodes);
        if let Some(node) = node {
            step.event(Some(tenant), EventKind::ScheduledCallDue { tenant, id: one.id.clone(), node });
        }
        common.put_resource(
            tenant,
            ScheduledCall { dispatched_at: node.map(|_| step.now).or(one.dispatched_at), ..one },
        );
    }

    /// Dials out to a conference room's configured numbers when a caller enters it.
    pub(crate) fn conference_dial_out(
        &self,
        common: &mut Common,
        nodes: &Nodes,
        queues: &mut Queues,
        step: &mut ApplyStep<'_>,
        call: &Call,
        room: &Conference,
    ) {
        // A party that was itself dialled into a conference triggers no further calls.
        let scheduled = common.find::<ScheduledCall>(call.tenant, &call.scheduled_call);
        if !call.scheduled_call.is_empty()
            && scheduled.is_none_or(|one| matches!(one.to, ScheduledTarget::Room(_)))
        {
            return;
        }
        let caller_number = self.party_in_flow(call).number.clone();
        let payer = &call.program.payer.as_deref().unwrap_or(&call.from).number;
        let template = ScheduledCall {
            id: format!("{}-{}", room.name, call.id),
            to: room.recording().map_or_else(
                || ScheduledTarget::Room(room.name.clone()),
                |name| ScheduledTarget::Play(name.to_owned()),
            ),
            // An extension pays for each call, so a PSTN caller cannot trigger outbound calls.
            by: common.extension(call.tenant, payer).map(|_| payer.clone()).unwrap_or_default(),
            is_forwarded: call.initiator(payer) == Initiator::Other,
            ..ScheduledCall::default()
        };
        let calls = paging::calls_of(common, step, (call.tenant, room), (&template, &caller_number));
        self.dispatch_all(common, (nodes, queues), step, call.tenant, calls);
    }

    /// Dispatches a room's calls, and stores those that must wait.
    fn dispatch_all(
        &self,
        common: &mut Common,
        (nodes, queues): (&Nodes, &mut Queues),
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        calls: Vec<ScheduledCall>,
    ) {
        for one in calls {
            match one.at <= step.now {
                true => self.dispatch_scheduled_call(common, nodes, queues, step, tenant, one),
                false => common.put_resource(tenant, one),
            }
        }
    }

    // ---- queue callbacks ----

    /// Turns a waiting caller, who is hanging up, into a callback at the same position. If the callback cannot be
    /// stored, the caller counts as having left the queue.
    pub(crate) fn schedule_callback(
        &self,
        common: &mut Common,
        queues: &mut Queues,
        step: &mut ApplyStep<'_>,
        call: &Call,
        queued: Queued,
        step_state: &QueueStepState,
    ) {
        let party = self.party_in_flow(call).clone();
        let is_match = |one: &ScheduledCall| {
            one.callback.as_ref().is_some_and(|other| other.queued.queue == queued.queue)
                && one.calls == party.number
        };
        let has_room = TenantShares::standard(common, call.tenant).has_room(Share::ScheduledCalls);
        if !has_room {
            note_hit(step, call.tenant, Share::ScheduledCalls);
        }
        let is_full = !has_room || common.config().appointments.len() >= SCHEDULED_CALLS_MAX;
        let is_gone = common.find::<Queue>(call.tenant, &queued.queue).is_none();
        if is_full || is_gone || party.number.is_empty() || common.callbacks(call.tenant).any(is_match) {
            return queues.emit_queue_event(step, call, &queued, QueueEventKind::Left);
        }
        queues.emit_queue_event(step, call, &queued, QueueEventKind::CallbackRequested);
        let callback = Callback {
            queued: Queued { stage: QueueStage::Waiting, ..queued.clone() },
            skill: step_state.skill.clone(),
            level: step_state.level,
            interaction: call.interaction,
            party: party.clone(),
        };
        let one = ScheduledCall {
            id: ScheduledCall::callback_id(&queued.queue, queued.position),
            calls: party.number,
            at: step.now,
            to: ScheduledTarget::Queue(queued.queue),
            by: truncate(&call.to.number, DISPLAY_NAME_MAX).to_owned(),
            callback: Some(Box::new(callback)),
            ..ScheduledCall::default()
        };
        common.put_resource(call.tenant, one);
    }

    /// Removes the caller's callback and returns its queue entry, whether Tandem called back or the caller called
    /// again. The maximum wait starts over.
    pub(crate) fn take_callback(
        &self,
        common: &mut Common,
        now: ClusterTime,
        call: &Call,
        queue: &str,
    ) -> Option<Queued> {
        let number = &self.party_in_flow(call).number;
        let is_same_caller = |one: &&ScheduledCall| {
            let is_match = one.callback.as_ref().is_some_and(|callback| callback.queued.queue == queue);
            is_match && (one.call == Some(call.id) || !number.is_empty() && one.calls == *number)
        };
        let known = common.callbacks(call.tenant).find(is_same_caller).cloned()?;
        common.take_resource::<ScheduledCall>(call.tenant, &known.id);
        let queued = known.callback?.queued;
        let is_kept = !crate::queues::legacy::forgets_wait_before_callback(common);
        Some(Queued { since: now, first_since: is_kept.then(|| queued.arrival()), ..queued })
    }
}

impl Common {
    /// Links a new call to its scheduled call. Refuses a second call for the same one.
    pub(crate) fn start_scheduled_call(&mut self, call: &Call) -> Result<(), Refusal> {
        if call.scheduled_call.is_empty() {
            return Ok(());
        }
        let known =
            self.find::<ScheduledCall>(call.tenant, &call.scheduled_call).filter(|one| one.call.is_none());
        let missing = || Refusal::NoSuch(format!("appointment {}", call.scheduled_call));
        let one = ScheduledCall { call: Some(call.id), ..known.cloned().ok_or_else(missing)? };
        self.put_resource(call.tenant, one);
        Ok(())
    }
}

/// Selects the first due calls that fit within the per-extension and per-tick limits.
fn within_dispatch_limits(common: &Common, now: ClusterTime, due: Vec<Due>) -> Vec<Due> {
    if due.is_empty() {
        return due;
    }
    let mut made: BTreeMap<(TenantId, String), usize> = BTreeMap::new();
    let is_made = |one: &ScheduledCall| {
        (one.dispatched_at.is_some() || one.call.is_some()) && !one.is_due(now) && one.page.is_none()
    };
    for ((tenant, _), one) in common.config().appointments.iter().filter(|(_, one)| is_made(one)) {
        *made.entry((*tenant, one.calling_extension().to_owned())).or_default() += 1;
    }
    let allowed = due.into_iter().filter(|(tenant, one)| {
        let made = made.entry((*tenant, one.calling_extension().to_owned())).or_default();
        *made += 1;
        *made <= CONCURRENT_MAX || one.page.is_some() || paging::group_of(common, *tenant, one).is_some()
    });
    allowed.take(PER_TICK_MAX).collect()
}

/// Completes, retries or gives up a scheduled call when its call ends.
pub(crate) fn end_scheduled_call(
    common: &mut Common,
    queues: &mut Queues,
    step: &mut ApplyStep<'_>,
    call: &Call,
    cause: Cause,
) {
    let known = common.find::<ScheduledCall>(call.tenant, &call.scheduled_call);
    let Some(one) = known.filter(|one| one.call == Some(call.id)).cloned() else { return };
    // A lost node does not count as a try: another node calls at once.
    let is_lost = cause == Cause::NodeLost;
    let tries = one.tries.saturating_add(u32::from(!is_lost));
    let (at, dispatched_at) =
        if is_lost { (step.now, Some(ClusterTime(0))) } else { (step.now.plus_ms(RETRY_MS), None) };
    if one.is_fulfilled_by(call) || one.page == Some(Page::Preempted) {
        finish(common, call.tenant, &one);
    } else if tries >= one.tries_max() {
        give_up(common, queues, step, call.tenant, &one);
    } else if one.repeats.is_some() {
        common.put_resource(
            call.tenant,
            ScheduledCall { tries, due: Some(at), dispatched_at, call: None, ..one },
        );
    } else {
        common.put_resource(call.tenant, ScheduledCall { tries, at, dispatched_at, call: None, ..one });
    }
}

/// Gives up the calls whose time has long passed while their tenant was staged.
pub(crate) fn drop_overdue(
    common: &mut Common,
    queues: &mut Queues,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
) {
    let now = step.now;
    let is_overdue = |one: &&ScheduledCall| {
        one.is_due(now) && one.due_at().is_some_and(|at| now.since_ms(at) > OVERDUE_MS)
    };
    let overdue: Vec<ScheduledCall> =
        common.all_of::<ScheduledCall>(tenant).filter(is_overdue).cloned().collect();
    for one in &overdue {
        give_up(common, queues, step, tenant, one);
    }
}

/// Removes a scheduled call that is over, or lets it wait for the next time of its timetable.
fn finish(common: &mut Common, tenant: TenantId, one: &ScheduledCall) {
    match one.repeats {
        Some(_) => common.put_resource(tenant, one.clone().between_occurrences()),
        None => drop(common.take_resource::<ScheduledCall>(tenant, &one.id)),
    }
}

fn give_up(
    common: &mut Common,
    queues: &mut Queues,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    one: &ScheduledCall,
) {
    finish(common, tenant, one);
    let Some(callback) = &one.callback else {
        return step.event(Some(tenant), EventKind::ScheduledCallMissed(one.id.clone()));
    };
    let facts = CallInfo {
        id: one.call.unwrap_or_default(),
        interaction: callback.interaction,
        node: step.origin.node,
        from: callback.party.clone(),
        to: Party { number: one.by.clone(), name: String::new() },
        connected: None,
    };
    queues.emit_queue_event_for(step, (tenant, facts), &callback.queued, QueueEventKind::Abandoned);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::CallPhase;
    use crate::calls::NewCall;
    use crate::calls::ORIGINATE_FLOW;
    use crate::config::ConfigChange;
    use crate::fixture::*;
    use crate::{CallChange, CallEvent, Command, Program, StepKind};

    fn originate(id: u64) -> Command {
        let Command::CreateCall { node_epoch, call, invite } = create_call_with(id, CallChange::default())
        else {
            unreachable!()
        };
        let kind = StepKind::Named(tandem_callflow::StepState::Dial(Default::default()));
        let program = Program {
            flow: ORIGINATE_FLOW.into(),
            path: vec![crate::ProgramStep { id: "early".into(), kind }],
            recordings_done: 0,
            payer: None,
        };
        Command::CreateCall { node_epoch, call: NewCall { program, ..call }, invite }
    }

    #[test]
    fn a_wake_up_call_is_placed_on_time_and_retried_if_unanswered() {
        let mut state = started();
        state.common.apply_version = 2;
        let one = ScheduledCall {
            id: "early".into(),
            calls: "101".into(),
            at: ClusterTime(50_000),
            ..ScheduledCall::default()
        };
        let to = ScheduledTarget::Number("102".into());
        let other = ScheduledCall { to, at: ClusterTime(500_000), ..one.clone() };
        let mut seq = 100;
        let mut at = |state: &mut State, now, command| {
            seq += 1;
            let applied = run_at(state, now, propose(1, seq, command));
            assert!(applied.outcomes[0].is_ok(), "{applied:?}");
            let scheduled_events = |kind: &EventKind| {
                matches!(kind, EventKind::ScheduledCallDue { .. } | EventKind::ScheduledCallMissed(_))
            };
            applied.events.iter().filter(|event| scheduled_events(&event.kind)).count()
        };
        at(&mut state, 2_000, configure(vec![ConfigChange::put("acme", one)]));
        assert_eq!(at(&mut state, 49_999, Command::Tick), 0);
        assert_eq!(at(&mut state, 50_000, Command::Tick), 1);
        assert_eq!(at(&mut state, 51_000, Command::Tick), 0, "already dispatched to a node");
        at(&mut state, 51_000, originate(11));
        assert_eq!(at(&mut state, 90_000, Command::Tick), 0, "the call is ringing");
        at(&mut state, 91_000, end_call(11, CallChange::default()));
        assert_eq!(at(&mut state, 92_000, Command::Tick), 0);
        assert_eq!(at(&mut state, 91_000 + RETRY_MS, Command::Tick), 1);
        at(&mut state, 400_000, originate(12));
        let event = Some(CallEvent::Answered);
        at(
            &mut state,
            401_000,
            checkpoint(12, CallChange { phase: Some(CallPhase::Answered), event, ..CallChange::default() }),
        );
        at(&mut state, 410_000, end_call(12, CallChange::default()));
        assert!(state.config().appointments.is_empty(), "an answered wake-up call is complete");

        at(&mut state, 420_000, configure(vec![ConfigChange::put("acme", other)]));
        assert_eq!(at(&mut state, 500_000, Command::Tick), 1);
        at(&mut state, 501_000, originate(13));
        assert_eq!(
            at(&mut state, 540_000, end_call(13, CallChange::default())),
            1,
            "the missed call emits an event"
        );
        assert!(state.config().appointments.is_empty(), "only wake-up calls and faxes are retried");
    }

    #[test]
    fn one_extensions_scheduled_calls_do_not_delay_those_of_others() {
        let mut state = started();
        state.common.apply_version = 2;
        let one =
            |id: String, calls: &str| ScheduledCall { id, calls: calls.into(), ..ScheduledCall::default() };
        let many = (0..200).map(|id| one(format!("a{id:03}"), "101"));
        let changes = many.chain([one("z".into(), "102")]).map(|one| ConfigChange::put("acme", one));
        let queue = Queue { name: "support".into(), ..Queue::default() };
        let changes = changes.chain([ConfigChange::put("acme", queue)]).collect();
        run_at(&mut state, 2_000, propose(1, 100, configure(changes)));
        // Waiting queue callbacks do not count towards the dispatch limits either.
        for position in 0..200 {
            let (queue, since) = ("support".to_owned(), ClusterTime(2_000));
            let queued = Queued {
                queue,
                position,
                since,
                unanswered_offers: 0,
                stage: QueueStage::Waiting,
                first_since: None,
                draft: None,
                survey: None,
            };
            let (skill, interaction, party) = (String::new(), InteractionId(1), Party::default());
            let callback = Some(Box::new(Callback { queued, skill, level: 0, interaction, party }));
            let id = ScheduledCall::callback_id("support", position);
            let to = ScheduledTarget::Queue("support".into());
            state.common.put_resource(TenantId(1), ScheduledCall { callback, to, ..one(id, "+44") });
        }
        let applied = run_at(&mut state, 3_000, propose(1, 101, Command::Tick));
        let due = applied.events.iter().filter_map(|event| match &event.kind {
            EventKind::ScheduledCallDue { id, .. } => Some(id.as_str()),
            _ => None,
        });
        let due: Vec<&str> = due.collect();
        assert_eq!((due.len(), due.last()), (CONCURRENT_MAX + 1, Some(&"z")));
    }

    #[test]
    fn one_extension_cannot_exhaust_the_scheduled_call_limit() {
        let mut state = started();
        state.common.apply_version = 2;
        let mut make = |seq, ids: std::ops::Range<u32>, calls: &str| {
            let one =
                |id| ScheduledCall { id: format!("a{id}"), calls: calls.into(), ..ScheduledCall::default() };
            let changes = ids.map(|id| ConfigChange::put("acme", one(id))).collect();
            run(&mut state, propose(1, seq, configure(changes))).outcomes[0].is_ok()
        };
        assert!(make(100, 0..500, "101"));
        assert!(!make(101, 500..501, "101"));
        assert!(make(102, 7..8, "101"), "an existing one can be changed");
        assert!(make(103, 500..501, "102"));
    }
}
