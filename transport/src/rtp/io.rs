//! Datagram I/O behind a trait, so that alternatives (batched system calls, a shared socket) can be benchmarked.

use std::io::{self, ErrorKind};
use std::net::{SocketAddr, UdpSocket};

/// Largest datagram that is relayed; a longer one is dropped.
pub(super) const DATAGRAM_MAX: usize = 4096;

/// Reads and writes datagrams.
pub(super) trait PacketIo {
    /// Reads one datagram, or returns `None` if none is waiting. A datagram that overflows the buffer is reported as
    /// longer than [`DATAGRAM_MAX`].
    fn receive(&mut self, socket: &UdpSocket, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>>;
    /// Sends one datagram. It may be buffered until [`PacketIo::flush`].
    fn send(&mut self, socket: &UdpSocket, packet: &[u8], to: SocketAddr) -> bool;
    /// Sends any buffered datagrams.
    fn flush(&mut self);
}

/// One system call for each datagram.
#[derive(Debug, Default)]
pub(super) struct OneByOne;

impl PacketIo for OneByOne {
    fn receive(&mut self, socket: &UdpSocket, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        match socket.recv_from(buffer) {
            Ok(received) => Ok(Some(received)),
            Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn send(&mut self, socket: &UdpSocket, packet: &[u8], to: SocketAddr) -> bool {
        socket.send_to(packet, to).is_ok()
    }

    fn flush(&mut self) {}
}
