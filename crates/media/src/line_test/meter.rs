//! Measures the loss and jitter of a line test's incoming streams. SRTP leaves the headers readable.

use std::cmp::Reverse;

use super::{Load, PACKET_US, SETTLE_MS, STREAMS_MAX, TICK_US};
use crate::packet;

/// The shortest interval that gives a reading.
const READING_US_MIN: u64 = 1_000_000;
/// A stream that has been silent for more than this many packets counts them as lost, without waiting for the next one.
const SILENT_PACKETS: u64 = 50;

/// The measurements of one direction in one interval.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reading {
    pub calls: u32,
    pub duration_ms: u64,
    pub packets: u64,
    pub lost: u64,
    /// The mean difference of transit times between consecutive packets, which RFC 3550 estimates as jitter.
    pub jitter_us: u64,
}

/// The counters of the current interval.
#[derive(Debug, Default)]
pub struct Meter {
    calls: u32,
    from_us: u64,
    until_us: u64,
    sources: Vec<Source>,
    deviation_us: u64,
    deviations: u64,
}

#[derive(Debug)]
struct Source {
    ssrc: u32,
    highest: u16,
    expected: u64,
    packets: u64,
    heard_us: u64,
    /// The RTP timestamp of the packet at `heard_us`, if that arrival time is exact.
    timestamp: Option<u32>,
}

impl Meter {
    /// Starts to measure a load, once the line has settled.
    pub fn new(now_us: u64, load: Load) -> Meter {
        let from_us = now_us + SETTLE_MS * 1_000;
        let until_us =
            load.duration_ms.map_or(u64::MAX, |ms| from_us.saturating_add(ms.saturating_mul(1_000)));
        Meter { calls: load.calls.min(STREAMS_MAX), from_us, until_us, ..Meter::default() }
    }

    /// The calls to send. The load outlasts the interval a little, because the peer's interval may end later.
    pub fn calls(&self, now_us: u64) -> u32 {
        if now_us.saturating_sub(SETTLE_MS * 1_000) > self.until_us { 1 } else { self.calls }
    }

    /// Counts a packet. One that waited for a stalled receiver is not `is_timely`, and adds nothing to the jitter.
    pub fn receive(&mut self, now_us: u64, datagram: &[u8], is_timely: bool) {
        let is_counted = (self.from_us..=self.until_us).contains(&now_us) && !packet::is_rtcp(datagram);
        let Some(header) = packet::read(datagram).filter(|_| is_counted) else { return };
        let timestamp = is_timely.then_some(header.timestamp);
        let Some(source) = self.sources.iter_mut().find(|source| source.ssrc == header.ssrc) else {
            if self.sources.len() < STREAMS_MAX as usize {
                let (ssrc, highest) = (header.ssrc, header.sequence);
                self.sources.push(Source {
                    ssrc,
                    highest,
                    expected: 1,
                    packets: 1,
                    heard_us: now_us,
                    timestamp,
                });
            }
            return;
        };
        if let Some(deviation_us) = source.count(now_us, header.sequence, timestamp) {
            self.deviation_us += deviation_us;
            self.deviations += 1;
        }
    }

    /// Ends the interval and starts the next. `None` if it is too short.
    pub fn take(&mut self, now_us: u64) -> Option<Reading> {
        let end_us = now_us.min(self.until_us);
        let length_us = end_us.checked_sub(self.from_us).filter(|us| *us >= READING_US_MIN)?;
        // Late packets of an earlier, larger load are not part of this one.
        self.sources.sort_by_key(|source| Reverse(source.heard_us));
        self.sources.truncate(self.calls as usize);
        let unheard = u64::from(self.calls).saturating_sub(self.sources.len() as u64);
        let (mut packets, mut lost) = (0, unheard * (length_us / PACKET_US));
        for source in &mut self.sources {
            source.expect_until(end_us);
            packets += source.packets;
            lost += source.expected.saturating_sub(source.packets);
            (source.packets, source.expected) = (0, 0);
        }
        let jitter_us = self.deviation_us / self.deviations.max(1);
        (self.from_us, self.deviation_us, self.deviations) = (end_us, 0, 0);
        Some(Reading { calls: self.calls, duration_ms: length_us / 1_000, packets, lost, jitter_us })
    }
}

