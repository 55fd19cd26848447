//! A constant number of calls that turn over, for a caller that runs the event loop and shares the socket.

use super::parties::Parties;
use super::{CallTimer, Options, Run};
use crate::endpoint::{Endpoint, Event};
use crate::media::{Media, Report};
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
            Event::Response { sent, received, .. } => Some((*sent, *received - *sent)),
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
    pub(crate) fn take_audio(&self) -> Report {
        let report = self.run.media.as_ref().map(Media::report);
        self.run.media_reset();
        report.unwrap_or_default()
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arrival::testing::{ANY_PORT, PATIENCE, await_readable, stamped_socket};
    use crate::calls::HangupSide;
    use crate::calls::parties::FixedPairs;
    use crate::digest::Algorithm;
    use crate::message::Message;
    use crate::register::Phones;
    use std::net::SocketAddrV4;

    fn one_call(server: SocketAddrV4) -> Options {
        let phones = Phones {
            local: ANY_PORT,
            targets: vec![server],
            domain: "acme.example".into(),
            first: 100,
            count: 1,
            password: String::new(),
            algorithm: Algorithm::First,
        };
        Options {
            callers: phones.clone(),
            callees: phones,
            prefix: String::new(),
            calls: 1,
            rate: 1.0,
            hold: PATIENCE,
            plateau: false,
            rtp: false,
            browsers: false,
            rtp_port: 0,
            ring: Duration::ZERO,
            hangup_side: HangupSide::Caller,
            register: false,
            pids: Vec::new(),
            timeout: PATIENCE,
            monitor: None,
        }
    }

    #[test]
    fn the_set_up_ends_when_the_200_arrives_and_not_when_it_is_read() {
        let server = stamped_socket();
        let options = one_call(server.local_addr().unwrap().to_string().parse().unwrap());
        let mut calls = SteadyCalls::new(&options, Box::new(FixedPairs(&options))).unwrap();
        calls.place(Instant::now());
        let mut buffer = [0; 2_048];
        let (length, phone) = server.recv_from(&mut buffer).unwrap();
        let ok = Message::response(&Message::parse(&buffer[..length]).unwrap(), 200, "OK", "server");
        server.send_to(&ok.to_bytes(), phone).unwrap();
        let readable_at = await_readable(calls.endpoint().socket());
        calls.endpoint().poll(readable_at).into_iter().for_each(|event| calls.handle(event));
        let [(sent, wait)] = calls.take_setups()[..] else { panic!("one call was answered") };
        assert!(sent + wait <= readable_at);
        assert_eq!(calls.run.setup.max_ms(), wait.as_nanos() as f64 / 1e6);
    }
}
