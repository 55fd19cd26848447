//! Regroups the 20 ms frames that Tandem generates into the packet time that a party asked for (`a=ptime`).
//!
//! This applies to G.711 and G.722, which have one octet for each tick of the RTP clock, and to G.729, which has one for
//! eight. Every Opus receiver accepts 20 ms.

use crate::codec::ENCODED_MAX;
use crate::plan::EndId;
use crate::processor::FRAME;

const OCTETS_PER_MS: usize = 8;

#[derive(Debug)]
pub(super) struct Packetizer {
    /// The payload length of a packet of G.711.
    octets: usize,
    buffer: Vec<u8>,
    /// The source and number of the frame that continues the buffer.
    next: Option<(EndId, u32)>,
    sequence: u16,
}

/// A full packet.
pub(super) struct Packet {
    pub(super) sequence: u16,
    pub(super) timestamp: u32,
    pub(super) payload: [u8; ENCODED_MAX],
    pub(super) len: usize,
}

/// The sequence numbers of generated frames. A pause leaves no gap in them, which the party would count as loss (RFC
/// 3551 section 4.1).
#[derive(Debug, Default)]
pub(super) struct FrameSequence {
    next: Option<(EndId, u32)>,
    /// The frames of all pauses so far.
    skipped: u32,
}

impl FrameSequence {
    /// A frame's sequence number, and whether it follows a pause.
    pub(super) fn push(&mut self, (source, number): (EndId, u32)) -> (u16, bool) {
        let expected =
            self.next.replace((source, number.wrapping_add(1))).filter(|(known, _)| *known == source);
        let pause =
            expected.map(|(_, next)| number.wrapping_sub(next)).filter(|pause| pause.cast_signed() > 0);
        self.skipped = self.skipped.wrapping_add(pause.unwrap_or(0));
        let [.., high, low] = number.wrapping_sub(self.skipped).to_be_bytes();
        (u16::from_be_bytes([high, low]), pause.is_some())
    }
}

impl Packetizer {
    /// The state under a new plan. Returns `None` where frames are sent as they are: up to 20 ms, and above 60 ms.
    pub(super) fn planned(before: Option<Box<Self>>, ptime_ms: Option<u16>) -> Option<Box<Self>> {
        let octets = usize::from(ptime_ms?) * OCTETS_PER_MS;
        if !(FRAME + 1..=ENCODED_MAX).contains(&octets) {
            return None;
        }
        let new =
            || Packetizer { octets, buffer: Vec::with_capacity(octets + FRAME), next: None, sequence: 0 };
        Some(before.filter(|before| before.octets == octets).unwrap_or_else(|| Box::new(new())))
    }

    pub(super) fn octets(&self) -> usize {
        self.octets
    }

    /// Adds a frame, and returns the packet that it completes. A gap or another source discards a partial packet.
    pub(super) fn push(&mut self, (source, number): (EndId, u32), frame: &[u8]) -> Option<Packet> {
        let following = number.wrapping_add(1);
        if self.next.replace((source, following)) != Some((source, number)) {
            self.buffer.clear();
        }
        let ticks_per_octet = FRAME.checked_div(frame.len())?;
        // G.729 comes in frames of 10 ms.
        let len =
            if ticks_per_octet > 1 { self.octets / (FRAME / 2) * (frame.len() / 2) } else { self.octets };
        self.buffer.extend(frame);
        let mut payload = [0; ENCODED_MAX];
        payload.get_mut(..len)?.copy_from_slice(self.buffer.get(..len)?);
        let end = following.wrapping_mul(u32::try_from(FRAME).ok()?);
        let timestamp = end.wrapping_sub(u32::try_from(self.buffer.len() * ticks_per_octet).ok()?);
        self.buffer.drain(..len);
        self.sequence = self.sequence.wrapping_add(1);
        Some(Packet { sequence: self.sequence, timestamp, payload, len })
    }
}
