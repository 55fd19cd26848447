//! Tracks call monitoring (listen, whisper, barge and take over). Each session and its mode are written to the audit
//! log.

use tandem_callflow::{Joins, Stand};

use super::lifecycle::facts;
use crate::apply::{Effect, Step};
use crate::calls::{Call, Observer, StepKind};
use crate::event::{EventKind, ObserverNews};
use crate::ids::*;
use crate::tables::State;

impl Call {
    /// The monitor session that the current call-flow step describes, if any.
    fn stands_by(&self) -> Option<Observer> {
        let step = self.program.path.last()?;
        let StepKind::Named(Stand::Supervise(stand)) = &step.kind else { return None };
        let call = CallId(stand.observed?.call);
        let (took_over, queue) = (false, String::new());
        Some(Observer { call, agent: step.id.clone(), joins: stand.joins, took_over, queue })
    }
}

impl State {
    /// Starts, changes or ends the call's monitor session to match its current step.
    pub(crate) fn follow_observer(&self, step: &mut Step<'_>, call: &mut Call) {
        let now = call
            .stands_by()
            .filter(|now| self.calls.active.get(&now.call).is_some_and(|of| of.tenant == call.tenant));
        if now == call.observes || call.observes.as_ref().is_some_and(|observer| observer.took_over) {
            return;
        }
        if let (Some(former), None) = (&call.observes, &now) {
            let former = former.clone();
            return self.takes_place(step, call, former);
        }
        let former = std::mem::replace(&mut call.observes, now.clone());
        let Some(of) = now.as_ref().or(former.as_ref()) else { return };
        if let Some(Observer { call: of, agent, joins, .. }) = &now {
            let who = &call.from.number;
            let how = match joins {
                Joins::Listens => "listens to",
                Joins::Whispers => "whispers to",
                Joins::Speaks => "joins",
            };
            step.effects.push(Effect::Audit(format!("extension {who} {how} {agent} in call {of}")));
        }
        let news = ObserverNews {
            call: facts(call),
            of: of.call,
            agent: of.agent.clone(),
            joins: now.map(|now| now.joins),
        };
        step.event(Some(call.tenant), EventKind::Observed(Box::new(news)));
    }

    /// The supervisor replaces the agent in the monitored call. The conversation keeps its interaction ID, and is
    /// recorded if the monitored call was to be.
    fn takes_place(&self, step: &mut Step<'_>, call: &mut Call, former: Observer) {
        let Observer { call: of, agent, .. } = &former;
        step.effects.push(Effect::Audit(format!(
            "extension {} takes the place of {agent} in call {of}",
            call.from.number
        )));
        let news = ObserverNews { call: facts(call), of: *of, agent: agent.clone(), joins: None };
        step.event(Some(call.tenant), EventKind::Observed(Box::new(news)));
        let heard = self.calls.active.get(of);
        call.interaction = heard.map_or(call.interaction, |heard| heard.interaction);
        let queue = heard.and_then(|heard| heard.queued.as_ref()).map(|queued| queued.queue.clone());
        call.observes = Some(Observer { took_over: true, queue: queue.unwrap_or_default(), ..former });
    }

    /// Ends the monitor session when the supervisor's call ends.
    pub(crate) fn end_observer(&self, step: &mut Step<'_>, call: &mut Call) {
        if let Some(Observer { call: of, agent, took_over: false, .. }) = call.observes.take() {
            let news = ObserverNews { call: facts(call), of, agent, joins: None };
            step.event(Some(call.tenant), EventKind::Observed(Box::new(news)));
        }
    }

    /// The supervisors' calls that monitor this call.
    pub fn observers(&self, of: CallId) -> impl Iterator<Item = (&Call, &Observer)> {
        let rows =
            self.calls.monitors.range((of, CallId(0))..).take_while(move |((heard, _), ())| *heard == of);
        rows.filter_map(|((_, by), ())| self.calls.active.get(by))
            .filter_map(|by| Some((by, by.observes.as_ref()?)))
    }
}
