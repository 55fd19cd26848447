//! Sends a line test's streams: silent G.711 in SRTP, with the size and rate of calls.

use super::{PACKET_US, STREAMS_MAX, TICK_US};
use crate::packet::{self, HEADER_LEN, Header};
use crate::srtp::{Keys, OVERHEAD, Srtp};

const PACKET_LEN: usize = HEADER_LEN + 160;
/// The streams are spread over this many slots of a packet time, so that they do not leave in one burst.
const SLOTS: u64 = 4;
const SLOT_US: u64 = PACKET_US / SLOTS;

/// The outgoing streams. Their SSRCs are 1, 2, and so on.
#[derive(Debug)]
pub struct Streams {
    keys: Keys,
    /// Each stream's context and next sequence number. One context tracks only a few SSRCs.
    streams: Vec<(Srtp, u16)>,
    next_slot: u64,
}

impl Streams {
    pub fn new(now_us: u64, keys: Keys) -> Streams {
        Streams { keys, streams: Vec::new(), next_slot: now_us / SLOT_US }
    }

    /// The time of the next packets.
    pub fn due_us(&self) -> u64 {
        self.next_slot * SLOT_US
    }

    /// Sends the packets that are due. A late sender skips its backlog and stamps the real time, so that the receiver
    /// blames the line for neither.
    pub fn send(&mut self, now_us: u64, calls: u32, send: &mut dyn FnMut(&[u8])) {
        let (calls, last_slot) = (calls.min(STREAMS_MAX), now_us / SLOT_US);
        while self.streams.len() < calls as usize {
            self.streams.push((Srtp::new(self.keys), 0));
        }
        let due = self.next_slot.max(last_slot.saturating_sub(SLOTS - 1))..=last_slot;
        self.next_slot = self.next_slot.max(last_slot + 1);
        let timestamp = u32::try_from(now_us / TICK_US % (1 << 32)).unwrap_or(0);
        let (mut plain, mut encrypted) = ([0xff; PACKET_LEN], [0; PACKET_LEN + OVERHEAD]);
        plain[0] = 0x80;
        for (ssrc, (srtp, sequence)) in (1..=calls).zip(&mut self.streams) {
            if due.clone().any(|slot| slot % SLOTS == u64::from(ssrc) % SLOTS) {
                let header = Header { marker: false, payload_type: 0, sequence: *sequence, timestamp, ssrc };
                packet::write(header, &mut plain);
                *sequence = sequence.wrapping_add(1);
                if let Some(packet) =
                    srtp.protect(&plain, &mut encrypted).and_then(|len| encrypted.get(..len))
                {
                    send(packet);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::line_test::{Load, Meter};
    use crate::srtp::Suite;

    #[test]
    fn each_call_sends_fifty_packets_a_second_and_a_stall_is_neither_loss_nor_jitter() {
        let keys = Keys::from_dtls(&[7; 60], Suite::AesCm80, true).unwrap();
        let (mut streams, mut meter) =
            (Streams::new(0, keys), Meter::new(0, Load { calls: 6, duration_ms: None }));
        for now_us in (0..3_000_000).step_by(1_000).filter(|us| !(2_000_000..2_500_000).contains(us)) {
            streams.send(now_us, 6, &mut |packet| {
                assert_eq!(packet.len(), 182);
                meter.receive(now_us, packet, true);
            });
        }
        let reading = meter.take(3_000_000).unwrap();
        assert_eq!((reading.lost, reading.jitter_us), (0, 0));
        assert!((450..=456).contains(&reading.packets), "{reading:?}");
    }
}
