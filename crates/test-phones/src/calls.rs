//! `tandem-phones calls`: pairs of registered phones call each other, with or without RTP. The load is a stream of
//! short calls or a plateau of concurrent calls.

pub(crate) mod parties;
mod phone;
pub(crate) mod steady;

use crate::endpoint::Endpoint;
use crate::histogram::Histogram;
use crate::lag::{self, Traffic};
use crate::leg::{Leg, Phase};
use crate::measure::{self, Usage};
use crate::media::{Media, Report};
use crate::monitor::Monitor;
use crate::register::{self, Phones};
use parties::{FixedPairs, Parties};
use serde_json::{Value, json};
use std::collections::{BTreeMap, HashMap};
use std::io;
use std::time::{Duration, Instant};

/// The side that sends BYE.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HangupSide {
    /// Always the caller.
    Caller,
    /// Always the callee.
    Callee,
    /// The caller and the callee alternate.
    Both,
    /// Both sides send BYE, because they are in two separate calls.
    Each,
}

/// The settings of a run.
#[derive(Debug, Clone)]
pub struct Options {
    /// The calling phones and their SIP servers.
    pub callers: Phones,
    /// The called phones. Caller `n` calls callee `n`.
    pub callees: Phones,
    /// Dialled before the callee's number, for example to reach the callee through a queue or a conference.
    pub prefix: String,
    /// The total number of calls. On a plateau, they are all concurrent.
    pub calls: usize,
    /// New calls per second.
    pub rate: f64,
    /// How long each call, or the plateau, is held.
    pub hold: Duration,
    /// Sets up all calls, holds them while measuring, then ends them all.
    pub plateau: bool,
    /// Sends and receives RTP.
    pub rtp: bool,
    /// The callers use WebRTC: ICE and DTLS-SRTP.
    pub browsers: bool,
    /// The first RTP port of the phones.
    pub rtp_port: u16,
    /// How long the called phone rings.
    pub ring: Duration,
    /// The side that sends BYE.
    pub hangup_side: HangupSide,
    /// Registers the called phones first.
    pub register: bool,
    /// The process trees whose CPU and memory are measured.
    pub pids: Vec<u32>,
    /// How long a request waits for its final response.
    pub timeout: Duration,
    /// Records events while the run is in progress.
    pub monitor: Option<Monitor>,
}

/// The timers of a call.
#[derive(Debug, Clone, Copy)]
pub(crate) enum CallTimer {
    /// The called phone answers.
    Answer(usize),
    /// The callee retransmits its 200 OK.
    RetransmitOk(usize),
    /// The call of this pair is hung up.
    Hangup(usize),
}

#[derive(Debug, Clone, Default)]
struct Pair {
    caller: Option<usize>,
    callee: Option<usize>,
    ending: bool,
    begun: Option<Instant>,
}

struct Run<'a> {
    options: &'a Options,
    parties: Box<dyn Parties + 'a>,
    endpoint: Endpoint<CallTimer>,
    media: Option<Media>,
    legs: Vec<Leg>,
    by_tag: HashMap<String, usize>,
    pairs: Vec<Pair>,
    free: Vec<usize>,
    started: usize,
    answered: usize,
    finished: usize,
    ok: usize,
    hangups: usize,
    setup: Histogram,
    failures: BTreeMap<String, u64>,
    up_seconds: f64,
}

/// Runs the calls and returns the results as one JSON object.
///
/// # Errors
/// Fails if an address cannot be bound or the phones cannot register.
pub fn run(options: &Options) -> io::Result<Value> {
    run_until_stopped(options, &|| false)
}

