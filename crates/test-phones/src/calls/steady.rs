//! A constant number of calls that turn over, for a caller that runs the event loop and shares the socket.

use super::parties::Parties;
use super::{CallTimer, Options, Run};
use crate::endpoint::{Endpoint, Event};
use crate::media::Media;
use serde_json::{Value, json};
use std::io;
use std::time::{Duration, Instant};

/// The calls of a run without a fixed length.
pub(crate) struct SteadyCalls<'a> {
    run: Run<'a>,
    next_at: Instant,
    is_holding: bool,
    /// The set-up times since the last `take_setups`: when the INVITE with credentials left, and the wait for its 200.
    setups: Vec<(Instant, Duration)>,
}

impl<'a> SteadyCalls<'a> {
    pub(crate) fn new(options: &'a Options, parties: Box<dyn Parties + 'a>) -> io::Result<Self> {
        let run = Run::new(options, parties)?;
        Ok(SteadyCalls { run, next_at: Instant::now(), is_holding: false, setups: Vec::new() })
    }

    pub(crate) fn endpoint(&mut self) -> &mut Endpoint<CallTimer> {
        &mut self.run.endpoint
    }

    /// Places a call if one is due and a pair is free. A delay does not cause a burst.
    pub(crate) fn place(&mut self, now: Instant) {
        if now < self.next_at {
            return;
        }
        let Some(pair) = self.run.free.pop() else { return };
        let interval = Duration::from_secs_f64(1.0 / self.run.options.rate);
        self.next_at = (self.next_at + interval).max(now + interval / 2);
        self.run.started += 1;
        self.run.call(pair);
    }

    pub(crate) fn handle(&mut self, event: Event<CallTimer>) {
        let sent = match &event {
            Event::Due(CallTimer::Hangup(_)) if self.is_holding => return,
            Event::Response { sent, .. } => Some((*sent, sent.elapsed())),
            _ => None,
        };
        let answered = self.run.answered;
        self.run.handle(event);
        self.setups.extend(sent.filter(|_| self.run.answered > answered));
    }

    /// From here on, only `hang_up` ends a call.
    pub(crate) fn hold(&mut self) {
        self.is_holding = true;
    }

    pub(crate) fn hang_up(&mut self, pair: usize) {
        self.run.hang_up(pair);
    }

    pub(crate) fn take_setups(&mut self) -> Vec<(Instant, Duration)> {
        std::mem::take(&mut self.setups)
    }

    /// The number of calls that are answered on both sides.
    pub(crate) fn up(&self) -> usize {
        self.run.calls_up()
    }

    /// Whether every call that was placed has ended.
    pub(crate) fn is_idle(&self) -> bool {
        self.run.finished == self.run.started
    }

    /// The audio statistics since the last call of this method.
    pub(crate) fn take_audio(&self) -> Value {
        let report = self.run.media.as_ref().map(Media::report);
        self.run.media_reset();
        json!(report.map(|report| report.json()))
    }

    /// Counts the unfinished calls as failures.
    pub(crate) fn abandon(&mut self) {
        self.run.abandon();
    }

    pub(crate) fn totals(&self) -> Value {
        let Run { started, ok, failures, endpoint, .. } = &self.run;
        json!({
            "started": started, "up": self.up(), "ok": ok, "failures": failures,
            "retransmissions": endpoint.retransmissions, "surprises": endpoint.anomalies,
        })
    }
}
