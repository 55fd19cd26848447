//! The worker's side of a session: the relay and its sockets.

use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;

use tandem_media::codec::G722Batch;
use tandem_media::ice;
use tandem_media::packet::{is_media, is_rtcp};
use tandem_media::plan::EndId;
use tandem_media::relay::{DatagramRoute, FanOut, Forward, Relay, Rtcp};

use super::super::counters::Tally;
use super::super::session::{SessionCounters, Shared};
use super::super::{Event, lock};
use super::batch::Datagrams;
use super::end_ports::EndPorts;
use super::kernel::{Kernel, KernelStreams, Step};
use crate::clock::Clock;
use crate::rtp::dtls::DtlsQueue;

/// One open session.
pub(super) struct WorkerSession {
    pub(super) slot: usize,
    pub(super) shared: Arc<Shared>,
    pub(super) relay: Relay,
    pub(super) ends: Vec<EndPorts>,
    pub(super) in_kernel: KernelStreams,
    /// The relay transcodes G.722. It then has no stream in the kernel.
    pub(super) transcodes_g722: bool,
    /// The current media timeout has been reported.
    pub(super) is_timeout_reported: bool,
    /// For each end, the number of periods of its current silence that have been reported.
    pub(super) periods_reported: Vec<u64>,
}

/// An end's silence is reported this many times per media timeout.
const PERIODS: u64 = 3;

/// The buffers and counters that a worker's sessions share.
pub(super) struct WorkerResources {
    pub(super) clock: Arc<dyn Clock>,
    /// The datagrams that wait to be sent.
    pub(super) outbox: Datagrams,
    pub(super) out: Vec<u8>,
    /// The output buffer for SRTP packets.
    pub(super) encrypted: Vec<u8>,
    pub(super) tally: Tally,
    pub(super) handshakes: DtlsQueue,
    pub(super) rtcp_tap: Arc<crate::rtp::RtcpTap>,
    pub(super) kernel: Option<Box<Kernel>>,
}

/// Identifies one of a worker's sockets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Socket {
    pub(super) slot: usize,
    pub(super) end: u32,
    /// The number of the end's port pair.
    pub(super) pair: u8,
    pub(super) rtcp: bool,
    /// Selects the IPv6 socket of a dual-stack pair. A datagram's destination decides that for sending.
    pub(super) ipv6: bool,
}

impl WorkerSession {
    pub(super) fn socket(&self, at: Socket) -> Option<&UdpSocket> {
        let end = self.ends.get(usize::try_from(at.end).ok()?)?.pair(at.pair)?;
        Some(end.socket(at.rtcp, at.ipv6))
    }

    pub(super) fn sockets(&self) -> impl Iterator<Item = &UdpSocket> {
        self.ends.iter().flat_map(EndPorts::pairs).flat_map(|pair| pair.all()).map(|(socket, _, _)| socket)
    }

    pub(super) fn ports_mut(&mut self, end: EndId) -> Option<&mut EndPorts> {
        self.ends.get_mut(usize::try_from(end.0).ok()?)
    }

    /// The socket from which an end sends.
    fn sender(&self, EndId(end): EndId, rtcp: bool) -> Socket {
        let ports = usize::try_from(end).ok().and_then(|end| self.ends.get(end));
        Socket { slot: self.slot, end, pair: ports.map_or(0, EndPorts::sending), rtcp, ipv6: false }
    }

    /// The party's packets arrive at this socket.
    fn on_party_heard(&mut self, at: Socket) {
        self.ports_mut(EndId(at.end)).into_iter().for_each(|ports| ports.send_from(at.pair));
    }

    /// Handles one datagram that arrived from `from` at one of the session's sockets.
    pub(super) fn relay(
        &mut self,
        resources: &mut WorkerResources,
        now_us: u64,
        (at, from): (Socket, SocketAddr),
        packet: &mut [u8],
    ) {
        if self.in_kernel.is_empty() {
            return self.handle(resources, now_us, (at, from), packet);
        }
        let (end, is_report) = (EndId(at.end), at.rtcp || is_rtcp(packet));
        self.in_kernel.settle(&mut self.relay, resources, |inlet, _| match is_report {
            true => Some(Step::CatchUp),
            false => (inlet == end).then_some(Step::TakeBack),
        });
        let way_to_party = |live: &Self| (live.relay.latched(end), live.sender(end, false));
        let before = way_to_party(self);
        self.handle(resources, now_us, (at, from), packet);
        if way_to_party(self) != before {
            self.settle(resources, Step::TakeBack);
        }
    }

    /// Takes one step for all streams in the kernel.
    pub(super) fn settle(&mut self, resources: &mut WorkerResources, step: Step) {
        self.in_kernel.settle(&mut self.relay, resources, |_, _| Some(step));
    }

