//! An outgoing RTP stream, with its own SSRC and continuous sequence numbers and timestamps.
//!
//! For one source the rewrite adds constant offsets, so upstream loss and reordering stay visible to the receiver. When
//! the source changes (another end, another SSRC, a sequence restart), the offsets are recomputed: the stream continues
//! with the next sequence number, a timestamp advanced by the elapsed time, and the marker bit, as in a new talk spurt.

use crate::packet::Header;
use crate::plan::EndId;

/// The random initial values of a stream (RFC 3550 section 5.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StreamSeed {
    /// The local SSRC.
    pub ssrc: u32,
    /// First sequence number.
    pub sequence: u16,
    /// First timestamp.
    pub timestamp: u32,
}

/// How many packets each new owner of a call skips ahead: ten seconds, to allow for clock skew and overlapping streams.
const LEAD: u64 = 500;

/// The first sequence number for a call of this age on its `epoch`th owner. `random` is the same on all owners.
///
/// The result is ahead of what earlier owners have sent at 50 packets per second. Some phones (baresip 1.0) treat a new
/// stream with lower numbers as late packets, whatever its SSRC, and play nothing.
pub fn first_sequence(random: u128, age_ms: u64, epoch: u64) -> u16 {
    let base = u64::try_from(random % 0x7000).unwrap_or(0);
    let first = base.wrapping_add(age_ms / 20).wrapping_add(epoch.wrapping_mul(LEAD)) % 0x1_0000;
    // Never start just before a wrap: an SRTP receiver that loses the first packets would miss the rollover (RFC 3711
    // section 3.3.1).
    u16::try_from(first + LEAD / 2).and(u16::try_from(first)).unwrap_or(0)
}

/// The source of an outgoing stream's media.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Source {
    /// The end it was received on.
    pub end: EndId,
    /// The sender's SSRC.
    pub ssrc: u32,
}

/// Send statistics of one end since the session began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Sent {
    /// Packets.
    pub packets: u64,
    /// Octets in those packets, including headers.
    pub octets: u64,
    /// How often the stream's source changed.
    pub source_changes: u64,
}

/// The outgoing stream of one end.
#[derive(Debug, Clone)]
pub struct OutgoingStream {
    ssrc: u32,
    source: Option<Source>,
    sequence_offset: u16,
    timestamp_offset: u32,
    /// The highest sequence number sent and its timestamp. Initialized so that the first packet gets the seed's values.
    sequence: u16,
    timestamp: u32,
    /// When that packet was sent; `None` before the first packet.
    sent_us: Option<u64>,
    /// The timestamp step between the last two in-order packets, which is the packet duration.
    spacing: u32,
    /// The sequence numbers that were passed over, even if their packets came later.
    gaps: u64,
    counters: Sent,
}

impl OutgoingStream {
    /// A stream that has sent nothing yet.
    pub fn new(seed: StreamSeed) -> Self {
        Self {
            ssrc: seed.ssrc,
            source: None,
            sequence_offset: 0,
            timestamp_offset: 0,
            sequence: seed.sequence.wrapping_sub(1),
            timestamp: seed.timestamp,
            sent_us: None,
            spacing: 0,
            gaps: 0,
            counters: Sent::default(),
        }
    }

    /// Sets the first sequence number. Has no effect once a packet has been sent.
    pub fn begin_at(&mut self, sequence: u16) {
        if self.sent_us.is_none() {
            self.sequence = sequence.wrapping_sub(1);
        }
    }

    /// Goes on under another SSRC, with the same sequence numbers.
    pub fn change_ssrc(&mut self) {
        self.ssrc = self.ssrc.wrapping_add(0x9e37_79b9);
        self.source_restarted();
    }

    /// The local SSRC of this end.
    pub fn ssrc(&self) -> u32 {
        self.ssrc
    }

    /// The send statistics.
    pub fn counters(&self) -> Sent {
        self.counters
    }

    /// The packets that the receiver may count as lost although the path to it lost none.
    pub fn gaps(&self) -> u64 {
        self.gaps
    }

    /// When the last packet was sent.
    pub fn sent_us(&self) -> Option<u64> {
        self.sent_us
    }

    /// The current source.
    pub fn source(&self) -> Option<Source> {
        self.source
    }

