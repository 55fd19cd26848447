//! An incoming RTP stream: the current SSRC and the reception statistics of RFC 3550.

use super::sequence::{Sequence, SequenceStatus};
use crate::packet::Header;

/// A new SSRC takes over at once when the current one has been quiet for this long.
const QUIET_US: u64 = 100_000;
/// A larger change in transit time is treated as a jump of the sender's clock, not as jitter.
const TRANSIT_STEP_US: i64 = 1_000_000;

/// Reception statistics of one end since the session began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Received {
    /// Packets accepted, excluding duplicates.
    pub packets: u64,
    /// Octets in those packets, including headers.
    pub octets: u64,
    /// Expected and not received (A.3); late packets are not lost.
    pub lost: u64,
    /// Seen more than once.
    pub duplicates: u64,
    /// Packets that arrived out of order.
    pub reordered: u64,
    /// Arrival time of the first packet.
    pub first_us: Option<u64>,
    /// Current interarrival jitter (A.8).
    pub jitter_us: u64,
    /// The highest jitter seen.
    pub jitter_max_us: u64,
    /// The longest gap between packets, excluding hold and silence that the sender ends with a marker bit.
    pub longest_gap_ms: u64,
    /// How often the sender changed its SSRC or restarted its sequence numbers.
    pub ssrc_changes: u64,
    /// Packets dropped for an unexpected sequence number or SSRC.
    pub out_of_bounds: u64,
}

/// The incoming stream of one end.
#[derive(Debug, Clone, Default)]
pub struct IncomingStream {
    current: Option<Current>,
    candidate: Option<Candidate>,
    /// The next packet may come from a different sender.
    is_redirected: bool,
    counters: Received,
    /// Packets lost before the last SSRC change or restart.
    lost_before: u64,
    last_arrival_us: Option<u64>,
    /// The party need not send, as on hold.
    may_be_silent: bool,
    /// The last arrival, if the party has had to send ever since.
    gap_since_us: Option<u64>,
    /// Jitter in 1/16 us (A.8).
    jitter_x16: u64,
}

#[derive(Debug, Clone)]
struct Current {
    ssrc: u32,
    sequence: Sequence,
    /// Packets since the last SSRC change or restart.
    packets: u64,
    /// Packets that the relay has discarded on purpose since the last in-order packet.
    discarded: u64,
    /// Arrival time and timestamp of the last in-order packet.
    arrival_us: u64,
    timestamp: u32,
    clock_rate: u32,
}

/// A new SSRC on probation after its first packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Candidate {
    ssrc: u32,
    next: u16,
}

/// The inputs for a reception report block (RFC 3550 section 6.4.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Reception {
    pub(crate) ssrc: u32,
    pub(crate) expected: u64,
    pub(crate) received: u64,
    pub(crate) highest_sequence: u32,
    pub(crate) jitter_ticks: u32,
}

impl IncomingStream {
    /// Records a packet of `octets` octets that arrived at `now_us`. `clock_rate` is that of its payload type.
    pub fn receive(&mut self, now_us: u64, header: Header, octets: usize, clock_rate: u32) -> SequenceStatus {
        let status = self.classify(now_us, header);
        match status {
            SequenceStatus::OutOfBounds => self.counters.out_of_bounds += 1,
            SequenceStatus::Duplicate => self.counters.duplicates += 1,
            SequenceStatus::Late => {
                self.counters.reordered += 1;
                self.count(now_us, octets, false);
            }
            SequenceStatus::Next => {
                self.count(now_us, octets, header.marker);
                self.update_jitter(now_us, header, clock_rate);
            }
            SequenceStatus::First | SequenceStatus::Restarted => {
                self.begin(now_us, header, clock_rate);
                self.count(now_us, octets, header.marker);
            }
        }
        status
    }

    /// Notes that the party's address has changed. A different sender may reuse the SSRC, and its packets are not
    /// duplicates.
    pub(crate) fn redirect(&mut self) {
        self.is_redirected = true;
    }

    /// Notes that the party may not send for now, so the following pause does not count as a gap.
    pub fn pause(&mut self) {
        (self.last_arrival_us, self.gap_since_us) = (None, None);
    }

    /// Sets whether the party has to send. Only then does its silence count as a gap.
    pub(crate) fn expect_audio(&mut self, is_expected: bool) {
        self.may_be_silent = !is_expected;
        self.gap_since_us = self.gap_since_us.filter(|_| is_expected);
    }

    /// Notes a packet that the relay discards on purpose, so that its sequence number does not count as lost.
    pub(crate) fn discard(&mut self, header: Header) {
        if let Some(current) = self.current.as_mut().filter(|current| current.ssrc == header.ssrc) {
            current.discarded += 1;
        }
    }

