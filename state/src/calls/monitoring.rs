//! Tracks call monitoring (listen, whisper, barge and take over). Each session and its mode are written to the audit
//! log.

use tandem_callflow::{MonitorMode, StepState};

use super::lifecycle::call_info;
use crate::apply::{ApplyStep, Publication};
use crate::calls::{Call, MonitorSession, StepKind};
use crate::event::{EventKind, MonitorEvent};
use crate::ids::*;
use crate::tables::State;

impl Call {
    /// The monitor session that the current call-flow step describes, if any.
    fn requested_monitor(&self) -> Option<MonitorSession> {
        let step = self.program.path.last()?;
        let StepKind::Named(StepState::Supervise(step_state)) = &step.kind else { return None };
        let call = CallId(step_state.target?.call);
        let (took_over, queue) = (false, String::new());
        Some(MonitorSession { call, agent: step.id.clone(), mode: step_state.mode, took_over, queue })
    }
}

impl State {
    /// Starts, changes or ends the call's monitor session to match its current step.
    pub(crate) fn sync_monitor(&self, step: &mut ApplyStep<'_>, call: &mut Call) {
        let now = call
            .requested_monitor()
            .filter(|now| self.calls.active.get(&now.call).is_some_and(|of| of.tenant == call.tenant));
        if now == call.monitor || call.monitor.as_ref().is_some_and(|observer| observer.took_over) {
            return;
        }
        if let (Some(former), None) = (&call.monitor, &now) {
            let former = former.clone();
            return self.replace_agent(step, call, former);
        }
        let former = std::mem::replace(&mut call.monitor, now.clone());
        let Some(of) = now.as_ref().or(former.as_ref()) else { return };
        if let Some(MonitorSession { call: of, agent, mode, .. }) = &now {
            let supervisor = &call.from.number;
            let verb = match mode {
                MonitorMode::Listen => "listens to",
                MonitorMode::Whisper => "whispers to",
                MonitorMode::Barge => "joins",
            };
            step.effects
                .push(Publication::Audit(format!("extension {supervisor} {verb} {agent} in call {of}")));
        }
        let event = MonitorEvent {
            call: call_info(call),
            monitored: of.call,
            agent: of.agent.clone(),
            mode: now.map(|now| now.mode),
        };
        step.event(Some(call.tenant), EventKind::Monitor(Box::new(event)));
    }

    /// The supervisor replaces the agent in the monitored call. The conversation keeps its interaction ID, and is
    /// recorded if the monitored call was to be.
    fn replace_agent(&self, step: &mut ApplyStep<'_>, call: &mut Call, former: MonitorSession) {
        let MonitorSession { call: of, agent, .. } = &former;
        step.effects.push(Publication::Audit(format!(
            "extension {} takes the place of {agent} in call {of}",
            call.from.number
        )));
        let event = MonitorEvent { call: call_info(call), monitored: *of, agent: agent.clone(), mode: None };
        step.event(Some(call.tenant), EventKind::Monitor(Box::new(event)));
        let monitored = self.calls.active.get(of);
        call.interaction = monitored.map_or(call.interaction, |monitored| monitored.interaction);
        let queue =
            monitored.and_then(|monitored| monitored.queued.as_ref()).map(|queued| queued.queue.clone());
        call.monitor = Some(MonitorSession { took_over: true, queue: queue.unwrap_or_default(), ..former });
    }

    /// Ends the monitor session when the supervisor's call ends.
    pub(crate) fn end_monitor(&self, step: &mut ApplyStep<'_>, call: &mut Call) {
        if let Some(MonitorSession { call: monitored, agent, took_over: false, .. }) = call.monitor.take() {
            let event = MonitorEvent { call: call_info(call), monitored, agent, mode: None };
            step.event(Some(call.tenant), EventKind::Monitor(Box::new(event)));
        }
    }

    /// The supervisors' calls that monitor this call.
    pub fn monitors_of(&self, of: CallId) -> impl Iterator<Item = (&Call, &MonitorSession)> {
        let rows = self
            .calls
            .monitors
            .range((of, CallId(0))..)
            .take_while(move |((monitored, _), ())| *monitored == of);
        rows.filter_map(|((_, by), ())| self.calls.active.get(by))
            .filter_map(|by| Some((by, by.monitor.as_ref()?)))
    }
}
