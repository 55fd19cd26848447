//! Dispatches scheduled calls, conference dial-out and queue callbacks. When a call is due, an event instructs one node
//! to originate it. Its progress is replicated, so that it is neither placed twice nor lost with a node.
//!
//! A queue callback is placed when an agent is idle and no caller is ahead of it. The caller then waits at the original
//! position, and gets the next idle agent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tandem_callflow::{QueueStand, Stand};

use crate::apply::Step;
use crate::bounds::{APPOINTMENTS_MAX, SHOWN_NAME_MAX, cut};
use crate::calls::{Call, Cause, Initiator, Party, StepKind};
use crate::config::{Appointment, Callback, Purpose, Queue, Resource, Room};
use crate::event::{CallFacts, EventKind, QueueStep};
use crate::ids::*;
use crate::outcome::Refusal;
use crate::queues::{QueueStage, Queued};
use crate::tables::State;

/// The number of tries for a wake-up call, fax or queue callback. Other scheduled calls are tried once.
const TRIES: u32 = 3;
/// The interval between tries.
const AGAIN_MS: u64 = 5 * 60_000;
/// If the instructed node has not created the call within this time, it is dispatched again.
const MADE_MS: u64 = 10_000;
/// The most calls dispatched in one tick, which is one second.
const PER_TICK_MAX: usize = 100;
/// The most concurrent scheduled calls of one extension; further ones wait.
const AT_ONCE: usize = 10;
/// The feature code that makes an extension's phones auto-answer.
const INTERCOM: &str = "*80";
/// A queue callback is dropped after this time.
const CALLBACK_MS: u64 = 24 * 3_600_000;

impl Appointment {
    /// Whether the call is due, and no node is placing it.
    fn is_open(&self, now: ClusterTime) -> bool {
        self.at <= now && self.call.is_none() && self.told.is_none_or(|told| now.since_ms(told) > MADE_MS)
    }

    /// Whether `call` has fulfilled this scheduled call, so that no further try is needed.
    fn is_kept_by(&self, call: &Call) -> bool {
        let is_sent = || match call.program.path.last().map(|step| &step.kind) {
            Some(StepKind::Named(Stand::Fax(stand))) => stand.is_done,
            _ => false,
        };
        // An answer does not fulfil a callback: that is removed when the caller confirms and rejoins the queue.
        call.answer.is_some() && self.callback.is_none() && (!matches!(self.to, Purpose::Fax(_)) || is_sent())
    }

    fn tries_max(&self) -> u32 {
        let is_patient = matches!(self.to, Purpose::WakeUp | Purpose::Fax(_)) || self.callback.is_some();
        if is_patient { TRIES } else { 1 }
    }
}

/// A scheduled call that is due.
type Due = (TenantId, Arc<Appointment>);

impl State {
    /// Runs on each tick: dispatches the due calls, drops expired callbacks, and serves the queues that have callbacks.
    pub(crate) fn keep_appointments(&mut self, step: &mut Step<'_>) {
        let now = step.now;
        let open = self.config.appointments.iter().filter(|(_, one)| one.is_open(now));
        let open = open.map(|((tenant, _), one)| (*tenant, Arc::clone(one)));
        let (waiting, due): (Vec<Due>, Vec<Due>) = open.partition(|(_, one)| one.callback.is_some());
        for (tenant, one) in self.as_many_as_may_be(now, due) {
            self.have_called(step, tenant, (*one).clone());
        }
        let is_late = |one: &Appointment| {
            one.callback.as_ref().is_some_and(|one| now.since_ms(one.queued.since) > CALLBACK_MS)
        };
        waiting
            .iter()
            .filter(|(_, one)| is_late(one))
            .for_each(|(tenant, one)| self.give_up(step, *tenant, one));
        let queues: BTreeSet<TenantId> = waiting.into_iter().map(|(tenant, _)| tenant).collect();
        queues.into_iter().for_each(|tenant| self.serve_queues(step, tenant));
    }

    /// Selects the first due calls that fit within the per-extension and per-tick limits.
    fn as_many_as_may_be(&self, now: ClusterTime, due: Vec<Due>) -> Vec<Due> {
        if due.is_empty() {
            return due;
        }
        let mut made: BTreeMap<(TenantId, String), usize> = BTreeMap::new();
        let is_made = |one: &Appointment| (one.told.is_some() || one.call.is_some()) && !one.is_open(now);
        for ((tenant, _), one) in self.config.appointments.iter().filter(|(_, one)| is_made(one)) {
            *made.entry((*tenant, one.maker().to_owned())).or_default() += 1;
        }
        let may_be = due.into_iter().filter(|(tenant, one)| {
            let made = made.entry((*tenant, one.maker().to_owned())).or_default();
            *made += 1;
            *made <= AT_ONCE
        });
        may_be.take(PER_TICK_MAX).collect()
    }