    /// The statistics at `now_us`, including a gap that is still in progress.
    pub fn counters(&self, now_us: u64) -> Received {
        let open_gap_ms = self.gap_since_us.map_or(0, |last| now_us.saturating_sub(last) / 1000);
        let lost = self.lost_before + self.current.as_ref().map_or(0, Current::lost);
        let longest_gap_ms = self.counters.longest_gap_ms.max(open_gap_ms);
        Received { lost, longest_gap_ms, jitter_us: self.jitter_x16 / 16, ..self.counters }
    }

    /// The SSRC that is current.
    pub fn ssrc(&self) -> Option<u32> {
        self.current.as_ref().map(|current| current.ssrc)
    }

    /// Whether a packet continues the current stream: same SSRC and a sequence number slightly ahead.
    pub fn continues(&self, header: Header) -> bool {
        self.current.as_ref().is_some_and(|current| {
            let mut sequence = current.sequence.clone();
            current.ssrc == header.ssrc && sequence.update(header.sequence) == SequenceStatus::Next
        })
    }

    pub(crate) fn reception(&self) -> Option<Reception> {
        self.current.as_ref().map(|current| Reception {
            ssrc: current.ssrc,
            expected: current.sequence.expected(),
            received: current.packets,
            highest_sequence: current.sequence.highest_u32(),
            jitter_ticks: ticks(self.jitter_x16 / 16, current.clock_rate),
        })
    }

    fn classify(&mut self, now_us: u64, header: Header) -> SequenceStatus {
        let is_another = std::mem::take(&mut self.is_redirected) && !self.continues(header);
        let Some(current) = self.current.as_mut().filter(|_| !is_another) else {
            return SequenceStatus::First;
        };
        if current.ssrc == header.ssrc {
            self.candidate = None;
            return current.advance(header.sequence);
        }
        let offered = Candidate { ssrc: header.ssrc, next: header.sequence };
        let quiet = self.last_arrival_us.is_none_or(|last| now_us.saturating_sub(last) > QUIET_US);
        if quiet || self.candidate == Some(offered) {
            self.counters.ssrc_changes += 1;
            return SequenceStatus::First;
        }
        self.candidate = Some(Candidate { next: header.sequence.wrapping_add(1), ..offered });
        SequenceStatus::OutOfBounds
    }

    fn begin(&mut self, now_us: u64, header: Header, clock_rate: u32) {
        if let Some(ended) = self.current.take() {
            self.lost_before += ended.lost();
            self.counters.ssrc_changes += u64::from(ended.ssrc == header.ssrc);
        }
        self.candidate = None;
        self.current = Some(Current {
            ssrc: header.ssrc,
            sequence: Sequence::new(header.sequence),
            packets: 0,
            discarded: 0,
            arrival_us: now_us,
            timestamp: header.timestamp,
            clock_rate,
        });
    }

    fn count(&mut self, now_us: u64, octets: usize, after_silence: bool) {
        if let Some(current) = &mut self.current {
            current.packets += 1;
        }
        self.counters.first_us.get_or_insert(now_us);
        self.counters.packets += 1;
        self.counters.octets += octets as u64;
        if let Some(last) = self.gap_since_us.filter(|_| !after_silence) {
            let gap_ms = now_us.saturating_sub(last) / 1000;
            self.counters.longest_gap_ms = self.counters.longest_gap_ms.max(gap_ms);
        }
        self.last_arrival_us = Some(now_us);
        self.gap_since_us = (!self.may_be_silent).then_some(now_us);
    }

    /// Appendix A.8, in microseconds instead of clock ticks. Packets that repeat the previous timestamp (RFC 4733
    /// events, video frames) carry no information about transit time.
    fn update_jitter(&mut self, now_us: u64, header: Header, clock_rate: u32) {
        let Some(current) = &mut self.current else { return };
        let timestamp_delta = header.timestamp.wrapping_sub(current.timestamp).cast_signed();
        if timestamp_delta == 0 {
            return;
        }
        let sent_us = i64::from(timestamp_delta) * 1_000_000 / i64::from(clock_rate.max(1));
        let arrived_us = i64::try_from(now_us.saturating_sub(current.arrival_us)).unwrap_or(i64::MAX);
        let same_clock = current.clock_rate == clock_rate;
        current.arrival_us = now_us;
        current.timestamp = header.timestamp;
        current.clock_rate = clock_rate;
        let difference = arrived_us.saturating_sub(sent_us).saturating_abs();
        if difference < TRANSIT_STEP_US && same_clock {
            self.jitter_x16 = self.jitter_x16 + difference.unsigned_abs() - ((self.jitter_x16 + 8) >> 4);
            self.counters.jitter_max_us = self.counters.jitter_max_us.max(self.jitter_x16 / 16);
        }
    }
}

impl Current {
    /// Classifies a packet. Discarded packets fill the sequence numbers that it skips.
    fn advance(&mut self, sequence: u16) -> SequenceStatus {
        let before = self.sequence.expected();
        let status = self.sequence.update(sequence);
        if status == SequenceStatus::Next {
            let skipped = self.sequence.expected() - before - 1;
            self.packets += std::mem::take(&mut self.discarded).min(skipped);
        }
        status
    }

