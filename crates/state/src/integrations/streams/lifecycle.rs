//! Opens, starts and ends streams, for the API and for `stream` steps.

use std::sync::Arc;

use tandem_callflow::{StepState, Stream, reason};

use super::charging::{begin_stream_charge, end_stream_charge};
use super::{
    CallStream, LISTENERS_MAX, STREAMS_MAX, StreamAction, StreamCause, StreamEnd, StreamEvent,
    StreamEventKind, StreamKey,
};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{excerpt, invalid};
use crate::calls::lifecycle::call_info;
use crate::calls::{Call, Calls, StepKind};
use crate::config::{Callflow, Common, StreamToken, ValidationError};
use crate::event::EventKind;
use crate::ids::CallId;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::streams::AudioStreams;
use crate::tables::State;
use crate::{Counterpart, CounterpartError};

/// The names of a call flow and of one of its steps.
pub(crate) type Position = (String, String);

impl Call {
    /// The call's position, if its current step needs a stream.
    pub(crate) fn streaming_step(&self) -> Option<Position> {
        let step = self.program.path.last()?;
        let StepKind::Named(StepState::Stream(state)) = &step.kind else { return None };
        state.is_streaming.then(|| (self.program.flow.clone(), step.id.clone()))
    }
}

impl State {
    pub(crate) fn stream_action(&mut self, step: &mut ApplyStep<'_>, action: &StreamAction) -> Outcome {
        match action {
            StreamAction::Fork(call, settings) => fork(self, step, *call, settings),
            StreamAction::Stop { key, epoch, cause, error } => {
                match epoch {
                    Some(epoch) => self.calls.owned_call(step, key.call, *epoch).map(|_| ())?,
                    None => {
                        step.effects.push(Publication::Audit(format!("stop a stream of call {}", key.call)))
                    }
                }
                end_stream(self, step, *key, *cause, error);
                Ok(Reply::Done)
            }
            StreamAction::Resumed(key, epoch) => {
                self.calls.owned_call(step, key.call, *epoch)?;
                if let Some(stream) = self.streams.open_stream_mut(*key) {
                    (stream.epoch, stream.resumed) = (*epoch, Some(step.now));
                    self.streams.emit_stream_event(&self.calls, step, *key, StreamEventKind::Resumed);
                }
                Ok(Reply::Done)
            }
        }
    }

    /// Makes a call's streams match its step and its answer. `former` is its position before the change.
    pub(crate) fn sync_streams(&mut self, step: &mut ApplyStep<'_>, id: CallId, former: Option<Position>) {
        let Some(call) = self.calls.active().get(&id) else { return };
        let (position, is_answered) = (call.streaming_step(), call.answer.is_some());
        let has_moved = position != former;
        let open = self.streams.streams_of(id).filter(|(_, stream)| stream.end.is_none());
        let open: Vec<_> =
            open.map(|(key, one)| (key, one.settings.listen_only, one.start.is_none())).collect();
        for (key, is_fork, is_queued) in open {
            if has_moved && !is_fork {
                end_stream(self, step, key, StreamCause::Completed, "");
            } else if is_queued && is_answered {
                start_or_refuse(self, step, key);
            }
        }
        if let Some(position) = position.filter(|_| has_moved) {
            open_for_step(self, step, id, position);
        }
    }
}

impl AudioStreams {
    fn open_stream(
        &mut self,
        calls: &Calls,
        id: CallId,
        settings: Stream,
        (flow, step): Position,
    ) -> Result<StreamKey, Refusal> {
        let epoch = calls.active().get(&id).ok_or(Refusal::NoCall)?.epoch;
        let number = self.streams_of(id).last().map_or(1, |(key, _)| key.number + 1);
        let forks =
            self.streams_of(id).filter(|(_, one)| one.end.is_none() && one.settings.listen_only).count();
        if number > STREAMS_MAX {
            return Err(Refusal::LimitReached { name: "streams of one call".to_owned(), limit: STREAMS_MAX });
        }
        if settings.listen_only && u32::try_from(forks).unwrap_or(u32::MAX) >= LISTENERS_MAX {
            return Err(Refusal::LimitReached {
                name: "listeners of one call".to_owned(),
                limit: LISTENERS_MAX,
            });
        }
        let (key, stream) = (
            StreamKey { call: id, number },
            CallStream { settings, flow, step, start: None, epoch, resumed: None, end: None },
        );
        self.active.insert(key, Arc::new(stream));
        Ok(key)
    }

    /// Removes the streams of a call that is about to end. Their attempts end with the call's.
    pub(crate) fn remove_streams(&mut self, calls: &Calls, step: &mut ApplyStep<'_>, id: CallId) {
        let all: Vec<_> = self.streams_of(id).map(|(key, stream)| (key, stream.end.is_none())).collect();
        for (key, is_open) in all {
            if is_open {
                self.emit_stream_event(calls, step, key, StreamEventKind::Stopped(StreamCause::Completed));
            }
            self.active.remove(&key);
        }
    }

    fn open_stream_mut(&mut self, key: StreamKey) -> Option<&mut CallStream> {
        self.active.get_mut(&key).filter(|stream| stream.end.is_none()).map(Arc::make_mut)
    }

    fn emit_stream_event(
        &self,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        key: StreamKey,
        kind: StreamEventKind,
    ) {
        let both = calls.active().get(&key.call).zip(self.active.get(&key));
        let Some((call, stream)) = both else { return };
        let is_of_step =
            call.streaming_step().is_some_and(|(flow, id)| flow == stream.flow && id == stream.step);
        let event = StreamEvent { call: call_info(call), number: key.number, kind, is_of_step };
        step.event(Some(call.tenant), EventKind::Stream(Box::new(event)));
    }
}