    /// Instructs the node with the fewest calls to originate this one.
    fn have_called(&mut self, step: &mut Step<'_>, tenant: TenantId, one: Appointment) {
        // The emergency numbers may have changed since the call was scheduled.
        if self.is_emergency(tenant, &one.calls) {
            return self.give_up(step, tenant, &one);
        }
        let node = self.least_busy();
        if let Some(node) = node {
            step.event(Some(tenant), EventKind::AppointmentDue { tenant, id: one.id.clone(), node });
        }
        self.put_resource(tenant, Appointment { told: node.map(|_| step.now).or(one.told), ..one });
    }

    /// Links a new call to its scheduled call. Refuses a second call for the same one.
    pub(crate) fn begin_appointment(&mut self, call: &Call) -> Result<(), Refusal> {
        if call.appointment.is_empty() {
            return Ok(());
        }
        let known = self.find::<Appointment>(call.tenant, &call.appointment).filter(|one| one.call.is_none());
        let missing = || Refusal::NoSuch(format!("appointment {}", call.appointment));
        let one = Appointment { call: Some(call.id), ..known.cloned().ok_or_else(missing)? };
        self.put_resource(call.tenant, one);
        Ok(())
    }

    /// Completes, retries or gives up a scheduled call when its call ends.
    pub(crate) fn end_appointment(&mut self, step: &mut Step<'_>, call: &Call, cause: Cause) {
        let known = self.find::<Appointment>(call.tenant, &call.appointment);
        let Some(one) = known.filter(|one| one.call == Some(call.id)).cloned() else { return };
        // A lost node does not count as a try: another node calls at once.
        let is_lost = cause == Cause::NodeLost;
        let tries = one.tries.saturating_add(u32::from(!is_lost));
        let (at, told) =
            if is_lost { (step.now, Some(ClusterTime(0))) } else { (step.now.plus_ms(AGAIN_MS), None) };
        if one.is_kept_by(call) {
            self.take_resource::<Appointment>(call.tenant, &one.id);
        } else if tries >= one.tries_max() {
            self.give_up(step, call.tenant, &one);
        } else {
            self.put_resource(call.tenant, Appointment { tries, at, told, call: None, ..one });
        }
    }

    fn give_up(&mut self, step: &mut Step<'_>, tenant: TenantId, one: &Appointment) {
        self.take_resource::<Appointment>(tenant, &one.id);
        let Some(callback) = &one.callback else {
            return step.event(Some(tenant), EventKind::AppointmentMissed(one.id.clone()));
        };
        let facts = CallFacts {
            id: one.call.unwrap_or_default(),
            interaction: callback.interaction,
            node: step.origin.node,
            from: callback.party.clone(),
            to: Party { number: one.by.clone(), name: String::new() },
        };
        self.tell_queue_of(step, (tenant, facts), &callback.queued, QueueStep::Abandoned);
    }

    /// Dials out to a conference room's configured numbers when a caller enters it.
    pub(crate) fn call_into(&mut self, step: &mut Step<'_>, call: &Call, room: &Room) {
        // A party that was itself dialled into a conference triggers no further calls.
        let made_for = self.find::<Appointment>(call.tenant, &call.appointment);
        if !call.appointment.is_empty() && made_for.is_none_or(|one| matches!(one.to, Purpose::Room(_))) {
            return;
        }
        let who = self.who_is_served(call).number.clone();
        let payer = &call.program.payer.as_deref().unwrap_or(&call.from).number;
        let own = self.extension(call.tenant, payer).map(|_| payer.clone());
        for number in room.calls.iter().filter(|number| **number != who) {
            // An extension pays for each call, so a PSTN caller cannot trigger outbound calls.
            let by = own.clone().unwrap_or_else(|| number.clone());
            if self.extension(call.tenant, &by).is_none() {
                continue;
            }
            let one = Appointment {
                id: format!("{}-{}-{number}", room.name, call.id),
                calls: if room.pages { format!("{INTERCOM}{number}") } else { number.clone() },
                at: step.now,
                to: Purpose::Room(room.name.clone()),
                by,
                is_of_room: true,
                is_led_on: call.initiator(payer) == Initiator::Other,
                ..Appointment::default()
            };
            self.have_called(step, call.tenant, one);
        }
    }

    // ---- queue callbacks ----