    /// The RTP timestamp for `now_us`, for a sender report; `None` before the first packet.
    pub fn timestamp_at(&self, now_us: u64, clock_rate: u32) -> Option<u32> {
        let sent_us = self.sent_us?;
        Some(self.timestamp.wrapping_add(elapsed_ticks(sent_us, now_us, clock_rate)))
    }

    /// Maps an outgoing sequence number back to the current source's numbering, for NACKs (RFC 4585).
    pub fn source_sequence(&self, ours: u16) -> u16 {
        ours.wrapping_sub(self.sequence_offset)
    }

    /// Treats the next packet as coming from a new source, because its numbering has restarted.
    pub fn source_restarted(&mut self) {
        self.source = None;
    }

    /// Leaves no gap for a packet of the current source that is not sent, because the party would count it as lost.
    pub fn leave_out(&mut self, source: Source, header: Header) {
        let is_next = header.sequence.wrapping_add(self.sequence_offset) == self.sequence.wrapping_add(1);
        if self.source == Some(source) && is_next {
            self.sequence_offset = self.sequence_offset.wrapping_sub(1);
        }
    }

    /// Accounts for time that the last packets covered without advancing the timestamp, as those of a DTMF event do.
    pub fn skip(&mut self, ticks: u32) {
        self.timestamp = self.timestamp.wrapping_add(ticks);
    }

    /// Returns the outgoing header for a packet from `source`, with `payload_type`. `octets` is the packet's length.
    pub fn rewrite(
        &mut self,
        now_us: u64,
        source: Source,
        header: Header,
        payload_type: u8,
        clock_rate: u32,
        octets: usize,
    ) -> Header {
        let switched = self.source != Some(source);
        if switched {
            self.switch(now_us, source, header, clock_rate);
        }
        let sequence = header.sequence.wrapping_add(self.sequence_offset);
        let timestamp = header.timestamp.wrapping_add(self.timestamp_offset);
        self.record_highest(now_us, sequence, timestamp, switched);
        self.counters.packets += 1;
        self.counters.octets += octets as u64;
        let marker = header.marker || switched;
        Header { marker, payload_type, sequence, timestamp, ssrc: self.ssrc }
    }

    fn switch(&mut self, now_us: u64, source: Source, header: Header, clock_rate: u32) {
        let advance = match self.sent_us {
            Some(sent_us) => elapsed_ticks(sent_us, now_us, clock_rate).max(self.spacing).max(1),
            None => 0,
        };
        self.counters.source_changes += u64::from(self.sent_us.is_some());
        self.source = Some(source);
        self.sequence_offset = self.sequence.wrapping_add(1).wrapping_sub(header.sequence);
        self.timestamp_offset = self.timestamp.wrapping_add(advance).wrapping_sub(header.timestamp);
    }

    /// Records the highest packet sent, from which the next source continues.
    fn record_highest(&mut self, now_us: u64, sequence: u16, timestamp: u32, switched: bool) {
        let ahead = sequence.wrapping_sub(self.sequence).cast_signed();
        if ahead <= 0 && !switched {
            return;
        }
        self.gaps += u64::from(ahead.unsigned_abs().saturating_sub(1));
        let step = timestamp.wrapping_sub(self.timestamp);
        if ahead == 1 && !switched && step != 0 && step.cast_signed() > 0 {
            self.spacing = step;
        }
        self.sequence = sequence;
        self.timestamp = timestamp;
        self.sent_us = Some(now_us);
    }
}