/// Like [`run`], but a plateau ends early once `is_stopped` returns true.
///
/// # Errors
/// Fails if an address cannot be bound or the phones cannot register.
pub fn run_until_stopped(options: &Options, is_stopped: &dyn Fn() -> bool) -> io::Result<Value> {
    let first = measure::usage(&options.pids);
    let registered = if options.register { Some(register_phones(options)?) } else { None };
    let mut run = Run::new(options, Box::new(FixedPairs(options)))?;
    let start = measure::usage(&options.pids);
    let own = measure::usage(&[std::process::id()]);
    let began = Instant::now();
    let window = if options.plateau { run.plateau(began, is_stopped) } else { run.stream(began, start) };
    let seconds = began.elapsed().as_secs_f64();
    let sip_lag = run.endpoint.take_lag();
    let rtp_lag = window.report.as_ref().map(|report| (Traffic::Rtp, &report.lag));
    let own = measure::usage(&[std::process::id()]).cpu_s - own.cpu_s;
    let after = measure::usage(&options.pids);
    let mut result = json!({
        "tool": "calls",
        "calls": run.started,
        "answered": run.answered,
        "ok": run.ok,
        "failed": run.failures.values().sum::<u64>(),
        "failures": run.failures,
        "seconds": seconds,
        "setup_ms": run.setup.json(),
        "retransmissions": run.endpoint.retransmissions,
        "surprises": run.endpoint.anomalies,
        "registered": registered,
        "own_cpu_s": own,
        "peer_cpu_s_whole": after.cpu_s - start.cpu_s,
        "peer_rss_kb_first": first.rss_kb,
        "peer_rss_kb_before": start.rss_kb,
        "peer_rss_kb_up": window.end.rss_kb,
        "peer_rss_kb_after": after.rss_kb,
        "window_s": window.seconds,
        "window_cpu_s": window.end.cpu_s - window.start.cpu_s,
        "window_calls": window.calls,
        "call_minutes": window.call_minutes,
        "rtp": window.report.as_ref().map(Report::json),
        "generator": lag::report([(Traffic::Sip, &sip_lag)].into_iter().chain(rtp_lag)),
    });
    let cpu = window.end.cpu_s - window.start.cpu_s;
    if let Some(object) = result.as_object_mut() {
        if options.plateau && window.call_minutes > 0.0 {
            object.insert("peer_cpu_s_per_call_minute".into(), json!(cpu / window.call_minutes));
            let grown = window.end.rss_kb as f64 - start.rss_kb as f64;
            object.insert("peer_rss_kb_per_call".into(), json!(grown / window.calls as f64));
        } else if run.ok > 0 {
            object.insert("peer_cpu_s_per_1000".into(), json!(cpu * 1000.0 / run.ok as f64));
        }
    }
    Ok(result)
}

fn register_phones(options: &Options) -> io::Result<Value> {
    let register = register::Options {
        phones: options.callees.clone(),
        rate: 200.0,
        rounds: 1,
        fresh: true,
        avalanche: None,
        keep_nonce: false,
        unregister: false,
        expires: 3600,
        pids: Vec::new(),
    };
    let result = register::run(&register)?;
    if result.get("registered").and_then(Value::as_u64) != u64::try_from(options.callees.count).ok() {
        return Err(io::Error::other(format!("the called phones cannot register: {result}")));
    }
    Ok(result)
}

/// The measurement window.
#[derive(Default)]
struct Window {
    seconds: f64,
    calls: usize,
    call_minutes: f64,
    start: Usage,
    end: Usage,
    report: Option<Report>,
}

impl<'a> Run<'a> {
    fn new(options: &'a Options, parties: Box<dyn Parties + 'a>) -> io::Result<Self> {
        let pairs = options.callees.count.min(options.callers.count);
        let ip = *options.callees.local.ip();
        let open = || Media::open(ip, options.rtp_port, pairs * 2, options.monitor.clone());
        let media = if options.rtp { Some(open()?) } else { None };
        let mut endpoint = Endpoint::bind(options.callees.local)?;
        endpoint.set_transaction_timeout(options.timeout);
        endpoint.monitor.clone_from(&options.monitor);
        Ok(Run {
            options,
            parties,
            endpoint,
            media,
            legs: Vec::new(),
            by_tag: HashMap::new(),
            pairs: vec![Pair::default(); pairs],
            free: (0..pairs).rev().collect(),
            started: 0,
            answered: 0,
            finished: 0,
            ok: 0,
            hangups: 0,
            setup: Histogram::default(),
            failures: BTreeMap::new(),
            up_seconds: 0.0,
        })
    }