impl Source {
    /// Counts a packet, and returns how much its transit time differs from the previous packet's.
    fn count(&mut self, now_us: u64, sequence: u16, timestamp: Option<u32>) -> Option<u64> {
        let ahead = sequence.wrapping_sub(self.highest);
        if ahead < 1 << 15 {
            self.highest = sequence;
            self.expected += u64::from(ahead);
        }
        self.packets += u64::from(ahead != 0);
        let waited_us = now_us.saturating_sub(std::mem::replace(&mut self.heard_us, now_us));
        let previous = std::mem::replace(&mut self.timestamp, timestamp);
        let ticks = timestamp?.wrapping_sub(previous?);
        Some(match ticks < 1 << 31 {
            true => waited_us.abs_diff(u64::from(ticks) * TICK_US),
            false => waited_us + u64::from(ticks.wrapping_neg()) * TICK_US,
        })
    }

    /// Expects the packets of a long silence, so that an outage counts in the interval in which it happens.
    fn expect_until(&mut self, end_us: u64) {
        let silent = end_us.saturating_sub(self.heard_us) / PACKET_US;
        if silent > SILENT_PACKETS {
            self.highest = self.highest.wrapping_add(u16::try_from(silent % (1 << 16)).unwrap_or(0));
            self.expected += silent;
            self.heard_us += silent * PACKET_US;
            self.timestamp = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packet::Header;

    const STEADY: Load = Load { calls: 1, duration_ms: None };

    /// Delivers the packets with these numbers, which are sent every 20 ms from the end of the settling time.
    fn deliver(
        meter: &mut Meter,
        numbers: impl Iterator<Item = u16>,
        delay_us: fn(u16) -> u64,
        is_timely: bool,
    ) {
        for nth in numbers {
            let (sequence, timestamp) = (nth.wrapping_add(65_500), u32::from(nth) * 160);
            let header = Header { marker: false, payload_type: 0, sequence, timestamp, ssrc: 7 };
            let at_us = 1_000_000 + u64::from(nth) * PACKET_US + delay_us(nth);
            meter.receive(at_us, &packet::tests::packet(header), is_timely);
        }
    }

    #[test]
    fn loss_and_jitter_are_measured_across_a_sequence_wrap() {
        let mut meter = Meter::new(0, STEADY);
        deliver(&mut meter, (0..100).filter(|nth| nth % 10 != 5), |_| 0, true);
        assert_eq!(meter.take(1_500_000), None);
        let lossy = Reading { calls: 1, duration_ms: 2_000, packets: 90, lost: 10, jitter_us: 0 };
        assert_eq!(meter.take(3_000_000), Some(lossy));
        deliver(&mut meter, 100..200, |nth| u64::from((nth + 1) % 2) * 8_000, true);
        assert_eq!(meter.take(5_000_000), Some(Reading { packets: 100, lost: 0, jitter_us: 8_000, ..lossy }));
    }

    #[test]
    fn a_stalled_receiver_adds_no_jitter() {
        let mut meter = Meter::new(0, STEADY);
        deliver(&mut meter, 0..100, |nth| u64::from(nth % 2) * 8_000, false);
        assert_eq!(meter.take(3_000_000).map(|reading| (reading.packets, reading.jitter_us)), Some((100, 0)));
    }

    #[test]
    fn an_outage_is_counted_once_and_in_its_own_interval() {
        let mut meter = Meter::new(0, STEADY);
        deliver(&mut meter, 0..20, |_| 0, true);
        assert_eq!(meter.take(2_990_000).map(|reading| (reading.packets, reading.lost)), Some((20, 80)));
        deliver(&mut meter, 110..200, |_| 0, true);
        assert_eq!(meter.take(4_990_000).map(|reading| (reading.packets, reading.lost)), Some((90, 10)));
    }

    #[test]
    fn a_step_counts_an_unheard_stream_as_lost_and_ends_by_itself() {
        let mut meter = Meter::new(0, Load { calls: 2, duration_ms: Some(2_000) });
        deliver(&mut meter, 0..150, |_| 1, true);
        assert_eq!((meter.calls(3_900_000), meter.calls(4_100_000)), (2, 1));
        assert_eq!(meter.take(9_000_000).map(|reading| (reading.packets, reading.lost)), Some((100, 100)));
        assert_eq!(meter.take(19_000_000), None);
    }
}
