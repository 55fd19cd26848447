//! Runs the phones that take no calls on threads of their own, so that no call waits behind their traffic.

use super::group::{Group, Totals};
use super::tenants::{Home, phones_at};
use super::tls::TlsSockets;
use super::{Options, TICK};
use crate::endpoint::Endpoint;
use crate::lag::Lag;
use std::io;
use std::net::SocketAddrV4;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread::Scope;
use std::time::{Duration, Instant};

const PUBLISH_INTERVAL: Duration = Duration::from_millis(100);

/// The sockets of a group.
pub(super) trait Sockets: Send {
    /// Sends what is due, and handles what arrives within a tick.
    fn step(&mut self, group: &mut Group<'_>);

    fn take_lag(&mut self) -> Lag;

    fn connections(&self) -> usize {
        0
    }
}

impl Sockets for Endpoint<()> {
    fn step(&mut self, group: &mut Group<'_>) {
        let now = Instant::now();
        group.send_due(self, now);
        for event in self.poll(now + TICK) {
            group.handle(self, event);
        }
    }

    fn take_lag(&mut self) -> Lag {
        Endpoint::take_lag(self)
    }
}

struct Status {
    totals: Totals,
    lag: Lag,
}

/// The status of each thread. Dropping it stops them.
pub(super) struct Background(Vec<Arc<Mutex<Status>>>);

impl Background {
    pub(super) fn start<'a>(scope: &'a Scope<'a, '_>, options: &'a Options) -> io::Result<Background> {
        let udp = Endpoint::bind(SocketAddrV4::new(*options.local.ip(), 0))?;
        let mut threads = vec![spawn(scope, Group::new(options, &phones_at(options, Home::Udp)), udp)];
        if let Some(tls) = &options.tls {
            let phones = phones_at(options, Home::Tls);
            threads.push(spawn(scope, Group::new(options, &phones), TlsSockets::new(options, tls, &phones)?));
        }
        Ok(Background(threads))
    }

    pub(super) fn totals(&self) -> Totals {
        self.0.iter().fold(Totals::default(), |sum, status| sum.plus(&lock(status).totals))
    }

    /// The threads' lag since the last call of this method.
    pub(super) fn take_lag(&self) -> Lag {
        let mut sum = Lag::default();
        self.0.iter().for_each(|status| sum.merge(&std::mem::take(&mut lock(status).lag)));
        sum
    }
}

fn spawn<'a>(scope: &'a Scope<'a, '_>, group: Group<'a>, sockets: impl Sockets + 'a) -> Arc<Mutex<Status>> {
    let status = Arc::new(Mutex::new(Status { totals: group.totals(), lag: Lag::default() }));
    let published = Arc::downgrade(&status);
    scope.spawn(move || run(group, sockets, &published));
    status
}

fn run(mut group: Group<'_>, mut sockets: impl Sockets, status: &Weak<Mutex<Status>>) {
    while let Some(status) = status.upgrade() {
        let until = Instant::now() + PUBLISH_INTERVAL;
        while Instant::now() < until {
            sockets.step(&mut group);
        }
        let totals = Totals { tls_connections: sockets.connections(), ..group.totals() };
        let lag = sockets.take_lag();
        let mut status = lock(&status);
        status.totals = totals;
        status.lag.merge(&lag);
    }
}

fn lock(status: &Mutex<Status>) -> MutexGuard<'_, Status> {
    status.lock().unwrap_or_else(PoisonError::into_inner)
}