    /// Places and ends calls at the configured rate. CPU time is measured from the first call to the last.
    fn stream(&mut self, began: Instant, start: Usage) -> Window {
        self.media_reset();
        self.place_calls(began);
        let limit = Instant::now() + self.options.hold + self.options.timeout + Duration::from_secs(10);
        while self.finished < self.started && Instant::now() < limit {
            self.step(Instant::now() + Duration::from_millis(50));
        }
        self.abandon();
        let report = self.media.as_ref().map(Media::report);
        Window {
            seconds: began.elapsed().as_secs_f64(),
            calls: self.started,
            call_minutes: self.up_seconds / 60.0,
            start,
            end: measure::usage(&self.options.pids),
            report,
        }
    }

    /// Sets up all calls, waits one second, measures for the hold time, and ends all calls.
    fn plateau(&mut self, began: Instant, is_stopped: &dyn Fn() -> bool) -> Window {
        self.place_calls(began);
        let limit = Instant::now() + self.options.timeout;
        while self.answered + self.finished < self.started && Instant::now() < limit {
            self.step(Instant::now() + Duration::from_millis(20));
        }
        self.run_until(Instant::now() + Duration::from_secs(1));
        let calls = self.calls_up();
        self.media_reset();
        let (start, from) = (measure::usage(&self.options.pids), Instant::now());
        let until = from + self.options.hold;
        while Instant::now() < until && !is_stopped() {
            self.step(until.min(Instant::now() + Duration::from_millis(200)));
        }
        let (end, seconds) = (measure::usage(&self.options.pids), from.elapsed().as_secs_f64());
        let report = self.media.as_ref().map(Media::report);
        if self.calls_up() != calls {
            self.endpoint.count_anomaly("calls ended on the plateau");
        }
        for pair in 0..self.pairs.len() {
            self.hang_up(pair);
            self.run_until(Instant::now() + Duration::from_secs_f64(1.0 / self.options.rate));
        }
        let limit = Instant::now() + self.options.timeout + Duration::from_secs(1);
        while self.finished < self.started && Instant::now() < limit {
            self.step(Instant::now() + Duration::from_millis(20));
        }
        self.abandon();
        self.run_until(Instant::now() + Duration::from_secs(2));
        Window { seconds, calls, call_minutes: calls as f64 * seconds / 60.0, start, end, report }
    }

    /// Places all calls at the configured rate. Waits while no pair is free.
    fn place_calls(&mut self, began: Instant) {
        while self.started < self.options.calls {
            let at = began + Duration::from_secs_f64(self.started as f64 / self.options.rate);
            if at <= Instant::now() {
                if let Some(pair) = self.free.pop() {
                    self.started += 1;
                    self.call(pair);
                    continue;
                }
                if self.options.plateau {
                    return;
                }
                self.step(Instant::now() + Duration::from_millis(5));
                continue;
            }
            self.step(at);
        }
    }

    fn run_until(&mut self, at: Instant) {
        while Instant::now() < at {
            self.step(at);
        }
    }

    fn step(&mut self, until: Instant) {
        // Wake up often enough to give the monitor its samples, even without traffic.
        let until = match &self.options.monitor {
            Some(_) => until.min(Instant::now() + Duration::from_millis(20)),
            None => until,
        };
        for event in self.endpoint.poll(until) {
            self.handle(event);
        }
        if let Some(monitor) = self.options.monitor.as_ref().filter(|monitor| monitor.is_due()) {
            monitor
                .record_sample(self.calls_up(), self.media.as_ref().map(Media::audible).unwrap_or_default());
        }
    }

    fn media_reset(&self) {
        if let Some(media) = &self.media {
            media.reset();
        }
    }

    /// The number of calls that are answered on both sides.
    fn calls_up(&self) -> usize {
        let is_up = |leg: Option<usize>| {
            leg.and_then(|leg| self.legs.get(leg)).is_some_and(|leg| leg.phase == Phase::Up)
        };
        self.pairs.iter().filter(|pair| is_up(pair.caller) && is_up(pair.callee)).count()
    }

    /// Counts unfinished calls as failures, with the phase of each leg.
    fn abandon(&mut self) {
        for pair in 0..self.pairs.len() {
            let Some(Pair { caller: Some(caller), callee, .. }) = self.pairs.get(pair).cloned() else {
                continue;
            };
            let phase = |leg: Option<usize>| leg.and_then(|leg| self.legs.get(leg)).map(|leg| leg.phase);
            let cause = format!("unfinished: caller {:?}, callee {:?}", phase(Some(caller)), phase(callee));
            self.finish(pair, Some(&cause));
        }
    }
}