impl Common {
    /// Refuses a paid feature whose kind of step the active state machine version lacks.
    pub(crate) fn check_features_in_force(&self, features: &[String]) -> Result<(), ValidationError> {
        match features.iter().find(|kind| tandem_callflow::Step::kind_since(kind) > self.apply_version) {
            Some(kind) => Err(ValidationError::new(
                "features",
                reason!(WrongState, "can have {kind:?} once all nodes are upgraded"),
            )),
            None => Ok(()),
        }
    }
}

fn fork(state: &mut State, step: &mut ApplyStep<'_>, id: CallId, settings: &Stream) -> Outcome {
    let tenant = state.calls.active().get(&id).ok_or(Refusal::NoCall)?.tenant;
    let settings = Stream { listen_only: true, ..settings.clone() };
    settings.validate().map_err(|(field, why)| invalid(field, why))?;
    if !settings.token.is_empty() && state.find::<StreamToken>(tenant, &settings.token).is_none() {
        return Err(invalid(
            "token",
            reason!(UnknownReference, "{:?} is no stream token", excerpt(&settings.token)),
        ));
    }
    let steps = [(String::new(), settings.clone().into())].into();
    if state.missing_paid_feature(tenant, &Callflow { steps, ..Callflow::default() }).is_some() {
        return Err(Refusal::PaymentRequired(reason!(
            NotAllowed as feature_not_enabled,
            "the tenant's plans do not include `stream`"
        )));
    }
    let action = format!("stream call {id} to {}", settings.host());
    let key = state.streams.open_stream(&state.calls, id, settings, Position::default())?;
    step.effects.push(Publication::Audit(action));
    if let Err(refusal) = start_stream(state, step, key) {
        // A refusal is not rolled back, and the call's next checkpoint would start the stream.
        state.streams.active.remove(&key);
        step.effects.pop();
        return Err(Refusal::PaymentRequired(reason!(InsufficientCredit, "{}", credit_error(&refusal))));
    }
    Ok(Reply::Placed(key.number.into()))
}

/// A step that gets no stream fails by its own timer.
fn open_for_step(state: &mut State, step: &mut ApplyStep<'_>, id: CallId, position: Position) {
    let Some(tenant) = state.calls.active().get(&id).map(|call| call.tenant) else { return };
    let flow = state.find::<Callflow>(tenant, &position.0);
    let Some(settings) = flow.and_then(|flow| flow.steps.get(&position.1)?.as_stream()).cloned() else {
        return;
    };
    let counterpart = Counterpart::of::<Callflow>(tenant, &position.0);
    match state.streams.open_stream(&state.calls, id, settings, position) {
        Ok(key) => start_or_refuse(state, step, key),
        Err(refusal) => {
            state.counterparts.note_error(&state.common, &counterpart, &refusal.to_string(), step.now)
        }
    }
}

fn start_or_refuse(state: &mut State, step: &mut ApplyStep<'_>, key: StreamKey) {
    if let Err(refusal) = start_stream(state, step, key) {
        refuse_stream(state, step, key, &refusal);
    }
}

/// Starts the stream if its call is answered, and otherwise announces that it waits.
fn start_stream(state: &mut State, step: &mut ApplyStep<'_>, key: StreamKey) -> Result<(), Refusal> {
    let call = state.calls.active().get(&key.call).ok_or(Refusal::NoCall)?;
    let epoch = call.epoch;
    if call.answer.is_none() {
        state.streams.emit_stream_event(&state.calls, step, key, StreamEventKind::Queued);
        return Ok(());
    }
    begin_stream_charge(state, key, step.now)?;
    if let Some(stream) = state.streams.open_stream_mut(key) {
        (stream.start, stream.epoch) = (Some(step.now), epoch);
    }
    state.streams.emit_stream_event(&state.calls, step, key, StreamEventKind::Started);
    Ok(())
}

/// Ends a stream that the account cannot pay for, and tells its call flow why.
pub(super) fn refuse_stream(state: &mut State, step: &mut ApplyStep<'_>, key: StreamKey, refusal: &Refusal) {
    let error = credit_error(refusal);
    let tenant = state.calls.active().get(&key.call).map(|call| call.tenant);
    if let Some((tenant, stream)) = tenant.zip(state.streams.active.get(&key).cloned()) {
        state.counterparts.note_error(
            &state.common,
            &Counterpart::of::<Callflow>(tenant, &stream.flow),
            error,
            step.now,
        );
    }
    end_stream(state, step, key, StreamCause::Refused, error);
}

fn end_stream(state: &mut State, step: &mut ApplyStep<'_>, key: StreamKey, cause: StreamCause, error: &str) {
    let Some(stream) = state.streams.open_stream_mut(key) else { return };
    stream.end = Some(StreamEnd { at: step.now, cause, error: CounterpartError::stored(error).to_owned() });
    let was_connected = cause != StreamCause::Unreachable || stream.resumed.is_some();
    let epoch = stream.epoch;
    let has_moved = state.calls.active().get(&key.call).is_some_and(|call| call.epoch != epoch);
    end_stream_charge(state, key, was_connected || has_moved, step.now);
    state.streams.emit_stream_event(&state.calls, step, key, StreamEventKind::Stopped(cause));
}

fn credit_error(refusal: &Refusal) -> &'static str {
    match refusal {
        // The limit may be a reseller's or the provider's, which the tenant does not see.
        Refusal::SpendLimit(_) => "a spend limit does not allow the stream",
        Refusal::Suspended => "the account is restricted or suspended",
        _ => "the account has no credit for the stream",
    }
}