    fn lost(&self) -> u64 {
        self.sequence.expected().saturating_sub(self.packets)
    }
}

/// Converts microseconds to clock ticks.
fn ticks(us: u64, clock_rate: u32) -> u32 {
    u32::try_from(us.saturating_mul(u64::from(clock_rate)) / 1_000_000).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(ssrc: u32, sequence: u16) -> Header {
        Header { marker: false, payload_type: 8, sequence, timestamp: u32::from(sequence) * 160, ssrc }
    }

    fn feed(stream: &mut IncomingStream, packets: &[(u64, u32, u16)]) -> Vec<SequenceStatus> {
        packets.iter().map(|(ms, ssrc, n)| stream.receive(ms * 1000, header(*ssrc, *n), 172, 8000)).collect()
    }

    #[test]
    fn a_clean_stream_counts_packets_and_nothing_else() {
        let mut stream = IncomingStream::default();
        feed(&mut stream, &[(0, 1, 10), (20, 1, 11), (40, 1, 12)]);
        let expected = Received {
            packets: 3,
            octets: 516,
            first_us: Some(0),
            longest_gap_ms: 20,
            ..Received::default()
        };
        assert_eq!(stream.counters(40_000), expected);
    }

    #[test]
    fn lost_reordered_and_duplicate_packets_are_counted_separately() {
        let mut stream = IncomingStream::default();
        feed(&mut stream, &[(0, 1, 1), (20, 1, 2), (60, 1, 4), (61, 1, 3), (61, 1, 3), (120, 1, 7)]);
        let counters = stream.counters(120_000);
        assert_eq!((counters.packets, counters.lost, counters.reordered, counters.duplicates), (5, 2, 1, 1));
        assert_eq!(counters.longest_gap_ms, 59);
    }

    #[test]
    fn jitter_is_the_running_sixteenth_of_rfc_3550() {
        let mut stream = IncomingStream::default();
        feed(&mut stream, &[(0, 1, 1), (36, 1, 2), (40, 1, 3)]);
        // 16 ms early and late: (0 + 16000)/16 = 1000, then 1000 + (16000 - 1000)/16 = 1937.
        assert_eq!(stream.counters(40_000).jitter_us, 1937);
    }

    #[test]
    fn a_new_ssrc_takes_over_only_after_two_packets_in_sequence() {
        let mut stream = IncomingStream::default();
        let statuses = feed(&mut stream, &[(0, 1, 1), (5, 2, 70), (20, 1, 2), (25, 2, 71), (30, 2, 72)]);
        use SequenceStatus::*;
        assert_eq!(statuses, [First, OutOfBounds, Next, OutOfBounds, First]);
        let counters = stream.counters(30_000);
        assert_eq!((counters.ssrc_changes, counters.out_of_bounds, counters.packets), (1, 2, 3));
        assert_eq!(stream.ssrc(), Some(2));
    }

    #[test]
    fn a_new_ssrc_after_a_pause_takes_over_at_once() {
        let mut stream = IncomingStream::default();
        assert_eq!(
            feed(&mut stream, &[(0, 1, 1), (101, 2, 70)]),
            [SequenceStatus::First, SequenceStatus::First]
        );
    }

    #[test]
    fn the_loss_count_survives_a_sequence_restart() {
        let mut stream = IncomingStream::default();
        feed(&mut stream, &[(0, 1, 1), (40, 1, 3), (60, 1, 9000), (80, 1, 9001), (120, 1, 9003)]);
        let counters = stream.counters(120_000);
        assert_eq!((counters.lost, counters.ssrc_changes), (2, 1));
    }

    #[test]
    fn marked_silence_and_hold_are_not_gaps_but_an_ongoing_gap_counts() {
        let mut stream = IncomingStream::default();
        feed(&mut stream, &[(0, 1, 1)]);
        stream.receive(900_000, Header { marker: true, ..header(1, 2) }, 172, 8000);
        assert_eq!(stream.counters(900_000).longest_gap_ms, 0);
        assert_eq!(stream.counters(950_000).longest_gap_ms, 50);
        stream.pause();
        feed(&mut stream, &[(5000, 1, 3)]);
        assert_eq!(stream.counters(5_000_000).longest_gap_ms, 0);
    }

    #[test]
    fn a_new_sender_that_reuses_ssrc_and_sequence_numbers_is_accepted_at_once() {
        let header = |sequence| Header { marker: false, payload_type: 0, sequence, timestamp: 0, ssrc: 7 };
        let mut stream = IncomingStream::default();
        for _sender in 0..2 {
            stream.redirect();
            let statuses = [0, 1, 1].map(|sequence| stream.receive(0, header(sequence), 172, 8_000));
            assert_eq!(statuses, [SequenceStatus::First, SequenceStatus::Next, SequenceStatus::Duplicate]);
        }
    }
}
