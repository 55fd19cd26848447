//! Classifies the sequence numbers of one incoming stream as next, late, duplicate or out of bounds. Follows RFC 3550
//! appendix A.1, but adds a window for duplicates and has no probation for the first packet.

/// A forward jump of at least this size is a restart, not loss (A.1 `MAX_DROPOUT`).
pub(crate) const DROPOUT_MAX: u16 = 3000;
/// How far behind a packet may be and still belong to the stream (A.1 `MAX_MISORDER`; also the window size).
const MISORDER_MAX: u64 = 64;

/// The position of a packet relative to its stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SequenceStatus {
    /// The first packet of the stream or of a new SSRC.
    First,
    /// In order, perhaps after a gap.
    Next,
    /// Late, and not seen before.
    Late,
    /// Seen before.
    Duplicate,
    /// Far from the expected sequence number, or from another SSRC while the current one is active. The packet is
    /// dropped (A.1: a restart takes two packets in sequence).
    OutOfBounds,
    /// The second packet in sequence after a jump: the sender has restarted.
    Restarted,
}

/// The sequence state of one SSRC.
#[derive(Debug, Clone)]
pub(crate) struct Sequence {
    /// Extended highest sequence number: cycles in the upper bits.
    highest: u64,
    /// Extended first sequence number.
    base: u64,
    /// Bit n: `highest - n` was received.
    window: u64,
    /// The sequence number that would confirm a jump as a restart (A.1 `bad_seq`).
    restart_at: Option<u16>,
}

impl Sequence {
    pub(crate) fn new(first: u16) -> Self {
        // Start one cycle up, so that a packet from before the first one does not underflow.
        let base = 0x1_0000 + u64::from(first);
        Self { highest: base, base, window: 1, restart_at: None }
    }

    /// The extended highest sequence number for a report block.
    pub(crate) fn highest_u32(&self) -> u32 {
        u32::try_from((self.highest - 0x1_0000) & 0xffff_ffff).unwrap_or(u32::MAX)
    }

    /// The number of packets expected so far (A.3).
    pub(crate) fn expected(&self) -> u64 {
        self.highest - self.base + 1
    }

    /// Records one packet. After `Restarted` the caller must replace this `Sequence` with a new one.
    pub(crate) fn update(&mut self, sequence: u16) -> SequenceStatus {
        let [.., high, low] = self.highest.to_be_bytes();
        let ahead = sequence.wrapping_sub(u16::from_be_bytes([high, low]));
        if ahead == 0 {
            SequenceStatus::Duplicate
        } else if ahead < DROPOUT_MAX {
            self.advance(u64::from(ahead))
        } else {
            self.behind_or_jump(sequence, u64::from(ahead.wrapping_neg()))
        }
    }

    fn advance(&mut self, ahead: u64) -> SequenceStatus {
        self.highest += ahead;
        self.window = if ahead < MISORDER_MAX { (self.window << ahead) | 1 } else { 1 };
        self.restart_at = None;
        SequenceStatus::Next
    }

    fn behind_or_jump(&mut self, sequence: u16, behind: u64) -> SequenceStatus {
        if behind < MISORDER_MAX {
            let bit = 1 << behind;
            if self.window & bit != 0 {
                return SequenceStatus::Duplicate;
            }
            self.window |= bit;
            self.base = self.base.min(self.highest - behind);
            return SequenceStatus::Late;
        }
        if self.restart_at == Some(sequence) {
            return SequenceStatus::Restarted;
        }
        self.restart_at = Some(sequence.wrapping_add(1));
        SequenceStatus::OutOfBounds
    }
}

#[cfg(test)]
mod tests {
    use super::SequenceStatus::*;
    use super::*;

    fn statuses(numbers: &[u16]) -> Vec<SequenceStatus> {
        let mut sequence = Sequence::new(numbers[0]);
        numbers[1..].iter().map(|n| sequence.update(*n)).collect()
    }

    #[test]
    fn in_order_late_and_duplicate_packets_are_distinguished() {
        assert_eq!(statuses(&[10, 11, 13, 12, 12, 13, 14]), [Next, Next, Late, Duplicate, Duplicate, Next]);
    }

    #[test]
    fn the_extended_sequence_number_survives_a_wrap() {
        let mut sequence = Sequence::new(65534);
        assert_eq!([65535, 0, 1, 65535].map(|n| sequence.update(n)), [Next, Next, Next, Duplicate]);
        assert_eq!(sequence.expected(), 4);
        assert_eq!(sequence.highest_u32(), 0x1_0001);
    }

    #[test]
    fn a_packet_from_before_the_first_counts_as_expected() {
        let mut sequence = Sequence::new(10);
        assert_eq!(sequence.update(9), Late);
        assert_eq!(sequence.expected(), 2);
    }

    #[test]
    fn two_in_sequence_after_a_jump_are_a_restart_and_one_is_not() {
        assert_eq!(statuses(&[10, 40000, 11]), [OutOfBounds, Next]);
        assert_eq!(statuses(&[10, 40000, 40001]), [OutOfBounds, Restarted]);
    }
}
