//! Follows the transit time of a party's audio packets, from which jitter and clock drift are derived.

use crate::packet::Header;

/// A larger change from one packet to the next is a timestamp jump or an outage, not jitter.
const JUMP_US: u64 = 400_000;
/// A larger step in the sequence numbers is loss only if it took time.
const STEP_MAX: u16 = 10;
/// Half of the shortest packet time.
const PACKET_MIN_US: u64 = 5_000;

/// The transit time, relative to that of the first packet.
#[derive(Debug, Default)]
pub(super) struct Transit {
    last: Option<(Header, u64)>,
    transit_us: i64,
    /// When the stream last had DTMF, comfort noise or a jump, which distort the jitter that a receiver reports.
    pub(super) disturbed_us: Option<u64>,
    /// The packet time, once two packets have arrived in order.
    pub(super) ptime_us: Option<i64>,
    second: Second,
}

/// The measurements since the last sample.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Second {
    /// The number of audio packets that followed on their predecessor.
    pub(super) packets: u64,
    /// The sum of their changes in transit time.
    variation_us: u64,
    /// Their lowest and highest transit time.
    range_us: Option<(i64, i64)>,
    /// The sequence numbers that the sender skipped.
    pub(super) skipped: u64,
    /// The timestamps have restarted, so the transit times cannot be compared with earlier ones.
    is_broken: bool,
}

impl Transit {
    pub(super) fn note(&mut self, now_us: u64, header: Header, clock_rate: u32, is_voice: bool) {
        if !is_voice {
            self.disturbed_us = Some(now_us);
            // The packet uses up a sequence number, but its timestamp says nothing.
            self.last.iter_mut().for_each(|(last, _)| last.sequence = header.sequence);
            return;
        }
        let Some((last, last_us)) = self.last.replace((header, now_us)) else { return };
        let waited_us = now_us.saturating_sub(last_us);
        if last.ssrc == header.ssrc {
            self.note_step(header.sequence.wrapping_sub(last.sequence), waited_us, header.marker);
        }
        let ticks = header.timestamp.wrapping_sub(last.timestamp).cast_signed();
        let sent_us = i64::from(ticks) * 1_000_000 / i64::from(clock_rate.max(1));
        let change_us = waited_us.cast_signed().saturating_sub(sent_us);
        let is_jump = last.ssrc != header.ssrc || change_us.unsigned_abs() >= JUMP_US;
        if is_jump {
            self.disturbed_us = Some(now_us);
        }
        // Some phones stop their RTP clock between talk spurts.
        match is_jump || header.marker || last.payload_type != header.payload_type {
            true => self.second.is_broken = true,
            false if header.sequence == last.sequence.wrapping_add(1) => {
                self.ptime_us = Some(sent_us);
                self.note_change(change_us);
            }
            false => self.note_change(change_us),
        }
    }

    fn note_step(&mut self, step: u16, waited_us: u64, is_talk_spurt: bool) {
        let is_large = step > STEP_MAX && step.cast_signed() > 0;
        if is_large && (is_talk_spurt || waited_us < u64::from(step) * PACKET_MIN_US) {
            self.second.skipped += u64::from(step - 1);
        }
    }

    fn note_change(&mut self, change_us: i64) {
        self.transit_us += change_us;
        let (low, high) = self.second.range_us.unwrap_or((self.transit_us, self.transit_us));
        self.second.range_us = Some((low.min(self.transit_us), high.max(self.transit_us)));
        self.second.variation_us += change_us.unsigned_abs();
        self.second.packets += 1;
    }

    /// Returns the measurements, and starts the next second.
    pub(super) fn take_second(&mut self) -> Second {
        std::mem::take(&mut self.second)
    }
}

impl Second {
    /// The mean change in transit time, which the interarrival jitter of RFC 3550 estimates.
    pub(super) fn jitter_us(&self) -> u64 {
        self.variation_us / self.packets.max(1)
    }

    /// The delay that a jitter buffer needed.
    pub(super) fn spread_us(&self) -> u64 {
        self.range_us.map_or(0, |(low, high)| high.abs_diff(low))
    }

    /// The lowest transit time, which queueing affects least.
    pub(super) fn floor_us(&self) -> Option<i64> {
        self.range_us.filter(|_| !self.is_broken).map(|(low, _)| low)
    }
}
