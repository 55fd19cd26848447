//! One end of a line test's session: the loop that its thread runs.

use std::collections::VecDeque;
use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use dimpl::crypto::{NamedGroup, rust_crypto};
use dimpl::{Config, Dtls, DtlsCertificate, Output, SrtpProfile};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use tandem_media::ice::{self, Credentials};
use tandem_media::line_test::{Meter, STREAMS_MAX, Streams, answer_check};
use tandem_media::packet;
use tandem_media::srtp::{Keys, Suite};

use super::{Identity, Line, lock};
use crate::clock::{Clock, SystemClock};

/// A session ends after this time without a connectivity check, or without a complete handshake.
const CONSENT_US: u64 = 15_000_000;
/// A session ends if its load is not renewed for this long, which each stored sample does.
const LOAD_US: u64 = 60_000_000;
const CHECK_INTERVAL_US: u64 = 250_000;
/// The checks whose responses a probe still recognises.
const CHECKS_MAX: usize = 32;
/// The longest sleep.
const WAIT_US: u64 = 5_000;
/// A loop that has not run for this long was stalled, and does not know when the waiting packets arrived.
const STALL_US: u64 = 10_000;
/// More datagrams in a second are a flood, which ends the session. This is twice the rate of the most streams.
const DATAGRAMS_PER_SECOND_MAX: u32 = 100 * STREAMS_MAX;
const RECEIVE_BUFFER: usize = 1 << 20;
const DATAGRAM_MAX: usize = 2_048;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// The ICE-lite agent and DTLS server.
    Responder,
    Probe,
}

pub(super) struct Peer {
    role: Role,
    /// The responder's credentials.
    credentials: Credentials,
    line: Arc<Mutex<Line>>,
    remote: Option<SocketAddr>,
    dtls: Dtls,
    /// `None` until the handshake has begun.
    dtls_due: Option<Instant>,
    streams: Option<Streams>,
    consent_us: u64,
    /// The transaction IDs and times of a probe's checks.
    checks: VecDeque<(Vec<u8>, u64)>,
    /// The start of the current second, and its datagrams.
    second: (u64, u32),
}

impl Peer {
    pub(super) fn new(
        role: Role,
        credentials: Credentials,
        identity: Identity,
        line: Arc<Mutex<Line>>,
    ) -> io::Result<Peer> {
        let groups = [NamedGroup::X25519, NamedGroup::Secp256r1];
        let config =
            Config::builder().kx_groups(&groups).with_crypto_provider(rust_crypto::default_provider());
        let config = Arc::new(config.build().map_err(io::Error::other)?);
        let certificate = DtlsCertificate { certificate: identity.certificate, private_key: identity.key };
        let mut dtls = Dtls::new_auto(config, certificate, Instant::now());
        if role == Role::Probe {
            dtls.set_active(true);
        }
        let now_us = SystemClock.monotonic_us();
        Ok(Peer {
            role,
            credentials,
            line,
            remote: None,
            dtls,
            dtls_due: None,
            streams: None,
            consent_us: now_us,
            checks: VecDeque::new(),
            second: (now_us, 0),
        })
    }

    /// Runs the session until it ends. Once a second it asks whether it `may_run` on.
    pub(super) fn run(mut self, socket: &UdpSocket, remote: Option<SocketAddr>, may_run: &dyn Fn() -> bool) {
        let _ = rustix::net::sockopt::set_socket_recv_buffer_size(socket, RECEIVE_BUFFER);
        self.remote = remote;
        let mut drained_us = SystemClock.monotonic_us();
        while self.is_alive(drained_us, may_run) {
            self.send_due(socket);
            self.wait(socket);
            drained_us = self.drain(socket, drained_us);
        }
    }

    fn is_alive(&mut self, now_us: u64, may_run: &dyn Fn() -> bool) -> bool {
        let (since_us, datagrams) = self.second;
        if now_us.saturating_sub(since_us) >= 1_000_000 {
            self.second = (now_us, 0);
            if !may_run() {
                return false;
            }
        }
        let line = lock(&self.line);
        !line.is_over
            && datagrams <= DATAGRAMS_PER_SECOND_MAX
            && now_us.saturating_sub(self.consent_us) < CONSENT_US
            && now_us.saturating_sub(line.loaded_us) < LOAD_US
    }

    fn wait(&self, socket: &UdpSocket) {
        let until_due = |streams: &Streams| streams.due_us().saturating_sub(SystemClock.monotonic_us());
        let wait_us = self.streams.as_ref().map_or(WAIT_US, until_due).min(WAIT_US);
        let timeout = Timespec { tv_sec: 0, tv_nsec: (wait_us * 1_000).try_into().unwrap_or(0) };
        let _ = poll(&mut [PollFd::new(socket, PollFlags::IN)], Some(&timeout));
    }

    /// Handles the waiting datagrams, which arrived after `drained_us`. Returns the new such time.
    fn drain(&mut self, socket: &UdpSocket, drained_us: u64) -> u64 {
        let mut buffer = [0; DATAGRAM_MAX];
        loop {
            let before_us = SystemClock.monotonic_us();
            let Ok((len, from)) = socket.recv_from(&mut buffer) else { return before_us };
            self.second.1 += 1;
            if self.second.1 > DATAGRAMS_PER_SECOND_MAX {
                return before_us;
            }
            let now_us = SystemClock.monotonic_us();
            let is_timely = now_us.saturating_sub(drained_us) < STALL_US;
            self.receive(socket, (now_us, is_timely), from, buffer.get(..len).unwrap_or_default());
        }
    }

