//! Copies of the RTCP packets that the workers send and receive, for a capture server.

use std::net::SocketAddr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

use tandem_media::plan::EndId;

use super::{SessionId, lock};

/// The most packets that wait for the reader. Further ones are dropped.
const WAITING_MAX: usize = 8192;

/// One RTCP datagram, without SRTCP encryption.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TappedRtcp {
    pub at: SystemTime,
    pub session: SessionId,
    pub end: EndId,
    /// True if this node sent it, false if it received it.
    pub is_sent: bool,
    /// It used the end's RTP port (RFC 5761), and not the port above.
    pub is_muxed: bool,
    pub remote: SocketAddr,
    pub bytes: Vec<u8>,
}

/// The packets that wait for the reader. The tap starts closed, and then costs one atomic read per RTCP packet.
#[derive(Debug, Default)]
pub struct RtcpTap {
    is_open: AtomicBool,
    /// The packets, and the number of those that were dropped.
    waiting: Mutex<(Vec<TappedRtcp>, u64)>,
}

impl RtcpTap {
    pub fn set_open(&self, is_open: bool) {
        self.is_open.store(is_open, Ordering::Relaxed);
    }

    /// Removes and returns the waiting packets, and the number of packets dropped since the last call.
    pub fn take(&self) -> (Vec<TappedRtcp>, u64) {
        std::mem::take(&mut *lock(&self.waiting))
    }

    pub(super) fn copy(
        &self,
        (session, end): (SessionId, EndId),
        is_sent: bool,
        (remote, is_muxed): (SocketAddr, bool),
        bytes: &[u8],
    ) {
        if !self.is_open.load(Ordering::Relaxed) {
            return;
        }
        let (at, bytes) = (SystemTime::now(), bytes.to_vec());
        let (packets, dropped) = &mut *lock(&self.waiting);
        if packets.len() < WAITING_MAX {
            packets.push(TappedRtcp { at, session, end, is_sent, is_muxed, remote, bytes });
        } else {
            *dropped += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_open_tap_keeps_packets_and_it_counts_those_beyond_its_limit() {
        let tap = RtcpTap::default();
        let copy = || tap.copy((SessionId(1), EndId(0)), true, (([127, 0, 0, 1], 9).into(), false), b"x");
        copy();
        assert_eq!(tap.take(), (Vec::new(), 0));
        tap.set_open(true);
        (0..WAITING_MAX + 2).for_each(|_| copy());
        let (packets, dropped) = tap.take();
        assert_eq!((packets.len(), dropped), (WAITING_MAX, 2));
    }
}