    /// A stream that has fallen silent sends no packet that would end its grant.
    pub(super) fn catch_up_or_expire(&mut self, resources: &mut WorkerResources, now_us: u64) {
        self.in_kernel.settle(&mut self.relay, resources, |_, grant| {
            Some(if now_us < grant.until_us() { Step::CatchUp } else { Step::TakeBack })
        });
    }

    /// A keep-alive often only seems due, because the relay lags behind the kernel.
    pub(super) fn make_way_for_keepalives(&mut self, resources: &mut WorkerResources, now_us: u64) {
        for step in [Step::CatchUp, Step::TakeBack] {
            if !self.in_kernel.is_empty() && self.relay.is_keepalive_due(now_us) {
                self.settle(resources, step);
            }
        }
    }

    /// The local RTP port of a socket's pair.
    fn port(&self, at: Socket) -> Option<u16> {
        Some(self.ends.get(usize::try_from(at.end).ok()?)?.pair(at.pair)?.port())
    }

    /// Offers the kernel the successors of a packet that has just been rewritten for a sink.
    fn offer(
        &mut self,
        kernel: &mut Kernel,
        now_us: u64,
        (at, from): (Socket, SocketAddr),
        (fan_out, packet): (&FanOut, &[u8]),
    ) {
        if let Some(shortcut) = self.relay.shortcut(fan_out, from, packet)
            && let (Some(port), Some(sink_port)) =
                (self.port(at), self.port(self.sender(shortcut.sink, false)))
        {
            self.in_kernel.offer(kernel, now_us, (EndId(at.end), from), [port, sink_port], shortcut);
        }
    }

    fn handle(
        &mut self,
        resources: &mut WorkerResources,
        now_us: u64,
        (at, from): (Socket, SocketAddr),
        packet: &mut [u8],
    ) {
        let batch = G722Batch::default();
        if let Some(packet) = self.unprotect(resources, (at, from), packet)
            && self.handle_plain(resources, now_us, (at, from), packet, &batch)
            && self.relay.has_processors()
        {
            self.send_generated(resources, now_us, &batch);
        }
    }

