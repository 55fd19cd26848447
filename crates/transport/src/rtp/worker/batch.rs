//! Relays datagrams in batches: a worker reads them all, then relays them all, then sends them all.
//!
//! Each of the three steps then finds its code in the CPU's caches.

use std::collections::VecDeque;
use std::net::{SocketAddr, UdpSocket};
use std::ops::Range;

use rustix::event::epoll::Event as Ready;
use rustix::net::{RecvFlags, SendFlags, recvfrom, sendto};
use tandem_media::plan::EndId;
use tandem_media::relay::collector::{Arrival, SESSIONS_MIN};

use super::sockets::port_of;
use super::{NO_SLEEP, Socket, WAKE, Worker, WorkerSession};
use crate::rtp::lock;

/// Largest datagram that is relayed; a longer one is dropped.
pub(super) const DATAGRAM_MAX: usize = 4096;
/// The most datagrams that are read before the first of them is sent.
pub(super) const BATCH_MAX: usize = 64;

/// Datagrams in order, each with its local socket and its remote address. The memory is reused.
#[derive(Debug, Default)]
pub(super) struct Datagrams {
    octets: Vec<u8>,
    queue: VecDeque<(Socket, SocketAddr, Range<usize>)>,
}

impl Datagrams {
    pub(super) fn push(&mut self, socket: Socket, remote: SocketAddr, datagram: &[u8]) {
        if self.queue.is_empty() {
            self.octets.clear();
        }
        let start = self.octets.len();
        self.octets.extend_from_slice(datagram);
        self.queue.push_back((socket, remote, start..self.octets.len()));
    }

    fn pop(&mut self) -> Option<(Socket, SocketAddr, &mut [u8])> {
        let (socket, remote, range) = self.queue.pop_front()?;
        Some((socket, remote, self.octets.get_mut(range)?))
    }

    /// Drops all datagrams, and returns their number.
    pub(super) fn discard(&mut self) -> u64 {
        self.queue.drain(..).count() as u64
    }
}

impl Worker {
    /// Relays one datagram from each socket. A second one is rare and `epoll` is level-triggered, so another read would
    /// usually waste a system call.
    pub(super) fn relay_batch(&mut self, ready: &[Ready]) {
        let tokens = ready.iter().map(|event| event.data.u64()).filter(|token| *token != WAKE);
        tokens.for_each(|token| self.receive(token));
        // A process is stopped on its return from the kernel, so check the clock after the reads.
        self.check_stall(NO_SLEEP);
        self.relay_received();
    }

    fn receive(&mut self, token: u64) {
        let Some(at) = self.sockets.find(token) else {
            // A spare pair gets few datagrams before it is closed, so this lock is rare.
            return lock(&self.context.ports).discard(self.number, self.stall.awake_us(), port_of(token));
        };
        let Some(socket) = socket_at(&self.slots, at) else { return };
        let Ok((len, _, from)) = recvfrom(socket, self.buffer.as_mut_slice(), RecvFlags::empty()) else {
            return;
        };
        let tally = &mut self.resources.tally;
        tally.received += 1;
        tally.received_octets += len as u64;
        let from = from.and_then(|from| SocketAddr::try_from(from).ok());
        match from.zip(self.buffer.get(..len).filter(|_| len <= DATAGRAM_MAX)) {
            Some((from, datagram)) => self.inbox.push(at, from, datagram),
            None => tally.dropped += 1,
        }
    }

    /// Relays and sends what has been read. After a session's panic, a further call goes on with the next datagram.
    pub(super) fn relay_received(&mut self) {
        let now_us = self.stall.awake_us();
        while let Some((at, from, datagram)) = self.inbox.pop() {
            self.current = Some(at.slot);
            let Some(live) = self.slots.get_mut(at.slot).and_then(Option::as_mut) else { continue };
            if live.transcodes_g722 && self.g722_sessions >= SESSIONS_MIN {
                if let Some(plain) = live.unprotect(&mut self.resources, (at, from), datagram) {
                    let arrival =
                        Arrival { session: at.slot, end: EndId(at.end), at_us: now_us, via: (at, from) };
                    self.held.push(&live.relay, arrival, plain);
                    self.release_held_if_due(now_us);
                }
                continue;
            }
            live.relay(&mut self.resources, now_us, (at, from), datagram);
            if live.relay.has_events() {
                self.context.forward_events(live);
            }
        }
        self.current = None;
        self.flush();
    }

    /// Sends the queued datagrams. This must happen before the next command, which may give a slot to another session.
    pub(super) fn flush(&mut self) {
        let tally = &mut self.resources.tally;
        while let Some((at, to, datagram)) = self.resources.outbox.pop() {
            let at = Socket { ipv6: to.is_ipv6(), ..at };
            let Some(socket) = socket_at(&self.slots, at) else { continue };
            if !self.stall.has_stalled() && sendto(socket, datagram, SendFlags::empty(), &to).is_ok() {
                tally.sent += 1;
                tally.sent_octets += datagram.len() as u64;
            } else {
                tally.send_failed += 1;
            }
        }
    }
}

fn socket_at(slots: &[Option<WorkerSession>], at: Socket) -> Option<&UdpSocket> {
    slots.get(at.slot)?.as_ref()?.socket(at)
}
