//! The worker's side of a session: the relay and its sockets.

use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;

use tandem_media::ice;
use tandem_media::packet::{is_media, is_rtcp};
use tandem_media::plan::EndId;
use tandem_media::relay::{Forward, Passed, Relay, Rtcp};

use super::super::counters::Tally;
use super::super::io::PacketIo;
use super::super::ports::EndSockets;
use super::super::session::{SessionCounters, Shared};
use super::super::{Event, lock};
use crate::clock::Clock;
use crate::rtp::dtls::Handshakes;

/// One open session.
pub(super) struct Live {
    pub(super) shared: Arc<Shared>,
    pub(super) relay: Relay,
    pub(super) ends: Vec<EndSockets>,
    /// The current media timeout has been reported.
    pub(super) silence_told: bool,
    /// For each end, the number of periods of its current silence that have been reported.
    pub(super) periods_told: Vec<u64>,
}

/// An end's silence is reported this many times per media timeout.
const PERIODS: u64 = 3;

/// The I/O, buffers and counters that a worker's sessions share.
pub(super) struct Hands<I> {
    pub(super) clock: Arc<dyn Clock>,
    pub(super) io: I,
    pub(super) out: Vec<u8>,
    /// The output buffer for SRTP packets.
    pub(super) sealed: Vec<u8>,
    pub(super) tally: Tally,
    pub(super) handshakes: Handshakes,
}

/// Identifies one of a worker's sockets. It is packed into an `epoll` token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Socket {
    pub(super) slot: usize,
    pub(super) end: u32,
    pub(super) rtcp: bool,
}

impl Socket {
    /// Bit 0 is the RTCP flag, bits 1 to 15 are the end, and the upper bits are the slot.
    pub(super) fn token(self) -> u64 {
        ((self.slot as u64) << 16) | (u64::from(self.end & 0x7fff) << 1) | u64::from(self.rtcp)
    }

    pub(super) fn from_token(token: u64) -> Self {
        let end = u32::try_from((token >> 1) & 0x7fff).unwrap_or(0);
        Self { slot: usize::try_from(token >> 16).unwrap_or(usize::MAX), end, rtcp: token & 1 == 1 }
    }
}

impl Live {
    pub(super) fn socket(&self, at: Socket) -> Option<&UdpSocket> {
        let end = self.ends.get(usize::try_from(at.end).ok()?)?;
        Some(if at.rtcp { &end.rtcp } else { &end.rtp })
    }

    pub(super) fn sockets(&self) -> impl Iterator<Item = &UdpSocket> {
        self.ends.iter().flat_map(|end| [&end.rtp, &end.rtcp])
    }

    /// Handles one datagram that arrived from `from` at one of the session's sockets.
    pub(super) fn relay<I: PacketIo>(
        &mut self,
        hands: &mut Hands<I>,
        now_us: u64,
        (at, from): (Socket, SocketAddr),
        packet: &mut [u8],
    ) {
        let end = EndId(at.end);
        if self.relay.has_checks(end) && !is_media(packet) {
            return self.secure(hands, end, from, packet);
        }
        let Some(packet) = self.relay.unprotect(end, packet).and_then(|len| packet.get_mut(..len)) else {
            hands.tally.dropped += 1;
            return;
        };
        if !at.rtcp && self.relay.carries_datagrams(end) {
            match self.relay.pass(now_us, end, from, packet) {
                Some(Passed::On(forward)) => self.forward(hands, forward, packet),
                Some(Passed::ToWire) => {}
                None => hands.tally.dropped += 1,
            }
            return;
        }
        if at.rtcp || is_rtcp(packet) {
            let ntp = hands.clock.ntp();
            if let Some(rtcp) = self.relay.handle_rtcp(now_us, ntp, end, from, packet, &mut hands.out) {
                self.send_rtcp(hands, rtcp);
            }
            return;
        }
        let Some(mut fan) = self.relay.handle_rtp(now_us, end, from, packet) else {
            hands.tally.dropped += 1;
            return;
        };
        while let Some(forward) = self.relay.forward(&mut fan, packet) {
            self.forward(hands, forward, packet);
        }
        if self.relay.has_nodes() {
            self.speak(hands, now_us);
        }
    }

    /// Handles STUN and DTLS on a WebRTC port (RFC 7983). ICE checks are answered here; DTLS goes to the handshake
    /// thread.
    fn secure<I: PacketIo>(&mut self, hands: &mut Hands<I>, end: EndId, from: SocketAddr, datagram: &[u8]) {
        let now_us = hands.clock.monotonic_us();
        if ice::is_check(datagram) {
            let len = self.relay.answer_check(now_us, end, from, datagram, &mut hands.out);
            match len.and_then(|len| hands.out.get(..len)) {
                Some(answer) => self.send_plain(&mut hands.io, &mut hands.tally, end, answer, from),
                None => hands.tally.dropped += 1,
            }
        } else if !self.relay.is_at(end, from) || !hands.handshakes.take(self.shared.id, end, from, datagram)
        {
            hands.tally.dropped += 1;
        }
    }

