//! `tandem-phones provider`: the phones of many tenants. They register, then subscribe, and then keep a constant number
//! of calls with RTP going, while they refresh and answer pings. The calls have their own thread and SIP socket.
//!
//! The program that starts the run ends it. A line on standard input holds the active calls, so that it can inject a
//! fault; the end of the input ends the calls. The totals then have the audio gaps since the hold.

mod background;
mod group;
mod refresher;
mod tenants;
mod tls;

pub use tls::TlsOptions;

use crate::calls::steady::SteadyCalls;
use crate::calls::{self, HangupSide};
use crate::digest::Algorithm;
use crate::lag::{self, Traffic};
use crate::register::Phones;
use background::Background;
use group::{Group, Totals};
use serde_json::{Value, json};
use std::io::{self, Write as _};
use std::net::SocketAddrV4;
use std::sync::mpsc::{self, Receiver, TryRecvError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tenants::{Home, Rotation, phones_at};

/// The longest wait for a datagram, and so the resolution of the schedules.
const TICK: Duration = Duration::from_millis(5);
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// The time for the calls that are being set up or ended when the hold begins.
const SETTLING: Duration = Duration::from_secs(2);
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(32);

/// The settings of a run.
#[derive(Debug, Clone)]
pub struct Options {
    /// The address of the calls' SIP socket. The other UDP phones use another port of its host.
    pub local: SocketAddrV4,
    /// The SIP servers. Tenant `n` registers and subscribes at `targets[n % len]`. The first gets all calls.
    pub targets: Vec<SocketAddrV4>,
    /// The number of tenants. Tenant `n` has the domain `t<n>.example`.
    pub tenants: usize,
    /// The phones of each tenant, at least two. Their numbers start at 1000.
    pub phones: usize,
    /// The subscriptions of each phone, at most `phones`: MWI, and BLF for the next extensions.
    pub subscriptions: usize,
    /// The phones on TLS. The others use UDP.
    pub tls: Option<TlsOptions>,
    /// Concurrent calls, at most one for each tenant.
    pub calls: usize,
    /// Every second tenant calls the PSTN. The socket of the calls answers as the carrier.
    pub paid: bool,
    /// The duration of a call.
    pub hold: Duration,
    /// First REGISTERs and SUBSCRIBEs per second; not zero.
    pub rate: u32,
    /// No call is placed until the first line of input.
    pub wait: bool,
    /// The password of all phones.
    pub password: String,
}

#[cfg(test)]
impl Options {
    fn example() -> Options {
        Options {
            local: crate::arrival::testing::ANY_PORT,
            targets: Vec::new(),
            tenants: 5,
            phones: 3,
            subscriptions: 3,
            tls: None,
            calls: 2,
            paid: false,
            hold: Duration::ZERO,
            rate: 1,
            wait: false,
            password: String::new(),
        }
    }
}

struct Run<'a> {
    calls: SteadyCalls<'a>,
    callees: Group<'a>,
    background: Background,
    /// All phones have registered and subscribed.
    is_ready: bool,
    places_calls: bool,
    report_at: Instant,
}

/// Runs until standard input ends, prints a line of JSON each second, and returns the totals.
///
/// # Errors
/// Fails if an address cannot be bound or standard output is closed.
pub fn run(options: &Options) -> io::Result<Value> {
    let call_options = call_options(options);
    std::thread::scope(|scope| {
        let run = Run {
            calls: SteadyCalls::new(&call_options, Box::new(Rotation::new(options)))?,
            callees: Group::new(options, &phones_at(options, Home::Calls)),
            background: Background::start(scope, options)?,
            is_ready: false,
            places_calls: !options.wait,
            report_at: Instant::now(),
        };
        run.follow(&input_lines(), options)
    })
}

fn input_lines() -> Receiver<()> {
    let (sender, lines) = mpsc::channel();
    std::thread::spawn(move || io::stdin().lines().map_while(Result::ok).try_for_each(|_| sender.send(())));
    lines
}

fn call_options(options: &Options) -> calls::Options {
    let pairs = Phones {
        local: options.local,
        targets: options.targets.iter().copied().take(1).collect(),
        domain: String::new(),
        first: 0,
        count: options.calls,
        password: String::new(),
        algorithm: Algorithm::First,
    };
    calls::Options {
        callers: pairs.clone(),
        callees: pairs,
        prefix: String::new(),
        calls: options.calls,
        rate: options.calls as f64 / options.hold.as_secs_f64().max(1.0),
        hold: options.hold,
        plateau: false,
        rtp: true,
        browsers: false,
        rtp_port: 30_000,
        ring: Duration::ZERO,
        hangup_side: HangupSide::Both,
        register: false,
        pids: Vec::new(),
        timeout: TRANSACTION_TIMEOUT,
        monitor: None,
    }
}

