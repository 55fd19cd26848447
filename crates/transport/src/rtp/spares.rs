//! Port pairs that stay bound after their calls, so that later calls need not open and close sockets.
//!
//! A spare pair stays in the `epoll` set of its last worker, so only that worker's sessions get it. The worker discards
//! what arrives at it. A party that goes on sending is thus noticed, and its pair is closed instead of being reused.

use std::collections::VecDeque;

use super::ports::EndSockets;

/// The most spare pairs: those of 400 calls a second, for a cool-down of 5 s.
const PAIRS_MAX: usize = 4_096;
/// A worker with fewer spare pairs reuses none. Its calls are too rare for a gain, and its next port would be obvious.
pub(super) const PAIRS_MIN: usize = 32;
/// Packets that were in flight at the end of a call arrive within this time, and are at most this many.
const LATE_US: u64 = 1_000_000;
const LATE_MAX: u8 = 64;
/// A pair that no call has taken for this long is closed.
pub(super) const KEEP_US: u64 = 30_000_000;

/// The spare pairs of each worker, oldest first.
#[derive(Debug, Default)]
pub(super) struct Spares(Vec<VecDeque<Spare>>);

#[derive(Debug)]
pub(super) struct Spare {
    pub(super) sockets: EndSockets,
    /// The end of its call.
    pub(super) since_us: u64,
    late: u8,
}

impl Spares {
    pub(super) fn len(&self) -> usize {
        self.0.iter().map(VecDeque::len).sum()
    }

    pub(super) fn is_full(&self) -> bool {
        self.len() >= PAIRS_MAX
    }

    pub(super) fn add(&mut self, worker: usize, now_us: u64, sockets: EndSockets) {
        if self.0.len() <= worker {
            self.0.resize_with(worker + 1, VecDeque::new);
        }
        if let Some(own) = self.0.get_mut(worker) {
            own.push_back(Spare { sockets, since_us: now_us, late: 0 });
        }
    }

    /// Whether a worker has so many pairs that it reuses them.
    pub(super) fn has_plenty(&self, worker: usize) -> bool {
        self.0.get(worker).is_some_and(|own| own.len() >= PAIRS_MIN)
    }

    /// When the call of a worker's oldest pair ended.
    pub(super) fn oldest_us(&self, worker: usize) -> Option<u64> {
        Some(self.0.get(worker)?.front()?.since_us)
    }

    /// Takes a worker's oldest pair, if its call ended at least `age_us` ago.
    pub(super) fn take_aged(&mut self, worker: usize, now_us: u64, age_us: u64) -> Option<Spare> {
        self.oldest_us(worker).filter(|since_us| now_us.saturating_sub(*since_us) >= age_us)?;
        self.0.get_mut(worker)?.pop_front()
    }

    /// Takes the oldest pair of all.
    pub(super) fn take_oldest(&mut self) -> Option<Spare> {
        let filled = self.0.iter_mut().filter(|own| !own.is_empty());
        filled.min_by_key(|own| own.front().map(|spare| spare.since_us))?.pop_front()
    }

    /// Takes the newest pair of the worker that has the most.
    pub(super) fn take_newest(&mut self) -> Option<Spare> {
        self.0.iter_mut().max_by_key(|own| own.len())?.pop_back()
    }

    /// Discards a datagram at a spare port. Takes the pair if that was more than a late packet.
    pub(super) fn discard(&mut self, worker: usize, now_us: u64, port: u16, is_ipv6: bool) -> Option<Spare> {
        let own = self.0.get_mut(worker)?;
        // Late packets are for the newest pairs.
        let at = own.iter().rposition(|spare| spare.sockets.port() == port & !1)?;
        let spare = own.get_mut(at)?;
        // The kernel drops the part of a datagram that does not fit.
        spare.sockets.socket(port & 1 == 1, is_ipv6).recv(&mut [0]).ok()?;
        spare.late += 1;
        let is_late = spare.late < LATE_MAX && now_us.saturating_sub(spare.since_us) < LATE_US;
        if is_late { None } else { own.remove(at) }
    }
}
