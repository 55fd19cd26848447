//! Derives from a party's RTCP report blocks how it receives the stream that this node sends.

use super::evidence::{Path, Unconfirmed};
use crate::rtcp::ReportBlock;

/// The jitter that the path must add to count as high. A delay that varies evenly by 60 ms gives 20 ms.
const JITTER_HIGH_US: u64 = 15_000;
/// No network has more jitter. Such a value is in another unit, or follows a timestamp jump.
const JITTER_MAX_US: u64 = 400_000;

/// The outgoing stream at one moment.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Outgoing {
    pub(super) ssrc: u32,
    pub(super) packets: u64,
    /// Sequence numbers that were left out, because the source's packets were lost or late.
    pub(super) gaps: u64,
    pub(super) clock_rate: u32,
}

/// The state between two reports.
#[derive(Debug, Default)]
pub(super) struct Reception {
    pub(super) path: Path,
    pub(super) unconfirmed: Unconfirmed,
    /// The stream and the cumulative loss at the last report about it. `None` after an interruption.
    baseline: Option<(Outgoing, i32)>,
    /// The SSRC and the highest sequence number of the last report block.
    highest: Option<(u32, u32)>,
    /// The packets that `unconfirmed` has considered.
    counted: u64,
}

impl Reception {
    /// After a takeover, the party's cumulative loss includes the previous owner's stream.
    pub(super) fn new(sent: Outgoing, is_taken_over: bool) -> Self {
        let baseline = (!is_taken_over).then_some((sent, 0));
        Self { baseline, counted: sent.packets, ..Self::default() }
    }

    /// Leaves the packets that were sent so far out of account.
    pub(super) fn skip(&mut self, sent: Outgoing) {
        self.counted = sent.packets;
    }

    /// Many phones reset their statistics on hold.
    pub(super) fn interrupt(&mut self) {
        self.baseline = None;
    }

    /// Any block whose highest sequence number has changed shows reception, because some phones report a stale SSRC.
    pub(super) fn note_progress(&mut self, block: Option<ReportBlock>, sent: Outgoing, is_watched: bool) {
        let packets = sent.packets.saturating_sub(std::mem::replace(&mut self.counted, sent.packets));
        let highest = block.map(|block| (block.ssrc, block.highest_sequence));
        if highest.is_some_and(|(_, sequence)| sequence != 0) && highest != self.highest {
            self.highest = highest;
            self.unconfirmed = Unconfirmed { was_confirmed: true, ..Unconfirmed::default() };
        } else if is_watched {
            self.unconfirmed.reports += 1;
            self.unconfirmed.packets += packets;
            self.unconfirmed.has_block = block.is_some();
        }
    }

    /// Takes a sample from a block about the outgoing stream. `upstream_us` is the jitter that the stream had on
    /// arrival, if that is known.
    pub(super) fn sample(&mut self, block: ReportBlock, sent: Outgoing, upstream_us: Option<u64>) {
        let Some((before, lost_before)) = self.baseline.replace((sent, block.lost)) else { return };
        let packets = sent.packets.saturating_sub(before.packets);
        let gaps = sent.gaps.saturating_sub(before.gaps).cast_signed();
        let reported = i64::from(block.lost) - i64::from(lost_before);
        if packets == 0 || !(0..=packets.cast_signed() + gaps).contains(&reported) {
            return;
        }
        self.path.add_loss(packets, reported - gaps);
        let jitter_us = u64::from(block.jitter) * 1_000_000 / u64::from(sent.clock_rate.max(1));
        if let Some(upstream_us) = upstream_us.filter(|_| jitter_us <= JITTER_MAX_US) {
            self.path.add_jitter(jitter_us, jitter_us >= JITTER_HIGH_US + 2 * upstream_us);
        }
    }
}
