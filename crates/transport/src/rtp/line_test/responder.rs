//! A node's sessions of line tests, and the limits that keep them out of the way of calls.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

use tandem_media::ice::Credentials;
use tandem_media::line_test::{Busy, Load, Reading, Responder, Session};

use super::peer::{Peer, Role};
use super::{Line, identity, lock};
use crate::clock::{Clock, SystemClock};
use crate::rtp::{Engine, random};

const SESSIONS_MAX: usize = 16;
const LINK_SESSIONS_MAX: usize = 3;
/// The most calls that all sessions together may simulate.
const CALLS_MAX: u32 = 200;
/// A session counts at least this long, so that short ones cannot fill the port range with ports that cool down.
const COUNTED_US: u64 = 5_000_000;
/// The port pairs that stay free for calls, beside one for each media session.
const PORTS_RESERVED: u64 = 32;
/// The nice value of the sessions' threads. Media and signalling go first when the CPU is saturated.
const NICE: i32 = 5;

/// Answers line tests from the media engine's port range.
#[derive(Debug)]
pub struct LineResponder {
    engine: Engine,
    slots: Mutex<Vec<Slot>>,
}

#[derive(Debug)]
struct Slot {
    link: String,
    run: String,
    ufrag: String,
    opened_us: u64,
    /// The most calls that the session may still simulate.
    reserved: u32,
    line: Arc<Mutex<Line>>,
}

impl Slot {
    fn is_over(&self) -> bool {
        lock(&self.line).is_over
    }

    fn is(&self, link: &str, session: &str) -> bool {
        self.link == link && self.ufrag == session
    }
}

impl LineResponder {
    pub fn new(engine: Engine) -> LineResponder {
        LineResponder { engine, slots: Mutex::default() }
    }

    fn admit(&self, slots: &[Slot], link: &str, calls_max: u32) -> Result<(), Busy> {
        if slots.iter().filter(|slot| slot.link == link).count() >= LINK_SESSIONS_MAX {
            return Err(Busy::Link);
        }
        let reserved: u32 = slots.iter().filter(|slot| !slot.is_over()).map(|slot| slot.reserved).sum();
        let fits = slots.len() < SESSIONS_MAX && reserved.saturating_add(calls_max) <= CALLS_MAX;
        if fits && has_room(&self.engine) { Ok(()) } else { Err(Busy::Node) }
    }

    fn start(&self, line: &Arc<Mutex<Line>>, at: Option<IpAddr>) -> io::Result<Session> {
        let password = format!("{:016x}{:016x}", random(), random());
        let credentials = Credentials { ufrag: format!("{:016x}", random()), password };
        let identity = identity()?;
        let fingerprint = identity.fingerprint;
        let peer = Peer::new(Role::Responder, credentials.clone(), identity, Arc::clone(line))?;
        let port = Port::bind(&self.engine)?;
        let first = port.address()?;
        let address = SocketAddr::new(at.unwrap_or(first.ip()), first.port());
        std::thread::Builder::new()
            .name("line-test".to_owned())
            .spawn(move || port.serve(peer, address.is_ipv6()))?;
        Ok(Session { address, credentials, fingerprint })
    }
}

impl Responder for LineResponder {
    fn open(
        &self,
        link: &str,
        run: &str,
        calls_max: u32,
        load: Load,
        at: Option<IpAddr>,
    ) -> Result<Session, Busy> {
        let (mut slots, now_us) = (lock(&self.slots), SystemClock.monotonic_us());
        slots.retain(|slot| !slot.is_over() || now_us < slot.opened_us + COUNTED_US);
        self.admit(&slots, link, calls_max)?;
        let line = Line::new(Load { calls: load.calls.min(calls_max), ..load });
        let session = self.start(&line, at).map_err(|error| {
            tracing::warn!(%error, "cannot start a line test");
            Busy::Node
        })?;
        let (link, run, ufrag) = (link.to_owned(), run.to_owned(), session.credentials.ufrag.clone());
        slots.push(Slot { link, run, ufrag, opened_us: now_us, reserved: calls_max, line });
        Ok(session)
    }

    fn read(&self, link: &str, session: &str) -> Option<(String, Reading)> {
        let slots = lock(&self.slots);
        let slot = slots.iter().find(|slot| slot.is(link, session))?;
        let reading = lock(&slot.line).read()?;
        Some((slot.run.clone(), reading))
    }

    fn load(&self, link: &str, session: &str, load: Option<Load>) {
        let mut slots = lock(&self.slots);
        let Some(slot) = slots.iter_mut().find(|slot| slot.is(link, session)) else { return };
        let Some(load) = load else { return lock(&slot.line).is_over = true };
        let calls = load.calls.min(slot.reserved);
        if load.duration_ms.is_none() {
            slot.reserved = calls;
        }
        lock(&slot.line).set_load(Load { calls, ..load });
    }
}

/// Whether calls can spare a port pair. With two pairs for each call, that ends when they use two thirds of the range.
fn has_room(engine: &Engine) -> bool {
    let counters = engine.counters();
    counters.ports_free as u64 >= PORTS_RESERVED + counters.sessions
}

/// A port pair of the engine, which goes back when this is dropped.
struct Port {
    engine: Engine,
    sockets: Vec<crate::rtp::EndSockets>,
}

impl Port {
    fn bind(engine: &Engine) -> io::Result<Port> {
        Ok(Port {
            engine: engine.clone(),
            sockets: vec![engine.shared.bind_unwatched().map_err(io::Error::other)?],
        })
    }

    fn address(&self) -> io::Result<SocketAddr> {
        let address = self.sockets.first().map(|end| self.engine.shared.advertised(end));
        address.ok_or_else(|| io::ErrorKind::AddrNotAvailable.into())
    }

    fn serve(self, peer: Peer, is_ipv6: bool) {
        // On Linux this affects only the calling thread.
        let _ = rustix::process::setpriority_process(None, NICE);
        let Some(end) = self.sockets.first() else { return };
        let socket = end.socket(false, is_ipv6);
        if catch_unwind(AssertUnwindSafe(|| peer.run(socket, None, &|| has_room(&self.engine)))).is_err() {
            tracing::error!("a line test panicked, and has ended");
        }
    }
}

impl Drop for Port {
    fn drop(&mut self) {
        self.engine.shared.release(std::mem::take(&mut self.sockets));
    }
}