fn print(line: &Value) -> io::Result<()> {
    writeln!(io::stdout(), "{line}")
}

impl Run<'_> {
    fn follow(mut self, lines: &Receiver<()>, options: &Options) -> io::Result<Value> {
        let (mut is_waiting, pairs) = (options.wait, options.calls);
        loop {
            match lines.try_recv() {
                Ok(()) if std::mem::take(&mut is_waiting) => self.start_calls(),
                Ok(()) => self.hold(pairs)?,
                Err(TryRecvError::Empty) => self.step()?,
                Err(TryRecvError::Disconnected) => return self.end(pairs),
            }
        }
    }

    fn step(&mut self) -> io::Result<()> {
        let now = Instant::now();
        self.callees.send_due(self.calls.endpoint(), now);
        if self.places_calls && self.is_ready {
            self.calls.place(now);
        }
        for event in self.calls.endpoint().poll(now + TICK) {
            if let Some(event) = self.callees.handle(self.calls.endpoint(), event) {
                self.calls.handle(event);
            }
        }
        if now < self.report_at {
            return Ok(());
        }
        self.report_at = now + REPORT_INTERVAL;
        self.is_ready = self.totals().is_complete();
        print(&self.report())
    }

    fn totals(&self) -> Totals {
        self.background.totals().plus(&self.callees.totals())
    }

    /// The audio statistics and the generator's own lag since the last call of this method.
    fn take_statistics(&mut self) -> (Value, Value) {
        let sip = self.calls.endpoint().take_lag();
        let (audio, background) = (self.calls.take_audio(), self.background.take_lag());
        let lags = [(Traffic::Sip, &sip), (Traffic::Rtp, &audio.lag), (Traffic::Background, &background)];
        (audio.json(), lag::report(lags))
    }

    /// The totals so far, and each call since the last report as its start in Unix seconds and its set-up time in ms.
    fn report(&mut self) -> Value {
        let unix = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64();
        let setup = |(sent, wait): (Instant, Duration)| {
            [unix - sent.elapsed().as_secs_f64(), wait.as_secs_f64() * 1000.0]
        };
        let setups: Vec<[f64; 2]> = self.calls.take_setups().into_iter().map(setup).collect();
        let totals = self.totals();
        json!({
            "registrations": totals.registrations.json(), "subscriptions": totals.subscriptions.json(),
            "calls": self.calls.totals(), "pings": totals.pings, "notifies": totals.notifies, "setups": setups,
            "ready": self.is_ready, "tls_connections": totals.tls_connections,
        })
    }

    fn run_for(&mut self, time: Duration) -> io::Result<()> {
        let until = Instant::now() + time;
        while Instant::now() < until {
            self.step()?;
        }
        Ok(())
    }

    /// The lag of the time without calls does not count.
    fn start_calls(&mut self) {
        self.take_statistics();
        self.places_calls = true;
    }

    /// Ends no more calls, and places those that are missing.
    fn hold(&mut self, pairs: usize) -> io::Result<()> {
        self.calls.hold();
        let limit = Instant::now() + TRANSACTION_TIMEOUT;
        while self.calls.up() < pairs && Instant::now() < limit {
            self.run_for(TICK)?;
        }
        self.places_calls = false;
        self.run_for(SETTLING)?;
        let (audio, generator) = self.take_statistics();
        print(&json!({"held": self.calls.up(), "audio": audio, "generator": generator}))
    }

    fn end(&mut self, pairs: usize) -> io::Result<Value> {
        let (up, (audio, generator)) = (self.calls.up(), self.take_statistics());
        self.places_calls = false;
        self.calls.hold();
        for pair in 0..pairs {
            self.calls.hang_up(pair);
            self.run_for(TICK)?;
        }
        let limit = Instant::now() + TRANSACTION_TIMEOUT + SETTLING;
        while !self.calls.is_idle() && Instant::now() < limit {
            self.step()?;
        }
        self.calls.abandon();
        let totals = self.report();
        Ok(
            json!({"tool": "provider", "up_at_end": up, "audio": audio, "generator": generator, "totals": totals}),
        )
    }
}