    fn receive(
        &mut self,
        socket: &UdpSocket,
        (now_us, is_timely): (u64, bool),
        from: SocketAddr,
        datagram: &[u8],
    ) {
        if self.remote.is_some_and(|remote| remote != from) {
            return;
        }
        if ice::is_stun(datagram) {
            match self.role {
                Role::Responder => self.answer(socket, now_us, from, datagram),
                Role::Probe => self.on_answer(socket, now_us, datagram),
            }
        } else if packet::is_media(datagram) {
            if let Some(meter) = &mut lock(&self.line).meter {
                meter.receive(now_us, datagram, is_timely);
            }
        } else if self.remote.is_some() {
            self.drive_dtls(socket, Some(datagram));
        }
    }

    /// Answers an authentic check. The first one fixes the remote address.
    fn answer(&mut self, socket: &UdpSocket, now_us: u64, from: SocketAddr, check: &[u8]) {
        let Some(response) = answer_check(&self.credentials, from, check) else { return };
        self.remote = Some(from);
        self.send(socket, &response);
        self.renew_consent(now_us);
    }

    /// Notes the round-trip time of a check. The first response starts the handshake.
    fn on_answer(&mut self, socket: &UdpSocket, now_us: u64, response: &[u8]) {
        let check = self.checks.iter().find(|(id, _)| Some(id.as_slice()) == transaction_id(response));
        let Some(&(_, sent_us)) = check else { return };
        let mut line = lock(&self.line);
        let [_, a, b, c] = line.rtts_us;
        line.rtts_us = [a, b, c, Some(now_us.saturating_sub(sent_us))];
        drop(line);
        self.renew_consent(now_us);
        if self.dtls_due.is_none() {
            self.drive_dtls(socket, None);
        }
    }

    /// Checks extend a session only after its handshake.
    fn renew_consent(&mut self, now_us: u64) {
        if self.streams.is_some() {
            self.consent_us = now_us;
        }
    }

    fn send_due(&mut self, socket: &UdpSocket) {
        if self.dtls_due.is_some_and(|due| due <= Instant::now()) {
            self.drive_dtls(socket, None);
        }
        let now_us = SystemClock.monotonic_us();
        let is_check_due = self.checks.back().is_none_or(|(_, at_us)| now_us >= at_us + CHECK_INTERVAL_US);
        if self.role == Role::Probe && is_check_due {
            self.send_check(socket, now_us);
        }
        let calls = lock(&self.line).meter.as_ref().map_or(0, |meter| meter.calls(now_us));
        if let (Some(streams), Some(remote)) = (&mut self.streams, self.remote) {
            streams.send(now_us, calls, &mut |packet| drop(socket.send_to(packet, remote)));
        }
    }

    fn send_check(&mut self, socket: &UdpSocket, now_us: u64) {
        let check = ice::check(&self.credentials, "probe");
        self.send(socket, &check);
        if self.checks.len() >= CHECKS_MAX {
            self.checks.pop_front();
        }
        self.checks.push_back((transaction_id(&check).unwrap_or_default().to_vec(), now_us));
    }

    fn send(&self, socket: &UdpSocket, datagram: &[u8]) {
        if let Some(remote) = self.remote {
            let _ = socket.send_to(datagram, remote);
        }
    }

    /// Advances the handshake. An error is ignored: a handshake that cannot complete times out.
    fn drive_dtls(&mut self, socket: &UdpSocket, datagram: Option<&[u8]>) {
        let _ = self.dtls.handle_timeout(Instant::now());
        if let Some(datagram) = datagram {
            let _ = self.dtls.handle_packet(datagram);
        }
        let mut out = vec![0; DATAGRAM_MAX];
        loop {
            match self.dtls.poll_output(&mut out) {
                Output::Packet(packet) => self.send(socket, packet),
                Output::BufferTooSmall { needed } => out.resize(needed, 0),
                Output::Timeout(due) => return self.dtls_due = Some(due),
                Output::KeyingMaterial(material, profile) => self.start_streams(&material, profile),
                _ => {}
            }
        }
    }

    fn start_streams(&mut self, material: &[u8], profile: SrtpProfile) {
        let suite = match profile {
            SrtpProfile::AEAD_AES_128_GCM => Suite::Gcm128,
            SrtpProfile::AEAD_AES_256_GCM => Suite::Gcm256,
            _ => Suite::AesCm80,
        };
        let Some(keys) = Keys::from_dtls(material, suite, self.role == Role::Probe) else { return };
        let now_us = SystemClock.monotonic_us();
        (self.streams, self.consent_us) = (Some(Streams::new(now_us, keys)), now_us);
        let mut line = lock(&self.line);
        line.meter = Some(Meter::new(now_us, line.load));
    }
}

/// The session is over however its thread ends.
impl Drop for Peer {
    fn drop(&mut self) {
        lock(&self.line).is_over = true;
    }
}

fn transaction_id(stun: &[u8]) -> Option<&[u8]> {
    stun.get(8..20)
}