fn elapsed_ticks(from_us: u64, to_us: u64, clock_rate: u32) -> u32 {
    let ticks = u128::from(to_us.saturating_sub(from_us)) * u128::from(clock_rate) / 1_000_000;
    // Timestamps wrap (RFC 3550 section 5.1), so the lower 32 bits are correct for any duration.
    u32::try_from(ticks & u128::from(u32::MAX)).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SEED: StreamSeed = StreamSeed { ssrc: 0xaaaa, sequence: 100, timestamp: 5000 };

    fn source(end: u32, ssrc: u32) -> Source {
        Source { end: EndId(end), ssrc }
    }

    fn send(
        stream: &mut OutgoingStream,
        ms: u64,
        from: Source,
        sequence: u16,
        timestamp: u32,
    ) -> (u16, u32, bool) {
        let header = Header { marker: false, payload_type: 8, sequence, timestamp, ssrc: from.ssrc };
        let out = stream.rewrite(ms * 1000, from, header, 8, 8000, 172);
        assert_eq!(out.ssrc, SEED.ssrc);
        (out.sequence, out.timestamp, out.marker)
    }

    #[test]
    fn the_first_packet_starts_at_the_seed_and_loss_and_order_stay_visible() {
        let mut out = OutgoingStream::new(SEED);
        let a = source(0, 1);
        assert_eq!(send(&mut out, 0, a, 65535, 1_000_000), (100, 5000, true));
        assert_eq!(send(&mut out, 20, a, 0, 1_000_160), (101, 5160, false));
        assert_eq!(send(&mut out, 60, a, 2, 1_000_480), (103, 5480, false));
        assert_eq!(send(&mut out, 61, a, 1, 1_000_320), (102, 5320, false));
        assert_eq!(send(&mut out, 80, a, 3, 1_000_640), (104, 5640, false));
    }

    #[test]
    fn another_source_continues_by_the_time_that_has_passed() {
        let mut out = OutgoingStream::new(SEED);
        send(&mut out, 0, source(0, 1), 7, 0);
        send(&mut out, 20, source(0, 1), 8, 160);
        assert_eq!(send(&mut out, 520, source(1, 9), 60000, 77), (102, 5160 + 4000, true));
        assert_eq!(send(&mut out, 540, source(1, 9), 60001, 237), (103, 5160 + 4160, false));
        assert_eq!(out.counters(), Sent { packets: 4, octets: 688, source_changes: 1 });
    }

    #[test]
    fn a_switch_at_the_same_moment_still_advances_by_one_packet() {
        let mut out = OutgoingStream::new(SEED);
        send(&mut out, 0, source(0, 1), 7, 0);
        send(&mut out, 20, source(0, 1), 8, 160);
        assert_eq!(send(&mut out, 20, source(0, 2), 1, 0), (102, 5320, true));
    }

    #[test]
    fn a_late_packet_does_not_change_where_the_next_source_continues() {
        let mut out = OutgoingStream::new(SEED);
        let a = source(0, 1);
        send(&mut out, 0, a, 7, 0);
        send(&mut out, 40, a, 9, 320);
        send(&mut out, 41, a, 8, 160);
        assert_eq!(send(&mut out, 60, source(1, 1), 1, 0), (103, 5000 + 320 + 160, true));
    }

    #[test]
    fn an_event_keeps_its_one_timestamp_over_all_its_packets() {
        // RFC 4733: a marker on the first packet, one timestamp, growing duration. The audio afterwards stays in step.
        let mut out = OutgoingStream::new(SEED);
        let a = source(0, 1);
        send(&mut out, 0, a, 1, 0);
        let event =
            |n: u16, marker| Header { marker, payload_type: 96, sequence: n, timestamp: 160, ssrc: 1 };
        let first = out.rewrite(20_000, a, event(2, true), 101, 8000, 16);
        let second = out.rewrite(40_000, a, event(3, false), 101, 8000, 16);
        assert_eq!((first.timestamp, first.marker, first.payload_type), (5160, true, 101));
        assert_eq!((second.timestamp, second.marker, second.sequence), (5160, false, 102));
        assert_eq!(send(&mut out, 60, a, 4, 480), (103, 5480, false));
    }

    #[test]
    fn an_outgoing_sequence_number_maps_back_to_the_source_numbering() {
        let mut out = OutgoingStream::new(SEED);
        send(&mut out, 0, source(0, 1), 65535, 0);
        assert_eq!(out.source_sequence(101), 0);
    }

    #[test]
    fn the_next_owner_begins_ahead_of_the_last_one_and_never_just_before_the_wrap() {
        for packets in (0..=u16::MAX).step_by(7) {
            let last = first_sequence(4711, 0, 1).wrapping_add(packets);
            let next = first_sequence(4711, u64::from(packets) * 20, 2);
            assert!((500..=750).contains(&next.wrapping_sub(last)) && next < 65_300, "{last}, then {next}");
        }
    }
}
