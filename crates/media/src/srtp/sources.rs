//! The highest packet index (RFC 3711 section 3.3.1) and the replay list (section 3.3.2) of each SSRC.

/// Maximum number of SSRCs tracked per end. The oldest is evicted.
const SOURCES_MAX: usize = 4;

/// The tracked SSRCs of one direction.
#[derive(Debug, Default)]
pub(super) struct Sources(Vec<Source>);

#[derive(Debug)]
struct Source {
    ssrc: u32,
    highest: u64,
    /// Bit n is set if the packet with index `highest - n` has been seen.
    seen: u128,
}

impl Sources {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn highest(&self, ssrc: u32) -> Option<u64> {
        self.0.iter().find(|source| source.ssrc == ssrc).map(|source| source.highest)
    }

    /// Forgets an SSRC whose replay window lies beyond this index, and returns whether it does.
    pub(super) fn forget_if_ahead(&mut self, ssrc: u32, index: u64) -> bool {
        let is_ahead =
            |source: &mut Source| source.ssrc == ssrc && source.highest >= index + u64::from(u128::BITS);
        self.0.extract_if(.., is_ahead).count() > 0
    }

    /// Estimates a packet's index: the candidate closest to the highest index so far.
    pub(super) fn index(&self, ssrc: u32, sequence: u16) -> u64 {
        let Some(highest) = self.highest(ssrc) else {
            return sequence.into();
        };
        let here = (highest & !0xffff) | u64::from(sequence);
        let near = [Some(here), here.checked_add(1 << 16), here.checked_sub(1 << 16)];
        near.into_iter().flatten().min_by_key(|index| index.abs_diff(highest)).unwrap_or(here)
    }

    /// Records a packet. Returns false if it is a replay or older than the replay window.
    pub(super) fn record(&mut self, ssrc: u32, index: u64) -> bool {
        if let Some(source) = self.0.iter_mut().find(|source| source.ssrc == ssrc) {
            return source.record(index);
        }
        if self.0.len() >= SOURCES_MAX {
            self.0.remove(0);
        }
        self.0.push(Source { ssrc, highest: index, seen: 1 });
        true
    }
}

impl Source {
    fn record(&mut self, index: u64) -> bool {
        let distance = u32::try_from(index.abs_diff(self.highest)).unwrap_or(u32::MAX);
        if index > self.highest {
            (self.highest, self.seen) = (index, self.seen.unbounded_shl(distance) | 1);
            return true;
        }
        let fresh = 1_u128.unbounded_shl(distance) & !self.seen;
        self.seen |= fresh;
        fresh != 0
    }
}