    /// Sends a STUN or DTLS datagram from an end's RTP port, without SRTP.
    pub(super) fn send_plain<I: PacketIo>(
        &self,
        io: &mut I,
        tally: &mut Tally,
        end: EndId,
        datagram: &[u8],
        to: SocketAddr,
    ) {
        if let Some(socket) = self.socket(Socket { slot: 0, end: end.0, rtcp: false }) {
            send(io, tally, socket, datagram, to);
        }
    }

    /// Sends the generated packets that are due.
    pub(super) fn speak<I: PacketIo>(&mut self, hands: &mut Hands<I>, now_us: u64) {
        while let Some((forward, len)) = self.relay.speak(now_us, &mut hands.out) {
            self.send_spoken(hands, forward, len);
        }
    }

    /// Sends the packet in the output buffer.
    pub(super) fn send_spoken<I: PacketIo>(&mut self, hands: &mut Hands<I>, forward: Forward, len: usize) {
        let Hands { io, out, tally, sealed, .. } = hands;
        if let Some(packet) = out.get(..len) {
            self.send(io, tally, sealed, (forward.end, false), packet, forward.to);
        }
    }

    fn forward<I: PacketIo>(&mut self, hands: &mut Hands<I>, forward: Forward, packet: &[u8]) {
        self.send(
            &mut hands.io,
            &mut hands.tally,
            &mut hands.sealed,
            (forward.end, false),
            packet,
            forward.to,
        );
    }

    /// Sends from an end's RTP or RTCP port, encrypted if the end uses SRTP.
    fn send<I: PacketIo>(
        &mut self,
        io: &mut I,
        tally: &mut Tally,
        sealed: &mut [u8],
        (end, rtcp): (EndId, bool),
        packet: &[u8],
        to: SocketAddr,
    ) {
        let packet = match self.relay.is_encrypted(end) {
            false => Some(packet),
            true => self.relay.protect(end, packet, sealed).and_then(|len| sealed.get(..len)),
        };
        let socket = self.socket(Socket { slot: 0, end: end.0, rtcp });
        if let Some((packet, socket)) = packet.zip(socket) {
            send(io, tally, socket, packet, to);
        }
    }

    pub(super) fn send_reports<I: PacketIo>(&mut self, hands: &mut Hands<I>, now_us: u64) {
        let ntp = hands.clock.ntp();
        for end in (0..).map(EndId).take(self.ends.len()) {
            if let Some(rtcp) = self.relay.poll_rtcp(now_us, ntp, end, &mut hands.out) {
                self.send_rtcp(hands, rtcp);
            }
        }
    }

    /// Returns the media timeout event if it is due and has not been reported.
    pub(super) fn silence(&mut self, now_us: u64, limit_us: u64) -> Option<Event> {
        let since_us = self.relay.silent_since_us().map_or(0, |since| now_us.saturating_sub(since));
        if since_us < limit_us || self.relay.silent_since_us().is_none() {
            self.silence_told = false;
            return None;
        }
        (!self.silence_told).then_some(Event::Silent { session: self.shared.id, since_ms: since_us / 1000 })
    }

    /// Returns the event for an end that has been silent for another period.
    pub(super) fn end_silence(&mut self, now_us: u64, limit_us: u64) -> Option<Event> {
        self.periods_told.resize(self.ends.len(), 0);
        let (relay, session) = (&self.relay, self.shared.id);
        (0..).map(EndId).zip(&mut self.periods_told).find_map(|(end, told)| {
            let since_us = relay.end_silent_since_us(end).map_or(0, |since| now_us.saturating_sub(since));
            let periods = since_us / (limit_us / PERIODS).max(1);
            let is_news = periods > std::mem::replace(told, periods);
            is_news.then_some(Event::EndSilent { session, end, since_ms: since_us / 1000 })
        })
    }

    pub(super) fn counters(&self, now_us: u64) -> SessionCounters {
        let ends = (0..).map(EndId).take(self.ends.len());
        SessionCounters { ends: ends.filter_map(|end| self.relay.counters(now_us, end)).collect() }
    }

    pub(super) fn publish(&self, now_us: u64) {
        *lock(&self.shared.published) = self.counters(now_us);
    }

    fn send_rtcp<I: PacketIo>(&mut self, hands: &mut Hands<I>, rtcp: Rtcp) {
        let Hands { io, out, tally, sealed, .. } = hands;
        if let Some(packet) = out.get(..rtcp.len) {
            self.send(io, tally, sealed, (rtcp.end, !rtcp.muxed), packet, rtcp.to);
        }
    }
}

fn send<I: PacketIo>(io: &mut I, tally: &mut Tally, socket: &UdpSocket, packet: &[u8], to: SocketAddr) {
    if io.send(socket, packet, to) {
        tally.sent += 1;
        tally.sent_octets += packet.len() as u64;
    } else {
        tally.send_failed += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_names_its_socket() {
        let socket = Socket { slot: 70_000, end: 63, rtcp: true };
        assert_eq!(Socket::from_token(socket.token()), socket);
        let other = Socket { slot: 0, end: 0, rtcp: false };
        assert_eq!(Socket::from_token(other.token()), other);
    }
}