    /// Handles STUN and DTLS, and returns any other datagram decrypted.
    pub(super) fn unprotect<'a>(
        &mut self,
        resources: &mut WorkerResources,
        (at, from): (Socket, SocketAddr),
        packet: &'a mut [u8],
    ) -> Option<&'a mut [u8]> {
        let end = EndId(at.end);
        if self.relay.uses_ice(end) && !is_media(packet) {
            self.handle_stun_or_dtls(resources, at, from, packet);
            return None;
        }
        let plain = self.relay.unprotect(end, packet).and_then(|len| packet.get_mut(..len));
        resources.tally.dropped += u64::from(plain.is_none());
        plain
    }

    /// Handles a decrypted datagram. Returns true if it was accepted as RTP.
    pub(super) fn handle_plain(
        &mut self,
        resources: &mut WorkerResources,
        now_us: u64,
        (at, from): (Socket, SocketAddr),
        packet: &mut [u8],
        batch: &G722Batch,
    ) -> bool {
        let end = EndId(at.end);
        if !at.rtcp && self.relay.carries_datagrams(end) {
            let route = self.relay.handle_datagram(now_us, end, from, packet);
            route.iter().for_each(|_| self.on_party_heard(at));
            match route {
                Some(DatagramRoute::Forward(forward)) => self.forward(resources, forward, packet),
                Some(DatagramRoute::External) => {}
                None => resources.tally.dropped += 1,
            }
            return false;
        }
        if at.rtcp || is_rtcp(packet) {
            resources.rtcp_tap.copy((self.shared.id, end), false, (from, !at.rtcp), packet);
            let ntp = resources.clock.ntp();
            if let Some(rtcp) = self.relay.handle_rtcp(now_us, ntp, end, from, packet, &mut resources.out) {
                self.send_rtcp(resources, rtcp);
            }
            return false;
        }
        let Some(mut fan_out) = self.relay.handle_rtp_with(now_us, end, from, packet, batch) else {
            resources.tally.dropped += 1;
            return false;
        };
        self.on_party_heard(at);
        while let Some(forward) = self.relay.forward(&mut fan_out, packet) {
            self.forward(resources, forward, packet);
            if let Some(kernel) =
                resources.kernel.as_deref_mut().filter(|_| from.is_ipv6() == forward.to.is_ipv6())
            {
                self.offer(kernel, now_us, (at, from), (&fan_out, packet));
            }
        }
        true
    }

    /// Handles STUN and DTLS on a WebRTC port (RFC 7983). ICE checks are answered here; DTLS goes to the handshake
    /// thread.
    fn handle_stun_or_dtls(
        &mut self,
        resources: &mut WorkerResources,
        at: Socket,
        from: SocketAddr,
        datagram: &[u8],
    ) {
        let (end, now_us) = (EndId(at.end), resources.clock.monotonic_us());
        if ice::is_stun(datagram) {
            let len = self.relay.answer_check(now_us, end, from, datagram, &mut resources.out);
            match len.and_then(|len| resources.out.get(..len)) {
                Some(answer) => {
                    self.on_party_heard(at);
                    self.send_plain(&mut resources.outbox, end, answer, from);
                }
                None => resources.tally.dropped += 1,
            }
        } else if !self.relay.is_latched_to(end, from)
            || (crate::rtp::dtls::is_client_hello(datagram) && !self.relay.accepts_handshake(end))
            || !resources.handshakes.push(
                (self.shared.id, end),
                from,
                datagram,
                self.relay.uses_second_certificate(end),
            )
        {
            resources.tally.dropped += 1;
        }
    }

    /// Sends a STUN or DTLS datagram from an end's RTP port, without SRTP.
    pub(super) fn send_plain(&self, outbox: &mut Datagrams, end: EndId, datagram: &[u8], to: SocketAddr) {
        outbox.push(self.sender(end, false), to, datagram);
    }

    /// Sends the generated packets that are due.
    pub(super) fn send_generated(&mut self, resources: &mut WorkerResources, now_us: u64, batch: &G722Batch) {
        while let Some((forward, len)) = self.relay.poll_packet_with(now_us, &mut resources.out, batch) {
            self.send_output(resources, forward, len);
        }
    }

    /// Sends the packet in the output buffer.
    pub(super) fn send_output(&mut self, resources: &mut WorkerResources, forward: Forward, len: usize) {
        let WorkerResources { outbox, out, encrypted, .. } = resources;
        if let Some(packet) = out.get(..len) {
            self.send(outbox, encrypted, (forward.end, false), packet, forward.to);
        }
    }

    fn forward(&mut self, resources: &mut WorkerResources, forward: Forward, packet: &[u8]) {
        self.send(&mut resources.outbox, &mut resources.encrypted, (forward.end, false), packet, forward.to);
    }

    /// Sends from an end's RTP or RTCP port, encrypted if the end uses SRTP.
    fn send(
        &mut self,
        outbox: &mut Datagrams,
        encrypted: &mut [u8],
        (end, rtcp): (EndId, bool),
        packet: &[u8],
        to: SocketAddr,
    ) {
        let packet = match self.relay.is_encrypted(end) {
            false => Some(packet),
            true => self.relay.protect(end, packet, encrypted).and_then(|len| encrypted.get(..len)),
        };
        if let Some(packet) = packet {
            outbox.push(self.sender(end, rtcp), to, packet);
        }
    }

    pub(super) fn send_reports(&mut self, resources: &mut WorkerResources, now_us: u64) {
        let ntp = resources.clock.ntp();
        for end in (0..).map(EndId).take(self.ends.len()) {
            if let Some(rtcp) = self.relay.poll_rtcp(now_us, ntp, end, &mut resources.out) {
                self.send_rtcp(resources, rtcp);
            }
        }
    }

    /// Returns the media timeout event if it is due and has not been reported.
    pub(super) fn poll_media_timeout(&mut self, now_us: u64, limit_us: u64) -> Option<Event> {
        let since_us = self.relay.silent_since_us().map_or(0, |since| now_us.saturating_sub(since));
        if since_us < limit_us || self.relay.silent_since_us().is_none() {
            self.is_timeout_reported = false;
            return None;
        }
        (!self.is_timeout_reported)
            .then_some(Event::Silent { session: self.shared.id, since_ms: since_us / 1000 })
    }

    /// Returns the event for an end that has been silent for another period.
    pub(super) fn poll_end_silence(&mut self, now_us: u64, limit_us: u64) -> Option<Event> {
        self.periods_reported.resize(self.ends.len(), 0);
        let (relay, session) = (&self.relay, self.shared.id);
        (0..).map(EndId).zip(&mut self.periods_reported).find_map(|(end, reported)| {
            let since_us = relay.end_silent_since_us(end).map_or(0, |since| now_us.saturating_sub(since));
            let periods = since_us / (limit_us / PERIODS).max(1);
            let is_new_period = periods > std::mem::replace(reported, periods);
            is_new_period.then_some(Event::EndSilent { session, end, since_ms: since_us / 1000 })
        })
    }

    pub(super) fn counters(&self, now_us: u64) -> SessionCounters {
        let ends = (0..).map(EndId).take(self.ends.len());
        let ends = ends.filter_map(|end| self.relay.counters(now_us, end)).collect();
        SessionCounters { ends, former: self.relay.former_counters().to_vec() }
    }

    pub(super) fn publish(&self, now_us: u64) {
        *lock(&self.shared.published) = self.counters(now_us);
    }

    fn send_rtcp(&mut self, resources: &mut WorkerResources, rtcp: Rtcp) {
        let WorkerResources { outbox, out, encrypted, .. } = resources;
        if let Some(packet) = out.get(..rtcp.len) {
            resources.rtcp_tap.copy((self.shared.id, rtcp.end), true, (rtcp.to, rtcp.muxed), packet);
            self.send(outbox, encrypted, (rtcp.end, !rtcp.muxed), packet, rtcp.to);
        }
    }
}