    /// Turns a waiting caller, who is hanging up, into a callback at the same position. If the callback cannot be
    /// stored, the caller counts as having left the queue.
    pub(crate) fn postpone(&mut self, step: &mut Step<'_>, call: &Call, queued: Queued, stand: &QueueStand) {
        let party = self.who_is_served(call).clone();
        let is_there = |one: &Appointment| {
            one.callback.as_ref().is_some_and(|other| other.queued.queue == queued.queue)
                && one.calls == party.number
        };
        let is_full = self.config.appointments.len() >= APPOINTMENTS_MAX;
        let is_gone = self.find::<Queue>(call.tenant, &queued.queue).is_none();
        if is_full || is_gone || party.number.is_empty() || self.callbacks(call.tenant).any(is_there) {
            return self.tell_queue(step, call, &queued, QueueStep::Left);
        }
        self.tell_queue(step, call, &queued, QueueStep::Postponed);
        let callback = Callback {
            queued: Queued { stage: QueueStage::Waits, ..queued.clone() },
            skill: stand.skill.clone(),
            level: stand.level,
            interaction: call.interaction,
            party: party.clone(),
        };
        let one = Appointment {
            id: Appointment::id_in_queue(&queued.queue, queued.place),
            calls: party.number,
            at: step.now,
            to: Purpose::Queue(queued.queue),
            by: cut(&call.to.number, SHOWN_NAME_MAX).to_owned(),
            callback: Some(Box::new(callback)),
            ..Appointment::default()
        };
        self.put_resource(call.tenant, one);
    }

    /// Removes the caller's callback and returns its queue entry, whether Tandem called back or the caller called
    /// again. The maximum wait starts over.
    pub(crate) fn kept_place(&mut self, now: ClusterTime, call: &Call, queue: &str) -> Option<Queued> {
        let number = &self.who_is_served(call).number;
        let is_his = |one: &&Appointment| {
            let is_there = one.callback.as_ref().is_some_and(|callback| callback.queued.queue == queue);
            is_there && (one.call == Some(call.id) || !number.is_empty() && one.calls == *number)
        };
        let known = self.callbacks(call.tenant).find(is_his).cloned()?;
        self.take_resource::<Appointment>(call.tenant, &known.id);
        known.callback.map(|callback| Queued { since: now, ..callback.queued })
    }

