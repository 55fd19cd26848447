//! Detects that the process was frozen (SIGSTOP, a paused VM) and prevents stale media from being sent.

use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;

use crate::clock::Clock;
use crate::rtp::io::PacketIo;

/// A delay this long indicates a freeze rather than CPU load.
const STALL_US: u64 = 500_000;

/// A [`PacketIo`] wrapper that sends nothing between a stall and the next [`StallDetector::check`].
///
/// Each check is compared with the previous one, so no stall goes unnoticed. One stale datagram can still be sent if
/// the process stops in the few instructions between the comparison and the system call.
pub(super) struct StallDetector<I> {
    io: I,
    clock: Arc<dyn Clock>,
    awake_us: u64,
}

impl<I> StallDetector<I> {
    pub(super) fn new(io: I, clock: Arc<dyn Clock>) -> Self {
        StallDetector { io, awake_us: clock.monotonic_us(), clock }
    }

    /// The time of the last check.
    pub(super) fn awake_us(&self) -> u64 {
        self.awake_us
    }

    /// Reads the clock. After a stall, returns the delay in microseconds. A sleep until `asleep_until_us` was intended.
    pub(super) fn check(&mut self, asleep_until_us: u64) -> Option<u64> {
        let due_us = self.awake_us.max(asleep_until_us);
        self.awake_us = self.clock.monotonic_us();
        Some(self.awake_us.saturating_sub(due_us)).filter(|late_us| *late_us >= STALL_US)
    }
}

impl<I: PacketIo> PacketIo for StallDetector<I> {
    fn receive(&mut self, socket: &UdpSocket, buffer: &mut [u8]) -> io::Result<Option<(usize, SocketAddr)>> {
        self.io.receive(socket, buffer)
    }

    fn send(&mut self, socket: &UdpSocket, packet: &[u8], to: SocketAddr) -> bool {
        self.clock.monotonic_us().saturating_sub(self.awake_us) < STALL_US && self.io.send(socket, packet, to)
    }

    fn flush(&mut self) {
        self.io.flush();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::ManualClock;
    use crate::rtp::io::OneByOne;

    #[test]
    fn the_current_datagram_is_not_sent_after_a_stall() {
        let clock = Arc::new(ManualClock::default());
        let mut detector = StallDetector::new(OneByOne, clock.clone());
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let to = socket.local_addr().unwrap();
        clock.advance_us(STALL_US - 1);
        assert!(detector.send(&socket, b"late", to));
        clock.advance_us(1);
        assert!(!detector.send(&socket, b"old", to));
        assert_eq!(detector.check(0), Some(STALL_US));
        assert!(detector.send(&socket, b"new", to));
    }

    #[test]
    fn an_intended_sleep_is_not_a_stall() {
        let clock = Arc::new(ManualClock::default());
        let mut detector = StallDetector::new(OneByOne, clock.clone());
        clock.advance_us(10 * STALL_US);
        assert_eq!([detector.check(10 * STALL_US), detector.check(0)], [None, None]);
    }
}