    /// Places the callbacks that are next in their queues, while there are idle agents for them.
    pub(crate) fn call_back(&mut self, step: &mut Step<'_>, tenant: TenantId) {
        let kept: Vec<Appointment> = self.callbacks(tenant).cloned().collect();
        let now = step.now;
        // Callbacks in progress will soon need an agent.
        let coming = kept.iter().filter(|one| one.at <= now && !one.is_open(now));
        let mut called: Vec<String> = coming.filter_map(|one| one.queue().map(str::to_owned)).collect();
        for one in kept.into_iter().filter(|one| one.is_open(now)) {
            let Some(Callback { queued, skill, level, .. }) = one.callback.as_deref() else { continue };
            let Some(queue) = self.find::<Queue>(tenant, &queued.queue) else { continue };
            let able = self.idle_agents(tenant, queue).filter(|agent| agent.has(skill, *level)).count();
            let before = self.waiting_before(tenant, &queued.queue, Some(queued.place));
            let coming = called.iter().filter(|other| **other == queued.queue).count();
            // A callback that was already dispatched stays next, whatever came of that dispatch.
            let is_next = able > coming.saturating_add(usize::try_from(before).unwrap_or(usize::MAX));
            if is_next || one.told.is_some() {
                called.push(queued.queue.clone());
                self.have_called(step, tenant, one);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::APPOINTMENT;
    use crate::calls::CallPhase;
    use crate::calls::NewCall;
    use crate::config::ConfigChange;
    use crate::fixture::*;
    use crate::{CallChange, CallNote, Command, Program, StepKind};

    fn begins(id: u64) -> Command {
        let Command::CreateCall { node_epoch, call, invite } = create_call_with(id, CallChange::default())
        else {
            unreachable!()
        };
        let kind = StepKind::Named(tandem_callflow::Stand::Dial(Default::default()));
        let program = Program {
            flow: APPOINTMENT.into(),
            path: vec![crate::Step { id: "early".into(), kind }],
            recorded: 0,
            payer: None,
        };
        Command::CreateCall { node_epoch, call: NewCall { program, ..call }, invite }
    }

    #[test]
    fn somebody_is_woken_when_it_is_time_and_again_if_he_sleeps_on() {
        let mut state = started();
        state.apply_version = 2;
        let one = Appointment {
            id: "early".into(),
            calls: "101".into(),
            at: ClusterTime(50_000),
            ..Appointment::default()
        };
        let to = Purpose::Number("102".into());
        let other = Appointment { to, at: ClusterTime(500_000), ..one.clone() };
        let mut seq = 100;
        let mut at = |state: &mut State, now, command| {
            seq += 1;
            let applied = run_at(state, now, propose(1, seq, command));
            assert!(applied.outcomes[0].is_ok(), "{applied:?}");
            let of_appointments = |kind: &EventKind| {
                matches!(kind, EventKind::AppointmentDue { .. } | EventKind::AppointmentMissed(_))
            };
            applied.events.iter().filter(|event| of_appointments(&event.kind)).count()
        };
        at(&mut state, 2_000, configure(vec![ConfigChange::put("acme", one)]));
        assert_eq!(at(&mut state, 49_999, Command::Tick), 0);
        assert_eq!(at(&mut state, 50_000, Command::Tick), 1);
        assert_eq!(at(&mut state, 51_000, Command::Tick), 0, "already dispatched to a node");
        at(&mut state, 51_000, begins(11));
        assert_eq!(at(&mut state, 90_000, Command::Tick), 0, "the call is ringing");
        at(&mut state, 91_000, end_call(11, CallChange::default()));
        assert_eq!(at(&mut state, 92_000, Command::Tick), 0);
        assert_eq!(at(&mut state, 91_000 + AGAIN_MS, Command::Tick), 1);
        at(&mut state, 400_000, begins(12));
        let note = Some(CallNote::Answered);
        at(
            &mut state,
            401_000,
            checkpoint(12, CallChange { phase: Some(CallPhase::Answered), note, ..CallChange::default() }),
        );
        at(&mut state, 410_000, end_call(12, CallChange::default()));
        assert!(state.config.appointments.is_empty(), "an answered wake-up call is complete");

        at(&mut state, 420_000, configure(vec![ConfigChange::put("acme", other)]));
        assert_eq!(at(&mut state, 500_000, Command::Tick), 1);
        at(&mut state, 501_000, begins(13));
        assert_eq!(
            at(&mut state, 540_000, end_call(13, CallChange::default())),
            1,
            "the missed call emits an event"
        );
        assert!(state.config.appointments.is_empty(), "only wake-up calls and faxes are retried");
    }

    #[test]
    fn who_has_the_switch_call_everybody_keeps_nobody_elses_calls_waiting() {
        let mut state = started();
        state.apply_version = 2;
        let one = |id: String, calls: &str| Appointment { id, calls: calls.into(), ..Appointment::default() };
        let many = (0..200).map(|id| one(format!("a{id:03}"), "101"));
        let changes = many.chain([one("z".into(), "102")]).map(|one| ConfigChange::put("acme", one));
        let queue = Queue { name: "support".into(), ..Queue::default() };
        let changes = changes.chain([ConfigChange::put("acme", queue)]).collect();
        run_at(&mut state, 2_000, propose(1, 100, configure(changes)));
        // Waiting queue callbacks do not count towards the dispatch limits either.
        for place in 0..200 {
            let (queue, since) = ("support".to_owned(), ClusterTime(2_000));
            let queued = Queued { queue, place, since, in_vain: 0, stage: QueueStage::Waits };
            let (skill, interaction, party) = (String::new(), InteractionId(1), Party::default());
            let callback = Some(Box::new(Callback { queued, skill, level: 0, interaction, party }));
            let id = Appointment::id_in_queue("support", place);
            let to = Purpose::Queue("support".into());
            state.put_resource(TenantId(1), Appointment { callback, to, ..one(id, "+44") });
        }
        let applied = run_at(&mut state, 3_000, propose(1, 101, Command::Tick));
        let due = applied.events.iter().filter_map(|event| match &event.kind {
            EventKind::AppointmentDue { id, .. } => Some(id.as_str()),
            _ => None,
        });
        let due: Vec<&str> = due.collect();
        assert_eq!((due.len(), due.last()), (AT_ONCE + 1, Some(&"z")));
    }

    #[test]
    fn one_extension_can_not_use_up_the_appointments_of_all() {
        let mut state = started();
        state.apply_version = 2;
        let mut make = |seq, ids: std::ops::Range<u32>, calls: &str| {
            let one =
                |id| Appointment { id: format!("a{id}"), calls: calls.into(), ..Appointment::default() };
            let changes = ids.map(|id| ConfigChange::put("acme", one(id))).collect();
            run(&mut state, propose(1, seq, configure(changes))).outcomes[0].is_ok()
        };
        assert!(make(100, 0..500, "101"));
        assert!(!make(101, 500..501, "101"));
        assert!(make(102, 7..8, "101"), "an existing one can be changed");
        assert!(make(103, 500..501, "102"));
    }
}
